import Foundation
import Texts

/// A pass over a file of rows that finds an exceeded limit in bounded memory, before the file is loaded.
///
/// Other faults, and formats that it cannot follow, are left to `RowFile`. Rows are parsed only if there are enough of them to exceed a
/// limit.
package struct LimitCheck {
    private let file: FileHandle
    private let size: Int
    private let names: ColumnNames
    private let tally: RowTally?
    private let limits: RowLimits
    private let chunkSize: Int
    private let isExempt: ([UInt8]) -> Bool

    /// The most bytes of a gzip or Parquet file that are examined, since they are held in memory.
    private static let mostPacked = 256 << 20

    /// Checks the regular file at a path.
    ///
    /// - Parameters:
    ///   - tally: An empty tally for the rows of a task; nil if the limits on a task's rows do not apply.
    ///   - isExempt: Returns whether text with this start has a format of its own, which the limits on rows do not cover.
    /// - Throws: `TaskFileError` that names the limit.
    package static func run(
        path: String, names: ColumnNames, tally: RowTally?, limits: RowLimits, chunkSize: Int, isExempt: @escaping ([UInt8]) -> Bool
    ) throws(TaskFileError) {
        do {
            let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: path)), size = Int(try file.seekToEnd())
            try LimitCheck(file: file, size: size, names: names, tally: tally, limits: limits, chunkSize: chunkSize, isExempt: isExempt)
                .run()
        } catch let error as RowFileFault {
            throw TaskFileError(file: path, line: error.line, unit: error.unit, fault: error.fault)
        } catch {
            throw TaskFileError(file: path, fault: .unreadableFile(reason: error.localizedDescription))
        }
    }

    private func run() throws {
        guard size <= limits.content else { throw RowFileFault(.tooManyBytes(size, limit: limits.content)) }
        let start = try bytes(0..<min(size, 8))
        if ParquetTable.hasMagic(start) { return try checkParquet() }
        let packed = Gzip.hasMagic(start) ? try bytes(0..<min(size, Self.mostPacked)) : nil
        if let packed, Gzip.exceeds(limits.content, packed) { throw RowFileFault(.unpacksTooLarge(.gzip, limit: limits.content)) }
        // A row takes more than one byte.
        if packed == nil, size <= min(limits.rows, limits.smallContent) { return }
        try passes { count in
            let scan = TextScan(count, names: names, limits: limits, isExempt: isExempt)
            var isWhole = true
            if let packed {
                isWhole = Gzip.stream(packed, to: scan.take)
            } else {
                for offset in stride(from: 0, to: size, by: chunkSize) where isWhole {
                    isWhole = scan.take(try bytes(offset..<min(size, offset + chunkSize))[...])
                }
            }
            if isWhole { scan.finish() }
            return scan.count
        }
    }

    /// Runs a pass that counts all rows, and if these exceed a limit, a second that counts the different ones.
    private func passes(_ pass: (RowCount) throws -> RowCount) throws {
        var count = try pass(RowCount(nil, isTask: tally != nil, limits: limits))
        if count.fault == nil, count.needsTally, let tally {
            count = try pass(RowCount(tally, isTask: true, limits: limits))
        }
        if let fault = count.fault { throw fault }
    }

    private func checkParquet() throws {
        // Of a large file, the start and the footer.
        let length = size < 12 ? 0 : try bytes(size - 8..<size - 4).reversed().reduce(0) { $0 << 8 | Int($1) }
        let cut = min(size, Self.mostPacked), footer = max(cut, size - 8 - min(length, Self.mostPacked / 4))
        let packed = try bytes(0..<cut, footer..<size)
        try passes { start in
            var (count, number, total, longRow) = (start, 0, 0, nil as Int?)
            do throws(TableFault) {
                try ParquetTable.read(packed, fileSize: size, atMost: limits.content, longestRow: limits.smallContent) { row in
                    (number, total) = (number + 1, total + row.count)
                    if row.count > limits.rowBytes { longRow = longRow ?? number } else { count.add(row[...]) }
                    if let longRow, total > limits.smallContent {
                        count.fault = RowFileFault(line: longRow, unit: .row, fault: .rowTooLong(limit: limits.rowBytes))
                    }
                    return !count.isDone
                }
            } catch {
                if error.isRowTooLong { throw RowFileFault(line: number + 1, unit: .row, fault: .rowTooLong(limit: limits.rowBytes)) }
                // Damage is for the full reader to report: here it may be the cut.
                if let fault = error.limitOfParquet(bytes: limits.content) { throw RowFileFault(fault) }
            }
            return count
        }
    }

    /// Parts of the file, one after another.
    private func bytes(_ ranges: Range<Int>...) throws -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(ranges.reduce(0) { $0 + $1.count })
        for range in ranges {
            try file.seek(toOffset: UInt64(range.lowerBound))
            for offset in stride(from: range.lowerBound, to: range.upperBound, by: 1 << 20) {
                bytes += try file.read(upToCount: min(1 << 20, range.upperBound - offset)) ?? Data()
            }
        }
        return bytes
    }
}

