import Synchronization

/// The counts and metrics of a generation so far, with the limits that can abort it.
struct GenerationTally: Sendable {
    /// The number of consecutive steps that may be skipped because of a non-finite gradient.
    private static let skippedStepsAllowed = 2

    /// The work done so far, in the units of a budget.
    private(set) var spent = GenerationBudget()
    /// The episodes as they were made, by problem and visit.
    private(set) var groups: [[Episode]] = []
    private(set) var correct = 0
    private(set) var unscorable = 0
    private(set) var tokensSampled = 0
    private(set) var tokensTrained = 0
    private var tokensScored = 0
    private var tooLong: [TooLong: Int] = [:]
    /// Optimiser steps of the policy that were applied.
    private(set) var steps = 0
    private var skippedSteps = 0
    private var skippedInARow = 0
    private(set) var limit = UnscorableLimit()
    private var means = MetricMeans()

    /// The mean episode length of the previous generation in tokens, if known.
    private let earlierLength: Double?
    private var chosen: Set<EpisodeOrigin> = []
    private var rewards: [EpisodeOrigin: Double] = [:]

    /// How many episodes were made.
    var episodeCount: Int { spent.episodes }

    /// Creates an empty tally.
    init(earlierLength: Double? = nil) {
        self.earlierLength = earlierLength
    }

    /// All episodes, in the order in which they were made.
    var episodes: [Episode] { Array(groups.joined()) }

    /// The generation's metrics, as named in `docs/METRICS.md`.
    var metrics: [String: Double] {
        var metrics = means.values
        for (name, value) in monitors { metrics[name] = value }
        metrics["num_tokens"] = Double(tokensSampled + tokensTrained)
        if tokensScored > 0 { metrics["tokens_scored"] = Double(tokensScored) }
        for (kind, count) in tooLong { metrics[kind.metric] = Double(count) }
        metrics["train/steps"] = Double(steps)
        metrics["train/skipped_steps"] = Double(skippedSteps)
        return metrics
    }

    /// The monitoring metrics of the episodes, of the selection among them, and of the recipe's own rewards.
    private var monitors: [String: Double] {
        let widest = groups.map(\.count).max() ?? 0
        var figures = lengthMetrics(of: groups, earlier: earlierLength)
        figures.merge(rewardSignal(groups.map { $0.map { rewards.isEmpty ? $0.verdict.reward : rewards[$0.origin] } })) { _, new in new }
        if widest > 1 { figures.merge(explorationMetrics(of: groups, k: min(widest, 8))) { _, new in new } }
        if !chosen.isEmpty {
            figures.merge(exploitationMetrics(selected: episodes.filter { chosen.contains($0.origin) }, from: groups)) { _, new in new }
        }
        if !rewards.isEmpty { figures.merge(rewardMetrics(groups.map { $0.map { rewards[$0.origin] } }, of: groups)) { _, new in new } }
        return figures
    }

    /// Records which episodes were selected for training.
    mutating func choose(_ origins: [EpisodeOrigin]) {
        chosen.formUnion(origins)
        record("selection/kept", Double(origins.count))
    }

    /// Records the recipe's own rewards.
    mutating func reward(_ rewards: [(origin: EpisodeOrigin, reward: Double)]) {
        for (origin, reward) in rewards {
            self.rewards[origin] = reward
            record("reward/own", reward)
        }
    }

    /// Records a recipe-specific metric.
    mutating func record(_ name: String, _ value: Double, weight: Double = 1) {
        means.record(name, value, weight: weight)
    }

    /// Counts problems as they are drawn.
    mutating func addProblems(_ count: Int) { spent.problems += count }

    /// Counts a copy of the policy: a new critic or a reference.
    mutating func addCopy(isCritic: Bool) {
        if isCritic { spent.critics += 1 } else { spent.references += 1 }
    }

    /// Counts episodes as they are made, grouped by problem.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable`.
    mutating func add(_ groups: [[Episode]], options: SamplingOptions) throws(WorkshopError) {
        tokensSampled += groups.joined().reduce(0) { $0 + $1.sampledTokens }
        try note(groups, options: options)
    }

