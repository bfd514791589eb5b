import Tensors

/// The forward pass of a vision transformer (arXiv:2010.11929), whose blocks have a norm before each branch.
///
/// It takes one image at a time, so a result never depends on a batch.
struct VisionNetwork: Sendable {
    /// A value for each of the three groups of arrays.
    struct Groups<Value: Sendable>: Sendable {
        /// The projection of patches, the positions and the class token.
        var tables: Value
        /// The blocks that never learn.
        var lower: Value
        /// The last third of the blocks, and all that follows them.
        var upper: Value
    }

    /// The norm and the two linear layers of a feed-forward branch.
    private struct FeedForward {
        let norm: Affine
        let up: Affine
        let down: Affine
    }

    private struct Block {
        let attentionNorm: Affine
        /// The query, key and value projections as one.
        let projections: Affine
        let output: Affine
        let feedForward: FeedForward
        /// DINOv2's factors of the two branches (LayerScale, arXiv:2103.17239), each [C].
        let scales: (attention: Tensor, feedForward: Tensor)?
    }

    /// The layers after the last norm.
    private enum Ending {
        case classTokenAndMean
        case attentionPooling(probe: Tensor, projections: Affine, output: Affine, FeedForward)
        case connector(shuffle: Int, projection: Tensor)
    }

    private let architecture: VisionArchitecture
    private let patchProjection: Affine
    private let lower: [Block]
    private let upper: [Block]
    private let lastNorm: Affine
    private let ending: Ending

    static let positionsName = "embeddings.position_embedding.weight"
    static let classTokenName = "embeddings.cls_token"
    private static let connectorName = "connector.modality_projection.proj.weight"

    /// The arrays of a checkpoint, under SigLIP's names.
    static func specifications(of architecture: VisionArchitecture) -> Groups<[ParameterSpecification]> {
        let (C, F, P) = (architecture.width, architecture.innerWidth, architecture.patchSize)
        let patches = architecture.grid * architecture.grid
        func array(_ name: String, _ shape: Int...) -> [ParameterSpecification] {
            [ParameterSpecification(name, shape: shape, decays: false)]
        }
        func layers(_ names: [String], _ shape: Int...) -> [ParameterSpecification] { Affine.specifications(names, shape: shape) }
        func feedForward(_ owner: String, norm: String) -> [ParameterSpecification] {
            layers([owner + norm], C) + layers([owner + "mlp.fc1"], F, C) + layers([owner + "mlp.fc2"], C, F)
        }
        func block(_ name: String) -> [ParameterSpecification] {
            var arrays = layers([name + "layer_norm1"], C)
            arrays += layers(["q", "k", "v", "out"].map { "\(name)self_attn.\($0)_proj" }, C, C)
            arrays += feedForward(name, norm: "layer_norm2")
            if architecture.family == .dinov2 { arrays += [1, 2].flatMap { array("\(name)layer_scale\($0).lambda1", C) } }
            return arrays
        }
        let names = blockNames(of: architecture)
        var groups = Groups(
            tables: layers(["embeddings.patch_embedding"], C, 3, P, P), lower: names.lower.flatMap(block),
            upper: names.upper.flatMap(block) + layers(["post_layernorm"], C))
        switch architecture.family {
        case .dinov2:
            groups.tables += array(positionsName, 1, 1 + patches, C) + array(classTokenName, 1, 1, C)
        case .siglip:
            groups.tables += array(positionsName, patches, C)
            groups.upper += array("head.probe", 1, 1, C)
            groups.upper += array("head.attention.in_proj_weight", 3 * C, C) + array("head.attention.in_proj_bias", 3 * C)
            groups.upper += layers(["head.attention.out_proj"], C, C) + feedForward("head.", norm: "layernorm")
        case .idefics3(let shuffle, let decoderWidth):
            groups.tables += array(positionsName, patches, C)
            groups.upper += array(connectorName, decoderWidth, shuffle * shuffle * C)
        }
        return groups
    }

    /// A network over these arrays, which may be written later.
    init(_ architecture: VisionArchitecture, weights: Groups<Parameters>) {
        let (C, F, P) = (architecture.width, architecture.innerWidth, architecture.patchSize)
        func feedForward(_ owner: String, norm: String, in set: Parameters) -> FeedForward {
            FeedForward(
                norm: set.affine(owner + norm, C), up: set.affine(owner + "mlp.fc1", F, C), down: set.affine(owner + "mlp.fc2", C, F))
        }
        func block(_ name: String, in set: Parameters) -> Block {
            func scale(_ branch: Int) -> Tensor { set.tensor("\(name)layer_scale\(branch).lambda1", shape: [C]) }
            return Block(
                attentionNorm: set.affine(name + "layer_norm1", C), projections: set.affine(name + "self_attn.q_proj", 3 * C, C),
                output: set.affine(name + "self_attn.out_proj", C, C), feedForward: feedForward(name, norm: "layer_norm2", in: set),
                scales: architecture.family == .dinov2 ? (scale(1), scale(2)) : nil)
        }
        let names = Self.blockNames(of: architecture)
        let top = weights.upper
        self.architecture = architecture
        patchProjection = weights.tables.affine("embeddings.patch_embedding", C, 3 * P * P)
        lower = names.lower.map { block($0, in: weights.lower) }
        upper = names.upper.map { block($0, in: top) }
        lastNorm = top.affine("post_layernorm", C)
        switch architecture.family {
        case .dinov2:
            ending = .classTokenAndMean
        case .siglip:
            let projections = Affine(
                weight: top.tensor("head.attention.in_proj_weight", shape: [3 * C, C]),
                bias: top.tensor("head.attention.in_proj_bias", shape: [3 * C]))
            ending = .attentionPooling(
                probe: top.tensor("head.probe", shape: [1, 1, C]), projections: projections,
                output: top.affine("head.attention.out_proj", C, C), feedForward("head.", norm: "layernorm", in: top))
        case .idefics3(let shuffle, let decoderWidth):
            ending = .connector(shuffle: shuffle, projection: top.tensor(Self.connectorName, shape: [decoderWidth, shuffle * shuffle * C]))
        }
    }

