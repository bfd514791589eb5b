import Autodidact
import Texts

/// The rows of one group, put together from its columns as JSON.
///
/// How deep each entry of a column stands tells where lists begin and end, and what is missing (Dremel, doi:10.14778/1920841.1920886,
/// section 4).
struct ParquetRows {
    private let fields: [ParquetField]
    private var columns: [ParquetColumn]
    /// How many rows are left.
    private var rest: Int
    /// The row under way, and the most bytes that it may have.
    private var line: [UInt8] = []
    private var most = 0

    init(_ count: Int, of fields: [ParquetField], from columns: [ParquetColumn]) {
        (rest, self.fields, self.columns) = (count, fields, columns)
    }

    /// The next row; nil behind the last.
    mutating func next(atMost most: Int) throws(TableFault) -> [UInt8]? {
        if rest == 0 {
            for column in columns where column.definition >= 0 { throw TableFault(.damaged, column: column.leaf) }
            return nil
        }
        rest -= 1
        self.most = most
        line.removeAll(keepingCapacity: true)
        try write(fields, at: 0)
        try checkSize()
        // A copy takes no more than it needs.
        var row: [UInt8] = []
        row.reserveCapacity(line.count)
        row += line
        return row
    }

    private func checkSize() throws(TableFault) {
        if line.count > most { throw Self.tooLong }
    }

    private static let tooLong = TableFault(reason: "is a Parquet file whose rows have more bytes than are taken", isRowTooLong: true)

    /// Writes an object, whose entries go on with the list that `repetition` says.
    private mutating func write(_ fields: [ParquetField], at repetition: Int) throws(TableFault) {
        line.append(UInt8(ascii: "{"))
        for field in fields {
            if line.last != UInt8(ascii: "{") { line.append(UInt8(ascii: ",")) }
            line += field.label
            try write(field, at: repetition)
        }
        line.append(UInt8(ascii: "}"))
    }

    private mutating func write(_ field: ParquetField, at repetition: Int) throws(TableFault) {
        try checkSize()
        // All columns of a field agree on what is above its values.
        let first = field.columns.lowerBound
        guard columns[first].repetition == repetition, columns[first].definition >= field.parent else {
            throw TableFault(.damaged, column: columns[first].leaf)
        }
        guard columns[first].definition >= field.level else {
            line += "null".utf8
            return try pass(field.columns, at: repetition)
        }
        switch field.content {
        case .value:
            let fits: Bool
            do { fits = try columns[first].write(to: &line, atMost: most) } catch { throw TableFault(error, column: columns[first].leaf) }
            if !fits { throw Self.tooLong }
        case .object(let fields): try write(fields, at: repetition)
        case .list(let item, let entry):
            line.append(UInt8(ascii: "["))
            if columns[first].definition < entry.definition {
                try pass(field.columns, at: repetition)
            } else {
                try write(item, at: repetition)
                while columns[first].repetition == entry.repetition {
                    line.append(UInt8(ascii: ","))
                    try write(item, at: entry.repetition)
                }
            }
            line.append(UInt8(ascii: "]"))
        case .map(let key, let value, let entry):
            if columns[first].definition < entry.definition {
                line += "{}".utf8
                try pass(field.columns, at: repetition)
            } else {
                try write(key, value, at: repetition, entry)
            }
        }
    }

    /// Writes a map as an object; of values with the same key the last one counts, as the format has it.
    private mutating func write(
        _ key: ParquetField, _ value: ParquetField, at repetition: Int, _ entry: ParquetLevel
    ) throws(TableFault) {
        // By text and not by bytes: JSON's readers compare names so.
        var (places, members) = ([String: Int](), [[UInt8]]())
        var repetition = repetition
        repeat {
            var name = try written(key, at: repetition)
            if name.first != UInt8(ascii: "\"") {
                // Numbers, times and the like become names by their text.
                var quoted: [UInt8] = []
                quoted.appendText(name[...])
                name = quoted
            }
            let member = name + [UInt8(ascii: ":")] + (try written(value, at: repetition))
            let text = String(decoding: name, as: UTF8.self)
            if let place = places[text] {
                members[place] = member
            } else {
                places[text] = members.count
                members.append(member)
            }
            repetition = entry.repetition
        } while columns[key.columns.lowerBound].repetition == repetition
        line.append(UInt8(ascii: "{"))
        line += members.joined(separator: [UInt8(ascii: ",")])
        line.append(UInt8(ascii: "}"))
    }

