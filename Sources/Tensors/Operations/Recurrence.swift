import CKernels

/// The order in which a recurrent layer reads the rows of a pass, and the slots of a cache that hold its states between passes.
package struct Recurrence: Sendable {
    /// A sequence of rows, of which the last ones are its own; the others belong to earlier branches.
    struct Branch: Sendable {
        let path: [Int]
        /// The index in the path of its first own row.
        let first: Int
        /// The slot that gets its last state.
        var slot: Int?
    }

    let branches: [Branch]
    let cache: KVCache?
    /// Whether the branches begin with the states in their slots, not with zeros.
    let continuesSlots: Bool

    /// Whole sequences.
    package init(_ sequences: PackedSequences) {
        branches = sequences.ranges.map { Branch(path: Array($0), first: 0) }
        cache = nil
        continuesSlots = false
    }

    /// The sequences of a prefix tree.
    package init(_ tree: PackedPrefixes) {
        branches = tree.branches.map { Branch(path: $0.path, first: $0.path.count - $0.rows.count) }
        cache = nil
        continuesSlots = false
    }

    /// Sequences that begin in this pass; the cache gets the states of those with a slot.
    init(_ branches: [Branch], keptIn cache: KVCache) {
        self.branches = branches
        self.cache = cache
        continuesSlots = false
    }

    /// One more position for each row, which continues a slot; the slots of `copies` hold equal sequences, and advance too.
    package init(continuing slots: [Int], copies: [KVCache.Placement], in cache: KVCache) {
        let all = slots + copies.map(\.slot)
        precondition(Set(all).count == all.count, "a state cannot go back, so a pass must continue each slot by one position")
        branches =
            slots.enumerated().map { Branch(path: [$0], first: 0, slot: $1) }
            + copies.map { Branch(path: Array($0.rows), first: $0.rows.count, slot: $0.slot) }
        self.cache = cache
        continuesSlots = true
    }

    /// The sizes of the states that one sequence has.
    package struct Layout: Sendable, Hashable {
        let layers: Int
        /// The floats of a layer's matrices, which come first, and of the last inputs of its convolution.
        let matrixFloats: Int
        let historyFloats: Int

        /// The layout for layers with so many value heads, and a convolution over so many channels.
        package init(layers: Int, heads: Int, keyWidth: Int, valueWidth: Int, channels: Int, taps: Int) {
            self.layers = layers
            matrixFloats = heads * ck_delta_state_size(keyWidth, valueWidth)
            historyFloats = (taps - 1) * channels
        }

        var floatsOfLayer: Int { matrixFloats + historyFloats }
    }
}

extension Tape {
    /// SiLU of a causal convolution of each channel by itself (a depthwise convolution).
    ///
    /// `x`: C columns of [T, …]; `weights`: [taps, C], the last for a row's own position; returns [T, C].
    ///
    /// - Parameter layer: The layer's index among the recurrent ones of the cache.
    package func convolution(_ x: Columns, weights: Tensor, along recurrence: Recurrence, layer: Int) -> Tensor {
        let C = x.width
        let taps = weights.rows
        check(recurrence, rows: x.tensor.rows)
        precondition(weights.width == C, "a convolution of \(C) channels has weights \(weights.shape)")
        precondition(recurrence.cache.map { $0.layout.states?.historyFloats == (taps - 1) * C } ?? true, "the cache has other sizes")
        let y = make([x.tensor.rows, C], requiresGradient: x.tensor.requiresGradient || weights.requiresGradient)
        @Sendable func part(_ channels: Range<Int>) -> ck_convolution {
            unsafe ck_convolution(
                channels: channels.count, taps: taps, x: x.base + channels.lowerBound, x_stride: x.stride,
                weights: weights.base + channels.lowerBound, stride: C)
        }
        share(C, unit: 16, floats: taps * y.rows) { channels in
            for branch in recurrence.branches {
                let history = unsafe branch.slot.flatMap { unsafe recurrence.cache?.history(layer: layer, slot: $0) }?
                    .advanced(by: channels.lowerBound)
                let earlier = recurrence.continuesSlots ? unsafe history : nil
                unsafe ck_convolve(part(channels), branch.path, branch.first, branch.path.count, earlier, y.base + channels.lowerBound)
                if let history = unsafe history {
                    unsafe ck_convolution_history(part(channels), branch.path, branch.path.count, earlier, history)
                }
            }
        }
        unsafe record(y) { [self] dy in
            nonisolated(unsafe) let dy = unsafe dy
            let dx = gradientOrSpare(of: x.tensor)
            let dWeights = gradientOrSpare(of: weights)
            share(C, unit: 16, floats: 3 * taps * y.rows) { channels in
                let first = channels.lowerBound
                for branch in recurrence.branches {
                    unsafe ck_convolve_backward(
                        part(channels), branch.path, branch.first, branch.path.count, dy + first, dx.base + x.start + first,
                        dWeights.base + first)
                }
            }
        }
        return y
    }

