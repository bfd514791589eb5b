import Autodidact
import Foundation
import HTTPTypes
import RunStore
import Synchronization
import TaskLibrary
import TestSupport
import Testing
import Texts
import WebServer

@testable import Learning

@Suite("The memory in conversations")
struct ConversationMemoryTests {
    private static let question = "When do you close?"
    private static let tools = """
        , "tools": [{"type": "function", "function": {"name": "hours", "parameters":
            {"type": "object", "properties": {"shop": {"type": "string"}, "day": {"type": "integer"}}, "required": ["shop"]}}}]
        """
    private static let format = """
        , "response_format": {"type": "json_schema", "json_schema": {"name": "a", "schema":
            {"type": "object", "properties": {"open": {"type": "integer"}, "close": {"type": "integer"}}, "required": ["close"]}}}
        """

    @Test("greetings do not matter, and an entry answers its question later in any conversation")
    func greetings() async throws {
        try await SupportBot.with { bot in
            try await bot.teach("Hi", "Hello", Self.question, answer: "At 6.")
            for turns in [[], ["Good morning!", "Good morning. How can I help you today?"], ["Where are you?", "In town."]] {
                let reply = try await bot.ask(body: SupportBot.chat(turns + ["WHEN DO YOU CLOSE"]))
                #expect(reply.text == "At 6." && reply["memory", "match"].plain == "exact")
            }
        }
    }

