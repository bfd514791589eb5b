package import Autodidact
import Texts

extension ResponseShape {
    /// The most names of an object's members; more suggest that the names are data.
    private static let mostMembers = 256

    /// Infers the shape of a job's answers from its rows and its codec; nil if they are labels or text, or have no common syntax.
    package init?(_ job: Job) {
        let answers: [String] = job.rows.compactMap(\.response)
        guard job.header.harness == nil, job.header.verifier == nil, job.header.labels.isEmpty, !job.hasTools,
            let shape = job.header.kind.definition.shape(of: answers, codec: job.header.codec)
        else { return nil }
        // A shape must not forbid answers as the user writes them.
        let grammar = shape.grammar()
        let sample: [String] = stride(from: 0, to: answers.count, by: answers.count / 100 + 1).map { answers[$0].withoutOuterSpace }
        guard 50 * sample.count(where: { !grammar.writes($0) }) <= sample.count else { return nil }
        self = shape
    }

    /// The shape of the answers that are JSON; nil unless most are.
    static func inferred(ifMostAreJSON answers: [String], isClosed: Bool) -> ResponseShape? {
        let values: [String] = answers.map(\.withoutOuterSpace).filter { JSONNode.parts(of: $0) != nil }
        return 2 * values.count > answers.count ? inferred(from: values, isClosed: isClosed) : nil
    }

    /// The shape of JSON texts; with `isClosed`, it admits no other strings and numbers than theirs.
    static func inferred(from values: [String], isClosed: Bool) -> ResponseShape {
        var items: [String]?
        var objects: [[(name: String?, text: String)]] = []
        var literals: Set<String> = []
        var shapes: [ResponseShape] = []
        for value in values {
            let first = value.utf8.first
            if first == UInt8(ascii: "["), let parts = JSONNode.parts(of: value) {
                if items == nil { items = [] }
                for part in parts { items?.append(part.text) }
            } else if first == UInt8(ascii: "{"), let parts = JSONNode.parts(of: value) {
                objects.append(parts)
            } else if value == "true" || value == "false" {
                literals.formUnion(["true", "false"])
            } else if isClosed || value == "null" {
                literals.insert(value)
            } else {
                let scalar: ResponseShape = first == UInt8(ascii: "\"") ? .string : .number
                if !shapes.contains(scalar) { shapes.append(scalar) }
            }
        }
        if let items { shapes.append(.list(item: inferred(from: items, isClosed: isClosed))) }
        if !objects.isEmpty { shapes.append(inferred(fromObjects: objects, isClosed: isClosed)) }
        // A member that is always null says nothing about its type.
        if shapes.isEmpty && literals.isSubset(of: ["null"]) { return .value }
        if !literals.isEmpty { shapes.append(.literal(texts: literals.sorted())) }
        return shapes.count == 1 ? shapes[0] : .either(shapes: shapes)
    }

    private static func inferred(fromObjects objects: [[(name: String?, text: String)]], isClosed: Bool) -> ResponseShape {
        var values: [String: [String]] = [:]
        var predecessors: [String: Set<String>] = [:]
        for members in objects {
            var previous: String?
            for member in members {
                guard let name = member.name else { continue }
                values[name, default: []].append(member.text)
                if let previous { predecessors[name, default: []].insert(previous) }
                previous = name
            }
        }
        // Names that occur once estimate how often a new row has a name that is unknown (Good-Turing).
        let singletons = values.values.count(where: { $0.count == 1 })
        var waiting = values.keys.sorted()
        var members: [Member] = []
        if isClosed || waiting.count <= mostMembers && 100 * singletons <= objects.count {
            var placed: Set<String> = []
            while let next = waiting.firstIndex(where: { predecessors[$0, default: []].isSubset(of: placed) }) {
                let name = waiting.remove(at: next)
                let given = values[name, default: []]
                placed.insert(name)
                let shape = inferred(from: given, isClosed: isClosed)
                members.append(Member(name: name, value: shape, isRequired: given.count == objects.count))
            }
        }
        if waiting.isEmpty && !members.isEmpty { return .object(members: members) }
        return .map(value: inferred(from: objects.joined().map { $0.text }, isClosed: isClosed))
    }
}

extension JobTask: ShapedTask {
    package var responseShape: ResponseShape? { job.header.shape }
}
