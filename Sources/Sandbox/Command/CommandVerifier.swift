public import Autodidact
import Foundation
import Texts

/// A verifier that runs a program of the user's own, which answers each request, a line of JSON, with a line of JSON.
///
/// docs/VERIFIERS.md states the protocol. The program is trusted, as the rest of the user's machine is: it is not sandboxed. It gets
/// `PATH`, `HOME` and `LANG` and nothing else of Autodidact's environment, and the folder that Autodidact was started in.
///
/// Several processes of it work at a time. Which of them judges a response is left open, so a verdict must not depend on earlier
/// requests; then neither verdicts nor their order depend on timing. A request without a valid answer is asked once more, of a fresh
/// process; without one again the verdict is unscorable. If the program's file has changed, no process of it is started or believed
/// any more, and `confirm()` ends the work.
public final class CommandVerifier: Verifier {
    /// The protocol's version, the program's name, and the first digits of the SHA-256 of its file, so that a changed one is noticed.
    public let version: String
    private let name: String
    private let pool: CommandPool

    /// The verifier that asks the program at a path, absolute or from the working folder; `close()` ends its processes.
    ///
    /// Nothing is started before the first verdict.
    /// - Throws: `CommandVerifierError` if there is no program that can be run.
    public init(executable path: String, limits: CommandLimits = CommandLimits()) throws(CommandVerifierError) {
        precondition(
            limits.workers > 0 && limits.line > 0 && limits.verdict > .zero && limits.start >= .zero, "limits that allow nothing: \(limits)"
        )
        let environment = Self.environment(from: ProcessInfo.processInfo.environment)
        let program = try CommandProgram(path, search: environment["PATH"] ?? "/usr/bin:/bin")
        name = URL(fileURLWithPath: program.place).lastPathComponent.shown
        version = "command/1 \(name) \(program.digest.prefix(16))"
        pool = CommandPool(program, workers: limits.workers) {
            CommandProcess(program.place, environment: environment, limits: limits)
        }
    }

    /// The program's verdict on the response without its thoughts; unscorable, with the program's fault, if it twice fails to give one.
    public func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let said = JudgedResponse(response)?.text else { return JudgedResponse.unfinished }
        do throws(CommandFault) {
            let verdict = try await pool.verdict(on: CommandRequest(said, to: problem))
            if case .unscorable(let reason) = verdict { return .unscorable(reason: "\(name): \(reason)") }
            return verdict
        } catch {
            return .unscorable(reason: sentence(of: error))
        }
    }

    /// The program's fault if it twice fails to give a verdict; nil if it gives any verdict.
    ///
    /// A program may say that it cannot know, which is an answer; a program that only fails gives none, and is better found before the
    /// work.
    public func fault(on response: String, for problem: Problem) async -> String? {
        do throws(CommandFault) {
            _ = try await pool.verdict(on: CommandRequest(response, to: problem))
            return nil
        } catch {
            return sentence(of: error)
        }
    }

    private func sentence(of fault: CommandFault) -> String {
        "\(name) \(fault)" + (fault.isWorthAnotherTry ? ", and so again when asked once more" : "")
    }

    /// Whether every process of the program was started from the file that `version` names.
    ///
    /// - Throws: `VerifierError` if one would not have been; then nothing has been judged since.
    public func confirm() throws(VerifierError) { try pool.confirm() }

    /// Ends all processes of the program, those at work included, and waits until they are gone; later verdicts are unscorable.
    public func close() async { await pool.close() }

    /// The environment variables that the program gets: enough to find interpreters and files, and no secrets.
    static func environment(from own: [String: String]) -> [String: String] { own.filter { ["PATH", "HOME", "LANG"].contains($0.key) } }
}

/// A request to a verifier's program: a line of JSON.
struct CommandRequest: Sendable, Hashable {
    /// Names problem and response, so that an answer to another response of the same group is not mistaken for this one's.
    let id: String
    /// The bytes, with the newline.
    let line: [UInt8]

