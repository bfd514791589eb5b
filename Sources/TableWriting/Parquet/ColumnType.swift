/// The narrowest type that holds all values of a Parquet field without loss; values of different types are held as texts.
indirect enum ColumnType: Hashable {
    /// The type of a field that has only nulls so far.
    case null
    case bool
    /// A 64-bit integer; `fitsDouble` says whether all values could join a column of fractional numbers.
    case integer(fitsDouble: Bool)
    case double
    case text
    case list(of: ColumnType)
    /// The fields of objects, in the order of their first appearance.
    case object([Field])

    struct Field: Hashable {
        let name: String
        var type: ColumnType
    }

    /// Objects with more fields than this probably have data as their keys, and are held as JSON.
    private static let mostFields = 256
    /// Lists and objects that are nested more deeply are held as JSON, since readers limit the depth of a schema.
    private static let mostDepth = 12

    /// The type that holds a further value too, which is nested in `depth` lists or objects.
    func admitting(_ cell: TableCell, depth: Int = 0) -> ColumnType {
        switch (self, cell) {
        case (_, .null), (.bool, .bool): return self
        case (.null, .bool): return .bool
        case (_, .number(let digits)): return admitting(number: digits)
        case (.null, .list) where depth < Self.mostDepth: return ColumnType.list(of: .null).admitting(cell, depth: depth)
        case (.null, .object) where depth < Self.mostDepth: return ColumnType.object([]).admitting(cell, depth: depth)
        case (.list(let element), .list): return .list(of: cell.parts.reduce(element) { $0.admitting($1.cell, depth: depth + 1) })
        case (.object(var fields), .object):
            for case (let name?, let member) in cell.parts {
                let index = fields.firstIndex { $0.name == name } ?? fields.count
                if index == Self.mostFields { return .text }
                if index == fields.count { fields.append(Field(name: name, type: .null)) }
                fields[index].type = fields[index].type.admitting(member, depth: depth + 1)
            }
            return .object(fields)
        default: return .text
        }
    }

    /// The same type with texts in place of objects without fields, which Parquet cannot hold.
    var storable: ColumnType {
        switch self {
        case .list(let element): .list(of: element.storable)
        case .object(let fields): fields.isEmpty ? .text : .object(fields.map { Field(name: $0.name, type: $0.type.storable) })
        case .null, .bool, .integer, .double, .text: self
        }
    }

    private func admitting(number digits: String) -> ColumnType {
        let fitsDouble = TableCell.double(of: digits) != nil
        switch (self, Int64(digits) != nil) {
        case (.null, true): return .integer(fitsDouble: fitsDouble)
        case (.integer(let allFit), true): return .integer(fitsDouble: allFit && fitsDouble)
        case (.null, false), (.integer(fitsDouble: true), false), (.double, _): return fitsDouble ? .double : .text
        default: return .text
        }
    }
}
