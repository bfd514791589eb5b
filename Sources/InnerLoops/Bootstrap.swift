import Foundation
package import Randomness

/// The percentile bootstrap of a mean (Efron 1979), which resamples problems with replacement.
package enum Bootstrap {
    /// The default number of resamples, at which the interval's ends vary by about 2 % of its width between seeds.
    package static let resamples = 10_000

    /// The key of every interval, fixed so that equal data give equal intervals.
    package static let key = SeedTree(root: 0)("bootstrap")

    /// The central `confidence` interval of the mean of `value_P`.
    ///
    /// `value_P`: [P], not empty; a single value gives an interval of zero width. Deterministic: resample r reads its own range of `key`'s
    /// counters, and sums run in that order.
    package static func interval(
        ofMean value_P: [Double], confidence: Double = 0.95, resamples: Int = resamples, key: SeedTree = key
    ) -> (low: Double, high: Double) {
        precondition(!value_P.isEmpty && resamples > 0, "a bootstrap of \(value_P.count) values with \(resamples) resamples")
        precondition(confidence > 0 && confidence < 1, "confidence \(confidence) is not inside 0...1")
        let count = UInt64(value_P.count)
        // Indices are extracted one by one from a 64-bit fraction; after four draws below 4096, at least 16 bits remain.
        let perWord = count <= 4096 ? 4 : 2
        let blocks = (value_P.count + 2 * perWord - 1) / (2 * perWord)
        var means: [Double] = []
        means.reserveCapacity(resamples)
        for resample in 0..<resamples {
            var sum = 0.0
            var remaining = value_P.count
            for block in 0..<blocks {
                let words = Philox.words(key: key.key, counter: UInt64(resample * blocks + block))
                for half in 0..<2 {
                    var fraction = UInt64(words[2 * half]) | UInt64(words[2 * half + 1]) << 32
                    let draws = min(perWord, remaining)
                    for _ in 0..<draws {
                        let product = fraction.multipliedFullWidth(by: count)
                        sum += value_P[Int(product.high)]
                        fraction = product.low
                    }
                    remaining -= draws
                }
            }
            means.append(sum / Double(count))
        }
        means.sort()
        let tail = (1 - confidence) / 2
        return (quantile(tail, ofSorted: means), quantile(1 - tail, ofSorted: means))
    }

    /// The quantile `q` of sorted values, interpolated between neighbours.
    private static func quantile(_ q: Double, ofSorted values: [Double]) -> Double {
        let position = q * Double(values.count - 1)
        let lower = Int(position.rounded(.down))
        let upper = min(lower + 1, values.count - 1)
        return values[lower] + (position - Double(lower)) * (values[upper] - values[lower])
    }
}

extension Bootstrap {
    /// The confidence interval of the mean of values in `range`: the bootstrap interval, or a bound if all values are equal.
    ///
    /// Resamples of equal values are equal, so the bootstrap would give an interval of zero width, as if other problems could not differ.
    /// If all n values are equal, the share of the population that differs is at most s = 1 − (α/2)^(1/n), the upper limit for zero events
    /// in n trials (Clopper and Pearson 1934, Biometrika 26:404). The mean moves furthest if that share lies at an end of `range`.
    package static func interval(
        ofMean value_P: [Double], within range: ClosedRange<Double>, confidence: Double = 0.95
    ) -> (low: Double, high: Double) {
        precondition(value_P.allSatisfy(range.contains), "a value lies outside \(range)")
        guard let value = value_P.first, value_P.allSatisfy({ $0 == value }) else {
            return interval(ofMean: value_P, confidence: confidence)
        }
        let share = otherwise(ofAlike: value_P.count, confidence: confidence)
        return (value - share * (value - range.lowerBound), value + share * (range.upperBound - value))
    }

    /// The two-sided Clopper–Pearson upper limit for zero events in `count` trials.
    private static func otherwise(ofAlike count: Int, confidence: Double) -> Double { 1 - pow((1 - confidence) / 2, 1 / Double(count)) }
}
