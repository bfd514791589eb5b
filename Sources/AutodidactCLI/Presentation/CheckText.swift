import Autodidact
import Composition
import Reports
import TaskLibrary
import Texts

/// The most causes of faults that are listed.
private let shownFaults = 20
/// The most lines of refused answers that are listed.
private let shownRefusals = 5

/// The sizes of the splits as text, given by the splits' names in JSON.
private func splitText(_ sizes: [String: Int]) -> String {
    Split.allCases.map { "\(sizes[$0.rawValue] ?? 0) \($0.nameForRows)" }.joined(separator: ", ")
}

extension TaskExamination {
    private var judge: RowVerifierCard.Judge? { VerifierName(verifier)?.kind.card.judge }

    /// The checks of the verifier, as text.
    private var trial: String {
        if judge == .program, checkedAnswers > 0 {
            let scope = checkedAnswers < problems ? "; it was not asked about the other rows" : ""
            return "asked about blank responses, and accepts \(acceptedAnswers) of \(counted(checkedAnswers, "answer"))" + refusals + scope
        }
        if checkedAnswers == problems { return "accepts \(acceptedAnswers) of \(counted(problems, "answer"))" + refusals }
        if checkedAnswers == 0 { return madeUpTrial }
        if judge == .model {
            return "accepts \(acceptedAnswers) of \(counted(checkedAnswers, "answer")) that it was asked about" + refusals
        }
        return "accepts \(acceptedAnswers) of \(counted(checkedAnswers, "solution")), and no blank response to the rows that state none"
    }

    /// The checks of the verifier if no row has a solution, as text.
    private var madeUpTrial: String {
        let field = (VerifierName(verifier)?.kind ?? CommandRowVerifier.self).card.solution
        let remedy = "write a right one into field '\(field)' of a row to have it tried"
        guard let acceptedExample else { return "asked about blank responses only, and not seen to accept any other: \(remedy)" }
        let rows = acceptedExamples == problems ? "every row" : "\(acceptedExamples) of \(counted(problems, "row"))"
        return "can accept a response to \(rows), such as '\(String(acceptedExample.prefix(60)).shown)'; \(remedy)"
    }

    /// The first lines whose answers are rejected, as text.
    private var refusals: String {
        if refusedAnswers.isEmpty { return "" }
        let first = refusedAnswers.prefix(shownRefusals).map(String.init).joined(separator: ", ")
        return ", not \(refusedAnswers.count == 1 ? "that of \(unit)" : "those of \(unit)s") \(first)"
            + (refusedAnswers.count > shownRefusals ? " …" : "")
    }

    /// A note on the judge's errors if a run would accept it; nil if it made none.
    private var judgeNote: String? {
        guard refusal == nil, !refusedAnswers.isEmpty, judge == .model else { return nil }
        let share = Figures.percent(Double(acceptedAnswers) / Double(checkedAnswers))
        return "the judge accepts \(share) of the answers that it was asked about; read the rows of the others, and say in a "
            + "rubric what it misses"
    }

    /// A note that few held-out rows can show only large gains; nil if there are enough.
    private var heldOutNote: String? {
        let heldOut = (preview?.splits ?? splits)[Split.heldOut.rawValue] ?? 0
        guard refusal == nil, let gain = Self.smallestGain(on: heldOut), gain >= 0.125 else { return nil }
        return "\(ProblemNoun.row.count(heldOut)) can mostly show only gains of \(Int((gain * 20).rounded()) * 5) points or more; a file "
            + "of 700 rows can show gains of 10 points"
    }

    /// The number of faulty rows as text; it avoids "none" if a run would refuse the file for another reason.
    private var faultCount: String {
        if !faults.isEmpty { return "\(faults.count)" }
        if refusal == nil {
            return preview == nil
                ? "none that would stop 'run' or 'eval'"
                : "none found, but a misread file may have none either: confirm the job, the columns and the row above"
        }
        // A run begins with any judge that answers.
        return "every row can be read, but "
            + (judge == .model ? "see the error" : "a run would refuse the file: see the error")
    }

    /// The near duplicates and their splits, as text.
    private func likenessText(_ first: Likeness) -> String {
        let leaks = likenesses.count { $0.isLeak }
        let pair = "\(unit) \(first.line) and \(unit) \(first.earlier)"
        guard leaks > 0 else { return "\(likenesses.count) (\(pair)), each in the split of its original" }
        return "\(likenesses.count), of which \(leaks) across splits\(preview?.splits == splits ? "" : " of 'run' and 'eval'") (\(pair), "
            + "\(first.split.nameForRows) and \(first.earlierSplit.nameForRows)): leave one of each out"
    }

