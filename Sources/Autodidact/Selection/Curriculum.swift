import Foundation
public import Randomness

/// An adaptive curriculum over a task's levels: a bandit that is rewarded by each level's recent learning gain (arXiv:2505.14970).
///
/// ```swift
/// var curriculum = Curriculum(levels: workshop.levels)
/// let drawn = curriculum.levels(64, key: workshop.seed("levels"))
/// for level in Set(drawn).sorted() { curriculum.learn(0.4, at: level) }  // such as the mean |advantage| of its responses
/// ```
public struct Curriculum: Sendable, Hashable {
    /// Q: the moving average of each level's gain, 0 before it was tried.
    public private(set) var values: [Int: Double]
    /// α: how fast older experience is forgotten.
    private let rate: Double
    /// τ: how evenly levels are drawn.
    private let temperature: Double

    /// Creates a curriculum in which all levels are equally likely.
    public init(levels: [Int], rate: Double = 0.5, temperature: Double = 0.2) {
        precondition(!levels.isEmpty && temperature > 0, "\(levels.count) levels at temperature \(temperature)")
        values = Dictionary(levels.map { ($0, 0) }, uniquingKeysWith: { first, _ in first })
        (self.rate, self.temperature) = (rate, temperature)
    }

    /// The probability of each level: softmax of Q/τ.
    public var chances: [(level: Int, chance: Double)] {
        let levels = values.keys.sorted()
        let chances = LabelProbe.distribution(levels.map { (values[$0] ?? 0) / temperature })
        return zip(levels, chances).map { ($0, $1) }
    }

    /// Draws `count` levels independently; `key` determines the draws.
    public func levels(_ count: Int, key: SeedTree) -> [Int] {
        var generator = key.generator
        let chances = chances
        return (0..<count).map { _ in
            var rest = generator.uniform()
            return chances.first { _, chance in
                rest -= chance
                return rest < 0
            }?.level ?? chances[chances.count - 1].level
        }
    }

    /// Updates a level with its latest gain: Q ← (1 − α)·Q + α·gain.
    public mutating func learn(_ gain: Double, at level: Int) { values[level] = (1 - rate) * (values[level] ?? 0) + rate * gain }
}
