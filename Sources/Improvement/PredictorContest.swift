import Autodidact
import Composition
import Foundation
import Predictors
import Reports
import RunStore
import TaskLibrary
import Texts

/// The predictors' part of an improvement: their search, and the choice between the best of them and the language model.
struct PredictorContest {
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
    /// Keeps the predictor's answers to held-out rows from one comparison with the language model to the next.
    var evaluations = EvaluationCache()

    /// The most of the time limit that the search takes if a language model follows.
    ///
    /// It ends sooner once it stops gaining. While it does gain, a language model in the rest of the time has been far behind.
    static let searchShare = 0.8
    /// The same if none follows; the rest is for the baselines and the test.
    static let soleShare = 0.88
    /// The held-out rows on which any lead of the language model counts.
    private static let enoughRows = 200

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

    /// Whether the language model replaces the predictor, if it has this lead on `n` of all held-out rows.
    ///
    /// Any lead is enough over a predictor that is behind the base model.
    static func displaces(lead: Double, pValue: Double, n: Int, of all: Int, isBehindBase: Bool = false) -> Bool {
        lead > 1e-9 && (isBehindBase || n >= min(all, enoughRows) || pValue < 0.05)
    }

    /// The best predictor so far; nil if there is none, or if the language model has won.
    func best() throws -> Predictor? { Predictor.exists(in: folder) ? try Predictor(folder: folder, cores: environment.cores) : nil }

    /// The predictor of the continued result; nil if there is none.
    func earlier() throws -> Predictor? { try open.earlierWinner?.predictor(cores: environment.cores) }

    /// The answers of the predictor that a self-trained one has replaced; nil for other predictors, and for the continued result's.
    func beforeSelfTraining(of predictor: Predictor, earlier: Predictor?) throws -> GreedyAnswers? {
        let given = open.folder.givenPredictorFolder
        guard predictor.isSelfTrained, Predictor.exists(in: given), predictor.identity != earlier?.identity else { return nil }
        return answers(of: try Predictor(folder: given, cores: environment.cores))
    }

    func answers(of predictor: Predictor) -> GreedyAnswers {
        GreedyAnswers(family: open.task.family, policy: PredictorPolicy(predictor, header: open.record.header), isUnconstrained: true)
    }

