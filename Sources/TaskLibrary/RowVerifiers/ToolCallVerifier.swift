public import Autodidact
import Texts

/// A verifier of tool calls: a response is right if it makes the row's calls, in any order, with arguments of equal value.
///
/// Words beside the calls do not count. If a row offers tools and its answer is text, a response that calls one is wrong.
public struct ToolCallVerifier: Verifier, RowVerifier {
    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["tool-calls"], summary: "tool-calls (the response makes the row's tool calls, or answers in words if the row does)",
        check: "tries each row's answer as a response")

    /// Judges the rows whose answer is text; nil accepts any words.
    private let words: (any Verifier)?

    /// A verifier; `words` judges the rows whose answer is text, which otherwise accept any words.
    public init(words: (any Verifier)? = nil) { self.words = words }

    /// The verifier named `tool-calls`.
    public init(named name: String, with means: VerifierMeans) { self.init() }

    /// The version of the rules.
    public var version: String { "tool-calls/1" + (words.map { " " + $0.version } ?? "") }

    /// Whether the verifier of text responses gives partial credit; tool calls are right or wrong.
    public var isGraded: Bool? { words.map(\.isGraded) ?? false }

    /// The verdict on a response whose calls are in the tagged form.
    public func verdict(on response: String, for problem: Problem) async -> Verdict {
        let expected = ToolCall.split(problem.reference).calls
        if expected.isEmpty, problem.conversation?.tools == nil, let words { return await words.verdict(on: response, for: problem) }
        guard let said = JudgedResponse(response)?.text else { return JudgedResponse.unfinished }
        guard expected.isEmpty else {
            let (rest, calls) = ToolCall.split(said)
            if calls.isEmpty || rest.contains(ToolCall.opening) { return .wrong("the response has no tool call, or one that is not valid") }
            return Self.canonical(calls) == Self.canonical(expected) ? .correct : .wrong("the response makes other calls than the answer")
        }
        if said.contains(ToolCall.opening) { return .wrong("the response calls a tool, and the answer is in words") }
        if let words { return await words.verdict(on: response, for: problem) }
        return said.withoutOuterSpace.isEmpty ? .wrong("the response is empty") : .correct
    }

    /// That of the verifier of words.
    public func confirm() throws(VerifierError) { try words?.confirm() }

    /// The row's answer as it is.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let (field, value) = try row.requiredAnswer()
        if value.anything.withoutOuterSpace.isEmpty { throw .blank(field: field) }
        return (row.prompt, value.anything, value.anything)
    }

    /// Nil: answers are compared.
    public func blank(for problem: Problem) -> String? { nil }

    /// The response's calls in canonical form, or a fixed word if it makes none.
    public func answer(in response: String, to question: Question) -> String? {
        JudgedResponse(response).map { Self.canonicalCalls(in: $0.text) ?? "words" }
    }

    /// The caveat of a task that this verifier judges alone, if some of its references are words.
    static func caveat(references: [String]) -> String? {
        let words = references.count { !$0.contains(ToolCall.opening) }
        guard words > 0 else { return nil }
        return "The answers of \(words) of \(counted(references.count, "problem")) are words, and for these any words without a tool "
            + "call count as right"
    }

    /// The calls of a text in a form in which equal calls are equal texts; nil if it makes none.
    static func canonicalCalls(in text: String) -> String? {
        guard text.contains(ToolCall.opening), case let calls = ToolCall.split(text).calls, !calls.isEmpty else { return nil }
        return canonical(calls)
    }

    private static func canonical(_ calls: [ToolCall]) -> String {
        let lines = calls.map { call in
            // `ToolCall` holds only arguments that are a JSON object.
            let value = (try? JSONNode.read(call.arguments, keepsNumbers: true)).map(JSONValueVerifier.normalized) ?? .null
            return ToolCall.text("", calling: [ToolCall(id: "", name: call.name, arguments: value.text)])
        }
        return lines.sorted().joined(separator: "\n")
    }
}

extension RowVerifier {
    /// The verifier of a file in which some rows offer or call tools.
    ///
    /// A user's program and a model judge everything themselves.
    var verifierWithTools: any Verifier { card.judge != .rules || self is ToolCallVerifier ? verifier : ToolCallVerifier(words: verifier) }
}

extension ToolCall {
    /// An answer that calls tools, as a response in the tagged form; nil for any other.
    ///
    /// - Parameter offersTools: Whether the row has tools, so that plain JSON with `name` and `arguments` is a call too.
    static func response(stated answer: JSONNode, offersTools: Bool) -> String? {
        var (words, calls) = ("", [ToolCall]())
        if case .string(let text) = answer, text.utf8.contains(UInt8(ascii: "<")) { (words, calls) = split(text) }
        if calls.isEmpty, offersTools, case let json = answer.anything.withoutOuterSpace, json.contains("\"arguments\"") {
            (words, calls) = ("", list(json: json) ?? [ToolCall(json: json)].compactMap(\.self))
        }
        guard !calls.isEmpty else { return nil }
        return text(words, calling: calls.map { ToolCall(id: "", name: $0.name, arguments: JSONNode.spaced($0.arguments)) })
    }
}
