import Autodidact
import TestSupport
import Testing

@testable import TaskLibrary

@Suite("episodes with tools")
struct ToolEnvironmentTests {
    /// Repeats its argument, or fails.
    private struct Echo: Toolbox {
        let tools = [ToolDefinition(name: "echo", summary: "Repeats.", required: ["text": "Any."])]
        let isRepeatable = false

        func result(of call: ToolCall, for problem: Problem) async -> ToolResult {
            call.string("text") == "crash" ? .failure("it crashed") : .output("<\(call.string("text") ?? "")>")
        }
    }

    private static let problem = Problem(task: "t", canonical: "q", prompt: "Which?", reference: "7", level: 1)
    private static let search = DocumentSearch(passages: ["the key is 7"])

    private static func calling(_ texts: String...) -> String { ToolCall.text("", calling: texts.map(Echo().tools[0].call)) }

    private static func environment(_ toolbox: any Toolbox = Echo(), _ problem: Problem = problem) -> ToolEnvironment {
        ToolEnvironment(problem: problem, toolbox: toolbox, verifier: AnswerVerifier(.exact), maximumTurns: 3)
    }

    private static func play(_ turns: String..., in environment: ToolEnvironment = environment()) async -> Transition {
        var environment = environment, transition = await environment.reset()
        for turn in turns { transition = await environment.step(Action(turn)) }
        return transition
    }

    private static func conversation(of transition: Transition) throws -> AskedConversation {
        let call: ModelCall? = if case .call(let call, _) = transition { call } else { nil }
        return try #require(call).conversation
    }

    @Test("each call gets an id of nine characters, and a message with its result")
    func results() async throws {
        let conversation = try Self.conversation(of: await Self.play("Well.\n" + Self.calling("a", "b"), Self.calling("c")))
        #expect(conversation.turns.map(\.speaker) == [.user, .assistant, .tool, .tool, .assistant, .tool])
        #expect(conversation.turns.map(\.text) == ["Which?", "Well.", "<a>", "<b>", "", "<c>"])
        #expect(conversation.turns.flatMap(\.calls).map(\.id) == ["call00001", "call00002", "call00003"])
        #expect(conversation.turns.compactMap(\.callID) == ["call00001", "call00002", "call00003"])
        #expect(conversation.tools == "[\(Echo().tools[0].json)]")
    }

    @Test("the verifier judges the answer, running out of turns is wrong, and a failure is unscorable")
    func outcomes() async {
        let call = Self.calling("a")
        #expect(await Self.play(call, call, "7").outcome?.isCorrect == true)
        #expect(await Self.play("8").outcome?.reward == 0)
        #expect(await Self.play(call, call, Self.calling("crash")).outcome == .wrong("there was no answer after 3 turns"))
        #expect(await Self.play(Self.calling("crash")).outcome == .unscorable(reason: "it crashed"))
    }

    @Test(
        "the model reads its faults",
        arguments: [
            (#"{"name": "eco", "arguments": {}}"#, "there is no tool 'eco'; the tools are echo"),
            (#"{"name": "echo", "arguments": {}}"#, "has no property 'text'"),
            (#"{"name": "echo", "arguments": {"text": 3}}"#, "is not of type string"), (#"{"name": "echo", "#, "valid JSON"),
        ])
    func faults(json: String, words: String) async throws {
        let last = try #require(try Self.conversation(of: await Self.play("<tool_call>\(json)</tool_call>")).turns.last)
        #expect(last.text.hasPrefix("error: ") && last.text.contains(words))
    }

    @Test("a long result keeps both ends and says how much was cut")
    func cut() async throws {
        let text = try Self.conversation(of: await Self.play(Self.calling(String(repeating: "é", count: 4_098)))).turns[2].text
        #expect(text.hasPrefix("<é") && text.hasSuffix("é>") && text.contains("\n[100 characters cut]\n") && text.count < 4_030)
    }

    @Test("only the model's own tokens are learned, in one sequence", arguments: [ToolSyntax.chat, .lines])
    func mask(syntax: ToolSyntax) async throws {
        let policy = SpellingPolicy(contextLength: 4_096), tools = Self.search.tools
        let turns = [syntax.text("Hm.", calling: [tools[0].call(with: "key")], tools: tools), "7"]
        let environment = Self.environment(syntax == .chat ? Self.search : LineTools(Self.search))
        let state = try await InteractionState(starting: Self.problem, environment: environment, policy: policy)
            .after(replaying: turns, by: policy)
        let episode = try #require(state.episode(origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0)))
        let sequence = TrainingExample(episode).sequence
        #expect(episode.verdict.isCorrect && !episode.turns.contains { $0.beginsSequence })
        #expect(policy.decode(sequence.targets).contains("the key is 7"))
        #expect(policy.decode(sequence.targets.indices.filter(sequence.isTrained).map { sequence.targets[$0] }) == turns.joined())
    }

    @Test("in lines only a last line that names a tool is a call")
    func lines() async {
        let tools = Echo().tools, split = ToolSyntax.lines.split("so\necho: a: \"b\"\n", tools: tools)
        #expect(split.words == "so" && split.calls.map { $0.string("text") } == ["a: \"b\""])
        for text in ["echo: a\n7", "answer: 7", ""] { #expect(ToolSyntax.lines.split(text, tools: tools).calls.isEmpty) }
        let transition = await Self.play("echo: a", in: Self.environment(LineTools(Echo())))
        let observed: String? = if case .observation(let text, _) = transition { text } else { nil }
        #expect(observed == "<a>\n")
    }

    @Test("a row's own tools select among those of the toolbox, and others are refused")
    func ownTools() async throws {
        let both = try CombinedToolbox([Echo(), Self.search])
        func start(listing name: String, answer: String = "7") async -> Transition {
            let tools = "[\(ToolDefinition(name: name, summary: "", parameters: "{}").json)]"
            let conversation = AskedConversation([ConversationTurn(.user, "Which?")], tools: tools)
            return await Self.play(in: Self.environment(both, Problem(task: "t", conversation: conversation, reference: answer, level: 1)))
        }
        #expect(try Self.conversation(of: await start(listing: "search")).tools == "[\(Self.search.tools[0].json)]")
        let (unknown, call) = (await start(listing: "weather").outcome, await start(listing: "echo", answer: Self.calling("a")).outcome)
        #expect(unknown?.reward == nil && unknown?.feedback.contains("lists 'weather'") == true)
        #expect(call?.reward == nil && call?.feedback.contains("answer is a tool call") == true)
    }

    @Test("a union routes calls, finds its graph, and refuses a name twice")
    func union() async throws {
        let graph = KnowledgeGraph(triples: [.init("a", "r", "b")]), all = try CombinedToolbox([Self.search, LineTools(graph), Echo()])
        #expect(all.graph?.triples == graph.triples && Self.search.graph == nil && !all.isRepeatable && all.syntax == .chat)
        #expect(await all.result(of: Echo().tools[0].call(with: "a"), for: Self.problem) == .output("<a>"))
        #expect(throws: HarnessError.self) { try CombinedToolbox([all, Self.search]) }
    }
}
