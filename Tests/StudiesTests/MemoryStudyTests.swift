import Autodidact
import Foundation
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

@Suite("Studies of memories")
struct MemoryStudyTests {
    private static let family = ArithmeticFamily()

    /// The chain that stands last in a prompt, and what was answered to the one before it; nil where there is none.
    private static func read(_ prompt: String) -> (asked: Problem, shown: String?)? {
        let parts = prompt.components(separatedBy: "arithmetic ").dropFirst()
        guard let last = parts.last, let asked = family.problem(asking: "arithmetic \(last)") else { return nil }
        // The first line of a case is its question.
        let shown = parts.dropLast().last?.split(separator: "\n").dropFirst().joined(separator: "\n")
        return (asked, shown)
    }

    /// The right response with a wrong last line.
    private static func failure(at problem: Problem) -> String {
        (family.oracleResponse(for: problem).split(separator: "\n").dropLast() + ["1+1=3"]).joined(separator: "\n")
    }

    @Test("chains that come back have all but the last operation or the last number in common, and are practised")
    func relatives() throws {
        let problem = try #require(Self.family.problem(asking: "arithmetic 17+25*3-8"))
        #expect(Self.family.opening(of: problem)?.prompt == "arithmetic 17+25*3\n")
        let siblings = Self.family.siblings(of: problem, count: 5)
        #expect(siblings.count == 5 && siblings.allSatisfy { $0.split == .train && $0.prompt.hasPrefix("arithmetic 17+25*3-") })
        #expect(!siblings.contains { $0.id == problem.id })
        let single = try #require(Self.family.problem(asking: "arithmetic 17+25"))
        #expect(Self.family.opening(of: single) == nil)
    }

    @Test("a reader is taught each answer bare and after a case alike, none of which is held out")
    func lessons() async throws {
        let policy = WatchedPolicy(AnsweringPolicy(replies: { _ in [] }))
        var reader = Teacher.reader(problems: 12)
        reader.plan = TrainingPlan(sequencesPerStep: 32, optimizer: reader.plan.optimizer)
        let bench = try await StudyBench.alone(policy)
        try await bench.train(reader, on: Self.family, levels: [2], generations: 1)
        let lessons = policy.batches.values.flatMap(\.sequences).map { (policy.decode($0.context), policy.decode($0.targets)) }
        #expect(lessons.count == 24)
        var shown = 0
        for (context, answer) in lessons {
            let (asked, known) = try #require(Self.read(context))
            #expect(asked.split == .train && answer == Self.family.oracleResponse(for: asked))
            guard let known else { continue }
            shown += 1
            #expect(known.split(separator: "\n").prefix(3) == answer.split(separator: "\n").prefix(3))
        }
        #expect(shown == 12)
    }

    @Test("what was told is found again: a model that repeats what it is shown is right then, and is misled by wrong answers")
    func longTermMemory() async throws {
        let policy = AnsweringPolicy(replies: { prompt in
            [.init(text: Self.read(prompt).map { $0.shown ?? Self.failure(at: $0.asked) } ?? "")]
        })
        let measurements = try await LTMOMNEStudy.measurements(on: try await StudyBench.alone(policy), problems: 10)
        for name in ["asked again", "asked again, over a vote", "right rather than wrong answers"] {
            #expect(measurements[name] == 1, "\(name)")
        }
        // The last number is another one there.
        #expect(measurements["in use"] == 0 && measurements["asked alike"] == 0 && measurements["lost on new questions"] == 0)
    }

    @Test("solved parts of what fails enter the library where they help, and only a model that reads them gains", arguments: [true, false])
    func library(reads: Bool) async throws {
        let policy = AnsweringPolicy(
            replies: { prompt in
                guard let (asked, shown) = Self.read(prompt) else { return [.init(text: "")] }
                let right = Self.family.oracleResponse(for: asked)
                // In practice it solves whatever does not end in these; later it has to be shown the sub-task.
                let isEasy = asked.split == .train && !["3\n", "6\n"].contains { asked.prompt.hasSuffix($0) }
                let isReminded = reads && shown.map { right.hasPrefix($0 + "\n") } ?? false
                return [.init(text: isEasy || isReminded ? right : Self.failure(at: asked))]
            }, yes: { reads && Self.read($0)?.shown != nil ? 0.1 : 0.5 })
        let bench = try await StudyBench.alone(policy)
        let measurements = try await ChemAgentStudy.measurements(on: bench, world: 6, admits: true, at: 1)
        // The rival's tokens include those of the practice, which alone are more than one response for each question.
        #expect(try #require(measurements["voters"]) > 3)
        for name in ["with its library", "over one response", "over a vote", "right rather than wrong solutions"] {
            #expect(measurements[name] == (reads ? 1 : 0), "\(name)")
        }
        #expect(measurements["entries"] == (reads ? 6 : 0) && measurements["elsewhere over one response"] == 0)
    }

    @Test("a library gains in a stream only if the model reads the sub-tasks that earlier answers left", arguments: [true, false])
    func stream(reads: Bool) async throws {
        let policy = AnsweringPolicy(replies: { prompt in
            guard let (asked, shown) = Self.read(prompt) else { return [.init(text: "")] }
            let right = Self.family.oracleResponse(for: asked)
            let isReminded = reads && shown.map { $0.split(separator: "\n").prefix(3) == right.split(separator: "\n").prefix(3) } ?? false
            return [.init(text: isReminded ? right : Self.failure(at: asked))]
        })
        let measurements = try await ChemAgentStudy.measurements(on: try await StudyBench.alone(policy), world: 3, admits: false, at: 1)
        #expect(measurements["gained in use"] == (reads ? 1 : 0))
        #expect((try #require(measurements["rise in use"]) > 0) == reads)
    }
}
