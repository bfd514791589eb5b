import Embeddings
import Foundation
import Randomness
import Tensors
import Testing

@testable import Predictors
@testable import TaskLibrary

/// The structure of the files; `Scripts/onnx` runs them in ONNX Runtime.
@Suite("Predictors as ONNX")
final class ONNXTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "autodidact-\(UUID().uuidString)")
    private let examples = PredictorSearchTests.examples(.label)
    private let space: OutputSpace

    init() throws {
        space = OutputSpace(.label, names: ["ex", "why"], training: examples)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(at: folder) }

    @Test(
        "an encoder's graph has each of its weights once, and defines each value before it is used",
        arguments: ["wordpiece", "unigram", "distilbert", "roberta", "mpnet", "modernbert"],
        [TaskHead.Input.sentence, .similarity, .words, .passage])
    func encoders(family: String, input: TaskHead.Input) throws {
        let member = try encoder(family, input)
        let exported = try member.onnx(in: space)
        exported.graph.finish(logits: exported.logits, axes: exported.axes, width: 2, name: "encoder")
        let graph = try checkedGraph(in: exported.graph.pieces.flatMap(\.self))
        let pools = input == .sentence || input == .similarity
        #expect(graph.messages(11).map { $0.text(1) } == ["input_ids", "attention_mask", "token_type_ids"] + (pools ? ["text_ids"] : []))
        for array in member.features.checkpoint.model.parameters.namedArrays {
            let tensor = try #require(graph.messages(5).first { $0.text(8) == array.name }, "\(array.name)")
            #expect(tensor.integers(1) == array.shape && tensor.floats(9) == array.floats, "\(array.name)")
        }
    }

    @Test("a linear model's graph gives each of its buckets the row of its weights, and all others a row of zeros")
    func words() throws {
        let model = WordModel(training: examples, in: space)
        let exported = model.onnx(in: space)
        exported.graph.finish(logits: exported.logits, axes: exported.axes, width: 2, name: "words")
        let graph = try checkedGraph(in: exported.graph.pieces.flatMap(\.self))
        let attributes = try #require(graph.messages(1).first { $0.text(4) == "LabelEncoder" }).messages(5)
        let buckets: [Int] = try #require(model.arrays["buckets"]).map { Int($0) }
        #expect(attributes[0].integers(8) == buckets + [-1] && attributes[1].integers(8) == Array(0...buckets.count))
        #expect(attributes[2].integers(3) == [buckets.count])
        let weights: [Float] = try #require(model.arrays["weight"])
        #expect(graph.messages(5).first { $0.text(8) == "weight" }?.floats(9) == weights + [0, 0])
    }

    @Test("a blend has a graph for each member, which ends in the member's weight")
    func blend() throws {
        let network = WordNetwork(reading: examples, outputs: 2, key: SeedTree(root: 1))
        let members: [any Member] = [WordModel(training: examples, in: space), network, try encoder("roberta", .sentence)]
        let blend = try predictor(of: members)
        try blend.writeONNX(reading: JobColumns(prompt: ["text"]), inputColumns: ["text"], to: folder)
        for entry in blend.card.members {
            let place = folder.appending(path: entry.folder)
            let graph = try checkedGraph(in: [UInt8](try Data(contentsOf: place.appending(path: "model.onnx"))))
            let last = try #require(graph.messages(1).dropLast().last)
            #expect(last.text(4) == "Mul" && graph.messages(5).first { $0.text(8) == last.text(1) }?.floats(9) == [entry.weight])
            #expect(FileManager.default.fileExists(atPath: place.appending(path: "tokenizer.json").path) == (entry.input != nil))
        }
        #expect(try text("autodidact-onnx.json").contains("\"format\" : 1") && (try text("requirements.txt")).contains("tokenizers"))
    }

    @Test("a predictor without an encoder needs no tokenizers")
    func requirements() throws {
        let words = try predictor(of: [WordModel(training: examples, in: space)])
        try words.writeONNX(reading: JobColumns(prompt: ["text"]), inputColumns: ["text"], to: folder)
        #expect(try !text("predictor.py").contains("tokenizers") && !text("requirements.txt").contains("tokenizers"))
    }

    @Test("a graph beyond the limit of a file, and rows that the module would misread, are refused with a remedy")
    func refusals() throws {
        let words = try predictor(of: [WordModel(training: examples, in: space)])
        var columns = JobColumns(prompt: ["text"])
        let large = #expect(throws: JobError.self) {
            try words.writeONNX(reading: columns, inputColumns: ["text"], to: folder, mostBytes: 100)
        }
        #expect(large?.description.contains("export it without ONNX") == true)
        columns.isFlat = true
        let flat = #expect(throws: JobError.self) { try words.writeONNX(reading: columns, inputColumns: ["text"], to: folder) }
        #expect(flat?.description.contains("improve again") == true)
    }

    private func text(_ name: String) throws -> String { try String(contentsOf: folder.appending(path: name), encoding: .utf8) }

    private func encoder(_ family: String, _ input: TaskHead.Input) throws -> EncoderWithHead {
        let checkpoint = try EncoderCheckpoint(folder: PredictorSearchTests.encoder.deletingLastPathComponent().appending(path: family))
        let features = EncoderFeatures(checkpoint: checkpoint, input: input)
        return EncoderWithHead(features, TaskHead(weights: (0..<2 * features.width).map { Float($0) }, biases: [0, 1]))
    }

    private func predictor(of members: [any Member]) throws -> Predictor {
        let form = #"{"names": ["ex", "why"], "keys": ["ex", "why"], "isSingle": true, "notation": {"name": {}}}"#
        let json = #"{"form": {"labels": {"form": \#(form)}}, "layout": {"whole": {}}}"#
        let codec = try JSONDecoder().decode(AnswerCodec.self, from: Data(json.utf8))
        let entries = members.enumerated().map { place, member in
            Predictor.Card.Entry(name: "member", folder: member.folderName, input: member.input, weight: 0.5 + Float(place))
        }
        return Predictor(Predictor.Card(name: "blend", codec: codec, output: space, members: entries), members: members, cores: Cores(1))
    }

    /// The graph of a model, after checking that it imports its operators and is in static single assignment form.
    private func checkedGraph(in bytes: [UInt8]) throws -> Message {
        let model = Message(bytes[...])
        let graph = try #require(model.messages(7).first)
        let domains = model.messages(8).map { $0.text(1) }
        let given: [String] = graph.messages(11).map { $0.text(1) } + graph.messages(5).map { $0.text(8) }
        var known = Set(given)
        #expect(known.count == given.count)
        for node in graph.messages(1) {
            #expect(known.isSuperset(of: node.texts(1)) && domains.contains(node.text(7)), "\(node.text(3))")
            let isNew = known.insert(node.text(2)).inserted
            #expect(isNew, "\(node.text(3))")
        }
        #expect(graph.messages(12).map { $0.text(1) } == ["logits"] && known.contains("logits"))
        return graph
    }
}

