import Embeddings
import Foundation
import Tensors
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Texts beyond an encoder's context")
struct LongTextTests {
    private let checkpoint: EncoderCheckpoint

    init() throws { checkpoint = try EncoderCheckpoint(folder: PredictorSearchTests.encoder) }

    private static func text(_ letter: String, _ count: Int) -> String { Array(repeating: letter, count: count).joined(separator: " ") }

    private func occurrences(of letter: String, in inputs: [BERT.Input]) -> Int {
        let id = checkpoint.input(for: [letter]).input.ids[1]
        return inputs.flatMap(\.ids).count { $0 == id }
    }

    @Test(
        "each token of a text or a pair is read, and a short partner in each window", arguments: [0, 5, 21, 22, 47, 200],
        [1, 45, 46, 47, 300])
    func whole(first: Int, second: Int) {
        let texts = (first == 0 ? [] : [Self.text("a", first)]) + [Self.text("e", second)]
        let windows = checkpoint.windows(of: texts, mostTokens: 10_000)
        #expect(!windows.isTruncated && windows.inputs.allSatisfy { $0.ids.count <= 48 })
        // A pair has three special tokens.
        let room = checkpoint.input(for: ["a", Self.text("e", 300)]).input.ids.count - 3
        let shorter = first > 0 && min(first, second) <= room / 2 ? min(first, second) : nil
        let expected = [first, second].map { $0 == shorter ? $0 * windows.inputs.count : $0 }
        #expect(["a", "e"].map { occurrences(of: $0, in: windows.inputs) } == expected)
        if !checkpoint.input(for: texts).isTruncated { #expect(windows.inputs == [checkpoint.input(for: texts).input]) }
    }

    @Test("beyond the limit the middle is left out, and the end stays")
    func newest() {
        let windows = checkpoint.windows(of: ["x " + Self.text("e", 1_000) + " y"], mostTokens: 200)
        #expect(windows.isTruncated && windows.inputs.count == 4 && ["x", "y"].allSatisfy { occurrences(of: $0, in: windows.inputs) == 1 })
    }

    @Test("the end of a long text changes its vector, unless the encoder reads as earlier releases did")
    func vectors() throws {
        var features = EncoderFeatures(checkpoint: checkpoint, input: .sentence)
        func vector(ending: String) throws -> [Float] {
            let rows = ["a", Self.text("e", 100) + " " + ending].map {
                features.tokens(of: Example(texts: [$0], target: nil, kind: .label))
            }
            return try features.values(of: rows, cores: Cores(1))
        }
        #expect(try vector(ending: "x").count == 2 * features.width && vector(ending: "x") != vector(ending: "y"))
        features.mostTokens = nil
        #expect(try vector(ending: "x") == vector(ending: "y"))
    }

    /// Long texts with the two cues that may stand at `§`.
    static let cued: [(text: String, cues: [String])] = [
        (text("so", 700) + " §", ["up", "down"]), (text("so", 700) + " § " + text("so", 700), ["up", "down"]),
        (text("so", 700) + " §", ["up not down", "down not up"]), (String(repeating: "的", count: 3_000) + "§", ["上", "下"]),
        (String(repeating: "z", count: 9_000) + " §", ["up", "down"]), (String(repeating: "-", count: 2_000) + "§", ["up", "down"]),
    ]

    @Test("the model on words learns a label that only late words tell, and an earlier one reports its cut", arguments: cued.indices)
    func words(index: Int) throws {
        let (text, cues) = Self.cued[index]
        let examples = (0..<20).map { Example(texts: [text.replacing("§", with: cues[$0 % 2])], target: .label($0 % 2), kind: .label) }
        let model = WordModel(training: examples, in: OutputSpace(.label, names: ["a", "b"], training: examples))
        #expect(examples.prefix(2).map(model.logits).map { $0[0] > $0[1] } == [true, false] && !model.cuts(examples[0]))
        let earlier = try #require(WordClassifier(arrays: model.classifier.arrays, analyzer: .ngrams, outputs: 2))
        #expect(earlier.cuts(examples[0].texts[0]) && !earlier.cuts(Self.text("so", 400)))
    }
}
