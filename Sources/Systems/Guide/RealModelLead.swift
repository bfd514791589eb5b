import Autodidact
import Foundation

/// The lead of a published system over the best plain method, at equal cost on a real model and public rows.
public struct RealModelLead: Sendable, Hashable, Encodable {
    /// The best method that is none of the published systems.
    public let plainMethod: String
    /// The lead in points of accuracy.
    public let points: Double
    /// The lower end of its 95 % interval.
    public let low: Double
    /// The upper end.
    public let high: Double
    /// The number of rows that were scored.
    public let n: Int
    /// The number of seeds.
    public let seeds: Int

    init(over plainMethod: String, _ points: Double, _ interval: ClosedRange<Double>, n: Int, seeds: Int) {
        self.plainMethod = plainMethod
        self.points = points
        low = interval.lowerBound
        high = interval.upperBound
        self.n = n
        self.seeds = seeds
    }

    var wins: Bool { low > 0 }
    var loses: Bool { high < 0 }

    /// The outcome with its figures, such as `beat sft: +8.5 points [6.3, 10.7], 500 rows, 3 seeds`.
    var inWords: String {
        let outcome = wins ? "beat" : loses ? "lost to" : "was within the noise of"
        let figures = String(format: "%+.1f points [%.1f, %.1f]", points, low, high).replacing("-", with: "−")
        return "\(outcome) \(plainMethod): \(figures), \(counted(n, "row")), \(counted(seeds, "seed"))"
    }
}
