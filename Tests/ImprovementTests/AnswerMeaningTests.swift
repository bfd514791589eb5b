import Autodidact
import Composition
import Foundation
import Testing
import Texts

@testable import Improvement
@testable import TaskLibrary

@Suite("Answers that are easily misread")
struct AnswerMeaningTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// The job of 60 rows with a text and this JSON as their answer.
    private func job(column: String = "answer", text: (Int) -> String = { "row \($0)" }, _ json: (Int) -> String) async throws
        -> PreparedJob
    {
        try await scratch.job("rows.jsonl", (0..<60).map { "{\"text\": \(text($0).jsonLiteral), \"\(column)\": \(json($0))}" })
    }

    // MARK: - Choices

    static let quizzes: [(columns: String, answers: [String])] = [
        ("choice1,choice2", ["0", "1"]), ("choice1,choice2", ["1", "2"]), ("Option 1,Option 2,Option 3,Option 4", ["0", "1", "2", "3"]),
        ("answer0,answer1,answer2", ["0", "1", "2"]), ("option_0,option_1,option_2", ["1", "2", "3"]), ("opa,opb,opc", ["1", "2", "3"]),
        ("choice1,choice2,choice3", ["0.0", "1.0", "2.0"]),
    ]

    @Test("numbered choices are read by all answers of the file", arguments: quizzes.indices)
    func numberedChoices(index: Int) async throws {
        let (columns, answers) = Self.quizzes[index]
        let cells = answers.indices.map { "text \($0)" }.joined(separator: ",")
        let job = try await scratch.job(
            "quiz.csv", ["question,\(columns),label"] + (0..<60).map { "q\($0),\(cells),\(answers[$0 % answers.count])" }
        ).job
        let letters = ["A", "B", "C", "D"]
        let expected: [String] = (0..<60).map { letters[$0 % answers.count] }
        #expect(job.rows.compactMap(\.reference) == expected)
        #expect(job.rows[0].prompt.contains("A. text 0\n"))
    }

    @Test("an answer that is the text of a choice is not taken for its column's number")
    func numericChoices() async throws {
        let lines = ["question,choice1,choice2,choice3,answer"] + (0..<60).map { "q\($0),3,7,1,\([3, 7, 1][$0 % 3])" }
        #expect(try await scratch.job("quiz.csv", lines).job.rows.prefix(3).map(\.reference) == ["A", "B", "C"])
    }

    @Test("a test file counts its choices as the training file does")
    func choicesOfTest() async throws {
        let header = ["question,choice1,choice2,choice3,label"]
        let test = try scratch.write("test.csv", header + (0..<20).map { "t\($0),x,y,z,\(1 + $0 % 2)" })
        let job = try await scratch.job("quiz.csv", header + (0..<60).map { "q\($0),x,y,z,\($0 % 3)" }) { $0.test = test }.job
        #expect(job.answered(.sealed).prefix(2).map(\.reference) == ["B", "C"])
    }

    // MARK: - References of a program

    /// A job with this JSON as its answers, whose program accepts the responses that begin with `ok`.
    private func judged(_ json: (Int) -> String) async throws -> PreparedJob {
        let function = try scratch.write("reward.py", ["def reward(completions, **_):", "    return [t[:2] == 'ok' for t in completions]"])
        let lines = (0..<60).map { #"{"prompt": "p\#($0)", "answer": \#(json($0))}"# }
        return try await scratch.job("rows.jsonl", lines) { $0.verifier = "python:" + function }
    }

    @Test("references that repeat are neither labels nor listed in the instruction")
    func repeatedReferences() async throws {
        let prepared = try await judged { "rule:\($0 % 3)".jsonLiteral }
        #expect(prepared.job.header.labels.isEmpty && prepared.instruction.isEmpty && prepared.job.rows.allSatisfy { $0.response == nil })
    }

    @Test(
        "references are not learned, whatever kind of job they resemble",
        arguments: [
            "§", #"{"words": §, "forbidden": ["so"]}"#, #"["short", "at most § words"]"#, #""^ok.{§}$""#, #""\\frac{1}{§}""#,
            #""A good reply is polite, gives § reasons and ends with a question to the customer.""#,
        ])
    func referenceForms(json: String) async throws {
        let prepared = try await judged { json.replacing("§", with: "\($0)") }
        #expect(prepared.job.rows.count == 60 && prepared.job.rows.allSatisfy { $0.response == nil && $0.reference != nil })
        #expect(prepared.notes.contains { $0.contains("rejects 8 of 8 sampled answers") }, "\(prepared.notes)")
    }

    @Test("check says that the answers beside a few solutions are only references")
    func checkedReferences() async throws {
        let function = try scratch.write("reward.py", ["def reward(completions, **_):", "    return [t[:2] == 'ok' for t in completions]"])
        let lines = (0..<100).map { #"{"prompt": "p\#($0)", "answer": "rule:\#($0)"\#($0 < 20 ? #", "solution": "ok""# : "")}"# }
        let task = TaskRequest(try scratch.write("rows.jsonl", lines), verifier: "python:" + function)
        let remarks = try await CheckRequest(task: task).run().remarks
        #expect(remarks.contains { $0.contains("rejects 16 of 16 sampled answers") && $0.contains("rows.jsonl:21)") }, "\(remarks)")
    }

    @Test("of answers that are partly references, only the accepted ones are learned", arguments: [2, 4])
    func someReferences(period: Int) async throws {
        let prepared = try await judged { ($0 % period == 0 ? "rule:\($0)" : "ok \($0)").jsonLiteral }
        let withdrawn: [Int] = prepared.job.rows.filter { $0.response == nil }.map { $0.line - 1 }
        #expect(withdrawn == Array(stride(from: 0, to: 60, by: period)))
        let words = "rejects \(60 / period) of 60 answers"
        #expect(prepared.notes.contains { $0.contains(words) }, "\(prepared.notes)")
    }

    @Test(
        "a row whose solution does not finish is left out, unless many do not",
        .enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/bwrap")))
    func unfinishedSolution() async throws {
        func file(failing: Set<Int>) throws -> TaskRequest {
            let lines = (0..<90).map { number -> String in
                let code = "def f(x):\n    " + (failing.contains(number) ? "import os; os._exit(0)" : "return x + \(number)")
                return #"{"text": "Add \#(number).", "code": \#(code.jsonLiteral), "test_list": ["assert f(1) == \#(number + 1)"]}"#
            }
            return TaskRequest(try scratch.write("programs.jsonl", lines))
        }
        let one = try file(failing: [7])
        let log = NoteLog()
        let kept = try await ProgramHost.with(.sandbox, in: RunEnvironment()) { host -> Int? in
            let task = try await host.task(one)
            try await host.prepare(judging: task)
            return (try await task.trySolutions(notify: log.environment().notify)?.family as? JSONLTask)?.problems.count
        }
        #expect(kept == 89 && log.mention("1 row left out whose solution does not finish") && log.mention("programs.jsonl:8: "))
        let findings = try await CheckRequest(task: try file(failing: [7, 8, 9])).run()
        #expect(findings.refusedAnswers == [8, 9, 10] && findings.refusal?.contains("refuses the solution") == true)
    }

    // MARK: - Entities

    static let looseSpans: [(given: String, learned: String)] = [
        (#"[[3, 7, "PER"]]"#, #"[[3, 6, "PER"]]"#), (#"[[2, 6, "PER"]]"#, #"[[3, 6, "PER"]]"#),
        (#"{"entities": [[2, 7, "PER"]]}"#, #"{"entities": [[3, 6, "PER"]]}"#),
        (#"[{"end": 7, "text": "Ida ", "start": 3, "label": "PER"}]"#, #"[{"end": 6, "text": "Ida", "start": 3, "label": "PER"}]"#),
        (#"[{"text": " Ida", "type": "PER"}]"#, #"[{"text": "Ida", "type": "PER"}]"#), (#"{"who": ["Ida\u200b"]}"#, #"{"who": ["Ida"]}"#),
    ]

    @Test("a space around an entity counts neither in training nor in the test", arguments: looseSpans.indices, [1, 3])
    func spaces(index: Int, period: Int) async throws {
        let (given, learned) = Self.looseSpans[index]
        let prepared = try await job(column: "entities", text: { "To Ida on one of the days that are numbered \($0)" }) {
            $0 % period == 0 ? given : learned
        }
        #expect(Set(prepared.job.rows.map(\.response)) == [learned] && Set(prepared.job.rows.map(\.reference)).count == 1)
        #expect(prepared.notes.contains { $0.hasPrefix("\(60 / period) answers learned and tested without the spaces") })
    }

    @Test(
        "an entity that is listed once is marked at each mention, and written once",
        arguments: [
            #"{"who": ["York"], "where": ["New York"]}"#, #"{"who": "York", "where": "New York"}"#,
            #"[["York", "who"], ["New York", "where"]]"#,
            #"[{"text": "York", "type": "who"}, {"text": "New York", "type": "where"}]"#,
            #"{"entities": [{"text": "York", "label": "who"}, {"text": "New York", "label": "where"}]}"#,
            #"[{"word": "York", "entity_group": "who"}, {"word": "New York", "entity_group": "where"}]"#,
        ])
    func mentions(answer: String) async throws {
        let job = try await job(column: "entities", text: { "York left New York, and York is in New York, not Yorkton \($0)" }) { _ in
            answer
        }.job
        let codec = try #require(job.header.codec)
        let spans = [
            Target.Span(0..<4, type: 1), Target.Span(10..<18, type: 0), Target.Span(24..<28, type: 1), Target.Span(35..<43, type: 0),
        ]
        #expect(codec.target(of: job.rows[0]) == .spans(spans))
        #expect(codec.response(for: .spans(spans), to: job.rows[0].prompt) == answer && job.header.autodidactJob == 7)
    }

    @Test("an entity that is listed for each mention stays so")
    func eachMention() async throws {
        let job = try await job(column: "entities", text: { "Ida and Ida \($0)" }) { _ in #"{"who": ["Ida", "Ida"]}"# }.job
        let codec = try #require(job.header.codec)
        #expect(codec.response(for: try #require(codec.target(of: job.rows[0])), to: job.rows[0].prompt) == job.rows[0].response)
    }

    /// The tags O, B-PER, I-PER and B-LOC in other spellings.
    static let spellings: [[String]] = [
        ["O", "B-PER", "I-PER", "B-LOC"], ["0", "1", "2", "5"], ["0", "3", "1", "2"], ["3", "1", "2", "0"],
        ["O", "PER-B", "PER-I", "LOC-B"],
        ["o", "b-per", "i-per", "b-loc"], ["O", "B:PER", "I:PER", "B:LOC"], ["O", "BPER", "IPER", "BLOC"],
        ["OUT", "B-PER", "I-PER", "B-LOC"],
        ["O", "Begin-PER", "Inside-PER", "Begin-LOC"], ["LABEL_0", "LABEL_1", "LABEL_2", "LABEL_5"],
    ]

    @Test("half a name is no entity, however the tags are spelled", arguments: spellings, [true, false])
    func tags(spelling: [String], isList: Bool) async throws {
        func written(_ tags: [Int]) -> String {
            isList ? JSONLine.list(tags.map { spelling[$0].jsonLiteral }) : tags.map { spelling[$0] }.joined(separator: " ")
        }
        let lines = (0..<60).map { number -> String in
            let (words, tags) = (["Today", "Ida", "Lund", "flew", "to", "Oslo", "\(number)"], written([0, 1, 2, 0, 0, 3, 0]))
            if isList { return #"{"tokens": \#(JSONLine.list(words.map(\.jsonLiteral))), "tags": \#(tags)}"# }
            return #"{"text": "\#(words.joined(separator: " "))", "tags": "\#(tags)"}"#
        }
        let job = try Job(file: try await scratch.job("rows.jsonl", lines).job.file(), named: "task.job")
        let measure = try #require(JobMeasure.primary(for: job.header))
        let counts = measure.statistics(of: written([0, 1, 0, 0, 0, 3, 0]), reference: job.rows[0].reference ?? "", prompt: "")
        #expect(measure.key == "entityF1" && counts == [1, 2, 2])
    }

    @Test(
        "a word in a tag is its position only if the order of the tags agrees",
        arguments: [
            ("O start_date O end_date", "start_date", "start_date"), ("O date_start O date_end", "date_end", "date_end"),
            ("O start_date start_date end_date end_date", "end_date", "end_date"), ("O start_date end_date O", "end_date", "E-date"),
            ("O PER-B PER-M PER-E LOC-S", "PER-E", "E-PER"), ("O PER-E O PER-I PER-E", "PER-E", "E-PER"),
            ("O PER-E O PER-B PER-I PER-E", "PER-E", "E-PER"),
        ])
    func positionsInTypes(row: String, tag: String, usual: String) {
        let spelling = TagSpelling([row.components(separatedBy: " ")])
        #expect((spelling?.usual(tag) ?? tag) == usual)
    }

    @Test("a sorted list of numbers is no list of tags")
    func sortedNumbers() async throws {
        let prepared = try await job(text: { "\($0 + 200) \($0) \($0 + 100)" }, { "\"\($0) \($0 + 100) \($0 + 200)\"" })
        #expect(prepared.job.header.kind == .shortAnswers)
    }

    // MARK: - Scores

    @Test(
        "extreme scores are named, and learned as the nearest other score", arguments: ["9999", "99", "-999", "450", "1000000"],
        ["score", "label"])
    func extremes(extreme: String, column: String) async throws {
        let prepared = try await job(column: column) { $0 % 30 == 7 ? extreme : "\(1 + $0 % 4).\($0 % 7 + 1)" }
        let codec = try #require(prepared.job.header.codec)
        guard case .score(let learned)? = codec.target(of: prepared.job.rows[7]) else { throw JobError("the row has no score") }
        #expect((1.0...5.0).contains(learned))
        #expect(prepared.notes.contains { $0.hasPrefix("2 extreme scores") && $0.contains("such as \(extreme) (") }, "\(prepared.notes)")
    }

    @Test("percentages among fractions are named together with a code for missing values")
    func severalScales() async throws {
        let odd: [Int: String] = [3: "85", 7: "-999", 13: "2", 23: "50", 33: "6", 43: "30"]
        let prepared = try await job(column: "score") { odd[$0] ?? "0.\(11 + $0)" }
        let note = try #require(prepared.notes.first { $0.hasPrefix("6 extreme scores") })
        #expect(note.contains("such as -999 (") && note.contains(" and 85 ("), "\(note)")
    }

    @Test("many codes for missing values hide no other extreme score")
    func hiddenExtremes() {
        let ratings: [Double] = (0..<100).map { Double(1 + $0 % 5) }
        let codes = [Double](repeating: -9999, count: 10)
        #expect(ScoreForm.ordinaryRange(of: ratings + codes + [450]) == 1.0...5.0)
    }

    @Test("small prices with a long tail, and counts that are mostly 0 or 1, are no percentages")
    func skewedScores() {
        let prices: [Double] = (1...400).map { 30 / Double($0) }
        #expect(ScoreForm.ordinaryRange(of: prices) == prices[399]...prices[0])
        let usual: [Double] = (0..<100).map { Double($0 % 2) }
        #expect(ScoreForm.ordinaryRange(of: usual + [2, 5, 20, 30, 40, 60]) == 0.0...60.0)
    }

    @Test("a long tail and rare high probabilities are not extreme")
    func ordinaryScores() {
        let tail: [Double] = (0..<100).map { pow(1.2, Double($0)) }
        let rare: [Double] = (0..<100).map { $0 < 98 ? Double($0) / 10_000 : 1 }
        for scores in [tail, rare] { #expect(ScoreForm.ordinaryRange(of: scores) == scores[0]...scores[99]) }
    }

    // MARK: - Notations

    @Test(
        "patterns, paths and masks are learned as they are written",
        arguments: [
            "^a§.*", #"D:\data\§.txt"#, #"\\server\share§"#, #"\bword§\b"#, "[^a-z]{§}", "HEAD^§", "^1.§.0", #"CORP\user§"#, "[a-z]§[0-9]",
            "https://example.org/§", "{name: §}", "=B§^2*$C$1", "B§^2*$C$1", "=A§^2", "=SUM(A1:A§)", "=A§*B1", "=[@Price]^§",
            #"=IF(A§ > 0, "in stock and ready to ship", "sold out")"#,
        ])
    func symbols(form: String) async throws {
        let job = try await job { form.replacing("§", with: "\($0)").jsonLiteral }.job
        #expect(job.header.kind == .exact && job.rows[7].response == form.replacing("§", with: "7"))
    }

    @Test("a mask of number signs marks no result")
    func masks() async throws {
        #expect(try await job { "\"#### #### #### 10\($0)\"" }.job.rows[7].response == "#### #### #### 107")
    }

    @Test(
        "formulas stay mathematics", arguments: ["x^§", #"\frac{1}{§}"#, #"§\pi"#, #"\sqrt{§} \text{ cm}"#, "(a+b)^{§}", #"=\frac{1}{§}"#])
    func formulas(form: String) async throws {
        #expect(try await job { form.replacing("§", with: "\($0)").jsonLiteral }.job.header.kind == .math)
    }

    @Test("labels may be in brackets", arguments: ["[§]", "{§}", "[§][UI]", "[[§]]", "{{§}}", "[§, misc]", "<§>"])
    func brackets(form: String) async throws {
        let labels: [String] = ["BUG", "DOCS", "NEW"].map { form.replacing("§", with: $0) }
        let header = try await job(column: "label") { labels[$0 % 3].jsonLiteral }.job.header
        #expect(header.kind == .labels && header.labels == labels)
    }

    // MARK: - Passages

    @Test("signs that change the meaning count in an answer on a passage")
    func signs() {
        let different = [
            ("1.5 mg", "15 mg"), ("-5", "5"), ("C++", "C"), ("C#", "C"), ("1/2", "12"), ("3:1", "31"), ("1-2", "12"), (".5", "5"),
            ("$5", "€5"),
            ("<5", ">5"), ("5%", "5"), ("vitamin A", "vitamin"), ("A+", "A-"), ("O-", "O"), ("1,5", "15"), ("-$5", "$5"), ("10^3", "103"),
        ]
        for (answer, other) in different { #expect(!PassageVerifier().verdict(onAnswer: other, reference: answer).isCorrect, "\(answer)") }
        let equal = [
            ("1,000", "1000."), ("−5", "-5"), ("the U.S.", "US"), ("C++", "\"c++\""), ("Paris", "**Paris**"), ("1–2", "1-2"), ("5 %", "5%"),
            ("COVID-19", "covid19"), ("a $5 fee", "$5 fee"),
        ]
        for (answer, other) in equal { #expect(PassageVerifier().verdict(onAnswer: other, reference: answer).isCorrect, "\(answer)") }
    }

    @Test("a stored job of passages keeps its verifier")
    func storedPassages() {
        var job = Job(header: Job.Header(name: "rows", kind: .passages, columns: JobColumns()), rows: [])
        #expect(JobTask(job, verifier: PassageVerifier()).verifier.version == "passage/2")
        job.header.autodidactJob = 5
        #expect(JobTask(job, verifier: PassageVerifier()).verifier.version == "passage/1")
        #expect(PassageVerifier(of: job.header).verdict(onAnswer: "15", reference: "1.5").isCorrect)
    }
}
