package import Autodidact
import Synchronization
import Texts

/// A local model in front of an upstream API: it answers the requests that it is sure of, and the API the rest.
///
/// A random few of the sure answers go to the API too. If those audits show that the promise has failed, the API answers everything.
package final class Cascade: Sendable {
    /// The local model with its job.
    package struct Model: Sendable {
        /// The share of the sure answers that is certified to be right.
        let accuracy: Double
        /// Whether right means agreeing with the API; audits could not test a promise about other answers.
        let isAudited: Bool
        let answers: ServedPredictor
        /// Returns a request as the model reads it; nil if it is of another job.
        let question: @Sendable (AskedConversation) -> AskedConversation?
        /// Returns whether the model's response to a question agrees with the API's reply.
        let agrees: @Sendable (_ response: String, _ reply: String, _ question: AskedConversation) async -> Bool

        package init(
            accuracy: Double, isAudited: Bool, answers: ServedPredictor,
            question: @escaping @Sendable (AskedConversation) -> AskedConversation?,
            agrees: @escaping @Sendable (String, String, AskedConversation) async -> Bool
        ) {
            self.accuracy = accuracy
            self.isAudited = isAudited
            self.answers = answers
            self.question = question
            self.agrees = agrees
        }
    }

    /// The model that gives an answer.
    enum Author: String {
        case local, fallback
    }

    /// The local model's answer to a request of its job.
    struct Candidate: Sendable {
        let question: AskedConversation
        let prediction: ServedPrediction
        /// Whether the client gets it.
        let isGiven: Bool
    }

    /// The way that a request takes.
    private enum Route: String, CaseIterable {
        case local, unsure, audit, suspended, busy
        case otherJob = "other_job"
    }

    private struct State {
        var monitor: PromiseMonitor
        var routes: [Route: Int] = [:]
        var audits = (agreed: 0, all: 0)
        /// The API's answers to requests of the job, and their tokens.
        var paid = (answers: 0, tokens: 0)
        var hasFailed = false
    }

    /// The member of a response that names its author.
    static let member = "answered_by"
    /// The share of the sure answers that are audited.
    private static let auditShare = 0.03

    private let model: Model
    private let tell: @Sendable (String) -> Void
    private let state: Mutex<State>

    /// - Parameter tell: Gets a message for the owner when the promise fails or holds again.
    package init(_ model: Model, tell: @escaping @Sendable (String) -> Void) {
        self.model = model
        self.tell = tell
        state = Mutex(State(monitor: PromiseMonitor(accuracy: model.accuracy)))
    }

    /// The local answer to a request; nil if the request is of another job, or asks for more than the model gives.
    ///
    /// - Parameter draw: A random number, which decides whether the answer is audited.
    func candidate(for asked: CompletionRequest, draw: UInt64) async -> Candidate? {
        guard let conversation = asked.conversation, asked.takesGivenText, !asked.returnsTokenIDs,
            let question = model.question(conversation)
        else { return count(.otherJob) }
        let prediction: ServedPrediction
        do { prediction = try await model.answers.predictions(for: [question])[0] } catch {
            if !(error is GenerationRefusal), !state.withLock({ exchange(&$0.hasFailed, with: true) }) {
                tell("warning: the local model failed, so the fallback answers: \(error)")
            }
            return count(.busy)
        }
        let shape = AnswerShape(of: Inquiry(conversation, format: asked.format.schema), required: asked.tools)
        guard shape.misfit(prediction.response) == nil, !asked.stops.contains(where: prediction.response.contains),
            TokenEstimate.of(prediction.response) <= asked.maximumTokens ?? .max
        else {
            return count(.otherJob)
        }
        let isAudited = model.isAudited && Double(draw) < Self.auditShare * Double(UInt64.max)
        let route: Route = !prediction.isSure ? .unsure : !state.withLock { $0.monitor.holds } ? .suspended : isAudited ? .audit : .local
        _ = count(route)
        return Candidate(question: question, prediction: prediction, isGiven: route == .local)
    }

    /// Counts a request that the server could not read.
    func noteUnread() { _ = count(.otherJob) }

    /// Compares a sure answer with the API's reply, unless that was cut off.
    func note(reply: String?, to candidate: Candidate?) async {
        guard let reply, let candidate, candidate.prediction.isSure else { return }
        let agrees = await model.agrees(candidate.prediction.response, reply, candidate.question)
        let holds: Bool? = state.withLock { state in
            state.audits.all += 1
            if agrees { state.audits.agreed += 1 }
            return state.monitor.add(agrees: agrees) ? state.monitor.holds : nil
        }
        guard let holds else { return }
        tell(
            holds
                ? "note: the sure answers agree with the fallback again, so the local model takes them over"
                : "warning: the sure answers agree with the fallback less often than promised, so it now answers everything; if the "
                    + "traffic has changed for good, improve again on a newer log")
    }

    /// Counts the API's tokens for a request of the job.
    func note(_ usage: TokenUsage) {
        guard usage.prompt > 0 else { return }
        state.withLock { state in
            state.paid.answers += 1
            state.paid.tokens += usage.prompt + usage.completion
        }
    }

    /// The counters in the Prometheus text format.
    var metrics: String {
        let state = state.withLock { $0 }
        let saved = state.routes[.local, default: 0] * state.paid.tokens / max(1, state.paid.answers)
        return ServedCounts.metric(
            "autodidact_cascade_requests_total", "Requests by their route; the fallback answers all but those of route local.",
            Route.allCases.map { ("{route=\"\($0.rawValue)\"}", state.routes[$0, default: 0]) })
            + ServedCounts.metric(
                "autodidact_cascade_audits_total", "Sure answers that were compared with the fallback's.",
                [("{agreed=\"true\"}", state.audits.agreed), ("{agreed=\"false\"}", state.audits.all - state.audits.agreed)])
            + ServedCounts.metric(
                "autodidact_cascade_saved_tokens", "Local answers times the fallback's mean tokens for the job.", [("", saved)],
                type: "gauge")
            + ServedCounts.metric(
                "autodidact_cascade_promise_holds", "1 while the audits agree as often as was certified, else 0.",
                [("", state.monitor.holds ? 1 : 0)], type: "gauge")
    }

    private func count(_ route: Route) -> Candidate? {
        state.withLock { $0.routes[route, default: 0] += 1 }
        return nil
    }
}

extension StartedAnswer {
    /// A local answer in front of an upstream API, which costs no tokens there.
    init(_ candidate: Cascade.Candidate) {
        self.init(ticket: .answered([], text: candidate.prediction.response, stopReason: .endOfText, weights: nil))
        usage = (0, 0, 0, 0)
        choiceMembers[0] = candidate.prediction.confidence.flatMap { JSONNode(number: String($0)) }.map { ["confidence": $0] }
    }
}
