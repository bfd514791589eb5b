import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The migration of `use.sqlite` to format 3, which files feedback and entries under topics.
///
/// Every entry stays as it is, with its id, even if several are spellings of one question.
struct TopicMigration {
    private let editor: TopicEditor
    private var db: Database { editor.db }

    init(_ editor: TopicEditor) { self.editor = editor }

    func run() throws {
        try db.execute(sql: Self.tables)
        let origins = try moveAnswers()
        try moveEntries(origins: origins)
        for key in try Int64.fetchAll(db, sql: "SELECT key FROM topic ORDER BY key") { try editor.adopt(key) }
        try db.execute(sql: Self.cleanUp)
    }

    /// Files answers and feedback, and returns a topic for each question that was judged, by the text of its old entry.
    private func moveAnswers() throws -> [String: (topic: Topic, isJoined: Bool)] {
        var origins: [String: (topic: Topic, isJoined: Bool)] = [:]
        for key in try Int64.fetchAll(db, sql: "SELECT key FROM answer ORDER BY key") {
            guard let row = try db.row("SELECT * FROM answer WHERE key = ?", [key]) else { continue }
            var answer = try editor.answer(in: row)
            if let system = try editor.reader(row).optional("system", as: Data.self) {
                let question = String(decoding: answer.question.utf8.dropFirst(system.count + 2), as: UTF8.self)
                let turns = [ConversationTurn(.system, String(decoding: system, as: UTF8.self)), ConversationTurn(.user, question)]
                answer.details = .init(Inquiry(AskedConversation(turns), user: answer.user))
            }
            try editor.file(answer, at: key)
            let verdict: Bool? = try editor.reader(row).optional("verified")
            if let verdict { try editor.addVerdict(verdict, on: answer, at: key) }
            let said = try editor.addStatements(ofFeedbackOn: answer, at: key)
            let text = answer.question.collapsingSpace.withoutNUL
            if verdict != nil || !said.isEmpty, origins[text] == nil { origins[text] = (answer.inquiry.topic, answer.details == nil) }
        }
        return origins
    }

    private func moveEntries(origins: [String: (topic: Topic, isJoined: Bool)]) throws {
        for row in try Row.fetchAll(db, sql: "SELECT * FROM old_memory ORDER BY id") {
            let reader = editor.reader(row)
            // An entry's own text may have lost the blank line after its system message.
            let (topic, isJoined) = try origins[reader.value("question")] ?? (Inquiry(joined: reader.text("shown")).topic, true)
            let (id, answer) = (try reader.value("id", as: Int64.self), try reader.text("answer"))
            try db.run(
                """
                INSERT INTO memory (id, topic, question, answer, folded, origin, time, standing, uses, is_edited)
                SELECT id, ?, ?, answer, ?, origin, time, standing, uses, is_edited FROM old_memory WHERE id = ?
                """,
                [try editor.key(of: topic, isJoined: isJoined), Data(topic.question.utf8), TopicEditor.folded(topic.question, answer), id])
            try db.run("UPDATE topic SET entry = ?1 WHERE key = (SELECT topic FROM memory WHERE id = ?1)", [id])
            try editor.index(topic.question, as: id)
        }
    }

