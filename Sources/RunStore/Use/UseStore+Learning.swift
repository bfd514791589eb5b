public import Autodidact
import Foundation
import SQLiteAccess

/// A round of learning: the lessons that a run learns from, and its outcome.
public struct LearningRound: Sendable, Hashable {
    /// From 1 up.
    public let number: Int
    /// Seconds since 1970.
    public let opened: Double
    /// How many lessons it learns from.
    public let lessons: Int
    /// The run that learns, once it is known.
    public var run: String?
}

/// Weights that were served from some time on.
public struct ServedWeights: Sendable, Hashable {
    /// From 0 up, in time.
    public let number: Int
    /// The weights' identifier.
    public let weights: String
    /// The run whose incumbent they are; nil for the model that was served first.
    public let run: String?
    /// The number of those that a rollback leads to; nil if there are none.
    public let before: Int?
}

/// The rounds of learning and the served weights.
extension UseStore {
    /// The round that has no outcome yet; nil if there is none.
    public func openRound() throws(StoreError) -> LearningRound? {
        try database.read("read the rounds of learning") { db in
            try Row.fetchOne(db, sql: "SELECT * FROM learning_round WHERE closed IS NULL ORDER BY number DESC").map { row in
                let reader = reader(row)
                return LearningRound(
                    number: try reader.value("number"), opened: try reader.value("opened"), lessons: try reader.value("lessons"),
                    run: try reader.optional("run"))
            }
        }
    }

    /// Begins a round.
    ///
    /// - Parameter prepare: Writes the round's input files. A round that is open has all of that, whenever a process ends.
    public func beginRound(
        lessons: Int, at time: Double, after prepare: (LearningRound) throws -> Void = { _ in }
    ) throws -> LearningRound {
        let last = try database.read("read the rounds of learning") { db in
            try Int.fetchOne(db, sql: "SELECT max(number) FROM learning_round") ?? 0
        }
        let round = LearningRound(number: last + 1, opened: time, lessons: lessons)
        try prepare(round)
        try database.write("begin a round of learning") { db in
            try db.execute(
                sql: "INSERT INTO learning_round (number, opened, lessons) VALUES (?, ?, ?)", arguments: [round.number, time, lessons])
        }
        return round
    }

    /// Notes the run of a round.
    public func note(run: String, of round: Int) throws(StoreError) {
        try database.write("note a run") { db in
            try db.execute(sql: "UPDATE learning_round SET run = ? WHERE number = ?", arguments: [run, round])
        }
    }

    /// Ends a round with its outcome; `promoted` are weights that are served from now on, in the same transaction.
    public func end(
        _ round: Int, outcome: String, reason: String, at time: Double, serving promoted: (weights: String, run: String)?
    ) throws(StoreError) {
        try end(round, outcome: outcome, reason: reason, at: time, serving: promoted?.weights, of: promoted?.run)
    }

    /// The same for a result that may be of no run in the store.
    package func end(_ round: Int, outcome: String, reason: String, at time: Double, serving promoted: String?, of run: String?)
        throws(StoreError)
    {
        try database.write("end a round of learning") { db in
            let current = try String.fetchOne(db, sql: "SELECT weights FROM served ORDER BY number DESC LIMIT 1") ?? ""
            try db.execute(
                sql: "UPDATE learning_round SET closed = ?, outcome = ?, reason = ?, weights = ? WHERE number = ?",
                arguments: [time, outcome, reason, promoted ?? current, round])
            guard let promoted else { return }
            let before = try Int.fetchOne(db, sql: "SELECT max(number) FROM served")
            try db.execute(
                sql: "INSERT INTO served (number, time, weights, run, before) VALUES (?, ?, ?, ?, ?)",
                arguments: [(before ?? -1) + 1, time, promoted, run, before])
        }
    }

    /// Takes an open round back, as if it had never begun.
    public func abandon(_ round: Int) throws(StoreError) {
        try database.write("abandon a round of learning") { db in
            try db.execute(sql: "DELETE FROM learning_round WHERE number = ? AND closed IS NULL", arguments: [round])
        }
    }

    /// Whether there is a round of this number, open or not.
    public func hasRound(_ number: Int) throws(StoreError) -> Bool {
        try database.read("read the rounds of learning") { db in
            try Int.fetchOne(db, sql: "SELECT count(*) FROM learning_round WHERE number = ?", arguments: [number]) ?? 0 > 0
        }
    }

    /// When the last round began that learned something; later lessons are new.
    public func lastLearned() throws(StoreError) -> Double {
        try database.read("read the rounds of learning") { db in try Double.fetchOne(db, sql: "SELECT learned FROM tally") ?? 0 }
    }

