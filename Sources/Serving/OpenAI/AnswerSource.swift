package import Autodidact
import HTTPTypes
import Texts

/// The writer of a server's answers.
package enum AnswerSource<Engine: GenerationEngine>: Sendable {
    case engine(Engine)
    /// A model behind another API; the function is called for each request, and throws an `UpstreamError` if there is no connection.
    case relay(@Sendable () throws -> any UpstreamCalls)
    case predictor(ServedPredictor)

    /// The engine; nil for a relay or a predictor.
    var engine: Engine? { if case .engine(let engine) = self { engine } else { nil } }

    var isRelay: Bool { if case .relay = self { true } else { false } }

    /// Checks a request against the model; a local model's prompt gets its notes here.
    func plan(_ asked: CompletionRequest, notebook: Notebook?, root: UInt64) throws(APIError) -> CompletionPlan {
        if case .predictor(let predictor) = self {
            return try CompletionPlan(predicting: asked, with: predictor, root: root)
        }
        guard let engine else { return try CompletionPlan(relaying: asked, root: root) }
        return try CompletionPlan(asked, for: engine, notebook: notebook, root: root)
    }

    /// Refuses a request for the probabilities of labels that a language model cannot score.
    func checkProbabilities(for asked: CompletionRequest, labels: [String]) throws(APIError) {
        guard asked.returnsProbabilities else { return }
        if case .predictor = self { return }
        guard engine != nil, !labels.isEmpty else { throw .noLabels }
        guard asked.solver == nil, asked.tools == nil, asked.format == .text else {
            throw .unsupported("probabilities", "cannot be given with tools, a response format or a reasoning effort; leave one out")
        }
    }

    /// Starts an answer: directly, or with the request's solver.
    func answer(_ plan: CompletionPlan, notebook: Notebook?, journal: (any UseJournal)?) async throws(APIError) -> StartedAnswer {
        do {
            switch self {
            case .engine(let engine): return try await Self.answer(plan, notebook: notebook, journal: journal, by: engine)
            case .relay(let calls): return try await calls().answer(plan, notebook: notebook, journal: journal)
            case .predictor(let predictor): return try await predictor.answer(plan)
            }
        } catch GenerationRefusal.busy {
            throw .busy
        } catch is GenerationRefusal, is CancellationError {
            throw .stopping
        } catch let error as APIError {
            throw error
        } catch ConversationRefusal.images(let reason) {
            throw .invalid(reason, parameter: plan.asked.endpoint.promptName, code: "invalid_value")
        } catch let error as any UpstreamError {
            throw APIError(error)
        } catch let error as FeedbackFailed {
            throw APIError(status: .badGateway, message: error.description.shown, type: "server_error", code: nil, retryAfter: nil)
        } catch {
            if case .predictor = self {
                let message = "the predictor failed: \("\(error)".shown)"
                throw APIError(status: .internalServerError, message: message, type: "server_error", code: nil, retryAfter: nil)
            }
            guard let solver = plan.asked.solver else { throw APIError(relaying: error) }
            let way = plan.asked.effort == nil ? "solver" : "reasoning effort"
            throw .invalid("solving with \(way) \(solver.name) failed: \("\(error)".shown)", parameter: "reasoning_effort")
        }
    }

    private static func answer(
        _ plan: CompletionPlan, notebook: Notebook?, journal: (any UseJournal)?, by engine: Engine
    ) async throws -> StartedAnswer {
        guard let solver = plan.asked.solver, plan.asked.effort != .low || !plan.asked.isStreamed else {
            let probabilities = try await labelProbabilities(for: plan, by: engine)
            var started = StartedAnswer(ticket: try engine.submit(plan.request))
            if let probabilities {
                for sequence in 0..<plan.request.sequences { started.choiceMembers[sequence] = ["probabilities": probabilities] }
            }
            return started
        }
        while true {
            // One engine writes the whole answer, even if newer weights are promoted meanwhile.
            let (answering, weights) = (engine.answering, engine.answering.weights)
            var policy = EnginePolicy(answering, name: plan.asked.model)
            policy.cacheScopes = plan.request.cacheScopes
            do {
                let noted: any Policy = notebook.map { NotedPolicy(policy, notebook: $0) } ?? policy
                let solved = try await SolvedAnswer(plan, solver: solver, by: noted, journal: journal)
                return StartedAnswer(ticket: solved.ticket(weights: weights), solved: solved)
            } catch GenerationRefusal.stopped where answering.weights != engine.answering.weights {
                // The weights were replaced meanwhile, so start again with the new ones.
                continue
            }
        }
    }

    /// Scores each of the plan's labels as the response to its conversation; nil if it has none.
    private static func labelProbabilities(for plan: CompletionPlan, by engine: Engine) async throws -> JSONNode? {
        if plan.scoredLabels.isEmpty { return nil }
        var policy = EnginePolicy(engine.answering, name: plan.asked.model)
        policy.cacheScopes = plan.request.cacheScopes
        do {
            let scored = try await Decoding.probabilities(of: plan.scoredLabels, after: plan.request.prompts, by: policy)
            return JSONNode.probabilities(scored[0], of: plan.scoredLabels)
        } catch EnginePolicyError.length(let tokens, let context) {
            throw APIError.contextLength(
                "the context has \(context) tokens, and the prompt with a label takes \(tokens); shorten it, or leave 'probabilities' out",
                parameter: plan.asked.endpoint.promptName)
        } catch GenerationRefusal.mark(let mark) {
            throw APIError.unsupported("probabilities", "cannot score a label with the special token \(mark.shown); leave it out")
        }
    }
}

extension APIError {
    static var noLabels: APIError {
        .unsupported("probabilities", "needs a local model of labels, served without --learn or named adapters; leave it out")
    }
}

extension JSONNode {
    /// An object with the probability of each label; the API limits `top_logprobs`, and a job may have more labels.
    static func probabilities(_ values: [Double], of labels: [String]) -> JSONNode {
        var all: [String: JSONNode] = [:]
        for (label, probability) in zip(labels, values) { all[label] = JSONNode(number: String(probability)) }
        return .object(all)
    }
}

/// An answer that is complete or being generated.
struct StartedAnswer: Sendable {
    let ticket: GenerationTicket
    /// The solver's result, if the request has a solver.
    var solved: SolvedAnswer?
    /// The counts of an upstream API; nil if the server counts the tokens itself.
    var usage: TokenUsage?
    /// The first choice of an upstream API; nil for other sources.
    var reply: (text: String, stopReason: StopReason)?
    /// The texts that a predictor's tokens stand for; nil for a language model.
    var vocabulary: [String]?
    /// Further JSON members of each choice, by its index.
    var choiceMembers: [Int: [String: JSONNode]] = [:]
}
