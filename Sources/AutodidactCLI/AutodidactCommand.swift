import ArgumentParser
import Composition
import NumberComposition
import Tensors

/// The command line: parses, runs the command, and turns every failure into one line and an exit code.
@main
struct AutodidactCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "autodidact",
        abstract: "A language model teaches itself a task that can be checked, and proves that it got better.",
        discussion: """
            Start with 'autodidact improve FILE --time 20m' on rows of your own. Without a file, try 'autodidact run': it takes the \
            embedded base model, lets it practise, keeps only what is better on problems it has not seen, and ends with a comparison \
            of before and after, and an HTML report.

            Exit codes: 0 done, 1 the work failed, 2 wrong usage or bad input, 130 interrupted.
            """,
        version: Versions.engine,
        subcommands: [PythonCommand.self],
        groupedSubcommands: [
            CommandGroup(
                name: "Main",
                subcommands: [ImproveCommand.self, ApplyCommand.self, EvalCommand.self, ServeCommand.self, ExportCommand.self]),
            CommandGroup(
                name: "Data and model",
                subcommands: [CheckCommand.self, VoteCommand.self, ModelsCommand.self, TasksCommand.self]),
            CommandGroup(
                name: "Method",
                subcommands: [
                    CompareCommand.self, RunCommand.self, PlanCommand.self, RecipesCommand.self, SolversCommand.self, FitCommand.self,
                ]),
            CommandGroup(name: "Result", subcommands: [RunsCommand.self, ReportCommand.self, RollbackCommand.self]),
            CommandGroup(name: "Research", subcommands: [StudyCommand.self, PretrainCommand.self]),
            CommandGroup(name: "Machine", subcommands: [DoctorCommand.self, BenchCommand.self]),
        ]
    )

    static func main() async {
        Allocator.returnLargeBlocks()
        Numbers.install()
        Interruption.shared.watch()
        do {
            let words = CommandLineWords(Array(CommandLine.arguments.dropFirst()))
            try words.check()
            let all = words.all
            try await StatusLine.shared.during {
                try await Interruption.shared.stopping {
                    var command = try parseAsRoot(all)
                    if var command = command as? any AsyncParsableCommand {
                        try await command.run()
                    } else {
                        try command.run()
                    }
                }
            }
        } catch {
            Ending(of: error, arguments: Array(CommandLine.arguments.dropFirst())).leave()
        }
    }
}
