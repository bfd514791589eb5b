/// A group-sequential form of the gate's test, which stops reading held-out problems once the decision is certain.
///
/// Interim analyses come after 16, 32, 64 … problems. The j-th may stop for success at 2⁻ʲ of a tenth of the gate's level, and the final
/// test has the other nine tenths, so by the union bound the chance of a false promotion stays within the level. Stopping because the
/// candidate is worse can only refuse.
struct SequentialTest: Sendable {
    private let gate: Gate

    /// The problems of the first interim analysis.
    static let firstProblems = 16
    private static let interimShare = 0.1
    /// The one-sided level at which a candidate counts as worse.
    private static let futilityLevel = 0.05

    init(_ settings: GateSettings) { gate = Gate(settings: settings) }

    /// The settings of the final test.
    var finalSettings: GateSettings {
        var settings = gate.settings
        if settings.needsProof { settings.confidence = 1 - (1 - Self.interimShare) * (1 - settings.confidence) }
        return settings
    }

    /// Whether the interim analysis with this number, from 1 up, settles the decision.
    func isDecided(_ pairs: PairedOutcomes, at analysis: Int) -> Bool {
        let evidence = gate.weigh(pairs.gain_P, won: pairs.won, lost: pairs.lost, look: 1)
        let isBetter = evidence.pValue <= evidence.level * Self.interimShare / Double(1 << analysis) && pairs.won >= pairs.lost
        return isBetter || pairs.areSameWeights || Gate.pGreater(pairs.gain_P.map(-)) <= Self.futilityLevel
    }
}
