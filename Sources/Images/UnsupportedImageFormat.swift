/// A format of pictures that is recognised only so that an error can name it.
package enum UnsupportedImageFormat: String, Sendable, Hashable, CaseIterable {
    case gif = "GIF"
    case heic = "HEIC"
    case avif = "AVIF"
    case tiff = "TIFF"
    case bmp = "BMP"
    case svg = "SVG"
    case pdf = "PDF"
    case jpegXL = "JPEG XL"
    case jpeg2000 = "JPEG 2000"

    /// Recognises the format by a file's first 4,096 bytes; nil if it is another.
    package init?(of file: [UInt8]) {
        let bytes = file.prefix(4_096)
        // An ISO base media file begins with a box of brands, and AVIF shares the general ones with HEIC.
        let brands = bytes.has("ftyp", at: 4) ? bytes.prefix(bytes.bigEndian(4, at: 0) ?? 0) : []
        func hasBrand(_ names: String...) -> Bool { names.contains { brands.end(of: $0) != nil } }
        if bytes.has("GIF87a") || bytes.has("GIF89a") {
            self = .gif
        } else if hasBrand("avif", "avis") {
            self = .avif
        } else if hasBrand("heic", "heix", "hevc", "mif1", "msf1") {
            self = .heic
        } else if ["II*\0", "MM\0*", "II+\0", "MM\0+"].contains(where: { bytes.has($0) }) {
            self = .tiff
        } else if bytes.has("BM") && bytes.has("\0\0\0", at: 15) {
            self = .bmp
        } else if bytes.has("%PDF-") {
            self = .pdf
        } else if bytes.starts(with: [0xFF, 0x0A]) || bytes.has("\0\0\0\u{C}JXL ") {
            self = .jpegXL
        } else if bytes.starts(with: [0xFF, 0x4F, 0xFF, 0x51]) || bytes.has("\0\0\0\u{C}jP  ") {
            self = .jpeg2000
        } else if Self.isSVG(bytes) {
            self = .svg
        } else {
            return nil
        }
    }

    /// Whether a file is markup with an `svg` element, and no web page that holds one.
    private static func isSVG(_ bytes: ArraySlice<UInt8>) -> Bool {
        let markup = bytes.drop { $0 <= UInt8(ascii: " ") || $0 > 0x7F }
        return markup.has("<") && markup.end(of: "<svg") != nil && markup.end(of: "<html") == nil
    }
}
