package import Autodidact
package import RowFiles
import Texts

/// A row as an agent or an environment gets it.
package struct Goal: Sendable, Hashable, Codable {
    /// The row as one line of JSON, without its recorded episode.
    package let row: String
    /// The model's turns in a recorded episode, with tool calls in the tagged form; nil if the row has none.
    package let episode: [String]?
}

/// The rows of a task file whose episodes are played in a harness; they need neither a prompt nor an answer.
package struct GoalFile: Sendable {
    /// The goals, by the numbers of their rows.
    package private(set) var goals: [Int: Goal] = [:]
    /// The file without its recorded episodes, for readers of prompts and answers; rows keep their numbers.
    package let bytes: [UInt8]

    private let file: RowFile
    private let fields: RowFields
    /// The rows in their order; `prompt` is nil if a row has none.
    private var rows: [(number: Int, members: [String: JSONNode], prompt: String?, goal: Goal)] = []
    /// Whether a goal is identified by its prompt, so that rows with the same prompt count once; otherwise by its whole row.
    private var isKeyedByPrompt = false

    /// The field of a recorded episode.
    private static let episodeField = "episode"
    /// The fields that name a goal in reports, and decide its split.
    private static let promptFields = ["prompt", "question", "goal", "task", "instruction", "problem", "input", "text"]

    /// Reads a file of any form that task files have.
    ///
    /// - Parameter training: The training file, if this is a test file; both then identify their goals in the same way.
    /// - Throws: `TaskFileError` for the first faulty row.
    package init(_ bytes: [UInt8], named name: String, fields: RowFields, testing training: GoalFile? = nil) throws(TaskFileError) {
        var (columns, isRewritten) = (ColumnNames(fields), false)
        self.fields = fields
        let read: RowFile
        do { read = try RowFile(bytes, named: name, columns: columns) } catch {
            guard [".csv", ".tsv"].contains(where: name.lowercased().hasSuffix) else { throw error }
            columns.acceptsAnyName = true
            columns.mayHaveTitle = false
            isRewritten = true
            read = try RowFile(bytes, named: name, columns: columns)
        }
        file = read
        var faults = file.faults
        for row in file.rows {
            do throws(TaskFileFault) {
                var members = try row.members()
                let episode = try members[Self.episodeField].flatMap { value throws(TaskFileFault) in try Self.replies(in: value) }
                if episode != nil { members[Self.episodeField] = nil }
                // Several objects on one line have one number.
                let number = max(row.number, (rows.last?.number ?? 0) + 1)
                isRewritten = isRewritten || episode != nil || number != row.number
                let goal = Goal(row: JSONNode.object(members).text, episode: episode?.isEmpty == true ? nil : episode)
                rows.append((number, members, try Self.prompt(in: members, fields: fields), goal))
                goals[number] = goal
            } catch {
                faults.append(error.placed(in: row, unit: file.unit))
            }
        }
        if let first = faults.min(by: { $0.line < $1.line }) {
            throw TaskFileError(file: name, line: first.line, unit: file.unit, fault: first.fault, others: faults.count - 1)
        }
        self.bytes = isRewritten ? Self.lines(rows.map { ($0.number, $0.goal.row) }) : bytes
        // A few prompts for many rows, such as "Win the game." with a seed, are too few to split by.
        let distinct = Set(prompts).count
        isKeyedByPrompt =
            training?.isKeyedByPrompt
            ?? (fields.prompt != nil || 10 * distinct > 9 * rows.count || Set(sentences).count >= JobSplits.fewestRows)
    }

    private var prompts: [String] { rows.compactMap(\.prompt) }

    /// The prompts of several words; a number or a single word that rows share is a parameter, such as the room to reach.
    private var sentences: [String] { prompts.filter { $0.contains(" ") } }

    /// The text that identifies each row's goal.
    private var keys: [String] { rows.map { (isKeyedByPrompt ? $0.prompt : nil) ?? $0.goal.row } }

    /// The note on rows that share a prompt; nil if none do.
    package var note: String? {
        let named = isKeyedByPrompt ? prompts : sentences, repeated = named.count - Set(named).count
        guard repeated > 0 else { return nil }
        let finding = "\(counted(repeated, "row")) of \(file.name) repeat\(repeated == 1 ? "s" : "") an earlier prompt"
        return isKeyedByPrompt
            ? "\(finding) and are left out; if they are different goals, name a field that tells them apart with --prompt-field"
            : "\(finding); each row is a goal of its own, so a prompt may occur in training and in the test"
    }

    /// The task of the rows if a verifier judges the episodes.
    ///
    /// - Parameter verifier: Nil to infer it from the rows.
    package func task(
        named name: String? = nil, verifier: (any RowVerifier)?, runner: (() -> any ProgramRunner)? = nil
    ) throws(TaskFileError) -> JSONLTask {
        try JSONLTask(try RowFile(bytes, named: file.name, fields: fields), name: name, fields: fields, verifier: verifier, runner: runner)
            .numbered(by: file.unit)
    }

    /// The task of the rows if the harness gives all verdicts.
    ///
    /// - Parameter reason: Why no verifier was inferred, for the message if a verdict is missing.
    package func unverifiedTask(named name: String? = nil, because reason: String? = nil) throws(TaskFileError) -> JSONLTask {
        // An environment may have levels of its own kind, such as 0 or "hard".
        let hasLevels = fields.level != nil || rows.allSatisfy { (try? TaskRow.level(in: $0.members, fields: fields)) != nil }
        let level = fields.level ?? RowFields.defaultLevel
        let plain = zip(rows, keys).map { row, key in
            var members: [String: JSONNode] = ["prompt": .string(key)]
            if hasLevels { members[RowFields.defaultLevel] = try? TaskRow.value(at: level, in: row.members, option: "") }
            return (row.number, JSONNode.object(members).text)
        }
        return try JSONLTask(
            Self.lines(plain), file: file.name, name: name, fields: RowFields(level: fields.level.map { _ in RowFields.defaultLevel }),
            verifier: NoRowVerifier(reason: reason)
        ).numbered(by: file.unit)
    }

    /// Whether so many problems represent the file; a reader of prompts and answers may have merged or dropped its rows.
    package func covers(_ problems: Int) -> Bool { 10 * problems >= 9 * Set(keys).count }

    private static func prompt(in written: [String: JSONNode], fields: RowFields) throws(TaskFileFault) -> String? {
        let members = JobFields(written)
        if let named = fields.prompt {
            // `improve` takes several fields, separated by commas.
            let names = members.name(of: named).map { [$0] } ?? named.split(separator: ",").map { String($0).withoutOuterSpace }
            return try names.map { name throws(TaskFileFault) in
                try TaskRow.value(at: members.name(of: name) ?? name, in: members.members, option: "--prompt-field").anything
            }.joined(separator: "\n")
        }
        return Self.promptFields.lazy.compactMap { members[$0]?.anything.withoutOuterSpace }.first
    }

    /// The model's turns in a recorded episode: texts, or the assistant's messages of a chat; nil if the value is not a list.
    private static func replies(in value: JSONNode) throws(TaskFileFault) -> [String]? {
        // A table has the list as text.
        guard case .array(let entries) = value.spelled[["messages"]] ?? value.spelled else { return nil }
        var replies: [String] = []
        for entry in entries {
            if case .string(let text) = entry {
                replies.append(text)
            } else if let role = entry[["role"]] ?? entry[["from"]] {
                guard RowConversation.speaker(of: role.anything) == .assistant else { continue }
                replies.append(try RowConversation.reply(in: [entry], field: episodeField) ?? "")
            } else {
                throw .wrongType(
                    field: episodeField, found: entry.name, expected: "a list of the model's replies as texts, or of chat messages")
            }
        }
        return replies
    }

    /// JSON lines, in which each row stands on the line of its number.
    private static func lines(_ rows: [(number: Int, json: String)]) -> [UInt8] {
        var (bytes, line) = ([UInt8](), 1)
        for (number, json) in rows {
            bytes += (String(repeating: "\n", count: number - line) + json).utf8
            line = number
        }
        return bytes + [UInt8(ascii: "\n")]
    }
}

/// The verifier of rows whose harness gives all verdicts; it judges nothing.
package struct NoRowVerifier: RowVerifier, Verifier {
    package static let card = RowVerifierCard(names: [TaskFile.noVerifier], summary: "", judge: .program, check: "")
    package let version = TaskFile.noVerifier
    /// Why no verifier was inferred from the rows; nil if that is unknown.
    private let reason: String?

    package init(reason: String? = nil) { self.reason = reason }

    package init(named name: String, with means: VerifierMeans) { self.init() }

    package func read(_ row: WrittenRow) -> RowContent { (row.prompt, "", nil) }

    package func verdict(on response: String, for problem: Problem) async -> Verdict {
        .unscorable(reason: "the rows have no verifier\(reason.map { " (\($0))" } ?? ""); end with a line such as {\"correct\": true}")
    }
}
