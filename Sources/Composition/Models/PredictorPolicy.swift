package import Autodidact
import Foundation
package import Predictors
package import TaskLibrary
import Texts

/// A predictor as a policy whose tokens are the bytes of UTF-8 text.
///
/// It gives the same whole response at any temperature and token limit. The response's logprob is the logarithm of its confidence;
/// a score has none.
package struct PredictorPolicy: ConstrainedPolicy {
    package let predictor: Predictor
    /// The predictions that the caller has already, by their prompts.
    package var known: [String: ModelAnswer] = [:]
    /// The system messages that were not part of the prompts from which the predictor learned.
    private let sharedMessages: [String]

    private static let end: TokenID = 256

    /// - Parameter instruction: The job's whole system message, which a client may repeat.
    package init(_ predictor: Predictor, header: Job.Header, instruction: String? = nil) {
        self.predictor = predictor
        sharedMessages = [header.columns.system, instruction].compactMap { $0?.withoutOuterSpace }
    }

    package var name: String { predictor.name }
    package var capabilities: Set<Capability> { [] }
    /// More than any row has, since the predictor cuts long inputs itself.
    package var contextLength: Int { 1 << 28 }
    package var endOfTurn: TokenID? { Self.end }

    package func encode(_ text: String) -> [TokenID] { text.utf8.map { TokenID($0) } }

    package func decode(_ tokens: [TokenID]) -> String { String(decoding: tokens.compactMap { UInt8(exactly: $0) }, as: UTF8.self) }

    package func prompt(of conversation: AskedConversation) -> [TokenID] {
        var asked = conversation
        if let first = asked.turns.first, first.speaker == .system, sharedMessages.contains(first.text.withoutOuterSpace) {
            asked.turns.removeFirst()
        }
        return encode(predictor.codec.prompt(in: asked))
    }

    package func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        let prompts: [String] = requests.map { decode($0.prompt) }
        var computed = try await predictor.predictions(for: prompts.filter { known[$0] == nil })[...]
        let predictions: [ModelAnswer] = prompts.map { known[$0] ?? computed.removeFirst() }
        return zip(requests, predictions).map { request, prediction in Array(repeating: completion(of: prediction), count: request.count) }
    }

    /// Samples as without constraints, since the task head admits only the job's answers.
    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        try await sample(requests, options: options)
    }

    package func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        throw BadInput("the \(name) cannot score given texts; name a language model")
    }

    private func completion(of prediction: ModelAnswer) -> Completion {
        let tokens = encode(prediction.response) + [Self.end]
        let zeros = [Float](repeating: 0, count: tokens.count)
        var values: [Float] = []
        if let confidence = prediction.confidence {
            values = zeros
            values[0] = Float(log(max(confidence, Double.leastNormalMagnitude)))
        }
        return Completion(tokens: tokens, logprobs: Logprobs(values), drawnLogprobs: Logprobs(zeros), stopReason: .endOfText)
    }
}
