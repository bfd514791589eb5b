import ArgumentParser
import Autodidact
import Composition
import Foundation
import Randomness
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
                    columns: [TextColumn("task"), TextColumn("levels"), TextColumn("default"), TextColumn("what it asks")],
                    rows: cards.map { [$0.slug, numbers($0.levels.map(\.number)), numbers($0.defaultLevels), $0.summary] },
                    width: console.width, color: console.color))
        }

        private func numbers(_ levels: [Int]) -> String { levels.map(String.init).joined(separator: ",") }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show one task: its levels, and an example of each with a right answer.")

        @Argument(help: "One of 'autodidact tasks'.") var name: String

        @Option(
            help: ArgumentHelp("Print so many training problems instead, as JSON lines with prompt, answer and level.", valueName: "n"),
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
            let (name, problems, levels, console) = (name, problems, levels, output.console)
            try await ProgramHost.with(programs.confinement, in: RunEnvironment(output.console)) { programs in
                let family = try programs.family(named: name)
                if let problems {
                    try levels.check(for: family.card)
                    let rows = try family.rows(problems, levels: levels.numbers)
                    return try console.show(rows, text: rows.map(\.line).joined(separator: "\n"))
                }
                try await programs.prepare()
                let description = await TaskDescription(family)
                try console.show(description, text: description.text(color: console.color))
            }
        }
    }
}

/// All that is known of a task, with an example of each level.
struct TaskDescription: Encodable {
    let task: TaskCard
    let verifier: String
    let examples: [Example]

    /// A problem with a right answer.
    struct Example: Encodable {
        let level: Int
        let difficulty: Double
        let prompt: String
        let response: String
        let isCorrect: Bool
        let verdict: String
    }

    init(_ family: any ProceduralFamily) async {
        task = family.card
        verifier = family.verifier.version
        var examples: [Example] = []
        for level in family.card.levels.map(\.number) {
            var stream = ProblemStream(family, split: .train, levels: [level], key: SeedTree(root: 1)("example", level))
            for problem in stream.next(1) {
                let response = family.oracleResponse(for: problem)
                let verdict = await family.verifier.verdict(on: response, for: problem)
                examples.append(
                    Example(
                        level: level, difficulty: family.difficulty(of: problem), prompt: problem.prompt, response: response,
                        isCorrect: verdict.isCorrect,
                        verdict: verdict.isCorrect ? "correct" : verdict.feedback))
            }
        }
        self.examples = examples
    }

    /// The description for people.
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

/// A problem of a task that comes with Autodidact, as a row of a file of problems.
struct ProblemRow: Encodable {
    let prompt: String
    /// What a right response comes to; one of them where several do.
    let answer: String
    let level: Int

    /// The row; nil where no right response is known.
    init?(_ problem: Problem, of family: any ProceduralFamily) {
        guard let answer = family.answer(in: family.oracleResponse(for: problem), to: problem.question) else { return nil }
        (prompt, self.answer, level) = (problem.prompt, answer, problem.level)
    }

    /// The row as a line of JSON.
    var line: String { JSONNode.object(["prompt": .string(prompt), "answer": .string(answer), "level": .number("\(level)")]).text }
}

extension ProceduralFamily {
    /// The first training problems of a list that is always the same, as rows.
    ///
    /// - Throws: `BadInput` for a task whose problems are met in several turns, which no row holds.
    func rows(_ count: Int, levels: [Int]) throws(BadInput) -> [ProblemRow] {
        if card.maximumTurns > 1 { throw BadInput("--problems: those of '\(card.slug)' take several turns, and a row of a file holds one") }
        var stream = problems(.train, levels: levels, key: SeedTree(root: 1)("rows"))
        return stream.next(count).compactMap { ProblemRow($0, of: self) }
    }
}
