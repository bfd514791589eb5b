import Images
import Testing

@Suite("Resizing and cropping images")
struct ResizingTests {
    @Test("gives the pixels of Pillow, in one step or in two", arguments: try Fixture.pillow().resizings)
    func equalsPillow(_ expected: Fixture.Resizing) throws {
        let image = RGBImage.noise(width: expected.source[0], height: expected.source[1])
        let filter = try #require(ResamplingFilter(rawValue: expected.filter))
        let (width, height, result) = (expected.size[0], expected.size[1], expected.result)
        #expect(image.resized(width: width, height: height, filter: filter, centerCrop: (result.width, result.height)).summary == result)
        let whole = image.resized(width: width, height: height, filter: filter)
        #expect(whole.centerCropped(width: result.width, height: result.height).summary == result)
    }

    @Test("computes the centre of an enlarged image that would not fit into memory")
    func narrowImage() {
        let image = RGBImage(width: 1, height: 1_000_000, pixels: [UInt8](repeating: 77, count: 3_000_000))
        let centre = image.resized(width: 256, height: 256_000_000, filter: .bicubic, centerCrop: (224, 224))
        #expect(centre.pixels == [UInt8](repeating: 77, count: 150_528))
    }

    @Test("a crop is black beyond the image")
    func cropping() {
        let image = RGBImage(width: 2, height: 1, pixels: [1, 2, 3, 4, 5, 6])
        #expect(image.cropped(left: 1, top: -1, width: 2, height: 2).pixels == [0, 0, 0, 0, 0, 0, 4, 5, 6, 0, 0, 0])
        #expect(image.cropped(left: 5, top: 0, width: 1, height: 1).pixels == [0, 0, 0])
    }

    @Test(
        "a thumbnail keeps the proportions, and is never larger than the image",
        arguments: [([120, 90], [32, 24]), ([50, 100], [16, 32]), ([500, 1], [32, 1]), ([20, 10], [20, 10])])
    func thumbnail(size: [Int], expected: [Int]) {
        let thumbnail = RGBImage.noise(width: size[0], height: size[1]).thumbnail(side: 32)
        #expect([thumbnail.width, thumbnail.height] == expected)
    }
}
