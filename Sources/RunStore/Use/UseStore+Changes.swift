package import Autodidact
import Foundation
import SQLiteAccess
import Texts

/// The owner's entries, and the changes of many entries at once.
extension UseStore {
    /// Writes an entry of the owner, and its answer into the entries that follow it.
    package func write(_ draft: EntryDraft, at time: Double) throws(StoreError) -> WrittenEntry {
        try edit("write an entry") { editor in
            let (followers, exceptions) = try editor.narrowerEntries(than: draft)
            for draft in [draft] + followers {
                try editor.write(draft.answer, in: try editor.key(of: draft), topic: draft.topic, origin: draft.origin, at: time)
            }
            return WrittenEntry(try editor.entries(of: try editor.key(of: draft.topic))[0], exceptions: exceptions.map(\.id))
        }
    }

    /// Writes entries of the owner, all or none, as one change that can be undone; their topics must differ.
    package func write(_ drafts: [EntryDraft], from file: String, at time: Double) throws(StoreError) -> ImportSummary {
        try edit("import entries") { editor in
            var (summary, topics) = (ImportSummary(), Set(drafts.map(\.topic.digest)))
            let narrower = try drafts.map(editor.narrowerEntries)
            let exceptions = narrower.flatMap(\.exceptions).filter { !topics.contains($0.topic.digest) }
            for draft in drafts + narrower.flatMap(\.followers).filter({ topics.insert($0.topic.digest).inserted }) {
                let key = try editor.key(of: draft), known = try editor.entries(of: key).first, own = known?.isOwners == true ? known : nil
                if own?.answer == draft.answer {
                    summary.unchanged += 1
                    continue
                }
                if known == nil { summary.added += 1 } else { summary.replaced += 1 }
                summary.change = try summary.change ?? editor.addChange(.import, .applied, subject: file, until: time, at: time)
                try editor.db.run(
                    "INSERT INTO replaced VALUES (?, ?, ?, ?, ?)",
                    [key, summary.change, own.map { Data($0.answer.utf8) }, own?.origin, own?.time])
                try editor.write(draft.answer, in: key, topic: draft.topic, origin: draft.origin, at: time)
            }
            try editor.db.run("UPDATE change SET entries = ? WHERE id = ?", [summary.added + summary.replaced, summary.change])
            if !exceptions.isEmpty {
                let ids = exceptions.prefix(20).map { "\($0.id)" }.joined(separator: ", ") + (exceptions.count > 20 ? ", …" : "")
                summary.notes = ["the entries that you wrote for single applications keep their answers: \(ids)"]
            }
            return summary
        }
    }

    /// The changes that wait for the owner's word, then the newest.
    package func changes(last count: Int) throws(StoreError) -> [BulkChange] {
        try read("read changes") { editor in
            try editor.db.rows("SELECT * FROM change ORDER BY state = 'proposed' DESC, id DESC LIMIT ?", [count]).map(editor.change(in:))
        }
    }

    /// Applies, declines or undoes a change.
    package func decide(_ id: Int64, _ decision: BulkChange.Decision, at time: Double) throws(StoreError) -> Result<
        BulkChange, MemoryRefusal
    > {
        try edit("decide a change") { try $0.decide(id, decision, at: time) }
    }

    /// Estimates the users' reliabilities again if enough feedback has come, and proposes the changes that follow.
    ///
    /// Only the most recently repeated questions count, and the next estimate waits for a twentieth as much feedback as this one read. So
    /// the cost for each feedback is bounded. Applications are weighed apart.
    /// - Returns: The new proposals and changes.
    @discardableResult
    package func weigh(at time: Double) throws(StoreError) -> [BulkChange] {
        guard let recent = try read("weigh feedback", { try $0.recentStatements() }) else { return [] }
        // Outside of a transaction, so that feedback does not wait for it.
        let weighings = recent.sorted { $0.key < $1.key }.map { application, said in
            var book = LessonBook()
            for statement in said.statements { book.add(statement) }
            return (application, book.weighing(turningAfter: said.decided))
        }
        return try edit("weigh feedback") { editor in
            try editor.db.run("UPDATE tally SET weighing_in = ?", [1 + recent.values.reduce(0) { $0 + $1.statements.count } / 20])
            return try weighings.flatMap { try editor.keep($1, of: $0, at: time) }
        }
    }
}

extension TopicEditor {
    /// The most questions and statements that an estimate of reliability reads.
    private static let weighed = (topics: 1000, statements: 20_000)
    /// The most entries of an unreliable user that are set aside without asking the owner.
    private static let fewEntries = 3

