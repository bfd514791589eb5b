import Autodidact
import Composition
import Predictors
import Remote
import Reports
import RunStore
import TaskLibrary
import Texts

/// An improvement without a language model: it searches for the best predictor, and tests it.
struct EncoderImprover {
    let open: OpenImprovement
    /// Nil after a resumption, when the search fetches them anew.
    private let encoders: [EncoderSource]?

    /// Prepares a new improvement; bad input is refused before anything is written.
    init(starting request: ImprovementRequest, host: ProgramHost, store openStore: () throws -> RunStore) async throws {
        let environment = host.environment
        var watch = Stopwatch(clock: environment.world.clock)
        var prepared = try await PreparedJob(request, host: host)
        for line in prepared.introduction { environment.notify(line) }
        guard let codec = prepared.job.header.codec else {
            if let reason = AnswerCodec.objection(to: prepared.job, place: prepared.files.place(of:)) {
                throw BadInput("--by encoder: \(reason); correct or remove those rows, or leave --by out")
            }
            throw BadInput(
                "--by encoder is for labels, label sets, scores, entities and answers in a passage, judged without --verifier, and the "
                    + "rows of \(prepared.files.rows) need a language model; leave --by out, or name their --kind")
        }
        if request.fromWinner != nil, let reason = PredictorContest.objection(toContinuing: prepared.job) {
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
        encoders = sources
        open = try OpenImprovement(
            request, of: prepared, opened: opened, model: nil, maximumTokens: limit, in: try openStore(), host: host, watch: watch)
        open.record.contest = PredictorContest.State(deadline: PredictorContest.soleShare * request.seconds, began: watch.seconds)
        try open.save()
    }

    /// Continues an improvement that was stopped.
    init(resuming open: OpenImprovement) {
        self.open = open
        encoders = nil
        open.resumeClock()
    }

    /// Runs the rest of the search and the test, and writes the report.
    func finish() async throws -> ImprovementResult {
        let contest = PredictorContest(open: open)
        try await contest.search(with: encoders)
        let limit = open.record.request.seconds
        guard let winner = try contest.best() else {
            throw BadInput("\(Figures.seconds(limit)) is too little for an encoder to learn from these rows; start anew with more --time")
        }
        let ending = "no further trial promised a gain in the time that was left"
        let baselines = open.baselines()
        let began = open.watch.seconds
        let earlier = try contest.earlier()
        let answers = contest.answers(of: winner)
        try await open.noteFewNewRows(answeredBy: answers)
        let start: FinalTest.Start = earlier.map { .interleaved(contest.answers(of: $0)) } ?? .commonestAnswer
        var test = FinalTest(
            improved: answers, weightsHash: "", start: start, budget: .time(open.watch, deadline: limit),
            predictor: FinalTest.TestedPredictor(winner, earlier: earlier))
        test.certifies = open.record.request.sure != nil
        test.givenAlone = try contest.beforeSelfTraining(of: winner, earlier: earlier)
        let measured = try await test.run(known: EvaluationCache())
        return try open.conclude(with: try await open.result(of: measured, run: nil, beside: baselines, ending: ending, began: began))
    }
}