    /// The number of candidates that the gate has refused since it last promoted one.
    package func refusals() throws(StoreError) -> Int {
        try database.read("read the rounds of learning") { db in
            let promoted = "SELECT coalesce(max(number), 0) FROM learning_round WHERE outcome = 'promoted'"
            return try Int.fetchOne(db, sql: "SELECT count(*) FROM learning_round WHERE outcome = 'refused' AND number > (\(promoted))")
                ?? 0
        }
    }

    /// The served weights; `first` names the model's own weights, which are recorded if nothing was served yet.
    public func serving(first weights: String, at time: Double) throws(StoreError) -> ServedWeights {
        if let last = try lastServed() { return last }
        try database.write("record the served weights") { db in
            try db.execute(sql: "INSERT INTO served (number, time, weights) VALUES (0, ?, ?)", arguments: [time, weights])
        }
        return ServedWeights(number: 0, weights: weights, run: nil, before: nil)
    }

    /// The identifier of the weights that were served first; nil if none were.
    public func firstServed() throws(StoreError) -> String? {
        try database.read("read the served weights") { db in try served(in: db, "WHERE number = 0", [])?.weights }
    }

    /// The weights that a rollback would lead to; nil if there are none.
    public func servedBefore() throws(StoreError) -> ServedWeights? {
        try database.read("read the served weights") { db in
            guard let last = try served(in: db, "ORDER BY number DESC LIMIT 1", []), let before = last.before else { return nil }
            return try served(in: db, "WHERE number = ?", [before])
        }
    }

    /// Notes that earlier weights are served again.
    public func rollBack(to earlier: ServedWeights, at time: Double) throws(StoreError) {
        try serve(earlier, outcome: "rolled back", reason: "somebody asked for it", at: time)
    }

    /// Notes that the owner has replaced the served notes or model; a rollback leads to them again.
    package func replace(_ served: ServedWeights, by identifier: String, reason: String, at time: Double) throws(StoreError) {
        let next = ServedWeights(number: served.number + 1, weights: identifier, run: nil, before: served.number)
        try serve(next, outcome: "replaced", reason: reason, at: time)
    }

    /// The times at which all rounds began, in seconds since 1970.
    package func roundTimes() throws(StoreError) -> [Double] {
        try read("read the rounds of learning") {
            try $0.db.rows("SELECT opened FROM learning_round").map { try reader($0).value("opened") }
        }
    }

    /// Records a change of the served weights that no gate has decided.
    private func serve(_ next: ServedWeights, outcome: String, reason: String, at time: Double) throws(StoreError) {
        try database.write("note a rollback") { db in
            let last = try Int.fetchOne(db, sql: "SELECT max(number) FROM served") ?? 0
            try db.execute(
                sql: "INSERT INTO served (number, time, weights, run, before) VALUES (?, ?, ?, ?, ?)",
                arguments: [last + 1, time, next.weights, next.run, next.before])
            // An open round began from weights that are no longer served.
            try db.execute(
                sql: "UPDATE learning_round SET closed = ?, outcome = 'given up', reason = ?, weights = ? WHERE closed IS NULL",
                arguments: [time, "the weights that it began with were \(outcome)", next.weights])
            let round = (try Int.fetchOne(db, sql: "SELECT max(number) FROM learning_round") ?? 0) + 1
            try db.execute(
                sql: """
                    INSERT INTO learning_round (number, opened, lessons, closed, outcome, reason, weights)
                    VALUES (?, ?, (SELECT coalesce(max(lessons), 0) FROM learning_round), ?, ?, ?, ?)
                    """, arguments: [round, time, time, outcome, reason, next.weights])
        }
    }

    /// The outcomes of the last rounds, the newest first.
    public func decisions(last count: Int) throws(StoreError) -> [UseReport.Decision] {
        try database.read("read the rounds of learning") { db in
            try Row.fetchAll(
                db, sql: "SELECT * FROM learning_round WHERE closed IS NOT NULL ORDER BY number DESC LIMIT ?", arguments: [count]
            ).map { row in
                let reader = reader(row)
                return UseReport.Decision(
                    time: try reader.value("closed"), run: try reader.optional("run"), outcome: try reader.value("outcome"),
                    reason: try reader.value("reason"), weights: try reader.value("weights"))
            }
        }
    }

    private func lastServed() throws(StoreError) -> ServedWeights? {
        try database.read("read the served weights") { db in try served(in: db, "ORDER BY number DESC LIMIT 1", []) }
    }

    private func served(in db: Database, _ rest: String, _ arguments: StatementArguments) throws -> ServedWeights? {
        try Row.fetchOne(db, sql: "SELECT * FROM served \(rest)", arguments: arguments).map { row in
            let reader = reader(row)
            return ServedWeights(
                number: try reader.value("number"), weights: try reader.value("weights"), run: try reader.optional("run"),
                before: try reader.optional("before"))
        }
    }
}
