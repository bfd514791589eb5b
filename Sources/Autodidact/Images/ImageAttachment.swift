/// An image in memory, for a message: the bytes of a JPEG, PNG or WebP file.
///
/// ```swift
/// let photo = ImageAttachment(try Data(contentsOf: URL(fileURLWithPath: "receipt.jpg")))
/// let question = AskedConversation([ConversationTurn(.user, "What is the total?", images: [photo])])
/// ```
///
/// Models find its bytes for as long as the attachment, or a message that was made with it, exists.
public struct ImageAttachment: Sendable, Hashable {
    final class Storage: Sendable {
        let id: ImageID
        let bytes: [UInt8]

        init(_ bytes: [UInt8]) { (id, self.bytes) = (ImageID(of: bytes), bytes) }

        deinit { ImageCatalog.shared.detach(id) }
    }

    private let storage: Storage

    /// Creates an attachment from the bytes of an image file.
    public init(_ bytes: some Sequence<UInt8>) {
        storage = Storage(Array(bytes))
        ImageCatalog.shared.attach(storage)
    }

    /// The image's name.
    public var id: ImageID { storage.id }

    /// The bytes of the file.
    public var bytes: [UInt8] { storage.bytes }

    /// Whether two attachments have the same bytes.
    public static func == (left: ImageAttachment, right: ImageAttachment) -> Bool { left.id == right.id }

    /// Hashes the image's name.
    public func hash(into hasher: inout Hasher) { hasher.combine(id) }
}

extension ConversationTurn {
    /// Creates a message that shows images, followed by a text.
    public init(_ speaker: Speaker, _ text: String = "", images: [ImageAttachment]) {
        self.init(speaker, String(parts: images.map { .image($0.id) } + [.text(text)]))
        attachments = images
    }
}

extension AskedConversation {
    /// The images that the messages show, in order.
    public var images: [ImageID] { turns.flatMap(\.text.images) }

    /// Whether a message shows an image.
    package var hasImages: Bool { turns.contains(where: \.text.hasImages) }

    /// The conversation as a caller has made it: only attachments are images, and any other mark is escaped.
    package var escapingUnattachedImages: AskedConversation {
        var escaped = self
        for (index, turn) in turns.enumerated() {
            let attached = Set(turn.attachments.map(\.id))
            escaped.turns[index].text = turn.text.replacingImages { attached.contains($0) ? $0.mark : $0.mark.escapingImageMarks }
        }
        return escaped
    }
}

extension ConversationRefusal {
    /// The refusal of a model that reads only text.
    package static let textOnly = images(
        "the prompt has an image, but this model reads only text; use a model that sees images, such as one at an endpoint "
            + "(openai+https://HOST/v1#MODEL)")

    /// Throws `textOnly` if the text shows an image, which a tokenizer would take for ordinary characters.
    package static func refuseImages(in text: String) throws(ConversationRefusal) {
        if text.hasImages { throw textOnly }
    }
}
