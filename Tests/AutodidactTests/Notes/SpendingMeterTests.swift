import Autodidact
import Synchronization
import Testing

@Suite("A budget of calls and tokens")
struct SpendingMeterTests {
    @Test("concurrent calls use the budget up to the last reservation, and never exceed it")
    func concurrent() async throws {
        let meter = SpendingMeter(limit: Spending(seconds: 10, calls: 1_000, tokens: 500)) { 0 }, highest = Mutex(0)
        try meter.resume(after: Spending(calls: 2, tokens: 20)) { total in highest.withLock { $0 = max($0, total.tokens) } }
        let made = await withTaskGroup(of: Bool.self) { group in
            for _ in 0..<100 {
                group.addTask {
                    do {
                        return try await meter.paying(atMost: Spending(calls: 1, tokens: 100)) {
                            await Task.yield()
                            return (true, Spending(calls: 1, tokens: 10))
                        }
                    } catch {
                        #expect(error as? BudgetSpent == BudgetSpent(.tokens))
                        return false
                    }
                }
            }
            return await group.reduce(0) { $0 + ($1 ? 1 : 0) }
        }
        #expect(made == 39 && meter.spent == Spending(calls: 41, tokens: 410) && highest.withLock { $0 } <= 500)
    }

    @Test("a call that fails keeps its reservation, and none begins after the time")
    func failures() async throws {
        struct Lost: Error {}
        let now = Mutex(0.0), meter = SpendingMeter(limit: Spending(seconds: 10, calls: 5, tokens: 500)) { now.withLock { $0 } }
        await #expect(throws: Lost.self) {
            try await meter.paying(atMost: Spending(calls: 1, tokens: 100)) { () -> (Int, Spending) in throw Lost() }
        }
        #expect(meter.spent == Spending(calls: 1, tokens: 100))
        now.withLock { $0 = 10 }
        await #expect(throws: BudgetSpent(.time)) { try await meter.paying(atMost: Spending(calls: 1)) { (1, Spending()) } }
    }
}