    /// The matrices of the upper blocks.
    var upperMatrices: [Tensor] { upper.flatMap { [$0.projections, $0.output, $0.feedForward.up, $0.feedForward.down] }.map(\.weight) }

    /// Returns the hidden states [T, C] after the lower blocks; `patches` is [patches, 3 · P · P].
    func lowerStates(of patches: Tensor, at positions: PatchPositions, on tape: Tape) -> Tensor {
        let embedded = tape.linear(patches, patchProjection, addedTo: positions.patches)
        let tokens = positions.classToken.map { tape.concatRows([$0, embedded]) } ?? embedded
        return lower.reduce(tokens) { result(of: $1, for: $0, on: tape) }
    }

    /// Returns the output vectors from the hidden states after the lower blocks.
    func outputs(from states: Tensor, on tape: Tape) -> Tensor {
        let x = tape.layerNorm(upper.reduce(states) { result(of: $1, for: $0, on: tape) }, lastNorm, epsilon: architecture.epsilon)
        let (T, C) = (x.rows, x.width)
        switch ending {
        case .classTokenAndMean:
            let shares = Tensor([0] + repeatElement(1 / Float(T - 1), count: T - 1), shape: [1, T])
            return tape.concatColumns([tape.rows([0], of: x), tape.matmul(shares, x)])
        case .attentionPooling(let probe, let projections, let output, let feedForward):
            // The kernel takes a query for each key; the copies cost under 1 % of the network.
            let queries = tape.rows(Array(repeating: 0, count: T), of: tape.linear(probe, projections))
            let all = tape.linear(x, projections)
            let attended = tape.bidirectionalAttention(
                q: queries.columns(0..<C), k: all.columns(C..<2 * C), v: all.columns(2 * C..<3 * C), headWidth: C / architecture.heads,
                sequences: PackedSequences(lengths: [T]))
            let pooled = tape.linear(tape.rows([0], of: attended), output)
            return tape.linear(activations(of: feedForward, for: pooled, on: tape), feedForward.down, addedTo: pooled)
        case .connector(let shuffle, let projection):
            let joined = tape.reshape(
                tape.rows(patchOrder(inSquaresOf: shuffle), of: x), to: [x.count / projection.width, projection.width])
            return tape.linear(joined, projection)
        }
    }

    private func result(of block: Block, for input: Tensor, on tape: Tape) -> Tensor {
        func branch(_ x: Tensor, _ layer: Affine, scale: Tensor?, addedTo residual: Tensor) -> Tensor {
            guard let scale else { return tape.linear(x, layer, addedTo: residual) }
            return tape.add(residual, tape.multiplyRow(tape.linear(x, layer), scale))
        }
        let all = tape.linear(tape.layerNorm(input, block.attentionNorm, epsilon: architecture.epsilon), block.projections)
        let attended = tape.selfAttention(all, heads: architecture.heads, sequences: PackedSequences(lengths: [input.rows]))
        let x = branch(attended, block.output, scale: block.scales?.attention, addedTo: input)
        let inner = activations(of: block.feedForward, for: x, on: tape)
        return branch(inner, block.feedForward.down, scale: block.scales?.feedForward, addedTo: x)
    }

    /// The input [T, F] of a feed-forward branch's second layer.
    private func activations(of branch: FeedForward, for x: Tensor, on tape: Tape) -> Tensor {
        let inner = tape.linear(tape.layerNorm(x, branch.norm, epsilon: architecture.epsilon), branch.up)
        return architecture.activation == .gelu ? tape.encoderGELU(inner) : tape.tanhGELU(inner)
    }

    /// The order of the pixel shuffle: square by square, and within a square row by row.
    private func patchOrder(inSquaresOf side: Int) -> [Int] {
        let grid = architecture.grid
        let starts = stride(from: 0, to: grid, by: side)
        let corners: [Int] = starts.flatMap { top in starts.map { top * grid + $0 } }
        let offsets: [Int] = (0..<side).flatMap { row in (0..<side).map { row * grid + $0 } }
        return corners.flatMap { corner in offsets.map { corner + $0 } }
    }

    private static func blockNames(of architecture: VisionArchitecture) -> (lower: [String], upper: [String]) {
        let names = (0..<architecture.layers).map { "encoder.layers.\($0)." }
        let tuned = max(1, names.count / 3)
        return (names.dropLast(tuned), names.suffix(tuned))
    }
}