    /// What a field writes, taken from the end of the line.
    private mutating func written(_ field: ParquetField, at repetition: Int) throws(TableFault) -> [UInt8] {
        let start = line.count
        try write(field, at: repetition)
        defer { line.removeSubrange(start...) }
        return Array(line[start...])
    }

    /// Passes over what is missing or empty, for which each column has one entry.
    private mutating func pass(_ missing: Range<Int>, at repetition: Int) throws(TableFault) {
        let definition = columns[missing.lowerBound].definition
        for place in missing {
            let leaf = columns[place].leaf
            guard columns[place].repetition == repetition, columns[place].definition == definition else {
                throw TableFault(.damaged, column: leaf)
            }
            do { try columns[place].advance() } catch { throw TableFault(error, column: leaf) }
        }
    }
}

extension TableFault {
    /// Why a Parquet file cannot be read, and by which column that shows.
    init(_ fault: ReadingFault, column: ParquetLeaf? = nil) {
        let what =
            switch fault {
            case .damaged: "is damaged"
            case .tooLarge: "holds far more than rows may have"
            case .foreign(let what): what
            }
        reason = "is a Parquet file " + (column.map { "whose column '\($0.path.shown)' " } ?? "that ") + what
        isTooLarge = fault == .tooLarge
    }

    /// The limit that a Parquet file exceeds, if its rows may have so many bytes; nil if the fault is another.
    func limitOfParquet(bytes: Int) -> TaskFileFault? {
        statedRows.map { .tooManyStoredRows($0, limit: ParquetTable.mostRows) }
            ?? (isTooLarge ? .unpacksTooLarge(.parquet, limit: bytes) : nil)
    }
}

/// Tables in Parquet, in which the field's data sets are shared (apache/parquet-format).
///
/// Rows are put together as they are asked for, so that no more of a file is unpacked at once than a page of each column.
enum ParquetTable {
    fileprivate static let mark = Array("PAR1".utf8)
    fileprivate static let markOfEncrypted = Array("PARE".utf8)

    /// The most rows of a file, so that short ones cannot fill memory.
    static let mostRows = 1 << 22

    /// Whether a file begins as Parquet does; no JSON begins so.
    static func isOne(_ bytes: [UInt8]) -> Bool { bytes.starts(with: mark) || bytes.starts(with: markOfEncrypted) }

    /// The rows as JSON objects in UTF-8, each on one line, with every number as exact as the file has it.
    ///
    /// - Parameter most: The most bytes that all rows together may have.
    static func rows(of bytes: [UInt8], atMost most: Int) throws(TableFault) -> [[UInt8]] {
        var rows: [[UInt8]] = []
        try read(bytes, fileSize: bytes.count, atMost: most, longestRow: .max) {
            rows.append($0)
            return true
        }
        return rows
    }

    /// Passes the rows to `take` until that returns false; a file whose footer states too much is refused first.
    ///
    /// - Parameter fileSize: The size of the file, of which `bytes` may be the start and the footer.
    static func read(_ bytes: [UInt8], fileSize: Int, atMost most: Int, longestRow: Int, take: ([UInt8]) -> Bool) throws(TableFault) {
        // Enough for whatever rows of so many bytes can stand for, and for bytes that no row shows, as those of pictures.
        let allowance = 4 * min(max(most, 0), 1 << 40) + 2 * fileSize + 1 << 20
        var (groups, rest) = (try ParquetGroups(bytes, allowance: ReadingAllowance(allowance)), most)
        let stated = try groups.totals()
        if stated.rows > mostRows { throw TableFault(reason: "is a Parquet file of more than \(mostRows) rows", statedRows: stated.rows) }
        if stated.bytes > allowance { throw TableFault(.tooLarge) }
        while var group = try groups.next() {
            do {
                while let row = try group.next(atMost: min(rest, longestRow)) {
                    rest -= row.count
                    guard take(row) else { return }
                }
            } catch {
                throw error.isRowTooLong && rest < longestRow ? TableFault(reason: error.reason, isTooLarge: true) : error
            }
        }
    }
}

