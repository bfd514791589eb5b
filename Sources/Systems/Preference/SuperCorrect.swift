public import Autodidact

/// SuperCorrect: preference learning of a teacher's correction of the first wrong step over the policy's own reaction to that step.
///
/// The policy first learns right solutions and corrections, and so becomes the reference. It then continues each of its wrong steps, and
/// the teacher's cause and corrected step are preferred to every continuation that ends wrong (cross-model DPO). With `templates`,
/// it learns hierarchical thought templates before it samples, so that its errors are found and corrected in that form.
public struct SuperCorrect: Recipe, RetractingRecipe {
    public static let card = RecipeCard(
        slug: "supercorrect", name: "SuperCorrect", family: "Preference",
        paper: "SuperCorrect: Supervising and Correcting Language Models with Error-Driven Insights (Yang et al.)", arxiv: "2410.09008",
        summary: "prefer a teacher's correction of its first wrong step to its own reaction", needs: [.logprobs, .training, .snapshots])

    public static let preferences: PreferenceSource? = .own

    public static let departures = [
        "By default the first stage learns plain solutions; with templates=true it learns hierarchical thought templates, as in the paper.",
        "A template keeps the given steps and answer line; the teacher, or else the base model, adds a sentence on the method and one on "
            + "the hardest step. The paper's teacher rewrites the solution and explains every hard step.",
        "The policy learns to write templates unasked; the paper's has a system prompt for them.",
        "Some corrections are imitated before the pairs, to teach the mark.",
        "The correction follows the wrong step within the response, after the mark [[undo]]; the paper has a separate verification pass.",
        "The verifier inspects a teacher's correction, for up to three rounds; the paper's inspector is a third model.",
        "Without --teacher, the task's rules or the policy's own right continuations give the corrections.",
        "By default further pairs penalise a mark after a right step, which a separate pass does not need.",
        "The chosen side is imitated too, and β is ours; the paper does not state it.",
    ]

    public static let metrics: [MetricCard] =
        ThoughtTemplates.metrics + [
            MetricCard(
                "steps/self_corrected", "share", "located wrong steps after which the policy ends right by itself; these give no pair",
                healthy: "rises")
        ]

    public static let teacherAssignment: String? = "locator=teacher"

