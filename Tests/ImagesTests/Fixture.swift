import Foundation
import Images

/// The files that `make_fixtures.py` writes.
enum Fixture {
    /// The size of an image, and the FNV-1a hash of its pixels.
    struct Summary: Sendable, Hashable, Decodable {
        let width: Int
        let height: Int
        let checksum: UInt32
    }

    /// The result of Pillow's decoding.
    struct Decoding: Sendable, Decodable {
        let file: String
        let result: Summary
    }

    /// The result of resizing noise with Pillow, and of cropping its centre; sizes are a width and a height.
    struct Resizing: Sendable, Decodable {
        let source: [Int]
        let size: [Int]
        let filter: Int
        let result: Summary
    }

    struct Pillow: Decodable {
        let decodings: [Decoding]
        let resizings: [Resizing]
    }

    static func pillow() throws -> Pillow { try JSONDecoder().decode(Pillow.self, from: Data(bytes("pillow.json"))) }

    static func bytes(_ name: String) throws -> [UInt8] {
        [UInt8](
            try Data(contentsOf: URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures/\(name)")))
    }
}

extension RGBImage {
    var summary: Fixture.Summary {
        Fixture.Summary(width: width, height: height, checksum: pixels.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 })
    }

    /// The same values as `noise` in `make_fixtures.py`.
    static func noise(width: Int, height: Int) -> RGBImage {
        let values = (0..<width * height * 3).map { (index: Int) in UInt8(truncatingIfNeeded: (index &* index &* 2_654_435_761) >> 16) }
        return RGBImage(width: width, height: height, pixels: values)
    }
}
