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

extension ImageAttachment: Encodable {
    /// Encodes a data URL, so that an attachment can be a column of a row.
    public func encode(to encoder: any Encoder) throws { try DataURL.of(bytes).encode(to: encoder) }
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
            let parts = turn.text.contentParts.map { part -> ContentPart in
                if case .image(let id) = part, !attached.contains(id) { .text(id.mark) } else { part }
            }
            escaped.turns[index].text = String(parts: parts)
        }
        return escaped
    }
}

extension Policy {
    /// The tokens between two turns of the policy, for a text that may show images.
    ///
    /// - Throws: `ConversationRefusal.images` if the policy cannot see them, or the errors of `followUp(to:isClosed:)`.
    package func followUp(showing text: String, isClosed: Bool) throws -> [TokenID] {
        // Only the encoding of a conversation can refuse, in policies whose other methods do not throw.
        if text.hasImages { _ = try prompt(of: AskedConversation([ConversationTurn(.user, text)])) }
        return try followUp(to: text, isClosed: isClosed)
    }
}

extension ModelCall {
    /// The call with a notice in place of each image in a tool's result, if the policy cannot see.
    ///
    /// A model of text may call a tool such as a browser's screenshot, which must not end a whole run.
    func withToolImages(seenBy policy: any Policy) throws -> ModelCall {
        guard let first = conversation.turns.first(where: { $0.speaker == .tool && $0.text.hasImages }) else { return self }
        do {
            _ = try policy.prompt(of: AskedConversation([ConversationTurn(.user, first.text)]))
            return self
        } catch ConversationRefusal.images {
            var call = self
            for (index, turn) in conversation.turns.enumerated() where turn.speaker == .tool {
                call.conversation.turns[index].text = turn.text.replacingImages { _ in "[image not shown: the model reads only text]" }
            }
            return call
        }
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
