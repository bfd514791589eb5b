import Autodidact
import Foundation
import RunStore
import Texts

/// The SHA-256 of the user's file from which a run made its own copy of the rows.
struct SourceDigest {
    private let runID: String
    private let file: URL

    init(of runID: String, in store: RunStore) {
        self.runID = runID
        file = store.taskFolder(of: runID).appendingPathComponent("source.sha256")
    }

    /// Records the digest beside the copy.
    func save(_ digest: String) throws { try SystemDisk().writeAtomically(Data(digest.utf8), to: file) }

    /// Refuses a file with other content; the name decides if the file is gone or the run has recorded no digest.
    func check(_ files: JobFiles, recordedName name: String) throws {
        let path = files.rows
        let disk = SystemDisk()
        let given = URL(fileURLWithPath: path)
        if disk.exists(file) && disk.exists(given) {
            let recorded = String(decoding: try disk.read(file), as: UTF8.self)
            if try files.contentHash() == recorded { return }
        } else if given.lastPathComponent == name {
            return
        }
        throw BadInput(
            "run \(runID) was created with task '\(name.shown)', and '\(path)' differs from it; leave --task out to continue with the "
                + "run's own copy of the rows, or start a new run")
    }
}
