import Autodidact
import Backends
import Benchmarks
import Composition
import Foundation
import LanguageModel
import Reports
import RunStore
import Synchronization
import Tensors
import Testing

@testable import Improvement

@Suite("The precision of runs, improvements and their answers", .enabled(if: MatrixProduct.usesKernels))
struct PrecisionTests {
    private let scratch: Scratch
    private let notes = Notes()

    init() throws { scratch = try Scratch() }

    private final class Notes: Sendable {
        let lines = Mutex<[String]>([])

        /// The notes on answers or results that differ, since the last call.
        func differences() -> [String] {
            lines.withLock { lines in
                defer { lines = [] }
                return lines.filter { $0.contains("differ") && $0.hasPrefix("note: ") }
            }
        }
    }

    private var environment: RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk())) { [notes] line in
            notes.lines.withLock { $0.append(line) }
        }
    }

    private static let fastest = Parameters([], frozen: .float32, precision: .fastest).arithmetic

    private static func run(_ settings: String..., model: String? = nil, generations: Int = 1) -> RunRequest {
        RunRequest(
            recipe: "sft", model: model, task: TaskRequest("arithmetic"),
            settings: settings + [
                "generations=\(generations)", "levels=1", "gate.enabled=false", "recipe.problems=8", "recipe.steps=2",
                "recipe.sequencesPerStep=4", "evaluation.problems=6", "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=6",
            ])
    }

    private func improvement(_ settings: String..., precision: Precision? = nil) throws -> ImprovementRequest {
        let rows = (0..<64).map { (row: Int) in row.isMultiple(of: 2) ? "\(row) + 1,sum" : "\(row) * 1,product" }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 20, model: "seedling")
        (request.settings, request.precision) = (settings + ["recipe.sequencesPerStep=2"], precision)
        return request
    }

    private func apply(_ run: String, in store: RunStore, precision: Precision? = nil, in8Bits: Bool = false) async throws
        -> ApplyRequest.Summary
    {
        let rows = try scratch.write("new.csv", ["text", "700 + 1", "701 * 1"])
        var request = ApplyRequest(run: run, file: rows, output: scratch.path("\(UUID().uuidString).csv"))
        (request.precision, request.uses8BitWeights) = (precision, in8Bits)
        return try await request.run(in: store, environment: environment)
    }

    @Test("improve trains an adapter at the fastest, and apply, exports and the library answer as it tested")
    func improveAnAdapter() async throws {
        let store = try scratch.store(), result = try await improvement("adapter.rank=4").run(in: store, environment: environment)
        #expect(result.precision == "fastest" && result.arithmetic == Self.fastest.rawValue)
        #expect([result.text(), result.html, result.cardSection].allSatisfy { $0.contains("at precision fastest") })
        #expect(result.stages.allSatisfy { $0.command.contains("precision=fastest") })
        #expect(try store.runs().allSatisfy { $0.manifest.versions["precision"] == "fastest" })

        let tested = try await apply(result.id, in: store)
        #expect(tested.precision == .fastest && tested.arithmetic == Self.fastest && notes.differences().isEmpty)
        let exact = try await apply(result.id, in: store, precision: .exact)
        #expect(exact.precision == .exact && exact.arithmetic == .float32 && notes.differences().count == 1)
        let rounded = try await apply(result.id, in: store, in8Bits: true)
        #expect(rounded.arithmetic == Parameters([], frozen: .int8, precision: .fastest).arithmetic && rounded.unanswered == 0)
        #expect(notes.differences() == ["note: answers with 8-bit weights differ slightly from those that were tested"])

        let policy = try await ModelRequest.open(run: result.runID, in: store, environment: environment)
        #expect(policy.model.transformer.parameters.precision == .fastest)
        var export = ExportRequest(run: result.runID)
        export.adapter = scratch.path("adapter")
        _ = try await export.run(in: store, environment: environment)
        #expect(try scratch.text("adapter/README.md").contains("precision fastest"))
        var evaluation = EvalRequest(model: "seedling", task: TaskRequest("arithmetic"), problems: 2, samplesPerProblem: 1)
        #expect(try await evaluation.run(environment: environment).summary.precision == "exact")
        evaluation.adapter = export.adapter
        #expect(try await evaluation.run(environment: environment).summary.precision == "fastest")
        var comparison = EvalRequest(model: result.runID, task: TaskRequest("arithmetic"), problems: 2, samplesPerProblem: 1)
        comparison.compare = "seedling"
        _ = try await comparison.run(environment: environment.with(store))
        #expect(notes.lines.withLock { $0 }.contains { $0.contains("first model at precision fastest") && $0.contains("second at exact") })
        evaluation.precision = .exact
        #expect(try await evaluation.run(environment: environment).summary.precision == "exact")
    }

    @Test("the notes of a comparison name their model")
    func notesOfComparison() async throws {
        let rows = (0..<200).map { #"{"prompt": "\#($0) + 1", "answer": "never"}"# }
        var task = TaskRequest(try scratch.write("rows.jsonl", rows))
        (task.verifier, task.maximumTokens) = ("exact", 1)
        var comparison = EvalRequest(model: "seedling", task: task, problems: 2, samplesPerProblem: 1)
        comparison.compare = "seedling"
        _ = try await comparison.run(environment: environment)
        let cutOff = notes.lines.withLock { $0 }.filter { $0.contains("were cut off") }
        #expect(cutOff.count == 2 && cutOff.allSatisfy { $0.hasPrefix("note: for seedling") }, "\(cutOff)")
    }

    @Test("a benchmark times each shortcut for the work that it changes, and refuses options that it would ignore")
    func shortcuts() async throws {
        var request = BenchRequest(work: .adapter, model: "seedling")
        request.comparesShortcuts = true
        let figures = try await request.run(environment: environment)
        func shortcuts(of work: String) -> [Substring] {
            figures.map(\.name).filter { $0.hasPrefix(work) }.map { $0.dropFirst(work.count) }
        }
        #expect(shortcuts(of: "adapter_train_") == ["plain", "tolerance", "screen", "cache", "8bit", "both"])
        #expect(["sample_", "long_sample_"].allSatisfy { shortcuts(of: $0) == ["plain", "screen", "cache", "8bit", "both"] })
        #expect(figures.allSatisfy { $0.value > 0 && $0.roofline == nil })

        request.batches = [4]
        #expect(throws: BadInput.self) { try request.validate() }
        (request.batches, request.work) = (nil, .sample)
        #expect(throws: BadInput.self) { try request.validate() }
    }

    @Test("improve is exact on request, and if it trains all weights", arguments: [true, false])
    func improveExactly(hasAdapter: Bool) async throws {
        let request = try hasAdapter ? improvement("adapter.rank=4", precision: .exact) : improvement()
        let store = try scratch.store(), result = try await request.run(in: store, environment: environment)
        #expect(result.precision == "exact" && result.arithmetic == "fp32")
        #expect(try await apply(result.id, in: store).precision == .exact)
        #expect(try await apply(result.id, in: store, precision: .fastest).precision == .fastest)
    }

    @Test("an improvement of an adapter that an earlier release began goes on as exact")
    func earlierImprovement() async throws {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-2")
        let record = try String(contentsOf: fixtures.appendingPathComponent("killed.json"), encoding: .utf8)
            .replacing(/"settings" : \[\s*\]/, with: #""settings" : ["adapter.rank=4"]"#).replacing(#""150""#, with: #""2""#)
        let store = try scratch.store(), id = try JSONDecoder().decode(ImprovementRecord.self, from: Data(record.utf8)).id
        let folder = try ImprovementFolder(creating: id, in: store)
        try Data(record.utf8).write(to: folder.url.appendingPathComponent("record.json"))
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(try result.precision == "exact" && store.run(result.runID).manifest.adapter?.rank == 4)
    }

    /// Stores a run whose manifest was changed, and interrupts it after its first generation.
    private func interrupted(_ request: RunRequest, change: @escaping @Sendable (String) -> String) async throws -> RunStore {
        let (store, environment) = (try scratch.store(), environment)
        let run = Task {
            try await ProgramHost.with(.sandbox, in: environment) { host in
                let setup = try await RunSetup(request, environment: environment, programs: host) { store }
                let encoder = JSONEncoder()
                encoder.outputFormatting = .sortedKeys
                let text = change(String(decoding: try encoder.encode(setup.manifest), as: UTF8.self))
                let loop = setup.loop { if case .generationCommitted = $0 { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } } }
                _ = try await loop.run(try JSONDecoder().decode(RunManifest.self, from: Data(text.utf8)))
            }
        }
        await #expect(throws: CancellationError.self) { try await run.value }
        return store
    }

    @Test("a resumed run keeps its precision, and notes another arithmetic")
    func resumed() async throws {
        let request = Self.run("adapter.rank=2", "precision=fastest", generations: 2)
        let store = try await interrupted(request) { $0.replacing(/"arithmetic":"\w+"/, with: #""arithmetic":"other""#) }
        let changed = await refusal {
            _ = try await RunRequest.resume("last", in: store, with: RunRequest(settings: ["precision=exact"]), environment: environment)
        }
        #expect(changed.contains("precision=fastest"), "\(changed)")
        let summary = try await RunRequest.resume("last", in: store, environment: environment).summary
        #expect(notes.differences().first?.contains("arithmetic other (now \(Self.fastest.rawValue))") == true)
        #expect(try await request.run(in: try scratch.store("whole"), environment: environment).summary.weightsHash == summary.weightsHash)
    }

    @Test("a run that records no precision resumes as exact")
    func earlierRun() async throws {
        let request = Self.run("adapter.rank=2", generations: 2)
        let store = try await interrupted(request) { $0.replacing(/\\?"(precision|arithmetic)\\?":\\?"(exact|fp32)\\?",/, with: "") }
        let (manifest, summary) = try await RunRequest.resume("last", in: store, environment: environment)
        #expect(!manifest.settings.contains("precision") && manifest.versions["precision"] == nil && notes.differences().isEmpty)
        #expect(try await request.run(in: try scratch.store("whole"), environment: environment).summary.weightsHash == summary.weightsHash)
    }

    @Test(
        "a screen of the vocabulary is refused if it would have no effect",
        arguments: [
            ([], "vocabularyTolerance is 0"), (["training.vocabularyTolerance=0.01", "training.quantized=true"], "in 8 bits"),
        ] as [([String], String)])
    func uselessScreen(settings: [String], reason: String) async throws {
        var request = Self.run("adapter.rank=2", "training.screensVocabulary=true", generations: 1)
        request.settings += settings
        let message = await refusal { _ = try await request.run(in: try scratch.store("refused"), environment: environment) }
        #expect(message.contains("training.screensVocabulary") && message.contains(reason), "\(message)")
    }

    @Test(
        "a setting of an adapter's training changes the weights, survives an interruption, and needs an adapter",
        arguments: [
            ("training.optimizer", "muon"), ("training.frozenShare", "0.5"), ("training.quantized", "true"),
            ("training.vocabularyTolerance", "0.1"), ("training.quantizedCache", "true"),
        ])
    func trainingSetting(key: String, value: String) async throws {
        func weights(_ request: RunRequest) async throws -> String {
            try await request.run(in: try scratch.store(UUID().uuidString), environment: environment).summary.weightsHash
        }
        let request = Self.run("adapter.rank=2", "\(key)=\(value)", generations: 2)
        let store = try await interrupted(request) { $0 }
        let resumed = try await RunRequest.resume("last", in: store, environment: environment).summary.weightsHash
        #expect(try await weights(request) == resumed)
        #expect(try await weights(Self.run("adapter.rank=2", generations: 2)) != resumed)
        let message = await refusal { _ = try await weights(Self.run("\(key)=\(value)")) }
        #expect(message.contains(key) && message.contains("adapter.rank"), "\(message)")
    }

    @Test(
        "a run that screens the vocabulary or ends loops resumes to the same weights",
        arguments: [["training.vocabularyTolerance=0.1", "training.screensVocabulary=true"], ["training.endsLoops=true"]])
    func resumedShortcut(settings: [String]) async throws {
        var request = Self.run("adapter.rank=2", generations: 2)
        request.settings += settings
        let store = try await interrupted(request) { $0 }
        let resumed = try await RunRequest.resume("last", in: store, environment: environment).summary.weightsHash
        #expect(try await request.run(in: try scratch.store("whole"), environment: environment).summary.weightsHash == resumed)
    }

    @Test("8-bit weights under an adapter are refused if the base has changed")
    func changedBase() async throws {
        let folder = URL(fileURLWithPath: scratch.path("model")), store = try scratch.store()
        let model = try ModelDirectory(Seedling.folder())
        try model.save(to: folder)
        _ = try await Self.run("adapter.rank=2", model: folder.path).run(in: store, environment: environment)
        func open() throws { _ = try StoredWeights(of: try store.run("last"), in: store, on: environment.shelf(), weights: .frozenIn8Bits) }
        try open()
        model.transformer.parameters.storage.write([0.125], at: 0)
        try FileManager.default.removeItem(at: folder)
        try model.save(to: folder)
        #expect(await refusal(of: open).contains("trained on different weights"))
    }

    @Test("a result of all weights keeps them when it is frozen for the fastest precision")
    func frozenResult() async throws {
        let store = try scratch.store(), summary = try await Self.run().run(in: store, environment: environment).summary
        let policy = try await ModelRequest.open(run: "last", in: store, precision: .fastest, environment: environment)
        #expect(await policy.weightsHash == summary.weightsHash && policy.model.transformer.parameters.precision == .fastest)
        #expect(try store.lineage(of: try store.runID("last")).baseHash != summary.weightsHash)
    }

    @Test("the fastest precision is refused if it would have no effect, before any connection is made")
    func refused() async throws {
        let (store, service) = (try scratch.store(), "tinker+http://127.0.0.1:1/base")
        var remote = try improvement(precision: .fastest)
        remote.model = service
        var (evaluation, model, bench) = (
            EvalRequest(model: service), ModelRequest("seedling"), BenchRequest(work: .train, model: "seedling")
        )
        (evaluation.precision, model.precision, bench.precision) = (.fastest, .fastest, .fastest)
        let refusals = [
            ("adapter.rank", await refusal { _ = try await Self.run("precision=fastest").run(in: store) }),
            ("local model", await refusal { _ = try await Self.run("precision=fastest", model: service).plan() }),
            ("allowed", await refusal { _ = try await Self.run("precision=quick").plan() }),
            ("--set adapter.rank=16", await refusal { _ = try await improvement(precision: .fastest).run(in: store) }),
            ("--precision", await refusal { _ = try await improvement("precision=exact").run(in: store) }),
            ("for local models", await refusal { _ = try await remote.run(in: store) }),
            ("for local models", await refusal { _ = try await evaluation.run() }),
            (".frozen", await refusal { _ = try await model.open() }),
            ("--work sample", await refusal { _ = try await bench.run() }),
        ]
        for (remedy, message) in refusals { #expect(message.contains("precision") && message.contains(remedy), "\(message)") }
        #expect(try store.runs().isEmpty)
    }

    @Test("requests of earlier releases decode without the new keys")
    func earlierRequests() throws {
        func decoded<Request: Decodable>(_ json: String) throws -> Request { try JSONDecoder().decode(Request.self, from: Data(json.utf8)) }
        var apply = ApplyRequest(run: "last", file: "a.csv", output: "b.csv")
        #expect(try decoded(#"{"run": "last", "file": "a.csv", "output": "b.csv"}"#) == apply)
        #expect(try decoded(#"{"name": "seedling", "conversation": "auto", "settings": []}"#) == ModelRequest("seedling"))
        #expect(try decoded(#"{"uses8BitWeights": false}"#) == BenchRequest())
        var evaluation = EvalRequest(model: "last")
        #expect(!String(decoding: try JSONEncoder().encode(evaluation), as: UTF8.self).lowercased().contains("encoders"))
        evaluation.uses8BitEncoders = true
        #expect(try JSONDecoder().decode(EvalRequest.self, from: try JSONEncoder().encode(evaluation)).uses8BitEncoders)
        (apply.precision, apply.uses8BitWeights, apply.uses8BitEncoders) = (.fastest, true, true)
        #expect(try JSONDecoder().decode(ApplyRequest.self, from: try JSONEncoder().encode(apply)) == apply)
    }
}
