import Texts

/// A graph of standard ONNX operators under construction, with inputs of 64-bit integers and the one output `logits`.
///
/// Values are known by their names. The numbers of fields are those of `onnx.proto`.
final class ONNXGraph {
    /// An attribute of a node.
    enum Attribute {
        case float(Float)
        case integer(Int)
        case integers([Int])
    }

    /// The `DataType` of a tensor.
    enum Element: Int {
        case float = 1
        case int64 = 7
    }

    /// Opset 17 is the first with `LayerNormalization`.
    private static let irVersion = 8, opset = 17, machineLearningOpset = 2
    private static let machineLearning = "ai.onnx.ml"

    /// The fields of the `GraphProto`, which stay apart so that the weights are never copied as a whole.
    private var fields: [[UInt8]] = []
    private var usesMachineLearning = false

    /// Adds an input whose axes have any length.
    func input(_ name: String, axes: [String]) -> String {
        add(11) { Self.describe(name, .int64, axes: axes, width: nil, in: &$0) }
        return name
    }

    /// Adds weights; without a shape, one scalar.
    func constant(_ floats: [Float], shape: [Int], named name: String? = nil) -> String {
        precondition(floats.count == shape.reduce(1, *), "\(floats.count) numbers for the shape \(shape)")
        return initializer(name, .float, shape: shape, bytes: ProtobufWriter.packed(floats: floats))
    }

    /// Adds a scalar.
    func float(_ value: Float) -> String { constant([value], shape: []) }

    /// Adds a scalar.
    func integer(_ value: Int) -> String { initializer(nil, .int64, shape: [], bytes: ProtobufWriter.packed([Int64(value)])) }

    /// Adds a vector, such as a shape or a list of axes.
    func integers(_ values: [Int]) -> String {
        initializer(nil, .int64, shape: [values.count], bytes: ProtobufWriter.packed(values.map { Int64($0) }))
    }

    /// Adds an operator, and returns its output.
    func node(_ type: String, _ inputs: String..., with attributes: KeyValuePairs<String, Attribute> = [:]) -> String {
        node(type, inputs: inputs, output: "\(type)_\(fields.count)", attributes: attributes)
    }

    /// Adds a `LabelEncoder` that gives each integer its place among the keys, or the number of keys if it is not among them.
    func place(of integers: String, among keys: [Int]) -> String {
        usesMachineLearning = true
        // The operator needs at least one key.
        let attributes: KeyValuePairs<String, Attribute> = [
            "keys_int64s": .integers(keys + [-1]), "values_int64s": .integers(Array(0...keys.count)), "default_int64": .integer(keys.count),
        ]
        return node(
            "LabelEncoder", inputs: [integers], output: "place_\(fields.count)", attributes: attributes, domain: Self.machineLearning)
    }

    /// Ends the graph with its output, whose last axis has a fixed width.
    func finish(logits: String, axes: [String], width: Int, name: String) {
        let output = node("Identity", inputs: [logits], output: "logits", attributes: [:])
        add(12) { Self.describe(output, .float, axes: axes, width: width, in: &$0) }
        fields.append(ProtobufWriter.header(of: 2, length: name.utf8.count) + name.utf8)
    }

    /// The pieces of the `ModelProto` of a finished graph.
    var pieces: [[UInt8]] {
        var model = ProtobufWriter()
        model.add(1, integer: Self.irVersion)
        model.add(2, text: "autodidact")
        for (domain, version) in [("", Self.opset)] + (usesMachineLearning ? [(Self.machineLearning, Self.machineLearningOpset)] : []) {
            model.add(8) {
                $0.add(1, text: domain)
                $0.add(2, integer: version)
            }
        }
        return [model.bytes, ProtobufWriter.header(of: 7, length: fields.reduce(0) { $0 + $1.count })] + fields
    }

