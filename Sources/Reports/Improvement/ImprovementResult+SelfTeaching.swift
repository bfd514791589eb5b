import Autodidact
import Systems

extension ImprovementResult {
    /// The baseline for measuring the gain from self-teaching, in which a model trains on its own answers.
    public struct SelfTeaching: Sendable, Hashable, Codable {
        /// The score of the winning model before self-teaching, on the same test rows as `after`.
        ///
        /// Nil if the winner did no self-teaching, or if no stage trained on the file's answers alone.
        public let givenAlone: Score?

        package init(givenAlone: Score?) { self.givenAlone = givenAlone }
    }

    /// The gain of self-teaching in words; nil if the rows gave no occasion for it.
    package var selfTeachingVerdict: String? {
        guard let selfTeaching else { return nil }
        if let given = selfTeaching.givenAlone, case let measured = primary(given), let gain = measured.differenceText {
            let doubt = (measured.pValue ?? 1) < Self.level ? "" : ", which is within the noise"
            let change = "Self-teaching changed the \(measured.name) by \(gain) on \(given.n) test rows\(doubt)."
            return change + controlCaveat + readingAdvice
        }
        if let winner {
            let reason = keepsEarlier == true ? "is that of the earlier result" : "learned only the given answers"
            return "Self-teaching added nothing: the \(winner) \(reason)."
        }
        let own = stages.filter(\.isSelfTeaching)
        if own.isEmpty { return "Self-teaching added nothing: the language model had no stage of it." }
        if !own.contains(where: \.isPromoted) { return "Self-teaching added nothing: no stage of it was kept.\(controlCaveat)" }
        return "The gain of self-teaching is not measured separately, since no kept stage learned given answers alone.\(readingAdvice)"
    }

    /// The stages on the given answers.
    private var fineTuning: [Stage] { stages.filter { $0.recipe == SFT.card.slug } }

    /// A further sentence if a language model has won: whether validation or the plan ended its training on the given answers.
    private var controlCaveat: String {
        guard winner == nil, fineTuning.contains(where: \.isPromoted), let last = fineTuning.last else { return "" }
        // A safety check may have refused a stage that gained.
        if !last.isPromoted && last.scoreAfter <= last.scoreBefore {
            return " More training on the given answers alone gained nothing on \(counted(last.n, "held-out row"))."
        }
        let seconds: Double = fineTuning.filter(\.isPromoted).map(\.seconds).reduce(0, +)
        return " The given answers alone had \(Figures.seconds(seconds)), and may reach more with all the time."
    }

    /// Further sentences if a language model has won that learned responses which it had found itself.
    private var readingAdvice: String {
        guard winner == nil, let count = stages.filter(\.isPromoted).compactMap(\.foundResponses).last else { return "" }
        return " The model learned its own responses to at least \(counted(count, "row")). Some may be unsound, so read them; "
            + "export --problems saves them."
    }

    /// The held-out results of the winner's rounds of self-teaching; nil if it had none, or no start to compare them with.
    var roundsPlot: RoundsPlot? {
        if winner != nil {
            // A resumed search counts its rounds anew.
            let all: [Trial] = (trials ?? []).filter { $0.round != nil }
            let starts: [Int] = all.indices.filter { all[$0].round == 0 }
            let attempts: [ArraySlice<Trial>] = zip(starts, starts.dropFirst() + [all.count]).map { all[$0..<$1] }
            guard keepsEarlier != true, let tried = attempts.last(where: { $0.contains { $0.isKept == true } }) ?? attempts.last,
                tried.count > 1
            else { return nil }
            let rounds = tried.map { RoundsPlot.Round(value: $0.value, text: $0.text, isKept: $0.isKept ?? true) }
            return RoundsPlot(rounds: rounds, measure: primary(after).name, n: tried[tried.startIndex].n)
        }
        // A plot from the base model would show the gain of the given answers as that of self-teaching.
        if stages.contains(where: { $0.isPromoted && $0.replacesFineTuning }) { return nil }
        if !fineTuning.isEmpty, !fineTuning.contains(where: \.isPromoted) { return nil }
        let own = stages.filter { $0.isSelfTeaching && !$0.replacesFineTuning }
        guard let first = own.first else { return nil }
        let start: Double = first.scoreBefore
        let points: [(value: Double, isKept: Bool)] = [(start, true)] + own.map { ($0.scoreAfter, $0.isPromoted) }
        let rounds = points.map { RoundsPlot.Round(value: $0.value, text: Figures.percent($0.value), isKept: $0.isKept) }
        return RoundsPlot(rounds: rounds, measure: first.measured == nil ? accuracyName : primary(after).name, n: own.map(\.n).min() ?? 0)
    }
}

extension ImprovementResult.Stage {
    /// Whether it trained on responses or problems that nobody gave.
    package var isSelfTeaching: Bool { !writesNotes && ![SFT.card.slug, DPO.card.slug].contains(recipe) }

    /// Whether it learned the given answers together with its own, in place of a stage on them alone.
    fileprivate var replacesFineTuning: Bool { [ASPL.card.slug, SelfInstruct.card.slug].contains(recipe) }
}
