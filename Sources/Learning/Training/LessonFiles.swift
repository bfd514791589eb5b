import Autodidact
import Foundation
import RunStore
import TaskLibrary
import Texts

/// The files that pass lessons to a training run.
///
/// They are in the store's folder `lessons` until the round ends.
struct LessonFiles {
    private let folder: URL

    static let folderName = "lessons"

    init(folder store: URL) { folder = store.appendingPathComponent(Self.folderName) }

    /// Correct answers with their remaining doubt, in TRL's format for unpaired preferences.
    func preferences(of round: LearningRound) -> URL { file("preferences", "jsonl", of: round) }
    /// Questions with correct answers, used if the lessons are the task.
    func task(of round: LearningRound) -> URL { file("task", "jsonl", of: round) }
    /// The run's standard error.
    func log(of round: LearningRound) -> URL { file("log", "txt", of: round) }

    /// Whether a run was trained on such files, and so was started by a learning server.
    static func areLearned(by run: RunManifest) -> Bool {
        run.preferences?.path.contains(/\/lessons\/preferences-[0-9]+\.jsonl$/) == true
    }

    /// A file of a round.
    func file(_ kind: String, _ ending: String, of round: LearningRound) -> URL {
        folder.appendingPathComponent("\(kind)-\(round.number).\(ending)")
    }

    /// Writes the files of a round, and removes those that failed or abandoned rounds left.
    func write(_ lessons: [ConversationLesson], of round: LearningRound) throws {
        let (disk, contents) = (SystemDisk(), try Self.contents(of: lessons))
        try removeAll()
        try disk.writeAtomically(contents.preferences, to: preferences(of: round))
        try disk.writeAtomically(contents.task, to: task(of: round))
    }

    /// Returns the contents of a round's files.
    static func contents(of lessons: [ConversationLesson]) throws -> (preferences: Data, task: Data) {
        let rows = try lessons.map { lesson in
            let asked = lesson.conversation, answer = JSONNode.string(lesson.answer).text
            let messages = String(decoding: try encoder.encode(asked.turns.map(ChatMessage.init)), as: UTF8.self)
            // Tools are written as a text, which keeps the order of their members.
            let members = [
                ("prompt", messages), ("tools", asked.tools.map { JSONNode.string($0).text }),
                ("chat_template_kwargs", asked.arguments.map { JSONNode.string($0).text }),
            ]
            let start = "{" + members.compactMap { name, json in json.map { "\"\(name)\": \($0), " } }.joined()
            return (
                start + "\"completion\": \(answer), \"label\": true, \"doubt\": \(min(0.49, 1 - lesson.certainty))}\n",
                start + "\"answer\": \(answer)}\n"
            )
        }
        return (Data(rows.map(\.0).joined().utf8), Data(rows.map(\.1).joined().utf8))
    }

    /// Removes the files of all rounds.
    func removeAll() throws(DiskError) {
        let disk = SystemDisk()
        try disk.createDirectory(folder)
        for name in try disk.contents(of: folder) { try disk.remove(folder.appendingPathComponent(name)) }
    }

    /// Returns the lessons, which must be `readable`, as a task with one on each line.
    static func task(of lessons: [ConversationLesson]) throws -> JSONLTask {
        try JSONLTask([UInt8](try contents(of: lessons).task), file: "lessons", verifier: AnswerVerifier(.stated))
    }

    /// Returns the numbers of held-out and sealed lessons, which must be `readable`.
    static func splits(of lessons: [ConversationLesson]) throws -> (heldOut: Int, sealed: Int) {
        if lessons.isEmpty { return (0, 0) }
        let task = try task(of: lessons)
        return (task.count(.heldOut, levels: []), task.count(.sealed, levels: []))
    }

    /// Returns the lessons that a run can read, and of those with the same conversation the last.
    ///
    /// One unreadable answer, such as a lone symbol, would make a run refuse the whole file.
    static func readable(_ lessons: [ConversationLesson]) throws -> [ConversationLesson] {
        var seen: Set<String> = []
        return try lessons.reversed().filter { lesson in
            let (preference, row) = try contents(of: [lesson])
            do {
                _ = try JSONLTask([UInt8](row), file: "lesson", verifier: AnswerVerifier(.stated))
                _ = try PreferenceFile([UInt8](preference), named: "lesson")
            } catch is TaskFileError { return false }
            return seen.insert(lesson.conversation.transcript.collapsingSpace).inserted
        }.reversed()
    }

    private static var encoder: JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return encoder
    }
}
