import Autodidact
public import Foundation
import SQLiteAccess
import Texts

extension RunStore {
    /// Writes a run with its episodes and artifacts as a store of its own, which every command reads.
    ///
    /// It is verified whole before it takes its name, so a damaged run is refused; nothing is left behind on failure.
    ///
    /// - Parameter destination: A folder that is not there yet; or, if the name ends in `.tar`, a file of that format which holds
    ///   such a folder under the run's name.
    /// - Returns: The result of verifying the archive.
    /// - Throws: `archiveExists`, `archiveDiffers`, `unknownRun`, `runInUse`; damage; disk errors.
    public func archive(_ runID: String, to destination: URL) throws(StoreError) -> StoreVerification {
        if artifacts.disk.exists(destination) { throw .archiveExists(file: destination.path) }
        // No artifact may be deleted meanwhile.
        let lock = try RunLock(run: runID, file: lockFile(of: runID))
        defer { withExtendedLifetime(lock) {} }
        let parent = destination.deletingLastPathComponent()
        let work = parent.appendingPathComponent(".\(destination.lastPathComponent).\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: work) }
        let folder = work.appendingPathComponent(runID)
        let result = try copy(runID, to: folder)
        var whole = folder
        if destination.pathExtension == "tar" {
            whole = work.appendingPathComponent(destination.lastPathComponent)
            try StoreError.wrapping { [whole] () throws(DiskError) in try TarFile.write(folder, to: whole, disk: artifacts.disk) }
            if let difference = try TarFile.difference(from: folder, in: whole, disk: artifacts.disk) {
                throw .archiveDiffers(file: destination.path, reason: difference)
            }
        }
        do {
            try FileManager.default.moveItem(at: whole, to: destination)
        } catch {
            throw .disk(DiskError(action: "rename", path: destination.path, underlying: error))
        }
        try StoreError.wrapping { () throws(DiskError) in try AtomicFile.synchronizeFolder(parent) }
        return result
    }

    /// Copies a run into a new store, which is closed again, and verifies it.
    private func copy(_ runID: String, to folder: URL) throws(StoreError) -> StoreVerification {
        let copy = try RunStore(opening: folder, disk: artifacts.disk)
        try database.read("archive run \(runID)") { db in
            let run = try stored(runID, in: db)
            try copy.database.write("archive run \(runID)") { output in
                let states = [run.base, run.incumbent] + (try StoredGeneration.all(of: run, in: db, coding: coding)).compactMap(\.state)
                let hashes = Set(states.flatMap { [$0.weights, $0.optimizer] }).sorted()
                let work = LongWork("copying run \(runID)", of: hashes.count)
                defer { work.end() }
                for hash in hashes {
                    try Task.checkCancellation()
                    defer { work.advance() }
                    try copy.artifacts.write(try artifacts.read(hash), hash: hash)
                    try copyRows(of: "artifact", where: "hash = ?", hash, from: db, to: output)
                }
                try copyRows(of: "run", where: "key = ?", run.key, from: db, to: output)
                for table in ["generation", "rollback", "problem", "episode"] {
                    try Task.checkCancellation()
                    try copyRows(of: table, where: "run = ?", run.key, from: db, to: output)
                }
            }
        }
        let result = try copy.verify()
        if let finding = result.findings.first { throw .archiveDiffers(file: folder.path, reason: finding.problem) }
        return result
    }

    /// Copies rows column by column, keys included: the store that they come to is empty.
    private func copyRows(
        of table: String, where condition: String, _ value: any DatabaseValueConvertible, from db: Database, to output: Database
    ) throws {
        let rows = try Row.fetchCursor(db, sql: "SELECT * FROM \(table) WHERE \(condition)", arguments: [value.databaseValue])
        while let row = try rows.next() {
            let columns = row.columnNames.joined(separator: ", "), places = row.columnNames.map { _ in "?" }.joined(separator: ", ")
            try output.cachedStatement(sql: "INSERT INTO \(table) (\(columns)) VALUES (\(places))").execute(
                arguments: StatementArguments(row.databaseValues))
        }
    }
}

/// A writer of tar files in the POSIX ustar format (IEEE Std 1003.1, "pax", ustar interchange format).
enum TarFile {
    private static let block = 512
    /// The most bytes of a file: eleven octal digits.
    private static let largest = 0o77_777_777_777

