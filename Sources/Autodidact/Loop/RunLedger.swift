/// Where a run's state is kept.
///
/// Each call is one transaction: after a crash all of it is there or nothing.
public protocol RunLedger: Sendable {
    /// Opens a new run with its base state and the base's held-out evaluation.
    func begin(_ manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult, spent: RunExpense) async throws

    /// Commits a generation: its record, its episodes and, where it was promoted, the new incumbent.
    func commit(_ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, spent: RunExpense) async throws

    /// The committed episodes of a generation, in the order in which they were made.
    func episodes(of generation: Int) async throws -> [Episode]

    /// The state of the incumbent before the present one; the base's where there was none.
    func previousIncumbent() async throws -> PolicySnapshot

    /// Closes the run with its sealed result.
    func finish(_ summary: RunSummary) async throws

    /// What is committed of a run that is not finished: all that is needed to go on.
    func resumePoint() async throws -> ResumePoint
}

/// Time spent up to a commit; measured, so never part of what must be reproducible.
public struct RunExpense: Sendable, Hashable, Codable {
    /// By phase.
    public var seconds: PhaseSeconds
    /// Wall seconds.
    public var wall: Double

    /// Nothing spent yet unless given.
    public init(seconds: PhaseSeconds = PhaseSeconds(), wall: Double = 0) {
        self.seconds = seconds
        self.wall = wall
    }
}

/// The committed state of an unfinished run.
public struct ResumePoint: Sendable {
    /// What the run was asked to do.
    public let manifest: RunManifest
    /// The state the run started from.
    public let base: PolicySnapshot
    /// The base on the held-out problems.
    public let baseline: EvaluationResult
    /// The state to go on from.
    public let incumbent: PolicySnapshot
    /// The committed generations, in order.
    public let generations: [GenerationRecord]
    /// The rollbacks that were asked for by hand, in order.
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

/// A request that the state of a ledger does not allow; failures of its medium are the ledger's own errors.
public enum RunLedgerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A finished run has nothing to resume.
    case alreadyFinished(runID: String)
    /// The run was created, but stopped before its baseline was committed: start it again.
    case nothingCommitted(runID: String)
    /// A recipe asks for the incumbent before the present one, which this ledger does not keep.
    case noPreviousIncumbent

    /// One sentence for people.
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
/// Each generation stands on the line that the one before it ended; a rollback to generation t goes back to the line that ended with t.
/// What was taken back stays in the record but is neither incumbent nor part of the episodes that later generations learn from; nor are the
/// episodes of a generation that failed safety.
public struct ActiveGenerations: Sendable, Hashable {
    /// The numbers of the generations on the line, ascending.
    public private(set) var generations: [Int] = []
    /// Those of them whose episodes later ones may learn from: all that are not quarantined.
    public private(set) var lessons: [Int] = []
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

    /// Takes in the next committed generation.
    mutating func append(_ record: GenerationRecord) {
        generations.append(record.number)
        if !record.isQuarantined { lessons.append(record.number) }
        if record.decision.outcome == .promoted { incumbent = record.number }
    }

