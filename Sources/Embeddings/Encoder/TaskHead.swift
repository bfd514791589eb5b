package import Foundation
import LanguageModel

/// A linear layer on an encoder, and its place in a folder that transformers or sentence-transformers loads.
package struct TaskHead: Sendable, Hashable {
    /// The vectors that the layer reads.
    package enum Input: String, Sendable, Hashable, Codable {
        /// The unit vector of a text or of a pair; the layer is a module `Dense` of sentence-transformers.
        case sentence
        /// The elementwise product of the unit vectors of two texts, and then their cosine; the layer is beside the modules.
        case similarity
        /// Each word's first token, as for `AutoModelForTokenClassification`.
        case words
        /// The sequence's first token twice, and each word's first and last, as for `AutoModelForQuestionAnswering`.
        case passage
        /// The mean of the unit vectors of a row's images; the layer is in a folder beside the encoder's files.
        case image

        /// The length of such a vector if hidden states have this width.
        package func width(forHidden width: Int) -> Int { self == .similarity ? width + 1 : width }

        fileprivate var isModule: Bool { self != .words && self != .passage }
        fileprivate var layerName: String { isModule ? "linear" : self == .words ? "classifier" : "qa_outputs" }

        fileprivate func file(in folder: URL) -> URL {
            (isModule ? folder.appending(path: EncoderConfiguration.headFolder) : folder).appending(path: SafetensorsCollection.fileName)
        }
    }

    /// [outputs, width].
    package var weights: [Float]
    package var biases: [Float]

    package var shape: [Int] { [biases.count, weights.count / biases.count] }

    package init(weights: [Float], biases: [Float]) {
        self.weights = weights
        self.biases = biases
    }

    /// Reads the head in an encoder's folder; nil if the weights have none for this input.
    package init?(storedIn folder: URL, for input: Input, outputs: Int, width: Int) throws {
        let file = try SafetensorsFile(input.file(in: folder))
        guard file.tensorNames.contains(input.layerName + ".weight") else { return nil }
        self.init(weights: try file.floats(input.layerName + ".weight"), biases: try file.floats(input.layerName + ".bias"))
        guard biases.count == outputs, weights.count == outputs * width, (weights + biases).allSatisfy(\.isFinite) else {
            let example = input == .image ? EncoderError.imageExample : EncoderError.example
            throw EncoderError(file.name, "\(input.layerName) is not a finite layer with \(outputs) outputs", example: example)
        }
    }

    /// Writes the layer as a module `Dense` of sentence-transformers, into a folder of its own within an encoder's.
    func saveAsModule(in folder: URL) throws {
        let own = folder.appending(path: EncoderConfiguration.headFolder)
        let dense: [String: Any] = [
            "in_features": shape[1], "out_features": shape[0], "bias": true, "activation_function": "torch.nn.modules.linear.Identity",
        ]
        try FileManager.default.createDirectory(at: own, withIntermediateDirectories: true)
        try JSONSerialization.data(withJSONObject: dense, options: [.sortedKeys, .prettyPrinted])
            .write(to: own.appending(path: "config.json"), options: .atomic)
        try SafetensorsWriter.write(tensors: arrays(for: .sentence), metadata: ["format": "pt"], to: Input.sentence.file(in: folder))
    }

    fileprivate func arrays(for input: Input) -> [(name: String, shape: [Int], floats: [Float])] {
        [(input.layerName + ".weight", shape, weights), (input.layerName + ".bias", [biases.count], biases)]
    }
}

extension EncoderCheckpoint {
    /// Throws `EncoderError` if the encoder cannot carry a head for this input.
    package func requireSupport(for input: TaskHead.Input) throws {
        if input.isModule { return }
        // transformers puts a further layer before such a head of ModernBERT, so an export would answer differently there.
        if configuration.architecture.family == .modernbert {
            throw EncoderError(folder.path, "ModernBERT can learn labels and scores here, but no entities or passages")
        }
        guard tokenizer.keepsWords else {
            throw EncoderError(folder.path, "its tokenizer changes texts, so it cannot mark the words of entities or passages")
        }
    }

    /// The head in the encoder's folder; nil if the weights have none for this input.
    package func storedHead(for input: TaskHead.Input, outputs: Int) throws -> TaskHead? {
        try TaskHead(storedIn: folder, for: input, outputs: outputs, width: input.width(forHidden: model.width))
    }

    /// Writes the encoder with a head, whose outputs have these names.
    package func save(with head: TaskHead, for input: TaskHead.Input, names: [String], to destination: URL) throws {
        func write(_ data: Data, to path: String) throws {
            let url = destination.appending(path: path)
            try FileManager.default.createDirectory(at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try data.write(to: url, options: .atomic)
        }
        func write(json: Any, to path: String) throws {
            try write(try JSONSerialization.data(withJSONObject: json, options: [.sortedKeys, .prettyPrinted]), to: path)
        }
        for name in ["tokenizer.json", "tokenizer_config.json"]
        where FileManager.default.fileExists(atPath: folder.appending(path: name).path) {
            try write(try ModelFile.text(at: folder.appending(path: name)), to: name)
        }
        try write(json: modelConfiguration(for: input, names: names), to: "config.json")
        var modules = [("Transformer", ""), ("Pooling", EncoderConfiguration.poolingFolder), ("Normalize", "2_Normalize")]
        if input == .sentence { modules.append(("Dense", EncoderConfiguration.headFolder)) }
        let listed: [[String: Any]] = modules.enumerated().map { index, module in
            ["idx": index, "name": "\(index)", "path": module.1, "type": "sentence_transformers.models." + module.0]
        }
        let pooling: [String: Any] = [
            "word_embedding_dimension": model.width, "pooling_mode_cls_token": poolsFirstToken,
            "pooling_mode_mean_tokens": !poolsFirstToken,
        ]
        let text: [String: Any] = ["max_seq_length": configuration.contextLength, "do_lower_case": configuration.lowercases]
        try write(json: listed, to: "modules.json")
        try write(json: pooling, to: EncoderConfiguration.poolingFolder + "/config.json")
        try write(json: text, to: "sentence_bert_config.json")

        let arrays = input.isModule ? [] : head.arrays(for: input)
        try model.write(to: destination.appending(path: SafetensorsCollection.fileName), head: arrays)
        if input.isModule { try head.saveAsModule(in: destination) }
    }

    /// The fields of `config.json`, with the class and the labels of a head.
    private func modelConfiguration(for input: TaskHead.Input, names: [String]) -> [String: Any] {
        let architecture = configuration.architecture
        let task = input.isModule ? "Model" : input == .words ? "ForTokenClassification" : "ForQuestionAnswering"
        var fields = architecture.fields
        fields["architectures"] = [architecture.family.className + task]
        fields["id2label"] = Dictionary(uniqueKeysWithValues: names.enumerated().map { ("\($0)", $1) })
        fields["label2id"] = Dictionary(zip(names, 0...)) { first, _ in first }
        return fields
    }
}
