import Autodidact
import Texts

/// The choice, on held-out rows, of a frequency penalty for greedy free text.
///
/// A small model often repeats a phrase up to the token limit. The penalty ends such loops, but it harms texts that must repeat tokens.
struct PenaltyChoice {
    /// The one value that is tried; Scripts/improving/README.md compares it with other remedies.
    static let candidate: Float = 0.5

    /// Nil if plain decoding is as good.
    private(set) var penalty: Float?
    /// The answers to the rows under the chosen decoding.
    private(set) var episodes: [Episode]
    /// The figures of the comparison; nil if no response was cut off, so that there was none.
    private(set) var note: String?

    /// - Parameter penalized: Answers the rows of `plain` with the candidate.
    init(plain: [Episode], scoring: JobScoring, penalized: () async throws -> [Episode]) async throws {
        episodes = plain
        let cut = plain.count { $0.stopReason == .length }
        if cut == 0 { return }
        let others = try await penalized()
        let before = scoring.value(of: plain)
        let after = scoring.value(of: others)
        if after > before {
            penalty = Self.candidate
            episodes = others
        }
        note =
            "\(cut) of \(counted(plain.count, "held-out response")) reached the token limit; a frequency penalty of \(Self.candidate) "
            + "gives \(scoring.text(of: after)) against \(scoring.text(of: before)), and is \(after > before ? "used" : "not used")"
    }
}
