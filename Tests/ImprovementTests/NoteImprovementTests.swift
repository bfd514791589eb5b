import Autodidact
import Composition
import Foundation
import Remote
import Reports
import RunStore
import Synchronization
import TaskLibrary
import Testing

@testable import Improvement

@Suite("An improvement by notes")
struct NoteImprovementTests {
    private let scratch: Scratch
    private let file: String

    init() throws {
        scratch = try Scratch()
        file = try scratch.write("rows.csv", ["text,label"] + DeskEndpoint.rows.map { "\($0.text),\($0.desk)" })
    }

    private func request(_ model: String, calls: Int? = nil, tokens: Int? = nil) -> ImprovementRequest {
        var request = ImprovementRequest(file: file, seconds: 86_400, model: model)
        (request.calls, request.tokens) = (calls, tokens)
        return request
    }

    @Test("keeps verified examples of training rows alone, which export, an edit and apply use")
    func examples() async throws {
        let endpoint = DeskEndpoint(), store = try scratch.store(), told = Mutex<[(calls: Int, text: String)]>([])
        try await endpoint.serving { model in
            let environment = RunEnvironment { text in told.withLock { $0.append((endpoint.calls.count, text)) } }
            let result = try await request(model).run(in: store, environment: environment)
            #expect(result.after.accuracy.value == 1 && result.before.accuracy.value == 0 && result.isProved == true)
            #expect(result.stages[0].source == "verified examples" && result.stages[0].isPromoted && result.suspects.isEmpty)
            #expect(result.budget?.calls == endpoint.calls.count && result.budget?.tokens == endpoint.tokens)
            #expect(told.withLock { $0.contains { $0.calls == 0 && $0.text.contains("3000 calls") } })

            var export = ExportRequest(run: "last")
            export.notes = scratch.path("notes.md")
            _ = try await export.run(in: store)
            let notes = try scratch.text("notes.md"),
                job = try await scratch.job("same.csv", scratch.text("rows.csv").split(separator: "\n").map(String.init)).job
            #expect(try Notebook(file: scratch.path("notes.md")) == store.notebook(of: result.runID))
            #expect(job.rows.allSatisfy { notes.contains("> \($0.prompt)\n") == ($0.split == .train) })

            var apply = ApplyRequest(run: "last", file: try scratch.write("new.csv", ["text", "a banjo"]), output: scratch.path("a.csv"))
            _ = try await apply.run(in: store)
            #expect(try scratch.text("a.csv").contains("a banjo,cobalt,"))
            (apply.notes, apply.output) = (try scratch.write("edited.md", [notes, "## Rule", "banjo goes to jade"]), scratch.path("b.csv"))
            _ = try await apply.run(in: store)
            #expect(try scratch.text("b.csv").contains("a banjo,jade,"))

            (export.notes, export.model) = (nil, scratch.path("model"))
            #expect(await refusal { _ = try await export.run(in: store) }.contains("export it with --notes FILE"))
        }
    }

    @Test("a teacher writes rules from failures if examples do not help, and the printed stages repeat the notes")
    func written() async throws {
        let (endpoint, store) = (DeskEndpoint(.init(readsExamples: false)), try scratch.store())
        try await endpoint.serving { model in
            var request = request(model, calls: 400)
            request.teacher = model.replacing("#desk", with: "#sage")
            let result = try await request.run(in: store)
            #expect(result.stages.map(\.hasFinalist) == [false, true] && result.after.accuracy.value == 1, "\(result.text())")
            #expect(result.notebook?.systemMessage.contains("drill goes to amber") == true)
            let writing = endpoint.calls.filter { $0.messages.last?.contains("```") == true }
            #expect(!writing.isEmpty && writing.allSatisfy { $0.model == "sage" } && endpoint.calls.count == result.budget?.calls)

            var hash = ""
            let again = try scratch.store("again")
            for var stage in try ImprovementFolder(named: "last", in: store).record().stages.map(\.request) {
                if stage.parentRun != nil { stage.parentRun = "last" }
                hash = try await stage.run(in: again).summary.weightsHash
            }
            #expect(hash == result.weightsHash)
        }
    }

    @Test("'last' is the stage that found the notes, not a later one that changed nothing")
    func last() async throws {
        let store = try scratch.store(), rows = DeskEndpoint.rows.enumerated().map { "\($1.text),\($0 % 10 == 0 ? "jade" : $1.desk)" }
        try scratch.write("rows.csv", ["text,label"] + rows)
        let result = try await DeskEndpoint(.init(readsRules: false)).serving { try await request($0).run(in: store) }
        #expect(try store.run("last").id != result.runID && store.finishedResult(named: "last").id == result.runID)
    }