/// The fields of a well-formed message of Protocol Buffers.
private struct Message {
    private var fields: [(number: Int, integer: Int, bytes: ArraySlice<UInt8>)] = []

    init(_ bytes: ArraySlice<UInt8>) {
        var rest = bytes
        func varint() -> Int {
            let groups = rest.prefix(rest.prefix { $0 >= 0x80 }.count + 1)
            rest = rest.dropFirst(groups.count)
            return groups.reversed().reduce(0) { $0 << 7 | Int($1 & 0x7F) }
        }
        while !rest.isEmpty {
            let tag = varint()
            let value = tag & 7 == 5 ? 4 : varint()
            let length = tag & 7 == 0 ? 0 : value
            fields.append((tag >> 3, value, rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
    }

    func integers(_ number: Int) -> [Int] { fields.filter { $0.number == number }.map(\.integer) }
    func messages(_ number: Int) -> [Message] { contents(number).map(Message.init) }
    func texts(_ number: Int) -> [String] { contents(number).map { String(decoding: $0, as: UTF8.self) } }
    func text(_ number: Int) -> String { texts(number).last ?? "" }

    func floats(_ number: Int) -> [Float] {
        let bytes = Array(contents(number).joined())
        return stride(from: 0, to: bytes.count, by: 4).map { (start: Int) -> Float in
            Float(bitPattern: bytes[start..<start + 4].reversed().reduce(0) { $0 << 8 | UInt32($1) })
        }
    }

    private func contents(_ number: Int) -> [ArraySlice<UInt8>] { fields.filter { $0.number == number }.map(\.bytes) }
}
