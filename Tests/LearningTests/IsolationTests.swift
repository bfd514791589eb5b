import Autodidact
import Foundation
import HTTPTypes
import Randomness
import RunStore
import TestSupport
import Testing
import Texts

@testable import Learning
@testable import Serving

@Suite("Nobody's data reaches anybody else")
struct IsolationTests {
    private static let systems = [nil, "Bank A, hidden0.", "Bank A, hidden1.", "Bank A,\n\nhidden0."]
    private static let users = [nil, "ann", "bob", "ann "]
    private static let questions = [
        "What is my balance?", "what is my balance", "What is my balance please?", "What is my credit?", "What is my limit?",
        "Bank A, hidden0.\n\nWhat is my balance?",
    ]
    private static let histories = [[], [], ["Hi", "Hello"], ["I have account 7.", "Thank you."]]

    @Test(
        "whatever random users of random applications teach reaches only its audience, as an answer and as an example",
        arguments: [false, true], [false, true])
    func law(isPrivate: Bool, byMeaning: Bool) async throws {
        try await SupportBot.with(isPrivate: isPrivate, byMeaning: byMeaning) { bot in
            var random = KeyedGenerator(key: SeedTree(root: 42)("isolation", isPrivate ? 1 : 0, byMeaning ? 1 : 0).key)
            func pick<Item>(_ items: [Item]) -> Item { items[random.index(below: items.count)] }
            var (taught, recalled, shown) = ([(system: String?, user: String?, hasAccount: Bool)](), 0, 0)
            for step in 0..<400 {
                let (system, user, turns) = (pick(Self.systems), pick(Self.users), pick(Self.histories) + [pick(Self.questions)])
                let reply = try await bot.ask(body: SupportBot.chat(turns, system: system, user: user))
                let (seen, hasAccount) = (reply.isFromMemory ? reply.text : bot.prompt, turns[0].contains("account"))
                for secret in seen.matches(of: /secret(\d+)/).compactMap({ Int($0.1) }) {
                    let owner = taught[secret]
                    let mayHave = owner.system?.collapsingSpace == system?.collapsingSpace && (!isPrivate || owner.user == user)
                    #expect(mayHave && (!owner.hasAccount || hasAccount), "step \(step): \(seen)")
                    if reply.isFromMemory { recalled += 1 } else { shown += 1 }
                }
                #expect(!seen.contains("hidden1") || system?.contains("hidden1") == true, "step \(step): \(seen)")
                switch random.index(below: 8) {
                case 0:
                    let status = try await bot.say("correction", "secret\(taught.count).", on: reply.id, user: user).status
                    #expect(status == (isPrivate && user == nil ? 400 : 200))
                    taught.append((system, user, hasAccount))
                case 1 where reply.isFromMemory: try await bot.say("verdict", pick(["right", "wrong"]), on: reply.id, user: user)
                default: break
                }
                for entry in try bot.entries where entry.standing == .onTrial { try bot.journal.store.judge(entry.id, .admitted) }
                if step % 100 == 99 { try await bot.restart() }
            }
            #expect(recalled > 10 && shown > 10, "the law was hardly tried: \(recalled) answers, \(shown) examples")
            for path in ["/v1/learning", "/v1/memory", "/v1/memory/export", "/v1/questions", "/v1/disputes"] {
                #expect(try await !bot.send(.get, path).body.contains("hidden1"), "\(path) shows a system message")
            }
            #expect(try bot.journal.store.conversationLessons(last: 100).isEmpty == isPrivate)
        }
    }

    @Test("the owner's entry serves everybody, an application or a user, as it was written")
    func audiences() async throws {
        try await SupportBot.with { bot in
            for (answer, system, user) in [("all", nil, nil), ("plain", "", nil), ("shop", "Shop", nil), ("ann", nil, "ann")]
                as [(String, String?, String?)]
            {
                try await bot.post("/v1/memory", ["question": "Who is this for?", "answer": answer, "system": system, "user": user])
            }
            for (answer, system, user) in [("all", "Bank", "bob"), ("plain", nil, nil), ("shop", "Shop", "bob"), ("ann", "Shop", "ann")]
                as [(String, String?, String?)]
            {
                #expect(try await bot.ask("Who is this for?", system: system, user: user).text == answer)
            }
        }
    }

    @Test("entries that users taught their application serve only those users once the memory is private, and private ones stay so")
    func switching() async throws {
        try await SupportBot.with { bot in
            try await bot.teach("What is my balance?", answer: "9250", user: "ann")
            bot.isPrivate = true
            try await bot.restart()
            #expect(try await bot.ask("What is my balance?", user: "ann").text == "9250")
            #expect(try await !bot.ask("What is my balance?", user: "bob").isFromMemory)
            #expect(try bot.journal.store.tally().waiting == 0)
            let asked = try await bot.ask("What is my credit?", user: "ann")
            #expect(try await bot.say("correction", "0", on: asked.id, user: "bob").status == 403)
            #expect(try await bot.say("correction", "500", on: asked.id).status == 200)
            bot.isPrivate = false
            try await bot.restart()
            #expect(try await bot.ask("What is my credit?", user: "ann").text == "500")
            #expect(try await !bot.ask("What is my credit?", user: "bob").isFromMemory)
            #expect(try bot.journal.store.conversationLessons(last: 9).map(\.answer) == ["9250"])
        }
    }

