import Autodidact
import Composition
import Foundation
import Observability
import Predictors
import Remote
import Reports
import RunStore
import TaskLibrary
import Texts

/// An improvement under way: its locked folder, its record, its job and its clock, which stages of all kinds share.
final class OpenImprovement {
    var record: ImprovementRecord
    let folder: ImprovementFolder
    let store: RunStore
    let host: ProgramHost
    let task: OpenedTask
    /// The result that is continued; nil if the base model is the start.
    let start: TrainedResult?
    /// The predictor that answers for the continued result; nil if there is none.
    let earlierWinner: Winner?
    var watch: Stopwatch
    /// Keeps a second process from continuing the same improvement.
    private let lock: StoredLedger
    private var log: TensorBoardLog?
    private var fittedBaselines: Baselines?

    var environment: RunEnvironment { host.environment }
    var job: JobTask { task.job }
    /// The name of the result that is continued; nil if there is none.
    private var from: String? { record.request.fromWinner ?? start?.name }
    /// Whether it starts with notes: the user's, or those of the run that it continues.
    var hasFirstNotes: Bool { record.request.notes != nil || start?.run?.manifest.hasNotes == true }

    /// Writes the folder of a new improvement, whose input has been accepted; the caller saves the record.
    init(
        _ request: ImprovementRequest, of prepared: PreparedJob, opened: OpenedTask, model: ModelName?, maximumTokens: Int,
        in store: RunStore, host: ProgramHost, watch: Stopwatch
    ) throws {
        let job = opened.job
        start = try request.start(in: host.environment)
        earlierWinner = try request.earlierWinner(in: host.environment)
        let (world, bytes) = (host.environment.world, try prepared.job.file()), now = world.clock.secondsSince1970()
        folder = try ImprovementFolder(creating: "\(RunSetup.text(ofTime: now))-improve-\(job.card.slug)", in: store)
        lock = try store.ledger(folder.id)
        try StoredImages(in: folder.url).keep(prepared.job.images)
        try world.disk.writeAtomically(Data(bytes), to: folder.jobFile)
        if let preferences = prepared.preferences { try world.disk.writeAtomically(Data(preferences), to: folder.preferencesFile) }
        try earlierWinner?.recordRows(in: folder)
        task = opened.saved(as: job.job.header, path: folder.jobFile.path, bytes: bytes)
        record = ImprovementRecord(
            id: folder.id, createdAt: now, request: request, files: prepared.files, exactModel: model?.exactName ?? "",
            header: prepared.job.header, instruction: prepared.instruction, maximumTokens: maximumTokens, notes: prepared.notes,
            contradictions: prepared.contradictions)
        if request.workerDevice != nil { record.format = 8 }
        record.columnAdvice = prepared.columnAdvice
        // The rows that an earlier result knows keep their splits, unless a file takes the place of its test.
        let earlier = try earlierWinner?.card ?? start?.card()
        record.hasFairTest = earlier?.improvement == nil || earlier?.hasFairTest == true || request.test != nil
        self.store = store
        self.host = host
        self.watch = watch
        if request.prefer == .speed && request.contestedCodec(of: prepared.job) == nil {
            note("--prefer speed has no effect: it chooses among predictors, and only a language model is improved here")
        }
    }

    /// Reopens an improvement; its clock resumes from its last record.
    init(resuming folder: ImprovementFolder, record: ImprovementRecord, in store: RunStore, host: ProgramHost) throws {
        (self.folder, self.record, self.store, self.host) = (folder, record, store, host)
        lock = try store.ledger(folder.id)
        task = try OpenedTask(storedJob: folder.jobFile.path, programs: host).with(maximumTokens: record.maximumTokens)
        start = try record.request.start(in: host.environment)
        earlierWinner = try record.request.earlierWinner(in: host.environment)
        watch = Stopwatch(clock: host.environment.world.clock, from: record.seconds)
    }

    /// Starts the task's programs again, and refuses to continue if those of a harness differ from those of the earlier stages.
    func restartPrograms(backend: BackendSettings) async throws {
        task.setDeadline(inSeconds: record.request.seconds - record.seconds, of: environment.world.clock)
        try await host.prepare(backend: backend)
        guard task.family.harness != nil, let stage = record.stages.last,
            try store.run(stage.summary.runID).manifest.versions["verifier"] != task.family.verifier.version
        else { return }
        throw BadInput("the programs or documents of \(record.id) have changed; put the old ones back and resume, or start anew")
    }

