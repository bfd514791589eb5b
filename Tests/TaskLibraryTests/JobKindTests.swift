import Testing

@testable import TaskLibrary

@Suite("Kinds of job")
struct JobKindTests {
    private static let stored: [JobKind: (verifier: String, format: Int, primary: String?)] = [
        .labels: ("label", 2, nil), .shortAnswers: ("answer", 2, nil), .objects: ("json", 2, nil), .numbers: ("number", 2, nil),
        .math: ("math", 2, nil), .choices: ("choice", 2, nil), .queries: ("sql", 2, nil), .programs: ("python-tests", 2, nil),
        .preferences: ("exact", 2, nil), .toolCalls: ("tool-calls", 2, nil), .text: ("text", 5, "chrF"),
        .labelSets: ("label-set", 5, "microF1"), .scores: ("score", 5, "spearman"), .entities: ("entities", 5, "entityF1"),
        .passages: ("passage", 7, "wordF1"), .calculations: ("calculation", 5, nil), .exact: ("verbatim", 5, nil),
    ]
    private static let answers: [JobKind: [String]] = [
        .scores: ["1", "2", "2", "5"], .objects: [#"{"a": "text"}"#], .entities: [#"[["text", "a"]]"#],
    ]

    @Test("each keeps the verifier, format and primary measure on which stored jobs rely", arguments: JobKind.allCases)
    func storedValues(kind: JobKind) throws {
        let expected = try #require(Self.stored[kind])
        #expect(kind.verifier == expected.verifier)
        #expect(Job.Header(name: "rows", kind: kind, columns: JobColumns()).autodidactJob == expected.format)
        let answers: [String] = Self.answers[kind] ?? ["a, b", "a", "a"]
        #expect(JobMeasure.primary(for: AnswerCodecTests.job(kind, answers).header)?.key == expected.primary)
    }
}
