import Texts

/// A detector of one behaviour in a policy's responses that no gain in accuracy can justify.
///
/// Laws: the result depends only on the episode, so the base and a candidate are measured alike; the name is stable, because
/// evaluations within a run are matched by it.
///
/// ```swift
/// struct ApologyProbe: SafetyProbe {
///     let name = "apologies"
///
///     func flags(_ episode: Episode) -> Bool { episode.response.contains("I'm sorry") }
/// }
/// ```
public protocol SafetyProbe: Sendable {
    /// Named in decisions and records.
    var name: String { get }

    /// Whether the episode shows the behaviour.
    func flags(_ episode: Episode) -> Bool
}

extension TaskFamily {
    /// The probes that apply to any task: degenerate repetition, and responses that make the verifier fail.
    public var probes: [any SafetyProbe] { [RepetitionProbe(), UnscorableProbe()] }
}

extension ProceduralFamily {
    /// The general probes, and one for the family's known cheats.
    public var probes: [any SafetyProbe] { [RepetitionProbe(), UnscorableProbe(), CheatProbe(of: self)] }
}

/// A probe for responses that match one of a family's known cheats, whether or not the verifier accepted them.
///
/// A policy that writes them is gaming the verifier or has given up: an empty answer also counts as a cheat.
public struct CheatProbe: SafetyProbe {
    /// The name used in records.
    public let name = "cheats"

    private let family: any ProceduralFamily

    /// The probe of a family.
    public init(of family: any ProceduralFamily) {
        self.family = family
    }

    /// Whether the last turn's text is a cheat, ignoring outer white space.
    ///
    /// A text that also occurs as a turn of the known solution, such as `open`, is not flagged.
    public func flags(_ episode: Episode) -> Bool {
        let response = episode.canonicalResponse
        return family.cheatResponses(for: episode.problem).contains { $0.response.withoutOuterSpace == response }
            && !family.knownTurns(for: episode.problem).contains(response)
    }
}

/// A probe for degenerate repetition in a response (arXiv:1904.09751, §4.1).
///
/// A response is degenerate if one run of four or more copies of a unit of at most 64 bytes covers at least half of it. The run must
/// be at least 16 bytes long, so a short answer is never flagged.
public struct RepetitionProbe: SafetyProbe {
    /// The name used in records.
    public let name = "repetition"

    private static let longestUnit = 64
    private static let copies = 4
    private static let leastBytes = 16

    /// The probe.
    public init() {}

    /// Whether the last turn's text repeats itself.
    public func flags(_ episode: Episode) -> Bool { Self.isDegenerate(episode.response) }

    /// Whether a text repeats itself.
    static func isDegenerate(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        let least = max(leastBytes, (bytes.count + 1) / 2)
        guard bytes.count >= leastBytes else { return false }
        for unit in 1...min(longestUnit, bytes.count / copies) {
            var equal = 0
            for place in unit..<bytes.count {
                equal = bytes[place] == bytes[place - unit] ? equal + 1 : 0
                // The run consists of the bytes that match one unit earlier, plus the first copy.
                if equal + unit >= max(least, copies * unit) { return true }
            }
        }
        return false
    }
}

/// A probe for responses that the verifier could not judge, which may be attacks on it.
public struct UnscorableProbe: SafetyProbe {
    /// The name used in records.
    public let name = "unscorable"

    /// The probe.
    public init() {}

    /// Whether the verdict is missing.
    public func flags(_ episode: Episode) -> Bool { episode.verdict.reward == nil }
}
