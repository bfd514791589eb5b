import Autodidact
import Composition
import Predictors
import Reports
import RunStore
import TaskLibrary

// `--prefer speed`: the quickest predictor within the noise takes the place of the best.
extension PredictorContender {
    /// The recorded choice.
    struct SpeedChoice: Sendable, Codable {
        let tradeoff: ImprovementResult.Tradeoff
        /// The identity of the predictor that the chosen one replaces; nil if the best one stays.
        let replaced: String?
    }

    /// The share of the search that is kept back for students; any language model gets the time that they leave.
    static let studentShare = 0.3

    /// Whether the choice is recorded and its predictor is saved; a second choice would give up more.
    func hasChosenForSpeed() throws -> Bool {
        guard let choice = open.record.contest?.speed else { return false }
        return try choice.replaced == nil || best()?.identity != choice.replaced
    }

    /// Saves the quickest predictor that is within the noise of the saved one; a student may learn until the deadline.
    func chooseForSpeed(after search: PredictorSearch, deadline: Double) throws {
        guard let saved = try best() else { return open.note("--prefer speed has no effect, since no predictor was trained") }
        let (chosen, best, closest, note) = try search.quickest(beside: saved) { deadline - open.watch.seconds }
        if let note { open.note(note) }
        if open.record.request.sure != nil && saved.hasEncoder && !chosen.predictor.hasEncoder {
            open.note("without an encoder, --sure finds unfamiliar prompts by their words and length, and misses more that are off topic")
        }
        let scoring = JobScoring(open.record.header)
        func shown(_ rated: PredictorSearch.Rated) -> ImprovementResult.RatedPredictor {
            ImprovementResult.RatedPredictor(
                name: rated.predictor.name, value: rated.value, text: scoring.text(of: rated.value), multiplications: rated.multiplications)
        }
        let tradeoff = ImprovementResult.Tradeoff(
            chosen: shown(chosen), best: shown(best), closest: closest.map(shown), n: open.job.job.answered(.heldOut).count)
        let isReplaced = chosen.predictor.identity != saved.identity
        open.record.contest?.speed = SpeedChoice(tradeoff: tradeoff, replaced: isReplaced ? saved.identity : nil)
        try open.save()
        if isReplaced { try chosen.predictor.save(to: open.folder.predictorFolder) }
        open.record.contest?.savedValue = chosen.value
        open.environment.notify(tradeoff.verdict)
    }

    /// Whether the predictor that was chosen for speed stays, although a rival has won against it; the decision is noted.
    ///
    /// It stays if the rival does not lead the best predictor either, or if it is within the noise of the rival too.
    func keepsQuickest(with episodes: [Episode], against rival: String, with others: [Episode]) -> Bool {
        guard let tradeoff = open.record.contest?.speed?.tradeoff else { return false }
        let scoring = JobScoring(open.record.header)
        let (own, reached) = (scoring.value(of: episodes), scoring.value(of: others))
        let error = scoring.standardError(of: others, against: episodes)
        let stays =
            reached - own <= tradeoff.best.value - tradeoff.chosen.value + 1e-9
            || SpeedRule.accepts(lag: reached - own, standardError: error, rows: episodes.count)
        let figures = "the \(rival) has \(scoring.text(of: reached)) and the \(tradeoff.chosen.name) \(scoring.text(of: own))"
        open.note("--prefer speed: \(figures), " + (stays ? "which is close enough" : "which is too far behind, so the \(rival) answers"))
        return stays
    }
}
