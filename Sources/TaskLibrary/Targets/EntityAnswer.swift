import Texts

/// The entities that an answer states, in any of the usual notations.
struct EntityAnswer {
    /// An entity with its text, its offsets as they are written, or both.
    struct Entity: Hashable {
        var type = ""
        var text: String?
        var start: Int?
        var end: Int?
    }

    /// The meaning of a member or an element of an entity.
    enum Role: String, Sendable, Hashable, Codable {
        case text
        case entityType = "type"
        case start
        case end
        /// The start and the end in one list.
        case offsets
    }

    enum Notation: Sendable, Hashable, Codable {
        /// A list of objects with these members.
        case objects(keys: [String], roles: [Role])
        /// A list of lists, such as `[start, end, type]`.
        case tuples(roles: [Role])
        /// One tag for each token, in a JSON list or between spaces.
        case tags(isList: Bool, isQuoted: Bool)
        /// An object with a text or a list of texts for each type.
        case fields
    }

    private(set) var entities: [Entity] = []
    /// Nil for an empty list.
    private(set) var notation: Notation?
    /// The name of the only member of an object around the list, such as spaCy's `entities`.
    private(set) var wrapper: String?
    /// Whether an entity has members without a role, such as an id.
    private(set) var hasOtherMembers = false
    /// The tags, in that notation.
    private(set) var tags: [String] = []
    /// The object's members, in the notation `fields`.
    private(set) var fields: [String: JSONNode] = [:]

    /// Reads an answer or a response; nil if it is in none of the notations.
    init?(_ answer: String) {
        var value = JSONNode.string(answer.withoutOuterSpace).spelled
        if case .string = value, let stated = JSONValueVerifier.value(in: answer) { value = stated }
        if case .object(let members) = value, members.count == 1, let only = members.first, case .array(let elements) = only.value,
            let first = elements.first, Self.scalar(first) == nil
        {
            wrapper = only.key
            value = only.value
        }
        switch value {
        case .object(let members):
            guard read(fields: members) else { return nil }
        case .array(let elements):
            let words = elements.compactMap(Self.scalar)
            if !words.isEmpty && words.count == elements.count {
                read(tags: words, as: .tags(isList: true, isQuoted: elements[0] == .string(words[0])))
            } else {
                for element in elements {
                    guard read(entity: element) else { return nil }
                }
            }
        case .string(let text):
            guard let first = text.first, first.isLetter || first.isNumber || first == "." else { return nil }
            read(tags: text.split(whereSeparator: \.isWhitespace).map { String($0) }, as: .tags(isList: false, isQuoted: false))
        case .null, .bool, .number: return nil
        }
    }

    /// The role of an entity's member, or of its element at an index; nil if it has none.
    func role(of name: String?, at index: Int) -> Role? {
        switch notation {
        case .objects(let keys, let roles)?: return zip(keys, roles).first { $0.0 == name }?.1
        case .tuples(let roles)?: return roles.dropFirst(index).first
        case .tags?, .fields?, nil: return nil
        }
    }

    /// The same answer with its tags in the usual spelling.
    func respelled(by spelling: TagSpelling?) -> EntityAnswer {
        guard let spelling, !tags.isEmpty else { return self }
        var answer = self
        answer.entities = TagScheme.entities(in: tags.map(spelling.usual))
        return answer
    }

    /// Whether a value states a position in a text: as an entity's offsets, or in a member such as `start` at any depth.
    static func hasOffsets(_ value: JSONNode) -> Bool {
        func hasStart(_ value: JSONNode) -> Bool {
            switch value {
            case .array(let elements): return elements.contains(where: hasStart)
            case .object(let members):
                return members.contains { name, member in
                    let key: String = name.lowercased().filter(\.isLetter)
                    let isStart = usualKeys[.start, default: []].contains(key) && key != "from" || key == "offset" || key == "answerstart"
                    return isStart && Int(member.anything.withoutZeros) != nil || hasStart(member)
                }
            case .null, .bool, .number, .string: return false
            }
        }
        guard let answer = EntityAnswer(value.anything) else { return hasStart(value.spelled) }
        return answer.tags.isEmpty && (answer.entities.contains { $0.start != nil } || hasStart(value.spelled))
    }

