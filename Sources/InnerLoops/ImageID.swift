package import Texts

/// The name of an image: the SHA-256 of its encoded bytes.
public struct ImageID: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The digest, as 64 hexadecimal digits in lower case.
    public let digest: String

    /// Names the bytes of an image file.
    package init(of bytes: some Sequence<UInt8>) { digest = ContentHash.hexadecimal(of: bytes) }

    /// Creates a name from its digest; nil if the text is no digest.
    package init?(digest: String) {
        let isDigit: (UInt8) -> Bool = { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
        guard digest.utf8.count == Self.digits, digest.utf8.allSatisfy(isDigit) else { return nil }
        self.digest = digest
    }

    /// The start of the digest, for messages.
    public var description: String { String(digest.prefix(12)) }

    /// Orders names by their digests.
    public static func < (left: ImageID, right: ImageID) -> Bool { left.digest < right.digest }

    /// The text that stands for the image within a prompt, a message or a cell.
    ///
    /// So an image keeps its place when a recipe builds one prompt from another, and it is part of every digest of the text. Stored
    /// runs depend on this form. Text from outside must pass through `escapingImageMarks`.
    package var mark: String { Self.opening + digest + ">" }

    /// The first character of a mark: a noncharacter, which Unicode reserves for a program's internal use.
    package static let markStart = UTF32.decode(CollectionOfOne(0xFDD0))

    /// The text that stands for the image's address or its base64 in JSON that the program writes for itself.
    package var reference: String { Self.referencePrefix + digest }

    /// Reads a `reference`; nil for any other text.
    package init?(reference: some StringProtocol) {
        guard reference.utf8.starts(with: Self.referencePrefix.utf8) else { return nil }
        self.init(digest: String(decoding: reference.utf8.dropFirst(Self.referencePrefix.utf8.count), as: UTF8.self))
    }

    package static let referencePrefix = "image-sha256:"

    fileprivate static let opening = "\(markStart)<image sha256:"
    fileprivate static let openingBytes = Array(opening.utf8)
    fileprivate static let digits = 64
}

extension ImageID: Codable {
    /// Decodes a digest.
    public init(from decoder: any Decoder) throws {
        guard let id = ImageID(digest: try String(from: decoder)) else {
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "not the digest of an image"))
        }
        self = id
    }

    /// Encodes the digest.
    public func encode(to encoder: any Encoder) throws { try digest.encode(to: encoder) }
}

/// A run of text or an image within a message.
package enum ContentPart: Sendable, Hashable {
    case text(String)
    case image(ImageID)
}

extension String {
    /// Joins parts to one text with a mark for each image; the text parts are escaped, so that they add no image.
    package init(parts: some Sequence<ContentPart>) {
        self.init()
        for part in parts {
            switch part {
            case .text(let text): self += text.escapingImageMarks
            case .image(let id): self += id.mark
            }
        }
    }

    /// Joins the content parts of a message likewise, with a line break between two texts.
    package init(messageParts parts: [ContentPart]) {
        self.init()
        for (index, part) in parts.enumerated() {
            if index > 0, case .text = part, case .text = parts[index - 1] { self += "\n" }
            self += String(parts: [part])
        }
    }

    /// The runs of text and the images, in order; no run is empty.
    package var contentParts: [ContentPart] {
        let marks = imageMarks
        guard !marks.isEmpty else { return isEmpty ? [] : [.text(self)] }
        let bytes = Array(utf8)
        var parts: [ContentPart] = []
        var start = 0
        for (id, range) in marks {
            if start < range.lowerBound { parts.append(.text(String(decoding: bytes[start..<range.lowerBound], as: UTF8.self))) }
            parts.append(.image(id))
            start = range.upperBound
        }
        if start < bytes.count { parts.append(.text(String(decoding: bytes[start...], as: UTF8.self))) }
        return parts
    }

    /// The images that a prompt shows, in order.
    public var images: [ImageID] { imageMarks.map(\.id) }

    /// Whether a prompt shows an image.
    package var hasImages: Bool { !imageMarks.isEmpty }

    /// The text without its images.
    package var withoutImages: String { replacingImages { _ in "" } }

    /// The text with another text in place of each image.
    package func replacingImages<Failure>(with replacement: (ImageID) throws(Failure) -> String) throws(Failure) -> String {
        var replaced = ""
        for part in contentParts {
            switch part {
            case .text(let text): replaced += text
            case .image(let id): replaced += try replacement(id)
            }
        }
        return replaced
    }

    /// The text in a form that no model takes for an image, for text from outside that becomes part of a prompt.
    ///
    /// The noncharacter U+FDD0, with which marks begin, becomes U+FFFD; all other text is unchanged.
    public var escapingImageMarks: String {
        guard utf8.contains(ImageID.openingBytes[0]), unicodeScalars.contains(ImageID.markStart) else { return self }
        return String(UnicodeScalarView(unicodeScalars.map { $0 == ImageID.markStart ? "\u{FFFD}" : $0 }))
    }

    /// The marks with their offsets in UTF-8.
    private var imageMarks: [(id: ImageID, range: Range<Int>)] {
        let opening = ImageID.openingBytes
        let length = opening.count + ImageID.digits + 1
        guard utf8.count >= length, utf8.contains(opening[0]) else { return [] }
        let bytes = Array(utf8)
        var marks: [(id: ImageID, range: Range<Int>)] = []
        for start in 0...(bytes.count - length) where bytes[start] == opening[0] {
            let (digits, end) = (start + opening.count, start + length)
            guard bytes[start..<digits].elementsEqual(opening), bytes[end - 1] == UInt8(ascii: ">"),
                let id = ImageID(digest: String(decoding: bytes[digits..<end - 1], as: UTF8.self))
            else { continue }
            marks.append((id, start..<end))
        }
        return marks
    }
}

extension JSONNode {
    /// The value with `escapingImageMarks` applied to all its texts and names.
    package var escapingImageMarks: JSONNode {
        switch self {
        case .string(let text): .string(text.escapingImageMarks)
        case .array(let elements): .array(elements.map(\.escapingImageMarks))
        case .object(let members):
            .object(Dictionary(members.map { ($0.key.escapingImageMarks, $0.value.escapingImageMarks) }) { first, _ in first })
        case .null, .bool, .number: self
        }
    }
}
