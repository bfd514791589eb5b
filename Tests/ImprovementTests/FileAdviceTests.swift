import Autodidact
import Composition
import Foundation
import TaskLibrary
import Testing

@testable import Improvement

/// The options that messages about a file advise, applied to that file; `JobColumnTests` follows the advice on columns of prompts.
@Suite("Advice on a file")
struct FileAdviceTests {
    private typealias File = (header: String?, row: @Sendable (Int) -> String)

    private static func chat(_ turns: String..., label: Bool? = nil) -> String {
        let messages = turns.enumerated().map { place, turn in
            turn.hasPrefix("{") ? turn : #"{"role":"\#(place % 2 == 0 ? "user" : "assistant")","content":"\#(turn)"}"#
        }
        return #"{"messages":[\#(messages.joined(separator: ","))]\#(label.map { #","label":\#($0)"# } ?? "")}"#
    }

    private static func letters(_ number: Int) -> String { String("\(number)".map { Array("abcdefghij")[$0.wholeNumberValue ?? 0] }) }

    /// Files that can be read in two ways.
    private static let files: [File] = [
        (nil, { #"{"text":"m\#($0)","answer":[\#($0 % 2),\#($0 / 2 % 2),\#($0 / 4 % 2)]}"# }),
        (nil, { #"{"text":"m\#($0)","labels":[\#($0 % 2),\#($0 / 2 % 2),\#($0 / 4 % 2)]}"# }),
        (nil, { #"{"text":"m\#($0)","labels":["k\#($0 % 3)","j\#($0 % 2)"]}"# }),
        ("text,tags", { "m\($0),\($0 % 3 == 0 ? "k1" : $0 % 3 == 1 ? "k1|k2" : "k2|k3")" }),
        ("text,label", { "m\($0),\($0 == 7 ? "k0|k1" : "k\($0 % 2)")" }),
        ("text,rating", { "m\($0),\($0 % 10 == 7 ? "n/a" : "\(1 + $0 % 5)")" }),
        ("text,score", { "m\($0),\(Double($0) / 20)" }),
        ("question,equation,answer", { "add \($0) and 2,\($0) + 2,\($0 + 2)" }),
        ("question,answer", { "A shop has \($0) lamps and gets 2 more. How many are there now?,\($0 + 2)" }),
        ("question,answer", { "the price of \(letters($0)),$\(100 + $0)" }),
        ("text,price", { "a lamp of \(letters($0)),\(100 + $0).50 EUR" }),
        ("input,output", { "cafe \(letters($0)),Café \(letters($0))" }),
        ("text,summary", { "m\($0),the bus \(letters($0)) is late again today" }),
        ("question,answer", { "m\($0),old town \(letters($0))" }),
        ("context,question,answer", { "It is in \(letters($0))ton now.,Where?,\($0 % 10 == 7 ? "" : letters($0) + "ton")" }),
        (nil, { #"{"question":"q\#($0)","answers":["a\#($0)","b\#($0)"]}"# }),
        ("question,query", { "m\($0),select name from city where people = \($0)" }),
        (nil, { chat("m\($0)", "Which one?", "n\($0)", "k\($0 % 2)") }),
        (nil, { chat("m\($0)", "the bus \(letters($0)) is late again today", label: $0 % 4 > 0) }),
        (
            nil,
            {
                let call = #"{"role":"assistant","tool_calls":[{"name":"find","arguments":{"bus":\#($0)}}]}"#
                return chat("bus \($0)", call, #"{"role":"tool","content":"late"}"#, "Bus \($0) is late again.")
            }
        ),
    ]

    /// Each advised option with its value, after the words before it.
    private static func advice(in text: String) -> [(words: String, option: String, value: String)] {
        text.matches(of: /([a-z ,;]*)--(kind|answer-field(?= label\b)) ([a-z-]+)/).map { (String($0.1), String($0.2), String($0.3)) }
    }

    @Test("every advised kind reads that file, and accepts its own answers; the test fails if a message has no file here")
    func followed() async throws {
        let scratch = try Scratch()
        var messages: [String] = []
        for file in Self.files {
            let name = file.header == nil ? "rows.jsonl" : "rows.csv"
            let lines: [String] = [file.header].compactMap(\.self) + (0..<80).map(file.row)
            var said: [String] = []
            let error = await refusal { said = try await scratch.job(name, lines).notes }
            let advised = (said + [error]).flatMap(Self.advice)
            #expect(!advised.isEmpty, "\(lines[1]): \(said) \(error)")
            messages += said + [error]
            for (words, option, value) in advised {
                let fault = await refusal {
                    let prepared = try await scratch.job(name, lines) { request in
                        if option == "kind" { request.kind = JobKind(rawValue: value) } else { request.fields = RowFields(answer: value) }
                    }
                    #expect(option != "kind" || prepared.job.header.kind.rawValue == value, "\(words)\(value)")
                    try await Self.checkAnswers(of: prepared, after: words + value)
                }
                #expect(fault.isEmpty, "\(words)--\(option) \(value)")
            }
        }
        for phrase in try Self.phrasesInSources() { #expect(messages.contains { $0.contains(phrase) }, "no file gets '\(phrase)'") }
    }

    private static func checkAnswers(of prepared: PreparedJob, after advice: String) async throws {
        try await ProgramHost.with { host in
            let task = try JobTask(prepared.job, programs: host)
            // Only the word problems without equations get their responses from the search.
            let search = advice.contains("teach itself equations") ? task.solutionSearch(like: [], tries: 1) : nil
            var given: [SolvedProblem] = []
            for problem in task.problems {
                var responses: [String] = task.knownTurns(for: problem)
                if responses.isEmpty, let search { responses = try await search.candidates(for: problem, most: 6) }
                if let response = responses.first { given.append((problem, response)) }
            }
            #expect(given.count >= 60, "\(advice)")
            for (problem, response) in given {
                let verdict = await task.verifier.verdict(on: response, for: problem)
                try #require(verdict.isCorrect, "\(advice): \(problem.prompt): \(verdict.feedback)")
            }
        }
    }

    /// The advice in the messages of the readers of jobs.
    private static func phrasesInSources() throws -> [String] {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(path: "../../Sources/TaskLibrary/Jobs")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: folder.standardized.path).filter { $0.hasSuffix(".swift") }
        let files = paths.map { folder.standardized.appending(path: $0) }
        let lines = try files.flatMap { try String(contentsOf: $0, encoding: .utf8).split(separator: "\n") }
        let phrases = lines.filter { !$0.contains("//") }.flatMap { advice(in: String($0)) }.map { "\($0.words)--\($0.option) \($0.value)" }
        try #require(phrases.count > 15)
        // A judge's note on lists ends as that of short answers does, and needs a model.
        return phrases.map { String($0.suffix(50)) }
    }
}
