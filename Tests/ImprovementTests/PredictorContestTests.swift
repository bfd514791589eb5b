import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("The choice among predictors, stages and the language model")
struct PredictorContestTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// An environment that cancels its task at a note.
    private func environment(stoppingAt stop: String? = nil) -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if let stop, note.hasPrefix(stop) { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
    }

    private func request(_ words: [String] = ["late", "paid", "torn"], rows count: Int = 120) throws -> ImprovementRequest {
        let rows = (0..<count).map { (row: Int) -> String in
            let word = words[row % words.count]
            return "\(word) \(row),\(word.prefix(1))x"
        }
        var request = ImprovementRequest(file: try scratch.write("\(words[0]).csv", ["text,label"] + rows), seconds: 600)
        request.embeddings = "words"
        return request
    }

    @Test("without a language model the best predictor survives a stop, is tested on all rows, and is continued")
    func encoderAlone() async throws {
        let store = try scratch.store()
        var first = try request()
        first.by = .encoder
        let stopping = environment(stoppingAt: "Tried")
        let stopped = Task { [first] in try await first.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await stopped.value }
        #expect(try store.winner(named: "last")?.isFinished == false)

        let result = try await ImprovementRequest.resume("last", in: store, environment: environment())
        #expect(result.winner != nil && result.runID.isEmpty && result.stages.isEmpty)
        #expect(result.after.n == result.testRows && result.after.accuracy.value == 1)
        #expect(result.headline.contains(/[Bb]etter than .*the commonest answer/) && result.isProved == true, "\(result.text())")
        #expect(result.trials?.first?.value == 1 && !result.text().contains("repeat the stages"))

        var next = try request(["cold", "warm"])
        next.from = "last"
        let continued = try await next.run(in: store, environment: environment())
        #expect(continued.from == result.id && continued.after.accuracy.value == 1, "\(continued.text())")
        let earlier: [Double]? = continued.groups?.map(\.before.accuracy.value)
        #expect(earlier == [1, 0, 1, 0])

        let export = store.folder.appendingPathComponent("export")
        let winner = try #require(try store.winner(named: result.id))
        try winner.export(try winner.predictor(cores: environment().cores), to: export)
        next.from = export.path
        let refusal = await #expect(throws: BadInput.self) { try await next.run(in: store, environment: environment()) }
        #expect(refusal?.description.contains("no row has the label 'lx'") == true)
    }

    @Test("of improvements within one second the later is the last, and a changed weight is found")
    func lastAndDamage() async throws {
        let store = try scratch.store()
        let world = World(clock: TickingClock(tick: .microseconds(100)), disk: SystemDisk())
        for words in [["warm", "cold"], ["late", "paid"]] {
            var request = try request(words)
            request.by = .encoder
            _ = try await request.run(in: store, environment: RunEnvironment(world: world))
        }
        let winner = try #require(try store.winner(named: "last"))
        #expect(winner.header.labels == ["lx", "px"])
        #expect(try store.verify(named: []).findings == [])
        let path = try #require(try FileManager.default.subpathsOfDirectory(atPath: winner.folder.path).first { $0.hasSuffix("tensors") })
        let file = winner.folder.appending(path: path)
        try (Data(contentsOf: file).dropLast(4) + [0, 0, 0, 0]).write(to: file)
        #expect(try store.verify(named: ["last"]).findings.map(\.file) == [winner.folder.path])
    }

    @Test("scores with decimal commas keep their size between tabs")
    func decimalCommas() async throws {
        let rows = (0..<100).map { "row \($0)\t\(1 + $0 % 4),\($0 % 2 == 0 ? 100 + $0 : $0)" }
        var request = ImprovementRequest(file: try scratch.write("scores.tsv", ["text\tscore"] + rows))
        request.by = .encoder
        request.embeddings = "words"
        let result = try await request.run(in: try scratch.store(), environment: environment())
        #expect(result.kind == "scores" && result.course.hasPrefix("Spearman"))
        #expect(try #require(result.after.measures?.first { $0.key == "meanAbsoluteError" }).value.value < 4)
    }

    @Test("the language model is still trained, after a stop too, and does not displace a predictor that is as good")
    func contest() async throws {
        let store = try scratch.store()
        var both = try request(rows: 48)
        // The built-in model stands in for the one that would be downloaded.
        both.model = "seedling"
        both.admitsPredictors = true
        both.settings = ["recipe.sequencesPerStep=1"]
        let stopping = environment(stoppingAt: "Stage 1 was")
        let stopped = Task { [both] in try await both.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await stopped.value }
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment())
        #expect(result.winner != nil && result.winner == result.trials?.first?.name, "\(result.text())")
        #expect(result.trials?.last?.name == "language model" && result.before.name == "base model")
        #expect(try store.run(result.runID).weightsHash == result.weightsHash)
        #expect(result.stages.first?.command.contains("gate.confidence=0.5") == true)
    }

    @Test("the model on words competes even if the search has no time")
    func withoutTime() async throws {
        let store = try scratch.store()
        var both = try request(rows: 48)
        both.model = "seedling"
        both.admitsPredictors = true
        let beforeSearch = environment(stoppingAt: "Trying predictors")
        let started = Task { [both] in try await both.run(in: store, environment: beforeSearch) }
        await #expect(throws: CancellationError.self) { try await started.value }
        let paths = try FileManager.default.subpathsOfDirectory(atPath: store.folder.path)
        let file = store.folder.appending(path: try #require(paths.first { $0.hasSuffix("record.json") }))
        var record = try JSONDecoder().decode(ImprovementRecord.self, from: Data(contentsOf: file))
        record.contest = PredictorContender.State(deadline: 0, began: 0)
        try JSONEncoder().encode(record).write(to: file)

        let afterTrial = environment(stoppingAt: "Tried")
        let resumed = Task { try await ImprovementRequest.resume("last", in: store, environment: afterTrial) }
        await #expect(throws: CancellationError.self) { try await resumed.value }
        record = try JSONDecoder().decode(ImprovementRecord.self, from: Data(contentsOf: file))
        #expect(record.contest?.trials.map(\.name) == ["linear model on words"])
    }

    @Test("a language model that reads letter case displaces the model on words, which cannot")
    func displaced() async throws {
        let store = try scratch.store()
        let rows = (0..<100).map { $0 % 7 < 3 ? "\($0) AAA,big" : "\($0) aaa,small" }
        var both = ImprovementRequest(file: try scratch.write("case.csv", ["text,label"] + rows), seconds: 600, model: "seedling")
        both.embeddings = "words"
        both.admitsPredictors = true
        both.settings = ["recipe.sequencesPerStep=4"]
        let result = try await both.run(in: store, environment: environment())
        #expect(result.trials?.map(\.name) == ["linear model on words", "language model"])
        #expect(result.winner == nil && result.after.accuracy.value == 1, "\(result.text())")
        #expect(try store.winner(named: result.id) == nil)
    }

    @Test("after the deadline the base answers 48 rows if it has overtime, and otherwise 16", arguments: [(0.0, 16), (1_000.0, 48)])
    func slowBase(overtime: Double, rows: Int) async throws {
        let clock = TickingClock()
        let watch = Stopwatch(clock: clock)
        let job = try await scratch.job("rows.csv", ["text,label"] + (0..<600).map { "\($0),\($0 % 2 == 0 ? "a" : "b")" }).job
        let answers = GreedyAnswers(family: JobTask(job, verifier: TextVerifier()), policy: ScriptedPolicy(readsAnyText: true))
        let start = FinalTest.Start.last(answers) { for _ in 0..<100 { _ = clock.monotonic() } }
        let conditions = FinalTest.Conditions(start: start, budget: .time(watch, deadline: 1), overtime: overtime)
        let test = FinalTest(finalist: Finalist(answers, weightsHash: ""), conditions: conditions)
        #expect(try await test.run().before.count == rows)
    }

    @Test("any model that gives whole answers is tested on all rows, each with its own answer, and a missing one counts as wrong")
    func otherLearner() async throws {
        /// Labels the even numbers, and gives no answer to the odd ones.
        struct EvenNumbers: Answering {
            func answers(to questions: [AskedConversation]) -> [ModelAnswer?] {
                questions.map { Int($0.transcript)?.isMultiple(of: 2) == true ? ModelAnswer(response: "a", probability: 0.7) : nil }
            }
        }
        let job = try await scratch.job("rows.csv", ["text,label"] + (0..<600).map { "\($0),\($0 % 2 == 0 ? "a" : "b")" }).job
        let finalist = Finalist(EvenNumbers(), named: "rule", identity: "rule", on: JobTask(job, verifier: TextVerifier()))
        let conditions = FinalTest.Conditions(start: .commonestAnswer, budget: .time(Stopwatch(clock: TickingClock()), deadline: 0))
        let measured = try await FinalTest(finalist: finalist, conditions: conditions).run()
        #expect(measured.after.count == job.answered(.sealed).count)
        let areEven: [Bool] = measured.after.map { Int($0.problem.prompt)?.isMultiple(of: 2) == true }
        #expect(Set(areEven) == [true, false])
        #expect(measured.after.map(\.verdict.isCorrect) == areEven)
        #expect(measured.after.map { measured.answers[$0.problem.id]?.probability == 0.7 } == areEven)
    }

    @Test("an option for a language model is refused if none is trained")
    func refusals() async throws {
        var wrong = try request()
        wrong.by = .encoder
        wrong.instruction = "Sort them."
        let message = await refusal { _ = try await wrong.run(in: try scratch.store(), environment: environment()) }
        #expect(message.hasPrefix("--instruction is for a language model"))
    }

    @Test("nested entities that keep predictors out are noted, and are the reason of the refusal")
    func nestedEntities() async throws {
        let rows = (1...100).map { (line: Int) -> String in
            let inner = line > 85 ? #", {"text": "Ulm", "type": "city"}"# : ""
            return #"{"prompt": "Bank of Ulm \#(line)", "answer": [{"text": "Bank of Ulm", "type": "firm"}\#(inner)]}"#
        }
        var nested = ImprovementRequest(file: try scratch.write("nested.jsonl", rows))
        nested.by = .encoder
        nested.embeddings = "words"
        let reason = "in 15 rows values overlap or are not found in the text (first \(nested.file):86)"
        let notes: [String] = try await scratch.job("nested.jsonl", rows).notes
        #expect(notes.contains { $0.hasSuffix(reason) }, "\(notes)")
        let message = await refusal { _ = try await nested.run(in: try scratch.store(), environment: environment()) }
        #expect(message.contains(reason) && !message.contains("--kind"), "\(message)")
    }

    @Test("the search leaves the language model its least time, and that needs a clear lead to win")
    func rules() {
        let seconds = [10.0, 50, 100].map { PredictorContender.searchSeconds(limit: 100, leaving: $0).rounded() }
        #expect(seconds == [80, 35, 0])
        #expect(Duel.displaces(lead: 0.02, pValue: 1, n: 50, of: 50))
        #expect(Duel.displaces(lead: 0.4, pValue: 0.01, n: 32, of: 500))
        #expect(!Duel.displaces(lead: 0.1, pValue: 0.4, n: 32, of: 500))
        #expect(Duel.displaces(lead: 0.1, pValue: 0.4, n: 32, of: 500, isBehindBase: true))
    }

    @Test("a gain on three of 75 rows is not proved, and takes about 200 rows to prove")
    func unproved() throws {
        let all = Array(repeating: true, count: 75)
        var result = ImprovementResult(
            after: .init("model", right: all), before: .init("base", right: (0..<75).map { $0 >= 3 }, improved: all))
        result.winner = "model"
        result.settleClaim()
        let rows = try #require(result.rowsToDecide)
        #expect(result.isProved == false && (200...220).contains(rows))
        #expect(result.headline.hasPrefix("Gain not proved: ahead") && result.headline.hasSuffix("takes about \(rows) test rows to prove"))
    }

    @Test(
        "long rows in a short time get smaller batches", arguments: [(300.0, 600.0, "2"), (300, 6_000, "8"), (50, 100, "4"), (20, 30, "8")])
    func batches(tokens: Double, seconds: Double, batch: String) throws {
        var planner = StagePlanner(
            kind: .text, given: 2_000, unsolved: 0, unlabelled: 0, heldOut: 100, testRows: 100, isOpenEnded: false,
            defaults: TrainingDefaults(settings: TrainingDefaults.adapter, rate: 1e-3, batch: 8),
            costs: RowCosts(forward: 0.0015 * tokens, promptTokens: tokens - 10, responseTokens: 10, limit: 20, space: .open),
            limit: seconds)
        planner.choosesByValidation = true
        #expect(try planner.next(after: [], left: seconds, gateSpent: 0).get().settings["recipe.sequencesPerStep"] == batch)
    }

    @Test("the gates of free text end loops, which would hide a stage's gain", arguments: [false, true])
    func loops(mayLoop: Bool) throws {
        var planner = StagePlanner(
            kind: .text, given: 200, unsolved: 0, unlabelled: 0, heldOut: 100, testRows: 100, isOpenEnded: false,
            defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8),
            costs: RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 10, limit: 20, space: .open), limit: 600)
        planner.choosesByValidation = true
        planner.endsLoops = mayLoop
        let settings = try planner.next(after: [], left: 600, gateSpent: 0).get().settings
        #expect(settings["evaluation.frequencyPenalty"] == (mayLoop ? "0.5" : nil))
    }

    @Test("self-teaching has to gain, is not planned for text and scores, and keeps its proof in stored improvements")
    func plans() throws {
        let json =
            #"{"recipe":"sft","source":"","runID":"","isPromoted":true,"reason":"","n":9,"before":0,"after":0,"seconds":1,"command":""}"#
        let given = try JSONDecoder().decode(ImprovementResult.Stage.self, from: Data(json.utf8))
        func second(_ kind: JobKind, isNew: Bool = true) throws -> StagePlan {
            var planner = StagePlanner(
                kind: kind, given: 200, unsolved: kind == .calculations ? 500 : 0, unlabelled: 500, heldOut: 100, testRows: 100,
                isOpenEnded: false, defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8),
                costs: RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 10, limit: 20, space: .open), limit: 1_200)
            planner.choosesByValidation = isNew
            return try planner.next(after: [given], left: 1_000, gateSpent: 0).get()
        }
        let practice = try second(.calculations)
        #expect(practice.recipe == "online-rft" && practice.settings["gate.minimumImprovement"] == "0.0001")
        #expect(try second(.labels, isNew: false).settings["gate.confidence"] == nil)
        #expect(throws: StagePlanner.Ending.self) { try second(.text) }
        #expect(throws: StagePlanner.Ending.self) { try second(.scores) }
    }
}
