import Autodidact
import Foundation
import Remote
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Composition
@testable import Improvement

@Suite("Responses that the store keeps between commands")
struct StoredResponseTests {
    private let scratch: Scratch
    private let store: RunStore

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
    }

    private func sums(_ name: String, _ numbers: Range<Int>) throws -> String {
        try scratch.write(name, numbers.map { #"{"prompt": "\#($0)+1\n", "answer": "\#($0 + 1)", "solution": "\#($0 + 1)"}"# })
    }

    /// Takes one step, and returns the run's id.
    private func train(seed: Int = 1) async throws -> String {
        let settings = [
            "generations=1", "gate.enabled=false", "recipe.steps=1", "recipe.sequencesPerStep=4", "retention.tasks=", "seed=\(seed)",
            "evaluation.problems=2", "evaluation.sealedProblems=2", "evaluation.samplesPerProblem=1",
        ]
        let earlier = try store.allRunIDs()
        let task = TaskRequest(try sums("sums.jsonl", 0..<100), verifier: "number", maximumTokens: 3)
        _ = try await RunRequest(recipe: "sft", task: task, settings: settings).run(in: store, environment: NoteLog().environment())
        return try #require(try store.allRunIDs().first { !earlier.contains($0) })
    }

    /// Compares a model with the base on some new rows, and returns the base's result with the notes.
    private func compare(_ model: String, rows: Int = 6, changing change: (inout EvalRequest) -> Void = { _ in }) async throws
        -> (result: EvaluationResult, greedy: [Episode], notes: NoteLog)
    {
        var request = EvalRequest(model: model, task: TaskRequest(verifier: "number", maximumTokens: 3))
        request.task.test = try sums("test.jsonl", 200..<200 + rows)
        request.compare = "seedling"
        change(&request)
        let notes = NoteLog()
        let measured = try await request.prepared(solvedBy: nil, isPlain: true, in: notes.environment().with(store)) { work, _ in
            try await work.measurements()[1]
        }
        return (measured.result, measured.greedy, notes)
    }

    private func signs() throws -> ImprovementRequest {
        let rows = (100..<200).map { "\($0) \($0 % 2 == 0 ? "+ 1,s" : "* 1,p")" }
        return ImprovementRequest(file: try scratch.write("signs.csv", ["text,label"] + rows), seconds: 40, model: "seedling")
    }

    private func file(of runID: String) throws -> URL {
        let folder = store.responsesFolder(of: runID)
        return folder.appendingPathComponent(try #require(try SystemDisk().contents(of: folder).first) + "/responses.json")
    }

    @Test("the base answers a row once for all models, with the same bits")
    func compared() async throws {
        let (one, other) = (try await train(), try await train(seed: 2))
        let first = try await compare(one)
        let again = try await compare(other)
        #expect(!first.notes.mention("Reusing") && again.notes.mention("Reusing 6 responses"))
        #expect(again.result == first.result && again.greedy == first.greedy)
        let longer = try await compare(other, rows: 9)
        #expect(longer.notes.mention("Reusing 6 responses"))
        try store.deleteRun(one)
        let rest = try await compare(other, rows: 9)
        #expect(rest.notes.mention("Reusing 3 responses") && rest.greedy == longer.greedy)
    }

    @Test("a base that is named first reuses its responses too")
    func baseFirst() async throws {
        let run = try await train()
        _ = try await compare(run)
        let swapped = try await compare("seedling") { $0.compare = run }
        #expect(swapped.notes.mention("Reusing 6 responses that seedling has given"))
    }

    @Test("another limit, 8 bits, other weights, samples and an evaluation without a run reuse nothing")
    func keys() async throws {
        let run = try await train()
        _ = try await compare(run)
        let changes: [(inout EvalRequest) -> Void] = [
            { $0.task.maximumTokens = 4 }, { $0.uses8BitWeights = true }, { $0.compare = run }, { $0.samplesPerProblem = 2 },
            { $0.model = "seedling" },
        ]
        for change in changes { #expect(try await !compare(run, changing: change).notes.mention("Reusing")) }
    }

    @Test("a damaged or unwritable file gets a note, and the responses are computed again")
    func damage() async throws {
        let run = try await train()
        let first = try await compare(run)
        let file = try file(of: run)
        let altered = try String(contentsOf: file, encoding: .utf8).replacing(#""tokens" : ["#, with: #""tokens" : [1,"#)
        for text in ["{", altered] {
            try Data(text.utf8).write(to: file)
            let again = try await compare(run)
            #expect(again.notes.mention("is damaged") && !again.notes.mention("Reusing") && again.greedy == first.greedy)
        }
        #expect(try await compare(run).notes.mention("Reusing 6 responses"))
        try FileManager.default.removeItem(at: store.responsesFolder(of: run))
        try Data().write(to: store.responsesFolder(of: run))
        let unkept = try await compare(run)
        #expect(unkept.notes.mention("are not kept for the next time") && unkept.greedy == first.greedy)
    }

    @Test("responses are left out of an archive, and erased with the run's texts")
    func privacy() async throws {
        let run = try await train()
        _ = try await compare(run)
        let archive = URL(fileURLWithPath: scratch.path("archive"))
        _ = try store.archive(run, to: archive)
        #expect(!SystemDisk().exists(archive.appendingPathComponent("tasks/\(run)/responses")))
        #expect(SystemDisk().exists(try file(of: run)))
        try store.eraseTexts(ofRuns: [run])
        #expect(!SystemDisk().exists(store.responsesFolder(of: run)))
    }

    @Test("an improvement keeps its held-out responses, which a later command recalls as the weights give them")
    func improvement() async throws {
        let environment = NoteLog().environment().with(store)
        let run = try store.run(named: try await signs().run(in: store, environment: environment).runID)
        try await ProgramHost.with(in: environment) { host in
            let task = try await Answerer.task(of: run.manifest, in: store, host: host)
            let policy = try await MeasuredPolicy(try await environment.resolve(run.id), settings: BackendSettings(), host: host).policy
            let cache = EvaluationCache()
            let stored = try await StoredAnswers(of: run.weightsHash, penalty: 0, by: policy, on: task, in: store) { _ in }
            try await stored?.recall(into: cache)
            let answers = GreedyAnswers(family: task.family, policy: policy)
            let known = await answers.keeping(in: cache, as: run.weightsHash).known
            let recalled = try answers.problems(.heldOut, atMost: 100).compactMap(known)
            try #require(!recalled.isEmpty)
            #expect(try await answers.episodes(on: recalled.map(\.problem)) == recalled)
            #expect(try await stored?.recall(.sealed).isEmpty == true)
        }
    }

    @Test("a second improvement reuses the base's answers, until the first one's texts are erased")
    func secondImprovement() async throws {
        func improve() async throws -> (result: ImprovementResult, reuses: Bool) {
            let notes = NoteLog()
            let result = try await signs().run(in: store, environment: notes.environment().with(store))
            return (result, notes.mention("that the base has given to test rows"))
        }
        let (first, second) = (try await improve(), try await improve())
        #expect(!first.reuses && second.reuses)
        #expect(second.result.before.accuracy == first.result.before.accuracy && second.result.before.n == first.result.before.n)
        try store.eraseTexts(ofRuns: try store.allRunIDs())
        #expect(try await !improve().reuses)
    }
}
