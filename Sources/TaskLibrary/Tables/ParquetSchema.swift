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
            guard names.insert(child.name).inserted else { throw .foreign("has two fields of the name '\(child.name.shown)'") }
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
        if element.meaning == .variant { throw .foreign("holds variants in '\(path.shown)'") }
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

/// Reads the records of Thrift's compact protocol, in which Parquet describes itself (apache/thrift, `thrift-compact-protocol.md`).
///
/// Whoever reads a record passes over the fields that it does not know:
///
///     try reader.fields { id, kind, reader in
///         switch id {
///         case 3: rows = try reader.integer(kind)
///         default: try reader.skip(kind)
///         }
///     }
struct ThriftReader {
    private(set) var input: ByteReader

    init(_ input: ByteReader) { self.input = input }

    /// What a value is; the protocol's own numbers.
    enum Kind: UInt8 {
        case yes = 1
        case no, byte, short, integer, long, double, text, list, set, map, record, uuid
    }

    /// Gives each field of a record to `read`: its number, and what comes next, which is to be read or passed over.
    mutating func fields(
        _ kind: Kind = .record, _ read: (_ id: Int, _ kind: Kind, _ reader: inout ThriftReader) throws(ReadingFault) -> Void
    ) throws(ReadingFault) {
        guard kind == .record else { throw .damaged }
        var id = 0
        while true {
            let head = try input.byte()
            if head == 0 { return }
            id = head >> 4 == 0 ? Int(Int16(truncatingIfNeeded: try input.signedNumber())) : id + Int(head >> 4)
            try read(id, try Self.kind(head & 15), &self)
        }
    }

    func flag(_ kind: Kind) throws(ReadingFault) -> Bool {
        guard kind == .yes || kind == .no else { throw .damaged }
        return kind == .yes
    }

    mutating func integer(_ kind: Kind) throws(ReadingFault) -> Int {
        switch kind {
        case .byte: Int(Int8(bitPattern: try input.byte()))
        case .short, .integer, .long: Int(try input.signedNumber())
        default: throw .damaged
        }
    }

    /// A text, in which what is no UTF-8 is replaced.
    mutating func text(_ kind: Kind) throws(ReadingFault) -> String {
        guard kind == .text else { throw .damaged }
        return String(decoding: try input.part(try input.count()).slice, as: UTF8.self)
    }

    /// How many records a list has, of which the first comes next.
    mutating func records(_ kind: Kind) throws(ReadingFault) -> Int {
        guard kind == .list else { throw .damaged }
        let (count, element) = try elements()
        guard count == 0 || element == .record else { throw .damaged }
        return count
    }

    /// Passes over a value that stands in `depth` others.
    mutating func skip(_ kind: Kind, depth: Int = 0) throws(ReadingFault) {
        guard depth < 50 else { throw .damaged }
        switch kind {
        case .yes, .no: break
        case .byte: _ = try input.byte()
        case .short, .integer, .long: _ = try input.groupedNumber()
        case .double: _ = try input.take(8)
        case .uuid: _ = try input.take(16)
        case .text: _ = try input.take(try input.count())
        case .list, .set:
            let (count, element) = try elements()
            for _ in 0..<count { try skip(element, in: depth) }
        case .map:
            let count = try input.count()
            if count == 0 { return }
            let kinds = try input.byte()
            let (key, value) = (try Self.kind(kinds >> 4), try Self.kind(kinds & 15))
            for _ in 0..<count {
                try skip(key, in: depth)
                try skip(value, in: depth)
            }
        case .record:
            try fields { _, kind, reader throws(ReadingFault) in try reader.skip(kind, depth: depth + 1) }
        }
    }

    /// Passes over an element of a list, set or map, where a truth value takes a byte.
    private mutating func skip(_ element: Kind, in depth: Int) throws(ReadingFault) {
        if element == .yes || element == .no { _ = try input.byte() } else { try skip(element, depth: depth + 1) }
    }

    private mutating func elements() throws(ReadingFault) -> (count: Int, kind: Kind) {
        let head = try input.byte()
        let count = head >> 4 == 15 ? try input.count() : Int(head >> 4)
        guard count <= input.rest else { throw .damaged }
        // An empty list need not say of what.
        return (count, count == 0 ? .record : try Self.kind(head & 15))
    }

    private static func kind(_ number: UInt8) throws(ReadingFault) -> Kind {
        guard let kind = Kind(rawValue: number) else { throw .damaged }
        return kind
    }
}

/// Why bytes cannot be read as what they should be.
enum ReadingFault: Error, Hashable {
    /// They contradict themselves, or end too soon.
    case damaged
    /// They hold more than is taken.
    case tooLarge
    /// They are of a form that is not read here: a clause that says which.
    case foreign(String)
}

/// Reads a stretch of bytes from its start on, and never beyond its end.
struct ByteReader {
    let bytes: [UInt8]
    private(set) var position: Int
    let end: Int

    init(_ bytes: [UInt8]) { (self.bytes, position, end) = (bytes, 0, bytes.count) }

