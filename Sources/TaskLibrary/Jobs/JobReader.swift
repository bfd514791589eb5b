import Autodidact
import Randomness
import Texts

/// A reader that makes a job of a user's file: it recognises the columns and the kind, reads the rows, and splits them.
package struct JobReader {
    /// A file's name, as messages show it, and its content.
    package typealias File = (name: String, bytes: [UInt8])
    /// A row of a file with its fields.
    typealias SourceRow = ParsedFile.Row

    /// The circumstances of a reading, beyond the files and their columns.
    package struct Options: Sendable {
        /// The verifier that the user has named, if it is not that of a kind.
        package var verifier: VerifierName?
        /// The job that the model has learned: its kind and labels hold, and its columns if the file has them.
        package var learned: Job.Header?
        /// The model's earlier rows, which keep their splits.
        package var known = KnownRows()
        /// Earlier rows that join those of the file, unless it answers them anew.
        package var rehearsed: [Job.Row] = []
        /// Whether the file is only measured on, and so may have any number of rows and labels.
        package var isTestOnly = false
        /// The time limit of the whole work, of which reading a file takes about an eighth at most; nil for none.
        package var seconds: Double?
        /// The job to take from a log, by its place in the order of size, from 1; nil for the largest.
        package var loggedJob: Int?
        /// Whether the requests of a log lose their constant text, since weights are trained on them.
        package var removesTemplate = false
        /// Whether the model can learn from its own votes, and so needs no training row with an answer.
        package var learnsByVotes = false
        /// A teacher's answers to rows that have none.
        package var taught: TeacherAnswers?
        /// Whether the rows keep their columns, for a user's program.
        package var keepsColumns = false
        /// Whether the names that a file declares for its labels become part of the job.
        package var readsLabelNames = true
        /// The metadata of the main file, if that is Parquet and `EmbeddedImages` has made its rows.
        package var parquetFooter: [UInt8]?
        /// Whether the rows become goals of a harness, and are split again then.
        var areGoals = false

        package init() {}
    }

    let options: Options
    /// The job, without a database in its header.
    package internal(set) var job: Job
    /// Remarks for the user: guesses that were made, and rows that were left out.
    package internal(set) var notes: [String] = []
    /// Rows that give another answer than a twin, or than the equal row that counts.
    package private(set) var contradictions: [(row: Job.Row, earlier: Job.Row)] = []
    /// For a job of preferences, all training pairs as a file that `run --preferences` reads.
    package internal(set) var preferences: [UInt8]?

    /// The numbers and categories beside the text; nil if there are none, or if the prompt's columns were not chosen here.
    package private(set) var unusedFeatures: UnusedFeatures?

    /// Whether measured rows were left out as near duplicates of others.
    private var hasCopies = false
    /// The name of the file that the test rows are from; nil if they are a part of the main file.
    package internal(set) var testName: String?

    /// The most rows with an answer, and the most without, that a job takes from a file.
    private static let mostRows = CountLimits.items

    /// Reads a file, and a test file with the same columns.
    ///
    /// - Parameters:
    ///   - test: The test file that the user has named.
    ///   - foundTests: Files of a folder that may serve in its place; the first that has answers is taken.
    ///   - kind: The kind of job; nil recognises it from the rows.
    ///   - hasDatabase: Whether queries run on a database file of the user's.
    ///   - verifier: Makes the verifier of a kind.
    /// - Throws: `TaskFileError` for a faulty row; `JobError` if the rows make no job; the errors of `verifier`.
    package init(
        _ file: File, test: File?, foundTests: [File], fields: RowFields, kind: JobKind?, hasDatabase: Bool, options: Options = Options(),
        verifier: (JobKind) throws -> any RowVerifier
    ) async throws {
        self.options = options
        let kind = kind ?? options.learned?.kind
        var calls = CallLog.Choice(
            job: options.loggedJob, template: options.learned?.columns.template,
            removesTemplate: options.removesTemplate && options.learned == nil)
        let imageChoice = RowImages.Choice(fields, learned: options.learned?.columns)
        let main = try ParsedFile(file, fields: fields, seconds: options.seconds, calls: calls, imageChoice: imageChoice)
        if options.loggedJob != nil, main.log == nil || calls.template != nil {
            let reason = main.log == nil ? "\(file.name) is not read as a log" : "--from fixes the job"
            throw JobError("--job would have no effect: \(reason); leave it out")
        }
        calls.template = main.log?.template ?? calls.template
        calls.removesTemplate = false
        let name = String(file.name.split(separator: "/").last ?? "")
        let isPreferences = kind.map { $0 == .preferences } ?? (fields.answer == nil && Self.holdsPairs(main))
        if let kind, hasDatabase, kind != .queries {
            throw JobError("--database would have no effect: it is for queries, not --kind \(kind.rawValue)")
        }
        job = Job(header: Job.Header(name: name, kind: .preferences, columns: JobColumns()), rows: [])
        if isPreferences {
            try refuseImages(inPreferences: main)
            if options.verifier != nil { throw JobError("\(file.name): --verifier would have no effect on preferences; leave it out") }
            guard fields.prompt == nil && fields.answer == nil else {
                throw JobError(
                    "\(file.name): preferences are read from 'prompt', 'chosen' and 'rejected'; give the columns "
                        + "these names, and leave out --prompt-field and --answer-field"
                )
            }
            testName = (test ?? foundTests.first)?.name
            try readPreferences(file, test: test ?? foundTests.first)
            return
        }
        var sources = approvedRows(of: main, fields: fields)
        let taught = options.taught?.fill(&sources) ?? [:]
        let all = sources.map(\.fields)
        try Self.refuseUnpairedPreferences(all, in: file.name)
        let table = ColumnTable(rows: all, written: main.columns)
        let remarks = try job.header.recognise(table, of: main.file, fields: fields, kind: kind, hasDatabase: hasDatabase, options: options)
        notes += remarks.onColumns
        try checkUnfoundImages(of: main, isPromptNamed: fields.prompt != nil)
        var doubt = remarks.onKind
        if options.verifier == nil, main.log != nil || options.taught != nil {
            let columns = job.header.columns
            let recognised = job.header.kind
            let answers = ModelAnswers(all.compactMap { columns.readableAnswer(in: $0)?.value.anything })
            job.header.kind = kind ?? answers.kind(recognisedAs: recognised, isLog: main.log != nil)
            if job.header.kind != recognised { doubt = nil }
            if recognised == .objects { job.header.nullMembers = answers.nullMembers }
        }
        if job.header.kind == .queries && !hasDatabase && !all.contains(where: { $0["setup"] ?? $0["schema"] != nil }) {
            throw JobError(
                "\(file.name): the answers are SQL queries; name the SQLite file that they run on with --database, or to compare them "
                    + "as text without running them, add --kind exact")
        }
        job.header.columns.template = calls.template
        if calls.template?.isRemoved == true { job.header.columns.system = nil }
        job.header.isLog = main.log == nil ? nil : true
        let columns = job.header.columns
        var reader = JobRowReader(header: job.header, verifier: try verifier(job.header.kind), hasDatabase: hasDatabase)
        if kind != .exact && options.verifier == nil { reader.missing = MissingValues(in: columns, areScores: job.header.kind == .scores) }
        if job.header.kind == .passages {
            let answers: [JSONNode] = all.compactMap { columns.readableAnswer(in: $0)?.value.spelled }
            reader.blankIsUnanswerable = !answers.contains { RightAnswers.all(in: $0).isEmpty }
        }
        if !options.isTestOnly && !options.areGoals {
            let results = ResultRows(sources, of: main.file, header: job.header, hasDatabase: hasDatabase)
            reader.needsSolution = results.arePractised
            if let note = results.note { notes.append(note) }
        }
        let usable = try await read(sources, of: main, by: reader)
        if fields.prompt == nil && options.learned == nil { try checkPrompts(lackedBy: usable.empty, in: main) }
        var rows = usable.rows
        try refuseWordsForCalls(rows, in: main.file)
        reader.census = usable.census
        if !options.isTestOnly { notes += AnswerChanges(rows, sources: sources, header: job.header, file: main.file).notes }
        let declaring: File = (file.name, options.parquetFooter ?? file.bytes)
        if job.header.kind == .labels && options.verifier == nil { removeUndeclaredLabel(from: &rows, of: declaring) }
        var tested: [Job.Row]?
        for candidate in test.map({ [$0] }) ?? foundTests where tested == nil {
            let parsed = try ParsedFile(
                candidate, fields: fields, seconds: options.seconds, calls: calls, imageChoice: RowImages.Choice(only: columns))
            let offered = approvedRows(of: parsed, fields: fields)
            let own = try await read(offered, of: parsed, by: reader).rows
            if test != nil, own.allSatisfy({ $0.reference == nil }) { try checkAnswerColumn(of: parsed, trainedOn: file.name) }
            // Competitions publish their test rows without answers, or with one placeholder such as -1.
            guard test != nil || Set(own.compactMap(\.reference)).count > 1 else {
                notes.append("\(candidate.name) has no answers to test on, and is not used")
                continue
            }
            try refuseWordsForCalls(own, in: parsed.file)
            try checkLabelNames(ofTest: candidate, trainedOn: declaring)
            tested = parsed.file.repeating(own)
            testName = candidate.name
            job.header.isLog = parsed.log == nil ? nil : true
        }
        if let mark = columns.answerMark {
            notes.append("each text is cut at its last '\(mark.withoutOuterSpace)' into a prompt and an answer")
        }
        if let doubt { notes.append(doubt) }
        if job.header.kind == .shortAnswers, options.verifier == nil,
            all.contains(where: { RightAnswers.all(in: columns.readableAnswer(in: $0)?.value ?? .null).count > 1 })
        {
            notes.append("a list of answers means that any one of them is right; if the whole list is the answer, add --kind objects")
        }
        if options.verifier != nil, columns.answer == nil, !options.isTestOnly, rows.allSatisfy({ $0.response == nil }) {
            notes.append("no column of \(file.name) is learned as the answer; if one has right responses, name it with --answer-field")
        }
        if job.header.kind == .labels { try fixLabels(of: &rows, test: &tested, in: file.name) }
        if job.header.kind == .labelSets { noteNewLabels(inSets: rows, test: tested ?? [], of: file.name) }
        if job.header.kind == .choices && job.header.columns.solution == nil {
            job.header.labels = Set(rows.compactMap(\.response) + (options.learned?.labels ?? [])).sorted()
        }
        let answered = Set(rows.filter { $0.reference != nil }.map(\.line))
        let isTrained = !options.isTestOnly && !options.areGoals
        let readsColumn = isTrained && !columns.named.map(JobColumns.key).contains(SplitMarks.column)
        let votes = options.learnsByVotes && job.header.kind.traits.isLearnedByVotes
        let unanswered: Set<Int> = votes ? Set(rows.map(\.line)).subtracting(answered) : []
        var marks = SplitMarks(
            of: sources.filter { answered.contains($0.source.number) }, questions: sources.filter { unanswered.contains($0.source.number) },
            readsColumn: readsColumn, hasTestFile: tested != nil)
        if isTrained && tested == nil { marks.chronology = main.log?.chronology }
        if marks.measure(on: taught), tested == nil {
            job.header.isLog = true
            notes.append("the test rows have the teacher's answers, so the figures state agreement with it; --test measures on your own")
        }
        notes += marks.notes
        if !marks.stated.isEmpty { job.header.columns.unread?.removeAll { JobColumns.key($0) == SplitMarks.column } }
        rows = limited(rows, in: file.name)
        let splits = split(main.file.repeating(rows), test: tested, marks: marks)
        contradictions = splits.contradictions
        note(splits, of: main.file, table: table, isTrained: isTrained)
        dropCorrectedLabels()
        let fewest = JobSplits.fewestRows - (tested == nil ? 0 : JobSplits.fewestMeasured)
        try checkSize(file: file.name, test: testName, fewest: fewest, sources: all)
        if isTrained {
            let turns = ChatTurns(of: job, sources: sources, known: options.known, cut: usable.cut)
            if let remark = turns.add(to: &job) { notes.append(remark) }
        }
        let learned = options.isTestOnly && options.verifier == nil ? options.learned : nil
        job.header.codec = learned?.codec ?? (votes && job.answered(.train).isEmpty ? nil : AnswerCodec(job))
        let place = places(in: main.file)
        if !options.areGoals && options.verifier == nil {
            trimEntities(place: place)
            try recordLabelNames(declaredIn: declaring)
            recordTagSpelling(learned: learned?.tagSpelling)
            noteExtremeScores(place: place)
        }
        if isTrained, options.seconds != nil, let note = job.noteOnMissingCodec(place: place) { notes.append(note) }
        if isTrained, let seconds = options.seconds, fields.prompt == nil, options.learned == nil, main.log == nil, !job.header.hasImages {
            unusedFeatures = UnusedFeatures(of: job, in: table, sources: sources, seconds: seconds)
        }
        // `run`, which has no time limit, samples objects freely.
        let isFree = options.areGoals || job.header.kind == .objects && options.seconds == nil
        job.header.shape = learned != nil || isFree ? learned?.shape : ResponseShape(job)
    }

    /// A function that names a row's file and line in messages.
    private func places(in main: RowFile) -> (Job.Row) -> String {
        { [testName] row in main.unit.place(row.line, in: row.fileName(main: main.name, test: testName)) }
    }

    /// Reports the rows that splitting merged or left out, and the labels that it could not test.
    private mutating func note(_ splits: JobSplits, of file: RowFile, table: ColumnTable, isTrained: Bool) {
        let own = splits.contradictions.filter { $0.row.file == nil }
        if let (row, other) = own.first {
            let prompt = job.header.columns.prompt.map(JobColumns.key)
            let inputs = TableProfile(table).columns.filter { prompt.contains($0.name.key) }
            // Two rows of a table may have equal values and different outcomes, and both be right.
            let isTable = InputChoice.isTable(inputs, hasAnswer: false)
            let remedy = isTable ? "; to keep all rows, add a column that tells them apart" : ", so delete the wrong ones"
            notes.append(
                "\(file.name) gives different answers to the same prompt \(counted(own.count, "time")) "
                    + "(\(file.unit.place(row.line, in: file.name)) and \(other.line)); if prompts are exactly equal, the last row counts, "
                    + "or a majority of at least \(JobSplits.fewestToOutvote)\(remedy)")
        }
        let repetitions = splits.repetitions
        if repetitions > 0 {
            let rule = job.header.isFreeText ? "all answers to a prompt count as right" : "each prompt counts once"
            notes.append("\(counted(repetitions, "row")) repeat\(repetitions == 1 ? "s" : "") an earlier prompt; \(rule)")
        }
        if splits.testTwins > 0 {
            notes.append(
                "\(counted(splits.testTwins, "test row")) equal a row of \(file.name) but for case, spacing or punctuation; those twins "
                    + "are not trained on")
        }
        notes += splits.notes(place: places(in: file))
        guard isTrained else { return }
        if splits.keepsPassages { notes.append("rows on the same \(job.header.hasImages ? "image" : "passage") stay in one split") }
        if let first = splits.untestedLabels.first {
            let count = splits.untestedLabels.count
            let (labels, them) = count == 1 ? ("the label", "it") : ("\(counted(count, "label")), such as", "them")
            notes.append(
                "the test has no row for \(labels) '\(first.shown)', so the result says nothing about \(them); check the spelling, or add "
                    + "rows that have \(them)")
        }
    }

    /// Makes these rows and the rehearsed ones those of the job.
    mutating func split(_ rows: [Job.Row], test: [Job.Row]?, marks: SplitMarks = SplitMarks()) -> JobSplits {
        let purpose: JobSplits.Purpose =
            options.areGoals || job.header.harness != nil ? .playing : options.isTestOnly ? .testing : .training
        let all = withRehearsed(rows)
        if (all + (test ?? [])).contains(where: \.prompt.hasImages) {
            job.header.showsImages = true
            job.header.columns.images = job.header.columns.images ?? []
        }
        let splits = JobSplits(all, test: test, header: job.header, marks: marks, known: options.known, purpose: purpose)
        job.rows = splits.rows
        hasCopies = !splits.copies.isEmpty
        if splits.trainedTestRows > 0 {
            notes.append("\(counted(splits.trainedTestRows, "test row")) left out that the model was trained on")
        }
        if splits.replacedTestRows > 0 {
            notes.append("\(counted(splits.replacedTestRows, "row")) of the earlier test left out, since the test file takes their place")
        }
        return splits
    }

    /// The rows of the file, and the earlier rows that they do not answer anew.
    func withRehearsed(_ rows: [Job.Row]) -> [Job.Row] {
        if options.rehearsed.isEmpty { return rows }
        let present = Set(rows.map(\.twin))
        let answered = Set(rows.filter { $0.reference != nil }.map(\.twin))
        return rows + options.rehearsed.filter { !($0.reference == nil ? present : answered).contains($0.twin) }
    }

    /// The rows of a file that can be used, and the chats among them that were cut; a few unusable rows are left out with a note.
    private mutating func read(_ sources: [SourceRow], of parsed: ParsedFile, by reader: JobRowReader) async throws -> (
        rows: [Job.Row], cut: [FirstCalls.Chat], census: ChoiceCensus, empty: [Int]
    ) {
        let (name, unit) = (parsed.file.name, parsed.file.unit)
        var reader = reader
        // The rows of a log have lost their template already.
        if parsed.log != nil { reader.header.columns.template = nil }
        if let guess = parsed.file.encodingGuess { notes.append("\(name) was read as \(guess)") }
        notes += parsed.notes
        let reading = try reader.reading(of: parsed.file, first: sources.map(\.fields))
        if let answer = reading.census.doubtfulNumber { notes.append("\(name): " + JSONLTask.placesNote(on: answer)) }
        var (rows, faults, empty, unusable) = ([Job.Row](), [(line: Int, fault: TaskFileFault)](), [Int](), [(line: Int, reason: String)]())
        var remarks = RowRemarks()
        var gaps: [(line: Int, mark: String)] = []
        let wholeRows = options.keepsColumns ? parsed.file.wholeRows : [:]
        if options.keepsColumns { job.header.keepsColumns = true }
        let work = LongWork("reading \(name)", of: sources.count, "rows")
        defer { work.end() }
        for (source, fields) in sources {
            try Task.checkCancellation()
            work.advance()
            if let mark = reader.missing?.mark(in: fields) {
                gaps.append((line: source.number, mark: mark))
                continue
            }
            do throws(TaskFileFault) {
                guard var row = try reader.row(source, fields, as: reading) else {
                    empty.append(source.number)
                    continue
                }
                row.columns = wholeRows[source.number]
                if row.conversation != nil || job.header.columns.prompt.isEmpty || row.prompt.utf8.contains(UInt8(ascii: "<")) {
                    remarks.add(try job.header.columns.question(in: fields)?.conversation.remarks ?? [], line: row.line)
                }
                if let reason = await reader.objection(to: row) { unusable.append((row.line, reason)) } else { rows.append(row) }
            } catch {
                faults.append((source.number, error))
            }
        }
        notes += remarks.sentences(unit: unit).map { "\(name): \($0)" }
        if let first = gaps.first {
            let place = unit.place(first.line, in: name)
            notes.append("\(counted(gaps.count, "row")) left out whose answer marks a missing value, such as '\(first.mark)' (\(place))")
        }
        if let first = faults.first {
            let areTolerated = job.header.kind.traits.toleratesNonNumbers && 9 * faults.count <= rows.count
            guard TaskRows.mayOmit(faults.count, besides: rows.count) || areTolerated else {
                throw TaskFileError(file: name, line: first.line, unit: unit, fault: first.fault, others: faults.count - 1)
            }
            notes.append(
                "\(counted(faults.count, "row")) left out that cannot be used (\(unit.place(first.line, in: name)): \(first.fault))")
        }
        if let first = unusable.first {
            let place = unit.place(first.line, in: name)
            guard unusable.count <= rows.count else {
                throw JobError(
                    "\(place): \(first.reason.shown), as in \(counted(unusable.count - 1, "other row")); check that the queries belong to "
                        + "this database")
            }
            notes.append("\(counted(unusable.count, "row")) left out that cannot be checked (\(place): \(first.reason.shown))")
        }
        if let first = empty.first {
            guard !rows.isEmpty else {
                throw JobError("\(name): no row has a prompt in \(job.header.columns.promptInWords); give the file the same columns")
            }
            let count = parsed.file.count(withRepetitionsOf: empty)
            notes.append("\(counted(count, "row")) left out without a prompt (\(unit.place(first, in: name)))")
        }
        if job.header.kind == .passages, case let count = rows.count(where: { $0.reference == PassageVerifier.noAnswer }), count > 0 {
            notes.append("\(name): the right response to \(counted(count, "unanswerable question")) is '\(PassageVerifier.noAnswer)'")
        }
        let calls = FirstCalls(rows, sources: sources, header: job.header, file: name, areGoals: options.areGoals)
        notes += calls.notes
        return (rows: calls.rows, cut: calls.cut, census: reading.census, empty: empty)
    }

    /// A random part of a very large file.
    private mutating func limited(_ rows: [Job.Row], in file: String) -> [Job.Row] {
        guard rows.count > Self.mostRows else { return rows }
        let kept = [true, false].flatMap { hasAnswer in
            rows.filter { ($0.reference != nil) == hasAnswer }.drawn(Self.mostRows, key: SeedTree(root: 0)("rows"))
        }
        if kept.count < rows.count { notes.append("a random \(kept.count) of the \(rows.count) rows of \(file) are used") }
        return kept.sorted { $0.line < $1.line }
    }

    func checkSize(file: String, test: String?, fewest: Int, sources: [JobFields] = []) throws(JobError) {
        if options.isTestOnly { return }
        let once = hasCopies ? "; near duplicates count once" : ""
        let counts = Dictionary(uniqueKeysWithValues: Split.allCases.map { ($0, job.answered($0).count) })
        let own = counts[.train, default: 0] + counts[.heldOut, default: 0] + (test == nil ? counts[.sealed, default: 0] : 0)
        guard own >= fewest, counts[.heldOut, default: 0] >= JobSplits.fewestMeasured, test != nil || counts[.sealed, default: 0] > 0 else {
            if own >= fewest && !options.known.isEmpty {
                throw JobError(
                    "\(file): the model was trained on so many of these rows that too few are left to measure it; add at least "
                        + "\(2 * JobSplits.fewestMeasured) new rows with an answer")
            }
            if own < fewest, let options = job.header.columns.exchangingOptions(in: sources) {
                throw JobError(
                    "\(file): the prompts are only a few labels and the answers all differ, so the two columns seem to be swapped; "
                        + "exchange their names, or add: \(options)")
            }
            var advice = once
            if own < fewest, let wider = job.header.columns.widerPrompt(telling: fewest, apartAmong: sources) {
                advice += "; the content of other columns tells the rows apart, so if the model needs it, add: --prompt-field "
                advice += wider.joined(separator: ",").shown.shellWord
            }
            throw JobError(
                "\(file): \(counted(own, "different row")) with an answer are too few to learn from some and prove it on others; add rows: "
                    + "at least \(max(fewest, own + 1)) are needed, and a few hundred are better\(advice)")
        }
        if let test, counts[.sealed, default: 0] < JobSplits.fewestMeasured {
            throw JobError(
                "\(test): \(counted(counts[.sealed, default: 0], "row")) with an answer are too few for a test; it needs at least "
                    + "\(JobSplits.fewestMeasured), or name the training file alone\(once)")
        }
    }
}

extension JobColumns {
    /// The prompt's columns, for messages.
    package var promptInWords: String {
        prompt.isEmpty ? "'prompt', 'question' or 'messages'" : prompt.map { "'\(spelling(of: $0).shown)'" }.joined(separator: " and ")
    }
}