    /// Runs the search unless it is finished; after a stop it starts again, and has to beat the predictor that was saved.
    ///
    /// - Parameter fetched: The encoders; nil to fetch them again.
    func search(with fetched: [EncoderSource]?) async throws {
        guard let state = open.record.contest, state.seconds == nil, let codec = open.record.header.codec else { return }
        let request = open.record.request
        let job = open.job.job
        var encoders = fetched ?? []
        if fetched == nil {
            var watch = open.watch
            encoders = try await request.fetchEncoders(for: job, environment: environment, pausing: &watch)
            open.watch = watch
        }
        let distils = request.prefer == .speed && PredictorSearch.expectsStudent(for: codec.kind, encoders: encoders.count)
        let left = max(0, state.deadline - (distils ? Self.studentShare * (state.deadline - state.began) : 0) - open.watch.seconds)
        if request.from ?? request.fromWinner != nil, let reason = Self.objection(toContinuing: job) {
            open.note("no cheap model was tried\(request.prefer == .speed ? ", so --prefer speed has no effect" : ""): \(reason)")
        } else if try !hasChosenForSpeed() {
            var search = newSearch(codec: codec, seconds: left)
            if left > 0 || state.trials.isEmpty {
                if left > 0 || request.means == .encoder {
                    environment.notify("Trying cheap models, for up to \(Figures.seconds(left))")
                } else {
                    // The model on words takes about a second, and often beats a language model that has so little time.
                    encoders = []
                    open.note("the language model needs all the time, so no encoder was tried; give it more --time, or add --by encoder")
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
        ) { trial, newBest in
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
            var shown = self.trial(trial.name, value: trial.value, n: trial.n, seconds: trial.seconds, steps: trial.steps)
            shown.round = trial.round
            if let round = trial.round, round > 0 { shown.isKept = kept != nil }
            try add(shown)
            if let kept, trial.value < leading {
                let reason = kept.isSelfTrained ? "it has learned from more rows" : "its probabilities fit better"
                environment.notify("It replaces the best so far: their scores differ only within the noise, and \(reason).")
            }
        }
        search.blendsEncoders = !request.needsFastAnswers(to: job)
        return search
    }

    /// Estimates the time for so many answers from a few.
    private func seconds(of answers: GreedyAnswers, forRows rows: Int) async throws -> Double {
        let sample = try answers.problems(.heldOut, atMost: 32)
        let began = open.watch.seconds
        _ = try await answers.episodes(on: sample)
        return (open.watch.seconds - began) * Double(rows) / Double(sample.count)
    }

    /// Extends the answers of the language model and a predictor to the problems, until their difference is clear or the time is over.
    private func answers(
        to problems: [Problem], by model: GreedyAnswers, and predictor: Predictor, known: (Problem) -> Episode?, seconds: Double
    ) async throws -> (own: [Episode], rival: [Episode], comparison: (lead: Double, pValue: Double)) {
        let scoring = JobScoring(open.record.header)
        let predicting = await answers(of: predictor).keeping(in: evaluations, as: predictor.identity)
        var own = problems.prefix { known($0) != nil }.compactMap(known)
        var rival: [Episode] = []
        var asked = 0
        var spent = 0.0
        var next = max(0, 16 - own.count)
        var comparison = (lead: 0.0, pValue: 1.0)
        repeat {
            let block = Array(problems.dropFirst(own.count).prefix(next))
            if !block.isEmpty {
                let began = open.watch.seconds
                asked += block.count { model.known($0) == nil }
                own += try await model.episodes(on: block)
                spent += open.watch.seconds - began
            }
            if rival.count < own.count {
                rival += try await predicting.episodes(on: Array(problems[rival.count..<own.count]))
            }
            comparison = scoring.comparison(of: own, with: rival)
            let affordable: Double = asked == 0 ? 16 : (seconds - spent) * Double(asked) / max(spent, 1e-9)
            next = seconds > spent ? Int(min(affordable, Double(own.count))) : 0
        } while own.count < problems.count && next >= 4 && comparison.pValue >= 0.01
        return (own, rival, comparison)
    }

    /// Decides whether the language model deserves more time after its brief trial; `known` and `seconds` are as in `choose`.
    func judge(_ model: GreedyAnswers, after stage: ImprovementResult.Stage, known: (Problem) -> Episode?, seconds: Double)
        async throws -> (isCatchingUp: Bool, heldOut: [Episode])
    {
        guard let predictor = try best() else { return (true, []) }
        let problems = try model.problems(.heldOut, atMost: CountLimits.items)
        let (own, rival, comparison) = try await answers(to: problems, by: model, and: predictor, known: known, seconds: seconds)
        let scoring = JobScoring(open.record.header)
        let (reached, target) = (scoring.value(of: own), scoring.value(of: rival))
        let goesOn = BriefTrial.isCatchingUp(
            start: stage.measured?.before ?? stage.before, reached: reached, predictor: target, pValue: comparison.pValue)
        environment.notify(
            "After a brief trial, the language model has \(scoring.text(of: reached)) and the \(predictor.name) "
                + "\(scoring.text(of: target)) on \(counted(own.count, "held-out row")), so training \(goesOn ? "goes on" : "ends").")
        return (goesOn, own)
    }

    /// Compares the language model with the best predictor on the same held-out rows, and removes the predictor if it loses.
    ///
    /// - Parameters:
    ///   - known: The language model's answer to a problem, if a gate has asked for it.
    ///   - base: The same of the base model, which the winner must not be behind.
    ///   - seconds: The time for further answers.
    /// - Returns: The predictor if it has won, and the language model's answers.
    func choose(against model: GreedyAnswers, known: (Problem) -> Episode?, base: (Problem) -> Episode?, seconds: Double)
        async throws -> (winner: Predictor?, heldOut: [Episode])
    {
        guard let predictor = try best() else { return (nil, []) }
        let problems = try model.problems(.heldOut, atMost: CountLimits.items)
        let (own, rival, comparison) = try await answers(to: problems, by: model, and: predictor, known: known, seconds: seconds)
        let scoring = JobScoring(open.record.header)
        let name = "language model"
        let training = open.record.stages.reduce(0.0) { $0 + $1.summary.seconds }
        open.record.contest?.trials.removeAll { $0.name == name }
        try add(trial(name, value: scoring.value(of: own), n: own.count, seconds: training, steps: nil))
        let figures = "the \(predictor.name) has \(scoring.text(of: scoring.value(of: rival))) on the same rows"
        let shared = rival.filter { base($0.problem) != nil }
        let isBehindBase = !shared.isEmpty && scoring.value(of: shared) < scoring.value(of: shared.compactMap { base($0.problem) })
        guard Self.displaces(lead: comparison.lead, pValue: comparison.pValue, n: own.count, of: problems.count, isBehindBase: isBehindBase)
        else {
            environment.notify("The language model is not \(comparison.lead > 1e-9 ? "clearly " : "")ahead: \(figures).")
            return (predictor, own)
        }
        if keepsQuickest(with: rival, against: name, with: own) { return (predictor, own) }
        environment.notify("The language model wins: \(figures).")
        try Predictor.remove(from: folder)
        return (nil, own)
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
        try add(trial("earlier result", value: value, n: episodes.count, seconds: seconds, steps: nil))
        return seconds * Double(open.job.job.answered(.sealed).count) / Double(episodes.count)
    }

    private func trial(_ name: String, value: Double, n: Int, seconds: Double, steps: Int?) -> ImprovementResult.Trial {
        let text = JobScoring(open.record.header).text(of: value)
        return ImprovementResult.Trial(name: name, value: value, text: text, n: n, seconds: seconds, steps: steps)
    }

    /// Records and reports a trial.
    private func add(_ trial: ImprovementResult.Trial) throws {
        open.record.contest?.trials.append(trial)
        try open.save()
        let start = trial.round.map { $0 == 0 ? "Best" : "Self-teaching," } ?? "Tried"
        let result = "\(trial.text) on \(counted(trial.n, "held-out row")), \(Figures.seconds(trial.seconds))"
        environment.notify("\(start) \(trial.title): \(result)")
    }
}
