public import Autodidact
import Reports
package import TaskLibrary

/// The result of a majority vote on the prompts of a file.
public struct VoteOutcome: Sendable, Encodable {
    /// The path of the prompts.
    public let file: String
    /// The model that voted.
    public let model: String
    /// The rule by which answers were read and compared.
    public let rule: String
    /// The prompts that were voted on.
    public let prompts: Int
    /// The prompts that were skipped because the token budget ran out; nil if there are none.
    public let leftOut: Int?
    /// The responses to each prompt.
    public let samples: Int
    /// The least share of the samples that makes an answer a label.
    public let leastAgreement: Double
    /// Rows that have a label now.
    public let labelled: Int
    /// Rows for which no response states an answer.
    public let unanswered: Int
    /// Rows whose two most frequent answers tie; they get no label.
    public let tied: Int
    /// A histogram of the rows by agreement, the highest first.
    public let agreement: [Band]
    /// The share of correct labels among the rows that have an answer; nil if no row has one.
    public let accuracy: Estimate?
    /// The path of the labelled file; nil if none was written.
    public internal(set) var output: String?
    /// The command that trains on the labels; only the command line sets it.
    package var next: String?
    /// The column of the prompts, if it was recognised.
    package let recognisedColumn: String?
    /// The labelled rows as JSON lines.
    public let content: [UInt8]

    /// A bin of the agreement histogram.
    public struct Band: Sendable, Encodable {
        /// The lower bound of the bin.
        public let least: Double
        /// The rows in it.
        public internal(set) var rows = 0
        /// The rows that have an answer of their own.
        public internal(set) var known = 0
        /// The rows whose own answer won the vote.
        public internal(set) var right = 0
    }

    private enum CodingKeys: String, CodingKey {
        case file, model, rule, prompts, leftOut, samples, leastAgreement, labelled, unanswered, tied, agreement, accuracy, output, next
    }

    /// Summarises the vote counts, which are in the order of the rows.
    package init(_ vote: TaskVote, _ counts: [VoteCount?], by voter: String) {
        (file, model, rule) = (vote.path, voter, vote.rule.rawValue)
        (prompts, samples, leastAgreement) = (counts.count, vote.vote.samples, vote.leastAgreement)
        recognisedColumn = vote.recognisedColumn
        leftOut = counts.count < vote.file.rows.count ? vote.file.rows.count - counts.count : nil
        unanswered = counts.count { $0 == nil }
        tied = counts.count { $0?.isTied == true }
        var bands = [1, 0.75, 0.5, 0.25, 0].map { Band(least: $0) }
        var (lines, known, right) = ([String](), 0, 0)
        for case (let row, let count?) in zip(vote.file.rows, counts) {
            let isRight = row.isRight(count).map { $0 && !count.isTied }
            if let band = bands.firstIndex(where: { count.agreement >= $0.least }) {
                bands[band].rows += 1
                bands[band].known += isRight == nil ? 0 : 1
                bands[band].right += isRight == true ? 1 : 0
            }
            guard count.agreement >= vote.leastAgreement, !count.isTied else { continue }
            lines.append(row.answered(count, by: voter))
            known += isRight == nil ? 0 : 1
            right += isRight == true ? 1 : 0
        }
        (agreement, labelled, content) = (bands, lines.count, PromptFile.text(lines))
        let interval = wilsonInterval(successes: right, of: known)
        accuracy = known == 0 ? nil : Estimate(Double(right) / Double(known), low: interval.low, high: interval.high)
    }

    /// The error text if no row has a label.
    package var nothing: String {
        let best = agreement.first { $0.rows > 0 }
        return "\(file): no row has a label: "
            + (best == nil
                ? "no response states an answer that rule \(rule) reads; tell the model in the prompt how to end, or take another rule"
                : tied > 0 && tied + unanswered == prompts
                    ? "two answers of each row have as many votes; take more --samples of 'autodidact vote'"
                    : "no answer has \(Figures.percent(leastAgreement)) of the samples; lower --agreement of 'autodidact vote', or take "
                        + "a model that knows the task")
    }
}
