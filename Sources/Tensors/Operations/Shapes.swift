import CKernels

extension Tape {
    /// The same numbers in the same order under another shape: a view of the memory of `x`.
    ///
    /// `shape` must hold as many numbers as `x`. Empty gives empty; infinite and NaN pass through.
    public func reshape(_ x: Tensor, to shape: [Int]) -> Tensor {
        precondition(shape.allSatisfy { $0 >= 0 } && shape.reduce(1, *) == x.count, "\(x.shape) does not fill \(shape)")
        let y = Tensor(
            shape: shape, storage: x.storage, offset: x.offset, requiresGradient: isRecording && x.requiresGradient)
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            unsafe add(dy, count: x.count, to: gradient(of: x))
        }
        return y
    }
}

extension Tape {
    /// A matrix with rows and columns exchanged.
    ///
    /// `x`: [M, N]; returns [N, M].
    ///
    /// Empty gives empty; infinite and NaN pass through.
    public func transpose(_ x: Tensor) -> Tensor {
        let M = x.rows, N = x.width
        precondition(x.shape.count == 2, "only a matrix can be transposed, not \(x.shape)")
        let y = make([N, M], requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for row in 0..<M {
            for column in 0..<N { unsafe output[column * M + row] = input[row * N + column] }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            accumulate(gradient(of: x), M * N) { i in unsafe dy[i % N * M + i / N] }
        }
        return y
    }
}

extension Tape {
    /// Some rows of a matrix.
    ///
    /// `x`: [T, C]; `indices`: [n], each in 0..<T; returns [n, C].
    public func rows(_ indices: [Int], of x: Tensor) -> Tensor {
        let T = x.rows, C = x.width
        precondition(indices.allSatisfy { $0 >= 0 && $0 < T }, "a row is outside 0..<\(T)")
        let y = make([indices.count, C], requiresGradient: x.requiresGradient)
        unsafe gather(indices, of: x.base, width: C, into: y.base)
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let dx = unsafe zeroedGradient(of: x)
            unsafe scatter(dy, width: C, onto: indices, of: dx)
        }
        return y
    }

    /// Copies rows of a matrix: `x` is [T, width], `y` [n, width].
    func gather(_ indices: [Int], of x: UnsafePointer<Float>, width: Int, into y: UnsafeMutablePointer<Float>) {
        nonisolated(unsafe) let (x, y) = unsafe (x, y)
        share(indices.count, floats: width) { some in
            for i in some { unsafe (y + i * width).update(from: x + indices[i] * width, count: width) }
        }
    }

    /// Adds the gradients of copied rows, [n, width], to those of the rows that they were copied from, [T, width].
    func scatter(_ dy: UnsafePointer<Float>, width: Int, onto indices: [Int], of dx: UnsafeMutablePointer<Float>) {
        nonisolated(unsafe) let (dy, dx) = unsafe (dy, dx)
        // By columns, since a row may have been copied more than once.
        share(width, unit: 16, floats: indices.count) { columns in
            let first = columns.lowerBound
            for (i, row) in indices.enumerated() { unsafe ck_add(columns.count, dy + i * width + first, dx + row * width + first) }
        }
    }
}

extension Tape {
    /// One element of each row.
    ///
    /// `x`: […, C]; `columns`: one for each row, each in 0..<C; returns […].
    ///
    /// No rows give none; infinite and NaN pass through.
    public func gather(_ x: Tensor, columns: [Int32]) -> Tensor {
        let T = x.rows, C = x.width
        precondition(columns.count == T, "\(columns.count) columns for the \(T) rows of \(x.shape)")
        precondition(columns.allSatisfy { $0 >= 0 && $0 < C }, "a column is outside 0..<\(C)")
        let y = make(x.shape.dropLast(), requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for (row, column) in columns.enumerated() { unsafe output[row] = input[row * C + Int(column)] }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            let dx = unsafe zeroedGradient(of: x)
            for (row, column) in columns.enumerated() { unsafe dx[row * C + Int(column)] += dy[row] }
        }
        return y
    }
}

