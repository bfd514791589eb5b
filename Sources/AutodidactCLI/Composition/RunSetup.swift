import Autodidact
import Backends
import Foundation
import LanguageModel
import Remote
import RunStore
import Systems
import TaskLibrary
import Tensors
import Texts

/// A run with all its parts in place: composed, its model read, its ledger locked.
struct RunSetup: Sendable {
    let manifest: RunManifest
    let store: RunStore
    let isResumed: Bool
    /// What a new run of a large model will take about; nil for others, whose first generation says it as soon.
    let expected: RunCost.Seconds?
    private let composed: ComposedRun
    private let trained: TrainedPolicy
    private let ledger: StoredLedger
    private let clock: any WorldClock

    /// The run that a command line asks for; its programs run in `programs`, which is ready when this returns.
    init(new command: RunCommand, in world: World, programs: ProgramHost) async throws {
        let (options, console, shelf) = (command.options, command.output.console, try command.models.shelf())
        let vote = try options.vote()
        let asked = try options.composed(programs: programs, task: vote?.draft())
        trained = try await TrainedPolicy(
            options.model ?? RunOptions.defaultModel, of: asked, by: command, on: shelf, host: programs)
        try asked.check(trained.policy)
        try await programs.prepare(for: console, judging: asked.task, backend: asked.backend)
        // Answers that are to be found by vote are not there yet.
        if vote == nil { try await asked.task.trySolutions() }
        store = try command.store.open(in: world)
        let voted = try await vote?.voted(by: trained.policy, in: store, world: world, console: console)
        let answered = try voted.map { try options.composed(programs: programs, task: $0.task, preferences: asked.preferences) } ?? asked
        let (policy, conversation) = (trained.policy, trained.conversation)
        composed = try await options.protectingRefusals(in: answered, taught: trained.taughtTasks, programs: programs) {
            try await policy.refusesHarm(askedAs: conversation, tell: console.note)
        }.resolved(conversation: conversation)
        if let note = composed.protectionNote(besides: answered) { console.note(note) }
        var (source, expected): (ModelSource?, RunCost.Seconds?)
        if case .here(let place) = trained.model {
            source = try place.source()
            let parameters = (trained.policy as? EmbeddedPolicy)?.model.transformer.parameters.count ?? 0
            if parameters > SpeedProbe.largestModel {
                expected = try await RunCost(ofLarge: place, in: composed, cores: command.engine.cores, clock: world.clock)?.seconds
            }
        }
        let (now, settings) = (world.clock.secondsSince1970(), composed.settings)
        let (recipe, task) = (composed.card.slug, composed.family.card.slug)
        try voted?.keep(on: world.disk, console: console)
        // Several tasks in turn are joined by a sign that names no file, and may be many.
        let practised = String(task.replacing("+", with: "-").prefix(Self.longestTask))
        ledger = try store.newLedger(named: "\(Self.text(ofTime: now))-\(practised)-\(recipe)-s\(settings.seed)", keeping: settings.store)
        manifest = RunManifest(
            runID: ledger.runID, recipe: recipe, task: task, taskFile: composed.taskFile, preferences: composed.preferences?.file,
            model: trained.model.name, modelSource: source, seed: settings.seed, settings: composed.settingsJSON,
            versions: Versions.all(for: composed.family, template: trained.template), createdAt: now, isGated: settings.gate.enabled,
            confinement: programs.recorded)
        (isResumed, self.expected, clock) = (false, expected, world.clock)
    }

