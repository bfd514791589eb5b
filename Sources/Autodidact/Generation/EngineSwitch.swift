import Randomness
import Synchronization

/// An engine that forwards to another engine, which can be hot-swapped while requests are in flight.
///
/// Each request is completed by the engine that accepted it, so no response is dropped or written by two engines. All engines must share
/// one tokenizer and one conversation format.
///
///     let served = EngineSwitch(first)
///     async let work: Void = served.run()
///     served.replace(by: better)  // new requests go to `better`
public final class EngineSwitch: GenerationEngine {
    private struct State {
        var engine: any GenerationEngine
        /// How many engines there were before.
        var number = 0
        var isStopped = false
    }

    private let state: Mutex<State>
    /// The engines that have to be run.
    private let engines: AsyncStream<any GenerationEngine>
    private let arrival: AsyncStream<any GenerationEngine>.Continuation

    /// Creates a switch with its first engine, which `run` runs.
    public init(_ engine: any GenerationEngine) {
        state = Mutex(State(engine: engine))
        (engines, arrival) = AsyncStream.makeStream()
        arrival.yield(engine)
    }

    /// The engine that takes requests now.
    public var current: any GenerationEngine { state.withLock { $0.engine } }

    /// Replaces the current engine, which stops once it has completed its accepted requests.
    public func replace(by next: any GenerationEngine) {
        let last = state.withLock { state -> (any GenerationEngine)? in
            if state.isStopped { return nil }
            defer { (state.engine, state.number) = (next, state.number + 1) }
            // Schedule it to run before any request can reach it.
            arrival.yield(next)
            return state.engine
        }
        last?.stop()
    }

    /// Submits a request to the current engine.
    public func submit(_ request: GenerationRequest) throws(GenerationRefusal) -> GenerationTicket {
        while true {
            let (engine, number, isStopped) = state.withLock { ($0.engine, $0.number, $0.isStopped) }
            if isStopped { throw .stopped }
            do {
                return try engine.submit(request)
            } catch {
                // It was replaced between the two lines above.
                guard error == .stopped, state.withLock({ $0.number != number }) else { throw error }
            }
        }
    }

    /// Runs all engines until `stop` is called and their accepted requests are complete.
    public func run() async {
        await withTaskGroup(of: Void.self) { group in
            for await engine in engines { group.addTask { await engine.run() } }
        }
    }

    /// Stops accepting requests.
    public func stop() {
        let last = state.withLock { state in
            state.isStopped = true
            return state.engine
        }
        arrival.finish()
        last.stop()
    }

    /// The current engine's context length.
    public var contextLength: Int { current.contextLength }
    /// The current engine's limit on the sequences of one request.
    public var sequencesAtMost: Int { current.sequencesAtMost }
    /// The current engine's vocabulary size.
    public var vocabularySize: Int { current.vocabularySize }
    /// The current engine's tool-call syntax.
    public var toolCallForm: ToolCallForm? { current.toolCallForm }
    /// Whether the current engine supports constraints.
    public var takesConstraints: Bool { current.takesConstraints }
    /// The current engine's end-of-turn token.
    public var endOfTurn: TokenID? { current.endOfTurn }
    /// The identifier of the current engine's weights.
    public var weights: String? { current.weights }
    /// The engine that currently answers.
    public var answering: any GenerationEngine { current.answering }

    /// The current engine's tokens for a text.
    public func prompt(of text: String) throws(GenerationRefusal) -> [TokenID] { try current.prompt(of: text) }
    /// The current engine's reason for rejecting the messages, if any.
    public func refusal(of turns: [ConversationTurn]) -> String? { current.refusal(of: turns) }
    /// The current engine's tokens for the messages.
    public func prompt(of turns: [ConversationTurn]) -> [TokenID] { current.prompt(of: turns) }
    /// The current engine's tokens for a conversation.
    public func prompt(of conversation: AskedConversation) throws(ConversationRefusal) -> [TokenID] {
        try current.prompt(of: conversation)
    }
    /// The current engine's tokens for a follow-up turn.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID]? { current.followUp(to: text, isClosed: isClosed) }
    /// The current engine's spelling of a token.
    public func spelling(of token: TokenID) -> TokenSpelling { current.spelling(of: token) }
    /// The current engine's text for tokens.
    public func text(of tokens: [TokenID]) -> String { current.text(of: tokens) }
}
