import ArgumentParser
import Autodidact
import Composition
import Reports
import RunStore

struct ReportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Write the HTML report of a run or an improvement: one file that needs no network.")

    @Argument(help: ArgumentHelp(StoreOptions.nameHelp))
    var name: String

    @Option(
        name: .customLong("output"),
        help: ArgumentHelp("The file to write. (default: reports/RUN.html or improvements/ID/report.html in the store)", valueName: "file"))
    var path: String?

    @Option(help: ArgumentHelp("Also write the plot of held-out accuracy as an SVG file.", valueName: "file"))
    var plot: String?

    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() throws {
        for case (let path?, let option) in [(path, "--output"), (plot, "--plot")] { _ = try OutputPath.file(path, for: option) }
        let options = self.store
        let store = try options.openExisting()
        if plot == nil, let winner = try store.winner(named: name), winner.isFinished, winner.runID == nil {
            let report = try store.writeReport(of: name, to: path)
            try output.console.show(["runID": "", "improvement": winner.improvement, "report": report], text: report)
            return
        }
        let run = try store.run(named: name)
        let id = run.id
        let report = try store.writeReport(of: name, to: path, places: CommandPlaces(store: options, model: run.manifest.model))
        var paths = ["runID": id, "report": report]
        paths["improvement"] = try store.improvement(withStage: run)?.id
        if let plot { paths["plot"] = try store.writePlot(of: id, to: plot) }
        try output.console.show(paths, text: [paths["report"], paths["plot"]].compactMap(\.self).joined(separator: "\n"))
    }
}
