public import Autodidact
import LanguageModel
public import Reports
public import TaskLibrary
import Texts

/// The findings of `autodidact check` on a file of problems.
public struct TaskExamination: Sendable, Encodable {
    /// The path of the file.
    public let file: String
    /// What the line numbers in this result count: lines, or rows if the file's format has no lines.
    public let unit: RowUnit
    /// The SHA-256 of the file.
    public let contentHash: String
    /// The verifier's name.
    public let verifier: String
    /// The number of usable rows; rows with the same prompt count once.
    public let problems: Int
    /// The number of problems in each split of `run` and `eval`.
    public let splits: [String: Int]
    /// One sentence that describes the job that `improve` would recognise in the file, or says why `improve` would refuse the file.
    public let job: String
    /// The splits, an example and the notes of that job; nil if `improve` would refuse the file.
    package internal(set) var preview: JobPreview?
    /// An estimate of the smallest gain in accuracy that the held-out problems can detect with 80 % power; nil if there are none.
    public let smallestGain: Double?
    /// The difficulty levels of the rows.
    public let levels: [TaskLevel]
    /// The number of the file's own answers that were sent to the verifier as responses; for rows with tests, their solutions are sent.
    public let checkedAnswers: Int
    /// The number of those answers that the verifier accepted; a rejection points to a fault in the row or in the verifier.
    public let acceptedAnswers: Int
    /// The line numbers of the answers that the verifier did not accept.
    public let refusedAnswers: [Int]
    /// The number of rows without a solution for which the verifier accepted a response generated from the row's pattern or schema.
    public let acceptedExamples: Int
    /// The first of those generated responses.
    public let acceptedExample: String?
    /// The line numbers of the answers that the verifier `math` cannot parse, and so compares as text; nil for other verifiers.
    public let answersComparedAsText: [Int]?
    /// The distinct answers with their counts; nil unless there are 2 to 20 of them, and over four rows for each on average.
    public let answers: [AnswerCount]?
    /// The number of rows for each rare label or entity type; nil if none is rare.
    ///
    /// A label is rare if it has fewer than 10 rows, and at most a fifth as many as the most frequent label.
    public let rareLabels: [String: Int]?
    /// The answers that are not plain numbers, each with the number that the verifier `number` finds in it; nil for other verifiers.
    public let readNumbers: [ReadNumber]?
    /// A warning that numeric answers were read as positions of choices counted from 0, although they might count from 1.
    public let placesNote: String?
    /// Whether the answers are letters of choices, although the prompts list no choices; only the first 100 prompts are checked.
    public let hidesChoices: Bool
    /// The character encoding that was guessed for the file; nil if the file is in a Unicode encoding.
    public let guessedEncoding: String?
    /// A few words of the file, decoded with `guessedEncoding`, by which to check the guess.
    public let guessedText: String?
    /// Rows that are skipped as duplicates.
    public let repetitions: [Repetition]
    /// Unusable rows that a run skips; they are so few that it does not refuse the file.
    public let omissions: [Fault]
    /// The model whose majority votes are the file's answers; nil if the answers are not known to come from a vote.
    public let votedBy: String?
    /// Near-duplicates of earlier problems.
    public let likenesses: [Likeness]
    /// Notes on how the rows were read, such as fields that the model does not get.
    public let remarks: [String]
    /// Faulty rows that would make a run refuse the file.
    public let faults: [Fault]
    /// The longest prompt; nil if no row is usable.
    public let longestPrompt: LongestPrompt?
    /// The first problem, as the model would see it; nil if no row is usable.
    public let firstProblem: FirstProblem?
    /// The lengths of the prompts.
    public let promptLengths: LengthDistribution?
    /// The lengths of the known solutions and answers; nil if there are none.
    public let solutionLengths: LengthDistribution?
    /// The line numbers of the solutions that are longer than `responseTokens`; empty if no model counted tokens.
    public let solutionsBeyondRoom: [Int]
    /// The model whose tokenizer counted the tokens.
    public let model: String?
    /// That model's context length, in tokens.
    public let contextLength: Int?
    /// The maximum number of tokens in a response.
    public let responseTokens: Int
    /// The number of tokens that remain in the context for a response after the longest prompt; nil without a model.
    public let responseTokensLeft: Int?
    /// All reasons why a run would refuse the file; nil if a run would accept it.
    public let refusal: String?
    /// A warning that the model was pretrained only on certain built-in tasks, and not on problems like these.
    public let note: String?
    /// The model's accuracy on held-out problems; nil if it was not requested, or a run would refuse the file.
    public private(set) var accuracy: EvalResultJSON?
    /// The key of the job's primary measure in `accuracy.jobMeasures`; nil if the job is judged by accuracy, or no model was evaluated.
    public private(set) var primaryMeasure: String?
    /// Advice on what to do if the model solved no problem; otherwise nil.
    public private(set) var advice: String?
    /// How well the judge model ranks right answers above wrong ones.
    ///
    /// Nil if the verifier is not a judge model, if a run would refuse the file, or if the rows have no answers.
    public private(set) var ranking: JudgeRanking?

