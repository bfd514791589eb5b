import Autodidact
import Foundation
import RunStore
import Systems
import TaskLibrary
import TestSupport
import Testing

@testable import Composition

@Suite("A run with a time limit")
struct FittedRunTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// The limit on a clock that advances by a tick at each reading.
    private static let seconds = 7.0

    private func environment() -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()), notify: { _ in })
    }

    /// A request on rows whose sign tells the label.
    private func request(_ recipe: String, _ settings: String...) throws -> RunRequest {
        let task = TaskRequest(try scratch.signs())
        var request = RunRequest(recipe: recipe, model: "seedling", task: task, settings: settings)
        request.seconds = Self.seconds
        return request
    }

    /// The weights of a run with the same settings and no time limit.
    private func repeatedHash(of manifest: RunManifest) async throws -> String {
        var unlimited = try request(manifest.recipe)
        unlimited.seconds = nil
        unlimited.settingsFile = try scratch.write("settings.json", [manifest.settings])
        return try await unlimited.run(in: try scratch.store("again"), environment: environment()).summary.weightsHash
    }

    @Test("records all that the clock decided, so that its settings repeat it without one")
    func repeats() async throws {
        let store = try scratch.store()
        let (manifest, summary) = try await request("sft").run(in: store, environment: environment())
        let settings = try ResolvedSettings(of: manifest).run
        #expect(try store.run("last").manifest.settings == manifest.settings)
        #expect(try store.generations(of: manifest.runID).count == settings.generations)
        #expect(settings.gate.confidence == 0.5 && settings.evaluation.temperature == 0 && settings.training.sharesPrefixes)
        #expect((1..<JSONLTask.defaultMaximumTokens).contains(settings.maximumTokens))

        #expect(try await repeatedHash(of: manifest) == summary.weightsHash)
        #expect(summary.weightsHash != summary.before.weightsHash)
    }

    @Test("ends a job's prompts with a line break for a model without a chat template, unless a format is stated")
    func conversation() async throws {
        for (stated, expected) in [([], "lines"), (["conversation=plain"], "plain")] {
            var request = try request("sft", "generations=1", "recipe.steps=1")
            request.settings += stated
            let manifest = try await request.run(in: try scratch.store(expected), environment: environment()).manifest
            #expect(try ResolvedSettings(of: manifest).run.conversation == expected)
        }
    }

    @Test("gives a teacher without a chat template that line break, unless its run has recorded none")
    func teacherConversation() async throws {
        var request = try request("teach", "generations=1", "recipe.problems=8")
        request.seconds = nil
        request.teacher = "sapling"
        let manifest = try await request.run(in: try scratch.store(), environment: environment()).manifest
        #expect(manifest.versions[RunTeacher.linesKey] == "lines")

        let teacher = try #require(try await RunTeacher("sapling", environment: environment()))
        for (endsLines, expected) in [(true, "1 + 1\n"), (false, "1 + 1")] {
            let policy = try await ProgramHost.with(in: environment()) {
                try await teacher.policy(settings: try ResolvedSettings(of: manifest).backend, endsLines: endsLines, host: $0)
            }
            #expect(policy.decode(try policy.prompt(for: "1 + 1")).hasSuffix(expected))
        }
    }

    @Test("keeps the settings that are stated, even those that equal their default")
    func stated() async throws {
        var request = try request("sft", "generations=2", "recipe.steps=3", "evaluation.samplesPerProblem=2")
        request.settingsFile = try scratch.write("settings.json", [#"{"gate": {"confidence": 0.95}}"#])
        let store = try scratch.store()
        let manifest = try await request.run(in: store, environment: environment()).manifest
        let settings = try ResolvedSettings(of: manifest).run
        #expect(settings.gate.confidence == 0.95 && settings.evaluation.temperature == 1 && settings.evaluation.samplesPerProblem == 2)
        #expect(manifest.settings.contains(#""steps":3"#))
        #expect(try store.generations(of: manifest.runID).count == 2)
    }

    @Test("resumes to the number of generations that it last recorded")
    func resumes() async throws {
        let store = try scratch.store()
        let request = try request("grpo")
        let environment = environment()
        let stopped = Task {
            try await request.run(in: store, environment: environment) { event in
                if case .generationCommitted = event { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
            }
        }
        await #expect(throws: CancellationError.self) { try await stopped.value }
        let recorded = try ResolvedSettings(of: try store.run("last").manifest).run.generations

        var limited = RunRequest()
        limited.seconds = 60
        let message = await refusal { _ = try await RunRequest.resume("last", in: store, with: limited, environment: environment) }
        #expect(message.hasSuffix("leave --time out"), "\(message)")
        let (manifest, summary) = try await RunRequest.resume("last", in: store, environment: environment)
        #expect(try store.generations(of: manifest.runID).count == recorded)
        #expect(try await repeatedHash(of: manifest) == summary.weightsHash)
    }

    @Test("scales a stated count only for the pilot, and never above its value")
    func ceilings() throws {
        let given = ["recipe.steps": "5000"]
        let defaults = TrainingDefaults(settings: [:], rate: 1e-3, batch: 8)
        let shrinking = RecipeSizing(SFT.self, given: given, defaults: defaults, isAdapted: false, ceilings: ["recipe.steps"])
        #expect(try shrinking.recipe(at: shrinking.smallestSize).sequences(ofGeneration: 1) < 100)
        #expect(shrinking.settings(at: 64)["recipe.steps"] == "5000")
        let stated = RecipeSizing(SFT.self, given: given, defaults: defaults, isAdapted: false)
        #expect(stated.settings(at: 0.01)["recipe.steps"] == "5000")
    }

    @Test("sizes a first generation that only imitates apart from the later ones, and plans a second one")
    func preparation() {
        let defaults = TrainingDefaults(settings: [:], rate: 1e-3, batch: 8)
        let judge = RecipeSizing(EvoPresent.self, given: [:], defaults: defaults, isAdapted: true)
        let settings = judge.settings(at: [0.5, 0.1, 0.1])
        #expect(settings["recipe.seeds.cases"] == "300" && settings["recipe.steps"] == "3")
        #expect(judge.beginsWithPreparation)

        let plain = RecipeSizing(GRPO.self, given: [:], defaults: defaults, isAdapted: true)
        #expect(plain.settings(at: [0.5, 0.1]) == plain.settings(at: 0.1))
        #expect(!plain.beginsWithPreparation)
    }

    @Test("shrinks the batch of a judge's seed cases with their number, unless it is stated")
    func seedBatch() {
        let key = "recipe.seeds.sequencesPerStep"
        func batch(at size_G: [Double], given: [String: String] = [:]) -> String? {
            RecipeSizing(SPCT.self, given: given, defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8), isAdapted: true)
                .settings(at: size_G)[key]
        }
        #expect([0.02, 0.1, 1].map { batch(at: [$0, 0.02]) } == ["2", "5", "16"])
        #expect(batch(at: [0.02], given: [key: "32"]) == "32")
        #expect(batch(at: [0.02], given: ["recipe.seeds.cases": "0"]) == nil)
    }

    @Test("gives the adapter of a rate-sensitive recipe a quarter of the rate, unless one is stated")
    func sensitiveRate() {
        let key = "recipe.learningRate"
        func rate(of recipe: any Recipe.Type, given: [String: String] = [:]) -> String? {
            RecipeSizing(recipe, given: given, defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8), isAdapted: true)
                .settings(at: 1)[key]
        }
        #expect(rate(of: S3cMath.self) == "0.00025")
        #expect(rate(of: S3cMath.self, given: [key: "0.002"]) == "0.002")
        #expect(rate(of: SFT.self) == "0.001")
    }

    @Test("plans fewer generations if short ones could not teach the marks that take back text")
    func marks() {
        func generations(of recipe: any Recipe.Type, sequences: Double) -> Int {
            let sizing = RecipeSizing(recipe, given: [:], defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8), isAdapted: true)
            return sizing.generations(within: 1...5, from: sizing.smallestSize) { sequences / Double($0) }
        }
        #expect([500, 5_000, 50_000].map { generations(of: SPOC.self, sequences: $0) } == [1, 2, 5])
        #expect(generations(of: GRPO.self, sequences: 500) == 5)
    }

    @Test("shrinks the problems on which a population filters, selects and distils")
    func population() {
        let sizing = RecipeSizing(XLand.self, given: [:], defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8), isAdapted: true)
        let settings = sizing.settings(at: 0.25)
        #expect(["proposals", "validation", "distilled"].map { settings["recipe." + $0] } == ["8", "16", "16"])
    }

    @Test("names a longer limit if not even the smallest generation fits, and stores nothing")
    func tooShort() async throws {
        var request = try request("sft")
        request.seconds = 0.01
        let store = try scratch.store()
        let message = await refusal { _ = try await request.run(in: store, environment: environment()) }
        #expect(message.contains("is too little for sft") && message.contains("give it at least --time "), "\(message)")
        #expect(try store.runs().isEmpty)
    }

    @Test("has as many generations as the last one's time allows, but exceeds its plan only while it gains")
    func pace() {
        let clock = ManualClock()
        let pace = GenerationPace(watch: Stopwatch(clock: clock), deadline: 100, planned: 4, most: 8)
        clock.advance(by: .seconds(40))
        #expect(pace.generations(after: 1, lastSeconds: 40, isGaining: true) == 2)
        #expect(pace.generations(after: 1, lastSeconds: 10, isGaining: true) == 7)
        #expect(pace.generations(after: 1, lastSeconds: 10, isGaining: false) == 4)
        #expect(pace.generations(after: 5, lastSeconds: 10, isGaining: false) == 5)
        #expect(pace.generations(after: 1, lastSeconds: 0, isGaining: true) == 8)
        clock.advance(by: .seconds(90))
        #expect(pace.generations(after: 2, lastSeconds: 90, isGaining: true) == 2)
    }

    @Test("tries three candidates if the time allows, although it planned only one")
    func patience() {
        let clock = ManualClock()
        let pace = GenerationPace(watch: Stopwatch(clock: clock), deadline: 100, planned: 1, most: 8)
        clock.advance(by: .seconds(20))
        #expect(pace.generations(after: 1, lastSeconds: 10, isGaining: false) == 3)
        #expect(pace.generations(after: 1, lastSeconds: 70, isGaining: false) == 2)
        #expect(pace.generations(after: 3, lastSeconds: 10, isGaining: false) == 3)
    }
}
