import Foundation
import Subprocess
import Synchronization

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A child process, from its start to its end; stopping it kills it with all its descendants.
///
/// Which descendants a kill reaches depends on how it was started (`Hold`).
final class ChildProcess: Sendable {
    /// Its standard output.
    let output: OutputBuffer
    /// Its standard error.
    let errors: OutputBuffer
    private let inputs: AsyncStream<[UInt8]>.Continuation
    private let stops: AsyncStream<Void>.Continuation
    let life: Task<SandboxedProgram.Ending, any Error>

    /// The scope of a kill.
    enum Hold: Sendable {
        /// All that the child started: it is a sandbox, whose process namespace ends with it.
        case namespace
        /// All that it started: it is a keeper, which is signalled to end its descendants.
        case keeper
        /// Its process group, without processes that have left it.
        case group
    }

    /// The line that a sandbox writes before any code of a model may run in it.
    static let ready = Array("ready".utf8)

    /// Starts a command in a session of its own, with only the given environment and the standard descriptors.
    ///
    /// - Parameters:
    ///   - folder: The working directory; Autodidact's own if nil.
    ///   - hold: The kind of child, and so the scope of a kill.
    init(
        _ command: [String], environment: [String: String] = [:], folder: String? = "/", hold: Hold, output: OutputBuffer,
        errors: OutputBuffer
    ) {
        let (inputStream, inputs) = AsyncStream.makeStream(of: [UInt8].self)
        let (stopStream, stops) = AsyncStream.makeStream(of: Void.self)
        (self.output, self.errors, self.inputs, self.stops) = (output, errors, inputs, stops)
        BrokenPipes.ignore
        life = Task.detached {
            defer {
                output.close()
                errors.close()
            }
            let variables = environment.map { (Environment.Key(stringLiteral: $0), $1) }
            var options = PlatformOptions()
            options.createSession = true
            let result = try await Subprocess.run(
                .path(FilePath(command[0])), arguments: Arguments(Array(command.dropFirst())),
                environment: .custom(Dictionary(uniqueKeysWithValues: variables)),
                workingDirectory: folder.map { FilePath($0) }, platformOptions: options, input: .inputWriter, output: .sequence,
                error: .sequence
            ) { execution in
                let (written, complaints, writer) = (execution.standardOutput, execution.standardError, execution.standardInputWriter)
                return await withTaskGroup(of: Part.self) { group in
                    group.addTask { await Self.follow(written, into: output) }
                    group.addTask { await Self.follow(complaints, into: errors) }
                    group.addTask { await Self.feed(writer, from: inputStream) }
                    group.addTask {
                        for await _ in stopStream { break }
                        return .stop
                    }
                    var closed = 0
                    for await part in group {
                        if part == .closed { closed += 1 }
                        if part == .stop || closed == 2 { break }
                    }
                    let start = ContinuousClock.now
                    switch hold {
                    case .namespace:
                        // The outermost process dies, the namespace's first one with it, and then all others of the namespace.
                        try? execution.send(signal: .kill)
                    case .keeper:
                        await execution.teardown(using: [.send(signal: .terminate, allowedDurationToNextStep: ProgramKeeper.limit)])
                    case .group: try? execution.send(signal: .kill, toProcessGroup: true)
                    }
                    group.cancelAll()
                    return .now - start >= ProgramKeeper.limit
                }
            }
            let isOverrun = result.closureResult
            switch result.terminationStatus {
            case .exited(let code): return .exited(code)
            // A keeper ends by a signal if it was killed; we kill it if the program left more processes than it could end in time.
            case .signaled where hold == .keeper && !isOverrun: return .lost
            case .signaled(let signal): return .signalled(signal)
            }
        }
    }

    /// Hands over bytes to read; order is kept.
    func send(_ bytes: [UInt8]) { inputs.yield(bytes) }

    /// Closes its standard input.
    func finishInput() { inputs.finish() }

    /// Kills the process with all that it started; done at once, waited for by `end()`.
    func stop() {
        inputs.finish()
        stops.yield()
        stops.finish()
    }

    /// Kills it and waits until it is gone; how it ended, if it could be started.
    @discardableResult
    func end() async -> Result<SandboxedProgram.Ending, any Error> {
        stop()
        return await life.result
    }
}

/// The outcome of a child.
extension ChildProcess {
    /// Far more than a start takes on a busy machine.
    private static let startLimit = Duration.seconds(60)

    /// Whether its keeper was killed from outside; ends the child.
    var isLost: Bool {
        get async {
            guard case .success(.lost) = await end() else { return false }
            return true
        }
    }

