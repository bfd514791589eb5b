import Autodidact
import Composition
import Foundation
import RunStore
import Testing

extension CommandLineTests {
    @Suite("a run that starts from another")
    struct ParentRunTests {
        private static let models = Program.root.appendingPathComponent("Models").path
        private static let small = [
            "generations=1", "gate.enabled=false", "recipe.steps=6", "recipe.problemsPerStep=16", "evaluation.problems=40",
            "evaluation.samplesPerProblem=2", "evaluation.sealedProblems=16",
        ]

        @Test("inherits weights, adapter and instruction, refuses contradictions, resumes and exports")
        func chain() async throws {
            try await Workplace.with { place in
                func command(_ words: [String]) async throws -> Program.Outcome {
                    try await Program.run(words + ["--models", Self.models], in: place.folder)
                }
                let folder = place.folder.appendingPathComponent(RunStore.defaultFolderName)
                try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
                let store = try RunStore(folder: folder, disk: SystemDisk())
                let environment = RunEnvironment(modelsFolder: Self.models)
                let first = RunRequest(settings: Self.small + ["adapter.rank=4", "instruction=Go.", "seed=1"])
                let parent = try await first.run(in: store, environment: environment)
                let id = parent.manifest.runID

                let adapter = try await command(["run", "--from", "last", "--set", "adapter.rank=8"])
                #expect(adapter.failed(2, naming: "adapter.rank=4", "--from"), "\(adapter)")
                let model = try await command(["run", "--from", "last", "--model", "./other"])
                #expect(model.failed(2, naming: "seedling", "--from"), "\(model)")

                // The run is stopped as soon as its baseline is committed.
                let second = RunRequest(parentRun: id, settings: Self.small + ["seed=2"])
                let (baselines, signal) = AsyncStream.makeStream(of: Void.self)
                let stopped = Task {
                    defer { signal.finish() }
                    _ = try await second.run(in: store, environment: environment) { event in
                        if case .baseline = event { signal.finish() }
                    }
                }
                for await _ in baselines {}
                stopped.cancel()
                await #expect(throws: CancellationError.self) { try await stopped.value }
                let child = try #require(try store.runs().first { $0.manifest.parentRun == id })
                #expect(try store.lineage(of: child.id).baseHash == parent.summary.weightsHash)
                #expect(child.manifest.settings.contains("Go."))

                let export = try await command(["export", child.id, "--adapter", "adapter"])
                #expect(export.output.contains("weights of its parent run \(id)"), "\(export)")
                let card = try String(contentsOf: place.folder.appendingPathComponent("adapter/README.md"), encoding: .utf8)
                #expect(card.contains(id) && card.contains("\"Go.\"") && !card.contains("Nothing was learned"), "\(card)")

                let resumed = try await command(["run", "--resume", child.id, "--json"])
                let result = try #require(try json(resumed.output) as? [String: Any], "\(resumed)")
                #expect(result["parentRun"] as? String == id)
            }
        }
    }
}
