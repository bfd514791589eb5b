public import Autodidact
import Foundation

/// The measurements of all arms and seeds of a study, as input for its criteria.
public struct StudyResults: Sendable {
    /// The cells of each arm in the order of the seeds.
    let cells: [String: [StudyCell]]

    /// The results of cells; every arm must have the same seeds.
    init(_ cells: [StudyCell]) {
        self.cells = Dictionary(grouping: cells, by: \.arm).mapValues { $0.sorted { $0.seed < $1.seed } }
    }

    /// A figure of an arm, seed by seed; for one that was recorded only as a series, the mean over the generations.
    ///
    /// - Throws: `StudyError.noArm` or `StudyError.noMeasurement`.
    public func values(_ measurement: String, of arm: String) throws(StudyError) -> [Double] {
        guard let own = cells[arm] else { throw .noArm(arm) }
        let values = own.compactMap { $0.measurements[measurement] ?? $0.measurements.series[measurement]?.mean }
        guard values.count == own.count else { throw .noMeasurement(measurement, arm: arm) }
        return values
    }

    /// A figure of an arm with its interval over seeds.
    ///
    /// - Throws: As `values(_:of:)`.
    public func estimate(_ measurement: String, of arm: String) throws(StudyError) -> Estimate {
        Estimate(overSeeds: try values(measurement, of: arm))
    }

    /// Figures of one arm with their intervals, for a criterion to show.
    func figures(_ measurements: String..., of arm: String) throws(StudyError) -> [StudyFigure] {
        var figures: [StudyFigure] = []
        for name in measurements { figures.append(StudyFigure(name, try estimate(name, of: arm))) }
        return figures
    }

    /// How much more an arm has of a figure than another, paired by seed.
    ///
    /// - Throws: As `values(_:of:)`.
    public func difference(_ measurement: String, of arm: String, minus other: String) throws(StudyError) -> SeedDifference {
        SeedDifference(try values(measurement, of: arm), minus: try values(measurement, of: other))
    }

    /// A series of an arm, averaged over the seeds, at the steps that all of them have.
    ///
    /// - Throws: `StudyError.noArm` or `StudyError.noMeasurement`.
    public func series(_ name: String, of arm: String) throws(StudyError) -> StudySeries {
        guard let own = cells[arm] else { throw .noArm(arm) }
        let courses = own.compactMap { $0.measurements.series[name] }
        guard courses.count == own.count else { throw .noMeasurement(name, arm: arm) }
        return StudySeries(meanOf: courses)
    }

    /// The tokens an arm sampled for its training, seed by seed.
    ///
    /// - Throws: `StudyError.noArm`.
    public func sampledTokens(of arm: String) throws(StudyError) -> [Int] {
        guard let own = cells[arm] else { throw .noArm(arm) }
        return own.map(\.tokens.sampled)
    }
}

extension StudySeries {
    /// The mean over the steps; nil without any.
    fileprivate var mean: Double? { values.isEmpty ? nil : values.mean }

    /// The mean of several series at the steps that all of them have.
    public init(meanOf courses: [StudySeries]) {
        let common = courses.dropFirst().reduce(Set(courses.first?.steps ?? [])) { $0.intersection($1.steps) }.sorted()
        self.init(
            steps: common,
            values: common.map { step in
                courses.reduce(0) { sum, course in
                    sum + (course.steps.firstIndex(of: step).map { course.values[$0] } ?? 0)
                } / Double(courses.count)
            })
    }
}

/// A study's verdict on the claim of its system.
public enum StudyVerdict: String, Sendable, Hashable, Codable, CaseIterable {
    /// Every check that counts holds.
    case reproduced
    /// Not every one, but a core one.
    case partly
    /// No core check holds, and none could: an effect worth having would have shown.
    case notReproduced = "not reproduced"
    /// No core check holds, or a presupposed one fails, but the interval is too wide to exclude an effect.
    case undecided
    /// The model lacks an ability that the claim presupposes, so the claim is not tested.
    case outOfReach = "out of reach"
    /// Every check that counts holds; the claim is ours, since the source states no result.
    case ours

    /// The verdict that follows from checks; `isThesis` means that the source states no result of its own.
    public init(_ checks: [StudyCheck], isThesis: Bool = false) {
        let failed = checks.filter { !$0.holds && $0.weight != .reported }
        let presupposed = failed.filter { $0.weight == .presupposed }
        if !presupposed.isEmpty {
            self = presupposed.allSatisfy { $0.isOpen == true } ? .undecided : .outOfReach
        } else if failed.isEmpty {
            self = isThesis ? .ours : .reproduced
        } else if checks.contains(where: { $0.holds && $0.weight == .core }) {
            self = .partly
        } else {
            self = failed.contains { $0.weight == .core && $0.isOpen == true } ? .undecided : .notReproduced
        }
    }
}

/// The result of evaluating a criterion: its condition, whether it holds, and the figures that it read.
public struct StudyCheck: Sendable, Hashable, Codable {
    /// The criterion's name.
    public let name: String
    /// The condition, as written before the run.
    public let text: String
    /// How much it counts.
    public let weight: StudyCriterion.Weight
    /// Whether it holds.
    public let holds: Bool
    /// The figures it read.
    public let figures: [StudyFigure]
    /// Whether the check failed but its interval leaves room for a worthwhile effect; nil if the criterion does not test this.
    public let isOpen: Bool?

