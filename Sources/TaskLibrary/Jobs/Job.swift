public import Autodidact
import Foundation
public import Randomness
import Texts

/// A user's rows, prepared for learning: recognised, cleaned and split.
///
/// It is stored as a job file, which `run --task` reads. So the stages of an improvement do not depend on the user's files staying put.
package struct Job: Sendable, Hashable {
    /// Everything about a job that is not a row.
    package struct Header: Sendable, Hashable, Codable {
        /// The version of the file format.
        ///
        /// Its key sorts first, so a job file is known by its first bytes.
        var autodidactJob = 2
        /// The name of the user's file, without folders.
        package var name: String
        package var kind: JobKind {
            didSet { autodidactJob = max(kind.traits.format, autodidactJob) }
        }
        /// A job with labels that end at the token limit has format 8.
        package var columns: JobColumns {
            didSet { if columns.template?.limit?.cutLabels.isEmpty == false { autodidactJob = max(8, autodidactJob) } }
        }
        /// The only responses that are admitted; empty if any text is.
        package var labels: [String] = []
        /// The names of labels or tags that are numbers from 0, as the file declares them; nil if it declares none.
        var labelNames: [String]?
        /// The SQLite file that queries run on; nil if rows make their own, or the job has no queries.
        package var database: GivenFile?

        /// The programs in which episodes are played; nil if responses are judged directly.
        ///
        /// A job with some has format 3.
        package var harness: Harness? {
            didSet { if harness != nil { autodidactJob = max(3, autodidactJob) } }
        }
        /// True if the harness gives all verdicts, so that `kind` means nothing.
        package var isUnverified: Bool?
        /// The verifier that the user has named in place of the kind's own.
        ///
        /// A job with one has format 4.
        package var verifier: String? {
            didSet { if verifier != nil { autodidactJob = max(4, autodidactJob) } }
        }
        /// The rubric of that verifier, if it is a judge.
        package var rubric: TaskRubric?
        /// True if the rows keep their columns, for a user's program.
        ///
        /// Such a job has format 6.
        var keepsColumns: Bool? {
            didSet { if keepsColumns == true { autodidactJob = max(6, autodidactJob) } }
        }
        /// True if a judge checks free text, and some of its rows have no text to compare a response with.
        var lacksTexts: Bool?
        /// True if the test's answers are a model's, from a log, so that a right response only agrees with that model.
        package var isLog: Bool?
        /// The members that a model's answers state even if they are null.
        var nullMembers: [String]?
        /// The form of the answers for a model with a task head; nil if no such model can give them.
        package var codec: AnswerCodec? {
            didSet {
                if codec?.isRecent == true { autodidactJob = max(7, autodidactJob) }
                if codec?.callsTools == true { autodidactJob = max(8, autodidactJob) }
            }
        }
        /// The spelling of tags, if it is not the usual one.
        ///
        /// A job with one has format 7.
        var tagSpelling: TagSpelling? {
            didSet { if tagSpelling != nil { autodidactJob = max(7, autodidactJob) } }
        }
        /// True if some prompts show images.
        ///
        /// Such a job has format 9.
        var showsImages: Bool? {
            didSet { if showsImages == true { autodidactJob = max(9, autodidactJob) } }
        }
        /// The form to which a language model's responses are held; nil if they are free.
        package var shape: ResponseShape?

        package init(name: String, kind: JobKind, columns: JobColumns, labels: [String] = []) {
            self.name = name
            self.kind = kind
            self.columns = columns
            self.labels = labels
            autodidactJob = kind.traits.format
        }

        /// Removes the parts of format 8 once no predictor is trained or served, so that the job has its earlier hash.
        package mutating func dropLoggedLabels() {
            columns.template?.limit = nil
            guard autodidactJob == 8 else { return }
            codec = nil
            autodidactJob = max(kind.traits.format, keepsColumns == true ? 6 : verifier != nil ? 4 : harness != nil ? 3 : 2)
        }

        /// The kind in words, to complete "The rows were taken for …".
        package var kindName: String { kind.definition.name(in: self) }

        /// The name of the verifier that judges responses.
        package var verifierName: String { isUnverified == true ? TaskFile.noVerifier : verifier ?? kind.verifier }

        /// Whether rows keep their messages apart; in format 1 each was one user's message.
        package var keepsConversations: Bool { autodidactJob > 1 }

        /// Whether different texts can be right for one prompt.
        var isFreeText: Bool {
            if harness != nil { return false }
            guard let verifier else { return kind == .text }
            return JudgeRowVerifier.owns(verifier) && (kind == .text || kind == .shortAnswers)
        }

        /// Whether a judge checks short answers, which may be those to questions on a passage.
        var judgesShortAnswers: Bool { JudgeRowVerifier.owns(verifier ?? "") && (kind == .shortAnswers || kind == .passages) }

        /// Whether the column `is_impossible` decides if a question has an answer.
        var readsImpossible: Bool { kind == .passages && verifier == nil || judgesShortAnswers }
    }

    /// A prompt with the answer or other reference that the user's file has for it.
    package struct Row: Sendable, Hashable, Codable {
        /// The row's line, or its number, in the user's file.
        package var line: Int
        package var prompt: String
        /// The messages of which `prompt` is the transcript; nil if it is the user's only message.
        package var conversation: AskedConversation?
        /// The verifier's reference; nil if the row has no answer.
        package var reference: String?
        /// A right response to learn from; nil if the row states only a result or tests.
        package var response: String?
        /// The response to which `response` is preferred, in a job of preferences.
        package var rejected: String?
        package var split = Split.train
        /// The row as the job's harness gets it; its recorded episode, if any, is then the `response`.
        package var goal: Goal?
        /// True if the result that the job continues had this row, and its answer is not known to have changed.
        package var isOld: Bool?
        /// The name of the earlier file that a rehearsed row is from; nil for a row of the job's own files.
        package var file: String?
        /// Further right responses of free text; nil if there are none.
        package var alternatives: [String]?
        /// The whole row of the user's file as a JSON object; nil unless a user's program judges the responses.
        package var columns: String?

        /// The conversation, or else the prompt as the user's only message.
        package var asked: AskedConversation { conversation ?? AskedConversation([ConversationTurn(.user, prompt)]) }

        /// All responses to learn from.
        package var responses: [String] { response.map { [$0] + (alternatives ?? []) } ?? [] }

        /// Whether its response is the verifier's reference itself.
        package var isAnswerAlone: Bool { response == reference?.withoutOuterSpace }

        /// Whether it has a response other than that reference.
        package var hasSolution: Bool { response != nil && !isAnswerAlone }

        /// Adds right responses of free text; a judge keeps the first as its reference.
        mutating func add(_ texts: [String], in header: Header) {
            let all = (responses + texts).uniqued()
            guard let first = all.first else { return }
            response = first
            alternatives = all.count > 1 ? Array(all.dropFirst()) : nil
            if header.verifier == nil {
                reference = TextVerifier.reference(all)
            } else if header.kind == .text {
                let rubric: String? = reference.flatMap { JudgeReference($0)?.rubric }
                reference = JudgeRowVerifier.reference(all, rubric: rubric)
            }
        }

        /// The text that rows have in common if they differ only in case, spacing, punctuation or the system message.
        var twin: String { KnownRows.twin(prompt, conversation) }

        /// The name of the file that the row is from, given those of the job's main file and of its test file.
        package func fileName(main: String, test: String?) -> String { file ?? (split == .sealed ? test : nil) ?? main }
    }

    package var header: Header
    package var rows: [Row]

    /// The newest format of job files: that of the header's fields, unless a kind has a newer one.
    private static let newestFormat: Int = JobKind.allCases.reduce(9) { max($0, $1.traits.format) }
    private static let beginning = Array(#"{"autodidactJob":"#.utf8)

    /// Whether the bytes are those of a job file.
    package static func isFile(_ bytes: [UInt8]) -> Bool { bytes.starts(with: beginning) }

    /// The job file: the header and then each row, as JSON lines.
    package func file() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return try ([encoder.encode(header)] + rows.map(encoder.encode)).flatMap { $0 + [UInt8(ascii: "\n")] }
    }

    /// The problem that a row states.
    package func problem(of row: Row) -> Problem {
        let question = JSONLTask.question(row.prompt, in: header.name)
        return Problem(
            id: question.id, task: question.task, prompt: row.prompt, conversation: row.conversation, reference: row.reference ?? "",
            level: 1,
            split: row.split)
    }

    /// The job as a release before format 6 wrote it.
    package var withoutColumns: Job {
        guard header.keepsColumns == true else { return self }
        var job = self
        job.header.keepsColumns = nil
        job.header.autodidactJob = max(header.kind.traits.format, header.verifier != nil ? 4 : header.harness != nil ? 3 : 2)
        for index in rows.indices { job.rows[index].columns = nil }
        return job
    }

    /// Records whether a judge has rows of free text without an answer, and returns a note on them; nil if it has none.
    package mutating func recordMissingTexts() -> String? {
        guard header.kind == .text, header.isFreeText else { return nil }
        let count = rows.count { $0.reference != nil && $0.response == nil }
        if count == 0 { return nil }
        header.lacksTexts = true
        return "responses are not compared with the answers by chrF or other measures, because of \(counted(count, "row")) without one"
    }

    /// The fewest answered rows of a job.
    package static let fewestRows = JobSplits.fewestRows

    /// The fewest rows without a response that are worth self-teaching; fewer would hardly change a model.
    package static let fewestIncomplete = 16

    /// The same beside so many given responses.
    package static func fewestIncomplete(besides given: Int) -> Int { max(fewestIncomplete, given / 4) }

    /// Whether some rows offer tools.
    package var hasTools: Bool { rows.contains { $0.conversation?.tools != nil } }

    /// The rows of a split that have an answer.
    package func answered(_ split: Split) -> [Row] { rows.filter { $0.split == split && $0.reference != nil } }
}

