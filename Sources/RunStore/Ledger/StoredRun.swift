public import Autodidact
import Dispatch
import SQLiteAccess
import Synchronization

/// The row of a run.
///
/// Its digest covers all that decides how the run continues, so a changed bit is noticed before it is used.
struct StoredRun {
    let key: Int64
    let id: String
    let manifest: String
    let baseline: String
    let base: StoredSnapshot
    var incumbent: StoredSnapshot
    var generations: Int
    var spent: String
    var figures: String
    var summary: String?
    /// The rollbacks that were asked for by hand, as JSON texts in order; rows of their own, covered by the run's digest.
    var rollbacks: [String] = []

    /// The digest of the row as it is now.
    var digest: String {
        let parts =
            [
                id, "\(generations)", manifest, baseline, spent, summary ?? "", base.weights, base.optimizer, incumbent.weights,
                incumbent.optimizer, figures, "\(rollbacks.count)",
            ] + rollbacks
        return ContentHash.hexadecimal(of: parts.joined(separator: "\u{0}"))
    }

    /// The run of this exact name, or nil.
    ///
    /// - Throws: `damagedRecord` if the row differs from the one that was written.
    static func find(_ id: String, in db: Database, file: String) throws -> StoredRun? {
        guard let row = try Row.fetchOne(db, sql: "SELECT * FROM run WHERE id = ?", arguments: [id]) else { return nil }
        let reader = RowReader(row: row, file: file, record: "run \(id)")
        let key: Int64 = try reader.value("key")
        let rollbacks = try Row.fetchAll(db, sql: "SELECT record FROM rollback WHERE run = ? ORDER BY number", arguments: [key])
        let run = StoredRun(
            key: key,
            id: id,
            manifest: try reader.value("manifest"),
            baseline: try reader.value("baseline"),
            base: StoredSnapshot(weights: try reader.value("base_weights"), optimizer: try reader.value("base_optimizer")),
            incumbent: StoredSnapshot(weights: try reader.value("incumbent_weights"), optimizer: try reader.value("incumbent_optimizer")),
            generations: try reader.value("generations"),
            spent: try reader.value("spent"),
            figures: try reader.value("figures"),
            summary: try reader.optional("summary"),
            rollbacks: try rollbacks.map { try RowReader(row: $0, file: file, record: "a rollback of run \(id)").value("record") }
        )
        guard try reader.value("rollbacks") == run.rollbacks.count else { throw reader.damage("a rollback is missing") }
        guard try reader.value("digest") == run.digest else { throw reader.damage("its digest does not match") }
        return run
    }

    /// Adds the run; `key` is chosen by the database.
    func insert(in db: Database) throws {
        try db.execute(
            sql: """
                INSERT INTO run (id, generations, base_weights, base_optimizer, incumbent_weights, incumbent_optimizer, manifest,
                                 spent, figures, baseline, summary, rollbacks, digest)
                VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
                """,
            arguments: [
                id, generations, base.weights, base.optimizer, incumbent.weights, incumbent.optimizer, manifest, spent, figures,
                baseline, summary, rollbacks.count, digest,
            ])
    }

    /// Writes the columns that change in the course of a run.
    func update(in db: Database) throws {
        try db.execute(
            sql: """
                UPDATE run SET generations = ?, incumbent_weights = ?, incumbent_optimizer = ?, spent = ?, figures = ?, summary = ?,
                               rollbacks = ?, digest = ? WHERE key = ?
                """,
            arguments: [
                generations, incumbent.weights, incumbent.optimizer, spent, figures, summary, rollbacks.count, digest, key,
            ])
    }

    /// Adds a rollback; `update` has to follow in the same transaction.
    mutating func append(rollback text: String, in db: Database) throws {
        rollbacks.append(text)
        try db.execute(
            sql: "INSERT INTO rollback (run, number, record) VALUES (?, ?, ?)", arguments: [key, rollbacks.count, text])
    }

