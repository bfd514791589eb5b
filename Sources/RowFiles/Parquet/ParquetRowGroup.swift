import Texts

/// The rows of one row group, assembled from its columns as JSON.
///
/// The repetition and definition levels of the entries determine the bounds of lists and the missing fields (Dremel,
/// doi:10.14778/1920841.1920886, section 4).
struct ParquetRowGroup {
    private let fields: [ParquetField]
    private var columns: [ParquetColumn]
    /// How many rows are left.
    private var rest: Int
    /// The current row, and its maximum size in bytes.
    private var line: [UInt8] = []
    private var most = 0

    init(_ count: Int, of fields: [ParquetField], from columns: [ParquetColumn]) {
        (rest, self.fields, self.columns) = (count, fields, columns)
    }

    /// The next row; nil after the last.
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

    private static let tooLong = TableFault(reason: "is a Parquet file whose rows exceed the size limit", isRowTooLong: true)

    /// Writes an object whose first entries have this repetition level.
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
        // All columns of a field agree on the levels above the field.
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

    /// Returns the JSON of a field without leaving it in the row.
    private mutating func written(_ field: ParquetField, at repetition: Int) throws(TableFault) -> [UInt8] {
        let start = line.count
        try write(field, at: repetition)
        defer { line.removeSubrange(start...) }
        return Array(line[start...])
    }

    /// Skips a missing or empty field, for which each column has one entry.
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
    /// The fault of a Parquet file, with the column in which it was found.
    init(_ fault: ReadingFault, column: ParquetLeaf? = nil) {
        let clause =
            switch fault {
            case .damaged: "is damaged"
            case .tooLarge: "decompresses to far more than the size limit of rows"
            case .unsupported(let clause): clause
            case .missingLibrary(let reason): "is compressed, but \(reason)"
            }
        reason = "is a Parquet file " + (column.map { "whose column '\($0.path.shown)' " } ?? "that ") + clause
        isTooLarge = fault == .tooLarge
        if case .missingLibrary = fault { needsLibrary = true }
    }

    /// The limit that a Parquet file exceeds, if its rows may have so many bytes; nil if the fault is another.
    func limitOfParquet(bytes: Int) -> TaskFileFault? {
        statedRows.map { .tooManyStoredRows($0, limit: ParquetTable.mostRows) }
            ?? (isTooLarge ? .unpacksTooLarge(.parquet, limit: bytes) : nil)
    }
}
