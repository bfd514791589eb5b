import Synchronization
import Texts

/// An agent's process that starts once and plays many episodes at the same time.
///
/// docs/reference/commands.md states the protocol, and Examples/Agents/start_once.py implements the agent's side.
final class AgentHost: Sendable {
    /// One episode in the process.
    private struct Episode: AgentWork {
        let host: AgentHost
        let key: String
        let endings: AsyncStream<AgentEnding>

        func ending() async -> AgentEnding {
            for await ending in endings { return ending }
            return .failed(fault: "was stopped")
        }

        var lastErrors: String { host.child.lastErrors }

        func noteTimeout() { host.state.withLock { $0.isRetired = true } }

        func stop() {
            guard let open = host.remove(key) else { return }
            open.finish()
            host.child.send(Array("{\"type\": \"stop\", \"key\": \"\(key)\"}\n".utf8))
        }

        func awaitStop() async {}
    }

    private struct State {
        /// The episodes that have not ended, by API key.
        var open: [String: AsyncStream<AgentEnding>.Continuation] = [:]
        var isOver = false
        /// Whether an episode has hung in it, which may block all later ones; it then ends with its last open episode.
        var isRetired = false
    }

    /// The environment variable that tells an agent whether it plays `one` episode or `many`.
    static let variable = "AUTODIDACT_EPISODES"
    /// The value of `OPENAI_API_KEY` in the process, which belongs to no episode.
    static let placeholderKey = "sk-no-episode"

    private let child: ChildProcess
    private let state = Mutex(State())

    /// The bytes of output that may wait to be read.
    private static let mostUnread = 64 << 20

    /// Whether the output of an agent that was given one episode asks for many instead.
    static func isRequested(by output: String) -> Bool {
        output.split(whereSeparator: \.isNewline).contains { (line: Substring) -> Bool in
            // Other lines are logs, verdicts or answers.
            guard let request = try? JSONValue.read(Array(line.utf8)) else { return false }
            return request.members?.count == 1 && request["episodes"]?.string == "many"
        }
    }

    /// Starts the process.
    init(_ command: UserCommand, variables: [String: String]) {
        var variables = variables
        variables[Self.variable] = "many"
        // This replaces a real key of the user's, as an episode's key does.
        variables["OPENAI_API_KEY"] = Self.placeholderKey
        child = command.start(adding: variables, output: OutputBuffer(unread: Self.mostUnread))
        Task { await self.readReplies() }
    }

    /// Whether further episodes may be given to it.
    var isAvailable: Bool { state.withLock { !$0.isOver && !$0.isRetired } }

    /// Starts an episode, which fails at once if the process has ended.
    func begin(key: String, row: String) -> any AgentWork {
        let (endings, continuation) = AsyncStream.makeStream(of: AgentEnding.self)
        state.withLock { (state: inout State) -> Void in
            if state.isOver {
                continuation.yield(.failed(fault: "ended while it played many episodes"))
            } else {
                state.open[key] = continuation
            }
        }
        child.send(Array("{\"type\": \"start\", \"key\": \"\(key)\", \"goal\": \(row)}\n".utf8))
        return Episode(host: self, key: key, endings: endings)
    }

    /// Kills the process with all that it started, and waits until they are gone.
    func end() async { await child.end() }

    private func readReplies() async {
        var reading = OutputBuffer.Reading.late
        while reading != .closed && reading != .flooded {
            reading = await child.output.line(within: .seconds(3_600))
            if case .line(let line) = reading { accept(line) }
        }
        let open = state.withLock { (state: inout State) -> [AsyncStream<AgentEnding>.Continuation] in
            defer { state = State(isOver: true) }
            return Array(state.open.values)
        }
        let ending = await child.ending
        let fault = reading == .flooded ? "wrote over \(Self.mostUnread >> 20) MB at once" : "\(ending) while it played many episodes"
        for episode in open { episode.yield(.failed(fault: fault)) }
    }

    /// Ends the episode that a line names; other lines are the agent's logs, or replies for stopped episodes.
    private func accept(_ line: [UInt8]) {
        guard let reply = try? JSONValue.read(line), let key = reply["key"]?.string else { return }
        let ending: AgentEnding
        if let error = reply["error"]?.string, !error.isEmpty {
            ending = .failed(fault: "failed" + CommandFault.end(of: error))
        } else if let output = reply["output"]?.string {
            ending = .finished(output: output)
        } else if reply["error"] != nil || reply["output"] != nil {
            ending = .failed(fault: "ended an episode with neither 'output' nor 'error' as a string")
        } else {
            return
        }
        remove(key)?.yield(ending)
    }

    /// Takes an episode from the open ones, and ends a retired process that has no other.
    private func remove(_ key: String) -> AsyncStream<AgentEnding>.Continuation? {
        let episode = state.withLock { $0.open.removeValue(forKey: key) }
        if state.withLock({ $0.isRetired && $0.open.isEmpty }) { child.stop() }
        return episode
    }
}
