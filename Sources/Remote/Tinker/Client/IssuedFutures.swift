import Synchronization

/// The request to which each recent future of a connection was issued: two requests with one future would get the same result.
///
/// Results can be confused only while both are pending. A call waits for all of its requests at once, a few thousand at most, so the
/// results of futures older than the last `most` have been retrieved.
final class IssuedFutures: Sendable {
    /// How many are remembered.
    static let most = 16_384

    private struct Recent {
        /// Hashes of requests by future.
        var owners: [String: Int] = [:]
        /// A ring buffer of futures; once it is full, the oldest is at `next`.
        var ids: [String] = []
        var next = 0

        /// Adds a future, evicting the oldest if the buffer is full.
        mutating func add(_ id: String, of owner: Int) {
            if ids.count < most {
                ids.append(id)
            } else {
                owners[ids[next]] = nil
                ids[next] = id
                next = (next + 1) % most
            }
            owners[id] = owner
        }
    }

    private let recent = Mutex(Recent())

    /// Records a future; returns false if it was issued to another request.
    ///
    /// The same request may get the same future again.
    func take<Request: QueuedCall>(_ id: String, for request: Request) -> Bool {
        var hasher = Hasher()
        hasher.combine(Request.path)
        hasher.combine(request)
        let owner = hasher.finalize()
        return recent.withLock { recent in
            guard let known = recent.owners[id] else {
                recent.add(id, of: owner)
                return true
            }
            recent.owners[id] = owner
            return known == owner
        }
    }
}
