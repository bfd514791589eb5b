import Autodidact
public import Composition
import Foundation
import LanguageModel
import Reports
public import RunStore
import Systems
import TableWriting
import TaskLibrary
public import Tensors
import Texts

/// A request to answer the rows of a file with a run or the winner of an improvement: all arguments of `autodidact apply`.
///
/// ```swift
/// let summary = try await ApplyRequest(run: "last", file: "new.csv", output: "answered.csv").run(in: store)
/// print(summary.rows, "rows are in", summary.output)
/// ```
public struct ApplyRequest: Sendable, Hashable, Codable {
    /// A run or an improvement (its id, a prefix of the id, or `last`), the folder of an export, or any other model.
    public var run: String
    /// The path of the rows.
    public var file: String
    /// The path of a new file; its extension chooses the format: `.jsonl`, `.csv`, `.tsv`, `.xlsx` or `.parquet`.
    public var output: String
    /// The prompt's column, or several with commas between them, if the file's differ from those that the model learned from.
    public var promptField: String?
    /// The precision of a local model; nil for the one at which the result was tested.
    public var precision: Precision?
    /// Whether the weights of a local model are quantised to 8 bits.
    public var uses8BitWeights = false
    /// Whether a predictor's encoders are quantised to 8 bits; an error if no predictor answers.
    public var uses8BitEncoders = false
    /// The way of answering; nil for the most probable response.
    public var solver: SolverRequest?
    /// The attempts at each row, in place of a solver; by default those of the run.
    public var attempts = AttemptRequest()
    /// The path of a file of notes, such as an edited export, in place of those of a run that wrote notes.
    public var notes: String?
    /// Whether each label's probability is written, in a column of its own.
    public var addsProbabilities = false

    /// A request.
    public init(run: String, file: String, output: String, promptField: String? = nil) {
        (self.run, self.file, self.output, self.promptField) = (run, file, output, promptField)
    }

