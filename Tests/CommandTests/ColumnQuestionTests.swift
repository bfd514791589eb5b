import Foundation
import Testing

extension CommandLineTests {
    @Suite("The question which column holds the answers")
    struct ColumnQuestionTests {
        private static let question = "Which column of rows.csv holds the answers?"
        /// A command that runs its arguments on a pseudo-terminal, and types its own input there.
        private static let terminal = "python3 -c 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))'"

        /// Runs a command on a file with two columns that could hold the answers; on a terminal, all its words are in `output`.
        private func outcome(of command: String, typing lines: String, onTerminal: Bool = true) async throws -> Program.Outcome {
            try await Workplace.with { place in
                let rows = ["text,Fach,Ort"] + (0..<90).map { "lamp \($0) is broken,\(["bulb", "wiring", "switch"][$0 % 3]),k\($0 % 2)" }
                try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
                return try await place.run(through: "printf '\(lines)' | \(onTerminal ? Self.terminal : "") \"$1\" \(command)")
            }
        }

        @Test(
            "is repeated until a reply names a column, with which the command goes on",
            arguments: ["check rows.csv", "improve rows.csv --by predictor --embeddings words --cores 1"])
        func answered(command: String) async throws {
            let asked = try await outcome(of: command, typing: #"7\n2\n"#)
            #expect(asked.code == 0 && asked.output.contains(Self.question), "\(asked)")
            #expect(asked.output.ranges(of: "Type its number").count == 2, "\(asked)")
            #expect(asked.output.contains("to skip this question, add: --answer-field Ort"), "\(asked)")
            #expect(asked.output.contains("answers in 'Ort'"), "\(asked)")
        }

        @Test("ends with the refusal if the reply is empty")
        func stopped() async throws {
            let asked = try await outcome(of: "check rows.csv", typing: #"\n"#)
            #expect(asked.code == 2 && asked.output.contains(Self.question), "\(asked)")
            #expect(asked.output.contains("such as: --answer-field Fach"), "\(asked)")
        }

        @Test("is not asked in a pipe, or with --json")
        func notAsked() async throws {
            let piped = try await outcome(of: "check rows.csv", typing: #"2\n"#, onTerminal: false)
            #expect(piped.failed(2, naming: "such as: --answer-field Fach") && !piped.errors.contains(Self.question), "\(piped)")
            let json = try await outcome(of: "check rows.csv --json", typing: #"2\n"#)
            #expect(json.code == 2 && !json.output.contains(Self.question), "\(json)")
        }
    }
}