    /// Sets the clock back to the last record, and reports the time that is left.
    func resumeClock() {
        watch = Stopwatch(clock: environment.world.clock, from: record.seconds)
        environment.notify("Resuming \(record.id) with \(Figures.seconds(max(0, record.request.seconds - record.seconds))) left.")
    }

    /// Reports a remark, and keeps it for the result.
    func note(_ text: String) {
        record.notes.append(text)
        environment.notify("note: " + text)
    }

    func save() throws {
        record.seconds = watch.seconds
        try folder.save(record)
    }

    /// The log for TensorBoard, which begins with the finished stages; nil if none is wanted.
    func figures() throws -> TensorBoardLog? {
        if log == nil {
            log = try environment.tensorBoard()?.liveLog(of: record.id, notify: environment.notify)
            try log?.add(record, in: store)
        }
        return log
    }

    /// The baselines, which the first call fits; that time counts as evaluation.
    @discardableResult
    func baselines() -> Baselines {
        if let fittedBaselines { return fittedBaselines }
        let began = watch.seconds
        let baselines = Baselines(of: job.job, files: record.files, within: record.request.seconds, clock: environment.world.clock)
        record.evaluationSeconds += watch.seconds - began
        fittedBaselines = baselines
        return baselines
    }

    /// The error of a budget of calls, tokens or time that has run out before a step.
    func exhausted(before step: String) -> WorkFailed {
        WorkFailed(
            "the budget of \(record.request.budget.inWords) ran out before \(step); the paid answers are kept, so continue with a larger "
                + "--time, --calls or --tokens after 'autodidact improve --resume \(record.id)'")
    }

    /// A model's result on `n` held-out rows.
    func trial(_ name: String, value: Double, n: Int, seconds: Double, steps: Int? = nil) -> ImprovementResult.Trial {
        let text = JobScoring(record.header).text(of: value)
        return ImprovementResult.Trial(name: name, value: value, text: text, n: n, seconds: seconds, steps: steps)
    }

    /// Records and reports a trial.
    func add(_ trial: ImprovementResult.Trial) throws {
        record.contest?.trials.append(trial)
        try save()
        ImprovedModel.Training.observer?.yield(.trial(trial))
        let start = trial.round.map { $0 == 0 ? "Best" : "Self-teaching," } ?? "Tried"
        let result = "\(trial.text) on \(counted(trial.n, "held-out row")), \(Figures.seconds(trial.seconds))"
        environment.notify("\(start) \(trial.title): \(result)")
    }

    // MARK: Stages

    /// Runs the pending stage and then each planned one, until either closure throws an `Ending`, whose reason is returned.
    func runStages(plan: () throws -> StagePlan, run: (ImprovementRecord.Pending) async throws -> Void) async throws -> String {
        do {
            while true {
                let pending = try record.pending ?? ImprovementRecord.Pending(plan: plan())
                record.pending = pending
                try save()
                try await run(pending)
            }
        } catch let ending as StagePlanner.Ending {
            record.pending = nil
            try save()
            return ending.reason
        }
    }

    /// The request of the next stage.
    ///
    /// - Parameters:
    ///   - settings: Those of the model and the plan, and `overrides`, the user's, which replace them if the recipe has their keys.
    ///   - counts: The counts that a budget has decided.
    func request(
        of recipe: any Recipe.Type, settings: [String: String], overrides: [String: String], counts: [String: Int], after parent: String?
    ) -> RunRequest {
        var settings = settings.merging([
            "generations": "1", "seed": "\(record.request.seed &+ UInt64(record.stages.count))", "evaluation.sealedProblems": "0",
            "evaluation.stopsEarly": "true", "retention.tasks": "",
        ]) { $1 }
        let own = recipe.settingLines.map(\.key)
        settings.merge(overrides.filter { !$0.key.hasPrefix("recipe.") || own.contains($0.key) }) { $1 }
        settings.merge(counts.mapValues { "\($0)" }) { $1 }
        var task = TaskRequest(folder.jobFile.path, verifier: record.header.verifier, rubric: record.header.rubric?.path)
        (task.maximumTokens, task.harness) = (record.maximumTokens, job.job.header.harness)
        return RunRequest(
            recipe: recipe.card.slug, model: parent == nil ? record.exactModel : nil, task: task, parentRun: parent,
            settings: settings.map { "\($0)=\($1)" }.sorted(), isUnconfined: record.request.isUnconfined)
    }

