import Autodidact
import Composition
import Foundation
import Learning
import Testing
import Texts

@Suite("A server that learns rules or rewrites in front of an API")
struct CorrectionServingTests {
    private static func learning(by method: LearningMethod, _ change: (inout LearningRequest) -> Void = { _ in }) -> LearningRequest {
        var learning = LearningRequest()
        learning.method = method
        change(&learning)
        return learning
    }

    @Test("corrections become one rule for the questions of its topic, which goes if a user is forgotten")
    func rules() async throws {
        try await Upstream.serving { upstream, model in
            let learning = Self.learning(by: .rules) { ($0.lessonsPerRound, $0.settings) = (100, ["recipe.problems=16"]) }
            try await upstream.serve(model, { $0.learning = learning }) { server in
                for number in 100..<200 { try await server.correct("parcel \(number)", to: "K-\(number)", user: "user\(number % 10)") }
                let report = try await server.report { !$0.decisions.isEmpty }
                #expect(report.decisions.map(\.outcome) == ["promoted"], "\(report.decisions)")
                #expect(try upstream.store.notebook(of: "last").notes(of: .rule).map(\.text) == [Upstream.written])
                #expect(try await server.ask("parcel 777").text == "K-777")
                #expect(try await server.ask("letter 777").text == "no idea")
                #expect(try await server.ask("parcel 777", system: "A bank.").text == "no idea")
                _ = try await server.send("DELETE /v1/users/user3", "{}")
                #expect(try await server.ask("parcel 778").text == "no idea")
            }
        }
    }

    @Test("the API gets the rewritten question, also after a restart, and the server makes no calls of its own")
    func rewrites() async throws {
        try await Upstream.serving { upstream, model in
            let learning = Self.learning(by: .rewrites) { $0.usesMemory = false }
            try await upstream.serve(model, { $0.learning = learning }) { server in
                let before = upstream.requests.count
                for user in ["ann", "bob", "cy"] {
                    for (question, verdict) in [("wheres my stuff", "wrong"), ("track my parcel", "right")] {
                        let id = try await server.ask(question, user: user).id
                        _ = try await server.send("POST /v1/feedback", #"{"id": "\#(id)", "verdict": "\#(verdict)"}"#)
                    }
                }
                #expect(try await server.json("GET /v1/rewrites").items.map { $0.field("to") } == ["track my parcel"])
                #expect(try await server.json("GET /v1/learning").field("rewrites") == "1" && upstream.requests.count == before + 6)
            }
            try await upstream.serve(model, { $0.learning = learning }) { server in
                let reply = try await server.json("POST /v1/chat/completions", server.chat("Where's my stuff?", system: nil, ""))
                #expect(reply[["rewrite"]]?.field("to") == "track my parcel")
                #expect(upstream.requests.last?[["messages"]]?.items.map { $0.field("content") } == ["track my parcel"])
            }
        }
    }

    @Test("options that rewrites cannot obey are refused")
    func refused() async throws {
        try await Upstream.serving { upstream, model in
            let changes: [(String, (inout LearningRequest) -> Void)] = [
                ("--private-memory", { $0.isPrivate = true }), ("--learn-after", { $0.lessonsPerRound = 5 }),
                ("--learn-set", { $0.settings = ["recipe.problems=16"] }), ("--learn-calls", { $0.calls = 200 }),
            ]
            for (option, change) in changes {
                let learning = Self.learning(by: .rewrites, change)
                let error = await #expect(throws: BadInput.self) {
                    try await upstream.serve(model, { $0.learning = learning }) { $0.model }
                }
                #expect(error?.description.contains(option) == true)
            }
        }
    }
}
