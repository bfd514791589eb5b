import Foundation

/// A cheap baseline for labels: multinomial logistic regression on `TextFeatures`.
///
/// It is trained by stochastic gradient descent in a fixed pseudo-random order, with a rate that falls linearly to zero. The limited number
/// of steps is the only regularisation. Equal input gives equal probabilities.
package struct WordClassifier: Sendable {
    private typealias Lanes = SIMD16<Float>

    private let features: TextFeatures
    private let classCount: Int
    /// The number of `Lanes` that hold one value for each class.
    private let width: Int
    /// [feature, width].
    private var weights: [Lanes]
    private var biases: [Lanes]

    /// The most weights: 96 MB.
    private static let weightLimit = 24_000_000
    /// The number of multiplications that the scores of all epochs should stay below.
    private static let workLimit = 12_000_000_000
    /// The sum of the learning rates that each text gets.
    ///
    /// It plays the part of the inverse regularisation strength C.
    private static let totalRate: Float = 20
    /// Smaller errors cause no update.
    private static let negligibleError: Float = 1e-3

    /// Trains on texts and their classes, each in `0..<classCount`.
    ///
    /// Without texts all classes are equally probable.
    package init(texts: [String], classes: [Int], classCount: Int) {
        precondition(classCount > 0 && texts.count == classes.count && classes.allSatisfy { 0..<classCount ~= $0 })
        let width = (classCount + Lanes.scalarCount - 1) / Lanes.scalarCount, padded = width * Lanes.scalarCount
        let (features, vectors) = TextFeatures.fit(
            texts, termLimit: Self.workLimit / (6 * padded * max(1, texts.count)), featureLimit: Self.weightLimit / padded)
        (self.features, self.classCount, self.width) = (features, classCount, width)
        weights = Array(repeating: .zero, count: features.weights.count * width)
        biases = Array(repeating: .zero, count: width)
        let work = max(1, vectors.reduce(0) { $0 + $1.ids.count } * padded)
        train(on: vectors, classes: classes, epochs: max(3, min(10, Self.workLimit / work)))
    }

    /// The probability of each class; they sum to 1.
    package func probabilities(of text: String) -> [Double] {
        let shares = shares(of: features.vector(of: text))
        let values = (0..<classCount).map { Double(shares[$0 / Lanes.scalarCount][$0 % Lanes.scalarCount]) }
        let sum = values.reduce(0, +)
        return values.map { $0 / sum }
    }

    private mutating func train(on vectors: [TextFeatures.Vector], classes: [Int], epochs: Int) {
        var (order, state) = (Array(vectors.indices), UInt64(1))
        let steps = epochs * vectors.count
        for epoch in 0..<epochs {
            for last in order.indices.reversed() {
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                order.swapAt(last, Int(state >> 33) % (last + 1))
            }
            for (step, row) in order.enumerated() {
                let remaining = Float(steps - epoch * vectors.count - step) / Float(steps)
                learn(vectors[row], class: classes[row], rate: 2 * Self.totalRate / Float(max(epochs, 6)) * remaining)
            }
        }
    }

    private mutating func learn(_ vector: TextFeatures.Vector, class target: Int, rate: Float) {
        var errors = shares(of: vector)
        errors[target / Lanes.scalarCount][target % Lanes.scalarCount] -= 1
        for lane in 0..<width where max(errors[lane].max(), -errors[lane].min()) > Self.negligibleError {
            let step = errors[lane] * rate
            // Every text moves the biases, so they need a lower rate.
            biases[lane] -= step * 0.01
            for (position, id) in vector.ids.enumerated() {
                weights[Int(id) * width + lane] -= step * (features.weights[Int(id)] * vector.scale(at: position))
            }
        }
    }

    /// The softmax of the scores; zero beyond the last class.
    private func shares(of vector: TextFeatures.Vector) -> [Lanes] {
        var scores = biases
        for (position, id) in vector.ids.enumerated() {
            let (value, start) = (features.weights[Int(id)] * vector.scale(at: position), Int(id) * width)
            for lane in 0..<width { scores[lane] += weights[start + lane] * value }
        }
        for unused in classCount..<width * Lanes.scalarCount { scores[width - 1][unused % Lanes.scalarCount] = -.infinity }
        let highest = scores.reduce(-Float.infinity) { max($0, $1.max()) }
        var sum: Float = 0
        for lane in 0..<width {
            // The lower bound keeps the shares out of the subnormal range, in which arithmetic is slow.
            for place in 0..<Lanes.scalarCount {
                let score = scores[lane][place]
                scores[lane][place] = score.isFinite ? exp(max(score - highest, -40)) : 0
            }
            sum += scores[lane].sum()
        }
        for lane in 0..<width { scores[lane] /= sum }
        return scores
    }
}
