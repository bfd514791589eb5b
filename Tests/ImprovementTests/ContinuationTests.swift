import Autodidact
import Foundation
import Randomness
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Composition
@testable import Improvement
@testable import Systems

@Suite("The life of a result")
struct ContinuationTests {
    private let scratch: Scratch
    private let store: RunStore
    private let notes = NoteLog()
    private let environment: RunEnvironment

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
        environment = notes.environment()
    }

    /// Rows whose sign tells the label.
    private func rows(_ numbers: Range<Int>, signs: [String] = ["+", "*"]) -> [String] {
        let labels = ["+": "s", "*": "p", "-": "d"]
        return numbers.map { "\($0) \(signs[$0 % signs.count]) 1,\(labels[signs[$0 % signs.count]] ?? "")" }
    }

    private func file(_ name: String, _ rows: [String]) throws -> String { try scratch.write(name, ["text,category"] + rows) }

    private func job(_ rows: [String], from result: String) async throws -> PreparedJob {
        var request = ImprovementRequest(file: try file("next.csv", rows))
        request.from = result
        return try await ProgramHost.with(in: environment.with(store)) { try await PreparedJob(request, host: $0) }
    }

    private func splits(_ job: Job) -> [String: Split] { Dictionary(uniqueKeysWithValues: job.rows.map { ($0.prompt, $0.split) }) }

    @Test("is measured on new rows, handed on, continued and deleted")
    func life() async throws {
        let old = try file("old.csv", rows(100..<300))
        let first = try await ImprovementRequest(file: old, seconds: 40, model: "seedling").run(in: store, environment: environment)
        let learned = try #require(try store.job(of: try store.run(first.runID).manifest))
        var export = ExportRequest(run: first.id)
        export.model = scratch.path("better")
        _ = try await export.run(in: store, environment: environment)

        try await checkMeasuring(first.id, learned: learned, on: old)
        try await checkMeasuring(scratch.path("better"), learned: learned, on: old)
        try await checkExport(of: first.id, learned: learned)
        try await checkRows(continuing: first.id, learned: learned)
        try checkPeerAndTeacher(first.id, learned: learned)
        try await checkRun(after: first.id, learned: learned, on: old)

        var request = ImprovementRequest(file: try file("more.csv", rows(300..<420, signs: ["-"])), seconds: 40)
        let findings = try await CheckRequest(task: TaskRequest(request.file), model: first.id).run(environment: environment.with(store))
        #expect(findings.refusal == nil && findings.problems == 320 && findings.job.contains("3 different"), "\(findings.job)")
        request.from = first.id
        let second = try await request.run(in: store, environment: environment)
        let groups = try #require(second.groups)
        #expect(
            second.isProved == true && second.headline.lowercased().contains("better than the earlier result") && second.from == first.runID
        )
        #expect(groups.map(\.name) == ["old rows", "new rows", "old labels", "new labels"] && groups.map(\.after.n) == [40, 24, 40, 24])
        #expect(groups.allSatisfy { $0.after.accuracy.value > 0.9 }, "\(second.text())")
        #expect(groups[0].before.accuracy == first.after.accuracy && groups[1].before.accuracy.value == 0)
        #expect(second.stages[0].command.contains("--from \(first.runID)"))

        request.file = try file("two.csv", ["700 / 7,s", "707 / 7,s"])
        let few = try await request.run(in: store, environment: environment)
        #expect(
            few.isChanged && few.notes.contains("the result gives your answer to 2 of 2 new or corrected training rows"), "\(few.text())")
        _ = try store.delete(named: few.id, storeOption: "")

        _ = try store.delete(named: first.id, storeOption: "")
        try await checkMeasuring(second.id, learned: learned, on: old)
        _ = try store.delete(named: second.id, storeOption: "")
        #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path("store/tasks")).isEmpty)
    }

    private func checkMeasuring(_ model: String, learned: Job, on old: String) async throws {
        let named = TaskRequest(old, verifier: "exact", fields: RowFields(prompt: "text", answer: "category"), maximumTokens: 2)
        for task in [TaskRequest(old), named] {
            let outcome = try await EvalRequest(model: model, task: task, samplesPerProblem: 1).run(environment: environment.with(store))
            #expect(Set(outcome.result.outcomes.map(\.problem)) == Set(learned.answered(.heldOut).map { learned.problem(of: $0).id }))
        }
        var request = EvalRequest(model: model)
        // Another spelling of a training row is still that row.
        let trained = learned.answered(.train)[0]
        request.task.test = try file("test.csv", rows(500..<507) + ["\(trained.prompt.replacing(" ", with: ""))!,s"])
        let outcome = try await request.run(environment: environment.with(store))
        #expect(outcome.summary.n == 7 && notes.mention("1 of the 8 rows"))
    }

    private func checkExport(of id: String, learned: Job) async throws {
        let new = try file("new.csv", rows(500..<520))
        _ = try await ApplyRequest(run: id, file: new, output: scratch.path("a.csv")).run(in: store, environment: environment)
        _ = try await ApplyRequest(run: scratch.path("better"), file: new, output: scratch.path("b.csv")).run(environment: environment)
        #expect(try scratch.text("a.csv") == scratch.text("b.csv"))
        for name in try FileManager.default.contentsOfDirectory(atPath: scratch.path("better")) where !name.hasSuffix(".safetensors") {
            let text = try scratch.text("better/" + name)
            #expect(!text.contains(" + 1") && !text.contains(" * 1"), "\(name)")
        }
    }

    private func checkRows(continuing id: String, learned: Job) async throws {
        for start in [id, scratch.path("better")] {
            let grown = try await job(rows(100..<400), from: start).job
            #expect(grown.rows.count == 300 && splits(grown).filter { splits(learned)[$0.key] != nil } == splits(learned))
            #expect(grown.answered(.sealed).count == 60 && grown.rows.count { $0.isOld == true } == 200)
        }
        let corrected = try await job(["100 + 1,P"], from: id)
        #expect(splits(corrected.job) == splits(learned) && corrected.job.rows.first { $0.prompt == "100 + 1" }?.response == "p")
        #expect(corrected.instruction == "Answer with one of: p, s." && corrected.contradictions.isEmpty)
        #expect(corrected.notes.last?.contains("corrects the answer of 1 old row") == true)
        #expect(corrected.job.rows.filter { $0.isOld != true }.map(\.prompt) == ["100 + 1"])
        let appended = try await job(rows(100..<300) + ["100 + 1,p"], from: id)
        #expect(appended.job.rows.filter { $0.isOld != true }.map(\.response) == ["p"] && appended.notes[0].contains("the last row counts"))
        let renamed = try await job(rows(100..<300).map { $0.replacing(",s", with: ",t") }, from: id)
        #expect(renamed.job.header.labels == ["p", "t"])
        let alone = try await job(rows(300..<400, signs: ["-"]), from: scratch.path("better"))
        #expect(alone.job.header.labels == ["d", "p", "s"] && alone.notes.contains { $0.contains("no old rows to rehearse") })
    }

    private func checkPeerAndTeacher(_ id: String, learned: Job) throws {
        var peered = RunRequest(recipe: "rlccf")
        peered.peers = [id]
        var taught = RunRequest(recipe: "sft")
        taught.teacher = id
        for request in [peered, taught] {
            let known = try request.reading(after: nil, in: environment.with(store)).known
            #expect(learned.rows.allSatisfy { known.split(of: learned.problem(of: $0).question) == $0.split })
        }
    }

    private func checkRun(after id: String, learned: Job, on old: String) async throws {
        let named = TaskRequest(old, verifier: "exact", fields: RowFields(prompt: "text", answer: "category"), maximumTokens: 2)
        for task in [TaskRequest(old), named] {
            let settings = ["recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks="]
            let request = RunRequest(recipe: "sft", model: id, task: task, settings: settings)
            let manifest = try await request.run(in: store, environment: environment).manifest
            let reopened = try await ProgramHost.with { try OpenedTask(of: manifest, in: store, programs: $0) }
            let problems = try #require(reopened.rowTask).table.problems.map(\.problem)
            #expect(problems.count == 200 && problems.allSatisfy { splits(learned)[$0.prompt] == $0.split })
            _ = try store.delete(named: manifest.runID, storeOption: "")
        }
    }

    @Test("a rehearsal gives the new rows their share, and each label its part of it")
    func rehearsal() async throws {
        let job = try await scratch.job("rows.csv", ["text,category"] + rows(0..<300, signs: ["+", "*", "-"])).job
        var rehearsal = Rehearsal(job.rows.map(job.problem), newShare: 0.75, key: SeedTree(root: 1)) { $0.reference != "d" }
        let drawn = rehearsal.next(80)
        #expect(Dictionary(grouping: drawn, by: \.reference).mapValues(\.count) == ["d": 60, "p": 10, "s": 10])
        #expect(Set(drawn.map(\.id)).count == 80 && Set((drawn + rehearsal.next(720)).map(\.id)).count == 300)
    }

    @Test("continued notes learn a new label and keep the old ones")
    func continuedNotes() async throws {
        let all = DeskEndpoint.rows.map { "\($0.text),\($0.desk)" }
        let old = try file("old.csv", all.filter { !$0.hasSuffix("jade") })
        let new = try file("new.csv", all.filter { $0.hasSuffix("jade") })
        let result = try await DeskEndpoint().serving { model in
            var request = ImprovementRequest(file: new, seconds: 86_400)
            request.from = try await ImprovementRequest(file: old, seconds: 86_400, model: model).run(in: store).id
            return try await request.run(in: store)
        }
        #expect(result.after.accuracy.value == 1 && result.groups?.map(\.before.accuracy.value) == [1, 0, 1, 0], "\(result.text())")
    }

    @Test("the examples of first notes stay training rows, and change no split of their own file")
    func notedRows() async throws {
        let plain = try await scratch.job("rows.csv", ["text,category"] + rows(0..<400)).job
        let notebook = Notebook(plain.answered(.train).map { Note(.example, $0.shownAnswer, topic: $0.prompt) })
        for count in [400, 700] {
            let request = ImprovementRequest(file: try file("rows.csv", rows(0..<count)))
            let found = splits(try await ProgramHost.with { try await PreparedJob(request, notebook: notebook, host: $0) }.job)
            #expect(plain.answered(.train).allSatisfy { found[$0.prompt] == .train })
            #expect(count > 400 || found == splits(plain))
        }
    }

    @Test("a named verifier judges free text, and a job file does not choose it")
    func ownVerifier() async throws {
        let text = String(repeating: "word ", count: 20)
        let job = try await scratch.job("texts.csv", ["text,answer"] + (0..<60).map { "row \($0),\(text)\($0)" }) { $0.verifier = "exact" }
            .job
        #expect(job.header.verifierName == "exact" && job.rows[0].response == text + "0")
        try Data(try job.file()).write(to: scratch.folder.appendingPathComponent("task.job"))
        let message = await refusal { try await TaskRequest(scratch.path("task.job")).withFamily { _ in } }
        #expect(message.contains("was made with --verifier exact"))
    }

    @Test("a note says if the user's verifier leaves no column to learn from")
    func unlearnedColumn() async throws {
        let rows = ["prompt,draft,remark"] + (0..<60).map { "row \($0),draft \($0),remark \($0)" }
        let prepared = try await scratch.job("rows.csv", rows) { $0.verifier = "/usr/bin/true" }
        #expect(prepared.job.rows.allSatisfy { $0.response == nil })
        #expect(prepared.notes.contains { $0.contains("is learned as the answer") }, "\(prepared.notes)")
    }

    @Test("of a file that is too large for the time, a part is read")
    func largeFile() async throws {
        let prepared = try await scratch.job("many.csv", ["text,category"] + rows(0..<40_000)) { $0.seconds = 20 }
        #expect(19_000..<21_000 ~= prepared.job.rows.count && prepared.notes[0].contains("of the 40000 rows"))
    }
}
