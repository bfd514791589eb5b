public import Tensors

/// The sizes and parts of a decoder with grouped-query attention.
///
/// The differences between families of open models are data: the norms and their placement, which projections add a bias, and the position
/// encoding. The defaults are those of Qwen3.
public struct Architecture: Sendable, Hashable {
    /// V: tokens in the vocabulary.
    public var vocabulary: Int
    /// C: width of the residual stream.
    public var width: Int
    /// F: width inside the feed-forward block.
    public var feedForward: Int
    /// Blocks.
    public var layers: Int
    /// H: query heads.
    public var heads: Int
    /// K: key and value heads; divides `heads`.
    public var keyHeads: Int
    /// D: width of a head; even.
    public var headWidth: Int
    /// Added under the root of every norm.
    public var normEpsilon: Float
    /// θ of the rotary embedding.
    public var rotaryTheta: Double
    /// How the rotary frequencies are scaled.
    public var rotaryScaling: RotaryScaling
    /// The most positions a sequence may have.
    public var contextLength: Int
    /// Whether the head is the embedding table.
    public var tiesHead: Bool
    /// Whether each query and key head passes through an RMS norm before it is rotated.
    public var normalizesHeads: Bool
    /// The projections that add a bias.
    public var biases: Biases
    /// Whether the query and key rows pass through an RMS norm as wholes, before heads are rotated.
    public var normalizesRows = false
    /// The kind of norm of the residual stream.
    public var norm = Norm.rms
    /// The placement of the norms in a block.
    public var normPlacement = NormPlacement.before
    /// The activation between the feed-forward block's projections.
    public var activation = Activation.swiGLU
    /// Whether each position has a row of parameters, which is added to the token's; heads are then not rotated.
    public var learnsPositions = false
    /// The factor of token embeddings on their way into the residual stream.
    public var embeddingScale: Float = 1
    /// The factor of queries, beyond the 1/√D of all scores.
    public var queryScale: Float = 1
    /// The factor of the hidden states from which the head reads logits.
    package var logitScale: Float = 1
    /// How each block attends, if blocks differ; else empty.
    public var blockAttention: [BlockAttention] = []
    /// How checkpoints name and store the arrays.
    public var checkpointStyle = CheckpointStyle.llama
    /// How many of a head's first numbers are rotated, an even count; nil for all.
    package var rotatedWidth: Int?
    /// Whether each query head is followed by a gate of the same width, whose sigmoid multiplies the head's output.
    package var gatesAttention = false
    /// The sizes of the blocks with linear attention; nil if the family has none.
    package var linearAttention: LinearAttention?

    /// A kind of norm of the residual stream.
    public enum Norm: Sendable, Hashable {
        /// Root-mean-square norms.
        case rms
        /// RMS norms whose parameters are the gains minus 1.
        case rmsAroundOne
        /// Layer norms, which subtract the mean and add a bias.
        case layer
    }

    /// A placement of the norms in a block.
    public enum NormPlacement: Sendable, Hashable {
        /// Before attention and before the feed-forward block.
        case before
        /// After each of them, before their output is added to the residual stream.
        case after
        /// Both.
        case around
    }

    /// An activation between the feed-forward block's projections.
    public enum Activation: Sendable, Hashable {
        /// silu(gate) · up.
        case swiGLU
        /// gelu(gate) · up, by the tanh formula.
        case geGLU
        /// gelu(up), by the tanh formula: there are no gates.
        case gelu

        /// Whether there are gates.
        var isGated: Bool { self != .gelu }
    }

    /// The attention settings of a block.
    public struct BlockAttention: Sendable, Hashable {
        /// θ of the block's rotary embedding and how its frequencies are scaled; nil if heads are not rotated.
        public var rotation: Rotation?
        /// How many positions a token attends over, its own among them; nil for all up to its own.
        public var window: Int?
        /// Whether the block has linear attention instead.
        package private(set) var isLinear = false

        /// Linear attention, which has neither rotation nor window.
        package static var linear: BlockAttention {
            var attention = BlockAttention(rotation: nil)
            attention.isLinear = true
            return attention
        }

        /// Attention of one kind.
        public init(rotation: Rotation?, window: Int? = nil) {
            self.rotation = rotation
            self.window = window
        }
    }

    /// A rotary embedding.
    public struct Rotation: Sendable, Hashable {
        /// θ.
        public var theta: Double
        /// How the frequencies are scaled.
        public var scaling: RotaryScaling

        /// A rotary embedding.
        public init(theta: Double, scaling: RotaryScaling = .none) {
            self.theta = theta
            self.scaling = scaling
        }
    }

    /// A set of a block's projections that add a bias.
    public struct Biases: OptionSet, Sendable, Hashable {
        /// One bit for each.
        public let rawValue: Int

        /// The projections of these bits.
        public init(rawValue: Int) { self.rawValue = rawValue }

        /// Queries, keys and values.
        public static let queryKeyValue = Biases(rawValue: 1)
        /// The output projection of attention.
        public static let attentionOutput = Biases(rawValue: 2)
        /// Gate, up and down projections of the feed-forward block.
        public static let feedForward = Biases(rawValue: 4)
    }

