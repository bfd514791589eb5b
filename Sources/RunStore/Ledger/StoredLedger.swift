public import Autodidact
import Dispatch
import Synchronization

/// The ledger of one run.
///
/// While it exists no other ledger writes that run.
///
/// A call is one SQLite transaction, and the artifacts that it refers to are durable before it is committed. Calls cannot be
/// cancelled half-way: a short commit is better finished than lost.
public struct StoredLedger: RunLedger {
    /// The run's name.
    public let runID: String

    private let store: RunStore
    private let retention: Retention
    let uncommitted: UncommittedTime
    private let read = EpisodesRead()

    /// - Parameter uncommitted: Holds the run's lock.
    init(store: RunStore, runID: String, retention: Retention, uncommitted: UncommittedTime) {
        self.store = store
        self.runID = runID
        self.retention = retention
        self.uncommitted = uncommitted
    }

    /// Opens a new run with its base state and the base's held-out evaluation.
    public func begin(
        _ manifest: RunManifest, base: PolicySnapshot, baseline: EvaluationResult, spent: RunExpense
    ) async throws(StoreError) {
        guard manifest.runID == runID else {
            throw .contradiction(run: runID, reason: "the manifest is that of run \(manifest.runID)")
        }
        try store.begin(manifest, base: HashedSnapshot(base), baseline: baseline, spent: spent)
        uncommitted.clear()
    }

    /// Commits a generation: its record, its episodes and, if it was promoted, the new incumbent.
    public func commit(
        _ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, spent: RunExpense
    ) async throws(StoreError) {
        try await commit(generation, episodes: episodes, promoted: promoted, companions: [], spent: spent)
    }

    /// The content of one of the run's present companions.
    public func snapshot(of companion: Companion) async throws(StoreError) -> PolicySnapshot { try store.snapshot(of: companion) }

    /// Commits a generation with the content of its new companions.
    public func commit(
        _ generation: GenerationRecord, episodes: [Episode], promoted: PolicySnapshot?, companions: [CompanionState], spent: RunExpense
    ) async throws(StoreError) {
        try store.commit(
            generation, of: runID, episodes: episodes, earlier: read.generations, promoted: promoted.map { HashedSnapshot($0) },
            companions: companions.map { HashedSnapshot($0.snapshot) }, spent: spent, retention: retention)
        read.clear()
        uncommitted.clear()
    }

    /// The committed episodes of a generation; the next commit records that it learned from them too.
    public func episodes(of generation: Int) async throws(StoreError) -> [Episode] {
        let episodes = try store.episodes(of: runID, generation: generation)
        read.insert(generation)
        return episodes
    }

    /// The state of the incumbent before the present one; the base's if there was none.
    ///
    /// - Throws: `weightsNotKept` if the run keeps only the incumbent's.
    public func previousIncumbent() async throws(StoreError) -> PolicySnapshot { try store.previousIncumbent(of: runID) }

    /// Changes the setting `generations` in the manifest, to no fewer than are committed.
    package func recordGenerations(_ count: Int) throws(StoreError) { try store.recordGenerations(count, of: runID) }

    /// Closes the run with its sealed result.
    public func finish(_ summary: RunSummary) async throws(StoreError) {
        try store.finish(runID, summary)
    }

    /// The committed state of the run.
    ///
    /// - Throws: `RunLedgerError` if the run has not begun or is finished; `StoreError` if anything is missing or damaged.
    public func resumePoint() async throws -> ResumePoint {
        do {
            return try store.resumePoint(of: runID)
        } catch .nothingCommitted {
            throw RunLedgerError.nothingCommitted(runID: runID)
        } catch .alreadyFinished {
            throw RunLedgerError.alreadyFinished(runID: runID)
        }
    }
}

/// How long a run has been worked on since its last commit, noted in its lock file each second: no record has that time if the work is cut
/// short.
final class UncommittedTime: Sendable {
    private struct State {
        /// When the work began that is not committed.
        var start: Duration
        /// Seconds that earlier processes spent on it.
        var earlier = 0.0
    }

    private let lock: RunLock
    private let clock: any WorldClock
    private let state: Mutex<State>
    /// Not a task, since the threads of tasks are busy with the run.
    private let queue = DispatchQueue(label: "autodidact.uncommitted")

    /// The time of a run that begins, or resumes, now.
    ///
    /// - Parameter earlier: Seconds that were spent since the last commit before.
    init(of lock: RunLock, earlier: Double, clock: any WorldClock) {
        (self.lock, self.clock) = (lock, clock)
        state = Mutex(State(start: clock.monotonic(), earlier: earlier))
        noteEachSecond()
    }

    deinit { note() }

    private func noteEachSecond() {
        queue.asyncAfter(deadline: .now() + .seconds(1)) { [weak self] in
            guard let self else { return }
            note()
            noteEachSecond()
        }
    }

    /// Notes the time as it is now.
    func note() {
        state.withLock { write($0.earlier + (clock.monotonic() - $0.start) / .seconds(1)) }
    }

    /// Starts again, after a commit.
    func clear() {
        state.withLock { state in
            state = State(start: clock.monotonic())
            write(0)
        }
    }

    /// A failed write only makes the time in a list of runs too short, which is no reason to end the run.
    private func write(_ seconds: Double) { try? lock.write(uncommittedSeconds: seconds) }
}

/// Which earlier episodes were read since the last commit: the next generation learned from them besides its own.
final class EpisodesRead: Sendable {
    private let numbers = Mutex<Set<Int>>([])

    /// Notes that a generation's episodes were read.
    func insert(_ generation: Int) {
        _ = numbers.withLock { $0.insert(generation) }
    }

    /// All that were read, ascending.
    var generations: [Int] { numbers.withLock { $0.sorted() } }

    /// Starts again, after a commit.
    func clear() {
        numbers.withLock { $0.removeAll() }
    }
}
