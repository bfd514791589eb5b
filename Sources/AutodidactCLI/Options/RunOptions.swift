import ArgumentParser
import Autodidact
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
    static let defaultRecipe = "grpo"
    static let defaultTask = "countdown"
    static let defaultModel = "seedling"

    @Argument(help: "The recipe, one of 'autodidact recipes'. (default: \(defaultRecipe))")
    var recipe: String?

    @Option(help: "\(TaskOptions.help) (default: \(defaultTask))")
    var task: String?

    @Option(help: "\(ModelName.help). (default: \(defaultModel))")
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

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting; 'autodidact plan' lists them all.", valueName: "key=value"))
    var assignments: [String] = []

    @Option(help: ArgumentHelp("Read settings from a JSON file, before --set.", valueName: "file"))
    var settings: String?

    /// What the options change in the settings.
    var changes: SettingsChanges {
        var changes = SettingsChanges(file: settings)
        if let generations { changes.assignments.append("generations=\(generations)") }
        if let seed { changes.assignments.append("seed=\(seed)") }
        if !level.isEmpty { changes.assignments.append("levels=" + level.map(String.init).joined(separator: ",")) }
        if !retain.isEmpty { changes.assignments.append("retention.tasks=" + retain.joined(separator: ",")) }
        if isUngated { changes.assignments.append("gate.enabled=false") }
        if let tokens = own.maximumTokens { changes.assignments.append("maximumTokens=\(tokens)") }
        if let conversation { changes.assignments.append("conversation=\(conversation)") }
        changes.assignments += assignments
        return changes
    }

    /// The vote that is to find the answers of the task's file before the run; nil where they are to be there.
    func vote() throws -> TaskVote? {
        guard let rule = try own.votingRule else { return nil }
        let name = task ?? Self.defaultTask
        guard TaskName.isFile(name) else {
            if let refusal = TaskName.refusal(of: name) { throw refusal }
            throw BadInput("--verifier \(own.verifier ?? "") would have no effect: it is for tasks from files, and '\(name)' is none")
        }
        if own.rows.answer != nil { throw BadInput("--answer-field would have no effect: the vote is to find the answers") }
        if own.setupField != nil { throw BadInput("--setup-field would have no effect: it is for verifier sql") }
        let vote = try TaskVote(name, rule: rule, fields: own.fields, maximumTokens: own.maximumTokens)
        try vote.checkIsUnanswered()
        return vote
    }

    /// What a run would have recorded of a model's name.
    private func recorded(_ model: String, of manifest: RunManifest, on shelf: ModelShelf) throws(BadInput) -> String {
        if model == manifest.exactModel { return manifest.model }
        // One of the hub is recorded as it is named, and need not be here.
        return shelf.hubName(model) == nil ? try ModelName(model, on: shelf).recorded(as: manifest.model) : model
    }

    /// A new run, whose programs run in `host`.
    ///
    /// - Parameters:
    ///   - opened, read: Task and preferences, where they are not to be opened by their names.
    ///   - defaults: Assignments that hold unless the user chose otherwise.
    func composed(
        programs host: ProgramHost, task opened: OpenedTask? = nil, preferences read: OpenedPreferences? = nil, defaults: [String] = []
    ) throws -> ComposedRun {
        if let recipe, TaskCatalogue.cards.contains(where: { $0.slug == recipe }) {
            throw BadInput("'\(recipe)' is a task, and a recipe is expected here; did you mean '--task \(recipe)'?")
        }
        if let recipe, TaskName.isFile(recipe) {
            throw BadInput("'\(recipe)' is a file, and a recipe is expected here; did you mean '--task \(recipe)'?")
        }
        // A recipe that is not there is told before a file is read.
        let type = try RecipeCatalogue.recipe(named: recipe ?? Self.defaultRecipe)
        let given = try read ?? preferences.map { try OpenedPreferences($0, for: type) }
        let opened = try opened ?? OpenedTask(task ?? Self.defaultTask, options: own, programs: host)
        var changes = changes
        changes.defaults = defaults
        // Whoever names a file of preferences wants them learned from.
        if given != nil, case .ownOrGiven(let setting)? = type.preferences { changes.defaults.append("recipe.\(setting)=given") }
        return try ComposedRun(type, task: opened, preferences: given, changes: changes, programs: host)
    }

    /// The run that goes on; an option may repeat what it was created with, but not change it.
    ///
    /// A training service may have moved: the same base model is the same at another address.
    func composed(resuming manifest: RunManifest, shelf: ModelShelf, programs host: ProgramHost) throws -> ComposedRun {
        // Of a run that let its model vote, the file of answers is recorded; the same words name it again.
        let vote = try own.votingRule
        let verifier = try own.verifier.map { word in
            if let vote { manifest.votedBy == nil ? word : vote.rawValue } else { try VerifierName(word: word).recorded(on: shelf) }
        }
        let given = [
            ("recipe", recipe, manifest.recipe), ("task", manifest.taskFile == nil ? task : nil, manifest.task),
            ("verifier", verifier, manifest.taskFile?.verifier ?? "that of the task"),
            ("prompt field", own.rows.prompt, manifest.taskFile?.promptField ?? RowFields.defaultPrompt),
            ("answer field", own.rows.answer, manifest.taskFile?.answerField ?? RowFields.defaultAnswer),
            ("choices field", own.rows.choices, manifest.taskFile?.choicesField ?? RowFields.defaultChoices),
            ("level field", own.rows.level, manifest.taskFile?.levelField ?? RowFields.defaultLevel),
            ("setup field", own.setupField, manifest.taskFile?.setupField ?? RowFields.defaultSetup),
            ("model", try model.map { try recorded($0, of: manifest, on: shelf) }, manifest.model),
        ]
        for case (let what, let value?, let recorded) in given where value != recorded {
            throw BadInput("run \(manifest.runID) was created with \(what) '\(recorded)'; --resume cannot change it to '\(value)'")
        }
        // The voted file lies in the store under the name of the file of prompts, which may be gone.
        if vote != nil, let task, let file = manifest.taskFile {
            let recorded = URL(fileURLWithPath: file.path).lastPathComponent
            if URL(fileURLWithPath: task).lastPathComponent != recorded {
                throw BadInput("run \(manifest.runID) was created with task '\(recorded)'; --resume cannot change it to '\(task)'")
            }
        }
        try own.checkRubric(of: manifest)
        let opened = try OpenedTask(of: manifest, movedTo: vote == nil ? task : nil, programs: host)
        let type = try RecipeCatalogue.recipe(named: manifest.recipe)
        let read = try OpenedPreferences(of: manifest, movedTo: preferences)
        return try ComposedRun(type, task: opened, preferences: read, stored: manifest, changes: changes, programs: host)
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

    /// Refuses a level that the task does not have.
    func check(for card: TaskCard) throws(BadInput) {
        let known = card.levels.map(\.number)
        guard let unknown = numbers.first(where: { !known.contains($0) }) else { return }
        let list = known.map(String.init).joined(separator: ", ")
        throw BadInput("--level is \(unknown); allowed: the levels of \(card.slug): \(list)")
    }
}