    /// Waits for the line that proves that the sandbox is set up.
    func awaitReady() async throws(SandboxError) {
        let reading = await output.line(within: Self.startLimit)
        guard reading != .line(Self.ready) else { return }
        // If it ended by itself, its errors are read to their end first: they say why.
        if reading != .closed { stop() }
        let result = await life.result
        var reason = errors.text.trimmingCharacters(in: .whitespacesAndNewlines)
        if reading == .late { reason = "nothing happened for \(Self.startLimit)" }
        if reason.isEmpty { reason = "it ended at once: \(result)" }
        throw .startFailed(reason: String(reason.prefix(400)))
    }

    /// Lets the program run to its end, or to its limit.
    func result(within limit: Duration) async -> SandboxedProgram {
        let start = ContinuousClock.now
        var reading = await output.end(within: limit)
        if reading == .closed { reading = await errors.end(within: limit - (.now - start)) }
        if reading != .closed { stop() }
        let ending: SandboxedProgram.Ending
        switch (reading, await life.result) {
        case (.late, _): ending = .timedOut
        case (_, _) where reading == .flooded || output.isFlooded || errors.isFlooded: ending = .flooded
        case (_, .success(let own)): ending = own
        case (_, .failure): ending = .signalled(SIGKILL)
        }
        return SandboxedProgram(ending: ending, output: output.text, errors: errors.text)
    }
}

/// The input and output of a child.
extension ChildProcess {
    /// The way in which one of a child's I/O tasks ended.
    enum Part { case closed, stop, fed }

    /// Reads to the end, or to the limit, if the program is to be stopped.
    static func follow(_ written: SubprocessOutputSequence, into buffer: OutputBuffer) async -> Part {
        defer { buffer.close() }
        do {
            for try await piece in written where !buffer.append([UInt8](Data(buffer: piece))) { return .stop }
        } catch {
            // A pipe that breaks is one that ends.
            return .closed
        }
        return .closed
    }

    /// Writes until there is no more, or the pipe is closed.
    static func feed(_ writer: StandardInputWriter, from inputs: AsyncStream<[UInt8]>) async -> Part {
        do {
            for await bytes in inputs { _ = try await writer.write(bytes) }
            try await writer.finish()
        } catch {
            // A child that stops reading has ended or ignores its input: its output shows which.
            return .fed
        }
        return .fed
    }
}

/// A bounded buffer of a child's output, for one reader at a time.
///
/// Memory is bounded by the limit, however much the child writes.
final class OutputBuffer: Sendable {
    /// The result of a read.
    enum Reading: Sendable, Hashable {
        /// The next line, without its newline.
        case line([UInt8])
        /// The child has ended, or closed its output, before another line was complete.
        case closed
        /// The child wrote more than it may.
        case flooded
        /// Nothing came in time.
        case late
    }

    private struct State {
        var bytes: [UInt8] = []
        var total = 0
        var isClosed = false
        var isFlooded = false
        /// The index at which the search for a newline resumes.
        var searched = 0
        var reader: (id: Int, continuation: CheckedContinuation<Reading, Never>, wantsLine: Bool)?
        var nextID = 0
    }

    /// The quantity that a limit bounds.
    private enum Limit {
        /// All that was ever written; more is a flood.
        case written(Int)
        /// The unread bytes; more is a flood.
        case unread(Int)
        /// The retained bytes; the oldest are dropped when more arrive.
        case latest(Int)
    }

    private let limit: Limit
    private let state = Mutex(State())

    /// A buffer for at most `limit` bytes in all.
    init(limit: Int) { self.limit = .written(limit) }

    /// A buffer for at most so many bytes at a time, for a child that lives on.
    init(unread limit: Int) { self.limit = .unread(limit) }

    /// A buffer that never floods and keeps the last bytes only.
    init(latest count: Int) { limit = .latest(count) }

    /// Appends bytes; false if the limit is passed.
    func append(_ piece: [UInt8]) -> Bool {
        wake { state in
            let room: Int
            switch limit {
            case .written(let count): room = max(0, count - state.total)
            case .unread(let count): room = max(0, count - state.bytes.count)
            case .latest(let count):
                state.bytes = Array((state.bytes + piece.suffix(count)).suffix(count))
                state.total += piece.count
                state.searched = 0
                return true
            }
            state.bytes += piece.prefix(room)
            state.total += piece.count
            if piece.count > room { state.isFlooded = true }
            return !state.isFlooded
        }
    }

    /// Nothing more will come.
    func close() {
        wake { $0.isClosed = true }
    }

    /// The next line, if it comes in time.
    func line(within limit: Duration) async -> Reading { await read(wantsLine: true, within: limit) }

    /// Waits for the end of the output.
    func end(within limit: Duration) async -> Reading { await read(wantsLine: false, within: limit) }

