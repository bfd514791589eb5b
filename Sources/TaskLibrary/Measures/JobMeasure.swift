package import Autodidact
import Foundation
import Randomness
import Texts

/// A measure by which a job's field reports quality, such as chrF or entity F1.
package struct JobMeasure: Sendable {
    /// The range of a measure, and the way in which it is printed.
    enum Scale: Sendable {
        /// 0…1, printed from 0 to 100.
        case points
        /// The share of faulty responses.
        case faults
        case correlation
        /// A distance in the unit of the answers.
        case distance
    }

    /// The name in JSON.
    package let key: String
    /// The name for people.
    package let name: String
    /// The shape in which `apply` closes a response that was cut off; nil if responses are free.
    var shape: ResponseShape?
    private let scale: Scale
    private let aggregation: Aggregation
    private let measure: @Sendable (_ answer: String, _ reference: String, _ prompt: String) -> [Double]

    /// The number of resamples and of permutations; sacrebleu's bootstrap has as many.
    private static let resamples = 1_000

    init(
        _ key: String, name: String, _ aggregation: Aggregation, scale: Scale = .points,
        measure: @escaping @Sendable (_ answer: String, _ reference: String, _ prompt: String) -> [Double]
    ) {
        self.key = key
        self.name = name
        self.aggregation = aggregation
        self.scale = scale
        self.measure = measure
    }

    /// False for errors and faults.
    package var isHigherBetter: Bool { scale == .points || scale == .correlation }

    /// A value or a difference as the field prints it: `61.3` for an F-score, `0.842` for a correlation.
    package func text(of value: Double) -> String { number(of: value) + (scale == .faults ? " %" : "") }

    /// The same without a unit, as in an interval.
    package func number(of value: Double) -> String {
        switch scale {
        case .points, .faults: String(format: "%.1f", 100 * value)
        case .correlation, .distance: String(format: "%.3f", value)
        }
    }

    /// The numbers that one row contributes; their count may differ between rows.
    ///
    /// A response that ends within its reasoning counts as an empty one.
    package func statistics(of response: String, reference: String, prompt: String) -> [Double] {
        measure(JudgedResponse(response)?.answer.withoutOuterSpace ?? "", reference, prompt)
    }

    /// The same for an episode's response as `apply` writes it: one that was cut off keeps its finished items.
    package func statistics(ofApplied episode: Episode) -> [Double] {
        statistics(ofApplied: episode.response, isTruncated: episode.stopReason == .length, to: episode.problem)
    }

    /// The same for a response without an episode.
    package func statistics(ofApplied response: String, isTruncated: Bool, to problem: Problem) -> [Double] {
        let closed: String? = isTruncated ? shape?.closing(response.withoutOuterSpace) : nil
        return statistics(of: closed ?? response, reference: problem.reference, prompt: problem.prompt)
    }

    /// The value of rows with these statistics; finite, and 0 without rows.
    package func value(of rows: [[Double]]) -> Double { aggregation.evaluator(of: rows)([Double](repeating: 1, count: rows.count)) }

    /// The value with its 95 % percentile bootstrap interval over rows; `Bootstrap`'s bound if all resamples are equal.
    package func estimate(of rows: [[Double]]) -> Estimate {
        let found = Self.bootstrap(rows: rows.count, aggregation.evaluator(of: rows))
        guard found.low == found.high, scale != .distance else { return found }
        let lowest: Double = scale == .correlation ? -1 : 0
        guard !rows.isEmpty else { return Estimate(0, low: lowest, high: 1) }
        let alike = [Double](repeating: min(max(found.value, lowest), 1), count: rows.count)
        let bound = Bootstrap.interval(ofMean: alike, within: lowest...1)
        return Estimate(found.value, low: bound.low, high: bound.high)
    }

    /// The difference after − before on the same rows, with its paired bootstrap interval and a two-sided p-value of at least 1/1001.
    ///
    /// The test is approximate randomisation: it swaps the two responses of each row at random, and so keeps its level with few rows.
    package func comparison(of after: [[Double]], with before: [[Double]]) -> (difference: Estimate, pValue: Double) {
        precondition(after.count == before.count, "\(after.count) rows cannot be paired with \(before.count)")
        let first = aggregation.evaluator(of: after)
        let second = aggregation.evaluator(of: before)
        let difference = Self.bootstrap(rows: after.count) { first($0) - second($0) }
        let pooled = aggregation.evaluator(of: after + before)
        // Sums in another order round differently, which must not break a tie.
        let observed: Double = abs(difference.value) * (1 - 1e-9) - 1e-12
        var generator = Bootstrap.key("swaps").generator
        var extreme = 1
        for _ in 0..<Self.resamples {
            let kept: [Double] = after.indices.map { _ in Double(generator.index(below: 2)) }
            let swapped: [Double] = kept.map { 1 - $0 }
            let one = pooled(kept + swapped)
            let other = pooled(swapped + kept)
            if abs(one - other) >= observed { extreme += 1 }
        }
        return (difference, Double(extreme) / Double(Self.resamples + 1))
    }

    /// The same measure of texts for a judge's references, which hold the row's answer beside its rubric.
    var readingJudgeReferences: JobMeasure {
        let inner = measure
        return JobMeasure(key, name: name, aggregation, scale: scale) { answer, reference, prompt in
            inner(answer, TextVerifier.reference(JudgeRowVerifier.texts(in: reference)), prompt)
        }
    }

    private static func bootstrap(rows: Int, _ evaluate: ([Double]) -> Double) -> Estimate {
        var generator = Bootstrap.key.generator
        var values: [Double] = []
        for _ in 0..<resamples {
            var weights = [Double](repeating: 0, count: rows)
            for _ in 0..<rows { weights[generator.index(below: rows)] += 1 }
            values.append(evaluate(weights))
        }
        values.sort()
        let value = evaluate([Double](repeating: 1, count: rows))
        let tail = resamples / 40
        // Resamples lack rare labels, so all of them may lie on one side of macro F1.
        return Estimate(value, low: min(value, values[tail - 1]), high: max(value, values[resamples - tail]))
    }
}
