/// The user's programs in which the episodes of a task file are played: an agent, an environment or tools, but only one of these.
///
/// ```swift
/// var task = TaskRequest("goals.jsonl")
/// task.harness = Harness(environment: "python3 game.py")
/// ```
public struct Harness: Sendable, Hashable, Codable {
    /// The shell command of an agent, which calls the policy through the OpenAI API.
    public var agent: String?
    /// The shell command of an environment, or the address of an OpenEnv server.
    public var environment: String?
    /// The tools: `python`, `search:DIR`, `graph:FILE`, or the shell command of an MCP server.
    public var tools: [String]
    /// The maximum number of model calls in an episode; nil for the default.
    ///
    /// An episode that needs more calls counts as wrong.
    public var maximumTurns: Int?
    /// The time limit for one step of the user's program, in seconds; nil for the default.
    ///
    /// An episode that exceeds it is unscorable.
    public var stepSeconds: Double?
    /// The maximum number of episodes that run at the same time; nil for the default.
    public var episodesAtOnce: Int?
    /// The working directory of the commands; nil for Autodidact's own working directory.
    public var folder: String?

    /// The default of `maximumTurns` for agents and environments.
    public static let defaultTurns = 30
    /// The default of `maximumTurns` for tools.
    public static let defaultToolTurns = 8
    /// The default of `stepSeconds`.
    public static let defaultStepSeconds = 120.0
    /// The default of `episodesAtOnce`.
    public static let defaultEpisodesAtOnce = 32

    /// A harness with the default limits.
    public init(agent: String? = nil, environment: String? = nil, tools: [String] = []) {
        (self.agent, self.environment, self.tools) = (agent, environment, tools)
    }

    /// The options of the command line that state it, without its folder.
    public var options: [(name: String, value: String)] {
        let all: [(String, String?)] =
            [("--agent", agent), ("--env", environment)] + tools.map { ("--tools", $0) } + [
                ("--max-turns", maximumTurns.map { "\($0)" }), ("--step-timeout", stepSeconds.map { "\($0)s" }),
                ("--episodes-at-once", episodesAtOnce.map { "\($0)" }),
            ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }

    /// The option that names its programs, such as `--agent`.
    package var option: String { agent != nil ? "--agent" : environment != nil ? "--env" : "--tools" }

    /// The limits in force.
    package var limits: (turns: Int, step: Duration, episodesAtOnce: Int) {
        (
            maximumTurns ?? (tools.isEmpty ? Self.defaultTurns : Self.defaultToolTurns), .seconds(stepSeconds ?? Self.defaultStepSeconds),
            episodesAtOnce ?? Self.defaultEpisodesAtOnce
        )
    }
}

/// The running programs of a `Harness`, which give each row its environment.
package protocol HarnessProgram: Sendable {
    /// The protocol's version with a digest of the user's files, such as `agent/1 5d41402abc4b2a76`; it is known before `start()`.
    var version: String { get }
    /// Whether a copy of an environment can be continued; true until `start()` has found out.
    var isRepeatable: Bool { get }
    /// The tools that the policy may call; nil unless the harness consists of tools.
    var toolbox: (any Toolbox)? { get }

    /// Starts the programs; it is called once, before the first episode.
    ///
    /// - Throws: `HarnessError`, `SandboxError` or `CancellationError`.
    func start() async throws

    /// The environment of a problem.
    ///
    /// - Parameters:
    ///   - row: The problem's row, as one line of JSON.
    ///   - verifier: The row's verifier, for programs that give no verdict themselves.
    func environment(for problem: Problem, row: String, verifier: any Verifier) -> any Environment

    /// Checks that the user's files still match `version`.
    func confirm() throws(VerifierError)

    /// Ends all processes and waits until they are gone.
    func close() async
}

/// An error that rules out a user's agent, environment or tools; its description names the program, the fault and a remedy.
public struct HarnessError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The message, in one sentence.
    public let description: String

    /// An error with this sentence.
    package init(_ description: String) { self.description = description }
}