    /// The pairs of the second stage.
    public enum Pairs: String, Sendable, Hashable, Codable, CaseIterable {
        /// The teacher's correction over the policy's reaction, after the wrong step.
        case corrections
        /// The same, and after the corrected step the next one over a needless retraction; otherwise every pair rewards the mark.
        case balanced
        /// The right step over the wrong one, as in Step-DPO (arXiv:2406.18629).
        case steps
        /// No second stage.
        case none
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "about 10,000 pairs") public var problems = 400
        @Setting(.samplesPerProblem) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("whether thought templates are learned first, from the worked solutions of as many further problems (paper: true)")
        public var templates = false
        @Setting("who corrects the first wrong step: auto (the task's rules, else continuations), continuations, or teacher (--teacher)")
        public var locator = FaultLocator.auto
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("most wrong responses to a problem that are corrected", 1...CountLimits.samples) public var wrongPerProblem = 2
        @Setting("whether a line names the cause of the error (paper: true)") public var reflects = true
        @Setting("pairs of the second stage: corrections (paper), balanced (also against needless marks), steps, or none")
        public var pairs = Pairs.balanced
        @Setting(.beta, paper: "not stated") public var beta = 0.1
        @Setting("learning rate of the second stage (paper: 1e-6 on 7 billion parameters)", 1e-9...1) public var pairLearningRate: Float =
            1e-4
        @Setting(.epochs, paper: "4, then 8") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "128") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-5") public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { .forStepCorrections }

        public func validateTogether() throws(SettingsError) {
            if locator == .teacher { try refuseChanges(of: "continuations", because: "the teacher finds the wrong steps") }
            if pairs == .none { try refuseChanges(of: "beta", "pairLearningRate", because: "there is no second stage") }
            if wrongPerProblem > samplesPerProblem {
                try refuseChanges(of: "wrongPerProblem", because: "there are no more than samplesPerProblem = \(samplesPerProblem)")
            }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.locator == .teacher }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        func isWorked(_ problem: Problem) -> Bool {
            SteppedSolution(family.knownTurns(for: problem).first ?? "", to: problem).steps.count > 1
        }
        guard settings.templates, !family.searchedProblems(levels: levels).contains(where: isWorked) else { return }
        throw .noEffect(key: "recipe.templates", because: "no row has a worked solution; give some, with one step a line")
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let wrong = settings.problems * min(settings.wrongPerProblem, settings.samplesPerProblem)
        let pairs = settings.pairs == .none ? 0 : settings.pairs == .balanced ? 2 * wrong : wrong
        let sampling: GenerationBudget = templateBudget + .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
        return sampling
            + StepFaults.budget(locating: wrong, steps: steps, by: settings.locator, continuations: settings.continuations)
            + .training(settings.problems + wrong, by: settings.plan) + .training(2 * pairs, by: pairPlan)
            + GenerationBudget(
                continuations: [.corrections, .balanced].contains(settings.pairs) ? wrong : 0, referenceSequences: 2 * pairs)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let policy = workshop.policy
        let (templates, groups_P) = try await practise(in: workshop)
        await workshop.recordStepsTakenBack(in: groups_P)
        // A task's rules would take every tagged step for a wrong one.
        let locator: FaultLocator = settings.locator == .auto && !templates.isEmpty ? .continuations : settings.locator
        let source = StepFaults(workshop: workshop, locator: locator, continuations: settings.continuations)
        let faults = try await source.located(in: groups_P, perProblem: settings.wrongPerProblem) // k, a⁺, c⁺
            .filter { !$0.repair.isEmpty }
        // Only every second correction is imitated, so that the policy meets the other wrong steps without knowing them by heart.
        let shown = faults.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
        // Templates are rehearsed beside the corrections, since plain solutions would undo their form.
        var right: [SteppedSolution] = Array(templates.prefix(faults.count))
        if templates.isEmpty { right = await source.rightSolutions(in: groups_P) }
        let examples = try right.map { try style.example(of: $0, for: policy) }
            + shown.map { try style.example(of: $0.repaired, correcting: [$0], for: policy) }
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)   // π_ref
        if settings.pairs == .none { return }
        let pairs = settings.pairs == .steps
            ? try faults.compactMap { try $0.stepPair(for: policy) } : try await corrections(of: faults, from: source)
        await workshop.record("pairs/kept", Double(pairs.count))
        let fitting = await source.fitting(pairs)
        let scored = try await workshop.scored(fitting.enumerated().flatMap { $1.examples(group: $0) }, by: policy)
        try await workshop.train(                                                                 // (a⁺, c⁺) ≻ (a⁻, c⁻)
            on: scored, objective: Pairwise(beta: settings.beta, linearCoefficient: 1), plan: pairPlan)
    }

    /// The correction of each fault over as many lines of the policy's own continuation, unless that ends right or corrects alike.
    func corrections(of faults: [StepFault], from source: StepFaults) async throws -> [PreferencePair] {
        let policy = source.workshop.policy
        let endings = try await source.continued(faults.map { $0.solution.prefix($0.place + 1) }, samples: 1)
        var pairs: [PreferencePair] = []
        for (fault, endings) in zip(faults, endings) {
            guard let (own, _, verdict) = endings.first, verdict.reward != nil else { continue }
            await source.workshop.record("steps/self_corrected", verdict.isCorrect ? 1 : 0)
            let correction = style.retraction(of: fault) + fault.repair[0]
            let lines = StepSegmenter.line(maximumTokens: max(1, own.tokens.count)).steps(of: own.tokens, decode: policy.decode)
            guard !verdict.isCorrect, let end = lines.prefix(1 + correction.count(where: \.isNewline)).last?.upperBound else { continue }
            let rejected = Array(own.tokens[..<end])
            let standing = Retraction.resolved(fault.solution.text(before: fault.place + 1) + policy.decode(rejected))
            if SteppedSolution(standing, to: fault.problem).steps.starts(with: fault.repaired.prefix(fault.place + 1).steps) { continue }
            pairs.append(try fault.pair(fault.tokens(of: correction, for: policy), over: rejected, after: fault.place + 1, for: policy))
            guard settings.pairs == .balanced, fault.repair.count > 1 else { continue }
            if let pair = try StepFault(correction, at: fault.place + 1, of: fault.repaired).stepPair(for: policy) { pairs.append(pair) }
        }
        return pairs
    }

    /// Fine-tunes on thought templates if the settings ask for them, and then samples responses to other problems.
    private func practise(in workshop: Workshop) async throws -> (templates: [SteppedSolution], groups_P: [[Episode]]) {
        guard settings.templates else {
            let groups_P: [[Episode]] = try await workshop.practise(settings)
            return ([], groups_P)
        }
        // One draw, so that both stages get problems if the task runs out.
        let problems = try await workshop.problems(2 * settings.problems)
        let half: Int = problems.count / 2
        let templates = try await ThoughtTemplates(workshop: workshop, asksTeacher: asksTeacher).written(for: Array(problems[..<half]))
        if !templates.isEmpty { await workshop.record("labels/given", Double(templates.count)) }
        let examples: [TrainingExample] = try templates.map { try style.example(of: $0, for: workshop.policy) }
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
        let options = workshop.sampling(temperature: settings.temperature)
        let groups_P = try await workshop.rollouts(
            on: Array(problems[half...]), samplesPerProblem: settings.samplesPerProblem, options: options)
        for episode in groups_P.joined() {
            await workshop.record("templates/followed", ThoughtTemplates.isFollowed(in: episode.response) ? 1 : 0)
        }
        return (templates, groups_P)
    }

    private var templateBudget: GenerationBudget {
        guard settings.templates else { return GenerationBudget() }
        let writing = ThoughtTemplates.budget(writing: settings.problems, asksTeacher: asksTeacher)
        return GenerationBudget(problems: settings.problems) + writing + .training(settings.problems, by: settings.plan)
    }

    private var style: CorrectionStyle { CorrectionStyle(reflects: settings.reflects) }

    private var pairPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: 2 * settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps,
            optimizer: OptimizerParameters(learningRate: settings.pairLearningRate))
    }
}

