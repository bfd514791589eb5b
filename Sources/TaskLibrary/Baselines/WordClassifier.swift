import Foundation

/// A linear model on `TextFeatures`: multinomial logistic regression, unless the caller gives another loss.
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
        self.init(texts: texts, analyzer: .ngrams, outputs: classCount, totalRate: Self.totalRate) { (scores: [Lanes], row) in
            var errors = Self.shares(of: scores, classCount: classCount)
            errors[classes[row] / Lanes.scalarCount][classes[row] % Lanes.scalarCount] -= 1
            return errors
        }
    }

    /// Trains on texts by any loss, whose gradient `slopes` returns for the scores of a row.
    package init(
        texts: [String], analyzer: TextFeatures.Analyzer, outputs: Int, rateFactor: Float, slopes: ([Float], _ row: Int) -> [Float]
    ) {
        self.init(texts: texts, analyzer: analyzer, outputs: outputs, totalRate: rateFactor * Self.totalRate) { (scores: [Lanes], row) in
            Self.lanes(slopes(Self.floats(scores[...], count: outputs), row)[...])
        }
    }

    private init(
        texts: [String], analyzer: TextFeatures.Analyzer, outputs classCount: Int, totalRate: Float,
        errors: ([Lanes], _ row: Int) -> [Lanes]
    ) {
        let width = (classCount + Lanes.scalarCount - 1) / Lanes.scalarCount
        let padded = width * Lanes.scalarCount
        let (features, vectors) = TextFeatures.fit(
            texts, analyzer: analyzer, termLimit: Self.workLimit / (6 * padded * max(1, texts.count)),
            featureLimit: Self.weightLimit / padded)
        (self.features, self.classCount, self.width) = (features, classCount, width)
        weights = Array(repeating: .zero, count: features.weights.count * width)
        biases = Array(repeating: .zero, count: width)
        let work = max(1, vectors.reduce(0) { $0 + $1.ids.count } * padded)
        train(on: vectors, epochs: max(3, min(10, Self.workLimit / work)), totalRate: totalRate, errors: errors)
    }

    /// The score of each output.
    package func scores(of text: String) -> [Float] { Self.floats(scores(of: features.vector(of: text))[...], count: classCount) }

    /// The multiplications by weights in the scores of a text.
    package func multiplications(for text: String) -> Int { features.vector(of: text).ids.count * classCount }

    /// Whether it reads only the beginning of a text.
    package func cuts(_ text: String) -> Bool { features.cuts(text) }

    /// The probability of each class; they sum to 1.
    package func probabilities(of text: String) -> [Double] {
        let shares = Self.shares(of: scores(of: features.vector(of: text)), classCount: classCount)
        let values = (0..<classCount).map { Double(shares[$0 / Lanes.scalarCount][$0 % Lanes.scalarCount]) }
        let sum = values.reduce(0, +)
        return values.map { $0 / sum }
    }

    private mutating func train(on vectors: [TextFeatures.Vector], epochs: Int, totalRate: Float, errors: ([Lanes], Int) -> [Lanes]) {
        var (order, state) = (Array(vectors.indices), UInt64(1))
        let steps = epochs * vectors.count
        for epoch in 0..<epochs {
            for last in order.indices.reversed() {
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                order.swapAt(last, Int(state >> 33) % (last + 1))
            }
            for (step, row) in order.enumerated() {
                let remaining = Float(steps - epoch * vectors.count - step) / Float(steps)
                learn(vectors[row], errors: errors(scores(of: vectors[row]), row), rate: 2 * totalRate / Float(max(epochs, 6)) * remaining)
            }
        }
    }

    private mutating func learn(_ vector: TextFeatures.Vector, errors: [Lanes], rate: Float) {
        for lane in 0..<width where max(errors[lane].max(), -errors[lane].min()) > Self.negligibleError {
            let step = errors[lane] * rate
            // Every text moves the biases, so they need a lower rate.
            biases[lane] -= step * 0.01
            for (position, id) in vector.ids.enumerated() {
                weights[Int(id) * width + lane] -= step * (features.weights[Int(id)] * vector.scale(at: position))
            }
        }
    }

    private func scores(of vector: TextFeatures.Vector) -> [Lanes] {
        var scores = biases
        for (position, id) in vector.ids.enumerated() {
            let (value, start) = (features.weights[Int(id)] * vector.scale(at: position), Int(id) * width)
            for lane in 0..<width { scores[lane] += weights[start + lane] * value }
        }
        return scores
    }

    /// The softmax of the scores; zero beyond the last class.
    private static func shares(of scores: [Lanes], classCount: Int) -> [Lanes] {
        var scores = scores
        let width = scores.count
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

    private static func floats(_ lanes: ArraySlice<Lanes>, count: Int) -> [Float] {
        (0..<count).map { lanes[lanes.startIndex + $0 / Lanes.scalarCount][$0 % Lanes.scalarCount] }
    }

    private static func lanes(_ floats: ArraySlice<Float>) -> [Lanes] {
        var lanes = [Lanes](repeating: .zero, count: (floats.count + Lanes.scalarCount - 1) / Lanes.scalarCount)
        for (index, value) in floats.enumerated() { lanes[index / Lanes.scalarCount][index % Lanes.scalarCount] = value }
        return lanes
    }
}

// MARK: - Storage

extension WordClassifier {
    /// The whole model as named arrays; terms appear only as hash buckets.
    package var arrays: [String: [Float]] {
        var arrays = features.arrays
        arrays["weight"] = features.weights.indices.flatMap { Self.floats(weights[($0 * width)...], count: classCount) }
        arrays["bias"] = Self.floats(biases[...], count: classCount)
        return arrays
    }

    /// A stored model; nil if the arrays do not fit together.
    package init?(arrays: [String: [Float]], analyzer: TextFeatures.Analyzer, outputs: Int) {
        guard let features = TextFeatures(arrays: arrays, analyzer: analyzer),
            let weight = arrays["weight"], weight.count == features.count * outputs, let bias = arrays["bias"], bias.count == outputs,
            arrays.values.joined().allSatisfy(\.isFinite)
        else { return nil }
        self.features = features
        classCount = outputs
        biases = Self.lanes(bias[...])
        width = biases.count
        weights = features.weights.indices.flatMap { Self.lanes(weight[$0 * outputs..<($0 + 1) * outputs]) }
    }
}
