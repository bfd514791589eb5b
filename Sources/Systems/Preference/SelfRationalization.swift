public import Autodidact
import Randomness
import TaskLibrary

/// Self-rationalization: a judge that gives reasons samples several judgements of each case, and learns to prefer the better ones by DPO.
///
/// The first generation makes the seed judge J₀ by fine-tuning. Each later one is an iteration of the paper, with the previous judge as
/// the reference.
public struct SelfRationalization: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "self-rationalization", name: "Self-rationalization", family: "Preference",
        paper: "Self-rationalization improves LLM as a fine-grained judge (Trivedi et al.)", arxiv: "2410.05495",
        summary: "train a judge that gives reasons, on pairs of its own better and worse judgements",
        needs: [.logprobs, .training, .snapshots], judges: [.itself])

    public static let departures = [
        "The judge says yes or no unless judging.question asks for a score; the paper scores from 1 to 5 by a rubric.",
        "The seed judge learns its own right judgements, the verifier's messages or a teacher's reasons; the paper has a data set of "
            + "rationales, and merges a pointwise and a pairwise judge.",
        "A judgement that cannot be read is rejected under every selection.",
        "The number of samples, the margin, β and the learning rate are not confirmed.",
    ]

    public static let metrics =
        JudgeSeeds.metrics + [
            MetricCard(
                "judgements/readable", "share", "sampled replies that end in a judgement; if it rises, pairs teach the form",
                healthy: "near 1", remedy: "more `recipe.seeds.cases` or `judging.reasonTokens`"),
            MetricCard(
                "judgements/chosen_correct", "share", "pairs whose chosen judgement is right; below 1 without the truth",
                healthy: "near 1", remedy: "`recipe.selection=truth`"),
        ]

    /// The rule by which judgements are chosen.
    public enum Selection: String, Sendable, Hashable, Codable, CaseIterable {
        /// Judgements that agree with the truth.
        case truth
        /// Judgements that agree with the most frequent judgement.
        case majority
        /// The one that the model itself scores highest, over the one that it scores lowest.
        case metaJudge = "meta-judge"
    }

    public struct Settings: SamplingSettings, FineTuningSettings, TaskFormSettings {
        public var seeds = JudgeSeedSettings()
        @Setting("the chosen judgements: truth, majority, or meta-judge; the last two read no labels") public var selection = Selection
            .truth
        @Setting("cases that are judged in a generation", 1...CountLimits.items) public var problems = 400
        @Setting("judgements of each case (paper: about 10)", 2...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting("most pairs of a case", 1...CountLimits.samples) public var pairsPerProblem = 2
        @Setting("least distance between a chosen and a rejected score, as a share of the scale (paper: about 2 of 4)", 0...1)
        public var margin = 0.3
        @Setting(.beta, paper: "not confirmed") public var beta = 0.1
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 5e-5
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 3, safety: .withoutCollapseAlarms) }
        public static var form: TaskForm { .judging(JudgeQuestion(.verdict, reasonTokens: 96)) }

        public func validateTogether() throws(SettingsError) {
            guard selection == .metaJudge else { return }
            try refuseChanges(of: "pairsPerProblem", "margin", because: "the meta-judge pairs its best and its worst judgement")
        }
    }

    public static let teacherAssignment: String? = "seeds.source=teacher"

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.seeds.source == .teacher }
    public var objective: Pairwise { Pairwise(beta: settings.beta) }
    public var mostPairs: Int { settings.problems * (settings.selection == .metaJudge ? 1 : settings.pairsPerProblem) }

    public var extraBudget: GenerationBudget {
        .scores(settings.selection == .metaJudge ? settings.problems * settings.samplesPerProblem : 0)
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        settings.seeds.fill(generation: number) ? JudgeSeeds(settings: settings.seeds).budget() : pairBudget
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard let kind = family.layer(JudgingTask.self)?.question.kind, kind == .verdict || kind == .comparison else { return }
        if settings.margin != Settings().margin { throw .noEffect(key: "recipe.margin", because: "the judge gives no scores") }
    }

    public func improve(in workshop: Workshop) async throws {
        guard settings.seeds.fill(generation: workshop.generation) else { return try await prefer(in: workshop) }  // J_t → J_t+1
        try await JudgeSeeds(settings: settings.seeds).teach(in: workshop)  // J₀
    }

    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [PreferencePair] {
        let question = try workshop.judging.question
        let rating_PG =
            settings.selection == .metaJudge
            ? try await groups_P.mapTogether { try await workshop.blind.scores(of: $0.map(\.attempt), by: workshop.policy) } : []
        var pairs: [PreferencePair] = []
        for (index, group) in groups_P.enumerated() {
            let judgements = group.enumerated().filter { $1.verdict.reward != nil }.map { member, episode in
                Judgement(
                    episode: episode, scores: episode.isComplete ? question.reading(of: episode.response)?.scores : nil,
                    rating: rating_PG.isEmpty ? nil : rating_PG[index][member])
            }
            for judgement in judgements { await workshop.record("judgements/readable", judgement.scores == nil ? 0 : 1) }
            for (chosen, rejected) in paired(judgements) {
                await workshop.record("judgements/chosen_correct", chosen.episode.verdict.isCorrect ? 1 : 0)
                pairs.append(PreferencePair(TrainingExample(chosen.episode), reward: 1, TrainingExample(rejected.episode), reward: 0))
            }
        }
        return pairs
    }

    private struct Judgement {
        let episode: Episode
        /// nil if the reply cannot be read.
        let scores: [Double]?
        /// The meta-judge's score; nil without one.
        let rating: Double?
    }

    /// Pairs of a chosen and a rejected judgement of one case; no text is rejected twice.
    private func paired(_ all: [Judgement]) -> [(chosen: Judgement, rejected: Judgement)] {
        let readable = all.filter { $0.scores != nil }
        var (chosen, rejected) = ([Judgement](), all.filter { $0.scores == nil })
        switch settings.selection {
        case .truth:
            chosen = readable.filter(\.episode.verdict.isCorrect)
            rejected = readable.filter { !$0.episode.verdict.isCorrect } + rejected
        case .majority:
            let answers = readable.map { $0.scores?.description }, votes = Votes(answers)
            guard let margin = votes.margin, margin > 0 else { return [] }
            chosen = zip(readable, answers).filter { $1 == votes.ballots[0].answer }.map(\.0)
            rejected = zip(readable, answers).filter { $1 != votes.ballots[0].answer }.map(\.0) + rejected
        case .metaJudge:
            let rated = readable.compactMap { judgement in judgement.rating.map { (judgement: judgement, rating: $0) } }
            guard let best = rated.max(by: { $0.rating < $1.rating }) else { return [] }
            let worst = rated.filter { $0.rating < best.rating }.min { $0.rating < $1.rating }?.judgement ?? rejected.first
            return worst.map { [(best.judgement, $0)] } ?? []
        }
        if chosen.isEmpty { return [] }
        let pairs = rejected.uniqued(on: \.episode.response).enumerated().map { (chosen[$0 % chosen.count], $1) }
        return Array(pairs.filter(areApart).prefix(settings.pairsPerProblem))
    }

    private func areApart(_ chosen: Judgement, _ rejected: Judgement) -> Bool {
        guard let first = chosen.scores, let second = rejected.scores else { return true }
        return zip(first, second).contains { abs($0 - $1) >= settings.margin - 1e-9 }
    }
}

