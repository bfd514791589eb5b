import Autodidact
import Synchronization
import Texts

/// One process of a verifier's program, which judges one response at a time.
final class CommandProcess: Sendable {
    private let child: ChildProcess
    private let limits: CommandLimits
    private let isFresh = Mutex(true)

    /// The bytes of its standard error that are kept.
    private static let errorsKept = 4 << 10
    /// The grace period for the last output of a process that ended, and for a process to exit after its input is closed.
    private static let farewell = Duration.seconds(2)

    /// Starts a program, named by its absolute path, in the folder that Autodidact runs in.
    init(_ arguments: [String], environment: [String: String], limits: CommandLimits) {
        self.limits = limits
        child = ChildProcess(
            arguments, environment: environment, folder: nil, hold: .group, output: OutputBuffer(unread: limits.line),
            errors: OutputBuffer(latest: Self.errorsKept))
    }

    /// Whether it wrote unrequested output.
    var isOutOfStep: Bool { child.output.hasUnread }

    /// The verdict on a response.
    ///
    /// - Throws: `CommandFault`; then the process is of no more use.
    func verdict(on request: CommandRequest) async throws(CommandFault) -> Verdict {
        let isFirst = isFresh.withLock { isFresh in
            defer { isFresh = false }
            return isFresh
        }
        let limit = isFirst ? limits.start + limits.verdict : limits.verdict
        child.send(request.line)
        switch await child.output.line(within: limit) {
        case .line(let line):
            let answer: CommandAnswer
            do {
                answer = try CommandAnswer(line, id: request.id)
            } catch {
                if case .otherID = error { throw .unbidden }
                throw .notAVerdict(error)
            }
            if isOutOfStep { throw .outOfStep }
            return answer.verdict
        case .late:
            if Task.isCancelled { throw .cancelled }
            throw .late(limit: limit, unfinished: child.output.text, errors: child.errors.text)
        case .flooded: throw .tooLong(limit: limits.line)
        case .closed:
            _ = await child.errors.end(within: Self.farewell)
            throw .ended(how: await child.ending, unfinished: child.output.text, errors: child.errors.text)
        }
    }

    /// Kills it with its process group; done at once, waited for by `end()`.
    func stop() { child.stop() }

    /// Kills it with its process group and waits until it is gone.
    func end() async { await child.end() }

    /// Closes the input of an idle process, so that it may exit by itself.
    func dismiss() { child.finishInput() }

    /// Waits a little for the end of a dismissed process, then kills any remains of it.
    func endDismissed() async {
        _ = await child.output.end(within: Self.farewell)
        await child.end()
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
        case .notAVerdict(let error): "wrote a line that is not a verdict: \(error)"
        case .unbidden:
            "wrote a line without a request, so its verdicts cannot be trusted: it must write one line for each request"
        case .notItself(let error): "can no longer be used: \(error)"
        case .closed: "was closed"
        case .cancelled: "was stopped because the work was cancelled"
        }
    }

    private static func rest(_ unfinished: String) -> String {
        unfinished.isEmpty ? "" : " (its line '\(unfinished.shown)' has no newline)"
    }

    /// The end of a program's standard error, in which a traceback names the exception.
    static func end(of errors: String) -> String {
        // Python underlines the failing expression, which means nothing once the lines are joined.
        let lines = errors.split(whereSeparator: \.isNewline).filter { line in !line.allSatisfy { " ^~".contains($0) } }
        let words = lines.flatMap { $0.split(whereSeparator: \.isWhitespace) }.joined(separator: " ")
        return words.isEmpty ? "" : "; the end of its error output: \(String(words.unicodeScalars.suffix(200)).shown)"
    }
}
