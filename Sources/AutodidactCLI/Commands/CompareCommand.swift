import ArgumentParser
import Autodidact
import Composition
import Improvement
import Reports
import RunStore
import TaskLibrary
import Tensors

struct CompareCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare", abstract: "Find out which recipes or solvers win on your rows, at equal tokens.",
        discussion: """
            Each contestant starts from the same model and gets the same number of tokens. All are tested on the same rows, pair by \
            pair, with Holm's correction. A file is read as improve reads it, unless --verifier or another option of eval says how. \
            If it is interrupted, the same command continues.

            The contestant 'predictor' searches for a predictor as 'improve --by predictor' does. It uses no tokens, so it gets an equal \
            share of the time instead. Its settings are embeddings and seconds.
            """)

    @Argument(
        help: ArgumentHelp(
            "Two or more of 'autodidact recipes', 'autodidact solvers' and predictor, each as NAME or NAME:key=value,…",
            valueName: "contestant"))
    var contestants: [String] = []

    @OptionGroup var task: TaskOptions

    @Option(
        help: """
            \(ModelName.help), or for solvers openai+http://HOST:PORT/v1#MODEL. (default: a SmolLM2 for a file, else \
            \(RunRequest.defaultModel))
            """)
    var model: String?

    @OptionGroup var limit: TimeOptions

    @Option(
        help: ArgumentHelp(
            "The tokens of each contestant, in place of --time; the result is then repeatable, except for a predictor's.", valueName: "n"),
        transform: WholeNumber.reader(CompareRequest.tokenRange))
    var tokens: Int?

    @Option(
        help: ArgumentHelp("The number of test rows. (default: as many as the time allows, at most 1,000)", valueName: "n"),
        transform: WholeNumber.reader(CompareRequest.rowRange))
    var rows: Int?

    @Option(help: ArgumentHelp("A description of the task; it becomes the system message.", valueName: "text"))
    var instruction: String?

    @OptionGroup var job: JobOptions

    @Option(help: "The random seed of all training. (default: 1)", transform: WholeNumber.seed)
    var seed: UInt64?

    @Option(help: "\(PrecisionOptions.help). (default: fastest if a local model gets an adapter, else exact)")
    var precision: Precision?

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting of the model, or of all contestants that have it.", valueName: "key=value"))
    var assignments: [String] = []

    @Option(help: ArgumentHelp("The critic of the solvers that can use one: a run that kept one, or a model.", valueName: "run|model"))
    var critic: String?

    @Option(help: ArgumentHelp("The teacher of the recipes that can learn from one.", valueName: "model"))
    var teacher: String?

    @OptionGroup var teacherKey: TeacherKeyOptions

    @Option(help: ArgumentHelp("Preferences for the recipes that can learn from them.", valueName: "file"))
    var preferences: String?

    @Option(name: .customLong("output"), help: ArgumentHelp("The plot, as SVG. (default: a file in the store)", valueName: "file"))
    var plot: String?

    @OptionGroup var remote: RemoteOptions
    @OptionGroup var programs: ProgramOptions

    @OptionGroup(title: HarnessOptions.title) var played: HarnessOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private var request: CompareRequest {
        var request = CompareRequest(contestants, task: task.own.request(task.task ?? RunRequest.defaultTask), model: model)
        (request.seconds, request.tokens, request.rows, request.levels) = (limit.time, tokens, rows, task.levels.numbers)
        (request.test, request.database, request.instruction, request.kind) = (job.test, job.database, instruction, job.kind)
        (request.seed, request.precision, request.settings) = (seed ?? request.seed, precision, assignments)
        (request.critic, request.teacher, request.preferences) = (critic, teacher, preferences)
        (request.output, request.isUnconfined) = (plot, programs.isUnconfined)
        request.task.harness = played.harness
        return request
    }

    mutating func run() async throws {
        let (console, request, store) = (output.console, request, store)
        var environment = RunEnvironment(console, models: models, engine: engine, remote: remote, own: task.own, store: store)
        environment.teacherKeyFile = teacherKey.teacherKeyFile
        let tellOfEnd: @Sendable () -> Void = {
            console.note("stopped; the same command continues after the contestants that have finished")
        }
        do {
            let result = try await Interruption.shared.stopping(lastWords: tellOfEnd) { [environment] in
                try await request.run(environment: environment) { creating in
                    creating || RunStore.isTaken(store.folder) ? try store.open() : nil
                }
            }
            try console.show(result, text: result.text(color: console.color))
        } catch is CancellationError {
            tellOfEnd()
            throw ExitCode(Ending.interrupted)
        }
    }
}
