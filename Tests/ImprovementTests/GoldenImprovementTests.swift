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

    /// A store with the job file of a format and one of its records.
    private func store(record name: String, format: Int) throws -> RunStore {
        let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-\(format)")
        let record = try Data(contentsOf: fixtures.appendingPathComponent(name)), store = try scratch.store()
        let folder = try ImprovementFolder(creating: try JSONDecoder().decode(ImprovementRecord.self, from: record).id, in: store)
        try record.write(to: folder.url.appendingPathComponent("record.json"))
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent("task.job"), to: folder.jobFile)
        return store
    }

    @Test("a finished one gives its result", arguments: [1, 2, 3])
    func finished(format: Int) async throws {
        let store = try store(record: "finished.json", format: format)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(result.headline.hasPrefix("Better") && result.after.n == 16 && result.stages.map(\.recipe) == ["sft"])
    }

    @Test("one that was killed in its first stage goes on to its end", arguments: [1, 2, 3])
    func killed(format: Int) async throws {
        let store = try store(record: "killed.json", format: format)
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment)
        #expect(result.after.n == 16 && result.after.accuracy.value > 0.9, "\(result.text())")
    }
}
