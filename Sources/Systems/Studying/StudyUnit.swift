/// The unit of a figure, which decides the range of its interval and the smallest effect that passes.
public struct StudyUnit: Sendable, Hashable, Codable {
    enum Kind: String, Sendable, Hashable, Codable {
        case share, difference, gain, number
    }

    /// The smallest effect that passes, in this unit.
    public let smallestEffect: Double
    let kind: Kind
    /// The values that the figure can have; nil if there is no limit.
    let range: ClosedRange<Double>?
    /// The number of problems behind a share, if these are fewer than those of its arm.
    var problems: Int?
    /// True if each seed has other problems behind a share; otherwise nil.
    var hasNewProblemsBySeed: Bool?

    /// A share or a mean score, 0…1.
    public static let share = StudyUnit(smallestEffect: StudyCriterion.smallestEffect, kind: .share, range: 0...1)
    /// The difference of two shares.
    public static let difference = StudyUnit(smallestEffect: StudyCriterion.smallestEffect, kind: .difference, range: nil)
    /// The lead in a share over the untrained base or over one plain sample, which is never a study's claim.
    public static let gain = StudyUnit(smallestEffect: StudyCriterion.smallestEffect, kind: .gain, range: nil)

    /// A share of fewer problems than its arm states.
    public static func share(ofProblems count: Int) -> StudyUnit {
        var unit = share
        unit.problems = count
        return unit
    }

    /// Any other unit, such as nats or steps.
    public static func number(smallestEffect: Double, in range: ClosedRange<Double>? = nil) -> StudyUnit {
        StudyUnit(smallestEffect: smallestEffect, kind: .number, range: range)
    }
}

extension StudyUnit {
    /// A share of problems that are new with each seed, so that equal values are separate evidence and no copies.
    static let shareOfNewProblems = StudyUnit(smallestEffect: share.smallestEffect, kind: .share, range: 0...1, hasNewProblemsBySeed: true)
    /// A correlation coefficient.
    package static let correlation = number(smallestEffect: 0.05, in: -1...1)

    /// The unit that follows from the words of a figure's name; nil if none does.
    init?(ofFigure name: String) {
        let words = name.split { " /_,".contains($0) }, last = words.last ?? ""
        if name.hasSuffix("over one response") || name.hasSuffix("over the base") || last == "delta" {
            self = .gain
        } else if words.contains("over") || words.contains("gain") {
            self = .difference
        } else if last.hasPrefix("mean@") || last.hasPrefix("pass@") || last == "greedy" || last == "quality" {
            self = .share
        } else if words.contains("auroc") {
            self = .number(smallestEffect: 0.02, in: 0...1)
        } else if words.contains("correlation") {
            self = .correlation
        } else if let effect = ["entropy": 0.02, "kl": 0.1, "length": 1, "tokens": 1][String(last)] {
            self = .number(smallestEffect: effect)
        } else {
            return nil
        }
    }
}
