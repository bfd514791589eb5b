public import Autodidact
import Randomness

/// EvoPresent's judge: one model learns by GRPO to score a response, to name its defects, and to compare two responses.
///
/// A reply earns 1 for its form and 1 for being right. The first generation teaches the three forms by fine-tuning. The exported judge
/// gives reasons and a score, by which the solver `refine` revises a draft and returns the best version.
public struct EvoPresent: Recipe {
    public static let card = RecipeCard(
        slug: "evopresent", name: "EvoPresent", family: "AgentsMemory",
        paper: "Presenting a Paper is an Art: Self-Improvement Aesthetic Agents for Academic Presentations", arxiv: "2510.05571",
        summary: "train one judge to score, to name defects and to compare, then polish drafts by it",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "Responses are texts, not slides, and the verifier gives the truth; the paper's agents for storyline and design are left out.",
        "Defects are the words of the verifier's message, and a reply is right by its F1 with them; the paper maps replies to three "
            + "categories by another model.",
        "A score is right within a tenth of the scale; the paper allows about 0.3 on a scale from 1 to 10.",
        "The first generation teaches the forms by fine-tuning; the paper starts from a model that knows them.",
        "The solver 'refine' returns the best version too, but it has no threshold, and revises the last version even if its score fell.",
    ]

    public static let metrics = [
        MetricCard(
            "judgements/score", "share", "sampled scores that are right", healthy: "rises",
            remedy: "at 0 a task gives no signal: more `recipe.seeds.cases`"),
        MetricCard(
            "judgements/defects", "share", "sampled lists of defects that are right", healthy: "rises",
            remedy: "at 0 a task gives no signal: more `recipe.seeds.cases`"),
        MetricCard(
            "judgements/comparison", "share", "sampled comparisons that are right; 0.5 is chance", healthy: "above 0.5, rising",
            remedy: "at 0 a task gives no signal: more `recipe.seeds.cases`"),
    ]

    public static let weighsByRatio = true
    public static let teacherAssignment: String? = "seeds.source=teacher"

    public struct Settings: ReinforcementSettings, TaskFormSettings {
        public var seeds = JudgeSeedSettings()
        @Setting("whether the judge also learns to name defects") public var defects = true
        @Setting("whether the judge also learns to compare two responses") public var comparisons = true
        @Setting("F1 with the true defects above which a reply is right (paper: 0.5)", 0...0.99) public var defectThreshold = 0.5
        @Setting(.steps, paper: "two passes over 1,600 pairs") public var steps = 30
        @Setting("cases of a rollout batch, for each of the judge's tasks", 1...CountLimits.repetitions) public var problemsPerStep = 8
        @Setting(.group, paper: "8") public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.klCoefficient, paper: "0.001") public var klCoefficient = 0.001
        @Setting(.constantLearningRate) public var learningRate: Float = 5e-5

        public init() {}

        public var maximumTokens: Int { 0 }

        public static var run: RunSettings { RunSettings(generations: 3, safety: .withoutCollapseAlarms) }
        public static var form: TaskForm { .judging(JudgeQuestion(.score, reasonTokens: 64)) }

        public func validateTogether() throws(SettingsError) {
            if !defects { try refuseChanges(of: "defectThreshold", because: "no defects are named") }
        }

