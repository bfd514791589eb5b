package import Foundation

/// The system calls that make written data survive a loss of power.
///
/// On Linux `fsync` does that. On macOS it only hands the data to the drive, and `F_FULLFSYNC` also empties the drive's cache.
package enum Durability {
    /// Waits until everything written to an open file or folder is on the medium; returns 0 or the error number.
    package static func synchronize(_ descriptor: Int32) -> Int32 {
        #if os(macOS)
            synchronize(descriptor) { fcntl($0, F_FULLFSYNC) < 0 ? errno : 0 }
        #else
            fsync(descriptor) < 0 ? errno : 0
        #endif
    }

    /// The same by a call that empties the drive's cache, and returns 0 or the error number.
    ///
    /// A file system without that call, such as a network share, offers no more than `fsync`. Any other error is reported.
    static func synchronize(_ descriptor: Int32, fully: (Int32) -> Int32) -> Int32 {
        let failure = fully(descriptor)
        guard [ENOTSUP, ENOTTY, EINVAL].contains(failure) else { return failure }
        return fsync(descriptor) < 0 ? errno : 0
    }
}

extension FileHandle {
    /// Waits until everything written is on the medium, which `synchronize()` does not promise on macOS.
    package func synchronizeFully() throws(POSIXError) {
        var failure: Int32
        repeat { failure = Durability.synchronize(fileDescriptor) } while failure == EINTR
        guard failure == 0 else { throw POSIXError(POSIXErrorCode(rawValue: failure) ?? .EIO) }
    }
}
