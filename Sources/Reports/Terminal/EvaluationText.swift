// The text of `eval` on a terminal.

public import Autodidact

/// An evaluation on a terminal; a model named by its path is named by the last part of it.
public func evaluationText(model: String, task: String, result: EvaluationResult, color: TerminalColor) -> String {
    EvaluationText(task: task).text(of: .init(name: model, result: result), color: color)
}

/// Two models on the same problems, on a terminal; paths are shortened as far as they stay distinct.
public func comparisonText(
    task: String, incumbent: (name: String, result: EvaluationResult), candidate: (name: String, result: EvaluationResult),
    comparison: PairedComparison, color: TerminalColor
) -> String {
    EvaluationText(task: task).text(
        of: .init(name: candidate.name, result: candidate.result), against: .init(name: incumbent.name, result: incumbent.result),
        comparison: comparison, color: color)
}

/// The evaluation of one or two models as one table, which begins with the measure that the task is judged by.
package struct EvaluationText {
    /// An evaluated model.
    package struct Model {
        let name: String
        let result: EvaluationResult
        /// The job's measures of its greedy responses; those of a compared model hold the differences.
        let measures: [MeasuredValue]
        /// Whether it is a predictor, which neither samples nor writes tokens.
        let isPredictor: Bool

        package init(name: String, result: EvaluationResult, measures: [MeasuredValue] = [], isPredictor: Bool = false) {
            self.name = name
            self.result = result
            self.measures = measures
            self.isPredictor = isPredictor
        }
    }

    private let task: String
    private let noun: ProblemNoun
    /// The key of the job's primary measure; nil if that is accuracy.
    private let primaryMeasure: String?

    package init(task: String, noun: ProblemNoun = .problem, primaryMeasure: String? = nil) {
        self.task = task
        self.noun = noun
        self.primaryMeasure = primaryMeasure
    }

    /// The figures of one model.
    package func text(of model: Model, color: TerminalColor) -> String {
        let result = model.result
        let columns = [
            TextColumn(noun.count(result.outcomes.count, in: result.split)), TextColumn("", isRightAligned: true), TextColumn(""),
        ]
        let rows: [[StyledText]] = figures(of: model, among: [model]).map { [StyledText($0.name)] + $0.cells(.strong) }
        var lines = [StyledText("\(shortName(model.name)) on \(task)", .soft)] + table(columns: columns, rows: rows, indent: 2)
        var counts: [String] = []
        if !model.isPredictor {
            counts = ["\(Figures.count(result.tokens)) tokens", "\(Figures.plain(result.meanTokens)) for each sample"]
        }
        if !model.isPredictor || result.unscorable > 0 { counts.append("\(result.unscorable) unscorable") }
        if let cutOff = result.cutOff, cutOff > 0 { counts.append("\(cutOff) cut off") }
        if !counts.isEmpty { lines.append(StyledText("  " + counts.joined(separator: ", "), .soft)) }
        if let attempts = result.attempts { lines += AttemptTable(attempts).lines }
        return lines.map { $0.rendered(color) }.joined(separator: "\n")
    }

    /// The figures of two models on the same problems, and their differences.
    package func text(of candidate: Model, against incumbent: Model, comparison: PairedComparison, color: TerminalColor) -> String {
        let models = [incumbent, candidate]
        let names = shortNames(models.map(\.name))
        let count = noun.count(incumbent.result.outcomes.count, in: incumbent.result.split)
        let facts: [[StyledText]] = differences(comparison, between: models).map { [StyledText($0.0, .soft), StyledText($0.1)] }
        var lines = [StyledText("\(names[1]) against \(names[0]) on \(task)", .soft)]
        lines += scoreTable(
            before: figures(of: incumbent, among: models), after: figures(of: candidate, among: models), heads: (count, names[0], names[1]))
        lines += attemptLines(incumbent.result, candidate.result, names: (names[0], names[1])) + [StyledText()]
        lines += table(columns: [TextColumn(""), TextColumn("")], rows: facts, indent: 2)
        return lines.map { $0.rendered(color) }.joined(separator: "\n")
    }

    private func showsAccuracy(of models: [Model]) -> Bool {
        MeasuredValue.showsAccuracy(besidePrimary: primaryMeasure) || models.contains { $0.measures.isEmpty }
    }

    /// A model's column of the table, with an empty cell for a measure that only the other model has.
    private func figures(of model: Model, among models: [Model]) -> [TerminalFigure] {
        let scores = Scores(model.result)
        let isSampled = models.contains { !$0.isPredictor && !$0.result.isOnlyGreedy }
        let listed: [MeasuredValue] = models.first { !$0.measures.isEmpty }?.measures ?? []
        let measures = listed.map { measure -> TerminalFigure in
            let own = model.measures.first { $0.key == measure.key }
            return TerminalFigure(
                name: measure.name + (isSampled ? ", greedy" : ""), value: own?.text ?? "", interval: own?.intervalText ?? "")
        }
        guard showsAccuracy(of: models) else { return measures }
        let accuracy = isSampled ? scores.forTerminal : scores.withoutSamples
        return primaryMeasure == nil ? accuracy + measures : measures + accuracy
    }

    /// The paired differences as labelled lines, in the order of the table; the incumbent is the first model.
    private func differences(_ comparison: PairedComparison, between models: [Model]) -> [(String, String)] {
        let measures = models[0].measures.compactMap { measure -> (String, String)? in
            guard let difference = measure.differenceText, let pValue = measure.pValue else { return nil }
            return ("difference in \(measure.name)", "\(difference), \(PlainWords.verdict(pValue: pValue, beside: measure.difference))")
        }
        var accuracy = comparisonFacts(comparison, hasGreedy: models.allSatisfy(\.result.hasGreedy), noun: noun)
        let legend = accuracy.removeLast()
        guard showsAccuracy(of: models) else { return measures + [legend] }
        if !measures.isEmpty { accuracy[0].0 = "difference in accuracy" }
        if models.allSatisfy(\.isPredictor), let greedy = accuracy.firstIndex(where: { $0.0 == "greedy" }) {
            accuracy[greedy].0 = "answers"
        }
        return (primaryMeasure == nil ? accuracy + measures : measures + accuracy) + [legend]
    }
}

/// A named value with its interval, formatted for a terminal's table.
struct TerminalFigure {
    let name: String
    let value: String
    let interval: String

    func cells(_ style: StyledText.Style) -> [StyledText] { [StyledText(value, style), StyledText(interval, .soft)] }
}

extension TerminalFigure {
    fileprivate init(_ name: String, share: Estimate) {
        self.init(name: name, value: Figures.percent(share.value), interval: Figures.interval(share))
    }
}

extension EvaluationResult {
    /// Whether the only sample is the greedy response, as at temperature 0.
    var isOnlyGreedy: Bool { temperature == 0 && hasGreedy }
}

extension Scores {
    /// The figures of a terminal's table, which shows a greedy response once.
    var forTerminal: [TerminalFigure] {
        if result.isOnlyGreedy { return withoutSamples }
        var rows = [TerminalFigure("accuracy, sampled", share: meanAtK)]
        if k > 1 { rows.append(TerminalFigure("solved in \(k) tries", share: passAtK)) }
        if hasGreedy { rows.append(TerminalFigure("accuracy, greedy", share: greedy)) }
        return rows + taskMeasures
    }

    fileprivate var withoutSamples: [TerminalFigure] { [TerminalFigure("accuracy", share: greedy)] + taskMeasures }

    private var taskMeasures: [TerminalFigure] { measures.map { TerminalFigure($0.name, share: $0.estimate) } }
}
