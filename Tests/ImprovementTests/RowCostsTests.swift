import TestSupport
import Testing

@testable import Improvement

@Suite("The costs of a row")
struct RowCostsTests {
    @Test("one stalled timing does not decide them", arguments: 0..<3)
    func stall(stalled: Int) async {
        let clock = ManualClock()
        var runs = 0
        let seconds = await RowCosts.usualSeconds(by: clock) {
            clock.advance(by: .seconds(runs == stalled ? 7 : 1))
            runs += 1
        }
        #expect(seconds == 1)
    }

    @Test("episodes of about the mean length are timed, wherever they stand in the file")
    func typicalEpisodes() {
        #expect(RowCosts.typicalIndices(of: [10, 10, 10, 10, 50, 45, 60, 35, 220]) == [4, 5, 6, 7])
        #expect(RowCosts.typicalIndices(of: []).isEmpty)
    }
}
