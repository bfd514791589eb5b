package import Texts

public import struct Foundation.Data

/// A view of typed settings as a tree of dotted keys, which validates each change from an assignment or a file immediately.
///
///     var tree = SettingsTree(defaults: RunSettings())
///     try tree.apply("gate.confidence=0.99")
///     let settings = try tree.resolved()
///
/// The keys are those of the defaults' encoding, so every key that is accepted is read: properties must not be optional, since a nil
/// is not encoded and could not be set. Infinity is written `infinity`; NaN is refused.
public struct SettingsTree<Value: Codable & Sendable>: Sendable {
    private let defaults: JSONNode
    private var node: JSONNode

    /// The tree of the default settings, whose encoding must be an object.
    public init(defaults: Value) {
        do {
            self.defaults = try SettingsCoding.node(of: defaults)
        } catch {
            preconditionFailure("the defaults of \(Value.self) cannot be encoded: \(error)")
        }
        node = self.defaults
    }

    /// The tree that `json` was written from; keys that it lacks keep their defaults.
    ///
    /// - Throws: `SettingsError` at the first text that is not JSON, key that is unknown or value that does not fit.
    public init(json: String, defaults: Value) throws(SettingsError) {
        self.init(defaults: defaults)
        try apply(contentsOfJSON: Data(json.utf8), fileName: "settings")
    }

    /// Sets one key from `key.path=value`; the value is the text after the first =, without surrounding spaces.
    ///
    /// Lists are written as `1,2,3` or `[1,2,3]`, the empty list as nothing. A refused assignment changes nothing.
    ///
    /// - Throws: `malformed`, `unknownKey`, `wrongType` or `outOfRange`, naming the key.
    public mutating func apply(_ assignment: String) throws(SettingsError) {
        let parts = assignment.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.withoutOuterSpace)
        guard parts.count == 2, !parts[0].isEmpty else { throw .malformed(assignment) }
        let (key, text) = (parts[0], parts[1])
        let path = key.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        let current = try existing(path, shownAs: key)
        let readings = SettingsText.readings(of: text, like: current)
        guard !readings.isEmpty else { throw .wrongType(key: key, value: text, expected: current.kind) }
        try set(path, toFirstFitting: readings, shownAs: key, text: text)
    }

    /// Sets all keys of a JSON object, nested or with dotted names.
    ///
    /// A refused file changes nothing.
    ///
    /// - Throws: `notJSON`, `notAnObject`, or another `SettingsError` as `inFile`.
    public mutating func apply(contentsOfJSON data: Data, fileName: String) throws(SettingsError) {
        let file: JSONNode, text: String
        do { text = try TextEncoding.text(of: data) } catch {
            throw .notJSON(file: fileName, line: 1, column: 1, found: "bytes that are not text", expected: "JSON in UTF-8")
        }
        do {
            file = try JSONNode.read(text)
        } catch {
            throw .notJSON(file: fileName, line: error.line, column: error.column, found: error.found, expected: error.expected)
        }
        guard case .object = file else { throw .notAnObject(file: fileName, found: file.kind) }
        var changed = self
        do {
            for (key, value) in file.leaves() { try changed.set(key, to: value) }
        } catch {
            throw .inFile(fileName, error)
        }
        self = changed
    }

    /// Sets one dotted key to a value of its own kind.
    private mutating func set(_ key: String, to value: JSONNode) throws(SettingsError) {
        let path = key.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        let current = try existing(path, shownAs: key)
        guard value.isNumber && current.isNumber || value.kind == current.kind else {
            throw .wrongType(key: key, value: value.text, expected: current.kind)
        }
        try set(path, toFirstFitting: [value], shownAs: key, text: SettingsText.text(of: value))
    }

    /// The current settings as a typed value.
    public func resolved() throws(SettingsError) -> Value {
        do {
            return try SettingsCoding.value(Value.self, from: node)
        } catch {
            throw .wrongType(key: "\(Value.self)", value: node.text, expected: "\(error)")
        }
    }

    /// All keys, sorted, with their values as `apply` takes them.
    public var keys: [(key: String, value: String, isDefault: Bool)] {
        node.leaves().map { key, value in
            let path = key.split(separator: ".").map(String.init)
            return (key, SettingsText.text(of: value), defaults[path] == value)
        }
    }

    /// Compact JSON with sorted keys and shortest numbers; `init(json:defaults:)` reads it back to an equal tree.
    public var json: String { node.text }

    private func existing(_ path: [String], shownAs key: String) throws(SettingsError) -> JSONNode {
        let known = node.leaves().map(\.key)
        guard let current = node[path] else {
            let mistyped = MistypedKey(path.joined(separator: "."), among: known)
            throw .unknownKey(key, nearest: mistyped.nearest, siblings: mistyped.siblings)
        }
        if case .object = current {
            let inside = known.first { $0.hasPrefix(path.joined(separator: ".") + ".") }
            throw .wrongType(key: key, value: "a single value", expected: "one of its parts" + (inside.map { ", such as \($0)" } ?? ""))
        }
        return current
    }

    /// Applies the first interpretation with which the whole tree decodes, and normalises it by encoding again.
    private mutating func set(
        _ path: [String], toFirstFitting readings: [JSONNode], shownAs key: String, text: String
    ) throws(SettingsError) {
        var refusal: SettingsError?
        for reading in readings {
            do {
                let value = try SettingsCoding.value(Value.self, from: node.replacing(path, with: reading))
                node = try SettingsCoding.node(of: value)
                return
            } catch {
                refusal = refusal ?? SettingsCoding.refusal(error, of: reading, key: key, text: text)
            }
        }
        if let refusal { throw refusal }
    }
}

