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
        if let screen = matrix.screen, side == .transposed {
            precondition(unsafe addend == nil && !transposedLeft, "a screened head only gives logits")
            unsafe screen.writeLogits(M: M, of: a, stride: stride, into: c, on: self)
        } else if let frozen = matrix.frozen {
            precondition(!transposedLeft, "a frozen matrix has no gradient")
            unsafe frozen.multiply(M: M, a, stride: stride, side, into: c, addend: addend, on: self)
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
        guard coreCount > 1, MatrixProduct.usesKernels else {
            return unsafe MatrixProduct.compute(
                M: M, N: N, K: K, a, stride: aStride, transposed: true, b, stride: bStride, transposed: false, into: c, addend: addend,
                pool: pool)
        }
        let packed = pool.storage(ck_packed_size(K, N))
        nonisolated(unsafe) let b = unsafe b
        share(N, unit: Int(CK_PANEL), floats: K) {
            unsafe ck_pack(b + $0.lowerBound, bStride, K, $0.count, 0, packed.base + $0.lowerBound * K)
        }
        unsafe shareProduct(M: M, N: N, K: K, a, stride: aStride, transposedLeft: true, packed, into: c, stride: N, addend: addend)
    }

    /// C = A · B (+ addend) with B packed, shared among the workers.
    func shareProduct(
        M: Int, N: Int, K: Int, _ a: UnsafePointer<Float>, stride: Int, transposedLeft: Bool, _ packed: Storage,
        into c: UnsafeMutablePointer<Float>, stride cStride: Int, addend: UnsafePointer<Float>?
    ) {
        nonisolated(unsafe) let (a, c, addend) = unsafe (a, c, addend)
        shareProduct(M: M, N: N, K: K) { rows, columns in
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
        nonisolated(unsafe) let (x, y) = unsafe (x, slot.base)
        shareFloats(count) { [isFresh = slot.isFresh] range in
            let (x, y) = unsafe (x + range.lowerBound, y + range.lowerBound)
            if isFresh { unsafe y.update(from: x, count: range.count) } else { unsafe ck_add(range.count, x, y) }
        }
        withExtendedLifetime(slot) {}
    }
}
