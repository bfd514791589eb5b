package import Autodidact
import Foundation
import Reports
import RunStore
import TaskLibrary

extension JobCard {
    /// The card of an improvement's predictor, which calibrates its own confidence.
    init(ofPredictorIn folder: ImprovementFolder) throws {
        let record = try folder.record(as: Record.self)
        self.init(
            runID: "", weightsHash: "", job: record.header, instruction: record.instruction, maximumTokens: JSONLTask.defaultMaximumTokens)
        improvement = folder.id
        isTested = record.result != nil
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
        self.init(
            runID: run.id, weightsHash: run.weightsHash, job: header, instruction: try manifest.recordedInstruction,
            maximumTokens: try manifest.recordedMaximumTokens() ?? JSONLTask.defaultMaximumTokens)
        isPlayed = file.harness != nil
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

extension Job.Header {
    /// The job as the card of an untested model describes it.
    var cardSection: JobSection {
        JobSection(
            kind: kind.rawValue, inputColumns: inputColumns.map(columns.spelling), answerColumns: answerColumns?.map(columns.spelling),
            labels: knownLabels,
            measure: JobMeasure.primary(for: self)?.name ?? (isLog == true ? "agreement" : "accuracy"))
    }
}

extension JobKind {
    /// The kind whose responses a verifier judges; nil if it is that of no kind with answers.
    init?(verifier: String) {
        guard let kind = Self.allCases.first(where: { $0 != .preferences && $0.verifier == verifier }) else { return nil }
        self = kind
    }
}
