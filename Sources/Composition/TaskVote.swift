package import Autodidact
import Foundation
import LanguageModel
import Remote
package import Reports
package import RunStore
package import TaskLibrary
import Texts

/// A file of prompts whose answers are to be found by a model's majority vote.
package struct TaskVote: Sendable {
    /// As it was named.
    package let path: String
    package let rule: AnswerRule
    package let file: PromptFile
    /// The least share of the samples that makes an answer a label.
    package let leastAgreement: Double
    package let vote: MajorityVote
    private let fields: RowFields

    package static let defaultSamples = 16
    package static let defaultAgreement = 0.5

    /// Reads the file at a path.
    ///
    /// - Throws: `TaskFileError`, or `BadInput` where it cannot be read.
    package init(
        _ path: String, rule: AnswerRule, fields: RowFields, samples: Int = defaultSamples, agreement: Double = defaultAgreement,
        maximumTokens: Int?
    ) throws {
        (self.path, self.rule, self.fields, leastAgreement) = (path, rule, fields, agreement)
        file = try PromptFile(try OpenedTask.bytes(of: path), file: path, fields: fields, rule: rule)
        vote = MajorityVote(samples: samples, maximumTokens: maximumTokens ?? JSONLTask.defaultMaximumTokens)
    }

    /// Refuses rows that have an answer already, of which a vote would make another.
    package func checkIsUnanswered() throws(BadInput) {
        guard let row = file.rows.first(where: { $0.answer != nil }) else { return }
        throw BadInput(
            "\(file.unit.place(row.line, in: path)): the row has an answer already; use the file as it is with "
                + "--verifier \(rule.rawValue), or see how often a majority is right: "
                + "'autodidact vote \(path.shellWord) --by \(rule.rawValue)' without --output")
    }

    /// The task with answers that nobody gave: whatever else can be refused is, before the vote.
    package func draft() throws(TaskFileError) -> OpenedTask {
        // A row may state its own answer elsewhere.
        try task(file.draft, at: path, answer: RowFields.defaultAnswer, unit: file.unit)
    }

    /// What the reading of the file has left out, for people; nil where nothing was.
    package var note: String? {
        file.repetitions.first.map {
            "note: \(path): \(counted(file.repetitions.count, "row")) left out, each with an earlier one's prompt "
                + "(\(file.unit) \($0.line) that of \(file.unit) \($0.earlier))"
        }
    }

    /// Lets a model vote, and reports the progress to the environment.
    ///
    /// - Parameter budget: The tokens that it may take; where they are spent, the rows that were voted on count, and the others are told.
    /// - Throws: `CancellationError`, or what the policy throws.
    package func outcome(
        by policy: any Policy, within budget: EvaluationBudget? = nil, environment: RunEnvironment
    ) async throws -> VoteOutcome {
        // A folder's name without those above it, since the file may go anywhere; an address is the name of what lies there.
        let voter = ModelName.isRemote(policy.name) ? policy.name : shortName(policy.name)
        let view = environment.display(titled: "\(voter) votes on \(path)")
        defer { view.close() }
        let total = file.rows.count * vote.samples
        let isEnd = budget == nil ? nil : EvaluationBudget.isSpent
        let counts = try await vote.counts(
            of: file.rows, by: policy,
            progress: { done, tokens in view.receive(.progress(phase: .sample, done: done, total: total, tokens: tokens)) },
            endingWhere: isEnd)
        if let budget, let next = file.rows.dropFirst(counts.count).first {
            view.note(note(from: next, after: counts.count, budget: budget))
        }
        return VoteOutcome(self, counts, by: voter)
    }

    /// Says what a spent budget has left out, and how to vote on that alone.
    private func note(from next: PromptRow, after voted: Int, budget: EvaluationBudget) -> String {
        let (all, rest) = (file.rows.count, file.rows.count - voted)
        let needed = budget.needed(for: rest, after: voted)
        return
            "note: the budget of \(budget.tokens) tokens was spent, and \(rest) of \(counted(all, "prompt")) are left out; they would take "
            + "some \(needed) tokens. To vote on them too, "
            + (file.isCutByLine
                ? "put them into a file of their own: tail -n +\(next.line) \(path.shellWord) > rest.jsonl"
                : "begin anew with --set backend.tokenBudget=\(budget.tokens + needed)")
    }

    /// The task with the answers of a run's own model.
    ///
    /// - Throws: Also `TaskFileError`, or `BadInput` where no row has an answer.
    package func voted(by policy: any Policy, in store: RunStore, environment: RunEnvironment) async throws -> VotedTask {
        if let note { environment.notify(note) }
        let outcome = try await environment.interruptible(notice: "stopping") {
            try await self.outcome(by: policy, environment: environment)
        }
        guard outcome.labelled > 0 else { throw BadInput(outcome.nothing) }
        environment.notify("\(outcome.model) voted: \(outcome.labelled) of \(counted(outcome.prompts, "prompt")) have a label")
        let folder = store.votes(of: ContentHash.hexadecimal(of: outcome.content))
        let url = folder.appendingPathComponent(URL(fileURLWithPath: path).lastPathComponent)
        return VotedTask(task: try task(outcome.content, at: url.path), content: outcome.content, url: url)
    }

    private func task(_ content: [UInt8], at path: String, answer: String? = nil, unit: RowUnit = .line) throws(TaskFileError) -> OpenedTask
    {
        var fields = fields
        fields.answer = answer
        let task = try JSONLTask(content, file: path, fields: fields, verifier: AnswerVerifier(rule)).numbered(by: unit)
        return OpenedTask(task, path: path, fields: fields)
    }
}

