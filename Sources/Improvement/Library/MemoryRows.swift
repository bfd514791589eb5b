import Composition
import Foundation
import Synchronization

/// Rows from memory as a temporary file of JSON lines, so that they are read exactly as a user's file is.
struct MemoryRows: Sendable {
    let folder: ScratchFolder

    var path: String { folder.url.appendingPathComponent("rows.jsonl").path }

    init(_ rows: some Sequence<some Encodable>, notify: @escaping @Sendable (String) -> Void) throws(ModelError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var lines = Data()
        for (index, row) in rows.enumerated() {
            let line: Data
            do { line = try encoder.encode(row) } catch {
                throw ModelError(
                    .invalidRows, "rows[\(index)] cannot be encoded: \(errorMessage(for: error))", property: "rows", row: index)
            }
            guard line.first == UInt8(ascii: "{") else {
                throw ModelError(.invalidRows, "rows[\(index)] has no columns; give a struct or a dictionary", property: "rows", row: index)
            }
            lines += line + [UInt8(ascii: "\n")]
        }
        do {
            folder = try ScratchFolder(notify: notify)
            try lines.write(to: URL(fileURLWithPath: path))
        } catch {
            throw ModelError(.failed, "the rows cannot be written to a temporary folder: \(errorMessage(for: error))")
        }
    }
}

/// A temporary folder that only its owner can read; it is removed when this object is released, or else when the program exits.
final class ScratchFolder: Sendable {
    let url = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)")

    /// The folders that exist, each with the receiver of a warning; a global variable of a script is never released.
    private static let existing = Mutex<[URL: @Sendable (String) -> Void]>([:])
    private static let removalAtExit: Int32 = atexit { ScratchFolder.existing.withLock { Array($0.keys) }.forEach(ScratchFolder.remove) }

    init(notify: @escaping @Sendable (String) -> Void) throws {
        if Self.removalAtExit != 0 { notify("warning: the temporary folder \(url.path) may stay after the program has ended") }
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        Self.existing.withLock { $0[url] = notify }
    }

    deinit { Self.remove(url) }

    private static func remove(_ url: URL) {
        guard let notify = existing.withLock({ $0.removeValue(forKey: url) }) else { return }
        do { try FileManager.default.removeItem(at: url) } catch {
            notify("warning: the temporary folder \(url.path) could not be removed: \(errorMessage(for: error))")
        }
    }
}
