import Autodidact
import Foundation
package import RowFiles
import Texts

/// A user's table, in the order of its file and with all repetitions; each error names the row and the column.
///
/// It reads the formats and encodings of task files. A list in a cell becomes the columns `NAME.0`, `NAME.1` and so on, which `NAME`
/// selects together. Cells are checked only if their column is used.
public struct NumberTable: Sendable {
    /// The file as messages name it.
    public let name: String
    /// The names of the columns, in order.
    public let columns: [String]
    /// The rows as they were read; empty for a table from memory.
    package private(set) var source: [StreamedRow] = []
    /// The names of the file's columns, with lists unexpanded.
    package private(set) var header: [String] = []
    /// The separator of delimited text; nil for other formats.
    package private(set) var separator: Character?
    /// [rows][columns], without outer white space; empty for a gap.
    private var cells: [[String]]
    private var unit = RowUnit.row
    /// Whether a model takes its scales from it, so that `numbers` also refuses outliers.
    var isForTraining = false
    private var style = NumberStyle()
    /// Whether the file's commas can only be decimal, as in `12,5`, and none of its points must be.
    package private(set) var hasDecimalCommas = false

    /// The greatest magnitude of a number; its square must fit into a `Float`.
    public static let limit = 1e15
    /// The spellings of a missing value, in lower case.
    private static let gaps: Set<String> = ["", "na", "n/a", "#n/a", "nan", "null", "none", "?", "-"]

    /// A table of cells that are in memory; an empty cell is a gap.
    public init(name: String, columns: [String], cells: [[String]]) {
        precondition(cells.allSatisfy { $0.count == columns.count }, "each row needs \(columns.count) cells")
        (self.name, self.columns, self.cells) = (name, columns, cells)
    }

    /// A table of numbers that are in memory.
    public init(name: String, columns: [String], numbers: [[Float]]) {
        self.init(name: name, columns: columns, cells: numbers.map { $0.map { "\($0)" } })
    }

    /// Reads a file.
    ///
    /// - Throws: `NumberError` or `TaskFileError` if it is missing, empty, damaged or without a header.
    public init(path: String) throws {
        guard FileManager.default.isReadableFile(atPath: path), !FileManager.default.fileExists(atPath: path + "/") else {
            throw NumberError("'\(path.shown)' is not a readable file; name a table, such as a CSV file")
        }
        let (stream, rows) = try Self.read(path)
        if rows.isEmpty { throw NumberError("\(path) has no rows; add some below its header") }
        let numeric = stream.columns.filter { Double($0.withoutOuterSpace) != nil }
        // A last column of labels does not make a line of decimals a header.
        if stream.isDelimited, numeric.count >= stream.columns.count - (numeric.contains { $0.contains(".") } ? 1 : 0),
            // pandas numbers the columns of an array from 0.
            stream.columns != stream.columns.indices.map({ "\($0)" })
        {
            throw NumberError("\(path): the first line holds numbers; add a line above it with the names of the columns")
        }
        let flat = rows.map { row in row.fields.flatMap { Self.cells(named: $0.name.withoutOuterSpace, json: $0.json) } }
        var known: Set<String> = []
        // A column without a name is the index that pandas writes.
        let columns = flat.joined().map(\.name).filter { !$0.isEmpty && known.insert($0).inserted }
        let cells = flat.map { row in
            let named = Dictionary(row) { first, _ in first }
            return columns.map { named[$0] ?? "" }
        }
        // An empty cell in place of a list is a gap in the list's columns, not a column of its own.
        let kept = columns.indices.filter { place in !known.contains(columns[place] + ".0") || cells.contains { !$0[place].isEmpty } }
        self.init(name: path, columns: kept.map { columns[$0] }, cells: cells.map { row in kept.map { row[$0] } })
        (source, header, separator, unit) = (rows, stream.columns, stream.separator, stream.unit)
        guard stream.isDelimited else { return }
        // A single column has no separator.
        style = NumberStyle(of: self.cells.joined(), between: separator?.asciiValue ?? 0)
        let european = NumberStyle(of: self.cells.joined(), between: UInt8(ascii: ";"))
        hasDecimalCommas = european.hasDecimalCommas && !european.isUnclear
    }

    /// The number of rows.
    public var count: Int { cells.count }

    /// The same table with its first rows only.
    public func prefix(_ count: Int) -> NumberTable {
        var table = self
        (table.cells, table.source) = (Array(cells.prefix(count)), Array(source.prefix(count)))
        return table
    }

