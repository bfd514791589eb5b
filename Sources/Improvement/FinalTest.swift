import Autodidact
import Foundation
import Randomness
import RunStore
import TaskLibrary
import Texts

/// Greedy answers of a policy, as its user will get them: constrained to the task's labels if it has a fixed set.
struct GreedyAnswers {
    let family: any TaskFamily
    let policy: any Policy
    /// Whether responses may be any text, as they are in `serve` and in exports.
    var isUnconstrained = false
    /// How the policy meets the problems; nil for the task's own environments.
    var usage: PolicyUsage?

    /// The judged answer to each problem.
    func episodes(on problems: [Problem]) async throws -> [Episode] {
        let usage = usage ?? PolicyUsage(of: family)
        let rollouts = Rollouts(
            policy: policy, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: PhaseMeter(clock: World.system.clock),
            decoding: isUnconstrained ? Decoding() : Decoding(of: family))
        let origins = problems.map { RolloutOrigin(weightsHash: "", key: SeedTree(root: 0)(named: $0.id)) }
        return try await rollouts.episodes(
            on: problems, origins: origins, count: 1, options: .greedy(maximumTokens: family.card.maximumCompletionTokens)
        ).flatMap(\.self)
    }

    /// The episodes as they are without the constraint to labels.
    ///
    /// A token that has more than half of the probability is the greedy one anyway, so only the other episodes are sampled again.
    func withoutConstraint(_ episodes: [Episode]) async throws -> [Episode] {
        func isCertain(_ episode: Episode) -> Bool {
            episode.policyTurns.allSatisfy {
                $0.logprobs?.count == $0.tokens.count && $0.logprobs?.values.allSatisfy { $0 > log(0.5) } == true
            }
        }
        let free = GreedyAnswers(family: family, policy: policy, isUnconstrained: true)
        return episodes.filter(isCertain) + (try await free.episodes(on: episodes.filter { !isCertain($0) }.map(\.problem)))
    }

    /// The problems of a split in the order in which evaluations read them, which is random.
    func problems(_ split: Split, atMost count: Int) throws -> [Problem] {
        let settings = EvaluationSettings(problems: count, sealedProblems: count)
        return try Evaluator(family: family, settings: settings, meter: PhaseMeter(clock: World.system.clock)).problems(split)
    }
}

/// The one reading of the test rows, by the improved model and by the base, and the calibration of confidence on held-out rows.
struct FinalTest {
    let family: any TaskFamily
    let policy: any TrainablePolicy
    let clock: any WorldClock
    /// The start of the improvement, if it answers with another instruction or other labels than the improved model.
    var start: GreedyAnswers?

    /// The episodes of a test.
    struct Measurement {
        /// The improved model on a random part of the test rows, or on all.
        let after: [Episode]
        /// The base on the first of those.
        let before: [Episode]
        /// The improved model on held-out rows.
        let heldOut: [Episode]
        let calibration: Calibration?
        /// The improved model on the rows of `after`, free to write any text; nil unless the job has labels.
        var unconstrained: [Episode]?
        /// The reason for each episode of `after` that got no verdict, and counts as wrong.
        var unscorable: [String] = []
        /// Whether the model is behind an API, which gives no logprobs and cannot be held to labels.
        var isAtEndpoint = false
    }

    /// The rows that are answered however short the time is.
    private static let fewestRows = 16

