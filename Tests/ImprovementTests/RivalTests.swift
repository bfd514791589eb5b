import Autodidact
import Composition
import Reports
import Testing

@testable import Improvement
@testable import TaskLibrary

@Suite("The trivial rivals of a result")
struct RivalTests {
    /// The headline if model, base and rival are right on the first so many of a hundred rows.
    private func headline(model: Int, base: Int, rival: Int) -> String {
        func right(_ count: Int) -> [Bool] { (0..<100).map { $0 < count } }
        var result = ImprovementResult(
            after: .init("model", right: right(model)), before: .init("base", right: right(base), improved: right(model)))
        result.winner = "encoder"
        result.baselines = [
            .init("copy", right: right(rival), improved: right(model)), .init("learner", right: right(100), improved: right(model)),
        ]
        result.settleClaim(rivals: ["copy"])
        return result.headline
    }

    @Test(
        "the headline compares with a rival that is ahead of the base, and names one that is level with the model",
        arguments: [
            (80, 50, 20, "Better than the base on rows it had never seen"),
            (80, 20, 50, "Better than the copy and the base on rows it had never seen"),
            (80, 20, 78, "Not clearly ahead of the copy on rows it had never seen, though better than the base"),
            (80, 20, 80, "Level with the copy on rows it had never seen, though better than the base"),
            (80, 20, 82, "Slightly behind the copy on rows it had never seen, though better than the base"),
            (80, 20, 95, "Worse than the copy on rows it had never seen, though better than the base"),
            (80, 80, 80, "Gain not proved: level with the base on 100 test rows; the copy does as well"),
            (80, 80, 78, "Gain not proved: level with the base on 100 test rows"),
            (50, 80, 60, "Worse than the base on rows it had never seen; the copy is ahead"),
        ])
    func headlines(model: Int, base: Int, rival: Int, expected: String) {
        #expect(headline(model: model, base: base, rival: rival) == expected)
    }

    private func rivals(_ name: String, _ lines: [String]) async throws -> Baselines {
        let prepared = try await Scratch().job(name, lines)
        return Baselines(of: prepared.job, files: prepared.files, within: 60, clock: TickingClock())
    }

    @Test("corrections face a copy of the input, and tool calls an answer in words")
    func kinds() async throws {
        let corrections = try await rivals("rows.csv", ["text,answer"] + (0..<90).map { "item \($0)\($0 % 3 == 0 ? "x" : ""),item \($0)" })
        #expect(corrections.trivial == ["commonest answer", "nearest neighbour", "copy of the input"])

        let tools = #""tools": [{"type": "function", "function": {"name": "look", "parameters": {"type": "object"}}}]"#
        let call = #""tool_calls": [{"id": "1", "type": "function", "function": {"name": "look", "arguments": "{}"}}]"#
        for declared in [", \(tools)", ""] {
            let chats = (0..<90).map { (row: Int) -> String in
                let reply = row % 3 == 0 ? call : #""content": "Reply \#(row).""#
                return #"{"messages": [{"role": "user", "content": "Question \#(row)"}, {"role": "assistant", \#(reply)}]\#(declared)}"#
            }
            let wordy = try #require(try await rivals("rows.jsonl", chats).responders.first { $0.name == "answer without a tool" })
            #expect(wordy.respond(Job.Row(line: 1, prompt: "Question")).hasPrefix("Reply"))
        }
    }
}
