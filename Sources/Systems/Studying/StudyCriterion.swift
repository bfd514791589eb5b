import Autodidact

/// A condition that a study's results must meet, as both text and code.
public struct StudyCriterion: Sendable {
    /// The weight of a criterion in the verdict.
    public enum Weight: String, Sendable, Hashable, Codable {
        /// The claim itself: the study reproduces partly if only some of these hold. Counts as required, too.
        case core
        /// Has to hold for the study to reproduce.
        case required
        /// An ability of the model that the claim presupposes, such as judging better than chance; without it, the claim is out of reach.
        case presupposed
        /// Stated in the record, without effect on the verdict.
        case reported
    }

    /// Its name, unique in the study.
    public let name: String
    /// The condition, as a clause that can follow "if".
    public let text: String
    /// How much it counts.
    public let weight: Weight
    private let judge: @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])
    /// A failed check is open if the upper end of its first figure's interval exceeds this; nil if the criterion is never open.
    var openAbove: Double?

    /// The smallest effect that a comparison of arms looks for, as a share; smaller effects may be missed.
    public static let smallestEffect = 0.02

    /// A criterion with a judgement of its own; the plain comparisons of arms have constructors ready-made.
    public init(
        _ name: String, _ text: String, weight: Weight,
        judge: @escaping @Sendable (StudyResults) throws(StudyError) -> (holds: Bool, figures: [StudyFigure])
    ) {
        self.name = name
        self.text = text
        self.weight = weight
        self.judge = judge
    }

    /// Evaluates the criterion on the results.
    ///
    /// - Throws: `StudyError` if it reads a value that was not measured.
    public func check(_ results: StudyResults) throws(StudyError) -> StudyCheck {
        let (holds, figures) = try judge(results)
        let isOpen = openAbove.map { limit in !holds && (figures.first?.high ?? limit) > limit }
        return StudyCheck(name: name, text: text, weight: weight, holds: holds, figures: figures, isOpen: isOpen)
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
            + " Otherwise not reproduced; undecided if an effect of \(Self.Element.smallestEffect) is not excluded."
            + (presupposed.isEmpty ? "" : " Out of reach if the model fails \(presupposed).")
            + (said.isEmpty ? "" : " Reported without affecting the verdict: \(said).")
    }
}

extension StudyCriterion {
    /// An arm has more of a figure than another by over `margin`, beyond chance: the whole 95 % interval of the difference, paired by
    /// seed, lies above it.
    public static func exceeds(
        _ name: String, _ arm: String, over other: String, on measurement: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' exceeds '\(other)' in \(measurement)" + (margin == 0 ? "" : " by more than \(margin)")
            + " (95 % interval of the difference paired by seed lies above \(margin == 0 ? "0" : "\(margin)"))"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.low > margin, try figures(measurement, arm, other, difference, results))
        }.open(above: margin + smallestEffect)
    }

    /// The same criterion, which is open if it fails and its first figure's interval reaches above a limit.
    private func open(above limit: Double) -> StudyCriterion {
        var criterion = self
        criterion.openAbove = limit
        return criterion
    }

    /// An arm is not shown to have less of a figure than another, and on average lacks at most `margin`.
    ///
    /// With few seeds the interval is wide, so this means "within noise", not "equal"; if that matters, ask for `matches`.
    public static func holdsUp(
        _ name: String, _ arm: String, against other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' is not shown to be below '\(other)' in \(measurement), and on average lacks at most \(margin)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.high >= 0 && difference.value >= -margin, try figures(measurement, arm, other, difference, results))
        }.open(above: 0)
    }

    /// Two arms have the same of a figure, shown: the whole 95 % interval of the difference lies within ±`margin`.
    public static func matches(
        _ name: String, _ arm: String, _ other: String, on measurement: String, within margin: Double, weight: Weight
    ) -> StudyCriterion {
        let text =
            "'\(arm)' and '\(other)' match in \(measurement) (95 % interval of the difference paired by seed lies within ±\(margin))"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let difference = try results.difference(measurement, of: arm, minus: other).estimate
            return (difference.low >= -margin && difference.high <= margin, try figures(measurement, arm, other, difference, results))
        }
    }

    /// Every arm with an equal budget sampled, on average, within 10 % of as many training tokens as each other one.
    static func equalTokens(_ arms: [StudyArm]) -> StudyCriterion {
        let names = arms.filter { $0.budget == .equal }.map(\.name)
        return StudyCriterion(
            "equal tokens", "the arms with an equal budget sampled equally many tokens for their training, within 10 %", weight: .required
        ) { (results) throws(StudyError) in
            var figures: [StudyFigure] = []
            for name in names {
                let tokens = try results.sampledTokens(of: name)
                figures.append(StudyFigure(name, Double(tokens.reduce(0, +)) / Double(tokens.count)))
            }
            let (fewest, most) = (figures.map(\.estimate).min() ?? 0, figures.map(\.estimate).max() ?? 0)
            return (most <= fewest * 1.1, figures)
        }
    }

    private static func figures(
        _ measurement: String, _ arm: String, _ other: String, _ difference: Estimate, _ results: StudyResults
    ) throws(StudyError) -> [StudyFigure] {
        [
            StudyFigure("\(arm) − \(other)", difference), StudyFigure(arm, try results.estimate(measurement, of: arm)),
            StudyFigure(other, try results.estimate(measurement, of: other)),
        ]
    }
}

