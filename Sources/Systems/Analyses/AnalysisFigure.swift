public import Autodidact
import Randomness

/// A figure of an analysis with its 95 % interval over problems, or the reason why it cannot be computed.
public struct AnalysisFigure: Sendable, Hashable, Codable {
    /// The scale of a figure.
    public enum Unit: String, Sendable, Hashable, Codable {
        /// A share, 0…1.
        case share
        /// A difference of shares, −1…1.
        case difference
        /// A number such as an AUROC, or nats.
        case number
        /// A mean count, which has no interval: both ends are the value.
        case count
    }

    /// The table of the report in which the figure is shown.
    public let section: String
    /// The figure's row in that table: the signal, method, weight or word that it describes.
    public let subject: String
    /// The figure's column in that table.
    public let quantity: String
    /// The figure's scale.
    public let unit: Unit
    /// The number of problems from which the figure was computed.
    public let n: Int
    /// The value; nil if there are too few problems.
    public internal(set) var estimate: Estimate?
    /// The two-sided p-value for a difference from zero, after Holm's correction over the figure's column; nil if nothing was tested.
    public internal(set) var pValue: Double?
    /// The reason why the figure has no `estimate`; nil if it has one.
    public internal(set) var missing: String?

    /// Whether the test shows a difference at the 5 % level.
    var isSignificant: Bool { pValue.map { $0 < 0.05 } ?? false }

    /// Whether it is a difference that the test shows to be above 0.
    var isGain: Bool { isSignificant && estimate.map { $0.value > 0 } == true }

    /// Whether it is a difference that the test shows to be below 0.
    var isLoss: Bool { isSignificant && !isGain }
}

/// The maker of the figures of one table.
struct AnalysisTable {
    let section: String

    /// The fewest problems that a figure may rest on; resamples of fewer say nothing about other problems.
    static let fewestProblems = 5

    /// The resamples of a statistic that is not a mean, each of which computes it anew.
    private static let resamples = 1000

    /// A figure from `n` problems; `estimate` is called only if they are enough.
    ///
    /// - Parameter kind: The condition that the problems meet, such as `with a right answer`.
    func figure(
        _ subject: String, _ quantity: String, unit: AnalysisFigure.Unit, n: Int, kind: String = "", estimate: () throws -> Estimate
    ) rethrows -> AnalysisFigure {
        var figure = AnalysisFigure(section: section, subject: subject, quantity: quantity, unit: unit, n: n)
        if n >= Self.fewestProblems {
            figure.estimate = try estimate()
        } else {
            figure.missing = "needs \(Self.fewestProblems) problems\(kind.isEmpty ? "" : " " + kind), and has \(n)"
        }
        return figure
    }

    /// The mean of a share of each problem.
    func share(_ subject: String, _ quantity: String, of share_P: [Double], kind: String = "") -> AnalysisFigure {
        figure(subject, quantity, unit: .share, n: share_P.count, kind: kind) { Estimate(meanOf: share_P) }
    }

    /// A mean count over `n` problems.
    func count(_ subject: String, _ quantity: String, mean: Double, n: Int) -> AnalysisFigure {
        AnalysisFigure(
            section: section, subject: subject, quantity: quantity, unit: .count, n: n, estimate: Estimate(mean, low: mean, high: mean))
    }

    /// A column of paired differences of shares, whose p-values are adjusted for their number.
    ///
    /// A problem counts if both sides have a share.
    func differences(
        _ quantity: String, _ rows: [(subject: String, share_P: [Double?], baseline_P: [Double?])], kind: String = ""
    ) -> [AnalysisFigure] {
        var figures = rows.map { subject, share_P, baseline_P in
            let difference_P = zip(share_P, baseline_P).compactMap { share, baseline in share.flatMap { own in baseline.map { own - $0 } } }
            var figure = figure(subject, quantity, unit: .difference, n: difference_P.count, kind: kind) {
                let interval = Bootstrap.interval(ofMean: difference_P, within: -1...1)
                return Estimate(difference_P.mean, low: interval.low, high: interval.high)
            }
            if figure.estimate != nil { figure.pValue = SignFlipTest.pTwoSided(difference_P) }
            return figure
        }
        let tested = figures.indices.filter { figures[$0].pValue != nil }
        for (place, adjusted) in zip(tested, holmAdjusted(figures.compactMap(\.pValue))) { figures[place].pValue = adjusted }
        return figures
    }

    /// The AUROC of stated probabilities, which needs enough problems with a right answer and with a wrong one.
    ///
    /// - Throws: `CancellationError`.
    func auroc(_ subject: String, of judged_P: [Certainty]) throws -> AnalysisFigure {
        let (right, wrong) = (judged_P.count { $0.truths.contains(true) }, judged_P.count { $0.truths.contains(false) })
        var figure = AnalysisFigure(section: section, subject: subject, quantity: "AUROC", unit: .number, n: judged_P.count)
        if min(right, wrong) >= Self.fewestProblems {
            figure.estimate = try Self.estimate(over: judged_P, support: min(right, wrong), \.auroc)
        } else {
            figure.missing =
                "needs \(Self.fewestProblems) problems with a right answer and as many with a wrong one, and has \(right) and \(wrong)"
        }
        return figure
    }

    /// A statistic in 0…1 of stated probabilities, with the percentile interval from resampling whole problems.
    ///
    /// - Parameters:
    ///   - support: The number of problems that limits the statistic's precision; it gives the bound if all resamples agree.
    ///   - statistic: Nil if it is not defined; such resamples are skipped.
    /// - Throws: `CancellationError`.
    static func estimate(over judged_P: [Certainty], support: Int, _ statistic: (Certainty) -> Double?) throws -> Estimate {
        func pooled(_ parts: [Certainty]) -> Certainty {
            Certainty(probabilities: parts.flatMap(\.probabilities), truths: parts.flatMap(\.truths))
        }
        guard let value = statistic(pooled(judged_P)) else { preconditionFailure("a statistic is not defined on enough problems") }
        var generator = Bootstrap.key.generator
        let values = try (0..<resamples).compactMap { _ in
            try Task.checkCancellation()
            return statistic(pooled(judged_P.map { _ in judged_P[Int(generator.uniform() * Double(judged_P.count))] }))
        }.sorted()
        let tail = values.count / 40
        let (low, high) = (min(value, values.dropFirst(tail).first ?? value), max(value, values.dropLast(tail).last ?? value))
        if low < high { return Estimate(value, low: low, high: high) }
        let bound = Bootstrap.interval(ofMean: Array(repeating: value, count: support), within: 0...1)
        return Estimate(value, low: bound.low, high: bound.high)
    }
}
