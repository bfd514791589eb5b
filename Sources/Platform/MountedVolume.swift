package import Foundation

/// The system's record of the file system that holds a folder.
package enum MountedVolume {
    /// The type of the file system, such as `smbfs`, if macOS says that it is not local; nil on Linux, which lists mounts in `/proc`.
    package static func networkType(of folder: URL) -> String? {
        #if os(macOS)
            guard let values = try? folder.resourceValues(forKeys: [.volumeIsLocalKey, .volumeTypeNameKey]) else { return nil }
            return values.volumeIsLocal == false ? values.volumeTypeName ?? "network" : nil
        #else
            return nil
        #endif
    }
}
