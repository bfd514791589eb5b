import Foundation
import Testing

extension CommandLineTests {
    @Suite("a model that judges a task from a file")
    struct JudgeTaskTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        /// Chains in the form that the base model knows, without answers.
        private static let rows = (0..<300).map { #"{"prompt": "arithmetic \#(2 + $0 % 29)+\#(3 + $0 / 29)+\#(2 + $0 % 7)\n"}"# }

        /// What is said where the judge or its rubric cannot be used.
        static let refusals: [(arguments: [String], words: [String])] = [
            (["--verifier", "judge"], ["judge:MODEL", "judge:seedling"]),
            (["--verifier", "judge:seedlin"], ["--verifier judge:seedlin", "did you mean 'seedling'"]),
            (["--verifier", "judge:tinker+http://127.0.0.1:1/m"], ["--verifier judge:tinker", "training service"]),
            (["--verifier", "exact", "--rubric", "rubric.txt"], ["--rubric would have no effect"]),
            (["--verifier", "judge:seedling", "--rubric", "none.txt"], ["the rubric 'none.txt'", "no such file"]),
            (["--verifier", "judge:seedling", "--rubric", "empty.txt"], ["'empty.txt' is empty"]),
            (["--verifier", "judge:seedling", "--judge-key-file", "key"], ["--judge-key-file would have no effect"]),
            (["--verifier", "judge:seedling", "--task", "own.jsonl", "--rubric", "rubric.txt"], ["each row of own.jsonl has a rubric"]),
            (["--verifier", "judge:seedling", "--set", "backend.connections=2"], ["backend.connections", "no effect"]),
        ]

        @Test("is refused before any work where it cannot judge", arguments: refusals.indices)
        func refuses(index: Int) async throws {
            let (arguments, words) = Self.refusals[index]
            try await Workplace.with { place in
                try SumsFile.write(in: place, Self.rows)
                try SumsFile.write(in: place, named: "own.jsonl", Self.rows.map { $0.replacing("}", with: #", "rubric": "r"}"#) })
                try SumsFile.write(in: place, named: "rubric.txt", ["The number is right."])
                try SumsFile.write(in: place, named: "empty.txt", [" "])
                let task = arguments.contains("--task") ? [] : ["--task", "sums.jsonl"]
                let outcome = try await Program.run(["plan"] + task + arguments + Self.models, in: place.folder)
                #expect(outcome.failed(2, naming: words[0]), "\(outcome)")
                for word in words { #expect(outcome.errors.contains(word), "\(outcome)") }
            }
        }

        @Test("judges a run to the end, which goes on only with the same rubric")
        func run() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place, Self.rows)
                try SumsFile.write(in: place, named: "rubric.txt", ["The number is right."])
                let task = ["--task", "sums.jsonl", "--verifier", "judge:seedling", "--rubric", "rubric.txt", "--maximum-tokens", "40"]
                let settings = ["--set", "recipe.problems=80", "recipe.samplesPerProblem=2", "evaluation.samplesPerProblem=2"]
                let arguments = ["run", "expert-iteration", "--generations", "2", "--json", "--progress"] + task + Self.models + settings
                let program = place.start(arguments)
                #expect(await program.reaches { $0.contains("generation 2 of 2") })
                program.send(SIGKILL)
                #expect(try await program.end().wasKilled)

                let resume = ["run", "--resume", "last", "--json"] + Self.models
                try SumsFile.write(in: place, named: "rubric.txt", ["The number is wrong."])
                let other = try await Program.run(resume + ["--rubric", "rubric.txt"], in: place.folder)
                #expect(other.failed(2, naming: "another rubric", "leave --rubric out"), "\(other)")
                let unlike = try await Program.run(resume + ["--verifier", "exact"], in: place.folder)
                #expect(unlike.failed(2, naming: "verifier 'judge:seedling'"), "\(unlike)")
                let outcome = try await Program.run(resume + ["--verifier", "judge:seedling"], in: place.folder)
                let result = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                let page = try String(contentsOfFile: try #require(result["report"] as? String), encoding: .utf8)
                #expect(page.contains("judge/1 seedling ") && page.contains("The number is right.") && page.contains("--rubric"))
            }
        }

        @Test("judges from behind an endpoint as it does here, and is not asked by a plan")
        func endpoint() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place, Self.rows)
                let server = place.start(["serve", "--listen", "0", "--model", "seedling"] + Self.models)
                #expect(await server.reaches { $0.contains("serving '") && $0.hasSuffix("\n") })
                let address = try #require(server.errorsSoFar.firstMatch(of: /http:\/\/127\.0\.0\.1:[0-9]+\/v1/)).output
                let remote = "judge:openai+\(address)#seedling"
                let arguments = ["eval", "--task", "sums.jsonl", "--model", "seedling", "--maximum-tokens", "40", "--json"] + Self.models
                let here = try await Program.run(arguments + ["--verifier", "judge:seedling"], in: place.folder)
                let there = try await Program.run(
                    arguments + ["--verifier", remote, "--set", "backend.connections=4"], in: place.folder)
                #expect(here.code == 0 && here.output == there.output, "\(here) \(there)")
                let checked = try await place.run("check", "sums.jsonl", "--verifier", remote)
                #expect(checked.code == 0 && checked.output.contains("asked about blank responses only"), "\(checked)")
                server.send(SIGTERM)
                #expect(try await server.end().code == 0)

                let plan = try await Program.run(["plan", "--task", "sums.jsonl", "--verifier", remote] + Self.models, in: place.folder)
                #expect(plan.code == 0 && plan.output.contains("the judge is remote"), "\(plan)")
                let gone = try await place.run("check", "sums.jsonl", "--verifier", remote, "--set", "backend.patienceSeconds=0")
                #expect(gone.failed(1, naming: "--verifier \(remote)", "cannot be reached"), "\(gone)")
                let waiting = place.start(["check", "sums.jsonl", "--verifier", remote])
                #expect(await waiting.reaches { $0.contains("waiting for http://127.0.0.1") }, "an outage is told")
                waiting.send(SIGKILL)
                #expect(try await waiting.end().wasKilled)
            }
        }
    }
}
