import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The verification of one run; each check adds its findings and lets the others continue.
struct RunVerification {
    private let store: RunStore
    private let db: Database
    private let runID: String
    /// The findings so far, including those of earlier runs.
    private(set) var result: StoreVerification
    /// Artifacts that were hashed already, with their errors: runs share some.
    private(set) var hashed: [String: StoreError?]

    init(of runID: String, in store: RunStore, _ db: Database, after result: StoreVerification, hashed: [String: StoreError?]) {
        (self.runID, self.store, self.db, self.result, self.hashed) = (runID, store, db, result, hashed)
    }

    /// Makes all checks.
    mutating func perform() {
        result.runs.append(runID)
        guard let run = attempt({ try $0.store.stored($0.runID, in: $0.db) }) else { return }
        for state in [run.base, run.incumbent] { check(state) }
        guard
            let generations = attempt({ try StoredGeneration.all(of: run, in: $0.db, coding: $0.store.coding) }),
            let rollbacks = attempt({ try run.decodedRollbacks($0.store.coding) })
        else { return }
        let work = LongWork(runID, of: 2 * generations.count)
        defer { work.end() }
        for generation in generations {
            if let state = generation.state { check(state) }
            work.advance()
        }
        attempt { try $0.checkRecords(of: run, generations.map(\.record), rollbacks) }
        checkChain(of: run, generations, rollbacks)
        attempt { try $0.checkCompanions(of: run, generations) }
        for generation in generations {
            attempt { try $0.checkEpisodes(of: generation, key: run.key) }
            work.advance()
        }
    }

    /// Checks the records in a run's row: they must decode, and agree with its generations.
    private mutating func checkRecords(of run: StoredRun, _ records: [GenerationRecord], _ rollbacks: [RunRollback]) throws {
        let coding = store.coding
        _ = try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)")
        _ = try coding.value(RunExpense.self, from: run.spent, record: "the expense of run \(runID)")
        let baseline = try coding.value(EvaluationResult.self, from: run.baseline, record: "the baseline of run \(runID)")
        let summary = try run.summary.map { try coding.value(RunSummary.self, from: $0, record: "the summary of run \(runID)") }
        let figures = try coding.value(RunFigures.self, from: run.figures, record: "the figures of run \(runID)")
        let expected = RunFigures(
            baseline: baseline, records: records, rollbacks: rollbacks, summary: summary, incumbentHash: run.incumbent.weights)
        if figures != expected {
            add("the figures of run \(runID) do not match its records")
        }
    }

    /// Checks that the companions of every state to which the run can return are kept and whole.
    private mutating func checkCompanions(of run: StoredRun, _ generations: [StoredGeneration]) throws {
        let kept = try CompanionTable(db: db, run: run.key).states()
        for generation in generations where generation.state != nil || generation.record.number == run.generations {
            for companion in generation.record.companions ?? [] where !kept.contains(StoredSnapshot(companion)) {
                add("the \(companion.role) of generation \(generation.record.number) of run \(runID) is missing")
            }
        }
        for state in kept { check(state) }
    }

    /// Checks that each incumbent follows from the one before, down to the current one.
    private mutating func checkChain(of run: StoredRun, _ generations: [StoredGeneration], _ rollbacks: [RunRollback]) {
        let (ends, present) = ActiveGenerations.lines(generations.map(\.record), rollbacks: rollbacks)
        func hash(of number: Int) -> String { number == 0 ? run.base.weights : generations[number - 1].record.candidateHash }
        var standing = ActiveGenerations()
        for committed in 0...generations.count {
            for rollback in rollbacks where rollback.after == committed {
                checkRollback(rollback, from: hash(of: standing.incumbent), to: hash(of: ends[rollback.to].incumbent))
                standing = ends[rollback.to]
            }
            guard committed < generations.count else { break }
            let generation = generations[committed], record = generation.record, name = "generation \(record.number) of run \(runID)"
            if let lineage = generation.lineage, lineage.parent != hash(of: standing.incumbent) {
                add("\(name) names the wrong previous incumbent")
            }
            standing = ends[record.number]
            if record.incumbentHash != hash(of: standing.incumbent) {
                add("\(name) has an incumbent that does not follow from its decision")
            }
        }
        if run.incumbent.weights != hash(of: present.incumbent) {
            add("the incumbent of run \(runID) is not the one that its generations and rollbacks lead to")
        }
    }

    private mutating func checkRollback(_ rollback: RunRollback, from: String, to: String) {
        guard rollback.fromHash != from || rollback.toHash != to else { return }
        add("the rollback of run \(runID) to generation \(rollback.to) names weights that do not match its generations")
    }

    /// The episodes of a generation: decodable, whole, and counted as its record counts them.
    private mutating func checkEpisodes(of generation: StoredGeneration, key: Int64) throws {
        let record = generation.record, name = "generation \(record.number) of run \(runID)"
        var reader = try EpisodeReader(
            db, file: store.database.path, runID: runID,
            sql: "SELECT * FROM episode WHERE run = ? AND generation = ? ORDER BY ordinal", arguments: [key, record.number])
        var (count, correct, unscorable) = (0, 0, 0)
        while let episode = try reader.next()?.episode {
            count += 1
            if episode.verdict.isCorrect { correct += 1 }
            if episode.verdict.reward == nil { unscorable += 1 }
        }
        result.episodes += count
        if generation.isCollected {
            if count > 0 { add("\(name) still has episodes that are marked as deleted") }
            return
        }
        if reader.digest != nil { result.digestedEpisodes += count }
        if count != record.episodes { add("\(count) of \(record.episodes) episodes of \(name) were found") }
        if let lineage = generation.lineage, reader.digest?.hexadecimal != lineage.episodes {
            add("the episodes of \(name) are not those that were committed")
        }
    }

    /// The artifacts of a state, each read whole once.
    private mutating func check(_ state: StoredSnapshot) {
        for hash in [state.weights, state.optimizer] {
            let error: StoreError?
            if let known = hashed[hash] {
                error = known
            } else {
                error = failure(of: hash)
                hashed[hash] = error
                result.artifacts += 1
            }
            if let error { result.add("\(error)", run: runID, file: store.artifacts.file(hash).path) }
        }
    }

    private func failure(of hash: String) -> StoreError? {
        do {
            let size = try store.artifacts.read(hash).count
            let stored = try Int.fetchOne(db, sql: "SELECT bytes FROM artifact WHERE hash = ?", arguments: [hash])
            if stored == size { return nil }
            return .damagedRecord(file: store.database.path, record: "artifact \(hash)", reason: "its size is not the one that is recorded")
        } catch {
            return StoreError(error, action: "verify run \(runID)", file: store.database.path)
        }
    }

    /// The result of `check`; nil if it failed, with a finding that says why.
    @discardableResult
    private mutating func attempt<T>(_ check: (inout Self) throws -> T) -> T? {
        do {
            return try check(&self)
        } catch {
            let error = StoreError(error, action: "verify run \(runID)", file: store.database.path)
            add("\(error)")
            return nil
        }
    }

    private mutating func add(_ problem: String) {
        result.add(problem, run: runID, file: store.database.path)
    }
}