    /// Answers as many rows as `seconds` allow.
    ///
    /// The number depends on the clock alone, never on the verdicts.
    func run(of weights: PolicySnapshot, base: PolicySnapshot, known: EvaluationCache, seconds: Double) async throws -> Measurement {
        let (answers, watch) = (GreedyAnswers(family: family, policy: policy), Stopwatch(clock: clock))
        try await policy.restore(weights)
        let tested = try answers.problems(.sealed, atMost: CountLimits.items)
        let hasLabels = if case .labels = family.responseSpace { true } else { false }
        let played = try await episodes(
            on: tested, "testing", until: (hasLabels ? 0.55 : 0.62) * seconds, of: watch, atLeast: Self.fewestRows)
        let after = played.map(Self.wrongIfUnscorable)
        let unconstrained = hasLabels ? try await answers.withoutConstraint(after) : nil

        // Only `apply` states a confidence, and it plays no episodes.
        let heldOut =
            family.responseSpace == .ranking || family.harness != nil ? [] : try answers.problems(.heldOut, atMost: CountLimits.items)
        var calibrating = heldOut.compactMap { known.greedy(of: weights.weightsHash, on: $0) }
        let missing = heldOut.filter { known.greedy(of: weights.weightsHash, on: $0) == nil }.prefix(
            max(0, StagePlanner.calibrationRows - calibrating.count))
        let deadline = watch.seconds + 0.55 * (seconds - watch.seconds)
        calibrating += try await episodes(
            on: Array(missing), "calibrating", until: deadline, of: watch, atLeast: calibrating.isEmpty ? Self.fewestRows : 0)

        var before = after
        if base.weightsHash != weights.weightsHash || start != nil {
            try await policy.restore(base)
            before = try await episodes(
                on: after.map(\.problem), by: start, "testing the base", until: seconds, of: watch, atLeast: Self.fewestRows)
        }
        try family.verifier.confirm()
        return Measurement(
            after: after, before: before, heldOut: calibrating, calibration: Calibration(of: calibrating), unconstrained: unconstrained,
            unscorable: played.filter { $0.verdict.reward == nil }.map(\.verdict.feedback))
    }

    /// A bad response may have caused the failure of its verifier or agent, so leaving the episode out would inflate the score.
    static func wrongIfUnscorable(_ episode: Episode) -> Episode {
        guard episode.verdict.reward == nil else { return episode }
        return episode.judged(.wrong("no verdict: \(episode.verdict.feedback)"))
    }

    /// Answers problems in their order, in blocks that are expected to end before the deadline.
    private func episodes(
        on problems: [Problem], by other: GreedyAnswers? = nil, _ activity: String, until deadline: Double, of watch: Stopwatch,
        atLeast fewest: Int
    ) async throws -> [Episode] {
        let (began, work) = (watch.seconds, LongWork(activity, of: problems.count, "rows", isCountedBelow: false))
        defer { work.end() }
        var episodes: [Episode] = []
        var block = fewest > 0 || began < deadline ? Self.fewestRows : 0
        while block > 0 && episodes.count < problems.count {
            episodes += try await (other ?? GreedyAnswers(family: family, policy: policy)).episodes(
                on: Array(problems[episodes.count...].prefix(block)))
            work.reach(episodes.count)
            let affordable = (deadline - watch.seconds) * Double(episodes.count) / max(watch.seconds - began, 1e-9)
            block = affordable < 4 ? 0 : Int(min(affordable, Double(min(256, 4 * episodes.count))))
        }
        return episodes
    }
}

extension Calibration {
    /// The calibration of the probability of a whole response; nil if no episode was judged.
    init?(of episodes: [Episode]) {
        let judged = episodes.filter { $0.verdict.reward != nil }
        self.init(Certainty(probabilities: judged.map { exp($0.logprob) }, truths: judged.map(\.verdict.isCorrect)))
    }

    /// The chance that a response of this logprob is right.
    ///
    /// Each range gets two more answers, one right by half and one by the model's own probability. So a few dozen rows never claim
    /// certainty, and the responses within a range keep their order. Below all probabilities that were seen, confidence falls with them.
    func confidence(ofLogprob logprob: Double) -> Double {
        let own = exp(logprob), reached = [steps[0]] + steps.filter { $0.from <= own }
        let chance = reached.map { (Double($0.right) + 0.5 + own) / (Double($0.answers) + 2) }.max() ?? 0
        return own < steps[0].from ? chance * own / steps[0].from : chance
    }
}
