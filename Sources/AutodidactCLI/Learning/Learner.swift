import Autodidact
import Composition
import Foundation
import RunStore
import Systems
import Texts

/// Learns from what came back while a model is served: a run of its own at low priority, one after the other.
///
/// Each round has its lessons in files of the store and a run that its seed names, so whoever finds an open round goes on with it, also
/// after the server was killed. What a run proves better is served from then on.
actor Learner {
    /// How a round's run is asked for.
    struct Plan: Sendable {
        /// A new run without its model, lessons and seed; if it names no task, the lessons are the task.
        var request: RunRequest
        /// Words for every run, also one that goes on: what no run keeps.
        var places: [String]
        /// How many new lessons begin a round.
        var lessons: Int
        /// How many of the newest lessons a round learns from.
        var window: Int
    }

    private let journal: LiveJournal
    private let runs: RunStore
    private let served: ServedFolders
    private let plan: Plan
    private let trial: MemoryTrial?
    private let clock: any WorldClock
    private let tell: @Sendable (String) -> Void
    private let courtesy: Courtesy
    private var child: ChildRun? {
        didSet { courtesy.lead(child) }
    }
    /// The round that the child learns in.
    private var learning: LearningRound?
    /// How many new lessons there were when a run failed; the next attempt waits for more, or for another start of the server.
    private var failedWith = 0
    /// How often the run of this round was ended by a signal.
    private var kills = 0
    /// Held as long as somebody may learn here.
    private let right: LearningRight

    private static let recipe = FromUse.card.slug
    /// A run that is killed more often needs more memory than there is.
    private static let mostKills = 3
    /// After so many seconds without a pause between answers the memory is tried all the same.
    private static let patience = 25
    /// Held-out and sealed lessons without which no run could promote anything, where the lessons are the task.
    private static let needed = (heldOut: 12, sealed: 6)

    /// - Parameters:
    ///   - right: That to learn in the store of these runs.
    ///   - courtesy: Has the runs stand still while answers are written.
    ///   - trial: Judges the memory's entries between other work; nil where the memory is not used.
    init(
        _ journal: LiveJournal, runs: RunStore, right: LearningRight, served: ServedFolders, plan: Plan, courtesy: Courtesy,
        trial: MemoryTrial?, clock: any WorldClock, tell: @escaping @Sendable (String) -> Void
    ) {
        (self.journal, self.runs, self.right, self.served, self.plan) = (journal, runs, right, served, plan)
        self.courtesy = courtesy
        (self.trial, self.clock, self.tell) = (trial, clock, tell)
    }

    /// Learns until the task is cancelled; a run that is under way then is interrupted, and goes on when somebody serves again.
    func run() async {
        await withTaskCancellationHandler {
            var waited = 0
            while !Task.isCancelled {
                do {
                    try await step()
                    // As runs do, trials wait for people, but not for ever.
                    waited = courtesy.isQuiet ? Self.patience : waited + 1
                    if waited >= Self.patience {
                        waited = 0
                        _ = try await trial?.judgeNext()
                    }
                } catch is CancellationError {
                    break
                } catch { report("cannot learn: \(Ending.sentence(of: error))") }
                // Cancellation ends the wait, and the loop after it.
                try? await Task.sleep(for: .seconds(1))
            }
        } onCancel: {
            Task { await self.child?.interrupt() }
        }
        await child?.end()
    }

    /// Serves the weights before the last again, and gives up what is being learned from the last.
    ///
    /// - Returns: What names them; nil where there are none.
    func rollBack() throws -> String? {
        let start = clock.monotonic()
        guard let earlier = try journal.store.servedBefore() else { return nil }
        try served.serve(earlier.weights)
        try journal.store.rollBack(to: earlier, at: clock.secondsSince1970())
        try journal.store.tryMemoryAgain()
        // Nobody waits for its end, and no other run begins before that.
        child?.interrupt()
        tell("rolled back to \(earlier.weights.prefix(16)) in \(Int((clock.monotonic() - start) / .milliseconds(1))) ms")
        return earlier.weights
    }

    /// Does what is to be done next, if anything is.
    private func step() async throws {
        if let child {
            // Whoever forgets something takes back the round that learns from it.
            let isAbandoned = try learning.map { try !journal.store.hasRound($0.number) } ?? false
            if isAbandoned { child.interrupt() }
            guard let outcome = child.outcome else { return }
            self.child = nil
            if isAbandoned, let learning { return try abandon(learning) }
            guard let round = try journal.store.openRound() else { return }
            if outcome.wasKilled && kills < Self.mostKills {
                kills += 1
                return tell("the run that learns was ended by a signal, and goes on")
            }
            // A run that failed may have left nothing to go on with; one that somebody stopped goes on.
            if let failure = outcome.failure { return try await end(round, failure: failure) }
        }
        guard let round = try journal.store.openRound() else { return try await begin() }
        let run = try learningRun(of: round)
        switch run?.state {
        case .finished?: try run.map { try conclude(round, $0) }
        // That of a server that was killed ends soon.
        case .running?: report("learns from \(counted(round.lessons, "lesson")), once another process has let go of the run")
        case .interrupted?: try start(round, goingOnWith: run?.id)
        case nil: try start(round, goingOnWith: nil)
        }
    }

    /// The run that learns in a round, which is noted there; nil where nothing of it was committed.
    private func learningRun(of round: LearningRound) throws -> RunOverview? {
        let run = try runs.runs().first { $0.manifest.recipe == Self.recipe && $0.manifest.seed == round.seed }
        if let run, round.run == nil { try journal.store.note(run: run.id, of: round.number) }
        return run
    }

    /// Opens a round where enough is new.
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
                    "waits for more right answers: of those known \(heldOut) are held out to test by, and \(Self.needed.heldOut) are "
                        + "needed; a --task would test without them")
            }
        }
        kills = 0
        let systems = try journal.store.systemMessages()
        let round = try journal.store.beginRound(lessons: lessons.count, at: now) { round in
            try files.write(newest, systems: systems, of: round)
        }
        try start(round, goingOnWith: nil)
    }

    private func start(_ round: LearningRound, goingOnWith run: String?) throws {
        let files = LessonFiles(folder: runs.folder)
        var words = ["run"]
        if let run {
            words += ["--resume", run]
        } else {
            let outcomes = try journal.store.decisions(last: 1000).map(\.outcome).prefix { $0 != "promoted" }
            var request = try plan.request(seed: round.seed, refusals: outcomes.count { $0 == "refused" })
            (request.model, request.preferences) = (try served.current, files.preferences(of: round).path)
            if request.task.name == nil { request.task = TaskRequest(files.task(of: round).path, verifier: "answer") }
            words += request.arguments
        }
        learning = round
        child = try ChildRun(words + plan.places + ["--store", runs.folder.path, "--json"], log: files.log(of: round))
        report("learns from \(counted(round.lessons, "lesson"))")
    }

    /// Serves what a finished run has proved better, if it has.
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
        tell("\(isBetter ? "serves" : "refused") what run \(run.id) learned: \(reason)")
    }

    /// Removes what is left of a round that was taken back: another begins without what was forgotten.
    private func abandon(_ round: LearningRound) throws {
        learning = nil
        let run = try runs.runs().first { $0.manifest.recipe == Self.recipe && $0.manifest.seed == round.seed }
        if let run { try runs.deleteRun(run.id) }
        try LessonFiles(folder: runs.folder).remove(round)
        tell("a run began anew, because something was forgotten that it learned from")
    }

    private func end(_ round: LearningRound, failure: String) async throws {
        _ = try learningRun(of: round)
        let learned = try journal.store.lastLearned()
        failedWith = try await journal.lessons().count { $0.since > learned }
        try journal.store.end(round.number, outcome: "failed", reason: failure, at: clock.secondsSince1970(), serving: nil)
        tell("a run that was to learn from feedback failed: \(failure)")
    }

    private func report(_ activity: String) { journal.tell(activity) }
}

extension LearningRound {
    /// The seed of its run, by which it is found again.
    var seed: UInt64 { UInt64(max(0, opened)) }
}