extension Job {
    /// Reads a job file.
    package init(file bytes: [UInt8], named name: String) throws(JobError) {
        let (lines, decoder) = (bytes.split(separator: UInt8(ascii: "\n")).map { Data($0) }, JSONDecoder())
        do {
            header = try decoder.decode(Header.self, from: lines.first ?? Data())
            rows = 1...Self.newestFormat ~= header.autodidactJob ? try lines.dropFirst().map { try decoder.decode(Row.self, from: $0) } : []
        } catch {
            throw JobError("\(name): the job file is damaged; let 'autodidact improve' write a new one from your rows")
        }
        guard 1...Self.newestFormat ~= header.autodidactJob else {
            throw JobError(
                "\(name): the job file has format \(header.autodidactJob), and this program reads 1 to \(Self.newestFormat); "
                    + "use a newer release")
        }
    }
}

/// An error in the rows of a job, whose description names the place, the cause and a remedy.
public struct JobError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The message, in one sentence.
    public let description: String
    /// Whether the file is a log of calls, which no verifier would make readable.
    package var isOfLog = false
    /// The question whose answer would let the file be read; nil if the fault is another.
    package var question: AnswerQuestion?

    /// An error with this sentence.
    package init(_ description: String) { self.description = description }
}

/// A prepared job as a task.
public struct JobTask: TaskFamily {
    /// The task's name and its token limit.
    public var card: TaskCard { table.card }
    /// The problems without an answer.
    public let unlabelledProblems: [Problem]
    package private(set) var job: Job
    package private(set) var table: JSONLTask
    /// The problems that have an answer, in the order of the rows.
    package let problems: [Problem]
    package let rowVerifier: any RowVerifier
    /// The whole row of each problem, as far as the rows keep their columns.
    package let wholeRows: [Problem.ID: String]
    private let rows: [Problem.ID: Job.Row]