    /// A run that goes on.
    ///
    /// - Throws: Also `BadInput` where options contradict what the run was created with, or the model's weights have changed.
    init(
        resuming run: RunOverview, in store: RunStore, by command: RunCommand, clock: any WorldClock, programs: ProgramHost
    ) async throws {
        let (options, shelf) = (command.options, try command.models.shelf())
        (manifest, self.store, self.clock, isResumed, expected) = (run.manifest, store, clock, true, nil)
        if run.state == .finished {
            throw FinishedRun(
                manifest, lineage: try store.lineage(of: run.id), store: command.store,
                conversation: shelf.usualConversation(of: manifest.exactModel))
        }
        try manifest.checkGateRules()
        composed = try options.composed(resuming: manifest, shelf: shelf, programs: programs)
        let verifier = composed.family.verifier.version
        if let recorded = manifest.versions["verifier"], recorded != verifier {
            // The verifier of a program of the user's is the program's file, which can be put back.
            let remedy =
                if recorded.hasPrefix("command/") {
                    "put the old program back and resume, or start a new run"
                } else if recorded.hasPrefix("judge/") {
                    "bring the judge back as it was and resume, or start a new run"
                } else {
                    "start a new run"
                }
            throw BadInput("run \(manifest.runID) was judged by verifier \(recorded), this program has \(verifier); \(remedy)")
        }
        // The options' name can only be another of the same model.
        let exact = manifest.modelSource == nil ? options.model ?? manifest.model : manifest.exactModel
        trained = try await TrainedPolicy(exact, of: composed, by: command, on: shelf, host: programs)
        if let recorded = manifest.versions[Versions.template], recorded != trained.template {
            throw BadInput(
                "run \(manifest.runID) asked model '\(trained.model.name)' by a chat template that has changed since; put the old template "
                    + "back and resume, or start a new run")
        }
        try await programs.prepare(for: command.output.console, judging: composed.task, backend: composed.backend)
        ledger = try store.ledger(manifest.runID, keeping: composed.settings.store)
        guard try await trained.policy.snapshot().weights == (try store.baseWeights(of: manifest.runID)) else {
            throw BadInput("model '\(trained.model.name)' does not have the weights that run \(manifest.runID) began with")
        }
    }

    /// As much of a task's name as a run's has room for.
    private static let longestTask = 32

    /// A time such as `20261121-153012`, universal.
    private static func text(ofTime secondsSince1970: Double) -> String {
        let style = Date.ISO8601FormatStyle(dateSeparator: .omitted, dateTimeSeparator: .space, timeSeparator: .omitted, timeZone: .gmt)
        return Date(timeIntervalSince1970: secondsSince1970).formatted(
            style.year().month().day().time(includingFractionalSeconds: false)
        ).replacing(" ", with: "-")
    }

    /// What versions the run was begun with and is not gone on with; its result may then differ in the last bits.
    var changedVersions: [String] {
        let now = Versions.all(for: composed.family, template: trained.template)
        return manifest.versions.filter { $0.value != now[$0.key] }.map { "\($0.key) \($0.value) (now \(now[$0.key] ?? "none"))" }.sorted()
    }

    /// How many generations the run is to have.
    var generations: Int { composed.settings.generations }

    /// What people should know of task and model beforehand; nil where nothing is.
    var taskNote: String? { composed.notes(model: manifest.model, taught: trained.taughtTasks) }
    /// That one answer, given always, would be right as often as the model that came out; nil where that is not so.
    func doubt(of summary: RunSummary) -> String? { composed.task.doubt(of: summary) }

    /// Whether anything of the run has been committed.
    var isCommitted: Bool {
        // A store that cannot be read just now holds nothing that could be promised.
        (try? store.baseline(of: manifest.runID)) != nil
    }

    /// Runs to the end.
    func run(events: @escaping @Sendable (LoopEvent) -> Void) async throws -> RunSummary {
        let loop = ImprovementLoop(
            recipe: composed.recipe, family: composed.family, policy: trained.policy, settings: composed.settings,
            protecting: composed.protected, preferences: composed.preferences?.content.preferences ?? [], ledger: ledger, clock: clock,
            events: events)
        return isResumed ? try await loop.resume() : try await loop.run(manifest)
    }
}

extension RunStore {
    /// The ledger of a run that keeps as much as its settings say.
    fileprivate func ledger(_ runID: String, keeping kept: StoreSettings) throws(StoreError) -> StoredLedger {
        try ledger(runID, retaining: kept.keepWeights, episodes: kept.keepEpisodes)
    }

