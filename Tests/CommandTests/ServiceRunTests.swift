import Autodidact
import Foundation
import RunStore
import Testing

@testable import AutodidactCLI
@testable import Composition

extension CommandLineTests {
    /// Runs whose models were trained at a service, which is not there any more.
    @Suite("runs that were trained at a service")
    struct ServiceRunTests {
        private static let seedling = Program.root.appendingPathComponent("Models/seedling").path
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]

        private static func manifest(settings: String = #"{"conversation":"auto","backend":{"tokenizer":""}}"#) -> RunManifest {
            RunManifest(
                runID: "otter", recipe: "grpo", task: "countdown", model: "tinker+http://127.0.0.1:1/base", seed: 1, settings: settings,
                versions: [:], createdAt: 0)
        }

        /// A state as `TinkerPolicy` records it.
        private static var snapshot: PolicySnapshot {
            let lineage = #"{"digest":"ab","steps":3}"#
            let place = #"{"path":"tinker://model_1/weights/s2-ab","weights":\#(lineage),"memory":\#(lineage),"fingerprint":[-1]}"#
            return PolicySnapshot(
                weights: [UInt8](#"{"baseModel":"base","lineage":\#(lineage),"rank":8}"#.utf8), optimizer: [UInt8](place.utf8))
        }

        private static func store(in place: Workplace) async throws {
            let baseline = EvaluationResult(
                split: .heldOut, samplesPerProblem: 1, temperature: 1, weightsHash: snapshot.weightsHash,
                outcomes: [ProblemOutcome(problem: "p", level: 1, judged: 1, correct: 1, greedy: true)], tokens: 1, meanTokens: 1,
                unscorable: 0)
            let store = try RunStore(folder: place.folder.appendingPathComponent(RunStore.defaultFolderName))
            try await store.ledger("otter").begin(manifest(), base: snapshot, baseline: baseline, spent: RunExpense())
        }

        @Test("are asked for their weights where the service is, and say what is missing for that")
        func weights() async throws {
            try await Workplace.with { place in
                try await Self.store(in: place)
                let now = ["--set", "backend.patienceSeconds=0"]
                let expected: [(arguments: [String], code: Int32, said: [String])] = [
                    (["export", "last", "--adapter", "out"] + now, 1, ["http://127.0.0.1:1", "cannot be reached"]),
                    (["export", "last", "--model", "out"] + now, 2, ["merged into base", "backend.tokenizer=DIR", "--adapter DIR"]),
                    (["export", "last", "--model", "out"] + now + ["backend.tokenizer=" + Self.seedling], 1, ["cannot be reached"]),
                    (
                        ["export", "last", "--adapter", "out", "--service", "tinker+http://127.0.0.1:1/other"], 2,
                        ["trained base, not other"]
                    ),
                    (["export", "last", "--adapter", "out", "--set", "backend.rank=4"], 2, ["patienceSeconds"]),
                    (["export", "last", "--episodes", "e.jsonl", "--service", "tinker+http://127.0.0.1:1/base"], 2, ["no effect"]),
                    (["serve", "last"], 2, ["autodidact export otter --model DIR"]),
                ]
                for (arguments, code, said) in expected {
                    let outcome = try await Program.run(arguments + Self.models, in: place.folder)
                    #expect(outcome.code == code && said.allSatisfy(outcome.errors.contains), "\(arguments): \(outcome)")
                    #expect(!FileManager.default.fileExists(atPath: place.folder.appendingPathComponent("out").path))
                }
            }
        }

        @Test("need a tokenizer for their episodes, and nothing else")
        func episodes() async throws {
            try await Workplace.with { place in
                try await Self.store(in: place)
                let arguments = ["export", "last", "--episodes", "e.jsonl"] + Self.models
                let missing = try await Program.run(arguments, in: place.folder)
                #expect(missing.failed(2, naming: "the tokenizer of base", "--set backend.tokenizer=DIR"), "\(missing)")
                let other = try await Program.run(arguments + ["--set", "backend.rank=4"], in: place.folder)
                #expect(other.failed(2, naming: "only these are read here: tokenizer"), "\(other)")
                let read = try await Program.run(arguments + ["--set", "backend.tokenizer=" + Self.seedling], in: place.folder)
                // There is no episode yet, which is known only once they can be read.
                #expect(!read.errors.contains("tokenizer") && read.errors.contains("otter"), "\(read)")
            }
        }

        @Test("are read in the form in which they were asked, by the tokenizer that they recorded")
        func conversation() throws {
            let shelf = try ModelShelf(folder: nil)
            let settings = #"{"conversation":"plain","backend":{"tokenizer":"\#(Self.seedling)"}}"#
            let plain = try RunConversation(of: Self.manifest(settings: settings), on: shelf)
            #expect(!plain.isConversational)
            let named = try RunConversation(of: Self.manifest(), on: shelf, tokenizer: Self.seedling)
            #expect(named.hasTemplate == plain.hasTemplate)
            #expect(throws: BadInput.self) { try RunConversation(of: Self.manifest(), on: shelf) }
        }

        @Test("are planned with all counts, and without time and memory, which are the service's")
        func plan() async throws {
            try await Workplace.with { place in
                let arguments = ["plan", "grpo", "--model", "tinker+http://127.0.0.1:1/base", "--json"]
                let known = try await Program.run(arguments + ["--set", "backend.tokenizer=" + Self.seedling], in: place.folder)
                let cost = try #require((try json(known.output) as? [String: Any])?["cost"] as? [String: Any], "\(known)")
                for name in ["samples", "evaluationSamples", "optimizerSteps", "tokensSampled", "tokensTrained"] {
                    #expect((cost[name] as? Int ?? 0) > 0, "\(name)")
                }
                #expect(cost["seconds"] == nil && cost["megabytes"] == nil)
                let service = try #require(cost["service"] as? [String: Double])
                let steps = try #require(cost["optimizerSteps"] as? Double)
                for name in ["requests", "roundTrips", "megabytes"] { #expect((service[name] ?? 0) > 3 * steps, "\(name)") }
                // Without a tokenizer a byte counts as a token, which is more, and a run would be refused.
                let unknown = try await Program.run(arguments, in: place.folder)
                let bound = (try json(unknown.output) as? [String: Any])?["cost"] as? [String: Any]
                #expect(try #require(bound?["tokensTrained"] as? Int) > (try #require(cost["tokensTrained"] as? Int)))
                #expect(bound?["tokensSampled"] as? Int == cost["tokensSampled"] as? Int)
                #expect(unknown.code == 0 && unknown.errors.contains("--set backend.tokenizer=DIR"), "\(unknown.errors)")
            }
        }
    }
}
