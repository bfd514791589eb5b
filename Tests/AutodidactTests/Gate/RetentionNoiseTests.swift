import Autodidact
import Randomness
import TestSupport
import Testing

/// Whole runs whose candidates have neither gained nor lost anything, with two protected tasks, decided by the real tests.
@Suite("Protected tasks under noise")
struct RetentionNoiseTests {
    static let runs = 200
    static let tasks = 2

    @Test("a harmless candidate is refused at most at the nominal rate over 50 looks, and noise is promoted less than without them")
    func harmless() {
        var retention = RetentionSettings()
        // No margin: nothing but the level keeps harmless candidates.
        retention.margin = 0
        let gate = Gate(retention: retention)
        let scores = NoisyScores(chances: GateTests.chances(60))
        var refusals = 0
        var (promotions, promotionsWithout) = (0, 0)
        for run in 0..<Self.runs {
            var generator = SeedTree(root: 2028)("retention", run).generator
            func draw() -> NoisyScores.Draw { scores.draw(&generator) }
            let incumbent = draw()
            let base = (0..<Self.tasks).map { _ in draw() }
            let kept = (0..<Self.tasks).map { _ in draw() }
            var (promoted, promotedWithout) = (false, false)
            for look in 1...GateNoiseTests.looks {
                let level = gate.retentionLevel(tests: 2 * Self.tasks)
                let isRefused = (0..<Self.tasks).reduce(false) { isRefused, task in
                    let candidate = draw()
                    return [base[task], kept[task]].reduce(isRefused) {
                        $0 || gate.retentionP(candidate.differences(from: $1)) <= level
                    }
                }
                let isBetter = gate.weigh(draw().differences(from: incumbent), won: 0, lost: 0, look: look).isPromotion
                refusals += isRefused ? 1 : 0
                promoted = promoted || isBetter && !isRefused
                promotedWithout = promotedWithout || isBetter
            }
            promotions += promoted ? 1 : 0
            promotionsWithout += promotedWithout ? 1 : 0
        }
        let looks = Double(Self.runs * GateNoiseTests.looks)
        // Looks of one run share the base, so their refusals come in bunches: three standard errors of that many runs.
        let slack = 3 * (retention.level / Double(Self.runs)).squareRoot()
        #expect(Double(refusals) / looks <= retention.level + slack, "\(refusals) of \(looks) looks refused a harmless candidate")
        #expect(promotions <= promotionsWithout)
        #expect(Double(promotions) / Double(Self.runs) <= 0.05 + 3 * (0.05 / Double(Self.runs)).squareRoot())
    }

    @Test("a loss that matters is refused nearly always")
    func power() {
        let gate = Gate()
        let higher = NoisyScores(chances: GateTests.chances(300, shift: 0.3))
        let lower = NoisyScores(chances: GateTests.chances(300, shift: 0.22))
        var generator = SeedTree(root: 2029)("power").generator
        let refused = (0..<100).count { _ in
            let before = higher.draw(&generator)
            let difference_P = lower.draw(&generator).differences(from: before)
            return gate.retentionP(difference_P) <= gate.retentionLevel(tests: 2)
        }
        #expect(refused >= 95, "\(refused) of 100")
    }
}