    @Test("the prefix cache is shared up to the end of an application's system message, and no further")
    func cacheScopes() async throws {
        try await SupportBot.with { bot in
            func scopes(_ system: String, _ user: String?) async throws -> [CacheScope] {
                try await bot.ask("My secret", system: system, user: user)
                return try #require(bot.engine.last).cacheScopes
            }
            let (ann, bob, other) = (try await scopes("Shop", "ann"), try await scopes("Shop", "bob"), try await scopes("Shop!", "ann"))
            #expect(ann[0] == bob[0] && ann[1] != bob[1] && ann[1].start == "s:Shop\nu:".utf8.count && ann[0] != other[0])
            #expect(try await scopes("Shop", nil) == [ann[0]])
        }
    }

    @Test("with an owner's token, the token that chats gives feedback and opens none of the owner's routes")
    func ownerToken() async throws {
        try await SupportBot.with { bot in
            try await bot.teach("When do you close?", answer: "At 6.")
            (bot.token, bot.options.ownerToken) = (try Secret("chat", from: .environment("A")), try Secret("own", from: .environment("B")))
            try await bot.restart()
            let (chat, own) = (["Authorization": "Bearer chat"], ["Authorization": "Bearer own"])
            let routes: [(HTTPRequest.Method, String)] = [
                (.get, "learning"), (.get, "learning/events"), (.post, "learning/rollback"), (.get, "memory"), (.post, "memory"),
                (.patch, "memory/1"), (.delete, "memory/1"), (.post, "memory/try"), (.post, "memory/import"), (.get, "memory/export"),
                (.get, "questions"), (.delete, "questions/a"), (.get, "disputes"), (.post, "disputes/a"), (.get, "changes"),
                (.post, "changes/1/undo"), (.delete, "users/ann"),
            ]
            for (method, path) in routes {
                #expect(try await bot.send(method, "/v1/" + path, "{}", chat).status == 403, "\(path)")
                #expect(try await bot.send(method, "/v1/" + path, "{}").status == 401, "\(path)")
            }
            for token in [chat, own] {
                let asked = try await bot.send(.post, "/v1/chat/completions", SupportBot.chat(["When do you close?"]), token)
                #expect(try await bot.send(.post, "/v1/feedback", #"{"id": "\#(asked.id)", "rating": 1}"#, token).status == 200)
            }
            // A proxy may pass on any name, since a token keeps other sites out.
            #expect(try await bot.send(.get, "/v1/memory", "", own.merging(["Host": "bot.example"]) { $1 })["0", "answer"].plain == "At 6.")
        }
    }

    @Test("pages of an allowed origin chat and give feedback, and no page of another site reads the memory")
    func origins() async throws {
        try await SupportBot.with { bot in
            bot.options.origins = try AllowedOrigins(["HTTPS://Shop.example:443/"])
            try await bot.restart()
            let (shop, body) = (["Origin": "https://shop.example", "Sec-Fetch-Site": "cross-site"], SupportBot.chat(["Hello"]))
            let asking = ["Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "content-type"]
            for (origin, path, isAllowed) in [("shop", "feedback", true), ("other", "feedback", false), ("shop", "memory", false)] {
                let reply = try await bot.send(.options, "/v1/" + path, "", asking.merging(["Origin": "https://\(origin).example"]) { $1 })
                #expect((reply.status == 200) == isAllowed && (reply.headers[.accessControlAllowOrigin] != nil) == isAllowed)
            }
            let asked = try await bot.send(.post, "/v1/chat/completions", body, shop)
            #expect(asked.headers[.accessControlAllowOrigin] == "https://shop.example" && asked.headers[.vary] == "Origin")
            #expect(try await bot.send(.post, "/v1/feedback", #"{"id": "\#(asked.id)", "rating": 1}"#, shop).status == 200)
            #expect(try await bot.send(.get, "/v1/memory", "", shop).headers[.accessControlAllowOrigin] == nil)
            #expect(try await bot.send(.post, "/v1/memory/import", "question,answer\na,b", shop).status == 403)
            let rebound = ["Host": "other.example", "Origin": "http://other.example"]
            #expect(try await bot.send(.post, "/v1/chat/completions", body, rebound).status == 421)
            #expect(try await bot.send(.post, "/v1/chat/completions", body, ["Host": "other.example"]).status == 200)
            #expect(throws: AllowedOrigins.Malformed.self) { try AllowedOrigins(["shop.example"]) }
        }
    }
}
