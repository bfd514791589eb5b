/// The durable store of a run's state.
///
/// Each call is one atomic transaction, even across a crash.
public protocol RunLedger: Sendable {
    /// Opens a new run with its base state and the base's held-out evaluation.
    func begin(_ manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult, spent: RunExpense) async throws

    /// Commits a generation: its record, its episodes and, if it was promoted, the new incumbent.
    func commit(_ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, spent: RunExpense) async throws

    /// The committed episodes of a generation, in the order in which they were made.
    func episodes(of generation: Int) async throws -> [Episode]

    /// The snapshot of the previous incumbent, or of the base if there was none.
    func previousIncumbent() async throws -> PolicySnapshot

    /// Closes the run with its sealed result.
    func finish(_ summary: RunSummary) async throws

    /// The committed state of an unfinished run, from which it can be resumed.
    func resumePoint() async throws -> ResumePoint
}

/// The time spent up to a commit, which is measured and therefore not reproducible.
public struct RunExpense: Sendable, Hashable, Codable {
    /// By phase.
    public var seconds: PhaseSeconds
    /// Wall seconds.
    public var wall: Double

    /// Creates an expense, zero by default.
    public init(seconds: PhaseSeconds = PhaseSeconds(), wall: Double = 0) {
        self.seconds = seconds
        self.wall = wall
    }
}

/// The committed state of an unfinished run.
public struct ResumePoint: Sendable {
    /// The run's configuration.
    public let manifest: RunManifest
    /// The state the run started from.
    public let base: PolicySnapshot
    /// The base on the held-out problems.
    public let baseline: EvaluationResult
    /// The state to resume from.
    public let incumbent: PolicySnapshot
    /// The committed generations, in order.
    public let generations: [GenerationRecord]
    /// The manual rollbacks, in order.
    public let rollbacks: [RunRollback]
    /// The time already spent.
    public let spent: RunExpense

    /// A committed state.
    public init(
        manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult, incumbent: PolicySnapshot,
        generations: [GenerationRecord], rollbacks: [RunRollback] = [], spent: RunExpense
    ) {
        self.manifest = manifest
        self.base = base
        self.baseline = baseline
        self.incumbent = incumbent
        self.generations = generations
        self.rollbacks = rollbacks
        self.spent = spent
    }
}

/// An error for a request that the ledger's state does not allow; storage failures use the implementation's own errors.
public enum RunLedgerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A finished run has nothing to resume.
    case alreadyFinished(runID: String)
    /// The run was created, but stopped before its baseline was committed: start it again.
    case nothingCommitted(runID: String)
    /// A recipe asks for the incumbent before the present one, which this ledger does not keep.
    case noPreviousIncumbent

    /// The error message.
    public var description: String {
        switch self {
        case .alreadyFinished(let runID): "run \(runID) is already finished"
        case .nothingCommitted(let runID): "run \(runID) stopped before its baseline was committed; start a new run"
        case .noPreviousIncumbent: "the recipe needs the incumbent before the present one, and this ledger does not keep it"
        }
    }
}

extension RunLedger {
    /// Not kept.
    public func previousIncumbent() async throws -> PolicySnapshot { throw RunLedgerError.noPreviousIncumbent }
}

/// The generations that a run's present state descends from, in order.
///
/// Each generation extends the line of descent that was current before it; a rollback to generation t restores the line that ended with t.
/// Generations undone by a rollback stay in the record, but supply neither the incumbent nor episodes for later training. Generations
/// that failed a safety check supply no episodes either.
public struct ActiveGenerations: Sendable, Hashable {
    /// The numbers of the generations on the line, ascending.
    public private(set) var generations: [Int] = []
    /// The generations on the line whose episodes later ones may train on: all that are not quarantined.
    public private(set) var reusableGenerations: [Int] = []
    /// The generation that made the incumbent; 0 is the base.
    public private(set) var incumbent = 0

    /// The line of a run without generations.
    public init() {}

    /// The line of a committed run.
    ///
    /// Records must be numbered from 1 up without gaps, and each rollback must go back to one of those that it follows.
    public init(_ records: [GenerationRecord], rollbacks: [RunRollback]) {
        self = Self.lines(records, rollbacks: rollbacks).present
    }

