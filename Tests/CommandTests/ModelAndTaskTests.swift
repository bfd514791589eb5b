import Foundation
import Testing

extension CommandLineTests {
    @Suite("one model, one task")
    struct ModelAndTaskTests {
        private static let few = "--set recipe.steps=2 evaluation.samplesPerProblem=1 retention.tasks= --maximum-tokens 4"

        /// The commands, each with places for a model and a task.
        private static let commands = [
            "eval": "eval --model MODEL --task TASK --k 1 --problems 2 --maximum-tokens 4",
            "check": "check TASK --model MODEL",
            "study": "study p-true --model MODEL --task TASK --problems 2 --k 2 --maximum-tokens 4",
            "run": "run sft --model MODEL --task TASK " + few,
            "plan": "plan sft --model MODEL --task TASK " + few,
            "compare": "compare sft direct --model MODEL --task TASK --tokens 2000 --maximum-tokens 4",
            "vote": "vote prompts.jsonl --by exact --model MODEL --samples 2 --maximum-tokens 4",
            "apply": "apply MODEL new.csv --output OUTPUT.csv",
        ]

        private func write(_ name: String, _ lines: [String], in place: Workplace) throws {
            try Data(lines.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent(name))
        }

        private func rows(_ numbers: Range<Int>) -> [String] {
            ["text,category"] + numbers.map { $0.isMultiple(of: 2) ? "\($0) + 1,s" : "\($0) * 1,p" }
        }

        @discardableResult
        private func succeed(_ command: String, in place: Workplace) async throws -> [String: Any] {
            let words = command.split(separator: " ").map(String.init)
            let outcome = try await Program.run([words[0], "--json"] + words.dropFirst(), in: place.folder)
            #expect(outcome.code == 0, "\(command): \(outcome.errors)")
            return outcome.code == 0 ? try JSONSerialization.jsonObject(with: Data(outcome.output.utf8)) as? [String: Any] ?? [:] : [:]
        }

        @Test("each command takes each name of a result, and each way to read a file")
        func table() async throws {
            try await Workplace.with { place in
                try write("rows.csv", rows(0..<100), in: place)
                try write("new.csv", rows(100..<140), in: place)
                try write("prompts.jsonl", [#"{"prompt": "7 + 1"}"#], in: place)
                let result = try await succeed("improve rows.csv --model seedling --verifier exact --time 1h", in: place)
                let id = try #require(result["id"] as? String)
                let run = try #require(result["runID"] as? String)
                try await succeed("export last --model better", in: place)
                let measured = try await succeed("eval --model last --compare better --test new.csv", in: place)
                #expect(measured["n"] as? Int == 40 && measured["won"] as? Int == 0 && measured["lost"] as? Int == 0)

                let cells = [(id, "rows.csv"), (run, "rows.csv --test new.csv --kind labels"), ("better", "rows.csv --verifier exact")]
                for (name, command) in Self.commands.sorted(by: { $0.key < $1.key }) {
                    // A plan probes the machine for seconds, and opens model and task by the code of `run`.
                    for (model, task) in name == "plan" ? Array(cells.prefix(1)) : cells {
                        let line = command.replacing("OUTPUT", with: model).replacing("MODEL", with: model).replacing("TASK", with: task)
                        try await succeed(line, in: place)
                    }
                }
            }
        }
    }
}
