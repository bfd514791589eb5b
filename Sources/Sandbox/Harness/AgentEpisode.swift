import Autodidact
import Synchronization
import Texts

/// An agent in one episode, with its requests that wait for a reply.
///
/// Requests that arrive together are answered one after another.
final class AgentEpisode: AgentSession {
    /// The agent's next move.
    enum Move: Sendable {
        /// It calls the model; the number names the call in `answer`.
        case call(Int, ModelCall)
        /// It has ended with code 0, after this output.
        case finished(output: String)
        /// It has crashed or timed out.
        case failed(String)
    }

    private enum Event: Sendable {
        case call(Int, ModelCall)
        case ended(AgentEnding)
        /// The wait of this number has taken too long.
        case late(Int)
    }

    private struct State {
        var waiting: [Int: CheckedContinuation<Action?, Never>] = [:]
        var calls = 0, waits = 0
        var isOver = false
        var refusal: String?
        var stored: [String: [ConversationTurn]] = [:]
    }

    /// The API key of this episode alone.
    let key: String
    /// The agent's command, for messages.
    let name: String

    private let work: any AgentWork
    private let patience: Duration
    private let events: AsyncStream<Event>
    private let send: AsyncStream<Event>.Continuation
    private let state = Mutex(State())

    /// Follows an agent that has been started.
    ///
    /// - Parameter patience: The time that it may take until its next call or its end.
    init(key: String, name: String, work: any AgentWork, patience: Duration) {
        self.key = key
        self.name = name
        self.work = work
        self.patience = patience
        (events, send) = AsyncStream.makeStream()
        Task { [send] in
            let ending = await work.ending()
            send.yield(.ended(ending))
        }
    }

    /// Waits for the agent's next move.
    func next() async -> Move {
        let wait = state.withLock { state in
            state.waits += 1
            return state.waits
        }
        let timer = Task { [patience, send] in
            try await Task.sleep(for: patience)
            send.yield(.late(wait))
        }
        defer { timer.cancel() }
        for await event in events {
            switch event {
            case .call(let number, let call): return .call(number, call)
            case .late(let number) where number != wait: continue
            case .late:
                work.noteTimeout()
                return failure("made no call and did not end within \(patience) (--step-timeout)")
            case .ended(.finished(let output)): return .finished(output: output)
            case .ended(.failed(let fault)): return failure(fault)
            }
        }
        return .failed("the agent \(name) was stopped")
    }

    /// Replies to a call; false if it does not wait for one.
    func answer(_ number: Int, with action: Action) -> Bool {
        let waiting = state.withLock { $0.waiting.removeValue(forKey: number) }
        waiting?.resume(returning: action)
        return waiting != nil
    }

    /// Kills the agent's processes, and gives up its open calls; `end()` waits until they are gone.
    func stop() {
        work.stop()
        send.finish()
        let waiting = state.withLock { state in
            defer { (state.waiting, state.isOver) = ([:], true) }
            return state.waiting.values
        }
        for call in waiting { call.resume(returning: nil) }
    }

    /// Kills the agent's processes, and waits until they are gone.
    func end() async {
        stop()
        await work.awaitStop()
    }

    func reply(to call: ModelCall) async -> Action? {
        await withCheckedContinuation { continuation in
            state.withLock { state in
                if state.isOver { return continuation.resume(returning: nil) }
                state.calls += 1
                state.waiting[state.calls] = continuation
                send.yield(.call(state.calls, call))
            }
        }
    }

    func noteRefusal(_ message: String) { state.withLock { $0.refusal = message } }

    func store(_ turns: [ConversationTurn], as id: String) { state.withLock { $0.stored[id] = turns } }

    func turns(storedAs id: String) -> [ConversationTurn]? { state.withLock { $0.stored[id] } }

    private func failure(_ fault: String) -> Move {
        let (refusal, calls) = state.withLock { ($0.refusal, $0.calls) }
        let refused = refusal.map { ", after a request was refused: \($0)" } ?? ""
        let remedy = refusal == nil && calls > 0 ? "; if the model's reply is the cause, catch that and print {\"correct\": false}" : ""
        return .failed("the agent \(name) \(fault)\(refused)\(work.lastErrors)\(remedy)")
    }
}
