import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Files in which only the measured rows have answers")
struct BareQuestionTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// Questions for training, and 60 rows with an answer, of which the first `tested` are marked for the test.
    private static func rows(questions: Int = 30, tested: Int = 0) -> [String] {
        let answered = (10..<70).map { (number: Int) -> String in
            let split = number - 10 < tested ? "test" : "validation"
            return #"{"prompt": "arithmetic \#(number)+3+4", "answer": \#(number + 7), "split": "\#(split)"}"#
        }
        return (70..<70 + questions).map { #"{"prompt": "arithmetic \#($0)+3+4", "split": "train"}"# } + answered
    }

    private func sizes(of job: Job) -> [Int] { [Split.train, .heldOut, .sealed].map { job.answered($0).count } }

    @Test("train on no answer, and divide the marked rows if a split lacks them", arguments: [(0, 30), (5, 30), (20, 20), (60, 30)])
    func splits(tested: Int, expected: Int) async throws {
        let prepared = try await scratch.job("rows.jsonl", Self.rows(tested: tested))
        #expect(sizes(of: prepared.job) == [0, 60 - expected, expected])
        #expect(prepared.notes.contains { $0.contains("are divided into") } == (tested != expected), "\(prepared.notes)")
    }

    @Test("validate on all marked rows beside a test file")
    func testFile() async throws {
        let test = try scratch.write("test.jsonl", (10..<30).map { #"{"prompt": "arithmetic 1+\#($0)+8", "answer": \#($0 + 9)}"# })
        #expect(sizes(of: try await scratch.job("rows.jsonl", Self.rows()) { $0.test = test }.job) == [0, 60, 20])
    }

    @Test("are split anew if the questions are too few, or notes are to be written")
    func ignored() async throws {
        let few = try await scratch.job("few.jsonl", Self.rows(questions: 15))
        let noted = try await scratch.job("noted.jsonl", Self.rows()) { $0.by = .notes }
        for prepared in [few, noted] {
            #expect(sizes(of: prepared.job) == [36, 12, 12] && prepared.notes.contains { $0.contains("too few rows for training") })
        }
    }

    @Test("are learned by votes, with or without a screen", arguments: [200.0, 300])
    func improvement(seconds: Double) async throws {
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", Self.rows()), seconds: seconds, model: "seedling")
        request.maximumTokens = 24
        let world = World(clock: TickingClock(tick: .milliseconds(200)), disk: SystemDisk())
        let result = try await request.run(in: try scratch.store(), environment: RunEnvironment(modelsFolder: Scratch.models, world: world))
        #expect(Set(result.stages.map(\.recipe)) == ["pseudo-labels"] && result.testRows == 30, "\(result.text())")
    }
}
