public import Autodidact
import Randomness

/// RISE: preference learning against subtle errors that the policy injects into its own right steps.
///
/// An edited step differs from the right one in a few tokens, so the pair's gradient falls on those. Pairs of whole answers are learned
/// with them, and the chosen side of every pair is imitated too.
public struct RISEErrors: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "rise-errors", name: "RISE (error injection)", family: "Preference",
        paper: "Subtle Errors Matter: Preference Learning via Error-injected Self-editing (Xu et al.)", arxiv: "2410.06638",
        summary: "prefer its right steps to copies into which it has edited a small error", needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "An edit must prove wrong by the task's rules or by continuations; the paper only filters its text.",
        "Every problem with a right or a given solution is edited; the paper needs a right and a wrong response.",
        "The limit of the edit distance and the weight of the likelihood term are ours; the paper states neither.",
        "The instructions ask for a wrong result, number, operation or statement; the paper also deletes and swaps terms.",
    ]

    public static let metrics = [StepEdit.metric]

    /// The author of the errors in steps.
    public enum Editor: String, Sendable, Hashable, Codable, CaseIterable {
        /// The policy.
        case own
        /// A program that changes a digit, an operator or a word.
        case program
        /// Nobody: only whole answers are compared.
        case none
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "about 4,500") public var problems = 400
        @Setting(.group, paper: "5") public var samplesPerProblem = 5
        @Setting(.temperature, paper: "0.2") public var temperature: Float = 1
        @Setting("most pairs of a right and a wrong answer to a problem (paper: 1)", 1...CountLimits.samples) public var answerPairs = 1
        @Setting("who edits an error into a step: own (paper), program, or none") public var editor = Editor.own
        @Setting(
            "passes over a program's edits by which a copy of the policy first learns to edit; 0 = it follows the instruction", 0...100)
        public var editorEpochs = 0
        @Setting("largest edit distance, as a share of the step's length (paper: not stated)", 0.01...1) public var editDistance = 0.5
        @Setting(.stepContinuations) public var continuations = 4
        @Setting(.beta, paper: "0.4") public var beta = 0.4
        @Setting("weight of the chosen side's mean log-likelihood (paper: not stated)", 0...100) public var likelihoodWeight = 1.0
        @Setting(.epochs, paper: "8") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "128 pairs") public var sequencesPerStep = 32
        @Setting(.learningRate, paper: "5e-7 on 7 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if editor != .own { try refuseChanges(of: "editorEpochs", "editDistance", because: "the policy edits no step") }
            if editor == .none { try refuseChanges(of: "continuations", because: "no step is judged") }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta, linearCoefficient: settings.likelihoodWeight) }

    public var mostPairs: Int { settings.problems * (settings.answerPairs + (settings.editor == .none ? 0 : 1)) }

    public var extraBudget: GenerationBudget {
        if settings.editor == .none { return GenerationBudget() }
        return StepFaults.budget(confirming: settings.problems, continuations: settings.continuations)
            + GenerationBudget(continuations: settings.editor == .own ? settings.problems : 0)
            + (editorPlan.map { .critic(settings.problems, by: $0) } ?? GenerationBudget())
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [PreferencePair] {
        let answers = groups_P.flatMap { answerPairs(in: $0, key: workshop.seed("answers")) }     // y⁺ ≻ y⁻ after x
        if settings.editor == .none { return answers }
        let source = StepFaults(workshop: workshop, continuations: settings.continuations)
        let edits = await source.rightSolutions(in: groups_P).compactMap {
            StepEdit(in: $0, kinds: FaultKind.withinStep, key: workshop.seed("edits")(named: $0.problem.id))
        }
        let faults = try await source.confirmed(try await changes(edits, from: source))           // ŷ_i ~ π(·|x, y_≤i, instruction)
        let steps = try faults.compactMap { try $0.stepPair(for: workshop.policy) }               // y_i ≻ ŷ_i after x, y_<i
        return answers + (await source.fitting(steps))
    }

    private var editorPlan: TrainingPlan? {
        settings.editorEpochs == 0
            ? nil
            : TrainingPlan(
                epochs: settings.editorEpochs, sequencesPerStep: 16, optimizer: OptimizerParameters(learningRate: 5 * settings.learningRate)
            )
    }

    private func answerPairs(in group: [Episode], key: SeedTree) -> [PreferencePair] {
        guard let right = selectCorrect(from: [group], perProblem: 1, seed: key).first else { return [] }
        let wrong = group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect }
        return selectDistinct(from: wrong, count: settings.answerPairs, key: key).map {
            var pair = PreferencePair(TrainingExample(right), reward: 1, TrainingExample($0), reward: 0)
            pair.firstIsImitated = true
            return pair
        }
    }

    private func changes(_ edits: [StepEdit], from source: StepFaults) async throws -> [StepFault] {
        let (workshop, key) = (source.workshop, source.workshop.seed("planted"))
        if settings.editor == .program { return edits.compactMap { $0.planted(key: key(named: $0.solution.problem.id)) } }
        var editor = workshop.policy
        if let plan = editorPlan {
            let copy = try await workshop.copy(of: .generationStart)
            // Other steps and kinds are drawn, so that the editor does not merely repeat the program.
            let shown = edits.compactMap { StepEdit(in: $0.solution, kinds: FaultKind.withinStep, key: key(named: $0.solution.problem.id)) }
            let examples = try shown.compactMap { try $0.demonstration(key: key("edit")(named: $0.solution.problem.id), for: copy) }
            try await workshop.train(copy, on: examples, objective: SupervisedFineTuning(), plan: plan)
            editor = copy
        }
        return try await source.replies(to: edits, by: editor, within: settings.editDistance).joined().compactMap(\.change)
    }
}