    /// The owner's entries that answer a draft's question otherwise, for parts of its audience.
    ///
    /// An edited entry takes the draft's answer, since users chose its audience. An entry that the owner wrote is an exception.
    fileprivate func narrowerEntries(than draft: EntryDraft) throws -> (followers: [EntryDraft], exceptions: [MemoryEntry]) {
        let sql = Self.entries + "WHERE wording = ? AND user = '' AND teacher = ?", own = draft.topic
        let narrower = try db.rows(sql, [own.wording, Teacher.owner.rawValue]).map(entry(in:)).filter { entry in
            entry.answer != draft.answer && entry.format == own.format
                && entry.topic.candidates(for: entry.topic.audience).dropFirst().contains { $0.digest == own.digest }
        }
        let followers = narrower.filter { $0.origin == MemoryEntry.edited }.map { entry in
            var follower = EntryDraft(entry.topic, answer: draft.answer)
            follower.origin = entry.origin
            return follower
        }
        return (followers, narrower.filter { $0.origin != MemoryEntry.edited })
    }

    fileprivate func key(of draft: EntryDraft) throws -> Int64 {
        let key = try key(of: draft.topic)
        if let system = draft.system {
            try db.run("UPDATE topic SET context = ? WHERE key = ?", [try digest(of: RequestContext(system: [system])), key])
        }
        return key
    }

    /// The recent statements of each application, and the time of the owner's last word on its drift; nil if no estimate is due.
    fileprivate func recentStatements() throws -> [String: (statements: [LessonBook.Statement], decided: Double)]? {
        guard try db.row("SELECT 1 FROM tally WHERE weighing_in <= 0") != nil else { return nil }
        var (recent, count) = ([String: (statements: [LessonBook.Statement], decided: Double)](), 0)
        let sql = """
            SELECT key, application,
                (SELECT max(time) FROM change WHERE application = topic.application AND kind = 'drift' AND state <> 'proposed') AS decided
            FROM topic WHERE repeated IS NOT NULL ORDER BY repeated DESC LIMIT ?
            """
        for row in try db.rows(sql, [Self.weighed.topics]) where count < Self.weighed.statements {
            let reader = reader(row), statements = try TopicClaims(of: try reader.value("key"), in: self, reweighing: false).statements
            let decided: Double = try reader.optional("decided") ?? -.infinity
            recent[try reader.optional("application") ?? "", default: ([], decided)].statements += statements
            count += statements.count
        }
        return recent
    }

    /// Stores the reliabilities of an application's users, and returns the new changes that follow.
    fileprivate func keep(_ weighing: LessonBook.Weighing, of application: String, at time: Double) throws -> [BulkChange] {
        var changes: [Int64] = []
        for (user, share) in weighing.trust.sorted(by: { $0.key < $1.key }) {
            // The user may have been forgotten meanwhile.
            try db.run("INSERT OR REPLACE INTO trust SELECT ?1, ?2, ?3 FROM statement WHERE user = ?2 LIMIT 1", [application, user, share])
            guard share < LessonBook.leastCertainty, db.changesCount > 0,
                try db.row(Self.known, [application, BulkChange.Kind.distrust.rawValue, user]) == nil
            else { continue }
            let entries = try entriesLost(by: .distrust, [application, user])
            guard entries > 0 else { continue }
            changes.append(try addChange(.distrust, .proposed, of: application, subject: user, until: time, at: time))
            if entries <= Self.fewEntries { _ = try decide(db.lastInsertedRowID, .apply, at: time) }
        }
        if let turn = weighing.turn {
            try db.run("UPDATE change SET until = ? WHERE application = ? AND kind = 'drift' AND state = 'proposed'", [turn, application])
            if db.changesCount == 0 {
                changes.append(try addChange(.drift, .proposed, of: application, subject: "", until: turn, at: time))
            }
        }
        return try changes.compactMap { try db.row(Self.change, [$0]).map(change(in:)) }
    }

    fileprivate func addChange(
        _ kind: BulkChange.Kind, _ state: BulkChange.State, of application: String? = nil, subject: String, until: Double, at time: Double
    ) throws -> Int64 {
        try db.run(
            "INSERT INTO change (kind, state, time, application, subject, until, entries) VALUES (?, ?, ?, ?, ?, ?, 0)",
            [kind.rawValue, state.rawValue, time, application, subject, until])
        return db.lastInsertedRowID
    }

    fileprivate func decide(_ id: Int64, _ decision: BulkChange.Decision, at time: Double) throws -> Result<BulkChange, MemoryRefusal> {
        guard let row = try db.row(Self.change, [id]) else { return .failure(.notFound("there is no change \(id); see GET /v1/changes")) }
        let change = try change(in: row), state: BulkChange.State
        switch (decision, change.state) {
        case (.decline, .proposed): state = .declined
        case (.apply, .proposed), (.apply, .declined), (.apply, .undone):
            guard change.kind != .import else {
                return .failure(.conflict("an import that was undone cannot be applied; import the file again"))
            }
            state = .applied
            let sql =
                "UPDATE statement SET set_aside = ?3 WHERE set_aside IS NULL AND topic IN (\(Self.shared)) AND "
                + Self.isTaken(by: change.kind)
            try db.run(sql, [row["application"], change.kind == .drift ? row["until"] : row["subject"], id])
            for key in try topics(setAsideBy: id) { try refresh(key) }
        case (.undo, .applied):
            state = .undone
            if change.kind == .import, let later = try laterImport(than: id) {
                return .failure(.conflict("change \(later) has replaced entries of change \(id); undo that one first"))
            }
            try change.kind == .import ? undoImport(id, of: try reader(row).value("until")) : restore(setAsideBy: id)
        default: return .failure(.conflict("change \(id) is \(change.state.rawValue), so there is nothing to \(decision.rawValue)"))
        }
        try db.run("UPDATE change SET state = ?, time = ?, entries = ? WHERE id = ?", [state.rawValue, time, change.entries, id])
        return .success(BulkChange(id: id, kind: change.kind, state: state, time: time, entries: change.entries, summary: change.summary))
    }

