import Autodidact
import Foundation

/// The restriction of files and folders to their owner.
enum OwnerAccess {
    /// Takes all rights from group and others, for those of the names that exist in a folder.
    static func restrict(_ names: [String], in folder: URL) throws(StoreError) {
        let files = FileManager.default
        for path in names.map({ folder.appendingPathComponent($0).resolvingSymlinksInPath().path }) where files.fileExists(atPath: path) {
            do {
                guard let mode = try files.attributesOfItem(atPath: path)[.posixPermissions] as? Int, mode & 0o077 != 0 else { continue }
                try files.setAttributes([.posixPermissions: mode & ~0o077], ofItemAtPath: path)
            } catch {
                throw .cannotOpen(
                    file: path, reason: "it holds users' questions, and cannot be made private (\(error.localizedDescription))")
            }
        }
    }
}

extension RunStore {
    /// Lets only the store's owner read its runs and some further folders of it, which are made if they are missing.
    ///
    /// The store's own folder is restricted too, unless it holds other files.
    package func restrictToOwner(withFolders folders: [String]) throws(StoreError) {
        let present = try StoreError.wrapping { () throws(DiskError) in
            for name in folders { try SystemDisk().createDirectory(folder.appendingPathComponent(name)) }
            return try SystemDisk().contents(of: folder)
        }
        let own = present.filter { name in
            (folders + ["artifacts", "locks", "reports", "erased", UseStore.imagesName]).contains(name)
                || ["runs.sqlite", UseStore.fileName].contains(where: name.hasPrefix)
        }
        try OwnerAccess.restrict(own + (own.count == present.count ? ["."] : []), in: folder)
    }
}
