import Autodidact
import Composition
import Foundation
import Queries
import Reports
import Systems
import TaskLibrary
import Texts

/// The files of a request, once a folder has been looked into.
struct JobFiles: Sendable, Codable {
    private(set) var rows: String
    fileprivate(set) var test: String?
    private(set) var database: String?
    /// The test and validation files of a folder, in this order.
    private(set) var foundTests: [String] = []

    private enum CodingKeys: CodingKey { case rows, test, database }

    private static let rowExtensions = [".jsonl", ".json", ".ndjson", ".csv", ".tsv", ".txt", ".parquet", ".xlsx", ".gz"]

    init(of request: ImprovementRequest) throws {
        (rows, test, database) = (request.file, request.test, request.database)
        guard FileManager.default.fileExists(atPath: rows + "/") else { return }
        let folder = rows.hasSuffix("/") ? rows : rows + "/"
        // Data sets of the hub keep their files in `data`.
        let inner = FileManager.default.fileExists(atPath: folder + "data/") ? ["", "data/"] : [""]
        let names = try inner.flatMap { part in try FileManager.default.contentsOfDirectory(atPath: folder + part).map { part + $0 } }
            .filter { !($0.split(separator: "/").last ?? "").starts(with: /[.~]/) && !$0.hasSuffix(ImprovementRequest.answersSuffix) }
            .sorted()
        let tables = names.filter { name in Self.rowExtensions.contains { name.lowercased().hasSuffix($0) } }
        func file(named words: [String]) throws(BadInput) -> String? {
            let found = tables.filter { $0.lowercased().split { !$0.isLetter }.contains { words.contains(String($0)) } }
            guard found.count <= 1 else {
                throw BadInput(
                    "the folder '\(request.file)' has several \(words[0]) files "
                        + "(\(found.prefix(6).joined(separator: ", ").shown)); name the file to learn from "
                        + "in place of the folder, and the test file with --test")
            }
            return found.first.map { folder + $0 }
        }
        guard let train = try file(named: ["train", "training"]) else {
            throw BadInput("the folder '\(request.file)' has no file with 'train' in its name; name the file to learn from")
        }
        rows = train
        if test == nil { foundTests = try [["test", "testing"], ["validation", "valid", "val", "dev", "eval"]].compactMap(file) }
    }

    /// The file that a row of a split is in.
    func place(of row: Job.Row) -> String { "\((row.split == .sealed ? test : nil) ?? rows):\(row.line)" }
}

/// The user's files as a job, before any model is involved.
struct PreparedJob {
    let files: JobFiles
    private(set) var job: Job
    private(set) var notes: [String]
    let contradictions: [ImprovementResult.Row]
    let preferences: [UInt8]?
    /// The definitions of the database's tables; nil without a database.
    private let schema: String?
    /// The system message: the user's instruction, and the facts about the answers that a model cannot guess.
    var instruction = ""

    /// The most characters of labels that the system message lists, and the most of a schema.
    ///
    /// A model at an endpoint cannot be held to the labels, so it gets a longer list.
    private static let longestLabelList = (trained: 200, atEndpoint: 4_000), longestSchema = 4_000

    init(_ request: ImprovementRequest, host: ProgramHost) async throws {
        var files = try JobFiles(of: request)
        let database = try files.database.map { try OpenedDatabase(path: $0) }
        func read(_ path: String) throws -> JobReader.File { (path, try OpenedTask.bytes(of: path)) }
        let reader =
            if let harness = request.harness {
                try await JobReader(
                    goals: try read(files.rows), test: try (files.test ?? files.foundTests.first).map(read), fields: request.fields,
                    kind: request.kind, hasDatabase: database != nil, harness: harness.anchored
                ) { try host.verifier(of: $0, database: database) }
            } else {
                try await JobReader(
                    try read(files.rows), test: try files.test.map(read), foundTests: try files.foundTests.map(read),
                    fields: request.fields, kind: request.kind, hasDatabase: database != nil
                ) { try host.verifier(of: $0, database: database) }
            }
        files.test = reader.testName
        (self.files, job, notes, preferences) = (files, reader.job, reader.notes, reader.preferences)
        schema = database?.runner.tables.joined(separator: "\n")
        job.header.database = database?.file
        if job.header.kind == .programs && request.harness == nil && job.rows.allSatisfy({ $0.response == nil }) {
            notes.append("no row has a solution, so there is no baseline to compare with but the base model")
        }
        contradictions = reader.contradictions.prefix(20).map { row, earlier in
            ImprovementResult.Row(
                place: "\(files.rows):\(row.line)", prompt: row.prompt, given: row.shownAnswer, answered: earlier.shownAnswer,
                remark: "line \(earlier.line) asks the same and gives the other answer")
        }
        let remarks = instruct(by: request)
        notes += remarks
    }

