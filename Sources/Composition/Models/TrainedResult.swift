import Autodidact
package import Foundation
import Reports
package import RunStore
package import TaskLibrary

/// A model that this program has trained or written notes for, and the record of its rows.
package enum TrainedResult: Sendable {
    /// The incumbent of a run.
    case stored(RunOverview, RunStore)
    /// The folder of `export --model` or `export --adapter`, or the file of `export --gguf`.
    case exported(CardSource)

    /// The export at a path; nil if there is none.
    init?(exportedTo url: URL) throws {
        let hasLineage = SystemDisk().exists(url.appendingPathComponent(WeightsRecord.lineageFile))
        let source = try CardSource(url)
        guard try hasLineage || RowDigests.text(in: source) != nil else { return nil }
        self = .exported(source)
    }

    /// A name that keeps its meaning: the run's id, or the folder's absolute path.
    package var name: String {
        switch self {
        case .stored(let run, _): run.id
        case .exported(let source): source.url.path
        }
    }

    /// Its run; nil for an export.
    package var run: RunOverview? { if case .stored(let run, _) = self { run } else { nil } }

    /// The way in which it reads and answers rows; nil if it learned a built-in task, or an earlier release exported it.
    package func card() throws -> JobCard? {
        switch self {
        case .stored(let run, let store): try JobCard(of: run, in: store)
        case .exported(let source): try JobCard.read(in: source)
        }
    }

    /// The rows that it was trained, validated or tested on.
    package func knownRows() throws -> KnownRows {
        switch self {
        case .stored(let run, let store): return try store.knownRows(of: run.manifest)
        case .exported(let source):
            var unknown = KnownRows()
            unknown.isComplete = false
            return try RowDigests.load(from: source)?.rows ?? unknown
        }
    }

    /// Its job with the rows; nil unless the store has them.
    func job() throws -> Job? { if case .stored(let run, let store) = self { try store.job(of: run.manifest) } else { nil } }

    /// Writes the digests of its rows into an exported folder, with a card if there is one.
    package func describe(in folder: URL, card: JobCard?) throws {
        try RowDigests(rows: try knownRows()).save(in: folder)
        try card?.exported(changesPrecision: false).save(in: folder)
    }

    /// The same as metadata of a GGUF file.
    package func metadata(card: JobCard?) throws -> [String: String] {
        var texts = [RowDigests.metadataKey: try jsonText(RowDigests(rows: try knownRows()))]
        texts[JobCard.metadataKey] = try card.map { try jsonText($0.exported(changesPrecision: true)) }
        return texts
    }
}
