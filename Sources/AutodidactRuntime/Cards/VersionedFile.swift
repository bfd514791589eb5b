package import Foundation
import LanguageModel
import Texts

/// A JSON file of ours in a store or an exported folder, with the number of its format in the field `format`.
package protocol VersionedFile: Codable {
    static var fileName: String { get }
    static var currentFormat: Int { get }
    /// The highest format that is read; only files that need it have a higher one than `currentFormat`.
    static var highestFormat: Int { get }

    /// The error for a file that cannot be decoded, with the remedy.
    static func damage(in folder: URL) -> BadInput
}

/// A folder with files of ours, or a GGUF file with their texts, whose header is parsed once.
package struct CardSource: Sendable {
    package let url: URL
    /// The texts by their keys; nil for a folder.
    fileprivate let metadata: [String: String]?

    package init(_ url: URL) throws {
        self.url = url
        let files = FileManager.default
        guard url.pathExtension.lowercased() == "gguf", files.fileExists(atPath: url.path), !files.fileExists(atPath: url.path + "/") else {
            metadata = nil
            return
        }
        do { metadata = try GGUFConversion.texts(withPrefix: "autodidact.", in: url) } catch { throw BadInput("\(error)") }
    }
}

private struct FormatField: Decodable {
    let format: Int
}

extension VersionedFile {
    package static var highestFormat: Int { currentFormat }

    /// The key under which a GGUF file holds it, such as `autodidact.rows.json`.
    package static var metadataKey: String { fileName.replacing("-", with: ".") }

    /// The file's text in a folder or a GGUF file; nil if that has none.
    package static func text(in source: CardSource) throws -> String? {
        if let metadata = source.metadata { return metadata[metadataKey] }
        let path = source.url.appendingPathComponent(fileName).path
        return FileManager.default.fileExists(atPath: path) ? try InputFile(path, kind: "file").text(most: 256 << 20) : nil
    }

    /// Reads the file in a folder or a GGUF file; nil if that has none.
    ///
    /// - Throws: `BadInput` if it is damaged or of a later format.
    package static func load(from folder: URL) throws -> Self? { try load(from: try CardSource(folder)) }

    /// The same for a source that is open already.
    package static func load(from source: CardSource) throws -> Self? {
        let folder = source.url
        let path = folder.appendingPathComponent(fileName).path
        guard let data = try text(in: source).map({ Data($0.utf8) }) else { return nil }
        do {
            let format = try JSONDecoder().decode(FormatField.self, from: data).format
            guard currentFormat...highestFormat ~= format else {
                throw BadInput("\(path.shown) has format \(format), and this program reads \(highestFormat); use a newer release")
            }
            return try JSONDecoder().decode(Self.self, from: data)
        } catch is DecodingError {
            throw damage(in: folder)
        }
    }

    package static func damage(in folder: URL) -> BadInput {
        BadInput("\(folder.appendingPathComponent(fileName).path.shown) is damaged; export the model again, or restore a backup")
    }
}
