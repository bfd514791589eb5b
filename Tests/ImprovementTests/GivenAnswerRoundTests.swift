import Autodidact
import Composition
import Foundation
import Reports
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Rounds on the given answers")
struct GivenAnswerRoundTests {
    /// The planner for 80 given answers, of which six passes are 60 steps and take 53 s.
    private func planner(unsolved: Int = 400, heldOut: Int = 100, limit: Double = 3_600) -> StagePlanner {
        var planner = StagePlanner(
            kind: .objects, given: 80, unsolved: unsolved, unlabelled: 0, heldOut: heldOut, testRows: 300, isOpenEnded: false,
            defaults: TrainingDefaults(settings: TrainingDefaults.adapter, rate: 1e-3, batch: 8),
            costs: RowCosts(forward: 0.05, promptTokens: 20, responseTokens: 10, limit: 20, space: .open), limit: limit)
        planner.choosesByValidation = true
        return planner
    }

    /// The plans of the stages if the gate answers so, each step takes as long as expected, and each gate ten seconds.
    private func plans(of planner: StagePlanner, promotions: [Bool], accuracy: Double = 0.5) throws -> [StagePlan] {
        var (plans, stages, left) = ([StagePlan](), [ImprovementResult.Stage](), planner.limit)
        for isPromoted in promotions {
            guard case .success(let plan) = planner.next(after: stages, left: left, gateSpent: 10 * Double(stages.count)) else { break }
            let steps = try #require(plan.settings["recipe.steps"].flatMap { Double($0) })
            let seconds = min(plan.training, steps * planner.costs.step(rows: 8)) + 10
            let json = """
                {"recipe":"\(plan.recipe)","source":"","runID":"","isPromoted":\(isPromoted),"reason":"","n":100,"before":0.1,\
                "after":\(accuracy),"seconds":\(seconds),"command":""}
                """
            stages.append(try JSONDecoder().decode(ImprovementResult.Stage.self, from: Data(json.utf8)))
            plans.append(plan)
            left -= seconds
        }
        return plans
    }

    /// The steps of the stages on the given answers.
    private func steps(of planner: StagePlanner, promotions: [Bool]) throws -> [String] {
        try plans(of: planner, promotions: promotions).filter { $0.recipe == "sft" }.compactMap { $0.settings["recipe.steps"] }
    }

    @Test("double the steps until the gate refuses one, and then self-teaching begins")
    func doubling() throws {
        let promotions = [true, true, false, true]
        #expect(try steps(of: planner(), promotions: promotions) == ["60", "60", "120"])
        let plans = try plans(of: planner(), promotions: promotions)
        #expect(plans.map { $0.recipe == "sft" } == [true, true, true, false])
        #expect(plans.map { $0.settings["gate.minimumImprovement"] } == [nil, "0.0001", "0.0001", "0.0001"])
    }

    @Test("go on at a tie while no held-out row is right")
    func nothingRight() throws {
        let second = try plans(of: planner(), promotions: [true, true], accuracy: 0)[1]
        #expect(second.recipe == "sft" && second.settings["gate.minimumImprovement"] == nil)
    }

    @Test("are never planned without a second one", arguments: Array(stride(from: 200.0, through: 1_000, by: 50)))
    func secondRound(limit: Double) throws {
        let steps = try steps(of: planner(limit: limit), promotions: [true, true])
        #expect(steps == ["60", "60"] || steps.first == "150")
    }

    @Test("end when they have had their share of the time, even if they still gain")
    func share() throws {
        let promotions = Array(repeating: true, count: 7)
        #expect(try steps(of: planner(), promotions: promotions) == ["60", "60", "120", "240", "480"])
        #expect(try steps(of: planner(limit: 1_200), promotions: promotions) == ["60", "60", "120"])
    }

    @Test("give way to one stage if time or validation rows cannot decide, or no self-teaching follows")
    func oneStage() throws {
        var (slowGates, continued, contested) = (planner(), planner(), planner())
        slowGates.costs = RowCosts(forward: 2, promptTokens: 20, responseTokens: 10, limit: 20, space: .open)
        slowGates.costs.training = planner().costs.training
        continued.continues = true
        contested.isContested = true
        for planner in [planner(limit: 200), planner(unsolved: 0), planner(heldOut: 20), slowGates, continued, contested] {
            #expect(try steps(of: planner, promotions: [true, true]) == ["150"])
        }
    }
}
