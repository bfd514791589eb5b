import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("The language model's brief trial beside a predictor")
struct BriefTrialTests {
    private static let costs = RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 10, limit: 20, space: .open)

    private func firstStage(given: Int, seconds: Double) throws -> StagePlan {
        var planner = StagePlanner(
            kind: .labels, given: given, unsolved: 0, unlabelled: 0, heldOut: 100, testRows: 100, isOpenEnded: false,
            defaults: TrainingDefaults(settings: [:], rate: 1e-3, batch: 8), costs: Self.costs, limit: seconds)
        planner.choosesByValidation = true
        return try planner.next(after: [], left: seconds, gateSpent: 0).get()
    }

    @Test("takes a fifth of the time that the stage needs, and leaves its settings as they are")
    func plans() throws {
        let whole = try firstStage(given: 5_000, seconds: 300)
        let trial = try #require(BriefTrial(of: whole, costs: Self.costs))
        #expect(trial.plan.training == 0.2 * whole.training && trial.plan.settings == whole.settings)
        let later = try firstStage(given: 5_000, seconds: 240)
        #expect(trial.rest(within: later).training == later.training && trial.rest(within: later).settings == whole.settings)
        // 150 steps of 0.88 s end long before the limit.
        let few = try #require(BriefTrial(of: try firstStage(given: 200, seconds: 3_000), costs: Self.costs))
        #expect(abs(few.seconds - 26.4) < 0.01)
    }

    @Test("is left out if the time or the rows make the stage short", arguments: [(5_000, 60.0), (16, 3_000)])
    func short(given: Int, seconds: Double) throws {
        #expect(BriefTrial(of: try firstStage(given: given, seconds: seconds), costs: Self.costs) == nil)
    }

    @Test("lets a model go on that is level, or can close its gap")
    func rule() {
        #expect(BriefTrial.isCatchingUp(start: 0.9, reached: 0.9, predictor: 0.8, standardError: 0.02))
        #expect(BriefTrial.isCatchingUp(start: 0.8, reached: 0.8, predictor: 0.85, standardError: 0.06))
        #expect(BriefTrial.isCatchingUp(start: 0.3, reached: 0.7, predictor: 0.9, standardError: 0.02))
        #expect(!BriefTrial.isCatchingUp(start: 0, reached: 0.5, predictor: 0.97, standardError: 0.02))
        #expect(!BriefTrial.isCatchingUp(start: 0.2, reached: 0.3, predictor: 0.5, standardError: 0.02))
        // Nine points on 40 rows are not significant, but more than the model has gained.
        #expect(!BriefTrial.isCatchingUp(start: 0.35, reached: 0.37, predictor: 0.46, standardError: 0.06))
    }

    @Test("counts the gain from the commonest answer, unless the base is better", arguments: [JobKind.labels, .labelSets])
    func start(kind: JobKind) async throws {
        let answers: (rare: String, common: String) = kind == .labels ? (#""b""#, #""a""#) : (#"["b"]"#, #"["a", "c"]"#)
        let rows = (0..<200).map { (row: Int) -> String in
            #"{"text": "row \#(row)", "label": \#(row % 4 == 0 ? answers.rare : answers.common)}"#
        }
        let prepared = try await Scratch().job("rows.jsonl", rows) { $0.kind = kind }
        let verifier: any RowVerifier = kind == .labels ? LabelVerifier() : LabelSetVerifier()
        let task = JobTask(prepared.job, verifier: verifier)
        let problems = try GreedyAnswers(family: task, policy: ScriptedPolicy()).problems(.heldOut, atMost: 40)
        let baselines = Baselines(of: prepared.job, files: prepared.files, within: 60, clock: TickingClock())
        let common = Double(problems.count { task.row(of: $0)?.response?.contains("a") == true })
        let rare = Double(problems.count) - common
        // For sets, the measure is the micro F1: a common row has two labels right, and a rare one has three wrong or missing.
        let expected: Double = kind == .labels ? common / (common + rare) : 4 * common / (4 * common + 3 * rare)
        let start = await BriefTrial.start(base: 0, on: problems, of: task, baselines: baselines)
        #expect(rare > 0 && abs(start - expected) < 1e-9)
        #expect(await BriefTrial.start(base: 0.99, on: problems, of: task, baselines: baselines) == 0.99)
    }

    @Test("ends the improvement of a model that is far behind, and else is followed by the rest", arguments: [nil, true] as [Bool?])
    func improvement(isCatchingUp: Bool?) async throws {
        let scratch = try Scratch()
        let store = try scratch.store()
        let words = ["late", "paid", "torn", "cold"]
        let rows = (0..<200).map { (row: Int) -> String in "\(words[row % 4]) \(row),k\(row % 4)" }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 600, model: "seedling")
        request.embeddings = "words"
        request.admitsPredictors = true
        let world = World(clock: TickingClock(), disk: SystemDisk())
        let stopping = RunEnvironment(modelsFolder: Scratch.models, world: world) { note in
            if note.hasPrefix("Stage 1:") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }

        // The built-in model is too quick for a trial, so the record gets that of a slower one.
        let folder = try ImprovementFolder(named: "last", in: store)
        var record = try folder.record()
        #expect(record.contest?.allowsTrial == true && record.contest?.briefTrial == nil)
        var whole = try #require(record.pending?.plan)
        whole.settings.merge(["recipe.steps": "150", "recipe.sequencesPerStep": "8"]) { $1 }
        var trial = try #require(BriefTrial(of: whole, costs: Self.costs))
        trial.isCatchingUp = isCatchingUp
        record.contest?.briefTrial = trial
        var brief = trial.plan
        brief.settings.merge(["recipe.steps": "2", "recipe.sequencesPerStep": "1"]) { $1 }
        record.pending = ImprovementRecord.Pending(plan: brief)
        try folder.save(record)

        let result = try await ImprovementRequest.resume(
            "last", in: store, environment: RunEnvironment(modelsFolder: Scratch.models, world: world))
        #expect(try store.run(result.runID).weightsHash == result.weightsHash && result.winner != nil)
        if isCatchingUp == true {
            #expect(result.stages.map(\.recipe).starts(with: ["sft", "sft"]) && result.ending != BriefTrial.ending, "\(result.text())")
        } else {
            #expect(result.stages.count == 1 && result.ending == BriefTrial.ending, "\(result.text())")
        }
    }
}
