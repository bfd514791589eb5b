import Foundation
import LanguageModel
import Randomness
import Tensors
import Testing

@Suite("Model directories")
struct ModelDirectoryTests {
    private func model(tiesHead: Bool = true) throws -> ModelDirectory {
        let tokenizer = try BPETrainer(vocabularySize: 257, specialTokens: ["<|endoftext|>"]).train(on: [])
        let configuration = try ModelConfiguration(
            vocabularySize: 264, hiddenSize: 16, intermediateSize: 24, layers: 2, attentionHeads: 2, keyValueHeads: 1, headDimension: 8,
            maxPositions: 32, tiesWordEmbeddings: tiesHead, eosTokenIDs: [0], padTokenID: 0)
        let transformer = Transformer(Architecture(configuration))
        transformer.initialize(SeedTree(root: 1))
        return ModelDirectory(
            configuration: configuration, generation: GenerationConfiguration(eosTokenIDs: [0], padTokenID: 0), tokenizer: tokenizer,
            transformer: transformer)
    }

    private func withSaved(_ model: ModelDirectory, _ body: (URL) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("model-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        try model.save(to: folder)
        try body(folder)
    }

    @Test("what is saved is read back bit for bit, with tied and untied heads", arguments: [true, false])
    func roundTrip(tiesHead: Bool) throws {
        let model = try model(tiesHead: tiesHead)
        try withSaved(model) { folder in
            let read = try ModelDirectory(folder)
            #expect(read.transformer.parameters.storage.floats == model.transformer.parameters.storage.floats)
            #expect(read.configuration == model.configuration)
            #expect(read.endOfTextTokens == [0])
            #expect(read.tokenizer.encode("héllo 12") == model.tokenizer.encode("héllo 12"))
        }
    }

    @Test("the configuration names the number format that was written", arguments: [SafetensorsWriter.Format.float32, .bfloat16])
    func writtenFormat(format: SafetensorsWriter.Format) throws {
        try withSaved(try model()) { folder in
            try model().save(to: folder, format: format)
            #expect(try ModelConfiguration.load(from: folder.appendingPathComponent("config.json")).dtype == format.dtype)
            #expect(try SafetensorsCollection(directory: folder).info("model.norm.weight").dtype == format.dtype)
        }
    }

    @Test("rotary frequencies in an old checkpoint, which follow from its configuration, are passed over")
    func oldFrequencies() throws {
        let model = try model()
        try withSaved(model) { folder in
            let arrays =
                model.transformer.namedArrays + [
                    (name: "model.layers.0.self_attn.rotary_emb.inv_freq", shape: [4], floats: [Float](repeating: 0, count: 4))
                ]
            try SafetensorsWriter.write(tensors: arrays, to: folder.appendingPathComponent("model.safetensors"))
            #expect(try ModelDirectory(folder).transformer.parameters.storage.floats == model.transformer.parameters.storage.floats)
        }
    }

    @Test("a head that is stored beside the table it is tied to must repeat it")
    func storedTiedHead() throws {
        let model = try model()
        try withSaved(model) { folder in
            var head = try #require(model.transformer.namedArrays.first { $0.name == "model.embed_tokens.weight" })
            head.name = "lm_head.weight"
            func write() throws {
                try SafetensorsWriter.write(
                    tensors: model.transformer.namedArrays + [head], to: folder.appendingPathComponent("model.safetensors"))
            }
            try write()
            #expect(try ModelDirectory(folder).transformer.parameters.storage.floats == model.transformer.parameters.storage.floats)
            head.floats[77] += 0.25
            try write()
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains("lm_head.weight") && error.description.contains("tie_word_embeddings"), "\(error)")
        }
    }

    @Test("a checkpoint of a decoder without a head leaves out what names begin with", arguments: ["qwen3", "gpt2"])
    func bareNames(modelType: String) throws {
        let plain = try model()
        let configuration = try ModelConfiguration(
            modelType: modelType, vocabularySize: 264, hiddenSize: 16, intermediateSize: 24, layers: 2, attentionHeads: 2, keyValueHeads: 2,
            headDimension: 8, maxPositions: 32, tiesWordEmbeddings: true)
        let transformer = Transformer(Architecture(configuration))
        transformer.initialize(SeedTree(root: 2))
        let model = ModelDirectory(
            configuration: configuration, generation: plain.generation, tokenizer: plain.tokenizer, transformer: transformer)
        try withSaved(model) { folder in
            #expect(try ModelDirectory(folder).transformer.parameters.storage.floats == transformer.parameters.storage.floats)
            let masks = (
                name: modelType == "gpt2" ? "h.0.attn.bias" : "layers.0.self_attn.rotary_emb.inv_freq", shape: [1], floats: [Float(1)]
            )
            let arrays = transformer.namedArrays.map { array in
                (name: array.name.split(separator: ".").dropFirst().joined(separator: "."), shape: array.shape, floats: array.floats)
            }
            try SafetensorsWriter.write(tensors: arrays + [masks], to: folder.appendingPathComponent("model.safetensors"))
            #expect(try ModelDirectory(folder).transformer.parameters.storage.floats == transformer.parameters.storage.floats)
        }
    }

