package import Autodidact
import Randomness

/// Reinforcement that spends few tokens: it samples a problem until two responses differ in reward, and learns from that one pair.
///
/// The better response is made more likely, and the worse one less. A problem that gave no pair is skipped at its next visits.
package struct Practice: Recipe {
    package static let card = RecipeCard(
        slug: "practice", name: "Practice", family: "Baselines",
        paper: "Not All Rollouts are Useful: Down-Sampling Rollouts in LLM Reinforcement Learning (Xu et al.)", arxiv: "2504.13818",
        summary: "sample each problem until two responses differ in reward, and learn from that pair",
        needs: [.training, .snapshots], interaction: .any)

    package static let departures = [
        "Only the best and the worst response of a group are kept: the most probable of the best, and a random one of the worst.",
        "A problem is sampled again, in the next batch, while all its responses are equally wrong (arXiv:2510.04996).",
        "A problem that gave no pair is skipped at its next 1, 3, 7, … visits, and its last right response may be learned again.",
        "The advantages are +1 and −`negativeWeight` (arXiv:2506.01347), and a response that was cut off counts as the worst.",
    ]

    package static let metrics = [
        MetricCard(
            "practice/pairs", "0…1", "share of the finished problems that gave a better and a worse response", healthy: "above 0.2",
            remedy: "the problems are too hard or too easy: add some that the model sometimes solves, or raise `recipe.samplesPerProblem`")
    ]

    package struct Settings: AnnealedSettings {
        @Setting(.steps) package var steps = 60
        @Setting(.problemsPerStep) package var problemsPerStep = 16
        @Setting("responses to a problem in one batch", 1...CountLimits.samples) package var samplesPerStep = 4
        @Setting("responses after which a problem without a pair is given up", 2...CountLimits.samples) package var samplesPerProblem = 8
        @Setting(.temperature) package var temperature: Float = 1
        @Setting("weight of the worse response; 0 = learn only the better one", 0...10) package var negativeWeight = 1.0
        @Setting("whether a problem's last right response is learned again if no new one is right") package var remembers = true
        @Setting("whether a problem that gave no pair is skipped in later passes of the same generation") package var skips = true
        @Setting(.sequencesPerStep) package var sequencesPerStep = 8
        @Setting(.learningRate) package var learningRate: Float = 3e-5
        @Setting(.warmUpSteps) package var warmUpSteps = 1
        @Setting(.decaySteps) package var decaySteps = 0
        @Setting(.stopAfter) package var stopAfter = 0

        package init() {}
    }

    package let settings: Settings

    package init(settings: Settings) { self.settings = settings }

    package var budget: GenerationBudget {
        let problems = settings.mostSteps * settings.problemsPerStep
        return .rollouts(problems: problems, samples: settings.samplesPerStep)
            + GenerationBudget(problems: (PracticeQueue.drawsPerPlace - 1) * problems)
            + settings.training(sequencesPerBatch: 2 * settings.problemsPerStep)
    }

    package func improve(in workshop: Workshop) async throws {
        var queue = PracticeQueue(mostSamples: settings.samplesPerProblem, remembers: settings.remembers, skips: settings.skips)
        let options = workshop.sampling(temperature: settings.temperature)
        try await workshop.fineTune(by: settings.plan, objective: PolicyGradient(normalization: .tokens)) { _ in
            let problems = try await queue.next(settings.problemsPerStep, from: workshop)
            let groups_P = try await workshop.rollouts(on: problems, samplesPerProblem: settings.samplesPerStep, options: options)
            let pairs = zip(problems, groups_P).compactMap { queue.add($1, to: $0) }
            await workshop.recordSelection(pairs.map(\.better))
            return pairs.flatMap { better, worse in
                let avoided = TrainingExample(worse, advantage: -Float(settings.negativeWeight))
                return [TrainingExample(better, advantage: 1)] + (settings.negativeWeight > 0 ? [avoided] : [])
            }
        }
        if let share = queue.pairedShare { await workshop.record("practice/pairs", share) }
    }
}

/// The problems that are being practised, and what their earlier visits showed.
private struct PracticeQueue {
    typealias Pair = (better: Episode, worse: Episode)

    /// The most problems that are drawn to fill one place of a batch.
    static let drawsPerPlace = 4

    private struct History {
        /// The latest visits in a row that gave no pair, and the visits that are still to be skipped for them.
        var fruitless = 0, skips = 0
        var success: Episode?
    }

    private let mostSamples: Int
    private let remembers: Bool
    private let skips: Bool
    /// The problems that have no pair yet, with their responses so far.
    private var open: [(problem: Problem, episodes_G: [Episode])] = []
    private var histories: [Problem.ID: History] = [:]
    private var finished = 0, paired = 0

    init(mostSamples: Int, remembers: Bool, skips: Bool) {
        (self.mostSamples, self.remembers, self.skips) = (mostSamples, remembers, skips)
    }

    /// The share of the finished visits whose own responses gave a pair; nil if none is finished.
    var pairedShare: Double? { finished == 0 ? nil : Double(paired) / Double(finished) }

    /// The problems of the next batch: the open ones, and new ones up to `count`.
    mutating func next(_ count: Int, from workshop: Workshop) async throws -> [Problem] {
        for draw in 1...Self.drawsPerPlace where open.count < count {
            for problem in try await workshop.problems(count - open.count) where !open.contains(where: { $0.problem.id == problem.id }) {
                // The last draw skips nothing, so that a batch is never empty.
                if draw < Self.drawsPerPlace, histories[problem.id]?.skips ?? 0 > 0 {
                    histories[problem.id]?.skips -= 1
                } else {
                    open.append((problem, []))
                }
            }
        }
        return open.map(\.problem)
    }

    /// Adds responses to an open problem, and returns its pair if it has one now.
    mutating func add(_ episodes_G: [Episode], to problem: Problem) -> Pair? {
        guard let place = open.firstIndex(where: { $0.problem.id == problem.id }) else { return nil }
        open[place].episodes_G += episodes_G
        let sampled = open[place].episodes_G
        let judged = sampled.filter { $0.verdict.reward != nil }
        let best = judged.max { (Self.reward($0), $0.logprob) < (Self.reward($1), $1.logprob) }
        // The latest is a random draw. Always avoiding the most probable would push the policy towards improbable text.
        let worst = judged.reversed().min { Self.reward($0) < Self.reward($1) }
        let pair = Self.pair(best, worst)
        let isSolved = best.map { $0.verdict.isCorrect && $0.stopReason != .length } ?? false
        guard pair != nil || isSolved && sampled.count > 1 || sampled.count >= mostSamples else { return nil }

        open.remove(at: place)
        finished += 1
        paired += pair == nil ? 0 : 1
        var history = histories[problem.id] ?? History()
        if isSolved && remembers { history.success = best }
        let lesson = (isSolved ? nil : Self.pair(history.success, worst)) ?? pair
        history.fruitless = lesson == nil ? history.fruitless + 1 : 0
        history.skips = skips ? (1 << min(history.fruitless, 4)) - 1 : 0
        histories[problem.id] = history
        return lesson
    }

    private static func pair(_ better: Episode?, _ worse: Episode?) -> Pair? {
        guard let better, let worse, reward(better) > reward(worse) else { return nil }
        return (better, worse)
    }

    private static func reward(_ episode: Episode) -> Double { episode.stopReason == .length ? 0 : episode.verdict.reward ?? 0 }
}
