package import Autodidact
import Synchronization
import Texts

/// A user's agent in any language, which calls the policy through the OpenAI API; each episode has a process, or all share one.
///
/// docs/guides/agents.md states the protocol. The agent's requests become the calls of an environment, so rollouts batch them.
package final class AgentProgram: HarnessProgram {
    private struct State {
        var baseURL: String?
        var server: Task<Void, any Error>?
        /// The running episodes, by API key.
        var episodes: [String: AgentEpisode] = [:]
        /// Whether the agent has asked to play all episodes in one process.
        var startsOnce = false
        /// The processes that have been started for that; new episodes go to the last.
        var hosts: [AgentHost] = []
        /// The warnings that have been given.
        var warnings: Set<String> = []
    }

    private let command: UserCommand
    private let endpoint: any AgentEndpoint
    private let limits: (turns: Int, step: Duration, episodesAtOnce: Int)
    private let notify: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// The agent of a harness; nothing is started yet.
    ///
    /// - Throws: `HarnessError` if its command cannot be run.
    package init(_ harness: Harness, endpoint: any AgentEndpoint, notify: @escaping @Sendable (String) -> Void) throws(HarnessError) {
        command = try UserCommand(harness.agent ?? "", role: "agent", folder: harness.folder)
        (self.endpoint, limits, self.notify) = (endpoint, harness.limits, notify)
    }

    package var version: String { "agent/1 \(command.digest)" }

    /// False: an agent may change the world, and its process cannot be copied.
    package var isRepeatable: Bool { false }

    package var toolbox: (any Toolbox)? { nil }

    package func start() async throws {
        let (addresses, listening) = AsyncStream.makeStream(of: String.self)
        let server = Task { [endpoint, weak self] in
            defer { listening.finish() }
            try await endpoint.serve { [weak self] key in
                self?.episode(withKey: key)
            } listening: {
                listening.yield($0)
            }
        }
        state.withLock { $0.server = server }
        guard let address = await addresses.first(where: { _ in true }) else {
            try Task.checkCancellation()
            return try await server.value
        }
        state.withLock { $0.baseURL = address }
    }

    package func environment(for problem: Problem, row: String, verifier: any Verifier) -> any Environment {
        AgentEnvironment(program: self, problem: problem, row: row, verifier: verifier, episodesAtOnce: limits.episodesAtOnce)
    }

    package func confirm() throws(VerifierError) { try command.confirm() }

    package func close() async {
        let ended = state.withLock { state in
            defer { state = State() }
            return state
        }
        for episode in ended.episodes.values { episode.stop() }
        for episode in ended.episodes.values { await episode.end() }
        for host in ended.hosts { await host.end() }
        ended.server?.cancel()
        _ = await ended.server?.result
    }

    /// Starts the agent on a row with a new API key; nil unless the server listens.
    fileprivate func begin(row: String) -> AgentEpisode? {
        let key = "sk-" + (0..<3).map { _ in String(UInt64.random(in: .min ... .max), radix: 16) }.joined()
        return state.withLock { state in
            guard let address = state.baseURL else { return nil }
            var variables = ["OPENAI_BASE_URL": address, "OPENAI_API_BASE": address, "OPENAI_API_KEY": key, AgentHost.variable: "one"]
            // The OpenAI Agents SDK would post each episode to api.openai.com.
            let tracing = "OPENAI_AGENTS_DISABLE_TRACING"
            variables[tracing] = UserCommand.variables[tracing] ?? "1"
            // A proxy of the user's could not reach this machine's loopback interface.
            let exempt = [UserCommand.variables["no_proxy"] ?? UserCommand.variables["NO_PROXY"], "127.0.0.1"].compactMap(\.self)
            for name in ["NO_PROXY", "no_proxy"] { variables[name] = exempt.first == "*" ? "*" : exempt.joined(separator: ",") }
            if state.startsOnce && state.hosts.last?.isAvailable != true { state.hosts.append(AgentHost(command, variables: variables)) }
            let work: any AgentWork = state.hosts.last?.begin(key: key, row: row) ?? AgentProcess(command, variables: variables, row: row)
            let episode = AgentEpisode(key: key, name: command.name, work: work, patience: limits.step)
            state.episodes[key] = episode
            return episode
        }
    }

    /// Ends an episode's processes, after which its key is refused.
    fileprivate func end(_ episode: AgentEpisode) async {
        await episode.end()
        state.withLock { $0.episodes[episode.key] = nil }
    }

    /// Gives all further episodes to one process, which is replaced if it ends or an episode hangs in it.
    fileprivate func startOnce() { state.withLock { $0.startsOnce = true } }

    fileprivate func warnOfConstraint() {
        warnOnce("the agent asks for a response format, a required tool call or strict tools, which only a local model is held to")
    }

    private func episode(withKey key: String) -> AgentEpisode? {
        if key == AgentHost.placeholderKey {
            warnOnce("the agent starts once, so its OPENAI_API_KEY is refused; send each episode's own key, which is play's api_key")
        }
        return state.withLock { $0.episodes[key] }
    }

    private func warnOnce(_ warning: String) {
        if state.withLock({ $0.warnings.insert(warning).inserted }) { notify("warning: " + warning) }
    }
}

