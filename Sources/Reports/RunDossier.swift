public import Autodidact
import Foundation

/// All data for the reports of a run, as one plain value, so that reports need no store, policy or clock.
public struct RunDossier: Sendable, Hashable, Codable {
    /// The run's manifest.
    public var manifest: RunManifest
    /// How many generations were asked for, if known.
    public var plannedGenerations: Int?
    /// Whether the gate decided; a run without it keeps every candidate, and its report says so.
    public var isGated: Bool
    /// The base on the held-out problems; nil if the run stopped before.
    public var baseline: EvaluationResult?
    /// The committed generations, in order.
    public var generations: [GenerationRecord]
    /// Episodes of some or all generations, in order.
    public var digests: [GenerationDigest]
    /// The history of the incumbents; nil if it is not known.
    public var lineage: RunHistory?
    /// The end; nil while the run is unfinished.
    public var summary: RunSummary?
    /// Time spent up to the last commit, for unfinished runs.
    public var spent: RunExpense?
    /// Seconds of work since then, for unfinished runs.
    public var uncommittedSeconds: Double?
    /// The descriptions of the generations' metrics, as far as their recipe gives them.
    public var metrics: [MetricCard]
    /// The command that makes the same run again; derived from the manifest if nil.
    public var command: String?
    /// The options that commands in the report need to find the run and its model.
    public var places: CommandPlaces

    /// A dossier; unknown parts are omitted, and `isGated` is taken from the manifest.
    public init(
        manifest: RunManifest, plannedGenerations: Int? = nil, isGated: Bool? = nil, baseline: EvaluationResult? = nil,
        generations: [GenerationRecord] = [], digests: [GenerationDigest] = [], lineage: RunHistory? = nil, summary: RunSummary? = nil,
        spent: RunExpense? = nil, uncommittedSeconds: Double? = nil, metrics: [MetricCard] = [], command: String? = nil,
        places: CommandPlaces = CommandPlaces()
    ) {
        self.manifest = manifest
        self.plannedGenerations = plannedGenerations
        self.isGated = isGated ?? manifest.isGated
        self.baseline = baseline
        self.generations = generations
        self.digests = digests
        self.lineage = lineage
        self.summary = summary
        self.spent = spent
        self.uncommittedSeconds = uncommittedSeconds
        self.metrics = metrics
        self.command = command
        self.places = places
    }

    /// How many candidates replaced the incumbent.
    public var promotions: Int { generations.count { $0.decision.outcome == .promoted } }

    /// How many were discarded.
    public var rollbacks: Int { generations.count - promotions }

    /// The incumbent on the held-out problems after the last committed generation.
    public var incumbentEvaluation: EvaluationResult? {
        if let lineage { return lineage.incumbent == 0 ? baseline : generations.first { $0.number == lineage.incumbent }?.evaluation }
        return generations.last { $0.decision.outcome == .promoted }?.evaluation ?? baseline
    }

    /// Facts that weaken the run's result, each a sentence without its full stop.
    public var caveats: [String] {
        summary.map { $0.caveats ?? [] } ?? (manifest.caveats ?? []) + generations.compactMap(\.reevaluation?.caveat)
    }

    /// The time by phase, as far as it is known.
    public var expense: RunExpense {
        if let summary { return RunExpense(seconds: summary.seconds, wall: summary.wallSeconds) }
        if let spent { return spent }
        let seconds = generations.reduce(PhaseSeconds()) { $0 + $1.seconds }
        return RunExpense(seconds: seconds, wall: seconds.total)
    }
}

/// A summary of a generation's episodes for reports: two distributions and a few examples.
public struct GenerationDigest: Sendable, Hashable, Codable {
    /// The generation's number, from 1 up.
    public let number: Int
    /// Rewards of the judged episodes, 0...1.
    public let rewards: Histogram
    /// Tokens that the policy wrote in each episode.
    public let lengths: Histogram
    /// A few episodes.
    public let samples: [Episode]

    /// A digest that was made before.
    public init(number: Int, rewards: Histogram, lengths: Histogram, samples: [Episode]) {
        self.number = number
        self.rewards = rewards
        self.lengths = lengths
        self.samples = samples
    }

    /// The digest of a generation's episodes.
    ///
    /// - Parameters:
    ///   - longest: The end of the axis of lengths: the same number for all generations makes them comparable.
    ///   - samples: How many episodes to keep, spread evenly over the generation.
    public init(number: Int, episodes: [Episode], longest: Int, samples: Int = 4) {
        let kept = min(max(0, samples), episodes.count)
        self.init(
            number: number,
            rewards: Histogram(of: episodes.compactMap(\.verdict.reward), low: 0, high: 1, bins: 20),
            lengths: Histogram(of: episodes.map { Double($0.sampledTokens) }, low: 0, high: Double(max(1, longest)), bins: 24),
            samples: (0..<kept).map { episodes[$0 * episodes.count / kept] }
        )
    }
}

/// A histogram with bins of equal width.
public struct Histogram: Sendable, Hashable, Codable {
    /// The lower edge of the first bin.
    public let low: Double
    /// The upper edge of the last bin.
    public let high: Double
    /// How many values fell into each bin; each bin holds its lower end, the last one both.
    public let counts: [Int]

    /// A histogram of known counts; needs `low` < `high`.
    public init(low: Double, high: Double, counts: [Int]) {
        precondition(low < high, "a histogram from \(low) to \(high)")
        self.low = low
        self.high = high
        self.counts = counts
    }

    /// Counts values; those outside fall into the first or last bin, those that are not numbers into none.
    public init(of values: some Sequence<Double>, low: Double, high: Double, bins: Int) {
        precondition(low < high && bins > 0, "a histogram from \(low) to \(high) in \(bins) bins")
        var counts = [Int](repeating: 0, count: bins)
        for value in values where !value.isNaN {
            let place = (value - low) / (high - low) * Double(bins)
            counts[Int(min(max(place, 0), Double(bins - 1)))] += 1
        }
        self.init(low: low, high: high, counts: counts)
    }

    /// How many values were counted.
    public var total: Int { counts.reduce(0, +) }

    /// The share of values in each bin; zeros if nothing was counted.
    public var shares: [Double] {
        let total = Double(max(1, total))
        return counts.map { Double($0) / total }
    }
}
