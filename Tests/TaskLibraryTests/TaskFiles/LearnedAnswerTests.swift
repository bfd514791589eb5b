import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The responses that are learned from a row's answer")
struct LearnedAnswerTests {
    private let judge = JudgeRowVerifier(model: "m", rubric: nil, AnswerVerifier(.exact))

    /// Reads the first lines and sixty rows, in which `§` is the row's number.
    private func read(_ first: [String] = [], row: String, kind: JobKind? = nil, by verifier: any RowVerifier) async throws -> JobReader {
        let rows: [String] = (0..<60).map { row.replacing("§", with: "\($0)") }
        let text: String = (first + rows).joined(separator: "\n")
        var options = JobReader.Options()
        if verifier is JudgeRowVerifier { options.verifier = VerifierName(verifier.name) }
        return try await JobReader(
            (name: "rows", bytes: Array(text.utf8)), test: nil, foundTests: [], fields: RowFields(), kind: kind, hasDatabase: false,
            options: options, verifier: { _ in verifier })
    }

    private func plainTask(_ row: String, by verifier: any RowVerifier) throws -> JSONLTask {
        try JSONLTask(Array(row.utf8), file: "rows.jsonl", verifier: verifier)
    }

    @Test(
        "with a judge, each reference of free text is learned and measured against",
        arguments: [#""answer":[ONE,TWO]"#, #""answer":ONE,"references":[TWO,ONE]"#])
    func judgedReferences(fields: String) async throws {
        let stated = fields.replacing("ONE", with: #""Bus § is late again today.""#).replacing("TWO", with: #""Expect a delay.""#)
        let job = try await read(row: #"{"prompt":"m§","rubric":"Polite.",\#(stated)}"#, by: judge).job
        let reference = try #require(job.rows[7].reference)
        #expect(job.rows[7].responses == ["Bus 7 is late again today.", "Expect a delay."])
        #expect(JudgeReference(reference) == JudgeReference(answer: "Bus 7 is late again today.", rubric: "Polite."))
        let overlap: [Double] = JobMeasure.rougeL.readingJudgeReferences.statistics(of: "Expect a delay.", reference: reference, prompt: "")
        #expect(overlap == [1])
    }

    @Test("with a judge, the first of several short answers is learned, unless the list is the answer")
    func judgedLists() async throws {
        let row = #"{"prompt":"m§","answer":["Ada","Al"]}"#
        let short = try await read(row: row, by: judge)
        #expect(short.job.rows[0].response == "Ada")
        #expect(short.notes.contains { $0.hasPrefix("60 lists of answers learned by the first") })
        let whole = try await read(row: row, kind: .objects, by: judge).job
        #expect(whole.rows[0].response == #"["Ada","Al"]"#)
        let plain = try plainTask(row, by: judge)
        #expect(plain.knownTurns(for: plain.problems[0].problem) == ["Ada"])
    }

    @Test("is_impossible decides whether a question has an answer", arguments: [false, true])
    func impossible(isJudged: Bool) async throws {
        let verifier: any RowVerifier = isJudged ? judge : PassageVerifier()
        let first = ["context,question,answer,is_impossible", "Al has x,Who?,Al,1", "Al has y,Who?,,1", "Al has z,Who?,,0"]
        let reader = try await read(first, row: "Al has b§,Who?,Al,0", by: verifier)
        let learned: [String?] = reader.job.rows.prefix(4).map(\.response)
        #expect(learned == ["no answer", "no answer", nil, "Al"])
        #expect(reader.job.header.columns.unread == nil)
        #expect(reader.notes.contains { $0.hasPrefix("1 answer overruled by 'is_impossible'") })
    }

    @Test("is_impossible overrules the answer of a plain task file too")
    func impossibleInPlainFile() throws {
        let plain = try plainTask(#"{"prompt":"Who?","answer":"Al","is_impossible":true}"#, by: PassageVerifier())
        #expect(plain.problems[0].problem.reference == "no answer")
        #expect(plain.remarks.contains { $0.contains("overrules the answer") })
    }

    @Test("judged chats have the measures of text if all end in a reply", arguments: [true, false])
    func judgedChats(areAnswered: Bool) async throws {
        let chat = #"{"messages":[{"role":"user","content":"m§"},{"role":"assistant","content":"Bus § is late again today."}]}"#
        let first: [String] = areAnswered ? [] : [#"{"messages":[{"role":"user","content":"When?"}]}"#]
        var job = try await read(first, row: chat, by: judge).job
        let isNoted: Bool = job.recordMissingTexts() != nil
        let keys: [String] = JobMeasure.all(for: job.header).map(\.key)
        let expected: [String] = areAnswered ? ["chrF", "rougeL", "invented"] : []
        #expect(keys == expected)
        #expect(isNoted != areAnswered)
    }

    @Test("a worked solution that contradicts its answer is counted")
    func contradictingSolution() async throws {
        let wrong = #"{"prompt":"odd","answer":12,"solution":"Add them up.\n#### 13"}"#
        let right = #"{"prompt":"q§","answer":§,"solution":"It is <<§*1=§>>§."}"#
        let reader = try await read([wrong], row: right, by: AnswerVerifier(.number))
        #expect(reader.job.rows[0].response == "12")
        #expect(reader.notes.contains { $0.hasPrefix("1 worked solution left out") && $0.hasSuffix("(rows:1)") })
        let plain = try plainTask(wrong, by: AnswerVerifier(.number))
        let agreeing = try plainTask(wrong.replacing("13", with: "12"), by: AnswerVerifier(.number))
        #expect(plain.remarks.contains { $0.hasSuffix("only the answer is learned") })
        #expect(agreeing.remarks.isEmpty)
    }
}
