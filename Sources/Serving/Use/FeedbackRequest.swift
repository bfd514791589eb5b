import Autodidact
import HTTPTypes
import Texts

/// The parsed body of `POST /v1/feedback`.
///
/// - Route `POST /v1/feedback`: Records a user's feedback on an answer.
/// - Field `id`: The id of the answer.
/// - Field `verdict`: `"right"` or `"wrong"`.
/// - Field `rating`: How good the answer is, from 0 to 1.
/// - Field `correction`: The whole right answer: a text, or an assistant's message with `content` and `tool_calls`. It is refused if it
///   does not follow the request's JSON format or tools.
/// - Field `preferred`: The best of several choices, counted from 0. The model learns from it, but the memory gets no answer.
/// - Field `choice`: The choice that the feedback is about, counted from 0; the first by default.
/// - Field `user`: The sender. All requests without it count as one user.
struct FeedbackRequest: Sendable, Hashable {
    /// The answer's id.
    let answer: String
    /// The index of the choice that the feedback is about.
    let choice: Int
    /// The user who gives the feedback, if the request names one.
    let user: String?
    /// The feedback itself.
    let statement: Feedback.Statement

    /// The maximum size of a correction in bytes.
    private static let longestCorrection = EntryDraft.longestText
    private static let kinds = ["verdict", "rating", "correction", "preferred"]

    /// - Throws: If the body is malformed, or does not have exactly one kind of feedback.
    init(body: [UInt8]) throws(APIError) {
        var fields = try RequestFields(body)
        guard let id = try fields.string("id"), !id.isEmpty else {
            throw .invalid(
                "'id' is missing: send the 'id' of the answer that the feedback is about", parameter: "id",
                code: "missing_required_parameter")
        }
        let choice = try fields.integer("choice", in: 0...CompletionRequest.mostSamples - 1)
        user = fields.user()
        let said = Self.kinds.filter { fields.peek($0) != nil }
        // A misspelt parameter is the more useful error.
        if said.isEmpty { try fields.refuseRest() }
        guard let kind = said.first, said.count == 1 else {
            throw .invalid(
                "send exactly one of 'verdict' (\"right\" or \"wrong\"), 'rating' (0 to 1), 'correction' (the right answer, which needs no "
                    + "verdict) and 'preferred' (the best choice); found \(said.isEmpty ? "none" : said.joined(separator: " and "))",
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
            let text = try Self.correction(fields.node(kind) ?? .null)
            guard !text.collapsingSpace.isEmpty, text.utf8.count <= Self.longestCorrection else {
                throw .invalid(
                    "'correction' has \(text.utf8.count) bytes; send the complete right answer, of 1 to \(Self.longestCorrection) bytes",
                    parameter: kind, code: "invalid_value")
            }
            statement = .correction(text)
        default:
            preferred = try fields.integer(kind, in: 0...CompletionRequest.mostSamples - 1)
            if choice != nil {
                throw .invalid(
                    "'choice' cannot be combined with 'preferred', which already names a choice", parameter: "choice", code: "invalid_value"
                )
            }
            statement = .preference
        }
        (answer, self.choice) = (id, preferred ?? choice ?? 0)
        try fields.refuseRest()
    }

    /// Passes the feedback to a journal, and returns the body of the response.
    func send(to journal: any UseJournal, at time: Double) async throws(APIError) -> JSONNode {
        let receipt: FeedbackReceipt
        do {
            if let journal = journal as? any ConversationJournal {
                guard let recorded = try await journal.answer(answer) else { throw FeedbackRefusal.unknownAnswer(answer) }
                let author = try author(of: recorded.inquiry, isPrivate: journal.isPrivate)
                if case .correction(let text) = statement, let misfit = AnswerShape(of: recorded.inquiry).misfit(text) {
                    throw APIError.invalid(
                        "'correction' \(misfit); send an answer that the request admits", parameter: "correction", code: "invalid_value")
                }
                receipt = try await journal.receive(Feedback(on: answer, choice: choice, by: author, at: time, statement), on: recorded)
            } else {
                receipt = FeedbackReceipt(
                    isConfirmed: try await journal.take(Feedback(on: answer, choice: choice, by: user ?? "", at: time, statement)))
            }
        } catch {
            throw error as? APIError ?? .refusal(error as? FeedbackRefusal ?? .failed("\(error)"))
        }
        var kept: [String: JSONNode] = ["object": .string("feedback"), "id": .string(answer), "status": .string("kept")]
        kept["confirmed"] = receipt.isConfirmed.map(JSONNode.bool)
        if let note = receipt.note { (kept["remembered"], kept["note"]) = (receipt.isRemembered.map(JSONNode.bool), .string(note)) }
        return .object(kept)
    }

    /// Returns the user whom the feedback is ascribed to; a private answer takes feedback only from its own user.
    private func author(of inquiry: Inquiry, isPrivate: Bool) throws(APIError) -> String {
        guard inquiry.isPrivate else {
            guard isPrivate else { return user ?? "" }
            throw .invalid(
                "the memory is private, and this answer belongs to no user; send 'user' with the question",
                parameter: "id", code: "no_user")
        }
        guard [nil, "", inquiry.user].contains(user) else {
            throw .invalid(
                "the memory is private, and this answer belongs to another user; send the 'user' who asked", parameter: "user",
                code: "other_user", status: .forbidden)
        }
        return inquiry.user
    }

    /// Parses a text, or an assistant's message with `content` or `tool_calls`, whose calls become text in the tagged form.
    private static func correction(_ node: JSONNode) throws(APIError) -> String {
        if case .string(let text) = node { return text }
        guard case .object(let members) = node, members["content"] ?? members["tool_calls"] != nil else {
            throw .wrongType("correction", is: node, expected: "a string, or an assistant's message with 'content' or 'tool_calls'")
        }
        let turn = try ConversationTurn(.object(members.merging(["role": .string("assistant")]) { $1 }), at: "correction")
        return ToolCall.text(turn.text, calling: turn.calls)
    }
}

extension RequestFields {
    /// Reads the end user's id from either of OpenAI's parameters for it; nil if there is none.
    mutating func user() -> String? {
        let named = [node("user"), node("safety_identifier")].compactMap { node -> String? in
            switch node {
            case .string(let name), .number(let name): name
            // Values of other types are ignored.
            default: nil
            }
        }
        return named.first
    }
}
