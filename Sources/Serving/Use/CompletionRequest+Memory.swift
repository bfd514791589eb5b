import Autodidact

extension CompletionRequest {
    /// The question of a single-turn request: the system message if there is one, a blank line, and the user's message.
    ///
    /// Nil for longer conversations and for requests with tools or a response format, from which the server does not learn.
    var question: String? {
        guard prompts.count == 1, case .conversation(let conversation) = prompts[0], tools == nil, format == .text else { return nil }
        let turns = conversation.turns
        let isQuestion = turns.last?.speaker == .user && (turns.count == 1 || turns.count == 2 && turns[0].speaker == .system)
        return isQuestion ? turns.map(\.text).joined(separator: "\n\n") : nil
    }

    /// The system message with which `question` begins; nil if there is none.
    var systemMessage: String? {
        guard case .conversation(let conversation)? = prompts.first, conversation.turns.first?.speaker == .system else { return nil }
        return conversation.turns.first?.text
    }

    /// Whether a stored answer can satisfy the request, which must ask for one completion without logprobs.
    private var isForText: Bool { samples == 1 && alternatives == nil }

    /// A ticket that replays the answer of a memory entry in place of generating one.
    ///
    /// As an example in the prompt it would not do: small models do not copy it, and larger ones treat it as one example among several.
    ///
    /// It ends like a generated answer: at a stop string, or at the token limit.
    /// - Returns: Nil if the request asks for more than one text.
    func ticket(remembering entry: MemoryEntry, by engine: some GenerationEngine) -> GenerationTicket? {
        let stop = stops.compactMap { entry.answer.firstRange(of: $0)?.lowerBound }.min()
        let text = stop.map { String(entry.answer[..<$0]) } ?? entry.answer
        // A text that contains a special token cannot be encoded, so the model answers instead.
        guard isForText, let tokens = try? EnginePolicy(engine, name: model).encode(text) else { return nil }
        let most = maximumTokens ?? .max, isCut = tokens.count > most
        return .answered(
            tokens.prefix(most).map { GeneratedToken($0, logprob: nil) }, text: isCut ? engine.text(of: Array(tokens.prefix(most))) : text,
            stopReason: isCut ? .length : stop == nil ? .endOfText : .stopString, weights: engine.weights)
    }

    /// The same request with examples before its question, each a question and its answer.
    func reminded(of entries: [MemoryEntry]) -> CompletionRequest {
        guard !entries.isEmpty, case .conversation(var conversation) = prompts[0] else { return self }
        let shown = entries.reversed().flatMap { entry in
            [ConversationTurn(.user, entry.question), ConversationTurn(.assistant, entry.answer)]
        }
        conversation.turns.insert(contentsOf: shown, at: conversation.turns.count - 1)
        var reminded = self
        reminded.prompts = [.conversation(conversation)]
        return reminded
    }
}
