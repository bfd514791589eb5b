public import Autodidact
import Foundation
import Randomness
import TaskLibrary
import Texts

/// One pairwise judge for all tasks and criteria, whose question names the criterion; the policy learns to beat a reference by it.
///
/// The criteria are the run's named rewards, or those that the prompts of preferences state in a first line `Criterion: TEXT`.
public struct OneReward: Recipe {
    public static let card = RecipeCard(
        slug: "onereward", name: "OneReward", family: "BeyondLanguage",
        paper: "OneReward: Unified Mask-Guided Image Generation via Multi-Task Human Preference Learning (Gong et al.)",
        arxiv: "2508.21066", summary: "train one judge of pairs for all tasks and criteria, then learn to beat a reference by it",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, judges: [.critic])

    public static let departures = [
        "The judge compares texts, and the prompt stands for the task; the paper's compares edited images.",
        "Without given preferences the verifier, or each named reward, orders the pairs; the paper's are ordered by people.",
        "The policy learns by GRPO on the judge's probability, since text has no gradient; the paper differentiates through the judge.",
        "Each problem is judged by one criterion, drawn at random; the paper averages over all criteria (its algorithm 1).",
    ]

    public static let metrics = [
        MetricCard("criteria/count", "count", "criteria that the judge is asked about"),
        MetricCard(
            "criteria/accuracy", "share", "kept-back pairs that the new judge orders rightly; 0.5 is chance", healthy: "well above 0.5",
            remedy: "more `recipe.pairs`"),
        MetricCard(
            "criteria/first_position", "0…1", "the new judge's mean probability of the first position; 0.5 is no bias",
            healthy: "near 0.5", remedy: "more `recipe.pairs`"),
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "judged")
    public static let weighsByRatio = true

    /// The policy whose responses are to be beaten.
    public enum Opponent: String, Sendable, Hashable, Codable, CaseIterable {
        /// The model that the run began with.
        case base
        /// The best model so far, so that the bar rises.
        case incumbent
    }

