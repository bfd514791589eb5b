import Foundation

/// The Wilson score interval of a proportion (1927); unlike the normal interval, it keeps its coverage near 0 and 1 and at small counts.
package func wilsonInterval(successes: Int, of trials: Int, confidence: Double = 0.95) -> (low: Double, high: Double) {
    precondition(successes >= 0 && successes <= trials, "\(successes) successes of \(trials) trials")
    guard trials > 0 else { return (0, 1) }
    let n = Double(trials)
    let share = Double(successes) / n
    let z = confidence == 0.95 ? usualQuantile : normalQuantile(1 - (1 - confidence) / 2)
    let scale = 1 / (1 + z * z / n)
    let middle = scale * (share + z * z / (2 * n))
    let half = scale * z * (share * (1 - share) / n + z * z / (4 * n * n)).squareRoot()
    // With no or all successes the bound is exactly 0 or 1; rounding must not move it.
    return (successes == 0 ? 0 : max(0, middle - half), successes == trials ? 1 : min(1, middle + half))
}

/// The quantile of a 95 % interval, found once: the bisection costs far more than the rest of an interval.
private let usualQuantile = normalQuantile(1 - (1 - 0.95) / 2)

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
