public import Autodidact
import Foundation

import struct Foundation.Data
import struct Foundation.URL

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// An open file, closed when it goes out of scope and never inherited by a child process.
///
/// System calls are restarted when interrupted, and errors name the failed action.
struct FileDescriptor: ~Copyable {
    private let number: Int32
    private let path: String
    private let calls: any SystemCalls

    /// Opens `path` with the flags of open(2); a file that is made can be read by all and written by its owner.
    init(_ path: String, flags: Int32, action: String, calls: any SystemCalls = RealCalls()) throws(DiskError) {
        var number: Int32
        repeat { number = calls.open(path, flags: flags) } while number == -EINTR
        guard number >= 0 else { throw DiskError(action: action, path: path, errorNumber: -number) }
        self.number = number
        self.path = path
        self.calls = calls
    }

    /// Opens a file that is there to be locked, making it if there is none.
    init(lockFile: URL) throws(DiskError) {
        try self.init(lockFile.path, flags: O_RDWR | O_CREAT, action: "open")
    }

    deinit {
        close(number)
    }

    /// Writes all bytes, however many calls it takes.
    borrowing func write(_ data: Data) throws(DiskError) {
        var offset = 0
        while offset < data.count {
            let written = unsafe data.withUnsafeBytes { bytes in
                unsafe calls.write(number, UnsafeRawBufferPointer(rebasing: bytes[offset...]))
            }
            if written == -Int(EINTR) { continue }
            guard written > 0 else { throw DiskError(action: "write", path: path, errorNumber: written < 0 ? Int32(-written) : EIO) }
            offset += written
        }
    }

    /// All bytes from here to the end, or the first ones of a longer file.
    borrowing func readToEnd(atMost limit: Int = .max) throws(DiskError) -> Data {
        var data = Data()
        var chunk = [UInt8](repeating: 0, count: min(limit, 1 << 20))
        while true {
            if data.count >= limit { return data.prefix(limit) }
            let count = unsafe read(number, &chunk, chunk.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw DiskError(action: "read", path: path, errorNumber: errno) }
            if count == 0 { return data }
            data.append(contentsOf: chunk[..<count])
        }
    }

    /// The status of the open file (`fstat`).
    borrowing func status() throws(DiskError) -> FileStatus {
        var status = stat()
        guard unsafe fstat(number, &status) == 0 else { throw DiskError(action: "stat", path: path, errorNumber: errno) }
        return FileStatus(
            isFile: status.st_mode & S_IFMT == S_IFREG, permissions: Int(status.st_mode & 0o7777), isRemoved: status.st_nlink == 0)
    }

    /// Waits until everything written has reached the disk (`fsync`).
    borrowing func synchronize() throws(DiskError) {
        var result: Int32
        repeat { result = calls.synchronize(number) } while result == -EINTR
        guard result == 0 else { throw DiskError(action: "synchronize", path: path, errorNumber: -result) }
    }

    /// Writes the bytes over those at the beginning of the file.
    borrowing func overwriteBeginning(with data: Data) throws(DiskError) {
        guard lseek(number, 0, SEEK_SET) == 0 else { throw DiskError(action: "write", path: path, errorNumber: errno) }
        try write(data)
    }

    /// Cuts the file to nothing.
    borrowing func truncate() throws(DiskError) {
        guard ftruncate(number, 0) == 0 else { throw DiskError(action: "truncate", path: path, errorNumber: errno) }
    }

    /// Whether an advisory lock could be taken at once; it ends with the descriptor, and so with the process.
    ///
    /// - Parameter shared: Whether others may hold it too.
    borrowing func takesLock(shared: Bool = false) throws(DiskError) -> Bool {
        try lock((shared ? LOCK_SH : LOCK_EX) | LOCK_NB)
    }

    /// Waits for the advisory lock.
    borrowing func waitForLock() throws(DiskError) {
        _ = try lock(LOCK_EX)
    }

    private borrowing func lock(_ operation: Int32) throws(DiskError) -> Bool {
        var result: Int32
        repeat { result = flock(number, operation) } while result < 0 && errno == EINTR
        if result < 0 && errno == EWOULDBLOCK { return false }
        guard result == 0 else { throw DiskError(action: "lock", path: path, errorNumber: errno) }
        return true
    }
}

/// The status of an open file.
struct FileStatus {
    /// Whether it is a file, and not a folder, device or pipe.
    let isFile: Bool
    /// The permissions: the low twelve bits of its mode.
    let permissions: Int
    /// Whether it has no name any more.
    let isRemoved: Bool
}

