import Autodidact
public import Systems

/// The terminal text of a finished study: the verdict, the arms and the checks.
///
/// A quick one shows that its parts work, so it has neither intervals nor checks.
public func studyText(_ record: StudyRecord, color: TerminalColor) -> String {
    let style: StyledText.Style =
        switch record.verdict {
        case .reproduced: .good
        case .partly, .undecided, .outOfReach, .ours: .strong
        case .notReproduced: .bad
        }
    var heading = [
        StyledText("\(record.title) (arXiv:\(record.arxiv)) · \(record.model.name) · \(counted(record.seeds, "seed"))", .soft),
        record.isJudged
            ? StyledText(record.verdict.rawValue, style)
            : StyledText("quick form: every part works; too small for a verdict, intervals or checks", .strong),
    ]
    if let finding = record.finding {
        heading.append(StyledText("\(finding.rawValue): \(finding.meaning)", finding == .holdsInMiniature ? .good : .bad))
    }
    if let lead = record.lead { heading.append(StyledText("'\(lead.arm)' \(lead.inWords)")) }
    heading.append(StyledText())
    // The title is reworded before the layout, since it sets the width of its column.
    let arms = table(
        columns: [
            TextColumn(PlainWords.measures(in: record.quantity.title)), TextColumn("mean", isRightAligned: true),
            TextColumn(record.isJudged ? "95 % interval" : ""), TextColumn("tokens per seed", isRightAligned: true),
            TextColumn("time per seed", isRightAligned: true),
        ],
        rows: record.arms.map { arm in
            [
                StyledText(arm.name), StyledText(record.quantity.text(arm.estimate), .strong),
                StyledText(record.isJudged ? record.quantity.interval(arm.low, arm.high) : "", .soft),
                StyledText(Figures.count(arm.meanSampledTokens)),
                StyledText(Figures.seconds(arm.measuredSeconds.reduce(0, +) / Double(max(1, arm.measuredSeconds.count)))),
            ]
        },
        indent: 2)
    let checks = (record.isJudged ? record.checks : []).flatMap { check in
        [
            StyledText(
                "  " + check.outcome + String(repeating: " ", count: 8 - check.outcome.count),
                check.holds ? .good : check.isOpen == true ? .strong : .bad)
                + StyledText(check.name, .strong) + StyledText(" (\(check.weight.rawValue)): \(check.text)"),
            StyledText("          " + check.evidence.joined(separator: " · "), .soft),
        ]
    }
    let untested = (record.clauses ?? []).compactMap { clause in
        clause.untestedBecause.map { StyledText("  untested ", .strong) + StyledText("\(clause.text) (\($0))") }
    }
    let judgement = checks.isEmpty ? [] : [StyledText()] + checks + untested
    let text: String = (heading + arms + judgement).map { $0.rendered(color) }.joined(separator: "\n")
    return PlainWords.measures(in: text)
}

extension StudyCheck {
    /// "holds", "open" or "fails".
    var outcome: String { holds ? "holds" : isOpen == true ? "open" : "fails" }

    /// The figures, and the smallest effect if one was applied.
    var evidence: [String] { figures.map(\.text) + (smallestEffect.map { ["smallest effect \(Figures.plain($0))"] } ?? []) }
}

extension StudyQuantity {
    /// A value as the quantity is written: `41.2 %`, or a plain number.
    func text(_ value: Double) -> String { unit == .share ? Figures.percent(value) : Figures.plain(value) }

    /// An interval as the quantity is written.
    func interval(_ low: Double, _ high: Double) -> String {
        unit == .share ? Figures.interval(Estimate(0, low: low, high: high)) : "[\(Figures.plain(low)), \(Figures.plain(high))]"
    }

    /// A value for an axis.
    func tick(_ value: Double, among ticks: [Double]) -> String {
        unit == .share
            ? Figures.fixed(value * 100, decimals(for: ticks.map { $0 * 100 })) + " %" : Figures.fixed(value, decimals(for: ticks))
    }
}

extension StudyFigure {
    /// The figure with its interval, if it has one: `nft − rft 0.031 [0.012, 0.05]`.
    var text: String {
        let value = abs(estimate) >= 10_000 ? Figures.count(estimate) : Figures.plain(estimate)
        guard let low, let high else { return "\(name) \(value)" }
        return "\(name) \(value) [\(Figures.plain(low)), \(Figures.plain(high))]"
    }
}

extension StudyRecord {
    /// Whether its figures may be judged; the quick form shows only that every part works, so nothing of it is.
    var isJudged: Bool { scale == .full }

    /// The verdict with its finding, or "quick form".
    var outcome: String { isJudged ? verdict.rawValue + StudyFinding.suffix(finding) : "quick form" }

    /// Whether its verdict is one that today's rules have not confirmed.
    var hasEarlierVerdict: Bool { isJudged && (isJudgedByEarlierRules == true || clauses == nil) }

    /// The statement on the tuning of its baselines; nil if there is nothing to tune.
    var baselines: String? {
        if let baselineTuning { return baselineTuning }
        return hasBaselines == false ? nil : "The baselines were not tuned." + (baselineHandicap.map { " " + $0 } ?? "")
    }

    /// "untested", or the worst outcome among a clause's checks.
    func outcome(of clause: StudyClause) -> String {
        guard clause.untestedBecause == nil else { return "untested" }
        if checks.contains(where: { $0.weight == .presupposed && !$0.holds }) { return "presupposition not met" }
        let outcomes = checks.filter { clause.criteria.contains($0.name) }.map(\.outcome)
        return ["fails", "open"].first(where: outcomes.contains) ?? "holds"
    }

    /// An arm's figure, with its interval if it has one and may be judged.
    func figure(of arm: StudyArmRecord) -> String {
        quantity.text(arm.estimate) + (isJudged && arm.low < arm.high ? " " + quantity.interval(arm.low, arm.high) : "")
    }

    /// Wall seconds of all arms and seeds.
    var measuredSeconds: Double { arms.flatMap(\.measuredSeconds).reduce(0, +) }
}

extension StudyArmRecord {
    /// The training tokens sampled for one seed, on average.
    var meanSampledTokens: Double { tokens.isEmpty ? 0 : Double(tokens.reduce(0) { $0 + $1.sampled }) / Double(tokens.count) }
}
