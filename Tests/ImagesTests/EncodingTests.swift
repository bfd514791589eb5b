import Images
import Testing

@Suite("Encoding images")
struct EncodingTests {
    @Test("PNG keeps every pixel", arguments: [1, 50], [1, 37])
    func png(width: Int, height: Int) throws {
        let image = RGBImage.noise(width: width, height: height)
        #expect(try RGBImage(decoding: image.png()) == image)
    }

    @Test("JPEG gives the file that Pillow writes")
    func jpeg() throws {
        #expect(try RGBImage(decoding: Fixture.bytes("rgb.png")).jpeg() == Fixture.bytes("subsampling-420.jpg"))
    }

    @Test("noise fits a JPEG file of the highest quality", arguments: [1, 200], [1, 150])
    func largestJPEG(width: Int, height: Int) throws {
        let decoded = try RGBImage(decoding: RGBImage.noise(width: width, height: height).jpeg(quality: 100))
        #expect([decoded.width, decoded.height] == [width, height])
    }

    @Test("an image that is too wide for JPEG is an error")
    func tooWide() {
        #expect(throws: ImageError.unencodable(.jpeg, reason: "Maximum supported image dimension is 65500 pixels")) {
            try RGBImage(width: 70_000, height: 1, pixels: [UInt8](repeating: 0, count: 210_000)).jpeg()
        }
    }
}
