import ArgumentParser
import Autodidact
import Backends
import Composition
import LanguageModel
import Remote
import Reports
import RunStore
import TaskLibrary
import Tensors
import Texts

struct CheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check a file of problems and its verifier, before a run.",
        discussion: """
            Every row with a fault is listed, and what a run would take for training, held-out and sealed problems. Exit code 2 where a \
            run would refuse the file.

            What --verifier may name, and when a response is right then: \(VerifierName.list).
            """)

    @Argument(help: "A file of problems: JSON lines, JSON, CSV or Parquet, plain or gzipped.") var task: String?

    /// The same as 'run' and 'eval' have it.
    @Option(name: .customLong("task"), help: .hidden) var named: String?

    @Option(help: ArgumentHelp("Check a file of preferences instead, as 'run --preferences' reads it.", valueName: "file"))
    var preferences: String?

    @OptionGroup var own: OwnTaskOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        help: """
            Count the tokens of prompts as this model sees them: a name from 'autodidact models', a directory, OWNER/NAME, or tinker+…; to \
            be measured also openai+…
            """)
    var model: String?

    @Option(
        help: ArgumentHelp(
            "Measure the model too, on so many held-out problems with \(EvaluationSettings().samplesPerProblem) samples each.",
            valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var problems: Int?

    @Option(help: ArgumentHelp("\(ConversationHelp.text).", valueName: "format"))
    var conversation = ConversationFormat.automatic

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "How a model or a judge elsewhere is asked: a backend setting of 'autodidact plan', such as backend.tokenizer=DIR.",
            valueName: "key=value"))
    var assignments: [String] = []

    @OptionGroup var remote: RemoteOptions
    @OptionGroup var resumption: ResumptionOptions

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func validate() throws {
        if let named, let task { throw ValidationError("'\(task)' and --task \(named) name a file each; check one after the other") }
        task = task ?? named
        try WholeNumber.check([("problems", problems, 1...CountLimits.items)])
        guard (task == nil) != (preferences == nil) else {
            throw ValidationError(
                task == nil
                    ? "missing <task>: name a file of problems, or one of preferences with --preferences"
                    : "--preferences has a file checked instead of '\(task ?? "")'; check one after the other")
        }
        let unread = [("--model", model != nil), ("--unsafe-exec", programs.isUnconfined), (own.firstGiven ?? "", own.firstGiven != nil)]
        if preferences != nil, let (option, _) = unread.first(where: \.1) {
            throw ValidationError("\(option) would have no effect with --preferences")
        }
        try ConversationHelp.check(conversation)
        guard model == nil else {
            for (option, isGiven) in [
                ("--cores", engine.count != nil && !own.request().judgesHere), ("--api-key-file", remote.keyFile != nil),
                ("--resume", resumption.resume),
            ]
            where isGiven && problems == nil {
                throw ValidationError("\(option) would have no effect without --problems")
            }
            return
        }
        let given = [
            ("--conversation", conversation != ConversationFormat.automatic),
            ("--models", models.folder != nil && !own.request().judgesHere),
            ("--problems", problems != nil), ("--cores", engine.count != nil && !own.request().judgesHere),
            ("--set", !assignments.isEmpty && own.request().judgePlace != .endpoint), ("--api-key-file", remote.keyFile != nil),
            ("--resume", resumption.resume),
        ]
        for (option, isGiven) in given where isGiven {
            throw ValidationError("\(option) would have no effect without --model")
        }
        if own.maximumTokens != nil { throw ValidationError("--maximum-tokens would have no effect without --model") }
    }

    mutating func run() async throws {
        if let preferences { return try examine(preferences: preferences) }
        let task = task ?? ""
        guard TaskName.isFile(task) else {
            throw TaskName.refusal(of: task)
                ?? BadInput("'\(task)' is not the path of a file; tasks that come with Autodidact are checked by its tests")
        }
        let (path, console, own) = (task, output.console, own)
        let cores = problems == nil ? Cores(1) : engine.cores
        let conversation = conversation
        let shelf = try await models.shelf(with: model, console: console)
        let name = try model.map { name throws(BadInput) in try ModelName(name, on: shelf) }
        let names = [name].compactMap(\.self)
        let backend = try RemoteSettings.resolved(assignments, for: names, judge: own.request().judgePlace)
        // An endpoint does not tell how it counts, and can be measured all the same.
        let isCounted = problems == nil || name?.place != .endpoint
        let reader = try (isCounted ? name : nil).map {
            try PromptReader($0, conversation: conversation, settings: backend, cores: cores)
        }
        let problems = problems
        let key = problems == nil ? nil : try remote.key(for: names)
        let answers = problems == nil ? nil : try resumption.answerFile(of: "check \(task)", by: names, console: console)
        let (confinement, environment) = (programs.confinement, try await own.environment(models, engine, console: console))
        let examination = try await Interruption.shared.stopping {
            console.note("stopping")
        } perform: {
            try await ProgramHost.with(confinement, in: environment) { programs in
                let verifier = try own.request().rowVerifier(programs: programs)
                let rows = try RowFile(try OpenedTask.bytes(of: path, asTask: own.fields), named: path, fields: own.fields)
                let (task, faults) = try JSONLTask.examine(rows, fields: own.fields, verifier: verifier, runner: programs.needed)
                try task.checkRubric()
                try await programs.prepare(backend: backend)
                let room = own.maximumTokens ?? JSONLTask.defaultMaximumTokens
                var examination = try await TaskExamination(
                    task.with(maximumTokens: room), faults: faults, reader: reader, taught: reader?.taughtTasks ?? [],
                    tell: console.note)
                try Task.checkCancellation()
                if let name, let problems, examination.refusal == nil {
                    let measured =
                        if let policy = reader?.policy {
                            await MeasuredPolicy(policy)
                        } else {
                            try await MeasuredPolicy(
                                name, on: shelf, cores: cores, conversation: conversation, key: key, settings: backend, host: programs)
                        }
                    examination.add(
                        try await accuracy(
                            of: measured, on: task.with(maximumTokens: room), problems: problems, keeping: answers, console: console))
                }
                return examination
            }
        }
        try console.show(examination, text: examination.text(color: console.color))
        if let refusal = examination.refusal { throw BadInput(refusal) }
    }
}

/// What a model solves of a file's held-out problems; `answers` keeps those of one at an endpoint until it is measured.
private func accuracy(
    of model: MeasuredPolicy, on task: JSONLTask, problems: Int, keeping answers: AnswerFile?, console: Console
) async throws -> EvalResultJSON {
    var model = model
    if let answers { model.keep(answers.answers) }
    let measurement: AccuracyMeasurement
    do {
        measurement = try await evaluation(
            of: model, on: task, levels: [], settings: EvaluationSettings(problems: problems), clock: SystemClock())
        if let note = measurement.note { console.note(note) }
        if let failure = measurement.failure { throw failure }
    } catch {
        answers?.tellWhatIsKept(after: error, console)
        throw error
    }
    try answers?.remove()
    return EvalResultJSON(
        model: model.policy.name, task: task.card.slug, result: measurement.result, leftOut: measurement.leftOut, votedBy: task.votedBy,
        notes: measurement.conditions + measurement.notes)
}
