public import Autodidact
public import Randomness
import Texts

/// A task whose problems are the rows of a file: JSON lines, or another form that `RowFile` reads.
///
/// A row has a prompt (`prompt`, or a conversation in `messages`) and an `answer`, or tests if programs are asked for; a `level`
/// from 1 up and, for multiple choice, `choices` may be there too; `OtherPrompt` lists other names for these. Equal prompts are
/// one problem. Its text decides the split, and runs of white space do not matter to that, so no prompt meets its own twin on the other
/// side. Training goes through the list again and again, evaluations through theirs once.
public struct JSONLTask: TaskFamily {
    /// The task's description: all its levels are mixed as the rows have them.
    public private(set) var card: TaskCard
    /// How rows are read and responses judged.
    public let rowVerifier: any RowVerifier
    /// SHA-256 of the file's bytes.
    public let contentHash: String
    /// The problems, each with the number of the row that states it.
    public private(set) var problems: [(line: Int, problem: Problem)]
    /// Rows that repeat an earlier one; they are left out.
    public let repetitions: [(line: Int, earlier: Int)]
    /// Rows that cannot be used, and why: few among many, as published files have some; they are left out.
    public let omissions: [(line: Int, fault: TaskFileFault)]
    /// The code page that was guessed; nil if the file is in a Unicode encoding.
    public let encodingGuess: EncodingGuess?
    /// The unit of row numbers.
    public private(set) var unit: RowUnit
    /// The problems' places among all rows of the file, from 1 up.
    public private(set) var places: [Int]
    /// The file as it was named.
    public let file: String
    /// The model whose majority vote answers of the file are, so that right means agreement with it; nil if no row says so.
    public let votedBy: String?
    /// Answers that are not plain numbers, from which verifier `number` has read a number; none for other verifiers.
    public let readNumbers: [ReadNumber]
    /// An answer that is read as a zero-based index of a choice although all such answers might count from 1; otherwise nil.
    public let doubtfulPlace: String?
    /// Facts about the reading of the rows that the user should know, each a sentence without its full stop.
    public let remarks: [String]
    /// Whether some rows offer or call tools.
    public let hasTools: Bool
    /// Responses that must be right, by the problem's id.
    private let solutions: [String: String]
    /// Texts that may be worked solutions, by the problem's id.
    private let workedSolutions: [String: [String]]
    /// The labels of the training rows; empty unless the answers form a fixed set.
    private let labels: [String]
    /// The result of the search for near duplicates, which depends on all problems and not on their splits.
    private(set) var originals = Memoized<[Int?]>()

    /// The default token limit of a response: a few lines of reasoning.
    public static let defaultMaximumTokens = 256
    /// The most bytes of a file.
    public static let mostBytes = RowFile.mostBytes
    /// The name with which problems are hashed, independent of their file's name.
    private static let origin = "jsonl"
    private static let longestSlug = 32

    /// The task that a file states.
    ///
    /// - Parameters:
    ///   - bytes: The file's content, of which the problems' ids and splits are a function.
    ///   - file: The file as messages should name it.
    ///   - name: The path from which the task gets its name; nil to use `file`.
    ///   - verifier: The verifier, such as `AnswerVerifier(.number)`; nil to infer it from the rows.
    /// - Throws: `TaskFileError` with the first fault.
    public init(
        _ bytes: [UInt8], file: String, name: String? = nil, fields: RowFields = RowFields(), verifier: (any RowVerifier)?
    ) throws(TaskFileError) {
        try self.init(try RowFile(bytes, named: file, fields: fields), name: name, fields: fields, verifier: verifier)
    }

    /// The task that the rows of a file state.
    ///
    /// - Parameters:
    ///   - verifier: The verifier; nil to infer it from the rows.
    ///   - runner: The runner of programs, in case the rows ask for programs.
    /// - Throws: `TaskFileError` with the first fault.
    public init(
        _ file: RowFile, name: String? = nil, fields: RowFields = RowFields(), verifier: (any RowVerifier)?,
        runner: (() -> any ProgramRunner)? = nil
    ) throws(TaskFileError) {
        let (task, faults) = try Self.examine(file, name: name, fields: fields, verifier: verifier, runner: runner)
        if let first = faults.first {
            throw TaskFileError(file: file.name, line: first.line, unit: first.unit, fault: first.fault, others: faults.count - 1)
        }
        self = task
    }

