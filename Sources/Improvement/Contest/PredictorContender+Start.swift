import Autodidact
import Composition
import Predictors
import Remote
import Reports
import RunStore
import TaskLibrary
import Texts

extension PredictorContender {
    /// Prepares a new improvement without a language model; bad input is refused before anything is written.
    convenience init(
        starting request: ImprovementRequest, from reading: FirstReading, host: ProgramHost, store openStore: () throws -> RunStore
    ) async throws {
        let environment = host.environment
        var (prepared, watch) = (reading.prepared, reading.watch)
        guard let codec = prepared.job.header.codec else {
            if let reason = AnswerCodec.objection(to: prepared.job, place: prepared.files.place(of:)) {
                throw BadInput("--by predictor: \(reason); correct or remove those rows, or leave --by out")
            }
            throw BadInput(
                "--by predictor is for labels, label sets, scores, entities and answers in a passage, judged without --verifier, and the "
                    + "rows of \(prepared.files.rows) need a language model; leave --by out, or name their --kind")
        }
        if request.fromWinner != nil, let reason = Self.objection(toContinuing: prepared.job) {
            throw BadInput("\(prepared.files.rows): \(reason)")
        }
        let asking = try await JobAsking(request, for: prepared, environment: environment, pausing: &watch)
        let sources = try await request.fetchEncoders(for: prepared.job, environment: environment, pausing: &watch)
        if sources.isEmpty && codec.kind == .passage {
            throw BadInput("the answers of \(prepared.files.rows) need a sentence encoder; name one with --embeddings, or leave --by out")
        }
        try await asking?.label(&prepared, pausing: &watch)
        let limit = JSONLTask.defaultMaximumTokens
        let opened = try await prepared.start(maximumTokens: limit, seconds: request.seconds, backend: BackendSettings(), host: host)
        let open = try OpenImprovement(
            request, of: prepared, opened: opened, model: nil, maximumTokens: limit, in: try openStore(), host: host, watch: watch)
        open.record.contest = State(deadline: Self.soleShare * request.seconds, began: watch.seconds)
        try open.save()
        self.init(open, encoders: sources)
    }
}
