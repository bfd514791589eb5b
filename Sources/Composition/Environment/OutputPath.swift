package import Autodidact
package import Foundation
import RunStore

/// The checks of an output path, which are the same for all options and are made before any work.
///
/// The parent folder must exist, and a file is refused in place of a folder or the other way round. Costly outputs (a model, an adapter,
/// episodes, an archive) are never overwritten. Reports, plots and pages can be regenerated at any time, so they are. Stores and folders
/// of studies are added to.
package enum OutputPath {
    /// A file that does not exist yet; messages call it `what`, such as `--episodes`.
    package static func newFile(_ path: String, for what: String) throws(BadInput) -> URL {
        try fresh(try file(path, for: what), path, for: what)
    }

    /// A folder that does not exist yet.
    package static func newFolder(_ path: String, for what: String) throws(BadInput) -> URL {
        try fresh(try folder(path, for: what), path, for: what)
    }

    /// A file that may be created or overwritten.
    package static func file(_ path: String, for what: String) throws(BadInput) -> URL {
        let url = try below(path, for: what)
        if isFolder(url) { throw BadInput("\(what): '\(path)' is a folder, not a file; name a file in it") }
        return url
    }

    /// A folder that may be created or added to.
    package static func folder(_ path: String, for what: String) throws(BadInput) -> URL {
        let url = try below(path, for: what)
        if isThere(url) && !isFolder(url) { throw BadInput("\(what): '\(path)' is a file, not a folder; name a folder") }
        return url
    }

    /// A folder that is created now if necessary, since only the attempt shows whether that is possible.
    package static func madeFolder(_ path: String, for what: String, on disk: some Disk) throws(BadInput) -> URL {
        let url = try folder(path, for: what)
        if isThere(url) { return url }
        do {
            try disk.createDirectory(url)
        } catch {
            throw BadInput("\(what): '\(path)' cannot be made (\(error.reason)); choose another path")
        }
        return url
    }

    private static func below(_ path: String, for what: String) throws(BadInput) -> URL {
        guard !path.isEmpty else { throw BadInput("\(what): the path is empty; name a path") }
        let url = URL(fileURLWithPath: path).standardizedFileURL, parent = url.deletingLastPathComponent()
        guard isFolder(parent) else {
            throw BadInput(
                "\(what): '\(path)' cannot be made: "
                    + (isThere(parent)
                        ? "'\(parent.path)' is a file, not a folder; choose another path"
                        : "there is no folder '\(parent.path)'; make it first, or choose another path"))
        }
        return url
    }

    private static func fresh(_ url: URL, _ path: String, for what: String) throws(BadInput) -> URL {
        guard !isThere(url) else {
            throw BadInput("\(what): '\(path)' exists already and is not replaced; choose another path, or remove it")
        }
        return url
    }

    private static func isThere(_ url: URL) -> Bool { FileManager.default.fileExists(atPath: url.path) }

    /// A path with a slash at its end exists only for folders.
    private static func isFolder(_ url: URL) -> Bool { FileManager.default.fileExists(atPath: url.path + "/") }
}
