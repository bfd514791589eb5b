import Testing

@testable import TaskLibrary

@Suite("Cheap baselines")
struct BaselineTests {
    private static let texts = [
        "my card has not arrived", "when will the card arrive", "I forgot my password", "reset the password please", "今天天气很好", "明天天气怎么样",
    ]
    private static let classes = [0, 0, 1, 1, 2, 2]

    @Test(
        "the classifier is confident of texts like those it has seen, in any script",
        arguments: [
            ("Card arriving?", 0), ("PASSWORDS forgotten", 1), ("天气不好", 2),
        ])
    func classifies(text: String, expected: Int) {
        let probabilities = WordClassifier(texts: Self.texts, classes: Self.classes, classCount: 3).probabilities(of: text)
        #expect(probabilities.count == 3 && probabilities[expected] > 0.6 && abs(probabilities.reduce(0, +) - 1) < 1e-9)
    }

    @Test("equal input gives equal probabilities, and no input gives even ones")
    func repeatable() {
        let runs = (0..<2).map { _ in WordClassifier(texts: Self.texts, classes: Self.classes, classCount: 20).probabilities(of: "card") }
        #expect(runs[0] == runs[1])
        #expect(WordClassifier(texts: [], classes: [], classCount: 2).probabilities(of: "card") == [0.5, 0.5])
        #expect(WordClassifier(texts: [""], classes: [0], classCount: 1).probabilities(of: "") == [1])
    }

    @Test("the vocabulary and the terms of a long text stay within their limits")
    func limits() {
        #expect(TextFeatures.fit(Self.texts, featureLimit: 10).features.weights.count == 10)
        let long = (0..<5_000).map { "w\($0)" }.joined(separator: " ")
        #expect(TextFeatures.fit([long], termLimit: 100).vectors[0].ids.count < 210)
    }

    @Test("the nearest text is the first of the most similar ones, and there is none without a shared term")
    func nearest() {
        let index = NearestNeighbor(texts: Self.texts + Self.texts)
        #expect(Self.texts.map(index.index(nearestTo:)) == [0, 1, 2, 3, 4, 5])
        #expect(index.index(nearestTo: "Forgot password") == 2 && index.index(nearestTo: "明天怎么样") == 5)
        #expect(index.index(nearestTo: "") == nil && index.index(nearestTo: "ξψζ") == nil)
        #expect(NearestNeighbor(texts: []).index(nearestTo: "card") == nil)
    }
}
