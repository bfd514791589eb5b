public import Autodidact
import Texts

/// A verifier that matches a whole response, without thoughts and outer white space, against a regular expression.
///
/// The pattern is the problem's reference. Outer white space counts on neither side: a pattern that ends in a line break, as its line in a
/// file did, matches as one without. The whole response must match, because a search would also succeed in a response that lists every
/// answer; a pattern that begins with `(?s).*` tests only the end. A pattern that itself has `<think>`, `<answer>` or the like tests the
/// form of a response, and gets it with these marks. `Pattern` describes the syntax, and why no response can make matching slow.
public struct RegexVerifier: Verifier, RowVerifier {
    /// The pattern for all rows; nil if each has its own.
    private let pattern: String?

    private static let mark = "regex:"

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["regex"], summary: "regex (the whole response matches the row's regular expression, or that of \(mark)PATTERN)",
        reference: "pattern", solution: "solution",
        acceptsNothing: "the pattern accepts an empty response; demand some text, or state a solution beside it",
        check: "tries the solutions that rows state; if none does, write one into a row's field 'solution' first")

    /// A verifier for rows that each have a pattern.
    public init() { pattern = nil }

    /// A verifier with one pattern for all rows, or with each row's own if nil.
    ///
    /// - Throws: `TaskFileFault` if the pattern is invalid.
    public init(pattern: String?) throws(TaskFileFault) {
        if let pattern { try Self.check(pattern, field: "--verifier") }
        self.pattern = pattern
    }

    /// `regex`, or `regex:PATTERN`.
    public init(named name: String, with means: VerifierMeans) throws {
        try self.init(pattern: name.hasPrefix(Self.mark) ? String(name.dropFirst(Self.mark.count)) : nil)
    }

    /// The name, with the pattern if there is one.
    public var name: String { pattern.map { Self.mark + $0 } ?? "regex" }

    /// The rules' version.
    public var version: String { "regex/2" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The longest response that is matched, in bytes.
    static let maximumBytes = 64 << 10

    /// The verdict; unscorable if the reference is not a valid pattern.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let pattern = try? Pattern(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) is not a supported regular expression")
        }
        guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
        let names = problem.reference.lowercased()
        func asks(for marks: [String]) -> Bool { names.contains("<") && marks.contains { names.contains($0) } }
        let text =
            asks(for: ["think", "thought", "reasoning", "scratchpad", "reflection", "channel"])
            ? response : asks(for: ["answer", "response", "solution", "output"]) ? said.text : said.answer
        guard text.utf8.count <= Self.maximumBytes else { return .wrong("the response is longer than \(Self.maximumBytes) bytes") }
        return pattern.matches(trimmed: text.withoutOuterSpace) ? .correct : .wrong("the response does not match the pattern")
    }

    /// Whether the name is `regex`, perhaps with a pattern.
    public static func owns(_ name: String) -> Bool { name == "regex" || name.hasPrefix(mark) && name != mark }

    /// A pattern in the name replaces those of the rows.
    public static func insteadOfAnswers(in name: String) -> String? { name.hasPrefix(mark) ? "has its pattern already" : nil }

    /// The pattern for all rows, else the row's own in `pattern` or in the usual answer fields.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let pattern = if let pattern { pattern } else { try Self.pattern(of: row) }
        return (row.prompt, pattern, try row.solution())
    }

    /// A short text that matches.
    public func accepted(for problem: Problem) -> AcceptedResponses {
        guard let pattern = try? Pattern(problem.reference) else { return .unknown }
        return pattern.example.map { .example($0) } ?? .none(because: "no text matches the pattern")
    }

    private static func pattern(of row: WrittenRow) throws(TaskFileFault) -> String {
        let (field, value) = try row.reference(named: "pattern")
        guard case .string(let text) = value else {
            throw .wrongType(field: field, found: value.name, expected: "a regular expression as text")
        }
        if text.isEmpty { throw .blank(field: field) }
        try check(text, field: field)
        return text
    }

    private static func check(_ pattern: String, field: String) throws(TaskFileFault) {
        do { _ = try Pattern(pattern) } catch { throw .unreadable(field: field, problem: "\(error)") }
    }
}
