import Foundation
import Testing

extension CommandLineTests {
    /// The program against itself: what one serves, others measure.
    @Suite("models at an endpoint")
    struct EndpointTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let key = "planted-token-of-a-server"

        /// Does something while the base model is served for a token; the address names it.
        private static func serving(_ work: (Workplace, String) async throws -> Void) async throws {
            try await Workplace.with { place in
                let token = place.folder.appendingPathComponent("token")
                try Data(key.utf8).write(to: token)
                try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: token.path)
                let program = place.start(["serve", "--model", "seedling", "--listen", "0", "--token-file", "token"] + models)
                let isUp = await program.reaches { $0.contains("serving '") && $0.hasSuffix("\n") }
                #expect(isUp)
                let match = try #require(program.errorsSoFar.firstMatch(of: /http:\/\/127\.0\.0\.1:[0-9]+\/v1/))
                let result: Result<Void, any Error>
                do { result = .success(try await work(place, "openai+\(match.output)#seedling")) } catch { result = .failure(error) }
                program.send(SIGINT)
                _ = try await program.end()
                try result.get()
            }
        }

        private static func object(_ outcome: Program.Outcome) throws -> [String: Any] {
            try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
        }

        @Test("are measured to the end of their budget of tokens, and what was measured counts")
        func budget() async throws {
            try await Self.serving { place, model in
                let eval = ["eval", "--model", model, "--problems", "200", "--k", "2", "--api-key-file", "token", "--json"]
                let outcome = try await Program.run(eval + ["--set", "backend.tokenBudget=12000"] + Self.models, in: place.folder)
                let result = try Self.object(outcome)
                let (n, leftOut) = (try #require(result["n"] as? Int), try #require(result["leftOut"] as? Int))
                #expect(outcome.code == 0 && n >= 16 && n % 16 == 0 && n + leftOut == 200, "\(outcome)")
                #expect(outcome.errors.contains("the first \(n) of 200 problems"), "\(outcome.errors)")
                // Two are compared on the problems that both have met.
                let both = try await Program.run(
                    eval + ["--compare", "seedling", "--set", "backend.tokenBudget=12000"] + Self.models, in: place.folder)
                let compared = try Self.object(both)
                #expect(compared["n"] as? Int == (compared["compare"] as? [String: Any])?["n"] as? Int, "\(both)")
                let none = try await Program.run(eval + ["--set", "backend.tokenBudget=500"] + Self.models, in: place.folder)
                #expect(none.failed(1, naming: "the budget is 500"), "\(none)")
            }
        }

        @Test("vote to the end of their budget of tokens; what was voted on is written, and the printed command leads to the rest")
        func vote() async throws {
            try await Self.serving { place, model in
                let shown = try await place.run("tasks", "show", "arithmetic", "--problems", "200", "--level", "1")
                let prompts = shown.output.replacing(/"answer":"[0-9]+",/, with: "")
                try Data(prompts.utf8).write(to: place.folder.appendingPathComponent("prompts.jsonl"))
                let outcome = try await place.run(
                    "vote", "prompts.jsonl", "--by", "number", "--model", model, "--api-key-file", "token", "--samples", "4",
                    "--maximum-tokens", "40", "--output", "voted.jsonl", "--json", "--set", "backend.tokenBudget=8000")
                let result = try Self.object(outcome)
                let (voted, leftOut) = (try #require(result["prompts"] as? Int), try #require(result["leftOut"] as? Int))
                #expect(outcome.code == 0 && voted >= 16 && voted % 16 == 0 && voted + leftOut == 200, "\(outcome)")
                let labels = try String(contentsOf: place.folder.appendingPathComponent("voted.jsonl"), encoding: .utf8)
                #expect(labels.split(separator: "\n").count == result["labelled"] as? Int)
                let command = try #require(outcome.errors.firstMatch(of: /tail -n .* > rest\.jsonl/), "\(outcome.errors)")
                #expect(try await place.run(through: String(command.output)).code == 0)
                let rest = try String(contentsOf: place.folder.appendingPathComponent("rest.jsonl"), encoding: .utf8)
                #expect(rest.split(separator: "\n") == Array(prompts.split(separator: "\n").suffix(leftOut)))
            }
        }

        @Test("are measured by check too, and a model that solves nothing is told what that means")
        func check() async throws {
            try await Self.serving { place, model in
                let rows = (0..<160).map { "{\"prompt\": \"Name the capital of country \($0).\", \"answer\": \"City \($0)\"}" }
                try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("capitals.jsonl"))
                let check = ["check", "capitals.jsonl", "--verifier", "exact", "--model", model] + Self.models
                let outcome = try await Program.run(
                    check + ["--problems", "4", "--api-key-file", "token", "--json"], in: place.folder)
                let accuracy = try #require(try Self.object(outcome)["accuracy"] as? [String: Any])
                #expect(accuracy["model"] as? String == model && (accuracy["n"] as? Int ?? 0) > 0)
                #expect((try Self.object(outcome)["advice"] as? String)?.contains("would learn nothing here") == true, "\(outcome)")
                let uncounted = try await Program.run(check, in: place.folder)
                #expect(uncounted.failed(2, naming: "--problems"), "\(uncounted)")
            }
        }

        @Test("tell a missing key from a wrong one, and take settings where they are shown")
        func keys() async throws {
            try await Self.serving { place, model in
                let other = place.folder.appendingPathComponent("other")
                try Data("another-token-than-that".utf8).write(to: other)
                try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: other.path)
                let missing = try await place.run("models", "show", model)
                #expect(missing.failed(2, naming: "requires an API key", "--api-key-file"), "\(missing)")
                let wrong = try await place.run("models", "show", model, "--api-key-file", "other")
                #expect(wrong.failed(2, naming: "refused the API key", "--api-key-file"), "\(wrong)")
                // A judge has a key of its own.
                try SumsFile.write(in: place, [#"{"prompt": "1+1"}"#])
                let judge = ["check", "sums.jsonl", "--verifier", "judge:" + model]
                for (key, word) in [([], "requires an API key"), (["--judge-key-file", "other"], "refused the API key")] {
                    let judged = try await Program.run(judge + key, in: place.folder)
                    #expect(judged.failed(2, naming: word, "--judge-key-file"), "\(judged)")
                }
                let shown = try await place.run("models", "show", model, "--api-key-file", "token", "--set", "backend.connections=2")
                #expect(shown.code == 0 && !shown.output.contains("accepts no"), "\(shown)")
            }
        }

        @Test("that nobody serves are told in plain words")
        func nobody() async throws {
            let outcome = try await Workplace.with { place in
                try await place.run("models", "show", "openai+http://127.0.0.1:1/v1#m", "--set", "backend.patienceSeconds=0")
            }
            #expect(outcome.failed(1, naming: "connection refused"), "\(outcome)")
        }
    }
}
