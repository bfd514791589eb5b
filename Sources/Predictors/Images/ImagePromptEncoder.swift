package import Autodidact
import Dispatch
import Embeddings
import Foundation
import TaskLibrary
package import Tensors
import Texts

/// An image encoder in the place of a sentence encoder: it embeds the images of a prompt, and ignores its text.
package struct ImagePromptEncoder: SentenceEncoder {
    package let name: String
    package let identity: String
    private let features: ImageFeatures
    private let cores: Cores
    /// Embedding takes whole cores, so it stays off the threads of Swift's tasks.
    private let queue = DispatchQueue(label: "autodidact.image-encoder")

    /// Reads the weights of an encoder of images.
    package init(_ source: EncoderSource, cores: Cores) throws {
        name = source.name
        features = ImageFeatures(try source.visionTransformer())
        let digests = try (VisionConfiguration.files + ["model.safetensors"]).map {
            try BERTEncoder.hash(of: source.folder.appending(path: $0))
        }
        identity = ContentHash.hexadecimal(of: digests.joined(separator: " "))
        self.cores = cores
    }

    /// - Throws: `CancellationError`; `JobError` for a prompt without a usable image; the error of an image's source.
    package func embeddings(of prompts: [String]) async throws -> [SentenceEmbedding] {
        var embeddings: [SentenceEmbedding] = []
        while embeddings.count < prompts.count {
            try Task.checkCancellation()
            let block = prompts[embeddings.count...].prefix(8 * cores.count)
            embeddings += try await withCheckedThrowingContinuation { continuation in
                queue.async { continuation.resume(with: Result { try embed(block) }) }
            }
        }
        return embeddings
    }

    private func embed(_ prompts: ArraySlice<String>) throws -> [SentenceEmbedding] {
        let vectors = try features.embeddings(of: prompts.map { Example(texts: [$0], target: nil, kind: .label) }, cores: cores)
        return try prompts.enumerated().map { row, prompt in
            guard let embedding = SentenceEmbedding(normalizing: Array(vectors[(row * features.width)...].prefix(features.width))) else {
                throw JobError("\(name.shown) finds no image in the row '\(prompt.shown)'; add its image, or remove the row")
            }
            return embedding
        }
    }
}
