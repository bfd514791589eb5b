import Autodidact
import Foundation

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
