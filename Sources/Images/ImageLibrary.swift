import CSystemImages
import Texts

/// The calls of the system's libjpeg-turbo, libpng and libwebp, which no other file makes.
enum ImageLibrary {
    /// The reason why a format's library cannot be used on this machine; nil if it can.
    static func unusable(for format: ImageFormat) -> String? {
        switch format {
        case .jpeg: unsafe ci_jpeg_unusable().map { unsafe String(cString: $0) }
        case .png: unsafe ci_png_unusable().map { unsafe String(cString: $0) }
        case .webp: unsafe ci_webp_unusable().map { unsafe String(cString: $0) }
        }
    }

    /// Decodes a file in the orientation in which it is stored; pixels outside the first frame of an animation are black.
    static func decode(_ file: [UInt8], _ stored: StoredImage, as format: ImageFormat) throws(ImageError) -> RGBImage {
        try require(format)
        guard let frame = stored.firstFrame else { return try decode(file, width: stored.width, height: stored.height, as: format) }
        return try decode(Array(frame.data), width: frame.width, height: frame.height, as: format)
            .cropped(left: -frame.left, top: -frame.top, width: stored.width, height: stored.height)
    }

    /// Encodes an image with a quality from 1 to 100.
    static func jpeg(of image: RGBImage, quality: Int) throws(ImageError) -> [UInt8] {
        precondition((1...100).contains(quality), "a quality of \(quality)")
        return try encode(image, as: .jpeg) { size, file, reason in
            unsafe ci_jpeg_encode(image.pixels, size, Int32(quality), &file, file.count, &reason)
        }
    }

    /// Encodes an image without loss.
    static func png(of image: RGBImage) throws(ImageError) -> [UInt8] {
        try encode(image, as: .png) { size, file, reason in unsafe ci_png_encode(image.pixels, size, &file, file.count, &reason) }
    }

    private static func decode(_ data: [UInt8], width: Int, height: Int, as format: ImageFormat) throws(ImageError) -> RGBImage {
        let size = ci_size(width: UInt32(width), height: UInt32(height))
        var reason = [CChar](repeating: 0, count: CI_REASON_SIZE)
        var status = ci_status.failed
        // Memory that nothing is written to costs nothing, whatever size a damaged file states.
        let pixels = unsafe [UInt8](unsafeUninitializedCapacity: width * height * 3) { pixels, count in
            switch format {
            case .jpeg: status = unsafe ci_jpeg_decode(data, data.count, size, pixels.baseAddress, &reason)
            case .png: status = unsafe ci_png_decode(data, data.count, size, pixels.baseAddress, &reason)
            case .webp: status = unsafe ci_webp_decode(data, data.count, size, pixels.baseAddress, &reason)
            }
            count = status == .done ? width * height * 3 : 0
        }
        switch status {
        case .done: return RGBImage(width: width, height: height, pixels: pixels)
        case .truncated: throw .truncated(format)
        case .failed: throw .undecodable(format, reason: text(of: reason))
        }
    }

    private static func encode(
        _ image: RGBImage, as format: ImageFormat, with encoder: (ci_size, _ file: inout [UInt8], _ reason: inout [CChar]) -> Int
    ) throws(ImageError) -> [UInt8] {
        try require(format)
        // JPEG pads both sides to 16 pixels, and needs up to 3 bytes for a pixel. PNG needs a little more.
        var file = [UInt8](repeating: 0, count: 4 * (image.width + 15) * (image.height + 15) + 2_048)
        var reason = [CChar](repeating: 0, count: CI_REASON_SIZE)
        let count = encoder(ci_size(width: UInt32(image.width), height: UInt32(image.height)), &file, &reason)
        guard count > 0 else { throw .unencodable(format, reason: text(of: reason)) }
        return Array(file.prefix(count))
    }

    private static func require(_ format: ImageFormat) throws(ImageError) {
        if let reason = unusable(for: format) { throw .missingLibrary(format, reason: reason) }
    }

    private static func text(of reason: [CChar]) -> String {
        String(decoding: reason.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self).shown
    }
}
