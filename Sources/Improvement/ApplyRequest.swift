import Autodidact
import Backends
public import Composition
import Foundation
import LanguageModel
import Predictors
import Randomness
import Remote
import Reports
public import RunStore
import Systems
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
    /// The path of a new file; its extension chooses between JSON lines (`.jsonl`), CSV (`.csv`) and tab-separated values (`.tsv`).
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
        let destination = try OutputPath.newFile(output, for: "--output"), separator = try Self.separator(of: output)
        _ = try solver?.resolved()
        if !needsLanguageModel, let winner = try environment.winner(named: run, prefersRuns: true) {
            return try await apply(winner, to: destination, separator: separator, environment: environment)
        }
        if uses8BitEncoders { throw Winner.refusalOf8BitEncoders }
        var source = try await AnswerSource(named: run, environment: environment)
        if source.card == nil { source.notebook = try notes.map(Notebook.init(file:)) }
        let manifest = source.model.run?.manifest
        let resolved = try attempts.solver(besides: solver, for: manifest, notify: environment.notify)?.resolved()
        for caveat in source.model.run?.caveats ?? [] { environment.notify("note: " + caveat) }
        let survey = try RowSurvey(
            of: file, header: source.header, promptField: promptField, separator: separator, notify: environment.notify)
        return try await ProgramHost.with(manifest?.isUnconfined == true ? .none : .sandbox, in: environment) { host in
            let measured = try await open(source.model, host: host)
            let policy = measured.policy
            let computed = PrecisionInForce(of: policy)
            if let manifest, let note = computed?.note(answeringFor: manifest) { environment.notify("note: " + note) }
            let answerer = try await Answerer(source, policy: policy, solver: resolved, scoresLabels: addsProbabilities, host: host)
            var key = [survey.contentHash, measured.weightsHash.isEmpty ? source.model.exactName : measured.weightsHash, promptField ?? ""]
                .joined(separator: " ")
            // Exact answers add nothing, so that the partial output of an earlier release is resumed.
            if let computed, computed != .exact { key += " \(computed)" }
            if let identity = answerer.solverIdentity { key += " \(identity)" }
            if notes != nil, let noted = policy as? NotedPolicy { key += " \(noted.snapshot().weightsHash)" }
            try host.paidAnswers?.open(at: try AnswerFile.url(of: [manifest?.model ?? source.model.exactName], on: key + destination.path))
            var columns = answerer.columns
            if resolved == nil && !needsLanguageModel {
                columns.sure = source.card?.sure
            } else if source.card?.sure != nil {
                environment.notify(Self.noteOnSure)
            }
            var summary = try await write(
                survey, adding: columns, to: destination, key: key,
                origin: (source.card?.runID ?? source.model.exactName, source.card?.improvement), notify: environment.notify
            ) { try await answerer.answers(to: $0) }
            try host.paidAnswers?.remove()
            summary.precision = computed?.precision
            summary.arithmetic = computed?.arithmetic
            summary.solver = resolved?.card.slug
            return summary
        }
    }

    /// Whether an option has no meaning for a predictor.
    private var needsLanguageModel: Bool {
        precision != nil || uses8BitWeights || solver != nil || notes != nil || attempts != AttemptRequest()
    }

    private func apply(_ winner: Winner, to destination: URL, separator: Character?, environment: RunEnvironment) async throws -> Summary {
        try environment.checkKeys(for: [])
        let survey = try RowSurvey(
            of: file, header: (winner.header.columnsOfNewRows, winner.header.kind), promptField: promptField, separator: separator,
            notify: environment.notify)
        let predictor = try winner.opened(in8Bits: uses8BitEncoders, environment: environment)
        let sure = predictor.roundedArithmetic == nil ? winner.card.predictorSure : nil
        if sure == nil && winner.card.predictorSure != nil { environment.notify(Self.noteOnSure) }
        let labels: [String] = try addsProbabilities ? LabelProbabilities.labels(of: predictor, named: run) : []
        var summary = try await write(
            survey, adding: AddedColumns(labels: labels, sure: sure), to: destination,
            key: [survey.contentHash, predictor.identity, promptField ?? ""].joined(separator: " "),
            origin: (winner.runID ?? "", winner.improvement), notify: environment.notify
        ) { try await predictor.rowAnswers(to: $0) }
        summary.winner = predictor.name
        summary.arithmetic = predictor.roundedArithmetic
        return summary
    }

    /// Writes each row with its answer, after those of an interrupted call with the same key.
    private func write(
        _ survey: RowSurvey, adding columns: AddedColumns, to destination: URL, key: String, origin: (runID: String, improvement: String?),
        notify: (String) -> Void, answering: ([AskedConversation?]) async throws -> [RowAnswer?]
    ) async throws -> Summary {
        let format = survey.format
        if let warning = columns.sure?.warning { notify(warning) }
        var names = columns.names.map(survey.freeName)
        for (usual, name) in zip(columns.names, names) where usual != name {
            notify("note: \(file) has a column '\(usual.shown)' already, so the new one is '\(name.shown)'")
        }
        let fullKey = addsProbabilities ? key + " probabilities" : key
        var partial = try PartialOutput(destination, key: fullKey, header: format.header(adding: names))
        var stream = try survey.stream()
        if partial.state.flaws == nil {
            // An output is finished by the rule of the release that began it.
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
            let prompts = try rows.map(survey.prompt)
            var answers = try await answering(prompts)
            for (index, prompt) in prompts.enumerated() {
                guard let rule = columns.sure, let prompt, let answer = answers[index] else { continue }
                answers[index]?.isSure = rule.isSure(of: answer, to: prompt)
            }
            let lines = zip(rows, answers).map { row, answer -> String in
                let cells: [RowOutput.AddedCell] = zip(names, columns.cells(of: answer)).map { ($0, $1.text, $1.isNumber) }
                return format.line(row, adding: cells)
            }
            if !hasNotedFormula, let first = answers.firstIndex(where: { survey.guards(columns.cells(of: $0)) }) {
                notify(survey.formulaNote(row: rows[first].number))
                hasNotedFormula = true
            }
            if partial.state.flaws?.truncatedInputs == 0, let first = answers.firstIndex(where: { $0?.isInputTruncated == true }) {
                notify("note: prompts that are longer than the predictor reads are cut (first \(file):\(rows[first].number))")
            }
            let given: [RowAnswer] = answers.compactMap { $0 }
            try partial.append(lines, unanswered: answers.count - given.count, answers: given)
            work.reach(partial.state.rows - resumed)
        }
        try partial.complete()
        let state = partial.state
        return Summary(
            runID: origin.runID, improvement: origin.improvement, output: output, rows: state.rows, resumed: resumed,
            unanswered: state.unanswered, truncatedResponses: state.flaws?.truncatedResponses,
            truncatedInputs: state.flaws?.truncatedInputs, malformedResponses: state.flaws?.malformedResponses)
    }

    /// Opens the model: a run as it was tested, unless the request asks for other notes, other weights or another precision.
    private func open(_ model: ResolvedModel, host: ProgramHost) async throws -> MeasuredPolicy {
        if let run = model.run, notes != nil, !run.manifest.hasNotes {
            throw BadInput("--notes replaces a run's notes, and run \(run.id) trained weights")
        }
        var options = ResolvedModel.Options()
        options.weights = uses8BitWeights ? .frozenIn8Bits : .frozen
        options.precision = precision
        options.notebook = try notes.map(Notebook.init(file:))
        if case .stored(let run, let store)? = model.result, run.manifest.hasNotes {
            if uses8BitWeights || precision == .fastest { throw BadInput("run \(run.id) wrote notes; leave --weights and --precision out") }
            if let given = options.notebook {
                if try given != store.notebook(of: run.id) {
                    host.environment.notify("note: these notes differ from those that were tested")
                }
                if given.notes(of: .system).isEmpty { options.notebook?.keep(Note(.system, try run.manifest.recordedInstruction)) }
            }
        }
        if model.base.url != nil {
            try precision?.checkIsExact(forRemote: model.base.name)
            if uses8BitWeights { throw BadInput("--weights is for local models, and '\(model.base.name)' is remote; leave it out") }
        }
        if model.base.place == .endpoint { host.keepPaidAnswers() }
        try host.environment.checkKeys(for: [model.base])
        let backend = try model.run.map { try ResolvedSettings(of: $0.manifest).backend } ?? BackendSettings()
        return try await MeasuredPolicy(model, options, settings: backend, host: host)
    }

    private static let noteOnSure = "note: there is no column 'sure', because these options change the answers that --sure tested"

    /// Enough rows to fill the sampler's batch, and few enough that an interruption loses little.
    private static let rowsAtOnce = 128

    /// The separator of a table; nil for JSON lines.
    private static func separator(of path: String) throws(BadInput) -> Character? {
        switch URL(fileURLWithPath: path).pathExtension.lowercased() {
        case "csv": ","
        case "tsv": "\t"
        case "jsonl", "ndjson": nil
        default: throw BadInput("--output: the name '\(path)' has no known extension; it must end in .jsonl, .csv or .tsv")
        }
    }
}

