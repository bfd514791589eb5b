import Autodidact

/// A condition that a study's results must meet, as both text and code.
public struct StudyCriterion: Sendable {
    /// The weight of a criterion in the verdict.
    public enum Weight: String, Sendable, Hashable, Codable {
        /// The claim itself, which is required too: the study reproduces partly if only some of these hold.
        ///
        /// A comparison with the untrained base, or with one plain sample, is never core.
        case core
        /// Has to hold for the study to reproduce.
        case required
        /// An ability of the model that the claim presupposes, such as judging better than chance; without it, the claim is out of reach.
        case presupposed
        /// Stated in the record, without effect on the verdict.
        case reported
    }

    typealias Judge = @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])

    /// The way in which a criterion is decided.
    enum Test: Sendable {
        /// By a figure's interval.
        case interval(Reading, StudyBar)
        /// By the mean sampled tokens of these arms.
        case equalTokens([String])
        /// By a closure.
        case custom(Judge)
    }

    /// The figure that a criterion tests.
    struct Reading: Sendable {
        enum Form: Sendable {
            /// One arm's measurement.
            case level
            /// One measurement minus another.
            case difference
            /// The change of a series from its first point to its last.
            case change
            /// Any function of the arms' measurements.
            case derived
        }

        let form: Form
        let arms: [String]
        /// The measurement whose unit applies, unless `unit` states one.
        let measurement: String
        var unit: StudyUnit?
        /// The tested figure with its label, and further figures to show.
        let read: @Sendable (StudyResults) throws(StudyError) -> (label: String, estimate: Estimate, shown: [StudyFigure])
    }

    /// Its name, unique in the study.
    public let name: String
    /// The condition, as a clause that can follow "if".
    public let text: String
    /// How much it counts.
    public internal(set) var weight: Weight
    let test: Test
    /// An effect that the criterion needs beyond the smallest of its unit.
    private var neededEffect = 0.0

    /// The smallest effect in a share that passes; figures in other units state their own (`StudyUnit`).
    public static let smallestEffect = 0.02

    /// A criterion with a judgement of its own, which must hold on all seeds together and also seed by seed.
    ///
    /// Seed by seed means with every seed, or with significantly more than half of them. The smallest effect cannot be applied to a
    /// closure, so a study that states clauses may only report such a criterion; `derived` gives a computed figure a vote.
    public init(
        _ name: String, _ text: String, weight: Weight,
        judge: @escaping @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])
    ) {
        self.init(name, text, weight: weight, test: .custom(judge))
    }

    init(_ name: String, _ text: String, weight: Weight, test: Test) {
        (self.name, self.text, self.weight, self.test) = (name, text, weight, test)
    }

    /// The same criterion with a larger smallest effect; a smaller one than that of its unit changes nothing.
    public func needing(_ effect: Double) -> StudyCriterion {
        var criterion = self
        criterion.neededEffect = effect
        return criterion
    }

    /// Evaluates the criterion on the results.
    ///
    /// A check that holds as 0 = 0 could not have failed, and is only reported.
    ///
    /// - Throws: `StudyError` if it reads a value that was not measured.
    public func check(_ results: StudyResults) throws(StudyError) -> StudyCheck { try check(results, widening: 1) }

    /// The same with an interval that is wider by a factor, for a stricter level.
    func check(_ results: StudyResults, widening factor: Double) throws(StudyError) -> StudyCheck {
        switch test {
        case .interval(let reading, let bar):
            let (label, estimate, shown) = try reading.read(results)
            let effect = max(neededEffect, (reading.unit ?? results.unit(of: reading.measurement)).smallestEffect)
            let low = estimate.low - (factor - 1) * (estimate.value - estimate.low)
            let high = estimate.high + (factor - 1) * (estimate.high - estimate.value)
            let (holds, leavesRoom) = bar.test(Estimate(estimate.value, low: low, high: high), smallestEffect: effect)
            return outcome(
                holds, [StudyFigure(label, estimate)] + shown, leavesRoom: leavesRoom,
                couldFail: !holds || estimate.low != 0 || estimate.high != 0, effect: bar.isEffect || bar == .noEffect ? effect : nil)
        case .equalTokens(let arms):
            var figures: [StudyFigure] = []
            for arm in arms { figures.append(StudyFigure(arm, try results.sampledTokens(of: arm).map(Double.init).mean)) }
            let (fewest, most) = (figures.map(\.estimate).min() ?? 0, figures.map(\.estimate).max() ?? 0)
            return outcome(most <= fewest * 1.1, figures, leavesRoom: false, couldFail: most > 0)
        case .custom(let judge):
            let (holds, figures) = try judge(results), seeds = results.seedBySeed
            var passed = 0
            for seed in seeds { passed += try judge(seed).holds ? 1 : 0 }
            let share = wilsonInterval(successes: passed, of: seeds.count)
            return outcome(holds && (passed == seeds.count || share.low > 0.5), figures, leavesRoom: passed > 0 && share.high > 0.5)
        }
    }

    private func outcome(
        _ holds: Bool, _ figures: [StudyFigure], leavesRoom: Bool, couldFail: Bool = true, effect: Double? = nil
    ) -> StudyCheck {
        var check = StudyCheck(
            name: name, text: text, weight: couldFail ? weight : .reported, holds: holds, figures: figures, isOpen: !holds && leavesRoom)
        check.smallestEffect = effect
        return check
    }
}

