public import Autodidact
import TaskLibrary

/// Task, length and measurement that many studies have in common, so that their figures can be compared and equal arms run once.
///
/// ```swift
/// let study = ComparisonStudy(
///     StudyCard(of: RAFT.self, claim: "…", quantity: .meanAt8, seeds: 5), on: .countdown,
///     criteria: [.exceeds("beats its baseline", "raft", over: "expert iteration", on: "mean@8", weight: .core)]
/// ) { track in
///     [
///         track.base, try track.arm("expert iteration", nil, ExpertIteration.self),
///         try track.arm("raft", nil, RAFT.self) { $0.temperature = 0.7 },
///     ]
/// }
/// ```
public struct StudyTrack: Sendable {
    /// The task.
    public let family: any TaskFamily
    /// The levels that are practised and measured.
    public var levels: [Int]
    /// How many generations an arm learns.
    public var generations = 3
    /// How many of them the quick form needs to show every part.
    public var quickGenerations = 1
    /// What every arm samples in a generation: so many problems, each answered so often.
    public var sampling = (problems: 320, samples: 8)
    /// Sealed problems that the end is measured on, each answered so often.
    public var end = Self.usualEnd
    /// Held-out problems that each generation is measured on, likewise.
    public var curve = (problems: 100, samples: 4)
    /// How the policy meets the problems it is measured on; in the task's own environments where nil.
    public var usage: StudyUsage?
    /// What each arm measures besides at its end, in place of the track's own figures.
    public var atEnd: StudyArm.Measure?
    /// Measured deviation of paired differences between seeds, in the track's own figure: what a study of so many seeds can show follows.
    public let deviation: Double

    /// Reach a number from others: one derivation of several is right; mean@8.
    public static let countdown = StudyTrack(family: CountdownFamily(), levels: [1, 2], deviation: 0.014)
    /// Chains of sums and products with written steps; mean@8.
    public static let arithmetic = StudyTrack(family: ArithmeticFamily(), levels: [1, 2], deviation: 0.01)
    /// An invented language, whose translations are graded; quality, the mean reward.
    public static let translation = StudyTrack(family: TranslationFamily(), levels: [1, 2], deviation: 0.005)
    /// Questions with four answers; mean@8.
    public static let choice = StudyTrack(family: ChoiceFamily(), levels: [1, 2], deviation: 0.015)
    /// The tasks of the catalogue in turn, each at its own levels; mean@8.
    static let allTasks = StudyTrack(family: MixedFamily(TaskCatalogue.families), levels: [], deviation: 0.019)

    private static let usualEnd = (problems: 300, samples: 8)

    private init(family: any TaskFamily, levels: [Int], deviation: Double) {
        (self.family, self.levels, self.deviation) = (family, levels, deviation)
    }

    /// The same track with other numbers.
    public func with(_ change: (inout StudyTrack) -> Void) -> StudyTrack {
        var track = self
        change(&track)
        return track
    }

    /// The smallest effect that so many seeds can show, half the width of a 95 % interval.
    ///
    /// nil where the end is measured otherwise than when the deviation was: nobody knows it then.
    public func smallestEffect(seeds: Int) -> Double? {
        guard atEnd == nil && end == Self.usualEnd else { return nil }
        return StudentT.halfWidth(seeds: seeds) * deviation
    }
}

/// A track at the scale at which a study runs: makes its arms.
public struct StudyTrackArms: Sendable {
    /// The track.
    public let track: StudyTrack
    /// The scale.
    public let scale: StudyScale

    /// Generations, problems and measurement at this scale.
    public var course: StudyCourse {
        StudyCourse(
            track.family, levels: track.levels,
            generations: scale.pick(track.generations, quick: min(track.generations, track.quickGenerations)), usage: track.usage,
            evaluation: EvaluationSettings(problems: scale.pick(track.end.problems, quick: 10), samplesPerProblem: track.end.samples),
            curve: EvaluationSettings(problems: scale.pick(track.curve.problems, quick: 6), samplesPerProblem: track.curve.samples))
    }

    /// The same with other numbers, for an arm that needs them.
    public func with(_ change: (inout StudyTrack) -> Void) -> StudyTrackArms { StudyTrackArms(track: track.with(change), scale: scale) }

    /// The base model, which learns nothing.
    public var base: StudyArm { shared(.base(along: course, atEnd: measure)) }

    /// A recipe that samples many problems at once, with its defaults but for what the track and `change` set.
    ///
    /// - Throws: `SettingsError` where the settings do not fit.
    public func arm<R: Recipe>(
        _ name: String, _ summary: String? = nil, _ recipe: R.Type, budget: StudyArm.Budget = .equal,
        _ change: (inout R.Settings) -> Void = { _ in }
    ) throws(SettingsError) -> StudyArm where R.Settings: SamplingSettings {
        var settings = R.Settings()
        settings.problems = scale.pick(track.sampling.problems, quick: 8)
        settings.samplesPerProblem = track.sampling.samples
        change(&settings)
        return try arm(name, summary, recipe, settings, budget: budget)
    }