    /// Counts episodes found by searches, whose tokens were already counted during sampling.
    mutating func addSearched(_ groups: [[Episode]], options: SamplingOptions) throws(WorkshopError) {
        spent.searchedEpisodes += groups.reduce(0) { $0 + $1.count }
        try note(groups, options: options)
    }

    /// Counts verdicts on responses that are not recorded as episodes.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable`.
    mutating func count(_ verdicts: [Verdict]) throws(WorkshopError) { try limit.count(verdicts) }

    /// Checks the verdicts of the finished generation, however few there are.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable`.
    func checkVerdicts() throws(WorkshopError) { try limit.finish() }

    private mutating func note(_ groups: [[Episode]], options: SamplingOptions) throws(WorkshopError) {
        self.groups += groups
        spent.episodes += groups.reduce(0) { $0 + $1.count }
        for group in groups {
            let rewards = group.compactMap(\.verdict.reward)
            let mean = rewards.reduce(0, +) / Double(rewards.count)
            let isFlat = rewards.allSatisfy { $0 == rewards.first }
            let weight = Double(rewards.count)
            record("reward", mean, weight: weight)
            record("reward_std", (rewards.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / weight).squareRoot(), weight: weight)
            if !rewards.isEmpty { record("frac_reward_zero_std", isFlat ? 1 : 0) }
            for episode in group { add(episode, options: options) }
        }
        try limit.count(groups.joined())
    }

    private mutating func add(_ episode: Episode, options: SamplingOptions) {
        switch episode.verdict {
        case .correct: correct += 1
        case .wrong: break
        case .unscorable: unscorable += 1
        }
        record("completions/mean_length", Double(episode.sampledTokens))
        record("completions/clipped_ratio", episode.stopReason == .length ? 1 : 0)
        record("completions/repetition", RepetitionProbe.isDegenerate(episode.response) ? 1 : 0)
        if options.temperature == 1 && options.topK == 0 && options.topP == 1 {
            // The mean of −logprob over tokens drawn from the model's own distribution estimates its entropy without bias.
            for logprobs in episode.turns.compactMap(\.logprobs) where logprobs.count > 0 {
                record("entropy", -logprobs.sum / Double(logprobs.count), weight: Double(logprobs.count))
            }
        }
    }

    /// Counts completions sampled outside rollouts under a budget item: `continuations` or `writtenScores`.
    mutating func add(_ completions: [Completion], as kind: WritableKeyPath<GenerationBudget, Int>) {
        spent[keyPath: kind] += completions.count
        tokensSampled += completions.reduce(0) { $0 + $1.tokens.count }
    }

    /// Counts episodes on other tasks than the run's.
    mutating func addContinuations(of groups: [[Episode]]) {
        spent.continuations += groups.reduce(0) { $0 + $1.count }
        tokensSampled += groups.joined().reduce(0) { $0 + $1.sampledTokens }
    }

    /// Counts sequences scored outside the trainer: as reference sequences in the training phase, otherwise as a judge's probes.
    mutating func addScored(_ sequences: [ScoredSequence], for phase: Phase) {
        if phase == .train { spent.referenceSequences += sequences.count } else { spent.probeSequences += sequences.count }
        tokensScored += sequences.reduce(0) { $0 + $1.tokenCount }
    }

    /// Counts items that were skipped because they exceed a context.
    mutating func addTooLong(_ count: Int, as kind: TooLong) { tooLong[kind, default: 0] += count }

    /// Counts an optimiser step of a critic.
    ///
    /// - Throws: `WorkshopError.gradientNotFinite` at the first non-finite gradient; critics are trained anew, so continuing gains nothing.
    mutating func addCritic(_ report: ObjectiveReport, _ outcome: OptimizerReport, sequences: Int) throws(WorkshopError) {
        tokensTrained += report.tokens
        spent.criticSequences += sequences
        spent.criticSteps += 1
        record("critic/loss", report.loss)
        record("critic/grad_norm", outcome.gradientNorm)
        for (name, value) in report.metrics { record("critic/" + name, value) }
        if !outcome.applied { throw .gradientNotFinite(stepsInARow: 1) }
    }