    @Test("weights that are infinite or NaN are refused, with the name of their array", arguments: [Float.nan, .infinity])
    func notFinite(value: Float) throws {
        let model = try model()
        try withSaved(model) { folder in
            var arrays = model.transformer.namedArrays
            arrays[1].floats[0] = value
            try SafetensorsWriter.write(tensors: arrays, to: folder.appendingPathComponent("model.safetensors"))
            let error = #expect(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.map { "\($0)".contains(arrays[1].name) && "\($0)".contains("NaN") } ?? false)
        }
    }

    @Test("the chat template goes along, with the mark that it begins texts with")
    func chatTemplate() throws {
        let plain = try model()
        let template = ChatTemplate(text: "{{ bos_token }}{# é #}\n", file: "elsewhere", beginningOfText: "<|endoftext|>")
        let model = ModelDirectory(
            configuration: plain.configuration, generation: plain.generation, tokenizer: plain.tokenizer, transformer: plain.transformer,
            chatTemplate: template)
        try withSaved(model) { folder in
            let read = try #require(try ModelDirectory(folder).chatTemplate)
            #expect(read.text == template.text && read.beginningOfText == "<|endoftext|>")
            #expect(read.file == folder.appendingPathComponent("chat_template.jinja").path)
        }
        try withSaved(plain) { folder in
            let read = try ModelDirectory(folder)
            #expect(read.chatTemplate == nil)
        }
    }

    @Test("a directory that is not there is named")
    func missing() {
        #expect(throws: ModelDirectoryError.notADirectory("/nowhere/model")) { try ModelDirectory(URL(fileURLWithPath: "/nowhere/model")) }
    }

