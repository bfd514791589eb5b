import Tensors

/// The sizes of linear attention by Gated DeltaNet (arXiv:2412.06464), which keeps a state of fixed size instead of keys and values.
package struct LinearAttention: Sendable, Hashable {
    package var keyHeads: Int
    /// A multiple of `keyHeads`.
    package var valueHeads: Int
    /// The width of a query or key head; even.
    package var keyHeadWidth: Int
    /// The width of a value head; even.
    package var valueHeadWidth: Int
    /// The positions that its convolution reads.
    package var taps: Int

    package init(keyHeads: Int, valueHeads: Int, keyHeadWidth: Int, valueHeadWidth: Int, taps: Int) {
        self.keyHeads = keyHeads
        self.valueHeads = valueHeads
        self.keyHeadWidth = keyHeadWidth
        self.valueHeadWidth = valueHeadWidth
        self.taps = taps
    }

    var keyWidth: Int { keyHeads * keyHeadWidth }
    var valueWidth: Int { valueHeads * valueHeadWidth }
    /// The width of queries, keys and values together, which pass through the convolution.
    var channels: Int { 2 * keyWidth + valueWidth }

    /// The floats that the backward pass needs of a token, beyond its projections: the convolution's output, normed queries and keys,
    /// and the output before and after its gate.
    var activationsPerToken: Int { channels + 2 * keyWidth + 2 * valueWidth }

    /// Operations of a token, forwards: the state is read by key and query, decayed and updated.
    var operations: Double { 7 * Double(keyHeadWidth) * Double(valueWidth) }

    func stateLayout(layers: Int) -> Recurrence.Layout {
        Recurrence.Layout(
            layers: layers, heads: valueHeads, keyWidth: keyHeadWidth, valueWidth: valueHeadWidth, channels: channels, taps: taps)
    }

    /// The arrays of a block beside its projections, by their names within it.
    enum Part: String, CaseIterable {
        case convolution = "linear_attn.conv1d.weight"
        case stepBias = "linear_attn.dt_bias"
        case logDecayRate = "linear_attn.A_log"
        case outputGain = "linear_attn.norm.weight"
    }

    func shape(of part: Part) -> [Int] {
        switch part {
        case .convolution: [channels, 1, taps]
        case .stepBias, .logDecayRate: [valueHeads]
        case .outputGain: [valueHeadWidth]
        }
    }
}

/// The linear attention of one block, between its two projections.
struct LinearAttentionLayer: Sendable {
    private let sizes: LinearAttention
    private let convolution: Tensor
    private let stepBias: Tensor
    private let logDecayRate: Tensor
    private let outputGain: Tensor

    /// The epsilon under the root by which queries and keys are scaled to length 1.
    private static let lengthEpsilon: Float = 1e-6

    /// The layer of the block whose names have this prefix.
    init(_ sizes: LinearAttention, in parameters: Parameters, block: String) {
        func tensor(_ part: LinearAttention.Part) -> Tensor { parameters.tensor(block + part.rawValue, shape: sizes.shape(of: part)) }
        self.sizes = sizes
        convolution = tensor(.convolution)
        stepBias = tensor(.stepBias)
        logDecayRate = tensor(.logDecayRate)
        outputGain = tensor(.outputGain)
    }

    /// The gated output [T, value width] of projected rows: queries, keys and values, then output gates, rates and steps.
    ///
    /// - Parameter layer: The block's index among those with linear attention.
    func output(_ tape: Tape, of projected: Tensor, along recurrence: Recurrence, layer: Int, normEpsilon: Float) -> Tensor {
        let gates = sizes.channels..<sizes.channels + sizes.valueWidth
        let rates = gates.upperBound..<gates.upperBound + sizes.valueHeads
        let steps = rates.upperBound..<projected.width
        let weights = tape.transpose(tape.reshape(convolution, to: [sizes.channels, sizes.taps]))
        let mixed = tape.convolution(projected.columns(0..<sizes.channels), weights: weights, along: recurrence, layer: layer)
        let queries = heads(tape, mixed.columns(0..<sizes.keyWidth), ofLength: 1 / Float(sizes.keyHeadWidth).squareRoot())
        let keys = heads(tape, mixed.columns(sizes.keyWidth..<2 * sizes.keyWidth), ofLength: 1)
        let rate = tape.sigmoid(tape.concatenating([projected.columns(rates)]))
        let step = tape.softplus(tape.addRow(tape.concatenating([projected.columns(steps)]), stepBias))
        let decay = tape.exp(tape.multiplyRow(step, tape.negate(tape.exp(logDecayRate))))
        let recalled = tape.gatedDeltaRule(
            q: queries, k: keys, v: mixed.columns(2 * sizes.keyWidth..<sizes.channels), decay: decay, rate: rate,
            keyWidth: sizes.keyHeadWidth, along: recurrence, layer: layer)
        let normed = tape.headNorm(recalled.allColumns, gain: outputGain, epsilon: normEpsilon)
        let gatesAndHeads = tape.concatenating([projected.columns(gates), normed.allColumns])
        defer { for tensor in [normed, gatesAndHeads] { tape.forget(tensor) } }
        return tape.swiGLU(gatesAndHeads)
    }

    /// Query or key heads scaled to a Euclidean length, by the RMS norm that does the same.
    private func heads(_ tape: Tape, _ x: Columns, ofLength length: Float) -> Tensor {
        let width = Float(sizes.keyHeadWidth)
        let gain = Tensor(Array(repeating: length / width.squareRoot(), count: sizes.keyHeadWidth), shape: [sizes.keyHeadWidth])
        return tape.headNorm(x, gain: gain, epsilon: Self.lengthEpsilon / width)
    }
}
