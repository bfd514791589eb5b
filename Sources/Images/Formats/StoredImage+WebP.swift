extension StoredImage {
    /// Reads the chunks of a WebP file (RFC 9649, section 2).
    init(webp file: ArraySlice<UInt8>) throws(ImageError) {
        guard let size = file.littleEndian(4, at: 4), var rest = file.field(size, at: 8)?.dropFirst(4) else { throw .truncated(.webp) }
        self.init()
        let first = rest.dropFirst(8)
        // Only the extended format has metadata and animations, and its flags say which chunks count.
        var flags = 0
        if rest.has("VP8 "), let width = first.littleEndian(2, at: 6), let height = first.littleEndian(2, at: 8) {
            (self.width, self.height) = (width & 0x3FFF, height & 0x3FFF)
        } else if rest.has("VP8L"), let bits = first.littleEndian(4, at: 1) {
            (width, height) = ((bits & 0x3FFF) + 1, (bits >> 14 & 0x3FFF) + 1)
        } else if rest.has("VP8X"), let width = first.littleEndian(3, at: 4), let height = first.littleEndian(3, at: 7) {
            (self.width, self.height, flags) = (width + 1, height + 1, Int(first[first.startIndex]))
        } else {
            throw .undecodable(.webp, reason: "its first chunk is invalid")
        }
        let (hasEXIF, hasXMP, isAnimated) = (flags & 0x08 != 0, flags & 0x04 != 0, flags & 0x02 != 0)
        while let length = rest.littleEndian(4, at: 4), let data = rest.field(length, at: 8) {
            if hasEXIF && rest.has("EXIF") && exif.isEmpty { exif = data }
            if hasXMP && rest.has("XMP ") && xmp.isEmpty { xmp = data }
            if isAnimated && rest.has("ANMF") && firstFrame == nil { firstFrame = try frame(in: data) }
            rest = rest.dropFirst(8 + length + length % 2)
        }
    }

    private func frame(in chunk: ArraySlice<UInt8>) throws(ImageError) -> Frame {
        let fields = [0, 3, 6, 9].compactMap { chunk.littleEndian(3, at: $0) }
        guard fields.count == 4 else { throw .undecodable(.webp, reason: "its first frame is incomplete") }
        let frame = Frame(left: 2 * fields[0], top: 2 * fields[1], width: fields[2] + 1, height: fields[3] + 1, data: chunk.dropFirst(16))
        guard frame.left + frame.width <= width, frame.top + frame.height <= height else {
            throw .undecodable(.webp, reason: "its first frame lies outside the image")
        }
        return frame
    }
}
