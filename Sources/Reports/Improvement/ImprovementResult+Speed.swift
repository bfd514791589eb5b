import Autodidact

extension ImprovementResult {
    /// The outcome of `--prefer speed`: the quality that was given up, and the work that was saved.
    public struct Tradeoff: Sendable, Hashable, Codable {
        /// The predictor that answers.
        public let chosen: RatedPredictor
        /// The best predictor of the search; it is the chosen one if no quicker one was within the noise.
        public let best: RatedPredictor
        /// The best of the quicker predictors, if all of them were refused.
        public let closest: RatedPredictor?
        /// The held-out rows on which they were compared.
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

    /// A predictor's quality and work on the held-out rows.
    public struct RatedPredictor: Sendable, Hashable, Codable {
        /// The model, such as `blend of 2 models`.
        public let name: String
        /// Its primary measure, or its accuracy.
        public let value: Double
        /// That value for people.
        public let text: String
        /// The mean number of multiplications by weights in an answer.
        public let multiplications: Int

        package init(name: String, value: Double, text: String, multiplications: Int) {
            self.name = name
            self.value = value
            self.text = text
            self.multiplications = multiplications
        }
    }
}
