import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Observability
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Tensors
import Texts

/// An improvement under way: it runs one planned stage after another, and then tests the result.
final class Improver {
    private var record: ImprovementRecord
    private let folder: ImprovementFolder
    private let store: RunStore
    private let host: ProgramHost
    private let model: StageModel
    private let task: OpenedTask
    private let job: JobTask
    private var planner: StagePlanner
    private let watch: Stopwatch
    /// Keeps a second process from continuing the same improvement.
    private let lock: StoredLedger
    /// The evaluations of the last stages that sampled at one temperature.
    private var evaluations = (temperature: String?.none, cache: EvaluationCache())

    var id: String { record.id }
    private var environment: RunEnvironment { host.environment }

    /// Prepares a new improvement.
    ///
    /// Bad input is refused before anything is written.
    init(starting request: ImprovementRequest, host: ProgramHost, store openStore: () throws -> RunStore) async throws {
        let (environment, clock) = (host.environment, host.environment.world.clock)
        var watch = Stopwatch(clock: clock)
        try StageModel.check(request.settings)
        _ = try environment.tensorBoard()
        var prepared = try await PreparedJob(request, host: host)
        environment.notify(prepared.job.summary())
        var request = request
        let name = request.model ?? ImprovementRequest.defaultModel(seconds: request.seconds, cores: environment.cores.count)
        if request.model == nil {
            environment.notify("The model is \(name), chosen for this time on \(counted(environment.cores.count, "core")).")
        }
        request.model = name
        let beforeDownload = watch.seconds
        try await environment.shelf().fetch([name], environment: environment)
        watch = Stopwatch(clock: clock, from: beforeDownload)

        model = try await StageModel(name, request: request, instruction: prepared.instruction, endsLines: true, host: host)
        request.precision = model.precision
        let limit = try prepared.fit(to: model.trained.policy, maximumTokens: request.maximumTokens), bytes = try prepared.job.file()
        for note in prepared.notes { environment.notify("note: " + note) }
        job = try JobTask(prepared.job, programs: host).with(maximumTokens: limit)
        let opened = try OpenedTask(job, programs: host)
        try await host.prepare(judging: opened, backend: model.backend)
        try await job.trySolutions(files: prepared.files)
        let costs = try await RowCosts(measuring: model.trained.policy, on: opened, limit: limit, clock: clock)
        planner = StagePlanner(prepared.job, defaults: model.defaults, costs: costs, limit: request.seconds)
        let least = planner.leastLimit(spent: watch.seconds)
        guard request.seconds >= least else {
            let enough = ImprovementRequest.advisedTime(least: least)
            throw BadInput(
                "\(Figures.seconds(request.seconds)) is too little for model '\(name)' to learn from these rows "
                    + "and be tested on this machine; give it at least --time \(enough), or take a smaller --model")
        }

        store = try openStore()
        let now = clock.secondsSince1970()
        folder = try ImprovementFolder(creating: "\(RunSetup.text(ofTime: now))-improve-\(job.card.slug)", in: store)
        lock = try store.ledger(folder.id)
        try environment.world.disk.writeAtomically(Data(bytes), to: folder.jobFile)
        if let preferences = prepared.preferences {
            try environment.world.disk.writeAtomically(Data(preferences), to: folder.preferencesFile)
        }
        task = opened.saved(as: job.job.header, path: folder.jobFile.path, bytes: bytes)
        record = ImprovementRecord(
            id: folder.id, createdAt: now, request: request, files: prepared.files, exactModel: model.trained.model.exactName,
            header: prepared.job.header, instruction: prepared.instruction, maximumTokens: limit, notes: prepared.notes,
            contradictions: prepared.contradictions)
        (self.host, self.watch) = (host, watch)
        try save()
    }

    /// Reopens an improvement; its clock resumes from its last record.
    init(resuming folder: ImprovementFolder, record: ImprovementRecord, in store: RunStore, host: ProgramHost) async throws {
        (self.folder, self.record, self.store, self.host) = (folder, record, store, host)
        lock = try store.ledger(folder.id)
        let opened = try OpenedTask(storedJob: folder.jobFile.path, programs: host).with(maximumTokens: record.maximumTokens)
        guard let job = opened.rows as? JobTask else {
            throw BadInput("\(folder.jobFile.path) is damaged; start 'autodidact improve' anew")
        }
        (task, self.job) = (opened, job)
        var request = record.request
        request.precision = request.precision ?? .exact
        model = try await StageModel(
            record.exactModel, request: request, instruction: record.instruction, endsLines: record.header.keepsConversations, host: host)
        try await host.prepare(backend: model.backend)
        if opened.family.harness != nil, let stage = record.stages.last,
            try store.run(stage.summary.runID).manifest.versions["verifier"] != opened.family.verifier.version
        {
            throw BadInput("the programs or documents of \(record.id) have changed; put the old ones back and resume, or start anew")
        }
        let clock = host.environment.world.clock
        let costs = try await RowCosts(measuring: model.trained.policy, on: opened, limit: record.maximumTokens, clock: clock)
        planner = StagePlanner(job.job, defaults: model.defaults, costs: costs, limit: record.request.seconds)
        watch = Stopwatch(clock: clock, from: record.seconds)
        host.environment.notify("Resuming \(record.id) with \(Figures.seconds(record.request.seconds - record.seconds)) left.")
    }

