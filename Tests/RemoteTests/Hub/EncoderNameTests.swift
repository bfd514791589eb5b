import Autodidact
import Composition
import Embeddings
import Foundation
import TestSupport
import Testing

@testable import Remote

@Suite("A sentence encoder by name")
struct EncoderNameTests {
    private static let fixture = URL(fileURLWithPath: #filePath).appending(path: "../../../ParityTests/Fixtures/encoders/wordpiece")
        .standardized
    private static let paths = EncoderConfiguration.files + ["config.json", "tokenizer.json", "model.safetensors"]

    /// Downloads the fixture from a fake hub that has other files in place of some, and passes on the result and the requested paths.
    private func fetch(
        changing changes: [String: String], _ check: @escaping @Sendable (Result<HubSnapshot, any Error>, [String]) throws -> Void
    ) async throws {
        var files = changes.mapValues { Array($0.utf8) }
        for path in Self.paths where files[path] == nil { files[path] = [UInt8](try Data(contentsOf: Self.fixture.appending(path: path))) }
        let hub = FakeHub(gitBlob: FileHash.gitBlob), name = try #require(HubModelName("owner/name"))
        hub.publish(FakeHub.Model(commit: String(repeating: "0123456789", count: 4), files: files), as: "owner/name")
        let selection = HubSelection(adding: EncoderConfiguration.files + EncoderConfiguration.optionalFiles) {
            _ = try EncoderConfiguration(folder: $0)
        }
        try await FakeAdapter.withFolder { folder in
            try await hub.serving { endpoint in
                let settings = HubSettings(endpoint: endpoint, isOffline: false, token: nil, patience: .seconds(3600))
                let download = HubDownload(into: HubCache(folder: folder), settings: settings, pacing: FakeWorld().pacing)
                let result: Result<HubSnapshot, any Error>
                do { result = .success(try await download.fetch(name, selecting: selection)) } catch { result = .failure(error) }
                try check(result, hub.questions().filter { $0.method == "GET" }.map(\.path))
            }
        }
    }

    @Test("is downloaded with its pooling folder and nothing else, and opens from the cache")
    func download() async throws {
        try await fetch(changing: ["vocab.txt": "a", "onnx/config.json": "{}"]) { result, paths in
            let snapshot = try result.get()
            #expect(try BERTEncoder(folder: snapshot.folder).identity == BERTEncoder(folder: Self.fixture).identity)
            #expect(snapshot.unknownFiles(among: EncoderConfiguration.files + EncoderConfiguration.optionalFiles).isEmpty)
            #expect(!paths.contains { $0.contains("vocab.txt") || $0.contains("onnx") })
        }
    }

    @Test(
        "is refused before its weights are downloaded",
        arguments: [("config.json", #"{"model_type":"albert"}"#), ("config_sentence_transformers.json", #"{"default_prompt_name":"q"}"#)])
    func unsupported(file: String, content: String) async throws {
        try await fetch(changing: [file: content]) { result, paths in
            let message = "\(try #require(throws: HubError.self) { try result.get() })"
            #expect(message.contains("downloaded: \(file), field") && message.contains(EncoderError.example), "\(message)")
            #expect(!paths.contains { $0.contains("safetensors") })
        }
    }

    @Test("has the name of its folder, without the path")
    func folder() async throws {
        #expect(try await sentenceEncoder(named: Self.fixture.path, environment: RunEnvironment()).name == "wordpiece")
    }

    @Test(
        "is refused with the option if the name is not an encoder's", arguments: ["", "no-such", "seedling", "tinker+x", "openai+http://"])
    func unknown(name: String) async throws {
        let error = try await #require(throws: BadInput.self) { try await sentenceEncoder(named: name, environment: RunEnvironment()) }
        #expect(error.description.hasPrefix("--embeddings: "))
    }
}
