import Autodidact
import Composition
import Predictors
import Reports
import RunStore

/// A way of learning a job, which competes with others within an improvement's budget.
protocol Contender {
    /// The run of its best language model; nil if it has none.
    var runID: String? { get }

    /// Learns within its part of the budget, or continues after a stop, and returns the reason why it has ended.
    func learn() async throws -> String

    /// The test of the better of its own best model and the leader among the earlier contenders; nil if there is neither.
    ///
    /// - Parameter began: The time on the improvement's clock at which all contenders had finished learning.
    func test(challenging leader: FinalTest?, began: Double) async throws -> FinalTest?

    /// Adds its own figures to the result of the test.
    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) async throws
}

/// An improvement from start to end: each contender learns, the held-out rows choose the winner, and the test rows measure it.
struct Contest {
    let open: OpenImprovement
    /// In the order in which they learn; nil if they have to be opened from the record.
    private var contenders: [any Contender]?

    /// Prepares a new improvement; bad input is refused before anything is written.
    init(starting request: ImprovementRequest, host: ProgramHost, store: () throws -> RunStore) async throws {
        switch request.means {
        case .encoder:
            let predictors = try await PredictorContender(starting: request, host: host, store: store)
            (open, contenders) = (predictors.open, [predictors])
        case .weights:
            let weights = try await WeightContender(starting: request, host: host, store: store)
            (open, contenders) = (weights.open, [PredictorContender(weights.open, encoders: weights.encoders.take()), weights])
        case .notes:
            let notes = try await NoteContender(starting: request, host: host, store: store)
            (open, contenders) = (notes.open, [notes])
        case .notesAndWeights:
            // The checks of training come first, so that no time goes into notes for a model that cannot follow them.
            open = try await WeightContender(starting: request, host: host, store: store).open
        }
    }

    /// Continues an improvement that was stopped.
    init(continuing open: OpenImprovement) { self.open = open }

    /// Lets the contenders finish, tests the winner, and writes the report.
    func finish(isResumed: Bool) async throws -> ImprovementResult {
        let contenders = if let contenders { contenders } else { try await recordedContenders(isResumed: isResumed) }
        var ending = ""
        for contender in contenders { ending = try await contender.learn() }
        let baselines = open.baselines()

        let began = open.watch.seconds
        var leader: FinalTest?
        for contender in contenders { leader = try await contender.test(challenging: leader, began: began) }
        guard var test = leader else {
            let limit = Figures.seconds(open.record.request.seconds)
            throw BadInput("\(limit) is too little for an encoder to learn from these rows; start anew with more --time")
        }
        // The calls of notes are paid for, and their budget has no room for this.
        if open.record.request.means != .notes { try await open.noteFewNewRows(answeredBy: test.finalist.answers) }
        test.certifies = open.record.request.sure != nil
        let measured = try await test.run()
        if measured.after.isEmpty { throw open.exhausted(before: "the test") }

        var result = try await open.result(of: measured, run: contenders.last?.runID, beside: baselines, ending: ending, began: began)
        for contender in contenders { try await contender.complete(&result, of: measured) }
        result = try open.conclude(with: result)
        try open.host.paidAnswers?.remove()
        return result
    }

    /// The contenders as the record has left them; notes that precede training are finished first, and compete no further.
    private func recordedContenders(isResumed: Bool) async throws -> [any Contender] {
        switch open.record.request.means {
        case .encoder:
            open.resumeClock()
            return [PredictorContender(open)]
        case .notes:
            return [try await NoteContender(continuing: open)]
        case .notesAndWeights where open.record.noteEvaluationSeconds == nil:
            try await NoteContender(continuing: open).handOver()
            return [try await WeightContender(continuing: open, isResumed: false)]
        case .weights, .notesAndWeights:
            return [PredictorContender(open), try await WeightContender(continuing: open, isResumed: isResumed)]
        }
    }
}
