import CSystemZlib

/// The text of a PNG chunk of the type tEXt, zTXt or iTXt.
struct PNGText {
    /// Only this many bytes of a compressed text are read.
    private static let maximumSize = 1 << 20

    private let content: ArraySlice<UInt8>
    private let isCompressed: Bool

    /// Nil if the chunk is no text, or has another keyword.
    init?(keyword: String, type: ArraySlice<UInt8>, data: ArraySlice<UInt8>) {
        guard data.has(keyword), data.has("\0", at: keyword.utf8.count) else { return nil }
        let rest = data.dropFirst(keyword.utf8.count + 1)
        if type.has("tEXt") {
            (content, isCompressed) = (rest, false)
        } else if type.has("zTXt") {
            (content, isCompressed) = (rest.dropFirst(), true)
        } else if type.has("iTXt") {
            // A flag and a method of compression precede the language, the translated keyword and the text.
            let fields = rest.dropFirst(2).split(separator: 0, maxSplits: 2, omittingEmptySubsequences: false)
            (content, isCompressed) = (fields.last ?? [], rest.first != 0)
        } else {
            return nil
        }
    }

    /// Returns the text; empty if its compressed data is invalid, as in Pillow.
    func text() throws(ImageError) -> ArraySlice<UInt8> {
        guard isCompressed else { return content }
        if let reason = unsafe czl_unusable() { throw .missingLibrary(.png, reason: unsafe String(cString: reason)) }
        guard let stream = unsafe czl_open(false) else { throw .undecodable(.png, reason: "memory ran out") }
        defer { unsafe czl_close(stream) }
        // Two bytes of zlib's header precede the deflate stream.
        let deflated = Array(content.dropFirst(2))
        var text = [UInt8](repeating: 0, count: Self.maximumSize)
        let step = unsafe czl_inflate(stream, deflated, deflated.count, &text, Self.maximumSize)
        return step.failed ? [] : Array(text.prefix(step.written))[...]
    }
}