    public struct Settings: ReinforcementSettings {
        @Setting("the judge's training data: sampled = pairs of its own, judged; given = those of --preferences (paper)")
        public var judged = ResponseOrigin.sampled
        @Setting("most pairs for the judge, of which one in 8 is kept back to test it", 8...CountLimits.items) public var pairs = 600
        @Setting("passes of the judge over its pairs, each in both orders", 1...100) public var judgeEpochs = 2
        @Setting("the judge's learning rate", 1e-9...1) public var judgeLearningRate: Float = 3e-4
        @Setting("the reference to beat: base, or incumbent (paper: both, the second as its dynamic variant)")
        public var opponent = Opponent.incumbent
        @Setting(.steps) public var steps = 20
        @Setting(.problemsPerStep) public var problemsPerStep = 16
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}
    }

    /// Two responses in the order of a criterion.
    struct Comparison: Sendable, Hashable {
        /// The question, which begins with the criterion's line if there is one.
        let question: Question
        let better: String
        let worse: String
        var doubt = 0.0
    }

    private static let mark = JudgeQuestion.criterionMark
    private static let pairsPerTest = 8

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.judged == .given ? .pairs : nil }

    private var judgePlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.judgeEpochs, sequencesPerStep: 16, warmUpSteps: 3,
            optimizer: OptimizerParameters(learningRate: settings.judgeLearningRate))
    }

    public var budget: GenerationBudget {
        let (isGiven, policy) = (settings.judged == .given, settings.budget)
        // A doubted pair is learned with both labels.
        let judge =
            .critic((isGiven ? 4 : 2) * settings.pairs, by: judgePlan) + GenerationBudget.probes(2 * settings.pairs / Self.pairsPerTest)
        return (isGiven ? GenerationBudget() : .rollouts(problems: settings.pairs, samples: 2)) + judge + policy
            + .probes(2 * policy.episodes) + GenerationBudget(continuations: policy.problems, references: 1)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let given = settings.judged == .given ? try await given(in: workshop) : nil
        let criteria = given?.map { (Self.criterion(of: $0.question), 1.0) } ?? Self.criteria(of: workshop.family)
        await workshop.record("criteria/count", Double(Set(criteria.map(\.0)).count))
        var kept = try await workshop.companion(Companion.criticRole)
        if kept == nil {
            let comparisons = if let given { given } else { try await sampled(in: workshop) }
            kept = try await judge(of: comparisons, in: workshop)

        }
        guard let judge = kept, !criteria.isEmpty else { return }
        let (blind, opponent) = (workshop.blind, try await workshop.reference(settings.opponent == .base ? .base : .generationStart))
        try await blind.reinforce(settings, objective: GroupRelative(), reference: nil) { groups_P, step in
            let reward_PG = try await winRates(of: groups_P, against: opponent, by: judge, among: criteria, step: step, in: blind)
            return TrainingExample.compared(groups_P, by: reward_PG)                             // r = P(y beats y_ref | criterion)
        }
    }

    /// [P][G], the judge's probability that a response beats one of the opponent's, in both orders; nil if it cannot read them.
    func winRates(
        of groups_P: [[Attempt]], against opponent: any Policy, by judge: any Policy, among criteria: [(name: String?, weight: Double)],
        step: Int, in workshop: BlindWorkshop
    ) async throws -> [[Double?]] {
        let key = workshop.seed("opponent", step)
        let rivals_P = try await workshop.attempts(
            like: groups_P.map { Array($0.prefix(1)) }, by: opponent,
            options: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens), key: key)
        let pairs_PG = zip(groups_P, rivals_P).enumerated().map { place, pair in
            var generator = key("criterion", place).generator
            var rest = generator.uniform() * criteria.reduce(0) { $0 + $1.weight }
            let drawn =
                criteria.first {
                    rest -= $0.weight; return rest < 0
                } ?? criteria[0]
            return pair.0.map {
                (question: Self.asking($0.question, about: drawn.name), first: $0.canonicalResponse, second: pair.1[0].canonicalResponse)
            }
        }
        let reward_PG = try await pairs_PG.mapTogether { try await workshop.preference($0, by: judge) }
        await workshop.recordRewards(
            zip(groups_P.joined(), reward_PG.joined()).compactMap { attempt, reward in reward.map { (attempt, $0) } })
        return reward_PG
    }

    /// Trains a copy of the base on the comparisons in both orders, and keeps it as the critic; nil if there are none.
    func judge(of comparisons: [Comparison], in workshop: Workshop) async throws -> Critic? {
        // A question that the judge has learned is no test.
        var tests = Array(comparisons.suffix(comparisons.count / Self.pairsPerTest))
        let lessons = comparisons.dropLast(tests.count), learned = Set(lessons.map(\.question.id))
        tests.removeAll { learned.contains($0.question.id) }
        if lessons.isEmpty { return nil }
        let judge = try await workshop.copy(of: .base)
        let examples = try lessons.flatMap { pair in
            try zip(Self.probes(of: pair), [1 - pair.doubt, pair.doubt]).flatMap {
                try $0.trainingExamples(probability: $1, about: pair.question, for: judge)
            }
        }
        try await workshop.train(judge, on: examples, objective: SupervisedFineTuning(), plan: judgePlan)
        // Outside this recipe the judge is asked about its first criterion, so its stated accuracy is for that one.
        var (asked, isRight) = (JudgeQuestion(.comparison), [Question.ID: Bool]())
        asked.criterion = Self.criterion(of: comparisons[0].question)
        for (pair, said) in zip(tests, try await tests.map(Self.probes).mapTogether { try await workshop.probability(of: $0, by: judge) }) {
            guard let forward = said[0], let backward = said[1] else { continue }
            if Self.criterion(of: pair.question) == asked.criterion, isRight[pair.question.id] == nil {
                isRight[pair.question.id] = forward > backward
            }
            await workshop.record("criteria/accuracy", forward > backward ? 1 : 0)
            await workshop.record("criteria/first_position", (forward + backward) / 2)
        }
        let isSampled = settings.judged == .sampled
        let accuracy =
            isRight.isEmpty
            ? nil
            : JudgeAccuracy(
                right: isRight.count(where: \.value), of: isRight.count, task: workshop.task.slug,
                problems: "training problems that it did not learn from", responses: isSampled ? "samples of the policy" : "given pairs",
                hasNaturalErrors: isSampled ? true : nil)
        try await workshop.keep(judge, as: Companion.criticRole, asking: asked, accuracy: accuracy)
        return judge
    }

    /// The user's pairs, without those whose prompt, after its criterion, is one that the run measures on.
    func given(in workshop: Workshop) async throws -> [Comparison] {
        try await workshop.givenPreferences(settings.pairs).compactMap { preference in
            let (question, family) = (preference.question, workshop.family)
            if Self.criterion(of: question) != nil {
                let bare = String(question.prompt.drop { !$0.isNewline }.drop(while: \.isNewline))
                let split = family.isGenerated ? family.problem(asking: bare)?.split : JSONLTask.question(bare, in: question.task).split
                if split ?? .train != .train { return nil }
            }
            guard let chosen = preference.chosen, let rejected = preference.rejected else { return nil }
            return Comparison(question: question, better: chosen, worse: rejected, doubt: Double(preference.doubt))
        }
    }

    /// Two responses to each problem, ordered by each criterion on which they differ.
    func sampled(in workshop: Workshop) async throws -> [Comparison] {
        let options = workshop.sampling(temperature: 1, maximumTokens: settings.maximumTokens)
        let groups_P = try await workshop.practise(problems: settings.pairs, samplesPerProblem: 2, options: options)
        let all = groups_P.flatMap { group in
            Self.comparisons(of: group.map { ($0.canonicalResponse, $0.verdict) }, to: group[0].problem.question, in: workshop.family)
        }
        return Array(all.prefix(settings.pairs))
    }

    /// The orders of two judged responses by each named reward with weight, or else by the task's one reward.
    static func comparisons(of pair: [(text: String, verdict: Verdict)], to question: Question, in family: any TaskFamily) -> [Comparison] {
        let task = family.namedRewards
        let score_GR = pair.compactMap { task == nil ? $0.verdict.reward.map { [$0] } : task?.scores(in: $0.verdict) }
        guard score_GR.count == 2 else { return [] }
        return criteria(of: family).enumerated().filter { $1.weight > 0 && score_GR[0][$0] != score_GR[1][$0] }.map { r, criterion in
            let best = score_GR[0][r] > score_GR[1][r] ? 0 : 1
            return Comparison(question: asking(question, about: criterion.name), better: pair[best].text, worse: pair[1 - best].text)
        }
    }

    private static func criteria(of family: any TaskFamily) -> [(name: String?, weight: Double)] {
        family.namedRewards?.rewards.map { ($0.name, $0.weight) } ?? [(nil, 1)]
    }

    private static func probes(of pair: Comparison) -> [LabelProbe] {
        [.preference(pair.better, over: pair.worse, for: pair.question), .preference(pair.worse, over: pair.better, for: pair.question)]
    }

    private static func asking(_ question: Question, about criterion: String?) -> Question {
        guard let criterion else { return question }
        return question.problem(asking: AskedConversation([ConversationTurn(.user, mark + criterion + "\n" + question.prompt)])).question
    }

    static func criterion(of question: Question) -> String? {
        question.prompt.hasPrefix(mark) ? String(question.prompt.dropFirst(mark.count).prefix { !$0.isNewline }) : nil
    }
}

