import ArgumentParser
import Composition
import Systems

/// The options that choose a solver, for `eval`, `apply` and `serve`.
struct SolverOptions: ParsableArguments {
    @Option(
        name: .customLong("solver"),
        help: ArgumentHelp(
            "Answer in this way: \(SolverCatalogue.all.map { $0.card.slug }.joined(separator: ", ")). "
                + "'autodidact solvers' lists their settings, which --set changes.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("The critic of the solver: a run that kept one, or a model.", valueName: "run|model"))
    var critic: String?

    /// The solver with its own assignments, and the remaining assignments.
    func request(among assignments: [String]) throws(BadInput) -> (solver: SolverRequest?, others: [String]) {
        let own = assignments.filter { name == nil ? $0.hasPrefix(SolverRequest.prefix) : !$0.hasPrefix("backend.") }
        guard let name else {
            if critic != nil { throw BadInput("--critic would have no effect without --solver") }
            if let first = own.first { throw BadInput("--set \(first) would have no effect without --solver") }
            return (nil, assignments)
        }
        return (SolverRequest(name, settings: own, critic: critic), assignments.filter { !own.contains($0) })
    }
}

/// A solver with its settings, for commands that have no other settings.
struct SolverSettingsOptions: ParsableArguments {
    @OptionGroup var solver: SolverOptions

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting of the solver, such as solver.attempts=16.", valueName: "key=value"))
    var assignments: [String] = []

    func request() throws(BadInput) -> SolverRequest? {
        guard let name = solver.name else {
            if let first = assignments.first { throw BadInput("--set \(first) would have no effect without --solver") }
            return try solver.request(among: []).solver
        }
        return SolverRequest(name, settings: assignments, critic: solver.critic)
    }
}