    /// The first lines, in which `improve` itself would describe the job.
    private var lead: [String] {
        let notes: [String] = preview?.notes.map { "note: " + $0 } ?? []
        return ["How 'autodidact improve' would read \(file.shown):", PlainWords.sentence(job)] + (preview?.example ?? []) + notes
    }

    /// The table rows on the split of `improve`, and on that of `run` and `eval` if it differs.
    private var splitRows: [[String]] {
        func text(_ sizes: [String: Int]) -> String { "\(sizes.values.reduce(0, +)): \(splitText(sizes))" }
        guard let preview else { return [["rows", "\(text(splits)), in 'run' and 'eval'"]] }
        let others = preview.splits == splits ? [] : [["", "'run' and 'eval' have another split, of \(text(splits))"]]
        return [["rows", text(preview.splits)]] + others
    }

    private func share(_ estimate: Estimate) -> String {
        "\(Figures.percent(estimate.value)) \(Figures.interval(estimate))"
    }

    /// The findings as text.
    func text(color: TerminalColor) -> String {
        let again = repetitions.first.map { "\(repetitions.count) left out (\(unit) \($0.line) repeats \(unit) \($0.earlier))" }
        var rows = splitRows
        if levels.count > 1 {
            rows.append(["levels", levels.map { "\($0.number) (\(PlainWords.aboutRows($0.summary)))" }.joined(separator: ", ")])
        }
        rows.append(["verifier", "\(verifier), \(trial)"])
        if let again { rows.append(["repetitions", again]) }
        if let firstProblem, preview?.example.isEmpty != false { rows.append(["first row", firstProblem.text]) }
        if let ranking { rows.append(ranking.row) }
        if let guessedEncoding, let guessedText {
            rows.append(["encoding", "read as \(guessedEncoding), as in '\(guessedText.shown)'; if that is wrong, save it as UTF-8"])
        }
        if let first = omissions.first {
            rows.append(["left out", "\(omissions.count) that cannot be used (\(unit) \(first.line): \(first.message))"])
        }
        if let votedBy { rows.append(["votes", VotedAnswers.sentence(by: votedBy)]) }
        if let answers {
            rows.append(["different answers", answers.map { "\($0.answer.shown) \($0.rows)" }.joined(separator: ", ")])
        }
        if let lines = answersComparedAsText, let first = lines.first {
            rows.append(["answers", "\(lines.count) cannot be read as mathematics and count as text alone (the first in \(unit) \(first))"])
        }
        if let first = likenesses.first(where: \.isLeak) ?? likenesses.first {
            rows.append(["near duplicates", likenessText(first)])
        }
        if let promptLengths { rows.append(["prompts", promptLengths.text]) }
        if let solutionLengths { rows.append(["\(checkedAnswers == problems ? "answers" : "solutions")", solutionLengths.text]) }
        if let first = solutionsBeyondRoom.first {
            rows.append([
                "too long", "\(solutionsBeyondRoom.count) of these for \(counted(responseTokens, "token")) (the first in \(unit) \(first))",
            ])
        }
        if let longest = longestPrompt {
            let tokens = longest.tokens.map { ", \(counted($0, "token")) for \(model ?? "")" } ?? ""
            rows.append(["longest prompt", "row \(longest.row): \(longest.bytes) bytes" + tokens])
        }
        if let responseTokensLeft {
            let isEnough = responseTokensLeft > responseTokens
            rows.append([
                "responses",
                "up to \(counted(responseTokens, "token"))"
                    + (isEnough ? "" : "; the longest prompt leaves \(responseTokensLeft) of a context of \(contextLength ?? 0)"),
            ])
        }
        if let accuracy {
            let scope = "on " + ProblemNoun.row.count(accuracy.n)
            let greedy = accuracy.hasGreedy ? "\(share(accuracy.greedy)) of greedy responses, " : ""
            let measures: [MeasuredValue] = accuracy.jobMeasures ?? []
            let measured: [[String]] = measures.map { [$0.name, "\($0.text) \($0.intervalText ?? "") for greedy responses"] }
            let isShown = measures.isEmpty || MeasuredValue.showsAccuracy(besidePrimary: primaryMeasure)
            let right = isShown ? ["accuracy", "\(share(accuracy.meanAtK)) of samples, \(greedy)\(scope)"] : ["", scope]
            rows += primaryMeasure == nil ? [right] + measured : measured + [right]
        }
        rows.append(["SHA-256", contentHash])
        rows.append(["faults", faultCount])
        let causes = FaultCause.all(of: faults.map { ($0.line, $0.message) })
        let lines = causes.prefix(shownFaults).map { $0.text(file: file, unit: unit) }
        let rest = causes.count > lines.count ? ["… and \(causes.count - lines.count) more causes; --json lists every \(unit)"] : []
        let facts = table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
        let numberNote = ReadNumber.note(on: readNumbers ?? [], of: problems, unit: unit)
        let hiddenNote =
            hidesChoices
            ? "no prompt shows the choices that answers are letters of; put them into the prompts, or into a field 'choices'" : nil
        let own: [String] = remarks + [heldOutNote, numberNote, placesNote, hiddenNote, judgeNote, note, advice].compactMap(\.self)
        // `improve` gives some of these notes too, with the file's name before them.
        let shown: [String] = preview?.notes ?? []
        let notes: [String] = own.filter { text in !shown.contains { $0.hasSuffix(text) } }.map { "note: " + $0 }
        return [lead, [facts] + lines + rest + notes].map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
    }
}

