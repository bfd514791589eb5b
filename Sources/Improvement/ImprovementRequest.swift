public import Autodidact
public import Composition
import Foundation
import Remote
public import Reports
public import RunStore
import Systems
public import TaskLibrary
public import Tensors
import Texts

/// The part of a model that an improvement changes.
public enum ImprovementMeans: String, Sendable, Hashable, Codable, CaseIterable {
    /// Its weights, by training.
    case weights
    /// Its prompt, by notes.
    case notes
    /// First its system message, by notes, and then its weights.
    case notesAndWeights = "notes,weights"
    /// The same as `predictor`, under the name that records store.
    case encoder

    /// No language model: a sentence encoder with a task head, a model on words, or a blend of those.
    public static let predictor = ImprovementMeans.encoder
}

/// The quality by which an improvement chooses the model that answers.
public enum ImprovementPreference: String, Sendable, Hashable, Codable, CaseIterable {
    /// The best model on the held-out rows.
    case accuracy
    /// The quickest predictor that is within the noise of the best model.
    case speed
}

/// A request to improve a model on a file within a time limit: all arguments of `autodidact improve`.
///
/// It owns no algorithm. It recognises the job, writes ordinary `RunRequest`s that fit the time, records them, and tests the result.
///
/// ```swift
/// let request = ImprovementRequest(file: "tickets.csv", seconds: 600)
/// let result = try await request.run(in: store, environment: RunEnvironment(notify: { print($0) }))
/// print(result.headline, result.after.accuracy.value, "on", result.after.n, "rows")
/// ```
public struct ImprovementRequest: Sendable, Hashable, Codable {
    /// The path of a file of rows, or of a folder with a train file and a test file.
    public var file: String
    /// The time limit, from the start to the report; a model's download is not counted.
    public var seconds: Double
    /// The model, named as for a run; nil chooses one by the job, the time and the cores, and lets predictors compete with it.
    public var model: String?
    /// The result to continue, in place of `model`: a run, an improvement, `last`, or the folder of an exported model.
    ///
    /// Its rows keep their splits and are rehearsed, its labels stay, and the final test compares with it.
    public var from: String?
    /// The verifier, as `TaskRequest` names it; nil for that of the kind of job.
    public var verifier: String?
    /// The path of a rubric, for a model that judges.
    public var rubric: String?
    /// The path of a file whose rows take the place of the sealed split.
    public var test: String?
    /// The path of the SQLite file that queries run on; it is only read.
    public var database: String?
    /// A description of the task, which becomes the system message.
    public var instruction: String?
    /// The kind of job; nil recognises it from the rows.
    public var kind: JobKind?
    /// The columns of prompt and answer, if they cannot be inferred; several prompt columns have commas between them.
    public var fields = RowFields()
    /// The root of all random draws.
    public var seed: UInt64 = 1
    /// Assignments `key=value` that replace the planned settings in each stage that has the key.
    public var settings: [String] = []
    /// Whether programs that the model writes run without a sandbox.
    public var isUnconfined = false
    /// The precision of all stages and of the test; nil for the fastest if an adapter of a local model is trained, else exact.
    public var precision: Precision?
    /// The most tokens of a response; nil to choose it by the given answers.
    public var maximumTokens: Int?
    /// The user's agent, environment or tools, in which the rows are played; nil to judge one response to each.
    public var harness: Harness?

    /// The part of the model that is improved; nil for notes if the model is behind an API, else weights.
    ///
    /// Predictors compete with the language model only if this and `model` are nil.
    public var by: ImprovementMeans?
    /// The most calls of an improvement by notes; nil for no limit, or `defaultCalls` at an endpoint if `tokens` is nil too.
    ///
    /// For training, the most calls to `teacher`; nil for `defaultCalls`.
    public var calls: Int?
    /// The most tokens of an improvement by notes, prompts included; nil for no limit.
    public var tokens: Int?
    /// The model that writes notes from the failures; nil for the model itself.
    ///
    /// For training, the model that answers the rows without an answer, outside the time limit.
    public var teacher: String?
    /// The path of a file of notes to start from, which the base model then has too.
    public var notes: String?
    /// The number of answers up to which `RunEnvironment.annotator` is asked for labels, outside the time limit; nil asks for none.
    public var ask: Int?
    /// The path of the file that keeps these answers, and is only read without `ask`; nil for `FILE.answers.jsonl` if there is `ask`.
    public var answers: String?
    /// The sentence encoder that chooses the rows to ask about and labels the others, or `words`; nil for all-MiniLM-L6-v2.
    ///
    /// With this, `ask` or `answers`, the first stage is `aspl`. If predictors compete, it is their encoder too.
    public var embeddings: String?
    /// The share of the sure answers that must be right, such as 0.97, for which a threshold is certified; nil for none.
    public var sure: Double?
    /// The quality that chooses the model which answers; nil for accuracy.
    public var prefer: ImprovementPreference?
    /// The chance of a false certificate, if the rounds of a server share the usual 5 %.
    package var sureRisk: Double?
    /// The job to learn if the file is a log of several, by its place in the order of size, from 1; nil for the largest.
    public var job: Int?

