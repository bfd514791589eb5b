import Foundation
import LanguageModel
import Testing

/// JSON as a tree, to look at names and types.
func json(_ text: String) throws -> Any {
    try JSONSerialization.jsonObject(with: Data(text.utf8))
}

extension CommandLineTests {
    @Suite("JSON has the fields that scripts rely on")
    struct JSONTests {
        static let models = ["--models", Program.root.appendingPathComponent("Models").path]

        @Test("recipes")
        func recipes() async throws {
            let outcome = try await Workplace.with { try await $0.run("recipes", "--json") }
            let recipes = try #require(try json(outcome.output) as? [[String: Any]])
            #expect(Set(recipes.compactMap { $0["slug"] as? String }).isSuperset(of: ["expert-iteration", "grpo"]))
            for recipe in recipes {
                #expect(recipe["name"] is String && recipe["family"] is String && recipe["arxiv"] is String && recipe["needs"] is [String])
                #expect(recipe["form"] as? String == "recipe")
            }
            let every = try await Workplace.with { try await $0.run("recipes", "--all", "--json") }
            let systems = try #require(try json(every.output) as? [[String: Any]])
            #expect(systems.contains { $0["slug"] as? String == "p-true" && $0["form"] as? String == "analysis" })
        }

        @Test(
            "a recipe's page says whose reward it learns from",
            arguments: [
                ("grpo", "the verifier's", "verifier"), ("alphallm", "its critics', which the verifier teaches", "critics"),
                ("ssr-zero", "its own", "none"),
            ])
        func reward(slug: String, words: String, feedback: String) async throws {
            let text = try await Workplace.with { try await $0.run("recipes", "show", slug) }
            #expect(text.output.contains(words), "\(text)")
            let outcome = try await Workplace.with { try await $0.run("recipes", "show", slug, "--json") }
            let page = try #require(try json(outcome.output) as? [String: Any])
            #expect((page["recipe"] as? [String: Any])?["feedback"] as? String == feedback)
            #expect(page["notes"] is [[String: Any]] && page["metrics"] is [[String: Any]])
        }

        @Test("eval, of one model and of two")
        func eval() async throws {
            let arguments = ["eval", "--model", "seedling", "--task", "countdown", "--problems", "30", "--k", "4", "--json"] + Self.models
            let outcome = try await Workplace.with { try await Program.run(arguments + ["--compare", "seedling"], in: $0.folder) }
            let result = try #require(try json(outcome.output) as? [String: Any])
            for side in [result, try #require(result["compare"] as? [String: Any])] {
                #expect(side["model"] as? String == "seedling" && side["task"] as? String == "countdown")
                #expect(side["n"] as? Int == 30 && side["k"] as? Int == 4)
                for name in ["meanAtK", "passAtK", "greedy"] {
                    let estimate = try #require(side[name] as? [String: Double])
                    let (value, low, high) = (
                        try #require(estimate["value"]), try #require(estimate["low"]), try #require(estimate["high"])
                    )
                    #expect(0 <= low && low <= value && value <= high && high <= 1)
                }
            }
            #expect((result["difference"] as? [String: Double])?["estimate"] == 0)
        }

        @Test("eval --effort, beside plain responses at equal tokens")
        func effort() async throws {
            let arguments = [
                "eval", "--model", "seedling", "--task", "arithmetic", "--level", "1", "--problems", "60", "--effort", "medium",
            ]
            let outcome = try await Workplace.with { try await Program.run(arguments + ["--json"] + Self.models, in: $0.folder) }
            let result = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
            #expect(result["effort"] as? String == "medium" && result["solver"] is String && result["n"] as? Int == 60)
            let tokens = try #require(result["tokens"] as? Double)
            for name in ["sample", "vote", "greedy"] {
                let rival = try #require(result[name] as? [String: Any])
                #expect(rival["n"] as? Int == 60 && rival["name"] is String && rival["pValue"] is Double)
                let (accuracy, gain) = (rival["accuracy"] as? [String: Double], rival["difference"] as? [String: Double])
                #expect(accuracy?["value"] != nil && accuracy?["low"] != nil && accuracy?["high"] != nil)
                #expect(gain?["estimate"] != nil && gain?["low"] != nil && gain?["high"] != nil)
            }
            let (vote, sample) = (
                (result["vote"] as? [String: Any])?["tokens"] as? Double, (result["sample"] as? [String: Any])?["tokens"] as? Double
            )
            #expect(abs((vote ?? 0) - tokens) < (sample ?? 0))
            #expect((result["calibration"] as? [String: Any])?["answers"] as? Int == 60)
            let text = try await Workplace.with { try await Program.run(arguments + Self.models, in: $0.folder) }
            #expect(text.code == 0 && text.output.contains("effort medium") && text.output.contains("calibrated"), "\(text)")
        }

