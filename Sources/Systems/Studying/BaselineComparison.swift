import Autodidact

/// The arms and the figure by which a study compares its system with the best plain baseline.
struct BaselineComparison: Sendable, Hashable, Codable {
    /// The arm of the whole system.
    let arm: String
    /// The plain arms; empty if the figure is already a lead over a vote at equal tokens.
    let baselines: [String]
    let measurement: String
    /// The figures of other ways to use a baseline, such as `new samples`.
    var alternatives: [String] = []
    var lowerIsBetter = false

    /// The name of another way to use a baseline, and of the arm that is tuned for it, if the study has one.
    static func name(of baseline: String, for figure: String) -> String { "\(baseline), \(figure)" }

    /// The lead over the baseline with the best mean; the arm `base` competes too, since doing nothing is a plain method.
    func lead(in results: StudyResults, card: StudyCard) throws(StudyError) -> StudyLead {
        let unit = results.unit(of: measurement)
        let isQuantity = measurement == card.quantity.measurement
        let isShare = isQuantity ? card.quantity.unit == .share : unit.kind != .number
        func lead(_ estimate: Estimate, over baseline: String, isUntuned: Bool) -> StudyLead {
            StudyLead(
                arm: arm, baseline: baseline, measurement: measurement, isQuantity: isQuantity, unit: isShare ? .share : .number,
                estimate: estimate.value, low: estimate.low, high: estimate.high, smallestEffect: unit.smallestEffect,
                isBaselineUntuned: isUntuned)
        }
        if baselines.isEmpty { return lead(try results.estimate(measurement, of: arm), over: "vote", isUntuned: false) }

        let hasUntunedArms = card.baselineTuning == nil && card.baselines != .nothingToTune
        let own = (measurement: measurement, arm: arm)
        var leads: [StudyLead] = []
        for baseline in baselines + (results.cells["base"] == nil ? [] : ["base"]) {
            for figure in [measurement] + alternatives {
                let name = figure == measurement ? baseline : Self.name(of: baseline, for: figure)
                let tuned = card.tunedBaselines?.first { $0.baseline == baseline && comparedFigure(of: $0) == figure }
                let isUntuned = card.tunedBaselines == nil ? hasUntunedArms : tuned == nil
                let other = (measurement: figure, arm: tuned?.arm ?? baseline)
                let difference = try lowerIsBetter ? results.difference(other, minus: own) : results.difference(own, minus: other)
                leads.append(lead(difference.estimate, over: name, isUntuned: isUntuned && baseline != "base"))
            }
        }
        return leads.reduce(leads[0]) { $1.estimate < $0.estimate ? $1 : $0 }
    }

    /// The figure for which a baseline counts as tuned: the alternative of its trials, or else the measurement.
    private func comparedFigure(of tuned: TunedBaseline) -> String { alternatives.first { $0 == tuned.figure } ?? measurement }
}

extension StudyCard {
    /// The card with the arm of the whole system, and the plain arms: those without its main idea, an oracle or a larger budget.
    ///
    /// - Parameters:
    ///   - measurement: The figure that is compared; nil for the card's quantity.
    ///   - alternatives: The figures of other ways to use a baseline, of which the best counts.
    public func comparing(
        _ arm: String, with baseline: String, _ others: String..., on measurement: String? = nil, orTheir alternatives: [String] = [],
        lowerIsBetter: Bool = false
    ) -> StudyCard {
        var card = self
        card.comparison = BaselineComparison(
            arm: arm, baselines: [baseline] + others, measurement: measurement ?? quantity.measurement, alternatives: alternatives,
            lowerIsBetter: lowerIsBetter)
        return card
    }

    /// The card of a study whose arm measures its own lead over a vote at equal tokens.
    package func comparing(_ arm: String, withVoteBy measurement: String) -> StudyCard {
        var card = self
        card.comparison = BaselineComparison(arm: arm, baselines: [], measurement: measurement)
        return card
    }
}
