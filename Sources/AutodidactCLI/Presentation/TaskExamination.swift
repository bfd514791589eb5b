import Autodidact
import Backends
import Composition
import LanguageModel
import Remote
import Reports
import TaskLibrary
import Texts

/// What `autodidact check` finds in a file of problems.
struct TaskExamination: Encodable {
    let file: String
    /// What each `line` counts: lines of the file, or rows where lines tell nothing.
    let unit: RowUnit
    let contentHash: String
    let verifier: String
    /// Rows without a fault, each prompt once.
    let problems: Int
    let splits: [String: Int]
    /// The gain, as a share, that the held-out problems mostly show; nil without any.
    let smallestGain: Double?
    let levels: [TaskLevel]
    /// How many rows state a response that the verifier must accept, an answer or a solution beside tests; of a judge, those it was asked.
    let checkedAnswers: Int
    /// How many of these it accepts; the others are faults of their rows, or of the verifier.
    let acceptedAnswers: Int
    /// The lines of the others.
    let refusedAnswers: [Int]
    /// How many rows that state none accept a response that was made up from what they demand, and the first such response.
    let acceptedExamples: Int
    let acceptedExample: String?
    /// Lines whose answers verifier `math` cannot read and compares as text; nil for other verifiers.
    let answersComparedAsText: [Int]?
    /// The different answers, where there are few of them.
    let answers: [AnswerCount]?
    /// Answers that are no plain numbers, with what verifier `number` reads in them; nil for other verifiers.
    let readNumbers: [ReadNumber]?
    /// What answers mean that name choices by numbers, where that is not certain; absent elsewhere.
    let placesNote: String?
    /// Whether answers are letters of choices that no prompt shows.
    let hidesChoices: Bool
    /// The code page that was guessed, and some words as they were read; absent where the file is in a form of Unicode.
    let guessedEncoding: String?
    let guessedText: String?
    let repetitions: [Repetition]
    /// Rows that cannot be used and are left out, since they are few.
    let omissions: [Fault]
    /// The model whose majority vote the answers are; absent where they are not known to be votes.
    let votedBy: String?
    /// Problems that ask the same as an earlier one in other letters.
    let likenesses: [Likeness]
    /// Facts about the reading of the rows, such as fields that the model does not get.
    let remarks: [String]
    let faults: [Fault]
    let longestPrompt: LongestPrompt?
    /// As a model is asked it; nil where no row can be used.
    let firstProblem: FirstProblem?
    let promptLengths: LengthDistribution?
    /// Of the responses that rows state to be right, answers among them; nil where there is none.
    let solutionLengths: LengthDistribution?
    /// Lines of those of which no response has room; empty without a model.
    let solutionsBeyondRoom: [Int]
    /// The model that tokens were counted for, with the tokens that it has for prompt and response.
    let model: String?
    let contextLength: Int?
    /// The tokens that a response may have, and those that the longest prompt leaves for one; the second only with a model.
    let responseTokens: Int
    let responseTokensLeft: Int?
    /// All for which a run would refuse the file; nil where it would not.
    let refusal: String?
    /// What speaks against a run with the model; nil where nothing is known to.
    let note: String?
    /// The model on held-out problems; nil where it was not to be measured, or a run would refuse the file.
    private(set) var accuracy: EvalResultJSON?
    /// What to do where the model solved nothing; nil elsewhere.
    private(set) var advice: String?
    /// How well the model ranks that judges; nil where none does, a run would refuse the file, or rows state no answers to try it with.
    private(set) var ranking: JudgeRanking?

    /// So many different answers are shown with their rows: kinds of which a row may have a misspelt one.
    private static let fewAnswers = 20

    /// A row that is left out.
    struct Repetition: Encodable {
        let line: Int
        let earlier: Int
    }

    /// A line that cannot be used.
    struct Fault: Encodable {
        let line: Int
        let message: String
    }

    /// A problem with its answer, or with what else the verifier goes by.
    struct FirstProblem: Encodable {
        let line: Int
        let prompt: String
        let answer: String
        /// The answers of which each is right alone; absent if there is one.
        let alternatives: [String]?
        /// The roles of its messages; absent if it is one user's message.
        let roles: [String]?

        /// Both in a line, their middle left out where they are long.
        var text: String {
            func short(_ text: String, _ room: Int) -> String {
                let words = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                return (words.count <= room ? words : "\(words.prefix(room / 2)) … \(words.suffix(room / 2))").shown
            }
            let answers = alternatives?.prefix(4).map { "'\(short($0, 40))'" }.joined(separator: " or ") ?? "'\(short(answer, 40))'"
            return "'\(short(prompt, 120))', answer \(answers)" + (roles.map { " (messages: \($0.joined(separator: ", ")))" } ?? "")
        }
    }

