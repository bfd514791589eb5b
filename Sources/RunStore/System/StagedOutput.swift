package import Autodidact
package import Foundation

/// A new file or folder, perhaps with a companion file, that appears whole or not at all.
///
/// It is written in a hidden folder beside its destination, `.NAME.partial`, and renamed by `commit()`. The hidden folder is locked while
/// it is in use and removed afterwards; if the process is killed, the next output of the same name removes it.
package final class StagedOutput {
    package let destination: URL
    /// A file beside the destination that belongs to it; it gets its name first.
    package let companionDestination: URL?
    private let folder: URL
    private let lock: FileDescriptor
    /// The outputs that `commit()` has renamed, in order.
    private var placed: [URL] = []

    /// The staging path to which the output is to be written.
    package var url: URL { Self.staged(destination, in: folder) }
    /// The staging path of its companion.
    package var companion: URL? { companionDestination.map { Self.staged($0, in: folder) } }

    /// Prepares the hidden folder, after removing the leftovers of a killed process.
    ///
    /// - Throws: Also if another process is writing the same output.
    package init(_ destination: URL, companion: URL? = nil) throws(DiskError) {
        let disk = SystemDisk(), name = String(decoding: destination.lastPathComponent.utf8.prefix(200), as: UTF8.self)
        let folder = destination.deletingLastPathComponent().appendingPathComponent(".\(name).partial")
        try disk.createDirectory(folder)
        let lock = try FileDescriptor(lockFile: folder.appendingPathComponent("lock"))
        guard try lock.takesLock(), try !lock.status().isRemoved else {
            throw DiskError(action: "write", path: destination.path, reason: "another process is writing it; wait, or choose another path")
        }
        let (files, note) = (folder.appendingPathComponent(Self.filesName), folder.appendingPathComponent(Self.noteName))
        if disk.exists(note) {
            // The process was killed between the two renames, and the companion has not been replaced since.
            if let companion, disk.exists(Self.staged(destination, in: folder)), try disk.read(note) == Self.identity(of: companion) {
                try disk.remove(companion)
            }
            try disk.remove(note)
        }
        if disk.exists(files) { try disk.remove(files) }
        try disk.createDirectory(files)
        (self.destination, companionDestination, self.folder) = (destination, companion, folder)
        self.lock = lock
    }

    deinit {
        // A folder that cannot be removed now is removed by the next output of this name.
        try? SystemDisk().remove(folder)
    }

    /// Gives all outputs their names; if one cannot have its name, none keeps it.
    package static func commit(_ outputs: [StagedOutput]) throws(DiskError) {
        for output in outputs { try synchronize(output.folder.appendingPathComponent(filesName)) }
        do {
            for output in outputs { try output.place() }
        } catch {
            // The error that matters is the one that is thrown.
            for output in outputs { for url in output.placed.reversed() { try? SystemDisk().remove(url) } }
            throw error
        }
    }

    private static let filesName = "files"
    private static let noteName = "companion"

    private static func staged(_ destination: URL, in folder: URL) -> URL {
        folder.appendingPathComponent(filesName).appendingPathComponent(destination.lastPathComponent)
    }

    private func place() throws(DiskError) {
        if let companion, let companionDestination {
            try SystemDisk().writeAtomically(Self.identity(of: companion) ?? Data(), to: folder.appendingPathComponent(Self.noteName))
            try rename(companion, to: companionDestination)
        }
        try rename(url, to: destination)
        try AtomicFile.synchronizeFolder(destination.deletingLastPathComponent())
    }

    private func rename(_ source: URL, to name: URL) throws(DiskError) {
        guard !SystemDisk().exists(name) else {
            throw DiskError(action: "create", path: name.path, reason: "it was created in the meantime; choose another path")
        }
        let result = RealCalls().rename(source.path, to: name.path)
        guard result == 0 else { throw DiskError(action: "rename", path: name.path, errorNumber: -result) }
        placed.append(name)
    }

    /// An identity that distinguishes a file from a later one of the same name; nil if there is no such file.
    private static func identity(of url: URL) -> Data? {
        guard let attributes = try? FileManager.default.attributesOfItem(atPath: url.path) else { return nil }
        let changed = (attributes[.modificationDate] as? Date)?.timeIntervalSince1970
        return Data("\(attributes[.systemFileNumber] ?? 0) \(attributes[.size] ?? 0) \(changed ?? 0)".utf8)
    }

    /// Makes a file, or a folder with all in it, survive a loss of power.
    private static func synchronize(_ url: URL) throws(DiskError) {
        if FileManager.default.fileExists(atPath: url.path + "/") {
            for name in try SystemDisk().contents(of: url) { try synchronize(url.appendingPathComponent(name)) }
        }
        try FileDescriptor(url.path, flags: O_RDONLY, action: "open").synchronize()
    }
}
