/// The provenance of an episode, precise enough to reproduce it.
public struct EpisodeOrigin: Sendable, Hashable, Codable {
    /// SHA-256 of the weights that sampled it, or that were trained for `step` steps before it was sampled.
    public let weightsHash: String
    /// Optimiser steps taken since those weights; 0 if they sampled the episode themselves.
    public let step: Int
    /// The random stream it was drawn from.
    public let key: UInt64
    /// Its number among the samples of its problem.
    public let member: Int

    /// An origin.
    public init(weightsHash: String, step: Int = 0, key: UInt64, member: Int) {
        self.weightsHash = weightsHash
        self.step = step
        self.key = key
        self.member = member
    }
}

/// A finished attempt at a problem.
///
/// ```swift
/// for episode in try store.episodes(of: "first", generation: 1) where !episode.verdict.isCorrect {
///     print(episode.problem.prompt, episode.response, episode.verdict.feedback)
/// }
/// ```
public struct Episode: Sendable, Hashable, Codable {
    /// The problem attempted.
    public let problem: Problem
    /// The turns, in order.
    public let turns: [Turn]
    /// The policy's last turn as text.
    public let response: String
    /// Why the last turn ended.
    public let stopReason: StopReason
    /// The verifier's verdict.
    public let verdict: Verdict
    /// Its provenance.
    public let origin: EpisodeOrigin

    /// A finished episode.
    public init(
        problem: Problem, turns: [Turn], response: String, stopReason: StopReason, verdict: Verdict, origin: EpisodeOrigin
    ) {
        self.problem = problem
        self.turns = turns
        self.response = response
        self.stopReason = stopReason
        self.verdict = verdict
        self.origin = origin
    }

    /// The same episode with another verdict.
    package func judged(_ verdict: Verdict) -> Episode {
        Episode(problem: problem, turns: turns, response: response, stopReason: stopReason, verdict: verdict, origin: origin)
    }

    /// The number of tokens that the policy wrote.
    public var sampledTokens: Int { turns.reduce(0) { $0 + ($1.role == .policy ? $1.tokens.count : 0) } }

    /// The policy's turns, in order.
    public var policyTurns: [Turn] { turns.filter { $0.role == .policy } }

    /// The logprob of all tokens that the policy sampled, in nats; 0 if the backend records none.
    public var logprob: Double { policyTurns.reduce(0) { $0 + ($1.logprobs?.sum ?? 0) } }

    /// Whether the policy made two attempts and both were judged; an episode ends earlier if the context is full.
    public var hasTwoAttempts: Bool { policyTurns.count == 2 && attempts.count == 2 && attempts.allSatisfy { $0.reward != nil } }

    /// The verdicts on all turns that were judged, in order; the last is that on the episode.
    public var attempts: [Verdict] { turns.compactMap(\.verdict) + [verdict] }
}

/// An episode without its verdict, for recipes that claim to need no verifier.
public struct Attempt: Sendable, Hashable {
    /// The question attempted.
    public let question: Question
    /// The turns, in order, without verdicts.
    public let turns: [Turn]
    /// The policy's last turn as text.
    public let response: String
    /// Why the last turn ended.
    public let stopReason: StopReason
    /// Its provenance.
    public let origin: EpisodeOrigin

    /// The tokens before the policy's first.
    public var prompt: [TokenID] { turns.prefix { $0.role == .environment }.flatMap(\.tokens) }

    /// The last turn's tokens, as sampled.
    public var completion: [TokenID] { turns.last?.tokens ?? [] }

    /// The number of tokens that the policy wrote.
    public var sampledTokens: Int { turns.reduce(0) { $0 + ($1.role == .policy ? $1.tokens.count : 0) } }
}

extension Episode {
    /// The episode without its verdicts and reference.
    public var attempt: Attempt {
        Attempt(question: problem.question, turns: turns.map { $0.judged(nil) }, response: response, stopReason: stopReason, origin: origin)
    }
}