    /// The task that the good rows of a file state, with the faults of the others; parameters are those of the initialiser.
    ///
    /// - Throws: `TaskFileError` if the file as a whole cannot be read.
    public static func examine(
        _ file: RowFile, name: String? = nil, fields: RowFields = RowFields(), verifier: (any RowVerifier)?,
        runner: (() -> any ProgramRunner)? = nil
    ) throws(TaskFileError) -> (task: JSONLTask, faults: [TaskFileError]) {
        let content: TaskRows
        do throws(TaskFileFault) {
            content = try TaskRows(file, fields: fields, verifier: verifier, runner: runner)
        } catch {
            throw TaskFileError(file: file.name, fault: error)
        }
        let task = JSONLTask(content, of: file, name: name ?? file.name)
        return (task, content.faults.map { TaskFileError(file: file.name, line: $0.line, unit: file.unit, fault: $0.fault) })
    }

    private init(_ content: TaskRows, of rows: RowFile, name: String) {
        let slug = Self.slug(of: name)
        file = rows.name
        contentHash = rows.contentHash
        (unit, places, encodingGuess) = (rows.unit, content.places, rows.encodingGuess)
        (repetitions, omissions, doubtfulPlace) = (content.repetitions, content.omissions, content.doubtfulPlace)
        votedBy = content.rows.lazy.compactMap(\.row.votedBy).first
        readNumbers = content.rows.compactMap { line, row in
            row.textOfNumber.map { ReadNumber(line: line, text: $0.shownStart, number: row.answer) }
        }
        let openings = AskedConversation.continued(among: content.rows.map { ($0.row.prompt, $0.row.conversation) })
        problems = content.rows.map { ($0.line, Self.problem($0.row, task: slug, isOpening: openings.contains($0.row.prompt))) }
        rowVerifier =
            (content.verifier as? AnswerVerifier)?.knowing(content.rows.lazy.map(\.row.answer))
            ?? content.verifier.reading { [problems] in Self.wholeRows(of: problems, in: rows) }
        var found = RowRemarks()
        for (line, row) in content.rows { found.add(row.remarks, line: line) }
        remarks = found.sentences(unit: rows.unit)
        hasTools = content.rows.contains { $0.row.conversation?.tools != nil || $0.row.remarks.contains(.calls) }
        solutions = Dictionary(
            zip(problems, content.rows).compactMap { problem, row in row.row.solution.map { (problem.problem.id, $0) } },
            uniquingKeysWith: { first, _ in first })
        let rowsByProblem = zip(problems.map(\.problem), content.rows.map(\.row))
        workedSolutions = Dictionary(
            rowsByProblem.filter { !$1.workedSolutions.isEmpty }.map { ($0.id, $1.workedSolutions) },
            uniquingKeysWith: { first, _ in first })
        labels = rowVerifier.labels(among: rowsByProblem.filter { $0.0.split == .train }.map { ($0, $1.solution) })
        var sizes: [Int: Int] = [:]
        for row in content.rows { sizes[row.row.level, default: 0] += 1 }
        let levels = sizes.keys.sorted()
        card = TaskCard(
            slug: slug, summary: "\(counted(problems.count, "problem")) from \(file), judged by verifier \(rowVerifier.name.shown)",
            levels: levels.map { TaskLevel($0, counted(sizes[$0, default: 0], "problem")) }, defaultLevels: levels,
            maximumResponseTokens: Self.defaultMaximumTokens)
    }

    /// The row of each problem as a JSON object with all columns; `file` must be the one that the problems were read from.
    package static func wholeRows(of problems: [(line: Int, problem: Problem)], in file: RowFile) -> [Problem.ID: String] {
        let rows = file.wholeRows
        return problems.reduce(into: [:]) { $0[$1.problem.id] = rows[$1.line] }
    }

