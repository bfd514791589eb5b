public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// LeDex: fine-tuning on verified explanations of a fault followed by the repair, then reinforcement with a reward for each of the two.
///
/// The policy writes its explanation on a line of its own and takes it back with `[[restart]]`, so any verifier reads the answer alone.
public struct LeDex: RepairingRecipe, RetractingRecipe {
    public static let card = RecipeCard(
        slug: "ledex", name: "LeDex", family: "SelfTraining",
        paper: "LeDex: Training LLMs to Better Self-Debug and Explain Code (Jiang, Li, Wang, Zhou et al.)", arxiv: "2405.18649",
        summary: "explain the fault of a draft and then repair it, with a reward for each", needs: [.logprobs, .training, .snapshots],
        interaction: .any)

    public static let departures = [
        "An explanation is one line. It and the repair are asked for in two turns, and learned as one response.",
        "Explanations may also be the verifier's messages, for models that write no useful ones; repairs are then right first attempts.",
        "The repair's reward is the verifier's, without CodeBLEU; the explanation's is its overlap in words with the verified "
            + "explanations of the same draft, not a similarity of embeddings.",
        "Reinforcement uses a leave-one-out baseline for each reward in place of PPO's value model, and no KL penalty.",
    ]

    public static let metrics = [
        MetricCard(
            "explanations/verified", "share", "rejected drafts with a verified repair; near 0 there is nothing to learn from",
            healthy: "above 0", remedy: "`--teacher`, or `recipe.explanations=verifier`"),
        MetricCard(
            "explanations/written", "share", "repairs in reinforcement that begin with an explanation", healthy: "near 1",
            remedy: "more `recipe.epochs`"),
        MetricCard(
            "explanations/reward", "0…1", "their overlap in words with the verified explanations; 0 for a repair without one",
            healthy: "rises", remedy: "more `recipe.epochs`"),
    ]

    public static let teacherAssignment: String? = "explanations=teacher"

    /// The origin of the explanations.
    public enum Explanations: String, Sendable, Hashable, Codable, CaseIterable {
        /// The policy, if its repair after the explanation is right.
        case own
        /// The run's teacher, likewise.
        case teacher
        /// The verifier's message on the draft.
        case verifier
        /// Plain repairs are learned.
        case none

        fileprivate var areWritten: Bool { self == .own || self == .teacher }
    }

    public struct Settings: SamplingSettings, FineTuningSettings, TaskFormSettings {
        @Setting(.problems) public var problems = 300
        @Setting("first attempts at each problem, of which one rejected draft is repaired", 1...CountLimits.samples)
        public var samplesPerProblem = 4
        @Setting(.temperature, paper: "not confirmed") public var temperature: Float = 1
        @Setting("origin of explanations: own, teacher (--teacher sets it), verifier or none") public var explanations = Explanations.own
        @Setting("explanations with a repair that are sampled for each draft (paper: not confirmed)", 1...CountLimits.samples)
        public var explanationsPerDraft = 4
        @Setting("token limit of an explanation; the task's limit must leave room for it", 1...CountLimits.repetitions)
        public var explanationTokens = 64
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate) public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3
        @Setting("batches of reinforcement after the fine-tuning; 0 = none", 0...CountLimits.repetitions) public var reinforcementSteps = 10
        @Setting("drafts of such a batch", 1...CountLimits.repetitions) public var draftsPerStep = 8
        @Setting("repairs of each draft, which are compared with each other", 2...CountLimits.samples) public var repairsPerDraft = 4
        @Setting("weight of the explanation's reward beside the repair's", 0...100) public var explanationWeight = 1.0
        @Setting("constant learning rate of reinforcement", 1e-9...1) public var reinforcementRate: Float = 5e-5

        public init() {}

        /// Explanations lengthen responses, so a change of length raises no alarm.
        public static var run: RunSettings { RunSettings(generations: 1, safety: SafetySettings().with { $0.lengthFactor = 1000 }) }
        public static var form: TaskForm { .attempts(2, feedback: .tests) }

