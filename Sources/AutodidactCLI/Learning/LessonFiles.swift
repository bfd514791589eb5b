import Autodidact
import Foundation
import RunStore
import TaskLibrary
import Texts

/// The files by which lessons reach the run that learns from them, in the store's folder `lessons`; gone when the round is over.
struct LessonFiles {
    private let folder: URL

    init(folder store: URL) { folder = store.appendingPathComponent("lessons") }

    /// Right answers with the doubt that is left, in TRL's form for single responses.
    func preferences(of round: LearningRound) -> URL { file("preferences", "jsonl", of: round) }
    /// Questions with right answers, where they are the task.
    func task(of round: LearningRound) -> URL { file("task", "jsonl", of: round) }
    /// What the run says to people.
    func log(of round: LearningRound) -> URL { file("log", "txt", of: round) }

    private func file(_ kind: String, _ ending: String, of round: LearningRound) -> URL {
        folder.appendingPathComponent("\(kind)-\(round.number).\(ending)")
    }

    /// Writes the files of a round in the place of all others: one that failed or was given up leaves its own.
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

    /// What the files of a round hold.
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

    /// How many right answers would be held out, and sealed.
    func splits(of lessons: [UseReport.Lesson]) -> (heldOut: Int, sealed: Int) {
        let bytes = [UInt8](Self.lines(Self.problems(of: lessons)))
        // Without any problem there is no task.
        guard let task = try? JSONLTask(bytes, file: "lessons", verifier: AnswerVerifier(.stated)) else { return (0, 0) }
        return (task.count(.heldOut, levels: []), task.count(.sealed, levels: []))
    }

    /// Lessons with a right answer that a run can read: one that it cannot, as one that is only a sign, would have it refuse all.
    static func testable(_ lessons: some Sequence<UseReport.Lesson>) -> [UseReport.Lesson] {
        lessons.filter { lesson in
            guard lesson.right != nil else { return false }
            let row = [UInt8](lines(problems(of: [lesson])))
            return (try? JSONLTask(row, file: "lesson", verifier: AnswerVerifier(.stated))) != nil
        }
    }

    /// A question as it was served: its system message is a turn of its own.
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
