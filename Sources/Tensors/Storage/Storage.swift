import CKernels
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Contiguous fp32 memory, aligned to a cache line, owned by this object.
///
/// `@unchecked Sendable`: the pointer never changes and is freed once, in `deinit`; concurrent access is controlled by the
/// owners of the storage (parameters are written only between parallel sections, a tape's tensors only by its own thread).
@safe public final class Storage: @unchecked Sendable {
    /// The first float.
    @usableFromInline package let base: UnsafeMutablePointer<Float>
    /// How many floats are in use.
    public let count: Int
    private let capacity: Int
    private let pool: BufferPool?

    /// Zeros that belong to no pool.
    public convenience init(count: Int) {
        unsafe self.init(adopting: Storage.allocate(count), count: count, capacity: count, pool: nil)
        fill(0)
    }

    /// Arbitrary contents that belong to no pool.
    convenience init(unwritten count: Int) {
        unsafe self.init(adopting: Storage.allocate(count), count: count, capacity: count, pool: nil)
    }

    init(adopting base: UnsafeMutablePointer<Float>, count: Int, capacity: Int, pool: BufferPool?) {
        unsafe self.base = base
        self.count = count
        self.capacity = capacity
        self.pool = pool
    }

    deinit {
        if let pool { unsafe pool.takeBack(base, capacity: capacity) } else { unsafe base.deallocate() }
    }

    static func allocate(_ count: Int, isFilled: Bool = true) -> UnsafeMutablePointer<Float> {
        let bytes = max(count, 1) * MemoryLayout<Float>.stride
        let isLarge = isFilled && bytes >= hugePage
        let memory = UnsafeMutableRawPointer.allocate(byteCount: bytes, alignment: isLarge ? hugePage : 64)
        #if os(Linux)
            // Fewer page faults and TLB misses; if the system declines, nothing is lost.
            if isLarge { _ = unsafe madvise(memory, bytes, MADV_HUGEPAGE) }
        #endif
        return unsafe memory.bindMemory(to: Float.self, capacity: max(count, 1))
    }

    private static let hugePage = 1 << 21

    /// Sets every float.
    public func fill(_ value: Float) {
        unsafe base.update(repeating: value, count: count)
    }

    /// Copies all floats of a storage of the same length.
    public func copy(from other: Storage) {
        precondition(other.count == count, "cannot copy \(other.count) floats into \(count)")
        unsafe base.update(from: other.base, count: count)
    }

    /// Writes `values` from position `start` on.
    public func write(_ values: [Float], at start: Int = 0) {
        precondition(start >= 0 && start + values.count <= count, "\(values.count) floats at \(start) do not fit into \(count)")
        unsafe values.withUnsafeBufferPointer { source in
            if let first = source.baseAddress { unsafe (base + start).update(from: first, count: source.count) }
        }
    }

    /// A copy of a range.
    public func read(_ range: Range<Int>) -> [Float] {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "range \(range) is outside 0..<\(count)")
        return unsafe Array(UnsafeBufferPointer(start: base + range.lowerBound, count: range.count))
    }

    /// A copy of all floats.
    public var floats: [Float] { read(0..<count) }

    /// Lends the floats for reading.
    public func withSpan<Result>(_ body: (Span<Float>) throws -> Result) rethrows -> Result {
        try unsafe body(Span(_unsafeElements: UnsafeBufferPointer(start: base, count: count)))
    }
}

extension Storage {
    /// Whether no number of a range is infinite or NaN.
    public func isFinite(in range: Range<Int>) -> Bool {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "range \(range) of \(count) floats")
        return unsafe ck_all_finite(range.count, base + range.lowerBound) == 1
    }
}

extension Storage {
    /// Lends the floats of a range for writing, so that a reader of files can fill them without memory of its own.
    public func withMutableSpan<Result, Failure: Error>(
        _ range: Range<Int>, _ body: (inout MutableSpan<Float>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "range \(range) is outside 0..<\(count)")
        var span = unsafe MutableSpan(_unsafeStart: base + range.lowerBound, count: range.count)
        defer { withExtendedLifetime(self) {} }
        return try body(&span)
    }
}

extension Storage {
    /// Adds a range of another storage.
    func add(_ range: Range<Int>, of other: Storage) {
        precondition(range.lowerBound >= 0 && range.upperBound <= min(count, other.count), "range \(range) of \(count) floats")
        unsafe ck_add(range.count, other.base + range.lowerBound, base + range.lowerBound)
    }

    /// Copies a range of another storage.
    func copy(_ range: Range<Int>, from other: Storage) {
        precondition(range.lowerBound >= 0 && range.upperBound <= min(count, other.count), "range \(range) of \(count) floats")
        unsafe (base + range.lowerBound).update(from: other.base + range.lowerBound, count: range.count)
    }

    /// Sets a range to zero.
    func clear(_ range: Range<Int>) {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "range \(range) of \(count) floats")
        unsafe (base + range.lowerBound).update(repeating: 0, count: range.count)
    }
}

/// The system's allocator, which everything of the process shares.
public enum Allocator {
    /// From this size up a block is given back to the system once it is freed, in bytes.
    private static let largeBlock: Int32 = 1 << 20

