import Foundation

/// The scores of neighbouring tags, as in a conditional random field, but counted in the training rows.
///
/// A tagger that has seen few rows often changes the type in the middle of an entity, which these scores prevent.
struct TagTransitions: Sendable, Hashable, Codable {
    /// For each tag, the score of each tag before it, [width · width]; a text begins after an O.
    let scores: [Float]

    /// The limits within which a tagger gets such scores; docs/background/measuring-improve.md has their gain.
    private static let most = (rows: 1_000, width: 201)
    /// The weight of the counts beside the logits.
    private static let weight: Float = 0.6
    /// The count that is added to each pair, which leaves a pair without evidence at zero.
    private static let smoothing: Float = 0.3

    /// Scores each pair of tags by its pointwise mutual information; nil for many rows or many tags.
    init?(of examples: [Example], width: Int) {
        guard examples.count < Self.most.rows, width <= Self.most.width else { return nil }
        var pairs = [Float](repeating: 0, count: width * width)
        var totals = [Float](repeating: 1, count: width)
        for tags in examples.map(OutputSpace.tags) {
            for (previous, tag) in zip([0] + tags, tags) {
                pairs[tag * width + previous] += 1
                totals[tag] += 1
            }
        }
        let all = totals.reduce(0, +)
        scores = pairs.enumerated().map { index, count in
            let expected: Float = totals[index / width] * totals[index % width] / all
            return Self.weight * log((count + Self.smoothing) / (expected + Self.smoothing))
        }
    }
}
