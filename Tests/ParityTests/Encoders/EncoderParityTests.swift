import Autodidact
import Embeddings
import Foundation
import Testing

/// Encoders with the tokens and vectors of sentence-transformers; `Tests/Parity/encoders.py` writes them.
@Suite("Sentence encoders equal those of sentence-transformers")
struct EncoderParityTests {
    private struct Case: Decodable {
        let text: Data
        let tokens: [Int32]
        let vector: [Float]?

        var string: String { String(decoding: text, as: UTF8.self) }
    }

    private static let fixtures = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Fixtures/encoders")
    /// fp32 sums in another order, in vectors of length 1.
    private static let tolerance: Float = 1e-5

    @Test("on the committed encoders", arguments: ["wordpiece", "unigram", "distilbert", "roberta", "mpnet", "modernbert"])
    func committed(name: String) async throws { _ = try await compare(Self.fixtures.appendingPathComponent(name)) }

    @Test("on the reference's encoders", .enabled(if: Parity.folder(of: "encoders") != nil, "\(Parity.reason)"))
    func made() async throws {
        let root = try #require(Parity.folder(of: "encoders"))
        for folder in try FileManager.default.contentsOfDirectory(at: root, includingPropertiesForKeys: nil) {
            try Data(try await compare(folder).utf8).write(to: folder.appendingPathComponent("compared"))
        }
    }

    /// Returns a line with the numbers of cases and the largest difference.
    private func compare(_ folder: URL) async throws -> String {
        let cases = try JSONDecoder().decode([Case].self, from: Data(contentsOf: folder.appendingPathComponent("expected.json")))
        let encoder = try BERTEncoder(folder: folder)
        let others = cases.filter { encoder.tokens(of: $0.string).ids != $0.tokens }.map { other in
            other.string.unicodeScalars.prefix(24).map { String($0.value, radix: 16) }.joined(separator: " ")
        }
        #expect(others.count == 0, "\(encoder.name) has other tokens for the code points \(Array(others.prefix(40)))")
        let expected = cases.compactMap(\.vector)
        let found = try await encoder.embeddings(of: cases.filter { $0.vector != nil }.map(\.string)).map(\.vector)
        try #require(found.map(\.count) == expected.map(\.count))
        let error = try #require(zip(found.joined(), expected.joined()).map { abs($0 - $1) }.max())
        #expect(error < Self.tolerance, "\(encoder.name)")
        return "\(encoder.name): tokens of \(cases.count) texts, \(others.count) differ; \(found.count) vectors within \(error)\n"
    }
}
