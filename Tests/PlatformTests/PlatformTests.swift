import Foundation
import Testing

@testable import Platform

@Suite("The system's calls")
struct PlatformTests {
    private func withFile(_ body: (FileHandle, String) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("platform-\(UUID().uuidString)").path
        let file = try FileHandle.creatingPrivateFile(at: path)
        try file.write(contentsOf: Data("kept".utf8))
        try body(file, path)
        try FileManager.default.removeItem(atPath: path)
    }

    @Test("an open file is synchronised, and a bad descriptor is an error")
    func synchronize() throws {
        try withFile { file, _ in try file.synchronizeFully() }
        #expect(Durability.synchronize(-1) == EBADF)
    }

    @Test("a file system without a full flush gets fsync", arguments: [ENOTSUP, ENOTTY, EINVAL])
    func unsupported(failure: Int32) throws {
        try withFile { file, _ in #expect(Durability.synchronize(file.fileDescriptor) { _ in failure } == 0) }
        #expect(Durability.synchronize(-1) { _ in failure } == EBADF)
    }

    @Test("any other result of a full flush is reported as it is", arguments: [0, EIO, ENOSPC, EINTR])
    func reported(result: Int32) throws {
        try withFile { file, _ in #expect(Durability.synchronize(file.fileDescriptor) { _ in result } == result) }
    }

    @Test("a private file is new, its owner's alone, and not inherited")
    func privateFile() throws {
        try withFile { file, path in
            let permissions = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
            let flags = fcntl(file.fileDescriptor, F_GETFD)
            #expect(permissions == 0o600 && flags == FD_CLOEXEC)
            #expect(throws: POSIXError.self) { try FileHandle.creatingPrivateFile(at: path) }
        }
    }

    @Test("the peak of memory is counted in bytes")
    func peak() throws {
        let bytes = try #require(SystemMemory.peakBytes)
        #expect(bytes > 4_000_000 && UInt64(bytes) < ProcessInfo.processInfo.physicalMemory)
    }
}
