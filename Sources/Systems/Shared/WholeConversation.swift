import Autodidact

/// An environment whose every turn asks with the whole conversation, so that a notebook is searched by the latest observation.
struct WholeConversation: ExternalEnvironment {
    private var inner: any Environment
    private let problem: Problem
    private var conversation = AskedConversation([])

    init(_ inner: any Environment, of problem: Problem) { (self.inner, self.problem) = (inner, problem) }

    /// No process stands behind an environment without a limit, so a whole batch may run at once.
    var episodesAtOnce: Int? { inner.episodesAtOnce ?? 1024 }

    mutating func reset() async -> Transition {
        let transition = await inner.reset()
        if case .observation(problem.prompt, let verdict) = transition, let own = problem.conversation {
            return asking(.call(ModelCall(own), verdict: verdict))
        }
        return asking(transition)
    }

    mutating func step(_ action: Action) async -> Transition {
        conversation.turns.append(ConversationTurn(.assistant, action.text))
        return asking(await inner.step(action))
    }

    func close() async { await inner.close() }

    private mutating func asking(_ transition: Transition) -> Transition {
        if case .call(let call, _) = transition { conversation = call.conversation }
        guard case .observation(let text, let verdict) = transition else { return transition }
        conversation.turns.append(ConversationTurn(.user, text))
        return .call(ModelCall(conversation), verdict: verdict)
    }
}
