import Embeddings
import Foundation
import TaskLibrary

/// A member of a predictor as an unfinished ONNX graph, with the way in which a row becomes its inputs.
struct ONNXMember {
    /// The member's entry in `autodidact-onnx.json`, apart from its name and folder.
    struct Reading: Encodable {
        /// The division of a text into terms, or the vectors that an encoder's head reads.
        let input: String
        /// The most terms of each group at the start of a text; nil for an encoder.
        var termLimit: Int?
        /// Nil for a model on words.
        var tokens: TokenLayout?
        /// The most tokens of a long text that an encoder reads in windows; nil if it reads only the first.
        var mostTokens: Int?
    }

    let graph: ONNXGraph
    /// The name of its logits, before their weight in the blend.
    let logits: String
    /// The names of the axes of the logits, without the last.
    let axes: [String]
    let reading: Reading
    /// The contents of `tokenizer.json`; nil for a model on words.
    let tokenizer: Data?

    /// A model on words, whose input holds the distinct hash buckets of each text's terms, padded with -1.
    ///
    /// - Parameters:
    ///   - arrays: The arrays of `TextFeatures`, and the table.
    ///   - table: The name of the array with a vector of this width for each feature.
    ///   - head: Adds the layers from the vectors' weighted sums [texts, width] to the logits.
    init(
        features arrays: [String: [Float]], analyzer: TextFeatures.Analyzer, table: String, width: Int,
        head: (ONNXGraph, _ sums: String) -> String
    ) {
        guard let buckets = arrays["buckets"], let idf = arrays["idf"], let limit = arrays["term_limit"]?.first, let rows = arrays[table]
        else { preconditionFailure("a model on words has features and a table") }
        let graph = ONNXGraph()
        let terms = graph.input("terms", axes: ["texts", "terms"])
        // Padding and unknown terms get a further feature, whose numbers are zero.
        let features = graph.place(of: terms, among: buckets.map { Int($0) })
        let weights = graph.node("Gather", graph.constant(idf + [0], shape: [idf.count + 1], named: "idf"), features)
        let vectors = graph.constant(rows + repeatElement(0, count: width), shape: [idf.count + 1, width], named: table)
        func unit(_ values: String) -> String {
            let square = graph.node("ReduceSum", graph.node("Mul", values, values), graph.integers([1]))
            return graph.node("Div", values, graph.node("Sqrt", graph.node("Max", square, graph.float(1e-30))))
        }
        // Terms of characters have odd buckets, and are scaled to unit length apart from those of words.
        let ofCharacters = graph.node("Mul", weights, graph.floats(from: graph.node("Mod", terms, graph.integer(2))))
        let values = graph.node("Add", unit(graph.node("Sub", weights, ofCharacters)), unit(ofCharacters))
        let sums = graph.node("MatMul", graph.unsqueezed(values, at: 1), graph.node("Gather", vectors, features))
        let input: String =
            switch analyzer {
            case .ngrams: "firstNgrams"
            case .wholeNgrams: "ngrams"
            case .listed: "spelling"
            }
        self.graph = graph
        logits = head(graph, graph.node("Squeeze", sums, graph.integers([1])))
        axes = ["texts"]
        reading = Reading(input: input, termLimit: Int(limit))
        tokenizer = nil
    }

    /// An encoder under its head, which pools as `EncoderFeatures.vectors` does.
    init(_ features: EncoderFeatures, head: TaskHead) throws {
        let graph = ONNXGraph()
        let encoder = EncoderGraph(of: features.checkpoint.model, in: graph)
        let states = encoder.hiddenStates()
        let width = features.checkpoint.model.width
        func headed(_ vectors: String) -> String {
            let weight = graph.constant(head.weights, shape: head.shape, named: "head.weight")
            return graph.linear(vectors, weight: weight, bias: graph.constant(head.biases, shape: [head.biases.count], named: "head.bias"))
        }
        func units() -> String {
            let sums = encoder.sums(of: states, firstTokensOnly: features.checkpoint.poolsFirstToken)
            return graph.node("Mul", graph.rmsNorm(sums, epsilon: 1e-12), graph.float(1 / Float(width).squareRoot()))
        }
        switch features.input {
        case .words, .passage:
            logits = encoder.bySequence(headed(states), endingIn: [head.biases.count])
            axes = EncoderGraph.axes
        case .sentence:
            logits = headed(units())
            axes = ["texts"]
        case .similarity:
            let pairs = graph.node("Reshape", units(), graph.integers([-1, 2 * width]))
            let product = graph.node("Mul", graph.columns(0..<width, of: pairs), graph.columns(width..<2 * width, of: pairs))
            logits = headed(
                graph.node("Concat", product, graph.node("ReduceSum", product, graph.integers([1])), with: ["axis": .integer(1)]))
            axes = ["pairs"]
        case .image:
            preconditionFailure("an encoder of texts reads no images")
        }
        self.graph = graph
        reading = Reading(
            input: features.input.rawValue, tokens: features.checkpoint.layout(for: features.input), mostTokens: features.mostTokens)
        tokenizer = try features.checkpoint.tokenizerJSON()
    }
}
