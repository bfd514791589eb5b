extension ImprovementResult {
    /// What the model gained from its own answers.
    public struct SelfTeaching: Sendable, Hashable, Codable {
        /// The stages of self-teaching that ran.
        public let stages: Int
        /// How many of them were kept.
        public let keptStages: Int
        /// The model before those stages, on the same test rows as `after`; nil if none was kept, if a predictor won, or if no stage
        /// had learned the given answers alone.
        public let givenAlone: Score?

        package init(stages: Int, keptStages: Int, givenAlone: Score?) {
            self.stages = stages
            self.keptStages = keptStages
            self.givenAlone = givenAlone
        }
    }

    /// The gain of self-teaching in a sentence; nil if the rows gave no occasion for it.
    package var selfTeachingVerdict: String? {
        guard let selfTeaching else { return nil }
        if let winner { return "Self-teaching added nothing: the \(winner) learned only the given answers." }
        if selfTeaching.stages == 0 { return "Self-teaching added nothing: no stage of it ran." }
        if selfTeaching.keptStages == 0 { return "Self-teaching added nothing: no stage of it was kept." }
        guard let given = selfTeaching.givenAlone, case let measured = primary(given), let gain = measured.differenceText else {
            return "The gain of self-teaching is not measured separately, since no kept stage learned given answers alone."
        }
        let doubt = (measured.pValue ?? 1) < Self.level ? "" : ", which is within the noise"
        return "Self-teaching changed the \(measured.name) by \(gain) on \(given.n) test rows\(doubt)."
    }
}
