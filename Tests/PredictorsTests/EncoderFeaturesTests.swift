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
}
