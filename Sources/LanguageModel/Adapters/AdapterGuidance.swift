import Tensors

/// A mix of a model's next-token distributions with and without its adapter: softmax((1 − w) · log p_base + w · log p_adapter).
///
/// Logprobs differ from logits by a constant in each row, which the softmax removes, so the logits are mixed (RLG, arXiv:2508.21016).
struct AdapterGuidance: Sendable {
    /// w.
    let weight: Float

    /// The mix with this weight; nil for 0 and 1, at which one of the two passes is enough.
    init?(weight: Float) {
        precondition(weight.isFinite, "a guidance weight of \(weight)")
        if weight == 0 || weight == 1 { return nil }
        self.weight = weight
    }

    /// The mixed logits [T, V] of two of that shape.
    func logits(base: Tensor, adapted: Tensor, on tape: Tape) -> Tensor {
        tape.add(tape.scale(base, by: 1 - weight), tape.scale(adapted, by: weight))
    }
}
