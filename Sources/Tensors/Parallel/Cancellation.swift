import Synchronization

/// A cancellation flag for the threads of a computation.
///
/// A task knows that it was cancelled; the threads that `Cores` spreads its work over do not. A computation under `heeding` ends at the
/// next shard, block or token after that, and the caller gets an error in place of its partial result. Work that must not stop half-way,
/// such as an optimiser step, is not done under it.
package final class Cancellation: Sendable {
    /// That of the current computation, on each of its threads.
    @TaskLocal static var current: Cancellation?

    private let flag = Atomic<Bool>(false)

    /// Work that is still wanted.
    package init() {}

    /// Whether the result of the current computation will be thrown away, so that it may be left as it is.
    package static var isCancelled: Bool { current?.isCancelled ?? false }

    /// Ends a computation from outside a task.
    package func cancel() { flag.store(true, ordering: .relaxed) }

    var isCancelled: Bool { flag.load(ordering: .relaxed) }

    /// Does work that ends early if the task is cancelled.
    ///
    /// - Throws: `CancellationError` if it was, regardless of the work's result.
    package static func heeding<Result>(
        isolation: isolated (any Actor)? = #isolation, _ work: () throws -> Result
    ) async throws -> Result {
        let cancellation = Cancellation()
        let result = try await withTaskCancellationHandler {
            // A closure is on the caller's actor, to which the work belongs, only if it names it.
            _ = isolation
            return try cancellation.heeded(work)
        } onCancel: {
            cancellation.cancel()
        }
        guard !cancellation.isCancelled else { throw CancellationError() }
        return result
    }

    /// Does work that ends early once `cancel` was called.
    package func heeded<Result>(_ work: () throws -> Result) rethrows -> Result { try Self.$current.withValue(self) { try work() } }
}
