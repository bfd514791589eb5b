import Autodidact
import Randomness
import Testing

@Suite("Certifying a threshold by Learn then Test")
struct LearnThenTestTests {
    /// Answers with uniform confidences, each wrong with a chance that depends on its confidence.
    private func samples(_ count: Int, key: SeedTree, error: (Double) -> Double) -> [LearnThenTest.Sample] {
        var generator = key.generator
        return (0..<count).map { _ in
            let confidence = generator.uniform()
            return LearnThenTest.Sample(confidence: confidence, isRight: generator.uniform() >= error(confidence))
        }
    }

    /// The threshold that each of a thousand draws certifies, if any.
    private func thresholds(accuracy: Double, testRows: Int = 400, error: (Double) -> Double) -> [Double] {
        (0..<1_000).compactMap { draw -> Double? in
            let key = SeedTree(root: 7)("draw", draw)
            let validation = samples(100, key: key("validation"), error: error)
            let outcome = LearnThenTest(accuracy: accuracy).outcome(
                validation: validation, test: samples(testRows, key: key("test"), error: error))
            guard case .certified(let selection) = outcome else { return nil }
            return selection.threshold
        }
    }

    /// With a thousand test rows a single start certifies in only about 750 draws.
    @Test(
        "of a thousand draws at most 5 % certify a threshold that breaks the promise, and many certify one",
        arguments: [(400, 350), (1_000, 900)])
    func guarantee(testRows: Int, certifying: Int) {
        // Above a threshold t the error rate is 0.2 (1 − t)², which exceeds 5 % below 0.5.
        let certified = thresholds(accuracy: 0.95, testRows: testRows) { 0.6 * (1 - $0) * (1 - $0) }
        #expect(certified.count { $0 < 0.5 } <= 50)
        #expect(certified.count >= certifying)
    }

    @Test("answers that fall just short at every confidence are certified in at most 5 % of the draws", arguments: [400, 1_000])
    func justShort(testRows: Int) { #expect(thresholds(accuracy: 0.9, testRows: testRows) { _ in 0.105 }.count <= 50) }

    @Test("the fewest answers without an error certify, and one fewer do not", arguments: [(0.95, 59), (0.99, 299)])
    func fewest(accuracy: Double, count: Int) {
        let test = LearnThenTest(accuracy: accuracy)
        let right = [LearnThenTest.Sample](repeating: .init(confidence: 0.9, isRight: true), count: count)
        #expect(test.fewestAnswers == count)
        guard case .certified(let selection) = test.outcome(validation: right, test: right),
            case .tooFewRows(_, let lacking) = test.outcome(validation: right, test: Array(right.prefix(count / 2)))
        else {
            Issue.record("\(count) right answers must certify, and half of them must not")
            return
        }
        #expect(selection.count == count && selection.threshold == 0.9)
        #expect((count / 2...count).contains(lacking))
        if case .certified = test.outcome(validation: right, test: Array(right.dropLast())) { Issue.record("too few answers certify") }
    }

    @Test("with 5 % of the given answers wrong at random, 90 % is certified, and for 97 % the errors are named as the cause")
    func noise() {
        let validation = samples(500, key: SeedTree(root: 1)) { _ in 0.05 }
        let test = samples(2_000, key: SeedTree(root: 2)) { _ in 0.05 }
        guard case .certified(let selection) = LearnThenTest(accuracy: 0.9).outcome(validation: validation, test: test),
            case .tooManyErrors = LearnThenTest(accuracy: 0.97).outcome(validation: validation, test: test)
        else {
            Issue.record("the outcomes are others")
            return
        }
        #expect(selection.count > 1_950)
    }

    @Test("a share that is barely above the promise does not ask for a million rows")
    func barely() {
        let rows = (0..<235).map { LearnThenTest.Sample(confidence: 0.9, isRight: $0 < 228) }
        if case .tooManyErrors = LearnThenTest(accuracy: 0.97).outcome(validation: rows, test: rows) { return }
        Issue.record("the errors must be named as the cause")
    }

    @Test("an answer without a confidence is never selected")
    func excluded() {
        let rows = (0..<200).map { LearnThenTest.Sample(confidence: $0 < 100 ? 0.5 : nil, isRight: $0 < 100) }
        guard case .certified(let selection) = LearnThenTest(accuracy: 0.95).outcome(validation: rows, test: rows) else {
            Issue.record("nothing was certified")
            return
        }
        #expect(selection.count == 100 && selection.right == 100)
    }
}