/// The groups of rows of a file, which its end describes.
private struct ParquetGroups {
    private let file: ByteReader
    private let allowance: ReadingAllowance
    private let schema: ParquetSchema
    /// Stands at the description of the next group.
    private var reader: ThriftReader
    /// How many groups are left.
    private var rest: Int

    init(_ bytes: [UInt8], allowance: ReadingAllowance) throws(TableFault) {
        (file, self.allowance) = (ByteReader(bytes), allowance)
        switch bytes.suffix(4) {
        case ParquetTable.mark[...]: break
        case ParquetTable.markOfEncrypted[...]: throw TableFault(reason: "is an encrypted Parquet file")
        default: throw TableFault(reason: "is a Parquet file whose end is missing")
        }
        do throws(ReadingFault) {
            var (end, file) = (file, file)
            // Behind the description stand its length and the mark.
            _ = try end.take(end.rest - 8)
            let size = Int(try end.number(ofBytes: 4))
            _ = try file.take(file.rest - 8 - size)
            var reader = ThriftReader(try file.part(size))
            var (groups, count, elements) = (reader, 0, [ParquetElement]())
            try reader.fields { id, kind, reader throws(ReadingFault) in
                switch id {
                case 2:
                    let fields = try reader.records(kind)
                    guard fields <= ParquetSchema.mostElements else { throw .foreign("has more than \(ParquetSchema.mostElements) fields") }
                    while elements.count < fields { elements.append(try ParquetElement(&reader)) }
                case 4:
                    groups = reader
                    count = try groups.records(kind)
                    try reader.skip(kind)
                default: try reader.skip(kind)
                }
            }
            (self.reader, rest, schema) = (groups, count, try ParquetSchema(elements))
        } catch {
            throw TableFault(error)
        }
    }

    /// The number of rows and of uncompressed bytes that the remaining groups state.
    func totals() throws(TableFault) -> (rows: Int, bytes: Int) {
        var (reader, rows, bytes) = (reader, 0, 0)
        do throws(ReadingFault) {
            for _ in 0..<rest {
                try reader.fields { id, kind, reader throws(ReadingFault) in
                    guard id == 2 || id == 3 else { return try reader.skip(kind) }
                    // Clamped so that no sum overflows.
                    let number = min(max(try reader.integer(kind), 0), 1 << 60)
                    if id == 2 { bytes = min(bytes + number, 1 << 60) } else { rows = min(rows + number, 1 << 60) }
                }
            }
        } catch {
            throw TableFault(error)
        }
        return (rows, bytes)
    }

    /// The next group; nil behind the last.
    mutating func next() throws(TableFault) -> ParquetRows? {
        if rest == 0 { return nil }
        rest -= 1
        var (count, parts) = (0, [ParquetPart]())
        do throws(ReadingFault) {
            try reader.fields { id, kind, reader throws(ReadingFault) in
                switch id {
                case 1:
                    guard try reader.records(kind) == schema.columns.count else { throw .damaged }
                    while parts.count < schema.columns.count { parts.append(try ParquetPart(&reader)) }
                case 3: count = try reader.integer(kind)
                default: try reader.skip(kind)
                }
            }
            guard count >= 0, parts.count == schema.columns.count else { throw .damaged }
        } catch {
            throw TableFault(error)
        }
        var columns: [ParquetColumn] = []
        for (leaf, part) in zip(schema.columns, parts) {
            do throws(ReadingFault) {
                columns.append(try ParquetColumn(leaf, part, in: file, allowance: allowance))
            } catch {
                throw TableFault(error, column: leaf)
            }
        }
        return ParquetRows(count, of: schema.fields, from: columns)
    }
}

/// How values of tables are written as JSON.
extension [UInt8] {
    /// Adds a value; null for numbers that JSON does not have, and for bytes that are no text.
    ///
    /// Numbers with a fraction have the fewest digits that give them back in the precision of their column.
    mutating func appendJSON(_ value: ParquetValue, as meaning: ParquetMeaning) throws(ReadingFault) {
        switch value {
        case .boolean(let isTrue): self += (isTrue ? "true" : "false").utf8
        case .float(let number): self += (number.isFinite ? "\(number)" : "null").utf8
        case .double(let number): self += (number.isFinite ? "\(number)" : "null").utf8
        case .integer(let number): self += Self.json(of: number, as: meaning).utf8
        case .bytes(let bytes): try appendJSON(bytes, as: meaning)
        }
    }

