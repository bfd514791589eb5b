public import Foundation
public import Tensors
import Texts

extension Transformer {
    /// The weights of a checkpoint, whose names and shapes must be those of the architecture.
    ///
    /// - Throws: Also `SafetensorsError.cancelled`, if the task is cancelled while they are read.
    public convenience init(
        _ architecture: Architecture, loading weights: SafetensorsCollection, name: String, use: WeightUse = .changing,
        precision: Precision = .exact
    ) throws(SafetensorsError) {
        let names = try Self.check(weights, against: architecture, name: name)
        let arrays = zip(Self.specifications(architecture), names).map { ParameterSpecification($1, shape: $0.shape, decays: $0.decays) }
        self.init(architecture, frozen: try use.form(of: weights, arrays), precision: precision)
        try read(weights, names: names, file: name, isCancellable: true)
    }

    /// Replaces all weights by those of a checkpoint, whose names and shapes must be this model's.
    public func load(_ weights: SafetensorsCollection, name: String) throws(SafetensorsError) {
        let names = try Self.check(weights, against: architecture, name: name)
        // Not cancellable, so that a model is never left half replaced.
        try read(weights, names: names, file: name, isCancellable: false)
    }

    private func read(
        _ weights: SafetensorsCollection, names: [String], file name: String, isCancellable: Bool
    ) throws(SafetensorsError) {
        let work = LongWork("reading weights", of: parameters.specifications.count)
        defer { work.end() }
        for (specification, stored) in zip(parameters.specifications, names) {
            if isCancellable && Task.isCancelled { throw .cancelled(file: name) }
            defer { work.advance() }
            let turned = isTransposed(specification) ? try weights.floats(stored) : nil
            let (outputs, inputs) = (specification.shape[0], specification.count / specification.shape[0])
            let isFinite = try parameters.write(specification.name) { (start, floats) throws(SafetensorsError) in
                if let turned {
                    for i in floats.indices { floats[i] = turned[(start + i) % inputs * outputs + (start + i) / inputs] }
                } else {
                    // Straight from the mapped file into the parameters' own memory.
                    try weights.read(stored, from: start, into: &floats)
                }
            }
            guard isFinite else {
                throw .malformedTensor(file: name, tensor: stored, reason: SafetensorsError.notFinite)
            }
        }
        parameters.didChange()
    }

    /// Takes over the weights of the same names of another model, which has more blocks or as many.
    package func take(from other: Transformer) {
        for specification in parameters.specifications {
            let values = other.parameters.values(of: specification.name, in: 0..<specification.count)
            parameters.storage.write(values, at: parameters.offset(of: specification.name))
        }
        parameters.didChange()
    }

    /// A frozen copy whose matrices are rounded to 8 bits, as `WeightUse.frozenIn8Bits` would have loaded them.
    package func quantized() -> Transformer {
        let copy = Transformer(architecture, frozen: .int8, precision: parameters.precision)
        for name in parameters.specifications.map(\.name) {
            // These weights were checked when they were loaded.
            _ = copy.parameters.write(name) { start, piece in
                let values = parameters.values(of: name, in: start..<start + piece.count)
                for index in values.indices { piece[index] = values[index] }
            }
        }
        copy.parameters.didChange()
        return copy
    }

    /// Writes all weights to a file, atomically and without a copy of them in memory.
    public func save(to url: URL, format: SafetensorsWriter.Format = .float32) throws(SafetensorsError) {
        let arrays = storedArrays
        try SafetensorsWriter.write(arrays.entries, dtype: format, metadata: ["format": "pt"], to: url, floats: arrays.floats)
    }

    /// Name and form of every array in checkpoints, and a function that returns a range of one: for weights of which no copy is to be made.
    package var storedArrays: (entries: [SafetensorsWriter.Entry], floats: (_ index: Int, _ range: Range<Int>) -> [Float]) {
        let specifications = parameters.specifications
        return (specifications.map { ($0.name, storedShape($0)) }, { self.stored(specifications[$0], in: $1) })
    }

    /// Every array with its name, and in its form, in checkpoints.
    public var namedArrays: [(name: String, shape: [Int], floats: [Float])] {
        parameters.specifications.map { ($0.name, storedShape($0), stored($0, in: 0..<$0.count)) }
    }

    // MARK: Details

    private func isTransposed(_ specification: ParameterSpecification) -> Bool {
        architecture.checkpointStyle.isTransposed(specification.name, shape: specification.shape)
    }

    private func storedShape(_ specification: ParameterSpecification) -> [Int] {
        isTransposed(specification) ? specification.shape.reversed() : specification.shape
    }

    /// Some numbers of an array, in the order of checkpoints.
    private func stored(_ specification: ParameterSpecification, in range: Range<Int>) -> [Float] {
        guard isTransposed(specification) else { return parameters.values(of: specification.name, in: range) }
        let (outputs, inputs) = (specification.shape[0], specification.shape[1])
        let matrix = parameters.values(of: specification.name, in: 0..<specification.count)
        return range.map { matrix[$0 % outputs * inputs + $0 / outputs] }
    }

