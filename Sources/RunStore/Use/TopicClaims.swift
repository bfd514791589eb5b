import Autodidact
import SQLiteAccess

/// The statements that decide a topic: the newest on each response that was recently called right.
///
/// Their number is bounded, so that feedback on a popular question costs no more than on any other.
struct TopicClaims {
    /// In the order of their times.
    private(set) var statements: [LessonBook.Statement] = []
    /// The lesson that they give; nil if nothing is certain enough.
    private(set) var lesson: UseReport.Lesson?
    /// Whether users disagree so much that no right answer is known.
    private(set) var isDisputed = false
    /// The statements whose authors' reliability has changed since the topic's last feedback, with the present one.
    private var reweighed: [(key: Int64, trust: Double?)] = []

    /// The most responses that compete, and the most statements that count on each.
    private static let most = (responses: 8, statements: 128)

    /// - Parameter reweighing: Whether the authors' present reliability counts.
    init(of topic: Int64, in editor: TopicEditor, reweighing: Bool) throws {
        let db = editor.db
        // No flood of other responses pushes the present answer out.
        var digests = try db.rows("SELECT taught FROM topic WHERE key = ? AND taught IS NOT NULL", [topic]).map {
            Topic.digest(ofResponse: try editor.reader($0).text("taught"))
        }
        for (isFor, count) in [(true, Self.most.statements), (false, 1)] {
            for row in try db.rows(Self.newest, [topic, isFor, count]) {
                let digest: String = try editor.reader(row).value("digest")
                if !digests.contains(digest), digests.count < Self.most.responses { digests.append(digest) }
            }
        }
        var (weighing, said) = (LessonBook.Weighing(), [(key: Int64, statement: LessonBook.Statement)]())
        for row in try digests.flatMap({ try db.rows(Self.onResponse, [topic, $0, Self.most.statements]) }) {
            let reader = editor.reader(row), key: Int64 = try reader.value("key"), user: String? = try reader.optional("user")
            let (kept, present): (Double?, Double?) = (try reader.optional("trust"), try reader.optional("share"))
            if reweighing, kept != present { reweighed.append((key, present)) }
            if let user { weighing.trust[user] = reweighing ? present : kept }
            // A repeated statement was made at least twice: first, and last.
            for time in Set<Double>([try reader.value("since"), try reader.value("time")]) {
                let statement = LessonBook.Statement(
                    question: "\(topic)", response: try reader.text("response"), user: user, time: time,
                    isRight: try reader.value("is_for"), strength: try reader.value("strength"))
                said.append((key, statement))
            }
        }
        statements = said.sorted { ($0.statement.time, $0.key) < ($1.statement.time, $1.key) }.map(\.statement)
        var book = LessonBook()
        for statement in statements { book.add(statement) }
        lesson = book.lesson(on: "\(topic)", by: weighing)
        isDisputed = lesson?.right == nil && !book.disputes(by: weighing).isEmpty
    }

    var isEmpty: Bool { statements.isEmpty }

    /// The time of the latest statement.
    var time: Double? { statements.last?.time }

    /// Whether the topic had feedback more than once, and so can show a user's reliability or a change of needs.
    var isRepeated: Bool { statements.contains { $0.time != statements[0].time || $0.user != statements[0].user } }

    /// Stores the reliabilities that were used, so that the lesson stays the same until the topic's next feedback.
    func keepTrust(in db: Database) throws {
        for (key, trust) in reweighed { try db.run("UPDATE statement SET trust = ? WHERE key = ?", [trust, key]) }
    }

    private static let newest =
        "SELECT digest FROM statement WHERE topic = ? AND is_for = ? AND set_aside IS NULL ORDER BY time DESC LIMIT ?"
    private static let onResponse = """
        SELECT statement.*, (SELECT share FROM trust WHERE application = topic.application AND user = statement.user) AS share
        FROM statement JOIN topic ON topic.key = statement.topic
        WHERE statement.topic = ? AND statement.digest = ? AND set_aside IS NULL ORDER BY statement.time DESC LIMIT ?
        """
}
