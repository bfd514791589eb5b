/// The gate's decision on a candidate, with its reason.
public struct GateDecision: Sendable, Hashable, Codable {
    /// The fate of a candidate.
    public enum Outcome: String, Sendable, Hashable, Codable {
        /// It becomes the incumbent.
        case promoted
        /// It is discarded; the incumbent stays, bit for bit.
        case rolledBack = "rolled back"
    }

    /// The decision.
    public let outcome: Outcome
    /// One sentence with the figures that decided.
    public let reason: String
    /// The comparison that it rests on.
    public let comparison: PairedComparison
    /// All checks in order, with their results; empty in older records.
    public let checks: [GateCheck]

    /// A decision with its evidence.
    public init(outcome: Outcome, reason: String, comparison: PairedComparison, checks: [GateCheck] = []) {
        self.outcome = outcome
        self.reason = reason
        self.comparison = comparison
        self.checks = checks
    }

    /// Decodes a decision recorded by this or an earlier version.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            outcome: try container.decode(Outcome.self, forKey: .outcome),
            reason: try container.decode(String.self, forKey: .reason),
            comparison: try container.decode(PairedComparison.self, forKey: .comparison),
            checks: try container.decodeIfPresent([GateCheck].self, forKey: .checks) ?? [])
    }
}

/// The result of one of the gate's checks on a candidate.
public struct GateCheck: Sendable, Hashable, Codable {
    /// The kind of a check; checks run in this order, and the first failure becomes the decision's reason.
    public enum Stage: String, Sendable, Hashable, Codable, CaseIterable {
        /// Safety probes, alarms and the audit of the verifier.
        case safety
        /// The tasks that the run must not make the policy forget.
        case retention
        /// The task that the run trains on.
        case target
    }

    /// The kind of check.
    public let stage: Stage
    /// The name of the probe, alarm or task that was checked.
    public let name: String
    /// Whether the candidate passed.
    public let isPassed: Bool
    /// One phrase with the figures.
    public let finding: String

    /// Creates a check result.
    public init(stage: Stage, name: String, isPassed: Bool, finding: String) {
        self.stage = stage
        self.name = name
        self.isPassed = isPassed
        self.finding = finding
    }
}
