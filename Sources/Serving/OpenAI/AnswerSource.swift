package import Autodidact
import HTTPTypes
import Texts

/// The writer of a server's answers.
package enum AnswerSource<Engine: GenerationEngine>: Sendable {
    case engine(Engine)
    /// A model behind another API; the function is called once for each request.
    case relay(@Sendable () -> any UpstreamCalls)
    case predictor(ServedPredictor)

    /// The engine; nil for a relay or a predictor.
    var engine: Engine? { if case .engine(let engine) = self { engine } else { nil } }

    /// Checks a request against the model; a local model's prompt gets its notes here.
    func plan(_ asked: CompletionRequest, notebook: Notebook?, root: UInt64) throws(APIError) -> CompletionPlan {
        if case .predictor(let predictor) = self {
            return try CompletionPlan(predicting: asked, mostPrompts: predictor.waiting, root: root)
        }
        guard let engine else { return try CompletionPlan(relaying: asked, root: root) }
        return try CompletionPlan(asked, for: engine, notebook: notebook, root: root)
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
        } catch let error as any UpstreamError {
            throw APIError(error)
        } catch let error as FeedbackFailed {
            throw APIError(status: .badGateway, message: error.description.shown, type: "server_error", code: nil, retryAfter: nil)
        } catch {
            if case .predictor = self {
                let message = "the predictor failed: \("\(error)".shown)"
                throw APIError(status: .internalServerError, message: message, type: "server_error", code: nil, retryAfter: nil)
            }
            guard let solver = plan.asked.solver else { throw .invalid("the request cannot be relayed: \("\(error)".shown)") }
            let way = plan.asked.effort == nil ? "solver" : "reasoning effort"
            throw .invalid("solving with \(way) \(solver.name) failed: \("\(error)".shown)", parameter: "reasoning_effort")
        }
    }

    private static func answer(
        _ plan: CompletionPlan, notebook: Notebook?, journal: (any UseJournal)?, by engine: Engine
    ) async throws -> StartedAnswer {
        guard let solver = plan.asked.solver, plan.asked.effort != .low || !plan.asked.isStreamed else {
            return StartedAnswer(ticket: try engine.submit(plan.request))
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
}

/// An answer that is complete or being generated.
struct StartedAnswer: Sendable {
    let ticket: GenerationTicket
    /// The solver's result, if the request has a solver.
    var solved: SolvedAnswer?
    /// The counts of an upstream API; nil if the server counts the tokens itself.
    var usage: TokenUsage?
    /// The texts that a predictor's tokens stand for; nil for a language model.
    var vocabulary: [String]?
    /// Further JSON members of each choice, by its index.
    var choiceMembers: [Int: [String: JSONNode]] = [:]
}