/// The model that `apply` names, with the job that it has learned.
struct AnswerSource {
    let model: ResolvedModel
    /// Nil if it has learned no file.
    let card: JobCard?
    /// The user's notes, which may describe the rows in place of a card.
    var notebook: Notebook?

    /// Resolves a name, and refuses a model that gives no single responses.
    init(named name: String, environment: RunEnvironment) async throws {
        model = try await environment.resolve(name, prefersRuns: true)
        card = try model.result?.card()
        guard let run = model.run else {
            if card?.isPlayed == true {
                throw BadInput("'\(name.shown)' learned episodes, and apply gives single responses; serve it, and let your agent call it")
            }
            if try model.judgeCard() != nil { throw BadInput("'\(name.shown)' is a judge, which writes no answers; name it with --critic") }
            return
        }
        try run.manifest.checkAnswers(for: "apply")
        if try run.manifest.modelPlugin() != nil {
            throw BadInput("run \(run.id) trained a model of numbers; export it with --model DIR, and give apply that folder")
        }
        if let harness = run.manifest.taskFile?.harness {
            throw BadInput(
                "run \(run.id) learned episodes with \(harness.option), and apply gives single responses; start "
                    + "'autodidact serve \(run.id)' and let your agent call it")
        }
    }

    /// The path of the user's file that a run learned from, if it has moved or changed and the store has no copy; else nil.
    func lostTaskFile() throws -> String? {
        guard case .stored(let run, let store)? = model.result, let file = run.manifest.taskFile, store.jobFile(of: run.manifest) == nil
        else { return nil }
        return try file.isLost() ? file.path : nil
    }

    /// Whether the model got each row as one user's message, as in releases before conversations.
    var isFlat: Bool { card?.job.columns.isFlat ?? model.run.map { $0.manifest.rows == nil } ?? false }

    /// The columns and the kind of the rows that the model learned from.
    var header: (columns: JobColumns, kind: JobKind) {
        if let card { return (card.job.columnsOfNewRows, card.job.kind) }
        var columns = JobColumns(prompt: notebook?.promptColumns ?? [])
        columns.isFlat = isFlat
        columns.isTaskFile = true
        if notebook?.answerForm == .offsets { columns.keepsText = true }
        if notebook?.answerForm == .calculations { return (columns, .calculations) }
        // A model that has learned nothing here is shown the choices of rows that have some.
        return (columns, model.run == nil ? .choices : .shortAnswers)
    }
}

extension Notebook {
    /// Records the facts about a job without which `apply` would give wrong answers with these notes.
    mutating func describe(_ job: Job.Header) {
        let hasOffsets = job.columnsOfNewRows.keepsText == true
        answerForm = hasOffsets ? .offsets : job.kind == .calculations ? .calculations : nil
        promptColumns = hasOffsets ? job.columns.prompt : []
    }
}