    fileprivate func change(in row: Row) throws -> BulkChange {
        let reader = reader(row), subject: String = try reader.value("subject")
        let (kind, state): (BulkChange.Kind, BulkChange.State) = (try reader.choice("kind"), try reader.choice("state"))
        let isOpen = kind != .import && state != .applied
        let entries =
            try isOpen ? entriesLost(by: kind, [row["application"], kind == .drift ? row["until"] : subject]) : reader.value("entries")
        let count = "\(entries) \(entries == 1 ? "entry" : "entries")", application: String = try reader.optional("application") ?? ""
        let summary =
            switch kind {
            case .import: "import \(count) from '\(subject.shown)'"
            case .drift: "set aside \(count) of application \(application) from before its users began to want other answers"
            case .distrust:
                "set aside \(count) of application \(application) from \(subject.isEmpty ? "anonymous users" : "user '\(subject.shown)'"), "
                    + "whom others often contradict"
            }
        return BulkChange(
            id: try reader.value("id"), kind: kind, state: state, time: try reader.value("time"), entries: entries, summary: summary)
    }

    /// The number of entries that only the statements support which a change would set aside.
    ///
    /// - Parameter arguments: The application, and the user or the time.
    private func entriesLost(by kind: BulkChange.Kind, _ arguments: StatementArguments) throws -> Int {
        let supporting =
            "SELECT 1 FROM statement WHERE statement.topic = topic.key AND is_for = 1 AND set_aside IS NULL "
            + "AND response = memory.answer AND"
        let sql = """
            SELECT count(*) FROM memory JOIN topic ON topic.key = memory.topic
            WHERE NOT is_edited AND application = ?1 AND topic.user = ''
                AND EXISTS (\(supporting) \(Self.isTaken(by: kind))) AND NOT EXISTS (\(supporting) (\(Self.isTaken(by: kind))) IS NOT 1)
                \(kind == .distrust ? "AND topic.key IN (SELECT topic FROM statement WHERE user = ?2)" : "")
            """
        return try Int.fetchOne(db, sql: sql, arguments: arguments) ?? 0
    }

    /// The condition on the statements that a change sets aside; `?2` is its time or its user.
    private static func isTaken(by kind: BulkChange.Kind) -> String {
        kind == .drift ? "statement.user IS NOT NULL AND statement.time < ?2" : "statement.user = ?2"
    }

    private func topics(setAsideBy change: Int64) throws -> [Int64] {
        try Int64.fetchAll(db, sql: "SELECT DISTINCT topic FROM statement WHERE set_aside = ? ORDER BY topic", arguments: [change])
    }

    private func restore(setAsideBy change: Int64) throws {
        let topics = try topics(setAsideBy: change)
        try db.run("UPDATE statement SET set_aside = NULL WHERE set_aside = ?", [change])
        for key in topics { try refresh(key) }
    }

    private func laterImport(than change: Int64) throws -> Int64? {
        let sql =
            "SELECT max(later.change) FROM replaced JOIN replaced AS later USING (topic) WHERE replaced.change = ?1 AND later.change > ?1"
        return try Int64.fetchOne(db, sql: sql, arguments: [change])
    }

    /// Restores the entries that an import replaced, except those that the owner has changed since.
    private func undoImport(_ change: Int64, of time: Double) throws {
        let rows = try db.rows("SELECT * FROM replaced WHERE change = ?", [change])
        try db.run("DELETE FROM replaced WHERE change = ?", [change])
        for row in rows {
            let reader = reader(row), key: Int64 = try reader.value("topic")
            guard let topic = try topic(key), let entry = try entries(of: key).first, entry.time == time else { continue }
            if let answer = try reader.optionalText("answer") {
                try write(answer, in: key, topic: topic, origin: try reader.value("origin"), at: try reader.value("time"))
            } else {
                try remove([entry.id])
                try refresh(key)
                try refreshOthers(worded: topic.wording, than: key)
            }
        }
    }

    private static let change = "SELECT * FROM change WHERE id = ?"
    private static let known = "SELECT 1 FROM change WHERE application = ? AND kind = ? AND subject = ?"
    private static let shared = "SELECT key FROM topic WHERE application = ?1 AND topic.user = ''"
}