extension SelfRationalization: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init("run self-rationalization \(own) --judging", "train your model to judge responses to your rows, with reasons"),
            .init("export last --model my-judge", "write the judge with its question and its measured accuracy"),
            .init("eval \(own) --attempts 2 --feedback critic:my-judge", "give its reasons to a model as feedback"),
        ])
    }
}

extension SelfRationalization: Studied {
    public static var study: any Study {
        let (name, taught, imitated) = ("self-rationalization", "base", "best of n")
        var study = ComparisonStudy(
            StudyCard(
                of: SelfRationalization.self,
                claim: [
                    .clause(
                        "Two iterations on pairs of its own judgements make a judge more accurate, and more so than imitating the best.",
                        by: "learns", "judges better"),
                    .clause("Its rationales are better too.", by: "reasons better"),
                ],
                planned: [
                    "Pairs by the truth beat the seed judge and best-of-n, and reach self-consistency at a fraction of its cost.",
                    "The rationales become more accurate, pairs by majority gain less, and a margin helps.",
                ],
                departures: ["Margins and the meta-judge are not varied."],
                units: ["accuracy": .share, "located": .share, "vote": .share, "readable": .share],
                quantity: StudyQuantity("accuracy", title: "right verdicts on the base's own solutions to sealed problems"), curves: [],
                notes: [
                    "The study does not show scores by a rubric, or rationales that people rate: sapling checks arithmetic line by line, "
                        + "and a rationale is right if it stops at the first wrong line ('located', a share of the wrong solutions).",
                    "The seed judge is the base, sapling, which learned planted errors. All judged solutions are its own samples, half of "
                        + "them wrong, so it is measured on natural errors.",
                    "'vote' is the majority of five sampled verdicts of the seed judge; all other figures rest on one greedy verdict.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.016, isOtherDesign: true)
            ).comparing("self-rationalization", with: "best of n").addingSeeds(upTo: 16),
            tuning: .rate(imitated, among: [2e-5, 5e-5, 1.5e-4]),
            criteria: [
                .baselineLearns(imitated, on: "accuracy"),
                .isPositive("the seed judge beats chance", taught, on: "accuracy", above: 0.5, weight: .presupposed),
                .learns(name, on: "accuracy"),
                .exceeds("judges better", name, over: imitated, on: "accuracy", weight: .core),
                .exceeds("reasons better", name, over: imitated, on: "located", weight: .core),
                .exceeds("pairs by majority help", "pairs by majority", over: taught, on: "accuracy", weight: .reported),
                .derived(
                    "beats self-consistency", "accuracy minus the seed judge's vote", of: [name, taught], is: .above(0), weight: .reported
                ) {
                    (results) throws(StudyError) in
                    zip(try results.values("accuracy", of: name), try results.values("vote", of: taught)).map(-)
                },
            ]
        ) { scale, learningRate in
            let cases = checkedSolutions(scale)
            let problems = scale.pick(300, quick: 4)
            func arm<R: Recipe>(_ name: String, _ summary: String, _ recipe: R.Type, _ settings: R.Settings) throws -> StudyArm {
                try settings.validate()
                return cases.arm(name, summary, budget: .equal, settings: StudyArm.text(of: settings, in: recipe)) { bench, task in
                    try await bench.train(R(settings: settings), on: task, generations: scale.pick(2, quick: 1))
                    return try await figures(on: task.cases(.sealed), bench)
                }
            }
            let paired = Settings().with {
                $0.seeds.cases = 0
                $0.problems = problems
                $0.samplesPerProblem = 6
                $0.learningRate = learningRate
            }
            let best = ExpertIteration.Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.keptPerProblem) = (problems, 6, 2)
                $0.sequencesPerStep = paired.sequencesPerStep
                $0.learningRate = learningRate
                $0.warmUpSteps = paired.warmUpSteps
            }
            let seed = cases.arm(taught, "the seed judge", budget: .own(because: "it does not train"), settings: [:]) { bench, task in
                let sealed = task.cases(.sealed)
                var measurements = try await figures(on: sealed, bench)
                measurements["vote"] = sealed.accuracy(
                    of: try await bench.sampledScores(of: sealed, count: 5).map {
                        $0.isEmpty ? nil : JudgeReading(scores: [$0.joined().mean])
                    })
                return measurements
            }
            return [
                seed, try arm(imitated, "imitates its right judgements", ExpertIteration.self, best),
                try arm("pairs by majority", "prefers its most frequent verdict", Self.self, paired.with { $0.selection = .majority }),
                try arm(name, "prefers its right verdicts", Self.self, paired),
            ]
        }
        study.baseModel = "sapling"
        return study
    }

    /// The base's solutions with numbered lines, under the question that sapling was trained on.
    private static func checkedSolutions(_ scale: StudyScale) -> JudgedCases {
        let family = ArithmeticFamily()
        let question = JudgeQuestion(.verdict, reasonTokens: 64, request: LineCritique.request)
        return JudgedCases(of: family, levels: [2], train: 700, sealed: 600, scale) { policy, problems, clock in
            func numbered(_ episode: Episode) -> KnownResponse? {
                let lines = SteppedSolution(episode).steps.enumerated().map { "\($0 + 1): \($1)" }
                return episode.isComplete ? KnownResponse(lines.joined(separator: "\n"), verdict: episode.verdict) : nil
            }
            let responses = try await [JudgedResponses](
                sampling: policy, on: problems, of: family, samples: 3, clock: clock, known: numbered)
            return JudgingTask(family, asking: question, about: responses)
        }
    }

    private static func figures(on cases: [JudgingCase], _ bench: StudyBench) async throws -> Measurements {
        let readings = try await bench.readings(of: cases), wrong = zip(cases, readings).filter { !$0.0.responses[0].isCorrect }
        let located = wrong.count { asked, reading in
            let steps = asked.responses[0].text.split(separator: "\n").map { String($0.drop { $0 != " " }.dropFirst()) }
            guard let reading, let fault = StepRules(for: asked.judged)?.fault(in: SteppedSolution(steps: steps, to: asked.judged)) else {
                return false
            }
            return asked.isRight(reading) && reading.reasons.split(separator: "\n").count == fault.place
        }
        var measurements = Measurements()
        measurements.set("accuracy", toMeanOf: cases.scores(of: readings))
        measurements["located"] = Double(located) / Double(max(1, wrong.count))
        measurements["readable"] = Double(readings.count { $0 != nil }) / Double(cases.count)
        measurements.rest(onProblems: cases.count)
        return measurements
    }
}
