public import Autodidact
import Foundation

/// The measurements of all arms and seeds of a study, as input for its criteria.
public struct StudyResults: Sendable {
    /// The cells of each arm in the order of the seeds.
    private(set) var cells: [String: [StudyCell]]
    /// The card that gives the units of the figures.
    var card: StudyCard?
    /// Whether all cells of an arm repeat one seed on purpose, so that intervals have no width.
    private var isOneSeed = false

    /// The results of cells; every arm must have the same seeds.
    init(_ cells: [StudyCell]) {
        self.cells = Dictionary(grouping: cells, by: \.arm).mapValues { $0.sorted { $0.seed < $1.seed } }
    }

    /// A figure of an arm, seed by seed; for one that was recorded only as a series, the mean over the generations.
    ///
    /// - Throws: `StudyError.noArm` or `StudyError.noMeasurement`.
    public func values(_ measurement: String, of arm: String) throws(StudyError) -> [Double] {
        guard let own = cells[arm] else { throw .noArm(arm) }
        let values = own.compactMap { $0.measurements.figure(measurement) }
        guard values.count == own.count else { throw .noMeasurement(measurement, arm: arm) }
        return values
    }

    /// A figure of an arm with its interval over seeds, which is cut to the range of its unit.
    ///
    /// A share that is the same with every seed, as a base's is, has the interval of its problems instead.
    ///
    /// - Throws: As `values(_:of:)`.
    public func estimate(_ measurement: String, of arm: String) throws(StudyError) -> Estimate {
        let values = try values(measurement, of: arm), unit = unit(of: measurement)
        let estimate = Estimate(overSeeds: values), error = errorOfProblems(values, of: arm, in: unit) ?? (0, 0)
        return estimate.widened(below: error.below, above: error.above).cut(to: unit.range, values: values)
    }

    /// Figures of one arm with their intervals, for a criterion to show.
    func figures(_ measurements: String..., of arm: String) throws(StudyError) -> [StudyFigure] {
        var figures: [StudyFigure] = []
        for name in measurements { figures.append(StudyFigure(name, try estimate(name, of: arm))) }
        return figures
    }

    /// How much more an arm has of a figure than another, paired by seed.
    ///
    /// If an arm's seeds copy one evaluation, the interval includes the error of that evaluation.
    ///
    /// - Throws: As `values(_:of:)`.
    public func difference(_ measurement: String, of arm: String, minus other: String) throws(StudyError) -> SeedDifference {
        try difference((measurement, arm), minus: (measurement, other))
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

    /// The first and the last value of an arm's series, seed by seed.
    ///
    /// - Throws: `StudyError.noArm` or `StudyError.noMeasurement`.
    public func ends(_ series: String, of arm: String) throws(StudyError) -> [(first: Double, last: Double)] {
        guard let own = cells[arm] else { throw .noArm(arm) }
        var ends: [(first: Double, last: Double)] = []
        for cell in own {
            guard let values = cell.measurements.series[series]?.values, let first = values.first, let last = values.last else {
                throw .noMeasurement(series, arm: arm)
            }
            ends.append((first, last))
        }
        return ends
    }
}

extension StudyResults {
    /// The results of each seed alone, repeated in the place of the other seeds.
    var seedBySeed: [StudyResults] {
        (0..<(cells.values.first?.count ?? 0)).map { seed in
            var results = self
            (results.cells, results.isOneSeed) = (cells.mapValues { Array(repeating: $0[seed], count: $0.count) }, true)
            return results
        }
    }

    /// The unit of a figure; one that the card does not give is a share if all its values lie in 0…1.
    func unit(of measurement: String) -> StudyUnit {
        if let unit = card?.unit(of: measurement) { return unit }
        let isShare = cells.values.joined().allSatisfy { 0...1 ~= $0.measurements.figure(measurement) ?? 0 }
        return isShare ? .share : .number(smallestEffect: StudyCriterion.smallestEffect)
    }

    /// One figure minus another, paired by seed.
    ///
    /// Seeds show no error of a copied evaluation, so the error over problems is added. It is paired if both figures have scores of the
    /// same problems. Otherwise the two errors count as independent (Newcombe 1998), and the interval errs on the wide side.
    func difference(
        _ first: (measurement: String, arm: String), minus second: (measurement: String, arm: String)
    ) throws(StudyError) -> SeedDifference {
        let (a, b) = (try values(first.measurement, of: first.arm), try values(second.measurement, of: second.arm))
        let paired = SeedDifference(a, minus: b)
        func error(_ values: [Double], _ figure: (measurement: String, arm: String)) -> (below: Double, above: Double) {
            let assumed = isCopy(figure.arm) ? paired.estimate.errorOfOneSeed(among: a.count) : 0
            return errorOfProblems(values, of: figure.arm, in: unit(of: figure.measurement)) ?? (assumed, assumed)
        }
        let own = error(a, first)
        let other = error(b, second)
        var added = (below: hypot(own.below, other.above), above: hypot(own.above, other.below))
        if added != (0, 0), let theirs = scores(second.measurement, of: second.arm),
            let pairedError = scores(first.measurement, of: first.arm)?.errorOfDifference(from: theirs)
        {
            added = (pairedError, pairedError)
        }
        let estimate = paired.estimate.widened(below: added.below, above: added.above)
        return SeedDifference(paired.difference_S, estimate: estimate)
    }

    /// The scores by problem behind a figure, averaged over the seeds; nil unless all seeds have them for the same problems.
    func scores(_ measurement: String, of arm: String) -> ProblemScores? {
        ProblemScores(meanOf: (cells[arm] ?? []).map { $0.measurements.byProblem?[measurement] })
    }

