import Autodidact
import Composition
import Foundation
import Observability
import Randomness
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Texts

/// A language model with better notes: it runs one planned stage after another, within a budget that is never exceeded.
final class NoteContender: LastContender {
    let open: OpenImprovement
    private let model: NoteModel
    private let meter: SpendingMeter
    /// The evaluations of the last stage, and of earlier ones unless the model is at an endpoint.
    private var evaluations = EvaluationCache()

    private var environment: RunEnvironment { open.environment }

    /// The share of the time that notes get before training.
    private static let shareBeforeTraining = 0.3
    /// The token limit of a response that begins with reasoning, unless the user names one.
    static let reasoningTokens = 4_096

    /// Prepares a new improvement by notes alone.
    ///
    /// Bad input is refused before anything is written, and as far as possible before any call is paid.
    init(starting request: ImprovementRequest, host: ProgramHost, store openStore: () throws -> RunStore) async throws {
        var (request, watch) = (request, Stopwatch(clock: host.environment.world.clock))
        let environment = host.environment, isAtEndpoint = request.isAtEndpoint
        var notebook = try request.notes.map(Notebook.init(file:)) ?? Notebook()
        var isContinued = false
        if request.notes == nil, case .stored(let run, let store)? = try request.start(in: environment) {
            notebook = try store.notebook(of: run.id)
            isContinued = true
        }
        var prepared = try await PreparedJob(request, notebook: notebook, host: host)
        if isContinued { prepared.update(&notebook) }
        for line in prepared.introduction { environment.notify(line) }
        if let system = notebook.notes(of: .system).first?.text, system != prepared.instruction {
            if request.instruction == nil { prepared.instruction = system } else { notebook.keep(Note(.system, prepared.instruction)) }
            environment.notify(
                "note: the system message is that of " + (request.instruction == nil ? "the notes" : "--instruction, not of the notes"))
        }
        try prepared.checkTakesNotes(notebook, file: request.notes ?? request.from)
        let name = try await request.fetchModels(environment: environment, pausing: &watch)
        if isAtEndpoint && request.calls == nil && request.tokens == nil { request.calls = ImprovementRequest.defaultCalls }
        meter = Self.meter(for: request, watch: watch, host: host)
        // A call of the shortest prompt, before the real cost is known.
        let least = Spending(calls: 1, tokens: TokenEstimate.of(prepared.instruction) + 8)
        try request.checkBudget(least: NotePlanner(prepared.job, limit: request.budget, call: least).least(after: 30 * least), model: name)
        environment.notify(
            "The budget is \(request.budget.inWords), for everything"
                + "\(request.teacher == nil ? "" : ", the teacher included"); it is never exceeded."
        )

        var model = try await NoteModel(name, request: request, instruction: prepared.instruction, notebook: notebook, host: host)
        var limit = try prepared.fit(to: model.policy, maximumTokens: request.maximumTokens, leavesRoom: true)
        var opened = try await prepared.start(
            maximumTokens: limit, seconds: request.seconds - watch.seconds, backend: model.backend, host: host)
        try await model.openTeacher(for: opened, host: host)
        var trial = try await model.trial(on: opened.family, meter: meter)
        // A model may think for long on some rows, and not at all on others.
        if trial.cutOffShare > 0 || host.hasModelThatReasons, request.maximumTokens == nil, isAtEndpoint {
            limit = Self.reasoningTokens
            environment.notify("note: the model reasons before it answers, so responses get \(limit) tokens; --maximum-tokens changes that")
            opened = try opened.with(maximumTokens: limit)
            trial = try await model.trial(on: opened.family, meter: meter)
        }
        if trial.cutOffShare == 1 {
            throw BadInput("all trial responses were cut off before an answer, at \(limit) tokens; raise --maximum-tokens")
        }
        let planner = NotePlanner(prepared.job, limit: request.budget, call: trial.cost)
        try request.checkBudget(least: planner.least(after: meter.spent + (request.budget - Self.usable(of: request))), model: name)

        self.model = model
        open = try OpenImprovement(
            request, of: prepared, opened: opened, model: model.trained.model, maximumTokens: limit, in: try openStore(), host: host,
            watch: watch)
        if open.hasFirstNotes { try environment.world.disk.writeAtomically(Data(notebook.text.utf8), to: open.folder.firstNotesFile) }
        open.record.callCost = trial.cost
        try meter.record(in: open.folder.spendingFile, after: Spending())
        try host.paidAnswers?.open(at: open.folder.answersFile)
        try open.save()
    }

