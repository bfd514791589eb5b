import CKernels

extension Tape {
    /// x · Wᵀ, plus `residual` if given.
    ///
    /// `x`: [T, K]; `weight`: [N, K]; returns [T, N].
    public func linear(_ x: Tensor, _ weight: Tensor, addedTo residual: Tensor? = nil) -> Tensor {
        let T = x.rows, K = x.width, N = weight.rows
        precondition(weight.shape.count == 2 && weight.width == K, "linear of \(x.shape) needs [N, \(K)], not \(weight.shape)")
        precondition(residual.map { $0.count == T * N } ?? true, "residual \(residual?.shape ?? []) is not [\(T), \(N)]")
        let y = make(
            x.shape.dropLast() + [N], requiresGradient: x.requiresGradient || weight.requiresGradient || residual?.requiresGradient == true)
        unsafe multiply(
            M: T, N: N, K: K, x.base, stride: K, transposedLeft: false, weight, .transposed, into: y.base, addend: residual?.base)
        unsafe record(y) { [self, strips] dy in
            if wantsGradient(x) {
                let slot = gradient(of: x)
                unsafe multiply(
                    M: T, N: K, K: N, dy, stride: N, transposedLeft: false, weight, .plain, into: slot.base, addend: slot.addend)
            }
            if wantsGradient(weight) {
                // dW = dyᵀ · x
                precondition(strips?.last?.upperBound ?? T == T, "\(T) rows are not those that were kept")
                for rows in strips ?? [0..<T] {
                    let (slot, first) = (gradient(of: weight), rows.lowerBound)
                    unsafe multiply(
                        M: N, N: K, K: rows.count, dy + first * N, stride: N, x.base + first * K, stride: K, into: slot.base,
                        addend: slot.addend)
                }
            }
            if let residual { passGradient(of: y, to: residual) }
        }
        return y
    }

    /// Continues with some rows of two matrices [T, …], since no result depends on the others.
    ///
    /// The gradients of dropped rows would be zero. `linear` sums the others in the strips that they were in, so that a weight's
    /// gradient has the same bits as with all rows; from now on it takes these rows alone.
    /// - Parameter kept: Rising, at least one.
    package func keeping(_ kept: [Int], of x: Tensor, _ y: Tensor) -> (Tensor, Tensor) {
        let starts = kept.indices.filter { $0 == 0 || kept[$0] / Int(CK_STRIP) != kept[$0 - 1] / Int(CK_STRIP) }
        strips = zip(starts, starts.dropFirst() + [kept.count]).map { $0..<$1 }
        return (rows(kept, of: x), rows(kept, of: y))
    }

    /// x · y.
    ///
    /// `x`: [M, K]; `y`: [K, N]; returns [M, N].
    public func matmul(_ x: Tensor, _ y: Tensor) -> Tensor {
        let M = x.rows, K = x.width, N = y.width
        precondition(x.shape.count == 2 && y.shape.count == 2 && y.rows == K, "matmul of \(x.shape) and \(y.shape)")
        let z = make([M, N], requiresGradient: x.requiresGradient || y.requiresGradient)
        unsafe multiply(M: M, N: N, K: K, x.base, stride: K, transposedLeft: false, y, .plain, into: z.base, addend: nil)
        unsafe record(z) { [self] dz in
            if wantsGradient(x) {
                // dx = dz · yᵀ
                let slot = gradient(of: x)
                unsafe multiply(
                    M: M, N: K, K: N, dz, stride: N, transposedLeft: false, y, .transposed, into: slot.base, addend: slot.addend)
            }
            if wantsGradient(y) {
                // dy = xᵀ · dz
                let slot = gradient(of: y)
                unsafe multiply(M: K, N: N, K: M, x.base, stride: K, dz, stride: N, into: slot.base, addend: slot.addend)
            }
        }
        return z
    }

