import Autodidact
import Foundation
import Testing

@testable import RunStore

@Suite("what is kept of a model's use")
struct UseStoreTests {
    private static func answer(_ id: String, _ question: String = "When do you close?", _ responses: String...) -> RecordedAnswer {
        RecordedAnswer(id: id, time: 1, user: "ann", question: question, responses: responses, weights: "w", confidence: 0.5)
    }

    private static func lesson(_ question: String, _ right: String?, time: Double = 1) -> UseReport.Lesson {
        UseReport.Lesson(question: question, right: right, wrong: nil, certainty: 0.8, people: 1, time: time)
    }

    @Test("answers and what was said of them come back as they were, also after the store is opened again")
    func kept() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            let answer = Self.answer("a", "q\u{0}é", "5", "6")
            try store.add([answer])
            #expect(try store.add(Feedback(on: "a", choice: 1, by: "bob", at: 2, .correction("7"))))
            #expect(try store.add(Feedback(on: "missing", at: 2, .verdict(isRight: true))) == false)
            let again = try UseStore(folder: folder)
            #expect(try again.answer("a") == answer)
            let statements = try again.statements()
            #expect(statements.map(\.response) == ["6", "7"] && statements.map(\.support) == [-1, 1])
            #expect(statements.allSatisfy { $0.user == "bob" && $0.question == "q\u{0}é" })
            #expect(try again.counts() == (1, 1))
        }
    }

    @Test("what the verifier finds takes the place of what people say of it")
    func verified() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            try store.add([Self.answer("a", "q", "5")], verdicts: [true])
            let said = Feedback(on: "a", by: "eve", at: 2, .correction("4"))
            try store.add(said, verdicts: FeedbackVerdicts(response: true, correction: false))
            let statements = try store.statements()
            #expect(statements.allSatisfy { $0.user == nil } && statements.map(\.support) == [1, 1, -1])
            #expect(try store.judged(last: 9).map(\.isRight) == [true])
        }
    }

    @Test("the memory finds a question by itself first, then by its words, and follows what may be taught")
    func memory() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            for (question, right) in [("When does the shop close?", "At 6."), ("Where is the shop?", "Here."), ("Who are you?", "Me.")] {
                try store.remember(Self.lesson(question, right), of: question)
            }
            let found = try store.entries(like: "Where  is the shop?", atMost: 9)
            #expect(found.map(\.answer) == ["Here.", "At 6."], "\(found)")
            // Words that mean something to the index are words here.
            #expect(try store.entries(like: "\"shop\" AND NOT (x* OR", atMost: 9).count == 2)
            try store.remember(nil, of: "Where is the shop?")
            #expect(try store.entries(like: "Where is the shop?", atMost: 9).map(\.answer) == ["At 6."])
            let entry = try #require(try store.entries(last: 9).first { $0.answer == "Me." })
            #expect(try store.overwrite(entry.id, with: "I am a model.", at: 5))
            try store.remember(Self.lesson("Who are you?", "Eve."), of: "Who are you?")
            #expect(try store.entry(entry.id)?.answer == "I am a model.")
            #expect(try store.editedEntries().map(\.answer) == ["I am a model."])
        }
    }

    @Test("of many questions alike those are found that have helped, also where others are older")
    func helpful() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            for number in 0..<40 {
                try store.remember(Self.lesson("When does library \(number) close?", "\(number)"), of: "library \(number)")
            }
            for entry in try store.entries(last: 40) where ["30", "35"].contains(entry.answer) { try store.judge(entry.id, .admitted) }
            let asked = "When does library 99 close?"
            #expect(try store.entries(like: asked, atMost: 4).count == 4)
            #expect(try store.entries(like: asked, atMost: 4, helpfulSince: 0).map(\.answer) == ["35", "30"])
            // People want other answers since then.
            #expect(try store.entries(like: asked, atMost: 4, helpfulSince: 1e12).isEmpty)
        }
    }

    @Test("what is only better than other responses is no answer to be given word for word")
    func preferred() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            let lesson = UseReport.Lesson(question: "q", right: "a", wrong: "b", certainty: 0.7, people: 1, time: 1, isSaidRight: false)
            try store.remember(lesson, of: "q")
            #expect(try store.entries(last: 9).isEmpty)
        }
    }

    @Test("a forgotten question teaches nothing any more")
    func forgotten() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            try store.add([Self.answer("a", "q 1", "5"), Self.answer("b", "q 2", "5")])
            for id in ["a", "b"] { try store.add(Feedback(on: id, at: 2, .correction("6"))) }
            try store.remember(Self.lesson("q 1", "6"), of: "q 1")
            try store.forget(" q  1")
            #expect(try store.statements().allSatisfy { $0.question == "q 2" })
            #expect(try store.entries(last: 9).isEmpty && store.answer("a") == nil)
        }
    }

    @Test("a round is open only once what it needs is there")
    func prepared() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            #expect(throws: StoreError.self) {
                try store.beginRound(lessons: 1, at: 1) { _ in throw StoreError.noRuns(folder: "") }
            }
            #expect(try store.openRound() == nil)
            var prepared: LearningRound?
            let round = try store.beginRound(lessons: 1, at: 1) { prepared = $0 }
            #expect(try round == prepared && store.openRound() == round)
        }
    }

    @Test("one server learns in a store at a time")
    func right() async throws {
        try await withFolder { folder in
            let store = try RunStore(folder: folder)
            let process = Int(ProcessInfo.processInfo.processIdentifier)
            var right: LearningLock? = try LearningLock(in: store)
            #expect(throws: StoreError.learnsAlready(folder: folder.path, process: process)) { try LearningLock(in: store) }
            #expect(right != nil)
            right = nil
            right = try LearningLock(in: store)
        }
    }

    @Test("a promotion and its round are one step, a rollback leads back, and gives up what was being learned")
    func served() async throws {
        try await withFolder { folder in
            let store = try UseStore(folder: folder)
            #expect(try store.serving(first: "base", at: 0).weights == "base" && store.servedBefore() == nil)
            for (weights, time) in [("one", 1.0), ("two", 2)] {
                let round = try store.beginRound(lessons: 10 * Int(time), at: time)
                #expect(try store.openRound()?.number == round.number)
                try store.end(round.number, outcome: "promoted", reason: "better", at: time, serving: (weights, "run-\(weights)"))
            }
            #expect(try store.openRound() == nil && store.lastLearned() == 2)
            let earlier = try #require(try store.servedBefore())
            #expect(earlier.weights == "one")
            _ = try store.beginRound(lessons: 30, at: 3)
            try store.rollBack(to: earlier, at: 4)
            #expect(try store.serving(first: "base", at: 5).weights == "one" && store.servedBefore()?.weights == "base")
            #expect(try store.openRound() == nil && store.lastLearned() == 4)
            #expect(try store.decisions(last: 9).map(\.outcome) == ["rolled back", "given up", "promoted", "promoted"])
        }
    }
}