    /// Runs the pending stage on a model that is open already, within a budget.
    func run(
        _ request: RunRequest, on model: TrainedPolicy, teacher: (any Policy)? = nil, encoder: LabelEncoder? = nil,
        evaluations: EvaluationCache, within budget: () throws -> TimeBudget
    ) async throws -> (runID: String, summary: RunSummary, counts: [String: Int]) {
        let clock = environment.world.clock
        let figures = try figures()
        var equipped = environment
        equipped.labelEncoder = encoder
        let setup = try await RunSetup(request, environment: equipped, programs: host, policy: model, task: task, teacher: teacher) {
            store
        }
        let budget = try budget()
        var loop = setup.loop { figures?.receive($0, time: clock.secondsSince1970()) }
        loop.timeBudget = budget
        loop.evaluations = evaluations
        let summary = try await loop.run(setup.manifest)
        return (setup.manifest.runID, summary, budget.counts)
    }

    /// Records the finished run of the pending stage, which `request` repeats without a budget, and reports the gate's decision.
    func add(
        _ plan: StagePlan, run runID: String, summary: RunSummary, request: RunRequest, began: Double, secondsPerSequence: Double = 0
    ) throws {
        guard let generation = try store.generations(of: runID).first else {
            preconditionFailure("run \(runID) ended without a generation")
        }
        var printed = request
        // Run ids differ when the commands are repeated, and each stage follows the one before it.
        if printed.parentRun != nil && !record.stages.isEmpty { printed.parentRun = "last" }
        let places =
            CommandPlaces.option("--models", environment.modelsFolder) + CommandPlaces.option("--api-key-file", environment.keyFile)
            + CommandPlaces.option("--teacher-key-file", request.teacher == nil ? nil : environment.teacherKeyFile)
            + CommandPlaces.option("--device", record.request.workerDevice?.rawValue)
        var stage = ImprovementResult.Stage(
            recipe: plan.recipe, source: plan.source, runID: runID, generation: generation, baseline: summary.before,
            seconds: watch.seconds - began,
            command: (["autodidact", "run"] + printed.arguments.map(\.shellWord)).joined(separator: " ") + places)
        if let before = summary.before.corpusScore, let after = generation.evaluation.corpusScore,
            let measure = JobMeasure.primary(for: record.header)
        {
            stage.measureText = "\(measure.name) \(measure.text(of: before.value)) → \(measure.text(of: after.value))"
            stage.measured = ImprovementResult.Stage.Measured(before: before.value, after: after.value)
        }
        if let found = generation.metrics[Workshop.completedMetric], found > 0 { stage.foundResponses = Int(found) }
        if plan.ceilings != nil {
            stage.hasFinalist = generation.candidateHash != summary.before.weightsHash
            stage.isCut = request.settings.contains { $0.hasPrefix("recipe.stopAfter=") }
        }
        record.stages.append(ImprovementRecord.Stage(request: request, summary: stage, secondsPerSequence: secondsPerSequence))
        record.pending = nil
        record.evaluationSeconds += summary.seconds[.evaluate]
        try save()
        ImprovedModel.Training.observer?.yield(.stage(stage))
        let heldOut = job.job.answered(.heldOut).count
        let rows =
            stage.n < heldOut
            ? "\(stage.n) of \(heldOut) held-out rows, as many as the decision needed or its time allowed" : "\(stage.n) held-out rows"
        let outcome =
            stage.hasFinalist == false
            ? "had no finalist: no candidate was ahead on the training rows" + (stage.isCut == true ? " when its budget ran out" : "")
            : "was \(stage.isPromoted ? "kept" : "refused"): \(stage.course) on \(rows)"
                + (stage.isPromoted ? "" : " (\(generation.decision.refusal))")
        environment.notify("Stage \(record.stages.count) \(outcome)")
        if let found = stage.foundResponses { environment.notify("It found responses for \(counted(found, "row")).") }
    }

    // MARK: The result

