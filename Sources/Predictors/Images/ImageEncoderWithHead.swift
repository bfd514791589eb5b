import Embeddings
import Foundation
import TaskLibrary
import Tensors

/// A frozen or fine-tuned image encoder under a task head; it ignores a row's text, which other members of a blend read.
struct ImageEncoderWithHead: Sendable {
    let features: ImageFeatures
    let head: TaskHead

    init(_ features: ImageFeatures, _ head: TaskHead) {
        self.features = features
        self.head = head
    }
}

extension ImageEncoderWithHead: EncoderMember {
    static let folderPrefix = "images-"
    static let format = 7

    init?(folder: URL, input: TaskHead.Input?, space: OutputSpace) throws {
        guard input == .image else { return nil }
        let features = ImageFeatures(try VisionTransformer(try VisionConfiguration(encoder: folder), folder: folder))
        guard let head = try TaskHead(storedIn: folder, for: .image, outputs: space.width, width: features.width) else { return nil }
        self.init(features, head)
    }

    var encoder: any TunableEncoder { features }
    var input: TaskHead.Input? { .image }

    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) throws -> Output {
        output(for: try features.embeddings(of: examples, cores: cores), of: examples, in: space)
    }

    func multiplications(for example: Example) -> Int { example.images.count * features.model.multiplications }

    func in8Bits() -> ImageEncoderWithHead {
        roundedArithmetic == nil ? ImageEncoderWithHead(ImageFeatures(features.model.in8Bits()), head) : self
    }

    func write(to folder: URL, names: [String]) throws { try features.model.save(with: head, to: folder) }

    func onnx(in space: OutputSpace) throws -> ONNXMember { throw Predictor.imagesInONNX }
}

extension Predictor {
    static let imagesInONNX = JobError("a predictor for images cannot be exported to ONNX; export it without ONNX")
}