    /// The output that has not been read as lines.
    var text: String { String(decoding: state.withLock { $0.bytes }, as: UTF8.self) }

    /// Whether something was written that has not been read.
    var hasUnread: Bool { state.withLock { !$0.bytes.isEmpty } }

    /// How many bytes were written so far.
    var written: Int { state.withLock { $0.total } }

    /// Whether the child has ended, or closed its output.
    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Whether more than the limit was written.
    var isFlooded: Bool { state.withLock { $0.isFlooded } }

    private func read(wantsLine: Bool, within limit: Duration) async -> Reading {
        let id = state.withLock { state in
            state.nextID += 1
            return state.nextID
        }
        let timer = Task { [weak self] in
            try? await Task.sleep(for: limit)
            self?.expire(id)
        }
        defer { timer.cancel() }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                wake { state in
                    precondition(state.reader == nil, "an output has one reader at a time")
                    state.reader = (id, continuation, wantsLine)
                }
                if Task.isCancelled { expire(id) }
            }
        } onCancel: {
            expire(id)
        }
    }

    /// Notifies the reader of that number, if it still waits, that time is up.
    private func expire(_ id: Int) {
        let reader = state.withLock { state in
            guard state.reader?.id == id else { return nil as CheckedContinuation<Reading, Never>? }
            defer { state.reader = nil }
            return state.reader?.continuation
        }
        reader?.resume(returning: .late)
    }

    /// Changes the state, and resumes the reader if its result is now available.
    @discardableResult
    private func wake<Value: Sendable>(_ change: (inout sending State) -> Value) -> Value {
        let (value, answer) = state.withLock { state in
            let value = change(&state)
            var answer: (CheckedContinuation<Reading, Never>, Reading)?
            if let reader = state.reader, let reading = Self.reading(&state, wantsLine: reader.wantsLine) {
                answer = (reader.continuation, reading)
                state.reader = nil
            }
            return (value, answer)
        }
        answer?.0.resume(returning: answer?.1 ?? .closed)
        return value
    }

    private static func reading(_ state: inout State, wantsLine: Bool) -> Reading? {
        // Lines from before a flood are still delivered, such as the one that says that a sandbox is ready.
        if wantsLine, let place = state.bytes[state.searched...].firstIndex(of: UInt8(ascii: "\n")) {
            let line = Array(state.bytes[..<place])
            state.bytes.removeSubrange(...place)
            state.searched = 0
            return .line(line)
        }
        state.searched = state.bytes.count
        return state.isFlooded ? .flooded : state.isClosed ? .closed : nil
    }
}

/// Writing to a program that no longer reads is an error to handle, not a signal that ends Autodidact.
enum BrokenPipes {
    /// Set once for the whole process; children get the default back.
    static let ignore: Void = { _ = signal(SIGPIPE, SIG_IGN) }()
}

/// A semaphore for tasks, first come first served; a cancelled task stops waiting.
final class AsyncSemaphore: Sendable {
    private struct State {
        var free: Int
        var waiting: [(id: Int, turn: CheckedContinuation<Bool, Never>)] = []
        var nextID = 0
    }

    private let state: Mutex<State>

    /// A semaphore for `count` at once, at least 1.
    init(_ count: Int) {
        state = Mutex(State(free: max(1, count)))
    }

    /// Runs the work when its turn has come, or at once if the task was cancelled: the work itself checks for that.
    func pass<Result: Sendable>(_ work: () async -> Result) async -> Result {
        let hasTurn = await enter()
        defer { if hasTurn { leave() } }
        return await work()
    }

    /// Waits for a turn, which `leave()` ends; false, without a turn, if the task was cancelled while it waited.
    func enter() async -> Bool {
        let id = state.withLock { state in
            state.nextID += 1
            return state.nextID
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { turn in
                let answer = state.withLock { state -> Bool? in
                    if state.free > 0 {
                        state.free -= 1
                        return true
                    }
                    if Task.isCancelled { return false }
                    state.waiting.append((id, turn))
                    return nil
                }
                if let answer { turn.resume(returning: answer) }
            }
        } onCancel: {
            let turn = state.withLock { state in
                state.waiting.firstIndex { $0.id == id }.map { state.waiting.remove(at: $0).turn }
            }
            turn?.resume(returning: false)
        }
    }

    /// Ends a turn; the task that has waited longest is next.
    func leave() {
        let next = state.withLock { state -> CheckedContinuation<Bool, Never>? in
            guard !state.waiting.isEmpty else {
                state.free += 1
                return nil
            }
            return state.waiting.removeFirst().turn
        }
        next?.resume(returning: true)
    }
}
