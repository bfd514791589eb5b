/// An image in memory, with 8 bits for each of red, green and blue.
///
///     let photo = try RGBImage(decoding: bytes)
///     let input = photo.resized(width: 341, height: 256, filter: .bicubic, centerCrop: (224, 224))
package struct RGBImage: Sendable, Hashable {
    /// In pixels; at least 1.
    package let width: Int
    /// In pixels; at least 1.
    package let height: Int
    /// The values in the order [height, width, 3], from the top left corner.
    package let pixels: [UInt8]

    /// An image of `width * height * 3` values.
    package init(width: Int, height: Int, pixels: [UInt8]) {
        precondition(
            width > 0 && height > 0 && pixels.count == width * height * 3, "\(pixels.count) values for \(width) × \(height) pixels")
        (self.width, self.height, self.pixels) = (width, height, pixels)
    }

    /// Returns a rectangle of the image, as Pillow's `crop` does: pixels beyond the image's edges are black.
    package func cropped(left: Int, top: Int, width: Int, height: Int) -> RGBImage {
        precondition(width > 0 && height > 0, "a rectangle of \(width) × \(height) pixels")
        if (left, top, width, height) == (0, 0, self.width, self.height) { return self }
        var values = [UInt8](repeating: 0, count: width * height * 3)
        let columns = (left..<left + width).clamped(to: 0..<self.width)
        for y in (top..<top + height).clamped(to: 0..<self.height) where !columns.isEmpty {
            let source = (y * self.width + columns.lowerBound) * 3
            let target = ((y - top) * width + columns.lowerBound - left) * 3
            values.replaceSubrange(target..<target + columns.count * 3, with: pixels[source..<source + columns.count * 3])
        }
        return RGBImage(width: width, height: height, pixels: values)
    }

    /// Returns the centre of the image, as `center_crop` of transformers does: a smaller image gets a black border.
    package func centerCropped(width: Int, height: Int) -> RGBImage {
        cropped(
            left: Self.start(ofCentral: width, in: self.width), top: Self.start(ofCentral: height, in: self.height), width: width,
            height: height)
    }

    /// The first of the central `count` pixels of a side, rounded down; negative if the side is shorter.
    static func start(ofCentral count: Int, in side: Int) -> Int { (side - count) >> 1 }
}
