/// The choice of a study's learning rate or temperature by trials of its plain baselines.
///
/// Other arms may adopt the first baseline's value, but have no trials. A trial has one seed, so separate choices would differ by chance,
/// and many seeds would then mistake the difference between two values for one between two methods.
struct BaselineTuning: Sendable {
    private enum Setting: String {
        case rate
        case temperature

        var plural: String { self == .rate ? "learning rates" : "temperatures" }
    }

    private let setting: Setting
    private let values: [Float]
    private let baseline: String
    /// Further baselines with trials of their own.
    private let others: [String]
    private let measurement: String?
    private let alternative: String?

    /// The choice of a learning rate.
    ///
    /// - Parameters:
    ///   - measurement: The figure of which the best rate gives most; nil for the study's quantity.
    ///   - alternative: The figure of another way to use the first baseline. One more arm takes the best rate for it, from the same trials.
    static func rate(
        _ baseline: String, _ others: String..., among rates: [Float] = [3e-5, 1e-4, 3e-4, 1e-3], by measurement: String? = nil,
        andFor alternative: String? = nil
    ) -> BaselineTuning {
        BaselineTuning(
            setting: .rate, values: rates, baseline: baseline, others: others, measurement: measurement, alternative: alternative)
    }

    /// The choice of a temperature; the default ones suit new samples under a check, which gain more from variety than a vote does.
    static func temperature(_ baseline: String, among temperatures: [Float] = [0.7, 1, 1.3]) -> BaselineTuning {
        BaselineTuning(setting: .temperature, values: temperatures, baseline: baseline, others: [], measurement: nil, alternative: nil)
    }

    /// The sentence for the card.
    fileprivate var text: String {
        let tried = values.map { "\($0)" }.joined(separator: ", ")
        var sentences = ["'\(baseline)' takes the best of the \(setting.plural) \(tried) on another draw of problems."]
        sentences += others.map { "So does '\($0)', by its own trials." }
        if let alternative {
            sentences.append("'\(BaselineComparison.name(of: baseline, for: alternative))' takes the best of them for that figure.")
        }
        let adoption = setting == .rate ? "the same rate, or keep one that was fixed beforehand" : "the same temperature"
        sentences.append("The other arms are not tuned for themselves: they take \(adoption).")
        return sentences.joined(separator: " ")
    }

    fileprivate var tunedBaselines: [TunedBaseline] {
        let usual = ([baseline] + others).map { TunedBaseline(arm: $0, baseline: $0, figure: measurement) }
        guard let alternative else { return usual }
        let arm = BaselineComparison.name(of: baseline, for: alternative)
        return usual + [TunedBaseline(arm: arm, baseline: baseline, figure: alternative)]
    }

    /// The arms at the best value; one whose settings do not depend on the value stays as it is.
    func arms(
        of card: StudyCard, _ scale: StudyScale, from makeArms: (StudyScale, Float) throws -> [StudyArm]
    ) throws -> [StudyArm] {
        // The runner recognises finished work by its quick form.
        let quick = try values.flatMap { try makeArms(.quick, $0) }
        let scaled = scale == .quick ? quick : try values.flatMap { try makeArms(scale, $0) }
        @Sendable func candidates(_ name: String, _ scale: StudyScale) -> [StudyArm] {
            (scale == .quick ? quick : scaled).filter { $0.name == name }
        }
        func dependsOnValue(_ name: String) -> Bool { Set(candidates(name, scale).map(\.settings)).count > 1 }
        for name in [baseline] + others where !dependsOnValue(name) {
            throw StudyError.badArms(
                study: card.slug, reason: "it tunes '\(name)', which is no arm with that \(setting.rawValue) among its settings")
        }
        let arms: [StudyArm] = try scaled.prefix(scaled.count / values.count).map { arm in
            guard dependsOnValue(arm.name) else { return arm }
            let tried = others.contains(arm.name) ? arm.name : baseline
            return try .tuned(
                scale, by: measurement ?? card.quantity.measurement, like: { candidates(tried, $0) }, among: { candidates(arm.name, $0) })
        }
        guard let alternative else { return arms }
        let again = try StudyArm.tuned(scale, by: alternative, among: { candidates(baseline, $0) })
        let name = BaselineComparison.name(of: baseline, for: alternative)
        let summary = "'\(baseline)' at the best learning rate for '\(alternative)'"
        return arms + [StudyArm(name, summary, budget: again.budget, settings: again.settings, run: again.run)]
    }
}

/// An arm that runs a baseline with the best setting for one figure.
struct TunedBaseline: Sendable, Hashable, Codable {
    let arm: String
    let baseline: String
    /// The figure of the trials; nil for the study's quantity.
    let figure: String?
}

extension StudyCard {
    /// The card of a study whose baselines are tuned.
    func tuned(by tuning: BaselineTuning) -> StudyCard {
        var card = self
        card.baselineTuning = tuning.text
        card.tunedBaselines = tuning.tunedBaselines
        return card
    }

    /// The card of a study that tunes one of its baselines, as the sentence says.
    package func tuning(_ baseline: String, _ sentence: String) -> StudyCard {
        var card = self
        card.baselineTuning = sentence
        card.tunedBaselines = [TunedBaseline(arm: baseline, baseline: baseline, figure: nil)]
        return card
    }

    /// The card of a study whose tuning was added or changed without a new draw.
    func tunedAfterResults() -> StudyCard {
        var card = self
        card.notes.append("The tuning of the baseline was chosen after results on these sealed problems had been seen.")
        return card
    }
}

extension ComparisonStudy {
    /// A study whose arms are made for a scale and a value of the tuned setting.
    init(
        _ card: StudyCard, tuning: BaselineTuning, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyScale, _ value: Float) throws -> [StudyArm]
    ) {
        self.init(card.tuned(by: tuning), isThesis: isThesis, criteria: criteria) { try tuning.arms(of: card, $0, from: arms) }
    }

    /// The same on a track.
    init(
        _ card: StudyCard, tuning: BaselineTuning, on track: StudyTrack, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyTrackArms, _ value: Float) throws -> [StudyArm]
    ) {
        self.init(card, tuning: tuning, criteria: criteria) { try arms(StudyTrackArms(track: track, scale: $0), $1) }
    }
}