    /// The generation on the line before the one that made the incumbent; nil where the base is the incumbent.
    public var beforeIncumbent: Int? {
        incumbent == 0 ? nil : generations.last { $0 < incumbent } ?? 0
    }
}

/// How a run's incumbent came to be: what led from one incumbent to the next, and on what evidence.
///
/// `autodidact runs show` prints it, and `autodidact export` writes it as `autodidact-lineage.json` beside the weights.
public struct RunHistory: Sendable, Hashable, Codable {
    /// Episodes that were learned from, by their digest.
    public struct EpisodeSet: Sendable, Hashable, Codable {
        /// The generation that made them.
        public let generation: Int
        /// How many they are.
        public let episodes: Int
        /// SHA-256 over the digests of the episodes in order; nil where a format before 3 recorded none.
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
        /// What was learned from: this generation's episodes, and those of earlier ones that the recipe read.
        public let data: [EpisodeSet]
        /// The comparison on held-out problems that it was promoted by.
        public let comparison: PairedComparison
        /// The gate's sentence.
        public let reason: String
        /// Whether the present incumbent descends from it; not so where a rollback has taken it back.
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
    /// All promotions in order, those that were taken back included.
    public let steps: [Step]
    /// The rollbacks that were asked for by hand, in order.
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

/// A rollback that was asked for by hand: the state after an earlier generation is the run's state again.
///
/// Nothing that was committed is taken out of the record. The generations that follow count on from the last one: after a rollback from
/// generation 3 to 1, the next is number 4. It starts from the incumbent after 1, with random keys and a gate level of its own. A second
/// generation 2 would make the same candidate again, bit for bit, and test it at a level that is already spent.
public struct RunRollback: Sendable, Hashable, Codable {
    /// How many generations were committed when it was made.
    public let after: Int
    /// The generation whose end the run stands at again; 0 is the base.
    public let to: Int
    /// SHA-256 of the weights of the incumbent that was taken back.
    public let fromHash: String
    /// SHA-256 of the weights of the incumbent that stands since.
    public let toHash: String
    /// Why, in the words of whoever asked for it.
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

/// The state of a run between two generations: all that decides how it continues.
struct CommittedState: Sendable {
    let base: PolicySnapshot
    /// The base on the held-out problems.
    private(set) var baseline: EvaluationResult
    var incumbent: PolicySnapshot
    /// The incumbent on the held-out problems.
    private(set) var evaluation: EvaluationResult
    /// How many are committed, those included that a rollback has taken back.
    private(set) var generations = 0
    /// Which of them it descends from.
    private(set) var line = ActiveGenerations()
    /// The pauses of promotion that the last one on the line left.
    private(set) var pauses: [AlarmPause] = []
    /// The figures of the last one on the line that is a measure (`GenerationRecord.isMeasure`), and of the first such; empty before.
    private(set) var metrics: [String: Double] = [:]
    private(set) var firstMetrics: [String: Double] = [:]
    /// The first audit on the line, quarantined or not; nil before.
    private(set) var firstAudit: AuditResult?
    /// The changes of the verifier on the line.
    private(set) var reevaluations: [Reevaluation] = []
    /// The last of them, if no generation has recorded it yet.
    private(set) var uncommittedReevaluation: Reevaluation?

    /// The standing before the first generation.
    init(base: PolicySnapshot, baseline: EvaluationResult) {
        (self.base, self.baseline, incumbent, evaluation) = (base, baseline, base, baseline)
    }

    /// The standing that a ledger's committed state describes.
    init(_ point: ResumePoint) {
        self.init(base: point.base, baseline: point.baseline)
        let present = ActiveGenerations(point.generations, rollbacks: point.rollbacks)
        for number in present.generations { add(point.generations[number - 1]) }
        generations = point.generations.count
        incumbent = point.incumbent
    }

    /// Takes in the measurements under a new version of the verifier; the next generation records them.
    mutating func add(_ reevaluation: Reevaluation) {
        (baseline, evaluation, uncommittedReevaluation) = (reevaluation.baseline, reevaluation.incumbent, reevaluation)
        reevaluations.append(reevaluation)
        // Rewards under the old rules would make an alarm ring at the change of rules.
        (metrics, firstMetrics, firstAudit) = ([:], [:], nil)
    }

    /// Takes in a committed generation, but for the weights of a new incumbent.
    mutating func add(_ record: GenerationRecord) {
        if let reevaluation = record.reevaluation, uncommittedReevaluation == nil { add(reevaluation) }
        uncommittedReevaluation = nil
        let isPromoted = record.decision.outcome == .promoted
        if isPromoted { evaluation = record.evaluation }
        generations = record.number
        line.append(record)
        let isMeasure = record.isMeasure(after: pauses)
        pauses = record.pauses
        // What may be hacked or broken is no measure for what comes after it.
        if isMeasure {
            if firstMetrics.isEmpty { firstMetrics = record.metrics }
            metrics = record.metrics
        }
        // It says how the judge errs: another in its place would be held against itself and could not refuse.
        firstAudit = firstAudit ?? record.audit
    }
}
