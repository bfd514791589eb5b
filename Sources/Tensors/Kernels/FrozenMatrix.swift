import CKernels

/// The storage format of frozen matrices.
public enum FrozenForm: Int32, Sendable, Hashable, CaseIterable {
    /// As they are.
    case float32
    /// Rounded to 8 significant bits, in half the memory; exact for weights that were stored in bfloat16.
    case bfloat16
    /// As whole numbers of 8 bits with a scale for each 64 of a row, in a quarter of the memory.
    case int8

    /// The kernels' type of dot product for x · Wᵀ or y · W on this processor; nil if the product takes none.
    fileprivate func dotType(_ side: PackedMatrix.Side, at precision: Precision) -> Int32? {
        let type = ck_dot_type(rawValue, side == .plain ? 1 : 0)
        return precision == .fastest && type != CK_DOT_NONE ? type : nil
    }

    /// The arithmetic of x · Wᵀ on this processor.
    func arithmetic(at precision: Precision) -> Arithmetic {
        switch dotType(.transposed, at: precision).map(Int.init) {
        case CK_DOT_BFLOAT16: .bfloat16
        case CK_DOT_INT16: .int16
        case CK_DOT_INT8: .int8
        default: self == .int8 && ck_rounded_size(1, 1) > 0 ? .int8By16 : .float32
        }
    }

    /// The speed of x · Wᵀ with such a matrix on one core, in operations a second; `elapsed` measures seconds.
    package func measuredOperations(
        at precision: Precision, M: Int, N: Int, K: Int, repetitions: Int, elapsed: (() -> Void) -> Double
    ) -> Double {
        let matrix = FrozenMatrix(rows: N, columns: K, form: self, precision: precision), tape = Tape(recording: false)
        return MatrixProduct.speed(M: M, N: N, K: K, repetitions: repetitions, elapsed: elapsed) { a, c in
            unsafe matrix.multiply(M: M, a.base, stride: K, .transposed, into: c.base, addend: nil, on: tape)
        }
    }
}

/// A matrix W [N, K] that no longer changes: held once, in the panels of the product kernels, for x · Wᵀ and y · W alike.
///
/// `Sendable`: it is filled before it is shared, and read-only from then on.
final class FrozenMatrix: Sendable {
    let rows: Int
    let columns: Int
    private let form: FrozenForm
    private let precision: Precision
    /// Whether the bytes of `FrozenForm.int8` have a scale for each 256 numbers, and those of the other factor too.
    private let isCoarse: Bool
    private let panels: Storage
    /// The largest magnitude of each row, by which products in int16 scale it; filled only at the fastest precision.
    private let largest: Storage
    /// Floats' worth of memory that 32 rows take.
    private let panelSize: Int

    /// Zeros.
    init(rows: Int, columns: Int, form: FrozenForm, precision: Precision = .exact, isCoarse: Bool = false) {
        (self.rows, self.columns, self.form, self.precision, self.isCoarse) = (rows, columns, form, precision, isCoarse)
        panelSize = ck_panel_size(form.rawValue, columns) / MemoryLayout<Float>.size
        // Rows that the last panel has beyond those of the matrix stay zero: they are multiplied too.
        let count = (rows + Self.panelRows - 1) / Self.panelRows
        panels = Storage(count: count * panelSize)
        largest = Storage(count: count * Self.panelRows)
    }

    private static let panelRows = Int(CK_PANEL)

    /// The panel that holds a row.
    private func panel(of row: Int) -> UnsafeMutablePointer<Float> { unsafe panels.base + row / Self.panelRows * panelSize }

    /// Takes over rows of W, rounded to the form.
    func write(_ values: UnsafePointer<Float>, rows: Range<Int>) {
        unsafe ck_freeze(
            isCoarse ? Int32(CK_COARSE_INT8) : form.rawValue, rows.lowerBound, rows.count, columns, values, columns, panels.base)
        guard precision == .fastest else { return }
        for first in stride(from: rows.lowerBound / Self.panelRows * Self.panelRows, to: rows.upperBound, by: Self.panelRows) {
            unsafe ck_frozen_largest(form.rawValue, columns, panel(of: first), largest.base + first)
        }
    }

    /// Copies rows of W as they are held.
    func read(_ rows: Range<Int>, into values: UnsafeMutablePointer<Float>) {
        unsafe ck_thaw(form.rawValue, rows.lowerBound, rows.count, columns, panels.base, values, columns)
    }

    /// C = A · Wᵀ or A · W, plus `addend`, on the workers of a tape.
    func multiply(
        M: Int, _ a: UnsafePointer<Float>, stride: Int, _ side: PackedMatrix.Side, into c: UnsafeMutablePointer<Float>,
        addend: UnsafePointer<Float>?, on tape: Tape
    ) {
        let (outputs, inputs) = side == .transposed ? (rows, columns) : (columns, rows), form = form.rawValue
        nonisolated(unsafe) let (a, c, addend) = unsafe (a, c, addend)
        let type = self.form.dotType(side, at: precision).map { isCoarse && $0 == CK_DOT_INT8 ? Int32(CK_DOT_COARSE_INT8) : $0 }
        let isBy16 = side == .transposed && self.form.arithmetic(at: precision) == .int8By16
        // Floats' worth of memory that so many rounded rows take, which is also the offset of the next.
        @Sendable func size(_ rows: Int) -> Int {
            (type.map { ck_dot_size($0, rows, inputs) } ?? (isBy16 ? ck_rounded_size(rows, inputs) : 0)) / MemoryLayout<Float>.size
        }
        let rounded = tape.pool.storage(size(M))
        if type != nil || isBy16 {
            tape.share(M, unit: Int(CK_DOT_ROWS), floats: inputs) { [self] rows in
                let (source, target) = unsafe (a + rows.lowerBound * stride, rounded.base + size(rows.lowerBound))
                guard let type else { return unsafe ck_round(0, rows.count, inputs, source, stride, target) }
                unsafe ck_dot_round(type, rows.count, inputs, source, stride, side == .plain ? largest.base : nil, target)
            }
        }
        tape.shareProduct(M: M, N: outputs, K: inputs) { [self] rows, columns in
            let (m, n, first) = (rows.count, columns.count, columns.lowerBound)
            let (a, rounded) = unsafe (a + rows.lowerBound * stride, rounded.base + size(rows.lowerBound))
            // The kernels of y · W take the first column as an argument.
            let place = rows.lowerBound * outputs + (side == .transposed ? first : 0)
            let (c, addend) = unsafe (c + place, addend.map { unsafe $0 + place })
            switch (side, type) {
            case (.transposed, let type?):
                unsafe ck_dot_gemm(type, form, m, n, inputs, rounded, panel(of: first), largest.base + first, c, outputs, addend)
            case (.transposed, nil) where isBy16: unsafe ck_rounded_gemm(m, n, inputs, rounded, panel(of: first), c, outputs, addend)
            case (.transposed, nil): unsafe ck_frozen_gemm(form, m, n, inputs, a, stride, panel(of: first), c, outputs, addend)
            case (.plain, .some):
                unsafe ck_dot_gemm_back(form, m, inputs, outputs, rounded, panels.base, largest.base, first, n, c, outputs, addend)
            case (.plain, nil): unsafe ck_frozen_gemm_back(form, m, inputs, outputs, a, stride, panels.base, first, n, c, outputs, addend)
            }
        }
    }
}
