package import Autodidact
import Foundation
import LanguageModel
import Remote
package import RunStore
import Systems
import TaskLibrary
import Texts

extension RunRequest {
    /// The changes to the default settings.
    package var changes: SettingsChanges {
        SettingsChanges(file: settingsFile, assignments: (task.maximumTokens.map { ["maximumTokens=\($0)"] } ?? []) + settings)
    }

    /// The vote that labels the task's file before the run; nil if the verifier is not `vote:RULE`.
    package func vote() throws -> TaskVote? {
        guard let rule = try task.votingRule else { return nil }
        let name = task.name ?? Self.defaultTask
        guard TaskName.isFile(name) else {
            if let refusal = TaskName.refusal(of: name) { throw refusal }
            throw BadInput("--verifier \(task.verifier ?? "") would have no effect: it is for tasks from files, and '\(name)' is none")
        }
        if let harness = task.harness {
            throw BadInput("--verifier \(task.verifier ?? "") cannot be combined with \(harness.option); give the rows answers")
        }
        if task.fields.answer != nil { throw BadInput("--answer-field would have no effect: the vote is to find the answers") }
        if task.fields.setup != nil { throw BadInput("--setup-field would have no effect: it is for verifier sql") }
        if let option = task.jobOption { throw BadInput("\(option) needs rows with answers; find them with 'autodidact vote' first") }
        let vote = try TaskVote(name, rule: rule, fields: task.fields, maximumTokens: task.maximumTokens)
        try vote.checkIsUnanswered()
        return vote
    }

    /// The request in which a run that is named as the model is the parent.
    func startingFromNamedRun(in environment: RunEnvironment) throws -> RunRequest {
        guard parentRun == nil, let run = try model.flatMap({ try environment.result(named: $0) })?.run else { return self }
        var request = self
        request.parentRun = run.id
        request.model = nil
        return request
    }

    /// The request that prompts an exported model as its card says.
    func followingCard(in environment: RunEnvironment) throws -> RunRequest {
        guard parentRun == nil, let model else { return self }
        var request = self
        request.modelDefaults = try environment.promptSettings(ofExport: model).map { "\($0.key)=\($0.value)" }.sorted()
        return request
    }

    /// Reports that the base is the language model of an improvement that a predictor won, if it is.
    func noteWinner(in environment: RunEnvironment) throws {
        if let name = parentRun ?? model { try environment.noteWinner(of: name, prefersRuns: parentRun != nil) }
    }

    /// The reading of the task for the run's base, which is its parent or its model, and for the models that it learns from.
    func reading(after parent: ParentRun?, in environment: RunEnvironment) throws -> TaskReading {
        let base = try parent?.result ?? model.flatMap { try environment.result(named: $0) }
        let others = try ((peers ?? []) + [teacher].compactMap(\.self)).map { try environment.result(named: $0) }
        var reading = try TaskReading(for: [base] + others)
        reading.hasProgramReward = try StatedReward.hasProgram(among: settings)
        return reading
    }

    /// Opens the task; an unknown recipe is reported before any file is read.
    func openedTask(for reading: TaskReading, in host: ProgramHost) async throws -> OpenedTask {
        let type = try recipeType(in: host)
        _ = try host.pluginModel?.defaults(type, task.harness != nil)
        return try await host.task(try judgingOptions(of: type).request.task, for: reading)
    }

    private func recipeType(in host: ProgramHost) throws -> any Recipe.Type {
        if let recipe, TaskCatalogue.cards.contains(where: { $0.slug == recipe }) {
            throw BadInput("'\(recipe)' is a task, and a recipe is expected here; did you mean '--task \(recipe)'?")
        }
        if let recipe, TaskName.isFile(recipe), !RecipeCatalogue.known.contains(where: { $0.card.slug == recipe }) {
            throw BadInput("'\(recipe)' is a file, and a recipe is expected here; did you mean '--task \(recipe)'?")
        }
        let type = try RecipeCatalogue.recipe(named: recipe ?? Self.defaultRecipe)
        try checkPeersAndMaterial(for: type)
        if host.pluginModel == nil, type is any NeedsPluginModel.Type {
            throw BadInput("recipe '\(type.card.slug)' trains a model of numbers; see 'autodidact recipes show \(type.card.slug)'")
        }
        return type
    }

