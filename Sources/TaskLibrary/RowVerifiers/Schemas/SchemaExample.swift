import Texts

extension JSONSchema {
    /// Some small values that the schema allows.
    var example: SchemaExample.Finding {
        var search = SchemaExample(self)
        return search.values(of: root)
    }
}

/// A search for values that a schema allows.
///
/// It reports that there are none only if that is certain, because types, bounds, counts or properties exclude each other. It may miss
/// values that `not`, `oneOf` or several patterns together allow, and the result is then unknown.
struct SchemaExample {
    /// The result of a search.
    enum Finding {
        /// Some of the values; never an empty list.
        case values([JSONNode])
        /// No value is allowed.
        case none
        case unknown
    }

    private let schema: JSONSchema
    private var work = 0
    private var depth = 0

    private static let mostWork = 2_000
    private static let mostDepth = 12
    /// The most ways in which `anyOf` and its like can be chosen together.
    private static let mostChoices = 64
    /// How many values of one kind are tried.
    private static let tries = 8
    /// The longest text or list that is built.
    private static let longest = 1_000

    init(_ schema: JSONSchema) {
        self.schema = schema
    }

    /// Some values that a schema allows.
    mutating func values(of node: SchemaNode) -> Finding {
        work += 1
        depth += 1
        defer { depth -= 1 }
        guard work <= Self.mostWork, depth <= Self.mostDepth, let choices = choices(of: node) else { return .unknown }
        var (found, isCertain) = ([JSONNode](), true)
        for rules in choices {
            for type in [SchemaType.string, .number, .object, .array, .boolean, .null] where found.count < Self.tries {
                switch values(of: type, by: rules) {
                case .none: continue
                case .unknown: isCertain = false
                case .values(let values):
                    let allowed = values.filter { allows($0, by: node) }
                    if allowed.isEmpty { isCertain = false }
                    found += allowed
                }
            }
        }
        return found.isEmpty ? isCertain ? .none : .unknown : .values(found)
    }

    private func allows(_ value: JSONNode, by node: SchemaNode) -> Bool {
        var match = SchemaMatch(schema)
        do { return try match.violation(to: value, by: node, at: "") == nil } catch { return false }
    }

    /// The lists of rules of which a value must fulfil one; nil if there are too many, or it takes too much work to find them.
    private mutating func choices(of node: SchemaNode) -> [[SchemaRule]]? {
        work += 1
        guard work <= Self.mostWork else { return nil }
        guard case .all(let rules) = node else {
            if case .always(true) = node { return [[]] }
            return []
        }
        var choices: [[SchemaRule]]? = [[]]
        for rule in rules {
            var more: [[SchemaRule]]? = [[rule]]
            switch rule {
            case .any(let nodes), .exactlyOne(let nodes):
                more = []
                for node in nodes {
                    guard let all = self.choices(of: node) else { return nil }
                    more? += all
                }
            case .every(let nodes):
                more = [[]]
                for node in nodes { more = Self.together(more, self.choices(of: node)) }
            case .reference(let name): more = self.choices(of: name.map { schema.definitions[$0] ?? .always(false) } ?? schema.root)
            default: break
            }
            choices = Self.together(choices, more)
            if choices == nil { return nil }
        }
        return choices
    }

    private static func together(_ first: [[SchemaRule]]?, _ second: [[SchemaRule]]?) -> [[SchemaRule]]? {
        guard let first, let second, first.count * second.count <= mostChoices else { return nil }
        return first.flatMap { rules in second.map { rules + $0 } }
    }

    private mutating func values(of type: SchemaType, by rules: [SchemaRule]) -> Finding {
        var (isWhole, enumerations) = (false, [[[UInt8]]]())
        for rule in rules {
            switch rule {
            case .type(let types) where type == .number && types.contains(.integer) && !types.contains(.number): isWhole = true
            case .type(let types): if !types.contains(type) { return .none }
            case .oneOfValues(let keys): enumerations.append(keys)
            default: continue
            }
        }
        if let keys = enumerations.first {
            let stated = keys.compactMap { try? JSONNode.read(String(decoding: $0, as: UTF8.self), keepsNumbers: true) }
            let allowed = stated.filter { type.holds($0) && allows($0, by: .all(rules)) }
            return allowed.isEmpty ? .none : .values(Array(allowed.prefix(Self.tries)))
        }
        switch type {
        case .null: return .values([.null])
        case .boolean: return .values([.bool(true), .bool(false)])
        case .number, .integer: return numbers(by: rules, isWhole: isWhole)
        case .string: return texts(by: rules)
        case .array: return lists(by: rules)
        case .object: return objects(by: rules)
        }
    }

    /// The bounds of a count; nil if they exclude each other.
    private static func bounds(of count: SchemaCount, by rules: [SchemaRule]) -> (least: Int, most: Int)? {
        var (least, most) = (0, Int.max)
        for case .count(count, let low, let high) in rules { (least, most) = (max(least, low), min(most, high ?? .max)) }
        return least <= most ? (least, most) : nil
    }

    // MARK: Values of one type