    @Test(
        "files that are not there are named with the directory, and with what a model needs",
        arguments: [
            ["config.json"], ["tokenizer.json"], ["model.safetensors"], ["config.json", "tokenizer.json", "model.safetensors"],
        ])
    func incomplete(files: [String]) throws {
        try withSaved(try model()) { folder in
            for file in files { try FileManager.default.removeItem(at: folder.appendingPathComponent(file)) }
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error == .incomplete(folder.path, missing: files))
            #expect(error.description.hasPrefix("\(folder.path) has no \(files.joined(separator: " and no ")); a model directory holds "))
            #expect(error.description.contains("config.json, tokenizer.json and model.safetensors (or its shards with "))
        }
    }

    @Test(
        "weights and a tokenizer in another form are named, with the command that writes ours",
        arguments: [
            (["model.safetensors": "pytorch_model.bin"], "AutoModelForCausalLM"),
            (["tokenizer.json": "tokenizer.model"], "tokenizer.json'"),
            (["model.safetensors": "pytorch_model-00001-of-00002.bin", "tokenizer.json": "tokenizer.model"], "AutoModelForCausalLM"),
        ])
    func otherForms(renamed: [String: String], word: String) throws {
        try withSaved(try model()) { folder in
            for (old, new) in renamed {
                try FileManager.default.moveItem(at: folder.appendingPathComponent(old), to: folder.appendingPathComponent(new))
            }
            let text = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }.description
            #expect(renamed.values.allSatisfy(text.contains) && text.contains(word) && text.contains("python3 -c"), "\(text)")
        }
    }

    @Test("an adapter is told from a model that lacks files, with its base and what to do", arguments: ["org/base", nil])
    func adapter(base: String?) throws {
        let folder = try TemporaryFolder()
        try ToyAdapter.make(ToyTransformer.make(), ToyAdapter.configurations[0]).save(to: folder.url, baseModel: base)
        let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder.url) }
        #expect(error == .adapter(folder.url.path, base: base ?? ""))
        #expect(error.description.contains("is an adapter" + (base.map { " of '\($0)', not a model" } ?? ", not a model")))
        #expect(error.description.contains("--adapter") && error.description.contains("merge it into its model with PEFT"))
    }

    @Test("the base of an adapter is not looked for outside of its folder")
    func linkedAdapter() throws {
        let (folder, outside) = (try TemporaryFolder(), try TemporaryFolder())
        let file = outside.url.appendingPathComponent("other.json")
        try Data(#"{"base_model_name_or_path": "secret"}"#.utf8).write(to: file)
        try FileManager.default.createSymbolicLink(at: folder.url.appendingPathComponent("adapter_config.json"), withDestinationURL: file)
        #expect(throws: ModelDirectoryError.adapter(folder.url.path, base: "")) { try ModelDirectory(folder.url) }
    }

    @Test("a shard that is not there is named, without the system's words for it")
    func missingShard() throws {
        try withSaved(try model()) { folder in
            try FileManager.default.removeItem(at: folder.appendingPathComponent("model.safetensors"))
            let index = #"{"weight_map": {"model.norm.weight": "model-00001-of-00002.safetensors"}}"#
            try Data(index.utf8).write(to: folder.appendingPathComponent("model.safetensors.index.json"))
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains("model-00001-of-00002.safetensors cannot be read (there is no such file)"), "\(error)")
        }
    }

    @Test(
        "each missing or damaged file is named",
        arguments: ["config.json", "tokenizer.json", "model.safetensors"], [true, false])
    func damaged(file: String, isMissing: Bool) throws {
        try withSaved(try model()) { folder in
            let url = folder.appendingPathComponent(file)
            if isMissing {
                try FileManager.default.removeItem(at: url)
            } else {
                try Data(contentsOf: url).prefix(40).write(to: url)
            }
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains(file))
            #expect(!error.description.contains("\n"))
        }
    }

    @Test("weights of other shapes are refused with both shapes")
    func mismatchedShapes() throws {
        try withSaved(try model()) { folder in
            let url = folder.appendingPathComponent("config.json")
            let text = try String(contentsOf: url, encoding: .utf8)
            try text.replacingOccurrences(of: "\"intermediate_size\" : 24", with: "\"intermediate_size\" : 32").write(
                to: url, atomically: true, encoding: .utf8)
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains("[24, 16]") && error.description.contains("[32, 16]"), "\(error)")
        }
    }

    @Test("weights that the configuration does not describe are refused by name")
    func strangeWeights() throws {
        let model = try model()
        try withSaved(model) { folder in
            let arrays =
                model.transformer.namedArrays + [
                    (name: "model.layers.0.self_attn.q_proj.bias", shape: [16], floats: [Float](repeating: 0, count: 16))
                ]
            try SafetensorsWriter.write(tensors: arrays, to: folder.appendingPathComponent("model.safetensors"))
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains("q_proj.bias"))
        }
    }

    /// Fills the model's 264 rows with added tokens, and adds `<image>` beyond them.
    private func addTokenBeyondTable(in folder: URL, isSpecial: Bool) throws {
        let file = folder.appendingPathComponent("tokenizer.json")
        var document = try #require(try JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? [String: Any])
        var added = try #require(document["added_tokens"] as? [[String: Any]])
        added += (257..<264).map { ["id": $0, "content": "<unused\($0)>", "special": true] }
        added.append(["id": 264, "content": "<image>", "special": isSpecial])
        document["added_tokens"] = added
        try JSONSerialization.data(withJSONObject: document).write(to: file)
    }

    @Test("a special token without an embedding, as Gemma 3 has one, becomes ordinary text")
    func tokenBeyondTable() throws {
        let model = try model()
        try withSaved(model) { folder in
            try addTokenBeyondTable(in: folder, isSpecial: true)
            let tokenizer = try ModelDirectory(folder).tokenizer
            #expect(tokenizer.vocabularySize == 264)
            #expect(tokenizer.encode("<unused263><image>", allowSpecial: true) == [263] + model.tokenizer.encode("<image>"))
        }
    }

    @Test("a token without an embedding is refused if a text or the template can produce it", arguments: [false, true])
    func neededTokenBeyondTable(isInTemplate: Bool) throws {
        try withSaved(try model()) { folder in
            try addTokenBeyondTable(in: folder, isSpecial: isInTemplate)
            if isInTemplate {
                try Data("<image>{{ messages[0].content }}".utf8).write(to: folder.appendingPathComponent("chat_template.jinja"))
            }
            let error = try #require(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
            #expect(error.description.contains("265 tokens"), "\(error)")
        }
    }

    @Test("a tokenizer with more tokens than the model is refused")
    func largeTokenizer() throws {
        try withSaved(try model()) { folder in
            let large = try BPETrainer(vocabularySize: 300, specialTokens: ["<|endoftext|>"]).train(
                on: ["the quick brown fox jumps over the lazy dog", "the then there them these those"].map {
                    String(repeating: $0 + " ", count: 9)
                })
            try #require(large.vocabularySize > 264)
            try large.save(to: folder, endOfText: "<|endoftext|>", padding: "<|endoftext|>")
            #expect(throws: ModelDirectoryError.self) { try ModelDirectory(folder) }
        }
    }
}
