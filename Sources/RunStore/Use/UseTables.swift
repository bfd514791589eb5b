import SQLiteAccess

/// The tables of `use.sqlite`, as numbered migrations that are never edited.
enum UseTables {
    /// Users' words go into no temporary file, and a large import finds its indexes in the cache of 64 MiB.
    private static let pragmas = "PRAGMA temp_store = MEMORY; PRAGMA cache_size = -65536"

    static let format = StoreFormat(version: 3, applicationID: 0x4175_5573, pragmas: pragmas) { db, format in
        switch format {
        case 1: try db.execute(sql: first)
        case 2: try db.execute(sql: "ALTER TABLE answer ADD COLUMN system BLOB")
        default: try TopicMigration(TopicEditor(db, file: UseStore.fileName)).run()
        }
    }

    private static let first = """
        CREATE TABLE answer (
            key INTEGER PRIMARY KEY AUTOINCREMENT,
            id TEXT NOT NULL UNIQUE,
            time REAL NOT NULL,
            user TEXT NOT NULL,
            question BLOB NOT NULL,
            responses BLOB NOT NULL,
            weights TEXT NOT NULL,
            confidence REAL,
            effort TEXT,
            recalled TEXT NOT NULL,
            verified INTEGER,
            is_right INTEGER
        ) STRICT;
        CREATE INDEX answer_judged ON answer (key) WHERE is_right IS NOT NULL;
        CREATE TABLE feedback (
            key INTEGER PRIMARY KEY AUTOINCREMENT,
            answer INTEGER NOT NULL REFERENCES answer (key) ON DELETE CASCADE,
            choice INTEGER NOT NULL,
            user TEXT NOT NULL,
            time REAL NOT NULL,
            kind TEXT NOT NULL,
            value REAL,
            text BLOB,
            response_verified INTEGER,
            text_verified INTEGER
        ) STRICT;
        CREATE INDEX feedback_on ON feedback (answer);
        CREATE TABLE memory (
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            question TEXT NOT NULL UNIQUE,
            shown BLOB NOT NULL,
            answer BLOB NOT NULL,
            origin TEXT NOT NULL,
            time REAL NOT NULL,
            standing TEXT NOT NULL,
            uses INTEGER NOT NULL,
            is_edited INTEGER NOT NULL
        ) STRICT;
        CREATE VIRTUAL TABLE memory_words USING fts5 (question, tokenize = 'porter unicode61');
        CREATE TABLE learning_round (
            number INTEGER PRIMARY KEY,
            opened REAL NOT NULL,
            lessons INTEGER NOT NULL,
            run TEXT,
            closed REAL,
            outcome TEXT,
            reason TEXT,
            weights TEXT
        ) STRICT;
        CREATE TABLE served (
            number INTEGER PRIMARY KEY,
            time REAL NOT NULL,
            weights TEXT NOT NULL,
            run TEXT,
            before INTEGER
        ) STRICT;
        """
}
