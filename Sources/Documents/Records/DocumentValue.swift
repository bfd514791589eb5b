import RowFiles
import Texts

/// A value of a document as unparsed JSON, so that numbers keep their digits and members their order.
///
/// Invalid JSON has no parts here; `JSONDocument.check` reports it before any row is written.
struct DocumentValue: Hashable {
    typealias Member = (name: String, value: DocumentValue)

    /// A slice of the document's text, unless the value was made here.
    let json: ArraySlice<UInt8>

    init(json: ArraySlice<UInt8>) { self.json = json }

    init(_ text: some StringProtocol) { json = ArraySlice(String(text).jsonLiteral.utf8) }

    init(_ number: Int) { json = ArraySlice(String(number).utf8) }

    init(list elements: [DocumentValue]) { json = Self.joined(elements.map(\.json), in: "[]") }

    init(object members: [Member]) {
        json = Self.joined(members.map { DocumentValue($0.name).json + [UInt8(ascii: ":")] + $0.value.json }, in: "{}")
    }

    /// An entity with its offsets in Unicode scalars.
    init(span text: String, label: String, start: Int) {
        self.init(object: [
            ("start", DocumentValue(start)), ("end", DocumentValue(start + text.unicodeScalars.count)), ("label", DocumentValue(label)),
            ("text", DocumentValue(text)),
        ])
    }

    static let null = DocumentValue(json: ArraySlice("null".utf8))

    var isList: Bool { json.first == UInt8(ascii: "[") }
    var isObject: Bool { json.first == UInt8(ascii: "{") }
    var isString: Bool { json.first == UInt8(ascii: "\"") }
    var isScalar: Bool { !isList && !isObject }
    var isTrue: Bool { json.elementsEqual("true".utf8) }

    /// The first byte within the brackets of a list or an object.
    private var firstInnerByte: UInt8? { isScalar ? nil : json.dropFirst().first { !$0.isSpace } }

    /// Whether the value is null, or an empty list or object.
    var isEmpty: Bool { self == .null || firstInnerByte == UInt8(ascii: "]") || firstInnerByte == UInt8(ascii: "}") }
    var isListOfObjects: Bool { isList && firstInnerByte == UInt8(ascii: "{") }
    var isListOfLists: Bool { isList && firstInnerByte == UInt8(ascii: "[") }
    var isListOfStrings: Bool { isList && firstInnerByte == UInt8(ascii: "\"") }

    /// The elements of a list; none for any other value.
    var elements: [DocumentValue] { isList ? ((try? JSONCutter.elements(of: json)) ?? []).map(DocumentValue.init(json:)) : [] }

    /// The members of an object in their order; none for any other value.
    var members: [Member] { isObject ? ((try? JSONCutter.members(of: json)) ?? []).map { ($0.name, DocumentValue(json: $0.value)) } : [] }

    /// The content of a string; any other value as it is written.
    var text: String {
        let written = String(decoding: json, as: UTF8.self)
        guard isString, case .string(let content)? = try? JSONNode.read(written) else { return written }
        return content
    }

    /// Whether the value is a string of several words, or as long in a script without spaces.
    var isSentence: Bool { hasWords(3) }

    /// Whether the value is a list of messages.
    var isChat: Bool {
        isListOfObjects && elements.first?.members.contains { $0.name == "role" || $0.name == "from" && $0.value.isName } == true
    }

    subscript(name: String) -> DocumentValue? { members.first { $0.name == name }?.value }

    /// Whether the value is a string of at least so many words, or as long in a script without spaces.
    func hasWords(_ count: Int) -> Bool {
        isString && Self.hasWords(count, in: text)
    }

    /// The same for a text.
    static func hasWords(_ count: Int, in text: String) -> Bool {
        let start = text.unicodeScalars.prefix(200)
        return start.split(separator: " ").count >= count
            || start.count { (0x0E00..<0x0F00).contains($0.value) || $0.value >= 0x2E80 } >= 2 * count
    }

    /// Whether the value is a string with letters and without digits, unlike most ids and dates.
    var isName: Bool { isString && text.contains(where: \.isLetter) && !text.contains(where: \.isNumber) }

    private static func joined(_ parts: [ArraySlice<UInt8>], in brackets: String) -> ArraySlice<UInt8> {
        var json = Array(brackets.utf8.prefix(1))
        for part in parts {
            if json.count > 1 { json.append(UInt8(ascii: ",")) }
            json += part
        }
        json += brackets.utf8.suffix(1)
        return json[...]
    }
}

extension Collection {
    /// Whether more than half of the elements pass a test.
    func mostSatisfy(_ test: (Element) -> Bool) -> Bool { 2 * count(where: test) > count }
}

extension Array {
    /// The most elements by which a layout is recognised.
    static var sampleSize: Int { 200 }

    /// The elements by which a layout is recognised.
    var sample: [Element] { evenlySpaced(atMost: Self.sampleSize) }
}
