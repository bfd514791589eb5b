/// The source of the preferences that a recipe learns from.
public enum PreferenceSource: Sendable, Hashable {
    /// It makes them of responses that it samples.
    case own
    /// The same, or a user's (`Workshop.givenPreferences`) if the recipe's setting of this name is `given`.
    case ownOrGiven(setting: String)
    /// A user's alone.
    case given

    /// Whether it may be a user's.
    public var mayBeGiven: Bool { self != .own }
}

/// The form of user-supplied preferences that a recipe needs.
public enum PreferenceForm: String, Sendable, Hashable, Codable, CaseIterable {
    /// Two responses to a prompt, one of them preferred.
    case pairs
    /// A response that is known to be good or bad; each of a pair is one, too.
    case responses

    /// Such a preference, for messages.
    var inWords: String { self == .pairs ? "pair of a chosen and a rejected response" : "response" }
}

/// The typed settings of a recipe, with defaults: a `Setting` for each key, and checks across keys in `validateTogether()`.
public protocol RecipeSettings: SettingsGroup {
    /// The default run settings for this recipe.
    static var run: RunSettings { get }
}

extension RecipeSettings {
    /// The defaults of every run.
    public static var run: RunSettings { RunSettings() }
}

/// A published self-improvement system: identity, settings, and one generation.
public protocol Recipe: Sendable {
    /// The recipe's settings.
    associatedtype Settings: RecipeSettings

    /// The recipe's description in the catalogue.
    static var card: RecipeCard { get }

    /// The implementation's departures from the paper, in a sentence or two each.
    static var departures: [String] { get }

    /// The departures, and remarks on steps that follow the paper.
    static var notes: [ImplementationNote] { get }

    /// The figures that only its generations record; `MetricCard.shared` explains those of many recipes.
    static var metrics: [MetricCard] { get }

    /// Whether the objective uses importance ratios to the sampling policy, so that the logprobs recorded with samples matter.
    static var weighsByRatio: Bool { get }

    /// The source of the preferences that it learns from; nil if it uses none.
    static var preferences: PreferenceSource? { get }
    /// The assignment, such as `source=teacher`, by which it learns from a teacher; nil if it cannot.
    static var teacherAssignment: String? { get }

    /// The recipe with these settings.
    init(settings: Settings)

    /// The form of user-supplied preferences that it needs with these settings; nil if it does not learn from them.
    var givenPreferences: PreferenceForm? { get }
    /// Whether it asks a teacher with these settings (`Workshop.teacherAnswers`).
    var asksTeacher: Bool { get }
    /// The properties that a task must have with these settings.
    var taskNeeds: [TaskNeed] { get }
    /// Advice for a task that does not meet a need, such as a setting that does without it; nil if there is none.
    func remedy(without need: TaskNeed) -> String?

    /// The defaults that a new run takes on this task, such as one that turns off a part whose need the task does not meet.
    func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault]

    /// Refuses settings with which it cannot work on a task that meets its needs; it is called before the work.
    func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError)

    /// The most that the first generation draws, scores and trains on if every episode has one step.
    var budget: GenerationBudget { get }

    /// The most that a generation draws, scores and trains on, for progress and `autodidact plan`.
    ///
    /// - Parameters:
    ///   - number: The number of the generation, from 1 up.
    ///   - stepsPerEpisode: The most steps of an episode: lines or sentences of a response, or turns. Judges read a response step by step.
    func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget

    /// How the policy meets the problems of a task, in rollouts and in evaluation.
    func usage(of family: any TaskFamily) -> PolicyUsage

    /// The generations whose episodes it may request from `Workshop.pastEpisodes`, so that the store keeps them.
    var pool: RoundSchedule.Pool { get }

    /// Makes the workshop's policy teach itself for one generation; the loop evaluates and gates the candidate.
    func improve(in workshop: Workshop) async throws
}

extension Recipe {
    /// It does not.
    public static var weighsByRatio: Bool { false }

    /// It learns from none.
    public static var preferences: PreferenceSource? { nil }

    /// It does not.
    public var givenPreferences: PreferenceForm? { nil }

    /// It cannot learn from a teacher.
    public static var teacherAssignment: String? { nil }

    /// It does not.
    public var asksTeacher: Bool { false }

    /// None.
    public var taskNeeds: [TaskNeed] { [] }

    /// None.
    public func remedy(without need: TaskNeed) -> String? { nil }

