import Autodidact
import Randomness
import TestSupport
import Testing

/// Whole runs in which no candidate is better than the incumbent, decided by the real gate.
@Suite("Gate under noise")
struct GateNoiseTests {
    static let problems = 200
    static let looks = 50
    static let runs = 3_000

    /// Wilson's interval of a share, 95 %.
    static func interval(_ count: Int, of n: Int) -> ClosedRange<Double> {
        let (n, share, z) = (Double(n), Double(count) / Double(n), 1.959964)
        let middle = share + z * z / (2 * n)
        let half = z * (share * (1 - share) / n + z * z / (4 * n * n)).squareRoot()
        return (middle - half) / (1 + z * z / n)...(middle + half) / (1 + z * z / n)
    }

    @Test("over 50 looks at noise the chance of any promotion stays below 5 %; without spending it does not")
    func falsePromotions() {
        let gate = Gate()
        let scores = NoisyScores(chances: GateTests.chances(Self.problems))
        var promotions = 0
        var unspent = 0
        for run in 0..<Self.runs {
            var generator = SeedTree(root: 2026)("noise", run).generator
            let incumbent = scores.draw(&generator)
            var promoted = false
            var promotedUnspent = false
            for look in 1...Self.looks {
                let candidate = scores.draw(&generator)
                let evidence = gate.weigh(
                    candidate.differences(from: incumbent), won: candidate.wins(over: incumbent), lost: incumbent.wins(over: candidate),
                    look: look)
                promoted = promoted || evidence.isPromotion
                promotedUnspent = promotedUnspent || evidence.pValue <= 0.05
            }
            promotions += promoted ? 1 : 0
            unspent += promotedUnspent ? 1 : 0
        }
        let interval = Self.interval(promotions, of: Self.runs)
        #expect(
            interval.upperBound <= 1 - gate.settings.confidence, "\(promotions) of \(Self.runs) runs promoted noise: 95 % in \(interval)")
        #expect(Double(unspent) / Double(Self.runs) > 0.2, "a control that shows what spending is for")
    }

    /// The single test at one look: its level is kept, and used, at 5 % as at 1 in 1,000.
    @Test("the test of one look keeps its level", arguments: [0.05, 0.01, 0.001])
    func singleLook(level: Double) {
        let scores = NoisyScores(chances: GateTests.chances(Self.problems))
        let trials = 10_000
        var generator = SeedTree(root: 2027)("single").generator
        var below = 0
        for _ in 0..<trials {
            let difference_P = scores.draw(&generator).differences(from: scores.draw(&generator))
            if SignFlipTest.pGreater(difference_P) <= level { below += 1 }
        }
        let expected = level * Double(trials)
        // Four standard deviations; the test is discrete, so it may stay below its level by a little.
        #expect(abs(Double(below) - expected) < 4 * expected.squareRoot() + 0.1 * expected)
    }
}
