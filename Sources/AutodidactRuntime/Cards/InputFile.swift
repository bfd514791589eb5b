import Autodidact
package import Foundation
import Texts

/// An untrusted input file, whose type and size are checked before it is read.
package struct InputFile {
    private let url: URL
    private let name: String
    /// The size in bytes; nil if the system does not report it.
    package let size: Int?

    /// Looks at the file at `path`, which messages call `kind`, such as `settings file`.
    ///
    /// - Throws: `BadInput` if it does not exist or is not a regular file.
    package init(_ path: String, kind: String) throws(BadInput) {
        name = "the \(kind) '\(path)'"
        url = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        guard FileManager.default.fileExists(atPath: url.path) else {
            throw BadInput("\(name) cannot be read: there is no such file; check its path from the working directory")
        }
        // If the attributes cannot be read, neither can the file, and `read` reports the reason.
        let attributes = (try? FileManager.default.attributesOfItem(atPath: url.path)) ?? [:]
        if let type = attributes[.type] as? FileAttributeType, type != .typeRegular {
            throw BadInput("\(name) is a \(type == .typeDirectory ? "folder" : "device or pipe"), not a file; name a file")
        }
        size = attributes[.size] as? Int
    }

    /// SHA-256 of the content, which is read in pieces.
    package func contentHash() throws(BadInput) -> String {
        do {
            let handle = try FileHandle(forReadingFrom: url)
            return try ContentHash.hexadecimal { try handle.read(upToCount: 1 << 20).flatMap { $0.isEmpty ? nil : [UInt8]($0) } }
        } catch {
            throw BadInput("\(name) cannot be read: \(error.localizedDescription)")
        }
    }

    /// The text of a file of at most so many bytes, in any encoding.
    package func text(most limit: Int) throws(BadInput) -> String {
        let content = try read(most: limit)
        do { return try TextEncoding.text(of: content) } catch { throw BadInput("\(name) cannot be read: \(error)") }
    }

    /// The whole content, of at most so many bytes.
    package func read(most limit: Int = .max) throws(BadInput) -> Data {
        if let size, size > limit {
            throw BadInput("\(name) has \(size) bytes, more than the \(limit) that are read; check the path, or shorten the file")
        }
        do {
            return try FileHandle(forReadingFrom: url).readToEnd() ?? Data()
        } catch {
            throw BadInput("\(name) cannot be read: \(errorMessage(for: error))")
        }
    }
}
