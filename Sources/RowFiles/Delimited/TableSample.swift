import Texts

/// The first records of delimited text, whose content shows whether it has a header, and which names would fit its columns.
package struct TableSample {
    let separator: UInt8
    /// At least one, all of the same width.
    let records: [[String]]

    private static let mostRecords = 300
    private static let fewestRecords = 5
    private static let fewestBelowHeader = 30

    /// Samples a text with the separator that gives nearly all records the same number of cells; nil if none does.
    init?(_ text: ArraySlice<UInt8>) {
        // Cells between other separators often contain commas.
        for separator in "\t|;,".utf8 {
            var reader = RecordReader(text)
            guard let first = reader.nextRecord(between: separator)?.cells, first.count > 1 else { continue }
            var all = [first]
            while all.count < Self.mostRecords, let record = reader.nextRecord(between: separator) { all.append(record.cells) }
            let regular = all.filter { $0.count == first.count }
            guard 10 * regular.count >= 9 * all.count else { continue }
            self.separator = separator
            records = regular.map { $0.map(\.withoutOuterSpace) }
            return
        }
        return nil
    }

    /// Samples records that are divided into cells already; there must be at least one.
    package init(records: some Sequence<[String]>) {
        separator = 0
        self.records = Array(records.prefix(Self.mostRecords))
    }

    /// Whether a cell cannot be a name: names are short, and neither numbers nor questions.
    package static func isData(_ cell: String) -> Bool {
        Double(cell) != nil || cell.count > 40 || cell.contains("?") || cell.split(separator: " ").count > 2
    }

    /// Whether a record clearly names the columns below it: it has words above numbers, or a value outside a closed set of labels.
    package static func isHeader(_ first: [String], above rows: some Sequence<[String]>) -> Bool {
        let sample: [[String]] = Array(rows.prefix(mostRecords))
        var differs = false
        for (column, name) in first.enumerated() where !name.isEmpty {
            let cells: [String] = sample.compactMap { $0.dropFirst(column).first }.filter { !$0.isEmpty }
            let counts: [String: Int] = Dictionary(grouping: cells) { $0.lowercased() }.mapValues(\.count)
            guard name.contains(where: \.isLetter), counts[name.lowercased()] == nil else { return false }
            guard cells.count >= fewestBelowHeader else { continue }
            if cells.allSatisfy({ Double($0) != nil }) || counts.values.allSatisfy({ $0 > 2 }) { differs = true }
        }
        return differs
    }

    /// Whether the first record is clearly a row like the others.
    func lacksHeader(columns: ColumnNames) -> Bool {
        let first = records[0]
        let filled = first.filter { !$0.isEmpty }
        // pandas numbers the columns that have no names.
        guard records.count >= Self.fewestRecords, filled.count > 1, filled != filled.indices.map({ "\($0)" }) else { return false }
        let others = records.filter { $0.map { $0.lowercased() } != first.map { $0.lowercased() } }
        let recurring = first.indices.filter { column in !first[column].isEmpty && others.contains { $0[column] == first[column] } }
        let known = first.indices.filter { columns.isRead(first[$0]) }
        // A label may be a word such as `question`.
        if !known.isEmpty { return known.allSatisfy { recurring.contains($0) } && first.contains(where: Self.isData) }
        if filled.allSatisfy(Self.isData) { return true }
        let hasText = filled.contains { Double($0) == nil && Self.isData($0) }
        if hasText && filled.contains(where: { Double($0) != nil }) { return true }
        if !filled.contains(where: Self.isData) && namesOthers(than: recurring, columns: columns) { return false }
        // A column that is filled with its own name, or left empty, marks one label.
        return recurring.contains { column in hasText || Set(others.map { $0[column] }).subtracting([""]).count > 1 }
    }

    /// Whether the first record names another column clearly: by a word such as `text` above texts, or by none of its few values.
    private func namesOthers(than recurring: [Int], columns known: ColumnNames) -> Bool {
        zip(records[0], columns).enumerated().contains { place, column in
            let (name, cells) = (column.0, Array(column.1.dropFirst()))
            if name.isEmpty || recurring.contains(place) { return false }
            if cells.count >= Self.fewestBelowHeader && Set(cells).count == 2 { return true }
            let word = String(name.split(separator: "_").last ?? "")
            return Self.areTexts(cells) && (known.isPrompt(word) || word.hasSuffix("s") && known.isPrompt(String(word.dropLast())))
        }
    }

    /// Names by content: `text`, or `text1` and `text2`; `id`; `label`, `score` or `answer` if one other column is left; else `column3`.
    package var names: [String] {
        let columns = self.columns
        var names = columns.indices.map { "column\($0 + 1)" }
        let id = columns.count > 2 ? columns.firstIndex(where: Self.areIdentifiers) : nil
        let places = columns.indices.filter { $0 != id }
        let longest = places.max { Self.bytes(of: columns[$0]) < Self.bytes(of: columns[$1]) }
        let texts = places.filter { $0 == longest || Self.areTexts(columns[$0]) }
        let rest = places.filter { !texts.contains($0) }
        if let id { names[id] = "id" }
        for (number, place) in texts.enumerated() { names[place] = texts.count == 1 ? "text" : "text\(number + 1)" }
        if rest.count == 1 { names[rest[0]] = Self.name(ofAnswers: columns[rest[0]]) }
        return names
    }

    /// The same with `prompt` and `answer`, which a task file needs.
    var taskNames: [String] {
        var names = self.names
        let answer = names.firstIndex { $0 != "id" && !$0.hasPrefix("text") }
        if let place = names.firstIndex(of: answer == nil && names.contains("text1") ? "text1" : "text") { names[place] = "prompt" }
        if let place = answer ?? names.firstIndex(of: "text2") ?? names.firstIndex(of: "id") { names[place] = "answer" }
        return names
    }

    /// The cells of each column that are not empty.
    private var columns: [[String]] { records[0].indices.map { column in records.map { $0[column] }.filter { !$0.isEmpty } } }

    private static func bytes(of cells: [String]) -> Int { cells.reduce(0) { $0 + $1.utf8.count } }

    private static func areTexts(_ cells: [String]) -> Bool {
        let sentences = cells.count { $0.split(separator: " ").count > 2 || $0.utf8.count > 20 && !$0.allSatisfy(\.isASCII) }
        return 2 * sentences > cells.count && 4 * Set(cells).count > cells.count
    }

    /// Whether all cells differ, and are consecutive numbers or codes of one length.
    private static func areIdentifiers(_ cells: [String]) -> Bool {
        guard cells.count >= fewestRecords, Set(cells).count == cells.count else { return false }
        let numbers = cells.compactMap { Double($0) }
        if numbers.count == cells.count, zip(numbers, numbers.dropFirst()).allSatisfy({ $0 + 1 == $1 }) { return true }
        return cells.allSatisfy { $0.count == cells[0].count && $0.count > 4 && !$0.contains(" ") && !$0.contains(".") }
    }

    /// The name of a column of answers; it does not depend on their number, so a small test file gets the same.
    private static func name(ofAnswers cells: [String]) -> String {
        let numbers = cells.compactMap { Double($0) }
        guard numbers.count == cells.count else { return "label" }
        if numbers.allSatisfy({ $0 == $0.rounded() && abs($0) < 200 }) { return "label" }
        return numbers.allSatisfy { abs($0) <= 10 } ? "score" : "answer"
    }
}
