import Foundation
import Randomness
import Tensors
import TestSupport
import Testing

@testable import LanguageModel

@Suite("GGUF files")
struct GGUFTests {
    /// A file with the arrays of a toy transformer, and how a converter would have changed them.
    private static func file(_ transformer: Transformer, architecture: String, turnsHeads: Bool = false) -> GGUFBytes {
        let a = transformer.architecture
        var file = GGUFBytes()
        file.add("general.architecture", .text(architecture))
        let sizes = [
            ("embedding_length", a.width), ("feed_forward_length", a.feedForward), ("block_count", a.layers),
            ("context_length", a.contextLength),
            ("attention.head_count", a.heads), ("attention.head_count_kv", a.keyHeads), ("attention.key_length", a.headWidth),
        ]
        for (name, size) in sizes { file.add("\(architecture).\(name)", .unsigned(UInt32(size))) }
        file.add("\(architecture).attention.layer_norm_rms_epsilon", .number(a.normEpsilon))
        file.add("\(architecture).rope.freq_base", .number(Float(a.rotaryTheta)))
        let bytes = (0...255).map { ByteAlphabet.spelling(of: [UInt8($0)]) }
        file.add("tokenizer.ggml.model", .text("gpt2"))
        file.add("tokenizer.ggml.pre", .text("smollm"))
        file.add("tokenizer.ggml.tokens", .texts(["<|end|>"] + bytes + ["ab"]))
        file.add("tokenizer.ggml.token_type", .integers([3] + bytes.map { _ in 1 } + [1]))
        file.add("tokenizer.ggml.merges", .texts(["a b"]))
        file.add("tokenizer.ggml.eos_token_id", .unsigned(0))
        for array in GGUFArray.all(of: a, as: architecture) {
            let specification = array.specification
            let start = transformer.parameters.offset(of: specification.name)
            var floats = transformer.parameters.storage.read(start..<start + specification.count)
            if turnsHeads && (specification.name.contains("q_proj") || specification.name.contains("k_proj")) {
                let columns = a.width, width = a.headWidth, rows = floats
                for row in 0..<specification.shape[0] {
                    let place = row % width, source = row - place + place % 2 * width / 2 + place / 2
                    floats.replaceSubrange(row * columns..<(row + 1) * columns, with: rows[source * columns..<(source + 1) * columns])
                }
            }
            file.add(array.name, shape: specification.shape, floats: floats)
        }
        return file
    }

    private static func transformer() -> Transformer {
        let transformer = Transformer(
            Architecture(
                vocabulary: 260, width: 16, feedForward: 24, layers: 2, heads: 4, keyHeads: 2, headWidth: 8, contextLength: 32,
                normalizesHeads: false))
        transformer.initialize(SeedTree(root: 1))
        return transformer
    }

    private func withFile(_ bytes: [UInt8], _ body: (TemporaryFolder, URL) throws -> Void) throws {
        let folder = try TemporaryFolder(), url = folder.file("toy.gguf")
        try Data(bytes).write(to: url)
        try body(folder, url)
    }

    @Test("a file, and a folder that holds it alone, are read as the model that was converted, Llama's heads in their order")
    func model() throws {
        let transformer = Self.transformer()
        try withFile(Self.file(transformer, architecture: "llama", turnsHeads: true).file) { folder, url in
            for place in [url, folder.url] {
                let model = try ModelDirectory(place)
                #expect(model.configuration.modelType == "llama" && model.configuration.tiesWordEmbeddings)
                #expect(model.transformer.parameters.storage.floats == transformer.parameters.storage.floats)
                #expect(model.tokenizer.encode("ab1") == [257, 50] && model.endOfTextTokens == [0])
            }
        }
    }

    @Test("a tensor that the model would not use is refused by name, and one that is missing too")
    func strangers() throws {
        var file = Self.file(Self.transformer(), architecture: "llama")
        file.add("blk.0.attn_q.scale", shape: [1], floats: [1])
        try withFile(file.file) { _, url in
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(url) }
            #expect(error.description.contains("toy.gguf, field tensor blk.0.attn_q.scale"), "\(error)")
        }
        try withFile(Self.file(Self.transformer(), architecture: "qwen3").file) { _, url in
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(url) }
            #expect(error.description.contains("blk.0.attn_q_norm.weight: it is missing"), "\(error)")
        }
    }

    @Test("a file that is cut anywhere is refused in one sentence that names it")
    func cut() throws {
        let whole = Self.file(Self.transformer(), architecture: "llama").file
        for length in [0, 3, 4, 20, 24, 60, 400, 3000, whole.count - 4000, whole.count - 33] {
            try withFile(Array(whole.prefix(length))) { _, url in
                let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(url) }
                #expect(error.description.contains("toy.gguf") && !error.description.contains("\n"), "\(length): \(error)")
            }
        }
    }

    @Test("a number format or an architecture that is not read is refused with those that are")
    func unsupported() throws {
        var file = GGUFBytes()
        file.add("token_embd.weight", shape: [256], format: 10, bytes: [UInt8](repeating: 0, count: 84))
        #expect(throws: GGUFError.self) { try GGUFFile(data: Data(file.file), name: "x") }
        var other = GGUFBytes()
        other.add("general.architecture", .text("mamba"))
        let error = #expect(throws: GGUFError.self) { try GGUFFile(data: Data(other.file), name: "x").configuration() }
        #expect(error?.description.contains("general.architecture: mamba") == true && error?.description.contains("gemma3, gpt2") == true)
    }
}
