import CPixels

/// The transformation that makes a stored image upright; the raw value is that of the EXIF tag Orientation.
package enum ImageOrientation: Int, Sendable, Hashable, CaseIterable {
    case identity = 1
    case flipLeftRight
    case rotate180
    case flipTopBottom
    case transpose
    case rotateClockwise
    case transverse
    case rotateCounterclockwise

    private static let tag = 0x0112

    /// Reads the tag from EXIF or, if that lacks it, from XMP; metadata that cannot be read leaves the image as it is stored.
    init(exif: ArraySlice<UInt8>, xmp: ArraySlice<UInt8>) {
        self = (Self.value(inEXIF: exif) ?? Self.value(inXMP: xmp)).flatMap(Self.init(rawValue:)) ?? .identity
    }

    /// Whether the upright image's width is the stored image's height.
    var swapsSides: Bool { rawValue >= Self.transpose.rawValue }

    /// Applies the transformation.
    func upright(_ image: RGBImage) -> RGBImage {
        guard self != .identity else { return image }
        let row = image.width
        let (topRight, bottomLeft) = (row - 1, (image.height - 1) * row)
        // The stored pixel that becomes the top left one, and the steps to its right and lower neighbours.
        let (first, right, down) =
            switch self {
            case .identity: (0, 1, row)
            case .flipLeftRight: (topRight, -1, row)
            case .rotate180: (bottomLeft + topRight, -1, -row)
            case .flipTopBottom: (bottomLeft, 1, -row)
            case .transpose: (0, row, 1)
            case .rotateClockwise: (bottomLeft, -row, 1)
            case .transverse: (bottomLeft + topRight, -row, -1)
            case .rotateCounterclockwise: (topRight, row, -1)
            }
        let (width, height) = swapsSides ? (image.height, image.width) : (image.width, image.height)
        var values = [UInt8](repeating: 0, count: image.pixels.count)
        unsafe cp_rearrange(image.pixels, first, right, down, &values, width, height)
        return RGBImage(width: width, height: height, pixels: values)
    }

    /// Finds the tag in the first image file directory of a TIFF structure.
    private static func value(inEXIF exif: ArraySlice<UInt8>) -> Int? {
        var tiff = exif
        while tiff.has("Exif\0\0") { tiff = tiff.dropFirst(6) }
        let isBigEndian = tiff.has("MM")
        func integer(_ size: Int, at offset: Int) -> Int? {
            isBigEndian ? tiff.bigEndian(size, at: offset) : tiff.littleEndian(size, at: offset)
        }
        guard isBigEndian || tiff.has("II"), let directory = integer(4, at: 4), let count = integer(2, at: directory) else { return nil }
        let entries = (0..<count).lazy.map { directory + 2 + 12 * $0 }
        // The standard asks for the type SHORT, but some programs write LONG or a signed type.
        let sizeOfType = [3: 2, 4: 4, 8: 2, 9: 4]
        guard let entry = entries.last(where: { integer(2, at: $0) == tag }), let type = integer(2, at: entry + 2) else { return nil }
        return sizeOfType[type].flatMap { integer($0, at: entry + 8) }
    }

    /// Finds the property as an attribute or as an element.
    private static func value(inXMP xmp: ArraySlice<UInt8>) -> Int? {
        guard let start = xmp.end(of: "tiff:Orientation=\"") ?? xmp.end(of: "tiff:Orientation>") else { return nil }
        return xmp.bigEndian(1, at: start).map { $0 - Int(UInt8(ascii: "0")) }
    }
}
