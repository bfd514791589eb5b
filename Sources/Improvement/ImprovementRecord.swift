import Autodidact
import Composition
import Foundation
import Reports
import RunStore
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

    /// 8 if a worker computes its language model, else 7 if it has a `screen`, and 6 for any other new improvement.
    ///
    /// Older ones have 4 with notes, and 5 if they continue a result or have their own verifier. Formats 2 and 3 changed only the job file.
    var format = 6
    let id: String
    /// Seconds since 1970.
    let createdAt: Double
    /// The request with the model and the precision that were chosen; without a precision it is of an earlier release, and exact.
    var request: ImprovementRequest
    /// The files that the rows came from, as messages name them.
    let files: JobFiles
    /// The very model, with its commit if it is from the hub; empty if no language model is trained.
    let exactModel: String
    let header: Job.Header
    /// The system message; empty for the conversation format's default.
    let instruction: String
    let maximumTokens: Int
    var notes: [String]
    /// The note on unused columns that would help, which the result repeats; nil if there is none.
    var columnAdvice: String?
    /// Rows that contradict an earlier row.
    let contradictions: [ImprovementResult.Row]
    var stages: [Stage] = []
    var pending: Pending?
    /// The seconds spent up to this record, and the part of them that went into evaluation.
    var seconds = 0.0
    var evaluationSeconds = 0.0
    /// Turns the probability of a response into the chance that it is right; nil before the end, and for preferences.
    var calibration: Calibration?
    /// The rule by which the winner is sure of an answer; nil before the end, and without `--sure`.
    var sure: SureRule?
    /// True if its test has kept rare labels and counts near copies once; nil in earlier releases.
    var hasFairTest: Bool?
    var result: ImprovementResult?
    /// The progress of the predictors; nil if none competes.
    var contest: PredictorContender.State?

    /// The model's first responses, if it practises without given solutions.
    var screen: PracticeScreen? {
        didSet { if screen != nil { format = max(format, 7) } }
    }

    /// Whether the held-out rows only choose among stages of training; in earlier formats they have to prove each gain.
    var choosesByValidation: Bool { format >= 6 }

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
        let noted = stages.map(\.summary).filter(\.writesNotes)
        return (noted.last(where: \.isPromoted) ?? noted.first)?.runID
    }
}

/// The files that only the improvement itself reads and writes.
extension ImprovementFolder {
    private var disk: SystemDisk { SystemDisk() }

    var preferencesFile: URL { url.appendingPathComponent("preferences.jsonl") }
    /// The notes that the user gave as the start.
    var firstNotesFile: URL { url.appendingPathComponent("first-notes.md") }
    var answersFile: URL { url.appendingPathComponent("answers.jsonl") }
    var spendingFile: URL { url.appendingPathComponent("spending.log") }

    /// The record of the improvement on whose job file a run trained; nil for other runs.
    static func record(ofRun manifest: RunManifest, in store: RunStore) throws -> ImprovementRecord? {
        try Self(withJobOf: manifest, in: store)?.record()
    }

    func rows() throws -> [Job.Row] { try Job(file: [UInt8](try disk.read(jobFile)), named: jobFile.path).rows }

    func record() throws -> ImprovementRecord { try record(as: ImprovementRecord.self) }

    func save(_ record: ImprovementRecord) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        try disk.writeAtomically(try encoder.encode(record), to: recordFile)
    }

    /// Writes the report, and returns the result with the report's path.
    func publish(_ result: ImprovementResult) throws -> ImprovementResult {
        let result = located(result)
        try disk.writeAtomically(Data(result.html.utf8), to: reportFile)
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