/// The counts of one pass.
private struct RowCount {
    /// The exceeded limit, once one is certain.
    var fault: RowFileFault?

    private var tally: RowTally?
    private let isTask: Bool
    private let limits: RowLimits
    private var (rows, size) = (0, 0)

    /// Counts different rows in a tally, or all rows if there is none.
    init(_ tally: RowTally?, isTask: Bool, limits: RowLimits) { (self.tally, self.isTask, self.limits) = (tally, isTask, limits) }

    /// Whether the rows with their repetitions exceed a limit.
    var needsTally: Bool { isTask && (rows > limits.rows || size > limits.bytes) }

    var isDone: Bool { fault != nil || needsTally }

    /// Counts a JSON object, or a record of a table with this header.
    mutating func add(_ row: ArraySlice<UInt8>, needsPrompt: Bool = false, table: TextScan.Table? = nil) {
        let bytes = row.count + (table?.addedBytes ?? 0)
        if tally == nil {
            (rows, size) = (rows + 1, size + bytes)
        } else if let table {
            tally?.add(row) {
                var reader = RecordReader(row)
                // A record with too many cells is a faulty row.
                let cells = reader.record(between: table.header.separator).flatMap { try? table.header.cells(of: $0.cells) }
                let json = table.header.json(of: cells ?? [], wholeNumbers: table.wholeNumbers)
                return (json[...], cells == nil ? row.count : min(json.count, bytes))
            }
        } else {
            tally?.add(row, needsPrompt: needsPrompt)
        }
        if fault == nil { fault = tally?.fault.map(RowFileFault.init) }
    }
}

/// A scanner that infers the layout of a text from its start, and counts its rows.
private final class TextScan {
    /// The header of delimited text.
    struct Table {
        let header: DelimitedHeader
        let wholeNumbers: WholeNumberColumns
        /// The number of bytes that a record gains as a JSON object.
        let addedBytes: Int
    }

    private(set) var count: RowCount

    private let names: ColumnNames
    private let limits: RowLimits
    /// The text from its first byte that is not white space, until the layout is known.
    private var head: [UInt8] = []
    /// The line in which `head` begins.
    private var line = 1
    private var total = 0
    private var narrowing: NarrowText?
    private var cutter: RowCutter?
    private var table: Table?
    private var isWrapped = false
    private let isExempt: ([UInt8]) -> Bool

    init(_ count: RowCount, names: ColumnNames, limits: RowLimits, isExempt: @escaping ([UInt8]) -> Bool) {
        (self.count, self.names, self.limits, self.isExempt) = (count, names, limits, isExempt)
    }

    /// Takes the next chunk, of which the first has at least four bytes; false if no more is needed.
    func take(_ chunk: ArraySlice<UInt8>) -> Bool {
        if total == 0 { narrowing = NarrowText(start: Array(chunk.prefix(4))) }
        var text = narrowing?.next(chunk) ?? chunk
        if total == 0, text.starts(with: "\u{FEFF}".utf8) { text = text.dropFirst(3) }
        total += chunk.count
        if cutter != nil { return cut(text) }
        if head.isEmpty {
            let blank = text.prefix { $0 == 0x0A || $0 == 0x0D || $0 == 0x20 }
            line += blank.count { $0 == 0x0A }
            text = text[blank.endIndex...]
        }
        head += text
        return head.count <= limits.rowBytes || begin()
    }