    /// Writes a folder with all in it, under the folder's name; the file appears whole or not at all.
    static func write(_ folder: URL, to file: URL, disk: any Disk) throws(DiskError) {
        let output = try AtomicFile(file)
        for (name, source) in try members(of: folder, disk: disk) {
            guard let source else {
                try output.append(try header(name + "/", size: 0, isFolder: true))
                continue
            }
            let data = try disk.read(source)
            try output.append(try header(name, size: data.count, isFolder: false))
            try output.append(data)
            try output.append(Data(count: padding(after: data.count)))
        }
        try output.append(Data(count: 2 * block))
        try output.commit()
    }

    /// The first difference between the file and the folder, in a sentence; nil if there is none.
    static func difference(from folder: URL, in file: URL, disk: any Disk) throws(StoreError) -> String? {
        try StoreError.wrapping { () throws(DiskError) in
            let archive = try disk.read(file)
            var offset = 0
            for (name, source) in try members(of: folder, disk: disk) {
                let data = try source.map { (url) throws(DiskError) in try disk.read(url) } ?? Data()
                let expected = try header(source == nil ? name + "/" : name, size: data.count, isFolder: source == nil) + data
                let end = offset + expected.count
                guard end <= archive.count, archive[offset..<end] == expected else { return "\(name) is missing or differs" }
                offset = end + padding(after: data.count)
            }
            return archive.count == offset + 2 * block ? nil : "it has the wrong length"
        }
    }

    /// The folder, its folders and files in order, by their names in the archive; folders have no source.
    private static func members(of folder: URL, disk: any Disk) throws(DiskError) -> [(name: String, source: URL?)] {
        var found: [(name: String, source: URL?)] = []
        var pending = [(folder.lastPathComponent, folder)]
        while let (name, url) = pending.popLast() {
            if !FileManager.default.fileExists(atPath: url.path + "/") {
                found.append((name, url))
                continue
            }
            found.append((name, nil))
            for child in try disk.contents(of: url).reversed() {
                pending.append((name + "/" + child, url.appendingPathComponent(child)))
            }
        }
        return found
    }

    /// A member's header; owner and time are left out, so that equal contents give equal archives.
    private static func header(_ name: String, size: Int, isFolder: Bool) throws(DiskError) -> Data {
        // A name beyond 100 bytes is cut at a slash, with up to 155 bytes before it.
        var (prefix, rest) = ("", name)
        if name.utf8.count > 100 {
            let cuts = name.dropLast().indices.filter { name[$0] == "/" }
            guard let cut = cuts.first(where: { name[name.index(after: $0)...].utf8.count <= 100 }), name[..<cut].utf8.count <= 155 else {
                throw DiskError(action: "archive", path: name, reason: "the name is too long for a tar file; archive to a folder instead")
            }
            (prefix, rest) = (String(name[..<cut]), String(name[name.index(after: cut)...]))
        }
        guard size <= largest else {
            throw DiskError(action: "archive", path: name, reason: "it is too large for a tar file; archive to a folder instead")
        }
        func octal(_ value: Int, _ width: Int) -> String {
            let digits = String(value, radix: 8)
            return String(repeating: "0", count: max(0, width - digits.count)) + digits
        }
        func field(_ text: String, _ width: Int) -> Data { Data(text.utf8) + Data(count: max(0, width - text.utf8.count)) }
        func bytes(checksum: String) -> Data {
            let zero = octal(0, 7)
            let fields: [(text: String, width: Int)] = [
                (rest, 100), (octal(isFolder ? 0o755 : 0o644, 7), 8), (zero, 8), (zero, 8), (octal(size, 11), 12), (octal(0, 11), 12),
                (checksum, 8), (isFolder ? "5" : "0", 1), ("", 100), ("ustar", 6), ("00", 2), ("", 32), ("", 32), (zero, 8), (zero, 8),
                (prefix, 155), ("", 12),
            ]
            return fields.reduce(into: Data()) { $0 += field($1.text, $1.width) }
        }
        let sum = bytes(checksum: String(repeating: " ", count: 8)).reduce(0) { $0 + Int($1) }
        return bytes(checksum: octal(sum, 6) + "\u{0} ")
    }

    private static func padding(after count: Int) -> Int { (block - count % block) % block }
}