        public func validateTogether() throws(SettingsError) {
            if !explanations.areWritten { try refuseChanges(of: "explanationsPerDraft", because: "no model is asked to explain") }
            if explanations == .none {
                try refuseChanges(of: "explanationTokens", "explanationWeight", because: "there are no explanations")
            }
            guard reinforcementSteps == 0 else { return }
            try refuseChanges(
                of: "draftsPerStep", "repairsPerDraft", "explanationWeight", "reinforcementRate", because: "there is no reinforcement")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.attempts] }

    public var asksTeacher: Bool { settings.explanations == .teacher }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] { verdictUnlessTested(on: family) }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) { try refuseOwnFeedback(on: family) }

    public var budget: GenerationBudget {
        let written = settings.explanations.areWritten ? settings.problems * settings.explanationsPerDraft : 0
        let reinforced = settings.reinforcementSteps * settings.draftsPerStep * settings.repairsPerDraft
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(settings.problems + max(written, settings.problems), by: settings.plan)
            + GenerationBudget(
                trainedSequences: reinforced, optimizerSteps: settings.reinforcementSteps, continuations: 2 * written + reinforced)
    }

    /// A rejected draft with its verified repairs, at least one.
    private typealias Repaired = (state: InteractionState, repairs: [ExplainedRepair])

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature)
        let problems = try await workshop.problems(settings.problems)
        let groups_P = try await workshop.firstAttempts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
        let right = selectCorrect(from: groups_P.map { $0.filter(\.isComplete) }, perProblem: 1, seed: workshop.seed("keep"))
        let wrong_P = groups_P.map { $0.filter { !$0.verdict.isCorrect } }
        let drafts = Array(try await workshop.rejectedDrafts(among: wrong_P, count: 1, key: workshop.seed("draft")).joined())
        let repaired = try await repaired(drafts, beside: right, options: options, in: workshop)
        let repairs = try repaired.flatMap { state, repairs in                                    // (x, y, f) → (explanation, y′)
            try repairs.map {
                TrainingExample(answering: state, with: try workshop.policy.turn(saying: $0.text, to: state.problem.question))
            }
        }
        await workshop.record("lessons/kept", Double(repairs.count + right.count))
        try await workshop.train(on: repairs + right.map { TrainingExample($0) }, objective: SupervisedFineTuning(), plan: settings.plan)
        for step in 0..<settings.reinforcementSteps where !repaired.isEmpty {
            let key = workshop.seed("reinforce", step), batch = repaired.drawn(settings.draftsPerStep, key: key)
            let next_D = try await workshop.nextAttempts(
                after: batch.map(\.state), count: settings.repairsPerDraft, options: options, key: key)
            var examples: [TrainingExample] = []
            for (draft, next_G) in zip(batch, next_D) { examples += await rewarded(next_G, after: draft, in: workshop) }
            if examples.isEmpty { continue }
            try await workshop.step(
                on: examples, objective: PolicyGradient(), optimizer: OptimizerParameters(learningRate: settings.reinforcementRate))
        }
    }

    /// The drafts that have a verified repair which fits into a response.
    private func repaired(_ drafts: [RejectedDraft], beside right: [Episode], options: SamplingOptions, in workshop: Workshop) async throws
        -> [Repaired]
    {
        let (policy, answers) = (workshop.policy, Dictionary(right.map { ($0.problem.id, $0.response) }) { $1 })
        let repairs_D =
            if settings.explanations.areWritten {
                try await workshop.explainedRepairs(
                    of: drafts, by: await workshop.teacher, count: settings.explanationsPerDraft, within: settings.explanationTokens,
                    options: options)
            } else {
                try drafts.map { draft -> [ExplainedRepair] in
                    let message = settings.explanations == .verifier ? draft.episode.verdict.feedback : ""
                    let line = try ExplainedRepair.line(of: message, within: settings.explanationTokens, for: policy)
                    return answers[draft.episode.problem.id].map { [ExplainedRepair(explanation: line, answer: $0)] } ?? []
                }
            }
        var repaired: [Repaired] = []
        for (draft, repairs) in zip(drafts, repairs_D) {
            let fitting = try repairs.filter { try policy.turn(saying: $0.text).count <= options.maximumTokens }
            if fitting.count < repairs.count { await workshop.countTooLong(repairs.count - fitting.count, as: .lessons) }
            await workshop.record("explanations/verified", repairs.isEmpty ? 0 : 1)
            if !fitting.isEmpty { repaired.append((draft.state, fitting)) }
        }
        return repaired
    }

    /// The repairs of one draft with their advantages: the repair's for all tokens, and the explanation's for its own tokens too.
    private func rewarded(_ next_G: [InteractionState], after draft: Repaired, in workshop: Workshop) async -> [TrainingExample] {
        let attempts_G = next_G.compactMap(\.judgedAttempts.last).filter { $0.verdict.reward != nil }
        let explained_G = attempts_G.map { ExplainedRepair.explanation(in: $0.turn.tokens, of: workshop.policy) }
        let similarity_G = explained_G.map { explained in
            draft.repairs.map { ExplainedRepair.similarity($0.explanation, explained?.text ?? "") }.max() ?? 0
        }
        for (explained, similarity) in zip(explained_G, similarity_G) {
            await workshop.record("explanations/written", explained == nil ? 0 : 1)
            await workshop.record("explanations/reward", similarity)
        }
        let (repair_G, explanation_G) = (leaveOneOut(attempts_G.map(\.verdict.reward)), leaveOneOut(similarity_G))
        return attempts_G.indices.compactMap { member in
            let (tokens, end) = (attempts_G[member].turn.tokens, explained_G[member]?.tokens ?? 0)
            let bonus = settings.explanationWeight * explanation_G[member]
            let advantages = tokens.indices.map { Float(repair_G[member] + ($0 < end ? bonus : 0)) }
            guard advantages.contains(where: { $0 != 0 }) else { return nil }
            let sequence = TrainingSequence(context: draft.state.tokens, targets: tokens, advantages: advantages)
            return TrainingExample(question: draft.state.problem.question, sequence: sequence)
        }
    }
}

