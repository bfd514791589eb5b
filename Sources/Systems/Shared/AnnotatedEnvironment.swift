import Autodidact

/// An environment whose question is shown with further text, such as a plan or an earlier attempt.
struct AnnotatedEnvironment: ExternalEnvironment {
    /// Where the text stands.
    enum Place { case beforeQuestion, afterQuestion }

    private var inner: any Environment
    private let place: Place
    private let chat: String
    private let lines: String
    /// The index of the question among the messages.
    private var question: Int?

    /// - Parameters:
    ///   - chat: The text for a conversation.
    ///   - lines: The text for a model without a chat format.
    init(_ inner: any Environment, _ place: Place, chat: String, lines: String) {
        (self.inner, self.place, self.chat, self.lines) = (inner, place, chat, lines)
    }

    var episodesAtOnce: Int? { inner.episodesAtOnce ?? Harness.defaultEpisodesAtOnce }

    mutating func reset() async -> Transition {
        let transition = await inner.reset()
        if case .observation(let text, _) = transition {
            let ended = text.hasSuffix("\n") ? text : text + "\n"
            return .observation(place == .beforeQuestion ? lines + "\n" + text : ended + lines + "\n")
        }
        if case .call(let call, _) = transition { question = call.conversation.turns.lastIndex { $0.speaker == .user } }
        return annotated(transition)
    }

    mutating func step(_ action: Action) async -> Transition { annotated(await inner.step(action)) }

    func close() async { await inner.close() }

    private func annotated(_ transition: Transition) -> Transition {
        guard case .call(var call, let verdict) = transition, let question else { return transition }
        let text = call.conversation.turns[question].text
        call.conversation.turns[question].text = place == .beforeQuestion ? chat + "\n\n" + text : text + "\n\n" + chat
        return .call(call, verdict: verdict)
    }
}
