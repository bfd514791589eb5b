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

    init(folder store: URL) { folder = store.appendingPathComponent("lessons") }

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

    private func file(_ kind: String, _ ending: String, of round: LearningRound) -> URL {
        folder.appendingPathComponent("\(kind)-\(round.number).\(ending)")
    }

    /// Writes the files of a round, and removes those that failed or abandoned rounds left.
    ///
    /// - Parameter systems: The system message with which a question begins, by question.
    func write(_ lessons: [UseReport.Lesson], systems: [String: String] = [:], of round: LearningRound) throws(DiskError) {
        let disk = SystemDisk()
        try disk.createDirectory(folder)
        for name in try disk.contents(of: folder) { try disk.remove(folder.appendingPathComponent(name)) }
        let contents = Self.contents(of: lessons, systems: systems)
        try disk.writeAtomically(contents.preferences, to: preferences(of: round))
        try disk.writeAtomically(contents.task, to: task(of: round))
    }

    /// Returns the contents of a round's files.
    static func contents(of lessons: [UseReport.Lesson], systems: [String: String] = [:]) -> (preferences: Data, task: Data) {
        let preferences = lessons.compactMap { lesson in
            lesson.right.map {
                JSONNode.object([
                    "prompt": prompt(lesson.question, systems), "completion": .string($0), "label": .bool(true),
                    "doubt": .number("\(min(0.49, 1 - lesson.certainty))"),
                ])
            }
        }
        return (lines(preferences), lines(problems(of: lessons, systems: systems)))
    }

    func remove(_ round: LearningRound) throws(DiskError) {
        let disk = SystemDisk()
        for file in [preferences(of: round), task(of: round), log(of: round)] where disk.exists(file) { try disk.remove(file) }
    }

    /// Returns the numbers of held-out and sealed lessons.
    func splits(of lessons: [UseReport.Lesson]) -> (heldOut: Int, sealed: Int) {
        let bytes = [UInt8](Self.lines(Self.problems(of: lessons)))
        // Without any problem there is no task.
        guard let task = try? JSONLTask(bytes, file: "lessons", verifier: AnswerVerifier(.stated)) else { return (0, 0) }
        return (task.count(.heldOut, levels: []), task.count(.sealed, levels: []))
    }

    /// Returns the lessons that a run can read.
    ///
    /// One unreadable answer, such as a lone symbol, would make it refuse the whole file.
    static func testable(_ lessons: some Sequence<UseReport.Lesson>) -> [UseReport.Lesson] {
        lessons.filter { lesson in
            guard lesson.right != nil else { return false }
            let row = [UInt8](lines(problems(of: [lesson])))
            return (try? JSONLTask(row, file: "lesson", verifier: AnswerVerifier(.stated))) != nil
        }
    }

    /// Returns a question as it was served, with its system message as a separate turn.
    private static func prompt(_ question: String, _ systems: [String: String]) -> JSONNode {
        guard let system = systems[question] else { return .string(question) }
        let user = String(decoding: question.utf8.dropFirst(system.utf8.count + 2), as: UTF8.self)
        // A row needs a user's text.
        if user.allSatisfy(\.isWhitespace) { return .string(question) }
        return .array([("system", system), ("user", user)].map { .object(["role": .string($0), "content": .string($1)]) })
    }

    private static func problems(of lessons: [UseReport.Lesson], systems: [String: String] = [:]) -> [JSONNode] {
        lessons.compactMap { lesson in
            lesson.right.map { .object(["prompt": prompt(lesson.question, systems), "answer": .string($0)]) }
        }
    }

    private static func lines(_ rows: [JSONNode]) -> Data { Data(rows.map { $0.text + "\n" }.joined().utf8) }
}
