import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import TaskLibrary
import Testing

@testable import Improvement

@Suite("An improvement of the built-in model")
struct ImprovementTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// Labels that a spreadsheet or a page would act on.
    private static let labels = ["=low", "<b>"]

    private func environment(notify: @escaping @Sendable (String) -> Void = { _ in }) -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()), notify: notify)
    }

    /// Rows whose sign tells the label.
    ///
    /// Row 5 has the wrong one, and the last hundred have none.
    private func request(seconds: Double = 40) throws -> ImprovementRequest {
        let rows = (0..<300).map { (row: Int) -> String in
            let sign = row.isMultiple(of: 2) ? "+" : "*", label = row == 5 ? Self.labels[0] : Self.labels[row % 2]
            return "\(row) \(sign) 1,\(row >= 200 ? "" : label)"
        }
        return ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: seconds, model: "seedling")
    }

    @Test("learns labels within its time, repeats from its record, and answers a file")
    func labels() async throws {
        let store = try scratch.store(), result = try await request().run(in: store, environment: environment())
        #expect(result.isProved == true && result.after.accuracy.value > 0.9 && result.after.n == 40, "\(result.text())")
        #expect(result.seconds.total <= 1.15 * 40 && result.seconds.evaluate <= 0.2 * 40)
        #expect(result.baselines.map(\.name) == ["commonest answer", "linear model on words", "nearest neighbour"])
        #expect(result.parts.count == 2)
        #expect(result.suspects.contains { $0.prompt == "5 * 1" }, "\(result.suspects)")
        let page = try String(contentsOfFile: result.report, encoding: .utf8)
        #expect(page.contains("&lt;b&gt;") && !page.contains("<b>"))

        let (record, again) = (try ImprovementFolder(named: "last", in: store).record(), try scratch.store("again"))
        var hash = ""
        for var request in record.stages.map(\.request) {
            if request.parentRun != nil { request.parentRun = "last" }
            hash = try await request.run(in: again, environment: environment()).summary.weightsHash
        }
        #expect(hash == result.weightsHash)

        let rows = try scratch.write("new.csv", ["id;Text;response", "1;700 + 1;x", "2;;y", "3;701 * 1;z", "3;701 * 1;z"])
        let summary = try await ApplyRequest(run: "last", file: rows, output: scratch.path("out.csv")).run(
            in: store, environment: environment())
        #expect(summary.rows == 4 && summary.unanswered == 1)
        let cells = try scratch.text("out.csv").split(whereSeparator: \.isNewline).map {
            $0.split(separator: ",", omittingEmptySubsequences: false)
        }
        #expect(
            cells.map { $0.dropLast().joined(separator: ",") } == [
                "id,Text,response,model_response", "1,700 + 1,x,'=low", "2,,y,", "3,701 * 1,z,<b>", "3,701 * 1,z,<b>",
            ])
        #expect(try (0.8..<1).contains(#require(cells[1].last.flatMap { Double($0) })))
    }

    @Test("without a chat template, a prompt and its answer never spell the beginning of a held-out prompt")
    func promptEnding() async throws {
        let rows = (10..<16).flatMap { (first: Int) in (1..<30).map { (second: Int) in "\(first)+\(second),\(first + second)" } }
        var request = ImprovementRequest(file: try scratch.write("sums.csv", ["question,answer"] + rows), seconds: 40, model: "seedling")
        request.kind = .numbers
        let result = try await request.run(in: try scratch.store(), environment: environment())
        #expect(result.stages.first?.recipe == "sft" && result.stages.first?.command.contains("conversation=lines") == true)
    }

    @Test("confidence keeps the model's order if every held-out answer was right, and falls below the probabilities that were seen")
    func confidence() throws {
        let calibration = try #require(
            Calibration(Certainty(probabilities: (60..<100).map { Double($0) / 100 }, truths: Array(repeating: true, count: 40))))
        let chances = [0.03, 0.7, 0.9, 1].map { calibration.confidence(ofLogprob: log($0)) }
        #expect(chances[0] < 0.05 && chances[1] > 0.95 && chances[3] < 1 && zip(chances, chances.dropFirst()).allSatisfy { $0 < $1 })
    }

    @Test("a baseline wins if the exact test shows its lead", arguments: [(6, "wins"), (4, "is ahead"), (0, "does as well")])
    func baselines(errors: Int, verdict: String) {
        let right = (0..<24).map { $0 >= errors }, all = Array(repeating: true, count: 24)
        var result = ImprovementResult(after: .init("model", right: right), before: .init("base", right: right, improved: right))
        result.baselines = [.init("rule", right: all, improved: right)]
        #expect(result.baselineVerdicts.count == 1 && result.baselineVerdicts.allSatisfy { $0.hasPrefix("The rule " + verdict) })
    }

    @Test("goes on after a stop between stages, and apply after a stop between rows")
    func resumption() async throws {
        let store = try scratch.store(), request = try request()
        // The note comes from within the task, which cancels itself.
        func stopping(at note: String) -> RunEnvironment {
            environment { if $0.hasPrefix(note) { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } } }
        }
        let stopped = Task { [environment = stopping(at: "Stage 1 was")] in try await request.run(in: store, environment: environment) }
        await #expect(throws: CancellationError.self) { try await stopped.value }
        let early = ApplyRequest(run: "last", file: request.file, output: scratch.path("early.csv"))
        #expect(await refusal { _ = try await early.run(in: store, environment: environment()) }.contains("is not finished"))
        let first = try #require(try ImprovementFolder(named: "last", in: store).record().stages.first).summary
        let result = try await ImprovementRequest.resume("last", in: store, environment: environment())
        #expect(result.stages.first == first && result.isProved == true)
        #expect(try await ImprovementRequest.resume(result.id, in: store, environment: environment()) == result)

        let rows = try scratch.write("new.jsonl", (0..<300).map { #"{"text": "\#($0) + 2", "n": 1.50}"# })
        let apply = ApplyRequest(run: result.id, file: rows, output: scratch.path("out.jsonl"))
        _ = try await apply.run(in: store, environment: environment())
        let whole = try scratch.text("out.jsonl"), lines = whole.split(separator: "\n").map { $0 + "\n" }
        #expect(lines.count == 300 && lines[0].contains("1.50"))
        try FileManager.default.removeItem(atPath: apply.output)
        // The state of a call that was killed while it wrote row 129.
        let key = [ContentHash.hexadecimal(of: try scratch.text("new.jsonl")), result.weightsHash, ""].joined(separator: " ")
        var partial = try PartialOutput(URL(fileURLWithPath: apply.output), key: key, header: "")
        try partial.append(lines.prefix(128).map { String($0) }, unanswered: 0)
        try Data((lines.prefix(128).joined() + "{\"te").utf8).write(to: URL(fileURLWithPath: apply.output + ".partial"))
        #expect(try await apply.run(in: store, environment: environment()).resumed == 128)
        #expect(try scratch.text("out.jsonl") == whole && !FileManager.default.fileExists(atPath: apply.output + ".partial"))
        #expect(await refusal { _ = try await apply.run(in: store, environment: environment()) }.contains("exists already"))
    }

    @Test("too little time is refused before anything is written, with a time that does")
    func tooLittleTime() async throws {
        let store = try scratch.store()
        let message = await refusal { _ = try await request(seconds: 0.5).run(in: store, environment: environment()) }
        let enough = try #require(
            message.firstMatch(of: /--time (\w+)/).flatMap { ImprovementRequest.seconds(in: String($0.1)) }, "\(message)")
        #expect(try ImprovementFolder.all(in: store).isEmpty)
        #expect(try await request(seconds: enough).run(in: store, environment: environment()).seconds.total <= 1.15 * enough)
    }

    @Test("learns preferences, and measures them by ranking")
    func preferences() async throws {
        let rows = (0..<300).map { #"{"prompt":"\#($0) + 1","chosen":"q z","rejected":"= \#($0 + 1)"}"# }
        let request = ImprovementRequest(file: try scratch.write("pairs.jsonl", rows), seconds: 15, model: "seedling")
        let result = try await request.run(in: try scratch.store(), environment: environment())
        #expect(result.kind == "preferences" && result.isProved == true && result.calibrationError == nil, "\(result.text())")

        var next = ImprovementRequest(
            file: try scratch.write("more.jsonl", rows.map { $0.replacing(" + 1", with: " + 0 + 1") }), seconds: 15)
        next.from = result.id
        let continued = try await next.run(in: try scratch.store(), environment: environment())
        #expect(continued.groups?.map(\.name) == ["old rows", "new rows"] && continued.after.accuracy.value > 0.9, "\(continued.text())")
    }
}

