import Embeddings
import Foundation

/// The forward pass of an encoder in ONNX operators, on sequences that are padded at their ends.
///
/// It follows `BERTNetwork` and `ModernBERTNetwork`. Hidden states are matrices [N·T, C] for N sequences of T tokens.
struct EncoderGraph {
    /// The axes of its inputs.
    static let axes = ["sequences", "tokens"]
    /// The bias of a score that hides its key; it is finite, so that a query without any key gives no NaN.
    private static let hidden: Float = -1e30

    private let model: BERT
    private let graph: ONNXGraph
    private let ids: String
    private let types: String
    /// 1 for a token and 0 for padding, as floats [N, T].
    private let mask: String
    /// The vector [N, T].
    private let shape: String
    /// 0, 1, …, T − 1.
    private let positions: String

    private var architecture: BERTArchitecture { model.architecture }
    private var headWidth: Int { architecture.width / architecture.heads }

    /// Adds the inputs, which have the names that they have in transformers.
    init(of model: BERT, in graph: ONNXGraph) {
        self.model = model
        self.graph = graph
        ids = graph.input("input_ids", axes: Self.axes)
        mask = graph.floats(from: graph.input("attention_mask", axes: Self.axes))
        types = graph.input("token_type_ids", axes: Self.axes)
        shape = graph.node("Shape", ids)
        positions = graph.node("Range", graph.integer(0), graph.node("Gather", shape, graph.integer(1)), graph.integer(1))
    }

    /// Adds the layers, and returns the last hidden states.
    func hiddenStates() -> String {
        let padding = graph.node("Mul", graph.node("Sub", graph.float(1), mask), graph.float(Self.hidden))
        let bias = graph.unsqueezed(padding, at: 1, 2)
        return architecture.modern.map { modernBERT($0, bias: bias) } ?? bert(bias: bias)
    }

    /// Adds the input `text_ids`, which numbers the text of each sequence from 0, and returns the sum of each text's states [texts, C].
    func sums(of states: String, firstTokensOnly: Bool) -> String {
        let states_NTC = bySequence(states, endingIn: [architecture.width])
        let sums_NC =
            firstTokensOnly
            ? graph.node("Gather", states_NTC, graph.integer(0), with: ["axis": .integer(1)])
            : graph.node("Squeeze", graph.node("MatMul", graph.unsqueezed(mask, at: 1), states_NTC), graph.integers([1]))
        let owners = graph.input("text_ids", axes: [Self.axes[0]])
        let count = graph.node("Add", graph.node("ReduceMax", owners, with: ["keepdims": .integer(0)]), graph.integer(1))
        let texts = graph.unsqueezed(graph.node("Range", graph.integer(0), count, graph.integer(1)), at: 1)
        return graph.node("MatMul", graph.floats(from: graph.node("Equal", texts, owners)), sums_NC)
    }

    /// A matrix with a row for each token, reshaped to [N, T] and further axes.
    func bySequence(_ rows: String, endingIn lengths: [Int]) -> String {
        graph.node("Reshape", rows, graph.node("Concat", shape, graph.integers(lengths), with: ["axis": .integer(0)]))
    }

    private func bert(bias padding: String) -> String {
        var tokens = graph.node("Gather", array("embeddings.word_embeddings.weight"), ids)
        if architecture.tokenTypes > 0 {
            let known = graph.node("Min", types, graph.integer(architecture.tokenTypes - 1))
            tokens = graph.node("Add", tokens, graph.node("Gather", array("embeddings.token_type_embeddings.weight"), known))
        }
        let places = graph.node("Add", positions, graph.integer(architecture.firstPosition))
        tokens = graph.node("Add", tokens, graph.node("Gather", array("embeddings.position_embeddings.weight"), places))
        var bias = padding
        if architecture.family == .mpnet {
            let buckets = BERT.distanceBuckets.map { Int($0) }
            let table = graph.node("Gather", array("encoder.relative_attention_bias.weight"), graph.integers(buckets))
            bias = graph.node("Add", padding, distanceBias(table, reach: buckets.count / 2))
        }
        var x = normalized(byToken(tokens), "embeddings.LayerNorm")
        for layer in (0..<architecture.layers).map({ "encoder.layer.\($0)." }) {
            let parts = ["query", "key", "value"].map { byHead(linear(x, layer + "attention.self." + $0)) }
            let attended = attention(queries: parts[0], keys: parts[1], values: parts[2], bias: bias)
            x = normalized(graph.node("Add", x, linear(attended, layer + "attention.output.dense")), layer + "attention.output.LayerNorm")
            let inner = graph.gelu(linear(x, layer + "intermediate.dense"))
            x = normalized(graph.node("Add", x, linear(inner, layer + "output.dense")), layer + "output.LayerNorm")
        }
        return x
    }

