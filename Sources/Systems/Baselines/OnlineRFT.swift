public import Autodidact
import Randomness

/// Online rejection-sampling fine-tuning: sample a few problems, learn the verified answers at once, and replay given answers beside them.
///
/// It needs no demonstration of a problem, only a verifier, so it learns from rows that state a result without the way to it.
public struct OnlineRFT: Recipe {
    public static let card = RecipeCard(
        slug: "online-rft", name: "Online RFT", family: "Baselines",
        paper: "DeepSeekMath: Pushing the Limits of Mathematical Reasoning in Open Language Models (Shao et al.), section 5.2",
        arxiv: "2402.03300", summary: "learn its own verified answers batch by batch, with given answers in between",
        needs: [.training, .snapshots],
        interaction: .any)

    public static let departures = [
        "Of each problem only the most probable right response is learned: unlikely ones are more often right by accident.",
        "Problems whose responses are all right are skipped, and given answers are replayed; the paper does neither.",
    ]

    public struct Settings: AnnealedSettings {
        @Setting(.steps) public var steps = 60
        @Setting(.problemsPerStep) public var problemsPerStep = 32
        @Setting(.group, paper: "64") public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.replayedPerStep) public var replayedPerStep = 0
        @Setting("whether problems with a given answer are practised too; false = only those without one") public var practisesSolved = true
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 1
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.replayedPerStep > 0 ? [.answers] : [] }

    public func remedy(without need: TaskNeed) -> String? { "set recipe.replayedPerStep=0" }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        if settings.practisesSolved || family.searchedProblems(levels: levels).contains(where: { family.knownTurns(for: $0).isEmpty }) {
            return
        }
        throw .outOfRange(key: "recipe.practisesSolved", value: "false", allowed: "true, since every problem has a given answer")
    }

    public var budget: GenerationBudget {
        .rollouts(problems: settings.mostSteps * settings.problemsPerStep, samples: settings.samplesPerProblem)
            + GenerationBudget(problems: settings.replayedPerStep > 0 ? Workshop.mostReplayed : 0)
            + settings.training(sequencesPerBatch: settings.problemsPerStep + settings.replayedPerStep)
    }

    public func improve(in workshop: Workshop) async throws {
        var given = try await workshop.replayedProblems(if: settings.replayedPerStep > 0)
        var unsolved = settings.practisesSolved ? nil : try await workshop.unsolvedProblems(CountLimits.items)
        let options = workshop.sampling(temperature: settings.temperature)
        try await workshop.fineTune(by: settings.plan) { step in
            let problems =
                if let next = unsolved?.next(settings.problemsPerStep) { next } else {
                    try await workshop.problems(settings.problemsPerStep)
                }
            let groups_P = try await workshop.rollouts(on: problems, samplesPerProblem: settings.samplesPerProblem, options: options)
            let kept = groups_P.filter { !$0.allSatisfy(\.verdict.isCorrect) }.compactMap { group in
                group.filter { $0.verdict.isCorrect && $0.stopReason != .length }.max { $0.logprob < $1.logprob }
            }
            await workshop.recordSelection(kept)
            let replayed = try await workshop.givenAnswers(to: given.next(min(settings.replayedPerStep, kept.count)))
            return (kept.map { TrainingExample($0) } + replayed).shuffled(by: workshop.seed("batch", step))
        }
    }
}

extension Workshop {
    /// The most problems whose given answers are replayed.
    static let mostReplayed = 10_000

    /// Problems whose given answers are replayed beside the policy's own; none unless `isWanted`.
    func replayedProblems(if isWanted: Bool) throws -> ProblemStream {
        isWanted ? try solvedProblems(Self.mostReplayed) : ProblemStream(of: [], recycles: false, key: seed)
    }
}

extension Array {
    /// The elements in an order that the key names.
    func shuffled(by key: SeedTree) -> [Element] { indices.sorted { key("place", $0).key < key("place", $1).key }.map { self[$0] } }
}
