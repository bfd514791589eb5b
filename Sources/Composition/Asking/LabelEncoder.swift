import Autodidact
import Embeddings
import Predictors
import Synchronization
package import Systems
import Texts

/// A sentence encoder that makes classifiers for active learning, and embeds each text only once.
package final class LabelEncoder: Sendable {
    /// The encoder unless another is named: small, licensed under Apache 2.0, and for English.
    package static let defaultName = "sentence-transformers/all-MiniLM-L6-v2"

    /// The name by which it was opened.
    package let name: String
    /// The encoder itself, which keeps no embeddings.
    let encoder: any SentenceEncoder
    private let known = Mutex<[String: [Float]]>([:])

    /// Opens an encoder, named as for `sentenceEncoder(named:environment:)` or as `words`.
    package init(named name: String, environment: RunEnvironment) async throws {
        self.name = name
        encoder = name == HashedWordEncoder.name ? HashedWordEncoder() : try await sentenceEncoder(named: name, environment: environment)
    }

    /// Opens the encoder of images with this name, or else the usual one.
    package init(ofImages named: String?, environment: RunEnvironment) async throws {
        name = named ?? EncoderError.imageExample
        encoder = try ImagePromptEncoder(try await environment.imageEncoder(named: name), cores: environment.cores)
    }

    /// A classifier of these texts that knows no label yet.
    package func classifier(of texts: [String]) async throws -> any LabelGuesser {
        let missing = known.withLock { known in texts.filter { known[$0] == nil } }, block = 128
        let work = LongWork("embedding", of: missing.count, "rows")
        defer { work.end() }
        for first in stride(from: 0, to: missing.count, by: block) {
            let part = Array(missing[first...].prefix(block)), vectors = try await encoder.embeddings(of: part).map(\.vector)
            known.withLock { $0.merge(zip(part, vectors)) { $1 } }
            work.advance(by: part.count)
        }
        return EmbeddingGuesser(classifier: try KernelClassifier(known.withLock { known in texts.compactMap { known[$0] } }))
    }
}

private struct EmbeddingGuesser: LabelGuesser {
    var classifier: KernelClassifier

    func guesses(for row: Int, atMost count: Int) -> [LabelGuess] {
        classifier.likeliestLabels(of: row, atMost: count).map { LabelGuess($0.label, probability: $0.probability) }
    }

    func mostInformativeRow(excluding excluded: Set<Int>) -> Int? { classifier.mostInformativeRow(excluding: excluded) }

    mutating func learn(_ label: String?, of row: Int) { classifier.learn(label, of: row) }

    mutating func unlearn() { classifier.unlearn() }
}
