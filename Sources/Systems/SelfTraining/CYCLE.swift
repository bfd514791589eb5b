public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// CYCLE: fine-tuning on a right answer after the policy's own faulty draft and the feedback on it.
///
/// Some tokens of the draft are masked in training, so that the policy cannot lower its loss by copying. Direct answers are mixed in, so
/// that first attempts do not get worse. Drafts are sampled batch by batch, so the training fits a time limit.
public struct CYCLE: RepairingRecipe {
    public static let card = RecipeCard(
        slug: "cycle", name: "CYCLE", family: "SelfTraining",
        paper: "CYCLE: Learning to Self-Refine the Code Generation (Ding, Min, Kaiser, Ray)", arxiv: "2403.18746",
        summary: "learn the right answer after one's own faulty draft and its error message", needs: [.training, .snapshots],
        interaction: .any)

    public static let departures = [
        "Drafts come from the policy as it learns; the paper first fine-tunes on right solutions, and then collects all drafts at once.",
        "A problem without a given answer is repaired to the policy's most probable verified response; the paper has canonical solutions.",
        "A masked token is replaced by an underscore, since a policy offers neither a mask token nor attention masks.",
        "An attempt sees all earlier ones as turns of a conversation; the paper shows the last one in a comment.",
        "The rate of masking and the share of direct answers may differ from the paper's: its repository (ARiSE-Lab/CYCLE_OOPSLA_24) "
            + "has no code to check them against.",
    ]

    public static let metrics = [
        MetricCard(
            "repairs/examples", "count", "repairs learned in a batch; near 0 the feedback rejects no draft that has a right answer",
            healthy: "above 0", remedy: "a higher `recipe.temperature`, more `recipe.samplesPerProblem`"),
        MetricCard(
            "repairs/without_target", "share", "problems with neither a given answer nor a verified response, which are skipped",
            healthy: "below 1", remedy: "state solutions in the rows"),
    ]

    /// The origin of the right answers.
    public enum Targets: String, Sendable, Hashable, Codable, CaseIterable {
        /// The task's answer if a problem has one, and otherwise a verified response.
        case given
        /// A verified response, for rows that state a result without the way to it.
        case own
    }

    public struct Settings: AnnealedSettings, TaskFormSettings {
        @Setting(.steps) public var steps = 60
        @Setting(.problemsPerStep) public var problemsPerStep = 8
        @Setting("drafts sampled for each problem", 1...CountLimits.samples) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("most rejected drafts of a problem that are repaired", 1...CountLimits.samples) public var repairsPerProblem = 2
        @Setting("the right answers: given (own ones for problems without) or own") public var targets = Targets.given
        @Setting("share of a draft's tokens that are masked (paper: 0.05, according to a summary of it); 0 = no masking", 0...1)
        public var maskRate = 0.05
        @Setting("direct answers learned for each repair, at most one for each problem; 0 = none", 0...100)
        public var directPerRepair = 1.0
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 2
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0

        public init() {}

        /// Given answers may differ from the policy's in length and variety, so neither raises an alarm.
        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }
        public static var form: TaskForm { .attempts(2, feedback: .tests) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.attempts] }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] { verdictUnlessTested(on: family) }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) { try refuseOwnFeedback(on: family) }

    public var budget: GenerationBudget {
        .rollouts(problems: settings.mostSteps * settings.problemsPerStep, samples: settings.samplesPerProblem)
            + settings.training(
                sequencesPerBatch: settings.problemsPerStep * (min(settings.repairsPerProblem, settings.samplesPerProblem) + 1))
    }

    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature)
        try await workshop.fineTune(by: settings.plan) { step in
            let (problems, key) = (try await workshop.problems(settings.problemsPerStep), workshop.seed("batch", step))
            let groups_P = try await workshop.firstAttempts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
            let solved = try await solved(groups_P, in: workshop)
            let drafts_P = try await workshop.rejectedDrafts(among: solved.map(\.drafts), count: settings.repairsPerProblem, key: key)
            var repairs: [TrainingExample] = []
            for (index, drafts) in drafts_P.enumerated() {
                repairs += try await self.repairs(of: drafts, to: solved[index].answer, key: key("mask", index), in: workshop)
            }
            await workshop.record("repairs/examples", Double(repairs.count))
            let direct = solved.map(\.answer).drawn(
                Int((settings.directPerRepair * Double(repairs.count)).rounded(.up)), key: key("direct"))
            return (repairs + direct).shuffled(by: key)
        }
    }

    /// The drafts of each problem that has a right answer, with that answer to the bare question.
    private func solved(_ groups_P: [[Episode]], in workshop: Workshop) async throws -> [(drafts: [Episode], answer: TrainingExample)] {
        let given = settings.targets == .given ? try await workshop.givenAnswers(to: groups_P.compactMap(\.first?.problem)) : []
        let solved = groups_P.compactMap { group in
            let own = group.filter { $0.verdict.isCorrect && $0.isComplete }.max { $0.logprob < $1.logprob }.map { TrainingExample($0) }
            return (given.first { $0.question.id == group.first?.problem.id } ?? own).map { (drafts: group, answer: $0) }
        }
        await workshop.record("repairs/without_target", 1 - Double(solved.count) / Double(groups_P.count))
        return solved
    }

    /// One example for each draft; if the task allows more than two attempts, a draft follows the one before it.
    private func repairs(of drafts: [RejectedDraft], to answer: TrainingExample, key: SeedTree, in workshop: Workshop) async throws
        -> [TrainingExample]
    {
        var (examples, previous, generator) = ([TrainingExample](), InteractionState?.none, key.generator)
        for draft in drafts {
            let (episode, turn) = (draft.episode, draft.episode.turns[1])
            var state = draft.state
            if let previous, previous.steps.count + 1 < workshop.task.maximumTurns {
                let longer = try await previous.after(turn, stopReason: episode.stopReason, by: workshop.policy)
                if longer.outcome == nil { state = longer }
            }
            previous = state
            // Feedback that knows no answer may reject a right draft, which is then repeated.
            let targets = episode.verdict.isCorrect && episode.isComplete ? turn.tokens : answer.sequence.targets
            let context = try masked(state, for: workshop.policy, using: &generator)
            examples.append(TrainingExample(question: answer.question, sequence: TrainingSequence(context: context, targets: targets)))
        }
        return examples
    }

    /// The tokens of a state with the paper's past generation mask, which spares the question, the feedback and the ends of turns.
    private func masked(_ state: InteractionState, for policy: any Policy, using generator: inout KeyedGenerator) throws -> [TokenID] {
        guard settings.maskRate > 0, let mask = try policy.encode("_").last else { return state.tokens }
        return state.turns.flatMap { turn in
            turn.tokens.map { turn.role == .policy && $0 != policy.endOfTurn && generator.uniform() < settings.maskRate ? mask : $0 }
        }
    }
}

