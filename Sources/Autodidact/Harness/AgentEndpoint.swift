/// A server through which agents call the policy; `AgentServer` of the module `Serving` is one.
public protocol AgentEndpoint: Sendable {
    /// Serves requests on the loopback interface until its task is cancelled.
    ///
    /// - Parameters:
    ///   - session: Returns the episode that an API key belongs to; nil if no running episode has that key.
    ///   - listening: Called with the base URL once the server listens.
    func serve(session: @escaping @Sendable (_ key: String) -> (any AgentSession)?, listening: @escaping @Sendable (String) -> Void)
        async throws
}

/// A running episode of an agent, as its server sees it.
public protocol AgentSession: Sendable {
    /// The policy's reply, once its batch has been sampled; nil if the episode ends first.
    func reply(to call: ModelCall) async -> Action?

    /// Records why a request was refused, for the message if the agent then crashes.
    func noteRefusal(_ message: String)

    /// Stores the conversation up to a response, so that a later request of the episode can name it.
    func store(_ turns: [ConversationTurn], as id: String)

    /// The conversation that was stored under an id; nil if there is none.
    func turns(storedAs id: String) -> [ConversationTurn]?
}
