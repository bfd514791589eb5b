import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import RunStore
import Tensors
import Texts

/// A served model with what it learns by: its journal, the runs that learn, and the switch to what they prove better.
struct LearningServer: Sendable {
    /// What is served first: what was served last in this store.
    let model: ServedModel
    let engine: EngineSwitch
    let journal: LiveJournal
    private let learner: Learner
    private let tell: @Sendable (String) -> Void

    /// Brings back what was served when the store was used last.
    ///
    /// - Throws: `BadInput` where the store has learned for another model; `StoreError.learnsAlready` where another server learns in it.
    init(_ command: ServeCommand, serving opened: ServedModel, programs: ProgramHost) async throws {
        let (console, clock, learning) = (command.output.console, SystemClock(), command.learning)
        let task = try learning.task.map { try OpenedTask(learning.own.request($0), programs: programs) }
        try await programs.prepare(judging: task)
        if let note = task?.note { console.note(note) }
        // A run that is served may have a format of its own, in which it must go on learning.
        let usual = opened.directory.chatTemplate == nil ? ConversationFormat.plain.name : ConversationFormat.ownTemplate
        let format = command.conversation ?? (opened.conversation.format.name == usual ? nil : opened.conversation.format.name)
        let plan = learning.plan(
            models: command.models, engine: command.engine, conversation: format,
            instruction: opened.conversation.instruction, taught: try ModelCardFile.tasks(in: opened.origin))
        try plan.check(for: task, programs: programs)
        let runs = try command.store.open()
        let (right, use) = (try LearningRight(in: runs), try UseStore(folder: runs.folder))
        let firstWeights = await opened.weightsHash(cores: command.engine.cores)
        let serving = try use.serving(first: firstWeights, at: clock.secondsSince1970())
        guard try use.firstServed() == firstWeights else {
            throw BadInput(
                "the store '\(runs.folder.path)' has learned for another model than '\(opened.name)'; name a store of its own with --store")
        }
        let (limits, cores) = (try command.server.engineLimits(for: opened, engine: command.engine), command.engine.cores)
        let folders = ServedFolders(
            in: runs.folder, first: (opened, firstWeights), conversation: format, shelf: try command.models.shelf(),
            makeEngine: { $0.engine(limits, cores: cores, weights: "fp_" + $1.prefix(16)) })
        model = try folders.model(of: serving.weights)
        engine = EngineSwitch(try folders.engine(over: model, serving.weights))
        folders.lead(engine, from: serving.weights)
        let name = command.name ?? opened.name
        let courtesy = Courtesy()
        journal = LiveJournal(
            use, model: name, recalls: !learning.isWithoutMemory, courtesy: courtesy, clock: clock,
            answers: { response, question in
                task?.family.answer(in: response, to: question) ?? JudgedResponse.said(in: response)
            }
        ) { response, question in
            guard let family = task?.family, let problem = family.problem(asking: question) else { return nil }
            // As the question is known without the line end that its task has, so is the answer that begins with it.
            return await family.verifier.verdict(on: response.withoutOuterSpace, for: problem).reward.map { $0 >= 1 }
        }
        tell = console.note
        learner = Learner(
            journal, runs: runs, right: right, served: folders, plan: plan, courtesy: courtesy,
            trial: learning.isWithoutMemory ? nil : MemoryTrial(use, engine: engine), clock: clock, tell: console.note)
        // The learner has the journal: if each had the other, the store would never be closed.
        journal.rollBack { [weak learner] in try await learner?.rollBack() }
    }

    /// Keeps the journal and learns while some work is done.
    func during(_ work: @escaping @Sendable () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [journal, tell] in await journal.run(tell: tell) }
            group.addTask { [learner] in await learner.run() }
            defer { group.cancelAll() }
            try await work()
            // What was answered last.
            try await journal.flush()
        }
    }
}

extension ServedModel {
    /// What names the weights, as runs name theirs.
    func weightsHash(cores: Cores) async -> String {
        await EmbeddedPolicy(directory, name: name, conversation: conversation, adapter: adapter, cores: cores).weightsHash
    }
}
