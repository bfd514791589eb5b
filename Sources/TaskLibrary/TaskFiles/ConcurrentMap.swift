import Dispatch
import Synchronization

extension ArraySlice where Element: Sendable {
    /// The results of a function for all elements, in their order, computed on all cores.
    func concurrentMap<Result: Sendable>(inBlocksOf size: Int = 128, _ transform: @Sendable (Element) -> Result) -> [Result] {
        let blocks = (count + size - 1) / size
        guard blocks > 1 else { return map(transform) }
        let results = Mutex([[Result]](repeating: [], count: blocks))
        DispatchQueue.concurrentPerform(iterations: blocks) { block in
            let mapped = dropFirst(block * size).prefix(size).map(transform)
            results.withLock { $0[block] = mapped }
        }
        return results.withLock { Array($0.joined()) }
    }
}
