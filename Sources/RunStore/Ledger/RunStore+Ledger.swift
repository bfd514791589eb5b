public import Autodidact
import SQLiteAccess

extension RunStore {
    func begin(
        _ manifest: RunManifest, base: HashedSnapshot, baseline: EvaluationResult, spent: RunExpense
    ) throws(StoreError) {
        let figures = RunFigures(baseline: HeadlineFigures(baseline))
        let run = StoredRun(
            key: 0, id: manifest.runID, manifest: try coding.text(of: manifest, record: "the manifest"),
            baseline: try coding.text(of: baseline, record: "the baseline"), base: base.stored, incumbent: base.stored,
            generations: 0, spent: try coding.text(of: spent, record: "the expense"),
            figures: try coding.text(of: figures, record: "the figures"), summary: nil
        )
        try database.write("open run \(run.id)") { db in
            if try StoredRun.find(run.id, in: db, file: database.path) != nil { throw StoreError.runExists(run.id) }
            try ArtifactTable(db: db, folder: artifacts).store(base)
            try run.insert(in: db)
        }
    }

    func commit(
        _ generation: GenerationRecord, of runID: String, episodes: [Episode], earlier: [Int], promoted: HashedSnapshot?,
        companions: [HashedSnapshot] = [], spent: RunExpense, retention: Retention
    ) throws(StoreError) {
        let replacesArtifacts = promoted != nil || generation.companions != nil
        let record = try coding.text(of: generation, record: "generation \(generation.number)")
        let spentText = try coding.text(of: spent, record: "the expense")
        try database.write("commit generation \(generation.number) of run \(runID)") { db in
            var run = try openRun(runID, in: db)
            try check(generation, episodes: episodes, promoted: promoted, against: run)
            try keepImages(of: episodes, in: runID)
            let artifactTable = ArtifactTable(db: db, folder: artifacts)
            let parent = run.incumbent.weights
            if let promoted {
                try artifactTable.store(promoted)
                run.incumbent = promoted.stored
            }
            run.generations = generation.number
            run.spent = spentText
            var figures = try coding.value(RunFigures.self, from: run.figures, record: "run \(runID)")
            figures.add(generation)
            run.figures = try coding.text(of: figures, record: "the figures")
            // The episodes refer to their generation, whose digest covers theirs.
            try db.execute(sql: "PRAGMA defer_foreign_keys = ON")
            var writer = try EpisodeWriter(db: db, run: run.key, generation: generation.number, file: database.path)
            for episode in episodes { try writer.append(episode) }
            let lineage = StoredLineage(parent: parent, episodes: writer.digest.hexadecimal, earlier: earlier)
            try StoredGeneration.insert(
                generation, text: record, lineage: try coding.text(of: lineage, record: "the lineage"), state: promoted?.stored,
                run: run.key, in: db)
            try run.update(in: db)
            try retention.releaseEpisodes(of: run, in: db)
            for companion in companions { try artifactTable.store(companion) }
            if promoted != nil { try retention.releaseStates(of: run, in: db) }
            if replacesArtifacts {
                try CompanionTable(db: db, run: run.key).record(generation)
                try artifactTable.forgetUnreferenced()
            }
        }
        if replacesArtifacts { try removeForgottenFiles() }
    }

