import Autodidact
import Backends
import Texts

/// The choice, on held-out rows, of a frequency penalty for greedy free text.
///
/// A small model often repeats a phrase up to the token limit. The penalty ends such loops, but it harms texts that must repeat tokens.
struct PenaltyChoice {
    /// The one value that is tried; docs/background/measuring-improve.md compares it with other remedies.
    static let candidate: Float = 0.5
    /// The setting by which the gates decode with it.
    static let settingKey = "evaluation.frequencyPenalty"

    /// Nil if plain decoding is as good.
    private(set) var penalty: Float?
    /// The figures of the comparison; nil if no response was cut off, so that there was none.
    private(set) var note: String?

    /// - Parameter penalized: Answers the rows of `plain` with the candidate.
    init(plain: [Episode], scoring: JobScoring, penalized: () async throws -> [Episode]) async throws {
        let cut = plain.count { $0.stopReason == .length }
        if cut == 0 { return }
        let others = try await penalized()
        let before = scoring.value(of: plain)
        let after = scoring.value(of: others)
        if after > before { penalty = Self.candidate }
        note =
            "\(cut) of \(counted(plain.count, "held-out response")) reached the token limit; a frequency penalty of \(Self.candidate) "
            + "gives \(scoring.text(of: after)) against \(scoring.text(of: before)), and is \(after > before ? "used" : "not used")"
    }
}

extension PenaltyChoice {
    /// Compares a model's answers to so many held-out rows; the caller then sets the chosen penalty.
    init(for answers: GreedyAnswers, weightsHash: String, cache: EvaluationCache, rows: Int, scoring: JobScoring) async throws {
        let problems = try answers.problems(.heldOut, atMost: rows)
        func episodes(penalty: Float?) async throws -> [Episode] {
            await answers.policy?.setGreedyPenalty(penalty)
            return try await answers.keeping(in: cache, as: weightsHash).episodes(on: problems)
        }
        try await self.init(plain: try await episodes(penalty: nil), scoring: scoring) { try await episodes(penalty: Self.candidate) }
    }
}
