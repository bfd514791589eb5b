package import Autodidact
import Synchronization
import Texts

/// A local model in front of an upstream API: it answers the requests that it is sure of, and the API the rest.
///
/// A random sample of the requests goes to the API in any case. Its sure answers are audits: if they show that the promise has failed,
/// the API answers everything. A server that learns tests its next model on the sample too.
package final class Cascade: Sendable {
    /// The local model with its job.
    package struct Model: Sendable {
        /// The name under which the journal records its answers.
        let identifier: String
        /// The share of the sure answers that is certified to be right.
        let accuracy: Double
        /// Whether right means agreeing with the API; audits could not test a promise about other answers.
        let isAudited: Bool
        let answers: ServedPredictor
        /// Returns a request as the model reads it; nil if it is of another job.
        let question: @Sendable (Inquiry) -> AskedConversation?
        /// Returns whether the model's response to a question agrees with the API's reply.
        let agrees: @Sendable (_ response: String, _ reply: String, _ question: AskedConversation) async -> Bool

        package init(
            identifier: String, accuracy: Double, isAudited: Bool, answers: ServedPredictor,
            question: @escaping @Sendable (Inquiry) -> AskedConversation?,
            agrees: @escaping @Sendable (String, String, AskedConversation) async -> Bool
        ) {
            self.identifier = identifier
            self.accuracy = accuracy
            self.isAudited = isAudited
            self.answers = answers
            self.question = question
            self.agrees = agrees
        }
    }

    /// The giver of an answer.
    enum Author: String {
        case local, fallback, memory
    }

    /// The local model's answer to a request of its job.
    struct Candidate: Sendable {
        let model: Model
        let question: AskedConversation
        let prediction: ModelAnswer
        /// Whether the request has the small token limit of the model's log, so that a reply which ends there is a whole label.
        let hasLoggedLimit: Bool
        /// Nil if the answer does not fit the request's token limit.
        let stopReason: StopReason?
    }

    /// The decision on a request.
    struct Routing: Sendable {
        /// The local answer; nil if the request is of another job, or asks for more than the model gives.
        let candidate: Candidate?
        /// Whether the client gets that answer.
        let isLocal: Bool
        /// Whether that answer is sure, and the API is asked only to check it; `audit` then counts the request.
        let isAudit: Bool
        /// The name under which the journal records the answer that the client gets.
        let weights: String
    }

    /// The way that a request takes.
    private enum Route: String, CaseIterable {
        case local, unsure, audit, suspended, busy, memory, untrained
        case otherJob = "other_job"
    }

    private struct State {
        var model: Model?
        var history: CascadeHistory
        /// The counts since the server started.
        var routes: [Route: Int] = [:]
        var audits = (agreed: 0, all: 0)
        /// A moving average of the job's requests that the model is not sure of.
        var unsureShare = 0.0
        /// The part of that share that does not enlarge the sample; nil if the server does not learn.
        var usualUnsureShare: Double?
        var leastSampleShare = 0.0
        var hasFailed = false
        /// The requests of other jobs since the last one of the model's.
        var strangers = 0

        var holds: Bool { model.flatMap { history.monitors[$0.identifier]?.holds } ?? true }

        /// The chance that a request is sampled; the more there is to learn, the sooner the next test fills.
        var sampleShare: Double {
            guard let model, holds else { return 1 }
            guard let usualUnsureShare else { return model.isAudited ? Cascade.auditShare : 0 }
            return max(Cascade.auditShare, leastSampleShare, unsureShare - usualUnsureShare)
        }

        mutating func count(_ route: Route, at time: Double) {
            routes[route, default: 0] += 1
            history.addRequest(isLocal: route == .local || route == .memory, at: time)
        }
    }

    /// The member of a response that names its author.
    static let member = "answered_by"
    /// The least share of the requests that is sampled.
    private static let auditShare = 0.03
    /// The requests over which the unsure share is averaged.
    private static let averaged = 200.0
    /// The consecutive requests of other jobs at which the owner is warned.
    private static let mostStrangers = 500

    private let tell: @Sendable (String) -> Void
    private let auditPatience: Duration
    private let state: Mutex<State>

    /// A cascade without a model yet.
    ///
    /// - Parameters:
    ///   - auditPatience: The longest time that a sure request waits for its audit.
    ///   - tell: Gets a message for the owner when the promise fails or holds again.
    package init(
        history: CascadeHistory = CascadeHistory(), auditPatience: Duration = .seconds(5), tell: @escaping @Sendable (String) -> Void
    ) {
        self.tell = tell
        self.auditPatience = auditPatience
        state = Mutex(State(history: history))
    }

    package var history: CascadeHistory { state.withLock { $0.history } }

    /// Whether the audits agree as often as the served model has promised.
    package var holds: Bool { state.withLock { $0.holds } }

    /// The recent share of the job's requests that the model was not sure of.
    package var unsureShare: Double { state.withLock { $0.unsureShare } }

    var report: CascadeReport { state.withLock { CascadeReport($0.history, model: $0.model, holds: $0.holds) } }

    /// Routes new requests to a model, or for nil to the API; a promise that has failed stays so for the same model.
    package func serve(_ model: Model?) {
        state.withLock { state in
            state.model = model
            state.unsureShare = 0
            state.hasFailed = false
            guard let model, state.history.monitors[model.identifier] == nil else { return }
            state.history.monitors[model.identifier] = PromiseMonitor(accuracy: model.accuracy)
        }
    }

    /// Lets the sample grow to a least share, and to as much as the unsure share exceeds the usual one.
    package func sample(atLeast least: Double, beyondUnsureShare usual: Double) {
        state.withLock { state in
            state.leastSampleShare = least
            state.usualUnsureShare = usual
        }
    }

    /// Decides who answers a request.
    ///
    /// - Parameter draw: A random number, which decides whether the request is sampled.
    func route(_ asked: CompletionRequest, draw: UInt64, at time: Double) async -> Routing {
        let (model, isSampled) = state.withLock { ($0.model, Double(draw >> 11) < $0.sampleShare * Double(1 << 53)) }
        func routing(_ route: Route, _ candidate: Candidate? = nil) -> Routing {
            let strangers = state.withLock { state in
                if route != .audit { state.count(route, at: time) }
                state.strangers = route == .otherJob ? state.strangers + 1 : 0
                if candidate != nil { state.unsureShare += ((route == .unsure ? 1 : 0) - state.unsureShare) / Self.averaged }
                return state.strangers
            }
            if strangers == Self.mostStrangers {
                tell(
                    "warning: the last \(strangers) requests lacked the template or schema of the model's job; if you have changed "
                        + "them, improve again on a newer log, or with --learn roll back until no model is left")
            }
            let relayed = isSampled ? FallbackMarks.sampled : FallbackMarks.relayed
            return Routing(
                candidate: candidate, isLocal: route == .local, isAudit: route == .audit,
                weights: route == .local ? model?.identifier ?? "" : relayed)
        }
        guard let model else { return routing(.untrained) }
        guard let inquiry = asked.conversation.map({ Inquiry($0, format: asked.format.schema) }), asked.takesGivenText,
            !asked.returnsTokenIDs, let question = model.question(inquiry)
        else { return routing(.otherJob) }
        let prediction: ModelAnswer
        do { prediction = try await model.answers.predictions(for: [question])[0] } catch {
            if !(error is GenerationRefusal), !state.withLock({ exchange(&$0.hasFailed, with: true) }) {
                tell("warning: the local model failed, so the fallback answers: \(error)")
            }
            return routing(.busy)
        }
        let candidate = Candidate(
            model: model, question: question, prediction: prediction,
            hasLoggedLimit: model.answers.limit?.matches(asked.maximumTokens) == true,
            stopReason: model.answers.ending(of: prediction.response, within: asked.maximumTokens))
        guard prediction.isSure else { return routing(.unsure, candidate) }
        let shape = AnswerShape(of: inquiry, required: asked.tools)
        guard shape.misfit(prediction.response) == nil, !asked.stops.contains(where: prediction.response.contains),
            candidate.stopReason != nil
        else {
            return routing(.otherJob)
        }
        return routing(!holds ? .suspended : isSampled ? .audit : .local, candidate)
    }

    /// Asks the API for the answer to a sure request; nil if it fails or is slow, so that the client gets the local answer.
    ///
    /// The relay reports failures to the owner. A slow call goes on, since a model that thinks long would otherwise never be audited.
    func audit<Answer: Sendable>(at time: Double, _ ask: @escaping @Sendable () async throws -> Answer) async -> Answer? {
        let (outcomes, outcome) = AsyncStream.makeStream(of: Answer?.self)
        let call = Task { _ = outcome.yield(try? await ask()) }
        let timer = Task { [auditPatience] in
            if (try? await Task.sleep(for: auditPatience)) != nil { outcome.yield(nil) }
        }
        var answer: Answer?
        for await first in outcomes {
            answer = first
            break
        }
        timer.cancel()
        if Task.isCancelled { call.cancel() }
        let route: Route = answer == nil ? .local : .audit
        state.withLock { $0.count(route, at: time) }
        return answer
    }

    /// Counts a request that the server could not read.
    func noteUnread(at time: Double) { state.withLock { $0.count(.otherJob, at: time) } }

    /// Counts a request that the memory answers.
    func noteRemembered(at time: Double) { state.withLock { $0.count(.memory, at: time) } }

    /// Compares a sure answer with the API's reply, unless that was cut off.
    func note(reply: String?, to candidate: Candidate?, at time: Double) async {
        guard let reply, let candidate, candidate.prediction.isSure, candidate.model.isAudited else { return }
        let agrees = await candidate.model.agrees(candidate.prediction.response, reply, candidate.question)
        let change: (holds: Bool, learns: Bool)? = state.withLock { state in
            state.audits.all += 1
            if agrees { state.audits.agreed += 1 }
            state.history.addAudit(agrees: agrees)
            // Another model may have taken over while the API answered.
            let identifier = candidate.model.identifier
            guard state.model?.identifier == identifier, state.history.monitors[identifier]?.add(agrees: agrees) == true else { return nil }
            if !state.holds { state.history.failedAt = time }
            return (state.holds, state.usualUnsureShare != nil)
        }
        guard let change else { return }
        let remedy =
            change.learns ? "a new model is learned from its answers" : "if the traffic has changed for good, improve again on a newer log"
        tell(
            change.holds
                ? "note: the sure answers agree with the fallback again, so the local model takes them over"
                : "warning: the sure answers agree with the fallback less often than promised, so it now answers everything; " + remedy)
    }

    /// Counts the API's tokens for a request, if it is of the job.
    func note(_ usage: TokenUsage, for candidate: Candidate?) {
        guard usage.prompt > 0, let isSure = candidate?.prediction.isSure else { return }
        state.withLock { $0.history.addPaidAnswer(tokens: usage.prompt + usage.completion, isSure: isSure) }
    }

    /// The counters in the Prometheus text format.
    var metrics: String {
        let state = state.withLock { $0 }
        return ServedCounts.metric(
            "autodidact_cascade_requests_total", "Requests by their route; the fallback answers all but those of local and memory.",
            Route.allCases.map { ("{route=\"\($0.rawValue)\"}", state.routes[$0, default: 0]) })
            + ServedCounts.metric(
                "autodidact_cascade_audits_total", "Sure answers that were compared with the fallback's.",
                [("{agreed=\"true\"}", state.audits.agreed), ("{agreed=\"false\"}", state.audits.all - state.audits.agreed)])
            + ServedCounts.metric(
                "autodidact_cascade_saved_tokens", "Local answers times the fallback's mean tokens for a sure request.",
                [("", state.history.savedTokens(by: state.history.total.local))], type: "gauge")
            + ServedCounts.metric(
                "autodidact_cascade_promise_holds", "1 while the audits agree as often as was certified, else 0.",
                [("", state.holds ? 1 : 0)], type: "gauge")
    }
}

extension StartedAnswer {
    /// A local answer in front of an upstream API, which costs no tokens there.
    init(_ candidate: Cascade.Candidate) {
        self.init(ticket: .answered([], text: candidate.prediction.response, stopReason: candidate.stopReason ?? .endOfText, weights: nil))
        usage = (0, 0, 0, 0)
        choiceMembers[0] = candidate.prediction.confidence.flatMap { JSONNode(number: String($0)) }.map { ["confidence": $0] }
    }
}
