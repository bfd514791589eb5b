package import Autodidact
import Foundation
import LanguageModel
import Remote
import Reports
package import RunStore
package import TaskLibrary
import Texts

/// A file of prompts that a model's majority vote will label.
package struct TaskVote: Sendable {
    /// The path as the caller gave it.
    package let path: String
    package let rule: AnswerRule
    package let file: PromptFile
    /// The least share of the samples that makes an answer a label.
    package let leastAgreement: Double
    package let vote: MajorityVote
    /// The column of the prompts if it was recognised; nil if it was named or has the name that task files use.
    let recognisedColumn: String?
    private let fields: RowFields

    package static let defaultSamples = 16
    package static let defaultAgreement = 0.5

    /// Reads the file at a path.
    ///
    /// - Throws: `TaskFileError`, or `BadInput` if it cannot be read.
    package init(
        _ path: String, rule: AnswerRule, fields: RowFields, samples: Int = defaultSamples, agreement: Double = defaultAgreement,
        maximumTokens: Int?
    ) throws {
        let rows = try RowFile(try OpenedTask.bytes(of: path), named: path, fields: fields)
        let column = fields.prompt == nil ? Self.promptColumn(of: rows, besides: fields.answer) : nil
        self.path = path
        self.rule = rule
        self.fields = RowFields(
            prompt: fields.prompt ?? column, answer: fields.answer, setup: fields.setup, choices: fields.choices, level: fields.level)
        leastAgreement = agreement
        recognisedColumn = column
        file = try PromptFile(rows, fields: self.fields, rule: rule)
        vote = MajorityVote(samples: samples, maximumTokens: maximumTokens ?? JSONLTask.defaultMaximumTokens)
    }

    /// Refuses rows that already have an answer, which the vote would replace.
    package func checkIsUnanswered() throws(BadInput) {
        guard let row = file.rows.first(where: { $0.answer != nil }) else { return }
        throw BadInput(
            "\(file.unit.place(row.line, in: path)): the row has an answer already; use the file as it is with "
                + "--verifier \(rule.rawValue), or see how often a majority is right: "
                + "'autodidact vote \(path.shellWord) --by \(rule.rawValue)' without --output")
    }

    /// The task with placeholder answers, so that all other checks can be made before the vote.
    package func draft() throws(TaskFileError) -> OpenedTask {
        // A row may state its own answer elsewhere.
        try task(file.draft, at: path, answer: RowFields.defaultAnswer, unit: file.unit)
    }

    /// A note on skipped duplicates; nil if there are none.
    package var note: String? {
        file.repetitions.first.map {
            "note: \(path): \(counted(file.repetitions.count, "row")) left out, each with an earlier one's prompt "
                + "(\(file.unit) \($0.line) that of \(file.unit) \($0.earlier))"
        }
    }

    /// Lets a model vote, and reports the progress to the environment.
    ///
    /// - Parameter budget: The token budget; if it runs out, the finished rows count, and the skipped ones are reported.
    /// - Throws: `CancellationError`, or the policy's errors.
    package func outcome(
        by policy: any Policy, within budget: EvaluationBudget? = nil, environment: RunEnvironment
    ) async throws -> VoteOutcome {
        // The labelled file may be shared, so it names a local model without its path; a remote model keeps its address.
        let voter = ModelName.isRemote(policy.name) ? policy.name : shortName(policy.name)
        if let recognisedColumn { environment.notify("note: the prompts are taken from column '\(recognisedColumn.shown)'") }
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

    /// A note on the rows that a spent budget has skipped, and on how to vote on them.
    private func note(from next: PromptRow, after voted: Int, budget: EvaluationBudget) -> String {
        let (all, rest) = (file.rows.count, file.rows.count - voted)
        let needed = budget.needed(for: rest, after: voted)
        return
            "note: the budget of \(budget.tokens) tokens was spent, and \(rest) of \(counted(all, "prompt")) are left out; they would take "
            + "about \(needed) tokens. To vote on them too, "
            + (file.isCutByLine
                ? "put them into a file of their own: tail -n +\(next.line) \(path.shellWord) > rest.jsonl"
                : "start again with --set backend.tokenBudget=\(budget.tokens + needed)")
    }

    /// The task with the answers of a run's own model.
    ///
    /// - Throws: Also `TaskFileError`, or `BadInput` if no row gets a label.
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

    /// The one column in which `improve` would find the prompts; nil if the rows need none, or if there is no such column.
    private static func promptColumn(of file: RowFile, besides answer: String?) -> String? {
        var columns = JobColumns()
        columns.answer = answer ?? RowFields.defaultAnswer
        do {
            let rows = try file.rows.prefix(200).map { try $0.members() }
            try columns.findPrompt(in: rows, file: file.name)
            guard columns.prompt.count == 1 else { return nil }
            let column = columns.prompt[0]
            // A job ignores the case of a column's name, and a task file does not.
            return rows.first?.keys.filter { $0.lowercased() == column }.min() ?? column
        } catch {
            // Reading the prompts reports the faulty row, or asks for --prompt-field.
            return nil
        }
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
    /// The file in the store, in a folder named by its digest.
    fileprivate let url: URL

    /// Writes the file; call this after all checks of the run, or the file may belong to no run.
    package func keep(in environment: RunEnvironment) throws {
        let disk = environment.world.disk
        try disk.createDirectory(url.deletingLastPathComponent())
        try disk.writeAtomically(Data(content), to: url)
        environment.notify("the labels are in \(url.path)")
    }
}
