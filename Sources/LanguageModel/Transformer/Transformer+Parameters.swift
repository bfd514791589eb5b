public import Randomness
import Tensors

extension Transformer {
    /// The arrays of a checkpoint, in memory order: those that are used as one matrix, or as one bias, follow each other.
    static func specifications(_ a: Architecture) -> [ParameterSpecification] {
        let style = a.checkpointStyle
        let norms = style.norms(a.normPlacement)
        func matrix(_ name: String, _ rows: Int, _ columns: Int) -> ParameterSpecification {
            ParameterSpecification(name, shape: [rows, columns], decays: true)
        }
        func vector(_ name: String, _ width: Int) -> ParameterSpecification {
            ParameterSpecification(name, shape: [width], decays: false)
        }
        func norm(_ name: String) -> [ParameterSpecification] {
            [vector(name + ".weight", a.width)] + (a.norm == .layer ? [vector(name + ".bias", a.width)] : [])
        }
        var all = [matrix(style.embedding + ".weight", a.vocabulary, a.width)]
        if a.learnsPositions { all.append(matrix(style.positions + ".weight", a.contextLength, a.width)) }
        for layer in 0..<a.layers {
            let block = style.block(layer)
            let layers = a.projections(ofBlock: layer)
            func blockNorm(_ name: String?) -> [ParameterSpecification] { name.map { norm(block + $0) } ?? [] }
            /// Projections of the same input, their biases after their matrices.
            func projections(_ targets: [AdapterTarget], _ bias: Architecture.Biases) -> [ParameterSpecification] {
                let parts = targets.map { (name: block + style.name(of: $0), shape: a.shape(of: $0)) }
                return parts.map { matrix($0.name + ".weight", $0.shape.outputs, $0.shape.inputs) }
                    + (a.biases.contains(bias) ? parts.map { vector($0.name + ".bias", $0.shape.outputs) } : [])
            }
            all += blockNorm(norms.beforeAttention) + projections(layers.queryKeyValue, .queryKeyValue)
            if let linear = a.linearAttention, a.attention(ofBlock: layer).isLinear {
                all += LinearAttention.Part.allCases.map {
                    ParameterSpecification(block + $0.rawValue, shape: linear.shape(of: $0), decays: $0 == .convolution)
                }
            } else if let widths = a.headGainWidths {
                all += [vector(block + "self_attn.q_norm.weight", widths.queries), vector(block + "self_attn.k_norm.weight", widths.keys)]
            }
            all +=
                projections(layers.attentionOutput, .attentionOutput) + blockNorm(norms.afterAttention) + blockNorm(norms.beforeFeedForward)
            all += projections(layers.gateUp, .feedForward) + projections(layers.down, .feedForward) + blockNorm(norms.afterFeedForward)
        }
        all += norm(style.finalNorm)
        if !a.tiesHead { all.append(matrix("lm_head.weight", a.vocabulary, a.width)) }
        return all
    }

    /// Random weights: normal with deviation 0.02, projections into the residual stream scaled by 1/√(2·layers) (GPT-2), gains 1,
    /// biases 0.
    public func initialize(_ seed: SeedTree) {
        let residual = 1 / Double(2 * architecture.layers).squareRoot()
        let residualNames = [AdapterTarget.attentionOutput, .linearOutput, .down].map {
            architecture.checkpointStyle.name(of: $0) + ".weight"
        }
        var offset = 0
        for specification in parameters.specifications {
            if specification.decays {
                var generator = seed(named: specification.name).generator
                let isResidual = residualNames.contains { specification.name.hasSuffix("." + $0) }
                let deviation = 0.02 * (isResidual ? residual : 1)
                parameters.storage.write((0..<specification.count).map { _ in Float(generator.normal() * deviation) }, at: offset)
            } else {
                let isZero = specification.name.hasSuffix(".bias") || architecture.isGainMinusOne(specification.name)
                parameters.storage.write(Array(repeating: isZero ? 0 : 1, count: specification.count), at: offset)
            }
            offset += specification.count
        }
        parameters.didChange()
    }
}

extension Architecture {
    /// The widths of the gains that normalise queries and keys; nil if they are not normalised.
    var headGainWidths: (queries: Int, keys: Int)? {
        normalizesRows ? (queryWidth, keyWidth) : normalizesHeads ? (headWidth, headWidth) : nil
    }
}
