public import Autodidact
import Randomness

/// LEMMA: fine-tuning on repairs of the errors that the policy typically makes.
///
/// The first wrong steps of its own responses give a distribution over kinds of error, and further errors of these kinds are injected
/// into right solutions. Each error is followed by a correction of the step (fix and continue) or by a new solution (fresh and restart).
public struct LEMMA: Recipe, RetractingRecipe {
    public static let card = RecipeCard(
        slug: "lemma", name: "LEMMA", family: "SelfTraining",
        paper: "LEMMA: Learning from Errors for MatheMatical Advancement in LLMs (Pan et al.)", arxiv: "2503.17439",
        summary: "practise repairs of its own errors, and of injected errors of the same kinds", needs: [.training, .snapshots])

    public static let departures = [
        "There are five kinds of error; the paper has eleven.",
        "Without --teacher, errors are located by the task's rules or by continuations, and a program injects them; the paper asks GPT-4o.",
        "Wrong steps are masked from the loss by default; the authors' code (pzs19/LEMMA) learns whole responses.",
        "The marks [[undo]] and [[restart]] stand for the paper's transition phrases, and no pass smooths the text.",
    ]

    public static let metrics =
        StepFaults.yieldMetrics
        + FaultKind.allCases.map {
            MetricCard(
                "faults/\($0.rawValue)", "share", "located errors of this kind: \($0.inWords)",
                healthy: "`faults/other` does not dominate", remedy: "`--teacher` names the kinds")
        }

    public static let teacherAssignment: String? = "locator=teacher"

    /// The distribution of the injected errors over kinds.
    public enum Kinds: String, Sendable, Hashable, Codable, CaseIterable {
        /// That of the policy's own errors.
        case own
        /// The uniform one.
        case even
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "about 90,000 examples") public var problems = 400
        @Setting(.samplesPerProblem) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("who finds the first wrong step: auto (the task's rules, else continuations), continuations, or teacher (--teacher)")
        public var locator = FaultLocator.auto
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("share of the right solutions into which an error is injected", 0...1) public var injectedShare = 0.5
        @Setting("kinds of the injected errors: own (paper) or even") public var kinds = Kinds.own
        @Setting("share of the repairs that begin anew instead of correcting the step (paper: both)", 0...1) public var restartShare = 0.5
        @Setting("whether wrong steps are masked from the loss (paper: false in its code)") public var masks = true
        @Setting("whether a line names the error before it is taken back (paper: true)") public var reflects = true
        @Setting(.epochs, paper: "3") public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "1e-5 on 8 billion parameters") public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { .forStepCorrections }

        public func validateTogether() throws(SettingsError) {
            guard injectedShare == 0 else { return }
            try refuseChanges(of: "kinds", because: "no error is injected")
            if locator == .teacher { try refuseChanges(of: "continuations", because: "the teacher finds the wrong steps") }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.locator == .teacher }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let injected = injected(among: settings.problems), asked = asksTeacher ? injected : 0
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + StepFaults.budget(locating: settings.problems, steps: steps, by: settings.locator, continuations: settings.continuations)
            + GenerationBudget(continuations: asked) + StepFaults.budget(confirming: asked, continuations: settings.continuations)
            + .training(2 * settings.problems + injected, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let groups_P = try await workshop.practise(settings)
        await workshop.recordStepsTakenBack(in: groups_P)
        let source = StepFaults(workshop: workshop, locator: settings.locator, continuations: settings.continuations)
        let own = try await source.located(in: groups_P, perProblem: 1)                           // first wrong step, and its kind
        for fault in own {
            for kind in FaultKind.allCases { await workshop.record("faults/\(kind.rawValue)", fault.kind == kind ? 1 : 0) }
        }
        let right_N = await source.rightSolutions(in: groups_P)
        let faults = own.filter { !$0.repair.isEmpty } + (try await injections(in: right_N, like: own, from: source))
        let style = CorrectionStyle(masks: settings.masks, reflects: settings.reflects)
        let known = Dictionary(right_N.map { ($0.problem.id, $0) }) { first, _ in first }
        var generator = workshop.seed("restart").generator
        let repairs = try faults.map { fault in
            generator.uniform() < settings.restartShare
                ? try style.example(of: known[fault.problem.id] ?? fault.repaired, restartingAfter: fault, for: workshop.policy)
                : try style.example(of: fault.repaired, correcting: [fault], for: workshop.policy)
        }
        let examples = try right_N.map { try style.example(of: $0, for: workshop.policy) } + repairs
        for index in examples.indices { await workshop.record("steps/corrected", index < right_N.count ? 0 : 1) }
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The kinds that injections are drawn from; each kind of calculation error counts once more, so that the list is never empty.
    func kinds(like own: [StepFault]) -> [FaultKind] { FaultKind.numeric + (settings.kinds == .own ? own.map(\.kind) : []) }

    private func injected(among solutions: Int) -> Int { Int((settings.injectedShare * Double(solutions)).rounded(.up)) }

    private func injections(in right_N: [SteppedSolution], like own: [StepFault], from source: StepFaults) async throws -> [StepFault] {
        let (chosen, kinds) = (Array(right_N.prefix(injected(among: right_N.count))), kinds(like: own))
        let key = source.workshop.seed("inject")
        guard asksTeacher, let teacher = await source.workshop.teacher else {
            return try await source.planted(in: chosen, kinds: kinds, key: key)
        }
        let edits = chosen.compactMap { StepEdit(in: $0, kinds: kinds, key: key(named: $0.problem.id)) }
        let changes = try await source.replies(to: edits, by: teacher).joined().compactMap(\.change)
        return try await StepFaults(workshop: source.workshop, continuations: settings.continuations).confirmed(changes)
    }
}

