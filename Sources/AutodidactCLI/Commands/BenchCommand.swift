public import ArgumentParser
public import Benchmarks
import Composition
import Reports

struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measure the speed of the engine on this machine, beside the roofline of its matrix products.",
        discussion: """
            Leave the machine otherwise idle: times are wall times. Without --work it measures everything but adapter, cores and scaling, \
            in some minutes, and longer for a large model. Each figure is printed as soon as it is known, the quick ones first.
            """)

    @Option(help: ArgumentHelp("Measure only this model: \(BenchRequest.syntheticModels.joined(separator: " or ")).", valueName: "model"))
    var only: String?

    @Option(help: "Measure this model instead: a name from 'autodidact models', a directory, a run, or OWNER/NAME[@REVISION] of the hub.")
    var model: String?

    @Option(help: ArgumentHelp("Measure only this work.", valueName: "work"))
    var work: BenchWork?

    @Option(
        help: ArgumentHelp(
            "Measure --work train, sample or adapter at this batch size; repeat the option for more.", valueName: "sequences"))
    var batch: [Int] = []

    @Flag(
        help: """
            With --model and --work adapter, time the shortcuts of practice. Figures ending in 'plain' have none, and 'tolerance' has \
            training.vocabularyTolerance=0.01. To that, 'screen' adds training.screensVocabulary, 'cache' adds the screen and \
            training.quantizedCache, '8bit' adds training.quantized, and 'both' adds 8-bit weights and the 8-bit cache.
            """)
    var shortcuts = false

    @OptionGroup var precision: PrecisionOptions

    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private var request: BenchRequest {
        var request = BenchRequest(work: work, model: model, only: only)
        (request.uses8BitWeights, request.precision) = (precision.uses8BitWeights, precision.products)
        request.batches = batch.isEmpty ? nil : batch
        request.comparesShortcuts = shortcuts
        return request
    }

    func validate() throws {
        try precision.validateWithoutPredictors()
        do { try request.validate() } catch { throw ValidationError(error.description) }
        if models.folder != nil && model == nil { throw ValidationError("--models would have no effect without --model") }
        if !store.repeated.isEmpty && model == nil { throw ValidationError("--store would have no effect without --model") }
    }

    mutating func run() async throws {
        let console = output.console
        var isFirst = true
        let environment = RunEnvironment(console, models: models, engine: engine, store: store)
        let measurements = try await request.run(environment: environment) { measurement in
            if !console.isJSON { try console.print(Self.text(measurement, isFirst: isFirst, color: console.color)) }
            isFirst = false
        }
        if console.isJSON { try console.show(measurements, text: "") }
    }

    /// A figure as a table row with fixed column widths, under the column titles if it is the first.
    private static func text(_ measurement: BenchMeasurement, isFirst: Bool, color: TerminalColor) -> String {
        let columns = [
            ("name", 26), ("model", 12), ("batch", -5), ("length", -6), ("cores", -5), ("value", -8), ("unit", 10), ("roofline", -8),
            ("with OpenBLAS", -13), ("share", -7),
        ]
        let cells = [
            measurement.name, measurement.model, "\(measurement.batch)", "\(measurement.length)", "\(measurement.cores)",
            Figures.count(measurement.value), measurement.unit, measurement.roofline.map(Figures.count) ?? "–",
            measurement.rooflineOpenBLAS.map(Figures.count) ?? "–", measurement.share.map { Figures.percent($0) } ?? "–",
        ]
        func padded(_ cells: [String]) -> [String] {
            zip(cells, columns).map { cell, column in
                let blanks = String(repeating: " ", count: max(0, abs(column.1) - cell.count))
                return column.1 < 0 ? blanks + cell : cell + blanks
            }
        }
        let row = table(columns: columns.map { _ in TextColumn("") }, rows: [padded(cells)])
        return isFirst ? table(columns: padded(columns.map(\.0)).map { TextColumn($0) }, rows: [], color: color) + "\n" + row : row
    }
}

extension BenchWork: ExpressibleByArgument {}