    /// Linear attention by the gated delta rule (arXiv:2412.06464), each key head for H/K consecutive value heads.
    ///
    /// A head's state is a matrix S. At each position S ← decay · S, then S ← S + rate · k (v − kᵀS), and the output is qᵀS. A row has the
    /// same bits whether its sequence is read at once or continued from a cache.
    ///
    /// `q`, `k`: [T, K · `keyWidth`]; `v`: columns of [T, …] that hold H heads; `decay`, `rate`: [T, H]; returns [T, `v.width`].
    package func gatedDeltaRule(
        q: Tensor, k: Tensor, v: Columns, decay: Tensor, rate: Tensor, keyWidth: Int, along recurrence: Recurrence, layer: Int
    ) -> Tensor {
        let heads = rate.width
        let keyHeads = k.width / keyWidth
        let group = heads / keyHeads
        let valueWidth = v.width / heads
        let size = ck_delta_state_size(keyWidth, valueWidth)
        let inputs = [q, k, v.tensor, decay, rate]
        check(recurrence, rows: q.rows)
        precondition(inputs.allSatisfy { $0.rows == q.rows } && q.width == k.width && decay.width == heads, "the inputs differ in shape")
        precondition(k.width % keyWidth == 0 && heads % keyHeads == 0 && v.width % heads == 0, "heads do not divide")
        precondition(recurrence.cache.map { $0.layout.states?.matrixFloats == heads * size } ?? true, "the cache has other sizes")
        let y = make([q.rows, v.width], requiresGradient: inputs.contains(where: \.requiresGradient))
        /// All heads, in the memory that `base` gives for each input.
        func allHeads(in base: (Tensor) -> UnsafeMutablePointer<Float>) -> [ck_delta_head] {
            unsafe (0..<heads).map { index in
                let key = index / group * keyWidth
                return unsafe ck_delta_head(
                    key_width: keyWidth, value_width: valueWidth, q: base(q) + key, k: base(k) + key, key_stride: k.width,
                    v: base(v.tensor) + v.start + index * valueWidth, value_stride: v.stride, decay: base(decay) + index,
                    rate: base(rate) + index, gate_stride: heads)
            }
        }
        let branches = recurrence.branches
        nonisolated(unsafe) let values = unsafe allHeads { unsafe $0.base }
        share(heads * branches.count) { [pool] items in
            let spare = pool.storage(size)
            for item in items {
                let index = item / branches.count
                let branch = branches[item % branches.count]
                let kept = unsafe branch.slot.flatMap { unsafe recurrence.cache?.matrices(layer: layer, slot: $0) }
                let state = unsafe kept?.advanced(by: index * size) ?? spare.base
                if !recurrence.continuesSlots { unsafe state.update(repeating: 0, count: size) }
                unsafe ck_delta_rule(
                    values[index], branch.path, branch.first, branch.path.count, state, y.base + index * valueWidth, v.width)
            }
            withExtendedLifetime(spare) {}
        }
        unsafe record(y) { [self] dy in
            let gradients = inputs.map(gradientOrSpare)
            let longest = branches.map(\.path.count).max() ?? 0
            nonisolated(unsafe) let dy = unsafe dy
            nonisolated(unsafe) let values = unsafe allHeads { unsafe $0.base }
            nonisolated(unsafe) let sums = unsafe allHeads { input in unsafe gradients[inputs.prefix { $0 !== input }.count].base }
            // One core adds all that a key head's gradient gets, in a fixed order.
            share(heads, unit: group) { [pool] indices in
                let scratch = pool.storage(ck_delta_scratch(keyWidth, longest))
                for index in indices {
                    for branch in branches {
                        unsafe ck_delta_rule_backward(
                            values[index], sums[index], branch.path, branch.first, branch.path.count,
                            dy + index * valueWidth, v.width, scratch.base)
                    }
                }
                withExtendedLifetime(scratch) {}
            }
            withExtendedLifetime(gradients) {}
        }
        return y
    }

    private func check(_ recurrence: Recurrence, rows: Int) {
        precondition(recurrence.cache == nil || !isRecording, "a cached recurrence has no backward pass")
        let own = recurrence.branches.reduce(0) { $0 + $1.path.count - $1.first }
        precondition(own == rows, "\(own) packed rows for \(rows)")
    }

    /// The memory to which a tensor's gradient is added; zeros that nothing reads if it is not wanted.
    private func gradientOrSpare(of tensor: Tensor) -> GradientSlot {
        if wantsGradient(tensor) { return zeroed(gradient(of: tensor)) }
        return GradientSlot(storage: pool.zeros(tensor.count), offset: 0, count: tensor.count, isFresh: false)
    }
}
