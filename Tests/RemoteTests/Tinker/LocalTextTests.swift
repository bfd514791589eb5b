import Foundation
import Testing

@testable import Remote

@Suite("The text side of a model")
struct LocalTextTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().appendingPathComponent("Models/seedling")

    @Test("is read without weights, from a directory that is named or is the base model's")
    func read() throws {
        let named = try LocalText(for: ServiceAddress(url: "http://127.0.0.1:1", baseModel: "some/model"), directory: Self.folder)
        let known = try LocalText(for: ServiceAddress(url: "http://127.0.0.1:1", baseModel: Self.folder.path))
        for text in [named, known] {
            #expect(text.decode(text.encode("1 + 2 = 3")) == "1 + 2 = 3" && text.contextLength > 0)
            #expect(text.endOfTurn.map(text.stopTokens.contains) == true)
            let prompt = text.prompt(for: "1 + 2 =\n")
            #expect(!prompt.isEmpty && !text.followUp(to: "again", isClosed: true).isEmpty)
        }
        #expect(try Fingerprint(of: named).tokens.count > 1)
    }

    private func text(configuration: String) throws -> LocalText {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("text-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let tokenizer = "tokenizer.json"
        try FileManager.default.copyItem(at: Self.folder.appendingPathComponent(tokenizer), to: folder.appendingPathComponent(tokenizer))
        try Data(configuration.utf8).write(to: folder.appendingPathComponent("config.json"))
        return try LocalText(folder)
    }

    @Test(
        "needs no architecture that runs here",
        arguments: [
            #"{"model_type": "qwen3_moe", "num_experts": 128, "max_position_embeddings": 2048, "eos_token_id": 2}"#,
            #"{"model_type": "qwen3_5", "text_config": {"max_position_embeddings": 2048, "eos_token_id": [2]}, "vision_config": {}}"#,
            #"{"model_type": "llama", "rope_scaling": {"rope_type": "yarn"}, "quantization_config": {}}"#,
        ])
    func anyArchitecture(configuration: String) throws {
        let text = try text(configuration: configuration)
        #expect(text.contextLength == 2048)
        #expect(text.stopTokens.contains(2))
    }

    @Test("names the field if an unknown architecture states no context length")
    func noContextLength() {
        let error = #expect(throws: (any Error).self) { try text(configuration: #"{"model_type": "other"}"#) }
        #expect("\(error as Any)".contains("max_position_embeddings"))
    }

    @Test("is asked for where a service's base model is no directory here")
    func missing() {
        for model in ["some/model", "/nowhere/model", "relative"] {
            let address = ServiceAddress(url: "http://127.0.0.1:1", baseModel: model)
            let error = #expect(throws: TinkerError.self) { try LocalText(for: address) }
            #expect(error?.description.contains("tokenizer.json") == true)
        }
    }
}