/// How a model that computes elsewhere is asked, for commands that have no other settings.
struct ElsewhereOptions: ParsableArguments {
    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change how a model elsewhere is asked: a backend setting of 'autodidact plan'.", valueName: "key=value"))
    var assignments: [String] = []

    @OptionGroup var remote: RemoteOptions

    /// The settings for these models.
    ///
    /// - Parameter judge: Where the model computes that judges, if one does.
    /// - Throws: `SettingsError`, also for what would have no effect on these models.
    func settings(for models: [ModelName], judge: BackendSettings.Place? = nil) throws -> BackendSettings {
        if let own = assignments.first(where: { $0.hasPrefix("evaluation.") }) {
            throw BadInput("'\(own.shown)' is a setting of runs; here options such as --problems say it, and --set takes backend settings")
        }
        return try RemoteSettings.resolved(assignments, for: models, judge: judge)
    }
}

/// Whether work that asks an endpoint much goes on from what it was answered before.
struct ResumptionOptions: ParsableArguments {
    @Flag(help: "Go on where this work ended early with a model at an endpoint: what was answered is not asked for again.")
    var resume = false

    /// Where the answers to some work are kept until it has ended; nil where no model is at an endpoint.
    ///
    /// - Parameter work: What is done, and on which problems: other work is never gone on with.
    /// - Throws: `BadInput` where there is nothing to go on with, or as `AnswerFile` does.
    func answerFile(of work: String, by models: [ModelName], console: Console) throws -> AnswerFile? {
        let elsewhere = models.filter { $0.place == .endpoint }.map(\.name)
        if elsewhere.isEmpty && resume { throw BadInput("--resume would have no effect: no model here is at an endpoint") }
        // A model that is compared with itself is to answer twice.
        guard !elsewhere.isEmpty, Set(elsewhere).count == elsewhere.count else { return nil }
        let file = try AnswerFile(of: elsewhere, on: work, isResumed: resume)
        if file.forsaken > 0 {
            console.note(
                "note: \(counted(file.forsaken, "answer")) of the endpoint, kept when this work ended early, would be asked for again; "
                    + "the same command with --resume takes them")
        }
        return file
    }
}

/// Where programs run that a model writes; refused where a command runs none.
struct ProgramOptions: ParsableArguments {
    @Flag(
        name: .customLong("unsafe-exec"),
        help: "Run programs that the model writes without a sandbox: they may do what you may. A run is marked by it.")
    var isUnconfined = false

    /// What is to surround the programs, where there are any.
    var confinement: Confinement { isUnconfined ? .none : .sandbox }

    /// That of a run which goes on: what it was created with.
    ///
    /// - Throws: `BadInput` where the option asks for another.
    func confinement(of manifest: RunManifest) throws(BadInput) -> Confinement {
        if isUnconfined && manifest.confinement == .sandbox {
            throw BadInput("run \(manifest.runID) was created with a sandbox; --resume cannot change it with --unsafe-exec")
        }
        return manifest.confinement ?? confinement
    }
}
