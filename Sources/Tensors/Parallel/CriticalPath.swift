import Synchronization

/// A measurement of a computation's total work and of its longest chain of dependent tasks (its span).
///
/// Their ratio is the most cores that the computation can keep busy. Under `measure` the work is cut as for any number of `Cores`, but one
/// thread does and times all pieces, so a small machine can show how a large one would be used. Waiting for memory and for other cores is
/// not in it.
package final class CriticalPath: Sendable {
    /// The measurement in progress; nil if the computation runs in parallel as usual.
    @TaskLocal static var current: CriticalPath?

    private let now: @Sendable () -> Double
    /// The time so far that counts towards neither result: the timing itself, and for the span also tasks beside a longer one.
    private let excluded = Mutex((total: 0.0, span: 0.0))

    private init(now: @escaping @Sendable () -> Double) { self.now = now }

    /// Does the work; both results are in the unit of the clock `now`.
    package static func measure(now: @escaping @Sendable () -> Double, _ work: () -> Void) -> (total: Double, span: Double) {
        let path = CriticalPath(now: now)
        return $current.withValue(path) { path.time(work) }
    }

    /// Does tasks that could run at the same time.
    func fork(_ tasks: Int, _ body: (Int) -> Void) {
        let (before, start) = (excluded.withLock { $0 }, now())
        let times = (0..<tasks).map { task in time { body(task) } }
        let (total, span) = (times.reduce(0) { $0 + $1.total }, times.map(\.span).max() ?? 0), elapsed = now() - start
        excluded.withLock { $0 = (before.total + elapsed - total, before.span + elapsed - span) }
    }

    private func time(_ work: () -> Void) -> (total: Double, span: Double) {
        let (before, start) = (excluded.withLock { $0 }, now())
        work()
        let elapsed = now() - start, after = excluded.withLock { $0 }
        return (elapsed - (after.total - before.total), elapsed - (after.span - before.span))
    }
}
