import Foundation

/// The lock for learning in a store, which one server holds at a time.
///
/// The system releases it when its process ends in any way.
public final class LearningLock: Sendable {
    private let lock: RunLock

    /// Takes the lock for the store in a folder.
    ///
    /// - Throws: `StoreError.learnsAlready` if another process has it.
    public init(in store: RunStore) throws(StoreError) {
        let file = store.folder.appendingPathComponent("locks").appendingPathComponent("learn.lock")
        do {
            lock = try RunLock(run: "learn", file: file)
        } catch {
            guard case .runInUse(_, let process) = error else { throw error }
            throw .learnsAlready(folder: store.folder.path, process: process)
        }
    }
}

/// The former name of `LearningLock`.
@available(*, deprecated, renamed: "LearningLock")
public typealias LearningRight = LearningLock
