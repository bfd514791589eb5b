import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The shape of given answers")
struct ShapeInferenceTests {
    @Test("objects keep their members, order and types")
    func objects() {
        let given = [#"{"town": "Ulm", "days": [1]}"#, #"{"town": null, "pet": true, "days": []}"#]
        let grammar = ResponseShape.inferred(from: given + given, isClosed: false).grammar()
        #expect(grammar.writes(#"{"town": "Graz", "pet": false, "days": [2, 3.5]}"#))
        for text in [#"{"town": "Graz"}"#, #"{"town": 1, "days": []}"#, #"{"days": [], "town": "Graz"}"#] {
            #expect(!grammar.writes(text), "\(text)")
        }
    }

    @Test("members whose names vary are free, and a set's labels are not")
    func openAndClosed() {
        #expect(ResponseShape.inferred(from: [#"{"tea": 1}"#, #"{"jam": 2}"#], isClosed: false) == .map(value: .number))
        let labels = ResponseShape.inferred(from: [#"["b", "a"]"#, "[]"], isClosed: true)
        #expect(labels == .list(item: .literal(texts: ["\"a\"", "\"b\""])))
    }
}
