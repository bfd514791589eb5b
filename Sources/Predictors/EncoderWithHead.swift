import Embeddings
import Foundation
import TaskLibrary
import Tensors

/// A frozen or fine-tuned encoder of texts under a task head; `PredictorSearch` trains it in steps of its own.
struct EncoderWithHead: Sendable {
    private(set) var features: EncoderFeatures
    let head: TaskHead

    init(_ features: EncoderFeatures, _ head: TaskHead) {
        self.features = features
        self.head = head
    }
}

extension EncoderWithHead: EncoderMember {
    static let folderPrefix = "encoder-"
    static let format = 1

    init?(folder: URL, input: TaskHead.Input?, space: OutputSpace) throws {
        guard let input, input != .image else { return nil }
        let checkpoint = try EncoderCheckpoint(folder: folder)
        guard let head = try checkpoint.storedHead(for: input, outputs: space.width) else { return nil }
        var features = EncoderFeatures(checkpoint: checkpoint, input: input)
        if space.readsWholeTexts != true { features.mostTokens = nil }
        self.init(features, head)
    }

    var encoder: any TunableEncoder { features }
    var input: TaskHead.Input? { features.input }

    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) throws -> Output {
        let tokens = examples.map(features.tokens)
        let truncated = Set(tokens.indices.filter { tokens[$0].isTruncated })
        guard features.input == .sentence else {
            return (space.divided(try features.values(of: tokens, under: head, cores: cores), among: examples), truncated, nil)
        }
        return output(for: try features.values(of: tokens, cores: cores), of: examples, in: space, truncated: truncated)
    }

    func multiplications(for example: Example) -> Int { features.tokens(of: example).count * features.checkpoint.model.parameters.count }

    func in8Bits() -> EncoderWithHead {
        guard roundedArithmetic == nil else { return self }
        var rounded = self
        rounded.features.checkpoint.model = features.checkpoint.model.in8Bits()
        return rounded
    }

    func write(to folder: URL, names: [String]) throws {
        try features.checkpoint.save(with: head, for: features.input, names: names, to: folder)
    }

    func onnx(in space: OutputSpace) throws -> ONNXMember { try ONNXMember(features, head: head) }
}

extension OutputSpace {
    /// The ways in which an encoder of texts can read the rows.
    func inputs(forPairs: Bool) -> [TaskHead.Input] {
        switch kind {
        case .entities: [.words]
        case .passage: [.passage]
        case .label, .labelSet, .score: forPairs ? [.sentence, .similarity] : [.sentence]
        }
    }
}