    /// The prompt that takes most room.
    struct LongestPrompt: Encodable {
        let line: Int
        /// Its place among all rows.
        let row: Int
        let bytes: Int
        /// As the model is asked it; nil where no model was named.
        let tokens: Int?
    }

    /// Reads and tries the task; `tell` gets a line where the verifier lets wait.
    init(
        _ task: JSONLTask, faults found: [TaskFileError], reader: PromptReader?, taught: [String],
        tell: @escaping @Sendable (String) -> Void
    ) async throws {
        unit = task.unit
        (file, contentHash, verifier, problems) = (task.file, task.contentHash, task.rowVerifier.name, task.problems.count)
        splits = Dictionary(uniqueKeysWithValues: Split.allCases.map { ($0.rawValue, task.count($0)) })
        smallestGain = Self.smallestGain(on: task.count(.heldOut))
        levels = task.card.levels
        (guessedEncoding, guessedText) = (task.encodingGuess?.name, task.encodingGuess?.words)
        repetitions = task.repetitions.map { Repetition(line: $0.line, earlier: $0.earlier) }
        omissions = task.omissions.map { Fault(line: $0.line, message: "\($0.fault)") }
        var check = reader?.check()
        let refused = try task.problems.compactMap { line, problem in
            try check?.fault(of: problem.conversation).map { Fault(line: line, message: $0) }
        }
        faults = found.map { Fault(line: $0.line ?? 0, message: "\($0.fault)") } + refused
        remarks = task.remarks
        // It is asked once; of the other verifiers, many rows take their time.
        let solutions =
            task.rowVerifier.card.judge == .program
            ? await FirstVerdict.awaited(tell: tell) { await KnownSolutions(of: task) } : await KnownSolutions(of: task)
        (checkedAnswers, acceptedAnswers, refusedAnswers) = (solutions.tried, solutions.accepted, solutions.refusedLines)
        (acceptedExamples, acceptedExample) = (solutions.examples, solutions.example?.response)
        let rule = (task.rowVerifier as? AnswerVerifier)?.rule
        let counts = task.answerCounts()
        answers = 2...Self.fewAnswers ~= counts.count && counts.count < task.problems.count / 4 ? counts : nil
        answersComparedAsText = rule == .math ? task.answersComparedAsText : nil
        hidesChoices = task.hidesChoices
        (readNumbers, placesNote) = (rule == .number ? task.readNumbers : nil, task.placesNote)
        let sizes = try zip(task.problems, task.places).map { found, row in
            let (line, problem) = found
            return LongestPrompt(
                line: line, row: row, bytes: problem.prompt.utf8.count, tokens: refused.isEmpty ? try reader?.tokens(problem.question) : nil
            )
        }
        firstProblem = task.problems.first.map { line, problem in
            let answers = RightAnswers.all(in: problem.reference)
            return FirstProblem(
                line: line, prompt: problem.prompt, answer: problem.reference, alternatives: answers.count > 1 ? answers : nil,
                roles: problem.conversation?.turns.map(\.speaker.rawValue))
        }
        longestPrompt = sizes.max { ($0.tokens ?? $0.bytes) < ($1.tokens ?? $1.bytes) }
        (model, contextLength) = (reader?.name, reader?.contextLength)
        responseTokens = task.card.maximumResponseTokens
        let unit = reader == nil ? "bytes" : "tokens"
        promptLengths = LengthDistribution(sizes.map { $0.tokens ?? $0.bytes }, unit: refused.isEmpty ? unit : "bytes")
        let known = try task.problems.compactMap { line, problem in
            try task.solution(to: problem).map { (line: line, length: try reader?.encoded($0) ?? $0.utf8.count) }
        }
        solutionLengths = LengthDistribution(known.map(\.length), unit: unit)
        let room = responseTokens
        solutionsBeyondRoom = reader == nil ? [] : known.filter { $0.length > room }.map(\.line)
        (likenesses, votedBy) = (task.likenesses, task.votedBy)
        let (context, longestTokens) = (reader?.contextLength, longestPrompt?.tokens)
        responseTokensLeft = context.flatMap { context in longestTokens.map { max(0, context - $0) } }
        note = Advice.untaught(task: task, model: reader?.name ?? "", taught: taught)
        refusal = Self.refusal(
            task, faults: faults.count, solutions: solutions, longest: longestPrompt, contextLength: reader?.contextLength)
        if refusal == nil { ranking = await JudgeRanking(of: task) }
    }

