import Autodidact
import Foundation
import RunStore
import TaskLibrary

/// The file that records the rows which a model knows, for a stored run and in an export.
struct RowDigests: VersionedFile {
    static let fileName = "autodidact-rows.json"
    static let currentFormat = 1
    /// The format of a file with `omitted`.
    static let highestFormat = 2

    var format = Self.currentFormat
    /// The rows of the run and of all runs that it descends from.
    let rows: KnownRows
    /// The problems of a run's file that took the splits which its base knew them in; nil if there are none, and in an export.
    var moved: [Problem.ID: Split]?
    /// The problems of that file that the run leaves out; nil if there are none, and in an export.
    var omitted: [Problem.ID]?
}

extension Job {
    /// Reads a job file of the store.
    init(storedAt path: String) throws { try self.init(file: try OpenedTask.bytes(of: path), named: path) }

    /// All its rows, each in its split.
    var rowDigests: KnownRows { KnownRows(rows.map { problem(of: $0).question }) }
}

extension RunStore {
    /// The rows that a run's model knows.
    func knownRows(of manifest: RunManifest) throws -> KnownRows {
        if let digests = try RowDigests.load(from: taskFolder(of: manifest.runID)) { return digests.rows }
        // Earlier releases wrote no digests, but the stages of an improvement have their rows in the store.
        let parent = try runs().first { $0.id == manifest.parentRun }
        var known = try parent.map { try knownRows(of: $0.manifest) } ?? KnownRows()
        guard let file = manifest.taskFile, file.contentHash != parent?.manifest.taskFile?.contentHash else { return known }
        guard let job = try job(of: manifest) else {
            known.isComplete = false
            return known
        }
        return known.merging(job.rowDigests)
    }

    /// The job that a run trained on; nil if the store has no job file for it.
    func job(of manifest: RunManifest) throws -> Job? {
        try jobFile(of: manifest).map { try Job(storedAt: $0) }
    }

    /// Writes the digests of a new run's rows and of its base's, and its job file if the rows were recognised.
    ///
    /// - Returns: The task file that the run's manifest names.
    func keepRows(of run: ComposedRun, after inherited: KnownRows, as runID: String) throws -> TaskFile? {
        let task = run.namedTask
        let preferred = KnownRows(run.preferences?.content.preferences.map(\.question) ?? [])
        let known = inherited.merging(preferred).merging(task.rowTask?.knownRows ?? KnownRows())
        if known == KnownRows() { return run.taskFile }
        let folder = taskFolder(of: runID)
        try SystemDisk().createDirectory(folder)
        var digests = RowDigests(rows: known, moved: task.moved.isEmpty ? nil : task.moved)
        if !task.omitted.isEmpty { (digests.format, digests.omitted) = (RowDigests.highestFormat, task.omitted) }
        try digests.save(in: folder)
        guard let job = task.prepared?.job else { return run.taskFile }
        let bytes = try job.file()
        let file = folder.appendingPathComponent(ImprovementFolder.jobName)
        try StoredImages(in: folder).keep(job.images)
        try SystemDisk().writeAtomically(Data(bytes), to: file)
        return task.saved(as: job.header, path: file.path, bytes: bytes).file
    }
}
