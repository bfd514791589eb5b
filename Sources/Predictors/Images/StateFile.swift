import Autodidact
import Foundation
import LanguageModel
import Synchronization
import Tensors

/// A scratch file for the hidden states of images, which at about half a megabyte each would fill the memory.
///
/// The file has no name, so nothing is left of it when the process ends in any way.
final class StateFile: Sendable {
    private struct Contents {
        let handle: FileHandle
        var places: [ImageID: Range<Int>] = [:]
        var size = 0
    }

    private let contents: Mutex<Contents>
    private let mostBytes: Int

    private static let tensorName = "states"

    /// Creates a file on a folder's disk, of which it fills at most a quarter of the free space.
    init(in folder: URL, mostBytes: Int = 8 << 30) throws {
        let free = try FileManager.default.attributesOfFileSystem(forPath: folder.path)[.systemFreeSize] as? Int
        let file = folder.appending(path: ".states-\(UUID().uuidString)")
        try Data().write(to: file, options: .withoutOverwriting)
        contents = Mutex(Contents(handle: try FileHandle(forUpdating: file)))
        try FileManager.default.removeItem(at: file)
        self.mostBytes = min(mostBytes, (free ?? .max) / 4)
    }

    /// The states of an image, with the bits that were kept; nil if the file does not have them.
    func states(of image: ImageID) throws -> Tensor? {
        let data: Data? = try contents.withLock { contents in
            guard let place = contents.places[image] else { return nil }
            try contents.handle.seek(toOffset: UInt64(place.lowerBound))
            return try contents.handle.read(upToCount: place.count)
        }
        guard let data else { return nil }
        let record = try SafetensorsFile(data: data)
        return Tensor(try record.floats(Self.tensorName), shape: try record.info(Self.tensorName).shape)
    }

    /// Appends the states of an image, unless the file is full.
    func keep(_ states: Tensor, of image: ImageID) throws {
        let data = SafetensorsWriter.data(tensors: [(Self.tensorName, states.shape, states.values)])
        try contents.withLock { contents in
            guard contents.size + data.count <= mostBytes else { return }
            try contents.handle.seek(toOffset: UInt64(contents.size))
            try contents.handle.write(contentsOf: data)
            contents.places[image] = contents.size..<contents.size + data.count
            contents.size += data.count
        }
    }
}
