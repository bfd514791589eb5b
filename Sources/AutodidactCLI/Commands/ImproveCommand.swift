public import ArgumentParser
import Autodidact
import Composition
public import Improvement
import Remote
import Reports
import Synchronization
import TaskLibrary
import Tensors

struct ImproveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "improve", abstract: "Make a model better at the rows of a file, within a time limit. Start here.",
        discussion: """
            It recognises the job from the rows, trains in stages, keeps the model that is best on held-out rows, and ends with one \
            test on rows that it never trained on, beside the base model and cheap baselines. 'autodidact apply' then answers new rows.

            For a model behind an API, or with --by notes, it improves the prompt: verified examples, then instructions, rules and plans. \
            Its budget of time, calls and tokens is never exceeded.
            """)

    @Argument(help: "Rows as CSV, JSON lines, JSON, Parquet or a workbook; a folder with a train file and a test file; or an API's log.")
    var file: String?
    @Option(help: "\(ModelName.help); or openai+http://HOST:PORT/v1#MODEL. (default: a SmolLM2 whose size suits the time and the cores)")
    var model: String?
    @Option(
        help: ArgumentHelp(
            "Continue a result with more rows, corrected rows or new labels: a run, an improvement, 'last', or an exported folder.",
            valueName: "result"))
    var from: String?

    @OptionGroup var limit: TimeOptions
    @Option(help: ArgumentHelp("A description of the task; it becomes the system message.", valueName: "text"))
    var instruction: String?

    @OptionGroup var job: JobOptions
    @OptionGroup var judged: VerifierOptions
    @Option(help: ArgumentHelp("The column of the prompt, or several with commas between them.", valueName: "column"))
    var promptField: String?
    @Option(help: ArgumentHelp("The column of the answer.", valueName: "column"))
    var answerField: String?
    @Option(
        help: ArgumentHelp(
            "Most tokens of a response. (default: by the given answers, else \(JSONLTask.defaultMaximumTokens))", valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.repetitions))
    var maximumTokens: Int?

    @Option(
        help: ArgumentHelp(
            "Certify a confidence above which at least this share of the answers is right, such as 97%.", valueName: "share"),
        transform: Share.read)
    var sure: Double?
    @Option(help: "Choose the best model, or the quickest predictor that is within the noise of it. (default: accuracy)")
    var prefer: ImprovementPreference?
    /// A server passes this to the process of a round.
    @Option(help: .hidden) var sureRisk: Double?
    @Option(
        name: .customLong("job"),
        help: ArgumentHelp("The job to learn from a log of several, as the note on the log numbers them. (default: 1)", valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var loggedJob: Int?

    @OptionGroup(title: "Labels that it asks for") var asking: AskingOptions
    @OptionGroup(title: "Notes in the prompt") var noting: NotingOptions
    @OptionGroup(title: HarnessOptions.title) var played: HarnessOptions

    @Option(help: "The random seed. (default: 1)", transform: WholeNumber.seed)
    var seed: UInt64?
    @Option(help: "\(PrecisionOptions.help). (default: fastest if an adapter of a local model is trained, else exact)")
    var precision: Precision?
    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Replace a planned setting in each stage that has it.", valueName: "key=value"))
    var assignments: [String] = []
    @Option(help: ArgumentHelp("Continue an improvement that was stopped: its id, a prefix of it, or 'last'.", valueName: "id"))
    var resume: String?
    @Option(help: ArgumentHelp("Write the figures of each stage into this folder, for TensorBoard.", valueName: "dir"))
    var tensorboard: String?
    @OptionGroup var remote: RemoteOptions
    @OptionGroup var programs: ProgramOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "This machine") var device: DeviceOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        if let sureRisk, sure == nil || !(sureRisk > 0 && sureRisk <= 0.05) {
            throw ValidationError("--sure-risk needs --sure, and must be above 0 and at most 0.05")
        }
        guard resume != nil else {
            if file == nil { throw ValidationError("name a file of rows, as in 'autodidact improve tickets.csv --time 20m'") }
            return
        }
        let texts = [
            file, model, from, job.firstGiven, judged.verifier, judged.rubric, instruction, promptField, answerField, noting.teacher,
            noting.notes,
        ]
        if texts.contains(where: { $0 != nil }) || noting.by != nil || seed != nil || sure != nil || loggedJob != nil
            || prefer != nil || !assignments.isEmpty
            || programs.isUnconfined || precision != nil || maximumTokens != nil || played.harness != nil || asking.isGiven
        {
            throw ValidationError("--resume continues with the file, model and time that were recorded; leave the other arguments out")
        }
    }

    private func request(in environment: RunEnvironment) throws -> ImprovementRequest {
        let isBudgeted = (noting.calls != nil || noting.tokens != nil) && model ?? from != nil
        var request = ImprovementRequest(file: file ?? "", seconds: limit.time ?? ImprovementRequest.defaultSeconds, model: model)
        (request.by, request.calls, request.tokens) = (noting.by, noting.calls, noting.tokens)
        (request.teacher, request.notes) = (noting.teacher, noting.notes)
        (request.test, request.database, request.instruction, request.kind) = (job.test, job.database, instruction, job.kind)
        (request.fields, request.seed) = (RowFields(prompt: promptField, answer: answerField), seed ?? request.seed)
        (request.settings, request.isUnconfined, request.precision) = (assignments, programs.isUnconfined, precision)
        (request.maximumTokens, request.harness) = (maximumTokens, played.harness)
        (request.ask, request.answers, request.embeddings) = (asking.ask, asking.answers, asking.embeddings)
        request.from = from
        request.sure = sure
        request.prefer = prefer
        request.sureRisk = sureRisk
        request.job = loggedJob
        request.verifier = judged.verifier
        request.rubric = judged.rubric
        // A budget of calls or tokens is not to be cut short by a time limit that the user never chose.
        if isBudgeted, limit.time == nil, try !request.asksTeacher(in: environment) { request.seconds = 86_400 }
        return request
    }

    mutating func run() async throws {
        let (command, console, id) = (self, output.console, ImprovementName(resume))
        var environment = RunEnvironment(console, models: models, engine: engine, device: device, remote: remote, store: store)
        (environment.tensorBoardFolder, environment.teacherKeyFile) = (tensorboard, noting.teacherKey.teacherKeyFile)
        environment.judgeKeyFile = judged.judgeKeyFile
        let options =
            CommandPlaces.option("--api-key-file", remote.keyFile) + CommandPlaces.option("--judge-key-file", judged.judgeKeyFile)
            + CommandPlaces.option("--teacher-key-file", noting.teacherKey.teacherKeyFile) + store.repeated + models.repeated
        let tellOfEnd: @Sendable () -> Void = {
            let early =
                command.asking.ask == nil && (command.noting.teacher == nil || command.noting.by == .notes)
                ? "stopped before any work" : "stopped; your answers are kept, and the same command continues"
            console.note(id.value.map { "stopped; resume with: autodidact improve --resume \($0)\(options)" } ?? early)
        }
        do {
            let result = try await TerminalAnnotator.askingForAnswers(on: console) { chosen in
                try await Interruption.shared.stopping(lastWords: tellOfEnd) { [environment] in
                    if let resume = command.resume {
                        return try await ImprovementRequest.resume(
                            resume, in: try command.store.openExisting(), environment: environment,
                            seconds: command.limit.time, calls: command.noting.calls, tokens: command.noting.tokens)
                    }
                    var request = try command.request(in: environment)
                    if let chosen { request.fields.answer = chosen }
                    return try await request.run(environment: environment, began: { id.value = $0 }, store: { try command.store.open() })
                }
            }
            try console.show(
                result, text: result.text(places: CommandPlaces(store: store.repeated, models: models.repeated), color: console.color))
        } catch is CancellationError {
            tellOfEnd()
            throw ExitCode(Ending.interrupted)
        } catch let error as OpenAIError where id.value != nil {
            tellOfEnd()
            throw error
        }
    }
}

extension ImprovementPreference: ExpressibleByArgument {}

/// The id of the improvement under way, for the message after a signal.
private final class ImprovementName: Sendable {
    private let name: Mutex<String?>

    init(_ name: String?) { self.name = Mutex(name) }

    var value: String? {
        get { name.withLock { $0 } }
        set { name.withLock { $0 = newValue } }
    }
}
