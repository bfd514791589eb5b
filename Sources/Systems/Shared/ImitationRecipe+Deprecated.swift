// The former names of two requirements of `ImitationRecipe`. Recipes that implement them and programs that call them keep working.

public import Autodidact

extension ImitationRecipe {
    /// Forwards to the former name.
    ///
    /// Since this default is deprecated, the compiler warns about a recipe that relies on it.
    @available(*, deprecated, message: "implement 'examples(from:in:)', formerly 'lessons(from:in:)'")
    public func examples(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [TrainingExample] {
        try await lessons(from: groups_P, in: workshop)
    }

    /// Traps: forwarding to the new name would never end for a recipe that implements neither.
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[WorkshopView.Response]], in workshop: WorkshopView) async throws -> [TrainingExample] {
        preconditionFailure("\(Self.self) does not implement 'lessons(from:in:)'; implement and call 'examples(from:in:)'")
    }

    /// As many examples as may be kept from the pool, unless the recipe implements the former name.
    public func mostExamples(ofGeneration number: Int) -> Int {
        (FormerLimit(recipe: self) as any ExampleLimit).count(ofGeneration: number)
    }

    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    public func mostLessons(ofGeneration number: Int) -> Int { mostKept(ofGeneration: number) }
}

extension ExpertIteration {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }
}

extension CorrectionSFT {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }
}

extension RAFT {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }

    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    public func mostLessons(ofGeneration number: Int) -> Int { mostExamples(ofGeneration: number) }
}

extension AgentGym {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }

    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    public func mostLessons(ofGeneration number: Int) -> Int { mostExamples(ofGeneration: number) }
}

extension ConfidenceCritique {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }

    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    public func mostLessons(ofGeneration number: Int) -> Int { mostExamples(ofGeneration: number) }
}

extension InternalConsistency {
    @available(*, deprecated, renamed: "examples(from:in:)")
    public func lessons(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [TrainingExample] {
        try await examples(from: groups_P, in: workshop)
    }

    @available(*, deprecated, renamed: "mostExamples(ofGeneration:)")
    public func mostLessons(ofGeneration number: Int) -> Int { mostExamples(ofGeneration: number) }
}

/// Lets current code call the deprecated requirement without a warning.
private protocol ExampleLimit {
    func count(ofGeneration number: Int) -> Int
}

private struct FormerLimit<Subject: ImitationRecipe>: ExampleLimit {
    let recipe: Subject

    @available(*, deprecated)
    func count(ofGeneration number: Int) -> Int { recipe.mostLessons(ofGeneration: number) }
}
