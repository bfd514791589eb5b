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
        if format == 4 { try FileManager.default.copyItem(at: fixtures.appendingPathComponent("spending.log"), to: folder.spendingFile) }
        return store
    }

    @Test("one by notes gives its result, or goes on within its budget", arguments: ["finished.json", "killed.json"])
    func noted(record: String) async throws {
        let result = try await ImprovementRequest.resume("last", in: try store(record: record, format: 4), environment: environment)
        #expect(
            result.stages.first?.source == "verified examples" && result.budget?.callLimit == 400 && result.budget?.calls ?? .max <= 400)
    }

    @Test("a file of notes is read whole")
    func notes() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/format-4/notes.md")
        let notebook = try Notebook(file: file.path)
        #expect((notebook.tokenLimit, notebook.retrieved, notebook.leastLikeness) == (300, 2, 0.25))
        #expect(
            notebook.notes == [
                Note(.system, "Answer with one of: product, sum."), Note(.rule, "A plus makes a sum.\n## Not a heading", topic: "7 + 1"),
                Note(.example, "product", topic: "3 * 1\n"),
            ])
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
