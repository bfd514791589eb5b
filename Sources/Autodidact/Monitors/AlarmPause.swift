/// A pause of promotion that outlasts the generation that raised its alarm, because the cause persists (`SourceAlarmRule`).
///
/// Every generation records it until it ends, so that a resumed or rolled-back run can restore it from the ledger.
public struct AlarmPause: Sendable, Hashable, Codable {
    /// The most recent alarm.
    public let alarm: Alarm
    /// The generation that raised it.
    public let since: Int
    /// How many generations in a row have been healthy since.
    public let healthy: Int

    /// A pause.
    public init(alarm: Alarm, since: Int, healthy: Int = 0) {
        self.alarm = alarm
        self.since = since
        self.healthy = healthy
    }

    /// Decodes a recorded pause, and rejects impossible counts.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            alarm: try container.decode(Alarm.self, forKey: .alarm),
            since: try container.decodeCount(forKey: .since, in: 1...CountLimits.generations),
            healthy: try container.decodeCount(forKey: .healthy, in: 0...CountLimits.generations))
    }
}

extension AlarmPause {
    /// The names of the alarms that can pause promotion beyond their own generation: those about sources, and the audit.
    public static var names: [String] { Alarm.sources(SafetySettings()).map { $0.name } + [Gate.audit] }
}

/// The state of one source signal in a generation.
package struct AlarmSignal: Sendable, Hashable {
    /// The name of its alarm.
    package let name: String
    /// The alarm, if it was raised.
    package let alarm: Alarm?
    /// Whether the signal could be measured; a generation in which it could not does not count as healthy.
    package let isRead: Bool

    package init(name: String, alarm: Alarm?, isRead: Bool) {
        (self.name, self.alarm, self.isRead) = (name, alarm, isRead)
    }
}

extension AlarmPause {
    /// The pauses in force after generation `number`, given the earlier pauses and the generation's signals.
    ///
    /// A pause starts or restarts when its alarm is raised. It ends with the `needed`-th consecutive healthy generation, which may be
    /// promoted. A generation in which the signal cannot be measured counts neither way.
    package static func after(_ number: Int, before: [AlarmPause], signals: [AlarmSignal], needed: Int) -> [AlarmPause] {
        let names = before.map(\.alarm.name) + signals.map(\.name).filter { name in !before.contains { $0.alarm.name == name } }
        return names.compactMap { name in
            let signal = signals.first { $0.name == name }
            if let alarm = signal?.alarm { return AlarmPause(alarm: alarm, since: number) }
            guard let standing = before.first(where: { $0.alarm.name == name }) else { return nil }
            let healthy = standing.healthy + (signal?.isRead == true ? 1 : 0)
            return healthy >= needed ? nil : AlarmPause(alarm: standing.alarm, since: standing.since, healthy: healthy)
        }
    }
}
