import Tensors

/// The matrix and bias of a linear layer, or the gain and bias of a norm.
struct Affine {
    let weight: Tensor
    let bias: Tensor

    /// The arrays of layers of one shape: all weights and then all biases, so that adjacent layers can be used as one.
    static func specifications(_ names: [String], shape: [Int]) -> [ParameterSpecification] {
        names.map { ParameterSpecification($0 + ".weight", shape: shape, decays: false) }
            + names.map { ParameterSpecification($0 + ".bias", shape: [shape[0]], decays: false) }
    }
}

extension Parameters {
    /// The layer with this name, or with a larger shape that layer and those that follow it.
    func affine(_ name: String, _ shape: Int...) -> Affine {
        Affine(weight: tensor(name + ".weight", shape: shape), bias: tensor(name + ".bias", shape: [shape[0]]))
    }
}

extension Tape {
    /// x · Wᵀ + b, plus `residual` if given.
    func linear(_ x: Tensor, _ layer: Affine, addedTo residual: Tensor? = nil) -> Tensor {
        adding(bias: layer.bias, to: linear(x, layer.weight, addedTo: residual))
    }

    func layerNorm(_ x: Tensor, _ norm: Affine, epsilon: Float) -> Tensor {
        layerNorm(x, gain: norm.weight, bias: norm.bias, epsilon: epsilon)
    }

    /// Bidirectional attention over rows [T, 3C] that hold queries, keys and values; returns [T, C].
    func selfAttention(_ all: Tensor, heads: Int, sequences: PackedSequences, bias: DistanceBias? = nil) -> Tensor {
        let C = all.width / 3
        return bidirectionalAttention(
            q: all.columns(0..<C), k: all.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: C / heads, sequences: sequences,
            bias: bias)
    }

    /// The exact GELU; training takes the tanh formula, which has a fast backward pass and differs by less than 5e-4.
    func encoderGELU(_ x: Tensor) -> Tensor { isRecording ? tanhGELU(x) : polynomialGELU(x) }
}
