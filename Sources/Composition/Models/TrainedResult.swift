import Autodidact
package import Foundation
package import RunStore
package import TaskLibrary

/// A model that this program has trained or written notes for, and the record of its rows.
package enum TrainedResult: Sendable {
    /// The incumbent of a run.
    case stored(RunOverview, RunStore)
    /// The folder of `export --model` or `export --adapter`.
    case exported(URL)

    /// The export in a folder; nil if the folder is none.
    init?(exportedTo folder: URL) {
        let marks = [WeightsRecord.lineageFile, RowDigests.fileName]
        guard marks.contains(where: { SystemDisk().exists(folder.appendingPathComponent($0)) }) else { return nil }
        self = .exported(folder)
    }

    /// A name that keeps its meaning: the run's id, or the folder's absolute path.
    package var name: String {
        switch self {
        case .stored(let run, _): run.id
        case .exported(let folder): folder.path
        }
    }

    /// Its run; nil for an export.
    package var run: RunOverview? { if case .stored(let run, _) = self { run } else { nil } }

    /// The way in which it reads and answers rows; nil if it learned a built-in task, or an earlier release exported it.
    package func card() throws -> JobCard? {
        switch self {
        case .stored(let run, let store): try JobCard(of: run, in: store)
        case .exported(let folder): try JobCard.read(in: folder)
        }
    }

    /// The rows that it was trained, validated or tested on.
    package func knownRows() throws -> KnownRows {
        switch self {
        case .stored(let run, let store): return try store.knownRows(of: run.manifest)
        case .exported(let folder):
            var unknown = KnownRows()
            unknown.isComplete = false
            return try RowDigests.load(from: folder)?.rows ?? unknown
        }
    }

    /// Its job with the rows; nil unless the store has them.
    func job() throws -> Job? { if case .stored(let run, let store) = self { try store.job(of: run.manifest) } else { nil } }

    /// Writes the digests of its rows into an exported folder, and its card unless the folder has a companion of its run.
    package func describe(in folder: URL, isCompanion: Bool = false) throws {
        try RowDigests(rows: try knownRows()).save(in: folder)
        if !isCompanion { try card()?.portable.save(in: folder) }
    }
}
