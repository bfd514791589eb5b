import Autodidact
import Foundation
import ImageFiles

/// The rows of a file without the bytes of its images, which move to `ImageSpool` and leave their references behind.
///
/// So the limits on rows apply to their text alone, and the images are never all in memory.
package struct EmbeddedImages {
    /// A text file as it is, but for the base64 of its images; for Parquet, the rows as a JSON array.
    package private(set) var rows: [UInt8] = []
    /// A Parquet file with only its metadata; nil for a text file.
    package private(set) var parquetFooter: [UInt8]?

    private let file: FileHandle
    private let size: Int
    private var count = 0

    /// Shorter base64 stays in its row, whose reader decodes it.
    private static let shortestRun = 4_096
    /// The rows of a Parquet file within which the first image must come.
    private static let searchedRows = 1_000
    private static let chunkSize = 1 << 20
    private static let backslash = UInt8(ascii: "\\")
    /// For each byte, whether it occurs in base64, whose slashes JSON may escape.
    private static let isOfRun: [Bool] = (0...255).map { (byte: UInt8) in
        byte < 0x80 && (Character(Unicode.Scalar(byte)).isLetter || "0123456789+/=\\".utf8.contains(byte))
    }

    /// Reads the regular file at a path; nil if it has no such images, or a fault that the reader of rows reports.
    package init?(path: String) throws(TaskFileError) {
        guard let file = FileHandle(forReadingAtPath: path) else { return nil }
        self.file = file
        do {
            size = Int(try file.seekToEnd())
            if ParquetTable.hasMagic(try read(0..<4)) { try readParquet() } else { try readText() }
        } catch let fault as ImageFault {
            throw TaskFileError(file: path, fault: .unconvertible(reason: fault.description))
        } catch let fault as TaskFileFault {
            throw TaskFileError(file: path, fault: fault)
        } catch {
            throw TaskFileError(file: path, fault: .unreadableFile(reason: error.localizedDescription))
        }
        if count == 0 { return nil }
    }

    private func read(_ range: Range<Int>) throws -> [UInt8] {
        try file.seek(toOffset: UInt64(range.lowerBound))
        return [UInt8](try file.read(upToCount: range.count) ?? Data())
    }

    // MARK: - Text

    private mutating func readText() throws {
        var copied = 0
        for run in try longRuns() where run.count <= 2 * ImageFile.mostBytes {
            let start = try read(run.prefix(16)).filter { $0 != Self.backslash }
            guard ImagePart.beginsInBase64(start), case let text = try read(run), let (image, length) = Self.decoded(text) else { continue }
            try copy(copied..<run.lowerBound)
            rows += try ImageSpool.shared.add(image).reference.utf8
            copied = run.lowerBound + length
            count += 1
        }
        if count > 0 { try copy(copied..<size) }
    }

    /// The places of the long runs of base64.
    private func longRuns() throws -> [Range<Int>] {
        let isOfRun = Self.isOfRun
        var runs: [Range<Int>] = []
        var start = 0
        for offset in stride(from: 0, to: size, by: Self.chunkSize) {
            let chunk = try read(offset..<min(size, offset + Self.chunkSize))
            var index = 0
            while index < chunk.count {
                if !isOfRun[Int(chunk[index])] {
                    if offset + index - start >= Self.shortestRun { runs.append(start..<offset + index) }
                    start = offset + index + 1
                }
                index += 1
            }
        }
        return size - start >= Self.shortestRun ? runs + [start..<size] : runs
    }

    /// The bytes of a run, and its length without the backslashes of a quote after it; nil unless it is plain base64.
    private static func decoded(_ run: [UInt8]) -> (bytes: Data, length: Int)? {
        let text = run[..<((run.lastIndex { $0 != backslash } ?? -1) + 1)]
        if let bytes = Data(base64Encoded: Data(text)) { return (bytes, text.count) }
        let pieces = text.split(separator: backslash)
        guard pieces.allSatisfy({ $0.startIndex == 0 || $0.first == UInt8(ascii: "/") }) else { return nil }
        return Data(base64Encoded: Data(pieces.joined())).map { ($0, text.count) }
    }

    private mutating func copy(_ range: Range<Int>) throws {
        guard rows.count + range.count <= RowFile.mostBytes else { throw TaskFileFault.tooLarge(limit: RowFile.mostBytes) }
        rows += try read(range)
    }

    // MARK: - Parquet

    private mutating func readParquet() throws {
        guard size >= 12, case let length = try read(size - 8..<size - 4).reversed().reduce(0, { $0 << 8 | Int($1) }),
            length <= min(size - 12, 64 << 20)
        else { return }
        let footer = try read(0..<4) + read(size - 8 - length..<size)
        let source = ParquetImageSource(read: read, fileSize: size)
        var (json, number) = ([UInt8(ascii: "[")], 0)
        do throws(TableFault) {
            try ParquetTable.read(footer, fileSize: size, atMost: RowFile.mostBytes, longestRow: .max, images: source) { row in
                json += (number == 0 ? [] : [UInt8(ascii: ",")]) + row
                number += 1
                return source.count > 0 || number < Self.searchedRows
            }
        } catch {
            if let failure = source.failure { throw failure }
            if source.count > 0 { throw error.limitOfParquet(bytes: RowFile.mostBytes) ?? error.fault(of: .parquet) }
        }
        (rows, parquetFooter, count) = (json + [UInt8(ascii: "]")], footer, source.count)
    }
}
