package import Autodidact
import Foundation
import Reports
import RunStore
package import TaskLibrary

/// The way in which a model that learned from a file reads and answers rows; it holds none of them.
package struct JobCard: Sendable, VersionedFile {
    static let fileName = "autodidact-job.json"
    static let currentFormat = 1

    private var format = Self.currentFormat
    /// Empty in the card of a predictor alone.
    package let runID: String
    /// The id of the improvement whose result these weights are; nil for other runs.
    package let improvement: String?
    /// The hash of the run's weights, which format 1 requires.
    private let weightsHash: String
    /// The columns, the kind, the labels and the verifier.
    package private(set) var job: Job.Header
    /// The whole system message.
    package let instruction: String
    /// The most tokens of a response.
    package let maximumTokens: Int
    /// Whether the final test of an improvement has measured these weights.
    package let isTested: Bool
    /// Whether the model learned episodes in a user's harness, and not single responses.
    package let isPlayed: Bool
    /// The map from a response's probability to its confidence; nil unless that test or an export made one.
    package private(set) var calibration: Calibration?
    /// The rule by which these weights are sure of an answer; nil unless that test had `--sure`.
    package private(set) var sure: SureRule?
    /// True if that rule was certified at the precision `fastest`.
    private var isTestedAtFastest: Bool?
    /// The same rule for the predictor that won in their place.
    package private(set) var predictorSure: SureRule?
    /// True if the improvement's test has kept rare labels and counts near copies once; nil in earlier releases.
    package private(set) var hasFairTest: Bool?
    /// The frequency penalty of greedy responses in that test; nil for none.
    package private(set) var frequencyPenalty: Float?
    /// The line break that ended all prompts of the run, or an empty text; nil unless an export made the calibration.
    package private(set) var promptEnding: String?
    /// The run's conversation format if the exported chat template does not write it with the instruction; else nil.
    package var conversation: String?

    /// Whether the rows were recognised as a job, and not read by a named or implied verifier.
    package var isRecognised: Bool { job.columns.isTaskFile != true }

    /// False for the card of a predictor alone, whose token limit means nothing.
    var hasLanguageModel: Bool { !runID.isEmpty }

    /// The card of an improvement's predictor, which calibrates its own confidence.
    init(ofPredictorIn folder: ImprovementFolder) throws {
        let record = try folder.record(as: Record.self)
        runID = ""
        improvement = folder.id
        weightsHash = ""
        job = record.header
        instruction = record.instruction
        maximumTokens = JSONLTask.defaultMaximumTokens
        isTested = record.result != nil
        isPlayed = false
        predictorSure = record.sure
        hasFairTest = record.hasFairTest
    }

    /// The card of a stored run; nil if its task is built in.
    init?(of run: RunOverview, in store: RunStore) throws {
        let manifest = run.manifest
        guard let file = manifest.taskFile else { return nil }
        let record = try ImprovementFolder(withJobOf: manifest, in: store)?.record(as: Record.self)
        var header = try record?.header ?? store.job(of: manifest)?.header ?? Self.header(of: file)
        // Releases before conversations made one user's message of each row.
        if manifest.rows == nil || !header.keepsConversations { header.columns.isFlat = true }
        job = header
        isPlayed = file.harness != nil
        runID = run.id
        weightsHash = run.weightsHash
        instruction = try manifest.recordedInstruction
        maximumTokens = try manifest.recordedMaximumTokens() ?? JSONLTask.defaultMaximumTokens
        // If a predictor won, the test and its calibration are those of the predictor.
        isTested = record?.result?.weightsHash == run.weightsHash && record?.result?.winner == nil
        calibration = isTested ? record?.calibration : nil
        sure = isTested ? record?.sure : nil
        isTestedAtFastest = sure != nil && record?.result?.precision == "fastest" ? true : nil
        predictorSure = record?.result?.winner == nil ? nil : record?.sure
        hasFairTest = record?.hasFairTest
        frequencyPenalty = isTested ? record?.result?.frequencyPenalty.map { Float($0) } : try manifest.recordedFrequencyPenalty()
        let isStage = record?.result?.stages.contains { $0.runID == run.id } == true
        improvement = isStage && record?.result?.weightsHash == run.weightsHash ? record?.result?.id : nil
    }

    /// Records a calibration with the conditions under which it was measured.
    package mutating func keep(_ calibration: Calibration?, promptEnding: String, space: ResponseSpace) {
        self.calibration = calibration
        self.promptEnding = promptEnding
        if case .labels(let labels) = space { job.labels = labels }
    }

    /// The card in an exported folder; nil if it has none.
    static func read(in source: CardSource) throws -> JobCard? {
        guard let card = try load(from: source) else { return nil }
        guard 1...CountLimits.repetitions ~= card.maximumTokens, card.calibration?.steps.isEmpty != true,
            0...2 ~= card.frequencyPenalty ?? 0
        else {
            throw damage(in: source.url)
        }
        return card.portable
    }

    /// The card without paths, commands and addresses, which a folder from elsewhere must not choose.
    var portable: JobCard {
        var card = self
        card.job.database = nil
        card.job.rubric = nil
        card.job.harness = nil
        if let name = job.verifier, VerifierName(name)?.kind.card.judge != .rules { card.job.verifier = Self.externalVerifier }
        return card
    }

    /// The card of an export; if that computes at another precision than the test did, no answer of the language model is sure.
    func exported(changesPrecision: Bool) -> JobCard {
        var card = portable
        if changesPrecision || isTestedAtFastest == true { card.sure = nil }
        return card
    }

    /// The verifier of an exported card if a program or a model judged the responses.
    static let externalVerifier = "external"

    private static func header(of file: TaskFile) -> Job.Header {
        var columns = JobColumns(prompt: file.promptField.map { [$0] } ?? [])
        columns.answer = file.answerField
        columns.isTaskFile = true
        // An option such as `:marked` does not change the prompts.
        let kind = JobKind(verifier: String(file.verifier.prefix { $0 != ":" }))
        var header = Job.Header(name: URL(fileURLWithPath: file.path).lastPathComponent, kind: kind ?? .shortAnswers, columns: columns)
        header.verifier = file.verifier == TaskFile.noVerifier ? nil : file.verifier
        header.rubric = file.rubric
        header.harness = file.harness
        return header
    }

    /// The fields of an improvement's record that are read here.
    private struct Record: Decodable {
        let header: Job.Header
        let instruction: String
        let calibration: Calibration?
        let sure: SureRule?
        let hasFairTest: Bool?
        let result: ImprovementResult?
    }
}

extension RunManifest {
    /// The run's limit on the tokens of a response; nil if its task decides.
    package func recordedMaximumTokens() throws -> Int? {
        let limit = try recordedDecoding().maximumTokens ?? 0
        return limit > 0 ? limit : nil
    }

    /// The run's `evaluation.frequencyPenalty`; nil if it had none.
    fileprivate func recordedFrequencyPenalty() throws -> Float? {
        let penalty = try recordedDecoding().evaluation?.frequencyPenalty ?? 0
        return penalty > 0 ? penalty : nil
    }

    private struct RecordedDecoding: Decodable {
        struct Evaluation: Decodable { let frequencyPenalty: Float? }
        let maximumTokens: Int?
        let evaluation: Evaluation?
    }

    private func recordedDecoding() throws -> RecordedDecoding {
        try JSONDecoder().decode(RecordedDecoding.self, from: Data(settings.utf8))
    }
}

extension JobKind {
    /// The kind whose responses a verifier judges; nil if it is that of no kind with answers.
    init?(verifier: String) {
        guard let kind = Self.allCases.first(where: { $0 != .preferences && $0.verifier == verifier }) else { return nil }
        self = kind
    }
}
