import Foundation
import Randomness
import Tensors
import Testing
import Texts

@testable import LanguageModel

@Suite("Qwen3.5")
struct Qwen35Tests {
    /// The sizes of Qwen3.5-0.8B, in the form in which it is published.
    private static func published(text: String = "", top: String = "", rope: String = "") throws -> ModelConfiguration {
        let document = """
            {"model_type": "qwen3_5", \(top) "tie_word_embeddings": true, "vision_config": {"depth": 12}, "text_config": {\(text)
            "model_type": "qwen3_5_text", "vocab_size": 248320, "hidden_size": 1024, "intermediate_size": 3584, "num_hidden_layers": 24,
            "num_attention_heads": 8, "num_key_value_heads": 2, "linear_num_value_heads": 16, "eos_token_id": 248044,
            "rope_parameters": {\(rope) "rope_theta": 10000000, "mrope_section": [11, 11, 10], "mrope_interleaved": true}}}
            """
        return try JSONDecoder().decode(ModelConfiguration.self, from: Data(document.utf8))
    }

    private static func file(_ arrays: [(name: String, shape: [Int], floats: [Float])]) throws -> SafetensorsFile {
        try SafetensorsFile(data: SafetensorsWriter.data(tensors: arrays))
    }

    @Test("the published configuration gives the published number of weights, and is read back as it is written")
    func configuration() throws {
        let configuration = try Self.published()
        let architecture = Architecture(configuration)
        #expect(architecture.parameterCount == 752_393_024)
        #expect(configuration.blockKinds.prefix(5) == [.linear, .linear, .linear, .full, .linear])
        #expect(architecture.rotatedWidth == 64 && architecture.tiesHead && configuration.eosTokenIDs == [248_044])
        #expect(try JSONDecoder().decode(ModelConfiguration.self, from: JSONEncoder().encode(configuration)) == configuration)
    }

    @Test(
        "a size or feature that cannot be computed is refused by its field",
        arguments: [
            (#""linear_num_key_heads": 0,"#, "", "", "linear_num_key_heads: 0"),
            (#""linear_num_key_heads": 3,"#, "", "", "linear_num_value_heads: 16"),
            (#""linear_key_head_dim": 7,"#, "", "", "linear_key_head_dim: 7"),
            (#""attn_output_gate": false,"#, "", "", "text_config.attn_output_gate: false"),
            (#""layer_types": ["linear_attention"],"#, "", "", "layer_types: it has 1 entries"),
            ("", #""quantization_config": {},"#, "", "quantization_config: a quantised model"),
            ("", "", #""partial_rotary_factor": 1.5,"#, "partial_rotary_factor: 1.5"),
            ("", "", #""partial_rotary_factor": 1e300,"#, "partial_rotary_factor"),
            ("", "", #""rope_type": "yarn","#, "text_config.rope_parameters: position scaling “yarn”"),
        ])
    func refused(text: String, top: String, rope: String, message: String) {
        let error = #expect(throws: ConfigurationError.self) { try Self.published(text: text, top: top, rope: rope) }
        #expect(error?.description.contains(message) == true, "\(error?.description ?? "")")
    }

    @Test("its stand-in is small, and keeps both kinds of attention")
    func standIn() throws {
        let architecture = Architecture(try Self.published())
        let small = architecture.standIn(ofAbout: 1 << 24)
        #expect(small.parameterCount <= 1 << 24 && small.adapterTargets == architecture.adapterTargets)
    }

    @Test("a checkpoint's parts for images and for drafts are skipped, and no others")
    func otherParts() throws {
        let model = ToyTransformer.make(family: .qwen35)
        let arrays = model.namedArrays.map { ($0.name.replacing("model.", with: "model.language_model."), $0.shape, $0.floats) }
        func loaded(with names: [String]) throws -> Transformer {
            let weights = SafetensorsCollection(try Self.file(arrays + names.map { ($0, [1], [0]) }))
            return try Transformer(model.architecture, loading: weights, name: "toy")
        }
        #expect(try loaded(with: ["model.visual.merger.norm.weight", "mtp.fc.weight"]).logits([1, 2, 3]) == model.logits([1, 2, 3]))
        #expect(throws: SafetensorsError.self) { try loaded(with: ["model.audio.weight"]) }
    }

    @Test("all-linear adapts linear attention, and a list of the usual layers does not")
    func targets() {
        let architecture = ToyTransformer.make(family: .qwen35).architecture
        let usual = AdapterConfiguration(rank: 2, alpha: 2)
        let all = AdapterConfiguration(rank: 2, alpha: 2, targets: AdapterTarget.allOfBlocks)
        #expect(usual.fitted(to: architecture) == usual && all.fitted(to: architecture) == all)
        #expect(all.fitted(to: ToyTransformer.make().architecture) == usual)
    }

    @Test("an adapter of the model with images loads", arguments: [[AdapterTarget.linearGate], [.query, .linearOutput]])
    func adapterOfModelWithImages(targets: [AdapterTarget]) throws {
        let model = ToyTransformer.make(family: .qwen35)
        let adapter = LowRankAdapter(model.architecture, AdapterConfiguration(rank: 2, alpha: 2, targets: Set(targets)))
        adapter.initialize(SeedTree(root: 1))
        let folder = try TemporaryFolder()
        try adapter.save(to: folder.url, baseModel: nil)
        #expect(try LowRankAdapter(directory: folder.url, of: model).configuration == adapter.configuration)
        let renamed = adapter.namedArrays.map { ($0.name.replacing(".layers.", with: ".language_model.layers."), $0.shape, $0.floats) }
        try SafetensorsWriter.write(tensors: renamed, to: folder.file(LowRankAdapter.fileName))
        #expect(try LowRankAdapter(directory: folder.url, of: model).parameters.storage.floats == adapter.parameters.storage.floats)
    }

    @Test("a served sequence has the tokens that it has alone, also in a slot that another has left")
    func serving() {
        let model = ToyTransformer.make(family: .qwen35)
        let rule = DrawRule(temperature: 1, topK: 0, topP: 1)
        let prompts = [9, 1, 9, 12, 2].map { ToyTransformer.tokens($0, SeedTree(root: 4)) }
        let batch = ContinuousBatch(model, adapter: nil, rows: 3, capacity: 64, cores: Cores(1), isTogether: false, drafter: nil)
        var served = prompts.map { _ in [Int32]() }
        var waiting = prompts.indices[...]
        while !waiting.isEmpty || batch.freeRows < 3 {
            while batch.freeRows > 0, let id = waiting.popFirst() {
                batch.join(BatchEntry(prompt: prompts[id], key: UInt64(id), rule: rule, maximumTokens: 3 + id, stopTokens: []), id: id)
            }
            for outcome in batch.step() { served[outcome.id] += outcome.drawn.map { [$0.chosen.token] } ?? [] }
        }
        for (id, prompt) in prompts.enumerated() {
            let request = ContinuationRequest(prompt: prompt, keys: [UInt64(id)])
            #expect(Sampler(model).sample([request], rule: rule, maximumTokens: 3 + id, stopTokens: [])[0][0].tokens == served[id])
        }
    }
}
