/// The committed record of one generation.
public struct GenerationRecord: Sendable, Hashable, Codable {
    /// From 1 up.
    public let number: Int
    /// SHA-256 of the candidate's weights.
    public let candidateHash: String
    /// SHA-256 of the incumbent's weights after the decision.
    public let incumbentHash: String
    /// Episodes made for training.
    public let episodes: Int
    /// How many of those were correct.
    public let correct: Int
    /// How many could not be judged.
    public let unscorable: Int
    /// Tokens sampled for training.
    public let tokensSampled: Int
    /// Tokens that passed through the trainer.
    public let tokensTrained: Int
    /// The generation's metrics; their names are stable API (docs/reference/metrics.md).
    public let metrics: [String: Double]
    /// The candidate on the held-out problems.
    public let evaluation: EvaluationResult
    /// The gate's decision.
    public let decision: GateDecision
    /// The time spent in each phase.
    public let seconds: PhaseSeconds
    /// The alarms raised for signs of reward hacking or collapse.
    public let alarms: [Alarm]
    /// The pauses of promotion that remain in force after it.
    public let pauses: [AlarmPause]
    /// The second judge's audit of accepted episodes; nil if nothing was audited.
    public let audit: AuditResult?
    /// Base and incumbent as a new version of the verifier judged them before this generation; nil if the version stayed.
    public internal(set) var reevaluation: Reevaluation?
    /// The companions of the run after the decision; nil if it has none.
    public internal(set) var companions: [Companion]?

    /// A committed generation.
    public init(
        number: Int, candidateHash: String, incumbentHash: String, episodes: Int, correct: Int, unscorable: Int, tokensSampled: Int,
        tokensTrained: Int, metrics: [String: Double], evaluation: EvaluationResult, decision: GateDecision, seconds: PhaseSeconds,
        alarms: [Alarm] = [], pauses: [AlarmPause] = [], audit: AuditResult? = nil
    ) {
        self.number = number
        self.candidateHash = candidateHash
        self.incumbentHash = incumbentHash
        self.episodes = episodes
        self.correct = correct
        self.unscorable = unscorable
        self.tokensSampled = tokensSampled
        self.tokensTrained = tokensTrained
        self.metrics = metrics
        self.evaluation = evaluation
        self.decision = decision
        self.seconds = seconds
        self.alarms = alarms
        self.pauses = pauses
        self.audit = audit
    }

    /// Decodes a record of this or an earlier version, which may lack alarms, pauses and audits, and rejects impossible counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let episodes = try container.decodeCount(forKey: .episodes)
        self.init(
            number: try container.decodeCount(forKey: .number, in: 1...CountLimits.generations),
            candidateHash: try container.decode(String.self, forKey: .candidateHash),
            incumbentHash: try container.decode(String.self, forKey: .incumbentHash),
            episodes: episodes, correct: try container.decodeCount(forKey: .correct, in: 0...episodes),
            unscorable: try container.decodeCount(forKey: .unscorable, in: 0...episodes),
            tokensSampled: try container.decodeCount(forKey: .tokensSampled),
            tokensTrained: try container.decodeCount(forKey: .tokensTrained),
            metrics: try container.decode([String: Double].self, forKey: .metrics),
            evaluation: try container.decode(EvaluationResult.self, forKey: .evaluation),
            decision: try container.decode(GateDecision.self, forKey: .decision),
            seconds: try container.decode(PhaseSeconds.self, forKey: .seconds),
            alarms: try container.decodeIfPresent([Alarm].self, forKey: .alarms) ?? [],
            pauses: try container.decodeIfPresent([AlarmPause].self, forKey: .pauses) ?? [],
            audit: try container.decodeIfPresent(AuditResult.self, forKey: .audit))
        reevaluation = try container.decodeIfPresent(Reevaluation.self, forKey: .reevaluation)
        companions = try container.decodeIfPresent([Companion].self, forKey: .companions)
    }
}

/// The held-out evaluations of base and incumbent, repeated because a run resumed with a new version of its verifier.
public struct Reevaluation: Sendable, Hashable, Codable {
    /// The version that judged until then.
    public let oldVerifier: String
    /// The version that judges from then on.
    public let newVerifier: String
    /// The generations that were committed by then.
    public let generations: Int
    /// The base under the new version.
    public let baseline: EvaluationResult
    /// The incumbent under the new version.
    public let incumbent: EvaluationResult

    /// The caveat that it puts on the run.
    public var caveat: String {
        "The verifier changed from \(oldVerifier) to \(newVerifier) after \(counted(generations, "generation")): base and incumbent were "
            + "measured anew, and held-out figures from before the change do not compare with later ones"
    }
}

extension GenerationRecord {
    /// Whether it failed a safety check and was rolled back.
    ///
    /// Like any refused candidate it passes on neither weights nor optimiser state. In addition its episodes are excluded from pools, and
    /// its metrics serve as a baseline only if `isMeasure` allows it. In a run without a gate, nothing is quarantined.
    public var isQuarantined: Bool {
        decision.outcome == .rolledBack && decision.checks.contains { $0.stage == .safety && !$0.isPassed }
    }

    /// Whether its metrics may serve as the baseline for later generations, given the pauses in force before it.
    ///
    /// A refusal caused only by an older pause does not discredit the metrics, and without them the signal that the pause waits for could
    /// not be measured. They are not a baseline if a check of the generation itself failed, or if a pause's signal was not seen to be
    /// healthy in it, because the reward may then still be hacked.
    func isMeasure(after standing: [AlarmPause]) -> Bool {
        guard isQuarantined else { return true }
        let older = pauses.filter { $0.since < number }
        // Each older pause accounts for one failed check.
        guard decision.checks.count(where: { $0.stage == .safety && !$0.isPassed }) == older.count else { return false }
        return older.allSatisfy { pause in
            standing.contains { $0.alarm.name == pause.alarm.name && $0.healthy < pause.healthy }
        }
    }
}

/// The limit on counts in records.
package enum RecordedCount {
    /// Far beyond any run, and small enough that no sum of such counts overflows.
    package static let most = 1 << 50
}

extension KeyedDecodingContainer {
    /// Decodes a count and checks its range, by default 0 to `RecordedCount.most`.
    ///
    /// Records come from files, so an impossible count must be rejected before any arithmetic relies on it.
    package func decodeCount(forKey key: Key, in range: ClosedRange<Int> = 0...RecordedCount.most) throws -> Int {
        let count = try decode(Int.self, forKey: key)
        guard range.contains(count) else {
            throw DecodingError.dataCorruptedError(forKey: key, in: self, debugDescription: "\(count) is not \(range.inWords)")
        }
        return count
    }
}
