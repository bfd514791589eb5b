import Autodidact
import TaskLibrary
import Texts

/// A trial generation, which is timed and then undone.
struct RecipePilot {
    let run: ComposedRun
    let policy: any TrainablePolicy
    let context: GenerationContext
    let clock: any WorldClock

    /// The episodes on which training is timed.
    private static let timedEpisodes = 8

    /// The seconds that a first generation of the recipe would take if it trained on all that it may.
    func seconds(of recipe: any Recipe) async throws -> Double {
        let work = LongWork("timing a small generation", of: 0)
        defer { work.end() }
        let base = try await policy.snapshot()
        var context = context
        context.preferences = run.preferences?.content.preferences ?? []
        context.training = run.settings.training
        let watch = Stopwatch(clock: clock)
        let workshop = try await context.workshop(
            for: recipe, on: run.family, levels: run.settings.levels, policy: policy, start: base, base: base, seed: run.settings.seed,
            evaluationProblems: [], meter: PhaseMeter(clock: clock))
        try await workshop.follow(recipe)
        let taken = max(1e-6, watch.seconds)

        let most = recipe.budget(ofGeneration: 1, stepsPerEpisode: 1)
        let spent = await workshop.spent
        // A base with few right answers learns from few, and later generations will learn from more.
        let untrained = max(0, most.trainedSequences - spent.trainedSequences)
        let episodes = await workshop.episodes.prefix(Self.timedEpisodes)
        var training = 0.0
        if untrained > 0 && !episodes.isEmpty {
            let batch = TrainingBatch(episodes.map { TrainingExample($0).sequence }).splitAtRestarts
            let step = Stopwatch(clock: clock)
            try await SpeedProbe.train(policy, on: batch, with: run.settings.training)
            training = step.seconds * Double(untrained) / Double(episodes.count)
        }
        try await policy.restore(base)
        // Readings of the trial would count towards the first generation.
        _ = await policy.takeReadings()
        return taken + training
    }
}
