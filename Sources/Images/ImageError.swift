/// The reason why a file cannot be used as an image.
package enum ImageError: Error, Sendable, Hashable, CustomStringConvertible {
    case empty
    case unknownFormat
    case unsupportedFormat(UnsupportedImageFormat)
    case tooLarge(width: Int, height: Int, maximumPixels: Int)
    case truncated(ImageFormat)
    /// The file is damaged, or uses a feature that the format's library lacks.
    case undecodable(ImageFormat, reason: String)
    case unencodable(ImageFormat, reason: String)
    /// A fault of the machine and not of the file: all files of the format fail alike.
    case missingLibrary(ImageFormat, reason: String)

    /// The fault and the remedy, to follow the image's place and a colon.
    package var description: String {
        switch self {
        case .empty: "the image file is empty; copy or download it again"
        case .unknownFormat: "the file is not a JPEG, PNG or WebP image; check what it holds, or convert it to one of these formats"
        case .unsupportedFormat(let format):
            "the image has the format \(format.rawValue), which is not supported; convert it to JPEG, PNG or WebP"
        case .tooLarge(let width, let height, let maximumPixels):
            "the image has \(width) × \(height) pixels, and the limit is \(maximumPixels) pixels; scale it down"
        case .truncated(let format): "the \(format.name) image is truncated; copy or download it again"
        case .undecodable(let format, let reason): "the \(format.name) image cannot be decoded (\(reason)); replace it, or save it again"
        case .unencodable(let format, let reason): "the image cannot be encoded as \(format.name) (\(reason)); scale it down"
        case .missingLibrary(let format, let reason): "\(format.name) images cannot be used, because \(reason)"
        }
    }
}
