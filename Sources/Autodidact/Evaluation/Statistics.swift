import Foundation
package import Randomness

/// The Wilson score interval of a proportion (1927); unlike the normal interval, it keeps its coverage near 0 and 1 and at small counts.
package func wilsonInterval(successes: Int, of trials: Int, confidence: Double = 0.95) -> (low: Double, high: Double) {
    precondition(successes >= 0 && successes <= trials, "\(successes) successes of \(trials) trials")
    guard trials > 0 else { return (0, 1) }
    let n = Double(trials)
    let share = Double(successes) / n
    let z = normalQuantile(1 - (1 - confidence) / 2)
    let scale = 1 / (1 + z * z / n)
    let middle = scale * (share + z * z / (2 * n))
    let half = scale * z * (share * (1 - share) / n + z * z / (4 * n * n)).squareRoot()
    // With no or all successes the bound is exactly 0 or 1; rounding must not move it.
    return (successes == 0 ? 0 : max(0, middle - half), successes == trials ? 1 : min(1, middle + half))
}

/// The value below which a standard normal draw falls with `probability`, by bisection of the error function.
package func normalQuantile(_ probability: Double) -> Double {
    precondition(probability > 0 && probability < 1, "no normal quantile at \(probability)")
    var low = -40.0
    var high = 40.0
    for _ in 0..<100 {
        let middle = (low + high) / 2
        if erfc(-middle / 2.0.squareRoot()) / 2 < probability { low = middle } else { high = middle }
    }
    return (low + high) / 2
}

/// P(X ≥ k) for X ~ Bin(n, chance), summed in log space; 1 for k = 0.
package func binomialTail(_ k: Int, of n: Int, chance: Double) -> Double {
    precondition(k >= 0 && k <= n && chance >= 0 && chance <= 1, "\(k) of \(n) at chance \(chance)")
    guard k > 0 else { return 1 }
    guard chance > 0 else { return 0 }
    guard chance < 1 else { return 1 }
    var logTerm = Double(n) * log(1 - chance)
    var logTerms: [Double] = []
    for i in 0...n {
        if i >= k { logTerms.append(logTerm) }
        logTerm += log(Double(n - i) / Double(i + 1)) + log(chance / (1 - chance))
    }
    let largest = logTerms.max() ?? 0
    return min(1, exp(largest) * logTerms.reduce(0) { $0 + exp($1 - largest) })
}

/// The exact McNemar test.
///
/// It tests whether wins and losses are equally likely among the problems on which two policies disagree.
package enum McNemarTest {
    /// The two-sided p-value: twice the smaller binomial tail, capped at 1; 1 if there are no disagreements.
    package static func pTwoSided(won: Int, lost: Int) -> Double {
        min(1, 2 * pAtLeast(max(won, lost), of: won + lost))
    }

    /// The one-sided p-value for a worse candidate: the probability of at least `lost` losses if wins and losses were equally likely.
    package static func pWorse(won: Int, lost: Int) -> Double {
        pAtLeast(lost, of: won + lost)
    }

    /// P(X ≥ k) for X ~ Bin(n, ½), summed in log space: no under- or overflow at any n.
    private static func pAtLeast(_ k: Int, of n: Int) -> Double {
        precondition(k >= 0 && k <= n, "\(k) of \(n)")
        guard k > 0 else { return 1 }
        // P(X ≥ k) = P(X ≤ n − k), whose terms follow from each other: C(n, i + 1) = C(n, i)·(n − i)/(i + 1).
        var logTerm = -Double(n) * log(2)
        var logTerms = [logTerm]
        for i in 0..<(n - k) {
            logTerm += log(Double(n - i) / Double(i + 1))
            logTerms.append(logTerm)
        }
        let largest = logTerms.max() ?? 0
        let sum = logTerms.reduce(0) { $0 + exp($1 - largest) }
        return min(1, exp(largest + log(sum)))
    }
}

/// The paired sign-flip permutation test on the sum of differences (Fisher 1935), over all 2ᴾ flips.
///
/// If neither policy is better, each problem's difference is as likely with either sign; the p-value is the share of sign choices
/// whose sum is at least as extreme as the one seen. All flips are counted by dynamic programming, so a p-value has no sampling
/// error and may be as small as 2⁻ᴾ, which the gate needs at its late looks: 10,000 random flips cannot go below 1e-4.
///
/// Differences are put on a grid of 1/1680, which holds every difference of two shares with up to eight judged samples each, or on
/// a coarser one if the sum would be too long. Rounding to a grid is an odd function, so the test keeps its level exactly; only the
/// statistic then differs from the mean by less than the grid.
package enum SignFlipTest {
    /// The probability of a sum of flipped differences at least as large as the observed one; 1 if all differences are 0.
    package static func pGreater(_ difference_P: [Double]) -> Double {
        let step_P = lattice(difference_P)
        return tail(step_P.map(abs), from: step_P.reduce(0) { $0 + max($1, 0) })
    }

    /// The probability of a sum at least as far from 0 as the observed one, on either side; 1 if all differences are 0.
    package static func pTwoSided(_ difference_P: [Double]) -> Double {
        let step_P = lattice(difference_P)
        let positive = step_P.reduce(0) { $0 + max($1, 0) }
        let negative = step_P.reduce(0) { $0 + max(-$1, 0) }
        return positive == negative ? 1 : min(1, 2 * tail(step_P.map(abs), from: max(positive, negative)))
    }

    /// P(the sum of a random subset ≥ `threshold`), each step in it with probability ½: flips written as subset sums.
    private static func tail(_ step_P: [Int], from threshold: Int) -> Double {
        // Shortest first keeps the part of the table that can be reached small.
        let steps = step_P.filter { $0 > 0 }.sorted()
        var probability = [Double](repeating: 0, count: steps.reduce(0, +) + 1)
        probability[0] = 1
        var reach = 0
        for step in steps {
            reach += step
            for sum in stride(from: reach, through: step, by: -1) { probability[sum] = 0.5 * (probability[sum] + probability[sum - step]) }
            for sum in 0..<step { probability[sum] *= 0.5 }
        }
        // From the far end, so that the smallest terms are added first.
        let p = probability[threshold...].reversed().reduce(0, +)
        return min(1, max(p, .leastNormalMagnitude))
    }

    /// The differences as signed integer steps, divided by their greatest common divisor.
    private static func lattice(_ difference_P: [Double]) -> [Int] {
        precondition(difference_P.allSatisfy { abs($0) <= 2 }, "a difference of shares lies in -2...2")
        let fine_P = difference_P.map { Int(($0 * 1680).rounded()) }
        let divisor = fine_P.reduce(0) { greatestCommonDivisor($0, abs($1)) }
        guard divisor > 0 else { return fine_P }
        if fine_P.reduce(0, { $0 + abs($1) }) / divisor <= longestSum { return fine_P.map { $0 / divisor } }
        let scale = Double(longestSum) / difference_P.reduce(0) { $0 + abs($1) }
        return difference_P.map { Int(($0 * scale).rounded()) }
    }

    /// Bounds the table, and so the time: P × this many steps at most.
    private static let longestSum = 1 << 16

    private static func greatestCommonDivisor(_ a: Int, _ b: Int) -> Int {
        var (a, b) = (a, b)
        while b != 0 { (a, b) = (b, a % b) }
        return a
    }
}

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
