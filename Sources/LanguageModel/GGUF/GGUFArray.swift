import Foundation
import Tensors

/// One array of a model as a GGUF file holds it: its name and shape there, the order of its rows and columns, and its numbers.
struct GGUFArray {
    let specification: ParameterSpecification
    private(set) var name: String
    private let numbers: Numbers
    /// The rows of our array that it has; nil for all.
    private var part: Range<Int>?
    /// Our row for each row of the file; nil if they agree.
    private var row: ((Int) -> Int)?
    /// The same for columns.
    private var column: ((Int) -> Int)?

    /// The stored form of a weight x.
    private enum Numbers {
        /// x.
        case same
        /// x + 1, the gain itself.
        case gain
        /// −eˣ, the decay rate of linear attention.
        case decayRate
    }

    /// The arrays of a model in the order of its parameters; `architecture` is the file's name for it.
    static func all(of a: Architecture, as architecture: String) -> [GGUFArray] {
        let names = names(of: a)
        return Transformer.specifications(a).map { specification in
            let name = names[specification.name] ?? specification.name
            let numbers: Numbers = a.isGainMinusOne(specification.name) ? .gain : name.hasSuffix(".ssm_a") ? .decayRate : .same
            var array = GGUFArray(specification: specification, name: name, numbers: numbers)
            if GGUFFile.interleaving.contains(architecture), name.contains(".attn_q.") || name.contains(".attn_k.") {
                // The two rows of each rotated pair lie next to each other; here they are half a head apart.
                array.row = { [width = a.headWidth] row in
                    let place = row % width
                    return row - place + place % 2 * (width / 2) + place / 2
                }
            }
            if let linear = a.linearAttention { array.orderValueHeads(of: linear) }
            return array
        }
    }

    /// The arrays that are written for it: llama.cpp holds gate and up projections apart, even if the checkpoint has them in one.
    var written: [GGUFArray] {
        guard name.contains(Self.gateUp) else { return [self] }
        let half = specification.shape[0] / 2
        return [("ffn_gate", 0..<half), ("ffn_up", half..<2 * half)].map { base, rows in
            var array = self
            array.name = name.replacing(Self.gateUp, with: base)
            array.part = rows
            return array
        }
    }

    private static let gateUp = "ffn_gate_up"

    /// Its shape in the file, where a convolution has no axis for its one input.
    var shape: [Int] { specification.shape.count == 1 ? specification.shape : [part?.count ?? specification.shape[0], columns] }

    /// Whether llama.cpp can unpack it: it uses learned positions and convolutions as they are.
    var isPackable: Bool { specification.shape.count == 2 && name != "position_embd.weight" }

    private var columns: Int { specification.count / specification.shape[0] }

    /// Some rows of the file.
    func rows(_ range: Range<Int>, of parameters: Parameters) -> [Float] {
        func ours(_ rows: Range<Int>) -> [Float] {
            let first = (part?.lowerBound ?? 0) + rows.lowerBound
            return parameters.values(of: specification.name, in: first * columns..<(first + rows.count) * columns)
        }
        var floats = row.map { row in range.flatMap { ours(row($0)..<row($0) + 1) } } ?? ours(range)
        if let order = column.map((0..<columns).map) {
            floats = stride(from: 0, to: floats.count, by: columns).flatMap { start in order.map { floats[start + $0] } }
        }
        switch numbers {
        case .same: return floats
        case .gain: return floats.map { $0 + 1 }
        case .decayRate: return floats.map { -exp($0) }
        }
    }

    /// Our array, from all numbers of the file's.
    func restored(from stored: [Float]) -> [Float] {
        var floats = stored
        if row != nil || column != nil {
            let order = (0..<columns).map(column ?? { $0 })
            for index in 0..<shape[0] {
                let start = (row?(index) ?? index) * order.count
                for place in order.indices { floats[start + order[place]] = stored[index * order.count + place] }
            }
        }
        switch numbers {
        case .same: return floats
        case .gain: return floats.map { $0 - 1 }
        case .decayRate: return floats.map { log(-$0) }
        }
    }

    /// Here the value heads of a key head follow each other; a file has the first of each key head, then the second of each, and so on.
    private mutating func orderValueHeads(of linear: LinearAttention) {
        func order(from first: Int = 0, width: Int) -> (Int) -> Int {
            { index in
                guard index >= first else { return index }
                let head = (index - first) / width
                let ours = head % linear.keyHeads * (linear.valueHeads / linear.keyHeads) + head / linear.keyHeads
                return index + (ours - head) * width
            }
        }
        switch name.split(separator: ".").dropFirst(2).first {
        case "attn_qkv", "ssm_conv1d": row = order(from: 2 * linear.keyWidth, width: linear.valueHeadWidth)
        case "attn_gate": row = order(width: linear.valueHeadWidth)
        case "ssm_beta", "ssm_alpha", "ssm_dt", "ssm_a": row = order(width: 1)
        case "ssm_out": column = order(width: linear.valueHeadWidth)
        default: break
        }
    }

