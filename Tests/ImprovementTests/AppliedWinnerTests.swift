import Autodidact
import Composition
import Foundation
import Improvement
import Reports
import RunStore
import Synchronization
import Tensors
import Testing

@Suite("The rows that a predictor answers")
struct AppliedWinnerTests {
    @Test("the card and the notes of apply spell columns as the files do")
    func spellings() async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let notes = Notes()
        let environment = RunEnvironment(modelsFolder: Scratch.models) { note in notes.all.withLock { $0.append(note) } }
        let given: [String] = (0..<60).map { "day \($0)," + ($0 % 2 == 0 ? "snow and ice,cold" : "sun and sand,warm") }
        var improvement = ImprovementRequest(file: try scratch.write("days.csv", ["Subject,Body,Label"] + given), seconds: 600)
        improvement.by = .encoder
        improvement.embeddings = "words"
        let result = try await improvement.run(in: store, environment: environment)
        #expect(result.cardSection.contains("- Input columns: `Subject`, `Body`\n- Answer columns: `Label`\n"))

        let expected = ["SUBJECT,Day": "has a value for 'Body'", "Comment": "the prompts are taken from 'Comment'"]
        for (header, note) in expected {
            let file = try scratch.write("\(header.count).csv", [header, "snow and ice"])
            _ = try await ApplyRequest(run: "last", file: file, output: file + ".jsonl").run(in: store, environment: environment)
            #expect(notes.mention(note), "\(notes.all.withLock { $0 })")
        }
    }

    private final class Notes: Sendable {
        let all = Mutex<[String]>([])

        func mention(_ text: String) -> Bool { all.withLock { $0.contains { $0.contains(text) } } }
    }

    @Test("each row gets a row with the labels' probabilities, and a missing column is reported")
    func rows() async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let notes = Notes()
        let environment = RunEnvironment(modelsFolder: Scratch.models) { note in notes.all.withLock { $0.append(note) } }
        let given: [String] = (0..<120).map { "day \($0)," + ($0 % 2 == 0 ? "snow and ice,cold" : "sun and sand,warm") }
        var improvement = ImprovementRequest(file: try scratch.write("days.csv", ["subject,body,label"] + given), seconds: 600)
        improvement.by = .encoder
        improvement.embeddings = "words"
        let result = try await improvement.run(in: store, environment: environment)

        let file = try scratch.write("new.csv", ["subject,remark", "day,snow and ice", ",", "subject,remark", "day,sun and sand"])
        var request = ApplyRequest(run: "last", file: file, output: scratch.path("a.csv"), promptField: "subject,remark")
        request.addsProbabilities = true
        let summary = try await request.run(in: store, environment: environment)
        #expect(summary.winner == result.winner && summary.runID.isEmpty && summary.unanswered == 2)
        let cells: [[String]] = try scratch.text("a.csv").split(whereSeparator: \.isNewline).map { $0.components(separatedBy: ",") }
        #expect(cells.map { $0[2] } == ["response", "cold", "", "", "warm"])
        let cold = try #require(cells[0].firstIndex(of: "probability_cold"))
        #expect(cells[1][cold] > "0.5000" && cells[4][cold] < "0.5000")
        #expect(notes.mention("'remark' takes the place of 'body'"))

        request = ApplyRequest(run: "last", file: file, output: scratch.path("b.csv"))
        _ = try await request.run(in: store, environment: environment)
        #expect(notes.mention("has a value for 'body'"))

        request.output = scratch.path("c.csv")
        request.uses8BitEncoders = true
        #expect(try await request.run(in: store, environment: environment).arithmetic == nil)
        #expect(try scratch.text("c.csv") == scratch.text("b.csv"))
        #expect(notes.mention("--weights 8bit-encoders has no effect"))

        request.output = scratch.path("d.csv")
        (request.uses8BitEncoders, request.uses8BitWeights) = (false, true)
        let message = await refusal { _ = try await request.run(in: store, environment: environment) }
        #expect(message.contains("no language model") && message.contains("8bit-encoders"))
    }

    @Test("an apostrophe before responses is noted once, with the first row")
    func formulas() async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let given: [String] = (0..<140).map { (row: Int) -> String in row % 2 == 0 ? "snow \(row),cold" : "sand \(row),@warm" }
        let file = try scratch.write("days.csv", ["text,label"] + given)
        var improvement = ImprovementRequest(file: file, seconds: 600)
        improvement.by = .encoder
        improvement.embeddings = "words"
        _ = try await improvement.run(in: store, environment: NoteLog().environment())
        for (name, count) in [("a.csv", 1), ("a.tsv", 1), ("a.jsonl", 0)] {
            let log = NoteLog()
            _ = try await ApplyRequest(run: "last", file: file, output: scratch.path(name)).run(in: store, environment: log.environment())
            let all: [String] = log.all.withLock { $0 }
            let notes: [String] = all.filter { $0.contains("apostrophe") }
            #expect(notes.count == count)
            #expect(notes.allSatisfy { $0.contains("days.csv:3)") })
            #expect(try scratch.text(name).contains("'@warm") == (count == 1))
        }
    }
}
