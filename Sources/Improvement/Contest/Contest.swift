import Autodidact
import Composition
import Predictors
import Reports
import RunStore

/// An improvement from start to end: each contender learns, the held-out rows choose the winner, and the test rows measure it.
struct Contest {
    /// The contenders in the order in which they learn.
    private typealias Field = (earlier: [any Contender], last: any LastContender)

    let open: OpenImprovement
    /// Nil if the contenders have to be opened from the record.
    private var field: Field?

    /// Prepares a new improvement; bad input is refused before anything is written.
    init(starting request: ImprovementRequest, host: ProgramHost, store: () throws -> RunStore) async throws {
        if request.means == .notes {
            let notes = try await NoteContender(starting: request, host: host, store: store)
            (open, field) = (notes.open, ([], notes))
            return
        }
        let reading = try await FirstReading(for: request, host: host)
        let request = request.resolvingMeans(for: reading.prepared.job)
        if request.means == .encoder {
            let predictors = try await PredictorContender(starting: request, from: reading, host: host, store: store)
            (open, field) = (predictors.open, ([], predictors))
            return
        }
        // With notes too, the checks of training come first, so that no time goes into notes for a model that cannot follow them.
        let weights = try await WeightContender(starting: request, from: reading, host: host, store: store)
        open = weights.open
        if request.means == .weights { field = (Self.rivals(ofWeightsIn: weights.open, encoders: weights.encoders.take()), weights) }
    }

    /// Continues an improvement that was stopped.
    init(continuing open: OpenImprovement) { self.open = open }

    /// Lets the contenders finish, tests the winner, and writes the report.
    func finish(isResumed: Bool) async throws -> ImprovementResult {
        let field = if let field { field } else { try await recordedField(isResumed: isResumed) }
        let contenders: [any Contender] = field.earlier + [field.last]
        var ending = ""
        for contender in contenders { ending = try await contender.learn() }
        let baselines = open.baselines()

        let began = open.watch.seconds
        let (winner, hasWonDuel) = try await chooseWinner(among: contenders, began: began)
        let conditions = try await field.last.conditions(ofTestOf: winner, hasWonDuel: hasWonDuel)
        // The calls of notes are paid for, and their budget has no room for this.
        if open.record.request.means != .notes { try await open.noteFewNewRows(answeredBy: winner.answers) }
        let test = FinalTest(finalist: winner, conditions: conditions, certifies: open.record.request.sure != nil)
        let measured = try await test.run()
        if measured.after.isEmpty { throw open.exhausted(before: "the test") }

        var result = try await open.result(of: measured, run: field.last.runID, beside: baselines, ending: ending, began: began)
        for contender in contenders { try await contender.complete(&result, of: measured) }
        result = try open.conclude(with: result)
        try open.host.paidAnswers?.remove()
        return result
    }

    /// Lets the finalist of each contender challenge the leader among the earlier ones.
    private func chooseWinner(among contenders: [any Contender], began: Double) async throws -> (winner: Finalist, hasWonDuel: Bool) {
        var leader: (finalist: Finalist, contender: any Contender)?
        var hasWonDuel = false
        for contender in contenders {
            guard let challenger = try await contender.finalist(began: began) else { continue }
            if let leader {
                guard try await replaces(leader.finalist, of: leader.contender, by: challenger) else { continue }
                hasWonDuel = true
            }
            leader = (challenger, contender)
        }
        guard let leader else {
            let limit = Figures.seconds(open.record.request.seconds)
            throw BadInput("\(limit) is too little for an encoder to learn from these rows; start anew with more --time")
        }
        return (leader.finalist, hasWonDuel)
    }

    /// Holds a duel on the held-out rows, records and reports it, and returns whether the challenger has taken the lead.
    func replaces(_ leader: Finalist, of contender: any Contender, by challenger: Finalist) async throws -> Bool {
        let answers = await challenger.keptAnswers()
        var base: GreedyAnswers?
        if let identity = challenger.baseIdentity { base = await challenger.answers.keeping(in: challenger.known, as: identity) }
        let duel = try await Duel(
            answers, known: answers.known, against: leader, seconds: challenger.duelSeconds, cache: challenger.known, in: open)
        let (name, scoring) = (challenger.name, duel.scoring)
        open.record.contest?.trials.removeAll { $0.name == name }
        try open.add(
            open.trial(name, value: scoring.value(of: duel.challenger), n: duel.challenger.count, seconds: challenger.trainingSeconds))
        let figures = "the \(leader.name) has \(scoring.text(of: scoring.value(of: duel.leader))) on the same rows"
        guard duel.isWon(base: { base?.known($0) }) else {
            open.environment.notify("The \(name) is not \(duel.comparison.lead > 1e-9 ? "clearly " : "")ahead: \(figures).")
            return false
        }
        guard try contender.concede(duel, to: name) else { return false }
        open.environment.notify("The \(name) wins: \(figures).")
        return true
    }

    /// The contenders that learn before a language model is trained, and that it has to beat.
    private static func rivals(ofWeightsIn open: OpenImprovement, encoders: [EncoderSource]? = nil) -> [any Contender] {
        [PredictorContender(open, encoders: encoders)]
    }

    /// The contenders as the record has left them; notes that precede training are finished first, and compete no further.
    private func recordedField(isResumed: Bool) async throws -> Field {
        switch open.record.request.means {
        case .encoder:
            open.resumeClock()
            return ([], PredictorContender(open))
        case .notes:
            return ([], try await NoteContender(continuing: open))
        case .notesAndWeights where open.record.noteEvaluationSeconds == nil:
            try await NoteContender(continuing: open).handOver()
            return ([], try await WeightContender(continuing: open, isResumed: false))
        case .weights, .notesAndWeights:
            return (Self.rivals(ofWeightsIn: open), try await WeightContender(continuing: open, isResumed: isResumed))
        }
    }
}
