/// A convention for the names of a checkpoint's arrays and the layout of its matrices.
public enum CheckpointStyle: Sendable, Hashable {
    /// The names of Llama's checkpoints, which most families have taken over.
    case llama
    /// GPT-2's: queries, keys and values are one layer, and the matrices of blocks are stored as [inputs, outputs].
    case gpt2
    /// Granite 4.0's: Llama's, except that the gate and up projections are one layer.
    case granite

    /// The prefix of all names but the head's; checkpoints without a head may omit it.
    var prefix: String { self == .gpt2 ? "transformer." : "model." }

    /// The prefix that replaces `prefix` in the checkpoint of a model that also sees images.
    static let textPrefix = "model.language_model."

    /// A name from such a model as its decoder alone has it; other names stay as they are.
    static func inDecoder(_ name: String) -> String { name.replacing(textPrefix, with: llama.prefix) }

    /// The embedding table.
    var embedding: String { prefix + (self == .gpt2 ? "wte" : "embed_tokens") }

    /// The rows of learned positions.
    var positions: String { prefix + "wpe" }

    /// The norm before the head.
    var finalNorm: String { prefix + (self == .gpt2 ? "ln_f" : "norm") }

    /// The prefix of the names of a block's arrays.
    func block(_ layer: Int) -> String { prefix + (self == .gpt2 ? "h.\(layer)." : "layers.\(layer).") }

    /// The norms of a block; nil for those that it lacks.
    func norms(_ placement: Architecture.NormPlacement) -> BlockNorms<String> {
        switch (self, placement) {
        case (.gpt2, _): BlockNorms(beforeAttention: "ln_1", beforeFeedForward: "ln_2")
        case (_, .before): BlockNorms(beforeAttention: "input_layernorm", beforeFeedForward: "post_attention_layernorm")
        case (_, .after): BlockNorms(afterAttention: "post_attention_layernorm", afterFeedForward: "post_feedforward_layernorm")
        case (_, .around):
            BlockNorms(
                beforeAttention: "input_layernorm", afterAttention: "post_attention_layernorm",
                beforeFeedForward: "pre_feedforward_layernorm", afterFeedForward: "post_feedforward_layernorm")
        }
    }

    /// The linear layers of a block whose weights lie in one matrix each, in the order of its rows.
    var blockLayers: BlockLayers {
        switch self {
        case .llama: BlockLayers(queryKeyValue: [.query, .key, .value], gateUp: [.gate, .up])
        case .gpt2: BlockLayers(queryKeyValue: [.queryKeyValue], gateUp: [.up])
        case .granite: BlockLayers(queryKeyValue: [.query, .key, .value], gateUp: [.gateUp])
        }
    }

    /// A linear layer within its block, or the head.
    func name(of layer: AdapterTarget) -> String {
        switch (self, layer) {
        case (_, .head): "lm_head"
        case (.gpt2, .attentionOutput): "attn.c_proj"
        case (.gpt2, .up): "mlp.c_fc"
        case (.gpt2, .down): "mlp.c_proj"
        case (.granite, .down): "shared_mlp.output_linear"
        case (_, .gateUp): "shared_mlp.input_linear"
        case (_, .queryKeyValue): "attn.c_attn"
        case (_, .query), (_, .key), (_, .value), (_, .attentionOutput): "self_attn.\(layer.rawValue)"
        case (_, .gate), (_, .up), (_, .down): "mlp.\(layer.rawValue)"
        case (_, .linearQueryKeyValue), (_, .linearGate), (_, .linearRate), (_, .linearStep), (_, .linearOutput):
            "linear_attn.\(layer.rawValue)"
        }
    }

    /// The end of a layer's path that identifies its kind, by which PEFT finds it.
    func shortName(of layer: AdapterTarget) -> String {
        self == .gpt2 ? name(of: layer) : String(name(of: layer).trimmingPrefix(/.*\./))
    }

    /// Whether a checkpoint stores the columns of a matrix as rows.
    func isTransposed(_ name: String, shape: [Int]) -> Bool { self == .gpt2 && shape.count == 2 && name.hasPrefix(prefix + "h.") }

    /// Whether an array follows from the configuration, so that nothing is lost if it is skipped: the rotary frequencies of old
    /// checkpoints, GPT-2's masks.
    func isDerived(_ name: String) -> Bool {
        switch self {
        case .llama, .granite: name.hasSuffix(".rotary_emb.inv_freq")
        case .gpt2: name.hasSuffix(".attn.bias") || name.hasSuffix(".attn.masked_bias")
        }
    }
}

/// Something for each norm that a block may have.
struct BlockNorms<Value> {
    var beforeAttention: Value?
    var afterAttention: Value?
    var beforeFeedForward: Value?
    var afterFeedForward: Value?

    /// The same norms with `transform` applied to each value.
    func map<Other>(_ transform: (Value) -> Other) -> BlockNorms<Other> {
        BlockNorms<Other>(
            beforeAttention: beforeAttention.map(transform), afterAttention: afterAttention.map(transform),
            beforeFeedForward: beforeFeedForward.map(transform), afterFeedForward: afterFeedForward.map(transform))
    }
}

extension BlockNorms: Sendable where Value: Sendable {}

/// The linear layers of a block by the matrices that hold them.
struct BlockLayers: Sendable {
    let queryKeyValue: [AdapterTarget]
    var attentionOutput = [AdapterTarget.attentionOutput]
    let gateUp: [AdapterTarget]
    let down = [AdapterTarget.down]

    /// The projections of a block with linear attention.
    static let linear = BlockLayers(
        queryKeyValue: [.linearQueryKeyValue, .linearGate, .linearRate, .linearStep], attentionOutput: [.linearOutput],
        gateUp: [.gate, .up])

    /// All, in the order of the forward pass.
    var all: [[AdapterTarget]] { [queryKeyValue, attentionOutput, gateUp, down] }
}
