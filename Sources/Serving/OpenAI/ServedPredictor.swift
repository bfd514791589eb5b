package import Autodidact
import Foundation
import Texts

/// A model with a task head behind the API; requests that arrive while it computes share its next batch.
///
/// A response counts as one token, whose alternatives in `top_logprobs` are the labels.
package actor ServedPredictor {
    /// Returns one prediction for each conversation.
    package typealias Predict = @Sendable ([AskedConversation]) async throws -> [ModelAnswer]

    private struct Waiter {
        let conversations: [AskedConversation]
        let continuation: CheckedContinuation<[ModelAnswer], any Error>
    }

    /// The most prompts that may be queued.
    let waiting: Int
    /// The token limit of the logged requests that the model has learned; nil if it is not small.
    let limit: LoggedLimit?
    private let labels: [String]
    private let predict: Predict
    private var queue: [Waiter] = []
    private var isComputing = false

    package init(labels: [String], waiting: Int, limit: LoggedLimit? = nil, predict: @escaping Predict) {
        self.limit = limit
        self.labels = labels
        self.waiting = waiting
        self.predict = predict
    }

    /// Whether its labels are tool calls.
    nonisolated var callsTools: Bool { labels.first?.hasPrefix(ToolCall.opening) == true }

    /// The reason with which the logged API would end a response; nil if it would give another text under this token limit.
    nonisolated func ending(of response: String, within tokens: Int?) -> StopReason? {
        let isCut = limit?.cutLabels.contains(response) == true
        if limit?.matches(tokens) == true { return isCut ? .length : .endOfText }
        return !isCut && TokenEstimate.of(response) <= tokens ?? .max ? .endOfText : nil
    }

    /// Waits for the whole answer.
    ///
    /// - Throws: `GenerationRefusal.busy`, `APIError` if a response lacks the requested format, or an error of the model.
    func answer(_ plan: CompletionPlan) async throws -> StartedAnswer {
        let asked = plan.asked
        let found = try await predictions(for: asked.prompts.compactMap(\.asConversation))
        if asked.returnsProbabilities, found.contains(where: { $0.probabilities == nil }) { throw APIError.noLabels }
        let listsLabels = asked.returnsProbabilities || asked.alternatives != nil
        let (events, continuation) = AsyncStream.makeStream(of: GenerationEvent.self)
        var started = StartedAnswer(ticket: GenerationTicket(events: events) {})
        started.vocabulary = labels + found.map(\.response)
        for (index, prediction) in found.enumerated() {
            try Self.check(prediction.response, fits: asked)
            let reason = ending(of: prediction.response, within: asked.maximumTokens) ?? .endOfText
            let chances = prediction.probabilities ?? []
            let likeliest = chances.indices.sorted { chances[$0] > chances[$1] }.prefix(asked.alternatives ?? 0)
            let token = GeneratedToken(
                TokenID(labels.count + index), logprob: prediction.confidence.map { Float(log($0)) },
                alternatives: likeliest.map { GeneratedToken.Scored(TokenID($0), Float(log(chances[$0]))) })
            var scanner = StopScanner(asked.stops)
            let text = scanner.append(prediction.response) + scanner.finish()
            for sample in 0..<asked.samples {
                let sequence = index * asked.samples + sample
                continuation.yield(.token(sequence: sequence, token, text: ""))
                continuation.yield(.end(sequence: sequence, scanner.hasStopped ? .stopString : reason, text: text))
                started.choiceMembers[sequence] = members(of: prediction, withProbabilities: listsLabels)
            }
        }
        continuation.finish()
        return started
    }

    private func members(of prediction: ModelAnswer, withProbabilities: Bool) -> [String: JSONNode] {
        var members: [String: JSONNode] = ["input_truncated": .bool(prediction.isInputTruncated)]
        members["confidence"] = prediction.confidence.flatMap { JSONNode(number: String($0)) }
        guard withProbabilities, let probabilities = prediction.probabilities else { return members }
        members["probabilities"] = JSONNode.probabilities(probabilities, of: labels)
        return members
    }

    private static func check(_ response: String, fits asked: CompletionRequest) throws(APIError) {
        if let tools = asked.tools, let conversation = asked.conversation {
            guard let misfit = AnswerShape(of: Inquiry(conversation), required: tools).misfit(response) else { return }
            throw .invalid("the predictor's answer \(misfit); send the tools of the log", parameter: "tools", code: "invalid_value")
        }
        guard let schema = asked.format.schema else { return }
        guard AnswerShape.follows(response, schema) else { throw .needsLanguageModel("response_format") }
    }

    /// Answers conversations in the next batch.
    ///
    /// - Throws: `GenerationRefusal.busy`, or an error of the model.
    func predictions(for conversations: [AskedConversation]) async throws -> [ModelAnswer] {
        guard queue.reduce(conversations.count, { $0 + $1.conversations.count }) <= waiting else { throw GenerationRefusal.busy }
        if !isComputing {
            isComputing = true
            // A batch must outlive the request that began it, whose client may disconnect.
            Task { await self.answerQueue() }
        }
        return try await withCheckedThrowingContinuation { queue.append(Waiter(conversations: conversations, continuation: $0)) }
    }

    private func answerQueue() async {
        while !queue.isEmpty {
            let batch = queue
            queue = []
            await answer(batch)
        }
        isComputing = false
    }

    private func answer(_ batch: [Waiter]) async {
        do {
            var rest = try await predict(batch.flatMap { $0.conversations })[...]
            for waiter in batch {
                waiter.continuation.resume(returning: Array(rest.prefix(waiter.conversations.count)))
                rest = rest.dropFirst(waiter.conversations.count)
            }
        } catch is ConversationRefusal where batch.count > 1 {
            // A request that the model refuses, such as one with an image, must not fail the others.
            for waiter in batch { await answer([waiter]) }
        } catch {
            for waiter in batch { waiter.continuation.resume(throwing: error) }
        }
    }
}

extension CompletionPlan {
    /// The plan of a request that a predictor answers.
    ///
    /// - Throws: If the request needs a language model, or has more prompts than may be queued.
    init(predicting asked: CompletionRequest, with predictor: ServedPredictor, root: UInt64) throws(APIError) {
        let mostPrompts = predictor.waiting
        if asked.tools != nil && !predictor.callsTools { throw .needsLanguageModel("tools") }
        if asked.echoes { throw .needsLanguageModel("echo") }
        if asked.returnsTokenIDs { throw .needsLanguageModel("return_token_ids") }
        if let effort = asked.upstreamEffort, effort != "none" { throw .needsLanguageModel("reasoning_effort") }
        guard asked.prompts.count <= mostPrompts, asked.prompts.allSatisfy({ $0.asConversation != nil }) else {
            throw .invalid("'prompt' must be at most \(mostPrompts) texts, and no token ids", parameter: "prompt", code: "invalid_value")
        }
        self.init(asked, answeredBy: [], root: root)
        request = GenerationRequest(
            prompts: [[TokenID]](repeating: [], count: asked.prompts.count), samples: asked.samples,
            options: asked.options(maximumTokens: 1), keys: asked.keys(root: root))
    }
}

extension CompletionRequest.Prompt {
    /// A text as the user's only message; nil for token ids.
    fileprivate var asConversation: AskedConversation? {
        switch self {
        case .conversation(let conversation): conversation
        case .text(let text): AskedConversation([ConversationTurn(.user, text)])
        case .tokens: nil
        }
    }
}

extension APIError {
    fileprivate static func needsLanguageModel(_ parameter: String) -> APIError {
        unsupported(parameter, "needs a language model, and this server has a predictor; leave it out, or serve a run by its id")
    }
}