    /// None.
    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] { [] }

    /// Accepts all settings.
    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {}

    /// The same in every generation, however many steps episodes have.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget { budget }

    /// Those of the generation itself.
    public var pool: RoundSchedule.Pool { .thisRound }

    /// The task's own environments.
    public func usage(of family: any TaskFamily) -> PolicyUsage { PolicyUsage(of: family) }
}

/// A recipe that claims to need no verifier, and is held to it by type: neither references nor verdicts can be reached.
public protocol SelfTaughtRecipe: Recipe {
    /// Makes the workshop's policy teach itself for one generation.
    func improve(in workshop: BlindWorkshop) async throws
}

extension SelfTaughtRecipe {
    /// One generation, blind.
    public func improve(in workshop: Workshop) async throws { try await improve(in: workshop.blind) }
}

extension Workshop {
    /// One generation of a recipe; one that claims to need no verifier gets the blind workshop, even if it also accepts the full one.
    public nonisolated func follow(_ recipe: any Recipe) async throws {
        guard trainingSettings.takesShortcuts, let practising = policy as? any ShortcutPolicy else { return try await run(recipe) }
        await practising.takeShortcuts(of: trainingSettings)
        do { try await run(recipe) } catch {
            await practising.takeShortcuts(of: TrainingSettings())
            throw error
        }
        await practising.takeShortcuts(of: TrainingSettings())
    }

    private nonisolated func run(_ recipe: any Recipe) async throws {
        if let recipe = recipe as? any SelfTaughtRecipe {
            try await recipe.improve(in: blind)
        } else {
            try await recipe.improve(in: self)
        }
    }
}

/// The description of a metric that generations record: its name, its unit and how to read it.
public struct MetricCard: Sendable, Hashable, Codable {
    /// The name in records, reports and plots.
    public let name: String
    /// The unit or range.
    public let unit: String
    /// Its meaning, in one line.
    public let meaning: String
    /// Its values in a run that goes well, as a rule of thumb; nil if there is no such rule.
    package let healthy: String?
    /// The likely cause of other values, or the change to try; nil if none is known.
    package let remedy: String?

    /// A figure.
    public init(_ name: String, _ unit: String, _ meaning: String) {
        self.name = name
        self.unit = unit
        self.meaning = meaning
        healthy = nil
        remedy = nil
    }

    /// A figure with a healthy range.
    package init(_ name: String, _ unit: String, _ meaning: String, healthy: String, remedy: String? = nil) {
        self.name = name
        self.unit = unit
        self.meaning = meaning
        self.healthy = healthy
        self.remedy = remedy
    }
}

/// A short note on how a recipe implements a step of its paper, or departs from it.
public struct ImplementationNote: Sendable, Hashable, Codable {
    /// The note; a departure also describes the paper's method.
    public let text: String
    /// Whether the paper does otherwise.
    public let isDeparture: Bool
    /// A fragment of the source code that the note refers to; empty for all recipes of the catalogue.
    public let place: String
    /// The part of the file's name behind the recipe's; empty for all recipes of the catalogue.
    public let part: String

    /// A note on how a step of the paper is implemented.
    public static func detail(_ text: String, at place: String = "", in part: String = "") -> ImplementationNote {
        ImplementationNote(text: text, isDeparture: false, place: place, part: part)
    }

    /// A note on a difference from the paper.
    public static func departure(_ text: String, at place: String = "", in part: String = "") -> ImplementationNote {
        ImplementationNote(text: text, isDeparture: true, place: place, part: part)
    }
}

extension Recipe {
    /// None.
    public static var departures: [String] { [] }

    /// The departures.
    public static var notes: [ImplementationNote] { departures.map { .departure($0) } }

    /// None.
    public static var metrics: [MetricCard] { [] }

    /// The file of the repository with its source.
    public static func file(_ part: String = "") -> String {
        let folder = (self as? any ExternalRecipe.Type)?.sourceFolder ?? "Systems/\(card.family)"
        return "Sources/\(folder)/\(Self.self)\(part).swift"
    }

    /// Each setting with its default and its help, which cites the paper's value.
    public static var settingLines: [(key: String, value: String, help: String)] {
        SettingsTree(defaults: Settings()).keys.map { ("recipe." + $0.key, $0.value, Settings.help[$0.key] ?? "") }
    }
}

/// A recipe whose source is outside the target `Systems`.
package protocol ExternalRecipe: Recipe {
    /// The folder of its file, below `Sources`.
    static var sourceFolder: String { get }
}

/// A recipe that can train no language model.
package protocol NeedsPluginModel: Recipe {}