    /// A new run, whose programs run in `host`.
    ///
    /// - Parameters:
    ///   - opened, read: The task and the preferences, if they are open already.
    ///   - parent: The run that model settings are inherited from.
    ///   - defaults: Assignments that hold unless the user chose otherwise.
    package func composed(
        programs host: ProgramHost, task opened: OpenedTask? = nil, preferences read: OpenedPreferences? = nil, parent: RunManifest? = nil,
        defaults callerDefaults: [String] = []
    ) throws -> ComposedRun {
        let type = try recipeType(in: host)
        let (request, judging) = try judgingOptions(of: type)
        let given = try read ?? request.preferences.map { try OpenedPreferences($0, for: type) }
        let defaults = try callerDefaults + (host.pluginModel?.defaults(type, task.harness != nil) ?? [])
        let opened = try opened ?? OpenedTask(request.task, programs: host)
        var changes = request.changes
        // A judge answers no requests, so it has no refusals to protect.
        changes.defaults = judging.map { $0 + defaults.filter { !$0.hasPrefix("retention.") } } ?? defaults
        changes.defaults += modelDefaults ?? []
        if let instruction = opened.prepared?.instruction, !instruction.isEmpty, parent == nil {
            changes.defaults.append("instruction=" + instruction)
        }
        // A training service has an adapter of its own, and a parent run decides which weights learn.
        if let adapted = type as? any TrainsAdapter.Type, parent == nil, !ModelName.isRemote(model ?? "") {
            changes.defaults.append("adapter.rank=\(adapted.adapterRank)")
        } else if host.environment.workerDevice != nil, parent == nil, !(type is any NoteRecipe.Type) {
            changes.defaults.append("adapter.rank=\(TrainingDefaults.rank)")
        }
        // A caller who names a file of preferences wants to learn from it.
        if given != nil, case .ownOrGiven(let setting)? = type.preferences { changes.defaults.append("recipe.\(setting)=given") }
        if teacher != nil {
            guard let assignment = type.teacherAssignment else {
                let taught = RecipeCatalogue.all.filter { $0.teacherAssignment != nil }.map { $0.card.slug }.joined(separator: ", ")
                throw BadInput("--teacher would have no effect: recipe '\(type.card.slug)' asks no teacher; recipes that do: \(taught)")
            }
            changes.defaults.append("recipe." + assignment)
        }
        var run = try ComposedRun(type, task: opened, preferences: given, parent: parent, changes: changes, programs: host)
        run.callerDefaults = callerDefaults
        if notes != nil && (!run.writesNotes || parent != nil) {
            throw BadInput(
                "--notes would have no effect: " + (parent == nil ? "recipe '\(type.card.slug)' trains weights" : "--from names the start"))
        }
        if let parent, parent.hasNotes != run.writesNotes {
            throw BadInput(
                parent.hasNotes
                    ? "run \(parent.runID) wrote notes, and recipe '\(type.card.slug)' trains weights; "
                        + "for both, use improve with --by notes,weights"
                    : "run \(parent.runID) trained weights, and recipe '\(type.card.slug)' writes notes; "
                        + "export them, and name them with --model"
            )
        }
        if material != nil, let remedy = (run.recipe as? any ReadsMaterial)?.remedyForUnreadMaterial {
            throw BadInput("--material would have no effect with these settings; \(remedy), or leave it out")
        }
        if run.recipe.asksTeacher && teacher == nil {
            throw BadInput("recipe '\(type.card.slug)' asks a teacher with these settings; name one with --teacher MODEL")
        }
        if !run.recipe.asksTeacher && teacher != nil {
            throw BadInput("--teacher would have no effect: recipe '\(type.card.slug)' asks no teacher with these settings")
        }
        return run
    }

    /// A run composed again with the request's present settings, on the same task or a changed one.
    func recomposed(_ run: ComposedRun, on task: OpenedTask, programs host: ProgramHost) throws -> ComposedRun {
        var again = try composed(programs: host, task: task, preferences: run.preferences, parent: run.parent, defaults: run.callerDefaults)
        again.teacherPlace = run.teacherPlace
        again.peerPlaces = run.peerPlaces
        return again
    }

    /// A new run that is checked against its policy; a recognised job first loses the rows that exceed the context, as in `improve`.
    func fitting(_ run: ComposedRun, to policy: any Policy, programs host: ProgramHost) throws -> ComposedRun {
        var fitted = run
        if var rows = try run.namedTask.withoutOverlongRows(for: policy, notify: host.environment.notify) {
            rows.posed = nil
            fitted = try recomposed(run, on: rows, programs: host)
        } else if run.namedTask.prepared != nil {
            // The search for overlong rows has checked every prompt.
            try run.task.checkLimit(for: policy)
            try run.checkPreferences(for: policy)
            return run
        }
        try fitted.check(policy)
        return fitted
    }

