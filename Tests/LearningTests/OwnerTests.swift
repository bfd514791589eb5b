import Autodidact
import Foundation
import HTTPTypes
import RunStore
import TestSupport
import Testing
import Texts

@testable import Learning

@Suite("The owner is in charge of the memory")
struct OwnerTests {
    private static let question = "When do you close?"

    @Test("the owner's entry overrules users in all applications, and their feedback then only lists the question as disliked")
    func overruling() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 5.", system: "Shop")
            let written = try await bot.post("/v1/memory", ["question": "when do you close", "answer": "At 6."])
            #expect(try written["origin"].plain == "owner" && bot.entries.map(\.answer) == ["At 6."])
            let asked = try await bot.ask(Self.question, system: "Shop")
            #expect(try await bot.say("correction", "At 7.", on: asked.id, user: "eve")["remembered"] == .bool(false))
            #expect(try await bot.ask(Self.question, system: "Shop").text == "At 6.")
            #expect(try await bot.list("/v1/questions?kind=disliked").map { $0.field("correction") } == ["At 7."])
            #expect(try bot.journal.store.conversationLessons(last: 9).map(\.answer) == ["At 6."])
            try await bot.send(.delete, "/v1/memory/\(written.id)")
            #expect(try await !bot.ask(Self.question, system: "Shop").isFromMemory)
        }
    }

    @Test(
        "a bad entry is refused with its field",
        arguments: [
            (#"{"answer": "a"}"#, "'question'"), (#"{"question": "q", "answer": " "}"#, "'answer'"),
            (#"{"question": "q", "answer": "a", "application": "shop"}"#, "'application'"),
            (#"{"question": "q", "answer": "a", "user": ""}"#, "'user'"), (#"{"question": "q", "answer": "a", "scope": 1}"#, "'scope'"),
        ])
    func refused(body: String, field: String) async throws {
        try await SupportBot.with { bot in
            let reply = try await bot.send(.post, "/v1/memory", body)
            #expect(try reply.status == 400 && reply.body.contains(field) && bot.entries.isEmpty, "\(reply.body)")
        }
    }

    @Test("unanswered questions are listed by frequency over all spellings, until the memory answers them")
    func unanswered() async throws {
        try await SupportBot.with { bot in
            for question in ["Where are you?", Self.question, "when do you close", "WHEN DO YOU CLOSE?!"] { try await bot.ask(question) }
            #expect(try await bot.list("/v1/questions").map { $0.field("count") } == ["3", "1"])
            try await bot.post("/v1/memory", ["question": Self.question, "answer": "At 6."])
            let open = try await bot.list("/v1/questions")
            #expect(open.map { $0.field("question") } == ["Where are you?"])
            #expect(try await bot.post("/v1/memory/try", ["question": "when do you close"])["entry", "answer"].plain == "At 6.")
            #expect(try await bot.list("/v1/memory?text=at+6%2C+CLOS").count == 1)
            #expect(try await bot.send(.delete, "/v1/questions/\(open[0].field("id"))").status == 200)
            #expect(try await bot.list("/v1/questions").isEmpty)
            #expect(try SupportBot.files(in: bot.folder, containing: "are you") == [])
        }
    }

    @Test("a dispute shows its sides, and the owner settles it")
    func disputes() async throws {
        try await SupportBot.with { bot in
            let asked = try await bot.ask(Self.question, system: "Shop")
            for (user, answer) in [("ann", "At 5."), ("bob", "At 6.")] { try await bot.say("correction", answer, on: asked.id, user: user) }
            let dispute = try #require(try await bot.list("/v1/disputes").first)
            #expect(try dispute[["answers"]]?.items.map { $0.field("answer") } == ["At 5.", "At 6."] && bot.entries.isEmpty)
            try await bot.post("/v1/disputes/\(dispute.field("id"))", ["answer": "At 6."])
            #expect(
                try await [bot.ask(Self.question, system: "Shop").text, bot.ask(Self.question).text] == ["At 6.", SupportBot.modelsAnswer])
            #expect(try await bot.journal.report().disputed == 0)
        }
    }

    @Test("an export restores every entry with its audience and conversation, and no cell of it is a formula", arguments: ["csv", "jsonl"])
    func roundTrip(format: String) async throws {
        try await SupportBot.with { bot in
            try await bot.teach("=1+1", answer: "-2; \"or\"\nnot", system: "Shop")
            try await bot.teach("Tell me about Basic.", "It is small.", "How much is it?", answer: "007")
            try await bot.post("/v1/memory", ["question": "Wann schließt ihr?", "answer": "5.0", "user": "ann"])
            let file = try await bot.send(.get, "/v1/memory/export?format=\(format)").body
            #expect(format != "csv" || file.contains("'=1+1"))
            try await SupportBot.with { other in
                let summary = try await other.send(.post, "/v1/memory/import", file)
                let both = try [other, bot].map { try $0.entries.map { [$0.topic.digest, $0.question, $0.answer] } }
                #expect(summary["added"].plain == "3" && both[0] == both[1], "\(both)")
            }
        }
    }

    @Test(
        "a bad file changes nothing, and the error names its place",
        arguments: [
            ("question,answer\nA?,1\na,2\n", "faq:3: 'answer' differs from that of the same question in line 2"),
            ("question,answer\nA?,1\n,2\n", "faq:3: 'question' is empty"), ("ask,tell\nA?,1\n", "faq"),
            ("{\"question\": \"a\", \"answer\": \"b\"}\n{\"question\": \n", "faq:2"), ("", "faq"),
        ])
    func badFile(file: String, message: String) async throws {
        try await SupportBot.with { bot in
            let reply = try await bot.send(.post, "/v1/memory/import?name=faq", file)
            #expect(try reply.status == 400 && reply["error", "message"].plain.hasPrefix(message) && bot.entries.isEmpty, "\(reply.body)")
        }
    }

    @Test("an import is undone to the entries before it, except for those that were edited since")
    func undoneImport() async throws {
        try await SupportBot.with { bot in
            try await bot.teach("Where are you?", answer: "In town.")
            try await bot.post("/v1/memory", ["question": Self.question, "answer": "At 5."])
            let file = "Question;Answer\n\(Self.question);At 6.\nWhere are you?;Here.\nWho are you?;A shop.\nWhy?;So.\nWhat?;\n"
            let summary = try await bot.send(.post, "/v1/memory/import", file)
            #expect(["added", "replaced", "skipped"].map { summary.at([$0]).plain } == ["3", "1", "1"], "\(summary.body)")
            try await bot.post("/v1/memory/\(try bot.entry(saying: "So.").id)", ["answer": "Because."])
            #expect(try await bot.post("/v1/changes/\(summary["change"].plain)/undo")["state"].plain == "undone")
            #expect(try bot.entries.map(\.answer).sorted() == ["At 5.", "Because.", "In town."])
            #expect(try await bot.post("/v1/changes/\(summary["change"].plain)/undo").status == 409)
        }
    }

    @Test("a change of needs drops entries only on the owner's word, in its own application, and can be undone")
    func drift() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 6.", system: "Other")
            for (numbers, euros) in [(0..<30, 1), (0..<15, 2)] {
                for number in numbers { try await bot.teach("What is price \(number)?", answer: "\(euros) euros", user: "u\(number % 6)") }
            }
            let change = try #require(try bot.journal.store.weigh(at: 100).first)
            try await bot.restart()
            let before = try bot.entries
            #expect(change.kind == .drift && change.state == .proposed && change.entries >= 12 && before.count == 31)
            try await bot.post("/v1/changes/\(change.id)/apply")
            #expect(try bot.entries.count == 31 - change.entries && bot.entries.count { $0.answer == "2 euros" } == 15)
            #expect(try await bot.ask(Self.question, system: "Other").text == "At 6.")
            try await bot.post("/v1/changes/\(change.id)/undo")
            #expect(try bot.entries.map { "\($0.id) \($0.answer)" } == before.map { "\($0.id) \($0.answer)" })
            for _ in 0..<5 { try await bot.teach("What is price 1?", answer: "2 euros", user: "u1") }
            #expect(try bot.journal.store.weigh(at: 200).isEmpty)
        }
    }

    @Test("a user whom others contradict stops teaching, and loses more than a few entries only on the owner's word", arguments: [1, 9])
    func distrust(entries: Int) async throws {
        try await SupportBot.with { bot in
            for number in 0..<entries { try await bot.teach("Who is in room \(number)?", answer: "junk", user: "mal") }
            for number in 0..<7 {
                let asked = try await bot.ask("Where is room \(number)?")
                for user in ["mal", "ann", "bob", "eve"] {
                    try await bot.say("correction", user == "mal" ? "junk" : "floor \(number)", on: asked.id, user: user)
                }
            }
            let change = try #require(try bot.journal.store.weigh(at: 100).first)
            #expect(change.kind == .distrust && change.entries == entries && change.state == (entries == 1 ? .applied : .proposed))
            #expect(try bot.journal.store.conversationLessons(last: 99).allSatisfy { $0.answer != "junk" })
            #expect(try await bot.say("correction", "junk", on: try await bot.ask("New?").id, user: "mal")["remembered"] == .bool(false))
            try await bot.post("/v1/changes/\(change.id)/apply")
            #expect(try bot.entries.count == 7)
            try await bot.post("/v1/changes/\(change.id)/undo")
            #expect(try bot.entries.count == 7 + entries)
        }
    }

    @Test("a forgotten entry leaves no word on disk: not in other spellings, answers by meaning, imports or later turns")
    func forgottenEntry() async throws {
        try await SupportBot.with(byMeaning: true) { bot in
            try await bot.teach(Self.question, answer: "At 6.")
            try await bot.teach("What is the zebra password?", answer: "quokka1", user: "ann")
            let (spelled, near) = (try await bot.ask("what is the zebra password"), try await bot.ask("What is the zebra password please?"))
            for reply in [spelled, near] { try await bot.say("verdict", "right", on: reply.id, user: "bob") }
            try await bot.teach("What is the zebra password please?", "quokka1", "Thanks, and the door?", answer: "Open.")
            try await bot.teach(
                "What is the zebra password?", answer: #"{"a": "quokka3"}"#, more: #", "response_format": {"type": "json_object"}"#)
            try await bot.send(.post, "/v1/memory/import", "question,answer\nWhat is the zebra password?,quokka2\n")
            try await bot.ask("What is the zebra password?", "quokka2", "Thanks!")
            #expect(try await bot.send(.delete, "/v1/memory/\(try bot.entry(saying: "quokka2").id)").status == 200)
            for word in ["zebra", "quokka"] { #expect(try SupportBot.files(in: bot.folder, containing: word) == []) }
            #expect(try await !bot.ask("What is the zebra password please?").isFromMemory)
            // The entry of a later turn stays, and still answers its conversation.
            #expect(try bot.entries.map(\.answer) == ["Open.", "At 6."])
            #expect(try await bot.ask("What is the zebra password please?", "quokka1", "Thanks, and the door?").text == "Open.")
            #expect(try bot.journal.store.conversationLessons(last: 9).map(\.answer) == ["At 6."])
        }
    }

    @Test("a forgotten user leaves no word on disk, and others keep their entries", arguments: [false, true])
    func forgottenUser(isPrivate: Bool) async throws {
        try await SupportBot.with(isPrivate: isPrivate) { bot in
            let user = "zebra/ann"
            try await bot.teach("Where are you?", answer: "Here.", user: "bob")
            try await bot.say("verdict", "right", on: try await bot.ask("Where are you?", user: user).id, user: user)
            try await bot.teach("Is card zebra1 valid?", answer: "Yes.", system: "The customer is zebra2.", user: user)
            try await bot.post("/v1/memory/\(try bot.entry(saying: "Yes.").id)", ["answer": "No."])
            try await bot.teach(Self.question, answer: "Ask zebra3.", user: user)
            let told = try await bot.ask(Self.question, user: "bob")
            if told.isFromMemory { try await bot.say("verdict", "right", on: told.id, user: "bob") }
            try await bot.ask(Self.question, told.text, "Thanks!", user: "bob")
            #expect(try await bot.send(.delete, "/v1/users/zebra%2Fann").status == 200)
            #expect(try SupportBot.files(in: bot.folder, containing: "zebra") == [] && bot.entries.map(\.answer) == ["Here."])
            #expect(try await bot.send(.delete, "/v1/users/zebra%2Fann").status == 404)
        }
    }

    @Test("a forgotten user's corrections go also if they were anonymous or replaced, and the same correction for another user stays")
    func forgottenCorrections() async throws {
        try await SupportBot.with { bot in
            let (first, second) = (try await bot.ask("What is the code?", user: "ann"), try await bot.ask("What is the pin?"))
            try await bot.say("correction", "zebra1", on: first.id)
            try await bot.say("correction", "zebra2", on: second.id, user: "ann")
            for question in ["What is the code?", "What is the pin?"] {
                #expect(try await bot.ask(question, user: "bob").text.hasPrefix("zebra"))
            }
            try await bot.say("correction", "None.", on: second.id, user: "ann")
            for asked in [try await bot.ask(Self.question, user: "bob"), try await bot.ask(Self.question, user: "ann")] {
                try await bot.say("correction", "At 6.", on: asked.id, user: "agent")
            }
            try await bot.send(.delete, "/v1/users/ann")
            #expect(try SupportBot.files(in: bot.folder, containing: "zebra") == [] && bot.entries.map(\.answer) == ["At 6."])
        }
    }

    @Test("a later turn in which the model has repeated a forgotten answer loses its response")
    func forgottenEcho() async throws {
        try await SupportBot.with { bot in
            let written = try await bot.post("/v1/memory", ["question": "What is the password?", "answer": "idea"])
            let later = try await bot.ask("What is the password?", "idea", "Say again?")
            try await bot.send(.delete, "/v1/memory/\(written.id)")
            #expect(try later.text.contains("idea") && SupportBot.files(in: bot.folder, containing: "idea") == [])
        }
    }

    @Test("a disliked message within a conversation is forgotten with its later turns")
    func forgottenMessage() async throws {
        try await SupportBot.with { bot in
            try await bot.say("verdict", "wrong", on: try await bot.ask("I lost my card", "Which?", "It is zebra1").id)
            try await bot.ask("I lost my card", "Which?", "It is zebra1", SupportBot.modelsAnswer, "Hello?")
            let listed = try #require(try await bot.list("/v1/questions?kind=disliked").first)
            try await bot.send(.delete, "/v1/questions/\(listed.field("id"))")
            #expect(try SupportBot.files(in: bot.folder, containing: "zebra") == [])
        }
    }

    @Test("a new answer for everybody reaches the entries that the owner had only edited, and names those written for an application")
    func widerAnswer() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 4.", system: "Shop")
            try await bot.post("/v1/memory/\(try bot.entry(saying: "At 4.").id)", ["answer": "At 5."])
            let own = try await bot.post("/v1/memory", ["question": Self.question, "answer": "Never.", "system": "Bar"])
            let summary = try await bot.send(.post, "/v1/memory/import", "question,answer,format\n\(Self.question), At 6.,text\n")
            #expect(
                try await [bot.ask(Self.question, system: "Shop").text, bot.ask(Self.question, system: "Bar").text] == ["At 6.", "Never."])
            #expect(summary["notes", "0"].plain.hasSuffix(": \(own.id)"))
            try await bot.post("/v1/changes/\(summary["change"].plain)/undo")
            #expect(try await bot.ask(Self.question, system: "Shop").text == "At 5.")
            #expect(try await bot.post("/v1/memory", ["question": Self.question, "answer": "At 7."])["exceptions", "0"].plain == own.id)
            #expect(try await bot.ask(Self.question, system: "Shop").text == "At 7.")
        }
    }

    @Test("private entries are passed over while the owner has an entry of their question, and outlast it")
    func privateEntriesStay() async throws {
        try await SupportBot.with(isPrivate: true, byMeaning: true) { bot in
            try await bot.teach("What is my balance?", answer: "9250", user: "ann")
            let written = try await bot.post("/v1/memory", ["question": "What is my balance?", "answer": "Log in."])
            for question in ["What is my balance?", "What is my balance please?"] {
                #expect(try await bot.ask(question, user: "ann").text == "Log in.")
            }
            try await bot.send(.delete, "/v1/memory/\(written.id)")
            #expect(try await bot.ask("What is my balance?", user: "ann").text == "9250")
        }
    }

    @Test("one user's flood of corrections does not push out an answer that many have confirmed")
    func flood() async throws {
        try await SupportBot.with { bot in
            try await bot.teach(Self.question, answer: "At 6.", user: "ann")
            for user in ["bob", "cy", "dan"] { try await bot.say("verdict", "right", on: try await bot.ask(Self.question).id, user: user) }
            for number in 0..<140 { try await bot.teach(Self.question, answer: "Never \(number)", user: "mal") }
            #expect(try await bot.ask(Self.question).text == "At 6.")
        }
    }

    @Test("the rate limit counts only feedback that was kept, and Retry-After is the time until more is")
    func rateLimit() {
        var limit = FeedbackLimit()
        for number in 0..<FeedbackLimit.perMinute { #expect(limit.admit("ann", at: Double(number) / 100) == nil) }
        #expect([10, 10, 59.5].map { limit.admit("ann", at: $0) } == [50, 50, 1] && limit.admit("bob", at: 59.5) == nil)
        #expect(limit.admit("ann", at: 60) == nil && limit.admit("ann", at: 60) == 1)
        limit.refund("ann", at: 60)
        #expect(limit.admit("ann", at: 60) == nil)
    }
}
