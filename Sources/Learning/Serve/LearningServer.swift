import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import RunStore
import TaskLibrary
import Tensors
import Texts

/// A served model with its journal, its learner, and the switch that routes requests to promoted weights.
struct LearningServer: Sendable {
    /// The model to serve first: the one that this store served last.
    let model: ServedModel
    let engine: EngineSwitch
    let journal: LiveJournal
    private let learner: Learner
    private let notify: @Sendable (String) -> Void

    /// Restores the state of the last server that used the store.
    ///
    /// - Parameter openStore: Called after all other checks, so that a refused request creates no store.
    /// - Throws: `BadInput` if the store has learned for another model; `StoreError.learnsAlready` if another server learns in it.
    init(
        _ request: ServeRequest, learning: LearningRequest, serving opened: ServedModel, encoder: (any SentenceEncoder)?,
        programs: ProgramHost, store openStore: () throws -> RunStore
    ) async throws {
        let environment = programs.environment
        let (clock, cores) = (environment.world.clock, environment.cores)
        notify = environment.notify
        let task = learning.task.name == nil ? nil : try OpenedTask(learning.task, programs: programs)
        try await programs.prepare(judging: task)
        if let note = task?.note { notify(note) }
        // A served run may have its own conversation format, which further training must keep.
        let usual = opened.directory.chatTemplate == nil ? ConversationFormat.plain.name : ConversationFormat.ownTemplate
        let format = request.conversation ?? (opened.conversation.format.name == usual ? nil : opened.conversation.format.name)
        let plan = LearningPlan(
            learning, conversation: format, instruction: opened.conversation.instruction,
            taught: try ModelCardFile.tasks(in: opened.origin))
        try plan.check(for: task, programs: programs)
        let runs = try openStore()
        let lock = try LearningLock(in: runs)
        try runs.restrictToOwner(withFolders: [LessonFiles.folderName, ServedFolders.folderName])
        var use = try UseStore(folder: runs.folder)
        let firstWeights = await opened.weightsHash(cores: cores)
        let serving = try use.serving(first: firstWeights, at: clock.secondsSince1970())
        let learnedFor = try use.firstServed()
        guard learnedFor == firstWeights else {
            let original = try runs.runs().last { $0.weightsHash == learnedFor }.map { "run \($0.id)" } ?? "the model that it began with"
            throw BadInput(
                "the store '\(runs.folder.path)' has learned for a model other than '\(opened.name)'; to continue, serve \(original), "
                    + "or else name a separate store with --store")
        }
        let limits = try request.limits.engineLimits(for: opened, cores: cores)
        let folders = ServedFolders(
            in: runs.folder, first: (opened, firstWeights), conversation: format, shelf: try environment.shelf(),
            makeEngine: { $0.engine(limits, cores: cores, weights: "fp_" + $1.prefix(16)) })
        model = try folders.model(of: serving.weights)
        engine = EngineSwitch(try folders.engine(over: model, serving.weights))
        folders.attach(engine, serving: serving.weights)
        if try use.train(onlyOnOwnersEntries: learning.isPrivate), serving.before != nil {
            notify("note: the served weights may have learned from users before --private-memory; a rollback removes that")
        }
        if plan.protectsNothing {
            notify("note: the gate does not test the model's other skills; try the model after a promotion, and roll back if it got worse")
        }
        let changes = MeaningSearch.Changes(), encoder = learning.usesMemory ? encoder : nil
        if encoder != nil { use.observer = changes.note }
        let writer = JournalWriter(use)
        var meanings: MeaningSearch?
        if let encoder { meanings = try await MeaningSearch(encoder, writer: writer, changes: changes, isPrivate: learning.isPrivate) }
        let search = MemorySearch(writer, isPrivate: learning.isPrivate, meanings: meanings, notify: notify)
        let throttle = TrainingThrottle()
        journal = LiveJournal(
            search, model: request.name ?? opened.name, access: request.accessRules, recalls: learning.usesMemory, throttle: throttle,
            clock: clock,
            answers: { response, question in
                task?.family.answer(in: response, to: question) ?? JudgedResponse.said(in: response)
            }
        ) { response, question in
            guard let family = task?.family, let problem = family.problem(asking: question) else { return nil }
            // A question matches without the line end that its task has, so the response may begin with that line end.
            return await family.verifier.verdict(on: response.withoutOuterSpace, for: problem).reward.map { $0 >= 1 }
        }
        learner = Learner(
            journal, runs: runs, lock: lock, served: folders, plan: plan, throttle: throttle,
            trial: learning.usesMemory ? MemoryTrial(search, engine: engine) : nil, environment: environment)
        // The learner holds the journal, and a reference cycle would keep the store open.
        journal.attach(
            .init(
                rollBack: { [weak learner] in try await learner?.rollBack() },
                purge: { [weak learner] in
                    guard let learner else { throw WorkFailed("the server is shutting down, and finishes forgetting at its next start") }
                    try await learner.purge()
                }))
    }

    /// Writes the journal and learns until `work` returns.
    func during<Result: Sendable>(_ work: () async throws -> Result) async throws -> Result {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [journal, notify] in await journal.run(notify: notify) }
            group.addTask { [learner] in await learner.run() }
            group.addTask { [search = journal.search] in
                while search.meanings != nil {
                    await search.catchUp(atMost: MeaningSearch.awaited)
                    try await Task.sleep(for: .seconds(1))
                }
            }
            defer { group.cancelAll() }
            let result = try await work()
            // Stores the last answers.
            try await journal.flush()
            return result
        }
    }
}