    /// The task of a job; `verifier` must be the one that the job's kind names.
    package init(_ job: Job, verifier: any RowVerifier) {
        let all = job.rows.map(job.problem)
        let whole: [Problem.ID: String] = zip(all, job.rows).reduce(into: [:]) { $0[$1.0.id] = $1.1.columns }
        let verifier: any RowVerifier = verifier is PassageVerifier ? PassageVerifier(of: job.header) : verifier.reading { whole }
        wholeRows = whole
        (self.job, rowVerifier) = (job, verifier)
        problems = zip(all, job.rows).filter { $1.reference != nil }.map(\.0)
        unlabelledProblems = zip(all, job.rows).filter { $1.reference == nil }.map(\.0)
        rows = Dictionary(zip(all.map(\.id), job.rows)) { first, _ in first }
        table = JSONLTask(zip(job.rows, all).filter { $0.0.reference != nil }.map { ($0, $1) }, of: job, verifier: verifier)
    }

    /// The same task with room for longer or shorter responses.
    public func with(maximumTokens: Int) -> JobTask {
        var task = self
        task.table = table.with(maximumTokens: maximumTokens)
        return task
    }

    /// The same task with responses held to other labels.
    package func with(labels: [String]) -> JobTask {
        var task = self
        task.job.header.labels = labels
        return task
    }

    package func moving(_ splits: [Problem.ID: Split]) -> JobTask {
        var moved = job
        for (index, row) in job.rows.enumerated() { moved.rows[index].split = splits[job.problem(of: row).id] ?? row.split }
        return JobTask(moved, verifier: rowVerifier).with(maximumTokens: card.maximumResponseTokens)
    }

    /// The row that a problem is from.
    package func row(of problem: Problem) -> Job.Row? { rows[problem.id] }

    /// Judges responses.
    public var verifier: any Verifier { rowVerifier.verifier }

    /// The job's labels if it has a fixed set, a ranking for preferences, and else any text.
    public var responseSpace: ResponseSpace { job.header.responseSpace }

    /// The problems of a split in an order that the key names: for training again and again, else once.
    public func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: problems.filter { $0.split == split }, recycles: split == .train, key: key)
    }

    /// The row's response, if it states one.
    public func knownTurns(for problem: Problem) -> [String] { rows[problem.id]?.response.map { [$0] } ?? [] }

    /// The results that a response has computed after each line, if answers are numbers or formulas.
    public func states(in response: String, to problem: Problem) -> [String] { rowVerifier.states(in: response) }

    /// The verifier's check that needs no reference, such as the tests that prompts show.
    public var questionCheck: ResponseCheck<FromQuestion>? {
        (rowVerifier as? SQLVerifier)?.questionCheck(among: problems) ?? rowVerifier.questionCheck
    }

    /// The job's labels, the letters of the choices that the question shows, or the two responses of a preference.
    public func choices(in question: Question) -> [String] {
        guard job.header.kind == .preferences else {
            return job.header.labels.isEmpty ? rowVerifier.letters(shownIn: question) : job.header.labels
        }
        guard let row = rows[question.id], let rejected = row.rejected, let chosen = row.response else { return [] }
        return [rejected, chosen]
    }

    /// The answer that the verifier reads in a response.
    public func answer(in response: String, to question: Question) -> String? { rowVerifier.answer(in: response, to: question) }
}

extension Job.Header {
    /// The responses that evaluations admit.
    package var responseSpace: ResponseSpace { kind == .preferences ? .ranking : labels.isEmpty ? .open : .labels(labels) }
}
