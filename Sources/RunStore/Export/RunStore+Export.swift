import Autodidact
public import Foundation
import SQLiteAccess

extension RunStore {
    /// Writes a run's verified episodes as a data set: JSON lines with the columns that TRL expects, and nothing else.
    ///
    /// Line by line, `provenance` records each row's origin. Never exported are episodes without a verdict, those on problems that are
    /// not of the training split or that were evaluated, and those of generations that the run itself may not learn from
    /// (`ActiveGenerations`).
    ///
    /// - Parameters:
    ///   - form: The columns, and the episodes that are selected.
    ///   - isUnique: Whether a row that is the same as an earlier one is left out.
    ///   - reader: Reads the turns of the run's policy.
    ///   - destination: A file that appears whole or not at all, and `provenance` with it.
    /// - Throws: `nothingToExport` if there is no row in this form; damage; disk errors.
    public func exportEpisodes(
        of runID: String, as form: DatasetForm, unique isUnique: Bool = false, reading reader: any TurnReader, to destination: URL,
        provenance: URL
    ) throws(StoreError) -> ExportCount {
        try database.read("export run \(runID)") { db in
            let run = try stored(runID, in: db)
            let manifest = try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)")
            let generations = try StoredGeneration.all(of: run, in: db, coding: coding)
            let files = try DatasetFiles(destination, provenance: provenance, isUnique: isUnique)
            var writer = DatasetWriter(form, of: manifest, evaluated: try evaluated(run), reader: reader, files: files)
            let lessons = Set(ActiveGenerations(generations.map(\.record), rollbacks: try run.decodedRollbacks(coding)).reusableGenerations)
            var episodes = try EpisodeReader(
                db, file: database.path, runID: runID, sql: "SELECT * FROM episode WHERE run = ? ORDER BY generation, ordinal",
                arguments: [run.key])
            while let next = try episodes.next() {
                try Task.checkCancellation()
                if lessons.contains(next.generation) { try writer.add(next.episode, generation: next.generation) }
            }
            try writer.finish()
            var count = writer.count
            count.barred = generations.map(\.record.number).filter { !lessons.contains($0) }
            count.forgotten = generations.filter { $0.isCollected && lessons.contains($0.record.number) }.map(\.record.number)
            guard count.rows > 0 else { throw StoreError.nothingToExport(run: runID, reason: count.reason(form)) }
            try files.commit()
            return count
        }
    }

    /// The ids of all problems that evaluations of a run read.
    private func evaluated(_ run: StoredRun) throws(StoreError) -> Set<String> {
        let baseline = try coding.value(EvaluationResult.self, from: run.baseline, record: "the baseline of run \(run.id)")
        let sealed = try run.summary.map { (text) throws(StoreError) in
            try coding.value(RunSummary.self, from: text, record: "the summary of run \(run.id)").before.outcomes
        }
        return Set((baseline.outcomes + (sealed ?? [])).map(\.problem))
    }
}

extension ExportCount {
    /// The reason why there is no row, with an alternative.
    fileprivate func reason(_ form: DatasetForm) -> String {
        let judged = episodes - unscorable - heldOut
        if episodes == 0 {
            return forgotten.isEmpty
                ? "no generation has episodes that may be learned from"
                : "its episodes are no longer kept; start runs that keep more with --set store.keepEpisodes=N"
        }
        guard judged > 0 else { return "none of its \(episodes) episodes was judged, and only judged episodes are exported" }
        switch form {
        case .kto: return "no turn of its \(judged) judged episodes can be labelled"
        case .sft, .messages:
            let left = cutOff + mixed > 0 ? " (\(cutOff) right but cut off, \(mixed) right after a turn that was not)" : ""
            return "none of its \(judged) judged episodes is right to the end\(left), so there is nothing to imitate; "
                + "--form kto also exports wrong answers"
        case .preference:
            return "no problem of any generation has both a right and a wrong answer, so there are no pairs; --form kto needs none, and "
                + "more samples of each problem (recipe.samplesPerProblem) make them likelier"
        }
    }
}

/// The format of an exported data set, whose columns have the names that TRL expects.
public enum DatasetForm: String, Sendable, Hashable, Codable, CaseIterable {
    /// `prompt` and `completion`: answers that were judged right, to be imitated; one turn per row.
    case sft
    /// `messages`: whole episodes that were judged right, to be imitated.
    case messages
    /// `prompt`, `chosen` and `rejected`: right beside wrong after the same prompt.
    case preference
    /// `prompt`, `completion` and `label`: all that was judged, right or wrong.
    case kto
}

/// The counts of the rows that an export wrote, and of the episodes that it left out.
public struct ExportCount: Sendable, Hashable, Codable {
    /// Rows written, with as many lines of provenance.
    public internal(set) var rows = 0
    /// Of these the rows that are labelled as right; of forms without labels none.
    public internal(set) var right = 0
    /// Episodes read, of the generations that the run may learn from.
    public internal(set) var episodes = 0
    /// Episodes among them without a verdict, which are never exported.
    public internal(set) var unscorable = 0
    /// Episodes among them on problems that evaluations are made of, which are never exported; a run makes none.
    public internal(set) var heldOut = 0
    /// Right answers that were cut off at the limit of tokens: no example of how an answer ends, so never imitated.
    public internal(set) var cutOff = 0
    /// Right episodes with a turn that was judged wrong: as `messages` that turn would be imitated too.
    public internal(set) var mixed = 0
    /// Rows that were the same as an earlier one, if these were to be left out.
    public internal(set) var repeated = 0
    /// Generations whose episodes the run may not learn from: those that failed safety, and those that a rollback took back.
    public internal(set) var barred: [Int] = []
    /// Generations whose episodes are no longer kept.
    public internal(set) var forgotten: [Int] = []
}
