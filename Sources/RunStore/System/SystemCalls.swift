import Foundation
import Platform

/// The system's functions that change files, one call each: a simulator of failing disks takes their place in tests.
///
/// As in a kernel, a result below zero is the negative error number.
package protocol SystemCalls: Sendable {
    /// The number of the opened file.
    func open(_ path: String, flags: Int32) -> Int32

    /// How many of the bytes were written; may be fewer than given.
    func write(_ number: Int32, _ bytes: UnsafeRawBufferPointer) -> Int

    /// Waits until everything written has reached the disk (`fsync`, or `F_FULLFSYNC` on macOS).
    func synchronize(_ number: Int32) -> Int32

    /// Renames a file, replacing any file of that name.
    func rename(_ path: String, to name: String) -> Int32

    /// Makes one directory.
    func makeDirectory(_ path: String) -> Int32

    /// Removes the name of a file.
    func unlink(_ path: String) -> Int32
}

/// The functions of this system.
package struct RealCalls: SystemCalls {
    /// The system's own.
    package init() {}

    package func open(_ path: String, flags: Int32) -> Int32 {
        result(unsafe Foundation.open(path, flags | O_CLOEXEC, 0o644))
    }

    package func write(_ number: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
        let written = unsafe Foundation.write(number, bytes.baseAddress, bytes.count)
        return written < 0 ? -Int(errno) : written
    }

    package func synchronize(_ number: Int32) -> Int32 { -Durability.synchronize(number) }

    package func rename(_ path: String, to name: String) -> Int32 {
        result(unsafe Foundation.rename(path, name))
    }

    package func makeDirectory(_ path: String) -> Int32 { result(unsafe mkdir(path, 0o755)) }

    package func unlink(_ path: String) -> Int32 {
        result(unsafe Foundation.unlink(path))
    }

    private func result(_ value: Int32) -> Int32 { value < 0 ? -errno : value }
}