    /// The rows of a job that have an answer, each with its problem.
    init(_ rows: [(row: Job.Row, problem: Problem)], of job: Job, verifier: any RowVerifier) {
        file = job.header.name
        rowVerifier = verifier
        problems = rows.map { ($0.row.line, $0.problem) }
        places = rows.indices.map { $0 + 1 }
        solutions = Dictionary(rows.compactMap { row, problem in row.response.map { (problem.id, $0) } }) { first, _ in first }
        labels = job.header.labels
        hasTools = job.hasTools
        let size = counted(rows.count, "problem")
        card = TaskCard(
            slug: Self.slug(of: file), summary: "\(size) from \(file.shown), judged by verifier \(verifier.name)",
            levels: [TaskLevel(1, size)], defaultLevels: [1], maximumResponseTokens: Self.defaultMaximumTokens)
        // The job's reader has reported its own findings on the file.
        contentHash = ""
        unit = .line
        repetitions = []
        omissions = []
        encodingGuess = nil
        votedBy = nil
        readNumbers = []
        doubtfulPlace = nil
        remarks = []
        workedSolutions = [:]
    }

    package func moving(_ splits: [Problem.ID: Split]) -> JSONLTask {
        var task = self
        for (index, (_, old)) in problems.enumerated() {
            guard let split = splits[old.id] else { continue }
            task.problems[index].problem = Problem(
                id: old.id, task: old.task, prompt: old.prompt, conversation: old.conversation, reference: old.reference, level: old.level,
                split: split)
        }
        return task
    }

    /// The same task without some problems.
    package func omitting(_ ids: Set<Problem.ID>) -> JSONLTask {
        var task = self
        let kept = problems.indices.filter { !ids.contains(problems[$0].problem.id) }
        task.problems = kept.map { problems[$0] }
        task.places = kept.map { places[$0] }
        task.originals = Memoized()
        return task
    }

    /// The same task with room for longer or shorter responses.
    public func with(maximumTokens: Int) -> JSONLTask {
        var task = self
        task.card = card.with(maximumTokens: maximumTokens)
        return task
    }

    /// The same task with another unit of row numbers, for rows that were derived from those of a file.
    public func numbered(by unit: RowUnit) -> JSONLTask {
        var task = self
        task.unit = unit
        return task
    }

    /// The place of a problem, for messages.
    public func place(of line: Int) -> String { unit.place(line, in: file) }

    /// Gives the verdicts on responses.
    public var verifier: any Verifier { hasTools ? rowVerifier.verifierWithTools : rowVerifier.verifier }

    /// The row with this prompt.
    public func problem(asking text: String) -> Problem? {
        let wanted = text.collapsingSpace
        return problems.lazy.map(\.problem).first { $0.prompt == text || $0.prompt.collapsingSpace == wanted }
    }

    /// A response that the verifier must accept: a rule's answer, or the solution that a row has for its tests; nil if none is known.
    public func solution(to problem: Problem) -> String? {
        let stated = solutions[problem.id]
        return hasTools && problem.reference.hasPrefix(ToolCall.opening)
            ? stated ?? problem.reference : rowVerifier.solution(to: problem, stated: stated)
    }

    /// The row's worked solution if the verifier accepts it, else `solution(to:)`, as one turn; empty if neither is known.
    public func knownTurns(for problem: Problem) -> [String] {
        let reader = rowVerifier as? any WorkedSolutionReader
        for text in workedSolutions[problem.id] ?? [] {
            if let response = reader?.response(reasoning: text, to: problem) { return [response] }
        }
        return solution(to: problem).map { [$0] } ?? []
    }

    /// The results that a response has computed after each line, if answers are numbers or formulas.
    public func states(in response: String, to problem: Problem) -> [String] { rowVerifier.states(in: response) }

    /// The letters of the choices that the question shows, or the labels of the training rows.
    public func choices(in question: Question) -> [String] { labels.isEmpty ? rowVerifier.letters(shownIn: question) : labels }

    /// A response that no sound verifier accepts, to test a verifier without a known solution; nil if answers are compared.
    public func blank(for problem: Problem) -> String? { rowVerifier.blank(for: problem) }

