/// The durable store of a run's state.
///
/// Each call is one atomic transaction, even across a crash.
public protocol RunLedger: Sendable {
    /// Opens a new run with its base state and the base's held-out evaluation.
    func begin(_ manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult, spent: RunExpense) async throws

    /// Commits a generation: its record, its episodes and, if it was promoted, the new incumbent.
    func commit(_ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, spent: RunExpense) async throws

    /// The same with the content of the new companions.
    func commit(
        _ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, companions: [CompanionState], spent: RunExpense
    ) async throws
    /// The content of one of the run's present companions.
    func snapshot(of companion: Companion) async throws -> PolicySnapshot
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
        case .noPreviousIncumbent: "the recipe needs the model before the current one, and this ledger does not keep it"
        }
    }
}

extension RunLedger {
    /// Not kept.
    public func previousIncumbent() async throws -> PolicySnapshot { throw RunLedgerError.noPreviousIncumbent }

    /// Commits the generation without the content of its companions; a recipe that asks for one later gets `CompanionNotKept`.
    public func commit(
        _ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, companions: [CompanionState], spent: RunExpense
    ) async throws {
        try await commit(generation, episodes: episodes, promoted: promoted, spent: spent)
    }

    /// Not kept.
    public func snapshot(of companion: Companion) async throws -> PolicySnapshot { throw CompanionNotKept(role: companion.role) }
}
