import Testing

@testable import TaskLibrary

@Suite("Confusions of labels and entities")
struct AnswerPartTests {
    @Test("name the type that a span got in place of its own")
    func spans() {
        let expected = ["member": [0..<3], "town": [5..<9], "day": [10..<12]]
        let answered = ["author": [0..<3], "town": [5..<8]]
        let found = ["member", "town", "day", "author"].map { AnswerPart.confusion(of: $0, expected, answered) }
        #expect(found == [["member", "author"], ["town", "other spans"], ["day", "no day"], ["no author", "author"]])
    }
}
