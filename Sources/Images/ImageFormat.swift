/// A format of images that can be decoded.
package enum ImageFormat: String, Sendable, Hashable, CaseIterable {
    case jpeg
    case png
    case webp

    /// Recognises the format by a file's first 12 bytes; nil if it is another.
    package init?(of file: [UInt8]) {
        let bytes = file[...]
        if bytes.starts(with: [0xFF, 0xD8, 0xFF]) {
            self = .jpeg
        } else if bytes.starts(with: [0x89]) && bytes.has("PNG\r\n\u{1A}\n", at: 1) {
            self = .png
        } else if bytes.has("RIFF") && bytes.has("WEBP", at: 8) {
            self = .webp
        } else {
            return nil
        }
    }

    /// The name in messages.
    package var name: String { self == .webp ? "WebP" : rawValue.uppercased() }

    /// The media type, such as `image/png`.
    package var mediaType: String { "image/\(rawValue)" }

    /// The reason why the format's library cannot be used on this machine, with the remedy; nil if it can.
    package var missingLibrary: String? { ImageLibrary.unusable(for: self) }
}
