import Autodidact
import Systems

/// The sizes of one run's recipe: those of `RecipeSizing` that respect the user's settings and suit the task.
struct FittedSizing {
    private let run: ComposedRun
    private let sizing: RecipeSizing
    private let smallest: Double
    /// The sizing in which the user's counts shrink too, so that the pilot stays short.
    private let shrinking: RecipeSizing

    /// - Parameter stated: The keys that the user has set.
    init(of run: ComposedRun, stated: Set<String>, policy: any Policy, isAtService: Bool) {
        let isAdapted = run.settings.adapter.isUsed || isAtService
        let defaults = TrainingDefaults(for: policy, hasAdapter: isAdapted)
        let given = run.recipeSettings(stated: stated)
        let recipe = type(of: run.recipe)
        self.run = run
        // A count that the task has lowered, such as to its number of rows, may still shrink.
        sizing = RecipeSizing(recipe, given: given, defaults: defaults, isAdapted: isAdapted, ceilings: Set(run.taskDefaults.map(\.key)))
        smallest = sizing.smallestSize
        shrinking = RecipeSizing(recipe, given: given, defaults: defaults, isAdapted: isAdapted, ceilings: Set(given.keys))
    }

    /// The recipe at the smallest size that can be timed.
    func pilot() throws -> any Recipe {
        // Another stated setting may need the stated counts.
        try shrinking.validRecipe(at: shrinking.smallestSize) ?? sizing.recipe(at: smallest)
    }

    /// The sequences of the smallest first generation.
    func fewestSequences() throws -> Double { try sizing.recipe(at: smallest).sequences(ofGeneration: 1) }

    /// The settings at which each generation has about so many sequences, or fewer if the task has too few rows for that.
    func settings(forSequences sequences: Double, generations: Int) throws -> [String: String] {
        // All generations have one size, and the first two may differ from the others.
        var size = (1...min(generations, 3)).map { sizing.size(forSequences: sequences, generation: $0, from: smallest) }.min() ?? smallest
        while size > smallest && !suitsTask(at: size) { size = max(smallest, 0.9 * size) }
        return sizing.settings(at: size)
    }

    /// Whether the recipe accepts the task at a size; if it does at none, composing the run reports the reason.
    private func suitsTask(at size: Double) -> Bool {
        guard let recipe = sizing.validRecipe(at: size), (try? recipe.checkSettings(on: run.family, levels: run.settings.levels)) != nil
        else { return false }
        let budget = recipe.budget(ofGeneration: 1, stepsPerEpisode: 1)
        guard budget.episodes + budget.continuations == 0, let rows = run.task.count(.train, levels: run.settings.levels) else {
            return true
        }
        // Given answers get six passes, or up to 25 if they are few, as in `improve`.
        return budget.trainedSequences <= max(6 * rows, min(1_200, 25 * rows))
    }
}
