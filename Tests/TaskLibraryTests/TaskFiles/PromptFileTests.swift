import Autodidact
import Randomness
import Testing

@testable import RowFiles
@testable import TaskLibrary

@Suite("Prompts that get their answers by vote")
struct PromptFileTests {
    private static let key = SeedTree(root: 1)

    private func file(_ lines: String..., fields: RowFields = RowFields(), rule: AnswerRule) throws(TaskFileError) -> PromptFile {
        try PromptFile(Array(lines.joined(separator: "\n").utf8), file: "my.jsonl", fields: fields, rule: rule)
    }

    @Test("the answer is what most responses state; those that state none count against it, and ties are drawn by key")
    func count() throws {
        let count = try #require(VoteCount(of: ["4", nil, "5", "4", nil, "4", nil, "5"], key: Self.key))
        #expect(count.answer == "4" && count.agreement == 0.375 && count.voters == 5 && !count.isTied)
        #expect(VoteCount(of: [nil, nil], key: Self.key) == nil && VoteCount(of: [], key: Self.key) == nil)
        let drawn = Set((0..<40).compactMap { VoteCount(of: ["a", "b"], key: Self.key("tie", $0))?.answer })
        #expect(drawn == ["a", "b"])
        #expect(
            VoteCount(of: ["a", "b", nil], key: Self.key)?.isTied == true && VoteCount(of: ["a", nil], key: Self.key)?.isTied == false)
    }

    static let rows: [(row: String, rule: AnswerRule, response: String, answer: String)] = [
        (#"{"prompt": "2+2=", "id": 7, "answer": null}"#, .number, "2+2=4.0", "4"),
        (#"{"messages": [{"role": "user", "content": "Half?"}], "answer": " "}"#, .math, #"So \boxed{\frac{1}{2}}"#, "1/2"),
        (#"{"prompt": "Which?", "choices": ["x", "y"]}"#, .choice, "The answer is (B).", "B"),
        (#"{"instruction": "Say it.", "output": ""}"#, .exact, " so  be it\n", "so be it"),
    ]

    @Test("a row with its answer reads back as a row of a task, all else as it was, and says whose vote it is", arguments: rows.indices)
    func answered(index: Int) throws {
        let (text, rule, response, answer) = Self.rows[index]
        let row = try #require(try file(text, rule: rule).rows.first)
        #expect(row.answer == nil && row.line == 1)
        let count = try #require(VoteCount(of: [row.vote(of: response)], key: Self.key))
        let line = row.answered(count, by: "seedling")
        let task = try JSONLTask(Array(line.utf8), file: "voted.jsonl", verifier: AnswerVerifier(rule))
        #expect(task.problems.map(\.problem.prompt) == [row.prompt] && task.problems.map(\.problem.reference) == [answer])
        #expect(task.votedBy == "seedling")
        let (before, after) = (try RowFile.Row.members(of: text), try RowFile.Row.members(of: line))
        #expect(before.allSatisfy { $0.key == "answer" || after[$0.key] == $0.value })
        #expect(Set(after.keys).subtracting(before.keys).isSubset(of: ["answer", "agreement", "voters", "voted_by"]))
    }

    @Test("a response abstains that names no choice of the row")
    func abstentions() throws {
        let row = try #require(try file(#"{"prompt": "p", "choices": ["x", "A"]}"#, rule: .choice).rows.first)
        #expect(row.vote(of: "B") == "B" && row.vote(of: "C") == nil && row.vote(of: "A or B") == nil)
        #expect(row.vote(of: "A") == nil, "it may be a letter or a text")
        #expect(row.anyAnswer == "B")
    }

    @Test("a prompt that occurs again is left out; the draft has the lines of the file")
    func draft() throws {
        let file = try file(#"{"prompt": "a"}"#, "", #"{"prompt": "a", "level": 2}"#, #"{"prompt": "b", "level": 2}"#, rule: .exact)
        #expect(file.rows.map(\.line) == [1, 4] && file.repetitions.map(\.line) == [3] && file.repetitions.map(\.earlier) == [1])
        let draft = try JSONLTask(file.draft, file: "my.jsonl", verifier: AnswerVerifier(.exact))
        #expect(draft.problems.map(\.line) == [1, 4] && draft.card.levels.map(\.number) == [1, 2])
    }

    @Test("where a row states its answer, a vote is right or wrong by the rule")
    func known() throws {
        func isRight(_ voted: String, _ answer: String, _ rule: AnswerRule) throws -> Bool? {
            let row = try #require(try file(#"{"prompt": "p", "answer": "\#(answer)"}"#, rule: rule).rows.first)
            return row.isRight(VoteCount(answer: voted, agreement: 1, voters: 1))
        }
        #expect(try isRight("0.5", "1/2", .number) == true && isRight("5", "1/2", .number) == false)
        #expect(try isRight(#"\frac{2}{4}"#, "0.5", .math) == true && isRight("B", "b", .choice) == true)
        let row = try #require(try file(#"{"prompt": "p"}"#, rule: .number).rows.first)
        #expect(row.isRight(VoteCount(answer: "1", agreement: 1, voters: 1)) == nil)
    }

    @Test("answers are votes only where the row says so, and are what is read of it")
    func marks() throws {
        let row = #"{"prompt": "p", "answer": "1", "agreement": 1.0, "voters": 16, "voted_by": "a\nb", "truth": "2"}"#
        func voter(_ row: String, _ field: String? = nil) throws -> String? {
            try JSONLTask(Array(row.utf8), file: "f", fields: RowFields(answer: field), verifier: AnswerVerifier(.exact)).votedBy
        }
        #expect(try voter(row) == "a\u{FFFD}b" && voter(row, "answer") == "a\u{FFFD}b" && voter(row, "truth") == nil)
        #expect(try voter(row.replacing("voters", with: "n")) == nil && voter(row.replacing(#""a\nb""#, with: "3")) == nil)
    }

    @Test(
        "what cannot be voted on is refused with its line",
        arguments: [
            (#"{"prompt": "p", "voters": 3}"#, "my.jsonl:1: field 'voters' would be overwritten"),
            (#"{"text": "p"}"#, "'prompt' is missing"),
            (#"{"prompt": "p", "choices": ["x", "y"]}"#, "'choices' belongs to multiple choice"), ("", "has no rows"),
            (#"{"prompt": "p", "level": 0}"#, "'level'"), (#"{"prompt": "p", "answer": "x"}"#, "one number such as"),
        ])
    func faults(row: String, words: String) {
        let error = #expect(throws: TaskFileError.self) { try file(row, rule: .number) }
        #expect(error.map { "\($0)".contains(words) } == true, "\(String(describing: error))")
    }
}