/// The command-line syntax of setting values.
enum SettingsText {
    /// The interpretations of `text` as a value of the same type as `current`, likeliest first; empty if there are none.
    static func readings(of text: String, like current: JSONNode) -> [JSONNode] {
        switch current {
        case _ where current.isNumber && isInfinity(text): [.string(text)]
        case .bool: text == "true" ? [.bool(true)] : text == "false" ? [.bool(false)] : []
        case .number: JSONNode(number: text).map { [$0] } ?? []
        // A number whose current value is infinity is stored as a string, so try both and let decoding decide.
        case .string: (current.isNumber ? JSONNode(number: text).map { [$0] } ?? [] : []) + [.string(text)]
        case .array: lists(text)
        case .null: (JSONNode(number: text).map { [$0] } ?? []) + [.string(text)]
        case .object: []
        }
    }

    /// The value as `readings` takes it.
    static func text(of node: JSONNode) -> String {
        switch node {
        case .string(let value): return value
        case .array(let elements):
            let texts = elements.map { element -> String? in
                switch element {
                case .number(let digits): digits
                case .string(let value) where isPlain(value): value
                default: nil
                }
            }
            return texts.contains(nil) ? node.text : texts.compactMap(\.self).joined(separator: ",")
        default: return node.text
        }
    }

    private static func isInfinity(_ text: String) -> Bool { text == "infinity" || text == "-infinity" }

    /// Whether an element of a list can be written without quotes.
    private static func isPlain(_ text: String) -> Bool {
        !text.isEmpty && !text.contains(",") && !text.hasPrefix("[") && text == text.withoutOuterSpace
    }

    private static func lists(_ text: String) -> [JSONNode] {
        if text.hasPrefix("[") {
            // Broken JSON in brackets is not a list of words.
            guard let node = try? JSONNode.read(text), case .array = node else { return [] }
            return [node]
        }
        guard !text.isEmpty else { return [.array([])] }
        let elements = text.split(separator: ",", omittingEmptySubsequences: false).map(\.withoutOuterSpace)
        let numbers = elements.compactMap { JSONNode(number: $0) }
        return (numbers.count == elements.count ? [.array(numbers)] : []) + [.array(elements.map(JSONNode.string))]
    }
}

/// Suggestions for an unknown key.
struct MistypedKey {
    /// A few keys that were probably meant, sorted; empty if there is no near match.
    let nearest: [String]
    /// The last components of the keys in the same group; empty if there is a near match or no such group.
    let siblings: [String]

    private static let mostNearest = 4
    private static let shortestBeginning = 3
    /// Shorter prefixes would approximately match too many keys.
    private static let shortestMistypedBeginning = 5

    /// Matches a dotted key against the known keys.
    ///
    /// The whole key is matched by spelling only if its group is unknown, because a shared group prefix would dominate the distance. Then
    /// the last component is matched by spelling, by prefix and by approximate prefix, first in the key's own group and then among all
    /// keys.
    init(_ key: String, among keys: [String]) {
        let (group, name) = Self.parts(of: key)
        let own = keys.filter { !group.isEmpty && Self.parts(of: $0).group == group }
        var near = own.isEmpty ? nearestName(to: key, among: keys).map { [$0] } ?? [] : []
        for candidates in [own, keys] {
            if near.isEmpty { near = Self.spelled(name, among: candidates) }
            if near.isEmpty { near = Self.beginning(with: name, among: candidates) }
            if near.isEmpty { near = Self.beginning(nearlyWith: name, among: candidates) }
        }
        nearest = Array(near.prefix(Self.mostNearest))
        siblings = near.isEmpty ? own.map { Self.parts(of: $0).name } : []
    }

