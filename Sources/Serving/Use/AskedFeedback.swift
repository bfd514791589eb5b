import Autodidact
import Texts

/// What the body of `POST /v1/feedback` says of an answer.
struct AskedFeedback: Sendable, Hashable {
    /// The answer's id.
    let answer: String
    /// Which of its choices is meant.
    let choice: Int
    /// Who says it, if the request names somebody.
    let user: String?
    /// What is said.
    let statement: Feedback.Statement

    /// The most bytes of a correction.
    private static let longestCorrection = 64 << 10
    private static let kinds = ["verdict", "rating", "correction", "preferred"]

    /// - Throws: Where the body is malformed, or says nothing or several things.
    init(body: [UInt8]) throws(APIError) {
        var fields = try RequestFields(body)
        guard let id = try fields.string("id"), !id.isEmpty else {
            throw .invalid(
                "'id' is missing: send the 'id' of the answer that is meant", parameter: "id", code: "missing_required_parameter")
        }
        let choice = try fields.whole("choice", in: 0...AskedAnswer.mostSamples - 1)
        user = fields.user()
        let said = Self.kinds.filter { fields.peek($0) != nil }
        // What was meant may be misspelt.
        if said.isEmpty { try fields.refuseRest() }
        guard let kind = said.first, said.count == 1 else {
            throw .invalid(
                "send one of 'verdict' (\"right\" or \"wrong\"), 'rating' (0 to 1), 'correction' (the right answer) and 'preferred' (the "
                    + "best choice), not \(said.isEmpty ? "none" : said.joined(separator: " and "))",
                parameter: said.last, code: "invalid_value")
        }
        var preferred: Int?
        switch kind {
        case "verdict":
            let verdict = try fields.string(kind) ?? ""
            guard let isRight = ["right": true, "wrong": false][verdict] else {
                throw .invalid("'verdict' is '\(verdict.shown)'; send \"right\" or \"wrong\"", parameter: kind, code: "invalid_value")
            }
            statement = .verdict(isRight: isRight)
        case "rating": statement = .rating(try fields.number(kind, in: 0...1) ?? 0)
        case "correction":
            let text = try fields.string(kind) ?? ""
            guard !text.collapsingSpace.isEmpty, text.utf8.count <= Self.longestCorrection else {
                throw .invalid(
                    "'correction' has \(text.utf8.count) bytes; send the whole right answer, of 1 to \(Self.longestCorrection)",
                    parameter: kind, code: "invalid_value")
            }
            statement = .correction(text)
        default:
            preferred = try fields.whole(kind, in: 0...AskedAnswer.mostSamples - 1)
            if choice != nil {
                throw .invalid(
                    "'choice' has no effect beside 'preferred', which names one itself", parameter: "choice", code: "invalid_value")
            }
            statement = .preference
        }
        (answer, self.choice) = (id, preferred ?? choice ?? 0)
        try fields.refuseRest()
    }
}

extension RequestFields {
    /// Who asks, by either name that clients of OpenAI's interface have for it; nil where nobody is named.
    mutating func user() -> String? {
        let named = [node("user"), node("safety_identifier")].compactMap { node -> String? in
            switch node {
            case .string(let name), .number(let name): name
            // Anything may stand there.
            default: nil
            }
        }
        return named.first
    }
}

extension AskedAnswer {
    /// What is asked, where a single question is: the system's message if there is one, a blank line, and the user's.
    ///
    /// Longer conversations, tools and formats are no questions that something could be learned from.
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

    /// Whether an answer that is known can stand for the one that is asked for: a single text, without logprobs or a trace.
    private var isForText: Bool { samples == 1 && alternatives == nil }

    /// The answer of an entry as an engine would tell it, in the place of one that the model would write.
    ///
    /// Small models do not take an answer from their prompt, and to others it would be one example among several.
    ///
    /// It ends where the model's own would: at a stop string, or at the limit of tokens.
    /// - Returns: Nil where the request asks for more than a text.
    func ticket(remembering entry: MemoryEntry, by engine: some GenerationEngine) -> GenerationTicket? {
        let stop = stops.compactMap { entry.answer.firstRange(of: $0)?.lowerBound }.min()
        let text = stop.map { String(entry.answer[..<$0]) } ?? entry.answer
        // Of a text that spells a mark there are no tokens to tell of.
        guard isForText, let tokens = try? EnginePolicy(engine, name: model).encode(text) else { return nil }
        let most = maximumTokens ?? .max, isCut = tokens.count > most
        return .answered(
            tokens.prefix(most).map { GeneratedToken($0, logprob: nil) }, text: isCut ? engine.text(of: Array(tokens.prefix(most))) : text,
            stopReason: isCut ? .length : stop == nil ? .endOfText : .stopString, weights: engine.weights)
    }

    /// The same request with examples before its question, each a question and its answer.
    func reminded(of entries: [MemoryEntry]) -> AskedAnswer {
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