    /// The file's names by ours, also of arrays that the model lacks.
    private static func names(of a: Architecture) -> [String: String] {
        let style = a.checkpointStyle
        let norms = style.norms(a.normPlacement)
        var bases = [style.embedding: "token_embd", style.positions: "position_embd", style.finalNorm: "output_norm", "lm_head": "output"]
        var names: [String: String] = [:]
        let layers: [AdapterTarget: String] = [
            .query: "attn_q", .key: "attn_k", .value: "attn_v", .queryKeyValue: "attn_qkv", .attentionOutput: "attn_output",
            .gate: "ffn_gate", .up: "ffn_up", .down: "ffn_down", .linearQueryKeyValue: "attn_qkv", .linearGate: "attn_gate",
            .linearRate: "ssm_beta", .linearStep: "ssm_alpha", .linearOutput: "ssm_out", .gateUp: gateUp,
        ]
        let places = [
            (norms.beforeAttention, "attn_norm"), (norms.afterAttention, "post_attention_norm"),
            (norms.beforeFeedForward, a.linearAttention == nil ? "ffn_norm" : "post_attention_norm"),
            (norms.afterFeedForward, "post_ffw_norm"), ("self_attn.q_norm", "attn_q_norm"), ("self_attn.k_norm", "attn_k_norm"),
        ]
        let parts: [LinearAttention.Part: String] = [
            .convolution: "ssm_conv1d.weight", .stepBias: "ssm_dt.bias", .logDecayRate: "ssm_a", .outputGain: "ssm_norm.weight",
        ]
        for layer in 0..<a.layers {
            let ours = style.block(layer)
            let theirs = "blk.\(layer)."
            for (name, base) in places { if let name { bases[ours + name] = theirs + base } }
            for (target, base) in layers { bases[ours + style.name(of: target)] = theirs + base }
            for (part, name) in parts { names[ours + part.rawValue] = theirs + name }
        }
        for (ours, theirs) in bases {
            for ending in [".weight", ".bias"] { names[ours + ending] = theirs + ending }
        }
        return names
    }
}

extension Transformer {
    /// The weights of a GGUF file, unpacked; names and shapes are compared before anything is allocated.
    convenience init(
        _ architecture: Architecture, loading file: GGUFFile, use: WeightUse = .changing, precision: Precision = .exact
    ) throws(GGUFError) {
        let sources = try Self.sources(of: architecture, in: file)
        self.init(architecture, frozen: use == .frozenIn8Bits ? .int8 : use.standInForm, precision: precision)
        for (array, tensor) in sources {
            let floats = array.restored(from: file.floats(tensor))
            let isFinite = parameters.write(array.specification.name) { start, piece in
                for i in piece.indices { piece[i] = floats[start + i] }
            }
            guard isFinite else { throw .malformed(file: file.name, field: "tensor \(array.name)", reason: SafetensorsError.notFinite) }
        }
        parameters.didChange()
    }

    /// The file's tensor for each array of a model; the file must hold no others.
    static func sources(of architecture: Architecture, in file: GGUFFile) throws(GGUFError) -> [(array: GGUFArray, tensor: GGUFFile.Tensor)]
    {
        var sources: [(array: GGUFArray, tensor: GGUFFile.Tensor)] = []
        for array in GGUFArray.all(of: architecture, as: try file.architecture) {
            let tensor = try file.tensor(array.name)
            guard tensor.shape == array.shape else {
                throw .malformed(
                    file: file.name, field: "tensor \(array.name)",
                    reason: "it has shape \(tensor.shape), but the metadata requires \(array.shape)")
            }
            sources.append((array, tensor))
        }
        // The RoPE scaling is read with the metadata, and a tied head repeats the table.
        let used = Set(sources.map(\.array.name)).union(["rope_freqs.weight"] + (architecture.tiesHead ? ["output.weight"] : []))
        let draftBlocks = (0..<(try file.draftBlocks)).map { "blk.\(architecture.layers + $0)." }
        if let stranger = file.tensors.keys.sorted().first(where: { !used.contains($0) && !draftBlocks.contains(where: $0.hasPrefix) }) {
            throw .unsupported(file: file.name, field: "tensor \(stranger)", found: "an unused tensor", supported: "models without it")
        }
        return sources
    }
}