extension OneReward: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init("\(run) --preferences pairs.jsonl", "learn a judge from your pairs; a prompt may begin with a line 'Criterion: TEXT'"),
            .init("\(run) --reward short=brevity", "learn one judge for several named rewards"),
        ])
    }
}

extension OneReward: Studied {
    /// The training of judges alone, on shortened translations.
    private struct Judges: Recipe {
        /// The judges of an arm.
        enum Form: String { case one, each, hidden }

        static let card = OneReward.card

        let recipe: OneReward
        var form = Form.one
        var tests: [Problem] = []

        init(settings: Settings) { recipe = OneReward(settings: settings) }

        var budget: GenerationBudget { recipe.budget }

        func improve(in workshop: Workshop) async throws {
            let lessons = await comparisons(on: try await workshop.problems(recipe.settings.pairs)), tests = await comparisons(on: tests)
            var judge: Critic?
            for name in ShortenedTranslations.names {
                if judge == nil || form == .each {
                    judge = try await recipe.judge(of: lessons.filter { form != .each || $0.name == name }.map(\.pair), in: workshop)
                }
                guard let judge else { continue }
                let asked = tests.filter { $0.name == name }.map { ($0.pair.question, $0.pair.better, $0.pair.worse) }
                let right = try await workshop.preference(asked, by: judge).compactMap { $0.map { $0 > 0.5 ? 1.0 : 0 } }
                await workshop.record("accuracy", right.mean)
                await workshop.record("accuracy in \(name)", right.mean)
            }
        }

