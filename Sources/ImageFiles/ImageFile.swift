package import Autodidact
import Foundation
import Texts

/// A user's image file, which is read again whenever a model needs its bytes.
package struct ImageFile: ImageSource, Equatable {
    /// The absolute path.
    private let path: String

    /// The most bytes of an image file.
    package static let mostBytes = 256 << 20

    /// The extensions of image files, including formats that are refused with a remedy.
    private static let extensions: Set = ["jpg", "jpeg", "jpe", "jfif", "png", "webp", "gif", "bmp", "tif", "tiff", "heic", "heif", "avif"]

    package init(_ path: String) { self.path = URL(fileURLWithPath: path).path }

    /// Whether a path or an address ends as the name of an image does.
    package static func hasExtension(_ text: some StringProtocol) -> Bool {
        let name = String(text)
        guard let point = name.utf8.suffix(5).lastIndex(of: UInt8(ascii: ".")), point != name.startIndex else { return false }
        return extensions.contains(name[point...].dropFirst().lowercased())
    }

    /// Reads the file and adds it to the catalogue.
    package func register() throws(ImageFault) -> (id: ImageID, bytes: [UInt8]) {
        let bytes = try content()
        let id = ImageID(of: bytes)
        ImageCatalog.shared.add(self, for: id)
        return (id, bytes)
    }

    package func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8] {
        let bytes: [UInt8]
        do { bytes = try content() } catch { throw .unreadable(path: path.shown, reason: error.cause) }
        guard ImageID(of: bytes) == id else { throw .changed(path: path.shown) }
        return bytes
    }

    private func content() throws(ImageFault) -> [UInt8] {
        let url = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        guard let attributes = try? FileManager.default.attributesOfItem(atPath: url.path) else {
            throw ImageFault("there is no such file", remedy: "correct the path, which counts from the folder of the rows")
        }
        // Reading a pipe or a device may never end.
        guard attributes[.type] as? FileAttributeType == .typeRegular else {
            throw ImageFault("it is a folder, a device or a pipe", remedy: "name an image file")
        }
        if let size = attributes[.size] as? Int, size > Self.mostBytes {
            throw ImageFault("the file has \(size) bytes, and the limit is \(Self.mostBytes)", remedy: "scale the image down")
        }
        do { return [UInt8](try Data(contentsOf: url)) } catch {
            throw ImageFault("the file cannot be read (\(error.localizedDescription))", remedy: "check its permissions")
        }
    }
}
