package import Autodidact
import Texts

/// A verifier of sets of labels, in any order; a wrong set earns its F1.
///
/// A set is a JSON list, an object with a flag for each label, a multi-hot vector, or names between separators. Names are compared as by
/// `label`. A vector must be as long as the row's.
package struct LabelSetVerifier: ReferenceVerifier {
    package static let card = RowVerifierCard(
        names: ["label-set"], summary: "label-set (the response names the row's labels, in any order)",
        check: "tries each row's answer as a response")

    package let version = "label-set/2"
    package let isGraded: Bool? = true

    package init() {}

    package func verdict(onAnswer answer: String, reference: String) -> Verdict {
        let width: Int? = MultiHotVector(JSONNode.string(reference))?.flags.count
        guard let expected = Self.keys(in: reference, amongVectors: width != nil) else {
            return .unscorable(reason: "the reference is not a set of labels")
        }
        guard let stated = Self.keys(in: answer, amongVectors: width != nil) else { return .wrong("the response is not a set of labels") }
        let counts = MatchCounts(stated, expected: expected)
        if let width, MultiHotVector(Self.value(in: answer))?.flags.count != width {
            return partly(counts.f1 / 2, "the response does not have one flag for each label")
        }
        return counts.isExact ? .correct : partly(counts.f1, "the response lacks a label or has a wrong one")
    }

    /// The row's labels: their sorted keys or their vector as the reference, and their spelling as the solution.
    package func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.requiredAnswer()
        if let width = row.reading.vectorWidth {
            guard let vector = MultiHotVector(stated.value), vector.flags.count == width else {
                throw .wrongType(field: stated.field, found: stated.value.name, expected: "\(width) values of 0 or 1, as in the other rows")
            }
            return (row.prompt, vector.canonical, stated.value.anything.withoutOuterSpace)
        }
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
        return MultiHotVector(Self.value(in: said.answer))?.canonical ?? JSONLine.list(keys.map(\.jsonLiteral))
    }

    /// The signs between labels; a cell is split at the first of these that it has.
    static let separators: [Character] = ["|", ";", "；", "\n", ",", "，", "、"]

    /// The sorted keys of the labels in a text; nil if it holds JSON of another kind.
    ///
    /// - Parameter amongVectors: Whether the job's answers are vectors. More than two flags always are one, since ids would not repeat.
    static func keys(in text: String, amongVectors: Bool = false) -> [String]? {
        let value = Self.value(in: text)
        if let vector = MultiHotVector(value), amongVectors || vector.flags.count > 2 { return vector.labels.sorted() }
        var labels: [String] = []
        switch value {
        case .array(let elements):
            for element in elements {
                switch element {
                case .string, .number, .bool: labels.append(element.anything)
                case .null, .array, .object: return nil
                }
            }
        case .object(let members):
            for (name, member) in members where !member.isNothing {
                guard let isSet = Flag(member)?.isSet else { return nil }
                if isSet { labels.append(name) }
            }
        case .string, .number, .bool, .null:
            let sign: Character = separators.first { value.anything.contains($0) } ?? ","
            labels = text.split(separator: sign).map { String($0) }
        }
        return Set(labels.map(LabelVerifier.key)).filter { !$0.isEmpty }.sorted()
    }

    /// The sorted keys of the labels in a row's response.
    static func keys(of row: Job.Row) -> [String] {
        let isVector = MultiHotVector(JSONNode.string(row.reference ?? "")) != nil
        return keys(in: row.response ?? "", amongVectors: isVector) ?? []
    }

    /// The list or object in a text, or else the text.
    private static func value(in text: String) -> JSONNode {
        let spelled = JSONNode.string(text.withoutOuterSpace).spelled
        // Without quotes or a code block, brackets are part of a name.
        guard case .string = spelled, text.contains(where: { $0 == "\"" || $0 == "`" }) else { return spelled }
        return JSONValueVerifier.value(in: text) ?? spelled
    }
}