    /// An architecture of these sizes.
    public init(
        vocabulary: Int, width: Int, feedForward: Int, layers: Int, heads: Int, keyHeads: Int, headWidth: Int, normEpsilon: Float = 1e-6,
        rotaryTheta: Double = 10_000, rotaryScaling: RotaryScaling = .none, contextLength: Int, tiesHead: Bool = true,
        normalizesHeads: Bool = true, biases: Biases = []
    ) {
        self.vocabulary = vocabulary
        self.width = width
        self.feedForward = feedForward
        self.layers = layers
        self.heads = heads
        self.keyHeads = keyHeads
        self.headWidth = headWidth
        self.normEpsilon = normEpsilon
        self.rotaryTheta = rotaryTheta
        self.rotaryScaling = rotaryScaling
        self.contextLength = contextLength
        self.tiesHead = tiesHead
        self.normalizesHeads = normalizesHeads
        self.biases = biases
    }

    /// H·D.
    var queryWidth: Int { heads * headWidth }
    /// K·D.
    var keyWidth: Int { keyHeads * headWidth }

    /// How many blocks have linear attention.
    var linearBlocks: Int { blockAttention.prefix(layers).count(where: \.isLinear) }

    /// Whether a sequence has recurrent states, which exist only for its last position: it can then neither be cut nor go back.
    package var isRecurrent: Bool { linearBlocks > 0 }

    /// The most floats that a forward pass keeps of each token for the backward pass: of each block its input, fused projections,
    /// attention, gates, ups and their activations, and the input of each norm after a part of the block.
    package var activationsPerToken: Int {
        let stream = normPlacement == .before ? 2 * width : 4 * width
        let full = (gatesAttention ? 6 : 2) * queryWidth + 2 * keyWidth
        let linear = linearAttention.map { shape(of: BlockLayers.linear.queryKeyValue).outputs + $0.activationsPerToken } ?? 0
        let attention = (layers - linearBlocks) * full + linearBlocks * linear
        return attention + layers * (stream + (activation.isGated ? 3 : 2) * feedForward) + 2 * width
    }

    /// The projections of a block.
    func projections(ofBlock layer: Int) -> BlockLayers { attention(ofBlock: layer).isLinear ? .linear : checkpointStyle.blockLayers }

    /// Whether an array holds the gains of a norm minus 1.
    func isGainMinusOne(_ name: String) -> Bool {
        norm == .rmsAroundOne && name.hasSuffix("norm.weight") && !name.hasSuffix(LinearAttention.Part.outputGain.rawValue)
    }

    /// How a block attends.
    func attention(ofBlock layer: Int) -> BlockAttention {
        if !blockAttention.isEmpty { return blockAttention[layer] }
        return BlockAttention(rotation: learnsPositions ? nil : Rotation(theta: rotaryTheta, scaling: rotaryScaling))
    }
}

extension Architecture {
    /// Rows and columns of every matrix that a token passes through.
    package var matrices: [(outputs: Int, inputs: Int)] {
        (0..<layers).flatMap { projections(ofBlock: $0).all.map(shape) } + [(vocabulary, width)]
    }

    /// Operations that the products of one token take, forwards.
    package var productOperations: Double {
        matrices.reduce(0) { (sum: Double, matrix) in sum + 2 * Double(matrix.outputs) * Double(matrix.inputs) }
    }

    /// Operations that attention of one token over so many positions takes, forwards: scores and weighted values.
    package func attentionOperations(positions: Double) -> Double {
        4 * Double(layers - linearBlocks) * Double(queryWidth) * positions + Double(linearBlocks) * (linearAttention?.operations ?? 0)
    }

    /// How many numbers a model has.
    package var parameterCount: Int { Transformer.specifications(self).reduce(0) { $0 + $1.count } }

    /// A model of these shapes with at most about so many parameters, to see how fast they compute: fewer blocks and tokens, and narrower
    /// ones if a single block has more.
    package func standIn(ofAbout limit: Int) -> Architecture {
        guard parameterCount > limit else { return self }
        var small = self
        while small.vocabulary > 1_024 && small.vocabulary * small.width > limit / 4 { small.vocabulary /= 2 }
        // Both kinds of attention stay, since an adapter may be of either.
        let firstChange = blockAttention.prefix(layers).firstIndex { $0.isLinear != blockAttention[0].isLinear }
        if let firstChange { small.blockAttention.insert(small.blockAttention.remove(at: firstChange), at: 0) }
        let fewest = firstChange == nil ? 1 : 2
        small.layers = fewest
        let narrowest = 32
        while small.parameterCount > limit / 2 && max(small.width, small.feedForward, small.queryWidth) > narrowest {
            small.width = min(small.width, max(narrowest, small.width / 2))
            small.feedForward = min(small.feedForward, max(narrowest, small.feedForward / 2))
            if let linear = small.linearAttention {
                let keyHeads = max(1, linear.keyHeads / 2)
                small.linearAttention?.keyHeads = keyHeads
                small.linearAttention?.valueHeads = keyHeads * linear.valueHeads / linear.keyHeads
            }
            // As many queries to a key as before.
            let sharing = heads / keyHeads
            if small.keyHeads > 1 {
                small.keyHeads /= 2
                small.heads = small.keyHeads * sharing
            } else {
                small.heads = max(1, small.heads / 2)
            }
            if small.heads == 1 && small.width <= narrowest && small.feedForward <= narrowest { break }
        }
        guard layers > fewest else { return small }
        let least = small.parameterCount
        small.layers += 1
        let block = max(1, small.parameterCount - least)
        small.layers = min(layers, fewest + max(0, limit - least) / block)
        return small
    }
}