    /// Adds a text in quotes, which has to be UTF-8.
    mutating func appendText(_ text: ArraySlice<UInt8>) {
        append(UInt8(ascii: "\""))
        var start = text.startIndex
        for place in text.indices {
            let byte = text[place]
            guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else { continue }
            append(contentsOf: text[start..<place])
            start = place + 1
            switch byte {
            case 0x08: self += "\\b".utf8
            case 0x09: self += "\\t".utf8
            case 0x0A: self += "\\n".utf8
            case 0x0C: self += "\\f".utf8
            case 0x0D: self += "\\r".utf8
            case 0x20...: self += [UInt8(ascii: "\\"), byte]
            default: self += "\\u00\(padded(String(byte, radix: 16), to: 2))".utf8
            }
        }
        append(contentsOf: text[start...])
        append(UInt8(ascii: "\""))
    }

    private static func json(of number: Int64, as meaning: ParquetMeaning) -> String {
        switch meaning {
        case .unsigned(let bits): "\(UInt64(bitPattern: number) & ~0 >> UInt64(64 - bits))"
        case .decimal(let scale): (number < 0 ? "-" : "") + fraction("\(number.magnitude)", scale: scale)
        case .date: "\"\(date(number))\""
        case .time(let perSecond): "\"\(time(number.divided(by: 86_400 * perSecond).rest, perSecond: perSecond))\""
        case .moment(let perSecond, let isUniversal): "\"\(moment(number, perSecond: perSecond))\(isUniversal ? "+00:00" : "")\""
        default: "\(number)"
        }
    }

    private mutating func appendJSON(_ bytes: ArraySlice<UInt8>, as meaning: ParquetMeaning) throws(ReadingFault) {
        switch (meaning, bytes.count) {
        case (.text, _):
            guard bytes.isText else { throw .foreign("holds text that is not UTF-8") }
            appendText(bytes)
        case (.json, _):
            guard bytes.isText else { throw .foreign("holds text that is not UTF-8") }
            // Line breaks stand between values only, where a space does as well.
            if Self.isJSON(bytes) { self += bytes.map { $0 < 0x20 ? 0x20 : $0 } } else { appendText(bytes) }
        case (.decimal(let scale), 1...32): self += Self.decimal(bytes, scale: scale).utf8
        case (.decimal, _): throw .foreign("holds decimals of more than 76 digits")
        case (.julianMoment, 12):
            let (day, rest) = Int64(bitPattern: bytes.number(0..<8)).divided(by: 86_400_000_000_000)
            let date = Self.date(Int64(bytes.number(8..<12)) - 2_440_588 + day)
            self += "\"\(date)T\(Self.time(rest, perSecond: 1_000_000_000))\"".utf8
        case (.interval, 12):
            let (months, days, milliseconds) = (bytes.number(0..<4), bytes.number(4..<8), bytes.number(8..<12))
            self += "\"P\(months)M\(days)DT\(fraction("\(milliseconds)", scale: 3))S\"".utf8
        case (.float16, 2): try appendJSON(.double(Self.double(half: Int(bytes.number(0..<2)))), as: .plain)
        case (.uuid, 16):
            let digits = bytes.map { padded(String($0, radix: 16), to: 2) }
            self += "\"\([0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { digits[$0].joined() }.joined(separator: "-"))\"".utf8
        default:
            if bytes.isText { appendText(bytes) } else { self += "null".utf8 }
        }
    }

    private static func isJSON(_ bytes: ArraySlice<UInt8>) -> Bool {
        do {
            _ = try JSONNode.read(String(decoding: bytes, as: UTF8.self), keepsNumbers: true)
            return true
        } catch {
            return false
        }
    }

    /// A number of five bits for its power of two, and ten behind the point.
    private static func double(half bits: Int) -> Double {
        let (sign, power, digits) = (bits >> 15 == 0 ? FloatingPointSign.plus : .minus, bits >> 10 & 31, bits & 1023)
        if power == 31 { return digits == 0 ? .infinity : .nan }
        return Double(sign: sign, exponent: Swift.max(power, 1) - 25, significand: Double(power == 0 ? digits : digits + 1024))
    }