extension CYCLE: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run cycle \(OwnUse.Rows.programs.options) --model DIR --feedback tests --attempts 3"
        return OwnUse([.init(run, "teach your model to repair its programs from failing tests")], on: .programs, needs: defaultTaskNeeds)
    }
}

extension CYCLE: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: CYCLE.self,
                claim: [
                    .clause(
                        "Training on faulty drafts with their feedback teaches self-refinement, and keeps first attempts as good.",
                        by: "refines better", "keeps the first attempt"),
                    .clause("Masking the draft reduces copying and improves repairs.", by: "masking reduces copying", "masking helps"),
                ],
                planned: ["Repairs gain more than after training on direct answers, first attempts stay within noise, and masking helps."],
                baselines: .handicapped("The model has never read an error message, so 'one shot' may fail on the form of the request."),
                units: ["first": .share, "last": .share, "copied": .share, "lead": .difference],
                quantity: StudyQuantity("last", title: "right after two attempts"), curves: [],
                notes: [
                    "The study does not show programs or hidden tests: a derivation of countdown, level 1, is the program, and the rules "
                        + "of the game are its tests. One rate of masking is tried.",
                    "'lead' is the accuracy after two attempts minus that of new samples under the same check, at equal tokens.",
                    "'copied' is the share of greedy second attempts that repeat the first; the other figures are sampled.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.029, isOtherDesign: true)
            ).comparing("masked repair", with: "one shot", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16).tunedAfterResults(),
            tuning: .rate("one shot", among: [1e-4, 3e-4, 1e-3], andFor: "new samples"),
            criteria: [
                .baselineLearns("one shot", on: "last"),
                .learns("masked repair", on: "last"),
                .exceeds("refines better", "masked repair", over: "one shot", on: "last", weight: .core),
                .holdsUp("keeps the first attempt", "masked repair", against: "one shot", on: "first", within: 0.05, weight: .required),
                .exceeds("masking reduces copying", "repair", over: "masked repair", on: "copied", weight: .required),
                .exceeds("masking helps", "masked repair", over: "repair", on: "last", weight: .core),
                .isPositive("beats new samples", "masked repair", on: "lead", weight: .reported),
            ]
        ) { scale, learningRate in
            guard let rules = CountdownFamily().questionCheck else { preconditionFailure("countdown has rules") }
            let arms = RepairArms(
                task: AttemptsTask(CountdownFamily(), count: 2, feedback: .tests(rules)), levels: [1], problems: scale.pick(500, quick: 6)
            ) { episodes, _ in ["copied": copyRate(of: episodes)] }
            let cycle = Settings().with {
                $0.steps = scale.pick(40, quick: 2)
                $0.problemsPerStep = 16
                $0.samplesPerProblem = 2
                $0.sequencesPerStep = 48
                $0.learningRate = learningRate
            }
            let direct = SFT.Settings().with {
                ($0.problems, $0.steps, $0.sequencesPerStep) = (cycle.steps * 36, cycle.steps, 36)
                ($0.learningRate, $0.warmUpSteps) = (cycle.learningRate, cycle.warmUpSteps)
            }
            let reason = "drafts are sampled only for repairs"
            return [
                arms.base,
                try arms.arm("one shot", "learns about as many given answers, all direct", SFT.self, direct, because: reason),
                try arms.arm("repair", "learns repairs of whole drafts", CYCLE.self, cycle.with { $0.maskRate = 0 }, because: reason),
                try arms.arm("masked repair", "learns repairs of masked drafts", CYCLE.self, cycle, because: reason),
            ]
        }
    }

    /// The share of second attempts that repeat the first; 0 without any.
    static func copyRate(of episodes: [Episode]) -> Double {
        let pairs = episodes.map { $0.judgedAttempts.map(\.response.withoutOuterSpace) }.filter { $0.count > 1 }
        return Double(pairs.count { $0[0] == $0[1] }) / Double(max(1, pairs.count))
    }
}