    /// C = A · B (+ addend) with B taken from a matrix tensor, packed once for each version if it is a parameter.
    func multiply(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride: Int, transposedLeft: Bool, _ matrix: Tensor, _ side: PackedMatrix.Side,
        into c: UnsafeMutablePointer<Float>, addend: UnsafePointer<Float>?
    ) {
        if let frozen = matrix.frozen {
            precondition(!transposedLeft, "a frozen matrix has no gradient")
            unsafe frozen.multiply(M: M, a, stride: stride, side, into: c, addend: addend, pool: pool) {
                share($0, unit: Int(CK_PANEL), $1)
            }
        } else if let packing = matrix.packing, MatrixProduct.usesKernels {
            unsafe shareProduct(
                M: M, N: N, K: K, a, stride: stride, transposedLeft: transposedLeft, packing.packed(side), into: c, stride: N,
                addend: addend)
        } else {
            unsafe MatrixProduct.compute(
                M: M, N: N, K: K, a, stride: stride, transposed: transposedLeft, matrix.base, stride: matrix.width,
                transposed: side == .transposed, into: c, addend: addend, pool: pool)
        }
    }

    /// C = Aᵀ · B (+ addend): the shape of every weight gradient.
    func multiply(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride aStride: Int, _ b: UnsafePointer<Float>, stride bStride: Int,
        into c: UnsafeMutablePointer<Float>, addend: UnsafePointer<Float>?
    ) {
        guard workers != nil, MatrixProduct.usesKernels else {
            return unsafe MatrixProduct.compute(
                M: M, N: N, K: K, a, stride: aStride, transposed: true, b, stride: bStride, transposed: false, into: c, addend: addend,
                pool: pool)
        }
        let packed = pool.storage(ck_packed_size(K, N))
        nonisolated(unsafe) let b = unsafe b
        share(N, unit: Int(CK_PANEL)) { unsafe ck_pack(b + $0.lowerBound, bStride, K, $0.count, 0, packed.base + $0.lowerBound * K) }
        unsafe shareProduct(M: M, N: N, K: K, a, stride: aStride, transposedLeft: true, packed, into: c, stride: N, addend: addend)
    }

    /// C = A · B (+ addend) with B packed, shared among the workers: by columns, or by rows if B is as narrow as an adapter's factor.
    private func shareProduct(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride: Int, transposedLeft: Bool, _ packed: Storage,
        into c: UnsafeMutablePointer<Float>, stride cStride: Int, addend: UnsafePointer<Float>?
    ) {
        nonisolated(unsafe) let (a, c, addend) = unsafe (a, c, addend)
        let isNarrow = N <= 2 * Int(CK_PANEL)
        // Twelve rows are a whole number of tiles with every instruction set.
        share(isNarrow ? M : N, unit: isNarrow ? 12 : Int(CK_PANEL)) { part in
            let (rows, columns) = isNarrow ? (part, 0..<N) : (0..<M, part)
            let place = rows.lowerBound * cStride + columns.lowerBound
            unsafe ck_gemm(
                rows.count, columns.count, K, a + rows.lowerBound * (transposedLeft ? 1 : stride), stride, transposedLeft ? 1 : 0,
                packed.base + columns.lowerBound * K, c + place, cStride, addend.map { unsafe $0 + place })
        }
    }

    /// Adds dLoss/doutput to dLoss/dtensor, as the last thing that is done with it: the memory itself is handed on if it can be.
    func passGradient(of output: Tensor, to tensor: Tensor) {
        guard wantsGradient(tensor), let gradient = output.gradient else { return }
        if tensor.parameterOffset == nil && tensor.gradient == nil {
            tensor.gradient = gradient
        } else {
            unsafe add(gradient.base, count: tensor.count, to: self.gradient(of: tensor))
        }
    }

    /// Adds `count` floats to a gradient slot.
    func add(_ x: UnsafePointer<Float>, count: Int, to slot: GradientSlot) {
        if slot.isFresh { unsafe slot.base.update(from: x, count: count) } else { unsafe ck_add(count, x, slot.base) }
    }
}

