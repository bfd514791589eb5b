import Autodidact
import Foundation
import SQLiteAccess

/// Files named by the SHA-256 of their contents, in folders named by its first two digits.
///
/// A file is whole from the moment its name exists, and is checked against its name each time it is read.
struct ArtifactFolder: Sendable {
    let folder: URL
    let disk: any Disk

    /// The file of a digest's artifact.
    func file(_ hash: String) -> URL {
        folder.appendingPathComponent(String(hash.prefix(2))).appendingPathComponent(hash)
    }

    /// The bytes of a digest.
    ///
    /// - Throws: `missingArtifact`, `damagedArtifact`, or a disk error.
    func read(_ hash: String) throws(StoreError) -> [UInt8] {
        let file = file(hash)
        guard disk.exists(file) else { throw .missingArtifact(file: file.path) }
        let bytes = try StoreError.wrapping { () throws(DiskError) in Array(try disk.read(file)) }
        let digest = ContentHash.hexadecimal(of: bytes)
        guard digest == hash else { throw .damagedArtifact(file: file.path, digest: digest) }
        return bytes
    }

    /// Writes an artifact so that it is durable when this returns.
    func write(_ bytes: [UInt8], hash: String) throws(StoreError) {
        try StoreError.wrapping { () throws(DiskError) in
            let file = file(hash)
            try disk.createDirectory(file.deletingLastPathComponent())
            try disk.writeAtomically(Data(bytes), to: file)
        }
    }

    /// Whether the artifact is there and whole.
    func holds(_ hash: String) throws(StoreError) -> Bool {
        do throws(StoreError) {
            _ = try read(hash)
            return true
        } catch {
            switch error {
            case .missingArtifact, .damagedArtifact: return false
            default: throw error
            }
        }
    }

    /// Removes every file that is not one of `known`: leftovers of a crash.
    func removeAll(except known: Set<String>) throws(StoreError) {
        try StoreError.wrapping { () throws(DiskError) in
            for name in try disk.contents(of: folder) where name.count == 2 {
                let shelf = folder.appendingPathComponent(name)
                for file in try disk.contents(of: shelf) where !known.contains(file) {
                    try disk.remove(shelf.appendingPathComponent(file))
                }
            }
        }
    }

    /// Whether nothing was ever stored.
    func isEmpty() throws(StoreError) -> Bool {
        try StoreError.wrapping { () throws(DiskError) in
            guard disk.exists(folder) else { return true }
            return try disk.contents(of: folder).isEmpty
        }
    }
}

/// The artifacts that runs refer to.
///
/// Used inside write transactions only: their lock keeps files and rows consistent.
struct ArtifactTable {
    let db: Database
    let folder: ArtifactFolder

    /// Stores both parts of a state: first the files, durably, then the rows that make them known.
    func store(_ hashed: HashedSnapshot) throws {
        try store(hashed.snapshot.weights, hash: hashed.stored.weights, kind: "weights")
        try store(hashed.snapshot.optimizer, hash: hashed.stored.optimizer, kind: "optimizer")
    }

    private func store(_ bytes: [UInt8], hash: String, kind: String) throws {
        let isKnown = try Bool.fetchOne(db, sql: "SELECT EXISTS (SELECT 1 FROM artifact WHERE hash = ?)", arguments: [hash]) ?? false
        // A file without a row may not have reached the disk; one with a row may have been damaged since.
        if try !isKnown || !folder.holds(hash) { try folder.write(bytes, hash: hash) }
        if !isKnown {
            try db.execute(sql: "INSERT INTO artifact (hash, bytes, kind) VALUES (?, ?, ?)", arguments: [hash, bytes.count, kind])
        }
    }

    /// Deletes the rows of artifacts that nothing refers to any more.
    func forgetUnreferenced() throws {
        try db.execute(sql: "DELETE FROM artifact WHERE hash NOT IN (\(Self.references))")
    }

    /// Removes the files that nothing refers to and that have no row, among them those of transactions that were never committed.
    ///
    /// Must be alone in its transaction: rows that are deleted in the same one could come back by a rollback.
    func removeForgottenFiles() throws {
        // Rows and references say the same; reading both keeps a damaged row from costing a good file.
        let known = try String.fetchAll(db, sql: "SELECT hash FROM artifact UNION \(Self.references)")
        try folder.removeAll(except: Set(known))
    }

    private static let references = """
        SELECT base_weights FROM run UNION SELECT base_optimizer FROM run
        UNION SELECT incumbent_weights FROM run UNION SELECT incumbent_optimizer FROM run
        UNION SELECT weights FROM generation WHERE weights IS NOT NULL
        UNION SELECT optimizer FROM generation WHERE optimizer IS NOT NULL
        UNION SELECT weights FROM companion UNION SELECT optimizer FROM companion
        """
}

/// A learning state by the digests of its parts.
struct StoredSnapshot: Hashable, Sendable {
    let weights: String
    let optimizer: String
}

/// A learning state with the digests of its parts, ready to be stored.
struct HashedSnapshot: Sendable {
    let snapshot: PolicySnapshot
    let stored: StoredSnapshot

    /// Hashes the optimiser's part; the weights bring their digest along.
    init(_ snapshot: PolicySnapshot) {
        self.snapshot = snapshot
        stored = StoredSnapshot(weights: snapshot.weightsHash, optimizer: ContentHash.hexadecimal(of: snapshot.optimizer))
    }
}

extension ArtifactFolder {
    /// The state, checked against its digests.
    func snapshot(_ stored: StoredSnapshot) throws(StoreError) -> PolicySnapshot {
        PolicySnapshot(weights: try read(stored.weights), optimizer: try read(stored.optimizer))
    }
}
