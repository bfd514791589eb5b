import CKernels

extension Tape {
    /// e^x / Σ e^x over each row.
    ///
    /// `x`: […, C]; returns the shape of `x`.
    ///
    /// Empty gives empty. −∞ has probability 0; a row that holds NaN, ∞ or nothing but −∞ becomes NaN.
    public func softmax(_ x: Tensor) -> Tensor {
        let T = x.rows, C = x.width
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for row in 0..<T { _ = unsafe ck_softmax(input + row * C, C, 1, output + row * C) }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            // dx = y · (dy − Σ dy · y)
            let slot = gradient(of: x)
            let output = unsafe y.base, target = unsafe slot.base
            for start in stride(from: 0, to: T * C, by: max(C, 1)) {
                var mean = 0.0
                for i in start..<start + C { unsafe mean += Double(dy[i]) * Double(output[i]) }
                for i in start..<start + C {
                    let contribution = unsafe output[i] * (dy[i] - Float(mean))
                    unsafe target[i] = slot.isFresh ? contribution : target[i] + contribution
                }
            }
            withExtendedLifetime((y, slot)) {}
        }
        return y
    }
}

extension Tape {
    /// x − log Σ e^x over each row, nats.
    ///
    /// `x`: […, C]; returns the shape of `x`.
    ///
    /// Empty gives empty. −∞ stays −∞; a row that holds NaN, ∞ or nothing but −∞ becomes NaN.
    public func logSoftmax(_ x: Tensor) -> Tensor {
        let T = x.rows, C = x.width
        let y = make(x.shape, requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for start in stride(from: 0, to: T * C, by: max(C, 1)) {
            let total = unsafe ck_logsumexp(input + start, C, 1)
            for i in start..<start + C { unsafe output[i] = input[i] - total }
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            // dx = dy − softmax(x) · Σ dy
            let probabilities = pool.storage(T * C)
            unsafe ck_exp(T * C, y.base, probabilities.base)
            let slot = gradient(of: x)
            let probability = unsafe probabilities.base, target = unsafe slot.base
            for start in stride(from: 0, to: T * C, by: max(C, 1)) {
                var sum = 0.0
                for i in start..<start + C { unsafe sum += Double(dy[i]) }
                for i in start..<start + C {
                    let contribution = unsafe dy[i] - probability[i] * Float(sum)
                    unsafe target[i] = slot.isFresh ? contribution : target[i] + contribution
                }
            }
            withExtendedLifetime((probabilities, slot)) {}
        }
        return y
    }
}

extension Tape {
    /// The logprob of one token at each of some rows: head, log-softmax and selection in one, a chunk of rows at a time, so that
    /// rows × vocabulary is never held.
    ///
    /// `x`: [T, C]; `head`: [V, C], with a low-rank `update` if given; `rows`: which rows, [n]; `targets`: their tokens, [n]; returns
    /// [n], nats.
    public func selectedLogprobs(
        _ x: Tensor, head: Tensor, update: LowRankTerm? = nil, rows: [Int], targets: [Int32]
    ) -> Tensor {
        let n = rows.count, C = x.width, V = head.rows
        precondition(head.width == C && targets.count == n, "logprobs of \(targets.count) tokens at \(n) rows with head \(head.shape)")
        precondition(rows.allSatisfy { $0 >= 0 && $0 < x.rows }, "a row is outside 0..<\(x.rows)")
        precondition(targets.allSatisfy { $0 >= 0 && $0 < V }, "a token is outside 0..<\(V)")
        let y = make([n], requiresGradient: x.requiresGradient || head.requiresGradient || update.map(learns) ?? false)
        // The likely tokens of each row, if the backward pass needs no others.
        var likely: [LikelyTokens]? = isRecording && vocabularyTolerance > 0 && update == nil && head.frozen != nil ? [] : nil
        let keepsLogits = isRecording && keepsLogits && likely == nil && update == nil && n * V <= Self.logitsKept
        let chunk = max(1, keepsLogits ? n : min(n, max(Self.rowsAtLeast, Self.logitsAtOnce / V)))
        let gathered = pool.storage(n * C)
        unsafe gather(rows, of: x.base, width: C, into: gathered.base)
        let logsumexps = pool.storage(max(n, 1))
        let logits = pool.storage(chunk * V)
        for start in stride(from: 0, to: n, by: chunk) where !Cancellation.isCancelled {
            let m = min(chunk, n - start)
            unsafe multiply(
                M: m, N: V, K: C, gathered.base + start * C, stride: C, transposedLeft: false, head, .transposed, into: logits.base,
                addend: nil)
            if let update { _ = unsafe addUpdate(update, rows: m, of: gathered.base + start * C, to: logits.base, width: V) }
            share(m, floats: 2 * V) { rows in
                let first = start + rows.lowerBound
                unsafe ck_selected_logprobs(
                    rows.count, V, logits.base + rows.lowerBound * V, Array(targets[first..<first + rows.count]), y.base + first,
                    logsumexps.base + first)
            }
            guard likely != nil else { continue }
            let found = mapRows(m) { [vocabularyTolerance] row in
                unsafe LikelyTokens(
                    logits.base + row * V, count: V, logsumexp: logsumexps.base[start + row], tolerance: vocabularyTolerance)
            }
            if LikelyTokens.areFew(found, of: V) { likely? += found } else { likely = nil }
        }
        withExtendedLifetime(logits) {}
        if let likely, let frozen = head.frozen {
            unsafe record(y) { [self] dy in
                guard wantsGradient(x), likely.count == n else { return }
                let dGathered = pool.storage(n * C)
                unsafe LikelyTokens.writeGradient(of: likely, targets: targets, slopes: dy, head: frozen, to: dGathered.base, on: self)
                unsafe scatter(dGathered.base, width: C, onto: rows, of: zeroedGradient(of: x))
                withExtendedLifetime(dGathered) {}
            }
            return y
        }
        let kept = keepsLogits ? logits : nil
        unsafe record(y) { [self] dy in
            nonisolated(unsafe) let dy = unsafe dy
            let logits = kept ?? pool.storage(chunk * V)
            let dGathered = pool.storage(n * C)
            for start in stride(from: 0, to: n, by: chunk) {
                let m = min(chunk, n - start)
                if kept == nil {
                    unsafe multiply(
                        M: m, N: V, K: C, gathered.base + start * C, stride: C, transposedLeft: false, head, .transposed, into: logits.base,
                        addend: nil)
                }
                let h = update.map { unsafe addUpdate($0, rows: m, of: gathered.base + start * C, to: logits.base, width: V) }
                share(m, floats: 2 * V) { rows in
                    let first = start + rows.lowerBound
                    unsafe ck_selected_logprobs_backward(
                        rows.count, V, logits.base + rows.lowerBound * V, Array(targets[first..<first + rows.count]),
                        logsumexps.base + first, dy + first)
                }
                unsafe multiply(
                    M: m, N: C, K: V, logits.base, stride: V, transposedLeft: false, head, .plain, into: dGathered.base + start * C,
                    addend: nil)
                if let update, let h {
                    let chunk = unsafe dGathered.base + start * C
                    unsafe addUpdateGradient(
                        update, rows: m, of: gathered.base + start * C, projected: h, logits.base, width: V, into: chunk, addend: chunk)
                }
                if wantsGradient(head) {
                    let slot = gradient(of: head)
                    unsafe multiply(
                        M: V, N: C, K: m, logits.base, stride: V, gathered.base + start * C, stride: C, into: slot.base,
                        addend: slot.addend)
                }
            }
            if wantsGradient(x) {
                let dx = unsafe zeroedGradient(of: x)
                unsafe scatter(dGathered.base, width: C, onto: rows, of: dx)
            }
            withExtendedLifetime((logits, dGathered)) {}
        }
        withExtendedLifetime((gathered, logsumexps)) {}
        return y
    }

