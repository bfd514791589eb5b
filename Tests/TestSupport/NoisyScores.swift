package import Randomness

/// Simulated evaluations of a model whose chance of a correct sample is known for each problem.
///
/// Tests of error rates draw millions of these, so they are in this target, which is optimised.
package struct NoisyScores: Sendable {
    /// The samples of each problem.
    package static let samples = 8

    /// One evaluation.
    package struct Draw: Sendable {
        let correct_P: [Int]
        let greedy_P: [Bool]

        /// For each problem, by how much the share of correct samples exceeds that of another evaluation.
        package func differences(from other: Draw) -> [Double] {
            zip(correct_P, other.correct_P).map { Double($0 - $1) / Double(NoisyScores.samples) }
        }

        /// The number of problems that it solves greedily and another evaluation does not.
        package func wins(over other: Draw) -> Int { zip(greedy_P, other.greedy_P).count { $0 && !$1 } }
    }

    /// For each problem, the probability of each count of correct samples or fewer.
    private let cumulative_P: [[Double]]

    package init(chances: [Double]) { cumulative_P = chances.map(Self.cumulative) }

    /// Evaluates the model once.
    package func draw(_ generator: inout KeyedGenerator) -> Draw {
        let correct_P = cumulative_P.map { cumulative in
            let u = generator.uniform()
            return cumulative.firstIndex { u < $0 } ?? Self.samples
        }
        return Draw(correct_P: correct_P, greedy_P: correct_P.map { Double($0) / Double(Self.samples) > generator.uniform() })
    }

    private static func cumulative(_ chance: Double) -> [Double] {
        var probability = [1.0]
        for _ in 0..<samples {
            probability = (0...probability.count).map { k in
                (k < probability.count ? probability[k] * (1 - chance) : 0) + (k > 0 ? probability[k - 1] * chance : 0)
            }
        }
        return probability.reduce(into: []) { $0.append(($0.last ?? 0) + $1) }
    }
}
