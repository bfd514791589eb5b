import Foundation
import Testing

extension CommandLineTests {
    @Suite("a user's check gets whole rows")
    struct WholeRowTests {
        /// The function accepts any response, if its columns belong to the prompt; only the odd rows have `note`.
        private static let function = """
            def reward(prompts, completions, number, note, **kwargs):
                assert prompts[0].startswith(f"arithmetic {number[0]}+") and bool(note[0]) == bool(int(number[0]) % 2), (prompts, note)
                return [1]
            """
        private static let program = """
            #!/usr/bin/env -S python3 -I
            import json, sys
            for request in map(json.loads, sys.stdin):
                assert request["prompt"].startswith(f"arithmetic {request['row']['number']}+") and "note" in request["row"]
                print(json.dumps({"correct": True}), flush=True)
            """

        private static func prepare(_ place: Workplace) throws {
            func rows(_ numbers: Range<Int>, prompt: String = "prompt", between: String = " ") -> [String] {
                numbers.map { number in
                    let note = number % 2 == 1 ? #", "note": "odd""# : ""
                    return #"{"\#(prompt)": "arithmetic \#(number)+3",\#(between)"number": \#(number), "answer": \#(number + 3)\#(note)}"#
                }
            }
            let table = ["prompt;number;answer;note"] + (0..<120).map { "arithmetic \($0)+3;\($0);\($0 + 3);\($0 % 2 == 1 ? "odd" : "")" }
            let files = [
                "rows.jsonl": rows(0..<120).joined(separator: "\n"), "test.jsonl": rows(200..<216).joined(separator: "\n"),
                "texts.jsonl": rows(0..<120, prompt: "text").joined(separator: "\n"), "rows.csv": table.joined(separator: "\r\n"),
                "rows.json": "[\n" + rows(0..<120, between: "\r\n  ").joined(separator: ",\n") + "\n]",
                "reward.py": function, "check.py": program, "token.py": "raise SystemExit('not the standard module')",
            ]
            for (name, text) in files { try Data((text + "\n").utf8).write(to: place.folder.appendingPathComponent(name)) }
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: place.folder.path + "/check.py")
        }

        @Test(
            "as verifier and as reward, from files of any form",
            arguments: [
                "--task rows.jsonl --verifier python:reward.py", "--task rows.jsonl --verifier ./check.py",
                "--task rows.csv --verifier python:reward.py:reward", "--task rows.json --verifier ./check.py",
                "--task texts.jsonl --verifier python:reward.py", "--test test.jsonl --verifier ./check.py",
                "--task rows.jsonl --verifier regex:(?s).* --reward own=python:reward.py",
                "--task rows.jsonl --test test.jsonl --verifier regex:(?s).* --reward own=./check.py",
            ])
        func evaluation(options: String) async throws {
            try await Workplace.with { place in
                try Self.prepare(place)
                let words = "eval --model seedling --k 1 --problems 6 --maximum-tokens 4 --json \(options)".split(separator: " ")
                let outcome = try await Program.run(words.map(String.init), in: place.folder)
                let result = try JSONSerialization.jsonObject(with: Data(outcome.output.utf8)) as? [String: Any]
                #expect((result?["greedy"] as? [String: Double])?["value"] == 1, "\(outcome)")
            }
        }

        @Test("check accepts a function for which the answers are only references")
        func references() async throws {
            try await Workplace.with { place in
                try Self.prepare(place)
                let function = "def reward(completions, answer): return [f'boxed {answer[0]}' in completions[0]]"
                try Data(function.utf8).write(to: place.folder.appendingPathComponent("boxed.py"))
                let outcome = try await place.run("check", "rows.jsonl", "--verifier", "python:boxed.py")
                #expect(outcome.code == 0, "\(outcome)")
            }
        }

        @Test("a stored job keeps the columns, so it needs the user's files no more")
        func storedJob() async throws {
            try await Workplace.with { place in
                try Self.prepare(place)
                let run = try await place.run(
                    "run", "practice", "--model", "seedling", "--task", "rows.jsonl", "--test", "test.jsonl", "--verifier",
                    "python:reward.py", "--maximum-tokens", "4", "--set", "generations=1", "recipe.steps=1", "recipe.problemsPerStep=2",
                    "evaluation.samplesPerProblem=1")
                #expect(run.code == 0, "\(run)")
                for name in ["rows.jsonl", "test.jsonl"] {
                    try FileManager.default.removeItem(at: place.folder.appendingPathComponent(name))
                }
                let tasks = place.folder.appendingPathComponent(".autodidact/tasks")
                let stored = try #require(try FileManager.default.contentsOfDirectory(atPath: tasks.path).first)
                let again = try await place.run(
                    "eval", "--model", "seedling", "--task", "\(tasks.path)/\(stored)/task.job", "--verifier", "python:reward.py", "--k",
                    "1",
                    "--maximum-tokens", "4")
                #expect(again.code == 0 && !again.errors.contains("could not be judged"), "\(again)")
            }
        }
    }
}