@Suite("The plan of stages")
struct StagePlannerTests {
    private func planner(_ kind: JobKind, given: Int, unsolved: Int = 0, unlabelled: Int = 0, isAdapted: Bool = false) -> StagePlanner {
        StagePlanner(
            kind: kind, given: given, unsolved: unsolved, unlabelled: unlabelled, heldOut: 100, testRows: 300,
            isOpenEnded: [.queries, .math].contains(kind),
            defaults: TrainingDefaults(settings: isAdapted ? TrainingDefaults.adapter : [:], rate: 1e-3, batch: 8),
            costs: RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 10, limit: 20, space: .open), limit: 1_200)
    }

    /// The recipes that are planned if the gate answers so, and each stage takes a tenth of the time.
    private func recipes(of planner: StagePlanner, promotions: [Bool]) throws -> [String] {
        var stages: [ImprovementResult.Stage] = []
        for isPromoted in promotions {
            guard case .success(let plan) = planner.next(after: stages, left: 1_200 - 120 * Double(stages.count), gateSpent: 0) else {
                break
            }
            stages.append(try stage(plan.recipe, isPromoted: isPromoted))
        }
        return stages.map(\.recipe)
    }

    /// A finished stage, whose run has the recipe's name as its id.
    private func stage(_ recipe: String, isPromoted: Bool = true) throws -> ImprovementResult.Stage {
        let json = """
            {"recipe":"\(recipe)","source":"","runID":"\(recipe)","isPromoted":\(isPromoted),"reason":"","n":100,"before":0.1,"after":0.5,\
            "seconds":1,"command":""}
            """
        return try JSONDecoder().decode(ImprovementResult.Stage.self, from: Data(json.utf8))
    }

    @Test("exported problems come from the kept stages, and from a refused one only if it is named")
    func keptRuns() throws {
        let stages = [try stage("sft", isPromoted: false), try stage("hard-em"), try stage("grpo", isPromoted: false)]
        #expect(stages.keptRuns(upTo: "grpo", evenIfRefused: false) == ["hard-em"])
        #expect(stages.keptRuns(upTo: "grpo", evenIfRefused: true) == ["hard-em", "grpo"])
        #expect(stages.keptRuns(upTo: "sft", evenIfRefused: true) == ["sft"])
        #expect(stages.keptRuns(upTo: "another run", evenIfRefused: true) == nil)
    }

    @Test("few new rows get a smaller share of a continued training", arguments: [(4_000, "0.6"), (50, "0.2"), (0, "0")])
    func newShare(newRows: Int, share: String) throws {
        var planner = planner(.labels, given: 4_000 + newRows)
        planner.rehearsed = 4_000
        planner.continues = true
        #expect(try planner.next(after: [], left: 1_200, gateSpent: 0).get().settings["recipe.newShare"] == share)
    }

    @Test(
        "a short training of a new adapter has twice the rate, and Muon always four times that of AdamW",
        arguments: [(500.0, false, ["0.002", "0.008"]), (5_000, false, ["0.001", "0.004"]), (500, true, ["0.001", "0.004"])])
    func rate(seconds: Double, continues: Bool, rates: [String]) throws {
        var planner = planner(.objects, given: 5_000, isAdapted: true)
        planner.choosesByValidation = true
        planner.continues = continues
        for (optimizer, rate) in zip(["adamw", "muon"], rates) {
            planner.overrides = ["training.optimizer": optimizer]
            #expect(try planner.next(after: [], left: seconds, gateSpent: 0).get().settings["recipe.learningRate"] == rate)
        }
    }

    @Test("Muon trains the upper blocks if time is short, nothing follows, and the user's settings allow it")
    func shortTraining() throws {
        func settings(_ kind: JobKind = .objects, given: Int = 5_000, unlabelled: Int = 0, overrides: [String: String] = [:]) throws
            -> [String]
        {
            var planner = planner(kind, given: given, unlabelled: unlabelled, isAdapted: true)
            planner.choosesByValidation = true
            planner.overrides = overrides
            let all = try planner.next(after: [], left: 300, gateSpent: 0).get().settings
            return ["training.optimizer", "training.frozenShare", "recipe.sequencesPerStep", "recipe.learningRate"].compactMap { all[$0] }
        }
        #expect(try settings() == ["muon", "0.4", "8", "0.008"])
        #expect(try settings(.text, unlabelled: 20).first == "muon", "no recipe learns from a few texts without an answer")
        #expect(try settings(overrides: ["training.optimizer": "muon", "recipe.learningRate": "0.01"]).first == "muon")
        let others: [[String]] = try [
            settings(given: 20), settings(unlabelled: 500), settings(.queries), settings(overrides: ["recipe.learningRate": "0.01"]),
        ]
        #expect(others == Array(repeating: ["8", "0.002"], count: 4))
    }

    @Test("given answers come first, and a recipe is repeated until the gate refuses it")
    func order() throws {
        let promotions = [true, true, false, false, true]
        #expect(try recipes(of: planner(.labels, given: 5_000), promotions: promotions) == ["sft"])
        #expect(
            try recipes(of: planner(.labels, given: 500, unlabelled: 5_000), promotions: promotions) == [
                "sft", "pseudo-labels", "pseudo-labels",
            ])
        #expect(
            try recipes(of: planner(.queries, given: 100, unsolved: 400), promotions: promotions) == [
                "sft", "online-rft", "online-rft", "grpo",
            ])
        #expect(try recipes(of: planner(.programs, given: 0, unsolved: 400), promotions: [false, false, false]) == ["online-rft", "grpo"])
        #expect(try recipes(of: planner(.preferences, given: 500), promotions: promotions) == ["sft", "dpo"])
    }

    @Test("a screened model practises by each method until it is refused, after bare results have been tried")
    func screened() throws {
        func recipes(given: Int, unlabelled: Int = 0, _ promotions: [Bool]) throws -> [String] {
            var planner = planner(.numbers, given: given, unsolved: 400 - given, unlabelled: unlabelled)
            planner.choosesByValidation = true
            planner.isScreened = true
            let first = try planner.next(after: [], left: 1_200, gateSpent: 0).get()
            #expect(first.settings["gate.minimumImprovement"] == (given == 0 ? "0.0001" : "0.05") && (given == 0 || first.training < 60))
            return try self.recipes(of: planner, promotions: promotions)
        }
        #expect(try recipes(given: 0, [true, false, true, false, true]) == ["practice", "practice", "grpo", "grpo"])
        #expect(try recipes(given: 400, [false, false, false, true]) == ["sft", "practice", "grpo"])
        #expect(try recipes(given: 400, [true, false, true]) == ["sft", "sft", "practice"])
        #expect(
            try recipes(given: 0, unlabelled: 900, [true, false, false, false, true]) == [
                "practice", "practice", "pseudo-labels", "grpo",
            ])
    }

    @Test("only practice takes shortcuts, and only if the precision and the user's settings allow them")
    func shortcuts() throws {
        func settings(given: Int = 0, unsolved: Int = 400, mayApproximate: Bool = true, overrides: [String: String] = [:]) throws
            -> [String]
        {
            var planner = planner(.numbers, given: given, unsolved: unsolved, unlabelled: 900, isAdapted: true)
            (planner.choosesByValidation, planner.isScreened) = (true, true)
            (planner.mayApproximate, planner.overrides) = (mayApproximate, overrides)
            let all = try planner.next(after: [], left: 1_200, gateSpent: 0).get().settings
            return ["training.vocabularyTolerance", "training.quantized"].compactMap { all[$0] }
        }
        #expect(try settings() == ["0.01", "true"])
        #expect(try settings(unsolved: 0) == ["0.01", "true"], "votes are practice too")
        #expect(try settings(given: 100).isEmpty, "the first stage learns bare results")
        #expect(try settings(mayApproximate: false).isEmpty)
        #expect(try settings(overrides: ["training.screensVocabulary": "true"]).isEmpty)
    }

    @Test("a stage that a safety check has refused is not also called good enough")
    func refusal() {
        func refusal(isSafe: Bool) -> String {
            let checks = [
                GateCheck(stage: .safety, name: "repetition", isPassed: isSafe, finding: "it loops"),
                GateCheck(stage: .target, name: "target", isPassed: !isSafe, finding: "its gain"),
            ]
            let comparison = PairedComparison(PairedOutcomes(shares_P: [(0, 1), (1, 1)]))
            let reason = isSafe ? "its gain" : "it loops; its gain"
            return GateDecision(outcome: .rolledBack, reason: reason, comparison: comparison, checks: checks).refusal
        }
        #expect([refusal(isSafe: false), refusal(isSafe: true)] == ["it loops", "its gain"])
    }

    @Test("a search for solutions follows a short stage of given answers, and runs fewer queries on a slow database")
    func search() throws {
        var planner = planner(.queries, given: 100, unsolved: 400)
        planner.isSearchable = true
        #expect(try recipes(of: planner, promotions: [true, true]) == ["sft", "online-rft"], "an old improvement keeps its plan")
        planner.choosesByValidation = true
        #expect(try recipes(of: planner, promotions: [true, true, false]) == ["sft", "hard-em", "online-rft"])
        #expect(try planner.next(after: [], left: 1_200, gateSpent: 0).get().settings["recipe.steps"] == "75")

        var results = self.planner(.calculations, given: 0, unsolved: 400)
        results.isSearchable = true
        results.choosesByValidation = true
        let tries: [String?] = try [0.0001, 1].map { seconds in
            results.costs.query = seconds
            return try results.next(after: [], left: 1_200, gateSpent: 0).get().settings["recipe.tries"]
        }
        #expect(tries == ["2000", "0"])
    }

    @Test("successes are stored once, if the responses are short and the time allows three passes")
    func store() throws {
        func planner(_ kind: JobKind = .text, unsolved: Int) -> StagePlanner {
            var planner = self.planner(kind, given: 80, unsolved: unsolved, isAdapted: true)
            planner.choosesByValidation = true
            return planner
        }
        let promotions = [true, false, true, false]
        #expect(try recipes(of: planner(unsolved: 400), promotions: promotions) == ["sft", "sft", "hard-em", "online-rft"])
        var long = planner(unsolved: 400)
        long.costs = RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 200, limit: 300, space: .open)
        for other in [planner(unsolved: 4_000), planner(unsolved: 18), planner(.math, unsolved: 400), long] {
            #expect(try recipes(of: other, promotions: promotions) == ["sft", "sft", "online-rft", "online-rft"])
        }
        let tuned = [try stage("sft"), try stage("sft", isPromoted: false)]
        #expect(try planner(unsolved: 400).next(after: tuned, left: 900, gateSpent: 0).get().settings["recipe.tries"] == "0")
    }

    @Test("drafts are ranked while that gains, if the given texts restate their prompts")
    func rankedDrafts() throws {
        var planner = planner(.text, given: 80, unlabelled: 200)
        planner.choosesByValidation = true
        #expect(try recipes(of: planner, promotions: [true, true]) == ["sft"])
        planner.restatesPrompts = true
        #expect(try recipes(of: planner, promotions: [true, true, false, true]) == ["sft", "ranked-drafts", "ranked-drafts"])
        #expect(try recipes(of: planner, promotions: [false, true, false]) == ["sft", "sft", "ranked-drafts"])
    }

    @Test("a slow agent keeps time to learn from its own episodes, unless the recorded ones need it")
    func slowAgent() throws {
        var planner = planner(.objects, given: 50, unsolved: 380, isAdapted: true)
        planner.costs = RowCosts(forward: 0.4, promptTokens: 15, responseTokens: 80, limit: 129, space: .open)
        planner.limit = 600
        planner.isPlayed = true
        planner.choosesByValidation = true
        let alone = try planner.next(after: [], left: 580, gateSpent: 0).get()
        #expect(alone.training > 400)
        planner.costs.training = 0.5
        let first = try planner.next(after: [], left: 580, gateSpent: 0).get()
        #expect(first.training < 250 && first.settings["recipe.sequencesPerStep"] == "8")
        func leastGain() throws -> String? {
            try planner.next(after: [try stage("sft")], left: 400, gateSpent: 25).get().settings["gate.minimumImprovement"]
        }
        #expect(try leastGain() == nil, "its gate reads so few goals that a tie is kept")
        planner.costs = RowCosts(forward: 0.04, promptTokens: 15, responseTokens: 80, limit: 129, space: .open)
        #expect(try leastGain() == "0.0001")
    }

    @Test("the first 40 steps include the prefix that each batch computes", arguments: [JobKind.objects, .math])
    func longPrefix(kind: JobKind) throws {
        var planner = planner(kind, given: 50, unsolved: 380, isAdapted: true)
        planner.limit = 600
        planner.choosesByValidation = true
        planner.costs.training = 0.5
        #expect(try planner.next(after: [], left: 580, gateSpent: 0).get().training < 300)
        planner.costs.sharedTokens = 240
        #expect(planner.costs.step(rows: 8) == 8)
        #expect(try planner.next(after: [], left: 580, gateSpent: 0).get().training > 400)
    }

    @Test("few texts get the same steps with a longer time limit", arguments: [600.0, 3_600])
    func longLimit(seconds: Double) throws {
        var planner = planner(.text, given: 80, isAdapted: true)
        planner.costs = RowCosts(forward: 0.2, promptTokens: 40, responseTokens: 30, limit: 80, space: .open)
        planner.limit = seconds
        planner.choosesByValidation = true
        let settings = try planner.next(after: [], left: seconds, gateSpent: 0).get().settings
        #expect(settings["recipe.sequencesPerStep"] == "4" && settings["recipe.steps"] == "120")
    }

    @Test("a slow model keeps most of its time for the search for equations")
    func slowCalculations() throws {
        var planner = planner(.calculations, given: 60, unsolved: 1_000, isAdapted: true)
        planner.limit = 600
        planner.choosesByValidation = true
        planner.isSearchable = true
        planner.costs.training = 1
        #expect(try planner.next(after: [], left: 580, gateSpent: 0).get().training < 200)
    }

    @Test("a first gate that overruns leaves time for one round of self-teaching", arguments: ["hard-em", "ranked-drafts"])
    func slowFirstGate(recipe: String) throws {
        var planner = recipe == "hard-em" ? planner(.queries, given: 100, unsolved: 400) : planner(.text, given: 100, unlabelled: 400)
        planner.costs = RowCosts(forward: 0.1, promptTokens: 15, responseTokens: 25, limit: 100, space: .open)
        planner.limit = 300
        planner.isSearchable = recipe == "hard-em"
        planner.restatesPrompts = recipe == "ranked-drafts"
        planner.choosesByValidation = true
        let first = try planner.next(after: [], left: 295, gateSpent: 0).get()
        #expect(first.training < 100, "three passes")
        let second = try planner.next(after: [try stage("sft")], left: 150, gateSpent: 45).get()
        let total: Double = second.training + second.evaluation + planner.testSeconds
        #expect(second.recipe == recipe && second.training > 100 && total <= 150)
        let third = planner.next(after: [try stage("sft"), try stage(recipe)], left: 150, gateSpent: 55)
        #expect(throws: StagePlanner.Ending.self) { try third.get() }
        planner.costs.training = 0.4
        let alone = try planner.next(after: [], left: 295, gateSpent: 0).get()
        #expect(alone.training > 200, "the round would be too short")
    }

    @Test("questions are written for few queries if the time allows, and the given answers alone are learned if that is refused")
    func writing() throws {
        var few = planner(.queries, given: 80, isAdapted: true)
        few.costs.training = 0.1
        #expect(try recipes(of: few, promotions: [true, false]) == ["self-instruct", "online-rft"])
        #expect(try recipes(of: few, promotions: [false, true]) == ["self-instruct", "sft"])
        few.costs.training = 0.5
        let others = [few, planner(.queries, given: 500, isAdapted: true), planner(.queries, given: 80, unsolved: 400, isAdapted: true)]
        #expect(try others.map { try recipes(of: $0, promotions: [true]) } == [["sft"], ["sft"], ["sft"]])
    }

    @Test("evaluation gets at most a fifth of the time, and everything fits into the rest")
    func shares() throws {
        let planner = planner(.labels, given: 5_000), plan = try planner.next(after: [], left: 1_190, gateSpent: 0).get()
        #expect(
            plan.evaluation + planner.testSeconds <= 240 && (1_150...1_190).contains(plan.training + plan.evaluation + planner.testSeconds))
    }
}