    /// A check that was made.
    public init(
        name: String, text: String, weight: StudyCriterion.Weight, holds: Bool, figures: [StudyFigure], isOpen: Bool? = nil
    ) {
        self.isOpen = isOpen
        self.name = name
        self.text = text
        self.weight = weight
        self.holds = holds
        self.figures = figures
    }
}

/// A figure that a criterion read.
public struct StudyFigure: Sendable, Hashable, Codable {
    /// Its label.
    public let name: String
    /// Its value.
    public let estimate: Double
    /// The interval's lower end, if it has an interval.
    public let low: Double?
    /// The interval's upper end.
    public let high: Double?

    /// A figure without an interval.
    public init(_ name: String, _ value: Double) {
        self.name = name
        estimate = value
        low = nil
        high = nil
    }

    /// A figure with its interval.
    public init(_ name: String, _ value: Estimate) {
        self.name = name
        estimate = value.value
        low = value.low
        high = value.high
    }
}

extension Estimate {
    /// The mean of one figure over seeds, with its Student-t interval.
    ///
    /// Seeds are the units: all random draws of training vary between them, while the problems of an evaluation stay the same.
    /// The interval is not cut at the ends of the figure's range.
    ///
    /// - Parameter value_S: [S], one value for each seed, at least two.
    public init(overSeeds value_S: [Double], confidence: Double = 0.95) {
        precondition(value_S.count >= 2, "an interval over \(value_S.count) seeds")
        let count = Double(value_S.count)
        let mean = value_S.reduce(0, +) / count
        let variance = value_S.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / (count - 1)
        let half = StudentT.bound(within: confidence, degrees: value_S.count - 1) * (variance / count).squareRoot()
        self.init(mean, low: mean - half, high: mean + half)
    }
}

/// The paired difference between two arms, seed by seed.
public struct SeedDifference: Sendable, Hashable {
    /// [S], the difference in each seed.
    public let difference_S: [Double]
    /// Their mean with the paired Student-t interval.
    public let estimate: Estimate
    /// Two-sided p-value of the paired t test; 1 if all differences are 0.
    public let pValue: Double

    /// The differences between two arms whose values are in the same order of seeds.
    ///
    /// - Parameters:
    ///   - value_S: [S], at least two.
    ///   - other_S: [S], the values to subtract.
    public init(_ value_S: [Double], minus other_S: [Double]) {
        precondition(value_S.count == other_S.count, "\(value_S.count) seeds against \(other_S.count)")
        difference_S = zip(value_S, other_S).map { $0 - $1 }
        estimate = Estimate(overSeeds: difference_S)
        let half = estimate.high - estimate.value
        if half > 0 {
            let degrees = difference_S.count - 1
            let t = estimate.value / half * StudentT.bound(within: 0.95, degrees: degrees)
            pValue = 1 - StudentT.probability(within: t, degrees: degrees)
        } else {
            pValue = estimate.value == 0 ? 1 : 0
        }
    }
}

/// Student's t distribution with a whole number of degrees of freedom (Student 1908).
///
/// Written as the finite sums of Abramowitz and Stegun 26.7.3 and 26.7.4, which are exact: with three seeds there are two degrees
/// of freedom, where the approximations by a normal distribution are off by a factor.
public enum StudentT {
    /// Half the width of the 95 % interval of a mean over seeds that deviate by 1.
    static func halfWidth(seeds: Int) -> Double { bound(within: 0.95, degrees: seeds - 1) / Double(seeds).squareRoot() }

    /// The half-width of an interval for another number of seeds, at the same spread.
    static func halfWidth(_ known: Double, fromSeeds seeds: Int, to other: Int) -> Double {
        known * halfWidth(seeds: other) / halfWidth(seeds: seeds)
    }

    /// The probability that a draw lies in −|t|…|t|.
    ///
    /// - Parameter degrees: From 1 up.
    public static func probability(within t: Double, degrees: Int) -> Double {
        precondition(degrees >= 1, "Student's t with \(degrees) degrees of freedom")
        let angle = atan(abs(t) / Double(degrees).squareRoot())
        let (sine, cosine) = (sin(angle), cos(angle))
        if degrees == 1 { return 2 * angle / .pi }
        // Both sums are over powers of the cosine two apart; the first power and the first factor differ between odd and even degrees.
        let isOdd = !degrees.isMultiple(of: 2)
        var term = isOdd ? cosine : 1
        var sum = term
        for power in stride(from: isOdd ? 3 : 2, through: degrees - 2, by: 2) {
            term *= cosine * cosine * Double(power - 1) / Double(power)
            sum += term
        }
        return min(1, isOdd ? 2 / .pi * (angle + sine * sum) : sine * sum)
    }

    /// The t for which a draw lies in −t…t with `probability`: 4.303 at 0.95 with two degrees of freedom.
    public static func bound(within probability: Double, degrees: Int) -> Double {
        precondition(probability >= 0 && probability < 1, "no bound of probability \(probability)")
        var high = 1.0
        while Self.probability(within: high, degrees: degrees) < probability { high *= 2 }
        var low = 0.0
        for _ in 0..<200 where high - low > high * 1e-15 {
            let middle = (low + high) / 2
            if Self.probability(within: middle, degrees: degrees) < probability { low = middle } else { high = middle }
        }
        return (low + high) / 2
    }
}