    /// The line after each generation as it was committed, index 0 being the base's, and the present one.
    public static func lines(_ records: [GenerationRecord], rollbacks: [RunRollback]) -> (
        ends: [ActiveGenerations], present: ActiveGenerations
    ) {
        var ends = [ActiveGenerations()]
        var line = ActiveGenerations()
        func goBack(after number: Int) {
            for rollback in rollbacks where rollback.after == number {
                precondition((0...number).contains(rollback.to), "a rollback to generation \(rollback.to) after \(number)")
                line = ends[rollback.to]
            }
        }
        goBack(after: 0)
        for record in records {
            line.append(record)
            ends.append(line)
            goBack(after: record.number)
        }
        return (ends, line)
    }

    /// Appends the next committed generation.
    mutating func append(_ record: GenerationRecord) {
        generations.append(record.number)
        if !record.isQuarantined { reusableGenerations.append(record.number) }
        if record.decision.outcome == .promoted { incumbent = record.number }
    }

    /// The generation on the line before the one that made the incumbent; nil if the base is the incumbent.
    public var beforeIncumbent: Int? {
        incumbent == 0 ? nil : generations.last { $0 < incumbent } ?? 0
    }
}

/// The lineage of a run's incumbent: each promotion, with its training data and its evidence.
///
/// `autodidact runs show` prints it, and `autodidact export` writes it as `autodidact-lineage.json` beside the weights.
public struct RunHistory: Sendable, Hashable, Codable {
    /// A set of training episodes, identified by its digest.
    public struct EpisodeSet: Sendable, Hashable, Codable {
        /// The generation that made them.
        public let generation: Int
        /// The number of episodes.
        public let episodes: Int
        /// SHA-256 over the digests of the episodes in order; nil for store formats before 3, which recorded none.
        public let sha256: String?

        package init(generation: Int, episodes: Int, sha256: String?) {
            (self.generation, self.episodes, self.sha256) = (generation, episodes, sha256)
        }
    }

    /// A promotion.
    public struct Step: Sendable, Hashable, Codable {
        /// The generation that made the incumbent.
        public let generation: Int
        /// SHA-256 of its weights.
        public let weightsHash: String
        /// The generation that made the incumbent before it; 0 is the base.
        public let parent: Int
        /// SHA-256 of that one's weights.
        public let parentHash: String
        /// The training data: this generation's episodes, and those of earlier generations that the recipe read.
        public let data: [EpisodeSet]
        /// The comparison on held-out problems that it was promoted by.
        public let comparison: PairedComparison
        /// The gate's reason.
        public let reason: String
        /// Whether the present incumbent descends from it; false if a rollback has undone it.
        public let isAncestor: Bool
        /// Whether its weights are kept, so that a rollback can go back to it.
        public let isKept: Bool

        package init(
            generation: Int, weightsHash: String, parent: Int, parentHash: String, data: [EpisodeSet], comparison: PairedComparison,
            reason: String, isAncestor: Bool, isKept: Bool
        ) {
            (self.generation, self.weightsHash, self.parent, self.parentHash) = (generation, weightsHash, parent, parentHash)
            (self.data, self.comparison, self.reason) = (data, comparison, reason)
            (self.isAncestor, self.isKept) = (isAncestor, isKept)
        }
    }

    /// The run's name.
    public let runID: String
    /// The model that it began with, as it was named.
    public let model: String
    /// SHA-256 of that model's weights.
    public let baseHash: String
    /// The recipe's slug.
    public let recipe: String
    /// SHA-256 of the resolved settings, as JSON with sorted keys.
    public let settingsHash: String
    /// The root of all random draws.
    public let seed: UInt64
    /// The task's slug.
    public let task: String
    /// SHA-256 of the file that its problems are from; nil for a task that comes with Autodidact.
    public let taskFileHash: String?
    /// The version of the verifier that judged everything.
    public let verifier: String?
    /// All versions that decide results.
    public let versions: [String: String]
    /// Whether a gate decided; without one every candidate was kept.
    public let isGated: Bool
    /// Whether the sealed result is of the present incumbent; nil while there is none.
    public let isSealed: Bool?
    /// SHA-256 of the present incumbent's weights.
    public let incumbentHash: String
    /// The generation that made it; 0 is the base.
    public let incumbent: Int
    /// All promotions in order, including those that were undone.
    public let steps: [Step]
    /// The manual rollbacks, in order.
    public let rollbacks: [RunRollback]

    package init(
        manifest: RunManifest, baseHash: String, isSealed: Bool?, incumbentHash: String, incumbent: Int, steps: [Step],
        rollbacks: [RunRollback]
    ) {
        (runID, model, recipe, seed, task) = (manifest.runID, manifest.model, manifest.recipe, manifest.seed, manifest.task)
        isGated = manifest.isGated
        settingsHash = ContentHash.hexadecimal(of: manifest.settings)
        (taskFileHash, verifier, versions) = (manifest.taskFile?.contentHash, manifest.versions["verifier"], manifest.versions)
        (self.baseHash, self.isSealed, self.incumbentHash, self.incumbent) = (baseHash, isSealed, incumbentHash, incumbent)
        (self.steps, self.rollbacks) = (steps, rollbacks)
    }
}

