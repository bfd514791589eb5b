import Embeddings
import Randomness
import Testing

@Suite("The index of questions by meaning")
struct MeaningIndexTests {
    private let axis = SyntheticVectors.vector()

    @Test("An entry is replaced by its id, also into another group, and can be removed")
    func replacing() throws {
        var index = try SyntheticVectors.index([("a", "", 0.9), ("b", "", 0.8), ("c", "", 0.7)])
        index.insert(id: 0, group: "other", question: "a", answer: "", vector: axis)
        index.remove(id: 2)
        index.remove(id: 77)
        #expect(index.count == 2)
        #expect(index.search("q", vector: axis, in: [""], neighbours: 9).neighbours.map(\.id) == [1])
        #expect(index.search("q", vector: axis, in: ["", "other", ""], neighbours: 9).neighbours.map(\.id) == [0, 1])
        #expect(index.search("q", vector: axis, in: ["unknown"], neighbours: 9).neighbours.isEmpty)
    }

    @Test("The earlier group wins a tie")
    func ties() throws {
        var index = try SyntheticVectors.index([("When do you close?", "six", 0.9)])
        index.insert(id: 1, group: "user", question: "When do you close?", answer: "ten", vector: SyntheticVectors.vector(0.89))
        #expect(index.search("What time do you close?", vector: axis, in: ["user", ""], neighbours: 0).match?.id == 1)
        #expect(index.search("What time do you close?", vector: axis, in: ["", "user"], neighbours: 0).match?.id == 0)
    }

    @Test("Names that differ only in Unicode normalisation are different groups")
    func names() throws {
        var index = try SyntheticVectors.index()
        index.insert(id: 0, group: "\u{E9}", question: "a", answer: "", vector: axis)
        #expect(index.search("a", vector: axis, in: ["e\u{301}"], neighbours: 1).neighbours.isEmpty)
    }

    @Test("A vector that is zero or not finite matches nothing", arguments: [0, Float.nan, .infinity])
    func brokenVector(value: Float) throws {
        var index = try SyntheticVectors.index([("When do you close?", "six", 1)])
        let result = index.search("When do you close?", vector: axis.map { _ in value }, in: [""], neighbours: 1)
        #expect(result.match == nil && result.neighbours.map(\.similarity) == [0])
    }

    @Test("Near entries with other answers raise the threshold, unless a conflict separates them")
    func calibration() throws {
        var index = try SyntheticVectors.index([("red lamp", "a", 1), ("blue lamp", "b", 0.9)])
        // The number prevents a match, whose own limit would be reported instead.
        func threshold() -> Float { index.search("7", vector: axis, in: [""], neighbours: 0).threshold }
        #expect(abs(threshold() - 0.9) < 0.005)
        index.insert(id: 1, group: "", question: "blue lamp", answer: "a", vector: SyntheticVectors.vector(0.9))
        #expect(abs(threshold() - 0.7) < 0.005)
        index.insert(id: 1, group: "", question: "red lamp 2", answer: "b", vector: SyntheticVectors.vector(0.9))
        #expect(abs(threshold() - 0.7) < 0.005)
    }

    @Test("A result depends on the entries of the named groups alone, not on their history", arguments: [20, 1100])
    func history(size: Int) throws {
        var random = SeedTree(root: UInt64(size)).generator
        func word() -> String { String((0..<6).map { _ in Array("bcdfghklmnp")[random.index(below: 11)] }) }
        func vector() -> [Float] { (0..<4).map { _ in Float(random.normal()) } }
        // Few dimensions keep the test quick; few answers that follow the vectors keep the threshold inside its range.
        func entry() -> (question: String, answer: String, vector: [Float]) {
            let vector = vector()
            return (word() + " " + word(), vector[0] > 0 ? "a" : "b", vector)
        }
        let scale = try SimilarityScale(referenceVectors: SyntheticVectors.references(related: 0.5).map { Array($0.prefix(4)) })
        var (fresh, used) = (MeaningIndex(scale: scale), MeaningIndex(scale: scale))
        let entries = (0..<size).map { _ in entry() }
        for (id, kept) in entries.enumerated() {
            fresh.insert(id: Int64(id), group: "g", question: kept.question, answer: kept.answer, vector: kept.vector)
        }
        for (id, kept) in entries.enumerated().reversed() {
            let extra = entry()
            used.insert(id: Int64(id), group: "g", question: kept.question, answer: kept.answer, vector: kept.vector)
            used.insert(id: Int64(size + id), group: id % 2 == 0 ? "g" : "h", question: extra.question, answer: "c", vector: extra.vector)
        }
        let query = vector()
        #expect(used.search("q", vector: query, in: ["g"], neighbours: 40) != fresh.search("q", vector: query, in: ["g"], neighbours: 40))
        for id in stride(from: 0, to: size, by: 2) { used.remove(id: Int64(size + id)) }
        for _ in 0..<20 {
            let asked = entry()
            let result = fresh.search(asked.question, vector: asked.vector, in: ["g"], neighbours: 5)
            #expect(used.search(asked.question, vector: asked.vector, in: ["g"], neighbours: 5) == result)
            #expect(used.search(asked.question, vector: asked.vector, in: ["g"], neighbours: 50).match == result.match)
        }
    }
}
