import Autodidact
import Backends
import Foundation
import LanguageModel
import Platform
import Randomness
import Remote
import Tensors
import Testing

@testable import Composition

@Suite("The choice and the check of a device")
struct DeviceChoiceTests {
    /// The built-in model in the engine, in place of a worker's.
    private func standIn(alpha: Double) throws -> EmbeddedPolicy {
        let directory = try ModelDirectory(try Seedling.folder(), weights: .frozen)
        let adapter = LowRankAdapter(directory.transformer.architecture, AdapterConfiguration(rank: 8, alpha: alpha))
        adapter.initialize(SeedTree(root: 1))
        return EmbeddedPolicy(directory, name: "stand-in", adapter: adapter, cores: Cores(1))
    }

    @Test("the comparison accepts the engine's own arithmetic, and finds a gradient that is a tenth too large")
    func comparison() async throws {
        #expect(try await EngineComparison().difference(from: try standIn(alpha: 16)) == nil)
        #expect(try await EngineComparison().difference(from: try standIn(alpha: 17.6))?.hasPrefix("a gradient's norm") == true)
    }

    @Test("work continues on its own device or on another of PyTorch, and never changes between PyTorch and the engine")
    func continuing() throws {
        func device(asked: Device?, recorded: Device?) throws -> Device? {
            var environment = RunEnvironment()
            environment.device = asked
            return try environment.continuing("run 1", begunOn: recorded).workerDevice
        }
        #expect(try device(asked: nil, recorded: .cuda) == .cuda)
        #expect(try device(asked: .torchCPU, recorded: .cuda) == .torchCPU)
        #expect(try device(asked: .cpu, recorded: nil) == nil)
        #expect(throws: BadInput.self) { try device(asked: .cpu, recorded: .cuda) }
        #expect(throws: BadInput.self) { try device(asked: .mps, recorded: nil) }
    }

    @Test("an adapter of a model that the engine runs has the engine's configuration, and one of any other has all linear layers")
    func adapters() throws {
        let seedling = try Seedling.folder()
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("foreign-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: seedling, to: folder)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data(#"{"model_type":"mamba","eos_token_id":0}"#.utf8).write(to: folder.appendingPathComponent("config.json"))
        let own = try WorkerModel(ModelShelf.Place(name: "own", folder: seedling))
        let foreign = try WorkerModel(ModelShelf.Place(name: "foreign", folder: folder))
        let settings = AdapterSettings(rank: 8)

        let engine = try standIn(alpha: 16).adapter?.fileMetadata[LowRankAdapter.configurationFileName]
        #expect(try own.adapterText(of: settings) == engine)
        #expect(try foreign.adapterText(of: settings).contains("all-linear"))
        let text = foreign.text(asked: try foreign.conversation("plain"))
        #expect(text.contextLength == 2_048)
        #expect(throws: SettingsError.self) { try own.adapterText(of: AdapterSettings()) }
        #expect(throws: SettingsError.self) { try own.adapterText(of: AdapterSettings(rank: 8, targets: ["lm_head"])) }
        #expect(throws: SettingsError.self) { try foreign.adapterText(of: AdapterSettings(rank: 8, targets: ["q_proj"])) }
    }

    @Test("a GPU is found by its device file on Linux, and on every Mac with Apple silicon")
    func unusedGPU() {
        #expect(UnusedGPU(system: .linux, architecture: .amd64, deviceFiles: ["null", "nvidia3"])?.note.hasSuffix("--device cuda") == true)
        #expect(UnusedGPU(system: .linux, architecture: .arm64, deviceFiles: ["null", "nvidiactl"]) == nil)
        #expect(UnusedGPU(system: .macOS, architecture: .arm64, deviceFiles: [])?.device == .mps)
        #expect(UnusedGPU(system: .macOS, architecture: .amd64, deviceFiles: []) == nil)
    }
}
