import Foundation
import Randomness
import Tensors
import Testing
import Texts

@testable import LanguageModel

@Suite("Files of a model's folder")
struct ModelFileTests {
    private func folder(_ path: String, in root: TemporaryFolder) throws -> URL {
        let url = root.file(path)
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
        return url
    }

    private func link(_ link: URL, to destination: String) throws {
        try FileManager.default.createSymbolicLink(atPath: link.path, withDestinationPath: destination)
    }

    private static let weights = SafetensorsWriter.data(tensors: [("a", [2], [1, 2])])

    @Test("links within the folder are followed, links out of it are refused by name", arguments: ["../outside", "/etc/hostname", ".."])
    func links(destination: String) throws {
        let root = try TemporaryFolder()
        let model = try folder("model", in: root)
        try Self.weights.write(to: root.file("outside"))
        try Self.weights.write(to: model.appendingPathComponent("within"))
        let file = model.appendingPathComponent("model.safetensors")
        try link(file, to: "within")
        #expect(try SafetensorsCollection(directory: model).floats("a") == [1, 2])
        try FileManager.default.removeItem(at: file)
        try link(file, to: destination)
        let error = #expect(throws: SafetensorsError.self) { _ = try SafetensorsCollection(directory: model) }
        #expect(error?.description.contains(file.path) == true)
    }

    @Test("every reader of a model's files refuses a link out of the folder")
    func readers() throws {
        let root = try TemporaryFolder()
        let model = try folder("model", in: root)
        for name in ["config.json", "tokenizer.json", "tokenizer_config.json", SafetensorsCollection.indexName, "chat_template.jinja"] {
            try Data("{}".utf8).write(to: root.file(name))
            try link(model.appendingPathComponent(name), to: "../" + name)
        }
        func refused(_ name: String, _ read: () throws -> Void) {
            let error = #expect(throws: (any Error).self) { try read() }
            #expect(error.map { "\($0)" }?.contains("outside the model's folder") == true, "\(name): \(String(describing: error))")
        }
        refused("config") { _ = try ModelConfiguration.load(from: model.appendingPathComponent("config.json")) }
        refused("tokenizer") { _ = try BPETokenizer(tokenizerJSON: model.appendingPathComponent("tokenizer.json")) }
        refused("template") { _ = try ChatTemplate.load(from: model) }
        refused("index") { _ = try SafetensorsCollection(directory: model) }
    }

