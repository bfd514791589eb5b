import Foundation
import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("GGUF files that are written")
struct GGUFWritingTests {
    private static let template = ChatTemplate(
        text: "{% for m in messages %}{{ '<|im_start|>' + m['role'] + '\\n' + m['content'] + '<|im_end|>' + eos_token }}{% endfor %}"
            + "{{ '<|im_start|>assistant\\n' }}", file: "t", marks: ["eos_token": "<|end|>"])

    private static func model(
        _ type: String, scaling: RotaryScaling = .none, bias: Bool = false, blocks: [ModelConfiguration.BlockKind]? = nil
    ) throws -> (metadata: ModelMetadata, transformer: Transformer) {
        let marks = ["<|end|>", "<|im_start|>", "<|im_end|>"], spellings = marks + (0...255).map { ByteAlphabet.spelling(of: [UInt8($0)]) }
        let tokenizer = BPETokenizer(
            spellings: spellings, ids: Dictionary(uniqueKeysWithValues: spellings.enumerated().map { (Spelling($1), Int32($0)) }),
            merges: [],
            addedTokens: marks.enumerated().map { AddedToken(id: Int32($0), content: $1, isSpecial: true) },
            parts: TokenizerParts(preTokenizer: .gpt2))
        var configuration = try ModelConfiguration(
            modelType: type, vocabularySize: 264, hiddenSize: 32, intermediateSize: 24, layers: 2, attentionHeads: 4,
            keyValueHeads: type == "gpt2" ? 4 : 2, headDimension: 8, ropeScaling: scaling, maxPositions: 64, tiesWordEmbeddings: true,
            attentionBias: bias, eosTokenIDs: [0], blockKinds: blocks, queryScalar: type == "gemma3_text" ? 8 : nil)
        if configuration.linearAttention != nil {
            configuration.linearAttention = LinearAttention(keyHeads: 2, valueHeads: 4, keyHeadWidth: 8, valueHeadWidth: 8, taps: 4)
        }
        if configuration.multipliers != nil {
            configuration.multipliers = Multipliers(embedding: 12, attention: 0.015625, residual: 0.263, logits: 4)
        }
        let transformer = Transformer(Architecture(configuration))
        transformer.initialize(SeedTree(root: 1))
        let model = ModelDirectory(
            configuration: configuration, generation: GenerationConfiguration(temperature: 1.7, topK: 7, doSample: true),
            tokenizer: tokenizer, transformer: transformer)
        return (ModelMetadata(of: model).answering(by: template, endOfTurn: 2, temperature: nil, maximumTokens: 9), transformer)
    }

    @Test(
        "read back as the same model, with its stop tokens and prompts", arguments: ModelFamily.all.map(\.modelType), GGUFPrecision.allCases
    )
    func roundTrip(type: String, precision: GGUFPrecision) throws {
        let llama3 = RotaryScaling.llama3(factor: 4, lowFrequencyFactor: 1, highFrequencyFactor: 2, originalPositions: 32)
        let (metadata, transformer) = try Self.model(
            type, scaling: ["llama": llama3, "mistral": .linear(factor: 2)][type] ?? .none, bias: type == "llama",
            blocks: ["gemma3_text": [.sliding, .full], "qwen3_5_text": [.linear, .full]][type])
        let folder = try TemporaryFolder(), url = folder.file("toy.gguf")
        try GGUFConversion(metadata).write(transformer, named: "toy", precision: precision, to: url)
        let read = try withExtendedLifetime(folder) { try ModelDirectory(url) }
        // A file holds the gate and up projections of Granite 4.0 apart, as Llama's checkpoints do.
        var architecture = transformer.architecture
        if architecture.checkpointStyle == .granite { architecture.checkpointStyle = .llama }
        #expect(read.transformer.architecture == architecture && read.generation.eosTokenIDs == [2, 0])
        var restored = read.transformer.namedArrays.flatMap(\.floats)[...]
        for old in transformer.namedArrays {
            let tolerance = (old.floats.map(abs).max() ?? 0) / 200 + 1e-6
            #expect(zip(old.floats, restored).allSatisfy { abs($0 - $1) <= tolerance }, "\(old.name)")
            restored.removeFirst(old.floats.count)
        }
        // The template's eos_token stays the base's, although the file's is now the end of a turn.
        let prompts = try [Self.template, try #require(read.chatTemplate)].map {
            try ConversationEncoder(ConversationFormat(running: $0), tokenizer: read.tokenizer).prompt(for: "Hi")
        }
        #expect(prompts[0] == prompts[1] && prompts[0].contains(0))
    }

