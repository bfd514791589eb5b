import Autodidact
import TestSupport
import Testing

@testable import Serving

@Suite("what the body of feedback says")
struct FeedbackRequestTests {
    private static func asked(_ json: String) throws -> FeedbackRequest { try FeedbackRequest(body: Array(json.utf8)) }

    @Test(
        "each kind is read",
        arguments: [
            (#""verdict": "right""#, .verdict(isRight: true), 0), (#""verdict": "wrong", "choice": 2"#, .verdict(isRight: false), 2),
            (#""rating": 0.25"#, .rating(0.25), 0), (#""correction": " 42""#, .correction(" 42"), 0), (#""preferred": 1"#, .preference, 1),
        ] as [(String, Feedback.Statement, Int)])
    func read(field: String, statement: Feedback.Statement, choice: Int) throws {
        let asked = try Self.asked(#"{"id": "chatcmpl-1", "user": "ann", \#(field)}"#)
        #expect(asked.answer == "chatcmpl-1" && asked.user == "ann" && asked.statement == statement && asked.choice == choice)
    }

    @Test(
        "what says nothing, two things, or something else is refused by name",
        arguments: [
            (#"{"verdict": "right"}"#, "'id'"), (#"{"id": "x"}"#, "found none"),
            (#"{"id": "x", "verdict": "right", "rating": 1}"#, "verdict and rating"), (#"{"id": "x", "verdict": "yes"}"#, "'yes'"),
            (#"{"id": "x", "rating": 5}"#, "above"), (#"{"id": "x", "correction": " "}"#, "right answer"),
            (#"{"id": "x", "preferred": 1, "choice": 0}"#, "cannot be combined"),
            (#"{"id": "x", "verdict": "right", "why": "so"}"#, "'why'"),
        ])
    func refused(body: String, word: String) {
        let error = #expect(throws: APIError.self) { try Self.asked(body) }
        #expect(error?.message.contains(word) == true, "\(error?.message ?? "")")
    }
}
