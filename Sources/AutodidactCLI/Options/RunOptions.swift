import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Remote
import Systems
import TaskLibrary
import Tensors
import Texts

/// Help and error texts on conversation formats.
enum ConversationHelp {
    static let text = "How the model is prompted: \(names)"

    private static var names: String { ConversationFormat.names.joined(separator: ", ") }

    /// The allowed names if `name` is not a format; else nil.
    static func refusal(of name: String) -> String? { ConversationFormat.names.contains(name) ? nil : names }

    /// The commands that take a format.
    static let commands: Set = ["run", "plan", "eval", "check", "vote", "serve", "study", "models show"]

    /// A hint at `--conversation` for an error that asks for a format; nil for other errors and commands.
    static func remedy(for error: any Error, words: [String]) -> String? {
        guard commands.contains(where: { words.starts(with: $0.split(separator: " ").map(String.init)) }) else { return nil }
        // Only the analysis of a model takes a format.
        if words.first == "study" && !words.contains(where: { $0.hasPrefix("--task") }) { return nil }
        switch error as? ConversationError {
        case .unusableTemplate, .refusedByTemplate, .noThinkingSwitch, .noTemplate, .noDefaultTemplate, .missingMark, .unfitMark:
            return "Name it with --conversation."
        default: return nil
        }
    }

    /// Refuses an unknown format.
    static func check(_ name: String) throws(ValidationError) {
        if let allowed = refusal(of: name) { throw ValidationError("--conversation is '\(name)'; allowed: \(allowed)") }
    }
}

/// The options that define a run, for `run` and `plan`.
struct RunOptions: ParsableArguments {
    @Argument(help: "The recipe, one of 'autodidact recipes'. (default: \(RunRequest.defaultRecipe))")
    var recipe: String?

    @Option(help: "\(TaskOptions.help) (default: \(RunRequest.defaultTask))")
    var task: String?

    @Option(help: "\(ModelName.help). (default: \(RunRequest.defaultModel))")
    var model: String?

    @OptionGroup var remote: RemoteOptions

    @Option(
        help: ArgumentHelp(
            "The model whose verified answers are learned (recipe teach) or that writes notes; also openai+http://HOST:PORT/v1#MODEL.",
            valueName: "model"))
    var teacher: String?

    @Option(help: ArgumentHelp("The notes from which a recipe that writes notes starts.", valueName: "file"))
    var notes: String?

    @Option(
        name: .customLong("peer"),
        help: ArgumentHelp("A model that learns beside --model, in recipes with several players; repeat it for more.", valueName: "model"))
    var peers: [String] = []

    @Option(help: ArgumentHelp("Documents or code about which the recipe writes problems: a file or a folder.", valueName: "path"))
    var material: String?

    @Option(
        name: .customLong("adapter"),
        help: ArgumentHelp(
            "An adapter of --model whose weight in a mix is learned (psec); repeat it for more.", valueName: "[name=]dir"))
    var adapters: [String] = []

    @OptionGroup var teacherKey: TeacherKeyOptions

    @OptionGroup var own: OwnTaskOptions
    @OptionGroup var job: JobOptions
    @OptionGroup(title: HarnessOptions.title) var played: HarnessOptions
    @OptionGroup(title: TaskFormOptions.title) var form: TaskFormOptions

    @Option(
        help: ArgumentHelp("For --feedback tests: a program that checks attempts, as a verifier that gets no answer.", valueName: "path"))
    var check: String?

    @OptionGroup var programs: ProgramOptions

    private static var preferring: String { RecipeCatalogue.learningFromGivenPreferences.map(\.slug).joined(separator: ", ") }

    @Option(
        help: ArgumentHelp(
            "Preferences to learn from, in TRL's forms: a file of rows with prompt, chosen and rejected, or with prompt, completion and "
                + "label. For recipes \(preferring).",
            valueName: "file"))
    var preferences: String?

    @Option(help: "The number of generations; the same as --set generations=…", transform: WholeNumber.reader(1...CountLimits.generations))
    var generations: Int?

    @Option(help: "The random seed; the same as --set seed=…", transform: WholeNumber.seed)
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

    @Option(help: "\(PrecisionOptions.help). Fastest needs an adapter. The same as --set precision=… (default: exact)")
    var precision: Precision?

    @Option(
        name: .customLong("from"),
        help: ArgumentHelp(
            "Start from the result of this run, with its model, adapter, conversation and instruction: its id, a prefix of it, "
                + "or 'last'.",
            valueName: "run"))
    var parentRun: String?

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting; 'autodidact plan' lists them all.", valueName: "key=value"))
    var assignments: [String] = []

    @Option(help: ArgumentHelp("Read settings from a JSON file, before --set.", valueName: "file"))
    var settings: String?

    /// The request with the settings that `--adapter` stands for, which are read from the adapters' folders.
    func requestWithAdapters() throws -> RunRequest { try request.mixing(adapters.map(NamedAdapter.init(namingPath:))) }

    /// The run that the options ask for.
    var request: RunRequest {
        var request = RunRequest(
            recipe: recipe, model: model, task: job.adding(to: own.request(task)), preferences: preferences, parentRun: parentRun,
            settingsFile: settings,
            isUnconfined: programs.isUnconfined)
        (request.teacher, request.notes, request.task.harness) = (teacher, notes, played.harness)
        (request.peers, request.material) = (peers.isEmpty ? nil : peers, material)
        if let generations { request.settings.append("generations=\(generations)") }
        if let seed { request.settings.append("seed=\(seed)") }
        if !level.isEmpty { request.settings.append("levels=" + level.map(String.init).joined(separator: ",")) }
        if !retain.isEmpty { request.settings.append("retention.tasks=" + retain.joined(separator: ",")) }
        if isUngated { request.settings.append("gate.enabled=false") }
        if let conversation { request.settings.append("conversation=\(conversation)") }
        if let instruction { request.settings.append("instruction=\(instruction)") }
        if let precision { request.settings.append("precision=\(precision.rawValue)") }
        request.settings += form.assignments(check: check) + assignments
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

/// The backend settings and API key of a remote model, for commands that have no other settings.
struct ElsewhereOptions: ParsableArguments {
    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a backend setting of a remote model; 'autodidact plan' lists them.", valueName: "key=value"))
    var assignments: [String] = []

    @OptionGroup var remote: RemoteOptions
}

/// The option to reuse cached endpoint answers.
struct ResumptionOptions: ParsableArguments {
    @Flag(help: "Resume interrupted work with a model at an endpoint, reusing its cached answers.")
    var resume = false
}

/// The option that gives a remote teacher its key, for `run` and `compare`.
struct TeacherKeyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "File with the API key of a remote teacher. (default: \(KeyPlace.teacher.variable) in the environment)", valueName: "file"))
    var teacherKeyFile: String?
}

/// The option to run a model's programs without a sandbox; it is refused if the command runs none.
struct ProgramOptions: ParsableArguments {
    @Flag(
        name: .customLong("unsafe-exec"),
        help: "Run programs that the model writes without a sandbox, with all your permissions. The run records this.")
    var isUnconfined = false

    /// The confinement of the programs.
    var confinement: Confinement { isUnconfined ? .none : .sandbox }
}