    private static func spelled(_ name: String, among keys: [String]) -> [String] {
        let nearest = nearestName(to: name, among: keys.map { parts(of: $0).name })
        return keys.filter { parts(of: $0).name == nearest }
    }

    private static func beginning(with name: String, among keys: [String]) -> [String] {
        guard name.count >= shortestBeginning else { return [] }
        return keys.filter { parts(of: $0).name.lowercased().hasPrefix(name.lowercased()) }
    }

    /// The keys whose last component starts with the best approximate match of a prefix, as `problemsPerStep` does for `problms`.
    private static func beginning(nearlyWith name: String, among keys: [String]) -> [String] {
        guard name.count >= shortestMistypedBeginning else { return [] }
        let beginnings = keys.flatMap { key in
            let whole = parts(of: key).name
            return (name.count - 1...name.count + 1).filter { $0 < whole.count }.map { (key: key, text: String(whole.prefix($0))) }
        }
        guard let nearest = nearestName(to: name, among: beginnings.map(\.text)) else { return [] }
        return keys.filter { key in beginnings.contains { $0.key == key && $0.text == nearest } }
    }

    /// The group of a dotted key, empty if it has none, and its last component.
    private static func parts(of key: String) -> (group: String, name: String) {
        guard let dot = key.lastIndex(of: ".") else { return ("", key) }
        return (String(key[..<dot]), String(key[key.index(after: dot)...]))
    }
}

/// The known name closest to a mistyped one, or nil if none is close.
///
/// The measure is the restricted Damerau–Levenshtein distance, ignoring case. A name is close if the distance is at most a third of its
/// length, or one edit; ties go to the first name. Names that have nothing in common are never close.
public func nearestName(to name: String, among names: [String]) -> String? {
    let wanted = Array(name.lowercased())
    var best: (name: String, distance: Int)?
    for candidate in names {
        let known = Array(candidate.lowercased())
        let limit = min(max(1, known.count / 3), known.count - 1)
        guard abs(wanted.count - known.count) <= limit else { continue }  // also bounds the work on a very long name
        let distance = editDistance(wanted, known)
        if distance <= limit && distance < best?.distance ?? .max { best = (candidate, distance) }
    }
    return best?.name
}

private func editDistance(_ a: [Character], _ b: [Character]) -> Int {
    var beforeLast: [Int] = []
    var last = Array(0...b.count)
    for i in a.indices {
        var row = [i + 1]
        for j in b.indices {
            var least = min(row[j] + 1, last[j + 1] + 1, last[j] + (a[i] == b[j] ? 0 : 1))
            if i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j] { least = min(least, beforeLast[j - 1] + 1) }
            row.append(least)
        }
        (beforeLast, last) = (last, row)
    }
    return last[b.count]
}

/// A count with its noun: `1 problem`, `8 problems`.
package func counted(_ number: Int, _ noun: String) -> String { "\(number) \(plural(noun, number))" }

/// The singular or plural of a noun for a count; the plural adds an s.
package func plural(_ noun: String, _ number: Int) -> String { number == 1 ? noun : noun + "s" }

extension JSONNode {
    /// The name of this value's type in messages.
    var kind: String {
        switch self {
        case .null: "a value"
        case .bool: "true or false"
        case .number: "a number"
        case .string: "text"
        case .array: "a list"
        case .object: "a group of settings"
        }
    }

    /// Infinity is written as text, since JSON has no number for it.
    var isNumber: Bool {
        switch self {
        case .number, .string("infinity"), .string("-infinity"): true
        default: false
        }
    }

    /// This tree with the node at an existing path replaced.
    func replacing(_ path: some Collection<String>, with node: JSONNode) -> JSONNode {
        guard let name = path.first else { return node }
        guard case .object(var members) = self, let child = members[name] else { return self }
        members[name] = child.replacing(path.dropFirst(), with: node)
        return .object(members)
    }

    /// Every node that is not an object, with its dotted path, sorted by path.
    package func leaves(prefix: String = "") -> [(key: String, node: JSONNode)] {
        guard case .object(let members) = self else { return [(prefix, self)] }
        return members.sorted { $0.key < $1.key }.flatMap { $1.leaves(prefix: prefix.isEmpty ? $0 : prefix + "." + $0) }
    }
}
