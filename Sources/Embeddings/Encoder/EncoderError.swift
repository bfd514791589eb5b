import Texts

/// An error in the folder or the weights of a local encoder.
public struct EncoderError: Error, Hashable, Sendable, CustomStringConvertible {
    /// One sentence with the fault, the place and the remedy.
    public let description: String

    /// The encoder that messages recommend.
    package static let example = "sentence-transformers/all-MiniLM-L6-v2"
    /// The same for images.
    package static let imageExample = "facebook/dinov2-small"

    init(description: String) { self.description = description }

    /// A file or folder from which no encoder can be made.
    init(_ place: String, _ reason: String, example: String = example) {
        description = "\(place.shown): \(reason); use an encoder such as \(example)"
    }
}
