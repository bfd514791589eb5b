import Autodidact
import Foundation
import RunStore
import TestSupport
import Testing

@testable import Learning

@Suite("The journal of a server that learns")
struct LiveJournalTests {
    private static func answer(_ id: String, _ question: String = "2+2?", _ response: String = "5") -> RecordedAnswer {
        RecordedAnswer(id: id, time: 1, question: question, responses: [response], weights: "w")
    }

    /// A journal whose verifier knows one question alone.
    private static func with(recalls: Bool = true, _ body: (LiveJournal) async throws -> Void) async throws {
        try await withTemporaryFolder { folder in
            let journal = LiveJournal(
                MemorySearch(JournalWriter(try UseStore(folder: folder))), model: "m", recalls: recalls, clock: ManualClock(),
                answers: { response, _ in response },
                judge: { response, question in question == "2+2?" ? response == "4" : nil })
            try await body(journal)
        }
    }

    @Test("feedback finds its answer however many are stored at the same time")
    func concurrent() async throws {
        try await Self.with { journal in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<64 {
                    group.addTask {
                        journal.record(Self.answer("\(number)", "q \(number)"))
                        try await journal.take(Feedback(on: "\(number)", at: 2, .correction("right")))
                    }
                }
                try await group.waitForAll()
            }
            let report = await journal.report()
            #expect(report.answers == 64 && report.feedback == 64 && report.waiting == 64)
        }
    }

    @Test("what is corrected is remembered at once, unless the verifier knows better")
    func remembered() async throws {
        try await Self.with { journal in
            journal.record(Self.answer("a"))
            #expect(try await journal.take(Feedback(on: "a", by: "eve", at: 2, .correction("3"))) == false)
            #expect(await journal.recall(for: "2+2?").isEmpty)
            #expect(try await journal.take(Feedback(on: "a", by: "ann", at: 3, .correction("4"))) == true)
            #expect(await journal.recall(for: " 2+2?").map(\.answer) == ["4"])
            let entry = try #require(await journal.recall(for: "2+2?").first)
            #expect(try await journal.overwrite(entry.id, with: nil) == true)
            #expect(await journal.recall(for: "2+2?").isEmpty)
            #expect(await journal.report().lessons.isEmpty)
        }
    }

    @Test("an entry does not answer another spelling if the verifier finds it wrong there")
    func spelling() async throws {
        try await Self.with { journal in
            journal.record(Self.answer("a", "2+2!"))
            try await journal.take(Feedback(on: "a", at: 2, .correction("4, if 2! is 2")))
            #expect(await [journal.recall(for: "2+2").count, journal.recall(for: "2+2?").count] == [1, 0])
        }
    }

    @Test("what cannot be meant is refused, and so is a flood")
    func refused() async throws {
        try await Self.with { journal in
            journal.record(Self.answer("a"))
            await #expect(throws: FeedbackRefusal.unknownAnswer("b")) { try await journal.take(Feedback(on: "b", at: 1, .rating(1))) }
            await #expect(throws: FeedbackRefusal.noChoice(1, of: 1)) {
                try await journal.take(Feedback(on: "a", choice: 1, at: 1, .rating(1)))
            }
            await #expect(throws: FeedbackRefusal.nothingToPrefer) { try await journal.take(Feedback(on: "a", at: 1, .preference)) }
            for _ in 0..<600 { _ = try? await journal.take(Feedback(on: "a", by: "eve", at: 1, .verdict(isRight: true))) }
            await #expect(throws: FeedbackRefusal.self) {
                try await journal.take(Feedback(on: "a", by: "eve", at: 1, .verdict(isRight: true)))
            }
            try await journal.take(Feedback(on: "a", by: "ann", at: 1, .verdict(isRight: false)))
        }
    }
}
