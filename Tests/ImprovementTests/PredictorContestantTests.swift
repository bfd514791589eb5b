import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("A predictor in a comparison")
struct PredictorContestantTests {
    private static let words = "predictor:embeddings=words"
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func environment(notify: @escaping @Sendable (String) -> Void = { _ in }) -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()), notify: notify)
    }

    /// A request on rows whose first word tells the label.
    private func request(_ contestants: [String]) throws -> CompareRequest {
        let rows = (0..<200).map { $0 % 2 == 0 ? "late \($0),lx" : "paid \($0),px" }
        let file = try scratch.write("rows.csv", ["text,label"] + rows)
        var request = CompareRequest(contestants, task: TaskRequest(file), model: "seedling")
        request.tokens = 6_000
        return request
    }

    private func run(_ request: CompareRequest) async throws -> CompareResult {
        try await request.run(in: try scratch.store(), environment: environment())
    }

    @Test("wins without tokens, is not tested on the rows on which it chose, and is kept after a stop")
    func winner() async throws {
        let request = try request([Self.words, "sft:learningRate=1e-9"])
        let result = try await run(request)
        let first = result.standings[0]
        #expect(result.winner == Self.words, "\(result.text())")
        #expect(result.n == 40)
        #expect(first.kind == .recipe)
        #expect(first.predictor == "linear model on words")
        #expect(first.tokensPerAnswer == 0)
        #expect(first.command?.contains("--by predictor --embeddings words --time 360s") == true)
        #expect(result.command.contains("predictor.seconds=360"))
        #expect(result.caveats.contains { $0.contains("uses no tokens") })
        #expect(!result.caveats.contains { $0.contains("The tokens differ") })

        let store = try scratch.store()
        let stopping = environment {
            if $0.hasPrefix("\(Self.words) is right") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        await #expect(throws: CancellationError.self) { try await Task { try await request.run(in: store, environment: stopping) }.value }
        let notes = Mutex<[String]>([])
        let resumed = try await request.run(in: store, environment: environment { note in notes.withLock { $0.append(note) } })
        #expect(resumed.pairs == result.pairs)
        #expect(resumed.standings[0].predictor == first.predictor)
        #expect(notes.withLock { $0.contains { $0.contains("1 of 2 have finished") } })
    }

    @Test("is ranked by the job's measure")
    func scores() async throws {
        let levels = ["awful", "poor", "fair", "good", "great"]
        let rows = (0..<200).map { "\(levels[$0 % 5]) \($0),\($0 % 5).\(10 + $0 % 7)" }
        var request = try request(["direct", Self.words])
        request.task = TaskRequest(try scratch.write("scores.csv", ["text,score"] + rows))
        request.kind = .scores
        let result = try await run(request)
        #expect(result.standings[0].name == Self.words, "\(result.text())")
        #expect(result.standings.allSatisfy { $0.measure != nil })
    }

    @Test("gets an equal share of the time unless it states its seconds, and leaves the rest to the others")
    func time() throws {
        var request = try request(["sft", "predictor"])
        (request.tokens, request.seconds) = (nil, 600)
        #expect(try LineUp(request).entries[1].searchSeconds() == 180)
        request.contestants = ["sft", "predictor:seconds=7"]
        #expect(try LineUp(request).entries[1].searchSeconds() == 7)
        #expect(try LineUp(request).chosenSettings.isEmpty)

        let recipe = ComparisonBudget.Demand(tokens: 2_000, secondsPerToken: 0.25, responsesPerRow: 1)
        let predictor = ComparisonBudget.Demand(tokens: 1, isScalable: false, secondsPerToken: 0, fixedSeconds: 1_000)
        let alone = ComparisonBudget(demands: [recipe], secondsPerResponse: 1)
        let both = ComparisonBudget(demands: [recipe, predictor], secondsPerResponse: 1)
        #expect(both.rows(within: 3_000, among: 12...1_000) == alone.rows(within: 2_000, among: 12...1_000))
        #expect(both.tokens(within: 3_000, rows: 100) == alone.tokens(within: 2_000, rows: 100))
    }

    @Test(
        "is refused before the work",
        arguments: [
            (["sft", "predictor"], "arithmetic", "leave 'predictor' out"), (["sft", "predictr"], nil, "did you mean 'predictor'"),
            (["predictor", "predictor:embeddings=words"], nil, "a recipe or a solver beside"),
            (["sft", "predictor", "predictor"], nil, "the same contestant"),
            (["sft", "predictor:steps=5"], nil, "allowed: predictor.embeddings"),
            (["sft", "predictor:seconds=nan"], nil, "allowed: a number"),
            (["sft", "predictor:embeddings=/no/such/encoder"], nil, "predictor.embeddings: there is no folder"),
        ] as [([String], String?, String)])
    func refusals(contestants: [String], task: String?, remedy: String) async throws {
        var request = try request(contestants)
        if let task { request.task = TaskRequest(task) }
        let message = await refusal { _ = try await run(request) }
        #expect(message.contains(remedy), "\(message)")
        #expect(!FileManager.default.fileExists(atPath: scratch.path("store/comparisons")))
    }

    @Test("is refused for rows that need a language model")
    func texts() async throws {
        var request = try request(["sft", "predictor"])
        request.task = TaskRequest(try scratch.write("texts.csv", ["text,reply"] + (0..<100).map { "\($0) + 1,aaaa aaaa \($0)" }))
        request.kind = .text
        let message = await refusal { _ = try await run(request) }
        #expect(message.contains("leave 'predictor' out"), "\(message)")
    }
}
