import Autodidact
import Foundation
import TaskLibrary
import TestSupport
import Testing

extension CommandLineTests {
    @Suite("problems that a model writes")
    struct WritingTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let writing =
            "run self-instruct --maximum-tokens 8 --set recipe.direction=backward recipe.steps=1 recipe.problemsPerStep=16 "
            + "recipe.samplesPerProblem=2 recipe.writing.lessons=160 recipe.writing.learningRate=0.002 evaluation.problems=6 "
            + "evaluation.samplesPerProblem=1 evaluation.sealedProblems=3"
        private static let reading =
            "run self-instruct --task rows.jsonl --verifier label --maximum-tokens 4 --generations 40 --json --progress "
            + "--set recipe.steps=1 "
            + "recipe.problemsPerStep=2 recipe.writing.lessons=0 evaluation.problems=6 evaluation.samplesPerProblem=1"

        private static func inPlace(_ work: (Workplace) async throws -> Void) async throws {
            try await Workplace.with { place in
                let rows = (0..<120).map {
                    #"{"prompt": "\#($0 * 7)\#($0 % 2 == 0 ? "+" : "*")1", "answer": "\#($0 % 2 == 0 ? "Sum" : "Mul")"}"#
                }
                try SumsFile.write(in: place, named: "rows.jsonl", rows)
                try await work(place)
            }
        }

        private static func run(_ line: String, in place: Workplace) async throws -> Program.Outcome {
            try await Program.run(line.split(separator: " ").map(String.init) + models, in: place.folder)
        }

        @Test("are exported as rows that the same verifier reads, also those of a rejected generation, and none of them tests")
        func exported() async throws {
            try await Self.inPlace { place in
                let run = try await Self.run(Self.writing + " --generations 2 --task rows.jsonl --verifier label", in: place)
                #expect(run.code == 0 && run.output.contains(/written +\d+ kept of 64 drafts/), "\(run)")
                #expect(run.output.contains("not checked: their truth is unknown"))
                let export = try await Self.run("export last --problems written.jsonl --json", in: place)
                let count = try #require((try json(export.output) as? [String: Any])?["problemCount"] as? Int, "\(export)")
                let text = try String(contentsOf: place.folder.appendingPathComponent("written.jsonl"), encoding: .utf8)
                let rows = try text.split(separator: "\n").map { try #require(try json(String($0)) as? [String: Any]) }
                #expect(rows.count == count && Set(rows.compactMap { $0["generation"] as? Int }) == [1, 2])
                #expect(Set(rows.compactMap { $0["answer"] as? String }) == ["Sum", "Mul"])
                let given = try String(contentsOf: place.folder.appendingPathComponent("rows.jsonl"), encoding: .utf8)
                #expect(rows.allSatisfy { !given.contains("\"\($0["prompt"] as? String ?? "")\"") })
                let task = try JSONLTask(Array((given + "\n" + text).utf8), file: "both.jsonl", verifier: LabelVerifier())
                #expect(task.problems.count == 120 + count && task.problems.suffix(count).allSatisfy { $0.problem.split == .train })
                #expect(try await Self.run("export last --problems written.jsonl", in: place).failed(2, naming: "written.jsonl"))
            }
        }

        @Test("that a search has solved in two generations are exported once, and are read back as calculations")
        func solved() async throws {
            try await Workplace.with { place in
                let rows = (0..<120).map { row in
                    let equation = row % 6 == 0 ? #", "equation": "\#(11 + row) + 3""# : ""
                    return #"{"prompt": "Add \#(11 + row) and 3.", "answer": \#(14 + row)\#(equation)}"#
                }
                try SumsFile.write(in: place, named: "rows.jsonl", rows)
                let search =
                    "run hard-em --task rows.jsonl --model seedling --generations 2 --no-gate --set recipe.steps=2 "
                    + "recipe.problemsPerStep=60 evaluation.problems=4 evaluation.sealedProblems=0 evaluation.samplesPerProblem=1"
                #expect(try await Self.run(search, in: place).code == 0)
                #expect(try await Self.run("export last --problems found.jsonl", in: place).code == 0)
                let text = try String(contentsOf: place.folder.appendingPathComponent("found.jsonl"), encoding: .utf8)
                let found: [String] = text.split(separator: "\n").map(String.init)
                #expect(found.count > 20 && found.allSatisfy { $0.contains(#""generation":2"#) })

                let both = rows.filter { $0.contains("equation") } + found
                try SumsFile.write(in: place, named: "both.jsonl", both)
                let check = try await place.run("check", "both.jsonl")
                #expect(check.output.contains("calculation, accepts \(both.count) of \(both.count) answers"), "\(check)")
            }
        }

        @Test("need the same material to resume")
        func material() async throws {
            try await Self.inPlace { place in
                try SumsFile.write(in: place, named: "sums.py", ["def add(a, b):", "    return a + b"])
                let program = place.start((Self.reading + " --material sums.py").split(separator: " ").map(String.init) + Self.models)
                #expect(await program.reaches { $0.contains("generation 2 of 40") })
                program.send(SIGINT)
                #expect(try await program.end().code == 130)
                try SumsFile.write(in: place, named: "sums.py", ["pass"])
                #expect(
                    try await Self.run("run --resume last", in: place).failed(2, naming: "was not created with the material", "sums.py"))
            }
        }

        @Test(
            "are refused in one line if an option would have no effect",
            arguments: [
                ("run grpo --material rows.jsonl", "recipes that do: "), ("plan self-instruct --material absent", "no such folder or file"),
                ("run self-instruct --material rows.jsonl --set recipe.direction=backward", "recipe.direction=forward"),
                ("run self-instruct --task rows.jsonl --verifier label --set recipe.writing.answering=program", "majority"),
            ])
        func refused(line: String, message: String) async throws {
            try await Self.inPlace { place in
                let outcome = try await Self.run(line, in: place)
                #expect(outcome.failed(2, naming: message), "\(outcome)")
            }
        }
    }
}