extension [StudyCriterion] {
    /// All criteria as text, with the conditions of each verdict.
    public var text: String {
        let counted = filter { $0.weight != .reported }
        let core = counted.filter { $0.weight == .core }.map { "'\($0.name)'" }
        let list = counted.enumerated().map { "(\($0 + 1)) \($1.name): \($1.text)" }.joined(separator: "; ")
        let said = filter { $0.weight == .reported }.map { "\($0.name): \($0.text)" }.joined(separator: "; ")
        let presupposed = filter { $0.weight == .presupposed }.map { "'\($0.name)'" }.joined(separator: ", ")
        return "Reproduced if all of these hold: \(list). Partly if not all of them, but at least one of \(core.joined(separator: ", "))."
            + " Otherwise not reproduced, or undecided if the interval of one of those leaves room for a pass."
            + " A claim with an untested clause is at best partly reproduced."
            + (presupposed.isEmpty ? "" : " Out of reach if the model fails \(presupposed).")
            + (said.isEmpty ? "" : " Reported without affecting the verdict: \(said).")
    }
}

extension StudyCriterion {
    /// An arm has more of a figure than another: the 95 % interval of the difference, paired by seed, lies above `margin`.
    ///
    /// The estimate must exceed the margin by the smallest effect. A negative margin is a tolerated loss, as in `holdsUp`.
    public static func exceeds(
        _ name: String, _ arm: String, over other: String, on measurement: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        guard margin >= 0 else { return holdsUp(name, arm, against: other, on: measurement, within: -margin, weight: weight) }
        let text = "'\(arm)' exceeds '\(other)' in \(measurement)" + (margin == 0 ? "" : " by more than \(margin)")
        return StudyCriterion(name, text, .difference(measurement, arm, other), .above(margin), weight: weight)
    }

    /// An arm exceeds the arm `base`, which every study with such an arm requires.
    public static func learns(_ arm: String, on measurement: String) -> StudyCriterion {
        exceeds("learns", arm, over: "base", on: measurement, weight: .required)
    }

    /// The plain arm exceeds the untrained one; otherwise the study trains too little to tell methods apart.
    static func baselineLearns(_ arm: String, from base: String = "base", on measurement: String) -> StudyCriterion {
        exceeds("the baseline learns", arm, over: base, on: measurement, weight: .presupposed)
    }

    /// An arm is shown to lack less than `margin` of another's figure: the interval's lower end lies above −`margin`.
    public static func holdsUp(
        _ name: String, _ arm: String, against other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text = "'\(arm)' holds up against '\(other)' in \(measurement)"
        return StudyCriterion(name, text, .difference(measurement, arm, other), .atLeast(-margin), weight: weight)
    }

    /// Two arms have the same of a figure, shown: the whole 95 % interval of the difference lies within ±`margin`.
    public static func matches(
        _ name: String, _ arm: String, _ other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text = "'\(arm)' and '\(other)' match in \(measurement)"
        return StudyCriterion(name, text, .difference(measurement, arm, other), .within(margin), weight: weight)
    }

    /// An arm's figure is above `margin`: its 95 % interval lies above it, and its estimate by the smallest effect.
    public static func isPositive(
        _ name: String, _ arm: String, on measurement: String, above margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let text = "\(measurement) of '\(arm)' is above \(margin)"
        return StudyCriterion(name, text, .level(measurement, arm), .above(margin), weight: weight)
    }

    /// An arm's figure is shown to be no effect: its whole 95 % interval lies below the smallest effect.
    public static func isNotPositive(_ name: String, _ arm: String, on measurement: String, weight: Weight) -> StudyCriterion {
        StudyCriterion(name, "\(measurement) of '\(arm)' is no gain", .level(measurement, arm), .noEffect, weight: weight)
    }

    /// A figure that is computed for each seed from the measurements of some arms meets a bar.
    ///
    /// - Parameters:
    ///   - figure: A description of the figure, as a noun phrase.
    ///   - arms: The only arms that `values` can read.
    ///   - values: The figure, seed by seed.
    public static func derived(
        _ name: String, _ figure: String, of arms: [String], unit: StudyUnit = .difference, is bar: StudyBar, weight: Weight,
        values: @escaping @Sendable (StudyResults) throws(StudyError) -> [Double]
    ) -> StudyCriterion {
        let reading = Reading(form: .derived, arms: arms, measurement: figure, unit: unit) { (results) throws(StudyError) in
            (figure, try results.estimate(figure, of: arms, in: unit, values: values), [])
        }
        return StudyCriterion(name, figure, reading, bar, weight: weight)
    }