        private func comparisons(on problems: [Problem]) async -> [(name: String?, pair: Comparison)] {
            var all: [(name: String?, pair: Comparison)] = []
            let task = ShortenedTranslations.task()
            for problem in problems {
                var (generator, judged) = (SeedTree(root: 0)(named: problem.id).generator, [(text: String, verdict: Verdict)]())
                for _ in 0..<2 {
                    let text = ShortenedTranslations.response(to: problem, using: &generator)
                    judged.append((text, await task.verifier.verdict(on: text, for: problem)))
                }
                all += OneReward.comparisons(of: judged, to: problem.question, in: task).map { pair in
                    let hidden = Comparison(question: problem.question, better: pair.better, worse: pair.worse)
                    return (OneReward.criterion(of: pair.question), form == .hidden ? hidden : pair)
                }
            }
            return all
        }
    }

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: OneReward.self,
                claim: [
                    .clause("One judge that is told the criterion judges as well as one for each.", by: "keeps up with specialists"),
                    .clause("It needs the criterion in its question.", by: "the criterion matters"),
                    .untested("Learning against that judge beats fine-tuning on each task.", because: "no policy is trained here"),
                ], planned: ["One judge comes within 1 to 2 points of the specialists, and hiding the criterion hurts."],
                departures: ["The margin is 5 points, since the test has few pairs."],
                quantity: StudyQuantity("accuracy", title: "sealed pairs in the right order, mean over both criteria"), curves: [],
                notes: [
                    "The paper is about images; this study shows only its judge, on text, with one task and two criteria.",
                    "The pairs are demonstrated translations that stop after one to three words, so quality and brevity mostly conflict.",
                    "All arms learn the same pairs; each specialist learns those of its criterion.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.048, isOtherDesign: true)
            ).comparing("onereward", with: "one each").addingSeeds(upTo: 16),
            tuning: .rate("one each"),
            criteria: [
                .isPositive("specialists can judge", "one each", on: "accuracy", above: 0.55, weight: .presupposed),
                .holdsUp("keeps up with specialists", "onereward", against: "one each", on: "accuracy", within: 0.05, weight: .core),
                .exceeds("the criterion matters", "onereward", over: "criterion hidden", on: "accuracy", weight: .core),
            ]
        ) { scale, learningRate in
            let settings = Settings().with {
                $0.pairs = scale.pick(1000, quick: 12)
                $0.judgeEpochs = 1
                $0.judgeLearningRate = learningRate
            }
            func arm(_ name: String, _ summary: String, _ form: Judges.Form) -> StudyArm {
                let family = ShortenedTranslations.family
                let levels = ShortenedTranslations.levels
                let count = scale.pick(150, quick: 8)
                let place = ["judges": form.rawValue, "tests": "\(count)"]
                return StudyArm(
                    name, summary, budget: .own(because: "it samples nothing"),
                    settings: StudyArm.text(of: settings, in: Self.self, besides: place)
                ) { bench in
                    var (judges, measurements) = (Judges(settings: settings), Measurements())
                    (judges.form, judges.tests) = (form, try bench.problems(count, of: family, levels: levels))
                    try await bench.train(judges, on: family, levels: levels, generations: 1) { generation in
                        for (name, value) in generation.metrics where name.hasPrefix("accuracy") { measurements[name] = value }
                    }
                    measurements.rest(onProblems: count)
                    return measurements
                }
            }
            return [
                arm("one each", "a judge for each criterion", .each),
                arm("criterion hidden", "one judge, whose question names no criterion", .hidden),
                arm("onereward", "one judge, whose question names the criterion", .one),
            ]
        }
    }
}