    /// The matches of a response's entities with these; a response that cannot be read, or is prose, has no entities.
    func matches(of response: EntityAnswer?) -> MatchCounts {
        guard let response, response.tags.isEmpty == tags.isEmpty else { return MatchCounts([Entity](), expected: entities) }
        return MatchCounts(response.entities, expected: entities)
    }

    /// The usual names of each role in lower case and without separators, the likeliest first.
    private static let usualKeys: [Role: [String]] = [
        .text: ["text", "word", "value", "mention", "span", "entitytext", "surface", "phrase", "term", "name", "entityname", "entity"],
        .entityType: ["type", "label", "entitytype", "entitygroup", "tag", "category", "class", "kind", "slot", "entity", "name"],
        .start: ["start", "begin", "startoffset", "startchar", "charstart", "startindex", "startidx", "startpos", "startposition", "from"],
        .end: ["end", "stop", "endoffset", "endchar", "charend", "endindex", "endidx", "endpos", "endposition", "to"],
        .offsets: ["span", "offsets", "offset", "charspan"],
    ]

    private static func scalar(_ value: JSONNode) -> String? {
        switch value {
        case .string(let text), .number(let text): text.withoutOuterSpace
        case .null, .bool, .array, .object: nil
        }
    }

    private static func pair(_ value: JSONNode) -> (start: Int, end: Int)? {
        guard case .array(let elements) = value, elements.count == 2, let start = Int(elements[0].text.withoutZeros),
            let end = Int(elements[1].text.withoutZeros)
        else { return nil }
        return (start, end)
    }

    private mutating func read(tags: [String], as notation: Notation) {
        self.tags = tags
        self.notation = notation
        entities = TagScheme.entities(in: tags)
    }

    private mutating func read(fields members: [String: JSONNode]) -> Bool {
        notation = .fields
        fields = members
        for (name, value) in fields.sorted(by: { $0.key < $1.key }) where value != JSONNode.null {
            for element in value.elements ?? [value] {
                guard let text = Self.scalar(element) else { return false }
                if !text.isEmpty { entities.append(Entity(type: name, text: text)) }
            }
        }
        return true
    }

    private mutating func read(entity written: JSONNode) -> Bool {
        var roles: [Role] = []
        var values: [JSONNode] = []
        switch written {
        case .object(let members):
            var unread: [String: String] = [:]
            for key in members.keys.sorted() where members[key] != JSONNode.null { unread[key.lowercased().filter(\.isLetter)] = key }
            var keys: [String] = []
            let hasStart = Self.usualKeys[.start, default: []].contains { unread[$0] != nil }
            // The order decides names with two meanings: `span` is the text unless it is two numbers, and `entity` is the type unless
            // another member is.
            for role in (hasStart ? [] : [Role.offsets]) + [.entityType, .text, .start, .end] {
                let usual = Self.usualKeys[role]?.first { name in
                    guard let key = unread[name] else { return false }
                    return role != .offsets || members[key].flatMap(Self.pair) != nil
                }
                guard let usual, let key = unread.removeValue(forKey: usual) else { continue }
                keys.append(key)
                roles.append(role)
            }
            values = keys.compactMap { members[$0] }
            if !unread.isEmpty { hasOtherMembers = true }
            notation = .objects(keys: keys, roles: roles)
        case .array(let elements):
            let areOffsets: [Bool] = elements.map { elements.count > 2 && Int($0.text) != nil }
            var offsets: [Role] = [.end, .start]
            var texts: [Role] = elements.count == 3 ? [.entityType] : [.entityType, .text]
            for isOffset in areOffsets {
                guard let role = isOffset ? offsets.popLast() : texts.popLast() else { return false }
                roles.append(role)
            }
            values = elements
            notation = .tuples(roles: roles)
        case .null, .bool, .number, .string: return false
        }
        var entity = Entity()
        for (role, value) in zip(roles, values) {
            guard let text = role == .offsets ? "" : Self.scalar(value) else { return false }
            switch role {
            case .offsets: (entity.start, entity.end) = (Self.pair(value)?.start, Self.pair(value)?.end)
            case .text: entity.text = text
            case .entityType: entity.type = text
            case .start: entity.start = Int(text.withoutZeros)
            case .end: entity.end = Int(text.withoutZeros)
            }
        }
        entities.append(entity)
        let hasOffsets = entity.start != nil && entity.end != nil
        return !entity.type.isEmpty && (entity.text != nil || hasOffsets)
    }
}
