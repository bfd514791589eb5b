package import Autodidact
import Foundation
import TaskLibrary
import Texts

/// The rule by which a model is sure of an answer: its probability reaches a certified threshold, and its prompt is not novel.
package struct SureRule: Sendable, Hashable, Codable {
    /// The share of the sure answers that is promised to be right.
    package let accuracy: Double
    /// The least uncalibrated probability of a whole response; nil if nothing was certified, so that no answer is sure.
    package let threshold: Double?
    private let novelty: NoveltyCheck

    package init(accuracy: Double, threshold: Double?, novelty: NoveltyCheck) {
        self.accuracy = accuracy
        self.threshold = threshold
        self.novelty = novelty
    }

    /// Whether a response of this probability is sure.
    package func isSure(of response: String, probability: Double, for question: AskedConversation) -> Bool {
        threshold.map { probability >= $0 } == true && !novelty.isNovel(question.transcript, answeredWith: response)
    }

    /// Whether any response to a question could be sure.
    package func admits(_ question: AskedConversation) -> Bool { !novelty.isNovel(question.transcript) }
}

/// Detects prompts that are unlike the training rows, on which a model's confidence means little.
///
/// A prompt's novelty is the share of its words, and of its pairs of neighbouring words, that no training row has.
package struct NoveltyCheck: Sendable, Hashable, Codable {
    /// The hashes of the known terms.
    private let terms: Set<UInt32>
    /// The highest novelty that passes.
    private let limit: Double
    /// The same if the response finds nothing, as a model confidently does in a text on any other topic; nil in earlier releases.
    private let limitOfEmpty: Double?

    /// The shares of the validation rows that pass these limits.
    private static let passingShares = (all: 0.99, empty: 0.85)
    /// The known terms that each prompt is credited with, so that one rare name in a short prompt does not set the limit.
    private static let smoothing = 4
    /// The most frequent terms are kept, which bounds the stored form at about a megabyte.
    private static let mostTerms = 200_000

    private enum CodingKeys: CodingKey { case terms, limit, limitOfEmpty }

    package init(training: [String], validation: [String]) {
        let counts = training.flatMap(Self.terms).tally
        let known = Set(counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(Self.mostTerms).map(\.key))
        let novelties = validation.compactMap { Self.novelty(of: $0, beside: known) }.sorted()
        func quantile(_ share: Double) -> Double { novelties.dropFirst(Int(share * Double(novelties.count))).first ?? 0 }
        terms = known
        limit = quantile(Self.passingShares.all)
        limitOfEmpty = quantile(Self.passingShares.empty)
    }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let bytes = [UInt8](try container.decode(Data.self, forKey: .terms))
        terms = Set(stride(from: 0, to: bytes.count - 3, by: 4).map { bytes[$0..<$0 + 4].reduce(0) { $0 << 8 | UInt32($1) } })
        limit = try container.decode(Double.self, forKey: .limit)
        limitOfEmpty = try container.decodeIfPresent(Double.self, forKey: .limitOfEmpty)
    }

    /// Encodes the hashes in ascending order, each as four bytes with the highest first.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        let bytes: [UInt8] = terms.sorted().flatMap { term in [24, 16, 8, 0].map { (shift: UInt32) in UInt8(term >> shift & 0xFF) } }
        try container.encode(Data(bytes), forKey: .terms)
        try container.encode(limit, forKey: .limit)
        try container.encodeIfPresent(limitOfEmpty, forKey: .limitOfEmpty)
    }

    /// - Parameter response: Nil for the laxest limit.
    package func isNovel(_ prompt: String, answeredWith response: String? = nil) -> Bool {
        let isEmpty = response == PassageVerifier.noAnswer || response.flatMap { try? JSONNode.read($0) }.map(Self.isEmpty) == true
        return Self.novelty(of: prompt, beside: terms) ?? .infinity > (isEmpty ? limitOfEmpty ?? limit : limit)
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
    private static func novelty(of prompt: String, beside known: Set<UInt32>) -> Double? {
        let own = terms(of: prompt)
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
