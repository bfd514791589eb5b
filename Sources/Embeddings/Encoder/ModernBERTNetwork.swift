import Tensors

/// The forward pass of ModernBERT (arXiv:2412.13663): norms before each branch, rotary positions, a gated GELU, and no biases.
struct ModernBERTNetwork: EncoderNetwork {
    private struct Layer {
        /// Nil in the first layer, which reads the normalised embeddings.
        let attentionGain: Tensor?
        /// The query, key and value projections as one.
        let projections: Tensor
        let output: Tensor
        let feedForwardGain: Tensor
        let up: Tensor
        let down: Tensor
        let rotation: RotaryTable
        /// Nil in a layer that attends over the whole sequence.
        let window: DistanceBias?
    }

    private let architecture: BERTArchitecture
    private let words: Tensor
    private let firstGain: Tensor
    private let lastGain: Tensor
    private let zeros: Tensor
    private let layers: [Layer]

    static func specifications(of architecture: BERTArchitecture) -> (tables: [ParameterSpecification], layers: [ParameterSpecification]) {
        let C = architecture.width
        let F = architecture.innerWidth
        var layers: [ParameterSpecification] = []
        func add(_ name: String, _ shape: Int...) { layers.append(ParameterSpecification(name + ".weight", shape: shape, decays: false)) }
        add("embeddings.norm", C)
        for index in 0..<architecture.layers {
            let layer = "layers.\(index)."
            if index > 0 { add(layer + "attn_norm", C) }
            add(layer + "attn.Wqkv", 3 * C, C)
            add(layer + "attn.Wo", C, C)
            add(layer + "mlp_norm", C)
            add(layer + "mlp.Wi", 2 * F, C)
            add(layer + "mlp.Wo", C, F)
        }
        add("final_norm", C)
        let words = ParameterSpecification("embeddings.tok_embeddings.weight", shape: [architecture.vocabulary, C], decays: false)
        return ([words], layers)
    }

    init(_ architecture: BERTArchitecture, tables: Parameters, parameters: Parameters) {
        guard let settings = architecture.modern else { preconditionFailure("\(architecture.family) is not ModernBERT") }
        let C = architecture.width
        let F = architecture.innerWidth
        let D = C / architecture.heads
        func weight(_ name: String, _ shape: Int...) -> Tensor { parameters.tensor(name + ".weight", shape: shape) }
        let global = RotaryTable(positions: architecture.positions, headWidth: D, theta: settings.globalTheta)
        let local = RotaryTable(positions: architecture.positions, headWidth: D, theta: settings.localTheta)
        let window = DistanceBias.window(radius: settings.window / 2)
        self.architecture = architecture
        words = tables.tensor("embeddings.tok_embeddings.weight", shape: [architecture.vocabulary, C])
        firstGain = weight("embeddings.norm", C)
        lastGain = weight("final_norm", C)
        zeros = Tensor([Float](repeating: 0, count: C), shape: [C])
        layers = (0..<architecture.layers).map { (index: Int) -> Layer in
            let layer = "layers.\(index)."
            let isGlobal = index.isMultiple(of: settings.globalInterval)
            return Layer(
                attentionGain: index == 0 ? nil : weight(layer + "attn_norm", C), projections: weight(layer + "attn.Wqkv", 3 * C, C),
                output: weight(layer + "attn.Wo", C, C), feedForwardGain: weight(layer + "mlp_norm", C),
                up: weight(layer + "mlp.Wi", 2 * F, C), down: weight(layer + "mlp.Wo", C, F), rotation: isGlobal ? global : local,
                window: isGlobal ? nil : window)
        }
    }

    var matrices: [Tensor] { layers.flatMap { [$0.projections, $0.output, $0.up, $0.down] } }

    /// It applies no dropout, as in the published configurations.
    func hiddenStates(of sequences: [BERT.Input], on tape: Tape, dropout: ((Tensor) -> Tensor)?) -> Tensor {
        let packed = PackedSequences(lengths: sequences.map(\.ids.count))
        let C = architecture.width
        func normalized(_ x: Tensor, _ gain: Tensor?) -> Tensor {
            guard let gain else { return x }
            return tape.layerNorm(x, gain: gain, bias: zeros, epsilon: architecture.epsilon)
        }
        var x = normalized(tape.embedding(sequences.flatMap(\.ids), table: words), firstGain)
        for layer in layers {
            let all = tape.linear(normalized(x, layer.attentionGain), layer.projections)
            let rotated = tape.rotate(all.columns(0..<2 * C), positions: packed.positions, table: layer.rotation)
            let attended = tape.bidirectionalAttention(
                q: rotated.columns(0..<C), k: rotated.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: C / architecture.heads,
                sequences: packed, bias: layer.window)
            x = tape.linear(attended, layer.output, addedTo: x)
            let inner = tape.linear(normalized(x, layer.feedForwardGain), layer.up)
            x = tape.linear(tape.isRecording ? tape.geGLU(inner) : tape.polynomialGeGLU(inner), layer.down, addedTo: x)
        }
        return normalized(x, lastGain)
    }
}
