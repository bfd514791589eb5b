import Foundation
import Testing

extension CommandLineTests {
    @Suite("prompts without answers")
    struct VoteTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        /// Those of `SumsFile`, without their answers.
        private static let prompts = SumsFile.rows.map { $0.replacing(/, "answer": [-0-9]+/, with: "") }
        private static let short = ["--maximum-tokens", "60"]
        private static let run =
            [
                "run", "expert-iteration", "--generations", "2", "--json", "--progress", "--task", "prompts.jsonl", "--verifier",
                "vote:number",
            ]
            + short + models
            + [
                "--set", "recipe.problems=150", "recipe.samplesPerProblem=2", "recipe.sequencesPerStep=32",
                "evaluation.samplesPerProblem=2", "gate.confidence=0.6",
            ]

        private func vote(_ arguments: String..., in place: Workplace) async throws -> Program.Outcome {
            try await Program.run(["vote"] + arguments + ["--by", "number"] + Self.short + Self.models, in: place.folder)
        }

        @Test("get the majority's, the same by every equal call, in a file that the printed command trains on")
        func vote() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place, named: "prompts.jsonl", Self.prompts + Self.prompts.prefix(2))
                let told = try await vote("prompts.jsonl", "--output", "voted.jsonl", "--json", in: place)
                let result = try #require(try json(told.output) as? [String: Any], "\(told)")
                let labelled = try #require(result["labelled"] as? Int)
                #expect(labelled > 100 && result["prompts"] as? Int == 300 && result["samples"] as? Int == 16 && result["accuracy"] == nil)
                #expect(told.errors.contains("2 rows left out"))
                func text(_ name: String) throws -> String {
                    try String(contentsOf: place.folder.appendingPathComponent(name), encoding: .utf8)
                }
                let voted = try text("voted.jsonl")
                #expect(voted.split(separator: "\n").count == labelled && voted.contains(#""voted_by":"seedling","voters":16}"#))
                let again = try await vote("prompts.jsonl", "--output", "again.jsonl", "--cores", "1", in: place)
                #expect(again.code == 0 && again.output.contains("of 300, on which 50.0 % of the samples agree"), "\(again)")
                #expect(try text("again.jsonl") == voted)

                let next = try #require(result["next"] as? String)
                #expect(next.hasPrefix("autodidact run grpo --task voted.jsonl --verifier number --maximum-tokens 60"), "\(next)")
                let plan = next.replacing("autodidact run", with: "\"$1\" plan")
                #expect(try await place.run(through: plan).errors.contains("the majority vote of seedling"))
                let check = try await place.run("check", "voted.jsonl", "--verifier", "number")
                #expect(check.code == 0 && check.output.contains("the majority vote of seedling"), "\(check)")

                let replaced = try await vote("prompts.jsonl", "--output", "voted.jsonl", in: place)
                #expect(replaced.failed(2, naming: "--output", "'voted.jsonl' exists already"), "\(replaced)")
                let twice = try await vote("voted.jsonl", "--output", "more.jsonl", in: place)
                #expect(twice.failed(2, naming: "voted.jsonl:1", "has an answer already", "without --output"), "\(twice)")
            }
        }

        @Test("where the answers are there, it is told how often the majority is right")
        func known() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place)
                let told = try await vote("sums.jsonl", "--agreement", "0.75", "--samples", "8", "--json", in: place)
                let result = try #require(try json(told.output) as? [String: Any], "\(told)")
                let accuracy = try #require((result["accuracy"] as? [String: Double])?["value"])
                #expect(accuracy > 0.5 && result["output"] == nil && result["next"] == nil)
                let bands = try #require(result["agreement"] as? [[String: Any]])
                #expect(bands.reduce(0) { $0 + ($1["known"] as? Int ?? 0) } + (result["unanswered"] as? Int ?? 0) == 300)
            }
        }

        @Test("are voted on by the run's own base, once; the result says so, and a killed run goes on with the same votes")
        func run() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place, named: "prompts.jsonl", Self.prompts)
                let program = place.start(Self.run)
                #expect(await program.reaches { $0.contains("generation 2 of 2") })
                program.send(SIGKILL)
                #expect(try await program.end().wasKilled)
                try FileManager.default.removeItem(at: place.folder.appendingPathComponent("prompts.jsonl"))
                let other = ["run", "--resume", "last", "--task", "other.jsonl", "--verifier", "vote:number"] + Self.models
                let refused = try await Program.run(other, in: place.folder)
                #expect(refused.failed(2, naming: "created with task 'prompts.jsonl'", "'other.jsonl'"), "\(refused)")
                // The words of the first call may stand again.
                let words = ["run", "--resume", "last", "--task", "prompts.jsonl", "--verifier", "vote:number"] + Self.models
                let resumed = try await Program.run(words, in: place.folder)
                #expect(resumed.code == 0 && resumed.output.contains("Voted answers: the answers are the majority vote of seedling"))
                #expect(!resumed.errors.contains("seedling voted"), "\(resumed)")
                let shown = try await place.run("runs", "show", "last", "--json")
                let result = try #require(try json(shown.output) as? [String: Any], "\(shown)")
                #expect(result["votedBy"] as? String == "seedling" && result["task"] as? String == "prompts.jsonl")
                #expect(try await place.run("runs").output.contains("voted answers"))
                let export = try await Program.run(["export", "last", "--model", "out"] + Self.models, in: place.folder)
                #expect(export.output.contains("the majority vote of seedling"), "\(export)")
                let card = place.folder.appendingPathComponent("out/README.md")
                #expect(try String(contentsOf: card, encoding: .utf8).contains("**Voted answers:**"))
            }
        }

        @Test("a vote that leaves too few labels for a run leaves no file either")
        func tooFew() async throws {
            try await Workplace.with { place in
                // On most of them the model does not agree with itself.
                let hard = (0..<100).map { #"{"prompt": "What does \#($0) mean to you?"}"# }
                try SumsFile.write(in: place, named: "prompts.jsonl", Array(Self.prompts.prefix(12)) + hard)
                let refused = try await Program.run(Self.run + ["--store", "store"], in: place.folder)
                #expect(refused.failed(2) && refused.errors.contains("seedling voted: "), "\(refused)")
                #expect(!FileManager.default.fileExists(atPath: place.folder.appendingPathComponent("store/votes").path))
            }
        }

        @Test("a plan of such a run says what its vote takes")
        func plan() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place, named: "prompts.jsonl", Self.prompts)
                let words = ["plan", "expert-iteration", "--task", "prompts.jsonl", "--verifier", "vote:number"] + Self.short + Self.models
                let told = try await Program.run(words + ["--json"], in: place.folder)
                let plan = try #require(try json(told.output) as? [String: Any], "\(told)")
                let (cost, file) = (plan["cost"] as? [String: Any], plan["file"] as? [String: Any])
                #expect(cost?["vote"] as? [String: Int] == ["prompts": 300, "samples": 4_800])
                // The file of the answers is not there yet, and nobody has voted.
                #expect(file?["verifier"] as? String == "number" && file?["contentHash"] == nil)
                #expect(!told.errors.contains("majority vote of"), "\(told)")
                let text = try await Program.run(words, in: place.folder)
                #expect(text.code == 0 && text.output.contains("samples on 300 prompts, to find the answers"), "\(text)")
            }
        }

        @Test("Ctrl-C ends the vote, and nothing is written")
        func interrupted() async throws {
            try await Workplace.with { place in
                let words = ["vote", "prompts.jsonl", "--by", "number", "--output", "voted.jsonl", "--samples", "1000"] + Self.models
                // That a row is left out is the first that the program says; then it votes.
                try SumsFile.write(in: place, named: "prompts.jsonl", Self.prompts + Self.prompts.prefix(1))
                let program = place.start(words)
                #expect(await program.reaches { $0.contains("1 row left out") })
                program.send(SIGINT)
                let outcome = try await program.end()
                #expect(outcome.code == 130 && outcome.output.isEmpty, "\(outcome)")
                #expect(!FileManager.default.fileExists(atPath: place.folder.appendingPathComponent("voted.jsonl").path))
            }
        }

        static let refusals: [(arguments: String, words: [String])] = [
            ("vote prompts.jsonl --by sql", ["--by", "exact, answer, choice, number, math", "'sql'"]),
            ("vote prompts.jsonl --by number --agreement 2", ["--agreement is 2.0", "from 0 up to 1"]),
            ("vote prompts.jsonl --by number --samples 0", ["--samples", "from 1 up"]),
            ("vote prompts.jsonl --by number --output voted.txt", ["'voted.txt'", "end in .jsonl"]),
            ("vote prompts.jsonl --by number --output no/voted.jsonl", ["--output", "there is no folder"]),
            ("vote nowhere.jsonl --by number", ["nowhere.jsonl", "cannot be read"]),
            ("vote prompts.jsonl --by number --prompt-field text", ["prompts.jsonl:1", "'text' is missing"]),
            ("vote prompts.jsonl --by number --maximum-tokens 1024", ["--maximum-tokens is 1024", "from 1 up to 1023"]),
            ("run --task prompts.jsonl --verifier number", ["prompts.jsonl:1", "'answer' is missing"]),
            ("run --task prompts.jsonl --verifier vote:sql", ["vote:sql", "exact, answer, choice, number, math"]),
            ("run --task countdown --verifier vote:number", ["vote:number", "no effect", "'countdown'"]),
            ("run --task sums.jsonl --verifier vote:number", ["sums.jsonl:1", "has an answer already", "--verifier number"]),
            ("run --task prompts.jsonl --verifier vote:number --answer-field x", ["--answer-field", "no effect"]),
            ("run nonsense --task prompts.jsonl --verifier vote:number", ["nonsense"]),
            ("run --task prompts.jsonl --verifier vote:number --level 9", ["levels", "9"]),
            ("plan --task sums.jsonl --verifier vote:number", ["sums.jsonl:1", "has an answer already", "--verifier number"]),
            ("eval --model seedling --task prompts.jsonl --verifier vote:number", ["autodidact vote FILE --by number"]),
            ("check prompts.jsonl --model seedling --verifier vote:number", ["autodidact vote FILE --by number"]),
        ]

        @Test("what cannot be voted on is refused before any work, with what can be done", arguments: refusals.indices)
        func refusal(index: Int) async throws {
            let (arguments, words) = Self.refusals[index]
            try await Workplace.with { place in
                try SumsFile.write(in: place)
                try SumsFile.write(in: place, named: "prompts.jsonl", Self.prompts)
                let outcome = try await Program.run(arguments.split(separator: " ").map(String.init) + Self.models, in: place.folder)
                #expect(outcome.failed(2), "\(outcome)")
                for word in words { #expect(outcome.errors.contains(word), "\(outcome)") }
                #expect(!outcome.errors.contains("voted:"))
            }
        }
    }
}
