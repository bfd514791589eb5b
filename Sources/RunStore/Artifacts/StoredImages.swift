package import Autodidact
package import Foundation
import Texts

/// A folder with copies of images, each named by its digest.
///
/// It stands beside the job file or the database whose texts name them, so it is archived and deleted with that.
package struct StoredImages: ImageSource, Equatable {
    private let folder: URL

    private static let folderName = "images"
    /// The store's folders that have a folder for each improvement, run or comparison.
    fileprivate static let owners = ["improvements", RunStore.tasksName, "comparisons"]

    /// The images of the files in a folder, such as that of an improvement.
    package init(in owner: URL) { self.init(folder: owner.appendingPathComponent(Self.folderName)) }

    init(folder: URL) { self.folder = folder.standardizedFileURL }

    /// Whether the folder has been made.
    var exists: Bool { SystemDisk().exists(folder) }

    /// Lists the folder in the catalogue.
    package func register() { ImageCatalog.shared.add(collection: self) }

    /// Copies the images that the folder lacks from wherever the catalogue finds them.
    ///
    /// - Throws: `ImageSourceError` or `DiskError`.
    package func keep(_ images: [ImageID]) throws {
        if images.isEmpty { return }
        let disk = SystemDisk()
        try disk.createDirectory(folder)
        try OwnerAccess.restrict(["."], in: folder)
        let work = LongWork("storing images", of: images.count, "images")
        defer { work.end() }
        for id in images {
            if !has(id) { try disk.writeAtomically(Data(try ImageCatalog.shared.bytes(of: id)), to: file(of: id)) }
            work.advance()
        }
        register()
    }

    /// Removes all images but these.
    func remove(allBut kept: Set<ImageID>) throws(DiskError) {
        let disk = SystemDisk()
        for name in try disk.contents(of: folder) where !(ImageID(digest: name).map(kept.contains) ?? false) {
            try disk.remove(folder.appendingPathComponent(name))
        }
        try AtomicFile.synchronizeFolder(folder)
    }

    package func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8] {
        guard has(id) else { throw .unknown(id) }
        let bytes: [UInt8]
        do { bytes = [UInt8](try SystemDisk().read(file(of: id))) } catch { throw .unreadable(path: error.path, reason: error.reason) }
        guard ImageID(of: bytes) == id else { throw .changed(path: file(of: id).path) }
        return bytes
    }

    fileprivate func has(_ id: ImageID) -> Bool { SystemDisk().exists(file(of: id)) }

    private func file(of id: ImageID) -> URL { folder.appendingPathComponent(id.digest) }
}

extension RunStore {
    /// Lists the images of all improvements, runs, comparisons and served requests in the catalogue.
    func registerImages() throws(DiskError) {
        if case let served = StoredImages(folder: folder.appendingPathComponent(UseStore.imagesName)), served.exists { served.register() }
        for name in StoredImages.owners {
            let root = folder.appendingPathComponent(name)
            guard FileManager.default.fileExists(atPath: root.path + "/") else { continue }
            for owner in try SystemDisk().contents(of: root) {
                if case let images = StoredImages(in: root.appendingPathComponent(owner)), images.exists { images.register() }
            }
        }
    }

    /// Keeps the images that an environment, a tool or an agent has shown in a run's episodes; those of prompts are beside the job.
    func keepImages(of episodes: [Episode], in runID: String) throws {
        let shown: [ImageID] = episodes.flatMap { episode in
            let seen = episode.turns.filter { $0.role == .environment }.flatMap { $0.text?.images ?? [] }
            return seen.isEmpty ? [] : seen.filter { !episode.problem.prompt.images.contains($0) }
        }
        try StoredImages(in: taskFolder(of: runID)).keep(shown.uniqued())
    }
}
