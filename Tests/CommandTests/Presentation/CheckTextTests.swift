import Foundation
import Testing

extension CommandLineTests {
    @Suite("The words of check and eval on a user's rows")
    struct CheckTextTests {
        private static let labels = ["text,label"] + (0..<120).map { "day \($0),\($0 % 2 == 0 ? "even" : "odd")" }

        /// Multiple-choice rows whose questions repeat, and whose answers depend on the unread `premise`.
        private static let choices: [String] = (0..<200).map { (row: Int) -> String in
            let options = #""choice1": "up \#(row)", "choice2": "down \#(row)", "label": \#((row + row / 2) % 2)"#
            return #"{"premise": "p\#(row / 2)", "question": "\#(row % 2 == 0 ? "cause" : "effect")", \#(options)}"#
        }

        private func output(_ words: [String], of lines: [String]) async throws -> Program.Outcome {
            try await Workplace.with { place in
                try Data(lines.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.txt"))
                return try await Program.run(words, in: place.folder)
            }
        }

        @Test("check begins with the job, a row and the notes, in the words of improve")
        func lead() async throws {
            let checked = try await output(["check", "rows.txt"], of: Self.labels + ["day 0,even"])
            let parts = checked.output.components(separatedBy: "\n\n")
            try #require(checked.code == 0 && parts.count == 2, "\(checked)")
            #expect(parts[0].hasPrefix("How 'autodidact improve' would read rows.txt:\nThe rows were taken for labels"))
            #expect(parts[0].contains("One row as the model will see it:"))
            #expect(parts[0].contains("note: 1 row repeats an earlier prompt"))
            #expect(!checked.errors.contains("note: "), "\(checked)")
            #expect(parts[1].contains("120: 72 training, 24 held-out, 24 test"))
            #expect(parts[1].contains("a misread file may have none either"))
            for word in ["problem", "sealed", "level", "likeness", "another split"] { #expect(!checked.output.contains(word), "\(word)") }
        }

        @Test("for a plain task file, check shows the split of improve before that of run, which JSON keeps")
        func twoSplits() async throws {
            let rows: [String] = (0..<200).map { #"{"question": "Which is \#($0)?", "choices": ["\#($0)", "none"], "answer": "A"}"# }
            let checked = try await output(["check", "rows.txt"], of: rows)
            #expect(checked.output.contains("120 answers to learn from, 40 held out for validation, 40 for the test"), "\(checked)")
            #expect(checked.output.contains(/200: 120 training, 40 held-out, 40 test\n +'run' and 'eval' have another split/), "\(checked)")
            let result = try json(try await output(["check", "rows.txt", "--json"], of: rows).output) as? [String: Any]
            let improved = (result?["preview"] as? [String: Any])?["splits"] as? [String: Int]
            #expect(improved == ["train": 120, "held-out": 40, "sealed": 40])
            #expect(try #require(result?["splits"] as? [String: Int]) != improved)
        }

        @Test("check gives the note of improve on a column that multiple-choice prompts lack")
        func missingColumn() async throws {
            let checked = try await output(["check", "rows.txt"], of: Self.choices)
            #expect(checked.output.contains("column 'premise' tells them apart"), "\(checked)")
        }

        @Test("check says first that improve would refuse a file")
        func refused() async throws {
            let checked = try await output(["check", "rows.txt", "--verifier", "number"], of: [#"{"prompt": "1+1", "answer": 2}"#])
            #expect(checked.output.hasPrefix("How 'autodidact improve' would read rows.txt:\nIt would refuse the file: "), "\(checked)")
        }

        @Test("eval counts the rows of a file as rows", arguments: [["--task", "3 held-out rows"], ["--test", "3 test rows"]])
        func evaluation(pair: [String]) async throws {
            let words = ["eval", "--model", "seedling", "--problems", "3", "--k", "1", pair[0], "rows.txt"]
            let measured = try await output(words, of: Self.labels)
            #expect(measured.output.contains(pair[1]), "\(measured)")
        }
    }
}
