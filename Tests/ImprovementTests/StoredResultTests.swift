import Autodidact
import Foundation
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Composition
@testable import Improvement

@Suite("Recognised files and stored results in run, eval and check")
struct StoredResultTests {
    private let scratch: Scratch
    private let store: RunStore
    private let notes = NoteLog()
    private let environment: RunEnvironment

    private static let overlong = String(repeating: "1 + ", count: 1_200) + "1,sum"

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
        environment = notes.environment().with(store)
    }

    private func file(_ name: String, _ numbers: Range<Int>, adding more: [String] = []) throws -> String {
        let rows: [String] = numbers.map { $0.isMultiple(of: 2) ? "\($0) + 1,sum" : "\($0) * 1,product" }
        return try scratch.write(name, ["text,label"] + rows + more)
    }

    @Test("check and run leave an overlong row out, and the run resumes with no other file")
    func overlongRow() async throws {
        let task = TaskRequest(try file("rows.csv", 0..<100, adding: [Self.overlong]), maximumTokens: 8)
        let findings = try await CheckRequest(task: task, model: "seedling", problems: 2).run(environment: environment)
        #expect(findings.refusal == nil && findings.accuracy?.n == 2)
        #expect(findings.remarks.last?.contains("leaves out 1 row") == true)

        let settings = ["recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks="]
        let manifest = try await RunRequest(recipe: "sft", task: task, settings: settings).run(in: store, environment: environment).manifest
        #expect(try store.job(of: manifest)?.rows.count == 100)
        #expect(notes.mention("1 row left out"))

        #expect(await resuming(manifest, with: scratch.path("rows.csv")) == "")
        #expect(notes.mention("its own copy of the rows"))
        let message = await resuming(manifest, with: try file("other.csv", 100..<200))
        #expect(message.contains("was created with task 'rows.csv'"))
        let moved = try file("moved.csv", 0..<100, adding: [Self.overlong])
        #expect(await resuming(manifest, with: moved) == "")
        let changed = await resuming(manifest, with: try file("rows.csv", 100..<200))
        #expect(changed.contains("leave --task out"))
    }

    @Test("improve keeps an overlong row in its test, where it counts as wrong")
    func overlongTestRow() async throws {
        var request = ImprovementRequest(file: try file("rows.csv", 0..<100), seconds: 10, model: "seedling")
        request.test = try file("test.csv", 500..<519, adding: [Self.overlong])
        let result = try await request.run(in: store, environment: environment)
        #expect(result.after.n == 20 && result.after.accuracy.value <= 0.95, "\(result.text())")
        #expect(notes.mention("1 test row cannot fit into the model's context"))

        var evaluation = EvalRequest(model: result.id)
        evaluation.task.test = request.test
        let evaluated = try await evaluation.run(environment: environment).summary
        #expect(evaluated.n == 20 && evaluated.greedy.value == result.after.accuracy.value)
        let job = TaskRequest(try ImprovementFolder(named: "last", in: store).jobFile.path, maximumTokens: 8)
        let settings = ["recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks="]
        let run = try await RunRequest(recipe: "sft", task: job, settings: settings).run(in: store, environment: environment)
        #expect(run.summary.after.outcomes.count == 20)
    }

    @Test("check lists rare labels")
    func rareLabels() async throws {
        let task = TaskRequest(try file("rows.csv", 0..<100, adding: (200..<203).map { "\($0) - 1,difference" }))
        let findings = try await CheckRequest(task: task).run(environment: environment)
        #expect(findings.rareLabels == ["difference": 3])
        #expect(findings.remarks.contains { $0.contains("'difference' (3)") })
    }

    @Test("improve learns queries that are judged on a database, and leaves it as it was")
    func database() async throws {
        // The test rows spell the query differently, so only its result can make a response right.
        let rows = ["question,query"] + (0..<60).map { "\($0) + 1,select 7" }
        let tested = ["question,query"] + (60..<80).map { "\($0) + 1,select count(*) from city where people < 70" }
        let path = try scratch.database()
        let before = FileManager.default.contents(atPath: path)
        var request = ImprovementRequest(file: try scratch.write("rows.csv", rows), seconds: 20, model: "seedling")
        request.test = try scratch.write("test.csv", tested)
        request.database = path
        let result = try await request.run(in: store, environment: environment)
        #expect(result.before.accuracy.value == 0 && result.after.accuracy.value > 0.9, "\(result.text())")
        #expect(FileManager.default.contents(atPath: path) == before)
    }

    private func resuming(_ manifest: RunManifest, with path: String) async -> String {
        await refusal {
            _ = try await ProgramHost.with(in: environment) {
                try RunRequest(task: TaskRequest(path)).composed(resuming: manifest, in: store, programs: $0)
            }
        }
    }

    @Test("eval names an improvement of format 1, ends its prompts as apply does, and counts an overlong test row as wrong")
    func firstFormat() async throws {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-1")
        let record = try Data(contentsOf: fixtures.appendingPathComponent("killed.json"))
        let folder = try ImprovementFolder(creating: try JSONDecoder().decode(ImprovementRecord.self, from: record).id, in: store)
        try record.write(to: folder.recordFile)
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)

        var request = EvalRequest(model: "last")
        request.compare = result.runID
        request.task.test = try file("test.csv", 500..<504, adding: [Self.overlong])
        let outcome = try await request.run(environment: environment)
        #expect(outcome.summary.model == folder.id && outcome.comparison?.summary.model == result.runID)
        #expect(outcome.summary.n == 5 && notes.mention("1 row counted as wrong"))
        let prompts: [String] = try await request.prepared(solvedBy: nil, in: environment) { work, _ in
            let policy = work.models[0].policy
            return try work.task.job.problems.filter { $0.split == .heldOut }.map { policy.decode(try policy.prompt(asking: $0.question)) }
        }
        #expect(prompts.map { $0.hasSuffix(" 1\n") } == [true, true, true, true])
    }

    @Test("a run of an earlier release says that its task file is gone or has changed")
    func guessedSystemMessages() throws {
        let path = try scratch.write("old.jsonl", ["a"])
        let manifest = RunManifest(
            runID: "r", recipe: "sft", task: "old.jsonl",
            taskFile: TaskFile(path: path, contentHash: ContentHash.hexadecimal(of: "a\n"), verifier: "exact"), model: "m", seed: 1,
            settings: "{}", versions: [:], createdAt: 0, isGated: true)
        try manifest.noteGuessedSystemMessages(to: environment.notify)
        #expect(!notes.mention("system messages"))
        try scratch.write("old.jsonl", ["b"])
        try manifest.noteGuessedSystemMessages(to: environment.notify)
        try FileManager.default.removeItem(atPath: path)
        try manifest.noteGuessedSystemMessages(to: environment.notify)
        #expect(notes.mention("has changed") && notes.mention("is gone"))
    }

    @Test("only a name that begins as a date resembles an id")
    func ids() {
        let names = ["2026", "20261121-15", "7b-model", "202611210", "20261121-a/b", ""]
        #expect(names.filter { RunStore.resemblesID($0) } == ["2026", "20261121-15"])
    }
}
