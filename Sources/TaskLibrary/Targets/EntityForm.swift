import Texts

/// A job's entity types, and the way in which its entities are written.
struct EntityForm: Sendable, Hashable, Codable {
    /// The way in which one type is written as a member of an object.
    private struct Field: Sendable, Hashable, Codable {
        let name: String
        let isList: Bool
        let isNumeric: Bool
        /// The JSON that stands for no entity; nil if the member is then left out.
        let blank: String?
    }

    let names: [String]
    private let notation: EntityAnswer.Notation
    private let wrapper: String?
    let offsets: EntityOffsets
    private let scheme: TagScheme?
    private let fields: [Field]
    /// True if answers list a text once however often it is mentioned, so that a head marks every mention.
    private let listsOnce: Bool?

    /// Infers the form of answered rows; nil unless `leastShare` of those with entities have them as parts of their texts.
    ///
    /// - Parameter mayOmitMembers: Whether a response is right without the members of entities that a head cannot predict.
    init?(_ rows: [Job.Row], mayOmitMembers: Bool, leastShare: Double) {
        let written: [String] = rows.map { $0.response ?? $0.reference ?? "" }
        let parsed: [EntityAnswer?] = written.map { EntityAnswer($0) }
        let answers: [EntityAnswer] = parsed.compactMap { $0 }
        let filled = answers.filter { !$0.entities.isEmpty }
        guard let usual = filled.compactMap(\.notation).commonestElement,
            let example = parsed.firstIndex(where: { $0?.notation == usual }),
            mayOmitMembers || !answers.contains(where: \.hasOtherMembers)
        else { return nil }
        let sample = AnswerCodec.sample(of: rows.indices.filter { parsed[$0]?.entities.isEmpty != true }.map { rows[$0] })
        names = Set(filled.flatMap(\.entities).map { $0.type }).sorted()
        wrapper = parsed[example]?.wrapper
        notation = Self.ordered(usual, as: written[example])
        fields = usual == .fields ? Self.inferredFields(of: answers, written: written) : []
        if case .tags = usual {
            scheme = TagScheme(answers.map(\.tags))
            offsets = EntityOffsets(unit: .tokens)
            listsOnce = nil
        } else {
            scheme = nil
            let stated = Self.entities(of: sample)
            offsets = EntityOffsets.fitting(stated).offsets
            listsOnce = EntityMentions.areListedOnce(in: stated) ? true : nil
        }
        guard locates(leastShare, of: sample) else { return nil }
    }

    /// The entities of some rows, each with its text.
    static func entities(of rows: [Job.Row]) -> [EntityOffsets.Row] {
        rows.map { row -> EntityOffsets.Row in
            let answer: String = row.response ?? row.reference ?? ""
            return (EntityAnswer(answer)?.entities ?? [], IndexedText(row.prompt))
        }
    }

    /// Whether releases before format 7 of job files would misread the form.
    var isRecent: Bool { listsOnce == true || offsets.isRecent }

    /// Whether answers state offsets.
    var hasOffsets: Bool {
        switch notation {
        case .objects(_, let roles), .tuples(let roles): roles.contains(.start) || roles.contains(.offsets)
        case .tags, .fields: false
        }
    }

    /// Whether answers state only the places of entities, by tags or offsets.
    var omitsWords: Bool {
        switch notation {
        case .objects(_, let roles), .tuples(let roles): !roles.contains(.text)
        case .tags: true
        case .fields: false
        }
    }

    /// Whether a decoded form has the parts that its notation needs.
    var isConsistent: Bool {
        switch notation {
        case .tags: scheme?.isConsistent == true
        case .objects(let keys, let roles): keys.count == roles.count
        case .tuples, .fields: true
        }
    }

    /// Whether answers are objects with single values, which are right only as a whole.
    var isRecord: Bool { fields.contains { !$0.isList } }

    /// The spans of an answer in the order of the text; nil if an entity has an unknown type or no place of its own.
    func spans(of answer: String, in prompt: String) -> [Target.Span]? {
        let text = IndexedText(prompt)
        guard let stated = EntityAnswer(answer), stated.tags.count == (scheme == nil ? 0 : text.tokenRanges.count),
            let ranges = offsets.ranges(of: stated.entities, in: text, isOrdered: notation != .fields)
        else { return nil }
        let types = stated.entities.compactMap { names.firstIndex(of: $0.type) }
        guard types.count == ranges.count else { return nil }
        var spans: [Target.Span] = zip(ranges, types).map { Target.Span($0, type: $1) }
        if listsOnce == true { spans = EntityMentions.all(of: spans, in: text) }
        return spans.sorted { $0.range.lowerBound < $1.range.lowerBound }
    }

    /// An answer in JSON without the white space and invisible marks at the ends of its entities; nil if it has none.
    func trimmed(_ answer: String, in prompt: String) -> String? {
        guard scheme == nil, let stated = EntityAnswer(answer) else { return nil }
        let text = IndexedText(prompt)
        func bare(_ part: String) -> String {
            let own = IndexedText(part)
            guard let inner = own.trimmed(own.scalars.indices).map({ own.text(in: $0) }) else { return part }
            return inner == inner.tidied || prompt.contains(inner) ? inner : inner.tidied
        }
        func isLoose(_ value: JSONNode) -> Bool {
            switch value {
            case .string(let part): return bare(part) != part
            case .array(let elements): return elements.contains(where: isLoose)
            case .object(let members): return members.values.contains(where: isLoose)
            case .null, .bool, .number: return false
            }
        }
        func rewritten(_ json: String) -> String {
            guard let parts = JSONNode.parts(of: json) else {
                guard case .string(let part)? = try? JSONNode.read(json) else { return json }
                return bare(part).jsonLiteral
            }
            var values: [String] = parts.map { rewritten($0.text) }
            if let one = EntityAnswer("[\(json)]"), let entity = one.entities.first, let moved = offsets.trimmed(entity, in: text) {
                for (index, part) in parts.enumerated() {
                    guard let role = one.role(of: part.name, at: index), role != .text, role != .entityType else { continue }
                    values[index] = Self.values(of: EntityAnswer.Entity(start: moved.start, end: moved.end), roles: [role])[0]
                }
            }
            return json.hasPrefix("{") ? JSONLine.object(keys: parts.compactMap(\.name), values: values) : JSONLine.list(values)
        }
        let value = JSONNode.string(answer).spelled
        guard value != .string(answer), isLoose(value) || offsets.includeSpace(of: stated.entities, in: text) else { return nil }
        return rewritten(answer)
    }