extension LEMMA: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run lemma \(OwnUse.Rows.workedSolutions.options) --model DIR"
        let purpose = "train your model to repair its typical errors"
        return OwnUse(
            [.init(run, purpose), .init("\(run) --teacher TEACHER", "let another model find and correct the wrong steps")],
            on: .workedSolutions)
    }
}

extension LEMMA: RateSensitiveRecipe {}

extension LEMMA: Studied {
    public static var study: any Study {
        var study = ComparisonStudy(
            StudyCard(
                of: LEMMA.self,
                claim: [
                    .clause(
                        "The model learns to repair its errors within one response.", by: "repairs its errors", "tells wrong from right"),
                    .clause("It is then right more often than after learning right solutions alone.", by: "beats imitation"),
                    .clause("Injected errors of its own kinds teach more than those of any kind.", by: "own kinds teach more"),
                ],
                planned: ["Accuracy rises by some points and recovery by much; the model's own kinds of error beat uniform ones."],
                units: StepCorrectionArms.units, quantity: StepCorrectionArms.right, curves: [],
                notes: [
                    "The study does not show a teacher, reflections in words, or training at the paper's length: a program injects the "
                        + "errors, and each arm learns about 1,200 solutions once.", StepCorrectionArms.preludeNote,
                    StepCorrectionArms.note,
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.051, isOtherDesign: true)
            ).comparing("lemma", with: "imitation").addingSeeds(upTo: 16),
            tuning: .rate("imitation"),
            criteria: [
                .baselineLearns("imitation", on: "right"),
                StepCorrectionArms.writesMarks,
                .learns("lemma", on: "right"),
                .exceeds("repairs its errors", "lemma", over: "imitation", on: "natural recovery", weight: .core),
                .isPositive("tells wrong from right", "lemma", on: "detection", weight: .required),
                .exceeds("beats imitation", "lemma", over: "imitation", on: "right", weight: .core),
                .exceeds("own kinds teach more", "lemma", over: "even kinds", on: "detection", weight: .core),
                .exceeds("recovers from planted errors", "lemma", over: "imitation", on: "recovery", weight: .reported),
                StepCorrectionArms.beatsVote("lemma", of: "imitation"),
            ]
        ) { scale, learningRate in
            let arms = StepCorrectionArms(scale: scale, knowsMarks: true)
            let own = Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.injectedShare) = (scale.pick(530, quick: 12), 1, 0.8)
                ($0.reflects, $0.epochs, $0.learningRate) = (false, 1, 5e-4)
            }
            return [
                arms.base,
                try arms.imitation(problems: scale.pick(1200, quick: 12), like: own.with { $0.learningRate = learningRate }),
                try arms.arm("even kinds", "injects all kinds equally often", Self.self, own.with { $0.kinds = .even }),
                try arms.arm("lemma", "injects the kinds that it makes", Self.self, own),
            ]
        }
        study.baseModel = "sapling"
        return study
    }
}