    /// A figure that is computed from the results of some arms, with its interval.
    func estimate(
        _ figure: String, of arms: [String], in unit: StudyUnit, values compute: (StudyResults) throws(StudyError) -> [Double]
    ) throws(StudyError) -> Estimate {
        var visible = self
        visible.cells = cells.filter { arms.contains($0.key) }
        let values = try compute(visible), arm = arms.joined(separator: "', '")
        guard values.count == cells.values.first?.count else { throw .noMeasurement(figure, arm: arm) }
        if let place = values.firstIndex(where: { !$0.isFinite }) { throw .notFinite(figure, arm: arm, seed: UInt64(place + 1)) }
        let estimate = Estimate(overSeeds: values)
        let error = arms.contains(where: isCopy) ? estimate.errorOfOneSeed(among: values.count) : 0
        return estimate.widened(below: error, above: error).cut(to: unit.range, values: values)
    }

    /// Whether all seeds of an arm have the same figures.
    private func isCopy(_ arm: String) -> Bool { !isOneSeed && Set(cells[arm]?.map(\.measurements.values) ?? []).count == 1 }

    /// The 95 % error over problems of a figure that is the same with every seed; nil if it varies, or if its unit gives no error.
    ///
    /// A mean of scores in 0…1 varies at most as a proportion does, so Wilson's interval covers it. A difference of two such means has a
    /// variance of at most 1 for each problem; one of exactly 0 is taken to be so by definition.
    private func errorOfProblems(_ values: [Double], of arm: String, in unit: StudyUnit) -> (below: Double, above: Double)? {
        let perSeed = min(cells[arm]?.map(\.measurements.problems).max() ?? 0, unit.problems ?? .max)
        let count = unit.hasNewProblemsBySeed == true ? perSeed * values.count : perSeed
        guard !isOneSeed, count > 0, let value = values.first, values.allSatisfy({ $0 == value }), unit.kind != .number else { return nil }
        guard unit.kind == .share, 0...1 ~= value else {
            let error = value == 0 ? 0 : 1.96 / Double(count).squareRoot()
            return (error, error)
        }
        let (low, high) = wilsonInterval(successes: Int((value * Double(count)).rounded()), of: count)
        return (max(0, value - low), max(0, high - value))
    }
}

extension Measurements {
    /// A value, or else the mean of the series of that name.
    fileprivate func figure(_ name: String) -> Double? { self[name] ?? series[name]?.mean }
}

extension Estimate {
    /// The estimate with further, independent errors on both sides.
    fileprivate func widened(below: Double, above: Double) -> Estimate {
        Estimate(
            value, low: below == 0 ? low : value - hypot(value - low, below), high: above == 0 ? high : value + hypot(high - value, above))
    }

    /// The estimate with its interval cut to a range, if all values lie in that.
    fileprivate func cut(to range: ClosedRange<Double>?, values: [Double]) -> Estimate {
        guard let range, values.allSatisfy(range.contains) else { return self }
        return Estimate(value, low: max(low, range.lowerBound), high: min(high, range.upperBound))
    }

    /// The error of a single seed, for an estimate over this many; it stands for that of a copied evaluation if nothing better is known.
    fileprivate func errorOfOneSeed(among seeds: Int) -> Double { (high - value) * Double(seeds).squareRoot() }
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
    /// Every check that counts holds, and every clause of the claim is tested.
    case reproduced
    /// A core check holds, but another check that counts does not, a clause is untested, or a baseline was handicapped.
    case partly
    /// No core check holds, and none could: an effect worth having would have shown. Or every tested clause fails.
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

    /// The verdict that follows from checks, limited by the clauses that they leave untested.
    init(_ checks: [StudyCheck], clauses: [StudyClause], isThesis: Bool) {
        self.init(checks, isThesis: isThesis)
        if self != .outOfReach && !checks.contains(where: { $0.weight == .core }) {
            self = .undecided
        } else if [.reproduced, .ours].contains(self) && clauses.contains(where: { $0.untestedBecause != nil }) {
            self = .partly
        } else if self == .partly && clauses.allFail(by: checks) {
            self = .notReproduced
        }
    }
}

extension [StudyClause] {
    /// Whether each tested clause has a check that fails and is not open; false if none is tested.
    func allFail(by checks: [StudyCheck]) -> Bool {
        let failed = Set(checks.filter { !$0.holds && $0.isOpen != true }.map(\.name))
        let tested = filter { $0.untestedBecause == nil }
        return !tested.isEmpty && tested.allSatisfy { $0.criteria.contains(where: failed.contains) }
    }
}

/// The result of evaluating a criterion: its condition, whether it holds, and the figures that it read.
public struct StudyCheck: Sendable, Hashable, Codable {
    /// The criterion's name.
    public let name: String
    /// The condition.
    public let text: String
    /// How much it counts.
    public let weight: StudyCriterion.Weight
    /// Whether it holds.
    public let holds: Bool
    /// The figures it read.
    public let figures: [StudyFigure]
    /// Whether the check failed but its interval leaves room for a pass; nil in some checks of earlier rules.
    public let isOpen: Bool?
    /// The smallest effect that was applied, in the unit of the first figure; nil if the criterion has a margin instead.
    public internal(set) var smallestEffect: Double?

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
        let difference_S = zip(value_S, other_S).map { $0 - $1 }
        self.init(difference_S, estimate: Estimate(overSeeds: difference_S))
    }

    /// Differences with an interval that may include errors which the seeds do not show.
    fileprivate init(_ difference_S: [Double], estimate: Estimate) {
        (self.difference_S, self.estimate) = (difference_S, estimate)
        let half = estimate.value > 0 ? estimate.value - estimate.low : estimate.high - estimate.value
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
    package static func halfWidth(seeds: Int) -> Double { bound(within: 0.95, degrees: seeds - 1) / Double(seeds).squareRoot() }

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
