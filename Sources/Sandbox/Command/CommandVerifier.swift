public import Autodidact
import Foundation
import Texts

/// A verifier that runs a program of the user's own, which answers each request, a line of JSON, with a line of JSON.
///
/// docs/guides/checking.md states the protocol. The program is trusted, as the rest of the user's machine is: it is not sandboxed. It gets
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