    /// Decodes a request of this or an earlier release.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            run: try container.decode(String.self, forKey: .run), file: try container.decode(String.self, forKey: .file),
            output: try container.decode(String.self, forKey: .output),
            promptField: try container.decodeIfPresent(String.self, forKey: .promptField))
        precision = try container.decodeIfPresent(Precision.self, forKey: .precision)
        uses8BitWeights = try container.decodeIfPresent(Bool.self, forKey: .uses8BitWeights) ?? false
        uses8BitEncoders = try container.decodeIfPresent(Bool.self, forKey: .uses8BitEncoders) ?? false
        solver = try container.decodeIfPresent(SolverRequest.self, forKey: .solver)
        notes = try container.decodeIfPresent(String.self, forKey: .notes)
        attempts = try container.decodeIfPresent(AttemptRequest.self, forKey: .attempts) ?? attempts
        addsProbabilities = try container.decodeIfPresent(Bool.self, forKey: .addsProbabilities) ?? false
    }

    /// The outcome of `apply`.
    public struct Summary: Sendable, Hashable, Codable {
        /// The id of the run that made the language model, or the model's name if no such run is known.
        ///
        /// It is empty if a predictor answered and its improvement trained no language model.
        public let runID: String
        /// The id of the improvement that produced the model or predictor; nil if it did not come from `improve`.
        public let improvement: String?
        /// The path of the output file.
        public let output: String
        /// The number of rows in the output file.
        public let rows: Int
        /// The number of rows that an earlier, interrupted `apply` had already answered.
        public let resumed: Int
        /// The number of rows without a response, because the prompt was empty, too long for the model, or refused by the endpoint.
        public let unanswered: Int
        /// The precision at which the language model answered; nil for a remote model or a predictor.
        public internal(set) var precision: Precision?
        /// The number format of the model's matrix products; nil for a remote model, and for a predictor that is not quantised.
        public internal(set) var arithmetic: Arithmetic?
        /// The solver that answered; nil if none was used, so that each row got the model's most probable response.
        public internal(set) var solver: String?
        /// The predictor that answered; nil for a language model.
        public internal(set) var winner: String?
        /// The number of responses that were cut off at the token limit.
        ///
        /// This count and the next two are nil if `apply` resumed an output file that an earlier release began.
        public let truncatedResponses: Int?
        /// The number of rows whose prompt was too long for the predictor, which read only a part of it.
        public let truncatedInputs: Int?
        /// The number of responses that were not cut off but lack the format of the training answers.
        ///
        /// An example is a calculation that cannot be evaluated.
        public let malformedResponses: Int?
    }

    /// Writes each row as it was, with the model's `response` and its calibrated `confidence`.
    ///
    /// The output appears only when it is complete. If the work is interrupted, the same request continues it.
    ///
    /// - Throws: `BadInput` or `TaskFileError` before any row is answered; later `CancellationError`, or the errors of disk and model.
    public func run(in store: RunStore, environment: RunEnvironment = RunEnvironment()) async throws -> Summary {
        try await run(environment: environment.with(store))
    }

    /// The same for a model that needs no store, such as an export.
    public func run(environment: RunEnvironment = RunEnvironment()) async throws -> Summary {
        let destination = try OutputPath.newFile(output, for: "--output"), format = try OutputFormat(of: output)
        _ = try solver?.resolved()
        let source = try await AnswerSource(
            named: run, for: try modelOptions(), uses8BitEncoders: uses8BitEncoders, environment: environment)
        let resolved = try attempts.solver(besides: solver, for: source.run?.manifest, notify: environment.notify)?.resolved()
        for caveat in source.run?.caveats ?? [] { environment.notify("note: " + caveat) }
        let survey = try RowSurvey(
            of: file, header: source.header, promptField: promptField, output: format, notify: environment.notify)
        try environment.checkKeys(for: source.languageModel.map { [$0.base] } ?? [])
        return try await ProgramHost.with(source.confinement, in: environment) { host in
            let answerer = try await Answerer(
                source, solver: resolved, scoresLabels: addsProbabilities, host: host)
            let key = ([survey.contentHash, answerer.weights, promptField ?? ""] + answerer.conditions).joined(separator: " ")
            if let model = source.languageModel {
                let name = source.run?.manifest.model ?? model.exactName
                try host.paidAnswers?.open(at: try AnswerFile.url(of: [name], on: key + destination.path))
            }
            var summary = try await write(
                survey, answeredBy: answerer, of: source.card?.job, to: destination, key: key, notify: environment.notify)
            try host.paidAnswers?.remove()
            if source.languageModel == nil { summary.winner = answerer.name }
            summary.precision = answerer.precision
            summary.arithmetic = answerer.arithmetic
            summary.solver = resolved?.card.slug
            return summary
        }
    }

    private func modelOptions() throws -> ResolvedModel.Options {
        var options = ResolvedModel.Options()
        options.weights = uses8BitWeights ? .frozenIn8Bits : .frozen
        options.precision = precision
        options.notebook = try notes.map(Notebook.init(file:))
        options.hasOtherNeeds = solver != nil || attempts != AttemptRequest()
        return options
    }

    /// Writes each row with its answer, after those of an interrupted call with the same key.
    private func write(
        _ survey: RowSurvey, answeredBy answerer: Answerer, of job: Job.Header?, to destination: URL, key: String, notify: (String) -> Void
    ) async throws -> Summary {
        var columns = answerer.columns
        columns.details = job.map { ResponseDetails(of: $0, parses: survey.output.hasLists) }
        let format = survey.format
        if let warning = columns.sure?.warning { notify(warning) }
        var names = columns.names.map(survey.freeName)
        for (usual, name) in zip(columns.names, names) where usual != name {
            notify("note: \(file) has a column '\(usual.shown)' already, so the new one is '\(name.shown)'")
        }
        try survey.output.checkSize(rows: survey.rows, columns: survey.columns.count + names.count)
        let fullKey = addsProbabilities ? key + " probabilities" : key
        var partial = try PartialOutput(destination, key: fullKey, header: format.header(adding: names))
        var stream = try survey.stream()
        // An output is finished by the rule of the release that began it.
        if partial.state.mayHaveDetails == nil {
            columns.details = nil
            names = Array(names.prefix(columns.names.count))
        }
        if partial.state.flaws == nil {
            names = Array(names.prefix(AddedColumns().names.count))
            stream.keepsEmptyRows = false
        } else if columns.marksMalformed && partial.state.mayMarkMalformed == nil {
            names.removeLast()
        }
        let resumed = partial.state.rows
        let work = LongWork("answering", of: survey.rows - resumed, "rows", isCountedBelow: solver == nil && !addsProbabilities)
        defer { work.end() }
        if resumed > 0 { notify("Resuming after \(resumed) of \(counted(survey.rows, "row")).") }
        var skipped = 0
        while skipped < resumed { skipped += max(1, try stream.next(min(4_096, resumed - skipped)).count) }
        var hasNotedFormula = survey.firstGuarded != nil
        while case let rows = try stream.next(Self.rowsAtOnce), !rows.isEmpty {
            try Task.checkCancellation()
            let questions = try rows.map(survey.prompt)
            let answers = try await answerer.model.answers(toPresent: questions, markedBy: columns.sure)
            let added = zip(answers, questions).map { answer, question -> [RowOutput.AddedCell] in
                zip(names, columns.cells(of: answer, to: question)).map { ($0, $1.text, $1.isJSON) }
            }
            let lines: [String] = zip(rows, added).map { format.line($0, adding: $1) }
            if !hasNotedFormula, let first = added.firstIndex(where: survey.guards) {
                notify(survey.formulaNote(row: rows[first].number))
                hasNotedFormula = true
            }
            if partial.state.flaws?.truncatedInputs == 0, let first = answers.firstIndex(where: { $0?.isInputTruncated == true }) {
                notify("note: prompts that are longer than the predictor reads are cut (first \(file):\(rows[first].number))")
            }
            let given: [ModelAnswer] = answers.compactMap { $0 }
            try partial.append(lines, unanswered: answers.count - given.count, answers: given)
            work.reach(partial.state.rows - resumed)
        }
        if case .table(let table) = survey.output {
            try partial.complete(as: table, columns: survey.tableColumns(adding: names))
        } else {
            try partial.complete()
        }
        let state = partial.state
        return Summary(
            runID: answerer.runID, improvement: answerer.improvement, output: output, rows: state.rows, resumed: resumed,
            unanswered: state.unanswered, truncatedResponses: state.flaws?.truncatedResponses,
            truncatedInputs: state.flaws?.truncatedInputs, malformedResponses: state.flaws?.malformedResponses)
    }

    /// Enough rows to fill the sampler's batch, and few enough that an interruption loses little.
    private static let rowsAtOnce = 128
}
