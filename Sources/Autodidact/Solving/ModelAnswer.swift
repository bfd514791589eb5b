/// A model's answer to one question, whichever kind of model gave it.
public struct ModelAnswer: Sendable, Hashable {
    /// The answer, in the form of those that the model has learned; empty for a calculation that has no value.
    public package(set) var response: String
    /// The chance that the response is right, or for free text its expected chrF, in 0…1; nil if the model states none.
    public package(set) var confidence: Double?
    /// Whether the response is among those whose accuracy was certified; always false if nothing was certified.
    public package(set) var isSure = false
    /// The probability of each of the model's labels, in their order; nil if they were not computed.
    public package(set) var probabilities: [Double]?
    /// The arithmetic expression that the model wrote, if the response is its value.
    public package(set) var expression: String?
    /// Whether the response reached the token limit.
    public package(set) var isTruncated = false
    /// Whether the model read only a part of the question.
    public package(set) var isInputTruncated = false
    /// Whether the response lacks the form of the answers that the model has learned.
    public package(set) var isMalformed = false
    /// The model's own probability of the whole response, before any calibration.
    package var probability: Double?
    /// The question's vector of unit length; nil if the model makes none.
    package var embedding: [Float]?

    package init(
        response: String, confidence: Double? = nil, probability: Double? = nil, probabilities: [Double]? = nil, isTruncated: Bool = false,
        isInputTruncated: Bool = false, isMalformed: Bool = false, embedding: [Float]? = nil
    ) {
        self.response = response
        self.confidence = confidence
        self.probability = probability
        self.probabilities = probabilities
        self.isTruncated = isTruncated
        self.isInputTruncated = isInputTruncated
        self.isMalformed = isMalformed
        self.embedding = embedding
    }
}

extension ModelAnswer: CustomStringConvertible {
    /// The response.
    public var description: String { response }
}

/// A model that gives one answer to each question: a predictor, or a language model with its way of decoding.
package protocol Answering: Sendable {
    /// The answer to each question; nil for one that leaves no room for a response, or that an API refuses.
    func answers(to questions: [AskedConversation]) async throws -> [ModelAnswer?]
}

extension Answering {
    /// The answer to each question that is not absent; equal questions are answered once.
    package func answers(toPresent questions: [AskedConversation?]) async throws -> [ModelAnswer?] {
        let distinct: [AskedConversation] = questions.compactMap(\.self).uniqued()
        let found = Dictionary(uniqueKeysWithValues: zip(distinct, try await answers(to: distinct)))
        return questions.map { question in question.flatMap { found[$0] ?? nil } }
    }
}
