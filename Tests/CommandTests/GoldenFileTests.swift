import Autodidact
import Composition
import Foundation
import RunStore
import Testing

extension CommandLineTests {
    /// The program at commit `8d4967c9` wrote the files in `Fixtures/8d4967c9`; they are never edited.
    ///
    /// Their model `tiny` has one layer of width 8. It is an export itself, and answers 14 of the 17 held-out rows of `rows.csv`.
    @Suite("files that a release wrote")
    struct GoldenFileTests {
        private static let fixtures = Program.root.appendingPathComponent("Tests/CommandTests/Fixtures/8d4967c9")
        private static let eval = "eval --task rows.csv --verifier exact --maximum-tokens 3"

        /// Runs a test in a folder with copies of the model, the rows and the named fixtures.
        private static func with(_ names: [String], _ work: (Workplace) async throws -> Void) async throws {
            try await Workplace.with { place in
                for name in ["Models", "rows.csv"] + names {
                    try FileManager.default.copyItem(
                        at: fixtures.appendingPathComponent(name), to: place.folder.appendingPathComponent(name))
                }
                try await work(place)
            }
        }

        /// Runs a command that must succeed, with `--json`.
        @discardableResult
        private static func run(_ line: String, in place: Workplace) async throws -> (fields: [String: Any], errors: String) {
            let outcome = try await Program.run(line.split(separator: " ").map(String.init) + ["--json"], in: place.folder)
            try #require(outcome.code == 0, "\(line): \(outcome.errors)")
            return (try json(outcome.output) as? [String: Any] ?? [:], outcome.errors)
        }

        private static func text(_ name: String, in folder: URL) throws -> String {
            try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
        }

        private static func store(in place: Workplace) throws -> RunStore {
            try RunStore(folder: place.folder.appendingPathComponent("store"))
        }

        /// The id of a recipe's run in the fixture `store`; each was stopped after the first of three generations.
        private static func stoppedRun(of recipe: String, in store: RunStore) throws -> String {
            let runs = try store.runs().filter { $0.manifest.recipe == recipe }
            let run = try #require(runs.first)
            #expect(run.state == .interrupted && run.generations == 1)
            return run.id
        }

        /// `grpo` trains all weights, `psec` a mix of adapters, and the other recipes an adapter.
        @Test(
            "a stopped run resumes from its snapshot and its companions",
            arguments: [
                ("grpo", ""), ("psec", ""), ("remix", "replay"), ("spear", "group-means replay"), ("amft", "balance"),
                ("xland", "copy-1 population"), ("reward-ranker", "critic"), ("self-instruct", "problems-1"),
            ])
        func resumes(recipe: String, roles: String) async throws {
            try await Self.with(["store", "adapter"]) { place in
                let store = try Self.store(in: place)
                let id = try Self.stoppedRun(of: recipe, in: store)
                let first = try store.generations(of: id)
                #expect(try store.companions(of: id).map(\.role).sorted().joined(separator: " ") == roles)
                try await Self.run("run --resume \(id) --task rows.csv --store store", in: place)
                let all = try store.generations(of: id)
                #expect(all.count == 3 && Array(all.prefix(1)) == first)
                #expect(try store.run(id).state == .finished)
                #expect(try store.verify().findings.isEmpty)
            }
        }

        @Test("a stopped run of a judge resumes with its cached responses")
        func cachedResponses() async throws {
            try await Self.with(["store"]) { place in
                let store = try Self.store(in: place)
                let id = try Self.stoppedRun(of: "judge", in: store)
                let cache = store.folder.appendingPathComponent("votes/99aaabfa6ed8bca2/responses-9cd600235b553231.json").path
                let written = Date(timeIntervalSince1970: 1_000_000)
                try FileManager.default.setAttributes([.modificationDate: written], ofItemAtPath: cache)
                let resumed = try await Self.run("run --resume \(id) --task rows.csv --store store", in: place)
                #expect(resumed.errors.contains("28 training, 4 held-out"), "\(resumed.errors)")
                #expect(try store.run(id).state == .finished)
                // A run that sampled any response again would have replaced the file.
                let modified = try FileManager.default.attributesOfItem(atPath: cache)[.modificationDate] as? Date
                #expect(modified == written)
            }
        }

        @Test("written problems are exported with their answers")
        func writtenProblems() async throws {
            try await Self.with(["store"]) { place in
                let id = try Self.stoppedRun(of: "self-instruct", in: try Self.store(in: place))
                try await Self.run("export \(id) --problems written.jsonl --store store", in: place)
                let lines = try Self.text("written.jsonl", in: place.folder).split(separator: "\n")
                let first = try #require(try json(String(lines.first ?? "")) as? [String: Any])
                #expect(lines.count == 8)
                #expect(["prompt", "answer", "answered_by"].map { first[$0] as? String ?? "" } == ["i", "p", "writer"])
            }
        }