    /// Continues an improvement by notes, or begins the notes that precede training.
    init(continuing open: OpenImprovement) async throws {
        let (record, host, folder) = (open.record, open.host, open.folder)
        let earlier = try SpendingMeter.spent(accordingTo: folder.spendingFile)
        open.watch = Stopwatch(clock: host.environment.world.clock, from: max(open.watch.seconds, earlier.seconds))
        meter = Self.meter(for: record.request, watch: open.watch, host: host)
        try meter.record(in: folder.spendingFile, after: earlier)
        if record.request.means == .notes && record.callCost != nil {
            host.environment.notify(
                "Resuming \(record.id); of \(meter.limit.inWords), \(meter.spent.inWords(within: meter.limit)) are spent.")
        }
        let notebook = open.hasFirstNotes ? try Notebook(file: folder.firstNotesFile.path) : Notebook()
        var model = try await NoteModel(
            record.exactModel, request: record.request, instruction: record.instruction, notebook: notebook, host: host)
        try host.paidAnswers?.open(at: folder.answersFile)
        try await open.restartPrograms(backend: model.backend)
        try await model.openTeacher(for: open.task, host: host)
        if record.callCost == nil { open.record.callCost = try await model.trial(on: open.task.family, meter: meter).cost }
        (self.open, self.model) = (open, model)
    }

    private static func meter(for request: ImprovementRequest, watch: Stopwatch, host: ProgramHost) -> SpendingMeter {
        let meter = SpendingMeter(limit: request.budget) { watch.seconds }
        meter.ceiling.seconds = usable(of: request).seconds
        host.spending = meter
        return meter
    }

    /// The budget without the time for giving up open calls and for the report, and without the calls that probe an endpoint again.
    private static func usable(of request: ImprovementRequest) -> Spending {
        var usable = request.budget - (request.isAtEndpoint ? Spending(calls: 10, tokens: 1_000) : Spending())
        usable.seconds = request.means == .notes ? max(0, 0.97 * usable.seconds - 1) : shareBeforeTraining * usable.seconds
        return usable
    }

    private var usable: Spending { Self.usable(of: open.record.request) }

    var runID: String? { open.record.runWithNotes }

    func learn() async throws -> String {
        // They are fitted first, so that the stages cannot use up their time.
        open.baselines()
        let ending = try await runStages()
        if runID == nil { throw open.exhausted(before: "the first gate") }
        // The test gets all that the stages have left, up to two fifths of the budget.
        meter.ceiling = open.record.testCeiling ?? usable.combined(with: meter.spent + 0.4 * meter.limit, by: min)
        (open.record.ending, open.record.testCeiling) = (ending, meter.ceiling)
        try open.save()
        return ending
    }

    /// The best notes so far; nil before the first stage has ended.
    private func bestNotes() throws -> Notebook? { try runID.map { try open.store.notebook(of: $0) } }

    func finalist(began: Double) throws -> Finalist? {
        guard let notes = try bestNotes() else { return nil }
        model.policy.enter(round: SeedTree(root: open.record.request.seed)("test"))
        let improved = model.policy.with(notes)
        var finalist = Finalist(
            GreedyAnswers(family: open.task.family, policy: improved), weightsHash: improved.snapshot().weightsHash,
            isAtEndpoint: improved.isAtEndpoint)
        finalist.known = evaluations
        return finalist
    }