    /// The resumed run; an option may repeat a recorded value, but not change it.
    ///
    /// A training service may have moved: the same base model is the same at another address.
    package func composed(resuming manifest: RunManifest, in store: RunStore, programs host: ProgramHost, task given: OpenedTask? = nil)
        throws -> ComposedRun
    {
        let shelf = try host.environment.shelf()
        if let option = task.jobOption { throw BadInput("--resume continues with the rows of run \(manifest.runID); leave \(option) out") }
        // A run that let its model vote records the labelled file; the original arguments still match it.
        let vote = try task.votingRule
        let verifier = try task.verifier.map { word in
            if let vote {
                manifest.votedBy == nil ? word : vote.rawValue
            } else {
                try VerifierName(word: word).recorded(in: host.environment)
            }
        }
        let named = [
            ("recipe", recipe, manifest.recipe), ("task", manifest.taskFile == nil ? task.name : nil, manifest.task),
            ("verifier", verifier, manifest.taskFile?.verifier ?? "that of the task"),
            ("prompt field", task.fields.prompt, manifest.taskFile?.promptField ?? RowFields.defaultPrompt),
            ("answer field", task.fields.answer, manifest.taskFile?.answerField ?? RowFields.defaultAnswer),
            ("choices field", task.fields.choices, manifest.taskFile?.choicesField ?? RowFields.defaultChoices),
            ("level field", task.fields.level, manifest.taskFile?.levelField ?? RowFields.defaultLevel),
            ("setup field", task.fields.setup, manifest.taskFile?.setupField ?? RowFields.defaultSetup),
            ("model", try model.map { try manifest.recordedName(of: $0, on: shelf) }, manifest.model),
            ("teacher", try teacher.map { try host.environment.resolveFetched($0).exactName }, manifest.teacher ?? "none"),
        ]
        for case (let what, let value?, let recorded) in named where value != recorded {
            throw BadInput("run \(manifest.runID) was created with \(what) '\(recorded)'; --resume cannot change it to '\(value)'")
        }
        for (name, value) in task.harness?.options ?? []
        where manifest.taskFile?.harness?.options.contains(where: { $0 == (name, value) }) != true {
            throw BadInput(
                "run \(manifest.runID) was not created with \(name) \(value.shellWord); --resume cannot change that: leave it out")
        }
        if seconds != nil { throw BadInput("--resume continues with the settings of run \(manifest.runID); leave --time out") }
        if notes != nil { throw BadInput("--resume continues with the notes of run \(manifest.runID); leave --notes out") }
        if let parentRun, manifest.parentRun?.hasPrefix(parentRun) != true {
            let base = manifest.parentRun.map { "from run \($0)" } ?? "without a parent run"
            throw BadInput("run \(manifest.runID) was created \(base); --resume cannot change it to '\(parentRun)': leave --from out")
        }
        // The labelled file is in the store under the name of the file of prompts, which may be gone.
        if vote != nil, let task = task.name, let file = manifest.taskFile {
            let recorded = URL(fileURLWithPath: file.path).lastPathComponent
            if URL(fileURLWithPath: task).lastPathComponent != recorded {
                throw BadInput("run \(manifest.runID) was created with task '\(recorded)'; --resume cannot change it to '\(task)'")
            }
        }
        let type = try RecipeCatalogue.recipe(named: manifest.recipe)
        let request = try judgingOptions(of: type, recorded: manifest.settings).request
        try request.task.checkRubric(of: manifest, judgeKeyFile: host.environment.judgeKeyFile)
        if let given, given.file?.contentHash != manifest.taskFile?.contentHash {
            throw BadInput("the task file has changed since run \(manifest.runID) was created; restore it, or start a new run")
        }
        let opened = try given ?? OpenedTask(of: manifest, in: store, movedTo: vote == nil ? task.name : nil, programs: host)
        if let path = task.name, !path.hasSuffix(".job"), store.jobFile(of: manifest) != nil, let job = opened.rows as? JobTask {
            try SourceDigest(of: manifest.runID, in: store).check(try JobFiles(of: task), recordedName: job.job.header.name)
            host.environment.notify("note: the run continues with its own copy of the rows of \(path)")
        }
        let read = try OpenedPreferences(of: manifest, movedTo: request.preferences)
        return try ComposedRun(type, task: opened, preferences: read, stored: manifest, changes: request.changes, programs: host)
    }
}

extension RunEnvironment {
    /// The format and the instruction of an export whose chat template cannot write them, as settings; empty for other models.
    package func promptSettings(ofExport name: String) throws -> [String: String] {
        guard let export = try result(named: name), export.run == nil, let card = try export.card(), let format = card.conversation
        else { return [:] }
        return card.instruction.isEmpty ? ["conversation": format] : ["conversation": format, "instruction": card.instruction]
    }
}

extension RunManifest {
    /// The name that this run would have recorded for a model.
    func recordedName(of name: String, on shelf: ModelShelf) throws(BadInput) -> String {
        if name == exactModel { return model }
        // A hub model is recorded as it is named, and need not be in the cache.
        return shelf.hubName(name) == nil ? try ModelName(name, on: shelf).recorded(as: model) : name
    }

}