    /// Notes how many of a handful of new training rows were learned, since no test row can show that.
    func noteFewNewRows(answeredBy answers: GreedyAnswers) async throws {
        guard from != nil, record.header.harness == nil else { return }
        let job = job
        let new = job.problems.filter { $0.split == .train && job.row(of: $0)?.isOld != true }
        guard 1...16 ~= new.count else { return }
        let right = try await answers.episodes(on: new).count(where: \.verdict.isCorrect)
        note("the result gives your answer to \(right) of \(counted(new.count, "new or corrected training row"))")
    }

    /// The result of the test that began at `began`; `runID` names the language model's run, if there is one.
    func result(of measured: FinalTest.Measurement, run runID: String?, beside baselines: Baselines, ending: String, began: Double)
        async throws -> ImprovementResult
    {
        let stages = record.stages.map(\.summary)
        record.calibration = measured.calibration
        let analysis = ErrorAnalysis(
            job: job, files: record.files, measured: measured, startName: from == nil ? "base model" : "earlier result")
        let isChanged = measured.winner.isLanguageModel ? stages.contains(where: \.isPromoted) : !measured.winner.isEarlier
        var result = await analysis.result(beside: baselines, isChanged: isChanged)
        if let from {
            result.from = from
            let labels = try earlierWinner?.header.labels ?? start?.card()?.job.labels ?? []
            result.groups = analysis.groups(oldLabels: labels, as: result.after.name)
        } else if record.contest == nil && record.header.codec != nil && environment.teacherAnswers == nil {
            result.encoderCommand = record.request.encoderCommand
        }
        result.selfTeaching = analysis.selfTeaching(in: stages)
        result.id = record.id
        result.columnAdvice = record.columnAdvice
        result.winner = measured.winner.isLanguageModel ? nil : measured.winner.name
        if measured.winner.isEarlier { result.keepsEarlier = true }
        result.device = record.request.workerDevice?.rawValue
        let header = record.header
        result.inputColumns = header.inputColumns.map(header.columns.spelling)
        result.answerColumns = header.answerColumns?.map(header.columns.spelling)
        result.labels = header.knownLabels.isEmpty ? nil : header.knownLabels
        result.isAgreement = record.header.isLog
        if let accuracy = record.request.sure {
            let certification = Certification(
                accuracy: accuracy, risk: record.request.sureRisk, of: measured, on: job.job, hasFairTest: record.hasFairTest == true)
            if let warning = certification.rule.warning { environment.notify(warning) }
            record.sure = certification.rule
            result.sure = certification.figures
        }
        if record.header.kind == .calculations, record.request.kind == nil {
            // Earlier releases took a file with an equation in each row for numbers, and its responses still are numbers.
            let rows = job.job.answered(.train)
            if 10 * rows.count(where: { $0.response == nil }) < rows.count { result.kind = JobKind.numbers.rawValue }
        }
        if let runID {
            result.runID = runID
            result.weightsHash = try store.run(runID).weightsHash
        }
        (result.model, result.file, result.job) = (record.request.model ?? record.exactModel, record.request.file, job.job.summary())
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
        if let run = record.runWithNotes {
            var notebook = try store.notebook(of: run)
            notebook.describe(record.header)
            try environment.world.disk.writeAtomically(Data(notebook.text.utf8), to: folder.notesFile)
            result.notebook = ImprovementResult.Notes(notebook, file: folder.notesFile.path, isTrainedWith: run != runID)
        }
        record.evaluationSeconds += watch.seconds - began
        result.seconds = ImprovementResult.Seconds(limit: record.request.seconds, total: watch.seconds, evaluate: record.evaluationSeconds)
        return result
    }

    /// Records the result, and writes the report.
    func conclude(with result: ImprovementResult) throws -> ImprovementResult {
        record.result = result
        try figures()?.add(result, time: environment.world.clock.secondsSince1970())
        try save()
        if Predictor.exists(in: folder.givenPredictorFolder) { try Predictor.remove(from: folder.givenPredictorFolder) }
        return try withExtendedLifetime(lock) { try folder.publish(result) }
    }
}

extension GateDecision {
    /// Why a stage was refused, in plain words.
    ///
    /// After a failed check of safety or retention, its gain is left out as irrelevant.
    var refusal: String {
        let veto = checks.first { !$0.isPassed && $0.stage != .target }
        return PlainWords.aboutRows(PlainWords.sentence(veto?.finding ?? reason))
    }
}
