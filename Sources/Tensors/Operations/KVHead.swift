import CKernels

/// A view of one head's keys, in panels, and values, in rows: in a `KVCache`, or in scratch memory.
///
/// `@safe`: operations check their positions against the memory's capacity, and keep its owner alive.
@safe struct KVHead {
    let keys: UnsafeMutableRawPointer
    let values: UnsafeMutableRawPointer
    let width: Int
    let format: CacheFormat

    private var bytesOfPosition: Int { format.bytes(ofWidth: width) }

    /// The head without its first positions, whole panels of them.
    func dropFirst(_ count: Int) -> KVHead {
        unsafe KVHead(keys: keys + count * bytesOfPosition, values: values + count * bytesOfPosition, width: width, format: format)
    }

    /// Writes one head of some rows of keys and values as the positions from `start` on.
    func store(_ rows: Range<Int>, of k: StridedRows, _ v: StridedRows, head: Int, at start: Int) {
        let column = head * width, panel = KVCache.panel
        switch format {
        case .float32:
            unsafe ck_store_keys(rows.count, width, k[rows.lowerBound, column], k.stride, keys.floats, start)
            for (row, position) in zip(rows, start...) {
                unsafe (values.floats + position * width).update(from: v[row, column], count: width)
            }
        case .float16:
            for (row, position) in zip(rows, start...) {
                unsafe ck_narrow(width, k[row, column], keys.halves + position / panel * panel * width + position % panel, panel)
                unsafe ck_narrow(width, v[row, column], values.halves + position * width, 1)
            }
        case .int8:
            for (row, position) in zip(rows, start...) {
                let first = unsafe keys + position / panel * panel * bytesOfPosition, value = unsafe values + position * bytesOfPosition
                let scale = unsafe (first + panel * width).floats + position % panel
                unsafe ck_narrow_to_bytes(width, k[row, column], first.bytes + position % panel, panel, scale)
                unsafe ck_narrow_to_bytes(width, v[row, column], value.bytes, 1, value + width)
            }
        }
    }

    /// Copies the first positions of a head of the same number type, or widens them into an fp32 head.
    ///
    /// The last panel of keys is copied whole. Its tail may hold any bits: attention scores it, but masks these scores.
    func copy(_ count: Int, from source: KVHead) {
        let paneled = KVCache.paneled(count)
        precondition(format == source.format || format == .float32, "a head is only converted to fp32")
        if source.format == format {
            unsafe keys.copyMemory(from: source.keys, byteCount: paneled * bytesOfPosition)
            unsafe values.copyMemory(from: source.values, byteCount: count * bytesOfPosition)
        } else if source.format == .int8 {
            unsafe ck_widen_byte_keys(paneled / KVCache.panel, width, source.keys.bytes, keys.floats)
            unsafe ck_widen_byte_values(count, width, source.values.bytes, values.floats)
        } else {
            unsafe ck_widen(paneled * width, source.keys.halves, keys.floats)
            unsafe ck_widen(count * width, source.values.halves, values.floats)
        }
    }
}

/// Scratch memory for the attention of one thread: scores, and one head in fp32.
struct AttentionScratch {
    private let storage: Storage
    private let width: Int
    /// Floats of the head's keys, and of its values.
    private let size: Int

    /// Memory for at most so many positions; without a head if the keys and values are read in place.
    init(positions: Int, headWidth: Int, hasHead: Bool = true, pool: BufferPool) {
        (width, size) = (headWidth, hasHead ? KVCache.paneled(positions) * headWidth : 0)
        storage = pool.storage(2 * size + ck_attend_scratch(positions))
    }

    var head: KVHead { unsafe KVHead(keys: storage.base, values: storage.base + size, width: width, format: .float32) }

    var scores: UnsafeMutablePointer<Float> { unsafe storage.base + 2 * size }

    /// Attends over an fp32 head with `rows` queries, of which query `r` sees the first `n + r · step` positions, or a window of them.
    func attend(_ q: StridedRows, rows: Int, over head: KVHead, n: Int, step: Int, window: Int?, into y: StridedRows) {
        let scale = 1 / Float(width).squareRoot()
        if let window, window < n + (rows - 1) * step {
            unsafe ck_attend_window(
                rows, step, n, window, width, q.base, q.stride, head.keys.floats, head.values.floats, width, scale, y.base, y.stride, nil,
                scores)
        } else {
            unsafe ck_attend(
                rows, step, n, width, q.base, q.stride, head.keys.floats, head.values.floats, width, scale, y.base, y.stride, nil, scores)
        }
    }
}

/// A view of rows of floats, which a loop can index without retaining their tensor.
@safe struct StridedRows {
    let base: UnsafeMutablePointer<Float>
    let stride: Int

    subscript(row: Int, column: Int) -> UnsafeMutablePointer<Float> { unsafe base + row * stride + column }

    /// The rows that begin at an element, `stride` floats apart.
    func starting(row: Int, column: Int, stride: Int) -> StridedRows { unsafe StridedRows(base: self[row, column], stride: stride) }
}

extension StridedRows {
    init(_ columns: Columns) { unsafe self.init(base: columns.base, stride: columns.stride) }
}

extension UnsafeMutableRawPointer {
    var floats: UnsafeMutablePointer<Float> { unsafe assumingMemoryBound(to: Float.self) }
    fileprivate var halves: UnsafeMutablePointer<UInt16> { unsafe assumingMemoryBound(to: UInt16.self) }
    fileprivate var bytes: UnsafeMutablePointer<Int8> { unsafe assumingMemoryBound(to: Int8.self) }
}