    func recordGenerations(_ count: Int, of runID: String) throws(StoreError) {
        try database.write("change the number of generations of run \(runID)") { db in
            var run = try openRun(runID, in: db)
            guard count >= run.generations else {
                throw StoreError.contradiction(run: runID, reason: "it has more than \(count) generations already")
            }
            let manifest = try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)")
            run.manifest = try coding.text(of: try manifest.recording(["generations": count]), record: "the manifest")
            try db.execute(sql: "UPDATE run SET manifest = ? WHERE key = ?", arguments: [run.manifest, run.key])
            try run.update(in: db)
        }
    }

    func finish(_ runID: String, _ summary: RunSummary) throws(StoreError) {
        let text = try coding.text(of: summary, record: "the summary")
        try database.write("finish run \(runID)") { db in
            var run = try openRun(runID, in: db)
            guard summary.weightsHash == run.incumbent.weights else {
                throw StoreError.contradiction(run: runID, reason: "the summary does not belong to the current model's weights")
            }
            run.summary = text
            run.spent = try coding.text(of: RunExpense(seconds: summary.seconds, wall: summary.wallSeconds), record: "the expense")
            var figures = try coding.value(RunFigures.self, from: run.figures, record: "run \(runID)")
            figures.finish(summary)
            run.figures = try coding.text(of: figures, record: "the figures")
            try run.update(in: db)
        }
    }

    func resumePoint(of runID: String) throws(StoreError) -> ResumePoint {
        let (run, generations) = try database.read("read run \(runID)") { db in
            let run = try openRun(runID, in: db)
            return (run, try StoredGeneration.all(of: run, in: db, coding: coding))
        }
        let base = try artifacts.snapshot(run.base)
        return ResumePoint(
            manifest: try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)"),
            base: base,
            baseline: try coding.value(EvaluationResult.self, from: run.baseline, record: "the baseline of run \(runID)"),
            incumbent: run.incumbent == run.base ? base : try artifacts.snapshot(run.incumbent),
            generations: generations.map(\.record),
            rollbacks: try run.decodedRollbacks(coding),
            spent: try coding.value(RunExpense.self, from: run.spent, record: "the expense of run \(runID)")
        )
    }

    /// The row of a run that has begun and is not finished.
    private func openRun(_ runID: String, in db: Database) throws -> StoredRun {
        guard let run = try StoredRun.find(runID, in: db, file: database.path) else { throw StoreError.nothingCommitted(run: runID) }
        guard run.summary == nil else { throw StoreError.alreadyFinished(run: runID) }
        return run
    }

    /// Refuses a generation that does not fit the run: no incumbent changes without a stored decision.
    private func check(
        _ generation: GenerationRecord, episodes: [Episode], promoted: HashedSnapshot?, against run: StoredRun
    ) throws(StoreError) {
        guard generation.number == run.generations + 1 else {
            throw .outOfOrder(run: run.id, expected: run.generations + 1, given: generation.number)
        }
        func contradiction(_ reason: String) -> StoreError {
            .contradiction(run: run.id, reason: "generation \(generation.number) \(reason)")
        }
        guard (promoted != nil) == (generation.decision.outcome == .promoted) else {
            throw contradiction(
                "is '\(generation.decision.outcome.rawValue)' and comes with\(promoted == nil ? "out" : "") a new model")
        }
        if let promoted, promoted.stored.weights != generation.candidateHash {
            throw contradiction("names a different candidate from the one that it promotes")
        }
        guard generation.incumbentHash == promoted?.stored.weights ?? run.incumbent.weights else {
            throw contradiction("names a different model from the one that it leaves")
        }
        guard generation.episodes == episodes.count else {
            throw contradiction("counts \(generation.episodes) episodes and comes with \(episodes.count)")
        }
    }
}

extension RunStore {
    /// The ledger of a run that is to begin or to resume; leftovers of crashes are removed first.
    ///
    /// - Parameters:
    ///   - retaining: How many promoted states besides the base and the incumbent keep weights and optimiser, so that a rollback can
    ///     go back to them; the base and the incumbent always do.
    ///   - episodes: How many of the newest generations keep their episodes; nil for all.
    ///   - clock: Measures how long the run is worked on.
    /// - Throws: `runInUse` if the run is being written; `invalidRunID`.
    public func ledger(
        _ runID: String, retaining retained: Int = 0, episodes: Int? = nil, clock: any WorldClock = SystemClock()
    ) throws(StoreError) -> StoredLedger {
        precondition(retained >= 0 && episodes ?? 1 >= 1, "retaining \(retained) states and the episodes of \(episodes ?? 1) generations")
        let file = try lockFile(of: runID), lock = try RunLock(run: runID, file: file)
        try removeForgottenFiles()
        let earlier = try StoreError.wrapping { () throws(DiskError) in try RunLock.uncommittedSeconds(in: file) }
        return StoredLedger(
            store: self, runID: runID, retention: Retention(states: retained, episodes: episodes),
            uncommitted: UncommittedTime(of: lock, earlier: earlier, clock: clock))
    }

    /// Removes the files that no committed run refers to.
    func removeForgottenFiles() throws(StoreError) {
        try database.write("remove unused artifacts") { db in try ArtifactTable(db: db, folder: artifacts).removeForgottenFiles() }
    }
}

