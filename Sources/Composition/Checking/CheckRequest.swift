import Autodidact
import LanguageModel
import Remote
import Reports
import TaskLibrary
import Tensors
import Texts

/// A check of a file of problems and its verifier before a run: the arguments of `autodidact check`.
///
/// ```swift
/// let findings = try await CheckRequest(task: TaskRequest("sums.jsonl", verifier: "number"), model: "seedling").run()
/// print(findings.refusal ?? "\(findings.problems) problems can be used")
/// ```
public struct CheckRequest: Sendable, Hashable, Codable {
    /// The file, with its verifier and fields.
    public var task: TaskRequest
    /// The model whose tokenizer counts the tokens, named as in `ModelRequest`; nil to count bytes.
    public var model: String?
    /// The number of held-out problems on which `model` is also evaluated; nil for none.
    public var problems: Int?
    /// The conversation format; `auto` follows the model's chat template.
    public var conversation = ConversationFormat.automatic
    /// Backend settings of a remote model or judge, such as `backend.tokenizer=DIR`.
    public var settings: [String] = []
    /// Whether the endpoint answers that an interrupted check has cached are reused.
    public var resumes = false
    /// Whether programs run without a sandbox.
    public var isUnconfined = false

    /// A request; the other properties can be set afterwards.
    public init(task: TaskRequest, model: String? = nil, problems: Int? = nil) {
        (self.task, self.model, self.problems) = (task, model, problems)
    }

