import ArgumentParser
import Composition
import Reports
import Systems

struct SolversCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "solvers", abstract: "List the ways of answering that --solver takes, with their settings.")

    @Argument(help: "Show only this solver.")
    var name: String?

    @OptionGroup(title: "Output") var output: OutputOptions

    func run() throws {
        let console = output.console
        let solvers = try (name.map { [$0] } ?? SolverCatalogue.all.map { $0.card.slug }).map(SolverDescription.init)
        let text = solvers.map { solver in
            let width = solver.settings.map { $0.key.count + $0.value.count }.max() ?? 0
            let lines = solver.settings.map {
                "  \($0.key)=\($0.value)\(String(repeating: " ", count: width - $0.key.count - $0.value.count))  \($0.help)"
            }
            return (["\(solver.slug): \(solver.summary)"] + lines).joined(separator: "\n")
        }
        try console.show(solvers, text: text.joined(separator: "\n\n"))
    }
}
