/// A study that compares a system with baselines, on a shared track or with its own arms.
public struct ComparisonStudy: Study {
    /// The study's description, with the smallest effect that it can detect.
    public let card: StudyCard
    /// The criteria that decide the verdict.
    public let criteria: [StudyCriterion]
    /// Whether the claim is ours.
    public let isThesis: Bool
    /// The model with which every arm begins, unless the user names another; nil for `seedling`.
    public var baseModel: String?
    private var track: StudyTrack?
    private let makeArms: @Sendable (StudyScale) throws -> [StudyArm]

    /// A study whose arms share no track.
    public init(
        _ card: StudyCard, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyScale) throws -> [StudyArm]
    ) {
        (self.card, self.isThesis, self.criteria, makeArms) = (card, isThesis, criteria, arms)
    }

    /// A study on a track; its notes state the smallest detectable effect, if that is known.
    public init(
        _ card: StudyCard, on track: StudyTrack, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyTrackArms) throws -> [StudyArm]
    ) {
        let power = (card.pilot == nil ? track.smallestEffect(seeds: card.seeds) : nil).map {
            "With \(card.seeds) seeds it can show effects of about \(($0 * 1000).rounded() / 10) points, by the spread of earlier studies "
                + "on this task."
        }
        var card = card
        card.notes += [power].compactMap(\.self)
        self.init(card, isThesis: isThesis, criteria: criteria) { try arms(StudyTrackArms(track: track, scale: $0)) }
        self.track = track
    }

    /// The smallest detectable effect, estimated from its pilot or else from its track.
    public func smallestEffect(seeds: Int) -> Double? { card.smallestEffect(seeds: seeds) ?? track?.smallestEffect(seeds: seeds) }

    /// The arms, each with all that decides its result.
    ///
    /// - Throws: `SettingsError` if an arm's settings do not fit.
    public func arms(_ scale: StudyScale) throws -> [StudyArm] { try makeArms(scale) }
}
