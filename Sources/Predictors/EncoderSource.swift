import Embeddings
package import Foundation
package import TaskLibrary

/// A pretrained encoder of texts or of images on this machine.
package struct EncoderSource: Sendable {
    package let name: String
    package let folder: URL
    package let readsImages: Bool
    /// Its weights, once `read` has read them.
    private var kept: (text: EncoderCheckpoint?, images: VisionTransformer?)

    package init(name: String, folder: URL) {
        self.name = name
        self.folder = folder
        readsImages = VisionConfiguration.exists(in: folder)
    }

    /// Its name in trials and cards.
    var shortName: String { URL(fileURLWithPath: name).lastPathComponent }

    /// Reads all its files and keeps them, and throws if they are damaged or it cannot learn this kind of job; nil for any kind.
    package mutating func read(for kind: Target.Kind?) throws {
        if readsImages { kept.images = try visionTransformer() } else { kept.text = try checkpoint(for: kind) }
    }

    func checkpoint(for kind: Target.Kind?) throws -> EncoderCheckpoint {
        let checkpoint = try kept.text ?? EncoderCheckpoint(folder: folder)
        if kind == .entities || kind == .passage { try checkpoint.requireSupport(for: kind == .entities ? .words : .passage) }
        return checkpoint
    }

    func visionTransformer() throws -> VisionTransformer {
        try kept.images ?? VisionTransformer(try VisionConfiguration(encoder: folder), folder: folder)
    }
}
