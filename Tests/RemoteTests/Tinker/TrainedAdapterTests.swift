import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

@Suite("What a run learned at a service is fetched")
struct TrainedAdapterTests {
    private static let whole = [FakeAdapter.names[0]: FakeAdapter.configuration, FakeAdapter.names[1]: FakeAdapter.factors]

    /// All that is in the folder after a fetch from a service that hands out these files.
    ///
    /// - Parameter duration: How long a transfer lasts.
    private func fetched(
        _ files: [String: Data], from traits: FakeTraits = .skyRL, faults: [Fault] = [], lasting duration: Duration = .zero
    ) async throws -> [String: Data] {
        let world = FakeWorld(traits)
        let policy = try await world.policy(TinkerOptions(clipping: .ifSupported))
        let snapshot = try await policy.snapshot()
        try await policy.close()
        world.service.state.withLock { $0.files = files }
        let later = world.reopened()
        later.faults.plan(faults)
        later.transport.transfer.withLock { $0 = duration }
        return try await FakeAdapter.withFolder { folder in
            let result: Result<Void, any Error>
            do {
                result = .success(
                    try await TrainedAdapter.fetch(
                        snapshot, from: FakeWorld.address, over: later.transport, to: folder, pacing: later.pacing))
            } catch { result = .failure(error) }
            #expect(world.service.loadedModels == 0 && !later.transport.isOpen)
            try result.get()
            let names = try FileManager.default.contentsOfDirectory(atPath: folder.path)
            return Dictionary(uniqueKeysWithValues: try names.map { ($0, try Data(contentsOf: folder.appendingPathComponent($0))) })
        }
    }

    private func check(_ found: [String: Data]) throws {
        #expect(Set(found.keys) == Set(FakeAdapter.names) && found[FakeAdapter.names[1]] == FakeAdapter.factors)
        let text = try #require(found[FakeAdapter.names[0]])
        let fields = try #require(try JSONSerialization.jsonObject(with: text) as? [String: Any])
        #expect(fields["target_modules"] as? [String] == ["q_proj"] && fields["r"] as? Int == 8)
    }

    @Test("as an archive, compressed or not, whatever else is in it", arguments: ["", "z"])
    func archive(flag: String) async throws {
        try check(try await fetched(["archive": try await FakeAdapter.archive(Self.whole, flag: flag)]))
        let deep = Dictionary(uniqueKeysWithValues: Self.whole.map { ("adapter/\($0)", $1) } + [("adapter/notes", Data("n".utf8))])
        try check(try await fetched(["archive": try await FakeAdapter.archive(deep, flag: flag)]))
    }

    @Test("file by file, from a service that saves weights for others")
    func external() async throws {
        var traits = FakeTraits.plain
        traits.savesExternal = true
        try check(try await fetched(Self.whole, from: traits))
        let error = await #expect(throws: TinkerError.self) {
            try await fetched([FakeAdapter.names[0]: FakeAdapter.configuration], from: traits)
        }
        #expect(error?.description.contains("adapter_model.safetensors is missing") == true)
    }

    @Test("with the layers that the service named")
    func named() async throws {
        let configuration = Data(#"{"target_modules":["q_proj"]}"#.utf8)
        let found = try await fetched([
            "archive": try await FakeAdapter.archive([FakeAdapter.names[0]: configuration, FakeAdapter.names[1]: FakeAdapter.factors])
        ])
        #expect(found[FakeAdapter.names[0]] == configuration)
    }

    @Test("again, where a transfer broke off", arguments: [Fault.Kind.cutAfter, .status(503), .unreached])
    func faults(kind: Fault.Kind) async throws {
        let archive = try await FakeAdapter.archive(Self.whole, flag: "z")
        try check(try await fetched(["archive": archive], faults: [Fault(path: "files/archive", count: 2, kind: kind)]))
        // Longer than a place may be out of reach.
        let late = [Fault(path: "files/archive", kind: kind)]
        try check(try await fetched(["archive": archive], faults: late, lasting: .seconds(1000)))
    }

    @Test("or an error says what was wrong")
    func refusals() async throws {
        let archive = try await FakeAdapter.archive(Self.whole, flag: "z")
        let partial = try await FakeAdapter.archive([FakeAdapter.names[0]: FakeAdapter.configuration])
        let unreadable = try await FakeAdapter.archive([FakeAdapter.names[0]: Data("[1]".utf8), FakeAdapter.names[1]: FakeAdapter.factors])
        let page = try await FakeAdapter.archive([FakeAdapter.names[0]: FakeAdapter.configuration, FakeAdapter.names[1]: Data("<p>".utf8)])
        for (files, said) in [
            ([:], "answered 404"), (["archive": Data(archive.prefix(archive.count / 2))], "tar failed"),
            (["archive": Data("no archive".utf8)], "tar failed"), (["archive": partial], "adapter_model.safetensors is missing"),
            (["archive": unreadable], "not a JSON object"), (["archive": page], "at 'adapter_model.safetensors'"),
        ] as [([String: Data], String)] {
            let error = await #expect(throws: TinkerError.self, "\(said)") { try await fetched(files) }
            #expect(error?.description.contains(said) == true, "\(String(describing: error))")
        }
    }

    @Test("never by a path that is none", arguments: ["tinker://m/../x", "m/weights", "tinker://m/a?b", "tinker://m"])
    func paths(path: String) throws {
        #expect(throws: TinkerError.self) { try CheckpointPath(path, url: "") }
        let known = try CheckpointPath("tinker://a46d-ed4e:train:0/sampler_weights/a-1", url: "")
        #expect(known.request == "training_runs/a46d-ed4e:train:0/checkpoints/sampler_weights/a-1")
    }

    @Test(
        "never from a place that is none, or less safe than the service",
        arguments: ["file:///etc/passwd", "http+unix://socket/x", "https:///x", "https://1.2.3.4:70000/x", "http://store/x", "x"])
    func places(address: String) {
        #expect(!WebAddress.isDownloadable(address, namedBy: "https://service"))
        #expect(WebAddress.isDownloadable("https://store:8443/x?signature=1", namedBy: "https://service"))
        #expect(WebAddress.isDownloadable("http://store/x", namedBy: "http://service"))
    }

    @Test("for the service that has the model alone")
    func otherModel() async throws {
        let world = FakeWorld()
        let snapshot = try await world.policy().snapshot()
        try await FakeAdapter.withFolder { folder in
            let address = ServiceAddress(url: FakeWorld.address.url, baseModel: "other")
            await #expect(throws: TinkerError.self) {
                try await TrainedAdapter.fetch(snapshot, from: address, over: world.transport, to: folder, pacing: world.pacing)
            }
        }
    }
}