/// The retention policy: the states and episodes that a run keeps besides its base and its incumbent.
struct Retention: Hashable {
    /// How many other promoted states keep weights and optimiser.
    let states: Int
    /// How many of the newest generations keep their episodes; nil for all.
    let episodes: Int?

    /// Releases the states of all but the incumbent and the newest others.
    ///
    /// The base and the incumbent are referred to by the run itself, so no number here can cost them.
    func releaseStates(of run: StoredRun, in db: Database) throws {
        try db.execute(
            sql: """
                UPDATE generation SET weights = NULL, optimizer = NULL WHERE run = ? AND weights IS NOT NULL AND weights <> ?
                AND number NOT IN (
                    SELECT number FROM generation WHERE run = ? AND weights IS NOT NULL AND weights <> ? ORDER BY number DESC LIMIT ?)
                """,
            arguments: [run.key, run.incumbent.weights, run.key, run.incumbent.weights, states])
    }

    /// Deletes the episodes of all but the newest generations.
    func releaseEpisodes(of run: StoredRun, in db: Database) throws {
        guard let episodes, run.generations > episodes else { return }
        try Self.deleteEpisodes(of: run, through: run.generations - episodes, in: db)
    }

    /// Deletes the episodes of the generations up to `last`, and the problems that only they refer to.
    static func deleteEpisodes(of run: StoredRun, through last: Int, in db: Database) throws {
        try db.execute(
            sql: "UPDATE generation SET collected = 1 WHERE run = ? AND number <= ? AND collected = 0", arguments: [run.key, last])
        guard db.changesCount > 0 else { return }
        try db.execute(sql: "DELETE FROM episode WHERE run = ? AND generation <= ?", arguments: [run.key, last])
        try db.execute(
            sql: "DELETE FROM problem WHERE run = ? AND key NOT IN (SELECT problem FROM episode WHERE run = ?)",
            arguments: [run.key, run.key])
    }
}

extension RunStore {
    /// Makes the state after an earlier generation the run's state again, weights and optimiser bit for bit, in one transaction.
    ///
    /// Nothing is taken out of the record: an unfinished run resumes with the generation after the last committed one, and a rollback
    /// can be undone by one to the later generation while its weights are kept. If all its generations are committed, resuming it seals
    /// the incumbent that the rollback chose. A finished run stays finished, because choosing another state by its sealed result would
    /// make that result worthless.
    ///
    /// - Parameters:
    ///   - target: The generation whose end to go back to, 0 being the base; nil for the one before the incumbent was made.
    ///   - reason: Why, for the record.
    ///   - time: Seconds since 1970, for the record.
    /// - Throws: `nothingToRollBack`, `weightsNotKept`, `unknownGeneration`, `runInUse`; damage to the state to go back to. Nothing has
    ///   changed then.
    public func rollBack(
        _ runID: String, to target: Int? = nil, reason: String, at time: Double
    ) throws(StoreError) -> RunRollback {
        let lock = try RunLock(run: runID, file: lockFile(of: runID))
        defer { withExtendedLifetime(lock) {} }
        return try database.write("roll back run \(runID)") { db in
            var run = try stored(runID, in: db)
            let generations = try StoredGeneration.all(of: run, in: db, coding: coding)
            let (ends, present) = ActiveGenerations.lines(generations.map(\.record), rollbacks: try run.decodedRollbacks(coding))
            guard let target = target ?? present.beforeIncumbent else {
                throw StoreError.nothingToRollBack(run: runID, reason: "its base is still its current model")
            }
            guard ends.indices.contains(target) else {
                throw StoreError.unknownGeneration(run: runID, given: target, last: run.generations)
            }
            guard ends[target].incumbent != present.incumbent else {
                let made = present.incumbent == 0 ? "its base" : "the one from generation \(present.incumbent)"
                throw StoreError.nothingToRollBack(run: runID, reason: "after generation \(target) its model was \(made), as it is now")
            }
            let state = try state(of: ends[target].incumbent, of: run, generations)
            // Read whole, so that a damaged state is refused before anything changes.
            _ = try artifacts.snapshot(state)
            let rollback = RunRollback(
                after: run.generations, to: target, fromHash: run.incumbent.weights, toHash: state.weights, reason: reason, at: time)
            run.incumbent = state
            var figures = try coding.value(RunFigures.self, from: run.figures, record: "the figures of run \(runID)")
            let made = ends[target].incumbent
            let baseline = try coding.value(EvaluationResult.self, from: run.baseline, record: "the baseline of run \(runID)")
            let summary = try run.summary.map { try coding.value(RunSummary.self, from: $0, record: "the summary of run \(runID)") }
            figures.rollBack(
                to: target, incumbent: made == 0 ? baseline : generations[made - 1].record.evaluation,
                isSealed: summary?.weightsHash == state.weights)
            run.figures = try coding.text(of: figures, record: "the figures")
            try run.append(rollback: try coding.text(of: rollback, record: "the rollback"), in: db)
            try run.update(in: db)
            return rollback
        }
    }