    /// Runs the remaining stages and the test, and writes the report.
    func finish() async throws -> ImprovementResult {
        let beforeBaselines = watch.seconds
        let baselines = Baselines(of: job.job, files: record.files, within: record.request.seconds, clock: environment.world.clock)
        record.evaluationSeconds += watch.seconds - beforeBaselines
        let figures = try environment.tensorBoard()?.liveLog(of: id, notify: environment.notify)
        try figures?.add(record, in: store)
        var ending: String?
        while ending == nil {
            if let pending = record.pending {
                try await run(pending, figures: figures)
                continue
            }
            if let measured = record.stages.first?.secondsPerSequence, planner.kind == .preferences { planner.costs.training = measured }
            switch planner.next(
                after: record.stages.map(\.summary), left: record.request.seconds - watch.seconds, gateSpent: record.evaluationSeconds)
            {
            case .success(let plan):
                record.pending = ImprovementRecord.Pending(plan: plan)
                try save()
            case .failure(let end): ending = end.reason
            }
        }
        let result = try await test(beside: baselines, ending: ending ?? "")
        record.result = result
        figures?.add(result, time: environment.world.clock.secondsSince1970())
        try save()
        return try withExtendedLifetime(lock) { try folder.publish(result) }
    }

    private func save() throws {
        record.seconds = watch.seconds
        try folder.save(record)
    }

    // MARK: Stages

    /// The request of the next stage; `counts` are those that a time budget has decided.
    private func request(for plan: StagePlan, counts: [String: Int] = [:]) throws -> RunRequest {
        var settings = model.settings(instruction: record.instruction).merging(plan.settings) { $1 }.merging([
            "generations": "1", "seed": "\(record.request.seed &+ UInt64(record.stages.count))", "evaluation.sealedProblems": "0",
            "evaluation.stopsEarly": "true", "retention.tasks": "",
        ]) { $1 }

        let own = try RecipeCatalogue.recipe(named: plan.recipe).settingLines.map(\.key)
        settings.merge(model.overrides.filter { !$0.key.hasPrefix("recipe.") || own.contains($0.key) }) { $1 }
        settings.merge(counts.mapValues { "\($0)" }) { $1 }
        var task = TaskRequest(folder.jobFile.path)
        (task.maximumTokens, task.harness) = (record.maximumTokens, job.job.header.harness)
        return RunRequest(
            recipe: plan.recipe, model: record.stages.isEmpty ? record.exactModel : nil, task: task,
            preferences: plan.recipe == DPO.card.slug ? folder.preferencesFile.path : nil, parentRun: record.stages.last?.summary.runID,
            settings: settings.map { "\($0)=\($1)" }.sorted(), isUnconfined: record.request.isUnconfined)
    }

    private func run(_ pending: ImprovementRecord.Pending, figures: TensorBoardLog?) async throws {
        let (plan, clock, earlier) = (pending.plan, environment.world.clock, pending.progress?.seconds ?? 0)
        let began = watch.seconds - earlier, number = record.stages.count + 1
        environment.notify("Stage \(number): \(plan.source) (\(plan.recipe)), for up to \(Figures.seconds(plan.training - earlier))")
        let setup = try await RunSetup(try request(for: plan), environment: environment, programs: host, policy: model.trained, task: task)
        { store }
        let resumed = try pending.progress.map { TimeBudget.Checkpoint(progress: $0, snapshot: try folder.snapshot(step: $0.step)) }
        let budget = TimeBudget(training: plan.training, evaluation: plan.evaluation, clock: clock, resuming: resumed) {
            [record, folder, watch] checkpoint in
            var record = record
            record.pending?.progress = checkpoint.progress
            record.seconds = watch.seconds
            try folder.save(checkpoint.snapshot, step: checkpoint.progress.step)
            try folder.save(record)
            try folder.removeCheckpoints(except: checkpoint.progress.step)
        }
        var loop = setup.loop { figures?.receive($0, time: clock.secondsSince1970()) }
        let temperature = plan.settings["evaluation.temperature"]
        if temperature != evaluations.temperature { evaluations = (temperature, EvaluationCache()) }
        (loop.timeBudget, loop.evaluations) = (budget, evaluations.cache)
        let summary = try await loop.run(setup.manifest), runID = setup.manifest.runID
        guard let generation = try store.generations(of: runID).first else {
            preconditionFailure("run \(runID) ended without a generation")
        }

        let counted = try request(for: plan, counts: budget.counts)
        var printed = counted
        // Run ids differ when the commands are repeated, and each stage follows the one before it.
        if printed.parentRun != nil { printed.parentRun = "last" }
        let places =
            CommandPlaces.option("--models", environment.modelsFolder) + CommandPlaces.option("--api-key-file", environment.keyFile)
        let stage = ImprovementResult.Stage(
            recipe: plan.recipe, source: plan.source, runID: runID, generation: generation, baseline: summary.before,
            seconds: watch.seconds - began,
            command: (["autodidact", "run"] + printed.arguments.map(\.shellWord)).joined(separator: " ") + places)
        let sequences = (budget.counts["recipe.stopAfter"] ?? budget.counts["recipe.steps"] ?? 1) * model.defaults.batch
        record.stages.append(
            ImprovementRecord.Stage(
                request: counted, summary: stage, secondsPerSequence: (earlier + summary.seconds[.train]) / Double(sequences)))
        record.pending = nil
        record.evaluationSeconds += summary.seconds[.evaluate]
        try save()
        try folder.removeCheckpoints()
        environment.notify(
            "Stage \(number) was \(stage.isPromoted ? "kept" : "refused"): \(Figures.percent(stage.before)) → "
                + "\(Figures.percent(stage.after)) of \(stage.n) held-out rows" + (stage.isPromoted ? "" : " (\(stage.reason))"))
    }

