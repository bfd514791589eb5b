import Autodidact
import Foundation
import Tensors
import Testing

@testable import Embeddings

/// On the small encoders of `ParityTests`, which compares their results with sentence-transformers.
@Suite("A local sentence encoder")
struct BERTEncoderTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../../ParityTests/Fixtures/encoders").standardized
    private static let names = ["wordpiece", "unigram"]

    /// Opens a copy of an encoder after replacing a text in one of its files, or removing the file if `old` is nil.
    private func changed(_ name: String = "wordpiece", _ file: String, _ old: String?, _ new: String = "") throws -> BERTEncoder {
        let folder = FileManager.default.temporaryDirectory.appending(path: "autodidact-encoder-\(UUID())"),
            url = folder.appending(path: file)
        try FileManager.default.copyItem(at: Self.fixtures.appending(path: name), to: folder)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        if let old {
            var data = try Data(contentsOf: url)
            data.replaceSubrange(try #require(data.range(of: Data(old.utf8))), with: Data(new.utf8))
            try data.write(to: url)
        } else {
            try FileManager.default.removeItem(at: url)
        }
        return try BERTEncoder(folder: folder)
    }

    @Test("gives a text the same bits in any batch and on any number of cores", arguments: names)
    func batches(name: String) async throws {
        let texts = (0..<90).map { String(repeating: "where is card \($0) ", count: $0 % 9) }
        let one = try BERTEncoder(folder: Self.fixtures.appending(path: name), cores: Cores(1))
        let three = try BERTEncoder(folder: Self.fixtures.appending(path: name), cores: Cores(3))
        var alone: [SentenceEmbedding] = []
        for text in texts { alone += try await one.embeddings(of: [text]) }
        #expect(try await one.embeddings(of: texts) == alone)
        #expect(try await three.embeddings(of: texts.reversed()) == alone.reversed())
        #expect(try await three.embeddings(of: []).isEmpty)
    }

    @Test("reads only the start of a long text, and says so", arguments: names)
    func truncation(name: String) async throws {
        let encoder = try BERTEncoder(folder: Self.fixtures.appending(path: name))
        let texts = [38, 39, 1_000_000].map { String(repeating: "card ", count: $0) } + [String(repeating: " ", count: 1 << 20) + "card"]
        let found = try await encoder.embeddings(of: texts)
        #expect(found.map(\.tokens) == [40, 40, 40, 2] && found.map(\.isTruncated) == [false, true, true, true])
        #expect(found[0].vector == found[1].vector && found[0].vector == found[2].vector)
    }

    @Test("keeps a special token that a text spells as text", arguments: names)
    func specialTokens(name: String) throws {
        let ids = try BERTEncoder(folder: Self.fixtures.appending(path: name)).tokens(of: "a [SEP] </s> [CLS] <s>").ids
        #expect(ids.first == 2 && ids.last == 3 && !ids.dropFirst().dropLast().contains { $0 == 2 || $0 == 3 })
    }

    @Test("ends if its task is cancelled")
    func cancellation() async throws {
        let encoder = try BERTEncoder(folder: Self.fixtures.appending(path: "wordpiece"))
        await withThrowingTaskGroup(of: [SentenceEmbedding].self) { group in
            group.cancelAll()
            group.addTask { try await encoder.embeddings(of: ["card"]) }
            await #expect(throws: CancellationError.self) { try await group.next() }
        }
    }

    @Test("has an identity that changes with its results, and not with its place")
    func identity() throws {
        let own = try BERTEncoder(folder: Self.fixtures.appending(path: "wordpiece")).identity
        #expect(try changed("wordpiece", "modules.json", "idx", "idx").identity == own)
        #expect(try changed("wordpiece", "sentence_bert_config.json", "40", "30").identity != own)
        #expect(try changed("wordpiece", "tokenizer.json", "cafe", "coffee").identity != own)
        #expect(try changed("wordpiece", "model.safetensors", "pooler", "Pooler").identity != own)
        #expect(try changed("wordpiece", "1_Pooling/config.json", "{", #"{"pooling_mode": "cls","#).identity != own)
    }

    @Test("follows the settings of sentence_bert_config.json, and the model's positions without it")
    func textSettings() throws {
        let lowering = try changed("unigram", "sentence_bert_config.json", "false", "true")
        #expect(lowering.tokens(of: "CARD").ids == lowering.tokens(of: "card").ids)
        #expect(try changed("unigram", "sentence_bert_config.json", nil).tokens(of: String(repeating: "a ", count: 99)).ids.count == 48)
    }

    @Test(
        "refuses another kind of model with the fault and an encoder that works",
        arguments: [
            ("modules.json", nil, "", "no modules.json"), ("modules.json", "models.Pooling", "models.Dense", "Dense"),
            ("modules.json", "1_Pooling", "../x", "pooling in 1_Pooling"), ("config.json", #""bert""#, #""deberta""#, "deberta"),
            ("config.json", #""gelu""#, #""relu""#, "hidden_act"), ("config.json", ": 20", ": 21", "intermediate.dense.weight"),
            ("1_Pooling/config.json", "mean_tokens", "max_tokens", "pooling_mode_max_tokens"),
            ("1_Pooling/config.json", "false", "true", "mean with cls"), ("tokenizer.json", #""WordPiece""#, #""WordLevel""#, "model.type"),
            ("tokenizer.json", "BertPreTokenizer", "Whitespace", "pre_tokenizer"),
            ("tokenizer.json", #""special":true"#, #""special":false"#, "added_tokens"),
        ] as [(String, String?, String, String)])
    func refusals(file: String, old: String?, new: String, fault: String) throws {
        let message = "\(try #require(throws: (any Error).self) { try changed("wordpiece", file, old, new) })"
        #expect(message.contains(fault) && message.contains(EncoderError.example), "\(message)")
    }
}