    /// True if predictors compete for a job that they can learn; it is decided when the improvement starts.
    var admitsPredictors: Bool?
    /// The exact name of the continued result if a predictor answers for it; `from` then names its language model, or is nil.
    var fromWinner: String?
    /// The device of the worker that computes the language model, which is decided when the improvement starts; nil for the engine.
    var workerDevice: Device?

    /// The time limit unless another is given: twenty minutes.
    public static let defaultSeconds = 1_200.0
    /// The most calls to an endpoint unless a budget of calls or tokens is given.
    public static let defaultCalls = 3_000

    /// A request; the other properties can be set afterwards.
    public init(file: String, seconds: Double = defaultSeconds, model: String? = nil) {
        (self.file, self.seconds, self.model) = (file, seconds, model)
    }

    /// Improves the model within the time limit, and records stages, result and report in the store.
    ///
    /// Cancelling the task stops it, and `resume` continues it. `began` gets its id once the input has been accepted.
    ///
    /// - Throws: `BadInput`, `JobError` or `TaskFileError` before any training; later the errors of `RunRequest.run`.
    public func run(
        in store: RunStore, environment: RunEnvironment = RunEnvironment(), began: (String) -> Void = { _ in }
    ) async throws -> ImprovementResult {
        try await run(environment: environment.with(store), began: began, store: { store })
    }

    /// Continues an improvement that was stopped or killed, with the time that it had left; of a finished one it returns the result.
    ///
    /// - Parameter name: The improvement's id, a prefix of it, or `last`.
    public static func resume(
        _ name: String, in store: RunStore, environment: RunEnvironment = RunEnvironment()
    ) async throws -> ImprovementResult {
        try await resume(name, in: store, environment: environment, seconds: nil, calls: nil, tokens: nil)
    }

    /// Continues an improvement by notes with a new budget, which counts from its start; nil keeps a limit as it is.
    public static func resume(
        _ name: String, in store: RunStore, environment: RunEnvironment = RunEnvironment(), seconds: Double?, calls: Int?, tokens: Int?
    ) async throws -> ImprovementResult {
        let folder = try ImprovementFolder(named: name, in: store)
        var record = try folder.record()
        if seconds != nil || calls != nil || tokens != nil {
            guard record.request.means == .notes, record.result == nil else {
                let reason = record.result == nil ? "trains, and continues with the time that was recorded" : "is finished"
                throw BadInput("improvement \(record.id) \(reason); leave --time, --calls and --tokens out")
            }
            let old = record.request
            (record.request.seconds, record.request.calls, record.request.tokens) = (
                seconds ?? old.seconds, calls ?? old.calls, tokens ?? old.tokens
            )
            try record.request.validate()
            // Stages cannot follow a test that has begun.
            (record.testCeiling, record.ending) = (nil, record.testCeiling == nil ? nil : record.ending)
        }
        if let result = record.result { return try folder.publish(result) }
        let computing = try environment.with(store).continuing("improvement \(record.id)", begunOn: record.request.workerDevice)
        record.request.workerDevice = computing.workerDevice
        return try await ProgramHost.with(record.request.isUnconfined ? .none : .sandbox, in: computing) { host in
            try await Contest(continuing: try OpenImprovement(resuming: folder, record: record, in: store, host: host)).finish(
                isResumed: true)
        }
    }

    /// As `run(in:environment:began:)`, but the store is opened only once the input has been accepted.
    package func run(environment: RunEnvironment, began: (String) -> Void, store: () throws -> RunStore) async throws -> ImprovementResult {
        guard try asksTeacher(in: environment), let teacher = try await RunTeacher(teacher, environment: environment)
        else { return try await resolvingContest(in: environment).perform(environment: environment, began: began, store: store) }
        try checkRanges([("calls", calls, 1...1_000_000_000_000)])
        if let option = ask != nil ? "--ask" : answers != nil ? "--answers" : harness?.option {
            throw BadInput("--teacher answers the rows without an answer, and excludes \(option); leave one of them out")
        }
        var taught = environment
        taught.teacherKeyFile = nil
        // Bad arguments are refused before any call is paid for.
        var student = try student.resolvingContest(in: taught).student
        student.workerDevice = try student.computing(in: taught).workerDevice
        try student.validate()
        try taught.checkEncoderFolder(named: embeddings)
        let learned = try student.earlierWinner(in: taught)?.card ?? student.start(in: taught)?.card()
        var asking = try TeacherAsking(self, teacher: teacher, learned: learned, environment: environment)
        let answers = try await asking.run()
        student.fields = answers.fields
        // The encoder has chosen the rows, and training has no other use for it unless they have labels.
        if student.means != .encoder && !answers.areLabels { student.embeddings = nil }
        taught.teacherAnswers = answers
        return try await student.perform(environment: taught, began: began, store: store)
    }