/// Low-rank factors beside one matrix W [N, K]: parts of its rows get W + s·B·A (LoRA, arXiv:2106.09685, section 4.1).
///
/// The first factors of all parts lie on top of each other, so that queries, keys and values need one product with x.
public struct LowRankTerm: Sendable {
    /// The second factor of some rows of W.
    public struct Part: Sendable {
        /// B: [rows of W, r].
        public let factor: Tensor
        /// Which rows of W, which are columns of W's outputs.
        public let columns: Range<Int>

        /// The factor of these columns.
        public init(_ factor: Tensor, columns: Range<Int>) {
            precondition(factor.shape.count == 2 && factor.rows == columns.count, "a factor of \(factor.shape) for columns \(columns)")
            self.factor = factor
            self.columns = columns
        }
    }

    /// A: [parts · r, K], in the order of the parts.
    public let first: Tensor
    /// In any order, none overlapping.
    public let parts: [Part]
    /// s.
    public let scale: Float
    let rank: Int

    /// Factors of one rank.
    public init(first: Tensor, parts: [Part], scale: Float) {
        rank = parts.first?.factor.width ?? 0
        precondition(
            rank > 0 && parts.allSatisfy { [rank] in $0.factor.width == rank } && first.shape.count == 2
                && first.rows == parts.count * rank,
            "a first factor of \(first.shape) for parts of \(parts.map(\.factor.shape))")
        self.first = first
        self.parts = parts
        self.scale = scale
    }
}

extension Tape {
    /// Adds s · (x · Aᵀ) · Bᵀ to the columns of each part, in place.
    ///
    /// `x`: [T, K]; `y`: [T, N], made by an operation of this tape and not read yet; returns `y`.
    public func adding(_ term: LowRankTerm, of x: Tensor, to y: Tensor) -> Tensor {
        let T = x.rows, K = x.width, N = y.width
        precondition(term.first.width == K && y.rows == T, "low-rank factors \(term.first.shape) of \(x.shape) to \(y.shape)")
        precondition(term.parts.allSatisfy { $0.columns.upperBound <= N }, "low-rank columns reach past \(N)")
        precondition(
            y.requiresGradient || !(wantsGradient(x) || learns(term)), "low-rank factors learn beside a result that has no gradient")
        let h = unsafe addUpdate(term, rows: T, of: x.base, to: y.base, width: N)
        unsafe recordAddition(to: y) { [self] dy in
            let slot = wantsGradient(x) ? gradient(of: x) : nil
            unsafe addUpdateGradient(
                term, rows: T, of: x.base, projected: h, dy, width: N, into: slot?.base, addend: slot.flatMap { unsafe $0.addend })
            withExtendedLifetime(slot) {}
        }
        return y
    }

    /// Whether a gradient of any factor is wanted.
    func learns(_ term: LowRankTerm) -> Bool {
        wantsGradient(term.first) || term.parts.contains { wantsGradient($0.factor) }
    }

    /// y += s · (x · Aᵀ) · Bᵀ; returns s · x · Aᵀ [T, parts · r], which the gradient needs.
    ///
    /// `x`: [T, K]; `y`: [T, `width`].
    func addUpdate(
        _ term: LowRankTerm, rows T: Int, of x: UnsafePointer<Float>, to y: UnsafeMutablePointer<Float>, width N: Int
    ) -> Storage {
        let K = term.first.width, R = term.first.rows, r = term.rank
        let h = pool.storage(T * R)
        unsafe multiply(M: T, N: R, K: K, x, stride: K, transposedLeft: false, term.first, .transposed, into: h.base, addend: nil)
        unsafe ck_scale(T * R, term.scale, h.base)
        for (i, part) in term.parts.enumerated() {
            unsafe addProduct(
                M: T, N: part.columns.count, K: r, h.base + i * r, stride: R, part.factor, .transposed,
                into: y + part.columns.lowerBound, stride: N)
        }
        return h
    }

