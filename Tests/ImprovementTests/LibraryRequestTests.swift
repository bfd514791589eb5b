import Autodidact
import Backends
import Benchmarks
import Composition
import Foundation
import LanguageModel
import Randomness
import Reports
import RunStore
import Synchronization
import Systems
import TaskLibrary
import Tensors
import Testing

/// The library's counterparts of the commands, called as another package calls them: only public declarations are used.
@Suite("Requests of the library", .serialized)
struct LibraryRequestTests {
    private let scratch: Scratch
    private let environment = RunEnvironment(modelsFolder: Scratch.models)
    private let arithmetic = TaskRequest("arithmetic")

    init() throws { scratch = try Scratch() }

    /// Writes a file of easy problems in the form that `seedling` was pretrained on.
    private func sums(_ count: Int, answered: Bool = true, adding more: [String] = []) async throws -> String {
        let rows = try await ProblemRow.first(count, of: "arithmetic", levels: [1]).map { row in
            let fields = ["prompt": row.prompt, "answer": answered ? row.answer : nil].compactMapValues(\.self)
            return String(decoding: try JSONEncoder().encode(fields), as: UTF8.self)
        }
        return try scratch.write(answered ? "sums.jsonl" : "prompts.jsonl", rows + more)
    }

    @Test("a model opens by its name and by its folder, and is listed and described with the same weights")
    func models() async throws {
        let named = try await ModelRequest("seedling").open(environment: environment)
        let entry = try #require(try ModelRequest.list(environment: environment).first { $0.name == "seedling" })
        let hash = await named.weightsHash
        #expect(try await ModelRequest(entry.folder).open(weights: .frozen).weightsHash == hash)
        guard case .local(let description) = try await ModelRequest("seedling").describe(environment: environment) else {
            Issue.record("seedling is a local model")
            return
        }
        #expect(description.weightsHash == hash && description.contextLength == named.contextLength)
        #expect(try await ModelRequest("seedling").withPolicy(environment: environment) { try $0.encode("1+2") } == named.encode("1+2"))
        #expect(await refusal { _ = try await ModelRequest("seedlin").open(environment: environment) }.contains("did you mean 'seedling'"))
        // It is refused before any connection is made.
        #expect(await refusal { _ = try await ModelRequest("openai+http://127.0.0.1:1/v1#m").open() }.contains("withPolicy"))
    }

    @Test("a run's frequency penalty comes with its model, and changes greedy responses")
    func penalty() async throws {
        let store = try scratch.store()
        let task = TaskRequest(try await sums(120), verifier: "number")
        let small = ["generations=1", "recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks=", "recipe.learningRate=1e-9"]
        let rows = try await ProblemRow.first(20, of: "arithmetic", levels: [2])
        var responses: [[TokenID]] = []
        for penalty in [0, 2] {
            let settings = small + ["evaluation.frequencyPenalty=\(penalty)"]
            _ = try await RunRequest(recipe: "sft", model: "seedling", task: task, settings: settings).run(
                in: store, environment: environment)
            let policy = try await ModelRequest.open(run: "last", in: store, environment: environment)
            let requests = rows.map { SamplingRequest(prompt: policy.prompt(for: $0.prompt), count: 1, key: SeedTree(root: 1)) }
            responses.append(try await policy.sample(requests, options: .greedy(maximumTokens: 80)).flatMap { $0[0].tokens })
        }
        #expect(responses[0] != responses[1])
    }

    @Test("a task opens by its name or its file, with its verifier")
    func tasks() async throws {
        let description = try await TaskDescription(of: "arithmetic")
        #expect(description.examples.map(\.level) == description.task.levels.map(\.number))
        #expect(description.examples.allSatisfy { $0.isCorrect })
        let verdicts = try await TaskRequest(try await sums(40), verifier: "number").withFamily { family in
            var stream = family.problems(.train, levels: [], key: SeedTree(root: 1))
            let problem = try #require(stream.next(1).first)
            return [
                await family.verifier.verdict(on: problem.reference, for: problem), await family.verifier.verdict(on: "?", for: problem),
            ]
        }
        #expect(verdicts.map(\.isCorrect) == [true, false])
    }

    @Test("an evaluation lists its responses, and finds no difference between a model and itself")
    func evaluation() async throws {
        var request = EvalRequest(model: "seedling", task: arithmetic, problems: 6, samplesPerProblem: 2)
        (request.levels, request.compare, request.responses) = ([1], "seedling", scratch.path("responses.jsonl"))
        let outcome = try await request.run(environment: environment), comparison = try #require(outcome.comparison)
        #expect(outcome.summary.n == 6 && outcome.summary.k == 2 && outcome.summary.meanAtK.value > 0)
        #expect(comparison.summary == outcome.summary && comparison.paired.meanAtK.value == 0)
        #expect(try scratch.text("responses.jsonl").split(separator: "\n").count == 6)
        #expect(await refusal { try await request.run(effort: .low) }.contains("--k would have no effect"))
        #expect(await refusal { try await EvalRequest(model: "seedling", problems: 0).run() }.contains("--problems is 0"))

        let effort = try await EvalRequest(model: "seedling", task: arithmetic, problems: 3).run(effort: .low, environment: environment)
        #expect(effort.n == 3 && effort.sample.n == 3 && effort.tokens > 0)
    }