    /// An arm's figure is below a limit, beyond chance: its whole 95 % interval lies under it.
    package static func isBelow(_ limit: Double, _ name: String, _ arm: String, on measurement: String, weight: Weight) -> StudyCriterion {
        StudyCriterion(name, "\(measurement) of '\(arm)' is below \(limit)", .level(measurement, arm), .below(limit), weight: weight)
    }

    /// An arm exceeds the one with the highest mean among some others.
    package static func exceeds(
        _ name: String, _ arm: String, overBestOf others: [String], on measurement: String, weight: Weight
    ) -> StudyCriterion {
        let reading = Reading(form: .difference, arms: [arm] + others, measurement: measurement) { (results) throws(StudyError) in
            var best = (arm: arm, mean: -Double.infinity)
            for other in others {
                let mean = try results.values(measurement, of: other).mean
                if mean > best.mean { best = (other, mean) }
            }
            return try Reading.difference(measurement, arm, best.arm).read(results)
        }
        let text = "'\(arm)' exceeds the best of \(others.map { "'\($0)'" }.joined(separator: ", ")) in \(measurement)"
        return StudyCriterion(name, text, reading, .above(0), weight: weight)
    }

    /// One figure of an arm exceeds another of the same arm, by a margin if one is given.
    package static func exceedsWithin(
        _ name: String, _ arm: String, _ measurement: String, over other: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let reading = Reading(form: .difference, arms: [arm], measurement: measurement) { (results) throws(StudyError) in
            let difference = try results.difference((measurement, arm), minus: (other, arm)).estimate
            return ("\(measurement) − \(other)", difference, try results.figures(measurement, other, of: arm))
        }
        return StudyCriterion(name, "\(measurement) of '\(arm)' exceeds its \(other)", reading, .above(margin), weight: weight)
    }

    /// A series of an arm is higher at its last point than at its first.
    package static func rises(_ name: String, _ arm: String, along series: String, weight: Weight) -> StudyCriterion {
        let text = "\(series) of '\(arm)' rises from the first generation to the last"
        return StudyCriterion(name, text, .change("rise", series, arm, sign: 1), .above(0), weight: weight)
    }

    /// A series of an arm is lower at its last point than at its first.
    package static func falls(_ name: String, _ arm: String, along series: String, weight: Weight) -> StudyCriterion {
        let text = "\(series) of '\(arm)' falls from the first generation to the last"
        return StudyCriterion(name, text, .change("fall", series, arm, sign: -1), .above(0), weight: weight)
    }

    /// Every arm with an equal budget sampled, on average, within 10 % of as many training tokens as each other one.
    static func equalTokens(_ arms: [StudyArm]) -> StudyCriterion {
        StudyCriterion(
            "equal tokens", "the arms with an equal budget sampled equally many tokens for their training, within 10 %", weight: .required,
            test: .equalTokens(arms.filter { $0.budget == .equal }.map(\.name)))
    }

    private init(_ name: String, _ statement: String, _ reading: Reading, _ bar: StudyBar, weight: Weight) {
        let interval = reading.form == .difference ? "of the difference paired by seed" : "over seeds"
        self.init(name, "\(statement) (95 % interval \(interval) \(bar.text))", weight: weight, test: .interval(reading, bar))
    }
}

extension StudyCriterion.Reading {
    fileprivate static func level(_ measurement: String, _ arm: String) -> Self {
        Self(form: .level, arms: [arm], measurement: measurement) { (results) throws(StudyError) in
            (arm, try results.estimate(measurement, of: arm), [])
        }
    }

    fileprivate static func difference(_ measurement: String, _ arm: String, _ other: String) -> Self {
        Self(form: .difference, arms: [arm, other], measurement: measurement) { (results) throws(StudyError) in
            let shown = [
                StudyFigure(arm, try results.estimate(measurement, of: arm)),
                StudyFigure(other, try results.estimate(measurement, of: other)),
            ]
            return ("\(arm) − \(other)", try results.difference(measurement, of: arm, minus: other).estimate, shown)
        }
    }

    fileprivate static func change(_ label: String, _ series: String, _ arm: String, sign: Double) -> Self {
        Self(form: .change, arms: [arm], measurement: series) { (results) throws(StudyError) in
            let ends = try results.ends(series, of: arm)
            let shown = [StudyFigure("first", ends.map(\.first).mean), StudyFigure("last", ends.map(\.last).mean)]
            return (label, Estimate(overSeeds: ends.map { sign * ($0.last - $0.first) }), shown)
        }
    }
}
