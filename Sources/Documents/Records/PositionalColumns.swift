import RowFiles

/// The columns of records that are lists, such as `[text, label]`, which get the names that a table without a header would get.
enum PositionalColumns {
    /// The start of a name that stands for a position.
    private static let mark = "\u{0}position"

    /// The fields of a list; the members of an object in it, such as spaCy's `{"entities": …}`, keep their names.
    static func fields(_ cells: [DocumentValue]) -> [DocumentValue.Member] {
        var record = Record(fields: [])
        for (position, cell) in cells.enumerated() {
            guard cell.isObject else {
                record.fields.append((mark + String(position), cell))
                continue
            }
            for (name, value) in cell.members { record.add(name, value, prefix: "column\(position + 1)") }
        }
        return record.fields
    }

    /// The records with names for their positions: those of the first record if that is a header, and else names by content.
    static func named(in records: [Record]) -> [Record] {
        let positions = records.names.filter { $0.hasPrefix(mark) }
        if positions.isEmpty { return records }
        let header = header(of: records, positions: positions)
        let names = Dictionary(uniqueKeysWithValues: zip(positions, header ?? names(of: positions, in: records.sample)))
        return records.dropFirst(header == nil ? 0 : 1).map { record in
            var named = Record(fields: [], line: record.line, path: record.path)
            for (name, value) in record.fields { named.add(names[name] ?? name, value, prefix: "other") }
            return named
        }
    }

    private static func header(of records: [Record], positions: [String]) -> [String]? {
        func cells(_ record: Record) -> [String] { positions.map { record[$0]?.text ?? "" } }
        let first = cells(records[0])
        let rows = Array(records.dropFirst()).sample.map(cells)
        guard positions.allSatisfy({ records[0][$0]?.isString == true }), !first.contains(where: TableSample.isData) else { return nil }
        let recurs = rows.contains { zip($0, first).contains { $0 == $1 } }
        return first.contains(where: FieldName.isKnown) && !recurs || TableSample.isHeader(first, above: rows) ? first : nil
    }

    private static func names(of positions: [String], in sample: [Record]) -> [String] {
        let lists = positions.filter { sample.values(of: $0).mostSatisfy(\.isList) }
        let scalars = positions.filter { !lists.contains($0) }
        let cells = sample.map { record in scalars.map { record[$0].flatMap { $0.isEmpty ? nil : $0.text } ?? "" } }
        let listNames = scalars.isEmpty ? ["tokens", "tags"] : ["labels"]
        let names = Dictionary(uniqueKeysWithValues: Array(zip(scalars, TableSample(records: cells).names)) + zip(lists, listNames))
        return positions.enumerated().map { names[$1] ?? "list\($0 + 1)" }
    }
}
