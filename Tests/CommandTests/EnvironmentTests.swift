import Foundation
import Testing

extension CommandLineTests {
    @Suite("a run in a user's environment")
    struct EnvironmentTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]

        /// Two turns, whose rewards vary with the text.
        private static let game = """
            import json, sys, zlib
            for line in sys.stdin:
                request, reply = json.loads(line), {"repeatable": True, "episodes_at_once": 2}
                if request["type"] == "reset":
                    turns, reply = 0, {"observation": "arithmetic %d+%d\\n" % (request["row"]["id"], request["seed"] % 90)}
                elif request["type"] == "step":
                    turns += 1
                    reply = {"observation": "more\\n", "reward": zlib.crc32(request["action"].encode()) % 2 / 2, "done": turns == 2}
                print(json.dumps(reply))
            """

        private static let arguments =
            ["run", "grpo", "--model", "seedling", "--task", "goals.jsonl", "--env", "python3 game.py", "--maximum-tokens", "6"] + models
            + [
                "--generations", "2", "--no-gate", "--json", "--progress", "--set", "recipe.steps=3", "recipe.problemsPerStep=4",
                "recipe.samplesPerProblem=4", "recipe.temperature=2", "evaluation.problems=20", "evaluation.samplesPerProblem=1",
                "evaluation.sealedProblems=20",
            ]

        private static func prepare(_ place: Workplace, game: String = game) throws {
            try SumsFile.write(in: place, named: "goals.jsonl", (0..<300).map { #"{"id": \#($0)}"# })
            try SumsFile.write(in: place, named: "game.py", [game])
        }

        @Test("trains, and after a kill resumes to the same weights unless the script has changed")
        func resumes() async throws {
            let whole = try await Workplace.with { place in
                try Self.prepare(place)
                return try RunTests.weights(try await Program.run(Self.arguments, in: place.folder))
            }
            try await Workplace.with { place in
                #expect(
                    try RunTests.weights(try await Program.run(["models", "show", "seedling", "--json"] + Self.models, in: place.folder))
                        != whole)
                try Self.prepare(place)
                let program = place.start(Self.arguments), resume = ["run", "--resume", "last", "--json"] + Self.models
                #expect(await program.reaches { $0.contains("generation 2 of 2") })
                program.send(SIGKILL)
                #expect(try await program.end().wasKilled)
                try Self.prepare(place, game: Self.game + "\n# changed")
                let refused = try await Program.run(resume, in: place.folder)
                #expect(refused.failed(2, naming: "environment/1"), "\(refused)")
                try Self.prepare(place)
                #expect(try RunTests.weights(try await Program.run(resume, in: place.folder)) == whole)
            }
        }

        @Test("eval --test plays new goals with the result of an improvement, whose rows had no answers")
        func testsImprovement() async throws {
            let game = """
                import json, sys
                for line in sys.stdin:
                    request, reply = json.loads(line), {}
                    if request["type"] == "reset":
                        number = request["row"]["n"]
                        reply = {"observation": "%d+1" % number}
                    elif request["type"] == "step":
                        reply = {"correct": request["action"].strip() == "done" and number < 1009}
                    print(json.dumps(reply), flush=True)
                """
            try await Workplace.with { place in
                try SumsFile.write(in: place, named: "game.py", [game])
                try SumsFile.write(in: place, named: "goals.jsonl", (0..<60).map { #"{"n": \#($0), "episode": ["done"]}"# })
                try SumsFile.write(in: place, named: "test.jsonl", (1000..<1012).map { #"{"n": \#($0)}"# })
                let command = "python3 -S game.py"
                let improved = try await place.run(
                    "improve", "goals.jsonl", "--env", command, "--model", "seedling", "--time", "5h", "--maximum-tokens", "8")
                try #require(improved.code == 0, "\(improved)")
                let outcome = try await place.run("eval", "--model", "last", "--test", "test.jsonl", "--env", command, "--json")
                try #require(outcome.code == 0, "\(outcome)")
                let result = try #require(try json(outcome.output) as? [String: Any])
                let greedy = try #require(result["greedy"] as? [String: Any])
                #expect(result["n"] as? Int == 12)
                #expect(greedy["value"] as? Double == 0.75)
            }
        }
    }
}
