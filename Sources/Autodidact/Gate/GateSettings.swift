/// The thresholds for promoting a candidate.
public struct GateSettings: Sendable, Hashable, Codable {
    /// Whether the gate decides; without it every candidate is kept, and the run is marked as ungated.
    public var enabled: Bool
    /// The one-sided probability that a whole run makes no false promotion, for any number of generations.
    ///
    /// Exactly 0.5 gives no such bound: a candidate is then kept unless it is behind on the held-out problems.
    public var confidence: Double
    /// A candidate must be better than this in mean@k, as a share: 0.01 is one point.
    public var minimumImprovement: Double
    /// The one-sided level at which an excess of greedy losses over wins refuses a candidate; 0 never refuses.
    public var greedyLevel: Double

    /// Creates settings; the defaults are 95 % confidence, any improvement, and a 5 % level for greedy losses.
    public init(enabled: Bool = true, confidence: Double = 0.95, minimumImprovement: Double = 0, greedyLevel: Double = 0.05) {
        self.enabled = enabled
        self.confidence = confidence
        self.minimumImprovement = minimumImprovement
        self.greedyLevel = greedyLevel
    }

    /// Whether a gain must be significant; otherwise the estimate decides.
    var needsProof: Bool { confidence > 0.5 }

    /// Refuses values outside their range; `prefix` names the group in messages.
    public func validate(prefix: String = "gate.") throws(SettingsError) {
        guard confidence >= 0.5 && confidence < 1 else {
            throw .outOfRange(key: prefix + "confidence", value: "\(confidence)", allowed: "from 0.5 to below 1")
        }
        guard minimumImprovement >= 0 && minimumImprovement < 1 else {
            throw .outOfRange(key: prefix + "minimumImprovement", value: "\(minimumImprovement)", allowed: "from 0 to below 1")
        }
        guard greedyLevel >= 0 && greedyLevel < 0.5 else {
            throw .outOfRange(key: prefix + "greedyLevel", value: "\(greedyLevel)", allowed: "from 0 to below 0.5")
        }
    }

    /// One line for each key.
    public static var help: [String: String] {
        [
            "enabled": "false = keep every candidate; the run is marked as ungated wherever it is shown",
            "confidence": "probability that a run makes no false promotion in any generation (one-sided); 0.5 = keep unless behind",
            "minimumImprovement": "improvement in sampled accuracy that a candidate must exceed, as a share (0.01 = one point)",
            "greedyLevel": "one-sided level at which greedy losses refuse a candidate; 0 = never",
        ]
    }
}
