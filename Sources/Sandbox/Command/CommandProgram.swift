import Autodidact
import Foundation
import Synchronization
import Texts

/// The file of a verifier's program, with its content's hash at the beginning of the work.
///
/// Of a script the hash is the script's, not its interpreter's: it is the script that judges. Files that either loads are not hashed.
struct CommandProgram: Sendable {
    /// As the user gave it.
    let path: String
    /// Absolute.
    let place: String
    /// SHA-256 of the file, in hexadecimal.
    let digest: String

    /// The program at a path, absolute or from the working folder.
    ///
    /// - Parameter search: The folders in which `env` looks for interpreters, as in `PATH`.
    /// - Throws: `CommandVerifierError` if there is no runnable program, with all the causes.
    init(_ path: String, search: String = "/usr/bin:/bin") throws(CommandVerifierError) {
        self.path = path
        place = URL(fileURLWithPath: path).standardizedFileURL.path
        try ExecutableCheck(of: path, at: place).check(search: search)
        digest = try Self.digest(of: path, at: place)
    }

    /// Reads the file again.
    ///
    /// - Throws: `VerifierError` if the program has changed.
    func confirm() throws(VerifierError) {
        let now: String
        do throws(CommandVerifierError) {
            now = try Self.digest(of: path, at: place)
        } catch {
            throw .lost(path: path, began: digest, reason: error.description)
        }
        if now != digest { throw .changed(path: path, began: digest, now: now) }
    }

    /// The hash of the program's file, once it is known to be one.
    private static func digest(of path: String, at place: String) throws(CommandVerifierError) -> String {
        guard try ExecutableCheck(of: path, at: place).isExecutable else { throw .notExecutable(path: path) }
        do {
            let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: place))
            defer { try? file.close() }  // nothing was written that closing could lose
            // In pieces, because a program may be large; not mapped, because one that is cut short meanwhile would end us.
            return try ContentHash.hexadecimal(ofPieces: { try file.read(upToCount: piece).map { [UInt8]($0) } })
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
    }

    /// How many bytes are read at a time.
    private static let piece = 1 << 20
}

/// The properties that decide whether the system can execute a file: its permissions and its shebang line.
private struct ExecutableCheck {
    let path: String
    let isExecutable: Bool
    /// Whether any user may execute it, even if this one may not.
    let hasExecuteBit: Bool
    let bytes: [UInt8]