    /// The columns that these names select, regardless of letter case.
    ///
    /// - Throws: An error with the closest name if one selects nothing.
    public func columns(named names: [String]) throws(NumberError) -> [String] {
        var selected: [String] = []
        for wanted in names {
            let found = columns(matching: wanted)
            if found.isEmpty {
                let hint =
                    nearestName(to: wanted, among: columns).map { "did you mean '\($0.shown)'?" }
                    ?? "its columns are \(columns.joined(separator: ", ").shown)"
                    + (columns.count == 1 ? "; remove any title above the header" : "")
                throw NumberError("\(name) has no column '\(wanted.shown)'; \(hint)")
            }
            selected += found.filter { !selected.contains($0) }
        }
        return selected
    }

    /// The column of that name, else those numbered after it, such as `x.0`, `x_0` or `x0`; empty if there is none.
    public func columns(matching wanted: String) -> [String] {
        let plain = wanted.withoutOuterSpace.lowercased()
        if let exact = columns.first(where: { $0 == wanted }) ?? columns.first(where: { $0.lowercased() == plain }) { return [exact] }
        return columns.filter { $0.lowercased().hasPrefix(plain) && $0.dropFirst(plain.count).wholeMatch(of: /[._ ]?[0-9]+/) != nil }
    }

    /// The numbers of these columns, [rows][columns]; `true` is 1 and `false` is 0.
    ///
    /// - Parameter range: The allowed values; without one, the table of a `FitInput` also refuses outliers.
    /// - Throws: An error for the first gap, text or value outside the range.
    public func numbers(_ names: [String], in range: ClosedRange<Double>? = nil) throws(NumberError) -> [[Float]] {
        let (places, checksOutliers, range) = (try places(of: names), isForTraining && range == nil, range ?? -Self.limit...Self.limit)
        var rows: [[Double]] = []
        for row in cells.indices {
            var values: [Double] = []
            for place in places {
                let text = try cell(row, place)
                guard let value = number(text) else {
                    throw fault(row: row, column: columns[place], "'\(text.shown)' is not a number; correct it, or leave the column out")
                }
                if let meanings = style.meanings(of: text) {
                    let choice = meanings.joined(separator: " or ")
                    throw fault(
                        row: row, column: columns[place],
                        "\(text) is ambiguous between semicolons; write \(choice), or separate cells by commas")
                }
                guard range.contains(value) else {
                    let allowed = "\(Self.text(range.lowerBound)) to \(Self.text(range.upperBound))"
                    throw fault(row: row, column: columns[place], "\(text.shown) is outside \(allowed); correct it, or leave the row out")
                }
                values.append(value)
            }
            rows.append(values)
        }
        for (index, place) in places.enumerated() where checksOutliers { try checkForTraining(rows.map { $0[index] }, of: columns[place]) }
        return rows.map { $0.map(Float.init) }
    }

    /// A hash of its values, which is the same for all spellings of its numbers.
    package var digest: String {
        ContentHash.hexadecimal(of: cells.joined().map { number($0).map(Self.text) ?? $0 }.joined(separator: "\n"))
    }

    /// The cells of a column as names of classes; numbers that are equal, such as `1` and `1.0`, get one spelling.
    ///
    /// - Parameter allowsGaps: Whether a gap is returned as empty text, instead of being refused.
    public func labels(_ column: String, allowsGaps: Bool = false) throws(NumberError) -> [String] {
        let places = try places(of: [column])
        guard places.count == 1 else { throw NumberError("\(name): '\(column.shown)' selects \(places.count) columns; name one of them") }
        let holdsCodes = isNumeric(columns[places[0]])
        var labels: [String] = []
        for row in cells.indices {
            let text = cells[row][places[0]]
            // Among words, `none` or `-` may be a class; `NA` is the gap of R.
            let isGap = holdsCodes ? Self.gaps.contains(text.lowercased()) : ["", "NaN", "nan", "NA", "N/A", "#N/A"].contains(text)
            if isGap && !allowsGaps { _ = try cell(row, places[0]) }
            labels.append(isGap ? "" : label(text))
        }
        return labels
    }

    /// Whether most cells of a column that are not gaps are numbers.
    public func isNumeric(_ column: String) -> Bool {
        guard let place = columns.firstIndex(of: column) else { return false }
        let filled = cells.map { $0[place] }.filter { !Self.gaps.contains($0.lowercased()) }
        return 2 * filled.count { number($0) != nil } > filled.count
    }