    private static let tables = """
        -- The system messages, tools and format that many answers share.
        CREATE TABLE context (digest TEXT PRIMARY KEY, application TEXT NOT NULL, content BLOB NOT NULL) STRICT;
        CREATE INDEX context_of ON context (application);

        ALTER TABLE answer ADD COLUMN context TEXT;
        ALTER TABLE answer ADD COLUMN turns BLOB;
        ALTER TABLE answer ADD COLUMN cut TEXT NOT NULL DEFAULT '';
        ALTER TABLE answer ADD COLUMN application TEXT NOT NULL DEFAULT '';
        ALTER TABLE answer ADD COLUMN is_private INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE answer ADD COLUMN topic TEXT NOT NULL DEFAULT '';
        ALTER TABLE answer ADD COLUMN wording TEXT NOT NULL DEFAULT '';
        ALTER TABLE answer ADD COLUMN mentions TEXT NOT NULL DEFAULT '';
        ALTER TABLE answer ADD COLUMN source TEXT;
        ALTER TABLE answer ADD COLUMN is_unanswered INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE answer ADD COLUMN is_disliked INTEGER NOT NULL DEFAULT 0;
        CREATE INDEX answer_context ON answer (context) WHERE context IS NOT NULL;
        CREATE INDEX answer_source ON answer (source) WHERE source IS NOT NULL;
        CREATE INDEX answer_unanswered ON answer (wording, application, user) WHERE is_unanswered;
        CREATE INDEX answer_disliked ON answer (wording, application, user) WHERE is_disliked;

        -- A question of one audience, with its lesson.
        CREATE TABLE topic (
            key INTEGER PRIMARY KEY AUTOINCREMENT,
            digest TEXT NOT NULL UNIQUE,
            wording TEXT NOT NULL,
            application TEXT,
            user TEXT NOT NULL,
            question BLOB NOT NULL,
            dialogue BLOB,
            mentions TEXT NOT NULL,
            format BLOB,
            context TEXT,
            is_joined INTEGER NOT NULL,
            entry INTEGER,
            repeated REAL,
            disputed REAL,
            taught BLOB,
            avoided BLOB,
            certainty REAL,
            people INTEGER,
            time REAL,
            since REAL,
            is_said_right INTEGER,
            teacher INTEGER NOT NULL DEFAULT 0
        ) STRICT;
        CREATE INDEX topic_wording ON topic (wording, user, teacher);
        CREATE INDEX topic_context ON topic (context) WHERE context IS NOT NULL;
        CREATE INDEX topic_repeated ON topic (repeated) WHERE repeated IS NOT NULL;
        CREATE INDEX topic_disputed ON topic (disputed) WHERE disputed IS NOT NULL;
        CREATE INDEX topic_lesson ON topic (time) WHERE taught IS NOT NULL;

        CREATE TABLE statement (
            key INTEGER PRIMARY KEY,
            topic INTEGER NOT NULL REFERENCES topic (key) ON DELETE CASCADE,
            answer INTEGER NOT NULL REFERENCES answer (key) ON DELETE CASCADE,
            feedback INTEGER REFERENCES feedback (key) ON DELETE CASCADE,
            user TEXT,
            response BLOB NOT NULL,
            digest TEXT NOT NULL,
            is_for INTEGER NOT NULL,
            strength REAL NOT NULL,
            is_written INTEGER NOT NULL,
            time REAL NOT NULL,
            since REAL NOT NULL,
            trust REAL,
            -- The change that has set it aside, or 0 if a later statement of its author stands for it.
            set_aside INTEGER
        ) STRICT;
        CREATE INDEX statement_side ON statement (topic, is_for, time) WHERE set_aside IS NULL;
        CREATE INDEX statement_on ON statement (topic, digest, time) WHERE set_aside IS NULL;
        CREATE INDEX statement_by ON statement (user, topic, set_aside, is_for, digest);
        CREATE INDEX statement_topic ON statement (topic);
        CREATE INDEX statement_answer ON statement (answer);
        CREATE INDEX statement_feedback ON statement (feedback);
        CREATE INDEX statement_set_aside ON statement (set_aside) WHERE set_aside IS NOT NULL;
        CREATE TRIGGER statement_removed AFTER DELETE ON statement WHEN old.set_aside IS NULL BEGIN
            UPDATE statement SET set_aside = NULL WHERE key = (
                SELECT key FROM statement INDEXED BY statement_by
                WHERE user IS old.user AND topic = old.topic AND set_aside = 0 AND is_for = old.is_for AND digest = old.digest
                ORDER BY key DESC LIMIT 1);
        END;
        -- The author of every correction, also of one that was replaced, so that forgetting the author finds its copies.
        CREATE TABLE correction (
            answer INTEGER NOT NULL REFERENCES answer (key) ON DELETE CASCADE,
            user TEXT NOT NULL,
            topic TEXT NOT NULL,
            digest TEXT NOT NULL,
            PRIMARY KEY (answer, user, digest)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX correction_of ON correction (topic, digest);
        CREATE TABLE trust (application TEXT NOT NULL, user TEXT NOT NULL, share REAL NOT NULL, PRIMARY KEY (application, user)) STRICT;

        ALTER TABLE memory RENAME TO old_memory;
        DELETE FROM memory_words;
        CREATE TABLE memory (
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            topic INTEGER NOT NULL REFERENCES topic (key),
            question BLOB NOT NULL,
            answer BLOB NOT NULL,
            folded TEXT NOT NULL,
            origin TEXT NOT NULL,
            time REAL NOT NULL,
            standing TEXT NOT NULL,
            uses INTEGER NOT NULL,
            is_edited INTEGER NOT NULL
        ) STRICT;
        INSERT INTO sqlite_sequence (name, seq) SELECT 'memory', seq FROM sqlite_sequence WHERE name = 'old_memory';
        CREATE INDEX memory_topic ON memory (topic);
        CREATE INDEX memory_time ON memory (time, id);
        CREATE TABLE embedding (entry INTEGER PRIMARY KEY REFERENCES memory (id) ON DELETE CASCADE, vector BLOB NOT NULL) STRICT;

        CREATE TABLE change (
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            kind TEXT NOT NULL,
            state TEXT NOT NULL,
            time REAL NOT NULL,
            application TEXT,
            subject TEXT NOT NULL,
            until REAL NOT NULL,
            entries INTEGER NOT NULL
        ) STRICT;
        CREATE INDEX change_of ON change (application, kind, subject);
        CREATE INDEX change_proposed ON change (id) WHERE state = 'proposed';
        -- The owner's entries before an import; without an answer if there was none.
        CREATE TABLE replaced (
            topic INTEGER NOT NULL REFERENCES topic (key) ON DELETE CASCADE,
            change INTEGER NOT NULL REFERENCES change (id),
            answer BLOB,
            origin TEXT,
            time REAL,
            PRIMARY KEY (topic, change)
        ) STRICT;

        -- One row of settings, and of counts that triggers keep, so that no report reads a whole table.
        CREATE TABLE tally (
            feedback INTEGER NOT NULL,
            entries INTEGER NOT NULL DEFAULT 0,
            disputed INTEGER NOT NULL DEFAULT 0,
            lessons INTEGER NOT NULL DEFAULT 0,
            waiting INTEGER NOT NULL DEFAULT 0,
            learned REAL NOT NULL,
            least_teacher INTEGER NOT NULL DEFAULT 1,
            weighing_in INTEGER NOT NULL DEFAULT 0,
            forgotten INTEGER NOT NULL DEFAULT 0,
            forgotten_lesson INTEGER NOT NULL DEFAULT 0,
            purged INTEGER NOT NULL DEFAULT 0,
            encoder TEXT
        ) STRICT;
        CREATE VIEW last_learned AS
            SELECT coalesce(
                (SELECT opened FROM learning_round WHERE closed IS NOT NULL AND outcome <> 'failed' ORDER BY number DESC LIMIT 1),
                0) AS time;
        INSERT INTO tally (feedback, learned) VALUES ((SELECT count(*) FROM feedback), (SELECT time FROM last_learned));
        CREATE TRIGGER feedback_added AFTER INSERT ON feedback BEGIN
            UPDATE tally SET feedback = feedback + 1, weighing_in = weighing_in - 1;
        END;
        CREATE TRIGGER feedback_removed AFTER DELETE ON feedback BEGIN UPDATE tally SET feedback = feedback - 1; END;
        CREATE TRIGGER entry_added AFTER INSERT ON memory BEGIN UPDATE tally SET entries = entries + 1; END;
        CREATE TRIGGER entry_removed AFTER DELETE ON memory BEGIN UPDATE tally SET entries = entries - 1; END;
        CREATE TRIGGER topic_changed AFTER UPDATE OF disputed, teacher, since ON topic BEGIN
            UPDATE tally SET disputed = disputed + (new.disputed IS NOT NULL) - (old.disputed IS NOT NULL),
                lessons = lessons + (new.teacher >= least_teacher) - (old.teacher >= least_teacher),
                waiting = waiting + (new.teacher >= least_teacher AND new.since > learned)
                    - (old.teacher >= least_teacher AND old.since > learned);
        END;
        CREATE TRIGGER topic_removed AFTER DELETE ON topic BEGIN
            UPDATE tally SET disputed = disputed - (old.disputed IS NOT NULL), lessons = lessons - (old.teacher >= least_teacher),
                waiting = waiting - (old.teacher >= least_teacher AND old.since > learned);
        END;
        CREATE TRIGGER tally_changed AFTER UPDATE OF learned, least_teacher ON tally
        WHEN new.learned <> old.learned OR new.least_teacher <> old.least_teacher BEGIN
            UPDATE tally SET lessons = (SELECT count(*) FROM topic WHERE teacher >= least_teacher),
                waiting = (SELECT count(*) FROM topic WHERE teacher >= least_teacher AND since > learned);
        END;
        CREATE TRIGGER round_added AFTER INSERT ON learning_round BEGIN UPDATE tally SET learned = (SELECT time FROM last_learned); END;
        CREATE TRIGGER round_changed AFTER UPDATE ON learning_round BEGIN UPDATE tally SET learned = (SELECT time FROM last_learned); END;
        CREATE TRIGGER answer_removed AFTER DELETE ON answer BEGIN
            DELETE FROM context WHERE digest = old.context AND NOT EXISTS (SELECT 1 FROM answer WHERE context = old.context)
                AND NOT EXISTS (SELECT 1 FROM topic WHERE context = old.context);
        END;
        """

    private static let cleanUp = """
        DROP TABLE old_memory;
        ALTER TABLE answer DROP COLUMN system;
        UPDATE answer SET is_unanswered = 0 WHERE is_unanswered
            AND topic IN (SELECT digest FROM topic JOIN memory ON memory.topic = topic.key);
        """
}
