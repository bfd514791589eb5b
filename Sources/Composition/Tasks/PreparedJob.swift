package import Autodidact
import Foundation
import Queries
package import Reports
package import Systems
package import TaskLibrary
import Texts

/// The user's files as a job, before any model is involved.
package struct PreparedJob: Sendable {
    package let files: JobFiles
    package private(set) var job: Job
    package private(set) var notes: [String]
    package let contradictions: [ImprovementResult.Row]
    package let preferences: [UInt8]?
    /// The numbers and categories beside the text, which the model does not get; nil if there are none to try.
    package let unusedFeatures: UnusedFeatures?
    /// The sentence on their gain, with the option that adds them; nil unless they are shown to help.
    package private(set) var columnAdvice: String?
    /// The system message: the user's instruction, and the facts about the answers that a model cannot guess.
    package var instruction = ""
    /// The user's own verifier, which is started only once; nil if the kind's judges.
    private let ownVerifier: (any RowVerifier)?
    /// The definitions of the database's tables; nil without a database.
    private let schema: String?
    private let givenInstruction: String?
    private let isAtEndpoint: Bool

    /// The most characters of labels that the system message lists.
    ///
    /// A model at an endpoint cannot be held to the labels, so it gets a longer list.
    package static let longestLabelList = (trained: 200, atEndpoint: 4_000)
    private static let longestSchema = 4_000

    private static let queryRequest = "Answer with one SQLite query."

    /// Reads the files of a request.
    package init(_ request: TaskRequest, for reading: TaskReading, host: ProgramHost) async throws {
        if let option = request.tableOption {
            throw BadInput("\(option) cannot be combined with --test, --database, --kind or a folder; give the column its usual name")
        }
        let request = try reading.completing(request)
        var files = try JobFiles(of: request)
        let database = try files.database.map { try OpenedDatabase(path: $0) }
        let (kind, given) = try reading.readerOptions(for: request, host: host)
        var options = given
        let own = options.verifier == nil ? nil : try request.rowVerifier(programs: host)
        // An agent or an environment gets its goals as they are written.
        let sources = try JobSources(files, converting: request.harness == nil ? request : nil, learned: options.learned?.columns)
        options.parquetFooter = sources.parquetFooter
        let reader = try await sources.locatingErrors {
            if let harness = request.harness {
                try await JobReader(
                    goals: sources.rows, test: sources.test ?? sources.foundTests.first, fields: request.fields,
                    kind: kind, hasDatabase: database != nil, harness: harness.anchored, options: options
                ) { try own ?? host.verifier(of: $0, database: database) }
            } else {
                try await JobReader(
                    sources.rows, test: sources.test, foundTests: sources.foundTests,
                    fields: request.fields, kind: kind, hasDatabase: database != nil, options: options
                ) { try own ?? host.verifier(of: $0, database: database) }
            }
        }
        files.test = reader.testName
        self.files = files
        job = reader.job
        notes = sources.notes(adding: reader.notes)
        preferences = reader.preferences
        unusedFeatures = reader.unusedFeatures
        ownVerifier = own
        givenInstruction = reading.instruction ?? reading.learned.map(Self.givenInstruction)
        isAtEndpoint = reading.isAtEndpoint
        job.header.verifier = own?.name
        job.header.rubric = (own as? JudgeRowVerifier)?.rubric
        schema = database?.runner.tables.joined(separator: "\n")
        job.header.database = database?.file
        if job.header.kind == .programs && request.harness == nil && job.rows.allSatisfy({ $0.response == nil }) {
            notes.append("no row has a solution, so there is no baseline to compare with but the base model")
        }
        contradictions = reader.contradictions.uniqued(on: \.row.prompt).prefix(20).map { row, earlier in
            ImprovementResult.Row(
                place: "\(row.file ?? files.rows):\(row.line)", prompt: row.prompt, given: row.shownAnswer, answered: earlier.shownAnswer,
                remark: "line \(earlier.line) asks the same and gives the other answer")
        }
        if let note = job.recordMissingTexts() { notes.append(note) }
        let remarks = instruct()
        notes += remarks
        if reading.continues { markOldRows(of: reading) }
        if reading.keepsHash { dropDescriptiveFields() }
    }

    /// The job as a task, in its harness if it has one.
    package func task(host: ProgramHost) throws -> OpenedTask {
        let task = try ownVerifier.map { JobTask(job, verifier: $0) } ?? JobTask(job, programs: host)
        try task.table.checkRubric()
        return try OpenedTask(task, programs: host)
    }

    /// Removes from the header all that only messages and predictors read; columns that are left out are noted instead.
    private mutating func dropDescriptiveFields() {
        if let unread = job.header.columns.unread, !unread.isEmpty {
            notes.append(
                "columns that are neither prompt nor answer: \(unread.map(job.header.columns.spelling).joined(separator: ", ").shown)")
        }
        job.header.columns.impliedPrompt = nil
        job.header.columns.impliedAnswer = nil
        job.header.columns.unread = nil
        job.header.columns.decisive = nil
        job.header.columns.spellings = nil
        job.header.columns.keepsText = nil
        job.header.dropLoggedLabels()
        if JobMeasure.primary(for: job.header) == nil { job.header.codec = nil }
    }

    /// Marks the rows that the continued result knows, and notes how many of them are rehearsed.
    private mutating func markOldRows(of reading: TaskReading) {
        let earlier = Dictionary(reading.rehearsed.map { ($0.prompt, $0) }) { first, _ in first }
        var corrected = 0
        for (index, row) in job.rows.enumerated() {
            var isChanged = earlier[row.prompt].map { $0.reference != row.reference } ?? false
            // A stored job may have a vector's reference in the form of `label-set/1`.
            if job.header.kind == .labelSets, let response = row.response, earlier[row.prompt]?.response == response { isChanged = false }
            if isChanged && earlier[row.prompt]?.reference != nil { corrected += 1 }
            job.rows[index].isOld = isChanged || reading.known.split(of: job.problem(of: row).question) == nil ? nil : true
        }
        let train = job.answered(.train)
        let old = train.count { $0.isOld == true }
        guard old + corrected > 0 else {
            return notes.append(
                "there are no old rows to rehearse, since neither the store nor \(files.rows) has any; the model may forget what it has "
                    + "learned, so add the old rows to the file if you have them")
        }
        notes.append("\(counted(train.count - old, "new row")) will be learned, and \(old) old ones rehearsed; old rows keep their splits")
        if reading.rehearsed.isEmpty {
            notes.append(
                "the earlier answers are not known, so a corrected row counts as old and is learned less often than a new one; to have "
                    + "corrections found, give --from the improvement's id in its store")
        }
        if corrected > 0 { notes.append("\(files.rows) corrects the answer of \(counted(corrected, "old row")); such rows count as new") }
    }

    /// The user's part of a learned system message, without the parts that `instruct` adds.
    private static func givenInstruction(in card: JobCard) -> String {
        var text = card.instruction
        if card.job.kind == .queries, let added = text.ranges(of: queryRequest).last { text = String(text[..<added.lowerBound]) }
        return text.trimmingPrefix(card.job.columns.system ?? "").description.replacing(listing(card.job.labels), with: "")
    }

    /// The sentence that tells a model its labels.
    package static func listing(_ labels: [String]) -> String { "Answer with one of: \(labels.joined(separator: ", "))." }

    /// Gives rows without an answer the labels of a file of answers; a label that the job lacks is added to it.
    package mutating func add(_ answers: [KeptAnswer], from path: String) {
        var labels = Dictionary(answers.compactMap { answer in answer.label.map { (answer.prompt, $0.withoutOuterSpace) } }) { $1 }
        let (all, known) = (labels.count, job.header.labels.count)
        for index in job.rows.indices where job.rows[index].reference == nil {
            guard let given = labels.removeValue(forKey: job.rows[index].prompt) else { continue }
            if job.header.labels.spelling(of: given) == nil { job.header.labels.append(given) }
            let label = job.header.labels.spelling(of: given)
            (job.rows[index].reference, job.rows[index].response) = (label, label)
        }
        let added = job.header.labels.count - known
        job.header.labels.sort()
        job.header.codec = AnswerCodec(job)
        notes.append(
            "\(counted(all - labels.count, "row")) got their label from \(path)"
                + (added > 0 ? ", which adds \(counted(added, "label")) that \(files.rows) lacks; test rows with these can be right" : ""))
        if let first = labels.keys.min() {
            notes.append(
                "\(counted(labels.count, "answer")) of \(path) left out: \(files.rows) has no such row without a label, "
                    + "or it is held out ('\(first.shown)')")
        }
        // The instruction may list the labels; its notes have been made already.
        _ = instruct()
    }

    /// Keeps the responses of some rows from being learned, with a note that says why; their references stay.
    ///
    /// - Parameter keepsLabels: False if the job's labels are references too, to which responses must not be held.
    mutating func withdrawResponses(at indices: [Int], keepsLabels: Bool, note: String) {
        for index in indices { job.rows[index].response = nil }
        job.header.codec = nil
        if job.header.kind == .labels && !keepsLabels {
            job.header.kind = .shortAnswers
            job.header.labels = []
            // The instruction has listed the labels; its notes have been made already.
            _ = instruct()
        }
        notes.append(note)
    }

    /// Records the advice to add columns to the prompt, for the first notes and for the result.
    package mutating func advise(onColumns advice: String) {
        columnAdvice = advice
        notes.append(advice)
    }

    /// Adds notes on the given answers that would not come back from a predictor.
    package mutating func noteRoundTrip(host: ProgramHost) async throws {
        guard job.header.verifier == nil, job.header.harness == nil, job.header.codec != nil else { return }
        let found = try await RoundTrip(of: try JobTask(job, programs: host)).notes(place: files.place(of:))
        notes += found
    }

    /// Writes the system message, and returns the notes on it.
    private mutating func instruct() -> [String] {
        var notes: [String] = []
        if job.header.isPromptedByHarness {
            instruction = givenInstruction?.withoutOuterSpace ?? ""
            return []
        }
        var parts = [job.header.columns.system, givenInstruction?.withoutOuterSpace]
        let labels = job.header.labels.joined(separator: ", ")
        let withSystem = job.rows.count { $0.conversation?.turns.contains { $0.speaker == .system } == true }
        let longestList = isAtEndpoint ? Self.longestLabelList.atEndpoint : Self.longestLabelList.trained
        if job.header.kind == .labels && !labels.isEmpty && labels.count <= longestList && withSystem == 0 {
            parts.append(Self.listing(job.header.labels))
        }
        if let schema {
            let fits = schema.count <= Self.longestSchema
            parts.append(Self.queryRequest + (fits ? " The tables:\n" + schema : ""))
            if !fits { notes.append("the schema is too long for the system message; name the tables that matter in --instruction") }
        }
        instruction = parts.compactMap(\.self).filter { !$0.isEmpty }.joined(separator: "\n\n")
        if withSystem > 0 && !instruction.isEmpty {
            notes.append("\(counted(withSystem, "row")) have their own system message, which the model gets in place of the instruction")
        }
        return notes
    }

    /// Puts the system message into the rows and lifts the constraint to labels, since a model at an endpoint takes neither otherwise.
    package mutating func prepareForEndpoint() {
        if !job.header.labels.isEmpty { notes.append("a model at an endpoint is not held to the labels; describe them in --instruction") }
        job.header.labels = []
        for index in job.rows.indices where !instruction.isEmpty {
            var conversation = job.rows[index].asked
            if conversation.turns.contains(where: { $0.speaker == .system }) { continue }
            conversation.turns.insert(ConversationTurn(.system, instruction), at: 0)
            job.rows[index].conversation = conversation
        }
    }

    /// The token limit of a model that answers in its own words: at most the default, unless the given answers need more.
    func practiceLimit(for policy: any Policy) throws -> Int {
        let given = try tokenLimit(for: policy)
        return min(max(JSONLTask.defaultMaximumTokens, given), max(given, room(for: policy)))
    }

    /// Checks that the model gets the conversations whole, chooses the token limit, and leaves out rows that exceed its context.
    ///
    /// - Parameters:
    ///   - maximumTokens: The user's own limit.
    ///   - leavesRoom: Whether responses may be longer than the given answers, since no training teaches the model their form.
    ///   - overlongTest: The treatment of test rows that are too long.
    /// - Returns: The most tokens of a response.
    package mutating func fit(
        to policy: any Policy, maximumTokens: Int? = nil, leavesRoom: Bool = false, overlongTest: OverlongRule = .countedAsWrong
    ) throws -> Int {
        var check = ConversationCheck(policy)
        let shown = job.header.isPromptedByHarness ? [] : job.rows
        for row in shown {
            guard let fault = try check.fault(of: row.prompt.hasImages ? row.asked : row.conversation) else { continue }
            let reason: String = fault.replacing("--conversation,", with: "--set conversation=NAME,")
            let hasImageColumn: Bool = row.prompt.hasImages && job.header.columns.images?.isEmpty == false
            let remedy: String = hasImageColumn ? "; to leave the images out, name only columns of text with --prompt-field" : ""
            throw BadInput("\(files.place(of: row)): \(reason)\(remedy)")
        }
        let header = job.header
        let limit = try maximumTokens ?? max(tokenLimit(for: policy), leavesRoom ? room(for: policy) : 1)
        if let reason = OpenedTask.tooLong(limit, contextLength: policy.contextLength) { throw BadInput(reason) }
        let frame = try policy.prompt(for: "").count
        let tooLong = try shown.filter { row in
            // The longest texts exceed the limit of responses, and are still learned whole.
            let texts: [String] = header.kind == .text && row.split == .train ? row.responses : []
            let answers: [String] = header.kind == .preferences ? [row.response, row.rejected].compactMap(\.self) : texts
            // A token covers at least one byte, so most rows need not be encoded.
            let bytes = row.prompt.utf8.count + (answers.map(\.utf8.count).max() ?? 0)
            guard frame + 2 * bytes + (row.conversation?.mostFramingTokens ?? 0) + limit >= policy.contextLength else { return false }
            let longest = try answers.map { try policy.turn(saying: $0).count }.max() ?? 0
            let room = header.kind == .preferences ? longest : max(longest, limit + 1)
            return try policy.prompt(asking: job.problem(of: row).question).count + room > policy.contextLength
        }
        guard let first = tooLong.first else { return limit }
        let cause = "cannot fit into the model's context of \(policy.contextLength) tokens"
        guard 5 * tooLong.count <= job.rows.count else {
            throw BadInput(
                "\(files.place(of: first)): this row and \(counted(tooLong.count - 1, "other")) \(cause); shorten "
                    + "them, lower --maximum-tokens, or take another --model"
            )
        }
        let mayStay = overlongTest == .countedAsWrong && header.kind != .preferences && header.harness == nil
        let stays: (Job.Row) -> Bool = { mayStay && $0.split == .sealed }
        let (kept, dropped) = (tooLong.filter(stays), tooLong.filter { !stays($0) })
        if let row = dropped.first { notes.append("\(counted(dropped.count, "row")) left out that \(cause) (\(files.place(of: row)))") }
        if let row = kept.first {
            notes.append("\(counted(kept.count, "test row")) \(cause) (\(files.place(of: row))); without an answer they count as wrong")
        }
        let prompts = Set(dropped.map(\.prompt))
        job.rows.removeAll { prompts.contains($0.prompt) }
        return limit
    }

    /// The most tokens of a response, by the lengths of the given answers.
    package func tokenLimit(for policy: any Policy) throws -> Int {
        let header = job.header
        let responses =
            header.labels.isEmpty ? job.answered(.train).flatMap { $0.goal?.episode ?? $0.responses } : header.labels
        let sample = stride(from: 0, to: responses.count, by: max(1, responses.count / 2_000)).map { responses[$0] }
        let lengths = try sample.map { try policy.encode($0).count }.sorted()
        var limit = JSONLTask.defaultMaximumTokens
        if let longest = lengths.last {
            // A few outliers are not worth the time that a rambling base model would take up to their length.
            limit = header.labels.isEmpty ? lengths[(lengths.count - 1) * 99 / 100] * 5 / 4 + 8 : longest
        }
        // A few recorded episodes do not show the longest turn that a goal needs.
        if header.harness != nil, let longest = lengths.last { limit = max(limit, 3 * longest / 2, 64) }
        return max(1, min(limit, policy.contextLength / 2, CountLimits.repetitions))
    }

    /// Whether the answers are results that do not show the length of the steps that lead to them.
    var hasBareResults: Bool { job.header.kind.traits.mayHaveWorkedSolutions }

    /// The tokens that a model may need to answer in its own words.
    private func room(for policy: any Policy) -> Int { min(job.header.kind.traits.needsRoomToReason ? 512 : 64, policy.contextLength / 2) }
}

extension OpenRows {
    /// Reads the rows of a request as `PreparedJob` will.
    package init(_ request: TaskRequest, learned: String?, seconds: Double) throws {
        let files = try JobFiles(of: request)
        guard files.database == nil else { throw BadInput("--teacher is not shown the tables of a database; leave one of them out") }
        let sources = try JobSources(files, converting: request, learned: nil)
        try self.init(
            sources.rows, test: sources.test ?? sources.foundTests.first, fields: request.fields, learned: learned, seconds: seconds)
    }
}