    /// Gives rows without an answer the labels of a file of answers; a label that the job lacks is added to it.
    mutating func add(_ answers: [KeptAnswer], from path: String, for request: ImprovementRequest) {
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
        notes.append(
            "\(counted(all - labels.count, "row")) got their label from \(path)"
                + (added > 0 ? ", which adds \(counted(added, "label")) that \(files.rows) lacks; test rows with these can be right" : ""))
        if let first = labels.keys.min() {
            notes.append(
                "\(counted(labels.count, "answer")) of \(path) left out: \(files.rows) has no such row without a label, "
                    + "or it is held out ('\(first.shown)')")
        }
        // The instruction may list the labels; its notes have been made already.
        _ = instruct(by: request)
    }

    /// Writes the system message, and returns the notes on it.
    private mutating func instruct(by request: ImprovementRequest) -> [String] {
        var notes: [String] = []
        if job.header.isPromptedByHarness {
            instruction = request.instruction?.withoutOuterSpace ?? ""
            return []
        }
        var parts = [job.header.columns.system, request.instruction?.withoutOuterSpace]
        let labels = job.header.labels.joined(separator: ", ")
        let withSystem = job.rows.count { $0.conversation?.turns.contains { $0.speaker == .system } == true }
        let longestList = request.isAtEndpoint ? Self.longestLabelList.atEndpoint : Self.longestLabelList.trained
        if job.header.kind == .labels && !labels.isEmpty && labels.count <= longestList && withSystem == 0 {
            parts.append("Answer with one of: \(labels).")
        }
        if let schema {
            let fits = schema.count <= Self.longestSchema
            parts.append("Answer with one SQLite query." + (fits ? " The tables:\n" + schema : ""))
            if !fits { notes.append("the schema is too long for the system message; name the tables that matter in --instruction") }
        }
        instruction = parts.compactMap(\.self).filter { !$0.isEmpty }.joined(separator: "\n\n")
        if withSystem > 0 && !instruction.isEmpty {
            notes.append("\(counted(withSystem, "row")) have their own system message, which the model gets in place of the instruction")
        }
        return notes
    }

    /// Puts the system message into the rows and lifts the constraint to labels, since a model at an endpoint takes neither otherwise.
    mutating func prepareForEndpoint() {
        if !job.header.labels.isEmpty { notes.append("a model at an endpoint is not held to the labels; describe them in --instruction") }
        job.header.labels = []
        for index in job.rows.indices where !instruction.isEmpty {
            var conversation = job.rows[index].conversation ?? AskedConversation([ConversationTurn(.user, job.rows[index].prompt)])
            if conversation.turns.contains(where: { $0.speaker == .system }) { continue }
            conversation.turns.insert(ConversationTurn(.system, instruction), at: 0)
            job.rows[index].conversation = conversation
        }
    }

    /// Checks that the model gets the conversations whole, chooses the token limit, and leaves out rows that exceed its context.
    ///
    /// - Parameters:
    ///   - maximumTokens: The user's own limit.
    ///   - leavesRoom: Whether responses may be longer than the given answers, since no training teaches the model their form.
    /// - Returns: The most tokens of a response.
    mutating func fit(to policy: any Policy, maximumTokens: Int? = nil, leavesRoom: Bool = false) throws -> Int {
        var check = ConversationCheck(policy)
        let shown = job.header.isPromptedByHarness ? [] : job.rows
        for row in shown {
            guard let fault = try check.fault(of: row.conversation) else { continue }
            throw BadInput("\(files.place(of: row)): " + fault.replacing("--conversation,", with: "--set conversation=NAME,"))
        }
        let header = job.header
        let responses =
            header.labels.isEmpty ? job.answered(.train).flatMap { $0.goal?.episode ?? [$0.response].compactMap(\.self) } : header.labels
        let sample = stride(from: 0, to: responses.count, by: max(1, responses.count / 2_000)).map { responses[$0] }
        let lengths = try sample.map { try policy.encode($0).count }.sorted()
        var limit = JSONLTask.defaultMaximumTokens
        if let longest = lengths.last {
            // A few outliers are not worth the time that a rambling base model would take up to their length.
            limit = header.labels.isEmpty ? lengths[(lengths.count - 1) * 99 / 100] * 5 / 4 + 8 : longest
        }
        // A few recorded episodes do not show the longest turn that a goal needs.
        if header.harness != nil, let longest = lengths.last { limit = max(limit, 3 * longest / 2, 64) }
        if leavesRoom { limit = max(limit, [.numbers, .math, .choices, .programs].contains(header.kind) ? 512 : 64) }
        limit = maximumTokens ?? max(1, min(limit, policy.contextLength / 2, CountLimits.repetitions))
        if let reason = OpenedTask.tooLong(limit, contextLength: policy.contextLength) { throw BadInput(reason) }
        let frame = try policy.prompt(for: "").count
        let tooLong = try shown.filter { row in
            let answers = header.kind == .preferences ? [row.response, row.rejected].compactMap(\.self) : []
            // A token covers at least one byte, so most rows need not be encoded.
            let bytes = row.prompt.utf8.count + (answers.map(\.utf8.count).max() ?? 0)
            guard frame + 2 * bytes + (row.conversation?.mostFramingTokens ?? 0) + limit >= policy.contextLength else { return false }
            let room = try answers.map { try policy.turn(saying: $0).count }.max() ?? limit + 1
            return try policy.prompt(asking: job.problem(of: row).question).count + room > policy.contextLength
        }
        guard let first = tooLong.first else { return limit }
        let cause = "do not fit into the model's context of \(policy.contextLength) tokens"
        guard 5 * tooLong.count <= job.rows.count else {
            throw BadInput(
                "\(files.place(of: first)): this row and \(counted(tooLong.count - 1, "other")) \(cause); shorten "
                    + "them, or take another --model"
            )
        }
        notes.append("\(counted(tooLong.count, "row")) left out that \(cause) (\(files.place(of: first)))")
        let prompts = Set(tooLong.map(\.prompt))
        job.rows.removeAll { prompts.contains($0.prompt) }
        return limit
    }
}

