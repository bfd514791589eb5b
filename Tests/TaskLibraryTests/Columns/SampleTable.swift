import Autodidact
import Texts

@testable import TaskLibrary

/// A table of 90 rows, whose cells are made from patterns.
///
/// In a pattern, `§` is the row's number, `#2`, `#3` and `#5` are independent remainders of it, and `#1` is `#2` plus one. `#n` is an
/// irregular number, `#w` a word that no other row has, `#c` one of three labels that follows `#3`, and `#s` ham or spam. `#t` and `#u`
/// are sentences with few words in common.
struct SampleTable {
    let lines: [String]

    /// CSV with a header, or JSON lines if the header is empty.
    init(_ header: String, _ pattern: String) { self.init(header) { _ in pattern } }

    init(_ header: String, pattern: (Int) -> String) {
        lines = (header.isEmpty ? [] : [header]) + (0..<90).map { Self.filled(pattern($0), row: $0) }
    }

    var file: JobReader.File { (name: "rows", bytes: Array(lines.joined(separator: "\n").utf8)) }

    /// The job as `improve` reads it.
    func read(prompt: String? = nil, answer: String? = nil, test: SampleTable? = nil, learned: Job.Header? = nil) async throws -> JobReader
    {
        var options = JobReader.Options()
        options.learned = learned
        options.seconds = 60
        return try await JobReader(
            file, test: test.map { (name: "test", bytes: $0.file.bytes) }, foundTests: [],
            fields: RowFields(prompt: prompt, answer: answer),
            kind: nil, hasDatabase: false, options: options, verifier: Self.verifier)
    }

    /// The error with which the table is refused; nil if it is read.
    func refusal(prompt: String? = nil, answer: String? = nil, test: SampleTable? = nil) async throws -> JobError? {
        do { _ = try await read(prompt: prompt, answer: answer, test: test) } catch let error as JobError { return error }
        return nil
    }

    static func filled(_ pattern: String, row: Int) -> String {
        let word = "z" + String("\(row)".map { Array("bcdfghklmn")[$0.wholeNumberValue ?? 0] }) + "o"
        let parts: [(String, String)] = [
            ("#t", "the lamp in room #w has been flickering since Monday and nobody came to look at it"),
            ("#u", "please send somebody with new bulbs for #w today"), ("#w", word), ("#c", ["bulb", "wiring", "switch"][row % 3]),
            ("#s", row % 2 == 0 ? "ham" : "spam"), ("#n", "\(row * 7_919 % 1_009 + 100)"), ("#1", "\(row % 2 + 1)"), ("#2", "\(row % 2)"),
            ("#3", "\(row % 3)"), ("#5", "\(row % 5)"), ("§", "\(row)"),
        ]
        return parts.reduce(pattern) { $0.replacing($1.0, with: $1.1) }
    }

    private static func verifier(of kind: JobKind) -> any RowVerifier {
        switch kind {
        case .labels: LabelVerifier()
        case .labelSets: LabelSetVerifier()
        case .scores: ScoreVerifier()
        case .text: TextVerifier()
        case .entities: EntityVerifier()
        case .objects: JSONValueVerifier()
        case .numbers: AnswerVerifier(.number)
        case .choices: AnswerVerifier(.choice)
        default: AnswerVerifier(.exact)
        }
    }
}
