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

    @Test("a single question can be learned from, with the system's message before it; longer conversations cannot")
    func question() throws {
        func question(_ messages: String) throws -> String? {
            try CompletionRequest(body: Array(#"{"model": "m", "messages": [\#(messages)]}"#.utf8), for: .chat).question
        }
        let user = #"{"role": "user", "content": "2+2?"}"#
        #expect(try question(user) == "2+2?")
        #expect(try question(#"{"role": "system", "content": "Be brief."}, "# + user) == "Be brief.\n\n2+2?")
        #expect(try question(user + #", {"role": "assistant", "content": "5"}, "# + user) == nil)
    }

    @Test(
        "the known answer to a question is given as the model's own would be, unless logprobs or several are wanted",
        arguments: [(members: String, answer: String?, reason: StopReason)]([
            ("", "four", .endOfText), ("\"temperature\": 0, \"stream\": true, ", "four", .endOfText),
            ("\"reasoning_effort\": \"medium\", ", "four", .endOfText), ("\"return_token_ids\": true, ", "four", .endOfText),
            ("\"max_tokens\": 2, ", "fo", .length), ("\"stop\": \"o\", ", "f", .stopString), ("\"n\": 2, ", nil, .endOfText),
            ("\"logprobs\": true, ", nil, .endOfText),
        ]))
    func remembered(members: String, answer: String?, reason: StopReason) async throws {
        let body = #"{"model": "m", \#(members)"messages": [{"role": "user", "content": "2+2?"}]}"#
        let asked = try CompletionRequest(body: Array(body.utf8), for: .chat)
        let entry = MemoryEntry(id: 1, question: "2+2?", answer: "four", origin: "", time: 0)
        let ticket = asked.ticket(remembering: entry, by: ScriptedEngine())
        #expect((ticket == nil) == (answer == nil))
        guard let ticket else { return }
        var (tokens, text) = (0, "")
        for await event in ticket.events {
            switch event {
            case .prompt: Issue.record("nothing was read")
            case .token: tokens += 1
            case .end(_, let end, let rest):
                #expect(end == reason)
                text = rest
            }
        }
        #expect(text == answer && tokens == text.count)
    }

    @Test("what is remembered stands before the question, the most alike next to it")
    func reminded() throws {
        let asked = try CompletionRequest(body: Array(#"{"model": "m", "messages": [{"role": "user", "content": "q"}]}"#.utf8), for: .chat)
        let entries = ["near", "far"].map { MemoryEntry(id: 1, question: $0, answer: "a", origin: "", time: 0) }
        guard case .conversation(let conversation)? = asked.reminded(of: entries).prompts.first else { return #expect(Bool(false)) }
        #expect(conversation.turns.map(\.text) == ["far", "a", "near", "a", "q"])
    }
}