    private func numbers(by rules: [SchemaRule], isWhole: Bool) -> Finding {
        var (low, high, divisor) = (Rational?.none, Rational?.none, isWhole ? Rational.one : nil)
        for rule in rules {
            switch rule {
            case .bound(let limit, .minimum), .bound(let limit, .exclusiveMinimum): low = low.map { max($0, limit) } ?? limit
            case .bound(let limit, .maximum), .bound(let limit, .exclusiveMaximum): high = high.map { min($0, limit) } ?? limit
            case .multiple(let number): divisor = divisor.map { Rational.leastMultiple($0, number) } ?? number
            default: continue
            }
        }
        let start: Rational
        var step = divisor ?? .one
        if let low {
            start = divisor.map { -(-low / $0).roundedDown * $0 } ?? low
            if divisor == nil, let high, high > low { step = (high - low) * Rational(1, Self.tries) }
        } else if let high {
            start = divisor.map { (high / $0).roundedDown * $0 } ?? high
            step = -step
        } else {
            start = .zero
        }
        let tried = [.zero] + (0..<Self.tries).map { start + Rational($0) * step }
        let bounds = rules.filter { if case .bound = $0 { true } else { false } }
        let allowed = tried.map(Self.number).filter { allows($0, by: .all(bounds)) }
        return allowed.isEmpty ? .none : .values(allowed)
    }

    /// A number as JSON has it; those of schemas have finitely many decimals.
    private static func number(_ value: Rational) -> JSONNode {
        let short = value.isWhole ? value.text : "\(value.approximate)"
        if Rational(json: short) == value { return .number(short) }
        let decimals = (1...800).first { (value * Rational(10).power($0)).isWhole } ?? 0
        return .number("\((value * Rational(10).power(decimals)).text)e-\(decimals)")
    }

    private func texts(by rules: [SchemaRule]) -> Finding {
        guard let (least, most) = Self.bounds(of: .length, by: rules) else { return .none }
        var beginnings: [String] = []
        for case .pattern(let pattern) in rules { if let example = pattern.example { beginnings.append(example) } }
        let hasPatterns = rules.contains { if case .pattern = $0 { true } else { false } }
        guard least <= Self.longest else { return .unknown }
        if !hasPatterns {
            let lengths = (0..<Self.tries).map { least + $0 }.filter { $0 <= most }
            return .values(lengths.map { .string(String(repeating: "a", count: $0)) })
        }
        let tried = beginnings.flatMap { text -> [String] in
            let missing = max(0, least - text.unicodeScalars.count)
            if missing == 0 { return [text] }
            let fillers = ["a", "0", " "] + [text.first, text.last].compactMap { $0.map(String.init) }
            return fillers.map { String(repeating: $0, count: missing) }.flatMap { [text + $0, $0 + text] }
        }
        let allowed = tried.map(JSONNode.string).filter { allows($0, by: .all(rules)) }
        return allowed.isEmpty ? .unknown : .values(allowed)
    }

    /// Some values that all of these schemas allow.
    private mutating func values(ofAll nodes: [SchemaNode]) -> Finding { values(of: .all([.every(nodes)])) }

    private mutating func lists(by rules: [SchemaRule]) -> Finding {
        guard let (least, most) = Self.bounds(of: .items, by: rules) else { return .none }
        guard least <= Self.longest else { return .unknown }
        let isUnique = rules.contains { if case .unique = $0 { true } else { false } }
        var (elements, lists, used) = ([JSONNode](), [JSONNode](), Set<[UInt8]>())
        if least == 0 { lists.append(.array([])) }
        for index in 0..<min(most, max(least, 1)) {
            var nodes: [SchemaNode] = []
            for case .items(let first, let rest) in rules {
                if let node = index < first.count ? first[index] : rest { nodes.append(node) }
            }
            switch values(ofAll: nodes) {
            case .none: return lists.isEmpty ? .none : .values(lists)
            case .unknown: return lists.isEmpty ? .unknown : .values(lists)
            case .values(let values):
                guard let value = values.first(where: { !isUnique || !used.contains($0.key) }) else {
                    // There are no other items than true, false and null.
                    let isFinite = values.allSatisfy { [.null, .bool(true), .bool(false)].contains($0) }
                    return !lists.isEmpty ? .values(lists) : isFinite ? .none : .unknown
                }
                used.insert(value.key)
                elements.append(value)
            }
        }
        return .values(lists + (elements.isEmpty ? [] : [.array(elements)]))
    }

    private mutating func objects(by rules: [SchemaRule]) -> Finding {
        guard let (least, most) = Self.bounds(of: .properties, by: rules) else { return .none }
        var (required, others) = (Set<String>(), Set((0..<Self.tries).map { "property\($0 + 1)" }))
        for rule in rules {
            if case .required(let names) = rule { required.formUnion(names) }
            if case .properties(let named, _) = rule { others.formUnion(named.keys) }
        }
        guard required.count <= most else { return .none }
        var (members, mayHaveOthers) = ([String: JSONNode](), false)
        for name in required.sorted() + others.subtracting(required).sorted() where required.contains(name) || members.count < least {
            var nodes: [SchemaNode] = []
            for case .properties(let named, let rest) in rules { if let node = named[name] ?? rest { nodes.append(node) } }
            switch values(ofAll: nodes) {
            case .none: if required.contains(name) { return .none }
            case .unknown:
                if required.contains(name) { return .unknown }
                mayHaveOthers = true
            case .values(let values):
                members[name] = values.first
                mayHaveOthers =
                    mayHaveOthers || !rules.contains { if case .properties(let named, _) = $0 { named[name] != nil } else { false } }
            }
        }
        return members.count >= least ? .values([.object(members)]) : mayHaveOthers ? .unknown : .none
    }
}