    @Test("keeps nothing if no notes help")
    func placebo() async throws {
        let store = try scratch.store()
        let result = try await DeskEndpoint(.init(readsExamples: false, readsRules: false)).serving { try await request($0).run(in: store) }
        #expect(!result.isChanged && result.notebook?.summary == "no notes" && result.ending.contains("no further notes helped"))
    }

    @Test("never exceeds its calls or tokens", arguments: [(180, nil), (230, nil), (nil, 12_000), (300, 20_000)] as [(Int?, Int?)])
    func budget(_ calls: Int?, _ tokens: Int?) async throws {
        let (endpoint, store) = (DeskEndpoint(), try scratch.store())
        let result = try await endpoint.serving { try await request($0, calls: calls, tokens: tokens).run(in: store) }
        #expect(endpoint.calls.count <= calls ?? .max && endpoint.tokens <= tokens ?? .max && result.after.n >= 16)
        #expect(result.isChanged, "a budget that is accepted is enough for a large gain: \(result.text())")
    }

    @Test("after an interruption it pays for no answer twice, and keeps to the same budget", arguments: [40, 100, 150])
    func resumes(_ stopAt: Int) async throws {
        let work = Mutex<Task<ImprovementResult, any Error>?>(nil), store = try scratch.store()
        let endpoint = DeskEndpoint(.init(onCall: { if $0 >= stopAt { work.withLock { $0?.cancel() } } }))
        try await endpoint.serving { model in
            let task = Task { try await request(model, calls: 400).run(in: store) }
            work.withLock { $0 = task }
            await #expect(throws: CancellationError.self) { try await task.value }
            let result = try await ImprovementRequest.resume("last", in: store)
            let asked = endpoint.calls.filter { $0.messages.last?.hasPrefix("Ticket") == true }
            // Only the requests that were open are lost.
            #expect(asked.count - Set(asked).count <= 8 && result.after.accuracy.value == 1)
            #expect(endpoint.calls.count <= result.budget?.calls ?? 0 && result.budget?.calls ?? .max <= 400)
        }
    }

    @Test("an interruption in the final test costs it no rows that were paid for")
    func resumesTest() async throws {
        let whole = try await DeskEndpoint().serving { try await request($0, calls: 180).run(in: try scratch.store("whole")) }
        let work = Mutex<Task<ImprovementResult, any Error>?>(nil), store = try scratch.store(), last = try #require(whole.budget?.calls)
        try await DeskEndpoint(.init(onCall: { if $0 == last - 10 { work.withLock { $0?.cancel() } } })).serving { model in
            let task = Task { try await request(model, calls: 180).run(in: store) }
            work.withLock { $0 = task }
            await #expect(throws: CancellationError.self) { try await task.value }
            let resumed = try await ImprovementRequest.resume("last", in: store)
            #expect(resumed.after.n >= whole.after.n - 16)
        }
    }

    @Test("--instruction replaces the system message of given notes")
    func instruction() async throws {
        let (endpoint, notes) = (DeskEndpoint(), try scratch.write("given.md", ["## System", "Old words.", "## Rule", "Be brief."]))
        try await endpoint.serving { model in
            var request = request(model, calls: 200)
            (request.notes, request.instruction) = (notes, "New words.")
            _ = try await request.run(in: try scratch.store())
        }
        let systems = endpoint.calls.filter { $0.messages.last?.hasPrefix("Ticket") == true }.map { $0.messages[0] }
        #expect(!systems.isEmpty && systems.allSatisfy { $0.hasPrefix("New words.") && $0.contains("Be brief.") })
    }

    @Test("a model that reasons gets room for it, also as the writer")
    func reasoning() async throws {
        let store = try scratch.store()
        let result = try await DeskEndpoint(.init(readsExamples: false, reasoning: 700)).serving {
            try await request($0, calls: 400).run(in: store)
        }
        #expect(result.after.accuracy.value == 1)
    }

    @Test("a run does not credit notes with a change of the weights behind the API")
    func drift() async throws {
        // The change comes during the second generation's search, after the baseline and the first generation.
        let (endpoint, store) = (DeskEndpoint(.init(readsExamples: false, readsRules: false, knowsAllFrom: 92)), try scratch.store())
        var task = TaskRequest(file, verifier: "label")
        task.fields = RowFields(prompt: "text", answer: "label")
        let settings = ["generations=2", "recipe.rounds=0", "recipe.problems=16", "evaluation.problems=20", "evaluation.sealedProblems=0"]
        let id = try await endpoint.serving { [task] in
            try await RunRequest(recipe: "notes", model: $0, task: task, settings: settings + ["backend.connections=1"]).run(in: store)
        }.manifest.runID
        let last = try #require(try store.generations(of: id).last)
        #expect(last.candidateHash != last.incumbentHash && last.evaluation.meanAtK().value == 1)
        #expect(try store.baseline(of: id).meanAtK().value == 0 && last.decision.outcome == .rolledBack)
    }

