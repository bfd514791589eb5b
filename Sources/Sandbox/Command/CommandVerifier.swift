public import Autodidact
import Foundation
import Synchronization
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
    /// Reports a reward function's rewards outside its range; nil for an executable.
    private let clipping: ClippingNotice?
    /// The row of each problem as JSON.
    private let rows: [Problem.ID: String]

    /// The verifier that asks the program at a path, absolute or from the working folder; `close()` ends its processes.
    ///
    /// Nothing is started before the first verdict.
    /// - Throws: `CommandVerifierError` if there is no program that can be run.
    public convenience init(executable path: String, limits: CommandLimits = CommandLimits()) throws(CommandVerifierError) {
        try self.init(ProgramName(path), limits: limits) { _ in }
    }

    /// The same for an executable or a reward function; `notify` is told once if a function's reward has to be clipped.
    package init(
        _ named: ProgramName, limits: CommandLimits = CommandLimits(), notify: @escaping @Sendable (String) -> Void
    ) throws(CommandVerifierError) {
        precondition(
            limits.workers > 0 && limits.line > 0 && limits.verdict > .zero && limits.start >= .zero, "limits that allow nothing: \(limits)"
        )
        let isFunction = named.isRewardFunction
        let inherited = Self.environment(from: ProcessInfo.processInfo.environment)
        let environment = isFunction ? inherited.merging(RewardFunctionBridge.variables) { $1 } : inherited
        let search = inherited["PATH"] ?? "/usr/bin:/bin"
        let program = isFunction ? try CommandProgram(python: named.path, search: search) : try CommandProgram(named.path, search: search)
        let arguments = isFunction ? RewardFunctionBridge.arguments(file: program.place, function: named.function) : [program.place]
        name = (URL(fileURLWithPath: program.place).lastPathComponent + (named.function.map { ":" + $0 } ?? "")).shown
        version = "\(isFunction ? RewardFunctionBridge.version : "command/1") \(name) \(program.digest.prefix(16))"
        pool = CommandPool(program, workers: limits.workers) { CommandProcess(arguments, environment: environment, limits: limits) }
        clipping = isFunction ? ClippingNotice(notify) : nil
        rows = [:]
    }

    private init(_ other: CommandVerifier, rows: [Problem.ID: String]) {
        (version, name, pool, clipping, self.rows) = (other.version, other.name, other.pool, other.clipping, rows)
    }

    /// The program's verdict; unscorable, with the program's fault, if it twice fails to give one.
    ///
    /// An executable gets the response without its thoughts. A reward function gets all of it, as in TRL, since it may judge their form.
    public func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let said = clipping == nil ? JudgedResponse(response)?.text : response else { return JudgedResponse.unfinished }
        do throws(CommandFault) {
            let verdict = try await pool.verdict(on: CommandRequest(said, to: problem, row: rows[problem.id]))
            if case .unscorable(let reason) = verdict { return .unscorable(reason: "\(name): \(reason)") }
            return clipping?.reporting(verdict, of: name) ?? verdict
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
            _ = try await pool.verdict(on: CommandRequest(response, to: problem, row: rows[problem.id]))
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

extension CommandVerifier: RowReadingVerifier {
    /// The copy shares the program's processes.
    package func reading(_ rows: [Problem.ID: String]) -> any Verifier { CommandVerifier(self, rows: rows) }
}

/// The one warning that a reward function has returned a reward outside its range.
private final class ClippingNotice: Sendable {
    private let notify: @Sendable (String) -> Void
    private let isGiven = Atomic(false)

    init(_ notify: @escaping @Sendable (String) -> Void) { self.notify = notify }

    /// The verdict without its feedback, in which the bridge reports such a reward.
    func reporting(_ verdict: Verdict, of name: String) -> Verdict {
        guard let score = verdict.reward, !verdict.feedback.isEmpty else { return verdict }
        if !isGiven.exchange(true, ordering: .relaxed) {
            notify("warning: \(name) \(verdict.feedback); to keep such differences, add a line 'reward_range = (LOWEST, HIGHEST)' to it")
        }
        return verdict.isCorrect ? .correct(score: score, feedback: "") : .wrong(score: score, feedback: "")
    }
}

/// A request to a verifier's program: a line of JSON.
struct CommandRequest: Sendable, Hashable {
    /// Names problem and response, so that an answer to another response of the same group is not mistaken for this one's.
    let id: String
    /// The bytes, with the newline.
    let line: [UInt8]

    /// Asks for the verdict on a response; a problem without a reference has null as its answer.
    ///
    /// - Parameter row: The problem's row as a JSON object on one line; nil if it is not from a file.
    init(_ response: String, to problem: Problem, row: String? = nil) {
        id = "\(problem.id)-\(ContentHash.hexadecimal(of: Array(response.utf8)).prefix(8))"
        let fields: [String: JSONNode] = [
            "id": .string(id), "problem": .string(problem.id), "prompt": .string(problem.prompt), "response": .string(response),
            "answer": problem.reference.isEmpty ? .null : .string(problem.reference), "level": .number("\(problem.level)"),
        ]
        line = Array(JSONNode.object(fields).text.utf8.dropLast()) + Array(",\"row\":\(row ?? "null")}\n".utf8)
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
