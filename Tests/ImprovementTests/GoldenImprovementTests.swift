import Autodidact
import Composition
import Foundation
import Predictors
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Testing
import Texts

@testable import Improvement

/// The fixtures are files that a release wrote; they are never edited.
@Suite("Improvements that earlier releases stored")
struct GoldenImprovementTests {
    private let scratch: Scratch
    private let environment = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()))

    /// The files that the program at commit `8d4967c9` wrote with its model `tiny`.
    private static let released = URL(fileURLWithPath: #filePath).appending(path: "../../CommandTests/Fixtures/8d4967c9").standardized

    init() throws { scratch = try Scratch() }

    /// A store with the job file of a format and one of its records.
    private func store(record name: String, format: Int) throws -> RunStore {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-\(format)")
        let record = try Data(contentsOf: fixtures.appendingPathComponent(name)), store = try scratch.store()
        let folder = try ImprovementFolder(creating: try JSONDecoder().decode(ImprovementRecord.self, from: record).id, in: store)
        try record.write(to: folder.url.appendingPathComponent("record.json"))
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
        if format == 4 { try FileManager.default.copyItem(at: fixtures.appendingPathComponent("spending.log"), to: folder.spendingFile) }
        return store
    }

    @Test("one by notes gives its result, or goes on within its budget", arguments: ["finished.json", "killed.json"])
    func noted(record: String) async throws {
        let result = try await ImprovementRequest.resume("last", in: try store(record: record, format: 4), environment: environment)
        #expect(
            result.stages.first?.source == "verified examples" && result.budget?.callLimit == 400 && result.budget?.calls ?? .max <= 400)
    }

    @Test("an export knows the split of each of its rows, its labels and its calibration")
    func exported() throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-5")
        let result = try #require(try environment.result(named: folder.path))
        let job = try Job(file: Array(try Data(contentsOf: folder.appendingPathComponent("task.job"))), named: "task.job")
        let known = try result.knownRows()
        #expect(job.rows.count == 80 && job.rows.allSatisfy { known.split(of: job.problem(of: $0).question) == $0.split })
        let card = try #require(try result.card())
        #expect(card.job.labels == ["p", "s"] && card.job.verifier == "exact" && card.calibration?.steps.first?.answers == 16)
    }

    @Test("one that a predictor has won gives its result and its answers")
    func predictor() async throws {
        let store = try store(record: "finished.json", format: 6)
        let stored = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-6/predictor")
        try FileManager.default.copyItem(at: stored, to: try ImprovementFolder(named: "last", in: store).predictorFolder)
        #expect(try await ImprovementRequest.resume("last", in: store, environment: environment).kind == "label-sets")
        let winner = try #require(try store.winner(named: "last"))
        #expect(try !winner.knownRows().isEmpty)
        let answers = try await winner.predictor(cores: environment.cores).predictions(for: ["a x y e", "u y m i"])
        #expect(answers.map(\.response) == ["ex|why", "why"])
    }

    @Test("a stored encoder gives its answer and confidence, with a head beside its weights or among them")
    func encoders() async throws {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-6")
        let cases: [(folder: String, prompt: String, response: String, confidence: Double)] = [
            ("sentence-encoder", "u m q y y", "why", 0.9131), ("passage-encoder", "u m y q\n\nwhere is d", "y", 0.9446),
        ]
        for expected in cases {
            let predictor = try Predictor(folder: fixtures.appendingPathComponent(expected.folder), cores: environment.cores)
            let answer = try await predictor.predictions(for: [expected.prompt])[0]
            let confidence = try #require(answer.confidence)
            #expect(answer.response == expected.response)
            #expect(abs(confidence - expected.confidence) < 2e-4)
        }
    }

    @Test("an exported tagger with divided words, transitions and a certificate answers as it did, and warns of its test")
    func sureTagger() async throws {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-6/sure-tagger")
        let notes = NoteLog()
        let rows = try scratch.write("new.jsonl", [#"{"text": "buy 12kg rice"}"#, #"{"text": "where is the station"}"#])
        _ = try await ApplyRequest(run: folder.path, file: rows, output: scratch.path("out.jsonl")).run(environment: notes.environment())
        let answers = try scratch.text("out.jsonl").split(separator: "\n").map { try JSONNode.read(String($0)) }
        #expect(answers[0][["response"]] == .string(#"[[4, 6, "amount"], [9, 13, "food"]]"#))
        #expect(answers.map { $0[["sure"]] } == [.bool(true), .bool(false)])
        #expect(notes.mention("warning: 'sure' may promise too much") && notes.mention("improve --sure"))
    }

    @Test("one that practised under a reward function keeps its screen and the columns of its rows")
    func practised() throws {
        let folder = try ImprovementFolder(named: "last", in: try store(record: "finished.json", format: 7))
        #expect(try folder.record().screen?.model == "seedling" && folder.record().stages.map(\.summary.recipe) == ["grpo", "practice"])
        #expect(try folder.rows().first?.columns == #"{"prompt": "0+2=", "total": 2}"#)
    }

    @Test("one that PyTorch has trained gives its result, and the engine answers with its adapter")
    func trainedOnDevice() async throws {
        let stored = URL(fileURLWithPath: #filePath).appending(path: "../Fixtures/format-8/store").standardized
        let folder = URL(fileURLWithPath: scratch.path("on-device"))
        try FileManager.default.copyItem(at: stored, to: folder)
        let store = try RunStore(folder: folder)
        #expect(try await ImprovementRequest.resume("last", in: store, environment: environment).device == "torch-cpu")
        var onEngine = environment.with(store)
        onEngine.device = .cpu
        let rows = try scratch.write("new.jsonl", [#"{"prompt": "a b b b a b b"}"#, #"{"prompt": "b a a a b a a"}"#])
        _ = try await ApplyRequest(run: "last", file: rows, output: scratch.path("out.jsonl")).run(environment: onEngine)
        let answers = try scratch.text("out.jsonl").split(separator: "\n").map { try JSONNode.read(String($0))[["response"]] }
        #expect(answers == [.string("a"), .string("b")])
    }

    @Test("a file of notes is read whole")
    func notes() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-4/notes.md")
        let notebook = try Notebook(file: file.path)
        #expect((notebook.tokenLimit, notebook.retrieved, notebook.leastLikeness) == (300, 2, 0.25))
        #expect(
            notebook.notes == [
                Note(.system, "Answer with one of: product, sum."), Note(.rule, "A plus makes a sum.\n## Not a heading", topic: "7 + 1"),
                Note(.example, "product", topic: "3 * 1\n"),
            ])
    }

    @Test("a finished one gives its result", arguments: [1, 2, 3, 5])
    func finished(format: Int) async throws {
        let store = try store(record: "finished.json", format: format)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(result.headline.hasPrefix("Better") && result.after.n == 16 && result.stages.map(\.recipe) == ["sft"])
    }

    @Test("one that was killed in its first stage goes on to its end", arguments: [1, 2, 3, 5])
    func killed(format: Int) async throws {
        let store = try store(record: "killed.json", format: format)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(result.after.n == 16 && result.after.accuracy.value > 0.9, "\(result.text())")
    }

    @Test("one on preferences resumes from its checkpoint, and then learns from its stored preferences")
    func checkpoint() async throws {
        let store = try scratch.store()
        try FileManager.default.copyItem(
            at: Self.released.appendingPathComponent("improvements"), to: store.folder.appendingPathComponent("improvements"))
        let folder = try ImprovementFolder(named: "last", in: store)
        let progress = try #require(try folder.record().pending?.progress)
        #expect(progress.step == 72 && Int(progress.seconds) == 21)
        #expect(try folder.snapshot(step: progress.step).weightsHash.hasPrefix("e34e737f16b79410"))

        let world = World(clock: TickingClock(tick: .milliseconds(1)), disk: SystemDisk())
        let environment = RunEnvironment(modelsFolder: Self.released.appendingPathComponent("Models").path, world: world)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(result.stages.map(\.recipe).starts(with: ["sft", "dpo"]) && result.after.n == 15, "\(result.text())")
    }

    @Test("a file of a person's answers is read whole, and takes another answer")
    func answers() throws {
        let path = scratch.path("rows.csv.answers.jsonl")
        try FileManager.default.copyItem(atPath: Self.released.appendingPathComponent("rows.csv.answers.jsonl").path, toPath: path)
        let file = try LabelFile(extending: path)
        let stored = [
            KeptAnswer(prompt: "54+1", label: "s"), KeptAnswer(prompt: "99*1", label: nil), KeptAnswer(prompt: "147*1", label: "p"),
        ]
        #expect(try file.answers() == stored)
        let added = KeptAnswer(prompt: "118+1", label: "s")
        try file.append(added)
        #expect(try file.answers() == stored + [added])
    }
}