    /// The most distinct answers that are listed; among so few classes, a misspelt one stands out.
    private static let fewAnswers = 20
    /// A label is rare if it has fewer rows than this, and at most a fifth as many as the most frequent one.
    private static let fewRows = 10

    /// A duplicate row.
    public struct Repetition: Sendable, Encodable {
        /// The line number of the duplicate.
        public let line: Int
        /// The line number of the earlier row that it duplicates.
        public let earlier: Int
    }

    /// An unusable row.
    public struct Fault: Sendable, Encodable {
        /// The row's line number.
        public let line: Int
        /// The reason why the row is unusable.
        public let message: String
    }

    /// A problem with its reference answer.
    public struct FirstProblem: Sendable, Encodable {
        /// The row's line number.
        public let line: Int
        /// The prompt.
        public let prompt: String
        /// The reference answer, or the tests, pattern or schema that the verifier uses.
        public let answer: String
        /// All accepted answers, if there are several.
        public let alternatives: [String]?
        /// The role of each message in the prompt; nil if the prompt is a single user message.
        public let roles: [String]?
    }

    /// The location and length of the longest prompt.
    public struct LongestPrompt: Sendable, Encodable {
        /// The row's line number.
        public let line: Int
        /// The row's position among all rows.
        public let row: Int
        /// The prompt's length in UTF-8 bytes.
        public let bytes: Int
        /// The prompt's length in tokens, in the model's chat format; nil without a model.
        public let tokens: Int?
    }

    /// Examines the task and tries its verifier; `tell` gets a note if the verifier is slow to answer.
    init(
        _ opened: OpenedTask, faults found: [TaskFileError], job: String, reader: PromptReader?,
        tell: @escaping @Sendable (String) -> Void
    ) async throws {
        guard let task = opened.rowTask?.table else { preconditionFailure("only files are checked") }
        let recognised = opened.prepared?.files.rows
        self.job = job
        unit = task.unit
        file = recognised ?? task.file
        contentHash = try opened.prepared?.files.contentHash() ?? task.contentHash
        verifier = task.rowVerifier.name
        problems = task.problems.count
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
        // Only a user's program gets the note: other verifiers are slow because of the number of rows.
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
        note = Advice.untaught(task: task, model: reader?.name ?? "", taught: reader?.taughtTasks ?? [])
        // A run leaves overlong rows of a recognised job out, up to a fifth of all.
        let overlong = sizes.count { ($0.tokens ?? 0) >= (context ?? Int.max) }
        let allRows = opened.prepared?.job.rows.count ?? 0
        let leavesOut = overlong > 0 && 5 * overlong <= allRows
        let omission = "a run leaves out \(counted(overlong, "row")) that cannot fit into the model's context, unless they are in its test"
        let copies = opened.rows is JSONLTask ? task.measuredCopies.count : 0
        let rare: [String: Int] = (opened.rows as? JobTask).map { Self.countRareLabels(of: $0.job) } ?? [:]
        rareLabels = rare.isEmpty ? nil : rare
        let rareName = (opened.rows as? JobTask)?.job.header.codec?.kind == .entities ? "entity type" : "label"
        let added: [String?] = [
            Self.remark(onRare: rare, named: rareName), leavesOut ? omission : nil,
            copies > 0
                ? "'run' and 'eval' leave out \(counted(copies, "near duplicate")) of other measured rows, so that each counts once" : nil,
            solutions.note(of: task, areKept: opened.rows is JobTask),
        ]
        var readings: [String] = []
        if let rows = opened.rows as? JobTask, let files = opened.prepared?.files {
            readings = try await RoundTrip(of: rows).notes(place: files.place(of:))
            if let missing = rows.job.noteOnMissingCodec(place: files.place(of:)) { readings.append(missing) }
        } else if let note = await KnownSolutions.noteOnReferences(of: task) {
            readings.append(note)
        }
        remarks = task.remarks + readings + added.compactMap(\.self)
        let longest = leavesOut ? nil : longestPrompt
        refusal = Self.refusal(task, faults: faults.count, solutions: solutions, longest: longest, contextLength: context)
        if refusal == nil { ranking = await JudgeRanking(of: task) }
    }

