import Autodidact
import Composition
import Foundation
import Learning
import RunStore
import Serving
import Testing
import Texts

@Suite("A server that learns notes")
struct NoteLearningTests {
    private static let (shop, bank) = ("You work at a shop.", "You work at a bank.")

    private static func learning(after lessons: Int = 100, calls: Int? = nil, _ settings: [String]) -> LearningRequest {
        var learning = LearningRequest(lessonsPerRound: lessons, settings: ["recipe.problems=16"] + settings)
        learning.calls = calls
        return learning
    }

    /// Corrects the answers to a hundred questions of the shop, as ten users.
    private static func teach(_ server: RunningServer) async throws {
        for number in 100..<200 {
            try await server.correct("parcel \(number)", to: "K-\(number)", system: shop, user: "user\(number % 10)")
        }
    }

    private static func notes(_ server: RunningServer, of system: String) async throws -> String {
        let path = "GET /v1/learning/notes?application=" + Audience.application(withSystem: [system])
        return String(decoding: try await server.send(path, ""), as: UTF8.self)
    }

    @Test("corrections become the notes of their application alone, survive a restart, and can be rolled back")
    func learns() async throws {
        try await Upstream.serving { upstream, model in
            let learning = Self.learning(calls: 100, ["recipe.rounds=0"])
            let report = try await upstream.serve(model, { $0.learning = learning }) { server in
                let before = upstream.requests.count + 101
                try await server.correct("parcel 1", to: "B-1", system: Self.bank)
                try await Self.teach(server)
                let report = try await server.report { !$0.decisions.isEmpty }
                #expect(report.decisions.map(\.outcome) == ["promoted"] && upstream.requests.count - before <= 100, "\(report.decisions)")
                #expect(try await server.ask("parcel 777", system: Self.shop).text == "K-777")
                for other in [Self.bank, nil] { #expect(try await server.ask("parcel 777", system: other).text == "no idea") }
                let (asked, remembered) = (upstream.requests.count, try await server.ask("parcel 1", system: Self.bank).text)
                #expect(remembered == "B-1" && upstream.requests.count == asked)
                let notes = try await Self.notes(server, of: Self.shop)
                #expect(try notes == upstream.store.notebook(of: "last").text && !notes.contains("B-1"))
                #expect(try await server.json("GET /v1/learning")[["notes"]]?.text.contains("## Example") == true)
                return report
            }
            #expect(upstream.log.contains("at most 100 calls"))
            #expect(try SupportBot.files(in: upstream.storeFolder, containing: Upstream.key) == [])
            let error = await #expect(throws: BadInput.self) { try await upstream.serve("last") { $0.model } }
            #expect(error?.description.contains("only rounds") == true)
            let edited = try upstream.file("edited.md", "## Instruction\nUse the prefix Q-.\n")
            try await upstream.serve(model, { $0.learning = learning }) { server in
                let weights = try await server.report().weights, answer = try await server.ask("parcel 778", system: Self.shop).text
                #expect(weights == report.weights && answer == "K-778")
            }
            try await upstream.serve(model, { ($0.learning, $0.notes) = (learning, edited) }) { server in
                for expected in ["Q-779", "K-779", "Q-779"] {
                    #expect(try await server.ask("parcel 779", system: Self.shop).text == expected)
                    _ = try await server.exchange("POST /v1/learning/rollback", "")
                }
                #expect(try await server.report().canRollBack == false)
            }
        }
    }

    @Test("forgetting a user removes their examples from served and stored notes, and private memory those of all users")
    func forgetsExamples() async throws {
        try await Upstream.serving { upstream, model in
            var learning = Self.learning(["recipe.rounds=0"])
            try await upstream.serve(model, { $0.learning = learning }) { server in
                try await Self.teach(server)
                _ = try await server.report { !$0.decisions.isEmpty }
                let before = try Notebook(text: try await Self.notes(server, of: Self.shop), file: "").notes
                let own = before.filter { $0.topic.hasSuffix("3") }
                _ = try await server.send("DELETE /v1/users/user3", "")
                let after = try Notebook(text: try await Self.notes(server, of: Self.shop), file: "").notes
                #expect(!own.isEmpty && !after.isEmpty && Set(after) == Set(before).subtracting(own))
                for note in own { #expect(try SupportBot.files(in: upstream.storeFolder, containing: note.topic) == []) }
                #expect(try await server.ask("parcel 777", system: Self.shop).text == "K-777")
            }
            learning.isPrivate = true
            let answer = try await upstream.serve(model, { $0.learning = learning }) {
                try await $0.ask("parcel 9", system: Self.shop).text
            }
            #expect(answer == "no idea")
        }
    }

    @Test("an example leaves the notes if its lesson is changed")
    func withdraws() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, { $0.learning = Self.learning(["recipe.rounds=0"]) }) { server in
                try await Self.teach(server)
                _ = try await server.report { !$0.decisions.isEmpty }
                let before = try Notebook(text: try await Self.notes(server, of: Self.shop), file: "").notes
                let example = try #require(before.first)
                try await server.correct(example.topic, to: "gone", system: Self.shop, user: "user\(example.topic.suffix(1))")
                while try await Self.notes(server, of: Self.shop).contains(example.text) { try await Task.sleep(for: .milliseconds(50)) }
                #expect(try Notebook(text: try await Self.notes(server, of: Self.shop), file: "").notes == Array(before.dropFirst()))
            }
        }
    }

    @Test("forgetting an example leaves the entries that only have its label")
    func forgetsOneOfLabel() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, { $0.learning = Self.learning(["recipe.rounds=0"]) }) { server in
                for number in 1...6 { try await server.correct("crate \(number)", to: "heavy", system: Self.shop, user: "user\(number)") }
                try await Self.teach(server)
                _ = try await server.report { !$0.decisions.isEmpty }
                let notes = try Notebook(text: try await Self.notes(server, of: Self.shop), file: "").notes
                let example = try #require(notes.first { $0.text == "heavy" })
                upstream.reply(Upstream.completion(#""content": "heavy""#))
                try await server.correct(example.topic + " again", to: "heavy", system: Self.shop, user: "user9")
                _ = try await server.send("DELETE /v1/memory/\(example.topic.suffix(1))", "")
                let left = String(decoding: try await server.send("GET /v1/memory?text=crate", ""), as: UTF8.self)
                #expect(left.contains("\"\(example.topic) again\"") && !left.contains("\"\(example.topic)\""))
            }
        }
    }

    @Test("forgetting an entry removes the notes that were written from it")
    func forgetsWritten() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, { $0.learning = Self.learning(["recipe.examples=0", "recipe.rounds=1"]) }) { server in
                try await Self.teach(server)
                _ = try await server.report { !$0.decisions.isEmpty }
                #expect(try await Self.notes(server, of: Self.shop).contains(Upstream.written))
                _ = try await server.send("DELETE /v1/memory/5", "")
                #expect(try await server.ask("parcel 777", system: Self.shop).text == "no idea")
                #expect(try SupportBot.files(in: upstream.storeFolder, containing: " taught.") == [] && upstream.store.runs().isEmpty)
            }
        }
    }

    @Test("the owner's entries become notes for everybody, and a later round is not stopped by a held-out lesson that they quote")
    func everybody() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model, { $0.learning = Self.learning(["recipe.rounds=0"]) }) { server in
                for (round, ending) in [(1, " today"), (2, "")] {
                    let rows = (100..<250).map { "the code of parcel \($0)\(ending),K-\($0)\n" }.joined()
                    _ = try await server.send("POST /v1/memory/import", "question,answer\n" + rows)
                    _ = try await server.report { $0.decisions.count == round }
                }
                #expect(try await server.report().decisions.map(\.outcome) == ["refused", "promoted"])
                #expect(try await server.ask("parcel 777", system: Self.bank).text == "K-777")
            }
        }
    }

    @Test(
        "a round that a shutdown interrupts continues with its paid answers, unless the owner brings other notes", arguments: [true, false])
    func interrupted(isSame: Bool) async throws {
        try await Upstream.serving { upstream, model in
            let learning = Self.learning(calls: 100, ["recipe.rounds=0"])
            let paid = upstream.storeFolder.appendingPathComponent("lessons/answers-1.jsonl")
            // The probe and ten problems are answered, and then the round waits.
            try await upstream.serve(model, { $0.learning = learning }) { server in
                upstream.limit(after: 10)
                let rows = (100..<200).map { "parcel \($0),K-\($0)\n" }.joined()
                _ = try await server.send("POST /v1/memory/import", "question,answer\n" + rows)
                _ = try await eventually {
                    FileManager.default.contents(atPath: paid.path).flatMap { $0.count { $0 == 10 } == 10 ? 1 : nil }
                }
            }
            upstream.limit(after: nil)
            let notes = isSame ? nil : try upstream.file("edited.md", "## Rule\nBe brief.\n")
            let report = try await upstream.serve(model, { ($0.learning, $0.notes) = (learning, notes) }) { server in
                try await server.report { !$0.decisions.isEmpty }
            }
            #expect(report.decisions.last?.outcome == (isSame ? "promoted" : "given up"), "\(report.decisions)")
            if isSame { #expect(Set(upstream.answered).count == upstream.answered.count) }
        }
    }

    @Test("a local model learns notes by rounds of the same kind, here on the owner's task")
    func local() async throws {
        try await withTemporaryFolder { folder in
            var learning = Self.learning(after: 1, ["recipe.rounds=0", "recipe.examples=4", "levels=1", "evaluation.problems=10"])
            (learning.method, learning.task) = (.notes, TaskRequest("arithmetic"))
            let store = try RunStore(folder: folder), limits = ServeLimits(context: 128, sequences: 2)
            let request = ServeRequest(
                .model("seedling"), address: ListenAddress(host: "127.0.0.1", port: 0), limits: limits, learning: learning)
            let report = try await request.run(in: store) { server in
                try await server.correct("When do you close?", to: "We close at 6.")
                return try await server.report { !$0.decisions.isEmpty }
            }
            #expect(
                try report.decisions.map(\.outcome) == ["refused"] && store.runs().map(\.manifest.hasNotes) == [true], "\(report.decisions)"
            )
        }
    }
}
