import Autodidact

extension ImprovementResult {
    /// The outcome of `--prefer speed`: the chosen predictor beside the most accurate one.
    public struct Tradeoff: Sendable, Hashable, Codable {
        /// The predictor that was chosen, and that gives the answers.
        public let chosen: RatedPredictor
        /// The predictor with the best held-out score; it equals `chosen` if no faster predictor scored close enough to it.
        public let best: RatedPredictor
        /// The best of the faster predictors; nil unless all of them scored too low to be chosen.
        public let closest: RatedPredictor?
        /// The number of held-out rows on which the predictors were compared.
        public let n: Int

        package init(chosen: RatedPredictor, best: RatedPredictor, closest: RatedPredictor? = nil, n: Int) {
            self.chosen = chosen
            self.best = best
            self.closest = closest
            self.n = n
        }

        /// The outcome for people.
        package var verdict: String {
            if chosen != best { return "For speed, the \(chosen.name) replaces the \(best.name): it has \(figures(of: chosen))." }
            guard let closest else {
                return "No quicker model was found: the search has none that saves a tenth of the multiplications of the \(best.name)."
            }
            return "No quicker model was shown to be within the noise of the \(best.name). The closest, the \(closest.name), has "
                + "\(figures(of: closest)). More rows may let it catch up, or show that its lag is small."
        }

        private func figures(of quick: RatedPredictor) -> String {
            "\(quick.text) instead of \(best.text) on \(counted(n, "held-out row")), with \(Figures.count(quick.multiplications)) "
                + "instead of \(Figures.count(best.multiplications)) multiplications in an answer"
        }
    }

    /// A predictor's score and computational cost on the held-out rows.
    public struct RatedPredictor: Sendable, Hashable, Codable {
        /// The model, such as `blend of 2 models`.
        public let name: String
        /// The predictor's held-out score: the job's primary measure, or accuracy if the job has none.
        public let value: Double
        /// `value`, formatted for display.
        public let text: String
        /// The mean number of multiplications by model weights that one answer takes.
        public let multiplications: Int

        package init(name: String, value: Double, text: String, multiplications: Int) {
            self.name = name
            self.value = value
            self.text = text
            self.multiplications = multiplications
        }
    }
}
