package import Autodidact
public import Foundation
import TaskLibrary
import Texts

/// The model that an improvement has made, whichever learner won: a predictor or a language model.
///
/// ```swift
/// let model = try await ImprovedModel(contentsOf: folder)
/// let answer = try await model.answer("Where is my parcel?")
/// print(answer.response, answer.confidence ?? 0, answer.isSure)
/// ```
///
/// It answers as `autodidact apply` does, and many tasks may ask it at once. The module `Improvement` adds the methods that train one.
/// All methods throw `ModelError`, or `CancellationError` if their task is cancelled.
public struct ImprovedModel: Sendable {
    /// The kind of model, such as `fine-tuned encoder` or `language model`.
    public let name: String
    package let card: JobCard
    package let origin: any ModelOrigin
    package let answering: any Answering
    private let rule: SureRule?

    /// The `name` of any language model.
    package static let languageModel = "language model"

    package init(_ answering: any Answering, named name: String, card: JobCard, rule: SureRule?, origin: any ModelOrigin) {
        self.answering = answering
        self.name = name
        self.card = card
        self.rule = rule
        self.origin = origin
    }

    /// The labels or the types of entity that it knows; empty for other jobs.
    public var labels: [String] { card.job.knownLabels }

    /// The columns that its questions are made of.
    public var inputColumns: [String] { card.job.inputColumns }

    /// The input columns that every row must have; in Alpaca's format, `input` is optional.
    private var requiredColumns: [String] {
        let implied = card.job.columns.impliedPrompt ?? []
        let optional = ["system", "system_prompt", "system_message", "history", "tools", "chat_template_kwargs"]
        return card.job.columns.prompt + implied.filter { !optional.contains($0) && !($0 == "input" && implied.contains("instruction")) }
    }

    /// The share of its sure answers that is certified to be right; nil if nothing was certified, so that no answer is sure.
    public var certifiedAccuracy: Double? { rule?.threshold == nil ? nil : rule?.accuracy }

    /// Answers a text, as if it stood in the column that the model has learned from; in a column of images it is a path or a data URL.
    public func answer(_ text: String) async throws -> ModelAnswer { try Self.only(try await answers(to: [text]), for: "text") }

    /// Answers a row that has the model's `inputColumns`, such as a struct or a dictionary.
    public nonisolated(nonsending) func answer(row: some Encodable) async throws -> ModelAnswer {
        try Self.only(try await answers(toRows: [row]), for: "row")
    }

    /// Answers the last message of a conversation; the answer is not sure if the system message or the tools are those of another job.
    public func answer(_ given: AskedConversation) async throws -> ModelAnswer {
        let conversation = given.escapingUnattachedImages
        defer { withExtendedLifetime(given) {} }
        guard conversation.turns.contains(where: { $0.speaker == .user }) else { return try Self.only([nil], for: "conversation") }
        let own = card.job.question(in: Inquiry(conversation), instruction: card.instruction)
        var answer = try Self.only(try await answers(toQuestions: [own ?? conversation]), for: "conversation")
        if own == nil { answer.isSure = false }
        return answer
    }

    /// Answers many texts, faster than one by one; the answer is nil for a text that is empty, or too long for a language model.
    public func answers(to texts: [String]) async throws -> [ModelAnswer?] {
        try checkReadsOneText(remedy: "give them to answer(row:)", property: "text")
        return try await answers(toRows: texts.map { [card.job.columns.prompt.first ?? "prompt": $0] })
    }

    /// Answers many rows, faster than one by one; the answer is nil for a row that is empty, or too long for a language model.
    public nonisolated(nonsending) func answers(toRows rows: some Sequence<some Encodable>) async throws -> [ModelAnswer?] {
        let encoder = JSONEncoder()
        return try await answers(toQuestions: try questions(in: rows) { String(decoding: try encoder.encode($0), as: UTF8.self) })
    }

    /// The same for rows that are texts of JSON objects.
    package func answers(toJSONRows rows: [String]) async throws -> [ModelAnswer?] {
        try await answers(toQuestions: try questions(in: rows) { $0 })
    }

    /// Refuses single texts if the model reads several columns.
    package func checkReadsOneText(remedy: String, property: String) throws(ModelError) {
        guard requiredColumns.count > 1 else { return }
        let columns = JobColumns.listed(requiredColumns, separator: " and ")
        throw ModelError(.invalidArgument, "the model reads \(columns), so one text is not enough; \(remedy)", property: property)
    }

    /// Writes the model into a new folder, which `init(contentsOf:cores:)` and the commands of `autodidact` can open.
    public func export(to folder: URL) async throws {
        if FileManager.default.fileExists(atPath: folder.path) {
            throw ModelError(.invalidArgument, "'\(folder.path.shown)' exists already; name a new folder", property: "folder")
        }
        try await ModelError.catching(as: .failed) { try await origin.export(to: folder) }
    }

    private func answers(toQuestions questions: [AskedConversation?]) async throws -> [ModelAnswer?] {
        if !card.job.hasImages, questions.contains(where: { $0?.hasImages == true }) {
            throw ModelError(.unanswerable, "the question has an image, but the model has learned from text alone; leave the image out")
        }
        return try await ModelError.catching(as: .failed) { try await answering.answers(toPresent: questions, markedBy: rule) }
    }

    private func questions<Row>(in rows: some Sequence<Row>, json: (Row) throws -> String) throws -> [AskedConversation?] {
        try rows.enumerated().map { index, row in
            do { return try question(inJSON: try json(row)) } catch {
                throw ModelError(.invalidRows, "rows[\(index)]: \(errorMessage(for: error))", property: "rows", row: index)
            }
        }
    }

    /// The conversation of a row; nil if its prompt is empty.
    private func question(inJSON text: String) throws -> AskedConversation? {
        guard case .object(let members) = try JSONNode.read(text, keepsNumbers: true).escapingImageMarks else {
            throw BadInput("the row has no columns; give a struct or a dictionary")
        }
        // An empty cell is no fault, but a misspelled name would pass for one.
        let filled = members.mapValues { _ in JSONNode.bool(true) }
        // A single column of a standard form may have any of the usual names.
        let checked = requiredColumns.count > 1 ? requiredColumns : card.job.columns.prompt
        for column in checked where (JobColumns.value(of: column, in: members) ?? JobColumns.value(of: column, in: filled)) == nil {
            throw BadInput("the row lacks '\(column.shown)', which the model reads; add it, even if it is empty")
        }
        let columns = card.job.columnsOfNewRows
        if columns.images == nil { return try columns.conversation(in: members, kind: card.job.kind) }
        let row: RowImages.Row
        do { row = try RowImages(among: [members], of: nil, choice: RowImages.Choice(only: columns)).read(members) } catch {
            throw error.fault
        }
        var conversation = try columns.conversation(in: row.members, kind: card.job.kind)
        conversation?.turns[0].attachments = row.attachments
        return conversation
    }

    private static func only(_ answers: [ModelAnswer?], for property: String) throws(ModelError) -> ModelAnswer {
        guard let answer = answers[0] else {
            let message = "the \(property) is empty, or leaves the model no room for a response; fill or shorten it"
            throw ModelError(.unanswerable, message, property: property)
        }
        return answer
    }
}

/// The place that holds the files of an `ImprovedModel`.
package protocol ModelOrigin: Sendable {
    /// Writes the model into a folder that does not exist yet.
    func export(to folder: URL) async throws
}
