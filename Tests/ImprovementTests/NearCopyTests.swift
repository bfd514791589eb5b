import Autodidact
import Composition
import Randomness
import Reports
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Near copies and rare labels in the splits of a job")
struct NearCopyTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A message of twenty invented words, of which the first tells its number.
    private static func message(_ number: Int) -> [String] {
        var generator = SeedTree(root: 3)("message", number).generator
        let syllables = ["ba", "do", "fi", "gu", "ke", "lo", "mi", "nu", "pa", "re", "so", "tu"]
        return ["m\(number)"] + (1..<20).map { _ in (0..<3).map { _ in syllables[generator.index(below: syllables.count)] }.joined() }
    }

    private static func number(of row: Job.Row) -> String { row.prompt.lowercased().firstMatch(of: /m\d+/).map { String($0.0) } ?? "" }

    /// A way in which copies of a message differ.
    enum Change: CaseIterable {
        case link, reference, greeting, signature, typo, hyphens, spelling, forward

        func applied(to words: [String], copy: Int) -> String {
            let text = words.joined(separator: " ")
            switch self {
            case .link: return text + " https://t.example/\(words[1])\(copy)"
            case .reference: return "#\(7_000 + copy) \(text) 2026-03-0\(copy + 1)"
            case .greeting: return ["Hi", "Hello there", "Fwd:", "Dear team"][copy] + " " + text
            case .signature: return text + ["", " Sent from my phone", " Kind regards", " 🙏"][copy]
            case .typo: return words.enumerated().map { $0 == 3 + 4 * copy ? $1 + "x" : $1 }.joined(separator: " ")
            case .hyphens: return words.joined(separator: [" ", "-", " / ", "_"][copy])
            case .forward:
                return copy == 0
                    ? text : "Fwd: " + (0..<8).map { "\(words[1])\(words[2 + $0])x\(copy)" }.joined(separator: " ") + " " + text
            case .spelling: return [text, text + "?", text.uppercased(), text + "!"][copy]
            }
        }
    }

    private static func lines(_ numbers: Range<Int>, copies: Range<Int> = 0..<4, by change: Change = .link) -> [String] {
        numbers.flatMap { number in copies.map { "\(change.applied(to: message(number), copy: $0)),\(number % 3 == 0 ? "spam" : "ham")" } }
    }

    @Test("copies share a split, count once where they measure, and are all learned", arguments: Change.allCases)
    func together(change: Change) async throws {
        let prepared = try await scratch.job("rows.csv", ["text,label"] + Self.lines(0..<60, by: change))
        let messages = Dictionary(grouping: prepared.job.rows, by: Self.number).values
        #expect(messages.count == 60)
        #expect(messages.allSatisfy { $0.map(\.split) == [.train, .train, .train, .train] || $0.count == 1 && $0[0].split != .train })
        #expect(prepared.job.answered(.sealed).count == 12)
        #expect(prepared.notes.contains { $0.contains("near duplicates of other measured rows") })
    }

    @Test("rows that share only a template, or a passage with another answer, are no copies")
    func different() async throws {
        let template = Self.message(0).joined(separator: " ")
        let templated = (1...120).map { "\(template) \(Self.message($0).prefix(3).joined(separator: " ")),\($0 % 2 == 0 ? "a" : "b")" }
        let paired = (0..<120).map { "\(Self.message($0 / 2).joined(separator: " ")) \($0 % 2 == 0 ? "yes,a" : "not,b")" }
        for lines in [templated, paired] {
            let prepared = try await scratch.job("rows.csv", ["text,label"] + lines)
            #expect(prepared.job.rows.count == 120 && !prepared.notes.contains { $0.contains("near duplicate") })
        }
    }

    @Test("a test file keeps its rows apart from training; its copies count once, and those of training rows are reported")
    func testFile() async throws {
        let test = try scratch.write("test.csv", ["text,label"] + Self.lines(55..<75, copies: 1..<4))
        let prepared = try await scratch.job("rows.csv", ["text,label"] + Self.lines(0..<60, copies: 0..<1)) { $0.test = test }
        #expect(prepared.job.answered(.sealed).count == 20 && prepared.job.rows.count == 80)
        let leaking = prepared.job.answered(.train).count { (55..<60).map { "m\($0)" }.contains(Self.number(of: $0)) }
        #expect(
            prepared.notes.contains { $0.hasPrefix("training has a near duplicate of \(leaking) test rows (") && $0.contains("test.csv") })
    }

    @Test("a plain task file keeps its splits, and its copies count once in each that is measured", arguments: Change.allCases)
    func plainFile(change: Change) async throws {
        let request = TaskRequest(try scratch.write("rows.csv", ["prompt,answer"] + Self.lines(0..<200, by: change)), verifier: "exact")
        let notes = NoteLog()
        let (whole, counted) = try await ProgramHost.with(in: notes.environment()) { host in
            (try OpenedTask(request, programs: host), try await host.task(request))
        }
        func messages(_ task: OpenedTask, _ split: Split) throws -> [String] {
            let problems = try #require(task.rows as? JSONLTask).problems.map(\.problem).filter { $0.split == split }
            return problems.compactMap { $0.prompt.lowercased().firstMatch(of: /m\d+/).map { String($0.0) } }
        }
        #expect(try messages(counted, .train) == messages(whole, .train))
        for split in [Split.heldOut, .sealed] { #expect(try messages(counted, split).sorted() == Set(messages(whole, split)).sorted()) }
        #expect(notes.mention("near duplicates of other measured rows left out"))
    }

    @Test("eval --test counts the copies of a plain task file once")
    func plainTest() async throws {
        var request = EvalRequest(model: "seedling")
        request.task = TaskRequest(nil, verifier: "exact", maximumTokens: 2)
        request.task.test = try scratch.write("test.csv", ["prompt,answer"] + Self.lines(0..<30))
        #expect(try await request.run(environment: NoteLog().environment()).summary.n == 30)
    }

    @Test("the column 'split' is followed even if it parts copies, which is reported")
    func column() async throws {
        let marked = Self.lines(0..<60, copies: 0..<1).map { $0 + ",train" } + Self.lines(0..<15, copies: 1..<3).map { $0 + ",test" }
        let validated = Self.lines(60..<75, copies: 0..<1).map { $0 + ",validation" }
        let copied = Self.lines(0..<60, copies: 0..<1).map { $0 + ",train" } + Self.lines(0..<60, copies: 1..<2).map { $0 + ",test" }
        #expect(try await scratch.job("copied.csv", ["text,label,split"] + copied).job.answered(.sealed).count == 60)
        let prepared = try await scratch.job("rows.csv", ["text,label,split"] + marked + validated)
        #expect(Split.allCases.map { prepared.job.answered($0).count }.sorted() == [15, 15, 60])
        #expect(prepared.notes.contains { $0.hasPrefix("training has a near duplicate of 15 test rows") })
    }

    @Test("a file of too few different messages is still learned, with a caveat")
    func few() async throws {
        let prepared = try await scratch.job("rows.csv", ["text,label"] + Self.lines(0..<20))
        let tested = prepared.job.answered(.sealed).map(Self.number)
        #expect(tested == tested.uniqued() && prepared.notes.contains { $0.contains("can look better") })
    }

    @Test("copies that are too frequent for a group are reported")
    func frequent() async throws {
        let prepared = try await scratch.job("rows.csv", ["text,label"] + Self.lines(0..<6, copies: 0..<40))
        #expect(prepared.job.rows.count == 240 && prepared.notes.contains { $0.hasPrefix("training has a near duplicate of 40 test rows") })
    }

    @Test("short questions on one long text are no copies", arguments: ["passage,question", "premise,hypothesis"])
    func questions(columns: String) async throws {
        let lines = (0..<240).map {
            "\(Self.message($0 / 4).joined(separator: " ")),is it \(Self.message(100 + $0)[1]),\($0 % 8 == 0 ? "no" : "yes")"
        }
        #expect(try await scratch.job("rows.csv", [columns + ",label"] + lines).job.rows.count == 240)
    }

    @Test("a log is tested on its latest new messages, and learns all copies of the others")
    func log() async throws {
        let calls = (0..<4).flatMap { Self.lines(0..<60, copies: $0..<$0 + 1) }.map { (line: String) -> String in
            let cells = line.split(separator: ",")
            return #"{"request": {"messages": [{"role": "user", "content": "\#(cells[0])"}]}, "response": "\#(cells[1])"}"#
        }
        let job = try await scratch.job("log.jsonl", calls).job
        #expect(Set(job.answered(.sealed).map(Self.number)) == Set((48..<60).map { "m\($0)" }))
        #expect(job.answered(.train).count == 4 * 36)
    }

    /// Rows as JSON with a text at `§` and a label at `¶`, and the rule for the numbers of the rows whose label is their own.
    static let rareFiles: [(row: String, isRare: @Sendable (Int) -> Bool)] = [
        (#"{"text": "§", "label": "case¶"}"#, { $0 % 8 == 0 }), (#"{"text": "§", "label": "case¶"}"#, { $0 % 4 == 0 }),
        (#"{"text": "§", "label": "case¶"}"#, { $0 >= 700 }), (#"{"text": "§", "label": ¶}"#, { $0 % 8 == 0 }),
        (#"{"premise": "§", "hypothesis": "so §", "label": "case¶"}"#, { $0 % 8 == 0 }),
        (#"{"messages": [{"role": "user", "content": "§"}, {"role": "assistant", "content": "case¶"}]}"#, { $0 % 8 == 0 }),
        (#"{"request": {"messages": [{"role": "user", "content": "§"}]}, "response": "case¶"}"#, { $0 % 8 == 0 }),
    ]

    @Test("the test has its share of rows whose label no other row has", arguments: rareFiles.indices)
    func rareLabels(index: Int) async throws {
        let (row, isRare) = Self.rareFiles[index]
        let lines = (0..<800).map { number -> String in
            let label = isRare(number) ? 9_000 + number : number % 3
            return row.replacing("§", with: Self.message(number).prefix(4).joined(separator: " ")).replacing("¶", with: "\(label)")
        }
        let prepared = try await scratch.job("rows.jsonl", lines) { $0.kind = .labels }
        let tested = prepared.job.answered(.sealed)
        let rare = tested.count { isRare($0.line - 1) }
        let expected = (0..<800).count(where: isRare) / 8
        #expect(tested.count == 100 && rare >= expected / 3 && rare <= 2 * expected)
        #expect(prepared.notes.contains { $0.hasPrefix("no training row has the label of \(rare) test rows") })
    }
}
