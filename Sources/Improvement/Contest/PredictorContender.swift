import Autodidact
import Composition
import Foundation
import Predictors
import Reports
import RunStore
import TaskLibrary
import Texts

/// The predictors of an improvement: a search for the best of them, which the language model then has to beat.
final class PredictorContender: LastContender {
    /// The recorded progress.
    struct State: Sendable, Codable {
        /// The time on the improvement's clock at which the search ends.
        let deadline: Double
        var trials: [ImprovementResult.Trial] = []
        /// The result of the saved predictor on the held-out rows; nil if there is none.
        var savedValue: Double?
        /// The seconds that the language model cannot use: those of the search and of the predictors' test; nil while it searches.
        var seconds: Double?
        /// The part of them that is kept back for the test.
        var testSeconds = 0.0
        /// The time on that clock at which the search began.
        let began: Double
        /// True if the language model may begin with a brief trial; nil in earlier releases, whose improvements resume without.
        var allowsTrial: Bool?
        /// The language model's short first training, which shows whether it can catch up with the predictor; nil if none is planned.
        var briefTrial: BriefTrial?
        /// The choice of `--prefer speed`; nil before it, and without the option.
        var speed: SpeedChoice?
    }

    let open: OpenImprovement
    /// Nil after the search, and after a resumption, when it fetches them anew.
    private var encoders: [EncoderSource]?

    /// The most of the time limit that the search takes if a language model follows.
    ///
    /// It ends sooner once it stops gaining. While it does gain, a language model in the rest of the time has been far behind.
    static let searchShare = 0.8
    /// The same if none follows; the rest is for the baselines and the test.
    static let soleShare = 0.88

    init(_ open: OpenImprovement, encoders: [EncoderSource]? = nil) {
        self.open = open
        self.encoders = encoders
    }

    private var environment: RunEnvironment { open.environment }
    private var folder: URL { open.folder.predictorFolder }

    /// The seconds of a search that leaves a language model the time limit `least`, with a margin for its next measurement.
    static func searchSeconds(limit: Double, leaving least: Double) -> Double { max(0, min(searchShare * limit, limit - 1.3 * least)) }

    /// The reason why predictors, which always learn from scratch, would lose a continued result's knowledge; nil if they would not.
    static func objection(toContinuing job: Job) -> String? {
        let train = job.answered(.train)
        let lost = Set(job.header.labels).subtracting(job.rows.compactMap(\.response)).min()
        if lost == nil && train.contains(where: { $0.isOld == true }) { return nil }
        let lack = lost.map { "no row has the label '\($0.shown)'" } ?? "there are no old rows"
        return "encoders and models on words learn from scratch, and \(lack); add the old rows to the file, or leave --from out"
    }

    /// The best predictor so far; nil if there is none, or if the language model has won.
    func best() throws -> Predictor? { Predictor.exists(in: folder) ? try Predictor(folder: folder, cores: environment.cores) : nil }

    /// The predictor of the continued result; nil if there is none.
    func earlier() throws -> Predictor? { try open.earlierWinner?.predictor(cores: environment.cores) }

    /// The answers of the predictor that a self-trained one has replaced; nil for other predictors, and for the continued result's.
    private func beforeSelfTraining(of predictor: Predictor, earlier: Predictor?) throws -> GreedyAnswers? {
        let given = open.folder.givenPredictorFolder
        guard predictor.isSelfTrained, Predictor.exists(in: given), predictor.identity != earlier?.identity else { return nil }
        return answers(of: try Predictor(folder: given, cores: environment.cores))
    }

    func answers(of predictor: Predictor) -> GreedyAnswers { finalist(predictor).answers }

    func finalist(_ predictor: Predictor) -> Finalist {
        let model = predictor.skippingSystemMessage(of: open.record.header)
        return Finalist(model, named: predictor.name, identity: predictor.identity, on: open.task.family)
    }

    func learn() async throws -> String {
        try await search(with: encoders.take())
        return "no further trial promised a gain in the time that was left"
    }

    func finalist(began: Double) throws -> Finalist? {
        guard let predictor = try best() else { return nil }
        let earlier = try earlier()
        var finalist = finalist(predictor)
        finalist.isEarlier = predictor.identity == earlier?.identity
        finalist.givenAlone = try beforeSelfTraining(of: predictor, earlier: earlier)
        return finalist
    }

    func concede(_ duel: Duel, to rival: String) throws -> Bool {
        if keepsQuickest(with: duel.leader, against: rival, with: duel.challenger) { return false }
        try Predictor.remove(from: folder)
        return true
    }