    /// A text as an editor, PowerShell or Git on Windows leaves it.
    private static func saved(_ text: String, as form: String) -> Data {
        let units = Array(text.utf16)
        let little = units.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
        return switch form {
        case "mark": Data([0xEF, 0xBB, 0xBF] + Array(text.utf8))
        case "little": Data([0xFF, 0xFE] + little)
        case "big": Data([0xFE, 0xFF] + units.flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] })
        case "unmarked": Data(little)
        case "returns": Data(text.replacingOccurrences(of: "\n", with: "\r").utf8)
        case "mark and breaks": Data([0xEF, 0xBB, 0xBF] + Array(text.replacingOccurrences(of: "\n", with: "\r\n").utf8))
        default: Data(text.replacingOccurrences(of: "\n", with: "\r\n").utf8)
        }
    }

    static let forms = ["mark", "little", "big", "unmarked", "returns", "breaks", "mark and breaks"]

    @Test("every text of a model's and an adapter's folder is read as the clean one, in whatever form an editor saved it", arguments: forms)
    func encodings(form: String) throws {
        let folder = try TemporaryFolder(), other = try TemporaryFolder()
        let model = try Self.model(template: "{{ bos_token }}{{ messages[0].content }}\n{% if true %}\né 👍🏽{% endif %}")
        try model.save(to: folder.url)
        // The weights as one shard, so that there is an index too.
        let names = model.transformer.namedArrays.map { JSONValue.Member($0.name, .string("one.safetensors")) }
        let index = JSONValue.object([.init("metadata", .object([])), .init("weight_map", .object(names))]).text(pretty: true)
        try FileManager.default.moveItem(at: folder.file("model.safetensors"), to: folder.file("one.safetensors"))
        try Data(index).write(to: folder.file(SafetensorsCollection.indexName))
        let configuration = #"{"tokenizer_class": "PreTrainedTokenizerFast"}"#
        try Data(configuration.utf8).write(to: folder.file("tokenizer_config.json"))
        try Data(#"{"bos_token": {"content": "<s>"}}"#.utf8).write(to: folder.file("special_tokens_map.json"))
        try ToyAdapter.make(model.transformer).save(to: other.url, baseModel: nil)
        let clean = try ModelDirectory(folder.url)
        #expect(clean.chatTemplate?.beginningOfText == "<s>")
        let adapter = try LowRankAdapter(directory: other.url, of: clean.transformer)

        let texts =
            [
                "config.json", "generation_config.json", "tokenizer.json", "tokenizer_config.json", "special_tokens_map.json",
                "chat_template.jinja", SafetensorsCollection.indexName,
            ].map(folder.file) + [other.file("adapter_config.json")]
        for file in texts { try Self.saved(String(contentsOf: file, encoding: .utf8), as: form).write(to: file) }
        let read = try ModelDirectory(folder.url)
        #expect(read.configuration == clean.configuration && read.generation == clean.generation)
        #expect(read.chatTemplate == clean.chatTemplate, "\(String(describing: read.chatTemplate))")
        #expect(read.chatTemplate?.text.utf8.elementsEqual(clean.chatTemplate?.text.utf8 ?? "".utf8) == true)
        #expect(read.tokenizer.encode("héllo\n12") == clean.tokenizer.encode("héllo\n12"))
        #expect(read.transformer.parameters.storage.floats == clean.transformer.parameters.storage.floats)
        #expect(try LowRankAdapter(directory: other.url, of: read.transformer).configuration == adapter.configuration)
    }

    @Test(
        "damaged UTF-16 and UTF-32 are refused",
        arguments: [[0xFF, 0xFE, 0, 0xD8], [0xFF, 0xFE, 0, 0, 0x7B, 0, 0, 0x7F]])
    func otherEncodings(bytes: [UInt8]) throws {
        let folder = try TemporaryFolder()
        try Data(bytes).write(to: folder.file("chat_template.jinja"))
        let error = #expect(throws: ConversationError.self) { _ = try ChatTemplate.load(from: folder.url) }
        #expect(error?.description.contains("save it as UTF-8") == true)
    }

    private static func model(template: String) throws -> ModelDirectory {
        let configuration = try ModelConfiguration(
            vocabularySize: 264, hiddenSize: 8, intermediateSize: 8, layers: 1, attentionHeads: 1, keyValueHeads: 1, headDimension: 8,
            maxPositions: 32, tiesWordEmbeddings: true, eosTokenIDs: [0], padTokenID: 0)
        let transformer = Transformer(Architecture(configuration))
        transformer.initialize(SeedTree(root: 1))
        return ModelDirectory(
            configuration: configuration, generation: GenerationConfiguration(eosTokenIDs: [0], padTokenID: 0),
            tokenizer: try BPETrainer(vocabularySize: 257, specialTokens: ["<|endoftext|>"]).train(on: []), transformer: transformer,
            chatTemplate: ChatTemplate(text: template, file: ""))
    }

    @Test("a folder of Hugging Face's cache is read, whose files are links to blobs")
    func cache() throws {
        let root = try TemporaryFolder()
        let blobs = try folder("models--a--b/blobs", in: root), snapshot = try folder("models--a--b/snapshots/0f", in: root)
        try Self.weights.write(to: blobs.appendingPathComponent("abc"))
        try link(snapshot.appendingPathComponent("model.safetensors"), to: "../../blobs/abc")
        #expect(try SafetensorsCollection(directory: snapshot).floats("a") == [1, 2])
        // Content that several models have may lie beside them all.
        let shared = try folder("blobs/ab", in: root)
        try FileManager.default.moveItem(at: blobs.appendingPathComponent("abc"), to: shared.appendingPathComponent("abcd"))
        try link(blobs.appendingPathComponent("abc"), to: "../../blobs/ab/abcd")
        #expect(try SafetensorsCollection(directory: snapshot).floats("a") == [1, 2])
        // The whole folder may be reached by a link: what counts is where it really is.
        try link(root.file("short"), to: "models--a--b/snapshots/0f")
        #expect(try SafetensorsCollection(directory: root.file("short")).floats("a") == [1, 2])
    }

    @Test("what is no file, or too large to be read whole, is refused before it is read")
    func kindsAndSizes() throws {
        let root = try TemporaryFolder()
        let model = try folder("model", in: root), file = model.appendingPathComponent("config.json")
        _ = try folder("model/config.json", in: root)
        #expect(throws: ModelFileFault(reason: "it is not a regular file")) { _ = try ModelFile.text(at: file) }
        try FileManager.default.removeItem(at: file)
        #expect(FileManager.default.createFile(atPath: file.path, contents: nil))
        let handle = try FileHandle(forWritingTo: file)
        // A hole: it takes no room on the disk, and would take all the more in memory.
        try handle.truncate(atOffset: UInt64(ModelFile.mostTextBytes) + 1)
        try handle.close()
        #expect(try ModelFile.head(of: file, most: 3) == Data(count: 3), "of its head no more is read than is asked for")
        let fault = #expect(throws: ModelFileFault.self) { _ = try ModelFile.text(at: file) }
        #expect(fault?.reason.contains("\(ModelFile.mostTextBytes)") == true)
    }

    @Test(
        "an index names files of its own folder alone",
        arguments: ["../one", "/etc/hostname", "a/b", ".", "..", "", "a\u{0}", "a\u{1B}", String(repeating: "a", count: 256)])
    func indexNames(name: String) throws {
        let root = try TemporaryFolder()
        let index = JSONValue.object([.init("weight_map", .object([.init("a", .string(name))]))])
        try Data(index.text(pretty: false)).write(to: root.file(SafetensorsCollection.indexName))
        let error = #expect(throws: SafetensorsError.self) { _ = try SafetensorsCollection(directory: root.url) }
        #expect(error?.description.contains("must name a file in the same folder") == true)
    }
}
