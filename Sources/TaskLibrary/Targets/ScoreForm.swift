import Foundation

/// The range and notation of a job's scores.
struct ScoreForm: Sendable, Hashable, Codable {
    /// The range of the given scores, without extreme ones.
    let range: ClosedRange<Double>
    private let decimals: Int
    private let hasDecimalComma: Bool

    /// The form of the rows' scores; nil if they have none.
    init?(_ rows: [Job.Row]) {
        let references = rows.compactMap(\.reference)
        let scores = references.compactMap { ScoreVerifier.number(in: $0) }
        guard let ordinary = Self.ordinaryRange(of: scores) else { return nil }
        let (low, high) = (ordinary.lowerBound, ordinary.upperBound)
        // A few given means with endless decimals do not make a prediction more precise than a ten-thousandth of the range.
        let meaningful = high > low ? max(0, 4 - Int(log10(high - low).rounded(.down))) : 12
        decimals = min(12, meaningful, references.map { ScoreVerifier.decimals(of: $0) }.max() ?? 0)
        hasDecimalComma = rows.contains { row in
            guard let written = row.response, let reference = row.reference else { return false }
            return written.contains(",") && !written.contains(".") && reference.contains(".")
        }
        range = ordinary
    }

    /// The range of scores without the extreme ones; nil if there are no scores.
    static func ordinaryRange(of scores: [Double]) -> ClosedRange<Double>? {
        var kept = scores.sorted()
        // The most extreme scores may hide others.
        while let low = kept.first, let high = kept.last {
            let rest = withoutPercentages(kept) ?? beforeGaps(kept)
            if rest.count == kept.count { return low...high }
            kept = rest
        }
        return nil
    }

    /// The scores up to 1, if most are fractions and the few others look like percentages, of which small ones leave no gap; else nil.
    private static func withoutPercentages(_ sorted: [Double]) -> [Double]? {
        let others: [Double] = sorted.map { abs($0) }.filter { $0 > 1 }.sorted()
        guard others.count >= 2, 10 * others.count <= sorted.count, others[others.count - 1] <= 100 else { return nil }
        // Most of a long tail lies near its beginning.
        guard others[(others.count - 1) / 2] >= 20 else { return nil }
        let shares: [Double] = sorted.filter { abs($0) <= 1 }
        let fractions = shares.count { $0 != $0.rounded() }
        return 2 * fractions > shares.count ? shares : nil
    }

    /// The scores without those that lie far beyond a gap; there must be at least one.
    ///
    /// The range grows from the middle half towards the nearer score, so a long tail without a gap stays within it.
    private static func beforeGaps(_ sorted: [Double]) -> [Double] {
        var (low, high) = (sorted.count / 4, sorted.count - 1 - sorted.count / 4)
        while low > 0 || high < sorted.count - 1 {
            let below: Double = low > 0 ? sorted[low] - sorted[low - 1] : .infinity
            let above: Double = high < sorted.count - 1 ? sorted[high + 1] - sorted[high] : .infinity
            let (gap, width) = (min(below, above), sorted[high] - sorted[low])
            if width > 0, gap > 2 * width {
                let others: [Double] = Array(sorted[..<low]) + sorted[(high + 1)...]
                // Rare high probabilities are no faults.
                let areFewAndFar = gap > 8 * width && 20 * others.count <= sorted.count && others.allSatisfy { abs($0) > 1 }
                if areFewAndFar || others.allSatisfy(isCode) { break }
            }
            if below <= above { low -= 1 } else { high += 1 }
        }
        return Array(sorted[low...high])
    }

    /// Whether a number is one that surveys write for a missing value, such as 99, 998 or -9999.
    private static func isCode(_ score: Double) -> Bool {
        guard abs(score) >= 77, abs(score) < 1e15, score == score.rounded() else { return false }
        return String(Int(abs(score))).allSatisfy { "789".contains($0) }
    }

    /// Whether a decoded form rounds its scores without overflow.
    var isConsistent: Bool { (0...12).contains(decimals) && range.lowerBound > -1e200 && range.upperBound < 1e200 }

    /// The nearest score within the range.
    func clamped(_ score: Double) -> Double { min(max(score, range.lowerBound), range.upperBound) }

    /// A score within the range, with no more decimals than the given ones.
    func response(for score: Double) -> String {
        let scale = pow(10, Double(decimals))
        let shortest = "\((clamped(score) * scale).rounded() / scale)"
        let text = ExactNumber(shortest)?.text ?? shortest
        guard hasDecimalComma else { return text }
        // Three digits after a comma would be read as thousands.
        return text.replacing(".", with: ",") + (ScoreVerifier.decimals(of: text) == 3 ? "0" : "")
    }
}
