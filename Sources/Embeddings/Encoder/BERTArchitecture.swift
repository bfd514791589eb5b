import LanguageModel

/// The sizes of a model of the BERT family, from its `config.json`.
package struct BERTArchitecture: Sendable, Hashable, Decodable {
    private enum Key: String, CodingKey {
        case type = "model_type"
        case activation = "hidden_act"
        case positionType = "position_embedding_type"
        case isDecoder = "is_decoder"
        case vocabulary = "vocab_size"
        case width = "hidden_size"
        case innerWidth = "intermediate_size"
        case layers = "num_hidden_layers"
        case heads = "num_attention_heads"
        case positions = "max_position_embeddings"
        case tokenTypes = "type_vocab_size"
        case epsilon = "layer_norm_eps"
        case modernEpsilon = "norm_eps"
        case padding = "pad_token_id"
        case distilledActivation = "activation"
        case distilledWidth = "dim"
        case distilledInnerWidth = "hidden_dim"
        case distilledLayers = "n_layers"
        case distilledHeads = "n_heads"
    }

    /// A `model_type`.
    package enum Family: String {
        case bert
        /// It has no token types, and other names for its fields and arrays (arXiv:1910.01108).
        case distilbert
        /// Its positions begin after the id of the padding token (arXiv:1907.11692).
        case roberta
        /// It has RoBERTa's positions, no token types, and a bias of attention by distance (arXiv:2004.09297).
        case mpnet
        /// It has layers of another design (`ModernBERTNetwork`).
        case modernbert

        /// The start of the names of its classes in transformers.
        var className: String {
            switch self {
            case .bert: "Bert"
            case .distilbert: "DistilBert"
            case .roberta: "Roberta"
            case .mpnet: "MPNet"
            case .modernbert: "ModernBert"
            }
        }
    }

    package let family: Family
    let vocabulary: Int
    package let width: Int
    /// The width of the feed-forward layers.
    package let innerWidth: Int
    package let layers: Int
    package let heads: Int
    /// The most tokens of a sequence.
    let positions: Int
    /// The row of the position embeddings that belongs to a sequence's first token.
    package let firstPosition: Int
    package let tokenTypes: Int
    package let epsilon: Float
    /// Nil unless the family is ModernBERT.
    package let modern: ModernBERTSettings?

    /// Reads the fields; absent ones have the defaults of the family's configuration in transformers.
    package init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        func require(_ key: Key, _ found: String?, toBe supported: String) throws {
            guard let found, found != supported else { return }
            throw fields.refuse(key, found: found, supported: "\(supported), as in \(EncoderError.example)")
        }
        func size(_ key: Key, _ usual: Int, most: Int) throws -> Int {
            let size = try fields.optional(key) ?? usual
            try fields.check(1...most ~= size, key, size, "from 1 to \(most)")
            return size
        }
        let type = try fields.required(.type, as: String.self)
        guard let family = Family(rawValue: type) else {
            throw fields.refuse(
                .type, found: type, supported: "distilbert, roberta, mpnet, modernbert or bert, as in \(EncoderError.example)")
        }
        self.family = family
        let isDistilled = family == .distilbert
        let isModern = family == .modernbert
        try require(.distilledActivation, isDistilled ? try fields.optional(.distilledActivation) : nil, toBe: "gelu")
        try require(.activation, try fields.optional(.activation), toBe: "gelu")
        try require(.positionType, isModern ? nil : try fields.optional(.positionType), toBe: "absolute")
        try require(.isDecoder, try fields.optional(.isDecoder, as: Bool.self)?.description, toBe: "false")
        vocabulary = try size(.vocabulary, isModern ? 50_368 : family == .mpnet ? 30_527 : 30_522, most: 1 << 24)
        width = try size(isDistilled ? .distilledWidth : .width, 768, most: 1 << 16)
        innerWidth = try size(isDistilled ? .distilledInnerWidth : .innerWidth, isModern ? 1152 : 3072, most: 1 << 18)
        layers = try isDistilled ? size(.distilledLayers, 6, most: 256) : size(.layers, isModern ? 22 : 12, most: 256)
        heads = try size(isDistilled ? .distilledHeads : .heads, 12, most: width)
        let rows = try size(.positions, isModern ? 8192 : 512, most: 1 << 14)
        let padding: Int = family == .roberta ? try fields.optional(.padding) ?? 1 : family == .mpnet ? 1 : -1
        try fields.check(padding >= -1 && padding < rows - 1, .padding, padding, "from 0 to \(rows - 2)")
        firstPosition = padding + 1
        positions = rows - firstPosition
        tokenTypes = family == .bert || family == .roberta ? try size(.tokenTypes, 2, most: 1 << 10) : 0
        try fields.check(width % heads == 0, .heads, heads, "a divisor of hidden_size, \(width)")
        let epsilonKey: Key = isModern ? .modernEpsilon : .epsilon
        epsilon = Float(try fields.optional(epsilonKey, as: Double.self) ?? (isModern ? 1e-5 : 1e-12))
        try fields.check(epsilon > 0 && epsilon <= 1, epsilonKey, epsilon, "above 0, up to 1")
        let headWidth = width / heads
        try fields.check(!isModern || headWidth % 2 == 0 && headWidth <= 512, .heads, heads, "such that a head has an even width up to 512")
        modern = isModern ? try ModernBERTSettings(from: decoder, layers: layers) : nil
    }

    /// The fields of a `config.json` that states these sizes.
    var fields: [String: Any] {
        let epsilonKey: Key = modern == nil ? .epsilon : .modernEpsilon
        var fields: [Key: Any] =
            family == .distilbert
            ? [.distilledWidth: width, .distilledInnerWidth: innerWidth, .distilledLayers: layers, .distilledHeads: heads]
            : [.width: width, .innerWidth: innerWidth, .layers: layers, .heads: heads, epsilonKey: epsilon]
        if tokenTypes > 0 { fields[.tokenTypes] = tokenTypes }
        fields[.type] = family.rawValue
        fields[.vocabulary] = vocabulary
        fields[.positions] = firstPosition + positions
        if family == .roberta { fields[.padding] = firstPosition - 1 }
        var named: [String: Any] = modern?.fields ?? [:]
        for (key, value) in fields { named[key.rawValue] = value }
        return named
    }

    /// The prefix of the model's arrays in a checkpoint that was saved with a task head.
    var headedPrefix: String { family == .modernbert ? "model." : family.rawValue + "." }

    /// The name in this family's checkpoints of the array that BERT names so.
    func storedName(_ name: String) -> String {
        let replacements: KeyValuePairs<String, String> =
            switch family {
            case .distilbert:
                [
                    "encoder.": "transformer.", "self.query": "q_lin", "self.key": "k_lin", "self.value": "v_lin",
                    "attention.output.dense": "attention.out_lin", "attention.output.LayerNorm": "sa_layer_norm",
                    "intermediate.dense": "ffn.lin1", "output.dense": "ffn.lin2", "output.LayerNorm": "output_layer_norm",
                ]
            case .mpnet:
                [
                    "self.query": "attn.q", "self.key": "attn.k", "self.value": "attn.v", "attention.output.dense": "attention.attn.o",
                    "attention.output.LayerNorm": "attention.LayerNorm",
                ]
            case .bert, .roberta, .modernbert: [:]
            }
        return replacements.reduce(name) { $0.replacing($1.key, with: $1.value) }
    }
}