    @Test("a check returns faulty rows as findings")
    func check() async throws {
        let file = try await sums(100, adding: [#"{"prompt": "1+1"}"#])
        let findings = try await CheckRequest(task: TaskRequest(file, verifier: "number"), model: "seedling").run(environment: environment)
        #expect(findings.problems > 50 && findings.acceptedAnswers == findings.problems && findings.promptLengths?.unit == "tokens")
        #expect((findings.faults + findings.omissions).map(\.line) == [101])

        let rows = (0..<30).map { #"{"prompt": "\#($0)+1", "chosen": "\#($0 + 1)", "rejected": "0"}"# }
        let preferences = try CheckRequest.examine(preferences: try scratch.write("pairs.jsonl", rows))
        #expect(preferences.pairs == 30 && preferences.refusal == nil)
    }

    @Test("a vote writes the rows that it has labelled")
    func vote() async throws {
        var request = VoteRequest(file: try await sums(5, answered: false), rule: .number, output: scratch.path("voted.jsonl"))
        (request.samples, request.maximumTokens) = (3, 40)
        let outcome = try await request.run(environment: environment)
        #expect(outcome.prompts == 5 && outcome.labelled > 0)
        #expect(try scratch.text("voted.jsonl").split(separator: "\n").count == outcome.labelled)
    }

    @Test("a run is planned, cancelled, resumed, opened, compared and reported")
    func run() async throws {
        let settings = [
            "generations=2", "levels=1", "gate.enabled=false", "evaluation.problems=4", "evaluation.sealedProblems=4",
            "evaluation.samplesPerProblem=1", "recipe.problems=4", "recipe.samplesPerProblem=4",
        ]
        let (request, store) = (RunRequest(recipe: "raft", task: arithmetic, settings: settings), try scratch.store())
        let plan = try await request.plan(environment: environment)
        #expect(plan.cost?.samples == 32 && plan.settings.contains { $0.key == "generations" && $0.value == "2" && !$0.isDefault })

        let work = Task { [environment] in
            try await request.run(in: store, environment: environment) { event in
                if case .generationCommitted = event { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
            }
        }
        await #expect(throws: CancellationError.self) { try await work.value }
        #expect(try store.run("last").generations == 1)
        let (manifest, summary) = try await RunRequest.resume("last", in: store, environment: environment)
        #expect(try store.run(manifest.runID).generations == 2)
        #expect(await refusal { _ = try await RunRequest.resume("last", in: store) }.contains("already finished"))

        #expect(try await ModelRequest.open(run: "last", in: store, environment: environment).weightsHash == summary.after.weightsHash)
        #expect(summary.after.weightsHash != summary.before.weightsHash)
        let compared = try ComparedRuns("last", manifest.runID, in: store)
        #expect(compared.split == .sealed && compared.n == 4 && compared.difference.estimate == 0)
        let report = try store.writeReport(of: "last")
        #expect(report == store.reportFile(of: manifest.runID))
        #expect(try String(contentsOfFile: report, encoding: .utf8).contains(manifest.runID))
    }

    @Test("a study writes its record and the page")
    func study() async throws {
        let atlas = AtlasFolder(output: scratch.path("atlas")), cells = Mutex(0)
        let records = try await StudyRequest(["rlg"], scale: .quick).run(in: atlas, environment: environment) { _, event in
            if case .cellFinished = event { cells.withLock { $0 += 1 } }
        }
        #expect(records.map(\.slug) == ["rlg"] && cells.withLock { $0 } == 2 * records[0].arms.count)
        #expect(atlas.earlier(try StudyCatalogue.study(named: "rlg"))?.arms.count == records[0].arms.count)
        #expect(try scratch.text("atlas/ATLAS.md").contains("rlg"))
    }

    @Test("a benchmark takes the batch sizes that it is given")
    func benchBatches() async throws {
        var request = BenchRequest(work: .adapter, only: "0.83M")
        request.batches = [1]
        let figures = try await request.run()
        #expect(figures.map { "\($0.name)/\($0.batch)" } == ["adapter_train_tokens_per_s/1", "peak_rss_mb/1"])
        #expect(figures.allSatisfy { $0.precision == .exact && $0.arithmetic == .float32 })
    }

    @Test("a benchmark passes on each figure that it returns")
    func bench() async throws {
        var received: [String] = []
        let figures = try await BenchRequest(work: .machine, only: "0.83M").run { received.append($0.name) }
        #expect(received == ["memory_gb_per_s", "sgemm_gflops"] && figures.map(\.name) == received && figures.allSatisfy { $0.value > 0 })
        #expect(await refusal { _ = try await BenchRequest(only: "1B").run() }.contains("allowed: 0.83M, 4.8M"))
    }

    @Test("the doctor finds the base model, and names a file in the place of the store")
    func doctor() async throws {
        let checks = await DoctorRequest(store: try scratch.write("taken", ["no store"])).run(environment: environment)
        #expect(checks.filter { ["store", "seedling", "images"].contains($0.need) }.map(\.isMet) == [false, true, true])
    }
}
