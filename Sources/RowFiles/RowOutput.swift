import Texts

/// The format in which rows are written again, each with added cells.
package enum RowOutput: Sendable, Hashable {
    /// One object a line, ending in LF.
    case jsonLines
    /// The same with one member for each of `columns`, in their order, and null for a missing field; it is converted to a table.
    case alignedJSONLines(columns: [String])
    /// RFC 4180, with lines ending in CR LF. Only the fields that `columns` names are written.
    ///
    /// An added cell that a spreadsheet would take as a formula gets a leading apostrophe. With `guardsInput` the row's own cells and
    /// the column names do too.
    case csv(columns: [String], separator: Character, guardsInput: Bool)

    /// A cell after a row's own; a text of nil is null or an empty cell, and JSON lines do not quote a text that is JSON already.
    package typealias AddedCell = (name: String, text: String?, isJSON: Bool)

    /// The line of column names; empty for JSON lines.
    package func header(adding names: [String]) -> String {
        guard case .csv(let columns, let separator, let guardsInput) = self else { return "" }
        return Self.record((columns + names).map { guardsInput ? Self.guarded($0) : $0 }, separator: separator)
    }

    /// A row's line; the names of the added cells must differ from those of its fields.
    package func line(_ row: StreamedRow, adding added: [AddedCell]) -> String {
        switch self {
        case .jsonLines:
            // A table may have several columns without a name, but an object cannot have one name twice.
            let hasSeveralUnnamed = row.fields.count { $0.name.isEmpty } > 1
            let fields = row.fields.enumerated().map { ($1.name.isEmpty && hasSeveralUnnamed ? "column\($0 + 1)" : $1.name, $1.json) }
            return Self.object(fields, adding: added)
        case .alignedJSONLines(let columns):
            return Self.object(Array(zip(columns, Self.values(of: row, in: columns))), adding: added)
        case .csv(let columns, let separator, let guardsInput):
            let cells = Self.values(of: row, in: columns).map(Self.cell(json:))
            let own = guardsInput ? cells.map(Self.guarded) : cells
            return Self.record(own + added.map { Self.guarded($0.text ?? "") }, separator: separator)
        }
    }

    /// A line of CSV in which no cell is a formula.
    package static func guardedRecord(_ cells: [String]) -> String { record(cells.map(guarded), separator: ",") }

    /// A cell without the apostrophe that guards it, if it has one.
    package static func unguarded(_ cell: String) -> String {
        let rest = String(cell.dropFirst())
        return cell.first == "'" && guarded(rest) == cell ? rest : cell
    }

    /// The content of a JSON string, nothing for null, and the JSON text of any other value.
    package static func cell(json: String) -> String {
        if json.utf8.first == UInt8(ascii: "\""), case .string(let text)? = try? JSONNode.read(json) { return text }
        return json == "null" ? "" : json
    }

    /// The cell with a leading apostrophe if a spreadsheet would take it as a formula.
    package static func guarded(_ cell: String) -> String {
        let signs = "=+-@\t\r＝＋－＠".unicodeScalars
        let first = cell.unicodeScalars.first { scalar in
            signs.contains(scalar) || !(scalar.properties.isWhitespace || [.control, .format].contains(scalar.properties.generalCategory))
        }
        guard let first, signs.contains(first) else { return cell }
        return cell.wholeMatch(of: /[ ]*[-+](?:[0-9]+(?:[.,][0-9]+)?|\.[0-9]+)(?:[eE][-+]?[0-9]+)? */) == nil ? "'" + cell : cell
    }

    /// A line of CSV.
    package static func record(_ cells: [String], separator: Character) -> String {
        // All usual separators are quoted, since a spreadsheet that expects another one would begin a new cell there.
        let special = Set("\",;\t\r\n".unicodeScalars).union(separator.unicodeScalars)
        let written = cells.map { cell in
            guard cell.unicodeScalars.contains(where: special.contains) else { return cell }
            let doubled = cell.utf8.flatMap { repeatElement($0, count: $0 == UInt8(ascii: "\"") ? 2 : 1) }
            return "\"" + String(decoding: doubled, as: UTF8.self) + "\""
        }
        return written.joined(separator: String(separator)) + "\r\n"
    }

    /// A number with four decimals; nil if it is absent or not finite.
    package static func fourDecimals(_ value: Double?) -> String? {
        guard let value, let units = Int(exactly: (abs(value) * 10_000).rounded()) else { return nil }
        return (value < 0 && units > 0 ? "-" : "") + "\(units / 10_000)." + String(10_000 + units % 10_000).dropFirst()
    }

    /// The JSON of a row's value in each column; several columns may have one name.
    private static func values(of row: StreamedRow, in columns: [String]) -> [String] {
        var values = Dictionary(grouping: row.fields, by: \.name).mapValues { $0[...] }
        return columns.map { values[$0]?.popFirst()?.json ?? "null" }
    }

    private static func object(_ own: [(String, String)], adding added: [AddedCell]) -> String {
        let fields: [(String, String)] = own + added.map { ($0.name, ($0.isJSON ? $0.text : $0.text?.jsonLiteral) ?? "null") }
        return "{" + fields.map { "\($0.jsonLiteral): \($1)" }.joined(separator: ", ") + "}\n"
    }
}
