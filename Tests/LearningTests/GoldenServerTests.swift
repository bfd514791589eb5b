import Autodidact
import Composition
import Foundation
import HTTPTypes
import RunStore
import Serving
import TestSupport
import Testing
import Texts

@testable import Learning

/// The program at commit `8d4967c9` wrote the files in `CommandTests/Fixtures/8d4967c9`; they are never edited.
@Suite("Files that a released server wrote")
struct GoldenServerTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../CommandTests/Fixtures/8d4967c9").standardized

    private static func copy(_ name: String, to destination: URL) throws {
        try FileManager.default.copyItem(at: fixtures.appendingPathComponent(name), to: destination)
    }

    /// The store has promoted notes for a shop, and an open round on the owner's entries about crates.
    @Test("learned notes are served, and an open round at an API resumes")
    func notes() async throws {
        try await Upstream.serving { upstream, model in
            try Self.copy("served-notes", to: upstream.storeFolder)
            var learning = LearningRequest(lessonsPerRound: 100, settings: ["recipe.problems=16", "recipe.rounds=0"])
            learning.calls = 200
            try await upstream.serve(model, { $0.learning = learning }) { server in
                let decisions = try await server.report { $0.decisions.count >= 2 }.decisions
                #expect(decisions.map(\.outcome) == ["promoted", "promoted"], "\(decisions)")
                #expect(decisions.last?.weights == "notes-d27d49ae55")
                #expect(try await server.ask("parcel 777", system: "You work at a shop.").text == "K-777")
                #expect(try await server.ask("crate 777").text == "C-777")
            }
            let file = upstream.storeFolder.appendingPathComponent("served/learned.json")
            let learnedAt = try JSONDecoder().decode([String: Double].self, from: try Data(contentsOf: file))
            #expect(learnedAt.mapValues { Int($0) } == ["ed3406d60ce9ccadccc84643": 1_798_380_347, "": 1_798_380_352])
        }
    }

    /// The store has the weights of one promotion, and an open round whose run has not begun.
    @Test("an open round trains the promoted weights on its stored lessons")
    func weights() async throws {
        try await withTemporaryFolder { folder in
            let copy = folder.appendingPathComponent("store")
            try Self.copy("served-weights", to: copy)
            let store = try RunStore(folder: copy)
            let task = TaskRequest(Self.fixtures.appendingPathComponent("rows.csv").path, verifier: "exact", maximumTokens: 3)
            let settings = [
                "gate.enabled=false", "recipe.problems=8", "recipe.samplesPerProblem=2", "recipe.epochs=1", "evaluation.problems=4",
                "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=0",
            ]
            let request = ServeRequest(
                .model(Self.fixtures.appendingPathComponent("Models/tiny").path), address: ListenAddress(host: "127.0.0.1", port: 0),
                learning: LearningRequest(task: task, lessonsPerRound: 1, settings: settings))
            let report = try await request.run(in: store) { server in
                try await server.report { $0.decisions.count >= 2 }
            }
            #expect(report.decisions.map(\.outcome) == ["promoted", "promoted"], "\(report.decisions)")
            #expect(report.memory.map(\.answer) == ["Here.", "At 6."])
            let manifest = try store.run(try #require(report.decisions.first?.run)).manifest
            let lessons = try Data(contentsOf: Self.fixtures.appendingPathComponent("served-weights/lessons/preferences-2.jsonl"))
            #expect(manifest.model.hasSuffix("/served/613e4c34264a9116"))
            #expect(manifest.preferences?.contentHash == ContentHash.hexadecimal(of: [UInt8](lessons)))
        }
    }

    /// Three users disliked the rewritten question about the hours; without the log, that rewrite would be active.
    @Test("the log of rewrites keeps a failed rewrite withdrawn, and takes new rows")
    func rewrites() async throws {
        try await withTemporaryFolder { folder in
            let copy = folder.appendingPathComponent("store")
            try Self.copy("rewrites", to: copy)
            let log = try RewriteLog(folder: copy)
            let stored = try log.targets()
            #expect(stored.count == 3 && Set(stored.values) == [Topic("When does the shop close?", for: Audience()).wording])

            let bot = SupportBot(in: copy)
            // The last stored answer is from 1,798,380,373 seconds after 1970.
            bot.clock.advance(by: .seconds(1_798_381_000))
            try await bot.restart()
            let journal = try bot.journal
            journal.attach(LiveRewrites(journal.writer, log: log))
            let listed = try await bot.list("/v1/rewrites").map { $0.field("from") + ": " + $0.field("state") }
            #expect(listed == ["Gimme ur address: active", "Gimme ur hours: withdrawn"])

            let reply = try await bot.ask("Gimme ur address", user: "jo")
            #expect(reply["rewrite", "to"].plain == "Where is the shop?")
            _ = try await bot.list("/v1/rewrites")
            var expected = stored
            expected[reply.id] = Topic("Where is the shop?", for: Audience()).wording
            #expect(try log.targets() == expected)
        }
    }

    @Test("an export of the memory restores each entry for its audience and conversation", arguments: ["csv", "jsonl"])
    func memory(format: String) async throws {
        let file = try String(contentsOf: Self.fixtures.appendingPathComponent("memory." + format), encoding: .utf8)
        try await SupportBot.with { bot async throws in
            #expect(try await bot.send(.post, "/v1/memory/import", file)["added"].plain == "3")
            #expect(try await bot.ask("=1+1", system: "Shop").text == "-2; \"or\"\nnot")
            #expect(try await bot.ask("Tell me about Basic.", "It is small.", "How much is it?").text == "007")
            #expect(try await bot.ask("Wann schließt ihr?", user: "ann").text == "5.0")
            for question in ["=1+1", "How much is it?", "Wann schließt ihr?"] {
                #expect(try await bot.ask(question, user: "bob").text == SupportBot.modelsAnswer)
            }
        }
    }
}