    /// Names and shapes are compared before anything is allocated, so a lying configuration cannot exhaust memory.
    ///
    /// Tensors that the model would not use are refused, except for arrays that follow from the configuration, a head that
    /// repeats the embedding table to which it is tied, and Qwen3.5's parts for images and for predicting several tokens.
    /// - Returns: The file's name for each array of the architecture.
    @discardableResult
    static func check(
        _ weights: SafetensorsCollection, against architecture: Architecture, name: String
    ) throws(SafetensorsError) -> [String] {
        let style = architecture.checkpointStyle, head = "lm_head.weight", names = weights.tensorNames
        // The checkpoint of a decoder without a head omits the common prefix of names.
        let prefix = [CheckpointStyle.textPrefix, style.prefix].first { prefix in names.contains { $0.hasPrefix(prefix) } } ?? ""
        let otherParts = architecture.linearAttention == nil ? [] : ["model.visual.", "mtp."]
        func stored(_ name: String) -> String { name.hasPrefix(style.prefix) ? prefix + name.dropFirst(style.prefix.count) : name }
        var known: [String] = []
        for specification in specifications(architecture) {
            let tensor = stored(specification.name), found = try weights.info(tensor).shape
            let isTransposed = style.isTransposed(specification.name, shape: specification.shape)
            let expected = isTransposed ? specification.shape.reversed() : specification.shape
            guard found == expected else {
                throw .malformedTensor(
                    file: name, tensor: tensor, reason: "it has shape \(found), but config.json requires \(expected)")
            }
            known.append(tensor)
        }
        let used = Set(known)
        for tensor in names where !used.contains(tensor) && !style.isDerived(tensor) && !otherParts.contains(where: tensor.hasPrefix) {
            guard architecture.tiesHead && tensor == head else {
                throw .unused(
                    file: name, tensor: tensor, reason: "config.json describes a model without it; use the one that belongs to the weights"
                )
            }
            guard try weights.areEqual(head, stored(style.embedding + ".weight")) else {
                throw .unused(
                    file: name, tensor: tensor,
                    reason: "it differs from the embedding table, to which config.json ties it; set its tie_word_embeddings to false")
            }
        }
        return known
    }
}

/// The intended use of a model's weights, which decides how much memory they take.
public enum WeightUse: Sendable, Hashable {
    /// They may change: all of them are trained, or an adapter is merged into them.
    case changing
    /// They stay as they are: sampling, scoring, training of adapters. Held once, exactly as the checkpoint has them.
    ///
    /// Results equal those of fp32 bit for bit, even if a checkpoint in bf16 stays in bf16.
    case frozen
    /// The same, rounded to 8 bits with a scale for each 64 numbers of a row. Activations are rounded to 16 bits.
    case frozenIn8Bits

    /// From this many on weights are read from memory, not from a cache: fewer bytes are then faster too.
    package static let uncached = 1 << 24

    /// The storage form of matrices that are not read from safetensors, such as those of a stand-in model.
    var standInForm: FrozenForm? { self != .changing && MatrixProduct.usesKernels ? .float32 : nil }

    /// How a checkpoint's matrices are held; nil if they may change.
    func form(of weights: SafetensorsCollection, _ arrays: [ParameterSpecification]) throws(SafetensorsError) -> FrozenForm? {
        switch self {
        case .changing: return nil
        case .frozenIn8Bits: return .int8
        case .frozen:
            // A BLAS library reads the matrices as they are, and no second copy is held then anyway.
            guard MatrixProduct.usesKernels else { return nil }
            guard arrays.reduce(0, { $0 + $1.count }) >= Self.uncached else { return .float32 }
            for array in arrays where array.shape.count == 2 {
                guard try weights.info(array.name).dtype == .bfloat16 else { return .float32 }
            }
            return .bfloat16
        }
    }
}

extension Architecture {
    /// The sizes and parts that a configuration declares.
    public init(_ configuration: ModelConfiguration) {
        let family = configuration.family
        var biases = family.biases
        if configuration.attentionBias { biases.formUnion([.queryKeyValue, .attentionOutput]) }
        if configuration.feedForwardBias { biases.insert(.feedForward) }
        self.init(
            vocabulary: configuration.vocabularySize, width: configuration.hiddenSize, feedForward: configuration.intermediateSize,
            layers: configuration.layers, heads: configuration.attentionHeads, keyHeads: configuration.keyValueHeads,
            headWidth: configuration.headDimension, normEpsilon: Float(configuration.rmsNormEpsilon), rotaryTheta: configuration.ropeTheta,
            rotaryScaling: configuration.ropeScaling, contextLength: configuration.maxPositions,
            tiesHead: configuration.tiesWordEmbeddings, normalizesHeads: family.normalizesHeads, biases: biases)
        normalizesRows = family.normalizesRows
        (norm, normPlacement, activation) = (family.norm, family.normPlacement, family.activation)
        learnsPositions = family.learnsPositions
        checkpointStyle = family.checkpointStyle
        gatesAttention = family.gatesAttention
        linearAttention = configuration.linearAttention
        if configuration.rotatedWidth < headWidth { rotatedWidth = configuration.rotatedWidth }
        if family.scalesEmbeddings { embeddingScale = Float(configuration.hiddenSize).squareRoot() }
        if let scalar = configuration.queryScalar { queryScale = Float((Double(headWidth) / scalar).squareRoot()) }
        if let multipliers = configuration.multipliers { apply(multipliers) }
        let rotation = Rotation(theta: configuration.ropeTheta, scaling: configuration.ropeScaling)
        blockAttention = configuration.blockKinds.map { kind in
            switch kind {
            case .full: BlockAttention(rotation: rotation)
            case .unrotated: BlockAttention(rotation: nil)
            case .linear: .linear
            case .sliding:
                BlockAttention(
                    rotation: Rotation(theta: configuration.slidingRopeTheta ?? configuration.ropeTheta),
                    window: configuration.slidingWindow)
            }
        }
    }
}
