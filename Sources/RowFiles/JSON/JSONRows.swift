import Texts

/// The rows of JSON text in any layout.
///
/// The supported layouts are a sequence of objects, one a line or not; an array of objects; such an array nested under one or more keys,
/// beside other members; objects under keys of their own; and column-oriented tables as pandas and datasets write them: a list or a
/// numbered object for each column, or `columns` with `data`.
package struct JSONRows {
    /// The rows, each with its offset in the text; nil for a row that was assembled from columns.
    package typealias Rows = [(start: Int?, json: ArraySlice<UInt8>)]

    package private(set) var rows: Rows = []

    /// Cuts a text that begins with a bracket.
    ///
    /// If a line is invalid, each line is taken as a row, so that the fault affects no other.
    ///
    /// - Throws: A fault of the text as a whole, with its place.
    package init(_ text: ArraySlice<UInt8>, names: ColumnNames) throws(RowFileFault) {
        var lists: [String] = []
        do throws(JSONCutter.Gap) {
            let values = try JSONCutter.values(of: text)
            if values.count == 1, values[0].first == UInt8(ascii: "[") {
                rows = try Self.unwrapped(try JSONCutter.elements(of: values[0]))
            } else if values.count == 1, values[0].first == UInt8(ascii: "{") {
                switch try Self.content(of: values[0], names: names) {
                case .row: rows = [(values[0].startIndex, values[0])]
                case .rows(let found): rows = found
                case .lists(let found): lists = found
                }
            } else if values.allSatisfy({ $0.first == UInt8(ascii: "{") }) {
                rows = values.map { ($0.startIndex, $0) }
            } else {
                rows = Self.lines(of: text)
            }
        } catch {
            if Self.isLaidOut(text) { throw RowFileFault(error, in: text) }
            rows = Self.lines(of: text)
        }
        if !lists.isEmpty { throw RowFileFault(.severalLists(names: lists)) }
    }

    /// Whether a text that is not whole was one value over several lines, or an array, and not a value a line.
    private static func isLaidOut(_ text: ArraySlice<UInt8>) -> Bool {
        let start = text.drop(while: \.isSpace)
        return start.first == UInt8(ascii: "[") || start.dropFirst().prefix { $0 != UInt8(ascii: "\n") }.allSatisfy(\.isSpace)
    }

    private static func lines(of text: ArraySlice<UInt8>) -> Rows {
        text.split { $0 == UInt8(ascii: "\n") }.filter { !$0.allSatisfy(\.isSpace) }.map { ($0.startIndex, $0) }
    }

    // MARK: - One object for all rows

    private typealias Members = [(name: String, value: ArraySlice<UInt8>)]

    /// The maximum number of objects around the one that has the rows.
    private static let mostNames = 3

    /// The content of a text that is one object.
    private enum Content {
        /// It is a row itself.
        case row
        case rows(Rows)
        /// Lists of these names, of which any may be meant.
        case lists([String])
    }

    private static func content(of object: ArraySlice<UInt8>, names: ColumnNames, depth: Int = 0) throws(JSONCutter.Gap) -> Content {
        let members = try JSONCutter.members(of: object)
        if members.isEmpty || members.contains(where: { names.isPrompt($0.name) && isPrompt($0.value) }) { return .row }
        if depth == 0, members.contains(where: { isOneCell($0.value, of: $0.name, names: names) }) { return .row }
        if let table = try split(members) { return .rows(table) }
        var lists: [(name: String, rows: [ArraySlice<UInt8>], isLikely: Bool)] = []
        for (name, value) in members where value.first == UInt8(ascii: "[") {
            let rows = try JSONCutter.elements(of: value)
            if let first = rows.first, first.first == UInt8(ascii: "{") { lists.append((name, rows, isRow(first, names: names))) }
        }
        // Any other list of objects is metadata.
        if lists.contains(where: \.isLikely) { lists.removeAll { !$0.isLikely } }
        if depth > 0 { lists.removeAll { !$0.isLikely } }
        if lists.count > 1 { return .lists(lists.map(\.name)) }
        if let list = lists.first { return .rows(try unwrapped(list.rows)) }
        // Such as {"data": {"train": […]}}.
        let objects = members.filter { $0.value.first == UInt8(ascii: "{") }
        if objects.count == 1, depth < mostNames, !names.isPrompt(objects[0].name) {
            switch try content(of: objects[0].value, names: names, depth: depth + 1) {
            case .row: break
            case .rows(let rows): return .rows(rows)
            case .lists(let names): return .lists(names.map { "\(objects[0].name).\($0)" })
            }
        }
        if depth > 0 { return .row }
        var columns: [(name: String, cells: Members)] = []
        for (name, value) in members {
            if value.first == UInt8(ascii: "{") {
                columns.append((name, try JSONCutter.members(of: value)))
            } else if value.first == UInt8(ascii: "[") {
                columns.append((name, try JSONCutter.elements(of: value).enumerated().map { ("\($0.offset)", $0.element) }))
            } else {
                return .row
            }
        }
        if members.allSatisfy({ isRow($0.value, names: names) }) { return .rows(members.map { ($0.value.startIndex, $0.value) }) }
        return joined(columns).map { .rows($0) } ?? .row
    }

    /// Whether a value has the form of a prompt: text, or messages.
    private static func isPrompt(_ value: ArraySlice<UInt8>) -> Bool {
        if value.first == UInt8(ascii: "\"") { return true }
        guard let first = try? JSONCutter.elements(of: value).first, let parts = try? JSONCutter.members(of: first) else { return false }
        return parts.contains { $0.name == "role" || $0.name == "from" }
    }

    /// Whether a list is the tokens of one sentence or the messages of one chat, and not a column or a list of rows.
    private static func isOneCell(_ value: ArraySlice<UInt8>, of name: String, names: ColumnNames) -> Bool {
        guard value.first == UInt8(ascii: "[") else { return false }
        if name == "conversation" { return isPrompt(value) }
        return names.tokenColumns.contains(name.lowercased()) && value.dropFirst().first { !$0.isSpace } == UInt8(ascii: "\"")
    }

    /// Whether an object has a prompt, or a row that has.
    private static func isRow(_ object: ArraySlice<UInt8>, names: ColumnNames) -> Bool {
        let members = (try? JSONCutter.members(of: object)) ?? []
        return members.contains { names.isPrompt($0.name) && isPrompt($0.value) || $0.name == wrapped }
    }

    /// The field in which the hub's viewer puts a row, beside its number.
    private static let wrapped = "row"

    /// The rows of a list, unwrapped if the first is wrapped as the hub's viewer does it.
    private static func unwrapped(_ list: [ArraySlice<UInt8>]) throws(JSONCutter.Gap) -> Rows {
        // An invalid row is reported when it is parsed.
        let names = list.first.flatMap { first in (try? JSONCutter.members(of: first))?.map(\.name) } ?? []
        guard names.contains(wrapped), names.contains("row_idx") else { return list.map { ($0.startIndex, $0) } }
        return try list.map { object throws(JSONCutter.Gap) in
            (object.startIndex, try JSONCutter.members(of: object).first { $0.name == wrapped }?.value ?? object)
        }
    }

    /// Converts pandas' layout of `columns` and `data`; nil if the object has another.
    private static func split(_ members: Members) throws(JSONCutter.Gap) -> Rows? {
        func member(_ name: String) -> ArraySlice<UInt8>? { members.first { $0.name == name }?.value }
        guard let columns = member("columns"), let data = member("data"), columns.first == UInt8(ascii: "["),
            data.first == UInt8(ascii: "[")
        else { return nil }
        let names = try JSONCutter.elements(of: columns), rows = try JSONCutter.elements(of: data)
        guard rows.allSatisfy({ $0.first == UInt8(ascii: "[") }) else { return nil }
        return try rows.map { row throws(JSONCutter.Gap) in (row.startIndex, object(Array(zip(names, try JSONCutter.elements(of: row))))) }
    }

    /// Assembles rows from columns whose cells have the same keys, in the order of the first; nil if the keys differ.
    private static func joined(_ columns: [(name: String, cells: Members)]) -> Rows? {
        guard let keys = columns.first?.cells.map(\.name), !keys.isEmpty, columns.allSatisfy({ $0.cells.map(\.name) == keys }) else {
            return nil
        }
        let names = columns.map { Array(JSONNode.string($0.name).text.utf8)[...] }
        return keys.indices.map { place in (nil, object(Array(zip(names, columns.map { $0.cells[place].value })))) }
    }

    private static func object(_ members: [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)]) -> ArraySlice<UInt8> {
        let texts = members.map { $0.name + [UInt8(ascii: ":")] + $0.value }
        return ([UInt8(ascii: "{")] + texts.joined(separator: [UInt8(ascii: ",")]) + [UInt8(ascii: "}")])[...]
    }
}
