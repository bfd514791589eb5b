import CKernels
import Dispatch
import Foundation
import Synchronization

/// The number of cores that work on the shards of a computation.
///
/// Results never depend on it.
public struct Cores: Sendable, Hashable {
    /// At least 1.
    public let count: Int

    /// A number of cores; at least one is used.
    public init(_ count: Int) {
        self.count = max(1, count)
    }

    /// All cores that this process may use: those of its CPU affinity, but no more than its cgroup's CPU quota.
    ///
    /// `taskset`, Slurm and containers set these limits. They are read once, on first use.
    public static let all: Cores = {
        let affinity = Int(ck_affinity_cores())
        let allowed = affinity > 0 ? affinity : online.count
        return Cores(min(allowed, CPUQuota.cores() ?? allowed))
    }()

    /// The machine's cores, whether or not this process may use them.
    package static var online: Cores { Cores(sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    /// Runs `body` once for each index, each on one core, and returns when all are done.
    ///
    /// Which core takes which is left open, so `body` must not let its result depend on that. Of a computation that was cancelled, the
    /// indices that no core has taken are left out.
    public func forEach(_ indices: Int, _ body: @Sendable (Int) -> Void) {
        guard count > 1 && indices > 1 else {
            for index in 0..<indices where !Cancellation.isCancelled { body(index) }
            return
        }
        if let path = CriticalPath.current { return path.fork(indices, body) }
        let next = Atomic<Int>(0), cancellation = Cancellation.current
        DispatchQueue.concurrentPerform(iterations: min(count, indices)) { _ in
            Cancellation.$current.withValue(cancellation) {
                while !Cancellation.isCancelled {
                    let index = next.wrappingAdd(1, ordering: .relaxed).oldValue
                    guard index < indices else { return }
                    body(index)
                }
            }
        }
    }
}