    /// Writes spans as an answer; a token, and a field with one value, go to the first span that claims them.
    func response(for spans: [Target.Span], in prompt: String) -> String {
        let text = IndexedText(prompt)
        let units = offsets.units(of: text)
        var entities: [EntityAnswer.Entity] = []
        var next = 0
        for span in spans {
            guard let range = text.trimmed(span.range), let first = units[next...].firstIndex(where: { $0.overlaps(range) }),
                let last = units.lastIndex(where: { $0.overlaps(range) })
            else { continue }
            next = last + 1
            let part = text.text(in: units[first].lowerBound..<units[last].upperBound)
            if listsOnce == true, entities.contains(where: { $0.type == names[span.type] && $0.text == part }) { continue }
            let place = offsets.written(first...max(first, last))
            entities.append(EntityAnswer.Entity(type: names[span.type], text: part, start: place.start, end: place.end))
        }
        let list: String
        switch notation {
        case .fields: return object(of: entities)
        case .objects(let keys, let roles):
            list = JSONLine.list(entities.map { JSONLine.object(keys: keys, values: Self.values(of: $0, roles: roles)) })
        case .tuples(let roles): list = JSONLine.list(entities.map { JSONLine.list(Self.values(of: $0, roles: roles)) })
        case .tags(let isList, let isQuoted):
            let tags = scheme?.tags(for: entities, count: units.count) ?? []
            list = isList ? JSONLine.list(isQuoted ? tags.map(\.jsonLiteral) : tags) : tags.joined(separator: " ")
        }
        return wrapper.map { JSONLine.object(keys: [$0], values: [list]) } ?? list
    }

    private func locates(_ share: Double, of rows: [Job.Row]) -> Bool {
        let located = rows.count { spans(of: $0.response ?? $0.reference ?? "", in: $0.prompt) != nil }
        return Double(located) >= share * Double(rows.count)
    }

    private func object(of entities: [EntityAnswer.Entity]) -> String {
        var keys: [String] = []
        var values: [String] = []
        for field in fields {
            let texts: [String] = entities.filter { $0.type == field.name }.compactMap(\.text)
            let found = texts.map { text -> String in
                if field.isNumeric, let number = JSONNode(number: text) { return number.text }
                return text.jsonLiteral
            }
            guard let first = found.first ?? field.blank else { continue }
            keys.append(field.name)
            values.append(field.isList && first != "null" ? JSONLine.list(found) : first)
        }
        return JSONLine.object(keys: keys, values: values)
    }

    private static func values(of entity: EntityAnswer.Entity, roles: [EntityAnswer.Role]) -> [String] {
        roles.map { role -> String in
            switch role {
            case .text: return (entity.text ?? "").jsonLiteral
            case .entityType: return entity.type.jsonLiteral
            case .start: return "\(entity.start ?? 0)"
            case .end: return "\(entity.end ?? 0)"
            case .offsets: return JSONLine.list(values(of: entity, roles: [.start, .end]))
            }
        }
    }

    /// A notation of objects with its members in the order of an example.
    private static func ordered(_ notation: EntityAnswer.Notation, as example: String) -> EntityAnswer.Notation {
        guard case .objects(let keys, let roles) = notation else { return notation }
        let places: [String.Index] = keys.map { example.firstRange(of: $0.jsonLiteral + ":")?.lowerBound ?? example.endIndex }
        let order = keys.indices.sorted { places[$0] < places[$1] }
        return .objects(keys: order.map { keys[$0] }, roles: order.map { roles[$0] })
    }

    /// The members of objects, in the order of the fullest answers.
    private static func inferredFields(of answers: [EntityAnswer], written: [String]) -> [Field] {
        var values: [String: [JSONNode]] = [:]
        for answer in answers {
            for (name, value) in answer.fields { values[name, default: []].append(value) }
        }
        let orders: [[String]] = written.map { answer in (JSONNode.parts(of: answer) ?? []).compactMap { $0.name } }
        let names: [String] = orders.sorted { $0.count > $1.count }.flatMap { $0 }
        var fields: [Field] = []
        for name in names + values.keys.sorted() {
            guard let all = values.removeValue(forKey: name) else { continue }
            let blanks = all.filter { $0.isNothing || $0 == .array([]) }
            let elements: [JSONNode] = all.flatMap { value -> [JSONNode] in value.elements ?? [value] }
            let lists = all.count { $0.elements != nil }
            let stated = all.count { $0 != JSONNode.null }
            let isNumeric = elements.allSatisfy { $0.isNothing || $0.text == $0.anything }
            let blank = blanks.count > answers.count - all.count ? blanks.first?.text : nil
            fields.append(Field(name: name, isList: 2 * lists > stated, isNumeric: isNumeric, blank: blank))
        }
        return fields
    }
}