    /// Counts a trial step that is undone: it uses budget, but is not a step of the policy.
    mutating func addTrial(_ report: ObjectiveReport, sequences: Int) {
        tokensTrained += report.tokens
        spent.trainedSequences += sequences
        spent.optimizerSteps += 1
    }

    /// Counts an optimiser step.
    ///
    /// - Throws: `WorkshopError.gradientNotFinite` if too many consecutive steps were skipped.
    mutating func add(_ report: ObjectiveReport, _ outcome: OptimizerReport, sequences: Int, learningRate: Float) throws(WorkshopError) {
        tokensTrained += report.tokens
        spent.trainedSequences += sequences
        spent.optimizerSteps += 1
        record("loss", report.loss)
        record("learning_rate", Double(learningRate))
        record("grad_norm", outcome.gradientNorm)
        for (name, value) in report.metrics { record(name, value) }
        if outcome.applied {
            steps += 1
            skippedInARow = 0
        } else {
            skippedSteps += 1
            skippedInARow += 1
            if skippedInARow > Self.skippedStepsAllowed { throw .gradientNotFinite(stepsInARow: skippedInARow) }
        }
    }
}

/// Named metrics, each the weighted mean of the values recorded under its name.
struct MetricMeans: Sendable {
    private var sums: [String: (sum: Double, weight: Double)] = [:]

    /// Adds a value; non-finite values are ignored.
    mutating func record(_ name: String, _ value: Double, weight: Double = 1) {
        guard value.isFinite && weight > 0 else { return }
        let before = sums[name] ?? (0, 0)
        sums[name] = (before.sum + value * weight, before.weight + weight)
    }

    /// The means.
    var values: [String: Double] { sums.mapValues { $0.sum / $0.weight } }
}

/// A timer that attributes all of a run's time to phases.
///
/// Invariant: the phases always add up to the wall time, because each charge covers exactly the time since the previous one. A recipe's
/// own work between two workshop calls therefore counts towards the phase of the second.
public final class PhaseMeter: Sendable {
    private struct State {
        var last: Duration
        var spent = RunExpense()
    }

    private let clock: any WorldClock
    private let state: Mutex<State>

    /// A meter that starts now.
    public init(clock: any WorldClock) {
        self.clock = clock
        state = Mutex(State(last: clock.monotonic()))
    }

    /// The time charged so far, including time carried over from before a resume.
    public var spent: RunExpense { state.withLock { $0.spent } }

    /// Attributes the time since the last charge to a phase.
    public func charge(_ phase: Phase) {
        state.withLock { state in
            let now = clock.monotonic()
            let elapsed = (now - state.last) / .seconds(1)
            state.last = now
            state.spent.seconds[phase] += elapsed
            state.spent.wall += elapsed
        }
    }

    /// Adds the time that a run spent before it was resumed.
    func carry(_ expense: RunExpense) {
        state.withLock { state in
            state.spent.seconds = state.spent.seconds + expense.seconds
            state.spent.wall += expense.wall
        }
    }
}

/// The limit on counts in records.
package enum RecordedCount {
    /// Far beyond any run, and small enough that no sum of such counts overflows.
    package static let most = 1 << 50
}

extension KeyedDecodingContainer {
    /// Decodes a count and checks its range, by default 0 to `RecordedCount.most`.
    ///
    /// Records come from files, so an impossible count must be rejected before any arithmetic relies on it.
    package func decodeCount(forKey key: Key, in range: ClosedRange<Int> = 0...RecordedCount.most) throws -> Int {
        let count = try decode(Int.self, forKey: key)
        guard range.contains(count) else {
            throw DecodingError.dataCorruptedError(forKey: key, in: self, debugDescription: "\(count) is not \(range.inWords)")
        }
        return count
    }
}

/// The limit on verifier failures, beyond which its other verdicts are not trusted.
///
/// The limit is 2 %. It applies once 200 responses were judged, and to a smaller finished generation or evaluation if at least five
/// verdicts are missing.
struct UnscorableLimit: Sendable {
    private static let share = 0.02
    private static let leastVerdicts = 200
    private static let leastMissing = 5

    private(set) var verdicts = 0
    private(set) var unscorable = 0
    private var lastReason = ""

