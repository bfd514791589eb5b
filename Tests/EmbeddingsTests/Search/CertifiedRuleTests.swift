import Embeddings
import Testing

@Suite("Certified answers by meaning")
struct CertifiedRuleTests {
    /// An index of two topics with so many wordings each, of which every `wrong`-th has an answer of its own.
    private func index(wordings: Int, wrong: Int = .max) throws -> MeaningIndex {
        let scale = try SimilarityScale(referenceVectors: SyntheticVectors.references(related: 0.5))
        var index = MeaningIndex(scale: scale, accuracy: 0.95)
        for id in 0..<2 * wordings {
            let answer = (id / 2 + 1) % wrong == 0 ? "other \(id)" : "answer \(id % 2)"
            let letters = String(String(id).unicodeScalars.compactMap { Unicode.Scalar($0.value + 49) }.map(Character.init))
            index.insert(
                id: Int64(id), group: "", question: "where is the parcel \(letters)x", answer: answer,
                vector: SyntheticVectors.vector(0.9, topic: id % 2, side: 2 + id / 2 % 60))
        }
        return index
    }

    private func search(_ index: MeaningIndex, _ question: String = "where is my parcel", cosine: Float = 1) -> MeaningIndex.Result {
        var index = index
        return index.search(question, vector: SyntheticVectors.vector(cosine, topic: 1, side: 63), in: [""], neighbours: 1)
    }

    @Test("entries that find each other's answers certify a match, but not for a distant question or another number")
    func certified() throws {
        let index = try index(wordings: 60)
        #expect(search(index).match.map { $0.id % 2 } == 1 && !search(index).isUncertified)
        #expect(search(index, cosine: 0.7).match == nil)
        #expect(search(index, "where is parcel 7").match == nil)
    }

    @Test("too few entries, or too many that disagree, certify nothing")
    func uncertified() throws {
        for index in [try index(wordings: 10), try index(wordings: 60, wrong: 3)] {
            #expect(search(index).match == nil && search(index).isUncertified)
        }
    }
}
