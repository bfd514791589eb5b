import CKernels
import Platform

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
        if isLarge { unsafe SystemMemory.adviseHugePages(memory, bytes: bytes) }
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
