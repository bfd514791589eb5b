import CKernels

#if canImport(Accelerate)
    import Accelerate
#else
    import COpenBLAS
#endif

/// The matrix product C = A · B (+ addend) on one core, by our packed kernels or by the system's BLAS.
///
/// The kernels give each row the same bits in any batch, which BLAS libraries do not promise; they are used wherever they have
/// vector code (x86-64 with AVX2 or AVX-512, arm64 Linux). BLAS serves the other machines that have it, and is the reference in tests.
public enum MatrixProduct {
    /// Whether our kernels are used on this machine; if so, results do not depend on how rows are batched.
    public static let usesKernels = ck_gemm_is_fast() == 1 || !hasBLAS

    /// Whether the system has a BLAS library: always on Apple platforms, and on others if OpenBLAS is installed.
    public static let hasBLAS: Bool = {
        #if canImport(Accelerate)
            true
        #else
            cob_is_installed() == 1
        #endif
    }()

    /// The vector instructions that the kernels use here: `avx512`, `avx2` or `baseline`.
    public static let instructionSet = unsafe String(cString: ck_instruction_set())

    /// A: [M, K] (or [K, M] if transposed), B: [K, N] (or [N, K] if transposed), rows `stride` apart; C: [M, N].
    ///
    /// `addend`: [M, N], may be C itself.
    static func compute(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride aStride: Int, transposed aTransposed: Bool, _ b: UnsafePointer<Float>,
        stride bStride: Int, transposed bTransposed: Bool, into c: UnsafeMutablePointer<Float>,
        addend: UnsafePointer<Float>?, pool: BufferPool
    ) {
        guard usesKernels else {
            unsafe computeWithBLAS(
                M: M, N: N, K: K, a, stride: aStride, transposed: aTransposed, b, stride: bStride, transposed: bTransposed, into: c,
                addend: addend)
            return
        }
        let packed = pool.storage(ck_packed_size(K, N))
        unsafe ck_pack(b, bStride, K, N, bTransposed ? 1 : 0, packed.base)
        unsafe ck_gemm(M, N, K, a, aStride, aTransposed ? 1 : 0, packed.base, c, N, addend)
        withExtendedLifetime(packed) {}
    }

    /// The same product by the system's BLAS, which has to be there.
    static func computeWithBLAS(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride aStride: Int, transposed aTransposed: Bool, _ b: UnsafePointer<Float>,
        stride bStride: Int, transposed bTransposed: Bool, into c: UnsafeMutablePointer<Float>,
        addend: UnsafePointer<Float>?
    ) {
        guard M > 0 && N > 0 else { return }
        if let addend = unsafe addend, unsafe addend != UnsafePointer(c) { unsafe c.update(from: addend, count: M * N) }
        #if canImport(Accelerate)
            unsafe cblas_sgemm(
                CblasRowMajor, aTransposed ? CblasTrans : CblasNoTrans, bTransposed ? CblasTrans : CblasNoTrans, .init(M), .init(N),
                .init(K), 1, a, .init(aStride), b, .init(bStride), addend == nil ? 0 : 1, c, .init(N))
        #else
            unsafe cob_sgemm(
                aTransposed ? 1 : 0, bTransposed ? 1 : 0, CInt(M), CInt(N), CInt(K), a, CInt(aStride), b, CInt(bStride),
                addend == nil ? 0 : 1, c, CInt(N))
        #endif
    }

    /// Speed of the product that the engine uses, or of BLAS if the system has it, on one core, in floating-point operations a second.
    public static func measuredFlops(M: Int, N: Int, K: Int, repetitions: Int, usingBLAS: Bool, elapsed: (() -> Void) -> Double) -> Double {
        let a = Storage(count: M * K), b = Storage(count: K * N), c = Storage(count: M * N)
        a.fill(0.5)
        b.fill(0.25)
        let packed = Storage(count: ck_packed_size(K, N))
        unsafe ck_pack(b.base, N, K, N, 0, packed.base)
        let seconds = elapsed {
            for _ in 0..<repetitions {
                if usingBLAS {
                    unsafe computeWithBLAS(
                        M: M, N: N, K: K, a.base, stride: K, transposed: false, b.base, stride: N, transposed: false, into: c.base,
                        addend: nil)
                } else {
                    unsafe ck_gemm(M, N, K, a.base, K, 0, packed.base, c.base, N, nil)
                }
            }
        }
        withExtendedLifetime((a, b, c, packed)) {}
        return 2 * Double(M * N * K) * Double(repetitions) / seconds
    }
}

