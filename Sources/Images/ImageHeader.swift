/// The format and size of an image file, read without decoding its pixels.
package struct ImageHeader: Sendable {
    /// The default limit on an image's pixels, which admits photos of 108 megapixels; a pixel takes 3 to 11 bytes while it is decoded.
    package static let maximumPixels = 120_000_000

    /// The format, which the file's content decides.
    package let format: ImageFormat
    /// The rotation or reflection that the file's metadata asks for.
    package let orientation: ImageOrientation
    let stored: StoredImage

    /// Reads the headers of a whole file, since PNG and WebP may state the orientation at their end.
    ///
    /// A file with valid headers may still fail to decode.
    package init(_ file: [UInt8], maximumPixels: Int = ImageHeader.maximumPixels) throws(ImageError) {
        guard let format = ImageFormat(of: file) else {
            throw file.isEmpty ? .empty : UnsupportedImageFormat(of: file).map(ImageError.unsupportedFormat) ?? .unknownFormat
        }
        let stored =
            switch format {
            case .jpeg: try StoredImage(jpeg: file[...])
            case .png: try StoredImage(png: file[...])
            case .webp: try StoredImage(webp: file[...])
            }
        (self.format, self.stored) = (format, stored)
        orientation = ImageOrientation(exif: stored.exif, xmp: stored.xmp)
        guard width > 0, height > 0 else { throw .undecodable(format, reason: "it has no pixels") }
        guard width <= maximumPixels / height else { throw .tooLarge(width: width, height: height, maximumPixels: maximumPixels) }
    }

    /// The width of the upright image, in pixels.
    package var width: Int { orientation.swapsSides ? stored.height : stored.width }

    /// The height of the upright image, in pixels.
    package var height: Int { orientation.swapsSides ? stored.width : stored.height }
}
