import Backends
import LanguageModel
import Randomness
import Synchronization
import TestSupport
import Testing
import Texts

@testable import Autodidact

@Suite("Episodes of model calls")
struct ModelCallTests {
    private let tokenizer: BPETokenizer
    private let problem = Problem(task: "calls", canonical: "1", prompt: "1", reference: "", level: 1)
    private static let tools = #"[{"type": "function", "function": {"name": "f"}}]"#

    init() throws {
        tokenizer = try BPETrainer(vocabularySize: 259, specialTokens: ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]).train(on: [])
    }

    private func policy(_ format: ConversationFormat = .chatML) throws -> EmbeddedPolicy {
        let tiny = try TinyModel.make(seed: 1, context: 1024)
        let model = ModelDirectory(
            configuration: tiny.configuration, generation: tiny.generation, tokenizer: tokenizer, transformer: tiny.transformer)
        return EmbeddedPolicy(model, name: "tiny", conversation: try ConversationEncoder(format, tokenizer: tokenizer))
    }

    /// An agent as a function from the replies so far to its next call.
    private struct Agent: ExternalEnvironment {
        var episodesAtOnce: Int? = 4
        var closed: @Sendable () -> Void = {}
        let next: @Sendable ([String]) -> ModelCall?
        var replies: [String] = []

        func reset() -> Transition { next(replies).map { .call($0) } ?? .outcome(.correct) }

        mutating func step(_ action: Action) -> Transition {
            replies.append(action.text)
            return reset()
        }

        func close() { closed() }
    }

    private static func call(_ texts: [String]) -> ModelCall {
        ModelCall(AskedConversation(texts.enumerated().map { ConversationTurn($0.isMultiple(of: 2) ? .user : .assistant, $1) }))
    }

    private func episodes(of agent: Agent, by policy: any Policy, count: Int = 1) async throws -> [Episode] {
        try await Rollouts(policy: policy, environment: { _ in agent }, maximumTurns: 8, meter: PhaseMeter(clock: ManualClock())).episodes(
            on: [problem], origins: [RolloutOrigin(weightsHash: "", key: SeedTree(root: 1))], count: count,
            options: SamplingOptions(maximumTokens: 6))[0]
    }

    @Test("a repeated reply keeps its sampled tokens, although its text encodes to others")
    func continued() async throws {
        let policy = try policy()
        let episode = try await episodes(of: Agent { $0.count == 2 ? nil : Self.call(["a"] + $0.flatMap { [$0, "b"] }) }, by: policy)[0]
        #expect(episode.turns.compactMap(\.call?.link) == [.first, .continued])
        #expect(policy.encode(episode.turns[1].text ?? "") != episode.turns[1].tokens)
        let sequence = TrainingExample(episode).sequence, scored = try await policy.logprobs(of: [ScoredSequence(sequence)])[0]
        #expect(sequence.restarts.isEmpty && sequence.trainedTokens == episode.sampledTokens)
        #expect(
            sequence.targets.indices.allSatisfy {
                !sequence.isTrained($0) || abs(scored.values[$0] - (sequence.behavior?.values[$0] ?? 0)) < 1e-5
            })
        #expect(CallCounts(of: [episode])?.sentence == "1 episode made 2 model calls; sampled tokens were put back in 1 of 1 later call")
    }

    @Test(
        "a tool's result follows the call as the chat template writes it, and is not learned",
        arguments: [ConversationFormat.chatML, .lines])
    func toolResult(format: ConversationFormat) async throws {
        let policy = try policy(format), opening = AskedConversation([ConversationTurn(.user, "a")], tools: Self.tools)
        var whole = opening, reply = ConversationTurn(.assistant, "")
        // The client has written the arguments in its own way.
        reply.calls = [ToolCall(id: "abcdefghi", name: "f", arguments: #"{"x":1}"#)]
        whole.turns += [reply, ConversationTurn(.tool, "42")]
        let agent = Agent { [whole] in $0.count == 2 ? nil : ModelCall($0.isEmpty ? opening : whole) }
        let said = ToolCall.text("", calling: [ToolCall(id: "", name: "f", arguments: #"{"x":   1}"#)])
        let state = try await InteractionState(starting: problem, environment: agent, policy: policy).after(saying: said, by: policy)
        let ending = try #require(tokenizer.decode(try policy.prompt(of: whole), skipSpecial: false).split(separator: "</tool_call>").last)
        let joined = tokenizer.decode(state.tokens, skipSpecial: false)
        #expect(state.steps[0].reply.call?.link == .continued && state.steps[0].observation == "42")
        #expect(joined.contains(#"{"x":   1}"#) && joined.hasSuffix(ending), "\(joined)")
        #expect(TrainingExample(state.sample).sequence.trainedTokens == state.steps[0].turn.tokens.count)
    }

    @Test("an episode of several conversations is one sequence to the objective, with the gradient of its parts")
    func split() async throws {
        let (policy, twin) = (try policy(), try policy())
        let agent = Agent { $0.count == 3 ? nil : Self.call($0.count == 2 ? ["a", $0[0], "c"] : [$0.isEmpty ? "a" : "b"]) }
        let episode = try await episodes(of: agent, by: policy)[0], sequence = TrainingExample(episode, advantage: 1).sequence
        #expect(episode.turns.compactMap(\.call?.link) == [.first, .encoded, .branched])
        #expect(episode.turns[4].tokens.starts(with: episode.turns[0].tokens + episode.turns[1].tokens))
        #expect(try await policy.logprobs(ofEpisodes: [ScoredSequence(sequence)])[0].values == sequence.behavior?.values)
        let parts = [0, 2, 4].map { TrainingSequence(context: episode.turns[$0].tokens, targets: episode.turns[$0 + 1].tokens) }
        let step = OptimizerParameters(learningRate: 1e-3)
        let whole = try await policy.learn(fromEpisodes: TrainingBatch([sequence]), objective: GroupRelative(), parameters: step)
        let apart = try await twin.learn(from: TrainingBatch(parts), objective: SupervisedFineTuning(), parameters: step)
        #expect(whole.objective.metrics["ratio/mean"] == 1 && whole.objective.tokens == apart.objective.tokens)
        #expect(abs(whole.optimizer.gradientNorm / apart.optimizer.gradientNorm - 1) < 1e-5)
    }

    @Test("episodes weigh alike, however many calls they make", arguments: [true, false])
    func weights(isImitation: Bool) async throws {
        let policy = try policy(), objective: any Objective = isImitation ? SupervisedFineTuning() : GroupRelative()
        var sequences: [TrainingSequence] = []
        for calls in [1, 5] {
            let episode = try await episodes(of: Agent { $0.count == calls ? nil : Self.call(["\($0.count)"]) }, by: policy)[0]
            sequences.append(TrainingExample(episode, advantage: 1).sequence)
        }
        let split = try #require(SplitBatch(TrainingBatch(sequences).weighingSequencesAlike(under: objective), for: objective))
        let slopes = split.evaluate(split.parts, policy: split.parts.sequences.compactMap(\.behavior)).slopes
        #expect(slopes.count == 6 && split.surrogate(of: split.parts)?.coefficients == slopes.map { $0.map(-) })
        #expect(abs(slopes[0].reduce(0, +) + 0.5) < 1e-5 && abs(slopes[1...].joined().reduce(0, +) + 0.5) < 1e-5)
    }

    @Test("an episode without a call is recorded, and trains nothing")
    func silent() async throws {
        let policy = try policy(), episode = try await episodes(of: Agent { _ in nil }, by: policy)[0], before = await policy.weightsHash
        let batch = TrainingBatch([TrainingExample(episode).sequence])
        _ = try await policy.learn(fromEpisodes: batch, objective: SupervisedFineTuning(), parameters: OptimizerParameters(learningRate: 1))
        #expect(episode.verdict == .correct && episode.sampledTokens == 0)
        #expect(await policy.weightsHash == before)
    }

    @Test("episodes do not depend on how many run at once, and all are closed")
    func concurrency() async throws {
        let policy = try policy(), closed = Mutex(0)
        var agent = Agent(closed: { closed.withLock { $0 += 1 } }) { $0.count == 2 ? nil : Self.call(["a"] + $0.flatMap { [$0, "b"] }) }
        let together = try await episodes(of: agent, by: policy, count: 9)
        agent.episodesAtOnce = 1
        #expect(
            try await episodes(of: agent, by: policy, count: 9).map { $0.turns.map(\.tokens) } == together.map { $0.turns.map(\.tokens) })
        #expect(closed.withLock { $0 } == 18 && Set(together.map(\.response)).count > 1)
    }

    @Test("the calls of many episodes share a batch")
    func batching() async throws {
        let policy = AnsweringPolicy(.replies { _ in "x" })
        _ = try await episodes(of: Agent { $0.count == 2 ? nil : Self.call(["\($0.count)"]) }, by: policy, count: 8)
        #expect(policy.asked.map(\.count) == [4, 4, 4, 4])
    }

    @Test("a call's token limit and stop strings hold, and the agent does not see the stop string")
    func limits() async throws {
        let agent = Agent { replies in
            var call = Self.call(["a"])
            if replies.isEmpty { call.maximumTokens = 2 } else { call.stopStrings = ["c"] }
            return replies.count == 2 ? nil : call
        }
        #expect(try await episodes(of: agent, by: AnsweringPolicy(.replies { _ in "xyzcd" }))[0].policyTurns.map(\.text) == ["xy", "xyz"])
    }

    @Test("a call's grammar is followed")
    func grammar() async throws {
        let agent = Agent { replies in
            var (call, grammar) = (Self.call(["a"]), TextGrammar())
            grammar.whole = grammar.add(.text(Array("yes".utf8)))
            call.constraint = { [grammar] _ in TextConstraint(grammar) }
            return replies.isEmpty ? call : nil
        }
        let played = try await episodes(of: agent, by: try policy(), count: 3)
        #expect(played.map(\.response) == ["yes", "yes", "yes"] && played[0].turns[1].logprobs?.count == played[0].sampledTokens)
    }
}
