/// A miniature experiment that compares a published system with its baselines.
///
/// `card` and `criteria` are fixed before the run, and the arms do the work. The runner adds seeds, cells that survive
/// a crash, the comparison of token budgets, and the record.
public protocol Study: Sendable {
    /// The study's claim and measured quantity.
    var card: StudyCard { get }

    /// The arms, in the order in which they are shown.
    ///
    /// - Throws: `SettingsError` if an arm's settings do not fit.
    func arms(_ scale: StudyScale) throws -> [StudyArm]

    /// The criteria, as both code and text; they alone decide the verdict.
    var criteria: [StudyCriterion] { get }

    /// Whether the claim is ours, because the source states no result.
    var isThesis: Bool { get }

    /// The subject if it is not a language model, such as a simulated market; nil if it is the model that every arm begins with.
    var subject: String? { get }
    /// The model with which every arm begins, unless the user names another; nil for `seedling`.
    var baseModel: String? { get }

    /// The smallest difference that this many seeds can detect, if it is known before any run; see also `StudyRecord.smallestEffect`.
    func smallestEffect(seeds: Int) -> Double?
}

extension Study {
    /// The claim is the paper's.
    public var isThesis: Bool { false }

    /// A language model.
    public var subject: String? { nil }

    /// `seedling`.
    public var baseModel: String? { nil }

    /// The estimate from its pilot.
    public func smallestEffect(seeds: Int) -> Double? { card.smallestEffect(seeds: seeds) }
}

/// An arm of a study: one of the methods that it compares.
public struct StudyArm: Sendable {
    /// The number of tokens that an arm may sample for its training.
    public enum Budget: Sendable, Hashable {
        /// As many tokens as the other arms with this budget, within 10 %.
        case equal
        /// As many as it needs, for the stated reason: the base model, an upper bound.
        case own(because: String)
    }

    /// A function that measures the trained policy at the end of an arm.
    public typealias Measure = @Sendable (StudyBench, inout Measurements) async throws -> Void

    /// Its name, unique in the study.
    public let name: String
    /// A description in one sentence.
    public let summary: String
    /// Its budget of sampled tokens.
    public let budget: Budget
    /// All that decides its result, resolved, as text: part of the record and of the cells' fingerprints.
    public let settings: [String: String]
    /// Whether its settings fully determine its result, so that another study with the same arm need not run it again.
    var isShared = false
    /// The settings of the trials whose choice it adopts; they are part of the cells' fingerprints, but not of the record.
    var adoptedTrials: [[String: String]]?

    let run: @Sendable (StudyBench) async throws -> Measurements

    /// An arm.
    ///
    /// - Parameter run: Gets a bench whose policy is at the base state, and returns its measurements.
    public init(
        _ name: String, _ summary: String, budget: Budget = .equal, settings: [String: String],
        run: @escaping @Sendable (StudyBench) async throws -> Measurements
    ) {
        self.name = name
        self.summary = summary
        self.budget = budget
        self.settings = settings
        self.run = run
    }

    /// The arm `base`, which only measures.
    static func untrained(settings: [String: String], run: @escaping @Sendable (StudyBench) async throws -> Measurements) -> StudyArm {
        StudyArm("base", "the model before its training", budget: .own(because: "it does not train"), settings: settings, run: run)
    }
}

/// The size at which a study is run.
public enum StudyScale: String, Sendable, Hashable, Codable {
    /// The form whose verdict counts.
    case full
    /// Seconds instead of minutes: shows that every part works, but not how well the method does.
    case quick

    /// The value for this scale.
    public func pick<Value>(_ full: Value, quick: Value) -> Value { self == .full ? full : quick }

    /// The fewest seeds that a verdict, or in the quick form an interval, can rest on.
    public var fewestSeeds: Int { pick(3, quick: 2) }
}

/// An error that prevents a study from being run or judged.
public enum StudyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A criterion or the quantity reads a figure that an arm did not measure.
    case noMeasurement(String, arm: String)
    /// A criterion names an arm that the study does not have.
    case noArm(String)
    /// An arm measured NaN or an infinity.
    case notFinite(String, arm: String, seed: UInt64)
    /// Too few seeds for an interval or a verdict.
    case tooFewSeeds(Int, fewest: Int)
    /// The policy lacks a capability that the study needs.
    case lacks(String, policy: String)
    /// Arms or criteria that leave nothing to compare or to judge.
    case badArms(study: String, reason: String)

    /// One sentence for people.
    public var description: String {
        switch self {
        case .noMeasurement(let name, let arm): "arm '\(arm)' did not measure '\(name)' in every seed; measure it there, or do not read it"
        case .lacks(let what, let policy): "the study needs \(what), which policy '\(policy)' does not offer; choose another --model"
        case .noArm(let name): "the study has no arm '\(name)'"
        case .notFinite(let name, let arm, let seed): "arm '\(arm)' measured NaN or infinity for '\(name)' with seed \(seed)"
        case .tooFewSeeds(let seeds, let fewest): "\(seeds) seeds; allowed: from \(fewest) up"
        case .badArms(let study, let reason): "study '\(study)': \(reason)"
        }
    }
}