    func conditions(ofTestOf winner: Finalist, hasWonDuel: Bool) throws -> FinalTest.Conditions {
        let first = try open.start?.run.map { try open.store.notebook(of: $0.id) } ?? Notebook(model.base)
        let start = GreedyAnswers(family: open.task.family, policy: model.policy.with(first))
        return FinalTest.Conditions(
            start: try bestNotes() == first ? .unchanged : .interleaved(start),
            budget: .spending(meter, call: open.record.callCost ?? Spending()))
    }

    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) {
        result.budget = ImprovementResult.Budget(limit: meter.limit, spent: meter.spent, isAtEndpoint: model.policy.isAtEndpoint)
        if case let cut = measured.after.count(where: { $0.stopReason == .length }), 10 * cut >= measured.after.count {
            let note = "\(cut) of \(counted(measured.after.count, "test response")) were cut off; --maximum-tokens allows longer ones"
            result.notes.append(note)
            environment.notify("note: " + note)
        }
    }

    /// Runs the remaining stages, and makes their notes the instruction of the training that follows.
    func handOver() async throws {
        open.record.ending = try await runStages()
        if let run = open.record.runWithNotes, let message = try open.store.notebook(of: run).systemMessage {
            open.record.notedInstruction = message
        }
        open.record.noteEvaluationSeconds = open.record.evaluationSeconds
        open.host.spending = nil
        try open.save()
        try open.host.paidAnswers?.remove()
    }

    // MARK: Stages

    /// Runs stages until the planner has none, and returns its reason.
    private func runStages() async throws -> String {
        if let ending = open.record.ending { return ending }
        let request = open.record.request, isAlone = request.means == .notes
        let planner = NotePlanner(
            open.job.job, limit: usable, call: open.record.callCost ?? Spending(), settings: model.settings, isAlone: isAlone)
        return try await open.runStages {
            try planner.next(after: open.record.stages.map(\.summary), spent: meter.spent).get()
        } run: { pending in
            var plan = pending.plan
            do { try await run(plan) } catch let error as BudgetSpent {
                if plan.ceilings?.gate == usable - planner.test {
                    throw StagePlanner.Ending(reason: "the \(error.resource.rawValue) ran out before the last stage reached its gate")
                }
                // The gate's first look did not fit, so the stage gets all that is left, and replays its paid answers.
                plan.ceilings?.gate = usable - planner.test
                open.record.pending = ImprovementRecord.Pending(plan: plan)
            }
        }
    }

    private func request(for plan: StagePlan, counts: [String: Int] = [:]) -> RunRequest {
        let (record, parent) = (open.record, open.record.stages.last?.summary.runID)
        // Each stage keeps to its own kind of notes.
        let overrides = model.overrides.filter { plan.settings[$0.key] != "0" }
        let settings = plan.settings.merging(model.instruction.isEmpty ? [:] : ["instruction": model.instruction]) { $1 }
        var request = open.request(of: PromptNotes.self, settings: settings, overrides: overrides, counts: counts, after: parent)
        request.teacher = record.request.teacher
        if parent == nil && open.hasFirstNotes { request.notes = open.folder.firstNotesFile.path }
        return request
    }

    private func run(_ plan: StagePlan) async throws {
        guard let ceilings = plan.ceilings else { preconditionFailure("a stage of notes has ceilings") }
        let began = open.watch.seconds
        let room = (ceilings.gate - meter.spent).inWords(within: meter.limit, isBrief: true)
        environment.notify("Stage \(open.record.stages.count + 1): \(plan.source) (\(plan.recipe)), for up to \(room)")
        try model.policy.restore(model.base)
        // The weights behind an API may change, so every stage measures its incumbent anew.
        if model.policy.isAtEndpoint { evaluations = EvaluationCache() }
        let (runID, summary, counts) = try await open.run(
            request(for: plan), on: model.trained, teacher: model.teacher, evaluations: evaluations
        ) {
            TimeBudget(
                training: .infinity, evaluation: .infinity, clock: environment.world.clock,
                allowance: TimeBudget.Allowance(meter, search: ceilings.search, gate: ceilings.gate))
        }
        try open.add(plan, run: runID, summary: summary, request: request(for: plan, counts: counts), began: began)
        let metrics = try open.store.generations(of: runID).first?.metrics ?? [:]
        if metrics["notes/proposed"] == 0 {
            let note =
                "none of the writer's replies was usable: they were empty, cut off, too long, or copied a row; name a stronger --teacher"
            open.record.notes.append(note)
            environment.notify("note: " + note)
        }
    }
}

extension NotePlanner {
    /// The planner for a job; `isAlone` is false if training follows.
    init(_ job: Job, limit: Spending, call: Spending, settings: PromptNotes.Settings = PromptNotes.Settings(), isAlone: Bool = true) {
        let rows = job.answered(.train).prefix(200),
            tokens = rows.reduce(0) { $0 + Note(.example, $1.shownAnswer, topic: $1.prompt).tokens }
        self.init(
            limit: limit, call: call, exampleTokens: max(1, tokens / max(1, rows.count)), mostRetrieved: settings.retrieved,
            heldOut: job.answered(.heldOut).count, testRows: isAlone ? job.answered(.sealed).count : 0,
            triesExamples: settings.examples > 0 && job.header.harness == nil && job.header.kind != .toolCalls, writes: settings.rounds > 0,
            retrieves: isAlone, noteTokens: settings.tokens)
    }
}

extension PreparedJob {
    /// Gives continued notes the job's system message, which may list new labels, and their examples the corrected labels or short answers.
    func update(_ notebook: inout Notebook) {
        notebook.keep(Note(.system, instruction))
        let answers = Dictionary(job.answered(.train).map { ($0.prompt, $0.response) }) { first, _ in first }
        for note in notebook.notes(of: .example) {
            if case let answer?? = answers[note.topic], answer != note.text, job.header.kind.traits.hasPlainAnswers {
                notebook.keep(Note(.example, answer, topic: note.topic))
            }
        }
    }

    /// Refuses a job that notes cannot improve, and notes of the user that hold a row of the gate or the test.
    func checkTakesNotes(_ notebook: Notebook, file: String?) throws {
        if job.header.kind == .preferences {
            throw BadInput("\(files.rows): preferences have no right answers to write notes from; train a local model on them")
        }
        guard let file else { return }
        try notebook.checkIsFree(ofEvaluationsOf: JobTask(job, verifier: NoRowVerifier()), settings: RunSettings(), file: file)
    }

    /// Refuses a job whose rows would not get notes as the instruction of a training.
    func checkTakesNotesBeforeTraining() throws {
        try checkTakesNotes(Notebook(), file: nil)
        let own = job.rows.first { $0.conversation?.turns.contains { $0.speaker == .system } == true }
        guard own != nil || job.header.isPromptedByHarness else { return }
        throw BadInput(
            "--by notes,weights makes the notes the system message, and "
                + (own.map { "\(files.place(of: $0)) has its own" } ?? "the harness writes the prompts") + "; take notes or weights alone")
    }
}