        @Test(
            "an exported model, adapter or GGUF file keeps its accuracy",
            arguments: [("tiny", 14), ("tiny --adapter adapter --precision exact", 16), ("tiny.gguf", 16)])
        func exports(model: String, correct: Int) async throws {
            try await Self.with(["adapter", "tiny.gguf"]) { place in
                let result = try await Self.run("\(Self.eval) --k 1 --model \(model)", in: place).fields
                let greedy = try #require(result["greedy"] as? [String: Any])
                let accuracy = try #require(greedy["value"] as? Double)
                #expect(result["n"] as? Int == 17)
                #expect(abs(17 * accuracy - Double(correct)) < 1e-6)
            }
        }

        @Test("the lineage of an exported adapter sets its precision")
        func lineage() async throws {
            try await Self.with(["adapter"]) { place in
                let result = try await Self.run("\(Self.eval) --k 1 --model tiny --adapter adapter", in: place).fields
                #expect(result["precision"] as? String == "fastest")
            }
        }

        @Test("an exported judge or critic states its accuracy, and ranks responses")
        func judges() async throws {
            try await Self.with(["judge", "critic"]) { place in
                let rerank = "\(Self.eval) --model tiny --solver rerank --set solver.attempts=2 --critic"
                let judge = try await Self.run("\(rerank) ./judge", in: place).errors
                #expect(judge.contains("gives a verdict; it was right in 50.0 % [15.0, 85.0] of 4 judgements"), "\(judge)")
                let critic = try await Self.run("\(rerank) ./critic", in: place).errors
                #expect(critic.contains("gives a verdict; its accuracy was not measured"), "\(critic)")
                // `autodidact-companion.json` is read only if the folder has no judge's card.
                try FileManager.default.removeItem(at: place.folder.appendingPathComponent("critic/autodidact-judge.json"))
                try await Self.run("\(rerank) ./critic", in: place)
            }
        }

        @Test("an archive is intact, and its run completes a partial output of apply")
        func archive() async throws {
            try await Self.with(["archive.tar", "new.csv", "out.csv.partial", "out.csv.partial.json"]) { place in
                let id = "20261227-140959-arithmetic-grpo-s1"
                try #require(try await place.run(through: "tar xf archive.tar").code == 0)
                let store = try RunStore(folder: place.folder.appendingPathComponent(id))
                #expect(try store.generations(of: id).map(\.episodes) == [4])
                #expect(try store.verify().findings.isEmpty)

                let applied = try await Self.run("apply \(id) new.csv --output out.csv --store \(id)", in: place).fields
                let output = try Self.text("out.csv", in: place.folder)
                let partial = try Self.text("out.csv.partial", in: Self.fixtures)
                #expect(applied["resumed"] as? Int == 128)
                #expect(applied["rows"] as? Int == 600)
                #expect(output.hasPrefix(partial) && output.dropFirst(partial.count).hasPrefix("328+1,"))
            }
        }

        @Test("an interrupted comparison resumes after its finished contestant")
        func comparison() async throws {
            try await Self.with(["store"]) { place in
                let line = "compare direct sft --task rows.csv --model tiny --tokens 2000 --rows 12 --store store"
                let resumed = try await Self.run(line, in: place)
                #expect(resumed.errors.contains("1 of 2 have finished"), "\(resumed.errors)")
                let standings = try #require(resumed.fields["standings"] as? [[String: Any]])
                let direct = standings.first { $0["name"] as? String == "direct" } ?? [:]
                let verdicts = direct["verdicts"] as? [Bool] ?? []
                #expect(standings.count == 3)
                #expect(verdicts.map { $0 ? "1" : "0" }.joined() == "101111010001")
            }
        }

        @Test("a file of voted answers is a task that names its voter")
        func votes() async throws {
            try await Self.with(["voted.jsonl"]) { place in
                let outcome = try await place.run("check", "voted.jsonl", "--verifier", "exact")
                #expect(outcome.code == 0 && outcome.output.contains("accepts 89 of 89 answers"), "\(outcome)")
                #expect(outcome.output.contains("the majority vote of tiny"), "\(outcome)")
            }
        }

        @Test("the card of a pretrained model lists the tasks that runs protect")
        func modelCard() throws {
            let tasks = try ModelCardFile.tasks(in: Self.fixtures.appendingPathComponent("pretrained"))
            #expect(tasks == ["countdown", "arithmetic", "keydoor", "translation", "choice"])
        }

        @Test("the record of a study gives its card")
        func studyRecord() async throws {
            try await Self.with(["atlas"]) { place in
                let outcome = try await place.run("study", "--atlas", "--output", "atlas")
                try #require(outcome.code == 0, "\(outcome)")
                let rows = try Self.text("atlas/uer.md", in: place.folder).split(separator: "\n")
                #expect(rows.contains { $0.hasPrefix("| replay |") && $0.contains("| 5.0 % | 40 |") }, "\(rows)")
            }
        }
    }
}
