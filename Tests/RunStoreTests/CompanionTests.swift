import Autodidact
import Foundation
import RunStore
import TestSupport
import Testing

@Suite("Companions of a run")
struct CompanionTests {
    private struct Stop: Error {}

    /// Trains one critic further in each generation, and lists the generations that it has been through.
    private static func recipe(learningIn learning: Set<Int> = [], stoppingIn stop: Int? = nil) -> ScriptedRecipe {
        ScriptedRecipe { workshop in
            if workshop.generation == stop { throw Stop() }
            let critic = if let kept = try await workshop.companion("critic") { kept } else { try await workshop.copy(of: .base) }
            let groups = try await workshop.episodes(
                as: "critic", by: critic, on: try await workshop.problems(4), samplesPerProblem: 2,
                options: workshop.sampling(temperature: 1))
            try await workshop.step(
                critic, on: groups.joined().map { TrainingExample($0) }, objective: SupervisedFineTuning(),
                optimizer: OptimizerParameters(learningRate: 0.05))
            try await workshop.keep(critic, as: "critic", rating: .verdict)
            try await workshop.keep(value: (try await workshop.companion("seen", as: [Int].self) ?? []) + [workshop.generation], as: "seen")
            if learning.contains(workshop.generation) { try await ScriptedRecipe.imitation().improve(in: workshop) }
        }
    }

    private static func seen(in store: RunStore) throws -> [Int]? {
        try store.companions(of: "run-1").first { $0.role == "seen" }.map {
            try JSONDecoder().decode([Int].self, from: Data(try store.snapshot(of: $0).weights))
        }
    }

    private static func ungated(_ recipe: ScriptedRecipe) -> TestRun { TestRun(recipe: recipe, change: { $0.gate.enabled = false }) }

    @Test("a resumed run ends with the companions of one that was not stopped")
    func resumed() async throws {
        var ends: [[Companion]] = []
        for stop in [nil, 3] {
            try await withFolder { folder in
                let store = try RunStore(folder: folder), ledger = try store.ledger("run-1")
                let run = Self.ungated(Self.recipe(learningIn: [1, 2, 3], stoppingIn: stop))
                do { _ = try await run.loop(ScriptedPolicy(), ledger).run(run.manifest) } catch is Stop {
                    _ = try await Self.ungated(Self.recipe(learningIn: [1, 2, 3])).loop(ScriptedPolicy(), ledger).resume()
                }
                #expect(try Self.seen(in: store) == [1, 2, 3] && store.verify().findings.isEmpty)
                ends.append(try store.companions(of: "run-1"))
            }
        }
        #expect(ends[0] == ends[1] && ends[0].map(\.role) == ["critic", "seen"] && ends[0].map(\.isPolicy) == [true, false])
    }

    @Test(
        "those of a promoted generation outlast rejected ones, and until then the newest stand in",
        arguments: [([1], [1], false), ([], [1, 2, 3], true)] as [(Set<Int>, [Int], Bool)])
    func gated(learning: Set<Int>, expected: [Int], isProvisional: Bool) async throws {
        try await withFolder { folder in
            let store = try RunStore(folder: folder), run = TestRun(recipe: Self.recipe(learningIn: learning))
            _ = try await run.loop(ScriptedPolicy(), try store.ledger("run-1")).run(run.manifest)
            #expect(try Self.seen(in: store) == expected)
            #expect(try store.companions(of: "run-1").map(\.isProvisional) == [isProvisional, isProvisional])
            // Episodes in another role are counted, but not stored.
            #expect(try store.generations(of: "run-1").last.map { $0.episodes == 0 && $0.tokensSampled > 0 } == true)
        }
    }

    @Test("they go back with a rollback, into an archive, and away with their run")
    func stored() async throws {
        try await withFolder { folder in
            let store = try RunStore(folder: folder.appendingPathComponent("store"))
            let run = Self.ungated(Self.recipe(learningIn: [1, 2, 3]))
            _ = try await run.loop(ScriptedPolicy(), try store.ledger("run-1", retaining: 1)).run(run.manifest)
            let last = try #require(try store.companions(of: "run-1").first)
            _ = try store.rollBack("run-1", reason: "test", at: 0)
            #expect(try Self.seen(in: store) == [1, 2])
            _ = try store.archive("run-1", to: folder.appendingPathComponent("copy"))
            #expect(try Self.seen(in: try RunStore(folder: folder.appendingPathComponent("copy"))) == [1, 2])
            _ = try store.rollBack("run-1", to: 0, reason: "test", at: 0)
            #expect(try Self.seen(in: store) == nil)

            let file = "store/artifacts/\(last.weightsHash.prefix(2))/\(last.weightsHash)"
            try Data([0]).write(to: folder.appendingPathComponent(file))
            #expect(try store.verify().findings.map(\.file).contains { $0.hasSuffix(file) })
            try store.deleteRun("run-1")
            #expect(!FileManager.default.fileExists(atPath: folder.appendingPathComponent(file).path))
        }
    }

    @Test("a store of format 5 resumes with the companions that it holds")
    func golden() async throws {
        let golden = GoldenStoreTests.fixtures.appendingPathComponent("companions-5")
        if !FileManager.default.fileExists(atPath: golden.path) {
            Issue.record("\(golden.lastPathComponent) was missing and has been written; commit it")
            let run = Self.ungated(Self.recipe(stoppingIn: 2))
            await #expect(throws: Stop.self) {
                try await run.loop(ScriptedPolicy(), try RunStore(folder: golden).ledger("run-1")).run(run.manifest)
            }
            try FileManager.default.removeItem(at: golden.appendingPathComponent("locks"))
        }
        try await withFolder { folder in
            let copy = folder.appendingPathComponent("store")
            try FileManager.default.copyItem(at: golden, to: copy)
            let store = try RunStore(folder: copy)
            #expect(try store.companions(of: "run-1").map(\.rating) == [.verdict, nil])
            _ = try await Self.ungated(Self.recipe()).loop(ScriptedPolicy(), try store.ledger("run-1")).resume()
            #expect(try Self.seen(in: store) == [1, 2, 3] && store.verify().findings.isEmpty)
        }
    }

    @Test("a ledger that keeps none says so if a recipe asks for one")
    func otherLedger() async throws {
        let run = Self.ungated(Self.recipe())
        await #expect(throws: CompanionNotKept.self) { try await run.loop(ScriptedPolicy(), MemoryLedger()).run(run.manifest) }
    }
}
