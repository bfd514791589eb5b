import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Systems
import Texts

/// Improves a served model on its lessons in the background, one round at a time, and serves the weights or notes that pass the gate.
///
/// A round's lessons are files in the store, and its seed identifies its run. So an open round is resumed even after the server was killed.
actor Learner {
    private let journal: LiveJournal
    private let runs: RunStore
    private var rounds: any LearningRounds
    private let environment: RunEnvironment
    private let trial: MemoryTrial?
    private let runsRounds: Bool
    private let throttle: TrainingThrottle
    private var training: (any BackgroundRun)? {
        didSet { throttle.control(training) }
    }
    /// The purge in progress, during which no round starts.
    private var purging: Task<Void, any Error>?
    /// How often a signal killed this round's run.
    private var kills = 0
    /// Allows one learner for each store.
    private let lock: LearningLock

    private var clock: any WorldClock { environment.world.clock }

    /// A run that is killed more often probably needs more memory than the machine has.
    private static let mostKills = 3
    /// The seconds after which a memory trial runs even though the server is never idle.
    private static let patience = 25

    /// - Parameters:
    ///   - runsRounds: Whether it learns; otherwise it only rolls back, forgets and tries the memory.
    ///   - trial: Tests memory entries between other work; nil if the memory is not used.
    init(
        _ journal: LiveJournal, runs: RunStore, lock: LearningLock, rounds: any LearningRounds, runsRounds: Bool,
        throttle: TrainingThrottle, trial: MemoryTrial?, environment: RunEnvironment
    ) {
        (self.journal, self.runs, self.lock, self.rounds) = (journal, runs, lock, rounds)
        (self.runsRounds, self.throttle, self.trial, self.environment) = (runsRounds, throttle, trial, environment)
    }

    /// Learns until the task is cancelled.
    ///
    /// Cancellation interrupts the current run, which the next server resumes.
    func run() async {
        await withTaskCancellationHandler {
            var waited = 0
            while !Task.isCancelled {
                do {
                    try await weigh()
                    try await step()
                    // Like runs, trials yield to requests, but not indefinitely.
                    waited = throttle.isQuiet ? Self.patience : waited + 1
                    if waited >= Self.patience {
                        waited = 0
                        _ = try await trial?.judgeNext()
                    }
                } catch is CancellationError {
                    break
                } catch { report("cannot learn: \(errorMessage(for: error))") }
                // Cancellation ends the wait, and the loop after it.
                try? await Task.sleep(for: .seconds(1))
            }
        } onCancel: {
            Task { await self.training?.interrupt() }
        }
        await training?.end()
    }

    /// Serves the previous weights or notes again, and abandons the run that started from the current ones.
    ///
    /// - Returns: Their identifier; nil if there are no previous ones.
    func rollBack() throws -> String? {
        let start = clock.monotonic()
        guard let earlier = try journal.store.servedBefore() else { return nil }
        try rounds.serve(earlier.weights)
        try journal.store.rollBack(to: earlier, at: clock.secondsSince1970())
        try journal.store.tryMemoryAgain()
        // The next round starts only after this run has ended.
        training?.interrupt()
        environment.notify("rolled back to \(earlier.weights.prefix(16)) in \(Int((clock.monotonic() - start) / .milliseconds(1))) ms")
        return earlier.weights
    }

    /// Removes forgotten words from the journal's file, the lessons' files, the notes and the runs, if that is due.
    ///
    /// The open round is abandoned if it may train on them. A purge that fails or is killed stays due, and the next step repeats it.
    func purge() async throws {
        let before = purging
        let purge = Task {
            // A failure of that purge is reported to its own caller.
            _ = await before?.result
            try await self.purgeFiles()
        }
        purging = purge
        defer { if purging == purge { purging = nil } }
        try await purge.value
    }

    private func purgeFiles() async throws {
        guard let due = try journal.store.duePurge() else { return }
        var open = try journal.store.openRound()
        if due.includesRound || rounds.readsAnswers, let round = open {
            await training?.end()
            training = nil
            if let run = try run(of: round) { try runs.deleteRun(run.id) }
            try journal.store.abandon(round.number)
            open = nil
            environment.notify("training starts again, because one of its lessons was withdrawn")
        }
        if open == nil {
            await training?.end()
            try LessonFiles(folder: runs.folder).removeAll()
        }
        let started = try RoundRuns(in: journal.store)
        let own = try runs.runs().filter { started.contains($0.manifest) && $0.manifest.seed != open?.seed }
        // The notes of a run are text, and cannot be erased from it.
        for run in own where run.state != .finished || run.manifest.hasNotes && due.includesRound { try runs.deleteRun(run.id) }
        if due.includesRound { try rounds.dropForgotten(in: journal.store) }
        try await journal.writer.write { [runs] store in
            try runs.eraseTexts(ofRuns: own.map(\.id))
            // A run may also have been deleted before a crash.
            if due.includesRound { try runs.purgeDeletedRuns() }
            try store.purge()
            try store.end(due)
        }
    }

    /// Estimates the users' reliability again if that is due, and reports the changes that follow.
    private func weigh() async throws {
        for change in try await journal.writer.compute({ [now = clock.secondsSince1970()] in try $0.weigh(at: now) }) {
            let state = change.state == .proposed ? "waits for the owner's word" : "was applied, and can be undone"
            environment.notify("change \(change.id) \(state): \(change.summary)")
        }
    }

    /// Advances the current round, or opens a new one.
    private func step() async throws {
        if purging != nil { return }
        if try journal.store.duePurge() != nil { return try await purge() }
        guard runsRounds else { return }
        if let training {
            guard let outcome = training.outcome else { return }
            self.training = nil
            guard let round = try journal.store.openRound() else { return }
            if outcome.wasKilled && kills < Self.mostKills {
                kills += 1
                return environment.notify("a signal killed the training run; resuming it")
            }
            // A failed run may have left nothing to resume. An interrupted one is resumed.
            if let failure = outcome.failure { return try end(round, failure: failure) }
        }
        guard let round = try journal.store.openRound() else { return try begin() }
        let run = try learningRun(of: round)
        if let decision = try rounds.decision(on: round, run: run, in: journal.store) { return try conclude(round, decision) }
        // The run of a killed server ends soon.
        guard run?.state == .running else { return try start(round, after: run) }
        report("learns from \(counted(round.lessons, "lesson")), once another process has released the run")
    }

    /// Returns a round's run and records it in the round; nil if the run committed nothing.
    private func learningRun(of round: LearningRound) throws -> RunOverview? {
        let run = try run(of: round)
        if let run, round.run == nil { try journal.store.note(run: run.id, of: round.number) }
        return run
    }

    private func run(of round: LearningRound) throws -> RunOverview? {
        try runs.runs().first { ($0.manifest.recipe == FromUse.card.slug || $0.manifest.hasNotes) && $0.manifest.seed == round.seed }
    }

    /// Opens a round if there are enough new lessons.
    private func begin() throws {
        switch try rounds.open(in: journal.store, at: clock.secondsSince1970()) {
        case .waits(let status): if let status { report(status) }
        case .opened(let round):
            kills = 0
            try start(round, after: nil)
        }
    }

    private func start(_ round: LearningRound, after interrupted: RunOverview?) throws {
        training = try rounds.start(round, after: interrupted, in: journal.store)
        report("learns from \(counted(round.lessons, "lesson"))")
        environment.notify("\(rounds.subject == "notes" ? "writing notes from" : "training on") \(counted(round.lessons, "lesson"))")
    }

    /// Ends a finished round, and serves its result if that was promoted.
    private func conclude(_ round: LearningRound, _ decision: RoundDecision) throws {
        let isPromoted = decision.result != nil
        if let result = decision.result { try rounds.serve(result) }
        try journal.store.end(
            round.number, outcome: isPromoted ? "promoted" : "refused", reason: decision.reason, at: clock.secondsSince1970(),
            serving: decision.result, of: decision.run)
        if isPromoted { try journal.store.tryMemoryAgain() }
        try LessonFiles(folder: runs.folder).removeAll()
        let outcome = isPromoted ? "now serving" : "rejected"
        environment.notify("\(outcome) the \(rounds.subject) of \(decision.source): \(PlainWords.sentence(decision.reason))")
    }

    private func end(_ round: LearningRound, failure: String) throws {
        _ = try learningRun(of: round)
        try rounds.fail(round, in: journal.store)
        try journal.store.end(round.number, outcome: "failed", reason: failure, at: clock.secondsSince1970(), serving: nil)
        environment.notify("training on feedback failed: \(failure)")
    }

    private func report(_ activity: String) { journal.setActivity(activity) }
}
