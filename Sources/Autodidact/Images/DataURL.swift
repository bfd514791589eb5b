import Foundation

/// Images as data URLs in base64 (RFC 2397), the form in which OpenAI's API sends them.
package enum DataURL {
    /// The data URL of a JPEG, PNG or WebP file.
    package static func of(_ bytes: [UInt8]) -> String {
        let format = bytes.starts(with: "RIFF".utf8) ? "webp" : bytes.dropFirst().starts(with: "PNG".utf8) ? "png" : "jpeg"
        return "data:image/\(format);base64," + Data(bytes).base64EncodedString()
    }

    /// Whether a text begins as the data URL of an image does.
    package static func isImage(_ text: String) -> Bool {
        String(decoding: text.utf8.prefix(11), as: UTF8.self).lowercased() == "data:image/"
    }

    /// The bytes of a data URL, whichever media type it states; nil if the text is no data URL in base64.
    package static func bytes(in text: String) -> [UInt8]? {
        guard let comma = text.utf8.prefix(200).firstIndex(of: UInt8(ascii: ",")) else { return nil }
        let header = text[..<comma].lowercased()
        guard header.hasPrefix("data:"), header.hasSuffix(";base64") else { return nil }
        return bytes(inBase64: String(text[text.utf8.index(after: comma)...]))
    }

    /// The bytes of a text in base64, which may have line breaks, the URL-safe alphabet, or no padding; nil for any other text.
    package static func bytes(inBase64 text: String) -> [UInt8]? {
        if let data = Data(base64Encoded: text) { return Array(data) }
        var plain = text
        for (old, new) in [("\r", ""), ("\n", ""), (" ", ""), ("-", "+"), ("_", "/")] {
            plain = plain.replacingOccurrences(of: old, with: new, options: .literal)
        }
        plain += String(repeating: "=", count: (4 - plain.utf8.count % 4) % 4)
        return Data(base64Encoded: plain).map(Array.init)
    }
}
