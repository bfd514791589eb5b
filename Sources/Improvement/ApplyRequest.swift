import Autodidact
import Backends
public import Composition
import Foundation
import LanguageModel
import Randomness
import Remote
import Reports
public import RunStore
import Systems
import TaskLibrary
public import Tensors
import Texts

/// A request to answer the rows of a file with the weights of a run: all arguments of `autodidact apply`.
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
    /// The way of answering; nil for the most probable response.
    public var solver: SolverRequest?
    /// The attempts at each row, in place of a solver; by default those of the run.
    public var attempts = AttemptRequest()
    /// The path of a file of notes, such as an edited export, in place of those of a run that wrote notes.
    public var notes: String?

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
        solver = try container.decodeIfPresent(SolverRequest.self, forKey: .solver)
        notes = try container.decodeIfPresent(String.self, forKey: .notes)
        attempts = try container.decodeIfPresent(AttemptRequest.self, forKey: .attempts) ?? attempts
    }

    /// The outcome of `apply`.
    public struct Summary: Sendable, Hashable, Codable {
        /// The run whose weights answered; the model's name if no run is known to have made it.
        public let runID: String
        /// The improvement whose result that run holds; nil for other runs and models.
        public let improvement: String?
        /// The file that was written.
        public let output: String
        /// All rows in it.
        public let rows: Int
        /// The rows that an interrupted call had answered before.
        public let resumed: Int
        /// The rows without a response, because their prompt is empty, too long for the model, or refused by its endpoint.
        public let unanswered: Int
        /// The precision at which the model answered; nil at a service.
        public let precision: Precision?
        /// The arithmetic of its matrix products; nil at a service.
        public let arithmetic: Arithmetic?
        /// The solver that answered; nil for the most probable response.
        public let solver: String?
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
        let source = try await AnswerSource(named: run, environment: environment)
        let manifest = source.model.run?.manifest
        let resolved = try attempts.solver(besides: solver, for: manifest, notify: environment.notify)?.resolved()
        for caveat in source.model.run?.caveats ?? [] { environment.notify("note: " + caveat) }
        let survey = try RowSurvey(of: file, header: source.header, promptField: promptField, notify: environment.notify)
        if separator == ",", survey.separator == ";" {
            environment.notify("note: \(file) has semicolons between its cells, and \(output) gets commas; a name in .tsv gives tabs")
        }
        return try await ProgramHost.with(manifest?.isUnconfined == true ? .none : .sandbox, in: environment) { host in
            let measured = try await open(source.model, host: host)
            let policy = measured.policy
            let computed = PrecisionInForce(of: policy)
            if let manifest, let note = computed?.note(answeringFor: manifest) { environment.notify("note: " + note) }
            let answerer = try await Answerer(source, policy: policy, solver: resolved, host: host)
            let format: RowOutput =
                separator.map { .csv(columns: survey.columns, separator: $0, guardsInput: !survey.isDelimited) } ?? .jsonLines
            let (response, confidence) = (survey.freeName("response"), survey.freeName("confidence"))
            if (response, confidence) != ("response", "confidence") {
                environment.notify("note: \(file) has such a column already, so the new ones are '\(response)' and '\(confidence)'")
            }
            var key = [survey.contentHash, measured.weightsHash.isEmpty ? source.model.exactName : measured.weightsHash, promptField ?? ""]
                .joined(separator: " ")
            // Exact answers add nothing, so that the partial output of an earlier release is resumed.
            if let computed, computed != .exact { key += " \(computed)" }
            if let identity = answerer.solverIdentity { key += " \(identity)" }
            if notes != nil, let noted = policy as? NotedPolicy { key += " \(noted.snapshot().weightsHash)" }
            try host.paidAnswers?.open(at: try AnswerFile.url(of: [manifest?.model ?? source.model.exactName], on: key + destination.path))
            var partial = try PartialOutput(
                destination, key: key, header: format.header(responseName: response, confidenceName: confidence))
            let (resumed, work) = (
                partial.state.rows, LongWork("answering", of: survey.rows - partial.state.rows, "rows", isCountedBelow: false)
            )
            defer { work.end() }
            if resumed > 0 { environment.notify("Resuming after \(resumed) of \(counted(survey.rows, "row")).") }
            var (stream, skipped) = (try survey.stream(), 0)
            while skipped < resumed { skipped += max(1, try stream.next(min(4_096, resumed - skipped)).count) }
            while case let rows = try stream.next(Self.rowsAtOnce), !rows.isEmpty {
                let answers = try await answerer.answers(to: try rows.map(survey.prompt))
                let lines = zip(rows, answers).map {
                    format.line($0, response: (response, $1?.text), confidence: (confidence, $1?.confidence))
                }
                try partial.append(lines, unanswered: answers.count { $0 == nil })
                work.advance(by: rows.count)
            }
            try partial.complete()
            try host.paidAnswers?.remove()
            return Summary(
                runID: source.card?.runID ?? source.model.exactName, improvement: source.card?.improvement, output: output,
                rows: partial.state.rows, resumed: resumed, unanswered: partial.state.unanswered,
                precision: computed?.precision, arithmetic: computed?.arithmetic, solver: resolved?.card.slug)
        }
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
        guard FileManager.default.fileExists(atPath: file.path) else { return file.path }
        return try InputFile(file.path, kind: "task file").contentHash() == file.contentHash ? nil : file.path
    }

    /// Whether the model got each row as one user's message, as in releases before conversations.
    var isFlat: Bool { card?.job.columns.isFlat ?? model.run.map { $0.manifest.rows == nil } ?? false }

    /// The columns and the kind of the rows that the model learned from.
    var header: (columns: JobColumns, kind: JobKind) {
        if let card { return (card.job.columns, card.job.kind) }
        var columns = JobColumns()
        columns.isFlat = isFlat
        columns.isTaskFile = true
        // A model that has learned nothing here is shown the choices of rows that have some.
        return (columns, model.run == nil ? .choices : .shortAnswers)
    }
}
