import CKernels
import COpenBLAS

/// The matrix product C = A · B (+ addend) on one core, by our packed kernels or by the system's BLAS.
///
/// The kernels give each row the same bits in any batch, which BLAS libraries do not promise; they are used wherever they have
/// vector code (x86-64 with AVX2 or AVX-512, arm64). BLAS serves the other machines that have it, and is the reference in tests.
public enum MatrixProduct {
    /// Whether our kernels are used on this machine; if so, results do not depend on how rows are batched.
    public static let usesKernels = ck_gemm_is_fast() == 1 || !hasBLAS

    /// Whether the system has a BLAS library: Accelerate on macOS, and OpenBLAS on Linux if it is installed.
    public static let hasBLAS: Bool = cob_is_installed() == 1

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
        unsafe cob_sgemm(
            aTransposed ? 1 : 0, bTransposed ? 1 : 0, CInt(M), CInt(N), CInt(K), a, CInt(aStride), b, CInt(bStride),
            addend == nil ? 0 : 1, c, CInt(N))
    }

    /// Speed of the product that the engine uses, or of BLAS if the system has it, on one core, in floating-point operations a second.
    public static func measuredFlops(M: Int, N: Int, K: Int, repetitions: Int, usingBLAS: Bool, elapsed: (() -> Void) -> Double) -> Double {
        let b = Storage(count: K * N)
        b.fill(0.25)
        let packed = Storage(count: ck_packed_size(K, N))
        unsafe ck_pack(b.base, N, K, N, 0, packed.base)
        defer { withExtendedLifetime((b, packed)) {} }
        return speed(M: M, N: N, K: K, repetitions: repetitions, elapsed: elapsed) { a, c in
            if usingBLAS {
                unsafe computeWithBLAS(
                    M: M, N: N, K: K, a.base, stride: K, transposed: false, b.base, stride: N, transposed: false, into: c.base, addend: nil)
            } else {
                unsafe ck_gemm(M, N, K, a.base, K, 0, packed.base, c.base, N, nil)
            }
        }
    }

    /// Times a product of A [M, K] into C [M, N], and returns its operations a second.
    static func speed(
        M: Int, N: Int, K: Int, repetitions: Int, elapsed: (() -> Void) -> Double, of product: @escaping (Storage, Storage) -> Void
    ) -> Double {
        let a = Storage(count: M * K)
        let c = Storage(count: M * N)
        a.fill(0.5)
        let seconds = elapsed { for _ in 0..<repetitions { product(a, c) } }
        withExtendedLifetime((a, c)) {}
        return 2 * Double(M * N * K) * Double(repetitions) / seconds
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