extension SuperCorrect: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run supercorrect \(OwnUse.Rows.workedSolutions.options) --model DIR"
        let templates = "--set recipe.templates=true"
        return OwnUse(
            [
                .init("\(run) \(templates)", "train your model to write thought templates and to correct its first wrong step"),
                .init("\(run) --teacher TEACHER \(templates)", "let another model write the templates' notes and correct the wrong steps"),
            ], on: .workedSolutions)
    }
}

extension SuperCorrect: RateSensitiveRecipe {}

extension SuperCorrect: Studied {
    public static var study: any Study {
        var study = ComparisonStudy(
            StudyCard(
                of: SuperCorrect.self,
                claim: [
                    .clause(
                        "Correction pairs teach a model to locate and correct errors better than step pairs do.",
                        by: "locates", "corrects"),
                    .clause("They make it right more often than fine-tuning alone.", by: "beats fine-tuning"),
                    .untested("Thought templates teach more than plain solutions.", because: "no arm learns templates"),
                ],
                planned: ["Cross-model pairs beat step pairs in locating and correcting, and corrections add accuracy."],
                units: StepCorrectionArms.units, quantity: StepCorrectionArms.right, curves: [],
                notes: [
                    "The study does not show a model as teacher or causes in words: the task's rules give the corrections. All arms share "
                        + "the first stage, which has some corrections. The tuned rate is that stage's.",
                    "The paper's pairs all reward the mark. The arm 'supercorrect' has the recipe's default, which adds pairs against "
                        + "needless marks.",
                    StepCorrectionArms.preludeNote, StepCorrectionArms.note,
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.075, others: ["detection": 0.09], isOtherDesign: true)
            ).comparing("supercorrect", with: "imitation", "step pairs").addingSeeds(upTo: 8),
            tuning: .rate("step pairs", among: [5e-5, 1.5e-4, 5e-4]),
            criteria: [
                .baselineLearns("step pairs", on: "right"),
                .learns("supercorrect", on: "right"),
                StepCorrectionArms.writesMarks,
                .exceeds("locates", "supercorrect", over: "step pairs", on: "detection", weight: .core),
                .exceeds("corrects", "supercorrect", over: "step pairs", on: "natural recovery", weight: .core),
                .exceeds("beats fine-tuning", "supercorrect", over: "imitation", on: "right", weight: .core),
                StepCorrectionArms.beatsVote("supercorrect", of: "imitation"),
            ]
        ) { scale, learningRate in
            let arms = StepCorrectionArms(scale: scale, knowsMarks: true)
            let own = Settings().with {
                ($0.problems, $0.samplesPerProblem) = (scale.pick(560, quick: 12), 2)
                $0.reflects = false
                $0.epochs = 1
                $0.learningRate = learningRate
            }
            return [
                arms.base,
                try arms.arm("imitation", "the first stage alone", Self.self, own.with { $0.pairs = .none }),
                try arms.arm("step pairs", "then the right step over the wrong one", Self.self, own.with { $0.pairs = .steps }),
                try arms.arm("paper's pairs", "then the correction over its own reaction", Self.self, own.with { $0.pairs = .corrections }),
                try arms.arm("supercorrect", "also the next step over a needless mark", Self.self, own),
            ]
        }
        study.baseModel = "sapling"
        return study
    }
}
