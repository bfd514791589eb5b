import ArgumentParser
import Autodidact
import Composition
import LanguageModel
import Remote
import TaskLibrary

struct CheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Show how 'improve' would read a file of rows, and check its answers.",
        discussion: """
            It names the job and its columns, counts the training, held-out and test rows, shows one row as the model will see it, and \
            lists every faulty row. The exit code is 2 if a run would refuse the file, unless a note says that --kind is enough.

            The verifiers, and the responses that each accepts: \(VerifierName.list).
            """)

    @Argument(help: "A file of rows: JSON lines, JSON, CSV or Parquet, plain or gzipped.") var task: String?

    /// The file as an option, as `run` and `eval` take it.
    @Option(name: .customLong("task"), help: .hidden) var named: String?

    @Option(help: ArgumentHelp("Check a file of preferences instead, as 'run --preferences' reads it.", valueName: "file"))
    var preferences: String?

    @OptionGroup var own: OwnTaskOptions
    @OptionGroup var job: JobOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        help: """
            Count tokens with this model's tokenizer: a name from 'autodidact models', a directory, a run, OWNER/NAME, or tinker+…; with \
            --problems also openai+…. After an improvement, the file is read as 'improve --from' reads it.
            """)
    var model: String?

    @Option(
        help: ArgumentHelp(
            "Also evaluate the model, on this many held-out rows with \(EvaluationSettings().samplesPerProblem) samples each.",
            valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var problems: Int?

    @Option(help: ArgumentHelp("\(ConversationHelp.text).", valueName: "format"))
    var conversation = ConversationFormat.automatic

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "A backend setting of a remote model or judge, as 'autodidact plan' lists them, such as backend.tokenizer=DIR.",
            valueName: "key=value"))
    var assignments: [String] = []

    @OptionGroup var remote: RemoteOptions
    @OptionGroup var resumption: ResumptionOptions

    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func validate() throws {
        if let named, let task { throw ValidationError("'\(task)' and --task \(named) each name a file; check one after the other") }
        task = task ?? named
        try WholeNumber.check([("problems", problems, 1...CountLimits.items)])
        guard (task == nil) != (preferences == nil) else {
            throw ValidationError(
                task == nil
                    ? "missing <task>: name a file of rows, or one of preferences with --preferences"
                    : "'\(task ?? "")' and --preferences each name a file; check one after the other")
        }
        let reading = own.firstGiven ?? job.firstGiven
        let unread = [("--model", model != nil), ("--unsafe-exec", programs.isUnconfined), (reading ?? "", reading != nil)]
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
        let console = output.console
        let environment = RunEnvironment(console, models: models, engine: engine, remote: remote, own: own, store: store)
        let refusal: String?
        if let preferences {
            let findings = try CheckRequest.examine(preferences: preferences, environment: environment)
            try console.show(findings, text: findings.text(color: console.color))
            refusal = findings.refusal
        } else {
            var request = CheckRequest(task: job.adding(to: own.request(task)), model: model, problems: problems)
            (request.conversation, request.settings) = (conversation, assignments)
            (request.resumes, request.isUnconfined) = (resumption.resume, programs.isUnconfined)
            let examination = try await TerminalAnnotator.askingForAnswers(on: console) { chosen in
                if let chosen { request.task.fields.answer = chosen }
                return try await request.run(environment: environment)
            }
            try console.show(examination, text: examination.text(color: console.color))
            refusal = examination.refusal
        }
        if let refusal { throw BadInput(refusal) }
    }
}
