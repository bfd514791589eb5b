import Autodidact
import ImageFiles
import Texts

/// A value of a row that states one image.
enum ImageCell: Equatable {
    /// The reference that `EmbeddedImages` has left in place of the bytes.
    case reference(ImageID)
    /// A data URL, or bare base64.
    case embedded(String)
    case path(String)
    /// A web address.
    case address(String)

    /// Reads a text, or an object with `bytes` or `path` as Hugging Face's `datasets` writes it; nil for any other value.
    ///
    /// - Parameter isCertain: Whether the value is known to be an image, so that a path needs no extension.
    init?(_ value: JSONNode, isCertain: Bool) {
        if case .object(let members) = value {
            let stated = ["bytes", "path", "url", "src"].lazy.compactMap { members[$0] }.first { $0 != .null }
            guard let stated, case .string = stated else { return nil }
            self.init(stated, isCertain: isCertain)
            return
        }
        guard case .string(let written) = value else { return nil }
        let payload = DataURL.isImage(written) ? written.utf8.prefix(200).drop { $0 != UInt8(ascii: ",") }.dropFirst() : written.utf8[...]
        if let id = ImageID(reference: Substring(payload)) {
            self = .reference(id)
        } else if ImagePart.isEmbedded(written) {
            self = .embedded(written)
        } else {
            guard written.utf8.count <= 4_096, case let text = written.withoutOuterSpace, !text.isEmpty else { return nil }
            let isAddress = text.contains("://") && !text.hasPrefix("file://")
            guard isCertain || !text.contains("\n") && ImageFile.hasExtension(isAddress ? text.prefix { $0 != "?" } : text[...]) else {
                return nil
            }
            self = isAddress ? .address(text) : .path(text)
        }
    }

    /// The images of a cell, which may be a list; nil if it holds anything else.
    static func all(in cell: JSONNode, isCertain: Bool) -> [ImageCell]? {
        let value = cell.spelled
        if value == .null || value == .string("") { return [] }
        let values = value.elements ?? [value]
        let images = values.compactMap { ImageCell($0, isCertain: isCertain) }
        return images.count == values.count ? images : nil
    }

    /// The path or the address, for messages; nil if the row has the bytes.
    var name: String? {
        switch self {
        case .path(let text), .address(let text): text
        case .reference, .embedded: nil
        }
    }
}
