package import Foundation
import Texts

/// An error in reading a file of a model.
package struct ModelFileFault: Error, Hashable {
    package let reason: String
}

/// Reads the files of a model's folder, which may be of any origin.
///
/// A file's type, location and size are checked before it is read. A link must not lead out of the folder, but for those of Hugging Face's
/// cache, where each file of `snapshots/REVISION` is a link to one of `blobs`, and that may be one to the `blobs` that all models of the
/// cache share.
package enum ModelFile {
    /// The size limit of a file that is read whole: the largest published tokenizers are half as large.
    static let mostTextBytes = 64 << 20

    /// The text of a file that is read whole, in UTF-8: editors save some in UTF-16 or UTF-32, or put a byte order mark before them.
    ///
    /// - Parameter folder: The model's folder, if the file is in a subfolder of it.
    package static func text(at url: URL, in folder: URL? = nil) throws(ModelFileFault) -> Data {
        let size = try size(of: url, in: folder)
        guard size <= mostTextBytes else {
            throw ModelFileFault(reason: "it has \(size) bytes, but the limit is \(mostTextBytes)")
        }
        let bytes: Data
        do { bytes = try Data(contentsOf: url) } catch { throw ModelFileFault(reason: error.localizedDescription) }
        let text: ArraySlice<UInt8>, codePage: String?
        do { (text, codePage) = try TextEncoding.decoded([UInt8](bytes)) } catch { throw ModelFileFault(reason: "\(error)") }
        // A wrong guess of a code page would change tokens unnoticed, so the parser reports such bytes instead.
        return codePage == nil ? Data(text) : bytes
    }

    /// At most so many bytes from the start of a file of any size, for texts of which only the beginning matters.
    package static func head(of url: URL, most: Int) throws(ModelFileFault) -> Data {
        _ = try size(of: url)
        do {
            let file = try FileHandle(forReadingFrom: url)
            defer { try? file.close() }  // Nothing was written, so nothing is lost.
            return try file.read(upToCount: most) ?? Data()
        } catch {
            throw ModelFileFault(reason: error.localizedDescription)
        }
    }

    /// The bytes of a file of any size, mapped into memory.
    static func mapped(at url: URL) throws(ModelFileFault) -> Data {
        _ = try size(of: url)
        do { return try TensorBytes.mapped(at: url) } catch { throw ModelFileFault(reason: error.localizedDescription) }
    }

    /// The size of a file that may be read.
    private static func size(of url: URL, in folder: URL? = nil) throws(ModelFileFault) -> Int {
        let real = url.resolvingSymlinksInPath()
        let attributes: [FileAttributeKey: Any]
        do { attributes = try FileManager.default.attributesOfItem(atPath: real.path) } catch {
            let isAbsent = [.fileReadNoSuchFile, .fileNoSuchFile].contains((error as? CocoaError)?.code)
            throw ModelFileFault(reason: isAbsent ? "there is no such file" : error.localizedDescription)
        }
        guard attributes[.type] as? FileAttributeType == .typeRegular, let size = attributes[.size] as? Int else {
            throw ModelFileFault(reason: "it is not a regular file")
        }
        let folder = (folder ?? url.deletingLastPathComponent()).resolvingSymlinksInPath()
        guard homes(of: folder).contains(where: { real.path.hasPrefix($0.path + "/") }) else {
            throw ModelFileFault(reason: "it is a link to \(real.path), outside the model's folder; put a copy of the file in its place")
        }
        return size
    }

    /// The folders in which a model's files may be.
    private static func homes(of folder: URL) -> [URL] {
        let revisions = folder.deletingLastPathComponent()
        guard revisions.lastPathComponent == "snapshots" else { return [folder] }
        let model = revisions.deletingLastPathComponent()
        let shared = model.lastPathComponent.hasPrefix("models--") ? [model.deletingLastPathComponent()] : []
        return [folder] + ([model] + shared).map { $0.appendingPathComponent("blobs") }
    }
}

/// Token ids as configuration files spell them: one number, or a list.
struct TokenIDList: Hashable, Sendable, Codable {
    let ids: [Int32]

    init(_ ids: [Int32]) {
        self.ids = ids
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let id = try? container.decode(Int32.self) {
            ids = [id]
        } else {
            ids = try container.decode([Int32].self)
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        if ids.count == 1 { try container.encode(ids[0]) } else { try container.encode(ids) }
    }
}