    @Test("refuses bad input before it pays")
    func refusals() async throws {
        let (endpoint, store) = (DeskEndpoint(), try scratch.store())
        let leaking = try scratch.write("leaking.md", DeskEndpoint.rows.map { "## Example\n> \($0.text)\n\($0.desk)" })
        try await endpoint.serving { model in
            let cases: [(String, (inout ImprovementRequest) -> Void)] = [
                ("give it at least --calls 180", { $0.calls = 50 }), ("at least --tokens", { $0.tokens = 500 }),
                ("cannot be trained", { $0.by = .notesAndWeights }), ("add --by notes", { ($0.model, $0.calls) = ("seedling", 500) }),
                ("name the budget with --tokens", { $0.settings = ["backend.tokenBudget=5"] }),
                ("recipe.learningRate", { $0.settings = ["recipe.learningRate=1"] }), ("too few are left", { $0.notes = leaking }),
            ]
            for (message, change) in cases {
                var request = request(model)
                change(&request)
                let said = await refusal { _ = try await request.run(in: store) }
                #expect(said.contains(message), "\(said)")
            }
            var onGPU = RunEnvironment()
            onGPU.device = .cuda
            let said = await refusal { _ = try await request(model).run(in: store, environment: onGPU) }
            #expect(said.contains("--device is for local models"), "\(said)")
        }
        #expect(endpoint.calls.isEmpty)
    }

    @Test("a local model takes notes alone, or before training", arguments: [ImprovementMeans.notes, .notesAndWeights])
    func local(_ means: ImprovementMeans) async throws {
        let rows = (0..<200).map { "\($0) \($0.isMultiple(of: 2) ? "+" : "*") 1,\($0.isMultiple(of: 2) ? "a" : "b")" }
        var request = ImprovementRequest(file: try scratch.write("signs.csv", ["text,label"] + rows), seconds: 400, model: "seedling")
        (request.by, request.settings) = (means, ["recipe.rounds=1", "recipe.retrieved=0"])
        let environment = RunEnvironment(
            modelsFolder: Scratch.models, world: World(clock: TickingClock(tick: .milliseconds(5)), disk: SystemDisk()))
        if means == .notes { (request.seconds, request.calls) = (86_400, 500) }
        let store = try scratch.store(), result = try await request.run(in: store, environment: environment)
        #expect(result.stages.prefix(2).map(\.recipe) == ["notes", "notes"] && result.notebook != nil, "\(result.text())")
        #expect(
            means == .notes ? result.budget?.calls ?? .max <= 500 : result.stages[2].recipe == "sft" && result.after.accuracy.value > 0.9)
        let new = try scratch.write("new.csv", ["text", "999 + 1"])
        _ = try await ApplyRequest(run: result.id, file: new, output: scratch.path("a.csv")).run(in: store, environment: environment)
        #expect(try scratch.text("a.csv").contains(/999 \+ 1,[ab],0\./))
    }

    @Test("training after notes has them as its instruction, and is tested against the model without them")
    func handedOver() async throws {
        let rows = (0..<200).map { "\($0) \($0.isMultiple(of: 2) ? "+" : "*") 1,\($0.isMultiple(of: 2) ? "a" : "b")" }
        var request = ImprovementRequest(file: try scratch.write("signs.csv", ["text,label"] + rows), seconds: 60, model: "seedling")
        request.by = .notesAndWeights
        let environment = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()))
        func result(afterNotes notes: String, in store: RunStore) async throws -> ImprovementResult {
            try await ProgramHost.with(in: environment) { host in
                let reading = try await FirstReading(for: request, host: host)
                let open = try await WeightContender(starting: request, from: reading, host: host) { store }.open
                open.record.notedInstruction = open.record.instruction + notes
                open.record.noteEvaluationSeconds = 0
                return try await Contest(continuing: open).finish(isResumed: false)
            }
        }
        let noted = try await result(afterNotes: "\n\nRules:\n- b for *", in: try scratch.store("noted"))
        let plain = try await result(afterNotes: "", in: try scratch.store("plain"))
        #expect(noted.stages[0].command.contains("b for *") && !plain.stages[0].command.contains("b for *"))
        #expect(noted.before.accuracy == plain.before.accuracy && noted.after.accuracy.value > 0.9)
    }
}