    /// The problems of a split in an order of the key's: for training again and again, else once.
    public func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: problems(split, levels: levels), recycles: split == .train, key: key)
    }

    /// The answer that the rule reads in a response, the program in it, or for an executable all of it.
    public func answer(in response: String, to question: Question) -> String? {
        (hasTools ? ToolCallVerifier.canonicalCalls(in: response) : nil) ?? rowVerifier.answer(in: response, to: question)
    }

    /// The verifier's check that needs no reference, such as the tests that prompts show.
    public var questionCheck: ResponseCheck<FromQuestion>? {
        (rowVerifier as? SQLVerifier)?.questionCheck(among: problems.map(\.problem)) ?? rowVerifier.questionCheck
    }

    /// The problem of a row: named by its prompt, in the split of its prompt without regard to white space.
    ///
    /// - Parameter isOpening: Whether another row continues its conversation, and so shows its answer: then it never measures.
    ///   Nor does a row that a model wrote.
    private static func problem(_ row: TaskRow, task: String, isOpening: Bool) -> Problem {
        let (id, split) = place(of: row.prompt)
        return Problem(
            id: id, task: task, prompt: row.prompt, conversation: row.conversation, reference: row.answer, level: row.level,
            split: isOpening || row.isWritten ? .train : split)
    }

    private static func place(of prompt: String) -> (id: Problem.ID, split: Split) {
        func draft(_ canonical: String) -> Problem { Problem(task: origin, canonical: canonical, prompt: "", reference: "", level: 1) }
        let (exact, collapsed) = (draft(prompt), prompt.collapsingSpace)
        return (exact.id, collapsed.utf8.elementsEqual(prompt.utf8) ? exact.split : draft(collapsed).split)
    }

    /// The question that a prompt asks in a file of this name, with the id and the split that it has in every task file.
    public static func question(_ prompt: String, in file: String) -> Question {
        question(AskedConversation([ConversationTurn(.user, prompt)]), in: file)
    }

    /// The same of a conversation.
    public static func question(_ conversation: AskedConversation, in file: String) -> Question {
        let prompt = conversation.transcript, (id, split) = place(of: prompt)
        return Problem(
            id: id, task: slug(of: file), prompt: prompt, conversation: conversation.unlessPlain, reference: "", level: 1, split: split
        ).question
    }

    /// The file's name without folders, in characters that fit every file name.
    private static func slug(of file: String) -> String {
        let name = file.split(separator: "/").last ?? ""
        let letters = name.unicodeScalars.map { scalar -> Character in
            let isPlain = scalar.isASCII && (scalar.properties.isAlphabetic || scalar.properties.numericType != nil)
            return isPlain || scalar == "." || scalar == "_" ? Character(scalar) : "-"
        }
        let isLong = letters.count > longestSlug
        let short = isLong ? letters.prefix(longestSlug - 6) + Array(".jsonl") : letters[...]
        return short.isEmpty ? origin : String(short)
    }
}

extension TaskFileFault {
    /// The earlier row that this one contradicts.
    var otherRow: Int? {
        switch self {
        case .contradiction(let line, _): line
        case .contradictsRow(let row, _): row
        default: nil
        }
    }

    /// Whether files that many people use have such rows: two of one prompt with different answers, tests that need the program's types,
    /// targets that name no choice.
    var isOfPublishedFiles: Bool {
        switch self {
        case .testsNeedTypes, .notAnAnswer(field: "target", value: _, rule: .choice): true
        default: otherRow != nil
        }
    }

    /// The fault with the line that it is in: a row may have several.
    func placed(in row: RowFile.Row, unit: RowUnit) -> (line: Int, fault: TaskFileFault) {
        guard unit == .line, case .notJSON(let column, let found, let expected) = self else { return (row.number, self) }
        do {
            _ = try JSONNode.read(String(decoding: row.json, as: UTF8.self))
            return (row.number, self)
        } catch {
            if error.line > 1 { return (row.number + error.line - 1, self) }
            return (row.number, .notJSON(column: column + row.indent, found: found, expected: expected))
        }
    }
}