    /// The rollbacks, each of a generation that it follows.
    func decodedRollbacks(_ coding: RecordCoding) throws(StoreError) -> [RunRollback] {
        var decoded: [RunRollback] = []
        for text in rollbacks {
            let name = "rollback \(decoded.count + 1) of run \(id)"
            let rollback = try coding.value(RunRollback.self, from: text, record: name)
            guard rollback.after >= decoded.last?.after ?? 0, rollback.after <= generations, (0...rollback.after).contains(rollback.to)
            else {
                throw .damagedRecord(file: coding.file, record: name, reason: "it goes back to a generation that it does not follow")
            }
            decoded.append(rollback)
        }
        return decoded
    }
}

/// A committed generation as it is stored.
struct StoredGeneration {
    let record: GenerationRecord
    /// Its lineage; nil in formats before 3.
    let lineage: StoredLineage?
    /// The incumbent that it made, if it made one and its state is still kept.
    let state: StoredSnapshot?
    /// Whether its episodes were deleted.
    let isCollected: Bool

    /// Adds a generation; `state` is the incumbent that it made, if it made one.
    static func insert(
        _ generation: GenerationRecord, text: String, lineage: String, state: StoredSnapshot?, run: Int64, in db: Database
    ) throws {
        let figures = HeadlineFigures(generation.evaluation)
        try db.execute(
            sql: """
                INSERT INTO generation (run, number, outcome, episodes, correct, unscorable, tokens_sampled, tokens_trained, mean_at_k,
                                        greedy, weights, optimizer, digest, record, lineage)
                VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
                """,
            arguments: [
                run, generation.number, generation.decision.outcome.rawValue, generation.episodes, generation.correct,
                generation.unscorable, generation.tokensSampled, generation.tokensTrained, figures.meanAtK, figures.greedy,
                state?.weights, state?.optimizer, digest(of: text, lineage: lineage), text, lineage,
            ])
    }

    /// All generations of a run in order, each checked against its digest.
    static func all(of run: StoredRun, in db: Database, coding: RecordCoding) throws -> [StoredGeneration] {
        let rows = try Row.fetchAll(
            db,
            sql: "SELECT number, digest, record, lineage, weights, optimizer, collected FROM generation WHERE run = ? ORDER BY number",
            arguments: [run.key])
        let generations = try rows.enumerated().map { index, row in
            try StoredGeneration(row, number: index + 1, runID: run.id, coding: coding)
        }
        guard generations.count == run.generations else {
            throw StoreError.damagedRecord(
                file: coding.file, record: "run \(run.id)", reason: "\(generations.count) of \(run.generations) generations were found")
        }
        return generations
    }

    private init(_ row: Row, number: Int, runID: String, coding: RecordCoding) throws {
        let name = "generation \(number) of run \(runID)"
        let reader = RowReader(row: row, file: coding.file, record: name)
        let text: String = try reader.value("record")
        let origin: String? = try reader.optional("lineage")
        guard try reader.value("number") == number else { throw reader.damage("it is missing") }
        guard try reader.value("digest") == Self.digest(of: text, lineage: origin) else { throw reader.damage("its digest does not match") }
        record = try coding.value(GenerationRecord.self, from: text, record: name)
        guard record.number == number else { throw reader.damage("it is the record of generation \(record.number)") }
        lineage = try origin.map { try coding.value(StoredLineage.self, from: $0, record: "the lineage of \(name)") }
        isCollected = try reader.value("collected")
        let parts: (weights: String?, optimizer: String?) = (try reader.optional("weights"), try reader.optional("optimizer"))
        switch parts {
        case (nil, nil): state = nil
        case (let weights?, let optimizer?) where weights == record.candidateHash:
            state = StoredSnapshot(weights: weights, optimizer: optimizer)
        default: throw reader.damage("its weights are not those of its candidate")
        }
    }

    private static func digest(of text: String, lineage: String?) -> String {
        ContentHash.hexadecimal(of: lineage.map { text + "\u{0}" + $0 } ?? text)
    }
}

/// The lineage of a committed generation: stored beside its record, and covered by the same digest.
struct StoredLineage: Codable, Hashable {
    /// SHA-256 of the weights of the incumbent that it began with.
    let parent: String
    /// The digest of the episodes that were made in it.
    let episodes: String
    /// Earlier generations whose episodes it read to learn from, ascending.
    let earlier: [Int]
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

/// The headline figures of an evaluation, for one line of a list.
///
/// Without intervals: a claim needs the whole evaluation.
public struct HeadlineFigures: Sendable, Hashable, Codable {
    /// Problems evaluated.
    public let n: Int
    /// Mean over problems of the share of correct samples; nil if no sample could be judged.
    public let meanAtK: Double?
    /// Share of problems whose greedy response was correct; nil if none could be judged.
    public let greedy: Double?

