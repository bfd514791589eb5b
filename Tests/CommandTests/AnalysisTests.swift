import Foundation
import LanguageModel
import Testing

extension CommandLineTests {
    @Suite("study with a task")
    struct AnalysisTests {
        private static func study(_ words: String, in place: Workplace) async throws -> Program.Outcome {
            try await Program.run(["study"] + words.split(separator: " ").map(String.init) + JSONTests.models, in: place.folder)
        }

        private static func writeRows(in place: Workplace) throws {
            let rows = (0..<100).map { #"{"prompt": "\#($0) + 1", "answer": "\#($0 + 1)"}"# }
            try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.jsonl"))
        }

        @Test("analyses a model on a file, and writes only to --output", arguments: ["p-true", "criticbench", "correctbench", "rlg"])
        func file(slug: String) async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let model = try ModelDirectory(Program.root.appendingPathComponent("Models/seedling"))
                let adapter = LowRankAdapter(model.transformer.architecture, AdapterConfiguration(rank: 2, alpha: 2))
                try adapter.save(to: place.folder.appendingPathComponent("adapter"), baseModel: "seedling")
                let words = "\(slug) --task rows.jsonl --verifier number --maximum-tokens 8 --adapter adapter --problems 6 --output out"
                let outcome = try await Self.study(words + " --json", in: place)
                let report = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                #expect(outcome.code == 0 && report["analysis"] as? String == slug && report["n"] as? Int == 6)
                #expect(
                    try String(contentsOf: place.folder.appendingPathComponent("out/\(slug).analysis.json"), encoding: .utf8)
                        == outcome.output)
                #expect(
                    try FileManager.default.contentsOfDirectory(atPath: place.folder.path).sorted() == ["adapter", "out", "rows.jsonl"])
            }
        }

        @Test("prints tables, and the reason for a missing figure")
        func text() async throws {
            try await Workplace.with { place in
                let outcome = try await Self.study("p-true --task arithmetic --level 1 --problems 3", in: place)
                #expect(outcome.code == 0 && outcome.output.contains("AUROC") && outcome.output.contains("needs 5 problems"), "\(outcome)")
            }
        }

        @Test(
            "plays episodes, and lists them",
            arguments: [("swe-search", "picked by the outcome (oracle)"), ("ti-prego", "planted slips found")])
        func episodes(slug: String, heading: String) async throws {
            try await Workplace.with { place in
                let words = "\(slug) --task keydoor --level 1 --problems 2 --k 1 --output out"
                let outcome = try await Self.study(words, in: place)
                #expect(outcome.code == 0 && outcome.output.contains(heading), "\(outcome)")
                let written = try String(contentsOf: place.folder.appendingPathComponent("out/\(slug).analysis.json"), encoding: .utf8)
                let episodes = try #require((try json(written) as? [String: Any])?["episodes"] as? [[String: Any]])
                #expect(episodes.count >= 4 && episodes.allSatisfy { ($0["actions"] as? [String])?.isEmpty == false })
            }
        }

        @Test(
            "refuses other studies, and options without effect",
            arguments: [
                ("rain --task rows.jsonl", "autodidact compare A B --task rows.jsonl"), ("grpo sft --task countdown", "autodidact compare"),
                ("p-ture --task countdown", "did you mean 'p-true'"), ("--task countdown", "one analysis at a time"),
                ("p-true --task countdown --quick", "--quick would have no effect"), ("p-true --problems 9", "name a task with --task"),
                ("p-true --verifier number", "name a task with --task"), ("p-true --task countdown --k 1", "from 2 up"),
                ("p-true --task countdown --guidance 2", "--guidance would have no effect"), ("p-true --task keydoor", "several turns"),
                ("correctbench --task countdown --k 4", "--k would have no effect"), ("rlg --task countdown", "--adapter"),
                ("rlg --task countdown --adapter a --guidance 0.5,11", "from 0 up to 10"),
                ("swe-search --task countdown", "add --env"), ("ti-prego --env game", "name a task with --task"),
            ])
        func refusals(words: String, message: String) async throws {
            try await Workplace.with { place in
                let outcome = try await Self.study(words, in: place)
                #expect(outcome.failed(2, naming: message), "\(outcome)")
            }
        }
    }
}
