import Foundation
import Images

/// Image files; Pillow wrote the corpus.
let imageTargets = [
    FuzzTarget(
        "image", words: ["Exif\0\0", "II*\0", "MM\0*", "tiff:Orientation=\"6\"", "IHDR", "IDAT", "eXIf", "zTXt", "VP8X", "VP8L", "ANMF"],
        places: ["image"],
        corpus: {
            try [
                "progressive.jpg", "restarts.jpg", "ycck.jpg", "orientation-6.jpg", "xmp.jpg", "palette-alpha.png",
                "grey-16-interlaced.png", "raw-profile.png", "xmp.png", "orientation-7.png", "alpha.webp", "orientation-5.webp",
                "frame-with-offset.webp",
            ].map(fixture)
        },
        run: { input in
            let header = try ImageHeader(input.bytes, maximumPixels: 1 << 18)
            let image = try RGBImage(decoding: input.bytes, maximumPixels: 1 << 18)
            try require((image.width, image.height) == (header.width, header.height), "the image has another size than its header")
        })
]

private func fixture(_ name: String) throws -> FuzzInput {
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    return FuzzInput("image.blob", try Data(contentsOf: tests.appendingPathComponent("ImagesTests/Fixtures/\(name)")))
}
