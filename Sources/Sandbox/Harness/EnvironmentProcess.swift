import Autodidact
import Texts

/// One process of a user's environment, which plays one episode at a time.
///
/// A process that has thrown is of no more use.
final class EnvironmentProcess: Sendable {
    private let child: ChildProcess
    private let patience: Duration

    /// The most bytes of a reply.
    private static let longestLine = 4 << 20
    /// The least time for a request that may include the start of the process.
    private static let startLimit = Duration.seconds(60)
    /// The grace period for the last output of a process that ended, and for a process to exit after its input is closed.
    private static let farewell = Duration.seconds(2)

    /// Starts the process.
    ///
    /// - Parameter patience: The time that it may take for a step.
    init(_ command: UserCommand, variables: [String: String], patience: Duration) {
        child = command.start(adding: variables, output: OutputBuffer(unread: Self.longestLine))
        self.patience = patience
    }

    /// Whether it has ended, or closed its output.
    var hasEnded: Bool { child.output.isClosed }

    /// The environment's properties.
    func describe() async throws(EnvironmentFault) -> EnvironmentDescription {
        let work = LongWork("starting the environment", of: 0)
        defer { work.end() }
        return try await reply(to: "describe", within: max(patience, Self.startLimit), EnvironmentDescription.init(_:))
    }

    /// Begins an episode on a row, which is one line of JSON.
    func reset(row: String) async throws(EnvironmentFault) -> EnvironmentReply {
        // 31 bits fit the seeds of all common generators, and the numbers of JavaScript.
        let seed = ContentHash.digest(of: row.utf8).prefix(4).reduce(0) { $0 << 8 | Int($1) } >> 1
        return try await reply(
            to: "reset", with: #","row":\#(row),"seed":\#(seed)"#, within: max(patience, Self.startLimit), EnvironmentReply.init(toReset:))
    }

    /// Applies an action.
    func step(_ action: String) async throws(EnvironmentFault) -> EnvironmentReply {
        try await reply(to: "step", with: #","action":\#(JSONNode.string(action).text)"#, within: patience, EnvironmentReply.init(toStep:))
    }

    /// Reports the end of an episode.
    func closeEpisode() async throws(EnvironmentFault) {
        _ = try await reply(to: "close", within: patience) { line throws(EnvironmentReplyError) in try ReplyFields(line, known: []) }
    }

    /// Kills it with its descendants; `end()` waits until they are gone.
    func stop() { child.stop() }

    /// Kills it with its descendants, and waits until they are gone.
    func end() async { await child.end() }

    /// Closes the input of a process that has no request, lets it exit by itself, and kills any remains.
    func dismiss() async {
        child.finishInput()
        _ = await child.output.end(within: Self.farewell)
        await child.end()
    }

    private func reply<Reply>(
        to type: String, with fields: String = "", within limit: Duration, _ parse: ([UInt8]) throws(EnvironmentReplyError) -> Reply
    ) async throws(EnvironmentFault) -> Reply {
        try checkSilence()
        child.send(Array("{\"type\":\"\(type)\"\(fields)}\n".utf8))
        switch await child.output.line(within: limit) {
        case .line(let line):
            let reply: Reply
            do { reply = try parse(line) } catch { throw EnvironmentFault("gave an invalid reply to '\(type)': \(error)") }
            try checkSilence()
            return reply
        case .late:
            if Task.isCancelled { throw .cancelled }
            let cause = unfinished ?? " (does it flush its output after each line? --step-timeout allows more time)"
            throw EnvironmentFault("gave no reply to '\(type)' within \(limit)\(cause)\(child.lastErrors)")
        case .flooded: throw EnvironmentFault("gave a reply to '\(type)' of more than \(Self.longestLine) bytes; shorten it")
        case .closed:
            _ = await child.errors.end(within: Self.farewell)
            throw EnvironmentFault("\(await child.ending) before its reply to '\(type)'\(unfinished ?? "")\(child.lastErrors)")
        }
    }

    private var unfinished: String? { child.output.hasUnread ? " (its line '\(child.output.text.shown)' has no newline)" : nil }

    /// Throws if there is output that would count as the reply to the next request.
    private func checkSilence() throws(EnvironmentFault) {
        guard child.output.hasUnread else { return }
        throw EnvironmentFault(
            "wrote '\(child.output.text.withoutOuterSpace.shown)' without a request; write one line for each, and logs to standard error")
    }
}

/// The reason why an episode in a user's environment is unscorable.
struct EnvironmentFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The fault, to complete "the environment 'game.py' …".
    let description: String

    static let cancelled = EnvironmentFault("was stopped because the work was cancelled")

    init(_ description: String) { self.description = description }
}
