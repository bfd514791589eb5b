package import Autodidact
import Foundation
package import Predictors
import TaskLibrary
import Texts

/// The rule by which a model is sure of an answer: its probability reaches a certified threshold, and its prompt is familiar.
package struct SureRule: Sendable, Hashable, Codable {
    /// The share of the sure answers that is promised to be right.
    package let accuracy: Double
    /// The least uncalibrated probability of a whole response; nil if nothing was certified, so that no answer is sure.
    package var threshold: Double?
    private let novelty: NoveltyCheck
    /// Nil if the model makes no embeddings, and in earlier releases.
    private let meaning: MeaningCheck?
    /// True if the test kept its rare labels and counted near copies once, which those of earlier releases did not.
    private let hasFairTest: Bool?
    /// The most messages of the user in a training row, since a longer history can outweigh the newest; nil in earlier releases.
    private let mostTurns: Int?
    /// True if the definitions of tools are constant, so that they are no part of the words that are judged.
    private let ignoresTools: Bool?

    /// A rule for questions like those of the training and validation rows, which has no threshold yet.
    package init(
        accuracy: Double, training: [AskedConversation], validation: [AskedConversation], ignoresTools: Bool, meaning: MeaningCheck?,
        hasFairTest: Bool
    ) {
        let text = { Self.text(of: $0, ignoresTools: ignoresTools) }
        novelty = NoveltyCheck(training: training.map(text), validation: validation.map(text), isOnlyCheck: meaning == nil)
        mostTurns = training.map(Self.turns).max()
        self.accuracy = accuracy
        self.ignoresTools = ignoresTools ? true : nil
        self.meaning = meaning
        self.hasFairTest = hasFairTest
    }

    /// A warning if the promise may be better than the truth.
    package var warning: String? {
        guard threshold != nil, hasFairTest != true else { return nil }
        return "warning: 'sure' may promise too much, since an earlier release split these rows: its test left out rare labels and "
            + "counted near duplicates; to certify anew, run improve --sure on the file again, without --from"
    }

    /// Whether a model is sure of its answer to a question.
    package func isSure(of answer: ModelAnswer, to question: AskedConversation) -> Bool {
        guard let threshold, let probability = probability(of: answer, to: question) else { return false }
        return probability >= threshold
    }

    /// The probability that is compared with the threshold; nil if the answer is never sure.
    package func probability(of answer: ModelAnswer, to question: AskedConversation) -> Double? {
        guard !answer.isTruncated, !answer.isInputTruncated, !answer.isMalformed else { return nil }
        return isFamiliar(question, answeredWith: answer.response, embedding: answer.embedding) ? answer.probability : nil
    }

    /// Whether a question, with its response and its embedding, is like the rows of the job.
    func isFamiliar(_ question: AskedConversation, answeredWith response: String, embedding: [Float]?) -> Bool {
        admits(question, answeredWith: response) && meaning?.admits(embedding ?? []) != false
    }

    /// Whether a response to a question could be sure, or any response if it is nil.
    package func admits(_ question: AskedConversation, answeredWith response: String? = nil) -> Bool {
        Self.turns(of: question) <= mostTurns ?? .max
            && !novelty.isNovel(Self.text(of: question, ignoresTools: ignoresTools == true), answeredWith: response)
    }

    /// The text whose words are judged.
    private static func text(of question: AskedConversation, ignoresTools: Bool) -> String {
        ignoresTools ? question.transcriptWithoutTools : question.transcript
    }

    /// The messages of the user in a question.
    private static func turns(of question: AskedConversation) -> Int { question.turns.count { $0.speaker == .user } }
}

extension Answering {
    /// The answer to each question that is not absent, marked as sure if it passes the rule.
    package func answers(toPresent questions: [AskedConversation?], markedBy rule: SureRule?) async throws -> [ModelAnswer?] {
        zip(questions, try await answers(toPresent: questions)).map { question, answer in
            guard let rule, let question, var marked = answer else { return answer }
            marked.isSure = rule.isSure(of: marked, to: question)
            return marked
        }
    }
}