    /// A whole number in bytes, the highest first, by which the lowest has so many digits behind the point.
    private static func decimal(_ bytes: ArraySlice<UInt8>, scale: Int) -> String {
        let isNegative = bytes[bytes.startIndex] >= 0x80
        // In parts of nine digits, the lowest first. What is negative stands there as one less than its opposite, inverted.
        var parts: [UInt64] = [0]
        func add(_ byte: UInt8, times factor: UInt64) {
            var carry = UInt64(byte)
            for place in parts.indices {
                (carry, parts[place]) = (parts[place] * factor + carry).quotientAndRemainder(dividingBy: 1_000_000_000)
            }
            if carry > 0 { parts.append(carry) }
        }
        for byte in bytes { add(isNegative ? ~byte : byte, times: 256) }
        if isNegative { add(1, times: 1) }
        let digits = "\(parts.removeLast())" + parts.reversed().map { padded("\($0)", to: 9) }.joined()
        return (isNegative ? "-" : "") + fraction(digits, scale: scale)
    }

    // MARK: Dates and times, as ISO 8601 has them

    private static func moment(_ number: Int64, perSecond: Int64) -> String {
        let (day, rest) = number.divided(by: 86_400 * perSecond)
        return "\(date(day))T\(time(rest, perSecond: perSecond))"
    }

    /// A day counted from the first of 1970.
    private static func date(_ day: Int64) -> String {
        // By the algorithm `civil_from_days` of Howard Hinnant's "chrono-Compatible Low-Level Date Algorithms": years begin in March,
        // so that leap days end them, and 400 of them always have as many days. Days beyond all calendars may come out wrong.
        let (era, day) = (day &+ 719_468).divided(by: 146_097)
        let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365
        let dayOfYear = day - (365 * year + year / 4 - year / 100)
        let month = (5 * dayOfYear + 2) / 153
        let (dayOfMonth, isNextYear) = (dayOfYear - (153 * month + 2) / 5 + 1, month >= 10)
        let civilYear = era * 400 + year + (isNextYear ? 1 : 0)
        let sign = civilYear < 0 ? "-" : civilYear > 9_999 ? "+" : ""
        let monthText = padded("\(isNextYear ? month - 9 : month + 3)", to: 2)
        return "\(sign)\(padded("\(civilYear.magnitude)", to: 4))-\(monthText)-\(padded("\(dayOfMonth)", to: 2))"
    }

    /// A time of a day; the fraction of a second has no digits, six or nine.
    private static func time(_ time: Int64, perSecond: Int64) -> String {
        let (second, rest) = time.divided(by: perSecond)
        let text = [second / 3_600, second / 60 % 60, second % 60].map { padded("\($0)", to: 2) }.joined(separator: ":")
        let nanoseconds = rest * (1_000_000_000 / perSecond)
        if nanoseconds == 0 { return text }
        return text + "." + (nanoseconds % 1_000 == 0 ? padded("\(nanoseconds / 1_000)", to: 6) : padded("\(nanoseconds)", to: 9))
    }
}

extension ArraySlice<UInt8> {
    /// Whether the bytes are UTF-8.
    fileprivate var isText: Bool { allSatisfy { $0 < 0x80 } || String(validating: self, as: UTF8.self) != nil }

    /// The number that some of the bytes are, the lowest first, by their places in the slice.
    fileprivate func number(_ places: Range<Int>) -> UInt64 {
        places.reversed().reduce(0) { $0 << 8 | UInt64(self[startIndex + $1]) }
    }
}

extension Int64 {
    /// How often a positive number fits, rounded down, and what is left, which is never negative.
    fileprivate func divided(by divisor: Int64) -> (count: Int64, rest: Int64) {
        let (count, rest) = quotientAndRemainder(dividingBy: divisor)
        return rest < 0 ? (count - 1, rest + divisor) : (count, rest)
    }
}

/// Digits with zeros before them, so that there are at least so many.
private func padded(_ digits: String, to width: Int) -> String {
    String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
}

/// Digits with a point before the last `scale` ones.
private func fraction(_ digits: String, scale: Int) -> String {
    if scale == 0 { return digits }
    let digits = padded(digits, to: scale + 1)
    return "\(digits.dropLast(scale)).\(digits.suffix(scale))"
}