extension LeDex: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run ledex \(OwnUse.Rows.programs.options) --model DIR --feedback tests --attempts 3"
        return OwnUse(
            [
                .init(run, "teach your model to explain a failing test, and then to repair its program"),
                .init("\(run) --teacher TEACHER", "learn another model's explanations and repairs"),
            ], on: .programs, needs: defaultTaskNeeds)
    }
}

extension LeDex: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: LeDex.self,
                claim: [
                    .clause("Explaining the fault before the repair teaches better repairs than repairing alone.", by: "explaining helps"),
                    .clause("Reinforcement with a reward for each part adds to that.", by: "reinforcement helps"),
                ],
                planned: ["Explained repairs beat plain ones by a little, and reinforcement adds one to three points."],
                departures: ["The base is seedling, and its explanations are the verifier's messages, not sapling's checks of lines."],
                units: ["last": .share, "explained": .share, "lead": .difference],
                quantity: StudyQuantity("last", title: "right after two attempts"), curves: [],
                notes: [
                    "The study does not show programs, or explanations that a model thought of: on countdown, level 1, the model is told "
                        + "only that its derivation breaks the rules, and learns to say which one, as the verifier does.",
                    "'explained' is the share of greedy repairs whose explanation is exactly the verifier's message on the draft.",
                    "'lead' is the accuracy after two attempts minus that of new samples under the same check, at equal tokens.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.081, isOtherDesign: true)
            ).comparing("with reinforcement", with: "repair", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16),
            tuning: .rate("repair", among: [2.5e-4, 5e-4, 1e-3]),
            criteria: [
                .baselineLearns("repair", on: "last"),
                .isPositive("can explain", "explained", on: "explained", above: 0.25, weight: .presupposed),
                .learns("with reinforcement", on: "last"),
                .exceeds("explaining helps", "explained", over: "repair", on: "last", weight: .core),
                .exceeds("reinforcement helps", "with reinforcement", over: "explained", on: "last", weight: .core),
                .exceeds("explanations improve", "with reinforcement", over: "explained", on: "explained", weight: .reported),
                .isPositive("beats new samples", "with reinforcement", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            let task = AttemptsTask(LongerResponses(base: CountdownFamily(), tokens: 32), count: 2, feedback: .verdict)
            let arms = RepairArms(task: task, levels: [1], problems: scale.pick(300, quick: 6)) {
                ["explained": explainedShare(of: $0, by: $1)]
            }
            let explained = Settings().with {
                $0.problems = scale.pick(800, quick: 12)
                $0.explanations = .verifier
                $0.learningRate = learningRate
                $0.reinforcementSteps = 0
            }
            let plain = explained.with { $0.explanations = .none }
            let reinforced = explained.with { $0.reinforcementSteps = scale.pick(6, quick: 1) }
            let reason = "reinforcement samples beyond the drafts that all arms share"
            return [
                arms.base,
                try arms.arm("repair", "learns plain repairs", LeDex.self, plain, because: reason),
                try arms.arm("explained", "learns to explain, then to repair", LeDex.self, explained, because: reason),
                try arms.arm("with reinforcement", "the same, then reinforcement of both parts", LeDex.self, reinforced, because: reason),
            ]
        }
    }

    /// The share of second attempts whose explanation is the verifier's message on the first; 0 without any.
    static func explainedShare(of episodes: [Episode], by policy: any Policy) -> Double {
        let pairs = episodes.map(\.judgedAttempts).filter { $0.count > 1 }
        let exact = pairs.count { ExplainedRepair.explanation(in: $0[1].turn.tokens, of: policy)?.text == $0[0].verdict.feedback }
        return Double(exact) / Double(max(1, pairs.count))
    }
}

/// A task whose responses have room for further tokens, such as those of an explanation.
private struct LongerResponses: WrappingTask {
    let base: any TaskFamily
    let tokens: Int

    var card: TaskCard {
        let card = base.card
        return TaskCard(
            slug: card.slug, summary: card.summary, levels: card.levels, defaultLevels: card.defaultLevels,
            maximumResponseTokens: card.maximumResponseTokens + tokens)
    }
}