    /// Adds what a model was measured to solve.
    mutating func add(_ accuracy: EvalResultJSON) {
        self.accuracy = accuracy
        advice = accuracy.meanAtK.value > 0 ? nil : Advice.nothingToLearnFrom(verifier: verifier, accepts: acceptedAnswers > 0)
    }

    private static func refusal(
        _ task: JSONLTask, faults: Int, solutions: KnownSolutions, longest: LongestPrompt?, contextLength: Int?
    ) -> String? {
        var reasons = [faultCount(faults, of: task.file, task.unit), solutions.refusal(of: task)]
        do {
            try OpenedTask(family: task, file: nil).checkSplits(for: RunSettings())
        } catch {
            reasons.append(isEnough(error, with: faults) ? nil : "\(error)")
        }
        if let contextLength {
            let tooLong = OpenedTask.tooLong(task.card.maximumResponseTokens, contextLength: contextLength)
            reasons.append(tooLong.map { "\(task.file): \($0)" })
            if let longest, let tokens = longest.tokens, tokens >= contextLength {
                reasons.append(
                    "\(task.place(of: longest.line)): the prompt has \(counted(tokens, "token")) and leaves no room for a response in "
                        + "\(contextLength)")
            }
        }
        return refusal(of: task.file, for: reasons)
    }

    /// Whether a file that is too small has rows enough once those with faults are mended, so that these alone are to be told.
    private static func isEnough(_ error: TaskFileError, with faults: Int) -> Bool {
        guard case .tooFew(_, _, _, let rows, let enough) = error.fault else { return false }
        return faults > 0 && rows + faults >= enough
    }

    /// How many rows of a file have a fault, for people; nil where none has.
    static func faultCount(_ faults: Int, of file: String, _ unit: RowUnit) -> String? {
        faults == 0 ? nil : "\(file): \(counted(faults, unit.rawValue)) \(faults == 1 ? "has a fault" : "have faults")"
    }

    /// All reasons in one sentence, which names the file once; nil where there is none.
    static func refusal(of file: String, for reasons: [String?]) -> String? {
        let known = reasons.compactMap(\.self), start = file + ": "
        guard let first = known.first else { return nil }
        let others = known.dropFirst().map { $0.hasPrefix(start) ? String($0.dropFirst(start.count)) : $0 }
        return ([first] + others).joined(separator: "; ")
    }
}

/// The most causes of faults that are listed.
private let shownFaults = 20
/// The most lines of refused answers that are listed.
private let shownRefusals = 5

extension TaskExamination {
    private var judge: RowVerifierCard.Judge? { VerifierName(verifier)?.kind.card.judge }

    /// What was tried of the verifier, for people.
    private var trial: String {
        if judge == .program, checkedAnswers > 0 {
            return "asked about blank responses, and accepts \(acceptedAnswers) of \(counted(checkedAnswers, "answer"))" + refusals
        }
        if checkedAnswers == problems { return "accepts \(acceptedAnswers) of \(counted(problems, "answer"))" + refusals }
        if checkedAnswers == 0 { return madeUpTrial }
        if judge == .model {
            return "accepts \(acceptedAnswers) of \(counted(checkedAnswers, "answer")) that it was asked about" + refusals
        }
        return "accepts \(acceptedAnswers) of \(counted(checkedAnswers, "solution")), and no blank response to the rows that state none"
    }

    /// What was tried of it where no row states a response that is right, for people.
    private var madeUpTrial: String {
        let field = (VerifierName(verifier)?.kind ?? CommandRowVerifier.self).card.solution
        let remedy = "write a right one into field '\(field)' of a row to have it tried"
        guard let acceptedExample else { return "asked about blank responses only, and not seen to accept any other: \(remedy)" }
        let rows = acceptedExamples == problems ? "every row" : "\(acceptedExamples) of \(counted(problems, "row"))"
        return "can accept a response to \(rows), such as '\(String(acceptedExample.prefix(60)).shown)'; \(remedy)"
    }

    /// The first lines whose answers are refused, for people.
    private var refusals: String {
        if refusedAnswers.isEmpty { return "" }
        let first = refusedAnswers.prefix(shownRefusals).map(String.init).joined(separator: ", ")
        return ", not \(refusedAnswers.count == 1 ? "that of \(unit)" : "those of \(unit)s") \(first)"
            + (refusedAnswers.count > shownRefusals ? " …" : "")
    }