    /// Floats of logits held at once: small enough for the second-level cache beside the head.
    private static let logitsAtOnce = 1 << 17
    /// The most floats of logits that are kept for a backward pass: 256 MiB.
    package static let logitsKept = 1 << 26
    /// Rows for which a large head is worth reading.
    private static let rowsAtLeast = 128
}

extension Tape {
    /// The sum of all elements, in Double and in order.
    ///
    /// Returns a scalar, shape [].
    ///
    /// The sum of nothing is 0; infinite and NaN follow IEEE 754.
    public func sum(_ x: Tensor) -> Tensor {
        reduce(x, rows: 1, width: x.count, shape: [], factor: 1)
    }

    /// The sum of each row, in Double and in order.
    ///
    /// `x`: […, C]; returns […].
    ///
    /// The sum of an empty row is 0; infinite and NaN follow IEEE 754.
    public func sumOverLast(_ x: Tensor) -> Tensor {
        reduce(x, rows: x.rows, width: x.width, shape: x.shape.dropLast(), factor: 1)
    }

    /// Each of `rows` rows summed and then multiplied by `factor`; shared with the means.
    func reduce(_ x: Tensor, rows: Int, width: Int, shape: [Int], factor: Double) -> Tensor {
        let y = make(shape, requiresGradient: x.requiresGradient)
        let input = unsafe x.base, output = unsafe y.base
        for row in 0..<rows {
            var sum = 0.0
            for i in row * width..<(row + 1) * width { unsafe sum += Double(input[i]) }
            unsafe output[row] = Float(sum * factor)
        }
        unsafe record(y) { [self] dy in
            guard wantsGradient(x) else { return }
            accumulate(gradient(of: x), x.count) { i in unsafe dy[i / width] * Float(factor) }
        }
        return y
    }
}

extension Tape {
    /// The mean of all elements, summed in Double and in order.
    ///
    /// Returns a scalar, shape [].
    ///
    /// The mean of nothing is NaN; infinite and NaN follow IEEE 754.
    public func mean(_ x: Tensor) -> Tensor {
        reduce(x, rows: 1, width: x.count, shape: [], factor: 1 / Double(x.count))
    }

    /// The mean of each row, summed in Double and in order.
    ///
    /// `x`: […, C]; returns […].
    ///
    /// The mean of an empty row is NaN; infinite and NaN follow IEEE 754.
    public func meanOverLast(_ x: Tensor) -> Tensor {
        reduce(x, rows: x.rows, width: x.width, shape: x.shape.dropLast(), factor: 1 / Double(x.width))
    }
}