/// One episode of an agent as an environment: a request is an observation, and the agent's end is the outcome.
private struct AgentEnvironment: ExternalEnvironment {
    let program: AgentProgram
    let problem: Problem
    let row: String
    let verifier: any Verifier
    let episodesAtOnce: Int?
    var episode: AgentEpisode?
    /// The number of the call that waits for its reply.
    var pending = 0

    mutating func reset() async -> Transition {
        episode = program.begin(row: row)
        let move = await episode?.next()
        guard let first = episode, case .finished(let output)? = move, AgentHost.isRequested(by: output) else {
            return await transition(after: move)
        }
        program.startOnce()
        await program.end(first)
        episode = program.begin(row: row)
        return await next()
    }

    mutating func step(_ action: Action) async -> Transition {
        if action.lacksConstraint { program.warnOfConstraint() }
        guard episode?.answer(pending, with: action) == true else {
            return .outcome(.unscorable(reason: "an agent's episode cannot be continued from an earlier state, or after its end"))
        }
        return await next()
    }

    func close() async {
        if let episode { await program.end(episode) }
    }

    private mutating func next() async -> Transition {
        let move = await episode?.next()
        return await transition(after: move)
    }

    private mutating func transition(after move: AgentEpisode.Move?) async -> Transition {
        guard let episode, let move else { return .outcome(.unscorable(reason: "the agent's server is not running")) }
        switch move {
        case .call(let number, let call):
            pending = number
            return .call(call)
        case .finished(let output): return .outcome(await verdict(on: output, of: episode.name))
        case .failed(let reason): return .outcome(.unscorable(reason: reason))
        }
    }

    /// The verdict on the last line of the agent's output, or else the verifier's on all of it.
    private func verdict(on output: String, of name: String) async -> Verdict {
        let lines = output.withoutOuterSpace.split(whereSeparator: \.isNewline), line = String(lines.last ?? "")
        do {
            let verdict = try CommandAnswer(Array(line.withoutByteOrderMark.utf8), id: nil).verdict
            return verdict.reward == nil ? .unscorable(reason: "the agent \(name): \(verdict.feedback)") : verdict
        } catch {
            // An answer in JSON may have a field 'score' of its own, but a faulty verdict must not be judged as an answer.
            let fields = JSONNode.parts(of: line)?.compactMap(\.name) ?? []
            if fields.contains("correct") || fields.contains("unscorable")
                || fields.contains("score") && Set(fields).isSubset(of: CommandAnswer.fields) || fields == ["reward"]
                || fields.isEmpty && line.contains(/^\{\s*['"]?(correct|score|reward|unscorable)['"]?\s*:/)
            {
                return .unscorable(reason: "the last line of the agent \(name) is not a verdict: \(error)")
            }
        }
        if lines.contains(where: { $0.starts(with: "{\"correct\":") }) {
            return .unscorable(reason: "the agent \(name) printed '\(line.shown)' after its verdict; write logs to standard error")
        }
        switch await verifier.verdict(on: output.withoutOuterSpace, for: problem) {
        case .wrong(let score, let feedback): return .wrong(score: score, feedback: "output ending '\(line.shown)': \(feedback)")
        case .unscorable(let reason):
            return .unscorable(reason: "the last line of the agent \(name), '\(line.shown)', is not a verdict, and \(reason)")
        case let correct: return correct
        }
    }
}
