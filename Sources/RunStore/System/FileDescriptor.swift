public import Autodidact
import Foundation
import Platform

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

/// The check that a store is on a local file system.
///
/// SQLite's write-ahead log needs memory that all processes of a store share, and locks that hold among them: network file systems
/// guarantee neither (sqlite.org/wal.html).
enum StoreLocation {
    /// The type of the network file system that a folder is on, or would be on; nil for a local one.
    static func networkFileSystem(of folder: URL) -> String? {
        var place = folder.standardizedFileURL
        while !FileManager.default.fileExists(atPath: place.path), place.path != "/" { place.deleteLastPathComponent() }
        if let type = MountedVolume.networkType(of: place) { return type }
        // Without a list of mounts the folder counts as local; setting up the log is then the test.
        guard let mounts = try? String(contentsOfFile: "/proc/self/mountinfo", encoding: .utf8) else { return nil }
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
