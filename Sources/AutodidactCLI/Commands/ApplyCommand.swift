import ArgumentParser
import Autodidact
import Composition
import Improvement
import NumberComposition
import RunStore
import Tensors
import Texts

struct ApplyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply", abstract: "Answer the rows of a file with the model that a run or an improvement made.",
        discussion: """
            Each row is written as it was, with 'response' and 'confidence', the chance that the response is right, or for free text \
            its expected chrF. If it is interrupted, the same command continues. Written responses also get 'truncated', those of a \
            fixed form 'malformed', and calculations their 'expression'. Further columns give the words of entities, parsed lists, and the \
            names of numbered labels. A model of numbers adds its own columns.
            """)

    @Argument(
        help: ArgumentHelp(
            "The id of a run or an improvement, a prefix of one, 'last', an exported folder, or any other model.", valueName: "run"))
    var name: String
    @Argument(help: "Rows as CSV, JSON lines, JSON, Parquet or a workbook.")
    var file: String
    @Option(
        name: .customLong("output"),
        help: ArgumentHelp("A new file that ends in .jsonl, .csv, .tsv, .xlsx or .parquet.", valueName: "file"))
    var path: String
    @Option(help: ArgumentHelp("The column of the prompt, if it differs from that of the training rows.", valueName: "column"))
    var promptField: String?
    @Option(help: ArgumentHelp("Notes in place of the run's own, such as an export that you have edited.", valueName: "file"))
    var notes: String?
    @Flag(help: "Add a column with the probability of each label.")
    var probabilities = false

    @Option(help: "The random seed, for a model of numbers that samples. (default: 1)", transform: WholeNumber.seed)
    var seed: UInt64?

    @OptionGroup var attempts: AttemptOptions
    @OptionGroup var solver: SolverSettingsOptions
    @OptionGroup var precision: PrecisionOptions
    @OptionGroup var remote: RemoteOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "This machine") var device: DeviceOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private func request() throws -> ApplyRequest {
        var request = ApplyRequest(run: name, file: file, output: path, promptField: promptField)
        (request.uses8BitWeights, request.precision) = (precision.uses8BitWeights, precision.products)
        request.uses8BitEncoders = precision.uses8BitEncoders
        (request.solver, request.notes) = (try solver.request(hasAttempts: attempts.isGiven), notes)
        request.attempts = attempts.request(check: solver.solver.attemptCheck)
        request.addsProbabilities = probabilities
        return request
    }

    private func applyNumbers() throws {
        guard try self.request() == ApplyRequest(run: name, file: file, output: path), remote.keyFile == nil, device.chosen == nil else {
            throw BadInput("'\(name)' is a model of numbers, which takes only the file, --output and --seed; leave the other options out")
        }
        var request = PredictRequest(model: name, file: file, output: path)
        if let seed { request.seed = seed }
        let summary = try request.run()
        let columns = summary.columns.joined(separator: ", ")
        try output.console.show(summary, text: "\(counted(summary.rows, "row")) written to \(summary.output), with \(columns)")
    }

    private static func flaws(in summary: ApplyRequest.Summary) -> String {
        var text = ""
        if let count = summary.truncatedResponses, count > 0 { text += "; \(counted(count, "response")) cut off at the token limit" }
        if let count = summary.truncatedInputs, count > 0 { text += "; \(counted(count, "prompt")) cut to the encoder's length" }
        if let count = summary.malformedResponses, count > 0 { text += "; \(counted(count, "response")) not in the form of the answers" }
        return text
    }

    mutating func run() async throws {
        if Numbers.isModel(name) { return try applyNumbers() }
        if seed != nil { throw BadInput("--seed is for the folder of a model of numbers, and '\(name)' is none; leave it out") }
        if name == "last" { _ = try store.openExisting() }
        let console = output.console
        let request = try request()
        let environment = RunEnvironment(console, models: models, engine: engine, device: device, remote: remote, store: store)
        let tellOfEnd: @Sendable () -> Void = { console.note("stopped; the same command continues from there") }
        do {
            let summary = try await Interruption.shared.stopping(lastWords: tellOfEnd) {
                try await request.run(environment: environment)
            }
            let unanswered =
                summary.unanswered > 0
                ? "; no response in \(counted(summary.unanswered, "row")) whose prompt is empty, too long or refused" : ""
            let weights = request.uses8BitWeights ? " with 8-bit weights" : ""
            let precision = summary.precision.map { " at precision \($0.rawValue)\(weights)" } ?? ""
            let way: String = summary.solver.map { " with solver \($0)" } ?? summary.winner.map { " with its \($0.shown)" } ?? ""
            let origin = (RunStore.resemblesID(summary.runID) ? "run " : "model ") + summary.runID
            let source = summary.improvement.map { "improvement \($0.shown)" } ?? origin
            let written = "\(counted(summary.rows, "row")) written to \(summary.output)"
            try console.show(summary, text: "\(written), answered by \(source)\(way)\(precision)\(unanswered)\(Self.flaws(in: summary))")
        } catch is CancellationError {
            tellOfEnd()
            throw ExitCode(Ending.interrupted)
        }
    }
}
