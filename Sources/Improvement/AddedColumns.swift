import Autodidact
import Composition
import Predictors
import TaskLibrary

/// A model's answer to one row.
struct RowAnswer {
    /// Nil for a calculation that has no value.
    var response: String?
    var confidence: Double?
    /// The model's own probability of the whole response, before any calibration.
    var probability: Double?
    /// The model's text, if the response is its computed value.
    var expression: String?
    /// The probability of each label, if they were computed.
    var probabilities: [Double]?
    /// Whether the response reached the token limit.
    var isTruncated = false
    /// Whether the model read only a part of the prompt.
    var isInputTruncated = false
    /// Whether the response lacks the form of the given answers.
    var isMalformed = false
    /// A predictor's embedding of the prompt.
    var embedding: [Float]?
    /// Whether the response passes the certified threshold.
    var isSure = false
}

/// The columns that `apply` adds to each row.
struct AddedColumns {
    /// Whether responses are free text, which the token limit can cut.
    var marksTruncation = false
    var hasExpression = false
    /// The labels whose probabilities are written.
    var labels: [String] = []
    /// Whether the given answers have a form that a response may lack.
    var marksMalformed = false
    /// The rule of the column `sure`; nil if there is no such column.
    var sure: SureRule?

    /// The names, unless the file has such columns itself.
    var names: [String] { cells(of: nil).map { $0.name } }

    /// The cells of an answer; without one they are empty, and the row is not sure.
    func cells(of answer: RowAnswer?) -> [RowOutput.AddedCell] {
        var cells: [RowOutput.AddedCell] = [("response", answer?.response, false)]
        cells.append(("confidence", RowOutput.fourDecimals(answer?.confidence), true))
        if marksTruncation { cells.append(("truncated", answer.map { String($0.isTruncated) }, true)) }
        if hasExpression { cells.append(("expression", answer?.expression, false)) }
        for (index, label) in labels.enumerated() {
            cells.append((LabelProbabilities.field(of: label), RowOutput.fourDecimals(answer?.probabilities?[index]), true))
        }
        if marksMalformed { cells.append(("malformed", answer.map { String($0.isMalformed) }, true)) }
        if sure != nil { cells.append(("sure", String(answer?.isSure == true), true)) }
        return cells
    }
}

extension RowAnswer {
    init(_ found: Prediction) {
        self.init(
            response: found.response, confidence: found.confidence, probability: found.confidence, probabilities: found.probabilities,
            isInputTruncated: found.isTruncated, embedding: found.embedding)
    }
}

extension Predictor {
    /// The answer to each prompt that is not absent; equal prompts are answered once.
    func rowAnswers(to prompts: [AskedConversation?]) async throws -> [RowAnswer?] {
        let texts: [String?] = prompts.map { prompt in prompt.map { codec.prompt(in: $0) } }
        let distinct: [String] = texts.compactMap { $0 }.uniqued()
        guard !distinct.isEmpty else { return prompts.map { _ in nil } }
        let answers = Dictionary(uniqueKeysWithValues: zip(distinct, try await predictions(for: distinct).map { RowAnswer($0) }))
        return texts.map { text in text.flatMap { answers[$0] } }
    }
}
