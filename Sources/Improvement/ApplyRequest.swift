import Autodidact
import Backends
public import Composition
import Foundation
import LanguageModel
import Randomness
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
    /// A run or an improvement: its id, a prefix of the id, or `last`.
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
        /// The run whose weights answered.
        public let runID: String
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
        let destination = try OutputPath.newFile(output, for: "--output"), separator = try Self.separator(of: output)
        _ = try solver?.resolved()
        let source = try AnswerSource(named: run, in: store)
        if try source.run.manifest.modelPlugin() != nil {
            throw BadInput("run \(source.run.id) trained a model of numbers; export it with --model DIR, and give apply that folder")
        }
        let resolved = try attempts.solver(besides: solver, for: source.run.manifest, notify: environment.notify)?.resolved()
        if let harness = source.run.manifest.taskFile?.harness {
            throw BadInput(
                "run \(source.run.id) learned episodes with \(harness.option), and apply gives single responses; start "
                    + "'autodidact serve \(source.run.id)' and let your agent call it")
        }
        for caveat in source.run.caveats { environment.notify("note: " + caveat) }
        let survey = try RowSurvey(of: file, header: source.header, promptField: promptField, notify: environment.notify)
        return try await ProgramHost.with(source.run.manifest.confinement == Confinement.none ? .none : .sandbox, in: environment) { host in
            let policy = try await policy(of: source.run, in: store, host: host), computed = PrecisionInForce(of: policy)
            if let note = computed?.note(answeringFor: source.run.manifest) { environment.notify("note: " + note) }
            let answerer = try await Answerer(source, policy: policy, solver: resolved, store: store, host: host)
            let format: RowOutput =
                separator.map { .csv(columns: survey.columns, separator: $0, guardsInput: !survey.isDelimited) } ?? .jsonLines
            let (response, confidence) = (survey.freeName("response"), survey.freeName("confidence"))
            if (response, confidence) != ("response", "confidence") {
                environment.notify("note: \(file) has such a column already, so the new ones are '\(response)' and '\(confidence)'")
            }
            var key = [survey.contentHash, source.run.weightsHash, promptField ?? ""].joined(separator: " ")
            // Exact answers add nothing, so that the partial output of an earlier release is resumed.
            if let computed, computed != .exact { key += " \(computed)" }
            if let identity = answerer.solverIdentity { key += " \(identity)" }
            if notes != nil, let noted = policy as? NotedPolicy { key += " \(noted.snapshot().weightsHash)" }
            try host.paidAnswers?.open(at: try AnswerFile.url(of: [source.run.manifest.model], on: key + destination.path))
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
                runID: source.run.id, output: output, rows: partial.state.rows, resumed: resumed, unanswered: partial.state.unanswered,
                precision: computed?.precision, arithmetic: computed?.arithmetic, solver: resolved?.card.slug)
        }
    }

    /// Opens the incumbent of a run: as the run did, unless the request asks for other weights or another precision.
    private func policy(of run: RunOverview, in store: RunStore, host: ProgramHost) async throws -> any Policy {
        let (manifest, environment) = (run.manifest, host.environment), settings = try ResolvedSettings(of: manifest)
        let precision = precision ?? Precision(testedIn: manifest)
        if notes != nil && !manifest.hasNotes { throw BadInput("--notes replaces a run's notes, and run \(run.id) trained weights") }
        if manifest.hasNotes {
            if uses8BitWeights || precision != .exact { throw BadInput("run \(run.id) wrote notes; leave --weights and --precision out") }
            let given = try notes.map(Notebook.init(file:)), tested = try store.notebook(of: run.id), notebook = given ?? tested
            if notebook != tested { environment.notify("note: these notes differ from those that were tested") }
            host.keepPaidAnswers()
            return try await TrainedPolicy(
                noting: manifest.exactModel, notebook: notebook, settings: settings.run, backend: settings.backend, host: host
            ).policy
        }
        if manifest.isTrainedElsewhere {
            try precision.checkIsExact(forRemote: manifest.model)
            if uses8BitWeights { throw BadInput("--weights is for local models, and '\(manifest.model)' is remote; leave it out") }
        }
        guard uses8BitWeights || precision != Precision(settings.run.precision) else {
            let trained = try await TrainedPolicy(
                manifest.exactModel, settings: settings.run, backend: settings.backend, environment: environment, host: host)
            try await trained.restoreIncumbent(of: manifest.runID, in: store)
            return trained.policy
        }
        let weights = try StoredWeights(
            of: run, in: store, on: try await environment.shelf(with: [manifest.exactModel]),
            weights: uses8BitWeights ? .frozenIn8Bits : .frozen, precision: precision)
        return EmbeddedPolicy(
            weights.opened.directory, name: weights.opened.name, conversation: try weights.opened.conversation(of: settings.run),
            adapter: weights.adapter, cores: environment.cores)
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

/// The run that `apply` names, with the improvement that it belongs to, if any.
struct AnswerSource {
    let run: RunOverview
    let record: ImprovementRecord?

    init(named name: String, in store: RunStore) throws {
        // The last run of an unfinished improvement is not the result that its user means.
        if case .improvement(let improvement, _) = try store.entry(named: name) { _ = try improvement.finishedResult() }
        run = try store.result(named: name)
        try run.manifest.checkAnswers(for: "apply")
        record = try ImprovementFolder.record(ofRun: run.manifest, in: store)
    }

    /// Whether the run made one user's message of each row, as releases before conversations did.
    var isFlat: Bool { run.manifest.rows == nil || record?.header.keepsConversations == false }

    /// The columns and the kind of the rows that the run learned from.
    var header: (columns: JobColumns, kind: JobKind) {
        let file = run.manifest.taskFile
        var columns = record?.header.columns ?? JobColumns(prompt: file?.promptField.map { [$0] } ?? [])
        columns.isFlat = isFlat
        if let record { return (columns, record.header.kind) }
        columns.isTaskFile = true
        // An option such as `:marked` does not change the prompts.
        let verifier = file.map { String($0.verifier.prefix { $0 != ":" }) }
        return (columns, JobKind.allCases.first { $0.verifier == verifier } ?? .shortAnswers)
    }
}
