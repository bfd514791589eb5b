import Images
import Testing

@Suite("Decoding images")
struct DecodingTests {
    @Test("gives the pixels of Pillow, and the header states their size", arguments: try Fixture.pillow().decodings)
    func equalsPillow(_ expected: Fixture.Decoding) throws {
        let file = try Fixture.bytes(expected.file)
        #expect(try RGBImage(decoding: file).summary == expected.result)
        let header = try ImageHeader(file)
        #expect([header.width, header.height] == [expected.result.width, expected.result.height])
    }

    @Test("finds every orientation in every format", arguments: ImageFormat.allCases, ImageOrientation.allCases)
    func orientations(format: ImageFormat, orientation: ImageOrientation) throws {
        let header = try ImageHeader(Fixture.bytes("orientation-\(orientation.rawValue).\(format == .jpeg ? "jpg" : format.rawValue)"))
        #expect(header.format == format)
        #expect(header.orientation == orientation)
    }

    @Test(
        "reports a file that ends at any place within its pixels",
        arguments: ["restarts.jpg", "progressive.jpg", "interlaced.png", "alpha.webp"])
    func truncation(name: String) throws {
        let file = try Fixture.bytes(name)
        let format = try #require(ImageFormat(of: file))
        // The last chunk of PNG is empty, and Pillow does not need it either.
        for count in 12..<file.count - (format == .png ? 12 : 0) {
            #expect(throws: ImageError.truncated(format), "\(count) bytes") { try RGBImage(decoding: Array(file.prefix(count))) }
        }
    }

    @Test("reports a JPEG file whose data ends before its end marker")
    func missingJPEGData() throws {
        let file = try Fixture.bytes("subsampling-444.jpg")
        #expect(throws: ImageError.undecodable(.jpeg, reason: "Corrupt JPEG data: premature end of data segment")) {
            try RGBImage(decoding: file.dropLast(60) + file.suffix(2))
        }
    }

    @Test("reports a PNG file with a wrong checksum")
    func wrongChecksum() throws {
        var file = try Fixture.bytes("rgb.png")
        file[file.count - 13] ^= 1
        #expect(throws: ImageError.undecodable(.png, reason: "IDAT: CRC error")) { try RGBImage(decoding: file) }
    }

    @Test("reports a WebP file whose data is invalid")
    func invalidWebPData() throws {
        let file = try Fixture.bytes("lossless.webp")
        #expect(throws: ImageError.undecodable(.webp, reason: "its image data is invalid")) {
            try RGBImage(decoding: Array(file.prefix(25)) + [UInt8](repeating: 0xFF, count: file.count - 25))
        }
    }

    @Test("reports a WebP frame outside its animation")
    func frameOutside() throws {
        var file = try Fixture.bytes("frame-with-offset.webp")
        file[try #require(file.firstRange(of: Array("ANMF".utf8))).upperBound + 4] = 4
        #expect(throws: ImageError.undecodable(.webp, reason: "its first frame lies outside the image")) { try RGBImage(decoding: file) }
    }

    @Test("stops at a JPEG file with very many scans")
    func manyScans() throws {
        let file = try Fixture.bytes("progressive.jpg")
        let scan = try #require(file.firstRange(of: [0xFF, 0xDA])).lowerBound
        let end = try #require(file[scan...].firstRange(of: [0xFF, 0xC4])).lowerBound
        let scans = Array(repeatElement(file[scan..<end], count: 200).joined())
        #expect(throws: ImageError.undecodable(.jpeg, reason: "it has more than 100 scans")) {
            try RGBImage(decoding: Array(file[..<scan]) + scans + file.suffix(2))
        }
    }

    @Test(
        "refuses an image with one pixel more than the limit",
        arguments: ["grey.jpg", "grey.png", "lossy.webp", "lossless.webp", "alpha.webp"])
    func limit(name: String) throws {
        let file = try Fixture.bytes(name)
        #expect(try RGBImage(decoding: file, maximumPixels: 273).width == 21)
        #expect(throws: ImageError.tooLarge(width: 21, height: 13, maximumPixels: 272)) { try RGBImage(decoding: file, maximumPixels: 272) }
    }

    @Test("refuses a huge or an empty image by its header alone")
    func statedSizes() throws {
        let start = Array(try Fixture.bytes("rgb.png").prefix(16))
        #expect(throws: ImageError.tooLarge(width: 0xFFFF_FFFF, height: 0xFFFF_FFFF, maximumPixels: 120_000_000)) {
            try RGBImage(decoding: start + repeatElement(0xFF, count: 8))
        }
        #expect(throws: ImageError.undecodable(.png, reason: "it has no pixels")) {
            try RGBImage(decoding: start + repeatElement(0, count: 8))
        }
    }

    @Test(
        "names a format that Pillow wrote and that is not supported",
        arguments: [.gif, .tiff, .bmp, .avif, .jpeg2000] as [UnsupportedImageFormat])
    func unsupportedFiles(format: UnsupportedImageFormat) throws {
        let file = try Fixture.bytes("unsupported.\(format)")
        #expect(throws: ImageError.unsupportedFormat(format)) { try RGBImage(decoding: file) }
    }

    @Test(
        "names other formats by their first bytes",
        arguments: [
            ("\0\0\0\u{18}ftypheic\0\0\0\0mif1heic", .unsupportedFormat(.heic)),
            ("\0\0\0\u{18}ftypmif1\0\0\0\0mif1avif", .unsupportedFormat(.avif)),
            ("\0\0\0\u{C}JXL \r\n", .unsupportedFormat(.jpegXL)),
            ("%PDF-1.7\n", .unsupportedFormat(.pdf)),
            ("\u{FEFF}<?xml version=\"1.0\"?>\n<svg width=\"4\"/>", .unsupportedFormat(.svg)),
            ("<!doctype html><html><svg/>Not found</html>", .unknownFormat),
            ("\0\0\0\u{14}ftypisom\0\0\0\0mp41", .unknownFormat),
            ("BMW,Audi,Volvo,Fiat,Seat\n", .unknownFormat),
            ("", .empty),
        ] as [(String, ImageError)])
    func otherFiles(start: String, error: ImageError) {
        #expect(throws: error) { try RGBImage(decoding: Array(start.utf8)) }
    }

    @Test("an error names the fault and the remedy")
    func message() {
        #expect(
            "\(ImageError.unsupportedFormat(.heic))"
                == "the image has the format HEIC, which is not supported; convert it to JPEG, PNG or WebP")
    }
}
