package import Autodidact
import Foundation
package import Images
import Randomness

/// A picture of random coloured blocks, which its number decides.
package struct DrawnImage {
    package let pixels: RGBImage

    /// - Parameter side: The width and the height in pixels; a multiple of 8.
    package init(_ number: Int, side: Int = 32) {
        var generator = SeedTree(root: 11)("image", number).generator
        let blocks = (0..<8 * 8 * 3).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        pixels = RGBImage(width: 8, height: 8, pixels: blocks).resized(width: side, height: side, filter: .bicubic)
    }

    package var png: [UInt8] { get throws { try pixels.png() } }

    /// The name of the PNG file.
    package var id: ImageID { get throws { ImageID(of: try png) } }

    /// The PNG file as a data URL.
    package var url: String { get throws { DataURL.of(try png) } }

    /// The PNG file as a content part of OpenAI's API, in JSON.
    package var part: String { get throws { #"{"type": "image_url", "image_url": {"url": "\#(try url)"}}"# } }

    /// Writes the PNG file, and makes its folder.
    package func write(to path: String) throws {
        let file = URL(fileURLWithPath: path)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(try png).write(to: file)
    }
}
