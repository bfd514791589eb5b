import Autodidact
import Composition
import Foundation
import Improvement
import Reports
import RunStore
import Synchronization
import TaskLibrary
import Testing

@Suite("The answers of a run and of its exports")
struct ApplyTests {
    private let scratch: Scratch
    private let store: RunStore
    private let notes = NoteLog()

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
    }

    private var environment: RunEnvironment { notes.environment() }

    /// Takes one step on a file whose prompts end in a line break.
    private func train(instruction: String = "Add.", verifier: String = "number") async throws {
        let rows: [String] = (0..<100).map { number in
            let sum = "\(number + 1)"
            return #"{"prompt": "\#(number)+1\n", "answer": "\#(sum)", "solution": "\#(sum)"}"#
        }
        let file = try scratch.write("sums.jsonl", rows)
        let settings = [
            "generations=1", "gate.enabled=false", "recipe.steps=1", "recipe.sequencesPerStep=4", "retention.tasks=",
            "evaluation.problems=2", "evaluation.sealedProblems=2", "evaluation.samplesPerProblem=1", "instruction=\(instruction)",
        ]
        let task = TaskRequest(file, verifier: verifier, maximumTokens: 3)
        _ = try await RunRequest(recipe: "sft", task: task, settings: settings).run(in: store, environment: environment)
    }

    private func answers(of model: String, to rows: [String] = ["prompt", "7+2", "30+4"]) async throws -> [String] {
        let name = UUID().uuidString + ".csv"
        let request = ApplyRequest(run: model, file: try scratch.write("new.csv", rows), output: scratch.path(name))
        _ = try await request.run(in: store, environment: environment)
        return try scratch.text(name).components(separatedBy: "\r\n").filter { !$0.isEmpty }
    }

    private func lacksConfidence(_ line: String) -> Bool { line.hasSuffix(",,true") || line.hasSuffix(",,false") }

    private func export(_ name: String = "last") async throws -> ExportSummary {
        var request = ExportRequest(run: name)
        request.model = scratch.path("out")
        return try await request.run(in: store, environment: environment)
    }

    @Test("an export has the answers and confidences of its run, with or without a template", arguments: ["Add.", "Add <|endoftext|>."])
    func exportedRun(instruction: String) async throws {
        try await train(instruction: instruction)
        let summary = try await export()
        #expect(summary.instructionInTemplate == (instruction == "Add.") && summary.improvement == nil)
        let stored = try await answers(of: "last")
        let exported = try await answers(of: scratch.path("out"))
        #expect(exported == stored && stored.count == 3 && !lacksConfidence(stored[1]))
        guard instruction != "Add." else { return }
        let settings = ["recipe.steps=1", "recipe.sequencesPerStep=2", "evaluation.problems=2", "evaluation.sealedProblems=0"]
        let task = TaskRequest(scratch.path("sums.jsonl"), verifier: "number", maximumTokens: 3)
        let next = RunRequest(
            recipe: "sft", model: scratch.path("out"), task: task, settings: settings + ["gate.enabled=false", "retention.tasks="])
        let manifest = try await next.run(in: store, environment: environment).manifest
        #expect(try manifest.recordedInstruction == instruction)
        var peered = RunRequest(recipe: "rlccf", task: task, settings: ["retention.tasks="])
        peered.peers = [scratch.path("out")]
        let versions = try await ProgramHost.with(in: environment) { [peered] host in
            try await RunSetup(peered, environment: host.environment, programs: host, store: { store }).manifest.versions
        }
        #expect(versions["peer-1 instruction"] == instruction && versions["peer-1 conversation"] == "plain")
    }

    @Test("a GGUF file knows the rows of its run")
    func ggufRows() async throws {
        try await train()
        var request = ExportRequest(run: "last")
        request.gguf = scratch.path("m.gguf")
        _ = try await request.run(in: store, environment: environment)
        let exported = try environment.result(named: scratch.path("m.gguf"))?.knownRows()
        let stored = try environment.with(store).result(named: "last")?.knownRows()
        #expect(exported == stored && stored?.isEmpty == false)
    }

    private var calibrations: Int { notes.all.withLock { $0.count { $0.hasPrefix("Calibrating confidence") } } }

    @Test("a run is calibrated once, and again only for other responses")
    func calibratedOnce() async throws {
        try await train()
        let first = try await answers(of: "last")
        #expect(try await answers(of: "last") == first)
        _ = try await export()
        #expect(calibrations == 1)
        var rounded = ApplyRequest(run: "last", file: scratch.path("new.csv"), output: scratch.path("rounded.csv"))
        rounded.uses8BitWeights = true
        _ = try await rounded.run(in: store, environment: environment)
        #expect(calibrations == 2)
        #expect(try await answers(of: "last") == first)
        #expect(calibrations == 3)
    }

    @Test("the verdicts of a user's program are not kept from one command to the next")
    func calibratedByProgram() async throws {
        let lines = ["def reward(completions, **_):", "    return [any(c.isdigit() for c in t) for t in completions]"]
        try await train(verifier: "python:" + (try scratch.write("reward.py", lines)))
        let first = try await answers(of: "last")
        #expect(try await answers(of: "last") == first)
        #expect(calibrations == 2)
    }

    @Test("a damaged calibration is an error that names the remedy")
    func damagedCalibration() async throws {
        try await train()
        let first = try await answers(of: "last")
        let file = store.taskFolder(of: try #require(try store.runs().first).id).appendingPathComponent("calibration.json")
        try Data("{".utf8).write(to: file)
        #expect(await refusal { _ = try await answers(of: "last") }.contains("is damaged; remove it"))
        try FileManager.default.removeItem(at: file)
        #expect(try await answers(of: "last") == first)
    }

    @Test("a run whose file is gone answers and is exported, without confidence")
    func lostFile() async throws {
        try await train()
        try FileManager.default.removeItem(atPath: scratch.path("sums.jsonl"))
        let lines = try await answers(of: "last")
        #expect(lines.count == 3 && lacksConfidence(lines[1]) && notes.mention("has moved or changed"))
        _ = try await export()
        #expect(notes.mention("no confidence for this export"))
    }

    @Test("a change of the separator and a skipped line are reported")
    func changedTable() async throws {
        let wide = try await answers(of: "seedling", to: ["prompt;id", "1+1;a", "2+1;b"])
        #expect(wide[0] == "prompt,id,response,confidence,truncated" && notes.mention("has semicolons"))
        let narrow = try await answers(of: "seedling", to: ["prompt", "\"1+1", "+2\"", "3+1", "", "2+1"])
        #expect(narrow.count == 5 && narrow[3] == ",,,")
    }

    @Test("outputs name the improvement, and its model card states the final test")
    func improvement() async throws {
        let rows = (100..<200).map { "\($0) \($0 % 2 == 0 ? "+ 1,s" : "* 1,p")" }
        let file = try scratch.write("signs.csv", ["text,label"] + rows)
        let result = try await ImprovementRequest(file: file, seconds: 40, model: "seedling").run(in: store, environment: environment)
        let summary = try await export(result.id)
        #expect(summary.runID == result.runID && summary.text.hasPrefix("model of improvement \(result.id)"))
        let card = try scratch.text("out/README.md")
        #expect(card.contains(result.cardSection) && !card.contains("no final test"))
        #expect(card.contains("test rows, n = \(result.after.n)"))
        let request = ApplyRequest(run: scratch.path("out"), file: file, output: scratch.path("a.csv"))
        let applied = try await request.run(environment: environment)
        #expect(applied.improvement == result.id)
    }
}