extension TaskExamination.FirstProblem {
    /// Prompt and answer on one line, each shortened in the middle if it is long.
    var text: String {
        func short(_ text: String, _ room: Int) -> String {
            let words = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            return (words.count <= room ? words : "\(words.prefix(room / 2)) … \(words.suffix(room / 2))").shown
        }
        let answers = alternatives?.prefix(4).map { "'\(short($0, 40))'" }.joined(separator: " or ") ?? "'\(short(answer, 40))'"
        return "'\(short(prompt, 120))', answer \(answers)" + (roles.map { " (messages: \($0.joined(separator: ", ")))" } ?? "")
    }
}

extension LengthDistribution {
    /// The distribution as text.
    var text: String { "\(least) to \(most) \(unit), median \(median), 90th percentile \(ninetieth)" }
}

extension JudgeRanking {
    /// The ranking as a table row.
    var row: [String] {
        let text =
            "right above wrong in \(Figures.percent(rightFirst.value)) \(Figures.interval(rightFirst)) of \(pairs) pairs, where 50 % is "
            + "chance; accepts \(Figures.percent(acceptedRight)) of right and \(Figures.percent(acceptedWrong)) of wrong answers"
        return ["ranking", text + (rightFirst.low > 0.5 ? "" : "; it is not shown to distinguish them, so do not train on it")]
    }
}

extension PreferenceFindings {
    /// The findings as text.
    func text(color: TerminalColor) -> String {
        let facts = rows + [["SHA-256", contentHash], ["faults", faults.isEmpty ? "none" : "\(faults.count)"]]
        let causes = FaultCause.all(of: faults.map { ($0.line, $0.message) }).map { $0.text(file: path, unit: unit) }
        return ([table(columns: [TextColumn(""), TextColumn("")], rows: facts, color: color)] + causes).joined(separator: "\n")
    }

    /// The table rows that a plan shows.
    var rows: [[String]] {
        let singles = preferences.values.reduce(0, +) - pairs
        return [
            ["preferences", path],
            ["", "\(splitText(preferences)); \(counted(pairs, "pair")), \(counted(singles, "single response"))"],
        ]
    }
}

/// A group of faults with one cause: their messages are equal except for numbers and quoted text.
struct FaultCause {
    /// The lines, in order.
    private(set) var lines: [Int]
    /// The message of the first.
    let message: String

    private static let shownLines = 5

    /// The causes in the order of their first lines.
    static func all(of faults: [(line: Int, message: String)]) -> [FaultCause] {
        var causes: [FaultCause] = []
        var places: [String: Int] = [:]
        for fault in faults {
            let form = form(of: fault.message)
            if let place = places[form] {
                causes[place].lines.append(fault.line)
            } else {
                places[form] = causes.count
                causes.append(FaultCause(lines: [fault.line], message: fault.message))
            }
        }
        return causes
    }

    /// The first line with its message, then the number of others and their first lines.
    func text(file: String, unit: RowUnit = .line) -> String {
        let others = lines.dropFirst()
        guard let first = lines.first else { return "" }
        let shown = others.prefix(Self.shownLines).map(String.init).joined(separator: ", ")
        let more = others.count > Self.shownLines ? ", …" : ""
        return "\(unit.place(first, in: file)): \(message)"
            + (others.isEmpty ? "" : " (and \(counted(others.count, unit.rawValue)) like it: \(shown)\(more))")
    }

    /// A message without its numbers and its single-quoted parts.
    private static func form(of message: String) -> String {
        let parts = message.split(separator: "'", omittingEmptySubsequences: false)
        // Quotes come in pairs; an odd one is an apostrophe, and the text stays whole.
        let isPaired = parts.count % 2 == 1
        let kept = isPaired ? parts.enumerated().filter { $0.offset % 2 == 0 }.map(\.element).joined(separator: "'") : message
        return kept.filter { !$0.isNumber }
    }
}
