import Autodidact
import RowFiles
import Testing

@testable import TaskLibrary

@Suite("knowledge graphs")
struct KnowledgeGraphTests {
    @Test(
        "every form of file gives the same triples",
        arguments: [
            "Paris, Texas\tlies in\tUSA\nUSA\tstates\t50\n", "\"Paris, Texas\",lies in,USA\r\nUSA,states,50",
            "Paris, Texas|lies in|USA\nUSA|states|50", "Tail,Head,Relation\nUSA,\"Paris, Texas\",lies in\n50,USA,states\n",
            #"{"s": "Paris, Texas", "p": "lies in", "o": "USA"}\#n{"Subject": "USA", "predicate": "states", "object": 50}"#,
        ])
    func forms(text: String) throws {
        let triples = try KnowledgeGraph(Array(text.utf8), named: "g").triples
        #expect(triples == [.init("Paris, Texas", "lies in", "USA"), .init("USA", "states", "50")])
    }

    @Test(
        "a fault names its line",
        arguments: [
            ("a\tr\tb\n\nc\tr\n", "g:3: field 'object'"), ("a,r,b\nc,r,d,e\n", "g:2: the record has 4 cells"),
            ("source,target\na,b\n", "g:2: field 'relation'"), (#"{"s": "a", "p": "r", "o": ["b"]}"#, "g:1: field 'o' holds a list"),
        ])
    func faults(text: String, start: String) {
        let error = #expect(throws: TaskFileError.self) { try KnowledgeGraph(Array(text.utf8), named: "g") }
        #expect(error?.description.hasPrefix(start) == true, "\(error?.description ?? "")")
    }

    @Test("the tools follow edges in both directions, and help with wrong names")
    func tools() async {
        let graph = KnowledgeGraph(triples: [
            .init("Ann Lee", "wrote", "Tides"), .init("Tides", "year", "1990"), .init("Tides", "year", "1990"),
        ])
        func result(_ name: String, _ arguments: String) async -> ToolResult {
            let problem = Problem(task: "t", canonical: "q", prompt: "q", reference: "", level: 1)
            return await graph.result(of: ToolCall(id: "", name: name, arguments: arguments), for: problem)
        }
        #expect(await result("neighbors", #"{"entity": "tides"}"#) == .output("Tides | year | 1990\nAnn Lee | wrote | Tides"))
        #expect(await result("neighbors", #"{"entity": "Tides", "relation": "wrote"}"#) == .output("Ann Lee | wrote | Tides"))
        #expect(await result("neighbors", #"{"entity": "1990", "relation": "x"}"#) == .error("1990 has no relation 'x'; it has year"))
        #expect(await result("relations", #"{"entity": "Tides"}"#) == .output("year\nwrote"))
        #expect(await result("relations", #"{"entity": "Lee"}"#) == .error("there is no entity 'Lee'; similar names: Ann Lee"))
        #expect(await result("find_entities", #"{"query": "ann"}"#) == .output("Ann Lee"))
    }
}
