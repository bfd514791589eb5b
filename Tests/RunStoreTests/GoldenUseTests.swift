import Autodidact
import Foundation
import RunStore
import Testing

/// Records of a served model's use as released programs wrote them: `Fixtures/use-format-N`, never changed once committed.
///
/// Those of the present format are made where they are missing, and then have to be committed.
@Suite("records of use that earlier releases wrote")
struct GoldenUseTests {
    static let formats = 1...3

    @Test("every format opens, reads as it was written, and goes on to the same end", arguments: formats)
    func opens(format: Int) async throws {
        let golden = GoldenStoreTests.fixtures.appendingPathComponent("use-format-\(format)")
        if !FileManager.default.fileExists(atPath: golden.path) { try make(golden, by: ScriptedUse.begin) }
        try await withFolder { folder in
            let (copy, anew) = (folder.appendingPathComponent("copy"), folder.appendingPathComponent("anew"))
            try FileManager.default.copyItem(at: golden, to: copy)
            let store = try UseStore(folder: copy)
            try expectBeginning(try UseState(store))
            try FileManager.default.createDirectory(at: anew, withIntermediateDirectories: true)
            let other = try UseStore(folder: anew)
            try ScriptedUse.begin(other)
            #expect(try UseState(store) == UseState(other))
            for store in [store, other] { try ScriptedUse.goOn(store) }
            let end = try UseState(store)
            #expect(try end == UseState(other))
            #expect(end.served.map { $0?.weights } == ["one", "base"] && end.open == nil && end.answers[2] == nil, "\(end)")
        }
    }

    @Test("the topics of format 3 are found by their stored digests, and its feedback and imports go on")
    func topics() async throws {
        let turns = [
            (ConversationTurn.Speaker.system, "Shop."), (.user, "Plan B?"), (.assistant, "Small."), (.user, "¿Wie groß ist es, 1.5-2?"),
        ]
        var inquiry = Inquiry(AskedConversation(turns.map(ConversationTurn.init)), user: "ann", format: Inquiry.anyObject)
        inquiry.isPrivate = true
        let draft = try EntryDraft(question: "Когда вы закрываетесь?", answer: "At 6.", system: nil, application: nil, user: nil)
        let golden = GoldenStoreTests.fixtures.appendingPathComponent("use-format-3-topics")
        if !FileManager.default.fileExists(atPath: golden.path) {
            try make(golden) { store in
                var answer = RecordedAnswer(id: "a", time: 1, user: "ann", question: inquiry.joined, responses: ["{}"], weights: "w")
                answer.details = RecordedAnswer.Details(inquiry)
                try store.add([answer])
                _ = try store.learn(from: Feedback(on: "a", by: "ann", at: 2, .correction(#"{"a": 1}"#)))
                _ = try store.write([draft], from: "faq.csv", at: 3)
                try store.keep([2: [0.6, 0.8]])
            }
        }
        try await withFolder { folder in
            let copy = folder.appendingPathComponent("copy")
            try FileManager.default.copyItem(at: golden, to: copy)
            let store = try UseStore(folder: copy)
            func answers() throws -> [String?] {
                try [inquiry.topic, draft.topic].map { try store.entries(answering: $0, for: inquiry.asker, isPrivate: true).first?.answer }
            }
            #expect(try answers() == [#"{"a": 1}"#, "At 6."])
            #expect(try store.answer("a")?.inquiry == inquiry && store.embeddedEntries([2]).first?.vector == [0.6, 0.8])
            _ = try store.learn(from: Feedback(on: "a", by: "ann", at: 4, .correction("{}")))
            _ = try store.decide(1, .undo, at: 5).get()
            #expect(try answers() == ["{}", nil])
        }
    }

    /// What the script wrote, in numbers and words of its own.
    private func expectBeginning(_ state: UseState) throws {
        #expect(state.answers == ScriptedUse.answers + [nil])
        let said = state.statements.map { "\($0.user ?? "verifier"): \($0.response) \($0.support)" }
        #expect(
            said == [
                "verifier: 4 1.0", "bob: At 5. -1.0", "bob: At 6. 1.0", "ann: At 5. -0.5", "bob: Me. -0.5", "bob: You. 0.5",
                "verifier: 4 1.0", "verifier: 5 -1.0", ": Me. 1.0",
            ])
        #expect(state.counts == [3, 5, 10] && state.judged == [false, true, true])
        #expect(state.certainty == Certainty(probabilities: [0.75], truths: [true]))
        let memory = state.memory.map { "\($0.id) \($0.question) \($0.answer) \($0.origin) \($0.time) \($0.standing.rawValue) \($0.uses)" }
        #expect(
            memory == [
                "3 Where is the shop? There. edited 9.0 on trial 0", "2 2+2? 4 verifier 1.0 unhelpful 1",
                "1 When does the shop close? At 6. 1 person 0.0 admitted 1",
            ])
        #expect(state.found == ["At 6.", "There."])
        #expect(
            state.decisions.map { "\($0.outcome) \($0.run ?? "") \($0.weights) \($0.time) \($0.reason)" } == [
                "failed run-3 one 11.0 so it is", "refused run-2 one 11.0 so it is", "promoted run-1 one 11.0 so it is",
            ])
        let open = try #require(state.open)
        #expect(open.number == 4 && open.opened == 12 && open.lessons == 3 && open.run == "run-4")
        #expect(state.served.map { $0?.weights } == ["one", "base"] && state.served.map { $0?.run } == ["run-1", nil])
        #expect(state.served[0]?.before == 0 && state.first == "base")
    }

    /// Writes the records that later releases have to open.
    private func make(_ golden: URL, by script: (UseStore) throws -> Void) throws {
        Issue.record("\(golden.lastPathComponent) was missing and has been written; commit it")
        try FileManager.default.createDirectory(at: golden, withIntermediateDirectories: true)
        try script(try UseStore(folder: golden))
    }
}
