import Embeddings
import Testing

@Suite("The scale of an encoder's similarities")
struct SimilarityScaleTests {
    @Test("An encoder with high cosines gets higher limits, and none gets lower ones")
    func limits() throws {
        #expect(try SyntheticVectors.match("Are pet dogs welcome?", among: [("Are dogs tolerated?", "", 0.94)], related: 0.88) == nil)
        #expect(try SyntheticVectors.match("Are pet dogs welcome?", among: [("Are dogs tolerated?", "", 0.98)], related: 0.88) == 0)
        #expect(try SyntheticVectors.match("Are pet dogs welcome?", among: [("Are dogs tolerated?", "", 0.82)], related: 0.1) == nil)
    }

    @Test("Results state the encoder's own cosines")
    func cosines() throws {
        var index = try SyntheticVectors.index([("a", "", 0.92), ("b", "", 0.8)], related: 0.88)
        let result = index.search("c", vector: SyntheticVectors.vector(), in: [""], neighbours: 5)
        #expect(result.neighbours.map(\.isExample) == [true, false])
        #expect(abs(result.neighbours[0].similarity - 0.92) < 0.005)
        #expect(abs(result.threshold - 0.928) < 0.005)
    }

    @Test("Unusable reference vectors are refused")
    func unusable() {
        let good = SyntheticVectors.references(related: 0.5)
        let faults = [[], good.dropLast() + [[1]], good.map { $0.map { _ in Float.nan } }, SyntheticVectors.references(related: 1)]
        for vectors in faults {
            #expect(throws: SimilarityScale.UnusableEncoder.self) { try SimilarityScale(referenceVectors: vectors) }
        }
    }
}
