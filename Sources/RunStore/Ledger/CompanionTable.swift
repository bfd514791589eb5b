public import Autodidact
import SQLiteAccess

/// The rows that keep the artifacts of a run's companions; a generation's record describes them, and its digest covers their hashes.
struct CompanionTable {
    let db: Database
    /// The run's key.
    let run: Int64

    /// Keeps the companions of the newest generation, and releases those of generations to which the run cannot return.
    func record(_ generation: GenerationRecord) throws {
        for companion in generation.companions ?? [] {
            try db.execute(
                sql: "INSERT INTO companion (run, generation, role, weights, optimizer) VALUES (?, ?, ?, ?, ?)",
                arguments: [run, generation.number, companion.role, companion.weightsHash, companion.optimizerHash])
        }
        try db.execute(
            sql: """
                DELETE FROM companion WHERE run = ? AND generation < ?
                AND generation NOT IN (SELECT number FROM generation WHERE run = ? AND weights IS NOT NULL)
                """, arguments: [run, generation.number, run])
    }

    /// The states that are kept.
    func states() throws -> [StoredSnapshot] {
        func column(_ name: String) throws -> [String] {
            try String.fetchAll(db, sql: "SELECT \(name) FROM companion WHERE run = ? ORDER BY generation, role", arguments: [run])
        }
        return zip(try column("weights"), try column("optimizer")).map(StoredSnapshot.init)
    }
}

extension StoredSnapshot {
    /// The state of a companion.
    init(_ companion: Companion) { self.init(weights: companion.weightsHash, optimizer: companion.optimizerHash) }
}

extension RunStore {
    /// The critics and other companions that a run has now, ordered by role.
    public func companions(of runID: String) throws(StoreError) -> [Companion] {
        let records = try generations(of: runID)
        return ActiveGenerations(records, rollbacks: try rollbacks(of: runID)).companions(in: records)
    }

    /// The content of one of `companions(of:)`, checked against its digests.
    public func snapshot(of companion: Companion) throws(StoreError) -> PolicySnapshot { try artifacts.snapshot(StoredSnapshot(companion)) }
}