    /// Counts the verdicts of episodes.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable` once the limit is exceeded.
    mutating func count(_ episodes: some Sequence<Episode>) throws(WorkshopError) { try count(episodes.map(\.verdict)) }

    /// Counts verdicts.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable` once the limit is exceeded.
    mutating func count(_ given: [Verdict]) throws(WorkshopError) {
        for verdict in given {
            verdicts += 1
            if case .unscorable(let reason) = verdict {
                unscorable += 1
                lastReason = reason
            }
        }
        if verdicts >= Self.leastVerdicts { try check() }
    }

    /// Checks a finished generation, however few verdicts it has.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable` if the limit is exceeded.
    func finish() throws(WorkshopError) {
        if unscorable >= Self.leastMissing { try check() }
    }

    /// Checks a finished evaluation like a generation, and also rejects one without any verdict, however short it is.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable` if the limit is exceeded or all verdicts are missing.
    func finishEvaluation() throws(WorkshopError) {
        if unscorable >= Self.leastMissing || unscorable == verdicts { try check() }
    }

    /// The number of verdicts that may be missing after `count` more; nil if the limit does not yet apply to that total.
    ///
    /// - Parameter isFinal: Whether the evaluation is then finished.
    func mostMissing(after count: Int, isFinal: Bool) -> Int? {
        let total = verdicts + count
        if isFinal { return max(Self.leastMissing - 1, Int(Self.share * Double(total))) }
        return total >= Self.leastVerdicts ? Int(Self.share * Double(total)) : nil
    }

    private func check() throws(WorkshopError) {
        guard Double(unscorable) > Self.share * Double(verdicts) else { return }
        throw .tooManyUnscorable(unscorable: unscorable, verdicts: verdicts, reason: lastReason)
    }
}

/// A thread-safe monitor of incoming verdicts, which reports the first missing one and stops the work once the limit must be exceeded.
///
/// It stops only work that its `UnscorableLimit` would reject at the end, regardless of the order in which verdicts arrive.
final class VerdictWatch: Sendable {
    private struct State {
        var verdicts: Int
        var missing: Int
        /// The error that ends the work; all later calls throw the same one.
        var end: WorkshopError?
    }

    private let state: Mutex<State>
    private let mostMissing: Int?
    private let verifier: any Verifier
    private let tell: @Sendable (String) -> Void

    /// Creates a watch over the next `count` verdicts; if `count` is nil, it reports but never stops the work.
    ///
    /// - Parameters:
    ///   - limit: The counts so far, to which these verdicts will be added.
    ///   - isFinal: Whether these verdicts complete an evaluation.
    ///   - tell: Called with the cause of the first missing verdict, unless one was missing before.
    init(
        _ count: Int?, within limit: UnscorableLimit, isFinal: Bool, of verifier: any Verifier, tell: @escaping @Sendable (String) -> Void
    ) {
        state = Mutex(State(verdicts: limit.verdicts, missing: limit.unscorable))
        mostMissing = count.flatMap { limit.mostMissing(after: $0, isFinal: isFinal) }
        self.verifier = verifier
        self.tell = tell
    }

    /// Counts the verdict on an episode.
    ///
    /// - Throws: `WorkshopError.tooManyUnscorable`, or `VerifierError` if the verifier has changed.
    func note(_ verdict: Verdict) throws {
        guard case .unscorable(let reason) = verdict else { return state.withLock { $0.verdicts += 1 } }
        // If the verifier has changed, report that instead of the missing verdict that it caused.
        try verifier.confirm()
        let (isFirst, end) = state.withLock { state in
            state.verdicts += 1
            state.missing += 1
            if state.end == nil, let mostMissing, state.missing > mostMissing {
                state.end = .tooManyUnscorable(unscorable: state.missing, verdicts: state.verdicts, reason: reason)
            }
            return (state.missing == 1, state.end)
        }
        if isFirst { tell(reason) }
        if let end { throw end }
    }
}

extension Workshop {
    /// A watch over the next verdicts of this generation; `count` is nil if their number is unknown.
    func watch(over count: Int?) -> VerdictWatch {
        VerdictWatch(count, within: tally.limit, isFinal: false, of: family.verifier) { [events] in
            events(.verdictMissing(phase: .verify, cause: $0))
        }
    }
}