    /// Adds to the gradients of the factors that learn; sets `dx` to the gradient of x plus `addend`, if it is given.
    ///
    /// `x`: [T, K]; `h`: the result of `addUpdate`; `dy`: [T, `width`]; `dx`, `addend`: [T, K].
    func addUpdateGradient(
        _ term: LowRankTerm, rows T: Int, of x: UnsafePointer<Float>, projected h: Storage, _ dy: UnsafePointer<Float>, width N: Int,
        into dx: UnsafeMutablePointer<Float>?, addend: UnsafePointer<Float>?
    ) {
        let K = term.first.width, R = term.first.rows, r = term.rank
        for (i, part) in term.parts.enumerated() where wantsGradient(part.factor) {
            // dB = dyᵀ · (s · x · Aᵀ)
            let slot = gradient(of: part.factor)
            unsafe multiply(
                M: part.columns.count, N: r, K: T, dy + part.columns.lowerBound, stride: N, h.base + i * r, stride: R, into: slot.base,
                addend: slot.addend)
        }
        guard unsafe dx != nil || wantsGradient(term.first) else { return }
        // s · dy · B
        let dh = pool.zeros(T * R)
        for (i, part) in term.parts.enumerated() {
            unsafe addProduct(
                M: T, N: r, K: part.columns.count, dy + part.columns.lowerBound, stride: N, part.factor, .plain, into: dh.base + i * r,
                stride: R)
        }
        unsafe ck_scale(T * R, term.scale, dh.base)
        if wantsGradient(term.first) {
            let slot = gradient(of: term.first)
            unsafe multiply(M: R, N: K, K: T, dh.base, stride: R, x, stride: K, into: slot.base, addend: slot.addend)
        }
        if let dx = unsafe dx {
            unsafe multiply(M: T, N: K, K: R, dh.base, stride: R, transposedLeft: false, term.first, .plain, into: dx, addend: addend)
        }
        withExtendedLifetime((dh, h)) {}
    }

    /// C += A · B with rows of C further apart than they are wide; B is a matrix tensor, as in `multiply`.
    private func addProduct(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride: Int, _ matrix: Tensor, _ side: PackedMatrix.Side,
        into c: UnsafeMutablePointer<Float>, stride cStride: Int
    ) {
        if MatrixProduct.usesKernels, let packing = matrix.packing {
            unsafe shareProduct(
                M: M, N: N, K: K, a, stride: stride, transposedLeft: false, packing.packed(side), into: c, stride: cStride, addend: c)
        } else {
            let product = pool.storage(M * N)
            unsafe multiply(M: M, N: N, K: K, a, stride: stride, transposedLeft: false, matrix, side, into: product.base, addend: nil)
            for row in 0..<M { unsafe ck_add(N, product.base + row * N, c + row * cStride) }
            withExtendedLifetime(product) {}
        }
    }
}

extension LowRankTerm {
    /// Adds s · B · A to the rows of a matrix.
    ///
    /// `matrix`: [N, K]; the caller must call `didChange` on its parameters.
    public func merge(into matrix: Tensor) {
        let K = first.width, pool = BufferPool()
        precondition(
            matrix.width == K && parts.allSatisfy { $0.columns.upperBound <= matrix.rows },
            "low-rank factors of \(first.shape) into \(matrix.shape)")
        for (i, part) in parts.enumerated() {
            let factor = pool.storage(part.factor.count)
            unsafe factor.base.update(from: part.factor.base, count: part.factor.count)
            unsafe ck_scale(part.factor.count, scale, factor.base)
            let rows = unsafe matrix.base + part.columns.lowerBound * K
            unsafe MatrixProduct.compute(
                M: part.columns.count, N: K, K: rank, factor.base, stride: rank, transposed: false, first.base + i * rank * K, stride: K,
                transposed: false, into: rows, addend: rows, pool: pool)
            withExtendedLifetime(factor) {}
        }
    }
}
