import Embeddings
import Foundation
import TaskLibrary
import Testing

@testable import Predictors

@Suite("The tokens that an encoder reads of a row")
struct EncoderFeaturesTests {
    @Test("a question beyond a quarter of the window counts as truncated, and a long passage does not", arguments: [12, 13])
    func longQuestion(words: Int) throws {
        let features = EncoderFeatures(checkpoint: try EncoderCheckpoint(folder: PredictorSearchTests.encoder), input: .passage)
        let texts: [String] = [String(repeating: "a ", count: words), String(repeating: "e ", count: 100)]
        let tokens = features.tokens(of: Example(texts: texts, target: nil, kind: .passage))
        #expect(tokens.isTruncated == (words == 13))
    }

    @Test("ModernBERT is refused for the heads on words, which transformers would compute differently")
    func modernWords() throws {
        let folder = PredictorSearchTests.encoder.deletingLastPathComponent().appending(path: "modernbert")
        let checkpoint = try EncoderCheckpoint(folder: folder)
        try checkpoint.requireSupport(for: .similarity)
        for input in [TaskHead.Input.words, .passage] { #expect(throws: EncoderError.self) { try checkpoint.requireSupport(for: input) } }
    }

    @Test("byte-level tokens of words are those of the whole text, and words may share one")
    func bytePairs() throws {
        let checkpoint = try EncoderCheckpoint(folder: PredictorSearchTests.encoder.deletingLastPathComponent().appending(path: "roberta"))
        let texts = ["x", "a card's (é)."]
        let windows = checkpoint.windows(over: Example(texts: texts, target: nil, kind: .passage).spacedWords, question: texts[0])
        #expect(windows.inputs == [checkpoint.input(for: texts).input])
        // The question stands between <s> and two </s>. The space before the parenthesis is a token of no word.
        #expect(windows.positions == [4...4, 5...5, 6...6, 6...6, 8...8, 9...10, 11...11, 11...11])
    }
}
