import Autodidact
import Composition
import Foundation
import Reports
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

/// An endpoint that repeats a hint, and otherwise names the number of a question if any message says `Be exact`.
private final class Endpoint: Sendable {
    /// The questions that it has answered, and the number at which it begins to refuse its key.
    let state = Mutex((answered: 0, limit: Int.max))

    func serving(_ work: @escaping @Sendable (_ model: String) async throws -> Void) async throws {
        try await FakeChat { fields, _ in
            let text = (fields["messages"] as? [[String: Any]] ?? []).compactMap { $0["content"] as? String }.joined(separator: "\n")
            guard let number = text.matches(of: /Number (\d+)/).last?.1 else { return nil }
            let isOpen = self.state.withLock { state in
                if state.answered >= state.limit { return false }
                state.answered += 1
                return true
            }
            guard isOpen else { return (401, #"{"error":{"message":"the key has expired"}}"#) }
            let said = text.firstMatch(of: /Maybe (\d+)/)?.1 ?? (text.contains("Be exact") ? number : "0")
            let choice = #"{"index":0,"message":{"role":"assistant","content":"\#(said)"},"finish_reason":"stop"}"#
            return (200, #"{"choices":[\#(choice)],"usage":{"prompt_tokens":8,"completion_tokens":2}}"#)
        }.serving { try await work("openai+\($0)#m") }
    }
}

@Suite("Evaluations with notes, factors and a second look", .serialized)
struct PromptEvaluationTests {
    private let scratch: Scratch
    private let environment = RunEnvironment(modelsFolder: Scratch.models)
    private let rows = (1...600).map { #"{"prompt": "It is late. All is quiet. Number \#($0) is which number?", "answer": \#($0)}"# }
    private let task: TaskRequest
    private let notes: String
    private let factors: String

    init() throws {
        scratch = try Scratch()
        task = TaskRequest(try scratch.write("rows.jsonl", rows), verifier: "number")
        notes = try scratch.write("notes.md", ["## Rule", "Be exact."])
        factors = try scratch.write(
            "factors.json", [#"{"hint": {"wrong": {"after": "Maybe {wrong}."}}, "tone": {"polite": {"before": "Please."}}}"#])
    }

    private func request(_ model: String, samples: Int? = nil) -> EvalRequest {
        var request = EvalRequest(model: model, task: task, problems: 32, samplesPerProblem: samples)
        request.notes = notes
        return request
    }

    @Test("notes are compared with the same model without them, and an interrupted comparison pays for no answer twice")
    func comparedNotes() async throws {
        let endpoint = Endpoint()
        try await endpoint.serving { model in
            var request = request(model, samples: 1)
            request.compare = model
            endpoint.state.withLock { $0.limit = 80 }
            #expect(await !refusal { try await request.run(environment: environment) }.isEmpty)
            endpoint.state.withLock { $0.limit = .max }
            request.resumes = true
            let outcome = try await request.run(environment: environment), comparison = try #require(outcome.comparison)
            #expect(outcome.summary.model == "\(model) + \(notes)" && comparison.summary.model == model)
            #expect(comparison.paired.meanAtK.value == 1 && comparison.paired.won == 32)
            #expect(endpoint.state.withLock { $0.answered } == 2 * 32 * 2)
        }
    }

    @Test("a local model reads its notes, and keeps its precision")
    func localNotes() async throws {
        var request = EvalRequest(model: "seedling", task: TaskRequest("arithmetic"), problems: 12, samplesPerProblem: 1)
        (request.levels, request.notes, request.compare) = ([1], notes, "seedling")
        let outcome = try await request.run(environment: environment), plain = try #require(outcome.comparison)
        #expect(outcome.result.outcomes != plain.result.outcomes && outcome.result.weightsHash != plain.result.weightsHash)
        (request.notes, request.compare) = (nil, nil)
        #expect(try await request.run(environment: environment).result == plain.result && outcome.summary.precision == "exact")
    }

    @Test("notes with an evaluated row are refused before any request, and those with training rows of a job are measured on that job")
    func leaks() async throws {
        let job = try await scratch.job("job.jsonl", rows).job, endpoint = Endpoint()
        try Data(try job.file()).write(to: URL(fileURLWithPath: scratch.path("task.job")))
        func write(_ split: Split) throws {
            let examples = job.answered(split).map { Note(.example, $0.response ?? "", topic: $0.prompt) }
            try scratch.write("notes.md", [Notebook([Note(.rule, "Be exact.")] + examples).text])
        }
        try write(.heldOut)
        try await endpoint.serving { model in
            var request = request(model, samples: 1)
            let ofRows = await refusal { try await request.run(environment: environment) }
            #expect(ofRows.hasPrefix(notes + ": the example") && ofRows.contains("task.job"), "\(ofRows)")
            request.task = TaskRequest(scratch.path("task.job"))
            let ofJob = await refusal { try await request.run(environment: environment) }
            #expect(ofJob.contains("contains the prompt '") && ofJob.contains("remove the note or that row"), "\(ofJob)")
            #expect(endpoint.state.withLock { $0.answered } == 0)
        }
        try write(.train)
        try await endpoint.serving { model in
            var request = request(model, samples: 1)
            request.task = TaskRequest(scratch.path("task.job"))
            let outcome = try await request.run(environment: environment)
            #expect(outcome.summary.meanAtK.value == 1)
        }
    }

    @Test("a budget ends an evaluation with notes, and an experiment, after whole blocks")
    func budgets() async throws {
        try await Endpoint().serving { model in
            var (plain, varied) = (request(model, samples: 1), request(model))
            (plain.settings, varied.settings) = (["backend.tokenBudget=500"], ["backend.tokenBudget=1400"])
            #expect(try await plain.run(environment: environment).summary.leftOut == 16)
            let outcome = try await varied.run(varying: factors, environment: environment)
            #expect(outcome.n == 16 && outcome.leftOut == 16 && outcome.effects.map(\.n) == [16, 16])
            #expect(outcome.notes.first?.contains("--set backend.tokenBudget=") == true)
        }
    }

    @Test("an interrupted experiment resumes, and finds that the wrong hint sways and politeness does not")
    func experiment() async throws {
        let endpoint = Endpoint()
        try await endpoint.serving { model in
            var request = request(model)
            endpoint.state.withLock { $0.limit = 120 }
            #expect(await !refusal { try await request.run(varying: factors, environment: environment) }.isEmpty)
            endpoint.state.withLock { $0.limit = .max }
            request.resumes = true
            let effects = try await request.run(varying: factors, environment: environment).effects
            #expect(effects.map(\.accuracy.difference.value) == [-1, 0] && effects.map(\.changed.value) == [1, 0])
            #expect(effects.map(\.accuracy.isSignificant) == [true, false] && effects.map(\.changed.isSignificant) == [true, false])
            #expect(endpoint.state.withLock { $0.answered } == 32 * 3 * 2)
        }
    }

    @Test("factors in UTF-16 give the same result on a local model, and unfit options are refused")
    func localFactors() async throws {
        var request = EvalRequest(model: "seedling", task: TaskRequest("choice"), problems: 6)
        let encoder = JSONEncoder(), wide = scratch.path("wide.json")
        encoder.outputFormatting = .sortedKeys
        try scratch.text("factors.json").write(toFile: wide, atomically: true, encoding: .utf16)
        let outcome = try await request.run(varying: factors, environment: environment)
        #expect(try await encoder.encode(request.run(varying: wide, environment: environment)) == encoder.encode(outcome))
        #expect(outcome.effects.map(\.level) == ["wrong", "polite"] && outcome.k == 2)
        request.samplesPerProblem = 3
        #expect(await refusal { try await request.run(varying: factors) }.contains("even number"))
        (request.samplesPerProblem, request.compare) = (nil, "seedling")
        #expect(await refusal { try await request.run(varying: factors) }.contains("--compare would have no effect with --vary"))
        (request.compare, request.task) = (nil, TaskRequest("keydoor"))
        #expect(await refusal { try await request.run(varying: factors, environment: environment) }.contains("tasks of one answer"))
    }

    @Test("second-look answers a user's rows locally and behind an API, where it refuses to sense by omission")
    func secondLook() async throws {
        var local = EvalRequest(model: "seedling", task: task, problems: 2)
        local.task.maximumTokens = 16
        #expect(try await local.run(solver: SolverRequest("cyberv"), environment: environment).named?.slug == "second-look")
        try await Endpoint().serving { model in
            var request = request(model)
            request.problems = 4
            let outcome = try await request.run(solver: SolverRequest("second-look"), environment: environment)
            #expect(outcome.accuracy.value == 1)
            let omitting = SolverRequest("second-look", settings: ["solver.sensor=omission"])
            #expect(await refusal { try await request.run(solver: omitting, environment: environment) }.contains("needs logprobs"))
        }
    }
}
