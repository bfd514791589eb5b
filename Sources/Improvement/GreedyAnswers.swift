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
    /// Whether the policy has not learned the form of the answers.
    var isUntrained = false

    /// The judged answer to each problem; a prompt that leaves no room for a response counts as wrong.
    func episodes(on problems: [Problem]) async throws -> [Episode] {
        var decoding = isUnconstrained ? Decoding() : Decoding(of: family)
        decoding.expectsMalformed = isUntrained
        let rollouts = Rollouts(
            evaluating: policy, on: family, usage: usage ?? PolicyUsage(of: family), decoding: decoding,
            meter: PhaseMeter(clock: World.system.clock))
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