    /// The state of the incumbent before the present one; the base's if there was none.
    func previousIncumbent(of runID: String) throws(StoreError) -> PolicySnapshot {
        let state = try database.read("read run \(runID)") { db in
            let run = try stored(runID, in: db)
            let generations = try StoredGeneration.all(of: run, in: db, coding: coding)
            let (ends, present) = ActiveGenerations.lines(generations.map(\.record), rollbacks: try run.decodedRollbacks(coding))
            return try self.state(of: ends[present.beforeIncumbent ?? 0].incumbent, of: run, generations)
        }
        return try artifacts.snapshot(state)
    }

    /// The rollbacks of a run that were asked for by hand, in order.
    public func rollbacks(of runID: String) throws(StoreError) -> [RunRollback] {
        try database.read("read run \(runID)") { db in try stored(runID, in: db).decodedRollbacks(coding) }
    }

    /// The state that a generation made, 0 being the base.
    private func state(of number: Int, of run: StoredRun, _ generations: [StoredGeneration]) throws(StoreError) -> StoredSnapshot {
        if number == 0 { return run.base }
        if let state = generations[number - 1].state { return state }
        let kept = generations.filter { $0.state != nil && $0.state != run.incumbent }.map(\.record.number)
        throw .weightsNotKept(run: run.id, generation: number, kept: [0] + kept)
    }
}

extension RunStore {
    /// The lineage of a run's incumbent, from the records committed with each generation.
    public func lineage(of runID: String) throws(StoreError) -> RunHistory {
        let (run, generations) = try database.read("read run \(runID)") { db in
            let run = try stored(runID, in: db)
            return (run, try StoredGeneration.all(of: run, in: db, coding: coding))
        }
        let manifest = try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)")
        let rollbacks = try run.decodedRollbacks(coding)
        let (ends, present) = ActiveGenerations.lines(generations.map(\.record), rollbacks: rollbacks)
        let sealed: String? = try run.summary.map { (text) throws(StoreError) in
            try coding.value(RunSummary.self, from: text, record: "the summary of run \(runID)").weightsHash
        }
        return RunHistory(
            manifest: manifest, baseHash: run.base.weights, isSealed: sealed.map { $0 == run.incumbent.weights },
            incumbentHash: run.incumbent.weights, incumbent: present.incumbent,
            steps: steps(generations, ends: ends, present: present, run: run), rollbacks: rollbacks)
    }

    private func steps(_ generations: [StoredGeneration], ends: [ActiveGenerations], present: ActiveGenerations, run: StoredRun)
        -> [RunHistory.Step]
    {
        generations.filter { $0.record.decision.outcome == .promoted }.map { generation in
            let record = generation.record, line = ends[record.number]
            // Its parent is the incumbent at the end of the preceding generation on its line.
            let parent = ends[line.generations.last { $0 < record.number } ?? 0].incumbent
            let read = (generation.lineage?.earlier ?? []) + [record.number]
            return RunHistory.Step(
                generation: record.number, weightsHash: record.candidateHash, parent: parent,
                parentHash: parent == 0 ? run.base.weights : generations[parent - 1].record.candidateHash,
                data: read.map { number in
                    RunHistory.EpisodeSet(
                        generation: number, episodes: generations[number - 1].record.episodes,
                        sha256: generations[number - 1].lineage?.episodes)
                },
                comparison: record.decision.comparison, reason: record.decision.reason,
                isAncestor: present.generations.contains(record.number),
                isKept: generation.state != nil)
        }
    }
}
