import Autodidact
import Testing

@Suite("entries of the memory")
struct MemoryEntryTests {
    private func entry(_ question: String) -> MemoryEntry { MemoryEntry(id: 1, question: question, answer: "a", origin: "", time: 0) }

    @Test(
        "know their own question in other spellings",
        arguments: [
            ("When do you close?", "when do you  close", true), ("When do you close?", "When do you open?", false), ("2+3?", "2-3", false),
            ("Code of A", "code of a?", true), ("A", "a", true), ("2+3=?\n", " 2+3=?", true),
        ])
    func asked(question: String, other: String, isSame: Bool) { #expect(entry(question).isAsked(by: other) == isSame) }

    @Test(
        "are examples for questions that share most of their words, whatever the numbers",
        arguments: [
            ("What does article 1 cost?", "What does article 5 cost?", true), ("What does article 4 cost?", "arithmetic 12+3*4", false),
            ("17+25*3=?", "12+3*4=?", false), ("arithmetic 2+3", "arithmetic 4+5", false),
            ("When do you close?", "Which day is March 5, 2024?", false), ("When do you close?", "When do you open?", true),
        ])
    func alike(question: String, other: String, isLike: Bool) { #expect(entry(question).isLike(other) == isLike) }
}