        fileprivate var tasks: Int { 1 + (defects ? 1 : 0) + (comparisons ? 1 : 0) }
    }

    /// The token limit of a list of defects.
    private static let longestDefects = 64

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.seeds.source == .teacher }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        guard let kind = family.layer(JudgingTask.self)?.question.kind, kind != .score else { return }
        throw .outOfRange(key: "judging.question", value: kind.rawValue, allowed: "score, since drafts are polished by their scores")
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        if settings.seeds.fill(generation: number) { return JudgeSeeds(settings: settings.seeds).budget(examplesPerCase: settings.tasks) }
        let further = (settings.tasks - 1) * settings.budget.episodes
        return settings.budget + GenerationBudget(trainedSequences: further, continuations: further)
            + .reference(scoring: settings.klCoefficient == 0 ? 0 : settings.budget.episodes + further)
    }

    public func improve(in workshop: Workshop) async throws {
        let (policy, pairs) = (workshop.policy, try comparisons(in: workshop.judging))
        if settings.seeds.fill(generation: workshop.generation) {
            return try await JudgeSeeds(settings: settings.seeds).teach(in: workshop) { cases in
                let defects = try (settings.defects ? cases : []).map {
                    try TrainingExample(answering: Self.askingForDefects($0).problem.question, with: $0.responses[0].fault, for: policy)
                }
                return defects + (try pairs.drawn(cases.count, key: workshop.seed("pairs")).compactMap { try $0.seedExample(for: policy) })
            }
        }
        let objective = GroupRelative(klCoefficient: settings.klCoefficient)
        try await workshop.reinforce(settings, objective: objective, reference: settings.klCoefficient == 0 ? nil : .generationStart) {
            scored_P, step in
            let listed = settings.defects ? scored_P.compactMap { JudgingCase($0[0].problem).map(Self.askingForDefects) } : []
            let compared = pairs.drawn(settings.problemsPerStep, key: workshop.seed("pairs", step))
            let tasks = [
                ("score", scored_P),
                ("defects", try await replies(to: listed, judgedBy: DefectVerifier(threshold: settings.defectThreshold), in: workshop)),
                ("comparison", try await replies(to: compared, judgedBy: workshop.family.verifier, in: workshop)),
            ]
            var (groups_P, reward_PG) = ([[Episode]](), [[Double?]]())
            for (task, groups) in tasks {
                for group in groups {
                    for episode in group { await workshop.record("judgements/" + task, episode.verdict.isCorrect ? 1 : 0) }
                    let reward_G = group.map { Self.reward(of: $0, listsDefects: task == "defects") }
                    if Set(reward_G.compactMap(\.self)).count > 1 { (groups_P, reward_PG) = (groups_P + [group], reward_PG + [reward_G]) }
                }
            }
            return TrainingExample.compared(groups_P, by: reward_PG)
        }
    }

    /// The reward for the form plus that for being right, 0…2; nil if the reply is unscorable.
    static func reward(of episode: Episode, listsDefects: Bool) -> Double? {
        let isReadable =
            listsDefects
            ? !episode.response.lowercasedWords.isEmpty : JudgingCase(episode.problem)?.question.reading(of: episode.response) != nil
        return episode.verdict.reward.map { $0 + (episode.isComplete && isReadable ? 1 : 0) }
    }

    /// The same response under the question for its defects.
    static func askingForDefects(_ scored: JudgingCase) -> JudgingCase {
        scored.asking(JudgeQuestion(reasonTokens: longestDefects, rubric: scored.question.rubric, request: "Name its faults:"))
    }

    /// Each training pair of a better and a worse response to one problem, in both orders; empty if the judge does not compare.
    private func comparisons(in task: JudgingTask) throws(SettingsError) -> [JudgingCase] {
        guard settings.comparisons else { return [] }
        let question = JudgeQuestion(.comparison, reasonTokens: task.question.reasonTokens, rubric: task.question.rubric)
        let pairs = task.contrasts.filter { $0[0].judged.id == $0[1].judged.id }.flatMap { contrast in
            let pair = JudgingCase(contrast.flatMap(\.responses), to: contrast[0].judged, asking: question)
            return [pair, pair.reversed]
        }
        if pairs.isEmpty {
            throw .outOfRange(
                key: "recipe.comparisons", value: "true", allowed: "false, since no problem has a better and a worse response")
        }
        return pairs
    }

    /// Judged replies to cases of another question than the task's; those without room in the context are counted.
    private func replies(to cases: [JudgingCase], judgedBy verifier: any Verifier, in workshop: Workshop) async throws -> [[Episode]] {
        guard let question = cases.first?.question else { return [] }
        let policy = workshop.policy,
            options = workshop.sampling(temperature: settings.temperature, maximumTokens: question.replyTokens + 1)
        let problems = try cases.map(\.problem).filter { try policy.prompt(asking: $0.question).count < policy.contextLength }
        if problems.count < cases.count { await workshop.countTooLong(cases.count - problems.count, as: .feedback) }
        return try await workshop.episodes(
            as: question.kind.rawValue, usage: PolicyUsage(maximumTurns: 1) { SingleTurnEnvironment(problem: $0, verifier: verifier) },
            on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
    }
}

/// The verifier of a list of defects, by the F1 of its words with those of the true ones.
struct DefectVerifier: Verifier {
    let threshold: Double
    let version = "defects/1"
    let isGraded: Bool? = false

    func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let truth = JudgingCase(problem)?.responses.first?.fault else { return .unscorable(reason: "no response is judged") }
        return Self.f1(of: response, truth: truth) > threshold ? .correct : .wrong("the defects are: \(truth)")
    }

    /// The F1 of two sets of words, 0…1.
    static func f1(of reply: String, truth: String) -> Double {
        let (said, known) = (Set((JudgedResponse.said(in: reply) ?? "").lowercasedWords), Set(truth.lowercasedWords))
        return 2 * Double(said.intersection(known).count) / Double(max(1, said.count + known.count))
    }
}

extension EvoPresent: StatesOwnUse {
    static var ownUse: OwnUse {
        let own = "\(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init("run evopresent \(own) --judging --rubric rubric.txt", "train your model to score responses and to name their defects"),
            .init("export last --model my-judge", "write the judge with its question and its measured accuracy"),
            .init("eval \(own) --solver refine --critic my-judge", "polish answers by its reasons; 'apply' and 'serve' take --solver, too"),
        ])
    }
}

