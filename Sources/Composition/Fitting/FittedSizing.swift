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

    /// The fewest generations in which the recipe's method acts.
    var fewestGenerations: Int { sizing.beginsWithPreparation ? min(2, run.settings.generations) : 1 }

    /// The sequences of the smallest first generation.
    func fewestSequences() throws -> Double { try sizing.recipe(at: smallest).sequences(ofGeneration: 1) }

    /// The most generations within a range that are long enough for the recipe, or else the fewest.
    ///
    /// - Parameter sequences: The sequences that each of so many generations can afford.
    func generations(within range: ClosedRange<Int>, sequences: (Int) -> Double) -> Int {
        sizing.generations(within: range, from: smallest, sequences: sequences)
    }

    /// The settings at which each generation has about so many sequences, or fewer if the task has too few rows for that.
    func settings(forSequences sequences: Double, generations: Int) throws -> [String: String] {
        // The first two generations may differ from the others.
        let size_G = (1...min(generations, 3)).map { sizing.size(forSequences: sequences, generation: $0, from: smallest) }
        var ceiling = size_G.max() ?? smallest
        var settings = sizing.settings(at: size_G)
        while ceiling > smallest && !suitsTask(with: settings) {
            ceiling = max(smallest, 0.9 * ceiling)
            settings = sizing.settings(at: size_G.map { min($0, ceiling) })
        }
        return settings
    }

    /// Whether the recipe accepts the task with these settings; if it does at no size, composing the run reports the reason.
    private func suitsTask(with settings: [String: String]) -> Bool {
        guard let recipe = sizing.validRecipe(with: settings),
            (try? recipe.checkSettings(on: run.family, levels: run.settings.levels)) != nil
        else { return false }
        let budget = recipe.budget(ofGeneration: 1, stepsPerEpisode: 1)
        guard budget.episodes + budget.continuations == 0, let rows = run.task.count(.train, levels: run.settings.levels) else {
            return true
        }
        // Given answers get six passes, or up to 25 if they are few, as in `improve`.
        return budget.trainedSequences <= max(6 * rows, min(1_200, 25 * rows))
    }
}
