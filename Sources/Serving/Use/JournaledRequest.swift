import Autodidact

/// A request to a server that learns: its answer or its examples from the memory, and its record in the journal.
struct JournaledRequest: Sendable {
    /// The request, rewritten and with examples if the journal has any.
    private(set) var asked: CompletionRequest
    /// The memory's answer; nil if the model answers.
    private(set) var remembered: RememberedAnswer?
    /// The entry that answers, or those that are examples.
    private(set) var recalled: [MemoryEntry.ID] = []
    /// The rewrite of its question; nil if that is answered as it was asked.
    private(set) var rewrite: ServedRewrite?
    /// The name under which its answer is recorded; nil for the fingerprint that the client gets.
    var weights: String?
    private let journal: any UseJournal
    private let inquiry: Inquiry

    /// Consults the memory; nil for a request that is not a conversation, or that the journal cannot take.
    ///
    /// - Parameters:
    ///   - engine: Nil if an upstream API answers.
    ///   - notes: The request's notes, beside which the memory adds no examples, so that the prompt is the tested one.
    init?(_ asked: CompletionRequest, journal: any UseJournal, engine: (any GenerationEngine)?, notes: ServedNotes.Edition?)
        async throws(APIError)
    {
        guard asked.prompts.count == 1, case .conversation(let conversation) = asked.prompts[0] else { return nil }
        var inquiry = Inquiry(conversation, user: asked.user ?? "", format: asked.format.schema)
        var found: Recollection
        if let journal = journal as? any ConversationJournal {
            inquiry.isPrivate = journal.isPrivate && !inquiry.user.isEmpty
            found = await journal.recollection(for: inquiry)
        } else {
            guard inquiry.isSingleTurn, asked.tools == nil, asked.format == .text else { return nil }
            let entries = await journal.recall(for: inquiry.joined), own = entries.prefix(1).filter { $0.isAsked(by: inquiry.joined) }
            found = Recollection(matches: own.map { Recollection.Match($0) }, examples: entries)
        }
        (self.asked, self.journal, self.inquiry) = (asked, journal, inquiry)
        // A known answer to the question as it was asked comes before any rewrite.
        if let journal = journal as? any RewritingJournal, found.matches.allSatisfy({ $0.similarity != nil }),
            let rewrite = journal.rewrite(for: inquiry)
        {
            inquiry.conversation = rewrite.applied(to: conversation)
            (self.rewrite, self.asked.prompts) = (rewrite, [.conversation(inquiry.conversation)])
            found = await journal.recollection(for: inquiry)
        }
        remembered = try RememberedAnswer(found.matches, for: asked, inquiry: inquiry, engine: engine)
        recalled = remembered.map { [$0.match.entry.id] } ?? notes?.entries(shownFor: inquiry.question) ?? []
        // An entry would only confuse the model as an example before its own question.
        if found.matches.isEmpty, notes == nil, let engine { insert(found.examples, into: inquiry.conversation, engine: engine) }
    }

    /// Lets the answer take feedback while it is streamed.
    func begin(as origin: AnswerOrigin, at time: Double) {
        let unfinished = Array(repeating: (text: "", isCut: true), count: asked.samples)
        (journal as? any ConversationJournal)?.begin(noted(answer(unfinished, as: origin, at: time)))
    }

    /// Records the answer, also one that the client has stopped.
    func record(_ sequences: [SequenceOutput], as origin: AnswerOrigin, at time: Double) {
        guard journal is any ConversationJournal || sequences.allSatisfy({ $0.reason != nil }) else { return }
        let responses = sequences.map { sequence -> (text: String, isCut: Bool) in
            // Feedback on a computed value must teach the expression, and not the value.
            let text = ToolCall.text(sequence.expression ?? sequence.text, calling: sequence.parts.calls)
            return (text, sequence.reason == nil || sequence.reason == .length)
        }
        record(responses, as: origin, at: time)
    }

    /// The same with the text of each choice.
    func record(_ responses: [(text: String, isCut: Bool)], as origin: AnswerOrigin, at time: Double) {
        journal.record(noted(answer(responses, as: origin, at: time)))
    }

    /// Returns an answer after the journal has noted its rewrite, if it has one.
    private func noted(_ answer: RecordedAnswer) -> RecordedAnswer {
        if let rewrite { (journal as? any RewritingJournal)?.note(rewrite, in: answer.id) }
        return answer
    }

    private func answer(_ generated: [(text: String, isCut: Bool)], as origin: AnswerOrigin, at time: Double) -> RecordedAnswer {
        // Feedback on a part of an entry's answer is about the whole.
        let responses = remembered.map { [($0.match.entry.answer, $0.isCut)] } ?? generated
        var answer = RecordedAnswer(
            id: origin.id, time: time, user: inquiry.user, question: inquiry.joined,
            responses: responses.map(\.text), weights: weights ?? origin.fingerprint ?? "", confidence: origin.confidence,
            effort: asked.effort, recalled: recalled)
        var details = RecordedAnswer.Details(inquiry)
        (details.cut, details.isFromMemory) = (responses.indices.filter { responses[$0].isCut }, remembered != nil)
        answer.details = details
        return answer
    }

    /// Inserts entries as examples after the system messages, as many as fit into a quarter of the context and half of the room left.
    private mutating func insert(_ examples: [MemoryEntry], into plain: AskedConversation, engine: some GenerationEngine) {
        // A template may reject the conversation with examples, which is then asked as it is.
        guard !examples.isEmpty, let length = try? engine.prompt(of: plain).count else { return }
        let room = min(engine.contextLength / 4, (engine.contextLength - length) / 2)
        for count in (1...examples.count).reversed() {
            var conversation = plain
            let shown = examples.prefix(count).reversed().flatMap {
                [ConversationTurn(.user, $0.question), ConversationTurn(.assistant, $0.answer)]
            }
            conversation.turns.insert(contentsOf: shown, at: plain.turns.prefix { $0.speaker == .system }.count)
            guard let longer = try? engine.prompt(of: conversation).count, longer - length <= room else { continue }
            (asked.prompts, recalled) = ([.conversation(conversation)], examples.prefix(count).map(\.id))
            return
        }
    }
}

/// The facts about an answer that the journal keeps beside its text.
struct AnswerOrigin: Sendable {
    /// The id that the client gets.
    let id: String
    let fingerprint: String?
    /// A solver's raw confidence.
    var confidence: Double?
}

extension ResponseMetadata {
    var origin: AnswerOrigin {
        AnswerOrigin(
            id: (plan.asked.endpoint == .responses ? "resp_" : "") + id, fingerprint: fingerprint, confidence: solved?.rawConfidence)
    }
}

extension CompletionRequest.Format {
    /// The format as `Inquiry.format` has it.
    var schema: String? {
        switch self {
        case .text: nil
        case .object: Inquiry.anyObject
        case .schema(let schema, _): schema
        }
    }
}