    @Test("are refused for a feature that llama.cpp's architecture lacks")
    func refused() throws {
        let cases = [
            (try Self.model("qwen3", bias: true), "attention_bias"),
            (try Self.model("smollm3", blocks: [.unrotated, .full]), "no_rope_layers"),
            (try Self.model("gemma3_text", blocks: [.full, .sliding]), "layer_types"),
        ]
        for (model, field) in cases {
            let error = #expect(throws: GGUFWritingError.self) { try GGUFConversion(model.metadata) }
            #expect(error?.description.contains(field) == true)
        }
    }

    @Test("a linear factor is read under its older key, and without a type", arguments: ["scale_linear", "scaling.factor"])
    func olderRopeKey(key: String) throws {
        let sizes = ["embedding_length", "feed_forward_length", "block_count", "attention.head_count"]
        var writer = GGUFWriter(tensors: [
            .init(name: "token_embd.weight", shape: [1, 8], format: .f32) { _ in Array(repeating: 0, count: 8) }
        ])
        writer.metadata = [("general.architecture", .string("llama")), ("llama.rope.\(key)", .number(4))]
        writer.metadata += zip(sizes, [8, 8, 1, 2]).map { ("llama.\($0)", .integer($1)) }
        let folder = try TemporaryFolder()
        try writer.write(to: folder.file("old.gguf"))
        #expect(try GGUFFile(folder.file("old.gguf")).configuration().ropeScaling == .linear(factor: 4))
    }

    @Test("every half is its own nearest")
    func halves() {
        #expect((0...UInt16(0x7C00)).allSatisfy { HalfPrecision.float16(magnitude: HalfPrecision.float(float16: $0)) == $0 })
    }

    @Test("the Modelfile has the template in Go's language, the stop tokens and greedy decoding")
    func modelfile() throws {
        let text = Modelfile(for: try GGUFConversion(try Self.model("llama").metadata), fileName: "my model.gguf").text
        #expect(text.hasPrefix("FROM \"./my model.gguf\"\n") && text.contains(#"{{ else }}{{ "<|im_start|>user\n" }}{{ end }}"#), "\(text)")
        for parameter in ["stop \"<|im_end|>\"", "stop \"<|end|>\"", "temperature 0.0", "num_predict 9"] {
            #expect(text.contains("PARAMETER \(parameter)\n"), "\(text)")
        }
    }

    @Test("a folder has the new stop tokens and sampling settings, and the other tokenizer files of its base")
    func folder() throws {
        let (metadata, transformer) = try Self.model("llama"), (base, out) = (try TemporaryFolder(), try TemporaryFolder())
        try metadata.save(with: transformer, to: base.url)
        try Data("pieces".utf8).write(to: base.file("tokenizer.model"))
        try Data(#"{"padding_side": "left", "chat_template": "old"}"#.utf8).write(to: base.file("tokenizer_config.json"))
        try Data(#"{"eos_token_id": 0, "top_k": 7, "repetition_penalty": 1.5}"#.utf8).write(to: base.file("generation_config.json"))
        try ModelMetadata(base.url).answering(by: Self.template, endOfTurn: 2, temperature: nil, maximumTokens: 9)
            .save(with: transformer, to: out.url)
        let read = try ModelDirectory(out.url), settings = try String(contentsOf: out.file("tokenizer_config.json"), encoding: .utf8)
        #expect(read.generation.eosTokenIDs == [2, 0] && read.configuration.eosTokenIDs == [2, 0])
        #expect(read.generation.doSample == false && read.generation.topK == nil && read.generation.maximumNewTokens == 9)
        #expect(
            settings.contains("padding_side") && !settings.contains("chat_template") && settings.contains(#""eos_token": "<|im_end|>""#))
        #expect(try Data(contentsOf: out.file("tokenizer.model")) == Data(contentsOf: base.file("tokenizer.model")))
    }
}