    /// The ledger of a new run; names after the first that is taken carry a number.
    fileprivate func newLedger(named name: String, keeping kept: StoreSettings) throws -> StoredLedger {
        let taken = Set(try runs().map(\.id))
        var (id, attempt) = (name, 1)
        while true {
            if !taken.contains(id) {
                do { return try ledger(id, keeping: kept) } catch {
                    // Another process has taken the name in the same second.
                    guard case .runInUse = error else { throw error }
                }
            }
            attempt += 1
            id = "\(name)-\(attempt)"
        }
    }
}

/// A recipe, a task and settings that fit together: a run before it has a model and a store.
struct ComposedRun: Sendable {
    let recipe: any Recipe
    let task: OpenedTask
    /// What a user prefers, where the recipe learns from that.
    let preferences: OpenedPreferences?
    /// The tasks that the run must not make its policy forget.
    let protected: [ProtectedSkill]
    private(set) var settings: RunSettings
    /// How a model that is elsewhere is asked and trained.
    let backend: BackendSettings
    /// The resolved tree as a manifest records it.
    private(set) var settingsJSON: String
    /// Every key of the tree.
    private(set) var lines: [SettingLine]

    var card: RecipeCard { type(of: recipe).card }
    var family: any TaskFamily { task.family }
    /// The file that the task is from; nil for a task of the catalogue.
    var taskFile: TaskFile? { task.file }

    /// One resolved setting.
    struct SettingLine: Sendable, Encodable {
        let key: String
        let value: String
        let isDefault: Bool
        let help: String
    }

    /// A run of a recipe on a task; what its tasks need to run programs is `programs`.
    ///
    /// - Parameter stored: The manifest of a run that goes on.
    /// - Throws: Also `RecipeMismatch`, `TaskFileError` where a file has too few problems, and `BadInput` where the changes ask for other
    ///   settings than the run was created with.
    init<R: Recipe>(
        _ recipe: R.Type, task: OpenedTask, preferences: OpenedPreferences? = nil, stored: RunManifest? = nil, changes: SettingsChanges,
        programs: ProgramHost
    ) throws {
        let defaults = SettingsOfRun<R.Settings>()
        let before = try stored.map { try SettingsTree(json: $0.settings, defaults: defaults) } ?? SettingsTree(defaults: defaults)
        let tree = try changes.applied(to: before)
        if let stored, let changed = zip(before.keys, tree.keys).first(where: { $0.value != $1.value }) {
            throw BadInput(
                "run \(stored.runID) was created with \(changed.0.key)=\(changed.0.value); --resume cannot change it to \(changed.1.value)")
        }
        let resolved = try tree.resolved()
        try RecipeCatalogue.check(R.card, on: task.family.card, among: TaskCatalogue.cards)
        try resolved.validate(for: task.family.card)
        self.task = try task.with(maximumTokens: resolved.run.maximumTokens)
        (settings, backend, settingsJSON) = (resolved.run, resolved.backend, tree.json)
        let family = self.task.family
        try self.task.checkSplits(for: settings)
        try settings.audit.validate(for: family)
        protected = try settings.retention.tasks.map { try ProtectedSkill(named: $0, besides: family, programs: programs) }
        (self.recipe, self.preferences) = (R(settings: resolved.recipe), preferences)
        try Self.check(preferences, for: self.recipe)
        try settings.store.check(self.recipe.pool, generations: settings.generations)
        try ProtectedSkill.check(protected, besides: family, levels: settings.levels)
        let help = SettingsOfRun<R.Settings>.help
        lines = tree.keys.map { SettingLine(key: $0.key, value: $0.value, isDefault: $0.isDefault, help: help[$0.key] ?? "") }
    }

