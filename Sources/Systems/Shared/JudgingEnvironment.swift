import Autodidact
import TaskLibrary

/// An environment with tools in which the policy judges each result, in a turn of its own, before it acts again.
///
/// The judgement's turn gets a verdict that the policy never sees: correct if it says yes exactly if the result contains a right answer.
/// Judgements do not reach the inner environment, so they use none of its turns.
struct JudgingEnvironment: ExternalEnvironment {
    private var inner: any Environment
    private let reference: String
    private let threshold: Double
    /// The messages so far with the judgements among them; nil in `ToolSyntax.lines`.
    private var call: ModelCall?
    /// The number of the inner environment's messages that `call` contains.
    private var known = 0
    /// The result that the next turn judges.
    private var result: String?

    /// The request for a judgement in `ToolSyntax.chat`.
    static let request = "Does this result contain the answer to the question? Reply with yes or no only."

    /// - Parameter threshold: The share of a right answer's words that a useful result contains, above 0 and at most 1.
    init(_ inner: any Environment, reference: String, threshold: Double) {
        (self.inner, self.reference, self.threshold) = (inner, reference, threshold)
    }

    var episodesAtOnce: Int? { inner.episodesAtOnce ?? Harness.defaultEpisodesAtOnce }

    mutating func reset() async -> Transition {
        let transition = await inner.reset()
        (call, result) = (nil, nil)
        if case .call(let first, _) = transition { (call, known) = (first, first.conversation.turns.count) }
        return transition
    }

    mutating func step(_ action: Action) async -> Transition {
        if let result { return judge(result, by: action) }
        switch await inner.step(action) {
        case .outcome(let verdict): return .outcome(verdict)
        case .observation(let text, _):
            result = text
            return .observation(text + "good?\n")
        case .call(var next, _):
            let added = next.conversation.turns.dropFirst(known)
            known = next.conversation.turns.count
            result = added.filter { $0.speaker != .assistant }.map(\.text).joined(separator: "\n")
            next.conversation.turns = (call?.conversation.turns ?? []) + added
            // Some chat templates refuse a user's message after a tool's, so the request is part of the result.
            next.conversation.turns[next.conversation.turns.count - 1].text += "\n\n" + Self.request
            call = next
            return .call(next)
        }
    }

    func close() async { await inner.close() }

    /// Whether a judgement's first word after its reasoning is yes; nil if it is neither yes nor no.
    static func accepts(_ judgement: String) -> Bool? {
        JudgedResponse.said(in: judgement)?.lowercasedWords.first.flatMap { ["yes": true, "no": false][$0] }
    }

    private mutating func judge(_ result: String, by action: Action) -> Transition {
        let (accepts, isUseful) = (Self.accepts(action.text), isUseful(result))
        let verdict: Verdict = accepts == isUseful ? .correct : .wrong("the right judgement is \(isUseful ? "yes" : "no")")
        self.result = nil
        guard var next = call else { return .observation("\n", verdict: verdict) }
        let advice = accepts == false ? "Search again, with another query." : "Answer the question, or search for anything that is missing."
        next.conversation.turns += [ConversationTurn(.assistant, action.text), ConversationTurn(.user, advice)]
        call = next
        return .call(next, verdict: verdict)
    }

    private func isUseful(_ result: String) -> Bool {
        let found = Set(result.lowercasedWords)
        return RightAnswers.all(in: reference).map(\.lowercasedWords).contains { words in
            !words.isEmpty && Double(words.count(where: found.contains)) >= threshold * Double(words.count)
        }
    }
}
