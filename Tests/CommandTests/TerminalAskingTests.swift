import Foundation
import Testing

extension CommandLineTests {
    @Suite("Labels from the terminal")
    struct TerminalAskingTests {
        private static let smallRun =
            "run aspl --task rows.csv --verifier label --set recipe.embeddings=words recipe.steps=2 evaluation.problems=8 "
            + "evaluation.sealedProblems=0 evaluation.samplesPerProblem=1 maximumTokens=8 retention.tasks="

        private static func writeRows(in place: Workplace) throws {
            let rows = ["prompt,answer"] + (0..<120).map { "\($0) \($0 % 2 == 0 ? "+ 1,sum" : "* 1,product")" }
            try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
        }

        @Test("piped replies are kept, the end of the input stops the asking, and a new run asks about other rows")
        func pipedReplies() async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let run = Self.smallRun + " --answers mine.jsonl --json"
                func answers(typing lines: String) async throws -> [[String: Any]] {
                    let outcome = try await place.run(through: "printf '\(lines)' | \"$1\" \(run)")
                    #expect(outcome.code == 0 && outcome.errors.contains("The input has ended"), "\(outcome)")
                    #expect(try json(outcome.output) is [String: Any])
                    let kept = try String(contentsOf: place.folder.appendingPathComponent("mine.jsonl"), encoding: .utf8)
                    return try kept.split(separator: "\n").compactMap { try json(String($0)) as? [String: Any] }
                }
                let first = try await answers(typing: #"produkt\n1\nsum\n/undo\n/skip\n"#)
                #expect(first.map { $0["label"] as? String } == ["product", nil])
                #expect(Set(try await answers(typing: #"sum\n"#).compactMap { $0["prompt"] as? String }).count == 3)
            }
        }

        @Test("the summary of a run says how many labels it asked for")
        func summary() async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let outcome = try await place.run(through: "\"$1\" \(Self.smallRun) recipe.labels=12 generations=1")
                #expect(outcome.code == 0 && outcome.output.contains(/asked for +12 labels/), "\(outcome)")
            }
        }
    }
}