extension EvoPresent: Studied {
    public static var study: any Study {
        let (name, alone) = ("evopresent", "scores alone")
        return ComparisonStudy(
            StudyCard(
                of: EvoPresent.self,
                claim: [
                    .clause(
                        "A judge that also learns defects and comparisons scores better than one that learns scores alone.",
                        by: "scores better"),
                    .clause("It compares better, too.", by: "compares better"),
                    .untested("Drafts that are revised by its feedback become better.", because: "seedling cannot act on a remark"),
                ],
                planned: ["Three tasks beat one in two of three figures, and the gain of revision follows the judge's quality."],
                departures: ["Only the scoring task is trained alone, and no draft is revised."],
                units: [
                    "closeness": StudyUnit(smallestEffect: 0.01, kind: .share, range: 0...1), "comparisons": .share, "defects": .share,
                ],
                quantity: StudyQuantity("closeness", title: "1 − mean absolute error of the scores, on sealed sentences", unit: .share),
                curves: [],
                notes: [
                    "The study does not show slides or taste: the judge scores translations, and a defect is a wrong subject, object or "
                        + "verb.",
                    "The judged translations are the base's own samples, so their errors are natural. Scores and comparisons are read from "
                        + "logprobs; 'defects' is the mean F1 of a greedy list. A constant score can come close, so 'correlation' is "
                        + "stated too.",
                    "All arms begin with one prelude in the three forms, on a demonstrator's translations.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.01, isOtherDesign: true)
            ).comparing("evopresent", with: "as taught", "scores alone").addingSeeds(upTo: 32),
            tuning: .rate(alone),
            criteria: [
                .baselineLearns(alone, from: "as taught", on: "closeness"),
                .isPositive("can score", "as taught", on: "correlation", above: 0.1, weight: .presupposed),
                .exceeds("scores better", name, over: alone, on: "closeness", weight: .core),
                .exceeds("compares better", name, over: alone, on: "comparisons", weight: .core),
                .exceeds("names defects better", name, over: alone, on: "defects", weight: .reported),
                .exceeds("scores follow the truth better", name, over: alone, on: "correlation", weight: .reported),
                .exceeds("reinforcement helps", name, over: "as taught", on: "closeness", weight: .reported),
            ]
        ) { scale, learningRate in
            let cases = TranslationJudging.cases(asking: JudgeQuestion(.comparison), scale)
            func arm(_ name: String, _ summary: String, tasks: Int) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.seeds.cases, $0.defects, $0.comparisons) = (0, tasks == 3, tasks == 3)
                    $0.steps = scale.pick(24, quick: 1)
                    $0.problemsPerStep = scale.pick(24, quick: 6) / max(1, tasks)
                    $0.samplesPerProblem = 4
                    $0.learningRate = learningRate
                }
                try settings.validate()
                return cases.arm(
                    name, summary, budget: .own(because: "the trained arms sample equally many judgements, of different lengths"),
                    settings: tasks == 0 ? [:] : StudyArm.text(of: settings, in: Self.self), after: TranslationJudging.prelude
                ) { bench, pairs in
                    let responses = pairs.contrasts.map { JudgedResponses($0[0].responses, to: $0[0].judged) }
                    let task = JudgingTask(pairs.base, asking: JudgeQuestion(.score), about: responses)
                    if tasks > 0 { try await bench.train(EvoPresent(settings: settings), on: task, generations: 1) }
                    return try await figures(on: pairs, bench)
                }
            }
            return [
                try arm("as taught", "the judge after the prelude", tasks: 0), try arm(alone, "GRPO on scores", tasks: 1),
                try arm(name, "GRPO on scores, defects and comparisons", tasks: 3),
            ]
        }
    }

    /// The figures of the three tasks; the first response of each pair is scored, and is the better one in half of them.
    private static func figures(on task: JudgingTask, _ bench: StudyBench) async throws -> Measurements {
        let pairs = task.cases(.sealed)
        let singles = pairs.map { JudgingCase([$0.responses[0]], to: $0.judged, asking: JudgeQuestion(.score)) }
        let scored = zip(singles, try await bench.readings(of: singles)).compactMap { asked, reading in
            reading.map { (problem: asked.judged.id, said: $0.scores[0], truth: asked.truth[0]) }
        }
        let listed = try await bench.attempts(
            on: singles.map { askingForDefects($0).problem }, of: task, samplesPerProblem: 1,
            options: .greedy(maximumTokens: longestDefects))
        var measurements = Measurements()
        measurements.set("closeness", toMeanOf: scored.map { ($0.problem, 1 - abs($0.said - $0.truth)) })
        measurements["correlation"] = pearsonCorrelation(scored.map(\.said), scored.map(\.truth)) ?? 0
        measurements["comparisons"] = pairs.accuracy(of: try await bench.readings(of: pairs))
        measurements["defects"] = zip(singles, listed).map { DefectVerifier.f1(of: $1[0].response, truth: $0.responses[0].fault) }.mean
        measurements.rest(onProblems: pairs.count)
        return measurements
    }
}
