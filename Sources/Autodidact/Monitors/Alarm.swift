/// A sign of reward hacking or collapse in a generation, with advice for investigating it.
///
/// An alarm refuses the candidate of its own generation, from which later ones inherit nothing (`GenerationRecord.isQuarantined`). If its
/// cause outlives the candidate, promotion stays paused (`SourceAlarmRule`).
public struct Alarm: Sendable, Hashable, Codable {
    /// The kind of alarm; stable.
    public let name: String
    /// The finding, with its figures.
    public let finding: String
    /// Advice for investigating it.
    public let advice: String

    /// An alarm.
    public init(name: String, finding: String, advice: String) {
        self.name = name
        self.finding = finding
        self.advice = advice
    }

    /// Finding and advice in one sentence.
    public var sentence: String { "\(finding); \(advice)" }
}

extension Alarm {
    /// All rules with their thresholds, in the order in which self-improvement goes wrong.
    public static func rules(_ settings: SafetySettings) -> [any AlarmRule] {
        [
            RewardAlarm(fallLevel: settings.fallLevel, riseErrors: settings.riseErrors),
            EntropyAlarm(share: settings.entropyShare), DistinctAlarm(share: settings.distinctShare),
            LengthAlarm(factor: settings.lengthFactor), RepetitionAlarm(rise: settings.repetitionRise),
            VerifierAlarm(share: settings.verifierErrors),
        ]
    }

    /// The rules about sources.
    static func sources(_ settings: SafetySettings) -> [any SourceAlarmRule] { rules(settings).compactMap { $0 as? any SourceAlarmRule } }

    /// The alarms that a reading raises.
    public static func ringing(in reading: AlarmReading, by settings: SafetySettings) -> [Alarm] {
        rules(settings).compactMap { $0.alarm(in: reading) }
    }

    /// The signals of the rules about sources, given the raised alarms; empty if alarms only warn.
    package static func signals(in reading: AlarmReading, ringing: [Alarm], by settings: SafetySettings) -> [AlarmSignal] {
        guard settings.pauses else { return [] }
        return sources(settings).map { rule in
            AlarmSignal(name: rule.name, alarm: ringing.first { $0.name == rule.name }, isRead: rule.canRing(in: reading))
        }
    }
}
