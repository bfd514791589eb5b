package import Autodidact
import Foundation
import Synchronization

/// A temporary file for images that have no file of their own, such as those within rows, so that they need not stay in memory.
///
/// The file has no name, so the system removes it however the process ends.
package final class ImageSpool: ImageSource, Equatable {
    private struct State {
        var file: FileHandle?
        var places: [ImageID: Range<Int>] = [:]
    }

    package static let shared = ImageSpool()

    private let state = Mutex(State())

    /// Adds an image unless it is there already, and lists it in the catalogue.
    package func add(_ bytes: some Collection<UInt8>) throws(ImageFault) -> ImageID {
        let id = ImageID(of: bytes)
        let data = Data(bytes)
        do {
            try state.withLock { state in
                if state.places[id] != nil { return }
                let file = try state.file ?? Self.newFile()
                state.file = file
                let start = Int(try file.seekToEnd())
                try file.write(contentsOf: data)
                state.places[id] = start..<start + data.count
            }
        } catch {
            throw ImageFault(
                "the image cannot be written to the temporary folder (\(error.localizedDescription))",
                remedy: "free some space there, or name another folder in TMPDIR", isOfMachine: true)
        }
        ImageCatalog.shared.add(self, for: id)
        return id
    }

    package func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8] {
        let data: Data?
        do {
            data = try state.withLock { state in
                guard let place = state.places[id], let file = state.file else { return nil }
                try file.seek(toOffset: UInt64(place.lowerBound))
                return try file.read(upToCount: place.count) ?? Data()
            }
        } catch {
            throw .unreadable(path: "\(id) in the temporary folder", reason: error.localizedDescription)
        }
        guard let data else { throw .unknown(id) }
        return [UInt8](data)
    }

    package static func == (left: ImageSpool, right: ImageSpool) -> Bool { left === right }

    private static func newFile() throws -> FileHandle {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let url = folder.appendingPathComponent("images")
        try Data().write(to: url)
        let file = try FileHandle(forUpdating: url)
        try FileManager.default.removeItem(at: folder)
        return file
    }
}
