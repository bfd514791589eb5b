import Autodidact
package import Foundation
package import RunStore
package import TaskLibrary

/// A model that this program has trained or written notes for, and the record of its rows.
package enum TrainedResult: Sendable {
    /// The incumbent of a run.
    case stored(RunOverview, RunStore)
    /// The folder of `export --model` or `export --adapter`, or the file of `export --gguf`.
    case exported(URL)

    /// The export at a path; nil if there is none.
    init?(exportedTo url: URL) {
        let folder = Self.recordFolder(of: url)
        let marks = [WeightsRecord.lineageFile, RowDigests.fileName]
        guard marks.contains(where: { SystemDisk().exists(folder.appendingPathComponent($0)) }) else { return nil }
        self = .exported(url)
    }

    /// The folder with the card and the digests of an export: its own, or `NAME.autodidact` beside `NAME.gguf`.
    package static func recordFolder(of export: URL) -> URL {
        guard export.pathExtension.lowercased() == "gguf", !ModelShelf.isFolder(export) else { return export }
        return export.deletingPathExtension().appendingPathExtension("autodidact")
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
        case .exported(let url): try JobCard.read(in: Self.recordFolder(of: url))
        }
    }

    /// The rows that it was trained, validated or tested on.
    package func knownRows() throws -> KnownRows {
        switch self {
        case .stored(let run, let store): return try store.knownRows(of: run.manifest)
        case .exported(let url):
            var unknown = KnownRows()
            unknown.isComplete = false
            return try RowDigests.load(from: Self.recordFolder(of: url))?.rows ?? unknown
        }
    }

    /// Its job with the rows; nil unless the store has them.
    func job() throws -> Job? { if case .stored(let run, let store) = self { try store.job(of: run.manifest) } else { nil } }

    /// Writes the digests of its rows into an exported folder, and its card unless the folder has a companion of its run.
    package func describe(in folder: URL, isCompanion: Bool = false) throws {
        try describe(in: folder, card: isCompanion ? nil : card())
    }

    /// The same with a given card; an earlier card in the folder is removed.
    package func describe(in folder: URL, card: JobCard?) throws {
        try RowDigests(rows: try knownRows()).save(in: folder)
        let earlier = folder.appendingPathComponent(JobCard.fileName)
        if SystemDisk().exists(earlier) { try SystemDisk().remove(earlier) }
        try card?.portable.save(in: folder)
    }
}
