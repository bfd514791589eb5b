import Autodidact
import Texts

/// The answers of a logged model or a teacher, which are more regular than people's, and whose form programs rely on.
package struct ModelAnswers {
    private let texts: [String]
    /// Each different text with its number of uses and its `value(of:)`.
    private let distinct: [(text: String, count: Int, value: String)]

    package init(_ texts: [String]) {
        self.texts = texts
        distinct = texts.tally.map { ($0.key, $0.value, Self.value(of: $0.key)) }
    }

    /// Whether they are short texts of which nine in ten recur, though the model's few calls have not shown each twice.
    package var areLabels: Bool {
        let counts = texts.map(LabelVerifier.key).tally
        // A single apology does not count.
        let areShort = counts.allSatisfy { $0.value == 1 || $0.key.count <= 120 && $0.key.first != "{" && $0.key.first != "[" }
        let recur = 10 * counts.values.count { $0 == 1 } <= texts.count
        return counts.count > 1 && counts.count <= AnswerSurvey.mostLabels && areShort && recur && !areDates
    }

    /// Whether they are labels within JSON, such as `{"category": "billing"}`: short objects of which nine in ten recur.
    ///
    /// The commonest does not count, since a job that extracts may mostly find nothing.
    package var areObjectLabels: Bool { areObjects && valuesRecur(upTo: 120) }

    /// Whether they are labels within tool calls, by the same rule.
    package var areCallLabels: Bool { mostlyBegin(with: ToolCall.opening) && valuesRecur(upTo: 200) }

    private func valuesRecur(upTo longest: Int) -> Bool {
        let counts = Dictionary(distinct.map { ($0.value, $0.count) }, uniquingKeysWith: +)
        let others = texts.count - (counts.values.max() ?? 0)
        let hasAmounts = counts.count > 50 && 2 * counts.keys.count { $0.contains(/":"?-?\$?\d/) } > counts.count
        return counts.count > 1 && counts.count <= AnswerSurvey.mostLabels && 10 * counts.values.count { $0 == 1 } <= others
            && counts.allSatisfy { $0.value == 1 || $0.key.count <= longest } && !hasAmounts
    }

    /// Whether nine in ten are JSON objects.
    var areObjects: Bool { mostlyBegin(with: "{") }

    /// The commonest spelling of each value, sorted.
    var spellings: [String] {
        Dictionary(grouping: distinct, by: \.value).values
            .compactMap { $0.max { ($0.count, $1.text) < ($1.count, $0.text) }?.text }.sorted()
    }

    /// The text that all spellings of a JSON object share, also within a code fence, or those of tool calls; any other answer as it is.
    package static func value(of answer: String) -> String {
        var text = answer.withoutOuterSpace
        if text.hasSuffix(ToolCall.closing), let calls = ToolCallVerifier.canonicalCalls(in: text) { return calls }
        if text.hasPrefix("```"), text.hasSuffix("```") {
            text = String(text.dropFirst(3).dropLast(3).trimmingPrefix("json")).withoutOuterSpace
        }
        return text.hasPrefix("{") ? (try? JSONNode.read(text, keepsNumbers: true))?.text ?? answer : answer
    }

    private func mostlyBegin(with mark: String) -> Bool {
        10 * distinct.reduce(0) { $0 + ($1.value.hasPrefix(mark) ? $1.count : 0) } > 9 * texts.count
    }

    /// Whether they are many different dates or times, which recur, but come from no fixed set.
    private var areDates: Bool {
        let different = Set(texts)
        let date = /\d{4}[-\/]\d{1,2}[-\/]\d{1,2}|\d{1,2}[-\/.]\d{1,2}[-\/.]\d{4}|\d{1,2}:\d\d/
        return different.count > 50 && 2 * different.count { $0.prefixMatch(of: date) != nil } > different.count
    }

    /// The kind of job, given the one that the same answers would have in a table.
    ///
    /// - Parameter isLog: Whether an application has read the answers, so that `$1,200.00` must not become `1200`.
    func kind(recognisedAs recognised: JobKind, isLog: Bool) -> JobKind {
        switch recognised {
        case .shortAnswers where areLabels, .objects where isLog && areObjectLabels: .labels
        case .labels where areDates, .shortAnswers where areDates: .exact
        case .numbers where isLog && !areWorked, .math where isLog && !areWorked: .exact
        default: recognised
        }
    }

    /// Whether they are solutions that end in a marked result.
    private var areWorked: Bool { 2 * texts.count { $0.contains("####") || $0.contains(#"\boxed"#) } > texts.count }

    /// The members that nine in ten objects have, and that are null in some; nil if there are none.
    var nullMembers: [String]? {
        let members = texts.flatMap { JSONNode.parts(of: $0.withoutOuterSpace) ?? [] }
        let counts = members.compactMap(\.name).tally
        let nullable = Set(members.filter { $0.text.withoutOuterSpace == "null" }.compactMap(\.name))
        let stated = nullable.filter { 10 * counts[$0, default: 0] >= 9 * texts.count }
        return stated.isEmpty ? nil : stated.sorted()
    }
}

extension Job.Header {
    /// A response with the null members that a model does not learn, and that the log's answers state.
    package func restoringNulls(in response: String) -> String {
        guard kind != .labels, let nullMembers, var object = JSONObjectText(response) else { return response }
        for name in nullMembers where object[name] == nil { object[name] = "null" }
        return object.text
    }
}