    /// Asks for the verdict on a response; a problem without a reference has null as its answer.
    init(_ response: String, to problem: Problem) {
        id = "\(problem.id)-\(ContentHash.hexadecimal(of: Array(response.utf8)).prefix(8))"
        let fields: [String: JSONNode] = [
            "id": .string(id), "problem": .string(problem.id), "prompt": .string(problem.prompt), "response": .string(response),
            "answer": problem.reference.isEmpty ? .null : .string(problem.reference), "level": .number("\(problem.level)"),
        ]
        line = Array(JSONNode.object(fields).text.utf8) + [UInt8(ascii: "\n")]
    }
}

/// The answer of a verifier's program: one line, parsed strictly.
///
/// Exactly one of `correct`, `score` and `unscorable` says it, or `correct` with a `score`. A score alone is correct if it is 1.
/// A line that is not understood as a whole is not a verdict, because a misread field would become a reward.
struct CommandAnswer: Sendable, Hashable {
    /// The verdict on the line.
    let verdict: Verdict

    private static let fields = ["correct", "score", "feedback", "unscorable", "id"]

    /// The answer on a line, without its newline, to the request of this id.
    init(_ line: [UInt8], id: String) throws(CommandAnswerError) {
        guard let text = String(validating: line, as: UTF8.self) else { throw .notUTF8 }
        let node: JSONNode
        do {
            node = try JSONNode.read(text, keepsNumbers: true)
        } catch {
            throw .notJSON(line: text, column: error.column, found: error.found, expected: error.expected)
        }
        guard case .object(let members) = node else { throw .notAnObject(found: node.text) }
        if let unknown = members.keys.sorted().first(where: { !Self.fields.contains($0) }) {
            throw .unknownField(unknown, known: Self.fields)
        }
        if let value = members["id"], value != .string(id) { throw .otherID(found: value.text, expected: id) }
        let feedback = try Self.text(members["feedback"], field: "feedback") ?? ""
        let (correct, score) = (try Self.truth(members["correct"]), try Self.score(members["score"]))
        if let reason = try Self.text(members["unscorable"], field: "unscorable") {
            if reason.isEmpty { throw .wrongType(field: "unscorable", found: "\"\"", expected: "a text that says why") }
            for other in ["correct", "score", "feedback"] where members[other] != nil { throw .contradiction("unscorable", other) }
            verdict = .unscorable(reason: reason)
            return
        }
        switch (correct, score) {
        case (nil, nil): throw .noVerdict
        case (true, 0), (false, 1): throw .contradiction("correct", "score")
        case (let isCorrect?, let score):
            verdict = isCorrect ? .correct(score: score ?? 1, feedback: feedback) : .wrong(score: score ?? 0, feedback: feedback)
        case (nil, let score?):
            verdict = score == 1 ? .correct(score: 1, feedback: feedback) : .wrong(score: score, feedback: feedback)
        }
    }

    private static func truth(_ value: JSONNode?) throws(CommandAnswerError) -> Bool? {
        guard let value else { return nil }
        guard case .bool(let isCorrect) = value else {
            throw .wrongType(field: "correct", found: value.text, expected: "true or false")
        }
        return isCorrect
    }

    private static func score(_ value: JSONNode?) throws(CommandAnswerError) -> Double? {
        guard let value else { return nil }
        guard case .number(let digits) = value, let score = Double(digits), 0...1 ~= score else {
            throw .wrongType(field: "score", found: value.text, expected: "a number from 0 to 1")
        }
        return abs(score)  // -0 is 0
    }

    /// A text on one line of bounded length; nil if there is none.
    private static func text(_ value: JSONNode?, field: String) throws(CommandAnswerError) -> String? {
        guard let value else { return nil }
        guard case .string(let text) = value else { throw .wrongType(field: field, found: value.text, expected: "a text") }
        return text.split(whereSeparator: \.isWhitespace).joined(separator: " ").shown
    }
}

