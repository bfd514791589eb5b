import Foundation

/// A summary of an image that changes little if the image is rescaled or recompressed.
///
/// It holds the signs of the 16 × 16 lowest frequencies of the image's brightness, as the hash PDQ does, and a grid of 4 × 4 colours.
/// Cropped, rotated or mirrored copies are not recognised. Images that differ only in small details, such as one word, count as copies.
package struct PerceptualHash: Sendable, Hashable, Codable {
    private static let side = 64
    private static let frequencies = 16
    /// The value above which a coefficient sets its bit; noise decides the signs of smaller ones, which flat images have.
    private static let noiseLevel = 2.0
    /// The number of the 256 bits in which copies may differ; PDQ's threshold.
    private static let maximumDistance = 31
    /// The difference that each value of the grid may have, of 255.
    private static let maximumColorDifference = 24

    /// The orthonormal basis of the discrete cosine transform without its constant, in the order [frequencies, side].
    private static let basis: [[Double]] = (1...frequencies).map { frequency in
        let (length, step) = (Double(side), Double(frequency) * Double.pi / Double(side))
        return (0..<side).map { (2 / length).squareRoot() * cos((Double($0) + 0.5) * step) }
    }

    private let bits: SIMD4<UInt64>
    private let colors: [UInt8]

    /// The hash of an image.
    package init(_ image: RGBImage) {
        let small = image.resized(width: Self.side, height: Self.side, filter: .bilinear)
        let brightness = (0..<Self.side).map { y in (0..<Self.side).map { x in Self.brightness(of: small, x: x, y: y) } }
        let horizontal = Self.basis.map { wave in brightness.map { Self.dot(wave, $0) } }
        let coefficients = Self.basis.flatMap { wave in horizontal.map { Self.dot(wave, $0) } }
        var bits = SIMD4<UInt64>.zero
        for (index, coefficient) in coefficients.enumerated() where coefficient > Self.noiseLevel { bits[index / 64] |= 1 << (index % 64) }
        self.bits = bits
        colors = small.resized(width: 4, height: 4, filter: .bilinear).pixels
    }

    /// Whether two images look alike; the relation is symmetric but not transitive.
    package func isNearCopy(of other: PerceptualHash) -> Bool {
        (bits ^ other.bits).nonzeroBitCount.wrappedSum() <= Self.maximumDistance
            && zip(colors, other.colors).allSatisfy { abs(Int($0) - Int($1)) <= Self.maximumColorDifference }
    }

    /// The luma of ITU-R BT.601.
    private static func brightness(of image: RGBImage, x: Int, y: Int) -> Double {
        let start = (y * image.width + x) * 3
        let (red, green, blue) = (Double(image.pixels[start]), Double(image.pixels[start + 1]), Double(image.pixels[start + 2]))
        return 0.299 * red + 0.587 * green + 0.114 * blue
    }

    private static func dot(_ first: [Double], _ second: [Double]) -> Double { zip(first, second).reduce(0) { $0 + $1.0 * $1.1 } }
}