    private func node(_ type: String, inputs: [String], output: String, attributes: KeyValuePairs<String, Attribute>, domain: String = "")
        -> String
    {
        add(1) { node in
            for input in inputs { node.add(1, text: input) }
            node.add(2, text: output)
            node.add(3, text: output)
            node.add(4, text: type)
            for (name, attribute) in attributes { node.add(5) { Self.describe(name, attribute, in: &$0) } }
            node.add(7, text: domain)
        }
        return output
    }

    private func initializer(_ name: String?, _ element: Element, shape: [Int], bytes: [UInt8]) -> String {
        let name = name ?? "constant_\(fields.count)"
        add(5) { tensor in
            for length in shape { tensor.add(1, explicit: length) }
            tensor.add(2, integer: element.rawValue)
            tensor.add(8, text: name)
            tensor.add(9, bytes: bytes)
        }
        return name
    }

    private func add(_ field: Int, message write: (inout ProtobufWriter) -> Void) {
        var graph = ProtobufWriter()
        graph.add(field, message: write)
        fields.append(graph.bytes)
    }

    /// Writes an `AttributeProto`.
    private static func describe(_ name: String, _ attribute: Attribute, in message: inout ProtobufWriter) {
        message.add(1, text: name)
        switch attribute {
        case .float(let value):
            message.add(2, float: value)
            message.add(20, integer: 1)
        case .integer(let value):
            message.add(3, explicit: value)
            message.add(20, integer: 2)
        case .integers(let values):
            for value in values { message.add(8, explicit: value) }
            message.add(20, integer: 7)
        }
    }

    /// Writes a `ValueInfoProto`.
    private static func describe(_ name: String, _ element: Element, axes: [String], width: Int?, in message: inout ProtobufWriter) {
        var shape = ProtobufWriter()
        for axis in axes { shape.add(1) { $0.add(2, text: axis) } }
        if let width { shape.add(1) { $0.add(1, explicit: width) } }
        message.add(1, text: name)
        message.add(2) { type in
            type.add(1) { tensor in
                tensor.add(1, integer: element.rawValue)
                tensor.add(2, bytes: shape.bytes)
            }
        }
    }
}

// MARK: - Layers

extension ONNXGraph {
    /// x [N, K] times the transpose of the weight [M, K], plus any bias.
    func linear(_ x: String, weight: String, bias: String?) -> String {
        node("Gemm", inputs: [x, weight] + (bias.map { [$0] } ?? []), output: "Gemm_\(fields.count)", attributes: ["transB": .integer(1)])
    }

    /// Each row of x [N, C] over its root mean square.
    func rmsNorm(_ x: String, epsilon: Float) -> String {
        let mean = node("ReduceMean", node("Mul", x, x), with: ["axes": .integers([1])])
        return node("Div", x, node("Sqrt", node("Add", mean, float(epsilon))))
    }

    /// GELU by the error function.
    func gelu(_ x: String) -> String { gated(x, by: node("Erf", node("Div", x, float(Float(2).squareRoot())))) }

    /// GELU by the tanh formula.
    func tanhGELU(_ x: String) -> String {
        let cubic = node("Add", x, node("Mul", node("Mul", node("Mul", x, x), x), float(0.044715)))
        return gated(x, by: node("Tanh", node("Mul", cubic, float((2 / Float.pi).squareRoot()))))
    }

    /// The values as floats.
    func floats(from values: String) -> String { node("Cast", values, with: ["to": .integer(Element.float.rawValue)]) }

    /// The values with further axes of length 1.
    func unsqueezed(_ values: String, at axes: Int...) -> String { node("Unsqueeze", values, integers(axes)) }

    /// A range of the last axis.
    func columns(_ range: Range<Int>, of values: String) -> String {
        node("Slice", values, integers([range.lowerBound]), integers([range.upperBound]), integers([-1]))
    }

    /// x · (1 + gate) / 2, for a gate in −1…1.
    private func gated(_ x: String, by gate: String) -> String {
        node("Mul", node("Mul", x, node("Add", gate, float(1))), float(0.5))
    }
}
