import Autodidact
import Composition
import Foundation
import RunStore
import Texts

/// Rounds that train the served weights on the lessons of all applications.
struct WeightRounds: LearningRounds {
    let subject = "weights"
    private let served: ServedFolders
    private let plan: LearningPlan
    private let runs: RunStore
    private let environment: RunEnvironment
    /// The counts at which the lessons were too few for a round.
    private var tooFewAt: [Int]?
    /// The number of new lessons when a run failed.
    private var failedWith = 0

    private var files: LessonFiles { LessonFiles(folder: runs.folder) }

    /// The held-out and sealed lessons that a promotion needs at least, if the lessons are the task.
    private static let needed = (heldOut: 12, sealed: 6)

    init(_ served: ServedFolders, plan: LearningPlan, runs: RunStore, environment: RunEnvironment) {
        (self.served, self.plan, self.runs, self.environment) = (served, plan, runs, environment)
    }

    mutating func open(in store: UseStore, at time: Double) throws -> RoundOpening {
        let tally = try store.tally(), missing = failedWith + plan.lessons - tally.waiting
        guard missing <= 0 else { return .missing(missing, after: tally.waiting) }
        if tooFewAt == [tally.lessons, tally.waiting] { return .waits(nil) }
        tooFewAt = [tally.lessons, tally.waiting]
        let stored = try store.conversationLessons(last: plan.window), newest = try LessonFiles.readable(stored.filter(served.fits))
        if newest.isEmpty { return .waits("waits for lessons that a run can read") }
        if plan.request.task.name == nil {
            let (heldOut, sealed) = try LessonFiles.splits(of: newest)
            guard heldOut >= Self.needed.heldOut, sealed >= Self.needed.sealed else {
                return .waits(
                    "waits for more right answers: without --task the test needs \(Self.needed.heldOut) held-out and \(Self.needed.sealed) "
                        + "sealed lessons, and has \(heldOut) and \(sealed)")
            }
        }
        tooFewAt = nil
        if newest.count < stored.count {
            environment.notify(
                "left out of training as repeated, unreadable or too long: \(counted(stored.count - newest.count, "lesson"))")
        }
        return .opened(try store.beginRound(lessons: newest.count, at: time) { try files.write(newest, of: $0) })
    }

    func continues(_ round: LearningRound, in store: UseStore) -> Bool { SystemDisk().exists(files.preferences(of: round)) }

    func start(_ round: LearningRound, after interrupted: RunOverview?, in store: UseStore) throws -> any BackgroundRun {
        if let interrupted { return try plan.start(.resume(interrupted.id), of: round, in: runs, environment: environment) }
        var request = try plan.request(of: round, in: store, files: files)
        (request.model, request.preferences) = (try served.current, files.preferences(of: round).path)
        return try plan.start(.start(request), of: round, in: runs, environment: environment)
    }

    mutating func decision(on round: LearningRound, run: RunOverview?, in store: UseStore) throws -> RoundDecision? {
        guard let run, let decision = try RoundDecision(of: run, in: runs) else { return nil }
        failedWith = 0
        if decision.result != nil { try served.add(run, from: runs, recordsRows: plan.request.task.name != nil) }
        return decision
    }

    mutating func fail(_ round: LearningRound, in store: UseStore) throws { failedWith = try store.tally().waiting }

    func serve(_ identifier: String) throws { try served.serve(identifier) }

    /// Weights keep their lessons until a rollback.
    func dropForgotten(in store: UseStore) {}
}
