import Autodidact
import Foundation
import Testing
import Texts

@testable import TaskLibrary

/// Responses as models write them, with the verdict that a reader would give; files beside this one hold them.
@Suite("Verdicts on responses")
struct ResponseVerdictTests {
    struct Case: Sendable, CustomTestStringConvertible {
        /// The question and its choices; empty for other rules.
        let question: [String]
        let isRight: Bool
        let answer: String
        let response: String

        var testDescription: String { response }

        static func read(_ rule: AnswerRule) -> [Case] {
            let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Responses/\(rule.rawValue).tsv")
            guard let text = try? String(contentsOf: file, encoding: .utf8) else { return [] }
            var question: [String] = []
            return text.split(separator: "\n").filter { !$0.hasPrefix("#") }.compactMap { line in
                let fields = line.split(separator: "\t", omittingEmptySubsequences: false).map { String($0).replacing("⏎", with: "\n") }
                if fields[0] == "?" { question = Array(fields.dropFirst()) }
                guard fields.count == 3, ["+", "-"].contains(fields[0]) else { return nil }
                return Case(question: question, isRight: fields[0] == "+", answer: fields[1], response: fields[2])
            }
        }
    }

    /// A line of the files in Tests/Verdicts, whose responses are model-written and model-labelled.
    struct Labelled {
        let verifier: String
        let row: JSONNode
        let response: String
        let isRight: Bool

        static func read(_ file: String) throws -> [Labelled] {
            let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
            let text = try String(contentsOf: tests.appendingPathComponent("Verdicts/\(file).jsonl"), encoding: .utf8)
            return try text.split(separator: "\n").compactMap { line in
                guard case .object(let fields) = try JSONNode.read(String(line)), case .string(let response)? = fields["response"],
                    case .bool(let isRight)? = fields["expected"], case .object(var row)? = fields["row"]
                else { return nil }
                let name = if case .string(let name)? = fields["verifier"] { name } else { AnswerRule.choice.rawValue }
                row["prompt"] = row["prompt"] ?? .string("Solve.")
                return Labelled(verifier: name, row: .object(row), response: response, isRight: isRight)
            }
        }

        func isAccepted(by verifier: any RowVerifier) async throws -> Bool {
            let task = try JSONLTask(Array(row.text.utf8), file: "f.jsonl", verifier: verifier)
            return await task.verifier.verdict(on: response, for: task.problems[0].problem).isCorrect
        }
    }

    @Test(
        "accept no wrong response, and refuse few right ones",
        arguments: [("blind", 14), ("sentences", 11), ("chat", 6), ("responses", 1), ("languages", 0), ("hedges", 0)])
    func rates(file: String, mostRefused: Int) async throws {
        var (accepted, refused, count) = ([String](), [String](), 0)
        for labelled in try Labelled.read(file) {
            guard let rule = AnswerRule(rawValue: labelled.verifier) else { continue }
            count += 1
            guard try await labelled.isAccepted(by: AnswerVerifier(rule)) != labelled.isRight else { continue }
            if labelled.isRight { refused.append(labelled.response) } else { accepted.append(labelled.response) }
        }
        #expect(count >= 100)
        #expect(accepted == [])
        #expect(refused.count <= mostRefused, "refused: \(refused)")
    }

    static let rules = AnswerRule.allCases.map { (rule: $0, cases: Case.read($0)) }

    @Test("are those of a reader, with right and wrong ones in balance", arguments: AnswerRule.allCases)
    func verdicts(rule: AnswerRule) throws {
        let cases = Case.read(rule)
        #expect(cases.count >= 40 && cases.count { !$0.isRight } * 4 >= cases.count, "\(rule): \(cases.count)")
        for row in cases {
            var members: [String: JSONNode] = ["prompt": .string(row.question.first ?? "Solve."), "answer": .string(row.answer)]
            if row.question.count > 1 { members["choices"] = .array(row.question.dropFirst().map(JSONNode.string)) }
            let task = try JSONLTask(Array(JSONNode.object(members).text.utf8), file: "f.jsonl", verifier: AnswerVerifier(rule))
            let problem = task.problems[0].problem
            let verdict = AnswerVerifier(rule).verdict(on: row.response, for: problem)
            let said = "\(rule) \(row.answer): \(row.response) → \(verdict.feedback)"
            #expect(verdict.reward != nil && verdict.isCorrect == row.isRight, "\(said)")
            // A vote reads what the verdict reads.
            if rule != .math {
                let voted = task.answer(in: row.response, to: problem.question) == problem.reference
                #expect(voted == row.isRight, "\(rule) \(row.answer): \(row.response)")
            }
        }
    }
}
