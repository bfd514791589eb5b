/// A linear regression of the scores of free texts, such as chrF, on the model's raw confidence in them.
package struct ExpectedScore: Sendable, Hashable, Codable {
    /// A judged response; its confidence and score are within 0…1.
    package typealias Sample = (confidence: Double, isTruncated: Bool, score: Double)

    private let intercept: Double
    private let slope: Double
    /// The score of a response that reached the token limit; such a response often repeats itself, with great confidence.
    private let truncated: Double

    /// The slope towards which a few samples are drawn, so that they keep the model's own order.
    private static let priorSlope = 0.5
    /// The ridge penalty: the variance of scores, about 0.15², over that of slopes, 0.5².
    private static let penalty = 0.09

    /// Fits a line that never falls; nil without samples.
    ///
    /// If no sample is truncated, such responses get the lowest score of all.
    package init?(_ samples: [Sample]) {
        guard let lowest = samples.map({ $0.score }).min() else { return nil }
        let cut = samples.filter { $0.isTruncated }
        let whole = cut.count == samples.count ? samples : samples.filter { !$0.isTruncated }
        let confidence = Self.average(whole.map { $0.confidence })
        let score = Self.average(whole.map { $0.score })
        var products = Self.penalty * Self.priorSlope
        var squares = Self.penalty
        for sample in whole {
            let deviation = sample.confidence - confidence
            products += deviation * (sample.score - score)
            squares += deviation * deviation
        }
        slope = max(0, products / squares)
        intercept = score - slope * confidence
        truncated = cut.isEmpty ? lowest : Self.average(cut.map { $0.score })
    }

    /// The expected score of a response, 0…1.
    package func value(at confidence: Double, isTruncated: Bool) -> Double {
        let line: Double = intercept + slope * confidence
        return min(1, max(0, isTruncated ? truncated : line))
    }

    /// The expected calibration error on other samples, in ten bins as `Certainty` computes it; nil without samples.
    package func calibrationError(on samples: [Sample]) -> Double? {
        guard !samples.isEmpty else { return nil }
        var excess = [Double](repeating: 0, count: 10)
        for sample in samples {
            let expected = value(at: sample.confidence, isTruncated: sample.isTruncated)
            excess[min(Int(10 * expected), 9)] += sample.score - expected
        }
        let total: Double = excess.reduce(0) { $0 + abs($1) }
        return total / Double(samples.count)
    }

    private static func average(_ values: [Double]) -> Double { values.reduce(0, +) / Double(values.count) }
}
