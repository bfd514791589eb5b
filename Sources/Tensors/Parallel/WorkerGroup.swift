import CKernels
import Dispatch
import Foundation
import Synchronization

/// A leader's means to share the pieces of one operation after another with the cores that have no task of their own.
///
/// For operations of some ten microseconds, which `Cores.forEach` would take as long to hand out: helpers spin between them. The leader
/// does all pieces that no helper takes, so that a core which is busy elsewhere costs speed and nothing else.
///
/// `@unchecked Sendable`: the leader writes `body` before it publishes the ticket, and not again until every piece is done; a helper reads
/// it only while it holds a piece.
package final class WorkerGroup: @unchecked Sendable {
    private let load: Load
    private var body: (@Sendable (Int) -> Void)?
    /// The number of pieces in the upper half, and the next piece in the lower.
    private let ticket = Atomic<UInt64>(0)
    private let done = Atomic<Int>(0)

    /// The cores, and the tasks that they have not finished.
    private final class Load: Sendable {
        let cores: Int
        let unfinished: Atomic<Int>

        init(cores: Int, tasks: Int) {
            self.cores = cores
            unfinished = Atomic(tasks)
        }
    }

    private init(_ load: Load) { self.load = load }

    /// The cores that this group can count on at the moment; it grows as other tasks end, so no result may depend on it.
    package var count: Int {
        let tasks = max(1, load.unfinished.load(ordering: .relaxed))
        return (load.cores + tasks - 1) / tasks
    }

    /// Runs `lead` with a group of as many workers as there are cores, the calling thread among them or not.
    package static func with(_ cores: Cores, _ lead: @Sendable (WorkerGroup) -> Void) {
        forEach(1, on: cores) { lead($1) }
    }

    /// Runs `lead` once for each task, each on one core; cores that find no task left help the others with their operations.
    package static func forEach(_ tasks: Int, on cores: Cores, _ lead: @Sendable (_ task: Int, WorkerGroup) -> Void) {
        let load = Load(cores: cores.count, tasks: tasks)
        if let path = CriticalPath.current { return path.fork(tasks) { lead($0, WorkerGroup(load)) } }
        let groups = (0..<min(tasks, cores.count)).map { _ in WorkerGroup(load) }
        let next = Atomic<Int>(0), leaders = Atomic<Int>(0), cancellation = Cancellation.current
        // Threads lead in the order in which they arrive: the others may come late, or not before it is over.
        DispatchQueue.concurrentPerform(iterations: tasks > 0 ? cores.count : 0) { _ in
            let place = leaders.wrappingAdd(1, ordering: .relaxed).oldValue
            while place < groups.count, case let task = next.wrappingAdd(1, ordering: .relaxed).oldValue, task < tasks {
                Cancellation.$current.withValue(cancellation) { lead(task, groups[place]) }
                load.unfinished.wrappingSubtract(1, ordering: .releasing)
            }
            var turns = 0
            while load.unfinished.load(ordering: .acquiring) > 0 {
                turns = groups.indices.contains { groups[(place + $0) % groups.count].work() } ? 0 : turns + 1
                if turns > 0 { ck_wait(turns) }
            }
        }
    }

    /// Runs `body` once for each index and returns when all are done; only the leader calls it.
    package func forEach(_ indices: Int, _ body: @escaping @Sendable (Int) -> Void) {
        guard count > 1 && indices > 1 else {
            for index in 0..<indices { body(index) }
            return
        }
        if let path = CriticalPath.current { return path.fork(indices, body) }
        self.body = body
        done.store(0, ordering: .relaxed)
        ticket.store(UInt64(indices) << 32, ordering: .releasing)
        _ = work()
        var turns = 0
        while done.load(ordering: .acquiring) < indices {
            ck_wait(turns)
            turns += 1
        }
        self.body = nil
    }

    /// Does pieces until none is left to begin; returns whether there was one.
    private func work() -> Bool {
        func piece(of ticket: UInt64) -> Int? { ticket & 0xffff_ffff < ticket >> 32 ? Int(ticket & 0xffff_ffff) : nil }
        var hasWorked = false
        // Looking first keeps idle helpers from writing to the ticket.
        while piece(of: ticket.load(ordering: .relaxed)) != nil,
            let index = piece(of: ticket.wrappingAdd(1, ordering: .acquiring).oldValue)
        {
            body?(index)
            done.wrappingAdd(1, ordering: .releasing)
            hasWorked = true
        }
        return hasWorked
    }
}
