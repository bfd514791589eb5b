import Synchronization
import Tensors
import Testing

@Suite("A group of workers")
struct WorkerGroupTests {
    @Test("does every piece of every operation once, and none of the next before", arguments: [1, 2, 5])
    func pieces(cores: Int) {
        let counts = Mutex([Int](repeating: 0, count: 40)), early = Atomic<Int>(0), isLed = Atomic<Int>(0)
        WorkerGroup.with(Cores(cores)) { workers in
            isLed.wrappingAdd(1, ordering: .relaxed)
            for round in 0..<500 {
                workers.forEach(1 + round % 40) { index in
                    counts.withLock { counts in
                        // Pieces with a lower number were in all operations before that had as many.
                        if counts[index] != Self.operations(before: round, with: index) { early.wrappingAdd(1, ordering: .relaxed) }
                        counts[index] += 1
                    }
                }
            }
        }
        #expect(isLed.load(ordering: .relaxed) == 1 && early.load(ordering: .relaxed) == 0)
        #expect(counts.withLock { $0 } == (0..<40).map { Self.operations(before: 500, with: $0) })
    }

    @Test("several leaders have all their pieces done, whichever cores help", arguments: [1, 2, 5], [0, 1, 3, 7])
    func leaders(cores: Int, tasks: Int) {
        let sums = Mutex([Int](repeating: 0, count: tasks))
        WorkerGroup.forEach(tasks, on: Cores(cores)) { task, workers in
            #expect((1...cores).contains(workers.count))
            for round in 0..<100 * task {
                workers.forEach(9) { piece in sums.withLock { $0[task] += piece } }
                #expect(sums.withLock { $0[task] } == 36 * (round + 1))
            }
        }
        #expect(sums.withLock { $0 } == (0..<tasks).map { 3600 * $0 })
    }

    @Test("the span of nested tasks is their longest chain")
    func span() {
        let clock = Atomic<Int>(0)
        @Sendable func work(_ ticks: Int) { clock.wrappingAdd(ticks, ordering: .relaxed) }
        let (total, span) = CriticalPath.measure(now: { Double(clock.load(ordering: .relaxed)) }) {
            work(1)
            WorkerGroup.forEach(2, on: Cores(8)) { task, workers in
                work(10 * task)
                workers.forEach(3) { work(100 * ($0 + 1)) }
            }
            Cores(8).forEach(4) { _ in work(1000) }
        }
        #expect(total == 5211 && span == 1311)
    }

    /// Of the first operations those that have a piece of this number.
    private static func operations(before round: Int, with index: Int) -> Int { (0..<round).count { $0 % 40 >= index } }
}