    /// What the errors of a judge mean for a run that would take it; nil where it made none.
    private var judgeNote: String? {
        guard refusal == nil, !refusedAnswers.isEmpty, judge == .model else { return nil }
        let share = Figures.percent(Double(acceptedAnswers) / Double(checkedAnswers))
        return "the judge accepts \(share) of the answers that it was asked about; read the rows of the others, and say in a "
            + "rubric what it misses"
    }

    /// The gain in mean@k, as a share, that so many held-out problems show in four of five first generations.
    ///
    /// The differences of single problems are taken to deviate by 0.3, as they often do.
    private static func smallestGain(on heldOut: Int) -> Double? { heldOut == 0 ? nil : 2.72 * 0.3 / Double(heldOut).squareRoot() }

    /// What few held-out problems mean for the gate; nil where there are enough.
    private var heldOutNote: String? {
        guard refusal == nil, let smallestGain, smallestGain >= 0.105 else { return nil }
        let points = Int((smallestGain * 20).rounded()) * 5
        return "the gate decides on \(counted(splits[Split.heldOut.rawValue] ?? 0, "held-out problem")), which mostly show only gains of "
            + "\(points) points or more; with 700 rows it is 10 points"
    }

    /// How many rows have a fault, for people; where a run would refuse the file for another reason, that is not called none.
    private var faultCount: String {
        if !faults.isEmpty { return "\(faults.count)" }
        if refusal == nil { return "none" }
        // A run begins with any judge that answers.
        return "every row can be read, but "
            + (judge == .model ? "see the error" : "a run would refuse the file: see the error")
    }

    /// How problems that ask the same lie, for people.
    private func likenessText(_ first: Likeness) -> String {
        let leaks = likenesses.count { $0.isLeak }
        let pair = "\(unit) \(first.line) and \(unit) \(first.earlier)"
        guard leaks > 0 else { return "\(likenesses.count) ask what another asks (\(pair)), all in the same split" }
        return "\(likenesses.count) ask what another asks, \(leaks) across splits (\(pair), \(first.split.rawValue) and "
            + "\(first.earlierSplit.rawValue)): leave one of each out"
    }

    private func share(_ estimate: Estimate) -> String {
        "\(Figures.percent(estimate.value)) \(Figures.interval(estimate))"
    }

    /// The findings for people.
    func text(color: TerminalColor) -> String {
        let shares = Split.allCases.map { "\(splits[$0.rawValue] ?? 0) \($0.rawValue)" }.joined(separator: ", ")
        let again = repetitions.first.map { "\(repetitions.count) left out (\(unit) \($0.line) repeats \(unit) \($0.earlier))" } ?? "none"
        var rows = [
            ["file", file], ["SHA-256", contentHash], ["problems", "\(problems): \(shares)"],
            ["levels", levels.map { "\($0.number) (\($0.summary))" }.joined(separator: ", ")],
            ["verifier", "\(verifier), \(trial)"], ["repetitions", again],
        ]
        if let firstProblem { rows.append(["first problem", firstProblem.text]) }
        if let ranking { rows.append(ranking.row) }
        if let guessedEncoding, let guessedText {
            rows.append(["encoding", "taken for \(guessedEncoding), as in '\(guessedText.shown)'; if that is wrong, save it as UTF-8"])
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
            rows.append(["likenesses", likenessText(first)])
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
            rows.append([
                "accuracy",
                "\(share(accuracy.meanAtK)) of samples, \(accuracy.hasGreedy ? "\(share(accuracy.greedy)) of greedy responses, " : "")on "
                    + counted(accuracy.n, "held-out problem"),
            ])
        }
        rows.append(["faults", faultCount])
        let causes = FaultCause.all(of: faults.map { ($0.line, $0.message) })
        let lines = causes.prefix(shownFaults).map { $0.text(file: file, unit: unit) }
        let rest = causes.count > lines.count ? ["… and \(causes.count - lines.count) more causes; --json lists every \(unit)"] : []
        let facts = table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
        let numberNote = ReadNumber.note(on: readNumbers ?? [], of: problems, unit: unit)
        let hiddenNote =
            hidesChoices
            ? "no prompt shows the choices that answers are letters of; put them into the prompts, or into a field 'choices'" : nil
        let notes = (remarks + [heldOutNote, numberNote, placesNote, hiddenNote, judgeNote, note, advice].compactMap(\.self)).map {
            "note: " + $0
        }
        return ([facts] + lines + rest + notes).joined(separator: "\n")
    }
}
