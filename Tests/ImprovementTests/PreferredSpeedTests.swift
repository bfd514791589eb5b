import Autodidact
import Composition
import Foundation
import Predictors
import Reports
import RunStore
import Tensors
import Testing

@testable import Improvement

@Suite("An improvement that prefers speed")
struct PreferredSpeedTests {
    private let scratch: Scratch

    private static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()

    init() throws { scratch = try Scratch() }

    /// Rows with a few wrong labels, on which an encoder makes the same errors as the model on words, at a lower loss.
    private func request(_ preference: ImprovementPreference?) throws -> ImprovementRequest {
        let rows = (0..<600).map { (row: Int) -> String in
            let letters = [2, 12, 72, 432].map { ["a", "e", "i", "m", "q", "u"][row / $0 % 6] }
            let label = (row % 2 == 0) != (row % 23 == 0) ? "ex" : "why"
            return "\(letters[0]) \(letters[1]) \(["x", "y"][row % 2]) \(letters[2]) \(letters[3]),\(label)"
        }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 600)
        request.by = .encoder
        request.embeddings = Self.tests.appending(path: "ParityTests/Fixtures/encoders/wordpiece").path
        request.prefer = preference
        return request
    }

    @Test("takes the quickest predictor within the noise, also after a stop", arguments: ["Tried fine-tuned", "For speed"])
    func quickest(stop: String) async throws {
        let store = try scratch.store()
        let request = try request(.speed)
        let stopping = RunEnvironment(world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if note.hasPrefix(stop) { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }

        let notes = NoteLog()
        let result = try await ImprovementRequest.resume("last", in: store, environment: notes.environment())
        let tradeoff = try #require(result.tradeoff)
        #expect(notes.mention("For speed") == (stop != "For speed"))
        #expect(result.winner == "linear model on words" && tradeoff.chosen.name == result.winner, "\(result.text())")
        #expect(tradeoff.chosen.value == tradeoff.best.value && tradeoff.chosen.multiplications < tradeoff.best.multiplications)
        #expect(result.text().contains("For speed, the linear model on words replaces the \(tradeoff.best.name)"))
        #expect(try store.winner(named: "last")?.predictor(cores: Cores(1)).hasEncoder == false)
    }

    @Test("for accuracy keeps the best predictor")
    func accuracy() async throws {
        let store = try scratch.store()
        let result = try await request(.accuracy).run(in: store, environment: NoteLog().environment())
        #expect(result.tradeoff == nil)
        #expect(try store.winner(named: "last")?.predictor(cores: Cores(1)).hasEncoder == true)
    }

    @Test("says that it has no effect if only a language model is improved")
    func languageModel() async throws {
        var request = ImprovementRequest(file: try scratch.signs(), seconds: 600, model: "seedling")
        request.prefer = .speed
        let store = try scratch.store()
        let stopping = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if note.hasPrefix("Stage 1:") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }
        let notes = try ImprovementFolder(named: "last", in: store).record().notes
        #expect(notes.count { $0.hasPrefix("--prefer speed has no effect") } == 1)
    }

    /// The fixture is never edited; NumPy wrote it, and computed these probabilities.
    @Test("a stored network on words gives its probabilities")
    func golden() async throws {
        let predictor = try Predictor(folder: Self.tests.appending(path: "ImprovementTests/Fixtures/word-network"), cores: Cores(1))
        let found = try await predictor.predictions(for: ["a x e", "u y", "q"]).compactMap(\.probabilities?.first)
        #expect(found.count == 3 && zip(found, [0.2690, 0.4708, 0.4139]).allSatisfy { abs($0 - $1) < 1e-3 }, "\(found)")
    }
}
