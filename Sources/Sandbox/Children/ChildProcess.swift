import Foundation
import Platform
import Subprocess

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
                .path(.init(systemPath: command[0])), arguments: Arguments(Array(command.dropFirst())),
                environment: .custom(Dictionary(uniqueKeysWithValues: variables)),
                workingDirectory: folder.map { .init(systemPath: $0) }, platformOptions: options, input: .inputWriter, output: .sequence,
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

/// Writing to a program that no longer reads is an error to handle, not a signal that ends Autodidact.
enum BrokenPipes {
    /// Set once for the whole process; children get the default back.
    static let ignore: Void = { _ = signal(SIGPIPE, SIG_IGN) }()
}