    /// A recipe that updates the policy after each batch, in ten of these, likewise.
    ///
    /// - Throws: `SettingsError` where the settings do not fit.
    public func arm<R: Recipe>(
        _ name: String, _ summary: String? = nil, _ recipe: R.Type, budget: StudyArm.Budget = .equal,
        _ change: (inout R.Settings) -> Void = { _ in }
    ) throws(SettingsError) -> StudyArm where R.Settings: ReinforcementSettings {
        var settings = R.Settings()
        settings.steps = scale.pick(10, quick: 2)
        settings.problemsPerStep = scale.pick(track.sampling.problems / 10, quick: 4)
        settings.samplesPerProblem = track.sampling.samples
        change(&settings)
        return try arm(name, summary, recipe, settings, budget: budget)
    }

    /// A recipe with settings of its own throughout.
    ///
    /// - Throws: `SettingsError` where they do not fit.
    public func arm<R: Recipe>(
        _ name: String, _ summary: String?, _ recipe: R.Type, _ settings: R.Settings, budget: StudyArm.Budget = .equal
    ) throws(SettingsError) -> StudyArm {
        shared(
            try .training(name, summary ?? recipe.card.summary, recipe, settings, along: course, budget: budget, atEnd: measure))
    }

    /// Adds `quality`, the mean reward of sampled responses, and `kl`, their distance from the base, where rewards are graded.
    private var measure: StudyArm.Measure {
        if let own = track.atEnd { return own }
        return { [track] bench, measurements in
            guard track.family.card.slug == TranslationFamily().card.slug else { return }
            let episodes = try await bench.measureQuality(
                of: track.family, levels: track.levels, problems: track.end.problems, &measurements)
            measurements["kl"] = try await bench.distanceFromBase(of: episodes)
        }
    }

    /// Another study may have other figures of its own.
    private func shared(_ arm: StudyArm) -> StudyArm {
        var arm = arm
        arm.isShared = track.atEnd == nil
        return arm
    }
}

extension StudyQuantity {
    /// The share of 8 samples that are right, on sealed problems.
    public static let meanAt8 = StudyQuantity("mean@8", title: "mean@8 on sealed problems")
    /// The same on held-out problems, with fewer samples, while training.
    public static let heldOutMeanAt4 = StudyQuantity("mean@4", title: "held-out mean@4")
    /// The mean reward where it is graded.
    public static let quality = StudyQuantity("quality", title: "quality of translations of sealed problems")
}

/// A system against baselines, on a track or in a way of its own.
public struct ComparisonStudy: Study {
    /// What is studied and measured, with what it can show at all.
    public let card: StudyCard
    /// What has to come out.
    public let criteria: [StudyCriterion]
    /// Whether the claim is ours.
    public let isThesis: Bool
    private var track: StudyTrack?
    private let makeArms: @Sendable (StudyScale) throws -> [StudyArm]

    /// A study whose arms share no track.
    public init(
        _ card: StudyCard, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyScale) throws -> [StudyArm]
    ) {
        (self.card, self.isThesis, self.criteria, makeArms) = (card, isThesis, criteria, arms)
    }

    /// A study on a track; its notes say what effect it can show at all, where that is known.
    public init(
        _ card: StudyCard, on track: StudyTrack, isThesis: Bool = false, criteria: [StudyCriterion],
        arms: @escaping @Sendable (StudyTrackArms) throws -> [StudyArm]
    ) {
        let power = (card.pilot == nil ? track.smallestEffect(seeds: card.seeds) : nil).map {
            "With \(card.seeds) seeds it can show effects of about \(($0 * 1000).rounded() / 10) points, by the spread of earlier studies "
                + "on this task."
        }
        let card = StudyCard(
            slug: card.slug, title: card.title, arxiv: card.arxiv, claim: card.claim, quantity: card.quantity, curves: card.curves,
            notes: card.notes + [power].compactMap(\.self), seeds: card.seeds, draw: card.draw, pilot: card.pilot)
        self.init(card, isThesis: isThesis, criteria: criteria) { try arms(StudyTrackArms(track: track, scale: $0)) }
        self.track = track
    }

    /// What its pilot tells, or else its track.
    public func smallestEffect(seeds: Int) -> Double? { card.smallestEffect(seeds: seeds) ?? track?.smallestEffect(seeds: seeds) }

    /// The arms, each with all that decides its result.
    public func arms(_ scale: StudyScale) throws -> [StudyArm] { try makeArms(scale) }
}
