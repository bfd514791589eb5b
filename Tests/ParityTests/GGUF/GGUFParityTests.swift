import Foundation
import Testing

@testable import LanguageModel

/// GGUF files that the `gguf` package wrote (`Tests/Parity/gguf_files.py make`).
@Suite("GGUF files and the gguf package", .enabled(if: Parity.folder(of: "gguf") != nil, "needs the reference’s files: Scripts/parity"))
struct GGUFParityTests {
    /// fp32 sums in another order, over logits of order 5.
    private static let tolerance: Float = 1e-3

    @Test("every number format is unpacked to the same numbers, bit for bit")
    func formats() throws {
        let folder = try #require(Parity.folder(of: "gguf"))
        let file = try GGUFFile(folder.appendingPathComponent("formats.gguf"))
        let expected = try SafetensorsFile(folder.appendingPathComponent("formats.safetensors"))
        #expect(Set(expected.tensorNames) == Set(GGMLType.allCases.map(\.name)))
        for name in expected.tensorNames {
            let found = file.floats(try file.tensor(name)).map(\.bitPattern)
            #expect(try found == expected.floats(name).map(\.bitPattern), "\(name)")
        }
    }

    @Test("a vocabulary with scores cuts texts as the tokenizer that transformers makes of it")
    func sentencepiece() throws {
        struct Case: Decodable {
            let text: String
            let tokens: [Int32]
        }
        let folder = try #require(Parity.folder(of: "gguf"))
        let tokenizer = try GGUFFile(folder.appendingPathComponent("sentencepiece.gguf")).tokenizer()
        let cases = try JSONDecoder().decode([Case].self, from: Data(contentsOf: folder.appendingPathComponent("sentencepiece.json")))
        #expect(cases.count >= 7 && tokenizer.framing.before == [1])
        for example in cases {
            #expect(tokenizer.encode(example.text) == example.tokens, "\(example.text)")
            #expect(tokenizer.decode(example.tokens) == example.text)
        }
    }

    private static let models: [String] = {
        guard let folder = Parity.folder(of: "gguf") else { return [] }
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        return names.filter { !$0.contains(".") }.sorted()
    }()

    @Test("a model of each architecture computes the logits of the weights that went into it", arguments: models)
    func logits(architecture: String) throws {
        #expect(Self.models.count >= 7)
        let folder = try #require(Parity.folder(of: "gguf")).appendingPathComponent(architecture)
        let model = try ModelDirectory(folder.appendingPathComponent("model.gguf"))
        let expected = try SafetensorsFile(folder.appendingPathComponent("expected.safetensors"))
        let tokens = try expected.floats("tokens").map { Int32($0) }
        #expect(try ModelCase.distance(model.transformer.logits(tokens), expected.floats("logits")) < Self.tolerance)
    }
}
