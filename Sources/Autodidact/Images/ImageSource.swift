import Synchronization

/// A place that holds the encoded bytes of images, such as a file or a folder of the store.
package protocol ImageSource: Sendable {
    /// The bytes whose digest is `id`: a JPEG, PNG or WebP file.
    func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8]
}

/// The reason why the bytes of an image are not available.
public enum ImageSourceError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No source has the image.
    case unknown(ImageID)
    /// The file that held the image cannot be read.
    case unreadable(path: String, reason: String)
    /// The file that held the image has other bytes now.
    case changed(path: String)

    /// The error message.
    public var description: String {
        switch self {
        case .unknown(let id): "the image \(id) is in none of the rows that were read, nor in the store; give the rows that have it"
        case .unreadable(let path, let reason): "cannot read the image \(path): \(reason); restore the file"
        case .changed(let path): "the image \(path) has changed since its row was read; restore the file, or start again"
        }
    }
}

/// The index of all images that this process has met, by which a model finds the bytes for a mark in its prompt.
///
/// One index serves all jobs, because a digest means the same bytes everywhere. It holds no bytes: readers of rows add the place of
/// each image, a store adds its folder, and an `ImageAttachment` is listed for as long as it exists.
package final class ImageCatalog: ImageSource {
    private struct Attachment {
        weak var storage: ImageAttachment.Storage?
    }

    private struct State {
        var attachments: [ImageID: [Attachment]] = [:]
        var places: [ImageID: [any ImageSource]] = [:]
        var collections: [any ImageSource] = []
    }

    package static let shared = ImageCatalog()

    private let state = Mutex(State())

    /// Adds a source of one image.
    package func add<Source: ImageSource & Equatable>(_ source: Source, for id: ImageID) {
        state.withLock { $0.places[id] = [source] + ($0.places[id] ?? []).filter { $0 as? Source != source } }
    }

    /// Adds a source that may hold any image, and throws `ImageSourceError.unknown` for the others.
    package func add<Source: ImageSource & Equatable>(collection source: Source) {
        state.withLock { $0.collections = [source] + $0.collections.filter { $0 as? Source != source } }
    }

    /// The bytes from the first source that has them; if none has, the error is that of the latest source that should.
    package func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8] {
        let (attachments, sources) = state.withLock { ($0.attachments[id] ?? [], ($0.places[id] ?? []) + $0.collections) }
        for attachment in attachments { if let storage = attachment.storage { return storage.bytes } }
        var failure = ImageSourceError.unknown(id)
        for source in sources {
            do { return try source.bytes(of: id) } catch { if failure == .unknown(id) { failure = error } }
        }
        throw failure
    }

    func attach(_ storage: ImageAttachment.Storage) {
        state.withLock { $0.attachments[storage.id, default: []].append(Attachment(storage: storage)) }
    }

    /// Removes the entry of an attachment that no longer exists.
    func detach(_ id: ImageID) {
        // The others are released after the lock, since releasing the last reference to one calls this method again.
        let _: [ImageAttachment.Storage] = state.withLock { state in
            let living = (state.attachments[id] ?? []).compactMap(\.storage)
            state.attachments[id] = living.isEmpty ? nil : living.map { Attachment(storage: $0) }
            return living
        }
    }
}