extension Job {
    /// Whether responses have steps before their answer.
    var hasWorkedSolutions: Bool {
        [.numbers, .math, .choices].contains(header.kind) && rows.contains { ($0.response?.count ?? 0) > ($0.reference?.count ?? 0) + 12 }
    }

    /// The job as it was recognised, in one sentence; the sizes of the measured splits are stated if a gate reads one.
    func summary(hasGate: Bool = true) -> String {
        let (train, columns) = (answered(.train), header.columns)
        if let harness = header.harness { return summary(in: harness) }

        let kind =
            switch header.kind {
            case .labels: "labels (\(header.labels.count) different ones)"
            case .shortAnswers: "short answers"
            case .objects: "JSON objects"
            case .numbers: "numbers"
            case .math: "mathematics"
            case .choices: "multiple choice"
            case .queries: "SQL queries"
            case .toolCalls: "tool calls"
            case .programs: "Python programs with tests"
            case .preferences: "preferences (pairs of a chosen and a rejected response)"
            }
        let places = [
            columns.prompt.isEmpty ? nil : "prompts in \(columns.promptInWords)", columns.answer.map { "answers in '\($0.shown)'" },
        ]
        let (unsolved, unlabelled) = (train.count { $0.response == nil }, rows.count { $0.reference == nil })
        let counts = [
            "\(counted(train.count - unsolved, header.kind == .preferences ? "pair" : "answer")) to learn from",
            unsolved > 0 ? "\(counted(unsolved, "row")) with only \(header.kind == .programs ? "tests" : "a result")" : nil,
            unlabelled > 0 ? "\(counted(unlabelled, "row")) without an answer" : nil,
            hasGate ? "\(answered(.heldOut).count) held out for the gate, \(answered(.sealed).count) for the test" : nil,
        ]
        return "The rows were taken for "
            + ([kind + (hasWorkedSolutions ? " with worked solutions" : "")] + places).compactMap(\.self).joined(separator: ", ")
            + ": " + counts.compactMap(\.self).joined(separator: ", ") + "."
    }
}

extension Job {
    private func summary(in harness: Harness) -> String {
        let (train, verifier) = (answered(.train), "verifier \(header.kind.verifier)")
        let played =
            if harness.agent != nil {
                "the agent, "
                    + (header.isUnverified == true
                        ? "which must end with a verdict" : "judged by its verdict, or else by \(verifier) on its output")
            } else {
                harness.environment != nil ? "the environment" : "a model with tools, judged by \(verifier)"
            }
        return
            "The rows were taken for goals of \(played): \(train.count) to practise, \(train.count { $0.response != nil }) of them with a "
            + "recorded episode, \(answered(.heldOut).count) held out for the gate, \(answered(.sealed).count) for the test."
    }
}

extension Job.Header {
    /// Whether an agent or an environment writes the prompts, so that the model does not get those of the rows.
    var isPromptedByHarness: Bool { harness?.tools.isEmpty == true }
}

extension Job.Row {
    /// The row's answer, for people.
    var shownAnswer: String { (goal == nil ? response : nil) ?? reference ?? "" }
}
