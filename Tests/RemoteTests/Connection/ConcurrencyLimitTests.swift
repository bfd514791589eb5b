import Synchronization
import TestSupport
import Testing

@testable import Remote

@Suite("How many requests a place is asked at once")
struct ConcurrencyLimitTests {
    @Test("is halved by those that are turned away together, and grows again by those that are answered")
    func size() {
        var size = AdaptiveLimit(most: 8)
        for _ in 0..<8 { size.rejected(sentAt: .zero, now: .seconds(1)) }
        #expect(size.allowed == 4, "what went out before a cut says nothing new")
        size.rejected(sentAt: .seconds(2), now: .seconds(3))
        size.rejected(sentAt: .seconds(4), now: .seconds(5))
        size.rejected(sentAt: .seconds(6), now: .seconds(7))
        #expect(size.allowed == 1)
        size.answered()
        #expect(size.allowed == 2)
        for _ in 0..<100 { size.answered() }
        #expect(size.allowed == 8)
    }

    /// Counts who is in.
    private final class Room: Sendable {
        private let state = Mutex((now: 0, most: 0, all: 0))

        var most: Int { state.withLock { $0.most } }
        var all: Int { state.withLock { $0.all } }

        func visit() async {
            state.withLock { $0 = ($0.now + 1, max($0.most, $0.now + 1), $0.all + 1) }
            for _ in 0..<5 { await Task.yield() }
            state.withLock { $0.now -= 1 }
        }
    }

    @Test("is never passed, and everybody gets in", arguments: [1, 3, 50])
    func bounded(most: Int) async throws {
        let (concurrency, room) = (ConcurrencyLimit(most: most), Room())
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<40 { group.addTask { try await concurrency.admit { await room.visit() } } }
            try await group.waitForAll()
        }
        #expect(room.most <= most && room.all == 40)
    }

    @Test("leaves out who was cancelled while waiting, and lets the others in")
    func cancelled() async throws {
        let (concurrency, room) = (ConcurrencyLimit(most: 1), Room())
        try await concurrency.admit {
            let impatient = Task { try await concurrency.admit { await room.visit() } }
            impatient.cancel()
            await #expect(throws: CancellationError.self) { try await impatient.value }
        }
        try await concurrency.admit { await room.visit() }
        #expect(room.all == 1)
    }
}