    func conditions(ofTestOf winner: Finalist, hasWonDuel: Bool) throws -> FinalTest.Conditions {
        FinalTest.Conditions(
            start: try earlier().map { .interleaved(answers(of: $0)) } ?? .commonestAnswer,
            budget: .time(open.watch, deadline: open.record.request.seconds))
    }

    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) {
        if !measured.winner.isLanguageModel && !measured.winner.isEarlier { result.tradeoff = open.record.contest?.speed?.tradeoff }
        if let trials = open.record.contest?.trials, !trials.isEmpty { result.trials = trials }
    }

    /// Runs the search unless it is finished; after a stop it starts again, and has to beat the predictor that was saved.
    private func search(with fetched: [EncoderSource]?) async throws {
        guard let state = open.record.contest, state.seconds == nil, let codec = open.record.header.codec else { return }
        let request = open.record.request
        let job = open.job.job
        var encoders = fetched ?? []
        if fetched == nil {
            var watch = open.watch
            encoders = try await request.fetchEncoders(for: job, environment: environment, pausing: &watch)
            open.watch = watch
        }
        let distils =
            request.prefer == .speed && !job.header.hasImages && PredictorSearch.expectsStudent(for: codec.kind, encoders: encoders.count)
        let left = max(0, state.deadline - (distils ? Self.studentShare * (state.deadline - state.began) : 0) - open.watch.seconds)
        if request.from ?? request.fromWinner != nil, let reason = Self.objection(toContinuing: job) {
            open.note("no predictor was tried\(request.prefer == .speed ? ", so --prefer speed has no effect" : ""): \(reason)")
        } else if try !hasChosenForSpeed() {
            var search = newSearch(codec: codec, seconds: left)
            if left > 0 || state.trials.isEmpty {
                if left > 0 || request.means == .encoder {
                    environment.notify("Trying predictors, for up to \(Figures.seconds(left))")
                } else {
                    // The model on words takes about a second, and often beats a language model that has so little time.
                    encoders = []
                    open.note("the language model needs all the time, so no encoder was tried; give it more --time, or add --by predictor")
                }
                for note in try search.run(encoders: encoders) { open.note(note) }
            }
            if request.prefer == .speed { try chooseForSpeed(after: search, deadline: state.deadline) }
        }
        try Task.checkCancellation()
        let earlier = try earlier()
        var testSeconds = try await enter(earlier: earlier)
        if request.means != .encoder, let predictor = try best() {
            let tested = job.answered(.sealed).count
            testSeconds += try await seconds(of: answers(of: predictor), forRows: tested + job.answered(.heldOut).count)
            if let given = try beforeSelfTraining(of: predictor, earlier: earlier) {
                testSeconds += try await seconds(of: given, forRows: tested)
            }
        }
        let taken = open.watch.seconds - state.began + testSeconds
        open.record.contest?.testSeconds = testSeconds
        open.record.contest?.seconds = taken
        try open.save()
    }

    /// A search that records its trials, and saves each new best predictor unless the one from before a stop is ahead.
    private func newSearch(codec: AnswerCodec, seconds: Double) -> PredictorSearch {
        let (request, job) = (open.record.request, open.job.job)
        var saved: Double = open.record.contest?.savedValue ?? -.infinity
        var search = PredictorSearch(
            job: job, codec: codec, seed: request.seed, cores: environment.cores, seconds: seconds, clock: environment.world.clock
        ) { [self] trial, newBest in
            let leading: Double = open.record.contest?.savedValue ?? -.infinity
            // Rounds that begin from a model as good as the saved one are judged as they would be without a stop.
            if trial.round == 0 && trial.value >= saved { saved = -.infinity }
            let kept: Predictor? = trial.value > saved ? newBest : nil
            if let kept {
                if kept.isSelfTrained, let replaced = try best(), !replaced.isSelfTrained {
                    try replaced.save(to: open.folder.givenPredictorFolder)
                }
                try kept.save(to: folder)
                open.record.contest?.savedValue = trial.value
            }
            var shown = open.trial(trial.name, value: trial.value, n: trial.n, seconds: trial.seconds, steps: trial.steps)
            shown.round = trial.round
            if let round = trial.round, round > 0 { shown.isKept = kept != nil }
            try open.add(shown)
            if let kept, trial.value < leading {
                let reason = kept.isSelfTrained ? "it has learned from more rows" : "its probabilities fit better"
                environment.notify("It replaces the best so far: their scores differ only within the noise, and \(reason).")
            }
        }
        search.blendsEncoders = !request.needsFastAnswers(to: job)
        search.scratchFolder = open.folder.url
        return search
    }

    /// Estimates the time for so many answers from a few.
    private func seconds(of answers: GreedyAnswers, forRows rows: Int) async throws -> Double {
        let sample = try answers.problems(.heldOut, atMost: 32)
        let began = open.watch.seconds
        _ = try await answers.episodes(on: sample)
        return (open.watch.seconds - began) * Double(rows) / Double(sample.count)
    }

    /// Lets the continued result's predictor compete, and returns the seconds of its test.
    func enter(earlier predictor: Predictor?) async throws -> Double {
        guard let predictor else { return 0 }
        let answers = answers(of: predictor)
        let began = open.watch.seconds
        let episodes = try await answers.episodes(on: try answers.problems(.heldOut, atMost: CountLimits.items))
        let seconds = open.watch.seconds - began
        let value = JobScoring(open.record.header).value(of: episodes)
        // The new predictor knows the new rows, which few held-out rows show, so it stays unless it is behind by a standard error.
        var isAhead = value > open.record.contest?.savedValue ?? -.infinity
        if isAhead, let new = try best() {
            let rival = try await self.answers(of: new).episodes(on: episodes.map(\.problem))
            isAhead = JobScoring(open.record.header).comparison(of: episodes, with: rival).pValue < 0.32
            if isAhead && keepsQuickest(with: rival, against: "earlier result", with: episodes) { isAhead = false }
        }
        if isAhead {
            try predictor.save(to: folder)
            open.record.contest?.savedValue = value
        }
        try open.add(open.trial("earlier result", value: value, n: episodes.count, seconds: seconds))
        return seconds * Double(open.job.job.answered(.sealed).count) / Double(episodes.count)
    }
}
