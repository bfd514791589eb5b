import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Reports
import Tensors

struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measure the speed of the engine on this machine, beside what its matrix products alone allow.",
        discussion: """
            Leave the machine otherwise idle: times are wall times. Without --work it measures everything but scaling, which takes some \
            minutes, and longer for a large model. Each figure is printed when it is there, the quick ones first.
            """)

    @Option(help: ArgumentHelp("Measure only this model: \(names.joined(separator: " or ")).", valueName: "model"))
    var only: String?

    @Option(help: "Measure a model of your own instead: a name from 'autodidact models', a directory, or OWNER/NAME[@REVISION] of the hub.")
    var model: String?

    @Option(help: ArgumentHelp("Measure only this work.", valueName: "work"))
    var work: BenchWork?

    @OptionGroup var precision: PrecisionOptions

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private static let names = BenchModel.sizes.map(\.name)

    func validate() throws {
        if let only, !Self.names.contains(only) {
            throw ValidationError("--only is '\(only)'; allowed: \(Self.names.joined(separator: ", "))")
        }
        if model != nil && only != nil { throw ValidationError("--model and --only exclude each other; name one") }
        if precision.weights != .exact && (model == nil || work?.changesWeights != false) {
            throw ValidationError("--weights is for --model with --work sample, adapter, encode or machine")
        }
        if models.folder != nil && model == nil { throw ValidationError("--models would have no effect without --model") }
        guard model != nil || only != nil else { return }
        if work == .scaling { throw ValidationError("--work scaling measures models of its own; leave --model and --only out") }
        if work == .sandbox { throw ValidationError("--work sandbox measures no model; leave --model and --only out") }
    }

    mutating func run() async throws {
        let console = output.console
        var measurements: [Measurement] = []
        let tell = { (measurement: Measurement) in
            measurements.append(measurement)
            if !console.isJSON { try console.print(Self.text(measurement, isFirst: measurements.count == 1, color: console.color)) }
        }
        if work == .scaling {
            try await ScalingBench(cores: engine.cores) { console.note("measuring \($0)") }.measure(tell: tell)
        } else {
            // The quick things first: programs in sandboxes take seconds, a large model minutes.
            if work == .sandbox || (work == nil && model == nil && only == nil) { try await measureSandbox(console, tell: tell) }
            if work != .sandbox { try await measureModels(console, tell: tell) }
        }
        if console.isJSON { try console.show(measurements, text: "") }
    }

    private func measureModels(_ console: Console, tell: (Measurement) throws -> Void) async throws {
        let shelf = try await models.shelf(with: model, console: console)
        let own = try model.map { name throws(BadInput) in try shelf.place(name) }
        let asked = work.map { [$0] } ?? BenchWork.ofModels
        // One's own model is read once for work that leaves its weights as they are, and once for the rest.
        for asked in model == nil ? [asked] : [asked.filter { !$0.changesWeights }, asked.filter(\.changesWeights)] {
            for model in asked.isEmpty ? [] : try benched(own, weights: asked.contains(where: \.changesWeights) ? .changing : precision.use)
            {
                console.note("measuring \(model.name) on \(counted(engine.cores.count, "core"))")
                let bench = Bench(model: model, cores: engine.cores)
                for kind in asked { try await bench.measure(kind, tell: tell) }
            }
        }
    }

    /// Tells the line of programs in sandboxes; only notes why where they were not asked for and cannot be made.
    private func measureSandbox(_ console: Console, tell: (Measurement) throws -> Void) async throws {
        console.note("measuring programs in sandboxes")
        let measurement: Measurement
        do {
            measurement = try await SandboxBench(cores: engine.cores).measurement()
        } catch {
            if work != nil || error is CancellationError { throw error }
            return console.note("note: programs in sandboxes are not measured: \(error)")
        }
        try tell(measurement)
    }

    private func benched(_ own: ModelShelf.Place?, weights use: WeightUse) throws -> [BenchModel] {
        if let own { return [try BenchModel(own.folder, named: shortName(own.name), weights: use)] }
        return try BenchModel.sizes.filter { only == nil || only == $0.name }.map { try BenchModel($0) }
    }

    /// A figure as a line of a table whose columns are known before its rows, under their titles where it is the first.
    private static func text(_ measurement: Measurement, isFirst: Bool, color: TerminalColor) -> String {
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
