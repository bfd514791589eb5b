import Autodidact
import Composition
import TaskLibrary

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
    /// The columns that restate the response, after all others; nil if there are none.
    var details: ResponseDetails?

    /// The names, unless the file has such columns itself.
    var names: [String] { cells(of: nil).map { $0.name } }

    /// The cells of an answer; without one they are empty, and the row is not sure.
    func cells(of answer: ModelAnswer?, to question: AskedConversation? = nil) -> [RowOutput.AddedCell] {
        let lacksValue = hasExpression && answer?.isMalformed == true
        var cells: [RowOutput.AddedCell] = [("response", lacksValue ? nil : answer?.response, false)]
        cells.append(("confidence", RowOutput.fourDecimals(answer?.confidence), true))
        if marksTruncation { cells.append(("truncated", answer.map { String($0.isTruncated) }, true)) }
        if hasExpression { cells.append(("expression", answer?.expression, false)) }
        for (index, label) in labels.enumerated() {
            cells.append((LabelProbabilities.field(of: label), RowOutput.fourDecimals(answer?.probabilities?[index]), true))
        }
        if marksMalformed { cells.append(("malformed", answer.map { String($0.isMalformed) }, true)) }
        if sure != nil { cells.append(("sure", String(answer?.isSure == true), true)) }
        return cells + (details?.cells(of: answer?.isMalformed == true ? nil : answer?.response, to: question) ?? [])
    }
}