    /// More than the system reads of a first line.
    private static let looked = 512
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    init(of path: String, at place: String) throws(CommandVerifierError) {
        self.path = path
        guard FileManager.default.fileExists(atPath: place) else { throw .missing(path: path) }
        let url = URL(fileURLWithPath: place), attributes: [FileAttributeKey: Any]
        do {
            attributes = try FileManager.default.attributesOfItem(atPath: url.resolvingSymlinksInPath().path)
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
        guard attributes[.type] as? FileAttributeType == .typeRegular else { throw .notAFile(path: path) }
        isExecutable = FileManager.default.isExecutableFile(atPath: place)
        hasExecuteBit = (attributes[.posixPermissions] as? Int ?? 0) & 0o111 != 0
        do {
            let file = try FileHandle(forReadingFrom: url)
            defer { try? file.close() }  // nothing was written that closing could lose
            bytes = [UInt8](try file.read(upToCount: Self.looked) ?? Data())
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
    }

    /// Refuses a file that the system would not execute, with one command that fixes all the causes that it can.
    func check(search: String = "/usr/bin:/bin") throws(CommandVerifierError) {
        if !isExecutable && hasExecuteBit { throw .forbidden(path: path) }
        let chmod = "chmod +x \(path.shellWord)"
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            let (old, new) = (path.shellWord, (path + ".new").shellWord)
            throw .unfit(
                path: path, causes: ["is saved in UTF-16, which no interpreter reads"],
                command: "iconv -f UTF-16 -t UTF-8 \(old) | tr -d '\\r' > \(new) && mv \(new) \(old) && \(chmod)")
        }
        // Programs of every system have a zero byte near their beginning, scripts have none.
        let isScript = !bytes.prefix(64).contains(0)
        var causes: [String] = [], edits: [String] = [], interpreter: String?
        if isScript {
            let isMarked = bytes.starts(with: Self.byteOrderMark)
            let line = bytes.dropFirst(isMarked ? 3 : 0).prefix { $0 != UInt8(ascii: "\n") }
            if isMarked {
                causes.append("begins with a byte order mark, which hides its #! line from the system")
                edits.append("1s/^\\xEF\\xBB\\xBF//")
            }
            if line.last == UInt8(ascii: "\r") {
                causes.append("has Windows line endings (CRLF), which the system takes for a part of its interpreter's name")
                edits.append("s/\\r$//")
            }
            let first = String(decoding: line, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
            if first.hasPrefix("#!") {
                interpreter = String(first.dropFirst(2)).trimmingCharacters(in: .whitespaces)
                if let interpreter, Self.needsSplitting(interpreter) {
                    causes.append("gives env more than one argument, which needs env -S")
                    edits.append("1s/env /env -S /")
                }
            } else if causes.isEmpty, isExecutable, Self.interpreter(for: path) == nil || bytes.isEmpty {
                throw .notAProgram(path: path)
            } else if let usual = Self.interpreter(for: path), !bytes.isEmpty {
                causes.append("has no #! line that names its interpreter")
                edits.append("1i #!/usr/bin/env \(usual)")
            }
        }
        if causes.isEmpty && !isExecutable { throw .notExecutable(path: path) }
        guard causes.isEmpty else {
            let edit = "sed -i" + edits.map { " -e '\($0)'" }.joined() + " " + path.shellWord
            throw .unfit(
                path: path, causes: causes + (isExecutable ? [] : ["is not executable"]),
                command: edit + (isExecutable ? "" : " && " + chmod))
        }
        if let interpreter, let missing = Self.missing(interpreter, search: search) {
            throw .interpreterMissing(path: path, interpreter: missing)
        }
    }

    /// The program that runs scripts with the ending of a path's name; nil for other endings.
    private static func interpreter(for path: String) -> String? {
        ["py": "python3", "sh": "bash", "bash": "bash", "js": "node", "mjs": "node", "rb": "ruby", "pl": "perl"][
            URL(fileURLWithPath: path).pathExtension.lowercased()]
    }

    private static func words(_ line: String) -> [Substring] { line.split(whereSeparator: \.isWhitespace) }

    /// Whether `env` would get several arguments as one name.
    private static func needsSplitting(_ line: String) -> Bool {
        let words = words(line)
        return words.count > 2 && words[0].hasSuffix("/env") && !words[1].hasPrefix("-") && !words[1].contains("=")
    }

    /// The interpreter of a shebang line if it is not installed; nil if it is, or if options of `env` leave open which it is.
    private static func missing(_ line: String, search: String = "/usr/bin:/bin") -> String? {
        let words = words(line)
        guard let first = words.first.map(String.init) else { return "" }
        let files = FileManager.default
        guard files.isExecutableFile(atPath: first) else { return first }
        guard first.hasSuffix("/env"), let named = words.dropFirst().first(where: { $0 != "-S" }).map(String.init) else { return nil }
        if named.hasPrefix("-") || named.contains("=") { return nil }
        let places = named.contains("/") ? [named] : search.split(separator: ":").map { "\($0)/\(named)" }
        return places.contains(where: files.isExecutableFile) ? nil : named
    }
}

/// An error that rules a program out as a verifier, found before any work.
public enum CommandVerifierError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The path does not exist.
    case missing(path: String)
    /// It is a folder, or something else that is not a regular file.
    case notAFile(path: String)
    /// It has no execute permission.
    case notExecutable(path: String)
    /// It may be run, but not by this user, or not from its file system.
    case forbidden(path: String)
    /// It is neither a program of this system nor a script that names its interpreter.
    case notAProgram(path: String)
    /// The system would not start it as it was saved; the command mends that.
    case unfit(path: String, causes: [String], command: String)
    /// The interpreter in its shebang line is not installed.
    case interpreterMissing(path: String, interpreter: String)
    /// It cannot be read.
    case unreadable(path: String, reason: String)

    /// A one-sentence message.
    public var description: String {
        switch self {
        case .missing(let path):
            "there is no verifier '\(path.shown)': give the path of a program"
        case .notAFile(let path):
            "the verifier '\(path.shown)' is not a file: give the path of a program"
        case .notExecutable(let path):
            "the verifier '\(path.shown)' is not executable: run chmod +x \(path.shown.shellWord)"
        case .forbidden(let path):
            "the verifier '\(path.shown)' may not be run by this user, or not from the file system it is on: copy it to a folder of "
                + "yours from which programs may be run"
        case .notAProgram(let path):
            "the verifier '\(path.shown)' is not a program: begin a script with a line such as '#!/usr/bin/env python3'"
        case .unfit(let path, let causes, let command):
            "the verifier '\(path.shown)' \(causes.joined(separator: ", and ")): run \(command)"
        case .interpreterMissing(let path, let interpreter):
            "the verifier '\(path.shown)' needs '\(interpreter.shown)', which is not installed: install it, or name another "
                + "interpreter in its #! line"
        case .unreadable(let path, let reason):
            "the verifier '\(path.shown)' cannot be read: \(reason.shown)"
        }
    }
}

/// One process of a verifier's program, which judges one response at a time.
final class CommandProcess: Sendable {
    private let child: ChildProcess
    private let limits: CommandLimits
    private let isFresh = Mutex(true)

    /// The bytes of its standard error that are kept.
    private static let errorsKept = 4 << 10
    /// The grace period for the last output of a process that ended, and for a process to exit after its input is closed.
    private static let farewell = Duration.seconds(2)

