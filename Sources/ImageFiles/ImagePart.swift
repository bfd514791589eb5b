import Autodidact
package import Texts

/// A content part that shows an image, in the forms of OpenAI's chats and responses, Anthropic, MCP and transformers.
package struct ImagePart {
    /// The image's data URL, base64, address or path; nil for a placeholder, whose image is elsewhere in the row.
    package let source: JSONNode?

    private static let types: Set<JSONNode> = [.string("image_url"), .string("input_image"), .string("image")]
    private static let places = [
        ["image_url", "url"], ["image_url"], ["source", "data"], ["source", "url"], ["image"], ["data"], ["url"], ["path"], ["file_id"],
    ]

    /// Reads a part; nil if it is of another type.
    package init?(_ part: JSONNode) {
        guard let type = part[["type"]], Self.types.contains(type) else { return nil }
        source = Self.places.lazy.compactMap { part[$0] }.first { $0 != .null }
    }

    /// Whether a text has the bytes of an image, as a data URL or as bare base64.
    package static func isEmbedded(_ text: String) -> Bool {
        DataURL.isImage(text) || beginsInBase64(text.utf8) && !ImageFile.hasExtension(text) && text.utf8.count >= 32
    }

    /// Whether a text begins as the base64 of a JPEG, PNG or WebP file does.
    package static func beginsInBase64(_ text: some Sequence<UInt8>) -> Bool {
        ["/9j/", "iVBORw0KGgo", "UklGR"].contains { text.starts(with: $0.utf8) }
    }

    /// The bytes of a data URL or of bare base64.
    package static func bytes(embeddedIn text: String) throws(ImageFault) -> [UInt8] {
        guard let bytes = beginsInBase64(text.utf8) ? DataURL.bytes(inBase64: text) : DataURL.bytes(in: text) else {
            throw ImageFault("the data URL is not valid base64", remedy: "write data:image/jpeg;base64, and then the whole file in base64")
        }
        return bytes
    }

    /// The bytes of an image that decodes, for a part from a client or a program; no address is fetched and no path is opened.
    package func embeddedBytes() throws(ImageFault) -> [UInt8] {
        guard case .string(let text)? = source, Self.isEmbedded(text) || text.hasPrefix("data:") else {
            throw ImageFault("the image is not a data URL, and no address or file is opened", remedy: "send data:image/jpeg;base64,…")
        }
        let bytes = try Self.bytes(embeddedIn: text)
        try ImageLooks.decoded(bytes)
        return bytes
    }
}
