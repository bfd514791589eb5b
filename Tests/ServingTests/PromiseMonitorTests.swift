import Randomness
import Testing

@testable import Serving

@Suite("The audits of a promise")
struct PromiseMonitorTests {
    /// The number of audits after which the monitor changes its verdict; nil if it does not within `most`.
    private func auditsUntilChange(of monitor: inout PromiseMonitor, errorRate: Double, seed: Int, most: Int) -> Int? {
        var generator = SeedTree(root: 3)("audits", seed).generator
        return (1...most).first { _ in monitor.add(agrees: generator.uniform() >= errorRate) }
    }

    @Test("a promise that is just kept is seldom reported as broken")
    func falseAlarms() {
        let alarms = (0..<200).count { seed in
            var monitor = PromiseMonitor(accuracy: 0.96)
            return auditsUntilChange(of: &monitor, errorRate: 0.04, seed: seed, most: 1_000) != nil
        }
        #expect(alarms <= 20)
    }

    @Test("a broken promise is found, the sooner the worse it is, and holds again once the answers are good", arguments: 0..<20)
    func changes(seed: Int) {
        var slight = PromiseMonitor(accuracy: 0.96)
        #expect(auditsUntilChange(of: &slight, errorRate: 0.1, seed: seed, most: 1_000) != nil)
        var gross = PromiseMonitor(accuracy: 0.96)
        #expect(auditsUntilChange(of: &gross, errorRate: 1, seed: seed, most: 100) == 4 && !gross.holds)
        #expect(auditsUntilChange(of: &gross, errorRate: 0.2, seed: seed, most: 2_000) == nil)
        #expect(auditsUntilChange(of: &gross, errorRate: 0.005, seed: seed, most: 2_000) != nil && gross.holds)
    }
}
