package import Foundation

// Subprocess takes the types of the module System on macOS, and those of SystemPackage on Linux. These initialisers make them without
// naming the module, so that no target imports either one.

extension ExpressibleByStringLiteral where StringLiteralType == String {
    /// A `FilePath` for Subprocess.
    package init(systemPath path: String) { self.init(stringLiteral: path) }
}

extension RawRepresentable where RawValue == Int32 {
    /// A `FileDescriptor` for Subprocess, which is valid while the file stays open.
    package init(systemDescriptorOf file: FileHandle) {
        guard let descriptor = Self(rawValue: file.fileDescriptor) else { preconditionFailure("\(Self.self) is not a file descriptor") }
        self = descriptor
    }
}

extension FileHandle {
    /// Creates a file that only its owner can open and no child process inherits; the path must be unused.
    package static func creatingPrivateFile(at path: String) throws(POSIXError) -> FileHandle {
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }
}