    private func modernBERT(_ settings: ModernBERTSettings, bias padding: String) -> String {
        let (C, F) = (architecture.width, architecture.innerWidth)
        let radius = settings.window / 2
        let window: [Float] = [Self.hidden] + repeatElement(0, count: 2 * radius + 1) + [Self.hidden]
        let local = graph.node("Add", padding, distanceBias(graph.constant(window, shape: [window.count, 1]), reach: radius + 1))
        let (globalRotation, localRotation) = (rotation(theta: settings.globalTheta), rotation(theta: settings.localTheta))
        var x = normalized(byToken(graph.node("Gather", array("embeddings.tok_embeddings.weight"), ids)), "embeddings.norm")
        for index in 0..<architecture.layers {
            let layer = "layers.\(index)."
            let (rotated, bias) = index.isMultiple(of: settings.globalInterval) ? (globalRotation, padding) : (localRotation, local)
            let all = linear(index == 0 ? x : normalized(x, layer + "attn_norm"), layer + "attn.Wqkv")
            let parts = (0..<3).map { byHead(graph.columns($0 * C..<($0 + 1) * C, of: all)) }
            let attended = attention(queries: rotated(parts[0]), keys: rotated(parts[1]), values: parts[2], bias: bias)
            x = graph.node("Add", x, linear(attended, layer + "attn.Wo"))
            let inner = linear(normalized(x, layer + "mlp_norm"), layer + "mlp.Wi")
            let gated = graph.node("Mul", graph.gelu(graph.columns(0..<F, of: inner)), graph.columns(F..<2 * F, of: inner))
            x = graph.node("Add", x, linear(gated, layer + "mlp.Wo"))
        }
        return normalized(x, "final_norm")
    }

    /// Attention on [N, H, T, D] each; returns [N·T, C].
    private func attention(queries: String, keys: String, values: String, bias: String) -> String {
        let products = graph.node("MatMul", queries, graph.node("Transpose", keys, with: ["perm": .integers([0, 1, 3, 2])]))
        let scores = graph.node("Add", graph.node("Mul", products, graph.float(1 / Float(headWidth).squareRoot())), bias)
        let mixed = graph.node("MatMul", graph.node("Softmax", scores), values)
        return byToken(graph.node("Transpose", mixed, with: ["perm": .integers([0, 2, 1, 3])]))
    }

    /// The bias [H, T, T] from a table [2·reach + 1, H] of the distances from a query to a key, which starts at −reach.
    private func distanceBias(_ table: String, reach: Int) -> String {
        let distances = graph.node("Sub", positions, graph.unsqueezed(positions, at: 1))
        let rows = graph.node("Clip", graph.node("Add", distances, graph.integer(reach)), graph.integer(0), graph.integer(2 * reach))
        return graph.node("Transpose", graph.node("Gather", table, rows), with: ["perm": .integers([2, 0, 1])])
    }

    /// The function that rotates heads [N, H, T, D] by their positions; element i is paired with element i + D/2.
    private func rotation(theta: Double) -> (String) -> String {
        let half = headWidth / 2
        let frequencies = (0..<half).map { Float(pow(theta, -Double($0) / Double(half))) }
        let times = graph.unsqueezed(graph.floats(from: positions), at: 1)
        // The negative angles of the first half give its sines their sign.
        let angles = graph.node("Mul", times, graph.constant(frequencies.map { -$0 } + frequencies, shape: [2 * half]))
        let (cosines, sines) = (graph.node("Cos", angles), graph.node("Sin", angles))
        return { [graph] x in
            let swapped = graph.node(
                "Concat", graph.columns(half..<2 * half, of: x), graph.columns(0..<half, of: x), with: ["axis": .integer(3)])
            return graph.node("Add", graph.node("Mul", x, cosines), graph.node("Mul", swapped, sines))
        }
    }

    private func byHead(_ rows: String) -> String {
        graph.node("Transpose", bySequence(rows, endingIn: [architecture.heads, headWidth]), with: ["perm": .integers([0, 2, 1, 3])])
    }

    private func byToken(_ values: String) -> String { graph.node("Reshape", values, graph.integers([-1, architecture.width])) }

    private func linear(_ x: String, _ name: String) -> String {
        graph.linear(x, weight: array(name + ".weight"), bias: architecture.modern == nil ? array(name + ".bias") : nil)
    }

    private func normalized(_ x: String, _ name: String) -> String {
        let C = architecture.width
        let bias = architecture.modern == nil ? array(name + ".bias") : graph.constant(Array(repeating: 0, count: C), shape: [C])
        return graph.node("LayerNormalization", x, array(name + ".weight"), bias, with: ["epsilon": .float(architecture.epsilon)])
    }

    private func array(_ name: String) -> String {
        let array = model.array(named: name)
        return graph.constant(array.floats, shape: array.shape, named: name)
    }
}