/// The storage format of frozen matrices.
public enum FrozenForm: Int32, Sendable, Hashable, CaseIterable {
    /// As they are.
    case float32
    /// Rounded to 8 significant bits, in half the memory; exact for weights that were stored in bfloat16.
    case bfloat16
    /// As whole numbers of 8 bits with a scale for each 64 of a row, in a quarter of the memory.
    case int8
}

/// A matrix W [N, K] that no longer changes: held once, in the panels of the product kernels, for x · Wᵀ and y · W alike.
///
/// `Sendable`: it is filled before it is shared, and read-only from then on.
final class FrozenMatrix: Sendable {
    let rows: Int
    let columns: Int
    private let form: FrozenForm
    private let panels: Storage
    /// Floats' worth of memory that 32 rows take.
    private let panelSize: Int

    /// Zeros.
    init(rows: Int, columns: Int, form: FrozenForm) {
        (self.rows, self.columns, self.form) = (rows, columns, form)
        panelSize = ck_panel_size(form.rawValue, columns) / MemoryLayout<Float>.size
        // Rows that the last panel has beyond those of the matrix stay zero: they are multiplied too.
        panels = Storage(count: (rows + Self.panelRows - 1) / Self.panelRows * panelSize)
    }

    private static let panelRows = Int(CK_PANEL)

    /// Takes over rows of W, rounded to the form.
    func write(_ values: UnsafePointer<Float>, rows: Range<Int>) {
        unsafe ck_freeze(form.rawValue, rows.lowerBound, rows.count, columns, values, columns, panels.base)
    }

    /// Copies rows of W as they are held.
    func read(_ rows: Range<Int>, into values: UnsafeMutablePointer<Float>) {
        unsafe ck_thaw(form.rawValue, rows.lowerBound, rows.count, columns, panels.base, values, columns)
    }

    /// C = A · Wᵀ or A · W, plus `addend`; columns of C, and rows of A, are cut in pieces, which `share` has done.
    func multiply(
        M: Int, _ a: UnsafePointer<Float>, stride: Int, _ side: PackedMatrix.Side, into c: UnsafeMutablePointer<Float>,
        addend: UnsafePointer<Float>?, pool: BufferPool, share: (_ count: Int, _ piece: @escaping @Sendable (Range<Int>) -> Void) -> Void
    ) {
        let (N, K) = (rows, columns), roundedSize = form == .int8 ? ck_rounded_size(M, K) : 0
        nonisolated(unsafe) let (a, c, addend) = unsafe (a, c, addend)
        switch side {
        case .transposed where roundedSize > 0:
            let rounded = pool.storage(roundedSize / MemoryLayout<Float>.size)
            share(M) { rows in
                unsafe ck_round(rows.lowerBound, rows.count, K, a + rows.lowerBound * stride, stride, rounded.base)
            }
            share(N) { [self] columns in
                let first = columns.lowerBound
                unsafe ck_rounded_gemm(
                    M, columns.count, K, rounded.base, panels.base + first / Self.panelRows * panelSize, c + first, N,
                    addend.map { unsafe $0 + first })
            }
        case .transposed:
            share(N) { [self] columns in
                let first = columns.lowerBound
                unsafe ck_frozen_gemm(
                    form.rawValue, M, columns.count, K, a, stride, panels.base + first / Self.panelRows * panelSize, c + first, N,
                    addend.map { unsafe $0 + first })
            }
        case .plain:
            share(K) { [self] columns in
                unsafe ck_frozen_gemm_back(
                    form.rawValue, M, N, K, a, stride, panels.base, columns.lowerBound, columns.count, c, K, addend)
            }
        }
    }
}

/// A benchmark of memory bandwidth, which reads one buffer over and over.
public struct MemoryReading: Sendable {
    private let storage: Storage

    /// So many floats.
    public init(count: Int) { storage = Storage(count: count) }

    /// Bytes a second on one core; `elapsed` measures seconds.
    public func bytesPerSecond(repetitions: Int, elapsed: (() -> Void) -> Double) -> Double {
        var isFinite = true
        let seconds = elapsed {
            for _ in 0..<repetitions where isFinite { isFinite = unsafe ck_all_finite(storage.count, storage.base) == 1 }
        }
        precondition(isFinite, "zeros are finite")
        return 4 * Double(storage.count) * Double(repetitions) / seconds
    }
}
