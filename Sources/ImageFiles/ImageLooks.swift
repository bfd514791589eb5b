package import Autodidact
package import Images
import Synchronization

/// The perceptual hashes of the images of rows; an image that has one is known to decode, and is not decoded for that again.
package enum ImageLooks {
    private static let known = Mutex<[ImageID: PerceptualHash]>([:])

    /// The hash of an image.
    ///
    /// - Parameter bytes: The image's bytes; nil to take them from the catalogue if they are needed.
    @discardableResult
    package static func hash(of id: ImageID, bytes: [UInt8]? = nil) throws(ImageFault) -> PerceptualHash {
        if let hash = known.withLock({ $0[id] }) { return hash }
        let file: [UInt8]
        do throws(ImageSourceError) { file = if let bytes { bytes } else { try ImageCatalog.shared.bytes(of: id) } } catch {
            throw ImageFault("the image \(id) is not available", remedy: "give its file or its data URL")
        }
        let hash = PerceptualHash(try decoded(file))
        known.withLock { $0[id] = hash }
        return hash
    }

    /// Decodes an image.
    @discardableResult
    package static func decoded(_ file: [UInt8]) throws(ImageFault) -> RGBImage {
        do { return try RGBImage(decoding: file) } catch { throw ImageFault(error) }
    }
}
