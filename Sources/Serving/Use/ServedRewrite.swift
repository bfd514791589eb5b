package import Autodidact
import Texts

/// A question that an application's users ask with little success, and the wording that the server answers in its place.
package struct ServedRewrite: Sendable, Hashable, Encodable {
    package enum State: String, Sendable, Encodable { case active, withdrawn }

    /// The shares of answers with friction.
    package struct Friction: Sendable, Hashable, Encodable {
        /// Of the question as it was asked.
        let from: Double
        /// Of the target, if users ask it themselves.
        let to: Double
        /// Of the rewritten requests; nil before the first.
        let rewritten: Double?

        package init(from: Double, to: Double, rewritten: Double?) { (self.from, self.to, self.rewritten) = (from, to, rewritten) }
    }

    /// The digest of the question's wording, by which the owner can forget it.
    package let question: String
    package let application: String
    package let from: String
    package let to: String
    package let state: State
    /// The users whose sessions support it.
    package let users: Int
    let friction: Friction

    package init(question: String, application: String, from: String, to: String, state: State, users: Int, friction: Friction) {
        (self.question, self.application, self.from, self.to) = (question, application, from, to)
        (self.state, self.users, self.friction) = (state, users, friction)
    }

    /// The member `rewrite` of a response.
    var json: JSONNode { .object(["to": .string(to)]) }

    /// Returns a conversation with the target as its last message.
    func applied(to conversation: AskedConversation) -> AskedConversation {
        var rewritten = conversation
        if let last = rewritten.turns.indices.last { rewritten.turns[last].text = to }
        return rewritten
    }
}

/// A journal that mines rewrites from its users' sessions.
package protocol RewritingJournal: ConversationJournal {
    /// The number of active rewrites; nil if the server does not rewrite requests.
    var activeRewrites: Int? { get }

    /// Returns the active rewrite of a request's question; nil if there is none.
    func rewrite(for inquiry: Inquiry) -> ServedRewrite?

    /// Notes that an answer is to a rewritten request, before the answer is recorded.
    func note(_ rewrite: ServedRewrite, in answer: RecordedAnswer.ID)

    /// Returns all rewrites, after mining the latest answers; nil if the server does not rewrite requests.
    func currentRewrites() async throws -> [ServedRewrite]?
}
