import CKernels
import Dispatch
import Foundation
import Synchronization

/// Threads that share the pieces of one operation after another; the next begins when all pieces are done.
///
/// For operations of some ten microseconds, which `Cores.forEach` would take as long to hand out: helpers spin between them. The leader
/// does all pieces that no helper takes, so that a core which is busy elsewhere costs speed and nothing else.
package final class WorkerGroup: Sendable {
    /// How many cores there are at most.
    package let count: Int
    private let job = Mutex<Job?>(nil)
    /// Counts the operations; below 0 once there will be no more.
    private let round = Atomic<Int>(0)

    /// The pieces of one operation.
    private final class Job: Sendable {
        let count: Int
        let body: @Sendable (Int) -> Void
        let next = Atomic<Int>(0)
        let done = Atomic<Int>(0)

        init(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) { (self.count, self.body) = (count, body) }

        /// Does pieces until none is left to begin.
        func work() {
            while true {
                let index = next.wrappingAdd(1, ordering: .relaxed).oldValue
                guard index < count else { return }
                body(index)
                done.wrappingAdd(1, ordering: .releasing)
            }
        }
    }

    private init(_ count: Int) { self.count = count }

    /// Runs `lead` with a group of as many workers as there are cores, the calling thread among them or not.
    package static func with(_ cores: Cores, _ lead: @Sendable (WorkerGroup) -> Void) {
        let workers = WorkerGroup(cores.count), isLed = Atomic<Bool>(false), cancellation = Cancellation.current
        // The first thread to arrive leads: the others may come late, or not before it is over.
        DispatchQueue.concurrentPerform(iterations: cores.count) { _ in
            guard isLed.exchange(true, ordering: .acquiringAndReleasing) else {
                Cancellation.$current.withValue(cancellation) { lead(workers) }
                workers.round.store(-1, ordering: .releasing)
                return
            }
            workers.help()
        }
    }

    /// Runs `body` once for each index and returns when all are done; only the leader calls it.
    package func forEach(_ indices: Int, _ body: @escaping @Sendable (Int) -> Void) {
        guard count > 1 && indices > 1 else {
            for index in 0..<indices { body(index) }
            return
        }
        let job = Job(indices, body)
        self.job.withLock { $0 = job }
        round.wrappingAdd(1, ordering: .releasing)
        job.work()
        var turns = 0
        while job.done.load(ordering: .acquiring) < indices {
            ck_wait(turns)
            turns += 1
        }
        self.job.withLock { $0 = nil }
    }

    private func help() {
        var (seen, turns) = (0, 0)
        while true {
            let now = round.load(ordering: .acquiring)
            if now < 0 { return }
            if now == seen {
                ck_wait(turns)
                turns += 1
                continue
            }
            (seen, turns) = (now, 0)
            job.withLock { $0 }?.work()
        }
    }
}

extension Tape {
    /// Does an operation's rows, or columns, in ranges that begin at multiples of `unit`: all at once, or shared among the workers.
    func share(_ count: Int, unit: Int = 1, _ body: @escaping @Sendable (Range<Int>) -> Void) {
        let units = (count + unit - 1) / unit
        guard let workers, units > 1 else { return body(0..<count) }
        // More pieces than cores, since one of them may be slower.
        let pieces = min(units, Self.piecesOfCore * workers.count)
        workers.forEach(pieces) { piece in
            body(units * piece / pieces * unit..<min(count, units * (piece + 1) / pieces * unit))
        }
    }

    private static let piecesOfCore = 4
}
