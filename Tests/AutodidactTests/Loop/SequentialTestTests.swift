import Randomness
import Testing

@testable import Autodidact

@Suite("The gate's sequential test")
struct SequentialTestTests {
    @Test("promotes noise no more often than the level of one look")
    func falsePromotions() {
        let test = SequentialTest(GateSettings()), final = Gate(settings: test.finalSettings), trials = 1_500
        var generator = SeedTree(root: 7).generator
        let promotions = (0..<trials).count { _ in
            let shares = (0..<128).map { _ in (incumbent: Double(generator.index(below: 2)), candidate: Double(generator.index(below: 2))) }
            let sizes = [16, 32, 64].enumerated().filter { test.isDecided(PairedOutcomes(shares_P: Array(shares.prefix($1))), at: $0 + 1) }
            let pairs = PairedOutcomes(shares_P: Array(shares.prefix(sizes.first?.element ?? 128)))
            return final.weigh(pairs.difference_P, won: 0, lost: 0, look: 1).isPromotion
        }
        #expect(promotions > 0 && Double(promotions) / Double(trials) <= Gate().level(ofLook: 1))
    }
}
