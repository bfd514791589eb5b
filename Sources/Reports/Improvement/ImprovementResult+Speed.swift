import Autodidact

extension ImprovementResult {
    /// The outcome of `--prefer speed`: the quality that was given up, and the work that was saved.
    public struct Tradeoff: Sendable, Hashable, Codable {
        /// The predictor that answers.
        public let chosen: RatedPredictor
        /// The best predictor of the search; it is the chosen one if no quicker one was within the noise.
        public let best: RatedPredictor
        /// The held-out rows on which they were compared.
        public let n: Int

        package init(chosen: RatedPredictor, best: RatedPredictor, n: Int) {
            self.chosen = chosen
            self.best = best
            self.n = n
        }

        /// The outcome in a sentence.
        package var verdict: String {
            let rows = counted(n, "held-out row")
            if chosen == best { return "No quicker model was shown to be within the noise of the \(best.name) on \(rows)." }
            return "For speed, the \(chosen.name) replaces the \(best.name): it has \(chosen.text) instead of \(best.text) on \(rows), "
                + "with \(Figures.count(chosen.multiplications)) instead of \(Figures.count(best.multiplications)) multiplications "
                + "in an answer."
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
