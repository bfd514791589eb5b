package import Autodidact
import LanguageModel
package import Remote
import Systems
import TaskLibrary
import Texts

/// A recipe, a task and settings that fit together: a run before it has a model and a store.
package struct ComposedRun: Sendable {
    package let recipe: any Recipe
    package let task: OpenedTask
    /// The task as it was named, from which the same run can be composed again with other defaults.
    let namedTask: OpenedTask
    let form: TaskForm
    /// The user's preferences, if the recipe learns from them.
    package let preferences: OpenedPreferences?
    /// The run that a new run starts from; nil if it starts from the model itself, or is resumed.
    package let parent: RunManifest?
    /// The tasks that the run must not make its policy forget.
    package let protected: [ProtectedSkill]
    package private(set) var settings: RunSettings
    /// The settings of a remote model.
    package let backend: BackendSettings
    /// The backend of the teacher; nil if the run has none.
    package var teacherPlace: BackendSettings.Place?
    /// The backends of the peers; empty if none is named.
    var peerPlaces: [BackendSettings.Place] = []
    /// The defaults that its caller added, such as protected tasks.
    var callerDefaults: [String] = []
    /// The resolved tree as a manifest records it.
    package private(set) var settingsJSON: String
    /// Every key of the tree.
    package private(set) var lines: [SettingLine]
    /// The defaults that the recipe took for this task, without those that the user overrode; empty for a resumed run.
    package let taskDefaults: [TaskDefault]

    package var card: RecipeCard { type(of: recipe).card }
    /// Whether the recipe changes notes and no weights.
    package var writesNotes: Bool { recipe is any NoteRecipe }
    package var family: any TaskFamily { task.family }
    /// The file that the task is from; nil for a task of the catalogue.
    package var taskFile: TaskFile? { task.file }

    /// A run of a recipe on a task; its tasks run their programs in `programs`.
    ///
    /// - Parameter stored: The manifest of a resumed run.
    /// - Throws: Also `RecipeMismatch`, `UnmetTaskNeed`, `TaskFileError` if a file has too few problems, and `BadInput` if the changes
    ///   ask for other settings than the run was created with.
    package init<R: Recipe>(
        _ recipe: R.Type, task: OpenedTask, preferences: OpenedPreferences? = nil, stored: RunManifest? = nil, parent: RunManifest? = nil,
        changes: SettingsChanges,
        programs: ProgramHost
    ) throws {
        let defaults = SettingsOfRun<R.Settings>()
        var before = try stored.map { try SettingsTree(json: $0.settings, defaults: defaults) } ?? SettingsTree(defaults: defaults)
        if let parent { before = try before.inheriting(from: parent) }
        var (changes, tree) = (changes, try changes.applied(to: before))
        if let parent { try tree.checkAdapter(against: before, of: parent) }
        let isJudging = try tree.resolved().form.judging.enabled
        if stored == nil, task.hasOneRightAnswer || isJudging, try tree.resolved().run.safety.pauses {
            // A model that learns such a task rightly becomes certain and brief, which these alarms would take for collapse.
            changes.defaults += ["safety.entropyShare=0", "safety.distinctShare=0", "safety.lengthFactor=1000"]
            tree = try changes.applied(to: before)
        }
        self.parent = parent
        if let stored, let changed = zip(before.keys, tree.keys).first(where: { $0.value != $1.value }) {
            throw BadInput(
                "run \(stored.runID) was created with \(changed.0.key)=\(changed.0.value); --resume cannot change it to \(changed.1.value)")
        }
        var resolved = try tree.resolved()
        if !isJudging && defaults.form.judging.enabled {
            throw BadInput("recipe '\(R.card.slug)' trains a judge; leave judging.enabled=false out")
        }
        if resolved.form.attempts.count == 1 {
            try RecipeCatalogue.check(R.card, on: task.family.card, among: TaskCatalogue.cards)
        } else if R.card.interaction == .singleTurn {
            throw BadInput(
                "recipe '\(R.card.slug)' learns single responses; leave --attempts out, or choose a recipe such as online-rft or grpo")
        }
        try resolved.validate(for: task.family.card)
        let fitted = stored == nil ? R(settings: resolved.recipe).taskDefaults(on: task.family, levels: resolved.run.levels) : []
        if !fitted.isEmpty {
            changes.defaults += fitted.map { "\($0.key)=\($0.value)" }
            tree = try changes.applied(to: before)
            resolved = try tree.resolved()
            try resolved.validate(for: task.family.card)
        }
        taskDefaults = fitted.filter { fitted in tree.keys.contains { $0.key == fitted.key && $0.value == fitted.value } }
        self.task =
            try task.posed.map { OpenedTask(family: $0, file: task.file) }
            ?? task.with(maximumTokens: resolved.run.maximumTokens).posed(in: resolved.form, programs: programs)
        var named = task
        named.posed = self.task.family
        (namedTask, form) = (named, resolved.form)
        (settings, backend, settingsJSON) = (resolved.run, resolved.backend, tree.json)
        let family = self.task.family
        self.task.pendingJudging?.changeDemand { $0 = nil }
        if resolved.form.judging.preferences.isEmpty { try self.task.checkSplits(for: settings) }
        try settings.audit.validate(for: family)
        protected = try settings.retention.tasks.map { try ProtectedSkill(named: $0, besides: family, programs: programs) }
        (self.recipe, self.preferences) = (R(settings: resolved.recipe), preferences)
        try Self.check(preferences, for: self.recipe)
        if stored == nil {
            try self.recipe.checkNeeds(of: family, levels: settings.levels)
            try self.recipe.checkSettings(on: family, levels: settings.levels)
        }
        try settings.store.check(self.recipe.pool, generations: settings.generations)
        try ProtectedSkill.check(protected, besides: family, levels: settings.levels)
        let help = SettingsOfRun<R.Settings>.help
        lines = tree.keys.map { SettingLine(key: $0.key, value: $0.value, isDefault: $0.isDefault, help: help[$0.key] ?? "") }
    }

    /// Refuses preferences that the recipe would not read with these settings, and a recipe that needs preferences and got none.
    private static func check(_ preferences: OpenedPreferences?, for recipe: any Recipe) throws(BadInput) {
        let card = type(of: recipe).card
        if type(of: recipe).preferences == .given && preferences == nil {
            throw BadInput("recipe '\(card.slug)' learns from preferences of people; name a file with \(OpenedPreferences.option)")
        }
        if let preferences, let form = recipe.givenPreferences { return try preferences.check(form, for: card) }
        guard case .ownOrGiven(let setting)? = type(of: recipe).preferences else { return }
        switch (preferences, recipe.givenPreferences) {
        case (nil, .some):
            throw BadInput("recipe.\(setting)=given needs preferences; name a file with \(OpenedPreferences.option)")
        case (.some, nil):
            throw BadInput(
                "\(OpenedPreferences.option) would have no effect: recipe.\(setting) is sampled; leave one of them out")
        default: break
        }
    }

    /// Refuses a model that lacks a capability of the recipe, and settings that would have no effect on its backend.
    package func check(_ model: ModelName) throws {
        if case .endpoint = model {
            // An endpoint never trains, so no connection is needed to refuse it.
            try RecipeCatalogue.check(card, on: family.card, capabilities: [.logprobs, .snapshots])
        }
        if writesNotes && settings.adapter.isUsed {
            throw SettingsError.noEffect(key: "adapter.rank", because: "\(card.slug) writes notes and trains no weights")
        }
        let responder = task.pendingJudging.flatMap { JudgeRowVerifier.place(in: JudgeRowVerifier.mark + $0.source.settings.responder) }
        try backend.validate(for: Set([model.place, task.judgePlace, teacherPlace, responder].compactMap(\.self) + peerPlaces))
        if backend.mismatch == .truncate, !type(of: recipe).weighsByRatio {
            throw SettingsError.noEffect(
                key: "backend.mismatch",
                because: "\(card.slug) uses no importance ratios that could be truncated; choose show or stop")
        }
        if model.place == .service { try settings.training.refuseAdapterSettings(because: "a service trains all blocks by Adam") }
        if model.place == .service, !peerPlaces.contains(.here), settings.adapter.isUsed {
            throw SettingsError.noEffect(key: "adapter.rank", because: "the adapter at a training service is that of backend.rank")
        }
    }

    /// Refuses a policy that has no room for a prompt of the task, or would not get a conversation whole.
    package func check(_ policy: any Policy) throws {
        // A job's test rows count as wrong if they are too long.
        try task.checkPrompts(for: policy, levels: settings.levels, in: task.rows is JobTask ? [.train, .heldOut] : Split.allCases)
        try checkPreferences(for: policy)
    }

    /// Refuses a policy that would not get the conversation of a preference whole.
    func checkPreferences(for policy: any Policy) throws {
        guard let file = preferences?.content else { return }
        var check = ConversationCheck(policy)
        for (line, preference) in zip(file.lines, file.preferences) {
            guard let fault = try check.fault(of: preference.question.conversation) else { continue }
            throw BadInput("\(file.unit.place(line, in: file.file)): \(fault)")
        }
    }

    /// The recipe's settings that differ from their defaults, or whose keys are among the stated ones.
    package func recipeSettings(stated: Set<String>) -> [String: String] {
        let given = lines.filter { $0.key.hasPrefix(RecipeSizing.prefix) && (!$0.isDefault || stated.contains($0.key)) }
        return Dictionary(given.map { ($0.key, $0.value) }) { $1 }
    }

    /// Whether a model without a chat template needs a line break after each prompt, since those of a recognised job are trimmed.
    var endsLines: Bool { namedTask.prepared != nil }

    /// The same run with the conversation format that `auto` resolves to; the user did not choose it, so it still counts as the default.
    package func resolved(conversation: String) throws -> ComposedRun {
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
