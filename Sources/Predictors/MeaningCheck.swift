import Foundation

/// Detects prompts on another topic than a job's, by the distance of their embedding to its nearest neighbours (arXiv:2204.06507).
///
/// The neighbours are validation rows, and the limit is a low quantile of their own likeness to each other.
package struct MeaningCheck: Sendable, Hashable, Codable {
    /// The embeddings end to end, each component as a signed byte.
    private let references: Data
    private let width: Int
    /// The least likeness that passes, on the scale of those bytes.
    private var limit: Float = 0

    /// docs/background/measuring-serving.md has the measurements for these two.
    private static let neighbours = 3, passingShare = 0.99
    /// The stored form has at most about half a megabyte for a small encoder.
    private static let mostReferences = 1_000

    /// A check with the embeddings of validation rows, which have unit length; nil if they are too few.
    package init?(validation: [[Float]]) {
        let vectors = Array(validation.prefix(Self.mostReferences))
        guard vectors.count > Self.neighbours, let largest = vectors.joined().map(abs).max(), largest > 0 else { return nil }
        references = Data(vectors.joined().map { UInt8(bitPattern: Int8((127 * $0 / largest).rounded())) })
        width = vectors[0].count
        let own = vectors.indices.map { likeness(of: vectors[$0], without: $0) }.sorted()
        limit = own[Int((1 - Self.passingShare) * Double(own.count))]
    }

    /// Whether an embedding is as near to the references as those of the job's rows are; false for one of another encoder's width.
    package func admits(_ embedding: [Float]) -> Bool { width > 0 && embedding.count == width && likeness(of: embedding) >= limit }

    /// The sum of the highest dot products with the references.
    private func likeness(of embedding: [Float], without own: Int? = nil) -> Float {
        let bytes = references.span
        // Rising.
        var highest = [Float](repeating: -.infinity, count: Self.neighbours)
        for row in 0..<bytes.count / width where row != own {
            var product: Float = 0
            for column in 0..<width { product += embedding[column] * Float(Int8(bitPattern: bytes[row * width + column])) }
            guard product > highest[0] else { continue }
            highest[0] = product
            highest.sort()
        }
        return highest.reduce(0, +)
    }
}
