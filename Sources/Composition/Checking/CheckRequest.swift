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
        let held = HeldNotes()
        // After an error, the notes may explain it.
        defer { for note in held.release() { environment.notify("note: " + note) } }
        return try await environment.interruptible(notice: "stopping") {
            try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: held.holding(environment)) { programs in
                let reading = try reading(for: resolved?.result)
                // Each reading opens a local judge, and two copies of it may not fit into memory together.
                let early = task.judgesHere ? try await outlook(for: reading, in: environment) : nil
                let (read, faults) = try await read(path, for: reading, host: programs)
                let improvement = if let early { early } else { try await outlook(for: reading, reusing: read.prepared, in: environment) }
                let notes = held.release().filter { read.prepared?.notes.contains($0) != true }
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
                var examination = try await TaskExamination(
                    opened, faults: faults, job: improvement.job, reader: reader, tell: environment.notify)
                examination.preview = improvement.preview
                examination.preview?.notes += notes
                for note in notes where improvement.preview == nil { environment.notify("note: " + note) }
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

    /// The task of the rows without a fault, as `run` and `eval` read it, and the faults of the others.
    private func read(_ path: String, for reading: TaskReading, host: ProgramHost) async throws -> (
        task: OpenedTask, faults: [TaskFileError]
    ) {
        var reading = reading
        reading.reportsJob = false
        var found: [TaskFileError] = []
        let opened = try await host.task(task, for: reading) {
            let verifier = try task.rowVerifier(programs: host)
            let rows = try RowFile(try OpenedTask.bytes(of: path, asTask: task.fields), named: path, fields: task.fields)
            let (read, faults) = try JSONLTask.examine(rows, fields: task.fields, verifier: verifier, runner: host.needed)
            try read.checkRubric()
            if read.problems.isEmpty, faults.count >= Job.fewestRows, let first = faults.first {
                let error = TaskFileError(file: path, line: first.line, unit: first.unit, fault: first.fault, others: faults.count - 1)
                if task.mayBeJob(despite: error) { throw error }
            }
            found = faults
            return OpenedTask(family: read, file: nil)
        }
        guard opened.prepared == nil, found.isEmpty, needsSplitsOfJob(opened) else { return (opened, found) }
        do {
            let recognised = try await host.job(task, for: reading)
            host.environment.notify(
                "note: \(path) has too few rows to be split by hash, and is checked as 'improve' splits it; for 'run' and 'eval' to "
                    + "split it so, add --kind \(recognised.job.job.header.kind.rawValue)")
            return (recognised, [])
        } catch let error where error is JobError || error is TaskFileError {
            return (opened, [])
        }
    }

    /// A sentence on the job that `improve` would find, with its details; or only the reason why it would refuse the file.
    ///
    /// - Parameter recognised: The job as `run` reads it; nil for a plain task file.
    private func outlook(for reading: TaskReading, reusing recognised: PreparedJob? = nil, in environment: RunEnvironment) async throws -> (
        job: String, preview: JobPreview?
    ) {
        if let option = task.tableOption { return ("It has no \(option); give the column its usual name.", nil) }
        // `improve` can learn questions without an answer by votes, and may then split the answered rows differently.
        let mayVote = recognised?.hasBareResults == true || recognised?.job.header.kind == .shortAnswers
        if let recognised, !mayVote || recognised.job.rows.allSatisfy({ $0.reference != nil }) {
            return (recognised.job.summary(), JobPreview(recognised))
        }
        var reading = reading
        reading.learnsByVotes = true
        do {
            // This host is never prepared, so that no program starts and no judge connects a second time.
            return try await ProgramHost.with(in: environment) { host -> (job: String, preview: JobPreview?) in
                var prepared = try await PreparedJob(task, for: reading, host: host)
                try await prepared.noteRoundTrip(host: host)
                return (prepared.job.summary(), JobPreview(prepared))
            }
        } catch {
            try Task.checkCancellation()
            return ("It would refuse the file: \(error).", nil)
        }
    }

    /// Whether a file that only implies its verifier has enough rows for a job, but too few in a split by hash.
    private func needsSplitsOfJob(_ opened: OpenedTask) -> Bool {
        let rows: Int = opened.rowTask?.table.problems.count ?? 0
        guard task.verifier == nil, task.tableOption == nil, rows >= Job.fewestRows else { return false }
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