extension StudyCriterion {
    /// An arm's figure is above `margin`, beyond chance: its whole 95 % interval over seeds lies above it.
    public static func isPositive(
        _ name: String, _ arm: String, on measurement: String, above margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let text = "\(measurement) of '\(arm)' is above \(margin) (95 % interval over seeds)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            let estimate = try results.estimate(measurement, of: arm)
            return (estimate.low > margin, [StudyFigure(arm, estimate)])
        }.open(above: margin + smallestEffect)
    }

    /// One figure of an arm exceeds another of the same arm, by a margin if one is given, in every seed.
    static func exceedsWithin(
        _ name: String, _ arm: String, _ measurement: String, over other: String, by margin: Double = 0, weight: Weight
    ) -> StudyCriterion {
        let most = margin == 0 ? "" : " by \(margin)"
        return StudyCriterion(name, "\(measurement) of '\(arm)' exceeds its \(other)\(most) with every seed", weight: weight) {
            (results) throws(StudyError) in
            let (first, second) = (try results.values(measurement, of: arm), try results.values(other, of: arm))
            return (zip(first, second).allSatisfy { $0 > $1 + margin }, try results.figures(measurement, other, of: arm))
        }
    }

    /// From the first generation to the last an arm keeps more of a figure than another does, by the means over seeds.
    static func keepsMore(_ name: String, of course: String, _ arm: String, than other: String, weight: Weight) -> StudyCriterion {
        let text = "from the first generation to the last, '\(arm)' keeps more of its \(course) than '\(other)' (means over seeds)"
        return StudyCriterion(name, text, weight: weight) { (results) throws(StudyError) in
            var kept: [StudyFigure] = []
            for arm in [arm, other] {
                let values = try results.series(course, of: arm).values
                kept.append(StudyFigure(arm, (values.last ?? 0) / (values.first ?? 1)))
            }
            return (kept[0].estimate > kept[1].estimate, kept)
        }
    }

    /// An arm's figure is not shown to be above 0: its 95 % interval over seeds reaches down to 0 or lies below.
    public static func isNotPositive(_ name: String, _ arm: String, on measurement: String, weight: Weight) -> StudyCriterion {
        StudyCriterion(name, "\(measurement) of '\(arm)' is not shown to be above 0 (95 % interval over seeds)", weight: weight) {
            (results) throws(StudyError) in
            let estimate = try results.estimate(measurement, of: arm)
            return (estimate.low <= 0, [StudyFigure(arm, estimate)])
        }
    }
}
