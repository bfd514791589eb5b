import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Testing

@testable import Improvement

/// The fixtures are files that a release wrote; they are never edited.
@Suite("Improvements that earlier releases stored")
struct GoldenImprovementTests {
    private let scratch: Scratch
    private let environment = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()))

    init() throws { scratch = try Scratch() }

    /// A store with the job file of format 1 and one of its records.
    private func store(record name: String) throws -> RunStore {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-1")
        let record = try Data(contentsOf: fixtures.appendingPathComponent(name)), store = try scratch.store()
        let folder = try ImprovementFolder(creating: try JSONDecoder().decode(ImprovementRecord.self, from: record).id, in: store)
        try record.write(to: folder.url.appendingPathComponent("record.json"))
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
        return store
    }

    @Test("a finished one of format 1 gives its result")
    func finished() async throws {
        let result = try await ImprovementRequest.resume("last", in: try store(record: "finished.json"), environment: environment)
        #expect(result.headline.hasPrefix("Better") && result.after.n == 16 && result.stages.map(\.recipe) == ["sft"])
    }

    @Test("one of format 1 that was killed in its first stage goes on to its end")
    func killed() async throws {
        let result = try await ImprovementRequest.resume("last", in: try store(record: "killed.json"), environment: environment)
        #expect(result.after.n == 16 && result.after.accuracy.value > 0.9, "\(result.text())")
    }
}
