public import Autodidact
import Texts

/// An episode with tools: a turn with calls gets their results, and a turn without is the answer, which the verifier judges.
///
/// A faulty call gives an error that the policy reads. Running out of turns is wrong, and a tool's failure is unscorable. If the problem's
/// conversation lists tools, only those of the toolbox are offered.
public struct ToolEnvironment: ExternalEnvironment {
    /// The most episodes that may run at the same time.
    public let episodesAtOnce: Int?

    private let problem: Problem
    private let toolbox: any Toolbox
    private let verifier: any Verifier
    private let maximumTurns: Int
    private var offered: [ToolDefinition] = []
    private var conversation = AskedConversation([])
    private var turns = 0

    /// The most Unicode scalars of a result that the policy reads; the middle of a longer one is cut.
    public static let longestResult = 4_000

    /// The environment of a problem; `maximumTurns` counts the answer too.
    public init(
        problem: Problem, toolbox: any Toolbox, verifier: any Verifier, maximumTurns: Int = Harness.defaultToolTurns,
        episodesAtOnce: Int = Harness.defaultEpisodesAtOnce
    ) {
        (self.problem, self.toolbox, self.verifier) = (problem, toolbox, verifier)
        (self.maximumTurns, self.episodesAtOnce) = (maximumTurns, episodesAtOnce)
    }

    /// The problem with the tools, or in `ToolSyntax.lines` its prompt alone.
    public mutating func reset() async -> Transition {
        turns = 0
        do { offered = try offeredTools() } catch { return .outcome(.unscorable(reason: error.description)) }
        guard toolbox.syntax == .chat else { return .observation(problem.prompt) }
        conversation = problem.question.asked
        conversation.tools = "[" + offered.map(\.json).joined(separator: ", ") + "]"
        return .call(ModelCall(conversation))
    }

    /// The results of the turn's calls, which run in order, or the verdict on its answer.
    public mutating func step(_ action: Action) async -> Transition {
        turns += 1
        let syntax = toolbox.syntax, (words, calls) = syntax.split(action.text, tools: offered)
        let isMalformed = syntax == .chat && words.contains(ToolCall.opening)
        guard isMalformed || !calls.isEmpty else { return .outcome(await verifier.verdict(on: action.text, for: problem)) }
        guard turns < maximumTurns else { return .outcome(.wrong("there was no answer after \(counted(maximumTurns, "turn"))")) }
        if isMalformed {
            // Some chat templates accept a tool's message only after a valid call.
            conversation.turns += [ConversationTurn(.assistant, action.text), ConversationTurn(.user, Self.malformed)]
            return .call(ModelCall(conversation))
        }
        var results: [String] = []
        for call in calls {
            switch await result(of: call) {
            case .output(let text): results.append(Self.cut(text))
            case .error(let message): results.append(Self.cut("error: " + message))
            case .failure(let reason): return .outcome(.unscorable(reason: reason))
            }
        }
        guard syntax == .chat else { return .observation(results.joined() + "\n") }
        append(words, calls: calls, results: results)
        return .call(ModelCall(conversation))
    }

    private static let malformed =
        "error: a tool call must be one valid JSON object with the tool's name and its arguments; no tool was run"

    private func offeredTools() throws(HarnessError) -> [ToolDefinition] {
        let tools = toolbox.tools
        guard let own = problem.conversation?.tools else { return tools }
        guard ToolCall.split(problem.reference).calls.isEmpty else {
            throw HarnessError("the row's answer is a tool call, but with --tools the final answer is judged; give that, or drop --tools")
        }
        guard case .array(let definitions)? = try? JSONNode.read(own) else { throw HarnessError("the row's 'tools' must be a JSON list") }
        let names = definitions.map { ($0[["function", "name"]] ?? $0[["name"]] ?? $0).anything }
        if let missing = names.first(where: { name in !tools.contains { $0.name == name } }) {
            throw HarnessError("the row's 'tools' lists '\(missing.shown)', which --tools does not provide; add it, or remove the field")
        }
        return names.isEmpty ? tools : tools.filter { names.contains($0.name) }
    }

    private func result(of call: ToolCall) async -> ToolResult {
        guard let tool = offered.first(where: { $0.name == call.name }) else { return .unknown(call.name, among: offered) }
        // A schema beyond the subset that `JSONSchema` reads is left to the tool, which checks its arguments anyway.
        if let violation = try? JSONSchema(JSONNode.read(tool.parameters)).violation(to: JSONNode.read(call.arguments)) {
            return .error("invalid arguments for \(tool.name): \(violation)")
        }
        return await toolbox.result(of: call, for: problem)
    }

    private mutating func append(_ words: String, calls: [ToolCall], results: [String]) {
        var reply = ConversationTurn(.assistant, words)
        // Mistral's templates accept only ids of nine letters and digits.
        reply.calls = zip(calls, (conversation.turns.flatMap(\.calls).count + 1)...).map { call, number in
            ToolCall(id: "call" + "0000\(number)".suffix(5), name: call.name, arguments: call.arguments)
        }
        conversation.turns.append(reply)
        for (call, result) in zip(reply.calls, results) {
            var message = ConversationTurn(.tool, result)
            message.callID = call.id
            conversation.turns.append(message)
        }
    }

    private static func cut(_ text: String) -> String {
        let scalars = text.unicodeScalars, excess = scalars.count - longestResult
        guard excess > 0 else { return text }
        if text.hasImages { return text.images.map(\.mark).joined() + cut(text.withoutImages) }
        let (start, end) = (String(scalars.prefix(longestResult * 3 / 4)), String(scalars.suffix(longestResult / 4)))
        return "\(start)\n[\(counted(excess, "character")) cut]\n\(end)"
    }
}