    private init(_ bytes: [UInt8], _ range: Range<Int>) { (self.bytes, position, end) = (bytes, range.lowerBound, range.upperBound) }

    /// How many bytes are left.
    var rest: Int { end - position }

    /// The bytes that are left.
    var slice: ArraySlice<UInt8> { bytes[position..<end] }

    /// A reader of the next bytes, which are passed over here.
    mutating func part(_ count: Int) throws(ReadingFault) -> ByteReader { ByteReader(bytes, try take(count)) }

    /// Where the next bytes stand, which are passed over.
    mutating func take(_ count: Int) throws(ReadingFault) -> Range<Int> {
        guard count >= 0, count <= rest else { throw .damaged }
        defer { position += count }
        return position..<position + count
    }

    mutating func byte() throws(ReadingFault) -> UInt8 {
        guard position < end else { throw .damaged }
        defer { position += 1 }
        return bytes[position]
    }

    /// A number of up to eight bytes, the lowest first.
    mutating func number(ofBytes count: Int) throws(ReadingFault) -> UInt64 {
        let range = try take(count)
        var (number, place) = (UInt64(0), range.upperBound)
        while place > range.lowerBound {
            place -= 1
            number = number << 8 | UInt64(bytes[place])
        }
        return number
    }

    /// A number in groups of seven bits, the lowest first; what goes beyond 64 bits is lost.
    mutating func groupedNumber() throws(ReadingFault) -> UInt64 {
        var (number, shift) = (UInt64(0), UInt64(0))
        while shift < 70 {
            let byte = try byte()
            number |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return number }
            shift += 7
        }
        throw .damaged
    }

    /// A grouped number that stands for one with a sign: 0, -1, 1, -2 and so on.
    mutating func signedNumber() throws(ReadingFault) -> Int64 {
        let number = try groupedNumber()
        return Int64(bitPattern: number >> 1) ^ -Int64(bitPattern: number & 1)
    }

    /// A grouped number that says how many bytes follow, or how many things of at least one byte.
    mutating func count() throws(ReadingFault) -> Int {
        guard let count = Int(exactly: try groupedNumber()), count <= rest else { throw .damaged }
        return count
    }

    /// Up to 64 bits, packed from the lowest bit of each byte on; `place` counts bits from the start of all bytes.
    func bits(_ count: Int, at place: Int) throws(ReadingFault) -> UInt64 {
        let (first, last) = (place >> 3, (place + count + 7) >> 3)
        guard last <= end else { throw .damaged }
        var (number, byte, shift) = (UInt64(0), first, -(place & 7))
        while byte < last {
            // Shifts to the left by less than nothing go to the right, and those by 64 and more leave nothing.
            number |= UInt64(bytes[byte]) << shift
            byte += 1
            shift += 8
        }
        return count < 64 ? number & (1 << UInt64(count) - 1) : number
    }
}

/// What a packed stream gives: bytes, of which later ones repeat earlier ones.
struct UnpackedBytes {
    private(set) var bytes: [UInt8] = []
    /// How many there may be.
    let most: Int

    /// The number of bytes so far if they are only counted; nil if they are kept.
    private var counted: Int?
    private var take: ((ArraySlice<UInt8>) -> Bool)?
    /// The number of bytes at the start that `take` has seen.
    private var drained = 0

    init(atMost most: Int, onlyCounts: Bool = false) { (self.most, counted) = (most, onlyCounts ? 0 : nil) }

    /// A window for deflate, which passes its bytes to `take` whenever it is full.
    init(drainingTo take: @escaping (ArraySlice<UInt8>) -> Bool) { (most, self.take) = (1 << 20, take) }

    /// Passes the new bytes on, and keeps the 32 KiB that deflate may repeat.
    ///
    /// - Throws: `tooLarge` if nobody takes them, or no more are wanted.
    mutating func drain() throws(ReadingFault) {
        guard let take, take(bytes[drained...]) else { throw .tooLarge }
        bytes.removeFirst(max(0, bytes.count - 1 << 15))
        drained = bytes.count
    }

    /// Counts bytes; false if they must be kept instead.
    private mutating func counts(_ more: Int) throws(ReadingFault) -> Bool {
        guard let count = counted else { return false }
        guard more <= most - count else { throw .tooLarge }
        counted = count + more
        return true
    }

    mutating func add(_ byte: UInt8) throws(ReadingFault) {
        if try counts(1) { return }
        if bytes.count >= most { try drain() }
        bytes.append(byte)
    }

    mutating func add(_ more: ArraySlice<UInt8>) throws(ReadingFault) {
        if try counts(more.count) { return }
        if more.count > most - bytes.count { try drain() }
        bytes.append(contentsOf: more)
    }

    /// Says again what stands `distance` bytes before the end, and what is said thereby where `count` is more than that.
    mutating func addAgain(_ count: Int, from distance: Int) throws(ReadingFault) {
        if try counts(count) { return }
        guard distance > 0, distance <= bytes.count else { throw .damaged }
        if count > most - bytes.count { try drain() }
        let start = bytes.count - distance
        for place in start..<start + count { bytes.append(bytes[place]) }
    }
}
