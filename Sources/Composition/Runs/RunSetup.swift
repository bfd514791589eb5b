package import Autodidact
import Backends
import Foundation
import LanguageModel
import Remote
import Reports
package import RunStore
import Systems
import TaskLibrary
import Tensors
import Texts

/// A run with all its parts in place: composed, its model read, its ledger locked.
package struct RunSetup: Sendable {
    package let manifest: RunManifest
    package let store: RunStore
    package let isResumed: Bool
    /// The estimated time of a new run on a large model; nil for other runs, whose first generation shows it as soon.
    package let expected: RunCost.Seconds?
    package let composed: ComposedRun
    package let trained: TrainedPolicy
    private let teacher: (any Policy)?
    private let peers: RunPeers
    private let material: RunMaterial?
    private let asking: RunAsking
    private let ledger: StoredLedger
    private let clock: any WorldClock
    /// Fits the number of generations to a time limit; nil if the run has none, or states that number.
    private let pace: GenerationPace?
    /// The answers of endpoints, if this run opened their file and removes it at its end.
    private let paidAnswers: AnswerFile?

    /// A new run; its programs run in `programs`, which is ready when this returns.
    ///
    /// - Parameters:
    ///   - opened: A policy that is open already, in place of the request's model. Without a parent run, its present state is the base.
    ///   - openedTask: A task that is open already, in place of the request's task.
    ///   - preferences: Preferences that are read already, in place of the request's file.
    ///   - openedTeacher: A teacher that is open already, in place of the request's.
    ///   - openStore: Called once; without a parent run as late as possible, so that a refused request creates no store.
    package init(
        _ given: RunRequest, environment: RunEnvironment, programs: ProgramHost, policy opened: TrainedPolicy? = nil,
        task openedTask: OpenedTask? = nil, preferences: OpenedPreferences? = nil, teacher openedTeacher: (any Policy)? = nil,
        store openStore: () throws -> RunStore
    ) async throws {
        let (world, notify) = (environment.world, environment.notify)
        let shelf = try environment.shelf()
        var request = try given.startingFromNamedRun(in: environment)
        let parent = try request.parentRun.map { try ParentRun($0, in: try openStore()) }
        if opened == nil {
            try given.noteWinner(in: environment)
            request = try request.followingCard(in: environment)
        }
        let model = try parent?.model(requested: opened?.model.name ?? request.model, on: shelf) ?? request.model ?? RunRequest.defaultModel
        programs.pluginModel = try PluginModel.open(at: model)
        request = try request.withPeers(after: parent?.manifest)
        let vote = try request.vote()
        let reading = try request.reading(after: parent, in: environment)
        let rows = if let open = try vote?.draft() ?? openedTask { open } else { try await request.openedTask(for: reading, in: programs) }
        let sourceDigest = openedTask == nil ? try rows.prepared?.files.contentHash() : nil
        var asked = try request.composed(programs: programs, task: rows, preferences: preferences, parent: parent?.manifest)
        material = try RunMaterial(request.material)
        if let note = material?.note { notify(note) }
        let named = try await RunTeacher(request.teacher, environment: environment)
        var peers = try await RunPeers(request.peers ?? [], environment: environment)
        (asked.teacherPlace, asked.peerPlaces) = (named?.model.place, peers.places)
        let fitter = try await RunFitter(request, as: asked, model: model, programs: programs)
        asked = try request.adopting(try fitter?.modelSettings(for: asked), in: asked, programs: programs)
        let computing = try environment.continuing(parent?.manifest)
        if computing.workerDevice != nil, !peers.places.isEmpty { throw BadInput("--peer needs the engine; leave it or --device out") }
        trained = try await TrainedPolicy.of(
            asked, opened: opened, named: model, notebook: try request.notes.map(Notebook.init(file:)),
            environment: peers.environment(for: model, in: computing), host: programs)
        try await trained.decode(as: asked.settings.evaluation)
        asked = try request.adopting(try fitter?.tokenLimit(for: asked, on: trained.policy), in: asked, programs: programs)
        asked = try request.fitting(asked, to: trained.policy, programs: programs)
        asking = try await RunAsking(for: asked.recipe, environment: environment)
        if let path = request.notes, let noted = trained.policy as? NotedPolicy {
            try noted.notebook.checkIsFree(ofEvaluationsOf: asked.family, settings: asked.settings, file: path)
        }
        teacher =
            if let openedTeacher { openedTeacher } else { try await named?.policy(for: asked, endsLines: asked.endsLines, host: programs) }
        try peers.check(beside: trained.model, in: asked, environment: environment)
        try await peers.open(for: asked, after: parent?.manifest, host: programs)
        if let parent { try await peers.inherit(from: parent, environment: environment) }
        self.peers = peers
        try await programs.prepare(judging: asked.task, backend: asked.backend)
        // An environment says only now whether its episodes can be repeated.
        if asked.family.harness != nil { try asked.recipe.checkNeeds(of: asked.family, levels: asked.settings.levels) }
        // Answers that a vote will find do not exist yet.
        if vote == nil, let kept = try await asked.task.trySolutions(notify: notify) {
            asked = try request.recomposed(asked, on: asked.namedTask.omitting(kept.omitted), programs: programs)
            // The smaller task takes its form anew.
            try await programs.prepare(backend: asked.backend)
        }
        store = try parent?.store ?? openStore()
        if let parent { try await trained.restoreIncumbent(of: parent.manifest.runID, in: store) }
        let voted = try await vote?.voted(by: trained.policy, in: store, environment: environment)
        let answered =
            try voted.map {
                try request.composed(
                    programs: programs, task: $0.task.keepingSplits(of: reading, notify: notify).countingCopiesOnce(notify: notify),
                    preferences: asked.preferences,
                    parent: asked.parent)
            }
            ?? asked
        // The voted task takes its form anew.
        if voted != nil { try await programs.prepare(backend: answered.backend) }
        let (policy, conversation) = (trained.policy, trained.conversation)
        let chats = try await answered.protectsGeneralAnswers(of: policy, askedAs: conversation, tell: notify)
        var protected =
            answered.isJudging
            ? answered
            : try await request.protectingRefusals(in: answered, taught: trained.taughtTasks, programs: programs, chats: chats) {
                try await policy.refusesHarm(askedAs: conversation, tell: notify)
            }
        let evaluation = try await fitter?.evaluation(of: protected, by: policy)
        protected = try request.adopting(evaluation?.settings, in: protected, programs: programs)
        let responses = try await protected.gatherResponses(for: trained, in: store, host: programs)
        var context = GenerationContext()
        context.teacher = teacher
        context.peers = peers.policies
        context.material = material?.passages ?? []
        var training: RunFitter.Training?
        if let fitter, let evaluation {
            training = try await fitter.training(of: protected, by: policy, beside: evaluation, in: context, asking: asking)
        }
        protected = try request.adopting(training?.settings, in: protected, programs: programs)
        pace = training?.pace
        composed = try protected.resolved(conversation: conversation)
        if let note = composed.protectionNote(besides: answered) { notify(note) }
        if let note = composed.task.note(onInstruction: composed.settings.instruction) { notify(note) }
        var (source, expected): (ModelSource?, RunCost.Seconds?)
        if case .here(let place) = trained.model {
            source = try parent?.manifest.modelSource ?? place.source()
            let parameters = (trained.policy as? EmbeddedPolicy)?.model.transformer.parameters.count ?? 0
            // A caller that brings its own policy plans its own time, and peers have speeds of their own.
            if parameters > SpeedProbe.largestModel, opened == nil, fitter == nil, peers.models.isEmpty {
                expected = try await RunCost(ofLarge: place, in: composed, cores: environment.cores, clock: world.clock)?.seconds
            }
        }
        let (now, settings) = (world.clock.secondsSince1970(), composed.settings)
        let (recipe, task) = (composed.card.slug, composed.family.card.slug)
        try voted?.keep(in: environment)
        // The names of mixed tasks are joined by `+`, which the id avoids, and may be long.
        let practised = String(task.replacing("+", with: "-").prefix(Self.longestTask))
        ledger = try store.newLedger(named: "\(Self.text(ofTime: now))-\(practised)-\(recipe)-s\(settings.seed)", keeping: settings.store)
        // A model of the hub is opened by its commit, and keeps the name that the parent recorded.
        let name = parent.flatMap { $0.manifest.modelSource == nil ? nil : $0.manifest.model } ?? trained.model.name
        var versions = trained.versions(for: composed.family, responses: responses).merging(peers.versions) { $1 }
        var inheritsMarks = parent?.manifest.retracts(isBase: false) ?? false
        if case .here(let place) = trained.model, try ModelCardFile.statesRetraction(in: place.folder) { inheritsMarks = true }
        if inheritsMarks { versions[RunManifest.retractionKey] = "inherited" }
        if composed.task.readsChoices { versions[Versions.choices] = "2" }
        if named != nil && asked.endsLines { versions[RunTeacher.linesKey] = ConversationFormat.lines.name }
        let examples = (trained.policy as? NotedPolicy)?.notebook.knownRows ?? KnownRows()
        let taskFile = try store.keepRows(of: composed, after: reading.known.merging(examples), as: ledger.runID)
        if let sourceDigest { try SourceDigest(of: ledger.runID, in: store).save(sourceDigest) }
        var manifest = RunManifest(
            runID: ledger.runID, recipe: recipe, task: task, taskFile: taskFile, preferences: composed.preferences?.file,
            model: name, modelSource: source, seed: settings.seed, settings: composed.settingsJSON,
            versions: versions, createdAt: now, isGated: settings.gate.enabled,
            confinement: programs.recorded
        )
        (manifest.parentRun, manifest.teacher) = (parent?.manifest.runID, named?.resolved.exactName)
        (manifest.peers, manifest.material) = (peers.models.isEmpty ? nil : peers.models.map(\.exactName), material?.file)
        let offersTools =
            composed.task.hasTools || composed.preferences?.content.preferences.contains { $0.question.conversation?.tools != nil } == true
        manifest.rows = offersTools ? .messagesAndTools : .messages
        self.manifest = manifest
        paidAnswers = try Self.paidAnswers(of: manifest, host: programs)
        (isResumed, self.expected, clock) = (false, expected, world.clock)
    }

    /// A resumed run.
    ///
    /// - Throws: Also `BadInput` if options contradict the run's manifest, or the model's weights have changed.
    package init(
        resuming run: RunOverview, in store: RunStore, request: RunRequest = RunRequest(), environment: RunEnvironment,
        programs: ProgramHost, policy opened: TrainedPolicy? = nil, task openedTask: OpenedTask? = nil
    ) async throws {
        (manifest, self.store, clock, isResumed, expected) = (run.manifest, store, environment.world.clock, true, nil)
        pace = nil
        if run.state == .finished { throw BadInput("run \(run.id) is already finished; start a new run") }
        try manifest.checkGateRules()
        var peers = try await RunPeers(of: manifest, named: request.peers, environment: environment)

        if try manifest.modelPlugin() != nil {
            programs.pluginModel = try PluginModel.open(at: manifest.model)
            if programs.pluginModel == nil { throw BadInput("model '\(manifest.model)' of run \(run.id) is gone; restore its folder") }
        }
        var resumed = try request.composed(resuming: manifest, in: store, programs: programs, task: openedTask)
        let named = try await RunTeacher(manifest.teacher, environment: environment)
        (resumed.teacherPlace, resumed.peerPlaces) = (named?.model.place, peers.places)
        composed = resumed
        let verifier = composed.family.verifier.version
        // The version of a judging task is known once it has its responses.
        if let recorded = manifest.versions["verifier"], !composed.isJudging, !ImprovementLoop.areVersionsOfOneVerifier(recorded, verifier)
        {
            // The version of a user's verifier is that of its file, which can be restored.
            let remedy =
                if recorded.contains("command/") || composed.family.harness != nil {
                    "put the old program back and resume, or start a new run"
                } else if recorded.contains("judge/") {
                    "bring the judge back as it was and resume, or start a new run"
                } else {
                    "start a new run"
                }
            throw BadInput("run \(manifest.runID) was judged by verifier \(recorded), this program has \(verifier); \(remedy)")
        }
        // A name in the request can only be an alias of the recorded model.
        let exact = manifest.modelSource == nil ? request.model ?? manifest.model : manifest.exactModel
        let computing = try environment.continuing(run.manifest)
        trained = try await TrainedPolicy.of(
            composed, opened: opened, named: exact, environment: peers.environment(for: exact, in: computing), host: programs)
        if let recorded = manifest.versions[Versions.template], recorded != trained.template {
            throw BadInput(
                "run \(manifest.runID) prompted model '\(trained.model.name)' with a chat template that has changed; put the old template "
                    + "back and resume, or start a new run")
        }
        try await trained.decode(as: composed.settings.evaluation)
        asking = try await RunAsking(for: resumed.recipe, environment: environment)
        teacher = try await named?.policy(for: resumed, endsLines: manifest.versions[RunTeacher.linesKey] != nil, host: programs)
        try peers.check(beside: trained.model, in: resumed, environment: environment)
        try await peers.open(for: resumed, after: manifest, host: programs)
        try await peers.resume(manifest, in: store)
        self.peers = peers
        material = try RunMaterial(of: manifest, movedTo: request.material)
        try await programs.prepare(judging: composed.task, backend: composed.backend)
        ledger = try store.ledger(manifest.runID, keeping: composed.settings.store)
        paidAnswers = try Self.paidAnswers(of: manifest, host: programs)
        if manifest.parentRun != nil || manifest.hasNotes || manifest.device != nil {
            // The run's own snapshots hold all trained weights and name the model under an adapter, so the parent may be deleted by now.
            try await trained.restoreIncumbent(of: manifest.runID, in: store)
        } else if try await trained.policy.snapshot().weights != (try store.baseWeights(of: manifest.runID)) {
            let adapters = composed.recipe is any MixesAdapters ? ", or one of its adapters has changed" : ""
            throw BadInput("model '\(trained.model.name)' does not have the weights that run \(manifest.runID) began with\(adapters)")
        }
        try await composed.gatherResponses(for: trained, resuming: manifest, in: store, host: programs)
    }

    /// Opens the file of the answers that endpoints gave to an interrupted attempt at the same run; nil if the caller has its own.
    private static func paidAnswers(of manifest: RunManifest, host: ProgramHost) throws -> AnswerFile? {
        guard let file = host.paidAnswers, !file.isOpen else { return nil }
        // A time limit changes the number of generations, so only files of earlier releases are named by it.
        let earlier = try AnswerFile.url(of: manifest)
        let current = try AnswerFile.url(of: try manifest.recording(["generations": 1]))
        let count = try file.open(at: SystemDisk().exists(earlier) ? earlier : current)
        if count > 0 { host.environment.notify("note: \(counted(count, "paid answer")) of an interrupted attempt will be used again") }
        return file
    }

    /// The most characters of a task's name in a run's id.
    private static let longestTask = 32

    /// A time in UTC, such as `20261121-153012`.
    package static func text(ofTime secondsSince1970: Double) -> String {
        let style = Date.ISO8601FormatStyle(dateSeparator: .omitted, dateTimeSeparator: .space, timeSeparator: .omitted, timeZone: .gmt)
        return Date(timeIntervalSince1970: secondsSince1970).formatted(
            style.year().month().day().time(includingFractionalSeconds: false)
        ).replacing(" ", with: "-")
    }

    /// A note that the run began under other versions of the program; nil if it did not.
    package var versionsNote: String? {
        let now = trained.versions(for: composed.family, responses: manifest.versions[ComposedRun.responsesKey])
            .merging(peers.versions) { $1 }
        let uncompared = ["verifier", RunManifest.retractionKey, RunTeacher.linesKey, Versions.choices]
        let changed = manifest.versions.filter { !uncompared.contains($0.key) && $0.value != now[$0.key] }.map {
            "\($0.key) \($0.value) (now \(now[$0.key] ?? "none"))"
        }.sorted()
        return changed.isEmpty ? nil : "note: begun with \(changed.joined(separator: ", ")); the result may differ in the last bits"
    }

    /// How many generations the run is to have.
    package var generations: Int { composed.settings.generations }

    /// A note that the run began under another version of its verifier; nil if it did not.
    package var verifierNote: String? {
        guard let recorded = manifest.versions["verifier"], recorded != composed.family.verifier.version else { return nil }
        return "note: begun with verifier \(recorded) (now \(composed.family.verifier.version)); updates are compared with the "
            + "base and the current model as the new version judges them, and the record says so"
    }

    /// Whether anything of the run has been committed.
    package var isCommitted: Bool {
        // If the store cannot be read now, no commit can be promised.
        (try? store.baseline(of: manifest.runID)) != nil
    }

    /// The loop of this run.
    package func loop(events: @escaping @Sendable (LoopEvent) -> Void) -> ImprovementLoop {
        var loop = ImprovementLoop(
            recipe: asking.equipping(composed.recipe), family: composed.family, policy: trained.policy, settings: composed.settings,
            protecting: composed.protected, preferences: composed.preferences?.content.preferences ?? [], ledger: ledger, clock: clock,
            events: events)
        (loop.teacher, loop.peers, loop.material) = (teacher, peers.policies, material?.passages ?? [])
        if let pace {
            loop.pace = { [store, ledger] in
                let total = pace.generations(after: try store.generations(of: ledger.runID))
                try ledger.recordGenerations(total)
                return total
            }
        }
        return loop
    }

    /// The manifest after the run, whose number of generations a time limit may have changed.
    package func finalManifest() throws -> RunManifest {
        pace == nil ? manifest : try manifest.recording(["generations": try store.generations(of: manifest.runID).count])
    }

    /// Runs to the end.
    package func run(events: @escaping @Sendable (LoopEvent) -> Void) async throws -> RunSummary {
        let loop = self.loop(events: events)
        let summary: RunSummary
        do {
            summary = isResumed ? try await loop.resume() : try await loop.run(manifest)
        } catch {
            // No command could name the copy of the rows that a run without a commit leaves.
            if composed.namedTask.prepared != nil, try !store.has(manifest.runID) { try store.removeTaskFolder(of: manifest.runID) }
            throw error
        }
        try paidAnswers?.remove()
        return summary
    }
}

extension TrainedPolicy {
    /// The versions that decide its results on a task; `responses` is the digest of the samples that it judges.
    fileprivate func versions(for family: any TaskFamily, responses: String?) -> [String: String] {
        var versions = Versions.all(for: family, template: template, precision: PrecisionInForce(of: policy))
        if let onDevice { versions.merge(onDevice.versions) { $1 } }
        if policy is NotedPolicy { versions[RunManifest.notesKey] = "\(Notebook.format)" }
        (versions[ComposedRun.responsesKey], versions[RunManifest.pluginKey]) = (responses, pluginKind)
        return versions
    }
}

extension RunStore {
    /// The ledger of a run that keeps as much as its settings say.
    fileprivate func ledger(_ runID: String, keeping kept: StoreSettings) throws(StoreError) -> StoredLedger {
        try ledger(runID, retaining: kept.keepWeights, episodes: kept.keepEpisodes)
    }

    /// The ledger of a new run; if the name is taken, a number is appended.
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