extension Tape {
    /// The rows of a table.
    ///
    /// `table`: [V, C]; `indices`: [T], each in 0..<V; returns [T, C].
    public func embedding(_ indices: [Int32], table: Tensor) -> Tensor {
        let V = table.rows, C = table.width
        precondition(table.shape.count == 2, "an embedding table is a matrix, not \(table.shape)")
        precondition(indices.allSatisfy { $0 >= 0 && $0 < V }, "an index is outside 0..<\(V)")
        let y = make([indices.count, C], requiresGradient: table.requiresGradient)
        if let frozen = table.frozen {
            // Each number of a frozen row lies in a cache line of its own.
            share(indices.count, floats: 16 * C) { rows in
                for row in rows { unsafe frozen.read(Int(indices[row])..<Int(indices[row]) + 1, into: y.base + row * C) }
            }
        } else {
            unsafe gather(indices.map(Int.init), of: table.base, width: C, into: y.base)
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(table) else { return }
            unsafe scatter(dy, width: C, onto: indices.map(Int.init), of: zeroedGradient(of: table))
        }
        return y
    }
}

extension Tape {
    /// Matrices on top of each other.
    ///
    /// `parts`: at least one, each [T_i, C]; returns [ΣT_i, C].
    ///
    /// A part without rows adds none; infinite and NaN pass through. The same tensor may appear more than once.
    public func concatRows(_ parts: [Tensor]) -> Tensor {
        let C = parts.first?.width ?? 0
        precondition(!parts.isEmpty, "nothing to lay on top of each other")
        precondition(parts.allSatisfy { $0.shape.count == 2 && $0.width == C }, "concatRows of shapes \(parts.map(\.shape))")
        let y = make([parts.reduce(0) { $0 + $1.rows }, C], requiresGradient: parts.contains(where: \.requiresGradient))
        var start = 0
        for part in parts {
            unsafe (y.base + start).update(from: part.base, count: part.count)
            start += part.count
        }
        unsafe record(y) { [self] dy in
            var start = 0
            for part in parts {
                if wantsGradient(part) { unsafe add(dy + start, count: part.count, to: gradient(of: part)) }
                start += part.count
            }
        }
        return y
    }

    /// Matrices beside each other.
    ///
    /// `parts`: at least one, each [T, C_i]; returns [T, ΣC_i].
    ///
    /// A part without columns adds none; infinite and NaN pass through. The same tensor may appear more than once.
    public func concatColumns(_ parts: [Tensor]) -> Tensor {
        let T = parts.first?.rows ?? 0
        precondition(parts.allSatisfy { $0.shape.count == 2 && $0.rows == T }, "concatColumns of shapes \(parts.map(\.shape))")
        return concatenating(parts.map(\.allColumns))
    }

    /// A copy of some columns, in this order, of one or more tensors with the same number of rows.
    package func concatenating(_ parts: [Columns]) -> Tensor {
        precondition(!parts.isEmpty, "nothing to lay beside each other")
        let T = parts[0].tensor.rows
        let width = parts.reduce(0) { $0 + $1.width }
        precondition(parts.allSatisfy { $0.tensor.rows == T }, "columns of shapes \(parts.map(\.tensor.shape))")
        let y = make([T, width], requiresGradient: parts.contains(where: \.tensor.requiresGradient))
        unsafe compute(y) { y in
            var start = 0
            for part in parts {
                let source = StridedRows(part)
                for row in 0..<T { unsafe (y + row * width + start).update(from: source[row, 0], count: part.width) }
                start += part.width
            }
        }
        unsafe record(y) { [self] dy in
            var start = 0
            for part in parts {
                if wantsGradient(part.tensor) {
                    let dPart = unsafe StridedRows(base: zeroedGradient(of: part.tensor) + part.start, stride: part.stride)
                    for row in 0..<T { unsafe ck_add(part.width, dy + row * width + start, dPart[row, 0]) }
                }
                start += part.width
            }
        }
        return y
    }
}