    /// The error for a cell; `row` counts from 0, and `text` states the fault and the remedy.
    public func fault(row: Int, column: String, _ text: String) -> NumberError {
        NumberError("\(unit.place(line(of: row), in: name)): column '\(column.shown)': \(text)")
    }

    /// The line or row number by which the file's reader knows a row.
    package func line(of row: Int) -> Int { source.isEmpty ? row + 1 : source[row].number }

    /// The shortest text of a number, without a point if it is whole.
    public static func text(_ value: Double) -> String {
        abs(value) <= limit ? Int(exactly: value).map { "\($0)" } ?? "\(value)" : "\(value)"
    }

    /// The rows of a file, below any title.
    private static func read(_ path: String) throws -> (stream: RowStream, rows: [StreamedRow]) {
        do {
            var stream = try RowStream(table: path)
            let rows = try stream.next(.max)
            return (stream, rows)
        } catch let error as TaskFileError where error.fault == .noRows {
            throw NumberError("\(path) has no rows; write the names of the columns, and a row of values in each further line")
        }
    }

    private func places(of names: [String]) throws(NumberError) -> [Int] { try columns(named: names).compactMap(columns.firstIndex) }

    private func cell(_ row: Int, _ place: Int) throws(NumberError) -> String {
        let text = cells[row][place]
        guard text.count > 4 || !Self.gaps.contains(text.lowercased()) else {
            let found = text.isEmpty ? "" : " ('\(text)')"
            throw fault(row: row, column: columns[place], "the value is missing\(found); fill it in, or leave the row out")
        }
        return text
    }

    private func label(_ cell: String) -> String {
        if ["True", "TRUE", "False", "FALSE"].contains(cell) { return cell.lowercased() }
        // Codes such as 007 and 1e3 keep their spelling.
        guard cell.contains(".") || cell.contains(",") && (hasDecimalCommas || style.hasDecimalCommas), let value = number(cell),
            value.isFinite
        else { return cell }
        return Self.text(value)
    }

    private func number(_ cell: String) -> Double? {
        // Most text is recognised without the slow patterns below; `inf` is a number out of range.
        if cell.first?.isLetter == true { return ["true": 1, "false": 0, "inf": .infinity, "infinity": .infinity][cell.lowercased()] }
        let text = style.plain(cell.first == "−" ? "-" + cell.dropFirst() : cell, mayList: false)
        // Swift also reads hexadecimal numbers, which are codes in a table.
        if let value = Double(text), !value.isNaN, !text.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "x") }) { return value }
        if text.wholeMatch(of: /[-+]?[1-9][0-9]{0,2}([\s'’][0-9]{3})+([.,][0-9]+)?/) != nil {
            return Double(text.replacing(/[\s'’]/, with: "").replacing(",", with: "."))
        }
        if text.wholeMatch(of: /[-+]?[1-9][0-9]{0,2}(,[0-9]{3})+(\.[0-9]+)?/) != nil {
            return Double(text.replacing(",", with: hasDecimalCommas ? "." : ""))
        }
        if separator != nil || hasDecimalCommas, text.wholeMatch(of: /[-+]?[0-9]+,[0-9]+([eE][-+]?[0-9]+)?/) != nil {
            return Double(text.replacing(",", with: "."))
        }
        return nil
    }

    /// The cells of a field: one, or one for each element of a list, which a spreadsheet holds as text.
    private static func cells(named name: String, json: String) -> [(name: String, text: String)] {
        // Python writes NaN into JSON; as text it is reported as a gap.
        let node = (try? JSONNode.read(json, keepsNumbers: true)) ?? .string(json)
        switch node {
        case .null: return [(name, "")]
        case .bool, .number: return [(name, node.text)]
        case .array, .object:
            // The text keeps the order of an object's members, and the node does not.
            return (JSONNode.parts(of: json) ?? []).enumerated().flatMap { cells(named: "\(name).\($1.name ?? "\($0)")", json: $1.text) }
        case .string(let text):
            // Text that only begins like a list stays text.
            let cell = text.withoutOuterSpace
            if cell.first == "[", (try? JSONNode.read(cell, keepsNumbers: true)) != nil { return cells(named: name, json: cell) }
            // NumPy prints arrays without commas.
            let words = cell.first == "[" && cell.last == "]" ? cell.dropFirst().dropLast().split(whereSeparator: \.isWhitespace) : []
            guard !words.isEmpty, words.allSatisfy({ Double($0) != nil }) else { return [(name, cell)] }
            return words.enumerated().map { ("\(name).\($0)", String($1)) }
        }
    }
}
