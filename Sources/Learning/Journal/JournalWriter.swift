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
    ///
    /// - Parameter isLong: Whether it mostly computes, and so runs beside the other writes.
    func write<Result: Sendable>(isLong: Bool = false, _ body: @escaping @Sendable (UseStore) throws -> Result) async throws -> Result {
        try await withCheckedThrowingContinuation { continuation in
            (isLong ? DispatchQueue.global() : queue).async { continuation.resume(with: Swift.Result { try body(store) }) }
        }
    }
}
