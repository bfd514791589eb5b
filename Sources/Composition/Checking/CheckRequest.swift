import Autodidact
import LanguageModel
import Remote
import Reports
import TaskLibrary
import Tensors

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
        let cores = problems == nil ? Cores(1) : environment.cores
        let shelf = try await environment.shelf(with: [model])
        let name = try model.map { name throws(BadInput) in try ModelName(name, on: shelf) }
        let names = [name].compactMap(\.self)
        let backend = try RemoteSettings.resolved(settings, for: names, judge: task.judgePlace)
        // An endpoint exposes no tokenizer, but can still be evaluated.
        let isCounted = problems == nil || name?.place != .endpoint
        let reader = try (isCounted ? name : nil).map { try PromptReader($0, conversation: conversation, settings: backend, cores: cores) }
        let key = problems == nil ? nil : try environment.key(for: names)
        let answers =
            problems == nil ? nil : try AnswerFile.open(for: "check \(path)", by: names, isResumed: resumes, notify: environment.notify)
        try await environment.fetchJudge(of: task.verifier)
        return try await environment.interruptible(notice: "stopping") {
            try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
                let (verifier, fields) = (try task.rowVerifier(programs: programs), task.fields)
                let rows = try RowFile(try OpenedTask.bytes(of: path, asTask: fields), named: path, fields: fields)
                let (read, faults) = try JSONLTask.examine(rows, fields: fields, verifier: verifier, runner: programs.needed)
                try read.checkRubric()
                try await programs.prepare(backend: backend)
                let family = read.with(maximumTokens: task.maximumTokens ?? JSONLTask.defaultMaximumTokens)
                var examination = try await TaskExamination(
                    family, faults: faults, reader: reader, taught: reader?.taughtTasks ?? [], tell: environment.notify)
                try Task.checkCancellation()
                if let name, let problems, examination.refusal == nil {
                    let measured =
                        if let policy = reader?.policy {
                            await MeasuredPolicy(policy)
                        } else {
                            try await MeasuredPolicy(
                                name, on: shelf, cores: cores, conversation: conversation, key: key, settings: backend, host: programs)
                        }
                    examination.add(try await accuracy(of: measured, on: family, problems: problems, keeping: answers, in: environment))
                }
                return examination
            }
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
        of model: MeasuredPolicy, on task: JSONLTask, problems: Int, keeping answers: AnswerFile?, in environment: RunEnvironment
    ) async throws -> EvalResultJSON {
        var model = model
        if let answers { model.keep(answers.answers) }
        let measurement = try await AnswerFile.keeping(answers, notify: environment.notify) {
            let measurement = try await evaluation(
                of: model, on: task, levels: [], settings: EvaluationSettings(problems: problems), clock: environment.world.clock)
            if let note = measurement.note { environment.notify(note) }
            if let failure = measurement.failure { throw failure }
            return measurement
        }
        return EvalResultJSON(
            model: model.policy.name, task: task.card.slug, result: measurement.result, leftOut: measurement.leftOut, votedBy: task.votedBy,
            notes: measurement.conditions + measurement.notes)
    }
}
