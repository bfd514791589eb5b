import Texts

/// The fields of a table's rows as a tree, and its columns, which are the leaves of that tree in the file's order.
struct ParquetSchema {
    private(set) var fields: [ParquetField] = []
    private(set) var columns: [ParquetLeaf] = []
    private let elements: [ParquetSchemaElement]
    private var position = 0

    /// The most fields of a file, those within others counted too.
    static let mostElements = 1 << 17

    /// Builds the tree from the elements of a schema, which are in depth-first order.
    init(_ elements: [ParquetSchemaElement]) throws(ReadingFault) {
        self.elements = elements
        let root = try next()
        fields = try children(of: root, path: "", at: ParquetLevel())
        guard position == elements.count else { throw .damaged }
    }

    private mutating func next() throws(ReadingFault) -> ParquetSchemaElement {
        guard position < elements.count else { throw .damaged }
        defer { position += 1 }
        return elements[position]
    }

    private mutating func children(
        of element: ParquetSchemaElement, path: String, at level: ParquetLevel
    ) throws(ReadingFault) -> [ParquetField] {
        var (fields, names) = ([ParquetField](), Set<String>())
        while fields.count < element.children {
            let child = try next()
            guard names.insert(child.name).inserted else { throw .unsupported("has two fields named '\(child.name.shown)'") }
            fields.append(try field(child, child.repetition, path: path.isEmpty ? child.name : path + "." + child.name, in: level))
        }
        return fields
    }

    /// Builds the field of an element below the level `parent`.
    private mutating func field(
        _ element: ParquetSchemaElement, _ repetition: ParquetSchemaElement.Repetition, path: String, in parent: ParquetLevel
    ) throws(ReadingFault) -> ParquetField {
        var level = parent
        let start = columns.count
        let content: ParquetField.Content
        switch repetition {
        case .required: content = try self.content(of: element, path: path, at: level)
        case .optional:
            level.definition += 1
            content = try self.content(of: element, path: path, at: level)
        case .repeated:
            // Without a list around it, a repeated field is one.
            content = .list(of: try field(element, .required, path: path, in: parent.entry), from: parent.entry)
        }
        return ParquetField(element.name, start..<columns.count, in: parent, at: level, content)
    }

    private mutating func content(
        of element: ParquetSchemaElement, path: String, at level: ParquetLevel
    ) throws(ReadingFault) -> ParquetField.Content {
        if let type = element.type {
            columns.append(ParquetLeaf(path: path, type: type, logicalType: element.logicalType, level: level))
            return .value
        }
        guard element.children > 0, level.depth < 40 else { throw .damaged }
        var inner = level
        inner.depth += 1
        if element.logicalType == .variant { throw .unsupported("has the unsupported type VARIANT in '\(path.shown)'") }
        guard element.children == 1, position < elements.count, elements[position].repetition == .repeated else {
            return .object(try children(of: element, path: path, at: inner))
        }
        let entry = inner.entry
        switch element.logicalType {
        case .list where isItem(elements[position], of: element):
            return .list(of: try field(try next(), .required, path: path, in: entry), from: entry)
        // A map without values is a list of its keys.
        case .list,
            .map where elements[position].children == 1:
            position += 1
            return .list(of: try field(in: entry, path: path), from: entry)
        case .map where elements[position].children == 2:
            position += 1
            return .map(key: try field(in: entry, path: path), value: try field(in: entry, path: path), from: entry)
        default: return .object(try children(of: element, path: path, at: inner))
        }
    }

    /// The next field, which has no name of its own in JSON.
    private mutating func field(in parent: ParquetLevel, path: String) throws(ReadingFault) -> ParquetField {
        let element = try next()
        return try field(element, element.repetition, path: path, in: parent)
    }

    /// Whether the repeated field of a list is the item itself, as older writers have it, and not a group around the item.
    ///
    /// The rules for this are those of `LogicalTypes.md`.
    private func isItem(_ repeated: ParquetSchemaElement, of list: ParquetSchemaElement) -> Bool {
        if repeated.type != nil || repeated.children != 1 { return true }
        let isAroundRepeated = position + 1 < elements.count && elements[position + 1].repetition == .repeated
        return isAroundRepeated || repeated.name == "array" || repeated.name == list.name + "_tuple"
    }
}

/// The maximum definition and repetition levels of a path in the schema.
struct ParquetLevel: Hashable {
    /// The number of optional or repeated fields on the path: the definition level of an entry that is present.
    var definition = 0
    /// The number of repeated fields on the path: the repetition level of an entry that continues the innermost list.
    var repetition = 0
    /// The number of enclosing fields.
    var depth = 0

    /// The level of the items of a list at this level.
    var entry: ParquetLevel { ParquetLevel(definition: definition + 1, repetition: repetition + 1, depth: depth) }
}

/// A field of a table's rows, as JSON will show it.
final class ParquetField {
    /// Its name as JSON, with the colon.
    let label: [UInt8]
    /// The columns of all its leaves.
    let columns: Range<Int>
    /// The definition level from which its parent is present.
    let parent: Int
    /// The definition level from which it is not null.
    let level: Int
    let content: Content

    indirect enum Content {
        case value
        case object([ParquetField])
        /// Items, of which there are some from a level on.
        case list(of: ParquetField, from: ParquetLevel)
        /// Pairs of a key and a value.
        case map(key: ParquetField, value: ParquetField, from: ParquetLevel)
    }

    init(_ name: String, _ columns: Range<Int>, in parent: ParquetLevel, at level: ParquetLevel, _ content: Content) {
        var label: [UInt8] = []
        label.appendText(Array(name.utf8)[...])
        (self.label, self.columns, self.content) = (label + [UInt8(ascii: ":")], columns, content)
        (self.parent, self.level) = (parent.definition, level.definition)
    }
}

/// A leaf of the schema: a column's path, type and levels.
struct ParquetLeaf: Hashable {
    /// Its name and those of the enclosing fields, joined by dots.
    let path: String
    let type: ParquetPhysicalType
    let logicalType: ParquetLogicalType
    /// Its maximum levels.
    let level: ParquetLevel
}
