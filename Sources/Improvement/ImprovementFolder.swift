import Autodidact
import Composition
import Foundation
package import Reports
package import RunStore
import TaskLibrary
import Texts

/// The state of an improvement between two stages, as `record.json` holds it.
struct ImprovementRecord: Sendable, Codable {
    /// A finished stage, with the request that repeats it without a clock.
    struct Stage: Sendable, Codable {
        let request: RunRequest
        let summary: ImprovementResult.Stage
        /// The measured pace of its training.
        let secondsPerSequence: Double
    }

    /// The stage that is under way.
    struct Pending: Sendable, Codable {
        let plan: StagePlan
        /// The last checkpoint of its training; nil before the first, and for recipes that make none.
        var progress: TimeBudget.Progress?
    }

    /// 4 if the improvement has notes, which earlier releases must refuse; formats 2 and 3 changed only the job file.
    var format = 1
    let id: String
    /// Seconds since 1970.
    let createdAt: Double
    /// The request with the model and the precision that were chosen; without a precision it is of an earlier release, and exact.
    var request: ImprovementRequest
    /// The files that the rows came from, as messages name them.
    let files: JobFiles
    /// The very model, with its commit if it is from the hub.
    let exactModel: String
    let header: Job.Header
    /// The system message; empty for the conversation format's default.
    let instruction: String
    let maximumTokens: Int
    var notes: [String]
    /// Rows that contradict an earlier row.
    let contradictions: [ImprovementResult.Row]
    var stages: [Stage] = []
    var pending: Pending?
    /// The seconds spent up to this record, and the part of them that went into evaluation.
    var seconds = 0.0
    var evaluationSeconds = 0.0
    /// Turns the probability of a response into the chance that it is right; nil before the end, and for preferences.
    var calibration: Calibration?
    var result: ImprovementResult?

    /// The cost of answering one row without notes.
    var callCost: Spending?
    /// The reason why no further stage of notes runs, once that is decided.
    var ending: String?
    /// The part of the budget that the test of notes may reach, once it has begun.
    var testCeiling: Spending?
    /// The system message with the notes that training begins with.
    var notedInstruction: String?
    /// The part of `evaluationSeconds` that the gates of notes took; nil until training has taken over from them.
    var noteEvaluationSeconds: Double?

    /// The run whose incumbent is the improvement's notes; nil if no stage of notes has run.
    var runWithNotes: String? {
        let noted = stages.map(\.summary).filter { $0.hasFinalist != nil }
        return (noted.last(where: \.isPromoted) ?? noted.first)?.runID
    }
}