    /// Starts the program at an absolute path, in the folder that Autodidact runs in.
    init(_ path: String, environment: [String: String], limits: CommandLimits) {
        self.limits = limits
        child = ChildProcess(
            [path], environment: environment, folder: nil, hold: .group, output: OutputBuffer(unread: limits.line),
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
            let how =
                switch await child.end() {
                case .success(.exited(let code)): "ended with code \(code)"
                case .success(.signalled(let signal)): "was ended by signal \(signal)"
                case .success(let other): "ended: \(other)"
                case .failure(let error): "could not be started, or not be followed, \("\(error)".shown),"
                }
            throw .ended(how: how, unfinished: child.output.text, errors: child.errors.text)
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

/// The processes of a verifier's program: some wait for a request, each has at most one.
final class CommandPool: Sendable {
    private struct State {
        var idle: [CommandProcess] = []
        var all: [ObjectIdentifier: CommandProcess] = [:]
        /// The fault after which no more requests are sent.
        var end: CommandFault?
    }

    private let program: CommandProgram
    private let start: @Sendable () -> CommandProcess
    private let semaphore: AsyncSemaphore
    private let state = Mutex(State())

    /// A pool of at most `workers` processes of a program, which `start` starts when there is work.
    init(_ program: CommandProgram, workers: Int, start: @escaping @Sendable () -> CommandProcess) {
        self.program = program
        self.start = start
        semaphore = AsyncSemaphore(workers)
    }

    deinit {
        // A pool that was not closed leaves no process behind.
        state.withLock { for process in $0.all.values { process.stop() } }
    }

    /// The verdict on a response, asked for twice if the first process fails.
    ///
    /// - Throws: `CommandFault`, that of the second process if there was one.
    func verdict(on request: CommandRequest) async throws(CommandFault) -> Verdict {
        guard await semaphore.enter() else { throw .cancelled }
        defer { semaphore.leave() }
        do throws(CommandFault) {
            return try await verdict(on: request, isSecondTry: false)
        } catch  where error.isWorthAnotherTry && !Task.isCancelled {
            return try await verdict(on: request, isSecondTry: true)
        }
    }

    /// Throws if the program was found to have changed.
    func confirm() throws(VerifierError) {
        if case .notItself(let error) = state.withLock({ $0.end }) { throw error }
    }

    /// Ends all processes and waits until they are gone: those at work at once, those that wait when their input ends.
    func close() async {
        let (idle, busy) = state.withLock { state in
            state.end = state.end ?? .closed
            let waiting = Set(state.idle.map(ObjectIdentifier.init))
            defer { (state.idle, state.all) = ([], [:]) }
            return (state.idle, state.all.filter { !waiting.contains($0.key) }.map(\.value))
        }
        for process in busy { process.stop() }
        for process in idle { process.dismiss() }
        for process in idle { await process.endDismissed() }
        for process in busy { await process.end() }
    }

    private func verdict(on request: CommandRequest, isSecondTry: Bool) async throws(CommandFault) -> Verdict {
        let (process, isStarted) = try await take(isFresh: isSecondTry)
        let verdict: Verdict
        do throws(CommandFault) {
            verdict = try await process.verdict(on: request)
            // By its first answer it has read its file: one that was changed between our look and the start is found now.
            if isStarted { try check() }
        } catch {
            if error == .unbidden { state.withLock { $0.end = $0.end ?? .unbidden } }
            await discard(process)
            throw error
        }
        let isKept = state.withLock { state in
            if state.end == nil { state.idle.append(process) }
            return state.end == nil
        }
        if !isKept { await discard(process) }
        return verdict
    }

    /// A process that waits, or one that was started for it.
    private func take(isFresh: Bool) async throws(CommandFault) -> (process: CommandProcess, isStarted: Bool) {
        let (process, end) = state.withLock { state -> (CommandProcess?, CommandFault?) in
            guard state.end == nil, !isFresh, let process = state.idle.popLast() else { return (nil, state.end) }
            // Its pending output would count as the answer to the next request.
            if process.isOutOfStep { state.end = .unbidden }
            return (process, state.end)
        }
        if let process, end == nil { return (process, false) }
        if let process { await discard(process) }
        if let end { throw end }
        try check()
        let started = state.withLock { state -> CommandProcess? in
            guard state.end == nil else { return nil }
            let process = start()
            state.all[ObjectIdentifier(process)] = process
            return process
        }
        guard let started else { throw state.withLock { $0.end } ?? .closed }
        return (started, true)
    }

    /// Checks the program's file; once it has changed, no more requests are sent.
    private func check() throws(CommandFault) {
        do throws(VerifierError) {
            try program.confirm()
        } catch {
            state.withLock { $0.end = $0.end ?? .notItself(error) }
            throw .notItself(error)
        }
    }

    private func discard(_ process: CommandProcess) async {
        await process.end()
        state.withLock { _ = $0.all.removeValue(forKey: ObjectIdentifier(process)) }
    }
}
