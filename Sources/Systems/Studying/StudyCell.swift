import Autodidact
import Foundation

/// The result of one arm with one seed.
public struct StudyCell: Sendable, Hashable, Codable {
    /// The hash of everything that decided its result: cells with equal fingerprints are the same work.
    public let fingerprint: String
    /// The arm's name.
    public internal(set) var arm: String
    /// The seed.
    public let seed: UInt64
    /// Its measurements.
    public let measurements: Measurements
    /// The tokens it took.
    public let tokens: StudyTokens
    /// Wall seconds, divided by the number of concurrent cells so that they add up to the study's time; not reproducible.
    public let seconds: Double
    /// The hash of the weights that are kept with it; nil unless it is a prelude.
    var weightsHash: String?

    /// A finished cell.
    public init(
        fingerprint: String, arm: String, seed: UInt64, measurements: Measurements, tokens: StudyTokens, seconds: Double
    ) {
        self.fingerprint = fingerprint
        self.arm = arm
        self.seed = seed
        self.measurements = measurements
        self.tokens = tokens
        self.seconds = seconds
    }
}

/// Counts of the tokens that a policy processed, by purpose.
public struct StudyTokens: Sendable, Hashable, Codable {
    /// Sampled for training; arms with an equal budget are compared by this count.
    public var sampled: Int
    /// Scored for training: references, judges, critics.
    public var scored: Int
    /// Passed through the trainer, contexts included.
    public var trained: Int
    /// Sampled to measure, which no arm learns from.
    public var evaluated: Int

    /// Counts that are 0 unless given.
    public init(sampled: Int = 0, scored: Int = 0, trained: Int = 0, evaluated: Int = 0) {
        self.sampled = sampled
        self.scored = scored
        self.trained = trained
        self.evaluated = evaluated
    }
}

extension StudyTokens {
    /// Refuses counts that are negative or implausibly large.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        sampled = try container.decodeCount(forKey: .sampled)
        scored = try container.decodeCount(forKey: .scored)
        trained = try container.decodeCount(forKey: .trained)
        evaluated = try container.decodeCount(forKey: .evaluated)
    }
}

/// The inputs that decide a cell's result, and so its fingerprint; for an arm that studies share, `study` and `arm` are empty.
struct CellIdentity: Codable {
    let study: String
    let arm: String
    var settings: [String: String]
    var scale: StudyScale
    var seed: UInt64
    let draw: Int
    let weightsHash: String
    var adoptedTrials: [[String: String]]?
    var versions: [String: String] = [:]

    /// SHA-256 of the whole.
    func fingerprint() throws -> String { try sha256(of: self) }
}

extension StudyCell {
    /// SHA-256 of all reproducible results of a cell.
    static func digest(of measurements: Measurements, tokens: StudyTokens, weightsHash: String?) throws -> String {
        try sha256(of: [sha256(of: measurements), sha256(of: tokens), weightsHash ?? ""])
    }
}

private func sha256(of value: some Encodable) throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys]
    encoder.nonConformingFloatEncodingStrategy = .convertToString(positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
    return ContentHash.hexadecimal(of: try encoder.encode(value))
}
