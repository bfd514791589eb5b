package import Autodidact
import Foundation
package import TaskLibrary

/// The way in which a model that learned from a file reads and answers rows; it holds none of them.
package struct JobCard: Sendable, VersionedFile {
    package static let fileName = "autodidact-job.json"
    package static let currentFormat = 1

    private var format = Self.currentFormat
    /// Empty in the card of a predictor alone.
    package let runID: String
    /// The id of the improvement whose result these weights are; nil for other runs.
    package var improvement: String?
    /// The hash of the run's weights, which format 1 requires.
    private let weightsHash: String
    /// The columns, the kind, the labels and the verifier.
    package private(set) var job: Job.Header
    /// The whole system message.
    package let instruction: String
    /// The most tokens of a response.
    package let maximumTokens: Int
    /// Whether the final test of an improvement has measured these weights.
    package var isTested = false
    /// Whether the model learned episodes in a user's harness, and not single responses.
    package var isPlayed = false
    /// The map from a response's probability to its confidence; nil unless that test or an export made one.
    package var calibration: Calibration?
    /// The rule by which these weights are sure of an answer; nil unless that test had `--sure`.
    package var sure: SureRule?
    /// True if that rule was certified at the precision `fastest`.
    package var isTestedAtFastest: Bool?
    /// The same rule for the predictor that won in their place.
    package var predictorSure: SureRule?
    /// True if the improvement's test has kept rare labels and counts near copies once; nil in earlier releases.
    package var hasFairTest: Bool?
    /// The frequency penalty of greedy responses in that test; nil for none.
    package var frequencyPenalty: Float?
    /// The line break that ended all prompts of the run, or an empty text; nil unless an export made the calibration.
    package private(set) var promptEnding: String?
    /// The run's conversation format if the exported chat template does not write it with the instruction; else nil.
    package var conversation: String?

    /// Whether the rows were recognised as a job, and not read by a named or implied verifier.
    package var isRecognised: Bool { job.columns.isTaskFile != true }

    /// False for the card of a predictor alone, whose token limit means nothing.
    package var hasLanguageModel: Bool { !runID.isEmpty }

    /// A card without the results of a test.
    package init(runID: String, weightsHash: String, job: Job.Header, instruction: String, maximumTokens: Int) {
        self.runID = runID
        self.weightsHash = weightsHash
        self.job = job
        self.instruction = instruction
        self.maximumTokens = maximumTokens
    }

    /// Records a calibration with the conditions under which it was measured.
    package mutating func keep(_ calibration: Calibration?, promptEnding: String, space: ResponseSpace) {
        self.calibration = calibration
        self.promptEnding = promptEnding
        if case .labels(let labels) = space { job.labels = labels }
    }

    /// The card in an exported folder; nil if it has none.
    package static func read(in source: CardSource) throws -> JobCard? {
        guard let card = try load(from: source) else { return nil }
        guard 1...CountLimits.repetitions ~= card.maximumTokens, card.calibration?.steps.isEmpty != true,
            0...2 ~= card.frequencyPenalty ?? 0
        else {
            throw damage(in: source.url)
        }
        return card.portable
    }

    /// The card without paths, commands and addresses, which a folder from elsewhere must not choose.
    package var portable: JobCard {
        var card = self
        card.job.database = nil
        card.job.rubric = nil
        card.job.harness = nil
        if let name = job.verifier, VerifierName(name)?.kind.card.judge != .rules { card.job.verifier = Self.externalVerifier }
        return card
    }

    /// The card of an export; if that computes at another precision than the test did, no answer of the language model is sure.
    package func exported(changesPrecision: Bool) -> JobCard {
        var card = portable
        if changesPrecision || isTestedAtFastest == true { card.sure = nil }
        return card
    }

    /// The verifier of an exported card if a program or a model judged the responses.
    package static let externalVerifier = "external"
}

extension Job.Header {
    /// The columns that prompts are made of, whether they were named or follow from the rows' form.
    package var inputColumns: [String] { columns.prompt + (columns.impliedPrompt ?? []) }

    /// The columns of the answer; nil if they were not recorded.
    package var answerColumns: [String]? { columns.answers ?? (columns.answer ?? columns.impliedAnswer).map { [$0] } }

    /// The labels, or the types of entity; empty for other jobs.
    package var knownLabels: [String] {
        guard let codec, codec.kind != .passage else { return labels }
        return codec.names
    }
}