/// A task whose answers a run's own model has voted on, to be kept in the run's store where a resumed run finds it.
package struct VotedTask: Sendable {
    package let task: OpenedTask
    fileprivate let content: [UInt8]
    /// In the folder of its own digest.
    fileprivate let url: URL

    /// Writes the file: once nothing else can refuse the run, or it would belong to none.
    package func keep(in environment: RunEnvironment) throws {
        let disk = environment.world.disk
        try disk.createDirectory(url.deletingLastPathComponent())
        try disk.writeAtomically(Data(content), to: url)
        environment.notify("the labels are in \(url.path)")
    }
}

/// What a vote on the prompts of a file came to.
package struct VoteOutcome: Encodable {
    package let file: String
    package let model: String
    package let rule: String
    /// Those that were voted on.
    package let prompts: Int
    /// Those that were to be voted on too, before a budget of tokens was spent; absent where none was left out.
    package let leftOut: Int?
    package let samples: Int
    /// The least share of the samples that makes an answer a label.
    package let leastAgreement: Double
    /// Rows that have a label now.
    package let labelled: Int
    /// Rows of which no response states an answer.
    package let unanswered: Int
    /// Rows whose two most frequent answers got as many votes: none of them is a label.
    package let tied: Int
    /// How many rows agreed how much, from the most down.
    package let agreement: [Band]
    /// The share of the labels that are right, where rows state answers to tell; absent where none does.
    package let accuracy: Estimate?
    /// The file of the labels; absent where none was written.
    package var output: String?
    /// What to go on with; absent where no file was written.
    package var next: String?
    /// The rows that have a label, as a file.
    package let content: [UInt8]

    /// Rows whose agreement lies from `least` up to the next band.
    package struct Band: Encodable {
        package let least: Double
        package var rows = 0
        /// Of the rows that state an answer themselves: how many there are, and in how many the majority found it.
        package var known = 0
        package var right = 0
    }

    private enum CodingKeys: String, CodingKey {
        case file, model, rule, prompts, leftOut, samples, leastAgreement, labelled, unanswered, tied, agreement, accuracy, output, next
    }

    /// What the counts of a vote's rows, in their order, come to.
    package init(_ vote: TaskVote, _ counts: [VoteCount?], by voter: String) {
        (file, model, rule) = (vote.path, voter, vote.rule.rawValue)
        (prompts, samples, leastAgreement) = (counts.count, vote.vote.samples, vote.leastAgreement)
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

    /// What is said where no row has a label.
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

    /// For people.
    package func text(color: TerminalColor) -> String {
        let isKnown = agreement.contains { $0.known > 0 }
        let bands = zip(agreement, ["all", "75 % or more", "50 % or more", "25 % or more", "less"])
        let rows = bands.map { band, name in
            [name, "\(band.rows)"] + (isKnown ? [band.known == 0 ? "–" : Figures.percent(Double(band.right) / Double(band.known))] : [])
        }
        let columns = ["agreement", "prompts"] + (isKnown ? ["right"] : [])
        let distribution = table(
            columns: columns.enumerated().map { TextColumn($0.element, isRightAligned: $0.offset > 0) },
            rows: rows + [["no answer", "\(unanswered)"]], color: color)
        var facts = [["labels", "\(labelled) of \(prompts), where \(Figures.percent(leastAgreement)) of the samples agree"]]
        if tied > 0 { facts.append(["ties", "\(counted(tied, "prompt")) without a label: two answers have as many votes"]) }
        if let accuracy { facts.append(["right", "\(Figures.percent(accuracy.value)) \(Figures.interval(accuracy)) of these labels"]) }
        if let output { facts.append(["file", output]) }
        if let next { facts.append(["go on", next + (next.contains(" DIR") ? "; DIR is the model that is to learn" : "")]) }
        return "\(model) voted on \(counted(prompts, "prompt")) of \(file), \(counted(samples, "sample")) each\n\n" + distribution + "\n\n"
            + table(columns: [TextColumn(""), TextColumn("")], rows: facts, color: color)
    }
}
