import Autodidact
import Randomness
import TestSupport
import Testing

@Suite("What a run records of its parts, and is held against when it goes on")
struct RunManifestTests {
    /// Imitation with a setting that says how often.
    private struct Repeated: Recipe {
        struct Settings: RecipeSettings {
            @Setting("how often", 1...9) var times = 1
        }

        static let card = RecipeCard(
            slug: "repeated", name: "Repeated", family: "Tests", paper: "none", arxiv: "none", summary: "imitates",
            needs: [.training, .snapshots])

        private let settings: Settings
        init(settings: Settings) { self.settings = settings }

        var budget: GenerationBudget { ScriptedRecipe().budget }

        func improve(in workshop: Workshop) async throws {
            for _ in 0..<settings.times { try await ScriptedRecipe.imitation().improve(in: workshop) }
        }

        static func times(_ count: Int) -> Repeated {
            var settings = Settings()
            settings.times = count
            return Repeated(settings: settings)
        }
    }

    /// The letter task with a few problems of each split, judged by a verifier of another version where one is named.
    private struct Few: TaskFamily, Verifier {
        var count = 100
        var version = "letter 1"
        var acceptsAll = false
        var card: TaskCard { LetterTask().card }
        var verifier: any Verifier { self }

        func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
            var stream = LetterTask().problems(split, levels: levels, key: key)
            return ProblemStream(of: stream.next(count), recycles: split == .train, key: key)
        }

        func verdict(on response: String, for problem: Problem) async -> Verdict {
            acceptsAll ? .correct : await LetterTask().verifier.verdict(on: response, for: problem)
        }
    }

    private func loop(
        _ ledger: MemoryLedger, recipe: any Recipe = Repeated.times(1), family: any TaskFamily = Few(),
        change: (inout RunSettings) -> Void = { _ in }
    ) -> ImprovementLoop {
        let run = TestRun(generations: 2, change: change)
        return ImprovementLoop(
            recipe: recipe, family: family, policy: ScriptedPolicy(), settings: run.settings, ledger: ledger, clock: ManualClock())
    }

    @Test("the loop writes it from its parts, with the settings of run and recipe in one tree")
    func written() async throws {
        let ledger = MemoryLedger()
        _ = try await loop(ledger, recipe: Repeated.times(2)).run(named: "mine")
        let manifest = loop(ledger, recipe: Repeated.times(2)).manifest(named: "mine")
        #expect(manifest.runID == "mine" && manifest.recipe == "repeated" && manifest.task == "letter" && manifest.model == "scripted")
        #expect(manifest.versions["verifier"] == "letter 1")
        #expect(manifest.settings.contains(#""generations":2"#) && manifest.settings.contains(#""recipe":{"times":2}"#))
        #expect(await ledger.summary != nil)
    }

    @Test("a run does not go on with another verifier, other settings of the run, or others of the recipe")
    func resumed() async throws {
        let fault = MemoryLedger.Fault(call: 2, takesEffect: true), ledger = MemoryLedger(fault: fault)
        await #expect(throws: fault) { try await loop(ledger).run(named: "mine") }
        await #expect(throws: LoopError.manifestMismatch(field: "verifier", manifest: "letter 1", given: "letter 2")) {
            try await loop(ledger, family: Few(version: "letter 2")).resume()
        }
        await #expect(throws: LoopError.manifestMismatch(field: "recipe.times", manifest: "1", given: "3")) {
            try await loop(ledger, recipe: Repeated.times(3)).resume()
        }
        await #expect(throws: LoopError.manifestMismatch(field: "evaluation.problems", manifest: "60", given: "61")) {
            try await loop(ledger) { $0.evaluation.problems = 61 }.resume()
        }
        _ = try await loop(ledger).resume()
        #expect(await ledger.generations.count == 2)
    }

    @Test("a run goes on under a new version of its verifier, with base and incumbent measured anew and a caveat", arguments: [2, 3])
    func newVersion(stoppingAt call: Int) async throws {
        let fault = MemoryLedger.Fault(call: call, takesEffect: true), ledger = MemoryLedger(fault: fault)
        await #expect(throws: fault) { try await loop(ledger, family: Few(version: "letter/1")).run(named: "mine") }
        let committed = await ledger.generations.count
        let summary = try await loop(ledger, family: Few(version: "letter/2", acceptsAll: true)).resume()
        #expect(summary.caveats?.first?.contains("from letter/1 to letter/2") == true)
        // Against the old figures, a candidate under the laxer rules would have been promoted.
        for record in await ledger.generations.dropFirst(committed) {
            #expect(record.decision.outcome == .rolledBack && record.decision.comparison.meanAtK.value == 0)
            #expect(record.number > committed + 1 || record.reevaluation?.incumbent.meanAtK().value == 1)
        }
    }

    @Test("settings of the recipe outside of their range, and too few held-out problems, are refused before any work")
    func refused() async throws {
        let ledger = MemoryLedger()
        for times in [-1, 0, 10] {
            await #expect(throws: SettingsError.self) { try await loop(ledger, recipe: Repeated.times(times)).run(named: "mine") }
        }
        let error = await #expect(throws: LoopError.self) { try await loop(ledger, family: Few(count: 3)).run(named: "mine") }
        guard case .tooFewProblems("letter", 3, let needed) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        #expect(needed > 3 && error?.description.contains("3 held-out problems") == true)
        #expect(await ledger.calls == 0)
        _ = try await loop(ledger, family: Few(count: 3)) { $0.gate.enabled = false }.run(named: "mine")
    }
}
