// The claim that the final test supports, by the job's primary measure.

import Autodidact

extension ImprovementResult {
    /// The level of the final test.
    static let level = 0.05

    /// The model or baseline that `before` measures.
    var startName: String { from != nil ? "earlier result" : stages.isEmpty && winner != nil ? before.name : "base model" }

    /// A score by the measure that carries the claim.
    func primary(_ score: Score) -> MeasuredValue {
        score.measures?.first { $0.key == primaryMeasure } ?? score.accuracy(named: accuracyName)
    }

    /// The name of the share of answers that equal the given ones.
    var accuracyName: String { isAgreement == true ? "agreement" : "accuracy" }

    /// Whether the test shows a score to be ahead of the improved model; the interval is too narrow if only a few rows differ.
    func beatsImprovedModel(_ score: Score) -> Bool {
        let measured = primary(score)
        return (measured.difference?.value ?? 0) < 0 && (measured.pValue ?? 1) < Self.level
    }

    /// Sets `isProved`, `rival` and `rowsToDecide` from the scores.
    ///
    /// - Parameter rivals: The names of the trivial baselines.
    package mutating func settleClaim(rivals: [String] = []) {
        let measured = primary(before)
        let strongest = baselines.filter { rivals.contains($0.name) }.max { primary($0).value.value < primary($1).value.value }
        if let strongest, case let value = primary(strongest).value.value, value > 0 {
            rival = value > measured.value.value || value >= primary(after).value.value ? strongest.name : nil
        }
        isProved = false
        guard let difference = measured.difference, let p = measured.pValue else { return }
        isProved = p < Self.level && difference.value > 0
        let size = abs(difference.value)
        guard p >= Self.level, size > 1e-6 else { return }
        // A power of 80 % needs a difference of 2.8 standard errors, and in McNemar's exact test about eight rows that differ.
        let ratio: Double = 2.8 * (difference.high - difference.low) / 3.92 / size
        let rows: Double = Double(before.n) * max(2, ratio * ratio)
        let fewest: Double = primaryMeasure == nil ? 8 / size : 0
        rowsToDecide = 10 * Int((min(1e9, max(rows, fewest)) / 10).rounded())
    }

    /// The conclusion about the model, in a few words.
    public var headline: String {
        if let strongest = strongestBeaten {
            return "Better than the \(strongest.name) and the \(startName)\(measureInWords) on rows it had never seen" + reservation
        }
        guard let other = baselines.first(where: { $0.name == rival }) else { return headlineBesideStart }
        let measured = primary(other)
        let lead = measured.difference?.value ?? 0
        let isClear = (measured.pValue ?? 1) < Self.level
        guard isChanged && isProved == true else {
            let standing = lead < 0 ? "is ahead" : lead == 0 ? "does as well" : isClear ? nil : "is not clearly behind"
            return headlineBesideStart + (standing.map { "; the \(other.name) \($0)" } ?? "")
        }
        let rows = "\(other.name)\(measureInWords) on rows it had never seen"
        if isClear && lead > 0 { return "Better than the \(startName) and the \(rows)" + reservation }
        let standing = isClear ? "Worse than" : lead > 0 ? "Not clearly ahead of" : lead < 0 ? "Slightly behind" : "Level with"
        return "\(standing) the \(rows), though better than the \(startName)" + reservation
    }

    /// The strongest baseline that the improved model clearly beats, if a weaker baseline stands in for the base model; else nil.
    ///
    /// It is also nil if the lead over the rival is not clear, since the headline must then say so.
    private var strongestBeaten: Score? {
        func isBeaten(_ score: Score) -> Bool { (primary(score).difference?.value ?? 0) > 0 && (primary(score).pValue ?? 1) < Self.level }
        guard from == nil, startName != "base model", isChanged, isProved == true,
            baselines.allSatisfy({ $0.name != rival || isBeaten($0) })
        else { return nil }
        let stronger = baselines.filter { isBeaten($0) && primary($0).value.value > primary(before).value.value }
        return stronger.max { primary($0).value.value < primary($1).value.value }
    }

    private var measureInWords: String { primaryMeasure == nil && isAgreement != true ? "" : " in \(primary(before).name)" }

    private var headlineBesideStart: String {
        guard isChanged else {
            return keepsEarlier == true
                ? "Unchanged: the earlier result is ahead on the held-out rows" : "Unchanged: no stage was kept"
        }
        let measured = primary(before)
        let measure = measureInWords
        let gain = measured.difference?.value ?? 0
        if let p = measured.pValue, p < Self.level {
            return "\(gain > 0 ? "Better" : "Worse") than the \(startName)\(measure) on rows it had never seen"
                + (gain > 0 ? reservation : "")
        }
        guard isProved != nil else { return "No improvement shown on the test rows" }
        guard let rowsToDecide else { return "Gain not proved: level with the \(startName)\(measure) on \(before.n) test rows" }
        return "Gain not proved: \(gain > 0 ? "ahead of" : "behind") the \(startName)\(measure), but within the noise of \(before.n) "
            + "test rows; a difference of this size takes about \(Self.rounded(rowsToDecide)) test rows to prove"
    }

    /// A rough estimate, with two significant digits.
    private static func rounded(_ count: Int) -> Int {
        var unit = 1
        while count / unit >= 100 { unit *= 10 }
        return (count + unit / 2) / unit * unit
    }

    /// The end of the headline if a continued model has lost on a group of rows, or if its old labels were not tested.
    private var reservation: String {
        let groups = groups ?? []
        if let lost = groups.first(where: { beatsImprovedModel($0.before) }) { return ", but worse on the \(lost.name)" }
        let names = groups.map(\.name)
        return names.contains("new labels") && !names.contains("old labels") ? ", but not tested on the old labels" : ""
    }

    /// A sentence for each baseline that is at least as good as the improved model.
    public var baselineVerdicts: [String] {
        let own = primary(after)
        return baselines.compactMap { baseline -> String? in
            let other = primary(baseline)
            guard other.value.value >= own.value.value, other.value.value > 0, baseline.name != winner else { return nil }
            let figures = (primaryMeasure == nil ? "" : "\(own.name) ") + "\(other.text) against \(own.text)"
            if other.value.value == own.value.value { return "The \(baseline.name) does as well as the model: \(figures)." }
            guard beatsImprovedModel(baseline) else { return "The \(baseline.name) is ahead, but within the noise: \(figures)." }
            return "The \(baseline.name) wins: \(figures). \(remedy)."
        }
    }

    private var remedy: String {
        if winner != nil { return "Give it more time or more rows" }
        let own = budget == nil ? "Give the model more time or take a larger one" : "Take a larger model or --teacher"
        return own + (encoderCommand == nil ? "" : "; or use --by predictor, which keeps the best predictor")
    }
}

extension ImprovementResult.Score {
    /// The accuracy in the form of the other measures.
    func accuracy(named name: String) -> MeasuredValue {
        var measured = MeasuredValue(
            key: "accuracy", name: name, text: Figures.percent(accuracy.value), value: accuracy, difference: difference,
            pValue: pValue)
        measured.intervalText = Figures.interval(accuracy)
        measured.differenceText = difference.map { "\(Figures.signed($0.value)) \(Figures.interval($0))" }
        return measured
    }
}

extension MeasuredValue {
    /// The value with its interval.
    var fullText: String { intervalText.map { "\(text) \($0)" } ?? text }
}