/// Detects prompts that are unlike the training rows, on which a model's confidence means little.
///
/// A prompt's novelty is the share of its words, and of its pairs of neighbouring words, that no training row has. A prompt
/// that is much longer or shorter than those rows is novel too.
package struct NoveltyCheck: Sendable, Hashable, Codable {
    /// The hashes of the known terms.
    private let terms: Set<UInt32>
    /// The highest novelty that passes.
    private let limit: Double
    /// The same if the response finds nothing, as a model confidently does in a text on any other topic; nil in earlier releases.
    private let limitOfEmpty: Double?
    /// The numbers of terms that pass; nil in earlier releases.
    private let lengths: ClosedRange<Int>?

    /// The shares of the validation rows that pass these limits.
    private static let passingShares = (all: 0.99, empty: 0.85)
    /// The known terms that each prompt is credited with, so that one rare name in a short prompt does not set the limit.
    private static let smoothing = 4
    /// The most frequent terms are kept, which bounds the stored form at about a megabyte.
    private static let mostTerms = 200_000

    /// The terms by which a prompt may differ in length even if all training rows are equally long.
    private static let lengthTolerance = 16

    private enum CodingKeys: CodingKey { case terms, limit, limitOfEmpty, lengths }

    /// - Parameter isOnlyCheck: False if a check of meaning stands beside it; then it passes all validation rows.
    package init(training: [String], validation: [String], isOnlyCheck: Bool = true) {
        let all = training.map(Self.terms)
        let counts = all.joined().tally
        let known = Set(counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(Self.mostTerms).map(\.key))
        let novelties = validation.compactMap { Self.novelty(of: Self.terms(of: $0), beside: known) }.sorted()
        func quantile(_ share: Double) -> Double { novelties.dropFirst(Int(share * Double(novelties.count))).first ?? 0 }
        terms = known
        limit = isOnlyCheck ? quantile(Self.passingShares.all) : novelties.last ?? 0
        limitOfEmpty = quantile(Self.passingShares.empty)
        lengths = Self.usualLengths(among: all.map(\.count).sorted())
    }

    /// The lengths up to twice as far from the median as the 1st and the 99th percentile, but none beyond the longest row.
    ///
    /// A text that all prompts share has no effect.
    private static func usualLengths(among sorted: [Int]) -> ClosedRange<Int>? {
        guard let longest = sorted.last else { return nil }
        let (low, median, high) = (sorted[sorted.count / 100], sorted[sorted.count / 2], sorted[sorted.count * 99 / 100])
        return (2 * low - median - lengthTolerance)...(min(2 * high - median, longest) + lengthTolerance)
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let bytes = [UInt8](try container.decode(Data.self, forKey: .terms))
        terms = Set(stride(from: 0, to: bytes.count - 3, by: 4).map { bytes[$0..<$0 + 4].reduce(0) { $0 << 8 | UInt32($1) } })
        limit = try container.decode(Double.self, forKey: .limit)
        limitOfEmpty = try container.decodeIfPresent(Double.self, forKey: .limitOfEmpty)
        lengths = try container.decodeIfPresent(ClosedRange<Int>.self, forKey: .lengths)
    }

    /// Encodes the hashes in ascending order, each as four bytes with the highest first.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        let bytes: [UInt8] = terms.sorted().flatMap { term in [24, 16, 8, 0].map { (shift: UInt32) in UInt8(term >> shift & 0xFF) } }
        try container.encode(Data(bytes), forKey: .terms)
        try container.encode(limit, forKey: .limit)
        try container.encodeIfPresent(limitOfEmpty, forKey: .limitOfEmpty)
        try container.encodeIfPresent(lengths, forKey: .lengths)
    }

    /// - Parameter response: Nil for the laxest limit.
    package func isNovel(_ prompt: String, answeredWith response: String? = nil) -> Bool {
        let isEmpty = response == PassageVerifier.noAnswer || response.flatMap { try? JSONNode.read($0) }.map(Self.isEmpty) == true
        let own = Self.terms(of: prompt)
        if lengths?.contains(own.count) == false { return true }
        return Self.novelty(of: own, beside: terms) ?? .infinity > (isEmpty ? limitOfEmpty ?? limit : limit)
    }

    /// Whether a value holds nothing but empty lists, objects and texts, and null.
    private static func isEmpty(_ value: JSONNode) -> Bool {
        switch value {
        case .array(let elements): elements.allSatisfy(isEmpty)
        case .object(let members): members.values.allSatisfy(isEmpty)
        default: value == .null || value == .string("")
        }
    }

    /// Nil for a prompt without any known term.
    private static func novelty(of own: [UInt32], beside known: Set<UInt32>) -> Double? {
        let unknown = own.count { !known.contains($0) }
        return unknown == own.count ? nil : Double(unknown) / Double(own.count + smoothing)
    }

    /// The FNV-1a hash of each word, alone and with the word before it; all numbers are one word.
    ///
    /// Stored rules depend on this.
    private static func terms(of prompt: String) -> [UInt32] {
        let words = Wording.words(of: prompt).map { $0.contains(where: \.isNumber) ? "0" : $0 }
        let pairs = zip([""] + words, words).map { $0 + " " + $1 }
        return (words + pairs).map { $0.utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 } }
    }
}
