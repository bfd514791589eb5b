import Foundation
import Testing

extension CommandLineTests {
    @Suite("named rewards")
    struct RewardTests {
        private static let rows = (0..<120).map { #"{"prompt": "arithmetic \#($0 + 2)+3+4\n", "answer": \#($0 + 9), "pattern": "[^x]*"}"# }

        /// Writes the rows, and a program that gives every response a quarter after it has run a statement.
        private static func prepare(_ place: Workplace, first statement: String = "pass") throws {
            try SumsFile.write(in: place, named: "rows.jsonl", rows)
            let program = """
                #!/usr/bin/env python3
                import json, os, sys
                for line in sys.stdin:
                    \(statement)
                    print(json.dumps({"id": json.loads(line)["id"], "correct": True, "score": 0.25}), flush=True)
                """
            let file = place.folder.appendingPathComponent("tone.py")
            try program.write(to: file, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: file.path)
        }

        @Test("eval combines a program, a pattern of the rows, a judge and brevity")
        func evaluation() async throws {
            try await Workplace.with { place in
                try Self.prepare(place)
                let outcome = try await place.run(
                    "eval", "--model", "seedling", "--task", "rows.jsonl", "--verifier", "number", "--problems", "4", "--k", "1",
                    "--maximum-tokens", "24", "--reward", "tone:2=./tone.py", "--reward", "form=regex", "--reward", "short=brevity:2",
                    "--reward", "liked:0=judge:seedling", "--responses", "said.jsonl")
                let said = try String(contentsOf: place.folder.appendingPathComponent("said.jsonl"), encoding: .utf8)
                #expect(outcome.code == 0 && outcome.errors.contains("passing each of the rewards task, tone, form, short"), "\(outcome)")
                #expect(
                    said.contains("tone 0.25, form 1.0, short 0.") && said.contains("more than 2") && said.contains(", liked "), "\(said)")
            }
        }

        @Test(
            "rewards that cannot work are refused by name before the work",
            arguments: [
                ("a=./tone.py", "no verdict on a blank response"), ("a=./none.py", "none.py"), ("a=brevty", "did you mean 'brevity'"),
                ("a=brevity:0", "number of characters"), ("a=number", "write a=task"), ("a=sql", "rows.jsonl:1"),
            ])
        func refusal(reward: String, words: String) async throws {
            try await Workplace.with { place in
                try Self.prepare(place, first: "sys.exit(3)")
                let outcome = try await place.run(
                    "eval", "--model", "seedling", "--task", "rows.jsonl", "--verifier", "number", "--reward", reward)
                #expect(outcome.failed(2, naming: "--reward a: ", words), "\(outcome)")
            }
        }

        @Test("a run ends if a reward's program changes, and resumes without options once that is restored")
        func resume() async throws {
            try await Workplace.with { place in
                let changing = """
                    with open("requests", "ab") as log: log.write(b".")
                        if os.path.getsize("requests") > 60 and not os.path.exists("changed"):
                            open("changed", "w").close()
                            with open(sys.argv[0], "a") as program: program.write("# changed")
                            sys.exit(1)
                    """
                try Self.prepare(place, first: changing)
                let ended = try await place.run(
                    "run", "grpo", "--model", "seedling", "--task", "arithmetic", "--reward", "tone=./tone.py", "--protect-reward", "tone",
                    "--set", "generations=1", "levels=1", "recipe.steps=2", "recipe.problemsPerStep=4", "evaluation.problems=16",
                    "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=4")
                #expect(ended.failed(1, naming: "tone.py' was changed while it was judging"), "\(ended)")
                #expect(try await place.run("run", "--resume", "last").failed(2, naming: "tone:1.0 = command/1 tone.py"))
                try Self.prepare(place, first: changing)
                #expect(try await place.run("run", "--resume", "last", "--reward", "tone:2=./tone.py").failed(2, naming: "rewards.named"))
                let resumed = try await place.run("run", "--resume", "last", "--json")
                #expect(try resumed.code == 0 && json(resumed.output) is [String: Any], "\(resumed)")
            }
        }

        @Test("a file that is read as a job is refused as one")
        func job() async throws {
            try await Workplace.with { place in
                try Self.prepare(place)
                let outcome = try await place.run("plan", "grpo", "--task", "rows.jsonl", "--kind", "numbers", "--reward", "a=exact")
                #expect(outcome.failed(2, naming: "--reward a: ", "is read as a job"), "\(outcome)")
            }
        }

        @Test("a built-in task has no rows for a verifier to read")
        func builtIn() async throws {
            try await Workplace.with { place in
                let outcome = try await place.run("plan", "grpo", "--task", "translation", "--reward", "a=exact")
                #expect(outcome.failed(2, naming: "--reward a: ", "regex:PATTERN"), "\(outcome)")
            }
        }
    }
}
