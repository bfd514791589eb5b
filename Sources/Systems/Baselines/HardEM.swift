public import Autodidact
import Randomness
import TaskLibrary

/// Hard expectation maximisation: of all known responses that have a problem's result, the policy learns the one that it finds likeliest.
///
/// For calculations and SQL queries a program searches for such responses, which costs far less than sampling them.
public struct HardEM: Recipe {
    public static let card = RecipeCard(
        slug: "hard-em", name: "Hard EM", family: "Baselines",
        paper: "A Discrete Hard EM Approach for Weakly Supervised Question Answering (Min et al.)", arxiv: "1909.04849",
        summary: "search for calculations or queries that have a row's result, and learn the likeliest beside the given answers",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "Queries are found by editing the given ones and those found so far; the paper enumerates one fixed form.",
        "If the search finds nothing, the policy samples, and its successes are kept for the generation (arXiv:1807.02322).",
        "There is no warm-up by marginal likelihood; learn the given answers first.",
        "If every training problem has a given answer, all are hidden; without a given query, the policy can only sample.",
    ]

    public static let metrics = [
        MetricCard(
            "solutions/found", "0…1", "share of the practised problems without a given answer for which a right response is known",
            healthy: "above a half", remedy: "give some rows a solution, in as many forms as possible, or raise `recipe.samplesPerProblem`")
    ]

    public struct Settings: AnnealedSettings {
        @Setting(.steps) public var steps = 60
        @Setting(.problemsPerStep) public var problemsPerStep = 32
        @Setting("most SQL queries that one search runs; 0 = no search, also for calculations", 0...CountLimits.items)
        public var tries = 1000
        @Setting("responses that are sampled if the search finds none", 0...CountLimits.samples) public var samplesPerProblem = 4
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 1
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget {
        let problems = settings.mostSteps * settings.problemsPerStep
        return .rollouts(problems: problems, samples: settings.samplesPerProblem)
            + GenerationBudget(probeSequences: problems * max(SolutionStore.mostFound, settings.samplesPerProblem))
            + settings.training(sequencesPerBatch: settings.problemsPerStep)
    }

    public func improve(in workshop: Workshop) async throws {
        let family = workshop.family
        let all = Array(family.searchedProblems(levels: workshop.levels))
        let solved: [SolvedProblem] = all.compactMap { problem in family.knownTurns(for: problem).first.map { (problem, $0) } }
        let given: [SolvedProblem] = solved.count < all.count ? solved : []
        let givenIDs = Set(given.map(\.problem.id))
        let search = settings.tries > 0 ? family.solutionSearch(like: given, tries: settings.tries) : nil
        var store = SolutionStore(search: search, samples: settings.samplesPerProblem, in: workshop)
        try await workshop.fineTune(by: settings.plan) { step in
            let problems = try await workshop.problems(settings.problemsPerStep)
            let found = try await store.likeliest(for: problems.filter { !givenIDs.contains($0.id) })
            let own = try await workshop.examples(of: found.map(\.solution), to: found.map(\.problem))
            let replayed = try await workshop.givenAnswers(to: problems.filter { givenIDs.contains($0.id) })
            return (own + replayed).shuffled(by: workshop.seed("batch", step))
        }
        try await workshop.keep(completed: store.completedRows)
        if let share = store.solvedShare { await workshop.record("solutions/found", share) }
    }
}