    @Test("a correction in a later turn belongs to its conversation, says so, and leaves the general entry")
    func laterCorrection() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 6.")
            try await bot.teach("Opening hours?", answer: "9 to 6.")
            let reply = try await bot.say("correction", "At 7.", on: try await bot.ask("I am in Paris.", "Fine.", Self.question).id)
            #expect(reply["remembered"] == .bool(true) && reply["note"].plain.contains("earlier turns"))
            #expect(try await [bot.ask(Self.question).text, bot.ask("I am in Paris.", "Fine.", Self.question).text] == ["At 6.", "At 7."])
            #expect(try await bot.ask("Hi", "Hello! What brings you to our shop?", "Opening hours?").text == "9 to 6.")
        }
    }

    @Test("an answer that may depend on earlier turns is given only after the same turns")
    func followUps() async throws {
        try await SupportBot.with { bot in
            try await bot.teach("Tell me about Basic.", "It is small.", "How much is it?", answer: "10")
            try await bot.teach("How much is it?", answer: "Which one?")
            try await bot.teach("Hi", "Hello Alice!", "What is my name?", answer: "Alice")
            try await bot.teach("Hi", "Hello. Your card was blocked.", "Why was my card blocked?", answer: "Fraud.")
            #expect(try await !bot.ask("Why was my card blocked?").isFromMemory)
            #expect(try await bot.ask("tell me about basic", "It is small.", "how much is it").text == "10")
            #expect(try await !bot.ask("Tell me about Pro.", "It is large.", "How much is it?").isFromMemory)
            #expect(try await !bot.ask("Hi", "Hello Bob!", "What is my name?").isFromMemory)
            #expect(try await !bot.ask("What is my name?").isFromMemory)
        }
    }

    @Test("a call is remembered for requests that offer its tool, and an answer after a tool's result for that result alone")
    func calls() async throws {
        try await SupportBot.with { bot in
            let asked = try await bot.ask(Self.question, more: Self.tools)
            func correct(_ name: String, _ arguments: String) async throws -> Int {
                let call = #"{"type": "function", "function": {"name": "\#(name)", "arguments": \#(JSONNode.string(arguments).text)}}"#
                return try await bot.send(.post, "/v1/feedback", #"{"id": "\#(asked.id)", "correction": {"tool_calls": [\#(call)]}}"#)
                    .status
            }
            #expect(
                try await [correct("other", "{}"), correct("hours", "{}"), correct("hours", #"{"day": 1, "shop": "a"}"#)] == [
                    400, 400, 200,
                ])
            let choice = try await bot.ask(Self.question, more: Self.tools)["choices", "0"]
            #expect(choice.field("finish_reason") == "tool_calls" && choice.text.contains(#""name":"hours""#), "\(choice)")
            #expect(try await !bot.ask(Self.question).isFromMemory)
            func after(_ result: String, id: String) -> String {
                """
                {"model": "m", "messages": [{"role": "user", "content": "\(Self.question)"}, {"role": "assistant", "tool_calls":
                    [{"id": "\(id)", "function": {"name": "hours", "arguments": "{}"}}]},
                    {"role": "tool", "tool_call_id": "\(id)", "content": "\(result)"}]\(Self.tools)}
                """
            }
            try await bot.say("correction", "At 6.", on: try await bot.ask(body: after("18", id: "a")).id)
            #expect(try await bot.ask(body: after("18", id: "b")).text == "At 6.")
            #expect(try await !bot.ask(body: after("19", id: "a")).isFromMemory)
            try await bot.post("/v1/memory", ["question": "Where are you?", "answer": "Here."])
            #expect(try await bot.ask("Where are you?", more: Self.tools).text == "Here.")
            #expect(try await !bot.ask("Where are you?", more: Self.tools + #", "tool_choice": "required""#).isFromMemory)
        }
    }

    @Test("a request for JSON has its own entry, and never gets an answer that breaks its schema")
    func formats() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 6.")
            let asked = try await bot.ask(Self.question, more: Self.format), json = #"{"close": 18, "open": 9}"#
            #expect(!asked.isFromMemory)
            for wrong in ["At 6.", #"{"open": 9}"#] { #expect(try await bot.say("correction", wrong, on: asked.id).status == 400) }
            #expect(
                try await bot.say("correction", json, on: asked.id).body == #"{"id":"\#(asked.id)","object":"feedback","status":"kept"}"#)
            #expect(try await [bot.ask(Self.question, more: Self.format).text, bot.ask(Self.question).text] == [json, "At 6."])
            #expect(try await bot.post("/v1/memory/\(try bot.entry(saying: json).id)", ["answer": "At 7."]).status == 400)
        }
    }

    @Test("a stream takes feedback while it runs and after it was stopped, but its stump never becomes an answer")
    func stoppedStream() async throws {
        try await SupportBot.with { bot in
            bot.engine.hold()
            let body = SupportBot.chat([Self.question], more: #", "stream": true"#), first = Mutex("")
            let response = try await bot.begin(.post, "/v1/chat/completions", Array(body.utf8)), journal = try bot.journal
            await #expect(throws: ConnectionEnded.self) {
                try await response.body.write { piece in
                    let id = try JSONNode.read(String(decoding: piece.dropFirst(6), as: UTF8.self)).field("id")
                    first.withLock { $0 = id }
                    try await journal.take(Feedback(on: id, by: "ann", at: 1, .verdict(isRight: false)))
                    throw ConnectionEnded()
                }
            }
            bot.engine.release()
            let id = first.withLock { $0 }
            try await journal.flush()
            #expect(
                try journal.store.statements().map(\.support) == [-1]
                    && journal.store.isRejected("N", for: Inquiry(joined: Self.question).topic))
            #expect(try await bot.say("verdict", "right", on: id)["remembered"] == .bool(false))
            #expect(try bot.entries.isEmpty)
            #expect(try await bot.say("correction", "At 6.", on: id).status == 200)
            #expect(try await bot.ask(Self.question).text == "At 6.")
        }
    }

    @Test("an entry's answer ends at the request's limits, and feedback on such a part leaves the whole")
    func limits() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At <|mark|> six.")
            for (more, text, reason) in [(#""max_tokens": 2"#, "At", "length"), (#""stop": "six""#, "At <|mark|> ", "stop")] {
                for verdict in ["right", "wrong"] {
                    let reply = try await bot.ask(Self.question, more: ", " + more)
                    #expect(reply.text == text && reply["choices", "0", "finish_reason"].plain == reason)
                    try await bot.say("verdict", verdict, on: reply.id)
                }
            }
            for more in [#", "n": 2"#, #", "logprobs": true"#] { #expect(try await !bot.ask(Self.question, more: more).isFromMemory) }
            #expect(try await bot.ask(Self.question, more: #", "reasoning_effort": "low""#).text == "At <|mark|> six.")
            let response = try await bot.post("/v1/responses", ["model": "m", "input": Self.question])
            #expect(response["memory", "match"].plain == "exact")
        }
    }

    @Test("a thumbs-down after a correction leaves the correction, also over a restart")
    func correctionStays() async throws {
        try await SupportBot.with { bot in
            let asked = try await bot.ask(Self.question)
            try await bot.say("correction", "At 6.", on: asked.id)
            try await bot.say("verdict", "wrong", on: asked.id)
            try await bot.restart()
            #expect(try await bot.ask(Self.question).text == "At 6.")
        }
    }

    @Test("a lesson is read back by a run as the conversation in which it was served")
    func lessons() async throws {
        try await SupportBot.with { bot in
            let more = Self.tools + #", "chat_template_kwargs": {"enable_thinking": false}"#
            try await bot.teach("Hi", "Hello", "Human: \(Self.question)", answer: "At 6.", system: "Be\n\nbrief.", more: more)
            let served = try #require(bot.engine.conversation)
            let lessons = try LessonFiles.readable(try bot.journal.store.conversationLessons(last: 9))
            let file = try PreferenceFile([UInt8](try LessonFiles.contents(of: lessons).preferences), named: "lessons")
            let trained = try #require(file.preferences.first?.question.conversation)
            #expect(trained.turns == served.turns && file.preferences.map(\.chosen) == ["At 6."])
            #expect(
                [trained.tools, trained.arguments].map { $0?.filter { !$0.isWhitespace } }
                    == [served.tools, served.arguments].map { $0?.filter { !$0.isWhitespace } })
        }
    }

    @Test("feedback on an answer by meaning makes no copy of the entry, and a rejected match is not made again")
    func byMeaning() async throws {
        try await SupportBot.with(byMeaning: true) { bot in
            try await bot.teach(Self.question, answer: "At 6.", user: "ann")
            #expect(try await !bot.ask("When do you close on Sunday?").isFromMemory)
            let near = "When do you close, please?", liked = try await bot.ask(near)
            #expect(liked.text == "At 6." && liked["memory", "match"].plain == "meaning")
            try await bot.say("verdict", "right", on: liked.id, user: "bob")
            try await bot.post("/v1/memory/\(try bot.entry(saying: "At 6.").id)", ["answer": "At 7."])
            try await bot.restart()
            let edited = try await bot.ask(near)
            #expect(try edited.text == "At 7." && bot.entries.count == 1)
            try await bot.say("verdict", "wrong", on: edited.id, user: "eve")
            #expect(try await [bot.ask(near).text, bot.ask(Self.question).text] == [SupportBot.modelsAnswer, "At 7."])
            #expect(try await bot.post("/v1/embeddings", ["model": "words", "input": "a"])["data", "0", "embedding"].items.count == 256)
        }
    }
}
