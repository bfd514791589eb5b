public import Autodidact
import Texts

/// A set of triples, with the tools `neighbors(entity, relation?)`, `relations(entity)` and `find_entities(query)`.
public struct KnowledgeGraph: Toolbox {
    /// A fact: an edge from a subject to an object.
    public struct Triple: Sendable, Hashable {
        /// The entity at which the edge begins.
        public let subject: String
        /// The label of the edge.
        public let relation: String
        /// The entity or value at which it ends.
        public let object: String

        /// A triple.
        public init(_ subject: String, _ relation: String, _ object: String) {
            (self.subject, self.relation, self.object) = (subject, relation, object)
        }

        /// The triple as `neighbors` shows it.
        public var text: String { "\(subject) | \(relation) | \(object)" }
    }

    /// The distinct triples, in the given order.
    public let triples: [Triple]
    /// The distinct subjects and objects, in order of first appearance.
    public let entities: [String]
    /// The three tools.
    public let tools = [
        ToolDefinition(
            name: "neighbors", summary: "Returns the facts about an entity of the knowledge graph as: subject | relation | object.",
            required: ["entity": "The entity's name."], optional: ["relation": "Only facts with this relation."]),
        ToolDefinition(name: "relations", summary: "Lists the relations of an entity.", required: ["entity": "The entity's name."]),
        ToolDefinition(name: "find_entities", summary: "Finds the names of entities.", required: ["query": "Words of the name."]),
    ]

    private let outgoing: [String: [Int]]
    private let incoming: [String: [Int]]
    /// The first entity of each name in lower case.
    private let spellings: [String: String]
    private let names: BM25Index

    private static let mostLines = 50

    /// Indexes triples.
    public init(triples given: [Triple]) {
        let triples = given.uniqued()
        self.triples = triples
        entities = triples.flatMap { [$0.subject, $0.object] }.uniqued()
        outgoing = Dictionary(grouping: triples.indices) { triples[$0].subject }
        incoming = Dictionary(grouping: triples.indices) { triples[$0].object }
        (spellings, names) = (Dictionary(entities.map { ($0.lowercased(), $0) }) { first, _ in first }, BM25Index(entities))
    }

    /// True: a lookup changes nothing.
    public var isRepeatable: Bool { true }

    /// The entity of that name, in another case if none matches exactly; nil if there is none.
    public func entity(named name: String) -> String? {
        outgoing[name] != nil || incoming[name] != nil ? name : spellings[name.withoutOuterSpace.lowercased()]
    }

    /// The triples whose subject is the entity.
    public func triples(from entity: String) -> [Triple] { outgoing[entity, default: []].map { triples[$0] } }

    /// The triples whose object is the entity.
    public func triples(to entity: String) -> [Triple] { incoming[entity, default: []].map { triples[$0] } }

    /// The triples from the entity, followed by those to it.
    public func triples(about entity: String) -> [Triple] { triples(from: entity) + triples(to: entity).filter { $0.subject != entity } }

    /// The facts, relations or names that a call asks for, one a line.
    public func result(of call: ToolCall, for problem: Problem) async -> ToolResult {
        guard tools.contains(where: { $0.name == call.name }) else { return .unknown(call.name, among: tools) }
        if call.name == "find_entities" {
            guard let query = call.string("query") else { return .missing("query") }
            let found = names.best(10, for: query).map { entities[$0] }
            return found.isEmpty ? .output("no entity matches") : Self.lines(found)
        }
        guard let name = call.string("entity") else { return .missing("entity") }
        guard let entity = entity(named: name) else {
            let similar = names.best(5, for: name).map { entities[$0] }.joined(separator: ", ")
            return .error("there is no entity '\(name.shown)'" + (similar.isEmpty ? "" : "; similar names: \(similar)"))
        }
        let facts = triples(about: entity)
        let relations = facts.map(\.relation).uniqued()
        if call.name == "relations" { return Self.lines(relations) }
        guard let relation = call.string("relation")?.withoutOuterSpace, !relation.isEmpty else { return Self.lines(facts.map(\.text)) }
        let chosen = facts.filter { $0.relation.lowercased() == relation.lowercased() }
        guard chosen.isEmpty else { return Self.lines(chosen.map(\.text)) }
        return .error("\(entity) has no relation '\(relation.shown)'; it has \(relations.joined(separator: ", "))")
    }

    private static func lines(_ all: [String]) -> ToolResult {
        .output((all.prefix(mostLines) + (all.count > mostLines ? ["[\(all.count - mostLines) more]"] : [])).joined(separator: "\n"))
    }
}
