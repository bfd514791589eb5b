import Foundation

/// A file that grows while it arrives, up to a limit.
final class IncomingFile {
    private let file: URL
    private let limit: Int
    private let handle: FileHandle
    /// How many bytes are there.
    private(set) var count: Int

    /// A file in place of one that came before, of which the first bytes may stay.
    ///
    /// - Parameters:
    ///   - limit: The most bytes.
    ///   - start: How many bytes stay.
    init(_ file: URL, limit: Int, from start: Int = 0) throws(TinkerError) {
        (self.file, self.limit, count) = (file, limit, start)
        handle = try Self.writing(file) {
            if start == 0 { try Data().write(to: file) }
            let handle = try FileHandle(forWritingTo: file)
            try handle.truncate(atOffset: UInt64(start))
            try handle.seek(toOffset: UInt64(start))
            return handle
        }
    }

    /// Appends received bytes.
    func append(_ bytes: Data) throws(TinkerError) {
        count += bytes.count
        guard count <= limit else { throw .unwritable(file: file.path, reason: "it would be larger than \(limit) bytes") }
        try Self.writing(file) { try handle.write(contentsOf: bytes) }
    }

    /// Ends the file.
    func close() throws(TinkerError) { try Self.writing(file) { try handle.close() } }

    private static func writing<Result>(_ file: URL, _ work: () throws -> Result) throws(TinkerError) -> Result {
        do { return try work() } catch { throw .unwritable(file: file.path, reason: error.localizedDescription) }
    }
}
