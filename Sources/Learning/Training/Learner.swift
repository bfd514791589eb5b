import Autodidact
import Composition
import Foundation
import RunStore
import Systems
import Texts

/// Trains a served model on its lessons in the background, one round at a time, and serves the weights that pass the gate.
///
/// A round's lessons are files in the store, and its seed identifies its run. So an open round is resumed even after the server was killed.
actor Learner {
    private let journal: LiveJournal
    private let runs: RunStore
    private let served: ServedFolders
    private let plan: LearningPlan
    private let environment: RunEnvironment
    private let trial: MemoryTrial?
    private let throttle: TrainingThrottle
    private var training: (any BackgroundRun)? {
        didSet { throttle.control(training) }
    }
    /// The purge in progress, during which no round starts.
    private var purging: Task<Void, any Error>?
    /// The counts at which the lessons were too few for a round.
    private var tooFewAt: [Int]?
    /// The number of new lessons when a run failed.
    ///
    /// The next attempt waits for more, or for a restart of the server.
    private var failedWith = 0
    /// How often a signal killed this round's run.
    private var kills = 0
    /// Allows one learner for each store.
    private let lock: LearningLock

    private var clock: any WorldClock { environment.world.clock }

    private static let recipe = FromUse.card.slug
    /// A run that is killed more often probably needs more memory than the machine has.
    private static let mostKills = 3
    /// The seconds after which a memory trial runs even though the server is never idle.
    private static let patience = 25
    /// The held-out and sealed lessons that a promotion needs at least, if the lessons are the task.
    private static let needed = (heldOut: 12, sealed: 6)

    /// - Parameter trial: Tests memory entries between other work; nil if the memory is not used.
    init(
        _ journal: LiveJournal, runs: RunStore, lock: LearningLock, served: ServedFolders, plan: LearningPlan,
        throttle: TrainingThrottle, trial: MemoryTrial?, environment: RunEnvironment
    ) {
        (self.journal, self.runs, self.lock, self.served, self.plan) = (journal, runs, lock, served, plan)
        (self.throttle, self.trial, self.environment) = (throttle, trial, environment)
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

    /// Serves the previous weights again, and abandons the run that started from the current ones.
    ///
    /// - Returns: Their hash; nil if there are no previous weights.
    func rollBack() throws -> String? {
        let start = clock.monotonic()
        guard let earlier = try journal.store.servedBefore() else { return nil }
        try served.serve(earlier.weights)
        try journal.store.rollBack(to: earlier, at: clock.secondsSince1970())
        try journal.store.tryMemoryAgain()
        // The next round starts only after this run has ended.
        training?.interrupt()
        environment.notify("rolled back to \(earlier.weights.prefix(16)) in \(Int((clock.monotonic() - start) / .milliseconds(1))) ms")
        return earlier.weights
    }

    /// Removes forgotten words from the journal's file, the lessons' files and the training runs, if that is due.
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
        if due.includesRound, let round = open {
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
        let own = try runs.runs().filter { LessonFiles.areLearned(by: $0.manifest) && $0.manifest.seed != open?.seed }
        for run in own where run.state != .finished { try runs.deleteRun(run.id) }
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
        switch run?.state {
        case .finished?: try run.map { try conclude(round, $0) }
        // The run of a killed server ends soon.
        case .running?: report("learns from \(counted(round.lessons, "lesson")), once another process has released the run")
        case .interrupted?: try start(round, resuming: run?.id)
        case nil: try start(round, resuming: nil)
        }
    }

    /// Returns a round's run and records it in the round; nil if the run committed nothing.
    private func learningRun(of round: LearningRound) throws -> RunOverview? {
        let run = try run(of: round)
        if let run, round.run == nil { try journal.store.note(run: run.id, of: round.number) }
        return run
    }

    private func run(of round: LearningRound) throws -> RunOverview? {
        try runs.runs().first { $0.manifest.recipe == Self.recipe && $0.manifest.seed == round.seed }
    }

    /// Opens a round if there are enough new lessons.
    private func begin() throws {
        let (now, tally) = (clock.secondsSince1970(), try journal.store.tally())
        let missing = failedWith + plan.lessons - tally.waiting
        guard missing <= 0 else {
            return report(tally.waiting == 0 ? "waits for feedback" : "waits for \(counted(missing, "more lesson"))")
        }
        if tooFewAt == [tally.lessons, tally.waiting] { return }
        tooFewAt = [tally.lessons, tally.waiting]
        let stored = try journal.store.conversationLessons(last: plan.window), newest = try LessonFiles.readable(stored.filter(served.fits))
        if newest.isEmpty { return report("waits for lessons that a run can read") }
        if plan.request.task.name == nil {
            let (heldOut, sealed) = try LessonFiles.splits(of: newest)
            guard heldOut >= Self.needed.heldOut, sealed >= Self.needed.sealed else {
                return report(
                    "waits for more right answers: without --task the test needs \(Self.needed.heldOut) held-out and \(Self.needed.sealed) "
                        + "sealed lessons, and has \(heldOut) and \(sealed)")
            }
        }
        (kills, tooFewAt) = (0, nil)
        if newest.count < stored.count {
            environment.notify(
                "left out of training as repeated, unreadable or too long: \(counted(stored.count - newest.count, "lesson"))")
        }
        let round = try journal.store.beginRound(lessons: newest.count, at: now) {
            try LessonFiles(folder: runs.folder).write(newest, of: $0)
        }
        try start(round, resuming: nil)
    }

    private func start(_ round: LearningRound, resuming run: String?) throws {
        let files = LessonFiles(folder: runs.folder)
        let work: TrainingWork
        if let run {
            work = .resume(run)
        } else {
            var request = try plan.request(seed: round.seed, refusals: try journal.store.refusals())
            (request.model, request.preferences) = (try served.current, files.preferences(of: round).path)
            if request.task.name == nil { request.task = TaskRequest(files.task(of: round).path, verifier: "answer") }
            work = .start(request)
        }
        switch plan.runner {
        case .inProcess: training = InProcessRun(work, in: runs, environment: environment)
        case .childProcess(let program):
            training = try ChildRun(program, arguments: work.arguments(in: runs, environment: environment), log: files.log(of: round))
        }
        report("learns from \(counted(round.lessons, "lesson"))")
        environment.notify("training on \(counted(round.lessons, "lesson"))")
    }

    /// Ends the round of a finished run, and serves the run's weights if they were promoted.
    private func conclude(_ round: LearningRound, _ run: RunOverview) throws {
        let reason = try runs.generations(of: run.id).last?.decision.reason ?? "no generation was made"
        let isBetter = try runs.lineage(of: run.id).baseHash != run.weightsHash
        failedWith = 0
        let now = clock.secondsSince1970()
        if isBetter {
            try served.add(run, from: runs)
            try served.serve(run.weightsHash)
            try journal.store.end(round.number, outcome: "promoted", reason: reason, at: now, serving: (run.weightsHash, run.id))
            try journal.store.tryMemoryAgain()
        } else {
            try journal.store.end(round.number, outcome: "refused", reason: reason, at: now, serving: nil)
        }
        try LessonFiles(folder: runs.folder).removeAll()
        environment.notify("\(isBetter ? "now serving" : "rejected") the weights of run \(run.id): \(reason)")
    }

    private func end(_ round: LearningRound, failure: String) throws {
        _ = try learningRun(of: round)
        failedWith = try journal.store.tally().waiting
        try journal.store.end(round.number, outcome: "failed", reason: failure, at: clock.secondsSince1970(), serving: nil)
        environment.notify("training on feedback failed: \(failure)")
    }

    private func report(_ activity: String) { journal.setActivity(activity) }
}

extension LearningRound {
    /// The seed of its run, which identifies that run.
    var seed: UInt64 { UInt64(max(0, opened)) }
}
