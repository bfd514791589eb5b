extension RGBImage {
    /// Decodes a JPEG, PNG or WebP file, with the same values as Pillow's `exif_transpose` and `convert("RGB")`.
    ///
    /// So the image is upright, alpha is dropped, colour profiles are ignored, and an animation gives its first frame. There are two
    /// departures. Grey of 16 bits is scaled if Pillow would clamp it to white, and damaged JPEG data is an error instead of grey blocks.
    package init(decoding file: [UInt8], maximumPixels: Int = ImageHeader.maximumPixels) throws(ImageError) {
        let header = try ImageHeader(file, maximumPixels: maximumPixels)
        self = header.orientation.upright(try ImageLibrary.decode(file, header.stored, as: header.format))
    }

    /// Returns a JPEG file with a quality from 1 to 100.
    package func jpeg(quality: Int = 75) throws(ImageError) -> [UInt8] { try ImageLibrary.jpeg(of: self, quality: quality) }

    /// Returns a PNG file.
    package func png() throws(ImageError) -> [UInt8] { try ImageLibrary.png(of: self) }
}
