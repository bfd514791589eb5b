public import Autodidact
import Texts

/// A verifier that validates a response against a JSON Schema, the problem's reference.
///
/// The response is the value, alone, in its last block of code that holds one, or as the only object or list of a text, in JSON's own form:
/// no comments, no name twice in an object. `JSONSchema` lists the supported keywords.
public struct JSONSchemaVerifier: Verifier, RowVerifier {
    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["json-schema"], summary: "json-schema (the response is JSON that the row's schema allows)",
        reference: "schema", solution: "solution",
        acceptsNothing: "the schema allows null; state its type, or a solution beside it",
        check: "tries the solutions that rows state; if none does, write one into a row's field 'solution' first")

    /// A verifier.
    public init() {}

    /// The only one.
    public init(named name: String, with means: VerifierMeans) {}

    /// The rules' version.
    public var version: String { "json-schema/2" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The longest value that is looked at, in bytes.
    static let maximumBytes = 64 << 10

    /// The verdict; unscorable if the reference is not a schema, or if validating the value exceeds the limit of work.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let node = try? JSONNode.read(problem.reference, keepsNumbers: true), let schema = try? JSONSchema(node) else {
            return .unscorable(reason: "the reference of problem \(problem.id) is not a supported schema")
        }
        guard let said = JudgedResponse(response)?.answer else { return JudgedResponse.unfinished }
        guard said.utf8.count <= Self.maximumBytes else { return .wrong("the response is longer than \(Self.maximumBytes) bytes") }
        let value: JSONNode
        do {
            value = try Self.value(stated: said)
        } catch {
            return .wrong("the response is not JSON: line \(error.line), column \(error.column): found \(error.found.shownStart)")
        }
        do {
            return try schema.violation(to: value).map { .wrong($0) } ?? .correct
        } catch {
            return .unscorable(reason: "the response takes too much work to hold against the schema of problem \(problem.id)")
        }
    }

    /// The value that a response states.
    static func value(in response: String) throws(JSONSyntaxError) -> JSONNode { try value(stated: JudgedResponse(response)?.answer ?? "") }

    /// The same of a text without thoughts.
    private static func value(stated text: String) throws(JSONSyntaxError) -> JSONNode {
        let blocks = FencedBlock.all(in: text).blocks.filter { $0.language.isEmpty || $0.language.hasPrefix("js") }
        let beginnings = Set("{[\"-0123456789tfn")
        if let block = blocks.last(where: { beginnings.contains($0.text.first { !$0.isWhitespace } ?? " ") }) ?? blocks.last {
            return try JSONNode.read(block.text, keepsNumbers: true)
        }
        do {
            return try JSONNode.read(text, keepsNumbers: true)
        } catch {
            guard let value = onlyValue(in: text) else { throw error }
            return try JSONNode.read(value, keepsNumbers: true)
        }
    }

    /// The only object or list within sentences; nil if there is none, or more than one.
    private static func onlyValue(in text: String) -> String? {
        let bytes = Array(text.utf8)
        let brackets = [UInt8(ascii: "{"): UInt8(ascii: "}"), UInt8(ascii: "["): UInt8(ascii: "]")]
        guard let start = bytes.firstIndex(where: { brackets[$0] != nil }) else { return nil }
        var (open, isText, isEscaped): ([UInt8], Bool, Bool) = ([], false, false)
        for place in start..<bytes.count {
            let byte = bytes[place]
            if isText {
                if byte == UInt8(ascii: "\""), !isEscaped { isText = false }
                isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            } else if byte == UInt8(ascii: "\"") {
                isText = true
            } else if let closing = brackets[byte] {
                open.append(closing)
            } else if byte == open.last {
                open.removeLast()
                guard open.isEmpty else { continue }
                let others = bytes[..<start] + bytes[(place + 1)...]
                // A comment is not a sentence.
                let isComment = bytes.starts(with: "//".utf8) || bytes.starts(with: "/*".utf8)
                return isComment || others.contains { brackets[$0] != nil } ? nil : String(decoding: bytes[start...place], as: UTF8.self)
            }
        }
        return nil
    }

    /// The schema of a row, as a value or as text, in `schema` or in the usual answer fields.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        var (field, value) = try row.reference(named: "schema")
        if case .string(let text) = value {
            do {
                value = try JSONNode.read(text, keepsNumbers: true)
            } catch {
                throw .wrongType(field: field, found: "text that is not JSON", expected: "a JSON schema, or the text of one")
            }
        }
        do { _ = try JSONSchema(value) } catch { throw .unreadable(field: field, problem: "\(error)") }
        return (row.prompt, value.text, try row.solution(isValue: true))
    }

    /// A value that says nothing.
    public func blank(for problem: Problem) -> String? { "null" }

    /// A small value that the schema allows.
    public func accepted(for problem: Problem) -> AcceptedResponses {
        guard let node = try? JSONNode.read(problem.reference, keepsNumbers: true), let schema = try? JSONSchema(node) else {
            return .unknown
        }
        return switch schema.example {
        case .values(let values): values.first.map { .example($0.text) } ?? .unknown
        case .none: .none(because: "the schema allows no value")
        case .unknown: .unknown
        }
    }

    /// The value in a response, in a form that equal values share.
    public func answer(in response: String, to question: Question) -> String? { (try? Self.value(in: response))?.exact.text }
}
