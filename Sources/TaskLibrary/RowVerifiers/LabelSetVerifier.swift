package import Autodidact
import Texts

/// A verifier of sets of labels, in any order; a wrong set earns its F1.
///
/// A set is a JSON list, an object or a list with a flag for each label, or names between separators. Names are compared as by `label`.
package struct LabelSetVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["label-set"], summary: "label-set (the response names the row's labels, in any order)",
        check: "tries each row's answer as a response")

    package let version = "label-set/1"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        guard let expected = Self.keys(in: reference) else { return .unscorable(reason: "the reference is not a set of labels") }
        guard let stated = Self.keys(in: answer) else { return .wrong("the response is not a set of labels") }
        let counts = MatchCounts(stated, expected: expected)
        return counts.isExact ? .correct : partly(counts.f1, "the response lacks a label or has a wrong one")
    }

    /// The row's labels: their sorted keys as the reference, and their spelling as the solution.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        guard stated.value != .null, let keys = Self.keys(in: stated.value.anything) else {
            throw .wrongType(
                field: stated.field, found: stated.value.name,
                expected: "labels in a list or between commas, or an object with 0 or 1 for each label")
        }
        return (row.prompt, JSONLine.list(keys.map(\.jsonLiteral)), stated.value.anything.withoutOuterSpace)
    }

    /// The response's set in the form of a reference.
    package func answer(in response: String, to question: Question) -> String? {
        guard let said = JudgedResponse(response), let keys = Self.keys(in: said.answer) else { return nil }
        return JSONLine.list(keys.map(\.jsonLiteral))
    }

    /// The signs between labels; a cell is split at the first of these that it has.
    static let separators: [Character] = ["|", ";", "；", "\n", ",", "，", "、"]

    /// The sorted keys of the labels in a text; nil if it holds JSON of another kind.
    static func keys(in text: String) -> [String]? {
        var value = JSONNode.string(text.withoutOuterSpace).spelled
        // Without quotes or a code block, brackets are part of a name.
        if case .string = value, text.contains(where: { $0 == "\"" || $0 == "`" }) { value = JSONValueVerifier.value(in: text) ?? value }
        var labels: [String] = []
        switch value {
        case .array(let elements) where isVector(elements):
            labels = elements.indices.filter { flag(elements[$0]) == true }.map { "\($0)" }
        case .array(let elements):
            for element in elements {
                switch element {
                case .string, .number, .bool: labels.append(element.anything)
                case .null, .array, .object: return nil
                }
            }
        case .object(let members):
            for (name, member) in members where !member.isNothing {
                guard let isSet = flag(member) else { return nil }
                if isSet { labels.append(name) }
            }
        case .string, .number, .bool, .null:
            let sign: Character = separators.first { value.anything.contains($0) } ?? ","
            labels = text.split(separator: sign).map { String($0) }
        }
        return Set(labels.map(LabelVerifier.key)).filter { !$0.isEmpty }.sorted()
    }

    /// The truth that a value such as 1, `"0"` or `true` states; nil for other values.
    static func flag(_ value: JSONNode) -> Bool? {
        switch LabelVerifier.key(value.anything) {
        case "1", "true", "yes": return true
        case "0", "false", "no": return false
        default: return nil
        }
    }

    /// Whether a list has 0 or 1 for each label; one of three or more cannot be a set of ids, which would not repeat.
    static func isVector(_ elements: [JSONNode]) -> Bool { elements.count > 2 && elements.allSatisfy { flag(.string($0.text)) != nil } }
}