    /// Reads all rows and tries the verifier on them.
    ///
    /// Faulty rows are findings, not errors: `TaskExamination.refusal` says whether a run would accept the file.
    ///
    /// - Throws: `BadInput` or `TaskFileError` if the file cannot be read at all; `CancellationError`, or the model's errors.
    public func run(environment: RunEnvironment = RunEnvironment()) async throws -> TaskExamination {
        try checkRanges([("problems", problems, 1...CountLimits.items), task.tokenLimit])
        if problems != nil && model == nil { throw BadInput("--problems would have no effect without --model") }
        let path = task.name ?? RunRequest.defaultTask
        guard TaskName.isFile(path) else {
            throw TaskName.refusal(of: path) ?? BadInput("'\(path)' is not the path of a file; built-in tasks need no check")
        }
        let resolved: ResolvedModel? = if let model { try await environment.resolve(model) } else { nil }
        let name = resolved?.base
        let names = [name].compactMap(\.self)
        let backend = try RemoteSettings.resolved(settings, for: names, judge: task.judgePlace)
        // An endpoint exposes no tokenizer, but can still be evaluated.
        let isCounted = problems == nil || name?.place != .endpoint
        if problems != nil { try environment.checkKeys(for: names) }
        let answers =
            problems == nil ? nil : try AnswerFile.open(for: "check \(path)", by: names, isResumed: resumes, notify: environment.notify)
        try await environment.fetchJudge(of: task.verifier)
        return try await environment.interruptible(notice: "stopping") {
            try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
                let (read, faults, job) = try await read(path, for: try reading(for: resolved?.result), host: programs)
                try await programs.prepare(backend: backend)
                let opened = try read.with(maximumTokens: task.maximumTokens ?? 0)
                var options = ResolvedModel.Options(conversation: conversation)
                options.jobInstruction = resolved?.result == nil ? read.prepared?.instruction : nil
                // A local model is read once, to count tokens and to answer; a remote one is contacted only for a file without faults.
                var local: MeasuredPolicy?
                if let resolved, problems != nil, resolved.base.url == nil {
                    local = try await MeasuredPolicy(resolved, options, settings: backend, host: programs)
                }
                let reader = try (isCounted ? resolved : nil).map {
                    try PromptReader($0, options, opened: local, settings: backend, environment: environment)
                }
                var examination = try await TaskExamination(opened, faults: faults, job: job, reader: reader, tell: environment.notify)
                try Task.checkCancellation()
                if let resolved, let problems, examination.refusal == nil {
                    let measured =
                        if let local { local } else { try await MeasuredPolicy(resolved, options, settings: backend, host: programs) }
                    let result = try await accuracy(of: measured, on: opened, problems: problems, keeping: answers, in: environment)
                    examination.add(result, on: opened)
                }
                return examination
            }
        }
    }

    /// The task of the rows without a fault, the faults of the others, and a sentence on the job that `improve` would find.
    private func read(_ path: String, for reading: TaskReading, host: ProgramHost) async throws -> (
        task: OpenedTask, faults: [TaskFileError], job: String
    ) {
        var reading = reading
        reading.reportsJob = false
        /// The findings state the job, so only the rest of its introduction is printed.
        func summary(of task: OpenedTask) -> String {
            for line in task.prepared?.introduction.dropFirst() ?? [] { host.environment.notify(line) }
            return task.job.job.summary()
        }
        var table: (faults: [TaskFileError], outline: String)?
        let opened = try await host.task(task, for: reading) {
            let verifier = try task.rowVerifier(programs: host)
            let rows = try RowFile(try OpenedTask.bytes(of: path, asTask: task.fields), named: path, fields: task.fields)
            let (read, faults) = try JSONLTask.examine(rows, fields: task.fields, verifier: verifier, runner: host.needed)
            try read.checkRubric()
            if read.problems.isEmpty, faults.count >= JobOutline.fewestRows, let first = faults.first {
                let error = TaskFileError(file: path, line: first.line, unit: first.unit, fault: first.fault, others: faults.count - 1)
                if task.mayBeJob(despite: error) { throw error }
            }
            table = (faults: faults, outline: try outline(of: rows, usable: read.problems.count, for: reading, host: host))
            return OpenedTask(family: read, file: nil)
        }
        guard let found = table else { return (opened, [], summary(of: opened)) }
        guard found.faults.isEmpty, needsSplitsOfJob(opened) else { return (opened, found.faults, found.outline) }
        do {
            let recognised = try await host.job(task, for: reading)
            let job = recognised.job.job
            host.environment.notify(
                "note: \(path) has too few rows to be split by hash, and is checked as 'improve' splits it; for 'run' and 'eval' to "
                    + "split it so, add --kind \(job.header.kind.rawValue)")
            return (recognised, [], summary(of: recognised))
        } catch let error where error is JobError || error is TaskFileError {
            return (opened, [], "It would refuse the file: \(error).")
        }
    }

    /// Whether a file that only implies its verifier has enough rows for a job, but too few in a split by hash.
    private func needsSplitsOfJob(_ opened: OpenedTask) -> Bool {
        let rows: Int = opened.rowTask?.table.problems.count ?? 0
        guard task.verifier == nil, task.tableOption == nil, rows >= JobOutline.fewestRows else { return false }
        do { try opened.checkSplits(for: RunSettings()) } catch { return true }
        return false
    }

    /// The reading of `improve` with this model, which continues an improvement; `--problems` measures the file alone.
    private func reading(for result: TrainedResult?) throws -> TaskReading {
        guard let result, result.run != nil, problems == nil, task.verifier == nil, task.kind == nil, let card = try result.card(),
            card.isTested, !card.isPlayed
        else {
            var reading = try TaskReading(for: [result])
            reading.removesTemplate = problems == nil
            return reading
        }
        return try TaskReading(continuing: result)
    }

    private func outline(of rows: RowFile, usable: Int, for reading: TaskReading, host: ProgramHost) throws -> String {
        if let option = task.tableOption { return "It has no \(option); give the column its usual name." }
        let (kind, options) = try reading.readerOptions(for: task, host: host)
        do {
            let job = try JobOutline(of: rows, rows: usable, fields: task.fields, kind: kind, options: options)
            return "It would judge by verifier \(job.header.verifierName.shown), hold out about \(job.sizes.heldOut) rows for the gate and "
                + "\(job.sizes.sealed) for the test, and learn from the others; the split above is that of 'run' and 'eval'. "
                + job.columnSummary
        } catch {
            return "It would refuse the file: \(error)."
        }
    }

    /// Reads a file of preferences as a run would, and lists its faulty rows.
    ///
    /// - Throws: `BadInput` or `TaskFileError` if the file cannot be read at all.
    public static func examine(preferences path: String, environment: RunEnvironment = RunEnvironment()) throws -> PreferenceFindings {
        let (content, faults) = try PreferenceFile.examine(try OpenedPreferences.bytes(of: path), named: path)
        if let note = content.note { environment.notify(note) }
        return PreferenceFindings(content, path: path, faults: faults)
    }

    /// A model's accuracy on a file's held-out problems; `answers` caches those of an endpoint until the evaluation is complete.
    private func accuracy(
        of model: MeasuredPolicy, on task: OpenedTask, problems: Int, keeping answers: AnswerFile?, in environment: RunEnvironment
    ) async throws -> EvalResultJSON {
        var task = task
        task.overlongRule = .leftOut
        if task.prepared != nil { try task.settleOverlong(in: .heldOut, for: model.policy, notify: environment.notify) }
        var model = model
        if let answers { model.keep(answers.answers) }
        let measurement = try await AnswerFile.keeping(answers, notify: environment.notify) {
            let measurement = try await evaluation(
                of: model, on: task.family, levels: [], settings: EvaluationSettings(problems: problems), clock: environment.world.clock)
            if let note = measurement.note { environment.notify(note) }
            if let failure = measurement.failure { throw failure }
            return measurement
        }
        var result = EvalResultJSON(
            model: model.name, task: task.family.card.slug, result: measurement.result, leftOut: measurement.leftOut,
            votedBy: task.rowTask?.table.votedBy,
            notes: measurement.conditions + measurement.notes)
        guard let rows = task.rows as? JobTask, !measurement.greedy.isEmpty else { return result }
        let measures: [MeasuredValue] = JobMeasure.all(for: rows.job.header).map { $0.measured(measurement.greedy) }
        result.jobMeasures = measures.isEmpty ? nil : measures
        return result
    }
}