extension RunStore {
    /// Reads everything that is kept of the given runs, or of all, and reports anything missing or corrupt.
    ///
    /// The database as a whole is checked too: its pages and indices, and that no row refers to a missing one. A finding does
    /// not end the search.
    ///
    /// - Throws: Only if the store cannot be read at all.
    public func verify(runs names: [String]? = nil) throws(StoreError) -> StoreVerification {
        var (result, runs) = try database.read("verify the store") { db in
            var result = StoreVerification()
            for problem in try String.fetchAll(db, sql: "PRAGMA integrity_check(100)") where problem != "ok" {
                result.add(problem, file: database.path)
            }
            for row in try Row.fetchAll(db, sql: "PRAGMA foreign_key_check") {
                let (table, other) = (row["table"].flatMap(String.fromDatabaseValue), row["parent"].flatMap(String.fromDatabaseValue))
                result.add("a row of \(table ?? "a table") refers to a row of \(other ?? "another") that is missing", file: database.path)
            }
            return (result, try String.fetchAll(db, sql: "SELECT id FROM run ORDER BY key"))
        }
        var hashed: [String: StoreError?] = [:]
        if let names { runs = names }
        let work = LongWork("verifying", of: runs.count, "runs")
        defer { work.end() }
        for run in runs {
            defer { work.advance() }
            (result, hashed) = try database.read("verify run \(run)") { [result, hashed] db in
                var verification = RunVerification(of: run, in: self, db, after: result, hashed: hashed)
                verification.perform()
                return (verification.result, verification.hashed)
            }
        }
        return result
    }
}

/// The result of verifying a store.
public struct StoreVerification: Sendable, Hashable, Codable {
    /// One missing or corrupt item.
    public struct Finding: Sendable, Hashable, Codable {
        /// The run that it concerns; nil if it is the whole store.
        public let run: String?
        /// The file that it is in.
        public let file: String
        /// The fault, in a sentence that names the item.
        public let problem: String
    }

    /// The runs that were looked at.
    public internal(set) var runs: [String] = []
    /// How many artifacts were read and hashed, each once.
    public internal(set) var artifacts = 0
    /// How many episodes were decoded.
    public internal(set) var episodes = 0
    /// Of these, how many have a digest that they were checked against; formats before 3 wrote none.
    public internal(set) var digestedEpisodes = 0
    /// The faults; empty if there are none.
    public internal(set) var findings: [Finding] = []

    /// Nothing looked at yet.
    public init() {}

    /// Counts a file that another part of the program has checked, with its fault if it has one.
    package mutating func add(artifact file: String, problem: String?) {
        artifacts += 1
        if let problem { findings.append(Finding(run: nil, file: file, problem: problem)) }
    }

    /// The result for a store that could not even be opened.
    public init(unopened file: String, error: StoreError) {
        findings = [Finding(run: nil, file: file, problem: "\(error)")]
    }

    mutating func add(_ problem: String, run: String? = nil, file: String) {
        let finding = Finding(run: run, file: file, problem: problem)
        if !findings.contains(finding) { findings.append(finding) }
    }
}
