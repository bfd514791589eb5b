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
    /// The round that `training` belongs to.
    private var learning: LearningRound?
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

    /// Advances the current round, or opens a new one.
    private func step() async throws {
        if let training {
            // Deleting a memory entry abandons the round that trains on it.
            let isAbandoned = try learning.map { try !journal.store.hasRound($0.number) } ?? false
            if isAbandoned { training.interrupt() }
            guard let outcome = training.outcome else { return }
            self.training = nil
            if isAbandoned, let learning { return try abandon(learning) }
            guard let round = try journal.store.openRound() else { return }
            if outcome.wasKilled && kills < Self.mostKills {
                kills += 1
                return environment.notify("a signal killed the training run; resuming it")
            }
            // A failed run may have left nothing to resume. An interrupted one is resumed.
            if let failure = outcome.failure { return try await end(round, failure: failure) }
        }
        guard let round = try journal.store.openRound() else { return try await begin() }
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
        let run = try runs.runs().first { $0.manifest.recipe == Self.recipe && $0.manifest.seed == round.seed }
        if let run, round.run == nil { try journal.store.note(run: run.id, of: round.number) }
        return run
    }

    /// Opens a round if there are enough new lessons.
    private func begin() async throws {
        let now = clock.secondsSince1970()
        let (lessons, learned) = (try await journal.lessons(), try journal.store.lastLearned())
        let fresh = lessons.count { $0.since > learned }
        guard fresh >= failedWith + plan.lessons else {
            return report(fresh == 0 ? "waits for feedback" : "waits for \(counted(failedWith + plan.lessons - fresh, "more lesson"))")
        }
        let files = LessonFiles(folder: runs.folder)
        let newest = LessonFiles.testable(lessons.sorted { $0.time < $1.time }.suffix(plan.window))
        if plan.request.task.name == nil {
            let (heldOut, sealed) = files.splits(of: newest)
            guard heldOut >= Self.needed.heldOut, sealed >= Self.needed.sealed else {
                return report(
                    "waits for more right answers: without --task the test needs \(Self.needed.heldOut) held-out and \(Self.needed.sealed) "
                        + "sealed lessons, and has \(heldOut) and \(sealed)")
            }
        }
        kills = 0
        let systems = try journal.store.systemMessages()
        let round = try journal.store.beginRound(lessons: lessons.count, at: now) { round in
            try files.write(newest, systems: systems, of: round)
        }
        try start(round, resuming: nil)
    }

    private func start(_ round: LearningRound, resuming run: String?) throws {
        let files = LessonFiles(folder: runs.folder)
        let work: TrainingWork
        if let run {
            work = .resume(run)
        } else {
            let outcomes = try journal.store.decisions(last: 1000).map(\.outcome).prefix { $0 != "promoted" }
            var request = try plan.request(seed: round.seed, refusals: outcomes.count { $0 == "refused" })
            (request.model, request.preferences) = (try served.current, files.preferences(of: round).path)
            if request.task.name == nil { request.task = TaskRequest(files.task(of: round).path, verifier: "answer") }
            work = .start(request)
        }
        learning = round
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
        try LessonFiles(folder: runs.folder).remove(round)
        environment.notify("\(isBetter ? "now serving" : "rejected") the weights of run \(run.id): \(reason)")
    }

    /// Removes the run and files of an abandoned round.
    ///
    /// The next round starts without the deleted entry.
    private func abandon(_ round: LearningRound) throws {
        learning = nil
        let run = try runs.runs().first { $0.manifest.recipe == Self.recipe && $0.manifest.seed == round.seed }
        if let run { try runs.deleteRun(run.id) }
        try LessonFiles(folder: runs.folder).remove(round)
        environment.notify("training starts again, because one of its lessons was deleted")
    }

    private func end(_ round: LearningRound, failure: String) async throws {
        _ = try learningRun(of: round)
        let learned = try journal.store.lastLearned()
        failedWith = try await journal.lessons().count { $0.since > learned }
        try journal.store.end(round.number, outcome: "failed", reason: failure, at: clock.secondsSince1970(), serving: nil)
        environment.notify("training on feedback failed: \(failure)")
    }

    private func report(_ activity: String) { journal.setActivity(activity) }
}

extension LearningRound {
    /// The seed of its run, which identifies that run.
    var seed: UInt64 { UInt64(max(0, opened)) }
}
