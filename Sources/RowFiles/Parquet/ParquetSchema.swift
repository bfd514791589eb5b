import Texts

/// The fields of a table's rows as a tree, and its columns, which are the leaves of that tree in the file's order.
struct ParquetSchema {
    private(set) var fields: [ParquetField] = []
    private(set) var columns: [ParquetLeaf] = []
    private let elements: [ParquetElement]
    private var position = 0

    /// The most fields of a file, those within others counted too.
    static let mostElements = 1 << 17

    /// The schema that a list of fields spells, each followed by those that stand in it.
    init(_ elements: [ParquetElement]) throws(ReadingFault) {
        self.elements = elements
        let root = try next()
        fields = try children(of: root, path: "", at: ParquetLevel())
        guard position == elements.count else { throw .damaged }
    }

    private mutating func next() throws(ReadingFault) -> ParquetElement {
        guard position < elements.count else { throw .damaged }
        defer { position += 1 }
        return elements[position]
    }

    private mutating func children(
        of element: ParquetElement, path: String, at level: ParquetLevel
    ) throws(ReadingFault) -> [ParquetField] {
        var (fields, names) = ([ParquetField](), Set<String>())
        while fields.count < element.children {
            let child = try next()
            guard names.insert(child.name).inserted else { throw .unsupported("has two fields of the name '\(child.name.shown)'") }
            fields.append(try field(child, child.repetition, path: path.isEmpty ? child.name : path + "." + child.name, in: level))
        }
        return fields
    }

    /// The field of an element that stands where `parent` says, and is there as often as `repetition` says.
    private mutating func field(
        _ element: ParquetElement, _ repetition: ParquetElement.Repetition, path: String, in parent: ParquetLevel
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
        of element: ParquetElement, path: String, at level: ParquetLevel
    ) throws(ReadingFault) -> ParquetField.Content {
        if let type = element.type {
            columns.append(ParquetLeaf(path: path, type: type, meaning: element.meaning, level: level))
            return .value
        }
        guard element.children > 0, level.depth < 40 else { throw .damaged }
        var inner = level
        inner.depth += 1
        if element.meaning == .variant { throw .unsupported("holds variants in '\(path.shown)'") }
        guard element.children == 1, position < elements.count, elements[position].repetition == .repeated else {
            return .object(try children(of: element, path: path, at: inner))
        }
        let entry = inner.entry
        switch element.meaning {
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

    /// Whether what is repeated in a list is its item, as older writers have it, and not a field around that.
    ///
    /// The rules for this are those of `LogicalTypes.md`.
    private func isItem(_ repeated: ParquetElement, of list: ParquetElement) -> Bool {
        if repeated.type != nil || repeated.children != 1 { return true }
        let isAroundRepeated = position + 1 < elements.count && elements[position + 1].repetition == .repeated
        return isAroundRepeated || repeated.name == "array" || repeated.name == list.name + "_tuple"
    }
}

/// How much of a path is optional or repeated.
struct ParquetLevel: Hashable {
    /// How many fields on the path may be missing or empty: an entry that is there says at least this.
    var definition = 0
    /// How many lists are on the path: an entry that goes on with the innermost one says this.
    var repetition = 0
    /// How many fields are around.
    var depth = 0

    /// Within a list that stands here.
    var entry: ParquetLevel { ParquetLevel(definition: definition + 1, repetition: repetition + 1, depth: depth) }
}

/// A field of a table's rows, as JSON will show it.
final class ParquetField {
    /// Its name as JSON, with the colon.
    let label: [UInt8]
    /// The columns of all that is in it.
    let columns: Range<Int>
    /// From which level of definition on what it stands in is there.
    let parent: Int
    /// From which level of definition on it is not null.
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

/// A column: values of one type, and where they stand in a row.
struct ParquetLeaf: Hashable {
    /// Its name and the names of the fields around it, with points between.
    let path: String
    let type: ParquetType
    let meaning: ParquetMeaning
    /// What its deepest entries say.
    let level: ParquetLevel
}