extension RISEErrors: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: RISEErrors.self,
                claim: [.clause("Pairs with self-edited steps teach more than pairs of whole answers alone.", by: "beats answer pairs")],
                planned: ["Accuracy beats that of whole-answer pairs of equal number, and the injected kinds of error shrink most."],
                departures: [
                    "Errors are not counted by kind.",
                    "The baseline takes up to three answer pairs of a problem in place of one, which makes the numbers similar, not equal.",
                ],
                units: StepCorrectionArms.units.merging([StepEdit.metric.name: .share]) { $1 }, quantity: StepCorrectionArms.right,
                curves: [],
                notes: [
                    "The study does not show editing by instruction alone: the base model cannot follow one, so a copy of it first learns "
                        + "a program's edits. Its own edits may therefore be no subtler than those.",
                    "Arithmetic, levels 1 and 2, one generation, 150 sealed problems; edits are judged by the task's rules.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.047, isOtherDesign: true)
            ).comparing("rise-errors", with: "answer pairs").addingSeeds(upTo: 24),
            tuning: .rate("answer pairs"),
            criteria: [
                .baselineLearns("answer pairs", on: "right"),
                .isPositive("can edit a step", "rise-errors", on: StepEdit.metric.name, above: 0.25, weight: .presupposed),
                .learns("rise-errors", on: "right"),
                .exceeds("beats answer pairs", "rise-errors", over: "answer pairs", on: "right", weight: .core),
                .exceeds("a program's edits help", "program edits", over: "answer pairs", on: "right", weight: .reported),
                .exceeds("own edits beat a program's", "rise-errors", over: "program edits", on: "right", weight: .reported),
            ]
        ) { scale, learningRate in
            let arms = StepCorrectionArms(scale: scale, measuresRecovery: false)
            let common = Settings().with {
                $0.problems = scale.pick(300, quick: 12)
                $0.samplesPerProblem = 4
                $0.epochs = 1
                $0.learningRate = learningRate
            }
            return [
                arms.base,
                try arms.arm("answer pairs", "compares whole answers", Self.self, common.with { ($0.editor, $0.answerPairs) = (.none, 3) }),
                try arms.arm("program edits", "adds steps that a program edited", Self.self, common.with { $0.editor = .program }),
                try arms.arm(
                    "rise-errors", "adds steps that it edited", Self.self, common.with { $0.editorEpochs = scale.pick(3, quick: 1) }),
            ]
        }
    }
}
