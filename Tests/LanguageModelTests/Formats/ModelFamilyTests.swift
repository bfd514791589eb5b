import Foundation
import Tensors
import Testing
import Texts

@testable import LanguageModel

/// What each family's `config.json` may say, and what transformers 5.23 assumes where it is silent.
@Suite("Model families")
struct ModelFamilyTests {
    /// The fields that every file has, as one family would write them.
    private static let sizes: [String: String] = [
        "vocab_size": "2000", "hidden_size": "128", "intermediate_size": "384", "num_hidden_layers": "4", "num_attention_heads": "64",
    ]

    private func load(_ modelType: String, _ fields: [String: String] = [:]) throws -> ModelConfiguration {
        let folder = try TemporaryFolder()
        let all = Self.sizes.merging(["model_type": "\"\(modelType)\""]) { $1 }.merging(fields) { $1 }
        try Data("{\(all.map { "\"\($0.key)\": \($0.value)" }.joined(separator: ","))}".utf8).write(to: folder.file("config.json"))
        return try withExtendedLifetime(folder) { try ModelConfiguration.load(from: folder.file("config.json")) }
    }

    private func error(_ modelType: String, _ fields: [String: String]) -> ConfigurationError? {
        #expect(throws: ConfigurationError.self) { try load(modelType, fields) }
    }

    @Test("a silent file has the defaults of its configuration class in transformers")
    func defaults() throws {
        let qwen3 = try load("qwen3"), qwen2 = try load("qwen2"), llama = try load("llama")
        let mistral = try load("mistral", ["sliding_window": "null"])
        #expect([qwen3, qwen2, llama, mistral].map(\.keyValueHeads) == [32, 32, 64, 8])
        #expect([qwen3, qwen2, llama, mistral].map(\.headDimension) == [128, 2, 2, 2])
        #expect([qwen3, qwen2, llama, mistral].map(\.maxPositions) == [32_768, 32_768, 2048, 131_072])
        #expect([qwen3, qwen2, llama, mistral].map(\.bosTokenID) == [nil, nil, 1, 1])
        #expect([qwen3, qwen2, llama, mistral].map(\.eosTokenIDs) == [[], [], [2], [2]])
        for silent in [qwen3, qwen2, llama, mistral] {
            #expect(
                silent.rmsNormEpsilon == 1e-6 && silent.ropeTheta == 10_000 && silent.ropeScaling == .none && !silent.tiesWordEmbeddings)
        }
    }

    @Test("so has one of the families whose blocks differ")
    func defaultsOfBlocks() throws {
        let smolLM3 = try load("smollm3", ["vocab_size": "130000"]), olmo2 = try load("olmo2", ["vocab_size": "60000"])
        let gemma3 = try load("gemma3_text", ["num_hidden_layers": "7"])
        #expect(smolLM3.blockKinds == [.full, .full, .full, .unrotated] && smolLM3.ropeTheta == 2_000_000 && smolLM3.tiesWordEmbeddings)
        #expect(gemma3.blockKinds == [.sliding, .sliding, .sliding, .sliding, .sliding, .full, .sliding])
        #expect((gemma3.ropeTheta, gemma3.slidingRopeTheta, gemma3.slidingWindow) == (1_000_000, 10_000, 4096))
        #expect(gemma3.headDimension == 256 && gemma3.keyValueHeads == 4 && gemma3.queryScalar == 256 && gemma3.tiesWordEmbeddings)
        #expect(olmo2.rmsNormEpsilon == 1e-5 && olmo2.keyValueHeads == 64 && olmo2.blockKinds.isEmpty && !olmo2.tiesWordEmbeddings)
        #expect(smolLM3.eosTokenIDs == [128_001] && gemma3.eosTokenIDs == [1] && olmo2.eosTokenIDs == [50_279])
    }

    /// The fields of granite-4.0-350m that other families lack.
    private static let granite4 = [
        "layer_types": #"["attention", "attention", "attention", "attention"]"#, "num_local_experts": "0",
        "position_embedding_type": #""rope""#, "shared_intermediate_size": "256", "embedding_multiplier": "12",
        "attention_multiplier": "0.015625", "residual_multiplier": "0.263", "logits_scaling": "4",
    ]

    @Test("a dense Granite 4.0 has its multipliers and the width of its shared feed-forward block, also after saving")
    func granite() throws {
        let granite = try load("granitemoehybrid", Self.granite4)
        #expect(granite.multipliers == Multipliers(embedding: 12, attention: 0.015625, residual: 0.263, logits: 4))
        #expect(try granite.intermediateSize == 256 && load("granite").multipliers == Multipliers())
        let folder = try TemporaryFolder()
        try granite.save(to: folder.file("config.json"))
        #expect(try ModelConfiguration.load(from: folder.file("config.json")) == granite)
    }

    @Test(
        "a hybrid Granite is refused by field",
        arguments: [
            ("layer_types", #"["mamba", "attention", "mamba", "mamba"]"#), ("layer_types", "null"), ("num_local_experts", "64"),
            ("position_embedding_type", #""nope""#), ("residual_multiplier", "0"), ("logits_scaling", "-4"),
        ])
    func hybridGranite(field: String, value: String) {
        let message = error("granitemoehybrid", Self.granite4.merging([field: value]) { $1 })?.description
        #expect(message?.contains("field \(field): ") == true, "\(message ?? "")")
    }

    @Test("GPT-2's files call their fields by other names, and messages do too")
    func gpt2() throws {
        let fields = ["vocab_size": "50257", "n_embd": "96", "n_layer": "2", "n_head": "3"]
        let silent = try load("gpt2", fields)
        #expect((silent.hiddenSize, silent.intermediateSize, silent.layers, silent.headDimension) == (96, 384, 2, 32))
        #expect((silent.maxPositions, silent.rmsNormEpsilon, silent.keyValueHeads) == (1024, 1e-5, 3))
        #expect(silent.tiesWordEmbeddings && silent.eosTokenIDs == [50_256])
        #expect(error("gpt2", fields.merging(["n_layer": "0"]) { $1 })?.description.contains("field n_layer: 0") == true)
        #expect(error("gpt2", [:])?.description.contains("no field n_embd") == true)
    }

    @Test(
        "a null stands for as many key heads as heads, for their usual width, and for no token",
        arguments: ["qwen3", "qwen2", "llama", "mistral"])
    func nulls(modelType: String) throws {
        let silent = try load(
            modelType, ["num_key_value_heads": "null", "sliding_window": "null", "bos_token_id": "null", "eos_token_id": "null"])
        #expect(silent.keyValueHeads == 64 && silent.bosTokenID == nil && silent.eosTokenIDs.isEmpty)
    }

    @Test("an architecture states what sets its family apart")
    func architectures() throws {
        func architecture(_ modelType: String, _ fields: [String: String] = [:]) throws -> Architecture {
            Architecture(try load(modelType, fields.merging(["sliding_window": "null"]) { $1 }))
        }
        #expect(try architecture("qwen3").normalizesHeads && architecture("qwen3").biases == [])
        #expect(try architecture("qwen3", ["attention_bias": "true"]).biases == [.queryKeyValue, .attentionOutput])
        #expect(try !architecture("qwen2").normalizesHeads && architecture("qwen2").biases == .queryKeyValue)
        #expect(try !architecture("llama").normalizesHeads && architecture("llama").biases == [])
        #expect(try architecture("llama", ["attention_bias": "true"]).biases == [.queryKeyValue, .attentionOutput])
        #expect(try architecture("llama", ["mlp_bias": "true"]).biases == .feedForward)
        #expect(try !architecture("mistral").normalizesHeads && architecture("mistral").biases == [])
    }

    @Test("a list for blocks that is too short is refused")
    func shortLists() {
        #expect(
            error("smollm3", ["no_rope_layers": "[1, 0]"])?.description.contains("no_rope_layers: it has 2 entries for 4 blocks") == true)
        let text = error("gemma3_text", ["layer_types": #"["full_attention"]"#])?.description
        #expect(text?.contains("layer_types: it has 1 entries for 4 blocks") == true)
    }

    static let llama3 = #""factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0"#

    @Test(
        "position scaling is read in the forms of transformers 4 and 5",
        arguments: [
            (["rope_scaling": "null"], RotaryScaling.none, 10_000),
            (["rope_scaling": #"{"rope_type": "default"}"#, "rope_theta": "5"], .none, 5),
            (["rope_scaling": #"{"type": "linear", "factor": 4}"#, "rope_theta": "500000"], .linear(factor: 4), 500_000),
            (["rope_parameters": #"{"rope_type": "linear", "factor": 2.5, "rope_theta": 7}"#], .linear(factor: 2.5), 7),
            (
                [
                    "rope_scaling": #"{"rope_type": "llama3", "original_max_position_embeddings": 8192, \#(llama3)}"#,
                    "rope_theta": "500000",
                ],
                .llama3(factor: 8, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 8192), 500_000
            ),
            (
                ["rope_parameters": #"{"rope_type": "llama3", "rope_theta": 500000.0, \#(llama3)}"#, "max_position_embeddings": "4096"],
                .llama3(factor: 8, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 4096), 500_000
            ),
            (
                ["rope_parameters": #"{"rope_type": "llama3", \#(llama3)}"#, "original_max_position_embeddings": "512"],
                .llama3(factor: 8, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 512), 10_000
            ),
        ] as [([String: String], RotaryScaling, Double)])
    func scaling(fields: [String: String], scaling: RotaryScaling, theta: Double) throws {
        let configuration = try load("llama", fields)
        #expect(configuration.ropeScaling == scaling && configuration.ropeTheta == theta)
    }

    @Test(
        "what is written is read back, and holds the forms of both versions of transformers",
        arguments: ["qwen3", "qwen2", "llama", "mistral"],
        [RotaryScaling.none, .linear(factor: 2), .llama3(factor: 8, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 64)])
    func roundTrip(modelType: String, scaling: RotaryScaling) throws {
        let configuration = try ModelConfiguration(
            modelType: modelType, vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 2, attentionHeads: 4, keyValueHeads: 2,
            headDimension: 16, ropeTheta: 5e5, ropeScaling: scaling, attentionBias: modelType == "llama",
            feedForwardBias: modelType == "llama",
            eosTokenIDs: [3])
        let folder = try TemporaryFolder(), url = folder.file("config.json")
        try configuration.save(to: url)
        #expect(try ModelConfiguration.load(from: url) == configuration)
        let document = try JSONValue.read([UInt8](Data(contentsOf: url)))
        #expect((document["rope_scaling"] != nil) == (scaling != .none) && document["rope_theta"] == .integer(500_000))
        #expect(document["rope_parameters"]?["rope_type"] == document["rope_scaling"]?["rope_type"] ?? .string("default"))
        #expect(document["architectures"]?.array?.first?.string?.lowercased() == modelType + "forcausallm")
    }

    @Test("blocks that differ, and GPT-2's fields, are read back as they were written")
    func roundTripOfBlocks() throws {
        let configurations = [
            try ModelConfiguration(
                modelType: "gemma3_text", vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 3, attentionHeads: 4,
                keyValueHeads: 2, headDimension: 16, ropeTheta: 5e5, ropeScaling: .linear(factor: 8),
                blockKinds: [.full, .sliding, .full], slidingWindow: 12, slidingRopeTheta: 77, queryScalar: 20),
            try ModelConfiguration(
                modelType: "smollm3", vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 3, attentionHeads: 4,
                keyValueHeads: 2, headDimension: 16, blockKinds: [.unrotated, .full, .full]),
            try ModelConfiguration(
                modelType: "gpt2", vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 3, attentionHeads: 4,
                keyValueHeads: 4, headDimension: 8, tiesWordEmbeddings: true, bosTokenID: 1),
            try ModelConfiguration(
                modelType: "olmo2", vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 3, attentionHeads: 4,
                keyValueHeads: 2, headDimension: 8, attentionBias: true),
        ]
        for configuration in configurations {
            let folder = try TemporaryFolder(), url = folder.file("config.json")
            try configuration.save(to: url)
            #expect(try ModelConfiguration.load(from: url) == configuration)
        }
        #expect(throws: ConfigurationError.self) {
            try ModelConfiguration(
                modelType: "gpt2", vocabularySize: 50, hiddenSize: 32, intermediateSize: 48, layers: 3, attentionHeads: 4,
                keyValueHeads: 2, headDimension: 8)
        }
    }

    @Test(
        "a feature that the family's decoders lack here is refused by field and value",
        arguments: [
            ("mixtral", [:], "model_type", "the architecture “mixtral”"),
            ("qwen2", ["use_sliding_window": "true"], "use_sliding_window", "true"),
            ("qwen2", ["layer_types": #"["sliding_attention"]"#], "layer_types", "sliding_attention"),
            ("mistral", ["sliding_window": "4096"], "sliding_window", "a window of 4096"),
            ("mistral", [:], "sliding_window", "a window of 4096"),
            ("gpt2", ["scale_attn_by_inverse_layer_idx": "true"], "scale_attn_by_inverse_layer_idx", "true"),
            ("gpt2", ["scale_attn_weights": "false"], "scale_attn_weights", "false"),
            ("gpt2", ["activation_function": "\"relu\""], "activation_function", "relu"),
            ("gemma3_text", ["final_logit_softcapping": "30"], "final_logit_softcapping", "30"),
            ("gemma3_text", ["hidden_activation": "\"gelu\""], "hidden_activation", "gelu"),
            ("gemma3_text", ["layer_types": #"["full_attention", "chunked_attention", "a", "b"]"#], "layer_types", "chunked_attention"),
            ("llama", ["sliding_window": "128"], "sliding_window", "a window of 128"),
            ("mistral", ["sliding_window": "null", "attention_bias": "true"], "attention_bias", "true for mistral"),
            ("qwen2", ["mlp_bias": "true"], "mlp_bias", "true for qwen2"),
            ("llama", ["rope_scaling": #"{"type": "dynamic", "factor": 2}"#], "rope_scaling", "position scaling “dynamic”"),
            ("llama", ["rope_parameters": #"{"rope_type": "yarn", "factor": 2}"#], "rope_parameters", "position scaling “yarn”"),
            ("qwen2", ["rope_scaling": #"{"type": "default", "mrope_section": [1]}"#], "rope_scaling", "the entry “mrope_section”"),
            ("llama", ["rope_scaling": #"{"type": "linear", "partial_rotary_factor": 0.5}"#], "rope_scaling.partial_rotary_factor", "0.5"),
        ] as [(String, [String: String], String, String)])
    func refused(modelType: String, fields: [String: String], field: String, found: String) throws {
        let refusal = error(modelType, fields)
        guard case .unsupported(_, field, let named, let supported) = refusal else {
            return #expect(Bool(false), "\(modelType) with \(fields) gave \(refusal?.description ?? "nothing")")
        }
        #expect(named.contains(found) && !supported.isEmpty)
        #expect(refusal?.description.contains("config.json, field \(field): ") == true)
    }

    @Test("an architecture that is not there is refused with those that are")
    func supportedArchitectures() {
        let text = error("gemma3", [:])?.description ?? ""
        #expect(text.contains("gemma3") && text.contains("qwen3, qwen2, llama, mistral"))
    }

    @Test(
        "a scaling that lacks an entry or has one out of range is refused by that entry",
        arguments: [
            (#"{"rope_type": "linear"}"#, "factor"), (#"{"rope_type": "llama3", "factor": 8, "low_freq_factor": 1}"#, "high_freq_factor"),
            (#"{"rope_type": "linear", "factor": 0.5}"#, "factor"), (#"{"rope_type": "linear", "factor": "two"}"#, "factor"),
            (#"{"rope_type": "llama3", "factor": 8, "low_freq_factor": 4, "high_freq_factor": 4}"#, "high_freq_factor"),
            (#"{"rope_type": "llama3", "factor": 8, "low_freq_factor": 0, "high_freq_factor": 4}"#, "low_freq_factor"),
            (#"{"rope_type": "llama3", "original_max_position_embeddings": 0, \#(llama3)}"#, "original_max_position_embeddings"),
        ])
    func incompleteScaling(entries: String, entry: String) {
        let text = error("llama", ["rope_scaling": entries])?.description ?? ""
        #expect(text.contains("config.json") && text.contains("rope_scaling.\(entry)"), "\(text)")
    }

    @Test("two scalings that contradict each other are refused")
    func contradiction() {
        let text = error(
            "llama", ["rope_scaling": #"{"type": "linear", "factor": 2}"#, "rope_parameters": #"{"rope_type": "linear", "factor": 4}"#])?
            .description
        #expect(text?.contains("field rope_parameters: its position scaling differs from rope_scaling") == true)
    }

    @Test("heads that do not divide the width need their own")
    func headWidth() throws {
        let text = error("llama", ["num_attention_heads": "3"])?.description ?? ""
        #expect(text.contains("field num_attention_heads: 3") && text.contains("head_dim"))
        #expect(try load("llama", ["num_attention_heads": "3", "head_dim": "16"]).headDimension == 16)
    }
}
