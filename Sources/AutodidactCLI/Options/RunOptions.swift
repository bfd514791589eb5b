import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Remote
import Systems
import TaskLibrary
import Texts

/// What is said of conversation formats where one can be chosen.
enum ConversationHelp {
    static let text = "How the model is prompted: \(names)"

    private static var names: String { ConversationFormat.names.joined(separator: ", ") }

    /// What is allowed, for what is no name of a format; nil for one that is.
    static func refusal(of name: String) -> String? { ConversationFormat.names.contains(name) ? nil : names }

    /// The commands that take a format.
    static let commands: Set = ["run", "plan", "eval", "check", "vote", "serve", "models show"]

    /// How a format is named on the command line, to be said after an error that asks for one; nil for other errors and commands.
    static func remedy(for error: any Error, words: [String]) -> String? {
        guard commands.contains(where: { words.starts(with: $0.split(separator: " ").map(String.init)) }) else { return nil }
        switch error as? ConversationError {
        case .unusableTemplate, .refusedByTemplate, .noThinkingSwitch, .noTemplate, .noDefaultTemplate, .missingMark, .unfitMark:
            return "Name it with --conversation."
        default: return nil
        }
    }

    /// Refuses what is no name of a format.
    static func check(_ name: String) throws(ValidationError) {
        if let allowed = refusal(of: name) { throw ValidationError("--conversation is '\(name)'; allowed: \(allowed)") }
    }
}

/// What a run is made of: the same for `run` and `plan`.
struct RunOptions: ParsableArguments {
    @Argument(help: "The recipe, one of 'autodidact recipes'. (default: \(RunRequest.defaultRecipe))")
    var recipe: String?

    @Option(help: "\(TaskOptions.help) (default: \(RunRequest.defaultTask))")
    var task: String?

    @Option(help: "\(ModelName.help). (default: \(RunRequest.defaultModel))")
    var model: String?

    @OptionGroup var remote: RemoteOptions

    @OptionGroup var own: OwnTaskOptions

    @OptionGroup var programs: ProgramOptions

    private static var preferring: String { RecipeCatalogue.learningFromGivenPreferences.map(\.slug).joined(separator: ", ") }

    @Option(
        help: ArgumentHelp(
            "Preferences to learn from, in TRL's forms: a file of rows with prompt, chosen and rejected, or with prompt, completion and "
                + "label. For recipes \(preferring).",
            valueName: "file"))
    var preferences: String?

    @Option(help: "Turns of the loop; the same as --set generations=…", transform: WholeNumber.reader(1...CountLimits.generations))
    var generations: Int?

    @Option(help: "Root of all random draws; the same as --set seed=…", transform: WholeNumber.seed)
    var seed: UInt64?

    @Option(
        name: .customLong("level"), parsing: .upToNextOption,
        help: ArgumentHelp("Levels of the task to mix evenly, such as 1,2; the same as --set levels=…", valueName: "level"),
        transform: WholeNumber.levels)
    var levelLists: [[Int]] = []

    /// The levels that were named; empty for the task's own.
    var level: [Int] { Array(levelLists.joined()) }

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Tasks that must not be forgotten, such as arithmetic or countdown:1; the same as --set retention.tasks=… "
                + "(default: refusals, if the model has them)",
            valueName: "task[:level]"))
    var retain: [String] = []

    @Flag(
        name: .customLong("no-gate"),
        help: "Keep every candidate, for research: the run is marked as ungated; the same as --set gate.enabled=false")
    var isUngated = false

    @Option(help: ArgumentHelp("\(ConversationHelp.text); the same as --set conversation=…", valueName: "format"))
    var conversation: String?

    @Option(help: ArgumentHelp("The system message of every conversation; the same as --set instruction=…", valueName: "text"))
    var instruction: String?

    @Option(
        name: .customLong("from"),
        help: ArgumentHelp(
            "Start from the incumbent of this run, with its model, adapter, conversation and instruction: its id, the beginning of it, "
                + "or 'last'.",
            valueName: "run"))
    var parentRun: String?

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting; 'autodidact plan' lists them all.", valueName: "key=value"))
    var assignments: [String] = []

    @Option(help: ArgumentHelp("Read settings from a JSON file, before --set.", valueName: "file"))
    var settings: String?

    /// The run that the options ask for.
    var request: RunRequest {
        var request = RunRequest(
            recipe: recipe, model: model, task: own.request(task), preferences: preferences, parentRun: parentRun, settingsFile: settings,
            isUnconfined: programs.isUnconfined)
        if let generations { request.settings.append("generations=\(generations)") }
        if let seed { request.settings.append("seed=\(seed)") }
        if !level.isEmpty { request.settings.append("levels=" + level.map(String.init).joined(separator: ",")) }
        if !retain.isEmpty { request.settings.append("retention.tasks=" + retain.joined(separator: ",")) }
        if isUngated { request.settings.append("gate.enabled=false") }
        if let conversation { request.settings.append("conversation=\(conversation)") }
        if let instruction { request.settings.append("instruction=\(instruction)") }
        request.settings += assignments
        return request
    }
}

/// Levels of a task, for commands that take them without a run's settings.
struct LevelOptions: ParsableArguments {
    @Option(
        name: .customLong("level"), parsing: .upToNextOption,
        help: ArgumentHelp("Levels of the task to mix evenly, such as 1,2. (default: the task's own)", valueName: "level"),
        transform: WholeNumber.levels)
    var lists: [[Int]] = []

    /// The levels that were named; empty for the task's own.
    var numbers: [Int] { Array(lists.joined()) }
}

/// How a model that computes elsewhere is asked, for commands that have no other settings.
struct ElsewhereOptions: ParsableArguments {
    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change how a model elsewhere is asked: a backend setting of 'autodidact plan'.", valueName: "key=value"))
    var assignments: [String] = []

    @OptionGroup var remote: RemoteOptions
}

/// Whether work that asks an endpoint much goes on from what it was answered before.
struct ResumptionOptions: ParsableArguments {
    @Flag(help: "Go on where this work ended early with a model at an endpoint: what was answered is not asked for again.")
    var resume = false
}

/// Where programs run that a model writes; refused where a command runs none.
struct ProgramOptions: ParsableArguments {
    @Flag(
        name: .customLong("unsafe-exec"),
        help: "Run programs that the model writes without a sandbox: they may do what you may. A run is marked by it.")
    var isUnconfined = false

    /// What is to surround the programs, where there are any.
    var confinement: Confinement { isUnconfined ? .none : .sandbox }
}