    // MARK: The test

    private func test(beside baselines: Baselines, ending: String) async throws -> ImprovementResult {
        let (began, limit, stages) = (watch.seconds, record.request.seconds, record.stages.map(\.summary))
        let runID = (stages.last(where: \.isPromoted) ?? stages[0]).runID, weights = try store.incumbent(of: runID)
        // Time that no stage has used goes to the test, up to evaluation's fifth of the whole.
        let seconds = max(0, min(limit - began, 0.19 * limit - record.evaluationSeconds))
        let test = FinalTest(family: task.family, policy: model.trained.policy, clock: environment.world.clock)
        let measured = try await test.run(of: weights, base: model.base, known: evaluations.cache, seconds: seconds)
        record.calibration = measured.calibration
        var result = await ErrorAnalysis(job: job, files: record.files, measured: measured).result(
            beside: baselines, isChanged: stages.contains(where: \.isPromoted))
        (result.id, result.runID, result.weightsHash) = (record.id, runID, weights.weightsHash)
        (result.model, result.file, result.job) = (record.request.model ?? record.exactModel, record.request.file, job.job.summary())
        let computed = PrecisionInForce(of: model.trained.policy)
        (result.precision, result.arithmetic) = (computed?.precision.rawValue, computed?.arithmetic.rawValue)
        (result.stages, result.ending, result.notes) = (stages, ending, record.notes)
        if let reason = measured.unscorable.first {
            let note = "\(measured.unscorable.count) of \(counted(measured.after.count, "test row")) got no verdict and count as wrong"
            result.notes.append("\(note): \(reason)")
            environment.notify("warning: \(note): \(reason)")
        }
        result.unconstrained = measured.unconstrained.map { .init(right: $0.count(where: \.verdict.isCorrect), n: $0.count) }
        result.suspects = record.contradictions + result.suspects
        if let goals = task.family as? GoalTask, let harness = goals.harness {
            result.play = ImprovementResult.Play(
                harness: harness, calls: CallCounts(of: measured.after), seconds: goals.stopwatch.seconds,
                examples: ExamplePair.selection(before: measured.before, after: measured.after))
        }
        record.evaluationSeconds += watch.seconds - began
        result.seconds = ImprovementResult.Seconds(limit: limit, total: watch.seconds, evaluate: record.evaluationSeconds)
        return result
    }
}

/// The seconds that an improvement has spent, over all its resumptions.
struct Stopwatch: Sendable {
    private let clock: any WorldClock
    private let start: Duration

    init(clock: any WorldClock, from seconds: Double = 0) { (self.clock, start) = (clock, clock.monotonic() - .seconds(seconds)) }

    var seconds: Double { (clock.monotonic() - start) / .seconds(1) }
}

extension JobTask {
    /// Refuses a job of programs whose own solutions fail their tests: then the tests cannot run here, or are read wrongly.
    func trySolutions(files: JobFiles) async throws {
        guard job.header.kind == .programs, job.header.harness == nil else { return }
        var failures: [(row: Job.Row, feedback: String)] = []
        let solved = problems.compactMap { problem in row(of: problem).flatMap { $0.response == nil ? nil : (problem, $0) } }.prefix(8)
        for (problem, row) in solved {
            let verdict = await verifier.verdict(on: row.shownAnswer, for: problem)
            if !verdict.isCorrect { failures.append((row, verdict.feedback)) }
        }
        guard let first = failures.first, 2 * failures.count > solved.count else { return }
        throw BadInput(
            "\(files.place(of: first.row)): the row's solution fails its tests (\(first.feedback.shown)), as do "
                + "\(failures.count - 1) more of the first \(solved.count); "
                + "'autodidact check \(files.rows.shellWord)' tries all of them")
    }
}
