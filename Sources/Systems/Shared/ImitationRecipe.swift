public import Autodidact

/// A recipe that samples responses, selects those worth imitating, and fine-tunes on them.
///
/// A conforming type implements the selection, `examples(from:in:)`. One that claims to need no verifier is also a `SelfTaughtRecipe` and
/// selects from `Attempt`s in a `BlindWorkshop`; the compiler infers this from the method's signature.
public protocol ImitationRecipe: ShapedRecipe where Settings: SamplingSettings & FineTuningSettings {
    /// The kind of workshop that the recipe gets.
    associatedtype WorkshopView: PracticeWorkshop = Workshop

    var settings: Settings { get }

    /// The training examples selected from the responses to each problem.
    func examples(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [TrainingExample]

    /// The most examples that a generation trains on; by default, as many as may be kept from its pool.
    func mostExamples(ofGeneration number: Int) -> Int

    /// How a generation's training follows earlier ones; by default it continues from the incumbent.
    var schedule: RoundSchedule { get }

    /// The former name of `examples(from:in:)`; it is still called if a recipe implements only this one.
    @available(*, deprecated, renamed: "examples(from:in:)")
    func lessons(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [TrainingExample]

    /// The former name of `mostExamples(ofGeneration:)`; it is still called if a recipe implements only this one.
    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    func mostLessons(ofGeneration number: Int) -> Int
}

extension ImitationRecipe {
    public var schedule: RoundSchedule { RoundSchedule() }

    /// As many examples as may be kept from the pool.
    func mostKept(ofGeneration number: Int) -> Int {
        (1 + pool.earlier(before: number).count) * settings.problems * min(settings.keptPerProblem, settings.samplesPerProblem)
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(mostExamples(ofGeneration: number), by: settings.plan) + extraBudget
    }

    // swift-format-ignore
    private func imitate(in workshop: WorkshopView) async throws {
        let groups_P = try await workshop.practise(settings)                                      // y_1…y_K ~ π(·|x), x ~ D
        let examples = try await examples(from: groups_P, in: workshop)                           // { y : worth imitating }
        try await workshop.blind.begin(schedule)
        try await workshop.blind.train(                                                           // θ ← θ + η ∇ Σ log π(y|x)
            on: examples, objective: SupervisedFineTuning(), plan: settings.plan(ofGeneration: workshop.blind.generation))
    }
}

extension ImitationRecipe where WorkshopView == Workshop {
    public func improve(in workshop: Workshop) async throws { try await imitate(in: workshop) }
}

extension ImitationRecipe where Self: SelfTaughtRecipe, WorkshopView == BlindWorkshop {
    public func improve(in workshop: BlindWorkshop) async throws { try await imitate(in: workshop) }
}
