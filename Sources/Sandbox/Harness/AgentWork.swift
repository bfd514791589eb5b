/// The running code of an agent for one episode: a process of its own, or a part of an `AgentHost`.
protocol AgentWork: Sendable {
    /// Waits until it has ended.
    func ending() async -> AgentEnding

    /// The end of its standard error, to follow a message; empty if it wrote none.
    var lastErrors: String { get }

    /// Records that it hangs, before it is stopped.
    func noteTimeout()

    /// Ends it without waiting.
    func stop()

    /// Waits, after `stop()`, until the processes that Autodidact started for this episode are gone.
    func awaitStop() async
}

/// The way in which an agent ended an episode.
enum AgentEnding: Sendable {
    case finished(output: String)
    /// The fault continues "the agent NAME".
    case failed(fault: String)
}

/// An agent's process that plays a single episode.
struct AgentProcess: AgentWork {
    private let child: ChildProcess

    /// The bytes at the end of the output that are judged.
    private static let outputKept = 1 << 20

    /// Starts the agent with a row on its standard input.
    init(_ command: UserCommand, variables: [String: String], row: String) {
        child = command.start(adding: variables, output: OutputBuffer(latest: Self.outputKept))
        child.send(Array((row + "\n").utf8))
        child.finishInput()
    }

    func ending() async -> AgentEnding {
        if case .success(.exited(0)) = await child.life.result { return .finished(output: child.output.text) }
        return .failed(fault: await child.ending)
    }

    var lastErrors: String { child.lastErrors }

    func noteTimeout() {}

    func stop() { child.stop() }

    func awaitStop() async { await child.end() }
}
