public import Autodidact
public import Foundation

public import struct Foundation.Data

/// The real disk of this machine.
///
/// An operation is durable once it has returned.
public struct SystemDisk: Disk {
    private let calls: any SystemCalls

    /// The disk of this machine.
    public init() { self.init(calls: RealCalls()) }

    /// The disk of this machine, changed through these functions.
    package init(calls: any SystemCalls) { self.calls = calls }

    /// The whole file.
    public func read(_ url: URL) throws(DiskError) -> Data {
        try FileDescriptor(url.path, flags: O_RDONLY, action: "read").readToEnd()
    }

    /// Temporary name in the same folder, fsync, rename, fsync of the folder.
    public func writeAtomically(_ data: Data, to url: URL) throws(DiskError) {
        let file = try AtomicFile(url, calls: calls)
        try file.append(data)
        try file.commit()
    }

    /// Whether something is there.
    public func exists(_ url: URL) -> Bool {
        FileManager.default.fileExists(atPath: url.path)
    }

    /// Makes a directory with its parents; each new name is synchronised in the directory above it, and so is that of the directory
    /// itself if it exists already, because its creator may have failed or been killed before that.
    public func createDirectory(_ url: URL) throws(DiskError) {
        var failure = make(url)
        let parent = url.deletingLastPathComponent()
        if failure == ENOENT && parent.path != url.path {
            try createDirectory(parent)
            failure = make(url)
        }
        if failure == 0 { return try AtomicFile.synchronizeFolder(parent, calls: calls) }
        var isDirectory: ObjCBool = false
        let isThere = unsafe FileManager.default.fileExists(atPath: url.path, isDirectory: &isDirectory)
        guard failure == EEXIST, isThere, isDirectory.boolValue else {
            throw DiskError(action: "create directory", path: url.path, errorNumber: failure == EEXIST ? ENOTDIR : failure)
        }
        // A parent that cannot be read is not one that was made here.
        if FileManager.default.isReadableFile(atPath: parent.path) { try AtomicFile.synchronizeFolder(parent, calls: calls) }
    }

    /// The names in a directory, sorted.
    public func contents(of url: URL) throws(DiskError) -> [String] {
        do {
            return try FileManager.default.contentsOfDirectory(atPath: url.path).sorted()
        } catch {
            throw DiskError(action: "list", path: url.path, underlying: error)
        }
    }

    /// Removes a file or a directory with all in it.
    public func remove(_ url: URL) throws(DiskError) {
        do {
            try FileManager.default.removeItem(at: url)
        } catch {
            throw DiskError(action: "remove", path: url.path, underlying: error)
        }
    }

    /// Makes one directory; returns 0 or the error number.
    private func make(_ url: URL) -> Int32 {
        -calls.makeDirectory(url.path)
    }
}

extension World {
    /// The real machine: its clocks and its disk.
    public static var system: World { World(clock: SystemClock(), disk: SystemDisk()) }
}

/// The clocks of this machine.
public struct SystemClock: WorldClock, RealTimeClock {
    private let start = ContinuousClock.now

    /// Clocks whose monotonic time starts now.
    public init() {}

    /// Time since this value was made, sleep of the machine included.
    public func monotonic() -> Duration {
        start.duration(to: .now)
    }

    /// Seconds since 1970-01-01 UTC.
    public func secondsSince1970() -> Double {
        Date().timeIntervalSince1970
    }
}

extension SystemDisk {
    /// Whether a file's name is the temporary one of an atomic write to a destination of the other name.
    package static func isTemporary(_ name: String, of destination: String) -> Bool {
        name.hasPrefix(".\(destination).") && UUID(uuidString: String(name.dropFirst(destination.count + 2))) != nil
    }
}

/// A file written under a temporary name that takes its real name only once it is complete and durable.
///
/// Without `commit()` nothing is left behind, and an existing file of that name stays.
final class AtomicFile {
    private let destination: URL
    private let temporary: String
    private let descriptor: FileDescriptor
    private let calls: any SystemCalls
    private var isRenamed = false

    /// Begins a file beside its destination, so that the renaming cannot cross disks.
    init(_ destination: URL, calls: any SystemCalls = RealCalls()) throws(DiskError) {
        self.destination = destination
        self.calls = calls
        temporary =
            destination.deletingLastPathComponent().appendingPathComponent(".\(destination.lastPathComponent).\(UUID().uuidString)").path
        descriptor = try FileDescriptor(temporary, flags: O_WRONLY | O_CREAT | O_EXCL, action: "create", calls: calls)
    }

    deinit {
        if !isRenamed { _ = calls.unlink(temporary) }
    }

    /// Adds bytes at the end.
    func append(_ data: Data) throws(DiskError) {
        try descriptor.write(data)
    }

    /// Synchronises the bytes, renames the file and synchronises the folder; an existing file is replaced.
    func commit() throws(DiskError) {
        try descriptor.synchronize()
        let result = calls.rename(temporary, to: destination.path)
        guard result == 0 else { throw DiskError(action: "rename", path: destination.path, errorNumber: -result) }
        isRenamed = true
        try Self.synchronizeFolder(destination.deletingLastPathComponent(), calls: calls)
    }

    /// Makes the contents and the length of a file survive a loss of power.
    static func synchronizeFile(_ path: String) throws(DiskError) {
        try FileDescriptor(path, flags: O_RDONLY, action: "open").synchronize()
    }

    /// Makes the names in a folder survive a loss of power.
    static func synchronizeFolder(_ folder: URL, calls: any SystemCalls = RealCalls()) throws(DiskError) {
        try FileDescriptor(folder.path, flags: O_RDONLY | O_DIRECTORY, action: "open", calls: calls).synchronize()
    }
}

/// An append-only file, such as a log; it is created if it does not exist.
///
/// It is not synchronised: a crash of the machine may lose the end of a log, but nothing that was promised.
public final class AppendedFile: Sendable {
    private let descriptor: FileDescriptor

    /// Opens the file at `path`; a pipe without a reader is an error at once.
    public init(_ path: String) throws(DiskError) {
        descriptor = try FileDescriptor(path, flags: O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK, action: "append to")
    }

    /// Writes at the end, wherever that is by now.
    public func append(_ data: Data) throws(DiskError) {
        try descriptor.write(data)
    }
}

extension DiskError {
    /// The failure that the system reports as `errorNumber`, with a remedy if one is known.
    init(action: String, path: String, errorNumber: Int32) {
        let reason = unsafe String(cString: strerror(errorNumber))
        self.init(action: action, path: path, reason: Self.remedy(for: errorNumber).map { "\(reason); \($0)" } ?? reason)
    }

    /// The failure that Foundation reports.
    init(action: String, path: String, underlying error: any Error) {
        let cause = (error as? CocoaError)?.underlying ?? error
        if let system = cause as? POSIXError {
            self.init(action: action, path: path, errorNumber: system.code.rawValue)
        } else {
            self.init(action: action, path: path, reason: error.localizedDescription)
        }
    }

    private static func remedy(for errorNumber: Int32) -> String? {
        switch errorNumber {
        case ENOSPC, EDQUOT: "free some space there, then resume"
        case EROFS: "choose a folder on a disk that can be written"
        case EACCES, EPERM: "choose a folder that you may write to, or change its permissions"
        case EMFILE, ENFILE: "raise the limit on open files (ulimit -n)"
        default: nil
        }
    }
}
