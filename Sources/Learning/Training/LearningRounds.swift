import Autodidact
import RunStore
import Texts

/// The part of learning that depends on its subject, such as weights or notes: the input of a round, its run, and the use of its result.
protocol LearningRounds: Sendable {
    /// The subject as a noun, for messages.
    var subject: String { get }

    /// Whether rounds read the server's answers, and not only lessons.
    var readsAnswers: Bool { get }

    /// Opens a round and writes its files, if there are enough new lessons.
    mutating func open(in store: UseStore, at time: Double) throws -> RoundOpening

    /// Whether a round that an earlier server left open has this subject, and began from the state that is served now.
    func continues(_ round: LearningRound, in store: UseStore) throws -> Bool

    /// Starts the run of an open round, or continues the one that was interrupted.
    func start(_ round: LearningRound, after interrupted: RunOverview?, in store: UseStore) throws -> any BackgroundRun

    /// Stores the result of a finished round; it may be called again for the same round after a crash.
    ///
    /// - Parameter run: The round's run in the server's store, if it has one.
    /// - Returns: Nil if the round is not finished.
    mutating func decision(on round: LearningRound, run: RunOverview?, in store: UseStore) throws -> RoundDecision?

    /// Lets the next attempt wait for further lessons, or for a restart of the server.
    mutating func fail(_ round: LearningRound, in store: UseStore) throws

    /// Routes new requests to a result, or to the state before the first one.
    func serve(_ identifier: String) throws

    /// Removes the words of lessons that the store no longer has from all results, as far as that is possible.
    mutating func dropForgotten(in store: UseStore) throws
}

extension LearningRounds {
    var readsAnswers: Bool { false }
}

/// The gate's decision on a round.
struct RoundDecision {
    /// The run or the round, for messages.
    let source: String
    let run: String?
    let reason: String
    /// The identifier under which the result can be served; nil if nothing was promoted.
    var result: String?
}

extension RoundDecision {
    /// The decision of a run, whose weights' hash is the result; nil unless it is finished.
    init?(of run: RunOverview?, in runs: RunStore) throws {
        guard let run, run.state == .finished else { return nil }
        self.init(
            source: "run \(run.id)", run: run.id,
            reason: try runs.generations(of: run.id).last?.decision.reason ?? "no generation was made",
            result: try runs.lineage(of: run.id).baseHash == run.weightsHash ? nil : run.weightsHash)
    }
}

/// The result of an attempt to open a round.
enum RoundOpening {
    case opened(LearningRound)
    /// No round, with the learner's status; nil if that has not changed.
    case waits(String?)

    /// The wait for so many further lessons.
    static func missing(_ count: Int, after waiting: Int) -> RoundOpening {
        .waits(waiting == 0 ? "waits for feedback" : "waits for \(counted(count, "more lesson"))")
    }
}

/// The runs of a store that a learning server has started.
struct RoundRuns {
    private let seeds: Set<UInt64>

    /// - Parameter store: Nil if no server has learned in the store.
    init(in store: UseStore?) throws { seeds = Set(try store?.roundTimes().map(LearningRound.seed(at:)) ?? []) }

    /// Whether a run is that of a round; one that writes notes on a task of the owner reads no lessons, and is known by its seed.
    func contains(_ run: RunManifest) -> Bool { LessonFiles.areLearned(by: run) || run.hasNotes && seeds.contains(run.seed) }
}

extension LearningRound {
    /// The seed of its run, which identifies that run.
    var seed: UInt64 { Self.seed(at: opened) }

    fileprivate static func seed(at time: Double) -> UInt64 { UInt64(max(0, time)) }
}