    /// Adds a model's measured accuracy.
    mutating func add(_ accuracy: EvalResultJSON, on task: OpenedTask) {
        self.accuracy = accuracy
        if let rows = task.rows as? JobTask { primaryMeasure = JobMeasure.primary(for: rows.job.header)?.key }
        // A text earns partial credit, and hardly ever equals its reference.
        let canLearn = accuracy.meanAtK.value > 0 || verifier == JobKind.text.verifier
        advice = canLearn ? nil : Advice.nothingToLearnFrom(verifier: verifier, accepts: acceptedAnswers > 0)
    }

    /// Counts the rows of each rare label or entity type.
    private static func countRareLabels(of job: Job) -> [String: Int] {
        func labels(of row: Job.Row) -> [String] {
            if job.header.kind == .labels { return row.response.map { [$0] } ?? [] }
            guard let codec = job.header.codec, let target = codec.target(of: row) else { return [] }
            switch target {
            case .label(let index): return [codec.names[index]]
            case .labels(let indices): return indices.map { codec.names[$0] }
            case .spans(let spans): return Set(spans.map(\.type)).map { codec.names[$0] }
            case .score: return []
            }
        }
        var counts: [String: Int] = [:]
        for label in job.rows.flatMap(labels) { counts[label, default: 0] += 1 }
        let most = counts.values.max() ?? 0
        return counts.filter { $0.value < fewRows && 5 * $0.value <= most }
    }

    private static func remark(onRare counts: [String: Int], named name: String) -> String? {
        guard !counts.isEmpty else { return nil }
        let rarest = counts.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.prefix(fewAnswers)
        let list = rarest.map { "'\($0.key.shown)' (\($0.value))" }.joined(separator: ", ")
        let more = counts.count > rarest.count ? ", …" : ""
        return "\(counted(counts.count, name)) with fewer than \(fewRows) rows: \(list)\(more); check the spelling, or add rows"
    }

    private static func refusal(
        _ task: JSONLTask, faults: Int, solutions: KnownSolutions, longest: LongestPrompt?, contextLength: Int?
    ) -> String? {
        var reasons = [faultCount(faults, of: task.file, task.unit), solutions.refusal(of: task)]
        do {
            try OpenedTask(family: task, file: nil).countingCopiesOnce(notify: { _ in }).checkSplits(for: RunSettings())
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

    /// Whether a file that is too small would be large enough with its faulty rows mended; then only the faults are reported.
    private static func isEnough(_ error: TaskFileError, with faults: Int) -> Bool {
        guard case .tooFew(_, _, _, let rows, let enough) = error.fault else { return false }
        return faults > 0 && rows + faults >= enough
    }

    /// The number of faulty rows as a sentence; nil if there are none.
    static func faultCount(_ faults: Int, of file: String, _ unit: RowUnit) -> String? {
        faults == 0 ? nil : "\(file): \(counted(faults, unit.rawValue)) \(faults == 1 ? "has a fault" : "have faults")"
    }

    /// All reasons in one sentence, which names the file once; nil if there is none.
    static func refusal(of file: String, for reasons: [String?]) -> String? {
        let known = reasons.compactMap(\.self), start = file + ": "
        guard let first = known.first else { return nil }
        let others = known.dropFirst().map { $0.hasPrefix(start) ? String($0.dropFirst(start.count)) : $0 }
        return ([first] + others).joined(separator: "; ")
    }

    /// The gain in mean@k, as a share, that the first generation's gate detects with a power of 80 % on so many held-out problems.
    ///
    /// It assumes a standard deviation of 0.3 for the differences on single problems, which is typical.
    package static func smallestGain(on heldOut: Int) -> Double? { heldOut == 0 ? nil : 2.72 * 0.3 / Double(heldOut).squareRoot() }
}

/// The quantiles of the lengths of a file's texts.
public struct LengthDistribution: Sendable, Encodable, Equatable {
    /// `tokens`, or `bytes` if no model counted tokens.
    public let unit: String
    /// The number of texts.
    public let count: Int
    /// The minimum.
    public let least: Int
    /// The median.
    public let median: Int
    /// The 90th percentile.
    public let ninetieth: Int
    /// The maximum.
    public let most: Int

    /// The distribution of these lengths, by nearest-rank quantiles; nil if there are none.
    init?(_ lengths: [Int], unit: String) {
        guard let least = lengths.min(), let most = lengths.max() else { return nil }
        let sorted = lengths.sorted()
        (self.unit, self.least, self.most, count) = (unit, least, most, lengths.count)
        func quantile(_ tenths: Int) -> Int { sorted[max(0, (sorted.count * tenths + 9) / 10 - 1)] }
        (median, ninetieth) = (quantile(5), quantile(9))
    }
}
