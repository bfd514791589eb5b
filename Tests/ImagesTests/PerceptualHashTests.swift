import Images
import Testing

@Suite("Perceptual hashes")
struct PerceptualHashTests {
    /// A smooth random image, which differs for each number.
    private static func scene(_ number: Int) -> RGBImage {
        RGBImage.noise(width: 20, height: 400).cropped(left: 0, top: 20 * number, width: 20, height: 20)
            .resized(width: 320, height: 240, filter: .bicubic)
    }

    /// A square in the centre of a white image.
    private static func square(_ color: [UInt8]) -> RGBImage {
        let pixels = (0..<96).flatMap { y in (0..<96).flatMap { x in 24..<72 ~= x && 24..<72 ~= y ? color : [255, 255, 255] } }
        return RGBImage(width: 96, height: 96, pixels: pixels)
    }

    @Test("recognise a rescaled and recompressed copy", arguments: 0..<3)
    func copies(number: Int) throws {
        let image = number == 0 ? Self.square([200, 0, 0]) : Self.scene(number)
        let copy = try RGBImage(decoding: image.thumbnail(side: image.width / 2).jpeg(quality: 50))
        #expect(PerceptualHash(copy).isNearCopy(of: PerceptualHash(image)))
    }

    @Test("tell different scenes apart")
    func differentScenes() {
        let hashes = (0..<6).map { PerceptualHash(Self.scene($0)) }
        for hash in hashes { #expect(hashes.filter(hash.isNearCopy(of:)) == [hash]) }
    }

    @Test("tell equal shapes of different colours apart")
    func differentColors() {
        #expect(!PerceptualHash(Self.square([200, 0, 0])).isNearCopy(of: PerceptualHash(Self.square([0, 100, 0]))))
    }
}
