extension StoredImage {
    /// Reads the chunks of a PNG file (ISO/IEC 15948, section 5).
    init(png file: ArraySlice<UInt8>) throws(ImageError) {
        guard let width = file.bigEndian(4, at: 16), let height = file.bigEndian(4, at: 20) else { throw .truncated(.png) }
        guard file.has("IHDR", at: 12) else { throw .undecodable(.png, reason: "its first chunk is not IHDR") }
        self.init(width: width, height: height)
        var (rawProfile, xmpText): (PNGText?, PNGText?) = (nil, nil)
        var rest = file.dropFirst(8)
        // A chunk is its length, its type, its data and a checksum. libpng decides whether an incomplete one matters.
        while let length = rest.bigEndian(4, at: 0), let data = rest.field(length, at: 8), !rest.has("IEND", at: 4) {
            let type = rest.dropFirst(4).prefix(4)
            if type.has("eXIf") { exif = data }
            rawProfile = PNGText(keyword: "Raw profile type exif", type: type, data: data) ?? rawProfile
            xmpText = PNGText(keyword: "XML:com.adobe.xmp", type: type, data: data) ?? xmpText
            rest = rest.dropFirst(length + 12)
        }
        if exif.isEmpty, let rawProfile { exif = Self.bytes(ofRawProfile: try rawProfile.text()) }
        if let xmpText { xmp = try xmpText.text() }
    }

    /// Decodes metadata as ImageMagick writes it: three lines of heading, then lines of hexadecimal digits.
    private static func bytes(ofRawProfile text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let body = text.split(separator: UInt8(ascii: "\n"), maxSplits: 3, omittingEmptySubsequences: false).dropFirst(3).joined()
        let digits: [Int] = body.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        var bytes: ArraySlice<UInt8> = []
        for index in stride(from: 1, to: digits.count, by: 2) {
            let (high, low) = (digits[index - 1], digits[index])
            bytes.append(UInt8(high * 16 + low))
        }
        return bytes
    }
}
