public import Autodidact
import Foundation
import Texts

/// A verifier of class labels: the whole response must be the row's label.
///
/// Case, Unicode normalisation and runs of white space do not count, and `1.0` is `1`. Punctuation counts, so `C++` is not `C`, but a
/// response may add one final full stop and surrounding quotes.
public struct LabelVerifier: Verifier, RowVerifier {
    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["label"], summary: "label (the whole response is the row's label, in any case)",
        check: "tries each row's label as a response")

    private static let fullStops: Set<Character> = [".", "。"]
    private static let quotes: Set<String> = ["\"\"", "''", "``", "“”", "‘’", "„“", "«»", "「」"]

    /// A verifier.
    public init() {}

    /// The verifier named `label`.
    public init(named name: String, with means: VerifierMeans) {}

    /// The version of the rules.
    public var version: String { "label/1" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The verdict; unscorable if the reference is empty.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        let label = Self.key(problem.reference)
        if label.isEmpty { return .unscorable(reason: "the reference of problem \(problem.id) is not a label") }
        guard let said = JudgedResponse(response)?.answer else { return JudgedResponse.unfinished }
        return Self.readings(of: said.withoutOuterSpace).contains { Self.key($0) == label }
            ? .correct : .wrong("the response is not the right label")
    }

    /// The form that equal labels share.
    ///
    /// Only whole numbers lose their zero decimals: `1.10` and `007` may be codes.
    package static func key(_ label: String) -> String {
        var text = label.collapsingSpace.lowercased()
        if !text.utf8.allSatisfy({ $0 < 0x80 }) {
            text = text.replacing("ß", with: "ss").replacing("ς", with: "σ").precomposedStringWithCanonicalMapping
        }
        guard let point = text.utf8.firstIndex(of: UInt8(ascii: ".")) else { return text }
        let (digits, decimals) = (text.utf8[..<point].dropFirst(text.hasPrefix("-") ? 1 : 0), text.utf8[point...].dropFirst())
        let isWhole = !digits.isEmpty && digits.allSatisfy(\.isDecimalDigit) && !decimals.isEmpty
        return isWhole && decimals.allSatisfy { $0 == UInt8(ascii: "0") } ? String(text[..<point]) : text
    }

    /// The row's label: its key as the reference, and its spelling as the solution.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let (field, value) = try row.requiredAnswer()
        switch value {
        case .string, .number, .bool: break
        case .null, .array, .object: throw .wrongType(field: field, found: value.name, expected: "one label: text, a number, true or false")
        }
        let label = value.anything.withoutOuterSpace
        if label.isEmpty { throw .blank(field: field) }
        return (row.prompt, Self.key(label), label)
    }

    /// The label as the row spells it.
    public func solution(to problem: Problem, stated: String?) -> String? { stated ?? problem.reference }

    /// Nil: answers are compared.
    public func blank(for problem: Problem) -> String? { nil }

    /// The key of the response; nil if it is empty or ends within its thoughts.
    public func answer(in response: String, to question: Question) -> String? {
        guard let key = JudgedResponse(response).map({ Self.key($0.answer) }), !key.isEmpty else { return nil }
        return key
    }

    /// The response, also without surrounding quotes and without one full stop inside or outside of them.
    static func readings(of response: String) -> [String] {
        func withoutStop(_ text: String) -> String? { text.last.map(fullStops.contains) == true ? String(text.dropLast()) : nil }
        func withoutQuotes(_ text: String) -> String? {
            guard let first = text.first, let last = text.dropFirst().last, quotes.contains("\(first)\(last)") else { return nil }
            return String(text.dropFirst().dropLast())
        }
        let (bare, unquoted) = (withoutStop(response), withoutQuotes(response))
        return [response, bare, unquoted, bare.flatMap(withoutQuotes), unquoted.flatMap(withoutStop)].compactMap(\.self)
    }
}

extension WrittenRow {
    /// The field of the answer and its value.
    ///
    /// - Throws: `missing` if the row has none.
    func requiredAnswer() throws(TaskFileFault) -> (field: String, value: JSONNode) {
        if let answer = try answer() { return answer }
        throw .missing(field: RowFields.defaultAnswer, option: "--answer-field", known: members.keys.sorted())
    }
}