    /// Refuses preferences that the recipe as it is set would not read, and a recipe that is set to learn from some and got none.
    private static func check(_ preferences: OpenedPreferences?, for recipe: any Recipe) throws(BadInput) {
        let card = type(of: recipe).card
        if type(of: recipe).preferences == .given && preferences == nil {
            throw BadInput("recipe '\(card.slug)' learns from preferences of people; name a file with \(OpenedPreferences.option)")
        }
        if let preferences, let form = recipe.givenPreferences { return try preferences.check(form, for: card) }
        guard case .ownOrGiven(let setting)? = type(of: recipe).preferences else { return }
        switch (preferences, recipe.givenPreferences) {
        case (nil, .some):
            throw BadInput("recipe.\(setting) is given, and no preferences are; name a file with \(OpenedPreferences.option)")
        case (.some, nil):
            throw BadInput(
                "\(OpenedPreferences.option) would have no effect: recipe.\(setting) is sampled; leave one of them out")
        default: break
        }
    }

    /// Refuses a model that cannot do what the recipe needs, wherever it is, and settings that would have no effect there.
    func check(_ model: ModelName) throws {
        if case .endpoint = model {
            // Whatever it may offer beside, it does not learn; that needs no connection to be known.
            try RecipeCatalogue.check(card, on: family.card, capabilities: [.logprobs])
        }
        try backend.validate(for: Set([model.place, task.judgePlace].compactMap(\.self)))
        if backend.mismatch == .truncate, !type(of: recipe).weighsByRatio {
            throw SettingsError.noEffect(
                key: "backend.mismatch",
                because: "\(card.slug) weighs nothing by importance ratios that could be truncated; take show or stop")
        }
        if model.place == .service, settings.adapter.isUsed {
            throw SettingsError.noEffect(key: "adapter.rank", because: "the adapter at a training service is that of backend.rank")
        }
    }

    /// Refuses a policy that has no room for a prompt of the task.
    func check(_ policy: any Policy) throws { try task.checkPrompts(for: policy, levels: settings.levels) }

    /// The same run with the conversation format that `auto` stands for; nobody chose it, so that it still counts as the default.
    func resolved(conversation: String) throws -> ComposedRun {
        guard settings.conversation == ConversationFormat.automatic,
            case .object(var recorded) = try JSONNode.read(settingsJSON, keepsNumbers: true)
        else { return self }
        let key = "conversation"
        var run = self
        recorded[key] = .string(conversation)
        (run.settings.conversation, run.settingsJSON) = (conversation, JSONNode.object(recorded).text)
        run.lines = lines.map { $0.key == key ? SettingLine(key: key, value: conversation, isDefault: true, help: $0.help) : $0 }
        return run
    }
}

/// The settings of a recipe with their defaults.
func defaultSettings(of recipe: any Recipe.Type) -> [ComposedRun.SettingLine] {
    recipe.settingLines.map { ComposedRun.SettingLine(key: $0.key, value: $0.value, isDefault: true, help: $0.help) }
}

/// A run's settings with those of its recipe under `recipe.` and of remote models under `backend.`: the tree that is shown, changed and
/// stored.
struct SettingsOfRun<Recipe: RecipeSettings>: Codable, Sendable {
    var run = Recipe.run
    var recipe = Recipe()
    var backend = BackendSettings()

    private enum CodingKeys: String, CodingKey {
        case recipe, backend
    }

    init() {}

    init(from decoder: any Decoder) throws {
        run = try RunSettings(from: decoder)
        let container = try decoder.container(keyedBy: CodingKeys.self)
        recipe = try container.decode(Recipe.self, forKey: .recipe)
        backend = try container.decode(BackendSettings.self, forKey: .backend)
    }

    func encode(to encoder: any Encoder) throws {
        try run.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(recipe, forKey: .recipe)
        try container.encode(backend, forKey: .backend)
    }

    /// One line for each key.
    static var help: [String: String] {
        let run = BackendSettings.help.reduce(into: RunSettings.help) { $0["backend." + $1.key] = $1.value }
        return Recipe.help.reduce(into: run) { $0["recipe." + $1.key] = $1.value }
    }