/// An error in a line that should be a verdict.
enum CommandAnswerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is not valid UTF-8.
    case notUTF8
    /// It is not valid JSON; the place is counted in characters from 1.
    case notJSON(line: String, column: Int, found: String, expected: String)
    /// It is JSON but not an object.
    case notAnObject(found: String)
    /// It has an unknown field.
    case unknownField(String, known: [String])
    /// It has none of the fields that are a verdict.
    case noVerdict
    /// A field has the wrong type or range.
    case wrongType(field: String, found: String, expected: String)
    /// Two fields contradict each other.
    case contradiction(String, String)
    /// It answers another request.
    case otherID(found: String, expected: String)

    /// The fault of the line, to complete "a line that is no verdict: …".
    var description: String {
        switch self {
        case .notUTF8: "it is not UTF-8"
        case .notJSON(let line, let column, let found, let expected):
            "'\(line.shown)' is not JSON: column \(column) has \(found.shown) instead of \(expected.shown)"
        case .notAnObject(let found): "it must be an object, and is \(found.shown)"
        case .unknownField(let name, let known): "its field '\(name.shown)' means nothing; known are \(known.joined(separator: ", "))"
        case .noVerdict: "it has none of the fields correct, score and unscorable"
        case .wrongType(let field, let found, let expected): "its field '\(field)' is \(found.shown) and must be \(expected)"
        case .contradiction(let one, let other): "its fields '\(one)' and '\(other)' contradict each other"
        case .otherID(let found, let expected): "its id \(found.shown) is not that of the request, '\(expected.shown)'"
        }
    }
}

/// The resource limits of a `CommandVerifier`'s program; none of them changes a verdict.
public struct CommandLimits: Sendable, Hashable, Codable {
    /// Time for one verdict, from the moment that the request is handed over.
    public var verdict: Duration
    /// Time besides for the first verdict of each process, in which it starts.
    public var start: Duration
    /// Bytes of a line that the program writes, its newline included.
    public var line: Int
    /// Processes at once; each judges one response at a time.
    public var workers: Int

    /// Limits for a script that needs some libraries.
    public init(verdict: Duration = .seconds(10), start: Duration = .seconds(60), line: Int = 64 << 10, workers: Int = 4) {
        self.verdict = verdict
        self.start = start
        self.line = line
        self.workers = workers
    }
}

/// The reason why a process of a verifier's program gave no verdict.
enum CommandFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// Nothing came in time; `unfinished` is the output without a newline.
    case late(limit: Duration, unfinished: String, errors: String)
    /// It ended, or closed its output, before its line was complete.
    case ended(how: String, unfinished: String, errors: String)
    /// It wrote more than a line may have.
    case tooLong(limit: Int)
    /// It wrote more than its one line.
    case outOfStep
    /// It wrote something else than a verdict.
    case notAVerdict(CommandAnswerError)
    /// One of its processes wrote an unrequested line: earlier answers may belong to other requests.
    case unbidden
    /// The program's file has changed since the work began: a new process of it would be another verifier.
    case notItself(VerifierError)
    /// The verifier was closed.
    case closed
    /// The caller cancelled the request.
    case cancelled

    /// Whether a fresh process may do better.
    var isWorthAnotherTry: Bool {
        switch self {
        case .late, .ended, .tooLong, .outOfStep, .notAVerdict: true
        case .unbidden, .notItself, .closed, .cancelled: false
        }
    }

    /// The program's fault, to complete "check.py …".
    var description: String {
        switch self {
        case .late(let limit, let unfinished, let errors):
            // A line that waits in the program's own buffer is the commonest cause, and not to be seen from here.
            "gave no verdict within \(limit)"
                + (unfinished.isEmpty ? " (does it flush its output after each line?)" : Self.rest(unfinished)) + Self.end(of: errors)
        case .ended(let how, let unfinished, let errors): "\(how) before its verdict" + Self.rest(unfinished) + Self.end(of: errors)
        case .tooLong(let limit): "wrote a line of more than \(limit) bytes"
        case .outOfStep: "wrote more than one line for one request"
        case .notAVerdict(let error): "wrote a line that is no verdict: \(error)"
        case .unbidden:
            "wrote a line that nobody had asked for, so that no answer of it can be believed: it must write one line for each request"
        case .notItself(let error): "judges no more: \(error)"
        case .closed: "was closed"
        case .cancelled: "was stopped because the work was cancelled"
        }
    }

    private static func rest(_ unfinished: String) -> String {
        unfinished.isEmpty ? "" : " (its line '\(unfinished.shown)' has no newline)"
    }

    /// The end of a program's standard error, in which a traceback names the exception.
    private static func end(of errors: String) -> String {
        let words = errors.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return words.isEmpty ? "" : "; the end of its error output: \(String(words.unicodeScalars.suffix(200)).shown)"
    }
}
