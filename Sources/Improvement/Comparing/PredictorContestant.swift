import Autodidact
import Composition
import Predictors
import Reports
import TaskLibrary
import Texts

/// The search of `improve --by predictor`, which gets seconds in place of tokens; its best predictor answers the test rows.
struct PredictorContestant: Contestant {
    let name: String
    let pilotSequences = 0.0
    let downloadSeconds: Double
    private let arena: Arena
    private let entry: LineUp.Entry
    private let job: Job, codec: AnswerCodec
    private let encoders: [EncoderSource]
    private let seconds: Double

    /// Fetches the encoders.
    init(_ entry: LineUp.Entry, in arena: Arena) async throws {
        let (job, codec) = try Self.job(of: arena.task)
        seconds = try entry.searchSeconds()
        let download = Stopwatch(clock: arena.clock)
        do {
            encoders = try await arena.host.environment.encoders(
                for: job, codec: codec, named: entry.settings[LineUp.embeddings], seconds: seconds)
        } catch let error as BadInput {
            throw BadInput(error.description.replacing("--embeddings", with: LineUp.embeddings))
        }
        if encoders.isEmpty && codec.kind == .passage {
            throw BadInput("answers in a passage need a sentence encoder; name one as predictor:embeddings=MODEL, or leave 'predictor' out")
        }
        (name, self.entry, self.arena, self.job, self.codec) = (entry.name, entry, arena, job, codec)
        downloadSeconds = download.seconds
    }

    /// The rows that a predictor learns, and the form of their answers; throws `BadInput` if no predictor can learn the task.
    static func job(of task: OpenedTask) throws -> (job: Job, codec: AnswerCodec) {
        if let job = task.prepared?.job, let codec = job.header.codec { return (job, codec) }
        if let read = task.prepared, let reason = AnswerCodec.objection(to: read.job, place: read.files.place(of:)) {
            throw BadInput("\(reason); correct or remove those rows, or leave 'predictor' out")
        }
        throw BadInput(
            "'predictor' learns a file of labels, label sets, scores, entities or answers in a passage, read as improve reads it and "
                + "judged without --verifier; leave 'predictor' out, or name the --kind of such a file")
    }

    /// Measures nothing, since its time is given.
    func pilot(on rows: [Problem]) -> ComparisonBudget.Demand {
        ComparisonBudget.Demand(tokens: 1, isScalable: false, secondsPerToken: 0, fixedSeconds: seconds)
    }

    func compete(on rows: [Problem], tokens: Int, files: ComparisonFolder, isLate: @escaping @Sendable () -> Bool) async throws
        -> ContestantOutcome
    {
        let (best, isCutShort) = try search(isLate: isLate)
        let predictor = best.skippingSystemMessage(of: job.header, instruction: arena.instruction)
        var outcome = ContestantOutcome(
            name: name, kind: .recipe, answers: try await arena.greedyAnswers(to: rows, as: name, by: .answering(predictor)))
        (outcome.predictor, outcome.settings, outcome.isCutShort) = (best.name, entry.settings.assignments, isCutShort)
        outcome.command = command
        return outcome
    }

    private func search(isLate: @escaping () -> Bool) throws -> (best: Predictor, isCutShort: Bool) {
        let environment = arena.host.environment
        var best: Predictor?
        var isCutShort = false
        var search = PredictorSearch(
            job: job, codec: codec, seed: arena.request.seed, cores: environment.cores, seconds: seconds, clock: arena.clock
        ) { _, newBest in
            best = newBest ?? best
            if isLate() { throw BudgetSpent(.time) }
        }
        do {
            for note in try search.run(encoders: encoders) { environment.notify("note: " + note) }
        } catch is BudgetSpent {
            isCutShort = true
        }
        guard let best else { throw BadInput("\(Figures.seconds(seconds)) is too little for an encoder; raise --time or its seconds") }
        return (best, isCutShort)
    }

    /// The command that repeats the search, and keeps its result.
    private var command: String {
        let request = arena.request
        var use = ImprovementRequest(file: request.task.name ?? "")
        (use.test, use.kind) = (request.test ?? request.task.test, request.kind ?? request.task.kind)
        (use.fields, use.embeddings) = (request.task.fields, entry.settings[LineUp.embeddings])
        let options = [
            ("--time", TimeLimit.argument(seconds)), ("--seed", request.seed == 1 ? nil : "\(request.seed)"),
            ("--models", use.embeddings == nil ? nil : arena.host.environment.modelsFolder),
        ]
        return use.encoderCommand + options.map(CommandPlaces.option).joined()
    }
}
