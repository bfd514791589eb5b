/// The rules that tie a study's claim to its criteria.
///
/// A study that states clauses is refused if it breaks one. A plain claim is one clause, on which all core criteria vote; there a core
/// comparison with the base counts as required instead.
struct StudyRules {
    let card: StudyCard
    let criteria: [StudyCriterion]
    let arms: [StudyArm]

    /// The criteria with the weights that the rules allow.
    var weighted: [StudyCriterion] {
        criteria.map { criterion in
            var criterion = criterion
            if criterion.weight == .core && involvesBase(criterion) { criterion.weight = .required }
            return criterion
        }
    }

    /// The clauses of the claim; one whose checks have all lost their vote is untested.
    func clauses(after checks: [StudyCheck]) -> [StudyClause] {
        let plain = StudyClause.clause(card.claim, by: criteria.filter { $0.weight == .core }.map(\.name))
        let voting = Set(zip(weighted, checks).filter { $1.weight != .reported && !beatsBase($0) }.map(\.1.name))
        return (card.clauses.isEmpty ? [plain] : card.clauses).map { clause in
            clause.untestedBecause != nil || clause.criteria.contains(where: voting.contains)
                ? clause : .untested(clause.text, because: "its checks could not fail, or only compare with the base or one sample")
        }
    }

    /// Refuses a study that states clauses and breaks a rule.
    func validate() throws(StudyError) {
        guard !card.clauses.isEmpty else { return }
        let faults = card.clauses.compactMap(fault(of:)) + criteria.compactMap(fault(of:)) + [faultOfStudy].compactMap(\.self)
        if let fault = faults.first { throw .badArms(study: card.slug, reason: fault) }
    }

    private var faultOfStudy: String? {
        if Set(criteria.map(\.name)).count < criteria.count { return "two criteria have the same name; rename one" }
        if arms.contains(where: { $0.name == "base" }) && !criteria.contains(where: { $0.weight == .required && beatsBase($0) }) {
            return "no required criterion compares with the arm 'base'; add .learns"
        }
        let compared: [String] = card.comparison.map { [$0.arm] + $0.baselines } ?? []
        if let arm = compared.first(where: { arm in !arms.contains { $0.name == arm } }) {
            return "its card compares the arm '\(arm)', which it does not have; name one that it has"
        }
        if let (name, _) = card.units.first(where: { !($0.value.smallestEffect > 0) }) {
            return "the smallest effect of '\(name)' is not above 0; state one that is"
        }
        return card.planned.isEmpty && !card.departures.isEmpty ? "it states departures from no plan; state the bar in 'planned'" : nil
    }

    private func fault(of clause: StudyClause) -> String? {
        guard clause.untestedBecause == nil else { return nil }
        let votes = criteria.filter { clause.criteria.contains($0.name) && [.core, .required].contains($0.weight) }
        if let name = clause.criteria.first(where: { name in !votes.contains { $0.name == name } }) {
            return "the clause '\(clause.text)' names '\(name)', which is no core or required criterion; name one that is"
        }
        guard votes.allSatisfy(beatsBase) else { return nil }
        return "the clause '\(clause.text)' has no vote, and beating the base is none; compare with a rival, or mark it as untested"
    }

    private func fault(of criterion: StudyCriterion) -> String? {
        let name = "the criterion '\(criterion.name)'"
        if criterion.weight == .core {
            if involvesBase(criterion) { return "\(name) compares with the base or one sample, which is never core; make it required" }
            if !card.clauses.contains(where: { $0.criteria.contains(criterion.name) }) {
                return "\(name) is core but belongs to no clause; name it in one"
            }
        }
        guard criterion.weight != .reported else { return nil }
        switch criterion.test {
        case .equalTokens: return nil
        case .custom: return "\(name) is a closure without an interval, and cannot vote; use .derived"
        case .interval(let reading, let bar):
            if let arm = reading.arms.first(where: { arm in !arms.contains { $0.name == arm } }) {
                return "\(name) reads the arm '\(arm)', which the study does not have; name one that it has"
            }
            guard let unit = reading.unit ?? card.unit(of: reading.measurement) else {
                return "\(name) reads '\(reading.measurement)', whose unit is unknown; state it in 'units'"
            }
            return Self.canFail(reading, bar, unit) ? nil : "\(name) cannot fail; change it, or make it reported"
        }
    }

    /// Whether the figure can have a value that misses the bar.
    private static func canFail(_ reading: StudyCriterion.Reading, _ bar: StudyBar, _ unit: StudyUnit) -> Bool {
        guard Set(reading.arms).count == reading.arms.count else { return false }
        guard let range = unit.range else { return true }
        let width = range.upperBound - range.lowerBound
        let (least, most) = [.difference, .change].contains(reading.form) ? (-width, width) : (range.lowerBound, range.upperBound)
        return switch bar {
        case .above(let bound): bound + unit.smallestEffect > least
        case .atLeast(let bound): bound > least
        case .below(let bound), .within(let bound): bound < most
        case .noEffect: true
        }
    }

    /// Whether a criterion asks for an effect over the untrained base or over one plain sample, in either direction.
    private func beatsBase(_ criterion: StudyCriterion) -> Bool {
        guard case .interval(let reading, let bar) = criterion.test, bar.isEffect else { return false }
        if reading.form == .difference { return comparesWithBase(reading) }
        return (reading.unit ?? card.unit(of: reading.measurement))?.kind == .gain
    }

    /// Whether a criterion compares in any way with the base, or with the start of its own arm.
    private func involvesBase(_ criterion: StudyCriterion) -> Bool {
        guard case .interval(let reading, _) = criterion.test else { return false }
        return beatsBase(criterion) || comparesWithBase(reading) || reading.form == .change
    }

    private func comparesWithBase(_ reading: StudyCriterion.Reading) -> Bool {
        reading.arms.count > 1 && arms.contains { $0.isUntrained && reading.arms.contains($0.name) }
    }
}

extension StudyArm {
    /// Whether the arm is the base model as it comes, by its name, its summary or the reason for its budget.
    fileprivate var isUntrained: Bool {
        name == "base" || summary.hasPrefix("the base model") || budget == .own(because: "it does not train")
    }
}

extension Study {
    /// Checks that each clause of the claim has a vote, and that each criterion may have its weight.
    ///
    /// - Throws: `StudyError.badArms` with the first rule that is broken.
    public func validate(_ arms: [StudyArm]) throws(StudyError) {
        try StudyRules(card: card, criteria: criteria, arms: arms).validate()
    }
}