    private func perform(environment given: RunEnvironment, began: (String) -> Void, store: () throws -> RunStore) async throws
        -> ImprovementResult
    {
        let environment = try computing(in: given)
        var request = self
        request.workerDevice = environment.workerDevice
        try request.validate()
        _ = try environment.tensorBoard()
        try await environment.fetchJudge(of: verifier)
        if teacher == nil { _ = try await RunTeacher(nil, environment: environment) }
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { host in
            let contest = try await Contest(starting: request, host: host, store: store)
            began(contest.open.record.id)
            return try await contest.finish(isResumed: false)
        }
    }

    /// The environment with the device of the run that this continues, unless it names another.
    private func computing(in environment: RunEnvironment) throws -> RunEnvironment {
        try environment.continuing(try start(in: environment)?.run?.manifest)
    }

    /// Whether the model is behind an OpenAI-compatible API.
    var isAtEndpoint: Bool { model?.hasPrefix("openai+") == true }

    /// The part of the model that is improved.
    var means: ImprovementMeans { by ?? (isAtEndpoint ? .notes : .weights) }

    /// The user's settings by their keys.
    var overrides: [String: String] {
        let pairs = settings.map {
            $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map { String($0).withoutOuterSpace }
        }
        return Dictionary(pairs.map { ($0[0], $0[1]) }) { $1 }
    }

    /// Refuses arguments that are out of range, or would have no effect.
    private func validate() throws {
        try TimeLimit.check(seconds)
        try harness?.validate()
        let counts = 1...1_000_000_000_000
        try checkRanges([
            ("maximum-tokens", maximumTokens, 1...CountLimits.repetitions), ("calls", calls, counts), ("tokens", tokens, counts),
            ("ask", ask, 1...ASPL.mostLabels),
        ])
        try Self.check(sure: sure)
        if let answer = fields.answer, fields.prompt?.split(separator: ",").contains(where: { $0 == answer }) == true {
            throw BadInput("--prompt-field has the column of the answer, '\(answer.shown)', which would give it away; leave that out")
        }
        if means == .encoder { return try checkNeedsNoLanguageModel() }
        if let askingOption, means == .notes {
            throw BadInput("\(askingOption) is for training, and this improves only the prompt; leave it out")
        }
        if workerDevice != nil, let model, isAtEndpoint || model.hasPrefix(ServiceAddress.prefix) {
            throw BadInput("--device is for local models, and '\(model.shown)' is remote; leave --device out")
        }
        if isAtEndpoint && means != .notes {
            throw BadInput("--by \(means.rawValue): a model at an endpoint cannot be trained; leave --by out to improve its prompt")
        }
        let given = [("--calls", calls != nil), ("--tokens", tokens != nil), ("--notes", notes != nil), ("--teacher", teacher != nil)]
        for case (let option, true) in given where means == .weights || means == .notesAndWeights && option != "--teacher" {
            let teacher = option == "--calls" && means == .weights ? "or --teacher to have rows answered, " : ""
            throw BadInput(
                "\(option) would have no effect on training; add --by notes to improve the prompt alone, \(teacher)or leave it out")
        }
        if means == .notes && precision == .fastest { throw BadInput("--precision fastest is for training; leave it out with notes") }
        try StageModel.check(settings, by: means)
    }

    /// Chooses the model if none is named, downloads it and the teacher while the clock is stopped, and returns its name.
    ///
    /// - Parameter mayChange: Whether another model may still take its place.
    mutating func fetchModels(environment: RunEnvironment, mayChange: Bool = false, pausing watch: inout Stopwatch) async throws -> String {
        let name = model ?? Self.defaultModel(seconds: seconds, cores: environment.cores.count), before = watch.seconds
        let cores = counted(environment.cores.count, "core")
        if model == nil { environment.notify("The \(mayChange ? "usual " : "")model is \(name), chosen for this time on \(cores).") }
        model = name
        try await environment.shelf().fetch([name, teacher], environment: environment)
        watch = Stopwatch(clock: environment.world.clock, from: before)
        return name
    }

    /// The model for a time limit on this many cores: the largest of a family that can train on about 300,000 tokens in that time.
    ///
    /// With less compute a smaller model that sees more rows does better. SmolLM2 is licensed under Apache 2.0 and needs no account.
    public static func defaultModel(seconds: Double, cores: Int) -> String {
        let coreMinutes = seconds / 60 * Double(cores)
        return "HuggingFaceTB/SmolLM2-\(coreMinutes >= 600 ? "1.7B" : coreMinutes >= 125 ? "360M" : "135M")-Instruct"
    }

    /// The seconds of a time such as `90s`, `20m`, `1.5h` or `1h30m`; nil if the text is not a time or has no unit.
    public static func seconds(in text: String) -> Double? {
        let plain = text.lowercased().filter { !$0.isWhitespace }.replacing(",", with: ".")
        let parts = plain.matches(of: /([0-9]+(?:\.[0-9]+)?)(days?|d|hours?|hrs?|h|minutes?|mins?|m|seconds?|secs?|s)/)
        guard !parts.isEmpty, parts.map(\.0).joined() == plain else { return nil }
        let units: [Character: Double] = ["d": 86_400, "h": 3_600, "m": 60, "s": 1]
        return parts.reduce(0) { $0 + (Double($1.1) ?? 0) * (units[$1.2.first ?? "s"] ?? 1) }
    }
}