    /// Stops the allocator from keeping large blocks; for a program to call once, before it works.
    ///
    /// glibc keeps blocks of up to 32 MB for later, once some of that size were freed, and puts small ones into them: the default GRPO
    /// run held a fifth more at its peak, and more with every generation, and was no faster.
    public static func returnLargeBlocks() { ck_return_large_blocks(largeBlock) }
}

/// A pool that recycles float buffers by size class, so that a step in a hot loop allocates nothing after the first.
///
/// Lengths are rounded up to an eighth of their power of two; returned memory stays with the pool for the next request. If nothing fits,
/// free buffers are released first: a pool never holds more than a quarter above its peak use. Without that, batches that grow step by step
/// would leave a set of buffers of each size behind.
public final class BufferPool: Sendable {
    private struct Shelf: Sendable {
        // Each address is owned by the shelf alone while it is there.
        var free: [Int: [UInt]] = [:]
        /// Floats of all buffers, of those in use, and the most that were in use at once.
        var held = 0, used = 0, busiest = 0

        /// The smallest free buffer from a size class up to twice its size: batches vary in length from step to step, and a pool
        /// that kept buffers for each length apart would grow to several times the largest batch.
        mutating func take(_ least: Int) -> (address: UInt, capacity: Int)? {
            var capacity = least
            while capacity <= 2 * least {
                if let address = free[capacity]?.popLast() {
                    use(capacity)
                    return (address, capacity)
                }
                capacity = BufferPool.sizeClass(capacity + 1)
            }
            return nil
        }

        mutating func use(_ capacity: Int) {
            used += capacity
            busiest = max(busiest, used)
        }

        /// Counts a new buffer in, and takes out the largest free ones that it leaves no room for.
        mutating func makeRoom(for capacity: Int) -> [UInt] {
            use(capacity)
            held += capacity
            var leaving: [UInt] = []
            while held > busiest + busiest / 4, let largest = free.keys.filter({ free[$0]?.isEmpty == false }).max(),
                let address = free[largest]?.popLast()
            {
                held -= largest
                leaving.append(address)
            }
            return leaving
        }
    }
    private let shelf = Mutex(Shelf())

    /// An empty pool.
    public init() {}

    deinit { drain() }

    /// A storage of `count` floats with arbitrary contents.
    public func storage(_ count: Int) -> Storage { storage(count, isFilled: true) }

    /// The same; if it may stay unfilled in large parts, those take no memory.
    func storage(_ count: Int, isFilled: Bool) -> Storage {
        let least = Self.sizeClass(count)
        if let (address, capacity) = shelf.withLock({ $0.take(least) }),
            let base = unsafe UnsafeMutablePointer<Float>(bitPattern: address)
        {
            return unsafe Storage(adopting: base, count: count, capacity: capacity, pool: self)
        }
        Self.release(shelf.withLock { $0.makeRoom(for: least) })
        return unsafe Storage(adopting: Storage.allocate(least, isFilled: isFilled), count: count, capacity: least, pool: self)
    }

    /// A storage of `count` zeros.
    public func zeros(_ count: Int) -> Storage {
        let storage = storage(count)
        storage.fill(0)
        return storage
    }

    /// Frees the unused buffers of the pool.
    public func drain() {
        let free = shelf.withLock { shelf in
            defer {
                shelf.free = [:]
                (shelf.held, shelf.busiest) = (shelf.used, shelf.used)
            }
            return shelf.free
        }
        Self.release(free.values.joined())
    }

    /// Floats that the pool holds, in use or free.
    package var held: Int { shelf.withLock { $0.held } }

    private static func release(_ addresses: some Sequence<UInt>) {
        for address in addresses { unsafe UnsafeMutablePointer<Float>(bitPattern: address)?.deallocate() }
    }

    func takeBack(_ base: UnsafeMutablePointer<Float>, capacity: Int) {
        let address = UInt(bitPattern: base)
        shelf.withLock {
            $0.used -= capacity
            $0.free[capacity, default: []].append(address)
        }
    }

    static func sizeClass(_ count: Int) -> Int {
        guard count > 128 else { return 128 }
        let step = 1 << (Int.bitWidth - 1 - (count - 1).leadingZeroBitCount - 3)
        return (count + step - 1) / step * step
    }
}

/// A stack of buffer pools for the threads that are computing: as many as were ever in use at once, the last returned first.
///
/// A pool's contents never affect a result, so it does not matter which thread gets which.
package final class PoolStack: Sendable {
    private let idle = Mutex<[BufferPool]>([])

    /// No pools yet.
    package init() {}

    /// A pool for exclusive use.
    package func take() -> BufferPool { idle.withLock { $0.popLast() } ?? BufferPool() }

    /// Gives a pool back for the next.
    package func giveBack(_ pool: BufferPool) { idle.withLock { $0.append(pool) } }

    /// Floats that the pools at rest hold.
    package var held: Int { idle.withLock { $0.reduce(0) { $0 + $1.held } } }

    /// Lends a pool for one piece of work.
    package func lending<Result>(_ work: (BufferPool) -> Result) -> Result {
        let pool = take()
        defer { giveBack(pool) }
        return work(pool)
    }
}
