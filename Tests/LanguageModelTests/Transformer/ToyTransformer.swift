import LanguageModel
import Randomness
import Tensors

/// Small decoders with weights large enough that their distributions are worth sampling.
enum ToyTransformer {
    static func make(
        vocabulary: Int = 37, width: Int = 20, feedForward: Int = 24, layers: Int = 2, heads: Int = 4, keyHeads: Int = 2,
        headWidth: Int = 8, contextLength: Int = 64,
        tiesHead: Bool = true, family: ToyFamily = .qwen3, deviation: Double = 0.3
    ) -> Transformer {
        var architecture = Architecture(
            vocabulary: vocabulary, width: width, feedForward: feedForward, layers: layers, heads: heads, keyHeads: keyHeads,
            headWidth: headWidth,
            rotaryScaling: family.scaling, contextLength: contextLength, tiesHead: tiesHead,
            normalizesHeads: [.qwen3, .gemma3, .qwen35].contains(family), biases: family.biases)
        family.shape(&architecture)
        let transformer = Transformer(architecture)
        var generator = SeedTree(root: 5).generator
        var offset = 0
        for specification in transformer.parameters.specifications {
            let isCentred = specification.decays || specification.name.hasSuffix(".bias") || architecture.norm == .rmsAroundOne
            let mean = isCentred ? 0.0 : 1
            transformer.parameters.storage.write(
                (0..<specification.count).map { _ in Float(mean + deviation * generator.normal()) }, at: offset)
            offset += specification.count
        }
        transformer.parameters.didChange()
        return transformer
    }

    /// Random tokens.
    static func tokens(_ count: Int, vocabulary: Int = 37, _ seed: SeedTree) -> [Int32] {
        var generator = seed.generator
        return (0..<count).map { _ in Int32(generator.index(below: vocabulary)) }
    }

    /// Sequences of many lengths, among them a single target after a single token and no target at all.
    static func sequences(vocabulary: Int = 37) -> [ScoringSequence] {
        let lengths = [(1, 1), (1, 20), (5, 0), (17, 16), (3, 30), (33, 2), (2, 7), (9, 9), (16, 1), (1, 40), (4, 4)]
        return lengths.enumerated().map { index, length in
            ScoringSequence(
                context: tokens(length.0, vocabulary: vocabulary, SeedTree(root: 6)("context", index)),
                targets: tokens(length.1, vocabulary: vocabulary, SeedTree(root: 6)("targets", index)))
        }
    }
}

/// What sets open models apart.
enum ToyFamily: CaseIterable {
    case qwen3, qwen2, llama3, biased, gpt2, gemma3, smolLM3, olmo2, qwen35

    /// Those that can continue a cached sequence from any position.
    static let withoutStates = allCases.filter { $0 != .qwen35 }

    var biases: Architecture.Biases {
        switch self {
        case .qwen3, .llama3, .gemma3, .smolLM3, .olmo2, .qwen35: []
        case .qwen2: .queryKeyValue
        case .biased, .gpt2: [.queryKeyValue, .attentionOutput, .feedForward]
        }
    }

    var scaling: RotaryScaling {
        switch self {
        case .qwen3, .qwen2, .gpt2, .gemma3, .smolLM3, .olmo2, .qwen35: .none
        case .llama3: .llama3(factor: 4, lowFrequencyFactor: 1, highFrequencyFactor: 4, originalPositions: 32)
        case .biased: .linear(factor: 2)
        }
    }

    /// What else the family's decoders have, in blocks that differ from the first on.
    func shape(_ a: inout Architecture) {
        let rotation = Architecture.Rotation(theta: a.rotaryTheta)
        func alternating(_ one: Architecture.BlockAttention, _ other: Architecture.BlockAttention) -> [Architecture.BlockAttention] {
            (0..<a.layers).map { $0 % 2 == 0 ? one : other }
        }
        switch self {
        case .qwen3, .qwen2, .llama3, .biased: break
        case .gpt2: (a.norm, a.activation, a.learnsPositions, a.checkpointStyle) = (.layer, .gelu, true, .gpt2)
        case .gemma3:
            (a.norm, a.normPlacement, a.activation) = (.rmsAroundOne, .around, .geGLU)
            (a.embeddingScale, a.queryScale) = (2, 0.8)
            a.blockAttention = alternating(.init(rotation: .init(theta: 100), window: 13), .init(rotation: rotation))
        case .smolLM3: a.blockAttention = alternating(.init(rotation: nil), .init(rotation: rotation))
        case .olmo2: (a.normPlacement, a.normalizesRows) = (.after, true)
        case .qwen35:
            a.norm = .rmsAroundOne
            // A head's output passes near zero, where a norm with the usual epsilon is too steep for finite differences.
            a.normEpsilon = 0.01
            a.gatesAttention = true
            a.rotatedWidth = 4
            a.linearAttention = LinearAttention(keyHeads: 2, valueHeads: 4, keyHeadWidth: 6, valueHeadWidth: 18, taps: 4)
            a.blockAttention = alternating(.linear, .init(rotation: rotation))
        }
    }
}

extension [Float] {
    /// The same floats, bit for bit.
    func isIdentical(to other: [Float]) -> Bool {
        count == other.count && zip(self, other).allSatisfy { $0.bitPattern == $1.bitPattern }
    }
}

extension [[Float]] {
    /// The same floats, bit for bit.
    func isIdentical(to other: [[Float]]) -> Bool {
        count == other.count && zip(self, other).allSatisfy { $0.isIdentical(to: $1) }
    }
}
