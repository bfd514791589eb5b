/// The choice of a study's learning rate by trials of its plain baseline.
///
/// Other arms may adopt that rate, but have no trials. A trial has one seed, so separate choices would differ by chance, and many seeds
/// would then mistake the difference between two rates for one between two methods.
struct RateTuning: Sendable {
    fileprivate let baseline: String
    private let rates: [Float]
    fileprivate let measurement: String?
    private let alternative: String?

    /// - Parameters:
    ///   - measurement: The figure of which the best rate gives most; nil for the study's quantity.
    ///   - alternative: The figure of another way to use the baseline. One more arm takes the best rate for it, from the same trials.
    init(
        _ baseline: String, among rates: [Float] = [3e-5, 1e-4, 3e-4, 1e-3], by measurement: String? = nil,
        andFor alternative: String? = nil
    ) {
        self.baseline = baseline
        self.rates = rates
        self.measurement = measurement
        self.alternative = alternative
    }

    /// The sentence for the card.
    fileprivate var text: String {
        let tried = rates.map { "\($0)" }.joined(separator: ", ")
        let again = alternative.map { "'\(BaselineComparison.name(of: baseline, for: $0))' takes the best of them for that figure. " }
        return "'\(baseline)' takes the best of the learning rates \(tried) on another draw of problems. \(again ?? "")"
            + "The other arms are not tuned for themselves: they take the same rate, or keep one that was fixed beforehand."
    }

    /// The arms at the best rate; one whose settings do not depend on the rate stays as it is.
    func arms(
        of card: StudyCard, _ scale: StudyScale, from makeArms: (StudyScale, Float) throws -> [StudyArm]
    ) throws -> [StudyArm] {
        // The runner recognises finished work by its quick form.
        let quick = try rates.flatMap { try makeArms(.quick, $0) }
        let scaled = scale == .quick ? quick : try rates.flatMap { try makeArms(scale, $0) }
        @Sendable func candidates(_ name: String, _ scale: StudyScale) -> [StudyArm] {
            (scale == .quick ? quick : scaled).filter { $0.name == name }
        }
        func dependsOnRate(_ name: String) -> Bool { Set(candidates(name, scale).map(\.settings)).count > 1 }
        guard dependsOnRate(baseline) else {
            throw StudyError.badArms(study: card.slug, reason: "it tunes '\(baseline)', which is no arm with that rate among its settings")
        }
        let arms: [StudyArm] = try scaled.prefix(scaled.count / rates.count).map { arm in
            guard dependsOnRate(arm.name) else { return arm }
            return try .tuned(
                scale, by: measurement ?? card.quantity.measurement, like: { candidates(baseline, $0) },
                among: { candidates(arm.name, $0) })
        }
        guard let alternative else { return arms }
        let again = try StudyArm.tuned(scale, by: alternative, among: { candidates(baseline, $0) })
        let name = BaselineComparison.name(of: baseline, for: alternative)
        let summary = "'\(baseline)' at the best learning rate for '\(alternative)'"
        return arms + [StudyArm(name, summary, budget: again.budget, settings: again.settings, run: again.run)]
    }
}

extension StudyCard {
    /// The card of a study whose baseline is tuned.
    func tuned(by tuning: RateTuning) -> StudyCard {
        var card = self.tuning(tuning.baseline, tuning.text)
        card.tunedFigure = tuning.measurement
        return card
    }

    /// The card of a study that tunes one of its baselines, as the sentence says.
    package func tuning(_ baseline: String, _ sentence: String) -> StudyCard {
        var card = self
        card.baselineTuning = sentence
        card.tunedBaseline = baseline
        return card
    }
}

extension ComparisonStudy {
    /// A study whose arms are made for a scale and a learning rate.
    init(
        _ card: StudyCard, tuning: RateTuning, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyScale, _ learningRate: Float) throws -> [StudyArm]
    ) {
        self.init(card.tuned(by: tuning), isThesis: isThesis, criteria: criteria) { try tuning.arms(of: card, $0, from: arms) }
    }

    /// The same on a track.
    init(
        _ card: StudyCard, tuning: RateTuning, on track: StudyTrack, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyTrackArms, _ learningRate: Float) throws -> [StudyArm]
    ) {
        self.init(card, tuning: tuning, criteria: criteria) { try arms(StudyTrackArms(track: track, scale: $0), $1) }
    }
}