    /// Ends the text.
    func finish() {
        if cutter == nil, head.isEmpty, total > limits.smallContent { count.fault = RowFileFault(.noRows) }
        guard cutter != nil || begin(), var cutter else { return }
        cutter.finish { count.add($0, needsPrompt: isWrapped, table: table) }
        self.cutter = cutter
        _ = cut([])
    }

    private func cut(_ text: ArraySlice<UInt8>) -> Bool {
        guard var cutter else { return false }
        let (isWrapped, table) = (isWrapped, table)
        cutter.cut(text) { count.add($0, needsPrompt: isWrapped, table: table) }
        self.cutter = cutter
        if total > limits.smallContent {
            if let line = cutter.openQuote { count.fault = RowFileFault(line: line, fault: .openQuote) }
            if let line = cutter.longRow { count.fault = RowFileFault(line: line, fault: .rowTooLong(limit: limits.rowBytes)) }
        }
        return !count.isDone
    }

    /// Chooses the layout and cuts the head; false if no more is needed.
    private func begin() -> Bool {
        if ParquetTable.hasMagic(head) || ForeignFile(head) != nil || isExempt(head) { return false }
        if head.prefix(1 << 12).contains(0) {
            count.fault = RowFileFault(.binary)
            return false
        }
        var text = RowFile.withoutFrame(head[...])
        let content = JSONCutter.content(of: text), layout: RowCutter.Layout
        if content.first == UInt8(ascii: "{") || content.first == UInt8(ascii: "[") {
            // In some code pages a character may end in the byte of a backslash.
            let (characters, others) = TextEncoding.counts(in: content.dropLast(3))
            if others > characters + 3 { return false }
            layout = Self.layout(ofJSON: content.prefix(limits.rowBytes))
        } else {
            var (header, reader) = DelimitedHeader.read(text, columns: names)
            // Without a valid header every record counts as a faulty row.
            try? header.settle(isQuiz: header.mayBeQuiz, columns: names)
            var whole = WholeNumberColumns(count: header.names.count)
            whole.note(header.names.map { _ in "text" })
            table = Table(header: header, wholeNumbers: whole, addedBytes: header.names.reduce(2) { $0 + $1.utf8.count + 5 })
            if !reader.rest.isEmpty { (text, line) = (reader.rest, line + reader.line - 1) }
            layout = .delimited(header.separator)
        }
        (cutter, isWrapped) = (RowCutter(layout, line: line, limits: limits), layout == .wrapped)
        return cut(text)
    }

    private static func layout(ofJSON text: ArraySlice<UInt8>) -> RowCutter.Layout {
        if text.first == UInt8(ascii: "[") { return .array }
        if text.starts(with: "{'".utf8) { return .lines }
        do {
            _ = try JSONCutter.firstValue(of: text)
            return .objects
        } catch {
            return error.position >= text.endIndex ? .wrapped : .objects
        }
    }
}

/// Converts chunks of UTF-16 or UTF-32 to UTF-8.
private struct NarrowText {
    private let width: Int
    private let isLittleEndian: Bool
    private var (unit, filled, surrogate) = (UInt32(0), 0, UInt32(0))

    /// Nil if a text that begins with these four bytes is in neither encoding.
    init?(start: [UInt8]) {
        guard start.count == 4, start.contains(where: { $0 != 0 }) else { return nil }
        let isWide = start[0] == 0 && start[1] == 0 || start[2] == 0 && start[3] == 0
        guard isWide || UTF16Beginning(of: start) != nil else { return nil }
        (width, isLittleEndian) = (isWide ? 4 : 2, start[0] != 0 && start[0] != 0xFE)
    }

    mutating func next(_ chunk: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var text: [UInt8] = []
        for byte in chunk {
            unit = isLittleEndian ? unit | UInt32(byte) << (8 * filled) : unit << 8 | UInt32(byte)
            filled += 1
            guard filled == width else { continue }
            if unit < 0x80 {
                text.append(UInt8(unit))
            } else if 0xD800..<0xDC00 ~= unit {
                surrogate = unit & 0x3FF
            } else {
                let value = 0xDC00..<0xE000 ~= unit ? 0x10000 + (surrogate << 10 | unit & 0x3FF) : unit
                text += (Unicode.Scalar(value) ?? "\u{FFFD}").utf8
            }
            (unit, filled) = (0, 0)
        }
        return text[...]
    }
}
