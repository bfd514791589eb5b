import Dispatch
import RunStore

/// The queue on which a server writes its journal.
///
/// A write waits for the disk, and an import or a purge takes seconds, so none of them may occupy a thread that answers requests.
struct JournalWriter: Sendable {
    /// For reading, which never waits for a write.
    let store: UseStore
    private let queue = DispatchQueue(label: "autodidact.journal")

    init(_ store: UseStore) { self.store = store }

    /// Runs `body` after all earlier writes.
    func write<Result: Sendable>(_ body: @escaping @Sendable (UseStore) throws -> Result) async throws -> Result {
        try await run(body, on: queue)
    }

    /// Runs a long computation or read beside the writes.
    func compute<Result: Sendable>(_ body: @escaping @Sendable (UseStore) throws -> Result) async throws -> Result {
        try await run(body, on: .global())
    }

    private func run<Result: Sendable>(_ body: @escaping @Sendable (UseStore) throws -> Result, on queue: DispatchQueue) async throws
        -> Result
    {
        try await withCheckedThrowingContinuation { continuation in
            queue.async { continuation.resume(with: Swift.Result { try body(store) }) }
        }
    }
}