        @Test("plan marks what is changed")
        func plan() async throws {
            let arguments = ["plan", "grpo", "--set", "gate.confidence=0.9", "--json"] + Self.models
            let outcome = try await Workplace.with { try await Program.run(arguments, in: $0.folder) }
            let plan = try #require(try json(outcome.output) as? [String: Any])
            let settings = try #require(plan["settings"] as? [[String: Any]])
            let changed = settings.filter { $0["isDefault"] as? Bool == false }.compactMap { $0["key"] as? String }
            #expect(changed == ["gate.confidence"])
            #expect(settings.allSatisfy { !(($0["help"] as? String) ?? "").isEmpty })
            let cost = try #require(plan["cost"] as? [String: Any])
            for name in ["samples", "tokensSampled", "optimizerSteps", "megabytes"] { #expect((cost[name] as? Double ?? 0) > 0, "\(name)") }
            #expect(((cost["seconds"] as? [String: Double])?["total"] ?? 0) > 0)
            for name in ["continuations", "writtenScores", "referenceSequences", "probeSequences", "criticSequences", "tokensScored"] {
                #expect(cost[name] as? Int == 0, "\(name)")
            }
        }

        @Test("plan counts what searches sample, judges score and critics learn, and second attempts")
        func planOfSearches() async throws {
            func cost(_ recipe: String) async throws -> [String: Any] {
                let arguments = ["plan", recipe, "--set", "generations=2", "--json"] + Self.models
                let outcome = try await Workplace.with { try await Program.run(arguments, in: $0.folder) }
                let plan = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                return try #require(plan["cost"] as? [String: Any])
            }
            let search = try await cost("alphallm")
            // 512 trees of 24 rounds with 1 + 2 options each, and 25 nodes with 2 rollouts, in 2 generations.
            #expect(search["continuations"] as? Int == 2 * 512 * (24 * 3 + 25 * 2))
            for name in ["probeSequences", "criticSequences", "criticSteps", "tokensScored"] {
                #expect((search[name] as? Int ?? 0) > 0, "\(name)")
            }
            #expect(search["turnsPerEpisode"] as? Int == 1 && search["referenceSequences"] as? Int == 0)
            let correction = try await cost("score")
            #expect(correction["turnsPerEpisode"] as? Int == 2)
            #expect(correction["referenceSequences"] as? Int == correction["samples"] as? Int)
        }

        @Test("plan counts scores that a judge writes as a few tokens each")
        func planOfWrittenScores() async throws {
            func cost(_ readout: String) async throws -> [String: Any] {
                let small = ["generations=1", "recipe.steps=1", "recipe.questionsPerStep=32", "recipe.samplesPerQuestion=8"]
                let brief = ["evaluation.problems=16", "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=0", "retention.tasks="]
                let arguments = ["plan", "ssr-zero", "--set"] + small + brief + ["recipe.readout=\(readout)", "--json"] + Self.models
                let outcome = try await Workplace.with { try await Program.run(arguments, in: $0.folder) }
                let plan = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                return try #require(plan["cost"] as? [String: Any])
            }
            let (written, read) = (try await cost("sampled"), try await cost("expected"))
            #expect(written["writtenScores"] as? Int == 32 * 8 && written["continuations"] as? Int == 0)
            #expect(read["writtenScores"] as? Int == 0)
            // Each episode is followed by a score of at most 8 tokens. Each plan estimates the episodes' length from its own sample.
            let more = (written["tokensSampled"] as? Int ?? 0) - (read["tokensSampled"] as? Int ?? 0)
            #expect(abs(more - 2_048) < 1_024)
        }

        @Test("bench")
        func bench() async throws {
            // A model that is measured in moments.
            let (outcome, adapter) = try await Workplace.with { place in
                let seedling = try ModelDirectory(Program.root.appendingPathComponent("Models/seedling"))
                let configuration = try ModelConfiguration(
                    vocabularySize: seedling.configuration.vocabularySize, hiddenSize: 16, intermediateSize: 16, layers: 1,
                    attentionHeads: 1, keyValueHeads: 1, headDimension: 16, maxPositions: 256, tiesWordEmbeddings: true,
                    eosTokenIDs: seedling.generation.eosTokenIDs, padTokenID: seedling.generation.padTokenID)
                try ModelDirectory(
                    configuration: configuration, generation: seedling.generation, tokenizer: seedling.tokenizer,
                    transformer: Transformer(Architecture(configuration))
                ).save(to: place.folder.appendingPathComponent("small"))
                return (
                    try await place.run("bench", "--model", "small", "--json"),
                    try await place.run("bench", "--model", "small", "--work", "adapter", "--json")
                )
            }
            let named = try (json(adapter.output) as? [[String: Any]])?.compactMap { $0["name"] as? String }
            #expect(named == ["adapter_train_tokens_per_s", "peak_rss_mb", "adapter_grpo_step_s", "peak_rss_mb"], "\(adapter)")
            let lines = try #require(try json(outcome.output) as? [[String: Any]], "\(outcome)")
            let names = [
                "train_tokens_per_s", "sample_tokens_per_s", "grpo_step_s", "sgemm_gflops", "peak_rss_mb", "memory_gb_per_s",
                "encode_mb_per_s",
            ]
            #expect(Set(lines.compactMap { $0["name"] as? String }) == Set(names))
            for line in lines {
                #expect(line["model"] as? String == "small" && line["unit"] is String && line["batch"] is Int)
                #expect((line["parameters"] as? Int ?? 0) > 1_000)
                #expect((line["value"] as? Double ?? 0) > 0)
                // Matrix products are held against OpenBLAS, which a machine may lack.
                #expect((line["roofline"] as? Double ?? 0) > 0 || ["encode_mb_per_s", "sgemm_gflops"].contains(line["name"] as? String))
            }
        }

        @Test("problems of a task, as rows that a file of problems may have, and as a list")
        func problems() async throws {
            try await Workplace.with { place in
                let words = ["tasks", "show", "arithmetic", "--problems", "60", "--level", "1,2"]
                let shown = try await Program.run(words, in: place.folder)
                #expect(shown.code == 0 && shown.output.hasPrefix(#"{"answer":""#), "\(shown)")
                try Data(shown.output.utf8).write(to: place.folder.appendingPathComponent("known.jsonl"))
                let check = try await place.run("check", "known.jsonl", "--verifier", "number", "--json")
                let checked = try #require(try json(check.output) as? [String: Any], "\(check)")
                #expect(checked["problems"] as? Int == 60 && checked["acceptedAnswers"] as? Int == 60)
                #expect((checked["levels"] as? [Any])?.count == 2 && (checked["faults"] as? [Any])?.isEmpty == true, "\(check)")
                let list = try #require(try json(try await Program.run(words + ["--json"], in: place.folder).output) as? [[String: Any]])
                #expect(list.count == 60 && list.allSatisfy { $0["prompt"] is String && $0["answer"] is String && $0["level"] is Int })
                let turns = try await place.run("tasks", "show", "keydoor", "--problems", "1")
                #expect(turns.failed(2, naming: "--problems", "several turns"), "\(turns)")
                let level = try await place.run("tasks", "show", "arithmetic", "--level", "1")
                #expect(level.failed(2, naming: "--level", "without --problems"), "\(level)")
            }
        }

        @Test("every listing prints JSON, and text for people without it", arguments: ["recipes", "tasks", "models", "runs", "doctor"])
        func listings(command: String) async throws {
            try await Workplace.with { place in
                let more = ["models", "doctor"].contains(command) ? Self.models : []
                let machine = try await Program.run([command, "--json"] + more, in: place.folder)
                let list = try json(machine.output)
                #expect(machine.code == 0 && list is [Any])
                let human = try await Program.run([command] + more, in: place.folder)
                #expect(human.code == 0 && !human.output.isEmpty && !human.output.contains("\u{1B}"))
            }
        }

        @Test("a machine without the base model is told so")
        func doctor() async throws {
            try await Workplace.with { place in
                try FileManager.default.createDirectory(
                    at: place.folder.appendingPathComponent("Models"), withIntermediateDirectories: true)
                let outcome = try await place.run("doctor", "--models", "Models")
                #expect(outcome.code == 1 && outcome.errors.hasPrefix("error: seedling"))
            }
        }
    }
}
