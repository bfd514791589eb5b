import Autodidact
import Texts

extension WordShift {
    /// The section of the report that has a row for each word.
    static let wordSection = "word"

    /// The most words that are tested, the most frequent ones; each further test raises all adjusted p-values.
    private static let mostWords = 200

    /// Reports the importance of the parts of the prompts and of their frequent words; significant and large changes come first.
    package func report(model: String, task: String) -> AnalysisReport {
        let counts = prompts.flatMap { Set($0.words.words) }.tally
        let frequent = counts.filter { $1 >= AnalysisTable.fewestProblems }.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map(\.key)
        var parts = PromptWords.Part.allCases.map { part in (part.rawValue, shares { $1 == part }) }
        if counts.values.contains(where: { $0 < prompts.count }) {
            parts.append(("words that all prompts have", shares { word, _ in counts[word] == prompts.count }))
        }
        let words = Self.rows(
            Self.wordSection, frequent.prefix(Self.mostWords).map { word in (word.shown, shares { own, _ in own == word }) })
        func rank(_ row: Row) -> (Int, Double) { (row.change.isSignificant ? 1 : 0, abs(row.change.estimate?.value ?? 0)) }
        let ranked = words.sorted { rank($0) > rank($1) }
        var notes = Omission.allCases.compactMap { reason in
            omitted[reason].map { "left out \(counted($0, "problem")): \(reason.rawValue)" }
        }
        if frequent.count > words.count { notes.append("tested the \(words.count) most frequent of \(frequent.count) words") }
        notes.append("importance is a word's share of its prompt's attribution density; it shows sensitivity, not cause")
        return AnalysisReport(
            InstructionTuningShiftStudy.slug, model: model, task: task, n: prompts.count,
            figures: (Self.rows("part of the prompt", parts) + ranked).flatMap { [$0.before, $0.after, $0.change] },
            conclusion: Self.conclusion(from: ranked.map(\.change)), notes: notes)
    }

    private typealias Row = (before: AnalysisFigure, after: AnalysisFigure, change: AnalysisFigure)

    private static func rows(_ section: String, _ subjects: [(String, [(before: Double, after: Double)])]) -> [Row] {
        let (table, present) = (AnalysisTable(section: section), subjects.filter { !$1.isEmpty })
        let changes = table.differences("change", present.map { ($0, $1.map(\.after), $1.map(\.before)) })
        return zip(present.map(\.1), changes).map { shares, change in
            let subject = change.subject
            return (
                table.share(subject, "before", of: shares.map(\.before)), table.share(subject, "after", of: shares.map(\.after)), change
            )
        }
    }

    private static func conclusion(from changes: [AnalysisFigure]) -> String {
        guard !changes.isEmpty else {
            return "No word was tested, since none is in \(AnalysisTable.fewestProblems) explained prompts; raise --problems."
        }
        let sentences = [("more", changes.filter(\.isGain)), ("less", changes.filter(\.isLoss))].filter { !$1.isEmpty }.map { way, words in
            let rest = words.count > 8 ? " and \(words.count - 8) more" : ""
            return "Words that count \(way) after training: \(words.prefix(8).map { "'\($0.subject)'" }.joined(separator: ", "))\(rest)."
        }
        return sentences.isEmpty
            ? "No change of importance is shown for the \(counted(changes.count, "tested word"))." : sentences.joined(separator: " ")
    }
}

extension AnalysisReport {
    /// The report of a `WordShift` with its first words alone, and a note if there are more.
    package func keepingWords(_ count: Int) -> AnalysisReport {
        let words = figures.filter { $0.section == WordShift.wordSection }, kept = words.prefix(3 * count)
        return AnalysisReport(
            analysis, model: model, task: task, n: n, figures: figures.filter { $0.section != WordShift.wordSection } + kept,
            conclusion: conclusion, notes: notes + (kept.count < words.count ? ["--json lists all \(words.count / 3) tested words"] : []))
    }

    fileprivate init(
        _ analysis: String, model: String, task: String, n: Int, figures: [AnalysisFigure], conclusion: String, notes: [String]
    ) {
        (self.analysis, self.model, self.task, self.n, k) = (analysis, model, task, n, nil)
        (self.figures, self.conclusion, self.notes, episodes) = (figures, conclusion, notes, nil)
    }
}