/// The system's functions that change files, one call each: a simulator of failing disks takes their place in tests.
///
/// As in a kernel, a result below zero is the negative error number.
package protocol SystemCalls: Sendable {
    /// The number of the opened file.
    func open(_ path: String, flags: Int32) -> Int32

    /// How many of the bytes were written; may be fewer than given.
    func write(_ number: Int32, _ bytes: UnsafeRawBufferPointer) -> Int

    /// Waits until everything written has reached the disk (`fsync`).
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
        #if canImport(Darwin)
            return result(unsafe Darwin.open(path, flags | O_CLOEXEC, 0o644))
        #elseif canImport(Glibc)
            return result(unsafe Glibc.open(path, flags | O_CLOEXEC, 0o644))
        #elseif canImport(Musl)
            return result(unsafe Musl.open(path, flags | O_CLOEXEC, 0o644))
        #endif
    }

    package func write(_ number: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
        #if canImport(Darwin)
            let written = unsafe Darwin.write(number, bytes.baseAddress, bytes.count)
        #elseif canImport(Glibc)
            let written = unsafe Glibc.write(number, bytes.baseAddress, bytes.count)
        #elseif canImport(Musl)
            let written = unsafe Musl.write(number, bytes.baseAddress, bytes.count)
        #endif
        return written < 0 ? -Int(errno) : written
    }

    package func synchronize(_ number: Int32) -> Int32 { result(fsync(number)) }

    package func rename(_ path: String, to name: String) -> Int32 {
        #if canImport(Darwin)
            return result(unsafe Darwin.rename(path, name))
        #elseif canImport(Glibc)
            return result(unsafe Glibc.rename(path, name))
        #elseif canImport(Musl)
            return result(unsafe Musl.rename(path, name))
        #endif
    }

    package func makeDirectory(_ path: String) -> Int32 { result(unsafe mkdir(path, 0o755)) }

    package func unlink(_ path: String) -> Int32 {
        #if canImport(Darwin)
            return result(unsafe Darwin.unlink(path))
        #elseif canImport(Glibc)
            return result(unsafe Glibc.unlink(path))
        #elseif canImport(Musl)
            return result(unsafe Musl.unlink(path))
        #endif
    }

    private func result(_ value: Int32) -> Int32 { value < 0 ? -errno : value }
}

/// The lock for writing a run, which the system releases when its process ends in any way.
final class RunLock: Sendable {
    private let descriptor: FileDescriptor
    private let file: URL

    /// Takes the lock of a run.
    ///
    /// - Throws: `StoreError.runInUse` with the holder's process id if another process, or another ledger here, holds it.
    init(run: String, file: URL) throws(StoreError) {
        self.file = file
        descriptor = try Self.taken(run: run, file: file)
    }

    /// Notes for how long the run has been worked on since its last commit.
    func write(uncommittedSeconds seconds: Double) throws(DiskError) {
        try descriptor.overwriteBeginning(with: LockNote(seconds: seconds).data)
    }

    /// For how long a run has been worked on since its last commit; 0 if nothing was recorded.
    static func uncommittedSeconds(in file: URL) throws(DiskError) -> Double {
        guard SystemDisk().exists(file) else { return 0 }
        return LockNote(try FileDescriptor(lockFile: file).readToEnd(atMost: LockNote.length)).seconds
    }

    /// Removes the file; a process that has already opened it takes the lock of a new one instead.
    func removeFile() throws(StoreError) {
        try StoreError.wrapping { () throws(DiskError) in try SystemDisk().remove(file) }
    }

    /// Whether some process writes the run now.
    static func isHeld(_ file: URL) throws(DiskError) -> Bool {
        guard SystemDisk().exists(file) else { return false }
        return try !FileDescriptor(lockFile: file).takesLock(shared: true)
    }

    private static func taken(run: String, file: URL) throws(StoreError) -> FileDescriptor {
        while true {
            let descriptor = try StoreError.wrapping { () throws(DiskError) in try FileDescriptor(lockFile: file) }
            if let holder = try holder(afterTaking: descriptor) {
                throw .runInUse(run: run, process: holder.process)
            }
            // A file that was removed between opening and locking excludes no other process.
            if try !isRemoved(descriptor) { return descriptor }
        }
    }

    private static func isRemoved(_ descriptor: borrowing FileDescriptor) throws(StoreError) -> Bool {
        do throws(DiskError) { return try descriptor.status().isRemoved } catch { throw .disk(error) }
    }

    /// Nil once the lock is taken, or the holder's note; tries more than once, because a list of runs holds each lock for
    /// an instant.
    private static func holder(afterTaking descriptor: borrowing FileDescriptor) throws(StoreError) -> LockNote? {
        do throws(DiskError) {
            var attempts = 1
            while try !descriptor.takesLock() {
                if attempts == 3 { return LockNote(try descriptor.readToEnd(atMost: LockNote.length)) }
                attempts += 1
                Thread.sleep(forTimeInterval: 0.02)
            }
            // The time that earlier processes have lost is not forgotten.
            let seconds = LockNote(try descriptor.readToEnd(atMost: LockNote.length)).seconds
            try descriptor.truncate()
            try descriptor.overwriteBeginning(with: LockNote(seconds: seconds).data)
            return nil
        } catch {
            throw .disk(error)
        }
    }
}

