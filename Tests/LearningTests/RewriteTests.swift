import Autodidact
import Foundation
import HTTPTypes
import RunStore
import TestSupport
import Testing
import Texts

@testable import Learning

@Suite("rewrites of a server that learns")
struct RewriteTests {
    private static let (failing, good) = ("Gimme ur hours", "When does the zanzibar shop close?")

    /// Runs a test on a server at which three users have disliked the answer to `failing`, and then succeeded with `good`.
    private static func planted(isPrivate: Bool = false, _ body: (SupportBot) async throws -> Void) async throws {
        try await SupportBot.with(isPrivate: isPrivate) { bot in
            try await bot.restartRewriting()
            for user in ["ann", "bob", "cy"] {
                try await bot.say("verdict", "wrong", on: try await bot.ask(failing, user: user).id, user: user)
                try await bot.ask(failing, SupportBot.modelsAnswer, good, user: user)
            }
            #expect(try await bot.rewrites.isEmpty)
            bot.clock.advance(by: .seconds(121))
            try await body(bot)
        }
    }

    @Test("a planted rewrite is listed, reaches the model in any spelling, shows in the reply, and survives a restart")
    func found() async throws {
        try await Self.planted { bot in
            let listed = try #require(try await bot.rewrites.first)
            #expect(["from", "to", "state", "users"].map(listed.field) == [Self.failing, Self.good, "active", "3"])
            try await bot.restartRewriting()
            #expect(try await bot.rewrites == [listed])
            #expect(try await bot.ask("gimme UR hours!", user: "dee")["rewrite", "to"].plain == Self.good)
            #expect(bot.prompt.contains(Self.good) && !bot.prompt.contains("hours"))
            let streamed = try await bot.send(.post, "/v1/chat/completions", SupportBot.chat([Self.failing], more: #", "stream": true"#))
            let response = try await bot.post("/v1/responses", ["model": "m", "input": Self.failing])
            #expect(streamed.body.contains(#""rewrite":"#) && response["rewrite", "to"].plain == Self.good)
        }
    }

    @Test("the memory sees the rewritten question, unless it has the question as it was asked")
    func memory() async throws {
        try await Self.planted { bot in
            try await bot.post("/v1/memory", ["question": Self.good, "answer": "At 6."])
            try #require(try await bot.rewrites.count == 1)
            let rewritten = try await bot.ask(Self.failing, user: "dee")
            #expect(rewritten.text == "At 6." && rewritten["rewrite"] != .null)
            try await bot.say("verdict", "wrong", on: rewritten.id, user: "dee")
            #expect(try await bot.ask(Self.good).text == "At 6.")
            try await bot.post("/v1/memory", ["question": Self.failing, "answer": "From 9 to 6."])
            let own = try await bot.ask(Self.failing, user: "eve")
            #expect(own.text == "From 9 to 6." && own["rewrite"] == .null)
        }
    }

    @Test("requests of other applications, and those with a format, stay as they are")
    func audiences() async throws {
        try await Self.planted { bot in
            try #require(try await bot.rewrites.count == 1)
            #expect(try await bot.ask(Self.failing, system: "A bank.", user: "ann")["rewrite"] == .null && !bot.prompt.contains("zanzibar"))
            let format = #", "response_format": {"type": "json_object"}, "max_tokens": 8"#
            #expect(try await bot.ask(Self.failing, more: format)["rewrite"] == .null && !bot.prompt.contains("zanzibar"))
        }
    }

    @Test("private sessions are no evidence")
    func privateSessions() async throws {
        try await Self.planted(isPrivate: true) { bot in
            bot.isPrivate = false
            try await bot.restartRewriting()
            #expect(try await bot.rewrites.isEmpty)
        }
    }

    @Test("a rewrite with which three users fail is withdrawn, also after a restart")
    func withdrawn() async throws {
        try await Self.planted { bot in
            for user in ["dee", "eve", "fay"] {
                try #require(try await bot.rewrites.map { $0.field("state") } == ["active"])
                try await bot.say("verdict", "wrong", on: try await bot.ask(Self.failing, user: user).id, user: user)
            }
            try await bot.restartRewriting()
            #expect(try await bot.rewrites.map { $0.field("state") } == ["withdrawn"])
            #expect(try await bot.ask(Self.failing)["rewrite"] == .null && bot.prompt.contains(Self.failing))
        }
    }

    @Test("forgetting a supporter, the question or the target ends a rewrite at once", arguments: ["user", "question", "target"])
    func forgotten(subject: String) async throws {
        try await Self.planted { bot in
            let question = try #require(try await bot.rewrites.first).field("question")
            try await bot.ask(Self.failing, user: "dee")
            let target = Topic(Self.good, for: Audience()).wording
            let path = subject == "user" ? "/v1/users/ann" : "/v1/questions/" + (subject == "question" ? question : target)
            try #require(try await bot.send(.delete, path, "{}").status == 200)
            #expect(try await bot.ask(Self.failing)["rewrite"] == .null)
            if subject == "target" { #expect(try SupportBot.files(in: bot.folder, containing: "zanzibar").isEmpty) }
        }
    }

    @Test("a server that does not rewrite says so")
    func absent() async throws {
        try await SupportBot.with { bot in
            let reply = try await bot.send(.get, "/v1/rewrites")
            #expect(reply.status == 404 && reply.body.contains("--learn-by rewrites"))
        }
    }
}

extension SupportBot {
    fileprivate func restartRewriting() async throws {
        try await restart()
        try journal.attach(LiveRewrites(try journal.writer, log: try RewriteLog(folder: folder)))
    }

    fileprivate var rewrites: [JSONNode] { get async throws { try await list("/v1/rewrites") } }
}