/// A manual rollback, which returns a run to its state after an earlier generation.
///
/// Nothing is removed from the record. Later generations continue the numbering: after a rollback from
/// generation 3 to 1, the next is number 4. It starts from the incumbent after 1, with random keys and a gate level of its own. A second
/// generation 2 would make the same candidate again, bit for bit, and test it at a level that is already spent.
public struct RunRollback: Sendable, Hashable, Codable {
    /// How many generations were committed when it was made.
    public let after: Int
    /// The generation to which the run returns; 0 is the base.
    public let to: Int
    /// SHA-256 of the incumbent's weights before the rollback.
    public let fromHash: String
    /// SHA-256 of the incumbent's weights after the rollback.
    public let toHash: String
    /// The reason that the user gave.
    public let reason: String
    /// Seconds since 1970; a label, never read by the loop.
    public let at: Double

    /// A rollback.
    public init(after: Int, to: Int, fromHash: String, toHash: String, reason: String, at: Double) {
        self.after = after
        self.to = to
        self.fromHash = fromHash
        self.toHash = toHash
        self.reason = reason
        self.at = at
    }
}

/// The state of a run between two generations, which fully determines how it continues.
struct CommittedState: Sendable {
    let base: PolicySnapshot
    /// The base on the held-out problems.
    private(set) var baseline: EvaluationResult
    var incumbent: PolicySnapshot
    /// The incumbent on the held-out problems.
    private(set) var evaluation: EvaluationResult
    /// The number of committed generations, including those undone by a rollback.
    private(set) var generations = 0
    /// The generations from which this state descends.
    private(set) var line = ActiveGenerations()
    /// The pauses of promotion that the last one on the line left.
    private(set) var pauses: [AlarmPause] = []
    /// The metrics of the last and of the first generation on the line that is a valid baseline (`GenerationRecord.isMeasure`); empty
    /// before.
    private(set) var metrics: [String: Double] = [:]
    private(set) var firstMetrics: [String: Double] = [:]
    /// The first audit on the line, quarantined or not; nil before.
    private(set) var firstAudit: AuditResult?
    /// The changes of the verifier on the line.
    private(set) var reevaluations: [Reevaluation] = []
    /// The last of them, if no generation has recorded it yet.
    private(set) var uncommittedReevaluation: Reevaluation?

    /// The state before the first generation.
    init(base: PolicySnapshot, baseline: EvaluationResult) {
        (self.base, self.baseline, incumbent, evaluation) = (base, baseline, base, baseline)
    }

    /// The state described by a ledger's resume point.
    init(_ point: ResumePoint) {
        self.init(base: point.base, baseline: point.baseline)
        let present = ActiveGenerations(point.generations, rollbacks: point.rollbacks)
        for number in present.generations { add(point.generations[number - 1]) }
        generations = point.generations.count
        incumbent = point.incumbent
    }

    /// Applies the evaluations under a new version of the verifier; the next generation records them.
    mutating func add(_ reevaluation: Reevaluation) {
        (baseline, evaluation, uncommittedReevaluation) = (reevaluation.baseline, reevaluation.incumbent, reevaluation)
        reevaluations.append(reevaluation)
        // Comparing with rewards under the old rules would raise a false alarm.
        (metrics, firstMetrics, firstAudit) = ([:], [:], nil)
    }

    /// Applies a committed generation, except for the weights of a new incumbent.
    mutating func add(_ record: GenerationRecord) {
        if let reevaluation = record.reevaluation, uncommittedReevaluation == nil { add(reevaluation) }
        uncommittedReevaluation = nil
        let isPromoted = record.decision.outcome == .promoted
        if isPromoted { evaluation = record.evaluation }
        generations = record.number
        line.append(record)
        let isMeasure = record.isMeasure(after: pauses)
        pauses = record.pauses
        // A possibly hacked or broken generation must not be the baseline for later ones.
        if isMeasure {
            if firstMetrics.isEmpty { firstMetrics = record.metrics }
            metrics = record.metrics
        }
        // The first audit calibrates the judge's error rate; a later one in its place would be its own baseline and could never fail.
        firstAudit = firstAudit ?? record.audit
    }
}