/// The folder of one improvement in a store: its record, its job file, a checkpoint of the stage under way, and its report.
package struct ImprovementFolder: Sendable {
    let url: URL
    private var disk: SystemDisk { SystemDisk() }

    var id: String { url.lastPathComponent }
    var jobFile: URL { url.appendingPathComponent("task.job") }
    var preferencesFile: URL { url.appendingPathComponent("preferences.jsonl") }
    var notesFile: URL { url.appendingPathComponent("notes.md") }
    /// The notes that the user gave as the start.
    var firstNotesFile: URL { url.appendingPathComponent("first-notes.md") }
    var answersFile: URL { url.appendingPathComponent("answers.jsonl") }
    var spendingFile: URL { url.appendingPathComponent("spending.log") }
    private var recordFile: URL { url.appendingPathComponent("record.json") }

    private init(_ url: URL) { self.url = url }

    private static func root(of store: RunStore) -> URL { store.folder.appendingPathComponent("improvements") }

    /// A new folder; names after the first that is taken carry a number.
    init(creating name: String, in store: RunStore) throws {
        let root = Self.root(of: store)
        try SystemDisk().createDirectory(root)
        var attempt = 1
        while true {
            let url = root.appendingPathComponent(attempt == 1 ? name : "\(name)-\(attempt)")
            do {
                try FileManager.default.createDirectory(at: url, withIntermediateDirectories: false)
                self.url = url
                return
            } catch CocoaError.fileWriteFileExists {
                attempt += 1
            }
        }
    }

    /// The improvement with this id, or with an id that begins so; `last` is the newest.
    init(named name: String, in store: RunStore) throws {
        let all = try Self.all(in: store)
        let found =
            name == "last"
            ? all.suffix(1) : all.contains { $0.id == name } ? all.filter { $0.id == name } : all.filter { $0.id.hasPrefix(name) }
        guard found.count == 1, let folder = found.first else {
            let known = all.isEmpty ? "the store has none" : "there are " + all.suffix(8).map(\.id).joined(separator: ", ")
            throw BadInput("\(found.isEmpty ? "no" : "more than one") improvement is named '\(name.shown)'; \(known)")
        }
        self = folder
    }

    /// All improvements of a store, the oldest first.
    static func all(in store: RunStore) throws -> [ImprovementFolder] {
        let (root, disk) = (root(of: store), SystemDisk())
        guard disk.exists(root) else { return [] }
        return try disk.contents(of: root).map { Self(root.appendingPathComponent($0)) }.filter { disk.exists($0.recordFile) }
    }

    /// The record of the improvement that a run is a stage of; nil for other runs.
    static func record(ofRun manifest: RunManifest, in store: RunStore) throws -> ImprovementRecord? {
        // The job file's folder has the improvement's name, wherever the store has been moved to.
        guard let path = manifest.taskFile?.path else { return nil }
        let folder = Self(root(of: store).appendingPathComponent(URL(fileURLWithPath: path).deletingLastPathComponent().lastPathComponent))
        return folder.disk.exists(folder.recordFile) ? try folder.record() : nil
    }

    /// The result of the improvement whose final weights a run has; nil for other runs.
    package static func result(ofRun run: RunOverview, in store: RunStore) throws -> ImprovementResult? {
        try record(ofRun: run.manifest, in: store)?.result.flatMap { $0.weightsHash == run.weightsHash ? $0 : nil }
    }

    func record() throws -> ImprovementRecord {
        struct Version: Decodable { let format: Int }
        let data = try disk.read(recordFile)
        do {
            let format = try JSONDecoder().decode(Version.self, from: data).format
            guard [1, 4].contains(format) else {
                throw BadInput("\(recordFile.path) has format \(format), and this program reads formats 1 and 4; use a newer release")
            }
            return try JSONDecoder().decode(ImprovementRecord.self, from: data)
        } catch is DecodingError {
            throw BadInput("\(recordFile.path) is damaged; restore it from a backup, or start 'autodidact improve' anew")
        }
    }

    func save(_ record: ImprovementRecord) throws {
        var record = record
        if record.request.means != .weights { record.format = 4 }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        try disk.writeAtomically(try encoder.encode(record), to: recordFile)
    }

    /// Writes the report, and returns the result with the report's path.
    func publish(_ result: ImprovementResult) throws -> ImprovementResult {
        var result = result
        result.report = url.appendingPathComponent("report.html").path
        try disk.writeAtomically(Data(result.html.utf8), to: URL(fileURLWithPath: result.report))
        return result
    }

    // MARK: Checkpoints

    private func checkpoint(_ step: Int, _ part: String) -> URL { url.appendingPathComponent("checkpoint-\(step).\(part)") }

    /// Writes the state after a step; the record that names it must be saved afterwards.
    func save(_ snapshot: PolicySnapshot, step: Int) throws {
        try disk.writeAtomically(Data(snapshot.weights), to: checkpoint(step, "weights"))
        try disk.writeAtomically(Data(snapshot.optimizer), to: checkpoint(step, "optimizer"))
    }

    func snapshot(step: Int) throws -> PolicySnapshot {
        PolicySnapshot(
            weights: [UInt8](try disk.read(checkpoint(step, "weights"))), optimizer: [UInt8](try disk.read(checkpoint(step, "optimizer"))))
    }

    /// Removes the checkpoints that the record does not name, torn ones included.
    func removeCheckpoints(except step: Int? = nil) throws {
        for name in try disk.contents(of: url) where name.contains("checkpoint-") && !name.hasPrefix("checkpoint-\(step ?? -1).") {
            try disk.remove(url.appendingPathComponent(name))
        }
    }
}
