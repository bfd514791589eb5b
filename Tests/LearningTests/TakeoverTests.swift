import Autodidact
import Composition
import Foundation
import Improvement
import Learning
import Reports
import RunStore
import Serving
import TestSupport
import Testing
import Texts

@Suite("Learning an API's job")
struct TakeoverTests {
    private struct Author: Decodable {
        let name: String

        enum CodingKeys: String, CodingKey { case name = "answered_by" }
    }

    private static let system = "Name the weather."

    /// The n-th of many different mails, of which every second is about snow.
    private static func mail(_ index: Int) -> String { "Mail: \(index % 2 == 0 ? "snow" : "heat") on day \(index)" }

    /// The author of the answer to a question, its text and its id.
    private static func ask(_ server: RunningServer, _ question: String, system: String = system, user: String = "", more: String = "")
        async throws -> (
            said: String, id: String
        )
    {
        let data = try await server.send(
            "POST /v1/chat/completions", server.chat(question, system: system, #", "user": "\#(user)""# + more))
        let reply = try JSONDecoder().decode(ChatReply.self, from: data)
        let author = try JSONDecoder().decode(Author.self, from: data).name
        return ("\(author): \(reply.text)", reply.id)
    }

    private static func takingOver(_ model: String) -> (inout ServeRequest) -> Void {
        { request in
            request.fallback = model
            request.learning = LearningRequest()
            request.embeddings = "words"
            request.sure = 0.9
        }
    }

    /// Sends new mails until one on snow gets this answer; returns the number of the next mail.
    private static func send(to server: RunningServer, from first: Int, until wanted: String, more: String = "") async throws -> Int {
        var next = first
        _ = try await eventually { () -> Bool? in
            // A round is not hurried by further requests.
            if try await server.report().activity.hasPrefix("learns") { return nil }
            var said: [String] = []
            for index in next..<next + 20 { said.append(try await ask(server, mail(index), more: more).said) }
            next += 20
            return stride(from: 0, to: 20, by: 2).contains { said[$0] == wanted } ? true : nil
        }
        return next
    }

    private static func files(in folder: URL, containing word: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter {
            FileManager.default.contents(atPath: folder.appendingPathComponent($0).path)?.range(of: Data(word.utf8)) != nil
        }
    }

    @Test("it starts from nothing, takes over one job, survives a restart, forgets, and can be rolled back")
    func fromNothing() async throws {
        try await Upstream.serving { upstream, model in
            let next = try await upstream.serve(model, Self.takingOver(model)) { server in
                #expect(try await Self.ask(server, "Mail: snow in Zanzibar", user: "zoe").said == "fallback: cold")
                let next = try await Self.send(to: server, from: 0, until: "local: cold")
                #expect(try await server.report().decisions.first?.outcome == "promoted")
                #expect(try await Self.ask(server, Self.mail(next), system: "Translate it.").said == "fallback: cold")
                return next
            }
            try await upstream.serve(model, Self.takingOver(model)) { server in
                let report = try await server.json("GET /v1/learning")
                #expect(report[["fallback", "requests"]] == .number("\(next + 2)"))
                var said: [String] = []
                for index in 0..<20 { said.append(try await Self.ask(server, Self.mail(2 * index)).said) }
                #expect(said.contains("local: cold"))

                let id = try await Self.ask(server, Self.mail(4)).id
                _ = try await server.send("POST /v1/feedback", #"{"id": "\#(id)", "correction": "mild"}"#)
                #expect(try await Self.ask(server, Self.mail(4)).said == "memory: mild")
                #expect(try await Self.ask(server, Self.mail(4), system: "Translate it.").said == "fallback: cold")

                #expect(try Self.files(in: upstream.storeFolder, containing: "anzibar") != [])
                _ = try await server.send("DELETE /v1/users/zoe", "")
                #expect(try Self.files(in: upstream.storeFolder, containing: "anzibar") == [])

                while try await server.report().canRollBack { _ = try await server.send("POST /v1/learning/rollback", "") }
                for index in 10..<20 { #expect(try await Self.ask(server, Self.mail(2 * index)).said == "fallback: cold") }
            }
        }
    }

    @Test("a round learns labels within JSON, and leaves requests with another schema to the API")
    func structured() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, Self.takingOver(model)) { server in
                func format(_ values: String) -> String {
                    let schema = #"{"type": "object", "properties": {"weather": {"enum": [\#(values)]}}}"#
                    return #", "response_format": {"type": "json_schema", "json_schema": {"name": "Weather", "schema": \#(schema)}}"#
                }
                _ = try await Self.send(to: server, from: 0, until: #"local: {"weather":"cold"}"#, more: format(#""cold", "warm""#))
                for more in ["", format(#""cold", "warm", "mild""#)] {
                    for index in 0..<10 { #expect(try await Self.ask(server, Self.mail(index), more: more).said.hasPrefix("fallback")) }
                }
            }
        }
    }

    @Test("when the API changes its answers, the promise fails, and a model of the new answers takes over")
    func change() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, Self.takingOver(model)) { server in
                let next = try await Self.send(to: server, from: 0, until: "local: cold")
                upstream.reverseWeather()
                _ = try await Self.send(to: server, from: next, until: "local: warm")
                #expect(upstream.log.contains("less often than promised"))
            }
        }
    }

    @Test("a private memory trains no model, and options of other rounds are refused")
    func limits() async throws {
        try await Upstream.serving { upstream, model in
            func serving(_ change: (inout LearningRequest) -> Void) async throws -> String {
                try await upstream.serve(model) { request in
                    Self.takingOver(model)(&request)
                    var learning = LearningRequest()
                    change(&learning)
                    request.learning = learning
                } while: {
                    try await $0.report { $0.activity != "waits for feedback" }.activity
                }
            }
            let activity = try await serving { $0.isPrivate = true }
            #expect(activity.contains("trains no model"))
            let error = await #expect(throws: BadInput.self) { try await serving { $0.method = .notes } }
            #expect(error?.description.contains("--learn-by") == true)
        }
    }

    @Test("a teacher that thinks long on some rows gets the tokens, unless they are limited", arguments: [nil, 1_000])
    func reasoningTeacher(maximumTokens: Int?) async throws {
        try await Upstream.serving { upstream, model in
            let rows = (0..<120).map { Self.mail($0) + ($0 % 3 == 0 ? " (think long)\n" : "\n") }
            var request = ImprovementRequest(file: try upstream.file("mails.csv", "text\n" + rows.joined()), seconds: 600)
            request.by = .encoder
            request.embeddings = "words"
            request.instruction = Self.system
            request.teacher = model
            request.maximumTokens = maximumTokens
            _ = try await request.run(in: try upstream.store, environment: RunEnvironment(notify: upstream.environment.notify))
            let expected = maximumTokens == nil ? "has answered 120 of 120 rows" : "40 responses of the teacher reached the token limit"
            #expect(upstream.log.contains(expected), "\(upstream.log)")
        }
    }

    @Test("a teacher is checked on the user's own labels", arguments: [false, true])
    func checkedTeacher(isWrong: Bool) async throws {
        try await Upstream.serving { upstream, model in
            let rows = (0..<150).map { "\(Self.mail($0)),\($0 >= 50 ? "" : $0 % 2 == 0 ? "cold" : "warm")\n" }
            var request = ImprovementRequest(file: try upstream.file("mails.csv", "text,label\n" + rows.joined()), seconds: 600)
            request.by = .encoder
            request.embeddings = "words"
            request.teacher = model
            if isWrong { upstream.reverseWeather() }
            _ = try await request.run(in: try upstream.store, environment: RunEnvironment(notify: upstream.environment.notify))
            let expected = isWrong ? "warning: the teacher gives your label for 0 of 32" : "note: the teacher gives your label for 32 of 32"
            #expect(upstream.log.contains(expected) && upstream.log.contains("has answered 100 of 100"), "\(upstream.log)")
        }
    }

    @Test("a teacher answers rows within its calls, is not paid twice, and its answers test as agreement")
    func teacher() async throws {
        try await Upstream.serving { upstream, model in
            let rows = (0..<400).map { "\($0),\(Self.mail($0))\n" }
            var request = ImprovementRequest(file: try upstream.file("mails.csv", "id,text\n" + rows.joined()), seconds: 600)
            request.by = .encoder
            request.embeddings = "words"
            request.instruction = Self.system
            request.teacher = model
            request.calls = 120
            let result = try await request.run(in: try upstream.store)
            #expect(result.isAgreement == true && result.after.n == 24 && result.after.accuracy.value == 1)
            let calls = upstream.requests.count
            #expect(100...120 ~= calls && upstream.requests.last?.text.contains(Self.system) == true)
            _ = try await request.run(in: try upstream.store)
            #expect(upstream.requests.count == calls)

            request.calls = 400
            request.sure = 0.9
            _ = try await request.run(in: try upstream.store)
            let said = try await upstream.serve("last", { $0.fallback = model }) { server in
                var said: [String] = []
                for index in 0..<20 { said.append(try await Self.ask(server, Self.mail(2 * index)).said) }
                return said
            }
            #expect(said.contains("local: cold"))

            request.file = try upstream.file("answered.csv", "text,label\n" + (0..<50).map { "\(Self.mail($0)),cold\n" }.joined())
            let error = await #expect(throws: BadInput.self) { try await request.run(in: try upstream.store) }
            #expect(error?.description.contains("every row") == true)
        }
    }
}
