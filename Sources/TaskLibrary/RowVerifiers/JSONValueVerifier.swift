public import Autodidact
package import Texts

/// A verifier that compares the JSON object or list in a response with the row's answer by value.
///
/// Key order and spacing do not count. Numbers are compared by exact value, strings exactly and lists in order. A null member equals an
/// absent one, because Parquet fills absent fields with null. The value may be in a code block or within a sentence.
public struct JSONValueVerifier: Verifier, RowVerifier {
    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["json"], summary: "json (the response is a JSON object or list with the answer's value)",
        check: "tries each row's answer as a response")

    /// A verifier.
    public init() {}

    /// The verifier named `json`.
    public init(named name: String, with means: VerifierMeans) {}

    /// The version of the rules.
    public var version: String { "json/1" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The verdict; unscorable if the reference is not a JSON object or list.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let expected = Self.canonical(.string(problem.reference)) else {
            return .unscorable(reason: "the reference of problem \(problem.id) is not a JSON object or array")
        }
        guard JudgedResponse(response) != nil else { return JudgedResponse.unfinished }
        guard let value = Self.value(in: response) else { return .wrong("the response does not hold exactly one JSON object or list") }
        // Bytes are compared because Swift's strings are equal across Unicode normalisation forms.
        return value.text.utf8.elementsEqual(expected.text.utf8) ? .correct : .wrong("the response has another value than the answer")
    }

    /// The canonical value of a response; nil if it holds no object or list, or several.
    package static func value(in response: String) -> JSONNode? {
        switch try? JSONSchemaVerifier.value(in: response) {
        case .object(let members)?: normalized(.object(members))
        case .array(let elements)?: normalized(.array(elements))
        default: nil
        }
    }

    /// The row's answer as canonical compact JSON: an object or a list, or text that holds one as JSON or as a Python literal.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let (field, written) = try row.requiredAnswer()
        guard let value = Self.canonical(written) else {
            throw .wrongType(field: field, found: written.name, expected: "a JSON object or list, or the text of one")
        }
        return (row.prompt, value.text, nil)
    }

    /// The answer on one line, in the style `{"a": 1, "b": [2, 3]}`.
    public func solution(to problem: Problem, stated: String?) -> String? { Self.canonical(.string(problem.reference)).map(Self.line) }

    /// Nil: answers are compared.
    public func blank(for problem: Problem) -> String? { nil }

    /// The canonical text of the response's value.
    public func answer(in response: String, to question: Question) -> String? { Self.value(in: response)?.text }

    /// The canonical text of an object, or of text that holds one; nil for other values.
    static func object(_ written: JSONNode) -> String? {
        guard case .object(let members)? = canonical(written) else { return nil }
        return line(.object(members))
    }

    /// Whether a reference is the text of an object.
    static func isObject(_ reference: String) -> Bool { reference.utf8.first == UInt8(ascii: "{") && object(.string(reference)) != nil }

    private static func canonical(_ written: JSONNode) -> JSONNode? {
        var value = written
        if case .string(let text) = written { value = JSONNode.string(text.withoutOuterSpace).spelled }
        switch value {
        case .object, .array: return normalized(value)
        case .null, .bool, .number, .string: return nil
        }
    }

    static func normalized(_ value: JSONNode) -> JSONNode {
        switch value {
        // A number beyond the limits of `ExactNumber` equals only its own spelling.
        case .number(let digits): .number(ExactNumber(digits)?.text ?? digits)
        case .array(let elements): .array(elements.map(normalized))
        case .object(let members): .object(members.filter { $0.value != .null }.mapValues(normalized))
        case .null, .bool, .string: value
        }
    }

    private static func line(_ value: JSONNode) -> String {
        switch value {
        case .array(let elements): return "[" + elements.map(line).joined(separator: ", ") + "]"
        case .object(let members):
            let pairs = members.sorted { $0.key < $1.key }.map { "\($0.key.jsonLiteral): \(line($0.value))" }
            return "{" + pairs.joined(separator: ", ") + "}"
        case .string(let text): return text.jsonLiteral
        case .null, .bool, .number: return value.text
        }
    }
}
