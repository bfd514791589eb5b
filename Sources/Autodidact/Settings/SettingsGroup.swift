/// A group of `Setting` properties and nested groups, from which its help and validation are derived.
public protocol SettingsGroup: Codable, Hashable, Sendable {
    /// The defaults.
    init()

    /// Rejects values that are incompatible or would have no effect; each is already known to be within its own range.
    func validateTogether() throws(SettingsError)
}

extension SettingsGroup {
    /// The same settings with some changed: `GRPO.Settings().with { $0.steps = 10 }`.
    public func with(_ change: (inout Self) -> Void) -> Self {
        var settings = self
        change(&settings)
        return settings
    }

    /// Accepts any combination of values that are in range.
    public func validateTogether() throws(SettingsError) {}

    /// Rejects the first out-of-range value, then incompatible ones; keys of nested groups are dotted.
    public func validate() throws(SettingsError) {
        for ((key, setting), (_, original)) in zip(members, Self().members) {
            if let original = original as? any DescribedSetting {
                try original.check(setting, key: key)
            } else if let group = setting as? any SettingsGroup {
                do { try group.validate() } catch { throw error.inGroup(key + ".") }
            } else {
                Self.refuse(original, key: key)
            }
        }
        try validateTogether()
    }

    /// Rejects the first of these settings that differs from its default, because it would have no effect for the stated reason.
    ///
    ///     if updatesPerStep == 1 { try refuseChanges(of: "clipLow", "clipHigh", because: "the ratio is always 1") }
    public func refuseChanges(of keys: String..., because reason: String) throws(SettingsError) {
        for key in keys {
            guard let setting = members.first(where: { $0.key == key }), let original = Self().members.first(where: { $0.key == key }),
                let original = original.value as? any DescribedSetting
            else { preconditionFailure("\(Self.self) has no setting \(key)") }
            if !original.isEqual(to: setting.value) { throw .noEffect(key: key, because: reason) }
        }
    }

    /// One line for each key.
    public static var help: [String: String] {
        Self().members.reduce(into: [:]) { help, member in
            if let setting = member.value as? any DescribedSetting {
                help[member.key] = setting.help
            } else if let group = member.value as? any SettingsGroup {
                for (key, line) in type(of: group).help { help["\(member.key).\(key)"] = line }
            } else {
                refuse(member.value, key: member.key)
            }
        }
    }

    /// Traps, because every stored property of a group must be a `Setting` or a group.
    private static func refuse(_ value: Any, key: String) -> Never {
        preconditionFailure("\(key) of \(Self.self), a \(type(of: value)), is neither a @Setting nor a SettingsGroup")
    }

    /// Its stored properties by key: a wrapped one is stored under its name with an underscore before it.
    private var members: [(key: String, value: Any)] {
        Mirror(reflecting: self).children.compactMap { child in
            child.label.map { (String($0.drop { $0 == "_" }), child.value) }
        }
    }
}
