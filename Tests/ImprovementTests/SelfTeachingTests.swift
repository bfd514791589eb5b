import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("The gain of self-teaching")
struct SelfTeachingTests {
    private func stage(_ recipe: String, isKept: Bool = true, command: String = "") throws -> ImprovementResult.Stage {
        let json = """
            {"recipe":"\(recipe)","source":"","runID":"","isPromoted":\(isKept),"reason":"","n":100,"before":0.1,"after":0.5,\
            "seconds":1,"command":"\(command)"}
            """
        return try JSONDecoder().decode(ImprovementResult.Stage.self, from: Data(json.utf8))
    }

    /// The result of a model that answers 40 rows right, of which it had so many wrong before self-teaching.
    private func result(gaining rows: Int) -> ImprovementResult {
        let right = Array(repeating: true, count: 40)
        let given = ImprovementResult.Score("given answers alone", right: (0..<40).map { $0 >= rows }, improved: right)
        var result = ImprovementResult(after: .init("model", right: right), before: .init("base", right: right, improved: right))
        result.selfTeaching = ImprovementResult.SelfTeaching(givenAlone: given)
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
        var finalist = Finalist(answers, weightsHash: "")
        finalist.givenAlone = answers
        finalist.undoSelfTeaching = { note("given") }
        let conditions = FinalTest.Conditions(start: .last(answers) { note("base") }, budget: budget)
        let measured = try await FinalTest(finalist: finalist, conditions: conditions).run()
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

    @Test("says whether validation has ended the training on the given answers")
    func stoppedControl() throws {
        var result = result(gaining: 10)
        result.stages = [try stage("sft"), try stage("sft"), try stage("online-rft")]
        #expect(result.text().contains("The given answers alone had 2 s, and may reach more with all the time."))
        result.stages.insert(try stage("sft", isKept: false), at: 2)
        #expect(result.text().contains("may reach more"), "the refused stage has gained")
        result.stages[2].measured = ImprovementResult.Stage.Measured(before: 0.5, after: 0.5)
        #expect(result.text().contains("More training on the given answers alone gained nothing on 100 held-out rows."))
        #expect(!result.text().contains("may reach more") && result.html.contains("by round"))
    }

    @Test("comes with the advice to read the responses that the model found")
    func foundResponses() throws {
        var result = result(gaining: 10)
        result.stages = [try stage("sft"), try stage("hard-em")]
        result.stages[1].foundResponses = 379
        #expect([result.text(), result.html].allSatisfy { $0.contains("its own responses to at least 379 rows. Some may be unsound") })
    }

    @Test("of a predictor is tested against the one before it, also after a stop", arguments: [false, true])
    func predictor(isStopped: Bool) async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let letters = ["a", "e", "i", "m", "q", "u"]
        func text(_ row: Int) -> String { [row / 2, row / 12, row / 72].map { letters[$0 % 6] }.joined(separator: " ") }
        func rows(_ numbers: Range<Int>, _ endings: [String], _ split: String) -> [String] {
            numbers.map { "\(text($0)) \(endings[$0 % 2]),\(split)" }
        }
        // Only the rows without an answer show that k comes with x, and z with y. One wrong label keeps the search going.
        var lines = ["text,label,split", "u u u x,why,validation"]
        lines += rows(0..<100, ["x,ex", "y,why"], "train") + rows(0..<240, ["x k,", "y z,"], "train")
        lines += rows(100..<130, ["x,ex", "y,why"], "validation") + rows(60..<72, ["k,ex", "z,why"], "validation")
        lines += rows(0..<60, ["k,ex", "z,why"], "test")
        var request = ImprovementRequest(file: try scratch.write("rows.csv", lines), seconds: 1e6)
        request.by = .encoder
        request.embeddings =
            URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appending(path: "ParityTests/Fixtures/encoders/wordpiece").path
        let world = World(clock: TickingClock(), disk: SystemDisk())
        let stopping = RunEnvironment(world: world) { note in
            if isStopped && note.hasPrefix("Self-teaching, round 2") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        if isStopped { await #expect(throws: CancellationError.self) { try await work.value } }
        let result =
            isStopped
            ? try await ImprovementRequest.resume("last", in: store, environment: RunEnvironment(world: world)) : try await work.value
        let alone = try #require(result.selfTeaching?.givenAlone, "\(result.text())")
        #expect(result.winner?.hasPrefix("self-trained") == true && result.html.contains("by round"))
        #expect(alone.n == 60 && alone.accuracy.value < 0.7 && result.after.accuracy.value > 0.9, "\(result.text())")
        #expect(!FileManager.default.fileExists(atPath: try ImprovementFolder(named: result.id, in: store).givenPredictorFolder.path))
    }

    @Test("is plotted by round, for the model that has won")
    func plot() throws {
        var result = result(gaining: 10)
        #expect(!result.html.contains("by round"))
        result.stages = [try stage("sft"), try stage("online-rft"), try stage("grpo", isKept: false)]
        #expect(result.html.contains("before self-teaching: 10.0 %; round 1, kept: 50.0 %; round 2, refused: 50.0 %"))
        result.stages = [try stage("sft", isKept: false), try stage("hard-em")]
        #expect(!result.html.contains("by round"))
        result.stages = [try stage("aspl")]
        #expect(!result.html.contains("by round"))
        result.stages = [try stage("self-instruct", isKept: false), try stage("sft"), try stage("ranked-drafts")]
        result.stages[2].measured = ImprovementResult.Stage.Measured(before: 0.6, after: 0.64)
        #expect(result.html.contains("before self-teaching: 60.0 %; round 1, kept: 64.0 %"))

        result.winner = "self-trained blend of 2 models"
        result.trials = [0.7, 0.6, 0.8].enumerated().map { round, value in
            var trial = ImprovementResult.Trial(name: "round \(round)", value: value, text: "\(value)", n: 40, seconds: 1, steps: nil)
            trial.round = round
            if round > 0 { trial.isKept = round == 2 }
            return trial
        }
        #expect(result.html.contains("before self-teaching: 0.7; round 1, refused: 0.6; round 2, kept: 0.8"))
        #expect(result.text().contains("round 1 (refused)") && result.text().contains("changed the accuracy by +25.0"))
    }

    @Test("a result says if it answers without the penalty of its gates")
    func droppedPenalty() throws {
        var result = result(gaining: 0)
        result.stages = [try stage("sft", command: "--set evaluation.frequencyPenalty=0.5")]
        #expect(result.text().contains("answers without the frequency penalty"))
        result.frequencyPenalty = 0.5
        #expect(!result.text().contains("answers without the frequency penalty"))
    }

    @Test("is nothing if the winner has not taught itself")
    func nothing() throws {
        var result = result(gaining: 0)
        result.selfTeaching = ImprovementResult.SelfTeaching(givenAlone: nil)
        #expect(result.selfTeachingVerdict == "Self-teaching added nothing: the language model had no stage of it.")
        result.stages = [try stage("sft"), try stage("online-rft", isKept: false)]
        let caveat = "The given answers alone had 1 s, and may reach more with all the time."
        #expect(result.selfTeachingVerdict == "Self-teaching added nothing: no stage of it was kept. \(caveat)")
        result.winner = "frozen encoder"
        #expect(result.selfTeachingVerdict == "Self-teaching added nothing: the frozen encoder learned only the given answers.")
    }
}