    /// Refuses values outside their range, without effect, or that the task does not have.
    func validate(for task: TaskCard) throws(SettingsError) {
        try run.validate()
        let known = task.levels.map(\.number)
        if let level = run.levels.first(where: { !known.contains($0) }) {
            let list = known.map(String.init).joined(separator: ", ")
            throw .outOfRange(key: "levels", value: "\(level)", allowed: "the levels of \(task.slug): \(list)")
        }
        if let allowed = ConversationHelp.refusal(of: run.conversation) {
            throw .outOfRange(key: "conversation", value: run.conversation, allowed: allowed)
        }
        do {
            try recipe.validate()
        } catch {
            throw error.inGroup("recipe.")
        }
        do { try backend.validate() } catch { throw error.inGroup("backend.") }
    }
}

/// What the command line changes in a run's settings: a file first, then single assignments.
struct SettingsChanges: Sendable {
    /// Assignments that hold unless the file or the others say otherwise.
    var defaults: [String] = []
    var file: String?
    /// Of the form key=value.
    var assignments: [String] = []

    /// The most bytes of a settings file; the longest there can be has some thousands.
    private static let mostBytes = 16 << 20

    /// The tree with the changes.
    ///
    /// - Throws: `SettingsError` for an unknown key, an unfit value, or an assignment that a later one would undo; `BadInput` where
    ///   the file cannot be read.
    func applied<Value>(to tree: SettingsTree<Value>) throws -> SettingsTree<Value> {
        var tree = tree
        for assignment in defaults { try tree.apply(assignment) }
        if let file {
            let content = try InputFile(file, kind: "settings file").read(most: Self.mostBytes)
            try tree.apply(contentsOfJSON: content, fileName: file)
        }
        var assigned: Set<String> = []
        for assignment in assignments {
            let key = String(assignment.prefix { $0 != "=" }).trimmingCharacters(in: .whitespaces)
            do {
                try tree.apply(assignment)
            } catch {
                throw Self.remedied(error) ?? error
            }
            guard assigned.insert(key).inserted else { throw SettingsError.noEffect(key: key, because: "it is given twice") }
        }
        return tree
    }

    /// What to write instead, where a word of another kind came after --set; nil for other errors.
    private static func remedied(_ error: SettingsError) -> BadInput? {
        guard case .malformed(let word) = error else { return nil }
        let isRecipe = RecipeCatalogue.all.contains { $0.card.slug == word }
        return BadInput(
            "\(error); --set takes all words up to the next option"
                + (isRecipe ? ", so write the recipe '\(word)' before it" : ", so write what is no setting before it"))
    }
}

/// The versions that decide a run's results.
enum Versions {
    /// The program's own.
    static let engine = "0.1.0"

    /// The compiler that built the program.
    static var swift: String {
        #if compiler(>=6.4)
            "6.4 or later"
        #elseif compiler(>=6.3)
            "6.3"
        #else
            "6.2"
        #endif
    }

    /// What decides results on any task.
    static var engineOnly: [String: String] {
        ["autodidact": engine, "instructions": MatrixProduct.instructionSet, "swift": swift]
    }

    /// What decides the figures of a study: also the very program, since recipes and measuring change between releases.
    static func ofStudies() throws -> [String: String] {
        guard let program = Bundle.main.executableURL else { return engineOnly }
        let digest = ContentHash.hexadecimal(of: [UInt8](try Data(contentsOf: program)))
        return engineOnly.merging(["program": String(digest.prefix(16))]) { $1 }
    }

    /// The name under which a manifest records the chat template that its model is asked by.
    static let template = "template"

    /// What a manifest records.
    static func all(for family: any TaskFamily, template: String?) -> [String: String] {
        var versions = engineOnly
        (versions[GateRules.name], versions["verifier"], versions[Self.template]) = (GateRules.version, family.verifier.version, template)
        return versions
    }
}