/// The contents of a run's lock file: the process that writes the run, and the time worked since the last commit.
private struct LockNote {
    /// The process that holds the lock, or held it last; nil if the file does not say.
    let process: Int?
    let seconds: Double

    /// Every note has this many bytes, so that a new one covers the old one whole.
    static let length = 64

    /// The note of this process.
    init(seconds: Double) { (process, self.seconds) = (Int(ProcessInfo.processInfo.processIdentifier), seconds) }

    /// The note in a file; earlier versions wrote the process alone.
    init(_ content: Data) {
        let lines = String(decoding: content, as: UTF8.self).split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
        process = lines.first.flatMap { Int($0) }
        let seconds = lines.dropFirst().first.flatMap { Double($0) } ?? 0
        self.seconds = seconds.isFinite ? max(0, seconds) : 0
    }

    /// The note as it is written: two lines, the second filled up with spaces.
    var data: Data {
        let text = "\(process ?? 0)\n\((seconds * 1_000).rounded() / 1_000)"
        return Data((text.padding(toLength: Self.length - 1, withPad: " ", startingAt: 0) + "\n").utf8)
    }
}

/// The check that a store is on a local file system.
///
/// SQLite's write-ahead log needs memory that all processes of a store share, and locks that hold among them: network file systems
/// guarantee neither (sqlite.org/wal.html).
enum StoreLocation {
    /// The type of the network file system that a folder is on, or would be on; nil for a local one.
    static func networkFileSystem(of folder: URL) -> String? {
        // Without a list of mounts the folder counts as local; setting up the log is then the test.
        guard let mounts = try? String(contentsOfFile: "/proc/self/mountinfo", encoding: .utf8) else { return nil }
        var place = folder.standardizedFileURL
        while !FileManager.default.fileExists(atPath: place.path), place.path != "/" { place.deleteLastPathComponent() }
        return networkFileSystem(of: place.resolvingSymlinksInPath().path, mounts: mounts)
    }

    /// The same by the text of `/proc/self/mountinfo`.
    static func networkFileSystem(of path: String, mounts: String) -> String? {
        var found: (point: String, kind: String)?
        for line in mounts.split(separator: "\n") {
            let halves = line.split(separator: " - ", maxSplits: 1), fields = halves[0].split(separator: " ")
            guard halves.count == 2, fields.count > 4, let kind = halves[1].split(separator: " ").first else { continue }
            let point = fields[4].replacing("\\040", with: " ")
            // Of mounts on one point the last one is seen.
            guard path == point || path.hasPrefix(point == "/" ? "/" : point + "/"), point.count >= found?.point.count ?? 0 else {
                continue
            }
            found = (String(point), String(kind))
        }
        return found.flatMap { elsewhere.contains($0.kind) ? $0.kind : nil }
    }

    private static let elsewhere: Set<String> = [
        "nfs", "nfs4", "cifs", "smb3", "smbfs", "afs", "ceph", "lustre", "gpfs", "beegfs", "panfs", "orangefs", "pvfs2", "glusterfs",
        "coda",
        "ncpfs", "davfs", "fuse.sshfs", "fuse.glusterfs", "fuse.ceph", "fuse.ceph-fuse", "fuse.beegfs", "fuse.juicefs", "fuse.mfs",
        "fuse.s3fs", "fuse.gcsfuse", "fuse.rclone", "fuse.davfs2",
    ]
}

extension Secret {
    /// The secret in a file that its owner alone can read.
    ///
    /// Permissions and content are those of one opened file, so it cannot be swapped in between.
    ///
    /// - Throws: `SecretError.readableByOthers` if group or others may do anything with it; else `unreadable`, or as `init(_:from:)`.
    public init(file path: String) throws(SecretError) {
        let (status, content) = try Self.content(of: path)
        guard status.isFile else { throw .unreadable(path: path, reason: "it is a folder, device or pipe; name a file") }
        guard status.permissions & 0o077 == 0 else { throw .readableByOthers(path: path, permissions: status.permissions) }
        guard content.count <= Self.mostBytes else { throw .tooLong(.file(path)) }
        try self.init(bytes: content, from: .file(path))
    }

    /// Room for a secret in UTF-32 with blank lines around it.
    private static let mostBytes = 8 * longest

    /// The file's status and, if it is acceptable, its contents up to the size limit.
    private static func content(of path: String) throws(SecretError) -> (FileStatus, Data) {
        do throws(DiskError) {
            let file = try FileDescriptor(path, flags: O_RDONLY | O_NONBLOCK, action: "read")
            let status = try file.status()
            guard status.isFile && status.permissions & 0o077 == 0 else { return (status, Data()) }
            return (status, try file.readToEnd(atMost: mostBytes + 1))
        } catch {
            throw .unreadable(path: path, reason: error.reason)
        }
    }
}