    /// The headline of an evaluation; unscorable samples are left out.
    public init(_ evaluation: EvaluationResult) {
        n = evaluation.outcomes.count
        meanAtK = Self.mean(evaluation.outcomes.filter { $0.judged > 0 }.map { Double($0.correct) / Double($0.judged) })
        greedy = Self.mean(evaluation.outcomes.compactMap(\.greedy).map { $0 ? 1 : 0 })
    }

    private static func mean(_ values: [Double]) -> Double? {
        values.isEmpty ? nil : values.reduce(0, +) / Double(values.count)
    }
}

/// The headline figures of a run.
public struct RunFigures: Sendable, Hashable, Codable {
    /// The base on the held-out problems.
    public internal(set) var baseline: HeadlineFigures
    /// The current incumbent on them.
    public internal(set) var incumbent: HeadlineFigures
    /// The last candidate on them, promoted or not.
    public internal(set) var last: HeadlineFigures?
    /// How many candidates were promoted.
    public internal(set) var promotions: Int
    /// The base on the sealed problems, once the run is finished.
    public internal(set) var before: HeadlineFigures?
    /// The final incumbent on them.
    public internal(set) var after: HeadlineFigures?
    /// The generation that the last rollback by hand went back to; nil if there was none, if a candidate was promoted since, or
    /// if the incumbent is the one of the sealed result.
    public internal(set) var rolledBackTo: Int?
    /// The caveats of the result once the run is finished, and until then those that its generations recorded; nil if there are none.
    var caveats: [String]?

    init(baseline: HeadlineFigures) {
        self.baseline = baseline
        incumbent = baseline
        promotions = 0
    }

    /// The figures of a run, computed from all of its records.
    init(
        baseline: EvaluationResult, records: [GenerationRecord], rollbacks: [RunRollback], summary: RunSummary?, incumbentHash: String
    ) {
        self.init(baseline: HeadlineFigures(baseline))
        let ends = ActiveGenerations.lines(records, rollbacks: rollbacks).ends
        func goBack(after number: Int) {
            for rollback in rollbacks where rollback.after == number {
                let made = ends[rollback.to].incumbent
                rollBack(to: rollback.to, incumbent: made == 0 ? baseline : records[made - 1].evaluation)
            }
        }
        goBack(after: 0)
        for record in records {
            add(record)
            goBack(after: record.number)
        }
        guard let summary else { return }
        before = HeadlineFigures(summary.before)
        after = HeadlineFigures(summary.after)
        caveats = summary.caveats
        if summary.weightsHash == incumbentHash { rolledBackTo = nil }
    }

    /// Takes the sealed result, which is that of the incumbent, into account.
    mutating func finish(_ summary: RunSummary) {
        before = HeadlineFigures(summary.before)
        after = HeadlineFigures(summary.after)
        (rolledBackTo, caveats) = (nil, summary.caveats)
    }

    /// Takes a rollback by hand into account; `evaluation` is that of the incumbent that is restored, which may be the one that the
    /// sealed result is of.
    mutating func rollBack(to generation: Int, incumbent evaluation: EvaluationResult, isSealed: Bool = false) {
        incumbent = HeadlineFigures(evaluation)
        rolledBackTo = isSealed ? nil : generation
    }

    /// Takes a committed generation into account.
    mutating func add(_ generation: GenerationRecord) {
        if let reevaluation = generation.reevaluation {
            (baseline, incumbent) = (HeadlineFigures(reevaluation.baseline), HeadlineFigures(reevaluation.incumbent))
            caveats = (caveats ?? []) + [reevaluation.caveat]
        }
        last = HeadlineFigures(generation.evaluation)
        if generation.decision.outcome == .promoted {
            incumbent = HeadlineFigures(generation.evaluation)
            promotions += 1
            rolledBackTo = nil
        }
    }
}
