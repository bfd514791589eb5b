import Autodidact
import Composition
import Foundation
import RunStore

/// A JSON file of a server that learns.
struct NoteFile<Content: Codable> {
    private let url: URL

    init(_ url: URL) { self.url = url }

    var exists: Bool { SystemDisk().exists(url) }

    /// - Throws: `DiskError`, or `BadInput` if the file is damaged.
    func read() throws -> Content {
        do { return try JSONDecoder().decode(Content.self, from: try SystemDisk().read(url)) } catch is DecodingError {
            throw BadInput("'\(url.path)' is damaged; restore it from a backup, or name another store with --store")
        }
    }

    /// Replaces the file atomically and durably.
    func write(_ content: Content) throws {
        let folder = url.deletingLastPathComponent()
        for place in [folder.deletingLastPathComponent(), folder] { try SystemDisk().createDirectory(place) }
        try SystemDisk().writeAtomically(try JSONEncoder().encode(content), to: url)
    }
}
