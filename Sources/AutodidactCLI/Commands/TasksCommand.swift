import ArgumentParser
import Autodidact
import Composition
import Reports
import TaskLibrary
import Texts

struct TasksCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tasks", abstract: "The families of problems that a model can practise.", subcommands: [List.self, Show.self],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List all tasks, one line each.")

        @OptionGroup var output: OutputOptions

        mutating func run() throws {
            let (cards, console) = (TaskCatalogue.cards, output.console)
            try console.show(
                cards,
                text: table(
                    columns: [TextColumn("task"), TextColumn("levels"), TextColumn("default"), TextColumn("summary")],
                    rows: cards.map { [$0.slug, numbers($0.levels.map(\.number)), numbers($0.defaultLevels), $0.summary] },
                    width: console.width, color: console.color))
        }

        private func numbers(_ levels: [Int]) -> String { levels.map(String.init).joined(separator: ",") }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show one task: its levels, and an example of each with a right answer.")

        @Argument(help: "One of 'autodidact tasks'.") var name: String

        @Option(
            help: ArgumentHelp("Print this many training problems instead, as JSON lines with prompt, answer and level.", valueName: "n"),
            transform: WholeNumber.reader(1...CountLimits.items))
        var problems: Int?

        @OptionGroup var levels: LevelOptions
        @OptionGroup var programs: ProgramOptions
        @OptionGroup var output: OutputOptions

        func validate() throws {
            try WholeNumber.check([("problems", problems, 1...CountLimits.items)])
            if problems == nil && !levels.numbers.isEmpty { throw ValidationError("--level would have no effect without --problems") }
        }

        mutating func run() async throws {
            let console = output.console
            if let problems {
                let rows = try await ProblemRow.first(problems, of: name, levels: levels.numbers)
                return try console.show(rows, text: rows.map(\.line).joined(separator: "\n"))
            }
            let description = try await TaskDescription(of: name, isUnconfined: programs.isUnconfined, environment: RunEnvironment(console))
            try console.show(description, text: description.text(color: console.color))
        }
    }
}

extension TaskDescription {
    /// The description as text.
    func text(color: TerminalColor) -> String {
        let levels = table(
            columns: [TextColumn("level", isRightAligned: true), TextColumn("")],
            rows: task.levels.map { ["\($0.number)", $0.summary + (task.defaultLevels.contains($0.number) ? " (default)" : "")] },
            color: color)
        let shown = examples.map { example in
            let lines = [example.prompt, example.response].flatMap { $0.split(whereSeparator: \.isNewline) }.map { "  " + $0 }
            return "level \(example.level), difficulty \((example.difficulty * 10).rounded() / 10), \(example.verdict):\n"
                + lines.joined(separator: "\n")
        }
        return (["\(task.slug): \(task.summary)", levels] + shown + ["verifier \(verifier)"]).joined(separator: "\n\n")
    }
}

extension ProblemRow {
    /// The row as a line of JSON.
    var line: String { JSONNode.object(["prompt": .string(prompt), "answer": .string(answer), "level": .number("\(level)")]).text }
}
