import Autodidact

/// A recipe whose workshop is measured after each generation, so that a study can read its companions.
struct MeasuredRecipe<Inner: Recipe>: Recipe {
    static var card: RecipeCard { Inner.card }

    private let inner: Inner
    private var measure: (@Sendable (Workshop) async throws -> [String: Double])?

    init(settings: Inner.Settings) { inner = Inner(settings: settings) }

    /// The recipe with these settings; the figures that `measure` returns join the generation's metrics.
    init(settings: Inner.Settings, measure: @escaping @Sendable (Workshop) async throws -> [String: Double]) {
        (inner, self.measure) = (Inner(settings: settings), measure)
    }

    var budget: GenerationBudget { inner.budget }

    func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        inner.budget(ofGeneration: number, stepsPerEpisode: stepsPerEpisode)
    }

    func usage(of family: any TaskFamily) -> PolicyUsage { inner.usage(of: family) }

    func improve(in workshop: Workshop) async throws {
        try await workshop.follow(inner)
        for (name, value) in try await measure?(workshop) ?? [:] { await workshop.record(name, value) }
    }
}
