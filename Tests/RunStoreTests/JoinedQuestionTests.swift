import Autodidact
import Foundation
import SQLiteAccess
import Testing

@testable import RunStore

@Suite("entries that an earlier format kept in one text with their system message")
struct JoinedQuestionTests {
    /// Opens the golden store of format 1 with further entries, written as its server wrote them: one corrected answer each.
    private static func with(_ entries: [(question: String, answer: String)], _ body: (UseStore) throws -> Void) async throws {
        try await withFolder { folder in
            let copy = folder.appendingPathComponent("copy")
            try FileManager.default.copyItem(at: GoldenStoreTests.fixtures.appendingPathComponent("use-format-1"), to: copy)
            do {
                let db = try Database(path: copy.appendingPathComponent("use.sqlite").path, access: .writing, patience: .seconds(1))
                for (place, (question, answer)) in entries.enumerated() {
                    let collapsed = question.split(whereSeparator: \.isWhitespace).joined(separator: " ")
                    try db.run(
                        "INSERT INTO answer (id, time, user, question, responses, weights, recalled) VALUES (?, 20, '', ?, ?, 'w', '')",
                        ["old-\(place)", Data(question.utf8), Data(#"["?"]"#.utf8)])
                    try db.run(
                        "INSERT INTO feedback (answer, choice, user, time, kind, text) VALUES (?, 0, 'ann', ?, 'correction', ?)",
                        [db.lastInsertedRowID, Double(21 + place), Data(answer.utf8)])
                    try db.run(
                        "INSERT INTO memory VALUES (NULL, ?, ?, ?, '1 person', ?, 'admitted', 0, 0)",
                        [collapsed, Data(collapsed.utf8), Data(answer.utf8), Double(21 + place)])
                }
            }
            try body(try UseStore(folder: copy))
        }
    }

    private static func inquiry(_ system: String?, _ question: String) -> Inquiry {
        Inquiry(AskedConversation((system.map { [ConversationTurn(.system, $0)] } ?? []) + [ConversationTurn(.user, question)]))
    }

    @Test("each still answers its system message and question, no other, and is never an example")
    func answers() async throws {
        let asked: [(system: String?, question: String, answer: String)] = [
            ("You serve Alice.\n\nAccount 4711.", "What is my balance?", "9250"), ("Be brief.", "Two things.\n\nWhat is my limit?", "100"),
            (nil, "First this.\n\nWhat is my credit?", "5"), (nil, "What is the code of A?", "65"), (nil, "What is the code of a?", "97"),
        ]
        try await Self.with(asked.map { (Self.inquiry($0.system, $0.question).joined, $0.answer) }) { store in
            func answer(_ inquiry: Inquiry) throws -> String? {
                let joined = Inquiry(joined: inquiry.joined).topic
                return try store.entries(answering: inquiry.topic, for: inquiry.asker, joined: joined, isPrivate: false).first?.answer
            }
            for (system, question, right) in asked {
                #expect(try answer(Self.inquiry(system, question)) == right)
                #expect(try answer(Self.inquiry("You serve Bob.", question)) == nil)
                let near = Self.inquiry(system, "What is my balance, limit or code?")
                #expect(try store.examples(like: near.topic, for: near.asker, isPrivate: false, atMost: 9).isEmpty)
            }
            #expect(try answer(Self.inquiry(nil, "You serve Alice. Account 4711. What is my balance?")) == nil)
            let entries = try store.entries(last: 99)
            #expect(entries.count == 3 + asked.count && !entries.contains { $0.question.contains("4711") })
            #expect(try store.tally().entries == entries.count)
        }
    }

    @Test("an edit or a deletion reaches all spellings that were separate entries")
    func spellings() async throws {
        try await Self.with([("What is the fee?", "5"), ("what is the fee", "5"), ("The pin?", "1234"), ("the pin", "1234")]) { store in
            let (isEdited, forgotten) = (try store.overwrite(4, with: "9", at: 30), try store.forget(.entry(6)))
            let left = try store.entries(last: 99).filter { $0.id > 3 }.map(\.answer)
            #expect(isEdited && forgotten == 2 && left == ["9"])
        }
    }
}
