import Autodidact
import Composition
import Foundation
import Reports
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("The gain of self-teaching")
struct SelfTeachingTests {
    private func stage(_ recipe: String, isKept: Bool = true) throws -> ImprovementResult.Stage {
        let json = """
            {"recipe":"\(recipe)","source":"","runID":"","isPromoted":\(isKept),"reason":"","n":100,"before":0.1,"after":0.5,\
            "seconds":1,"command":""}
            """
        return try JSONDecoder().decode(ImprovementResult.Stage.self, from: Data(json.utf8))
    }

    /// The result of a model that answers 40 rows right, of which it had so many wrong before self-teaching.
    private func result(gaining rows: Int) -> ImprovementResult {
        let right = Array(repeating: true, count: 40)
        let given = ImprovementResult.Score("given answers alone", right: (0..<40).map { $0 >= rows }, improved: right)
        var result = ImprovementResult(after: .init("model", right: right), before: .init("base", right: right, improved: right))
        result.selfTeaching = ImprovementResult.SelfTeaching(stages: 2, keptStages: 1, givenAlone: given)
        return result
    }

    @Test("is measured against the last stage that learned only given answers")
    func control() throws {
        #expect(try [stage("sft"), stage("online-rft"), stage("grpo")].lastBeforeSelfTeaching?.recipe == "sft")
        #expect(try [stage("sft"), stage("online-rft", isKept: false)].lastBeforeSelfTeaching == nil)
        #expect(try [stage("sft", isKept: false), stage("online-rft")].lastBeforeSelfTeaching == nil)
        #expect(try [stage("self-instruct"), stage("online-rft")].lastBeforeSelfTeaching == nil)
        #expect(try [stage("sft"), stage("dpo")].lastBeforeSelfTeaching == nil)
    }

    @Test("comes from the same test rows, answered before the base is restored")
    func sameRows() async throws {
        let scratch = try Scratch()
        let job = try await scratch.job("rows.csv", ["text,label"] + (0..<200).map { "\($0),\($0 % 2 == 0 ? "a" : "b")" }).job
        let events = Mutex<[String]>([])
        let note: @Sendable (String) -> Void = { event in events.withLock { if $0.last != event { $0.append(event) } } }
        let policy = ScriptedPolicy(readsAnyText: true) { _ in note("answers") }
        let answers = GreedyAnswers(family: JobTask(job, verifier: TextVerifier()), policy: policy)
        let budget = FinalTest.Budget.time(Stopwatch(clock: TickingClock()), deadline: 1_000)
        var test = FinalTest(improved: answers, weightsHash: "", start: .last(answers) { note("base") }, budget: budget)
        test.undoSelfTeaching = { note("given") }
        let measured = try await test.run(known: EvaluationCache())
        #expect(measured.givenAlone.count == 40 && measured.givenAlone.map(\.problem.id) == measured.after.map(\.problem.id))
        let order = events.withLock { $0 }
        #expect(order == ["answers", "given", "answers", "base", "answers"])
    }

    @Test("is stated with its doubt", arguments: [(10, "+25.0", "40 test rows."), (2, "+5.0", "within the noise.")])
    func sentence(rows: Int, gain: String, ending: String) throws {
        let result = result(gaining: rows)
        let sentence = try #require(result.selfTeachingVerdict)
        #expect(sentence.contains(gain) && sentence.hasSuffix(ending), "\(sentence)")
        #expect(
            [result.text(), result.html, result.cardSection].allSatisfy { $0.contains(sentence) && $0.contains("given answers alone") })
    }

    @Test("is nothing if a predictor wins, or if no stage of it is kept")
    func nothing() {
        var result = result(gaining: 0)
        result.selfTeaching = ImprovementResult.SelfTeaching(stages: 1, keptStages: 0, givenAlone: nil)
        #expect(result.selfTeachingVerdict == "Self-teaching added nothing: no stage of it was kept.")
        result.winner = "frozen encoder"
        #expect(result.selfTeachingVerdict == "Self-teaching added nothing: the frozen encoder learned only the given answers.")
    }
}
