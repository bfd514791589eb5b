import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

@Suite("Repairs before further attempts")
struct RepairSearchTests {
    private static let isGood = ResponseCheck("goodness") { response, _ in
        response == "unknown"
            ? .unscorable(reason: "the check crashed") : response == "good" ? .correct : .wrong("'\(response)' is not good")
    }

    private static func solution(by solver: RepairSearch, _ policy: some Policy, attempts: Int = 4) async throws -> Solution {
        let means = SolvingPlan(solver, attempts: attempts).means(
            policy, options: SamplingOptions(maximumTokens: 20), key: SeedTree(root: 1))
        return try await solver.solutions(to: [Question(asking: "Say it.")], with: means)[0]
    }

    private static func search(_ propose: @escaping ResponseRepairs.Proposal) -> RepairSearch {
        RepairSearch(check: isGood, repairs: ResponseRepairs("the list", propose: propose))
    }

    @Test("the first repair that passes is the answer, and the model is not asked again")
    func repaired() async throws {
        let (policy, faults) = (TestSupport.AnsweringPolicy(.replies { _ in "bad" }), Recorder<String>())
        let solver = Self.search { response, _, fault in
            _ = faults.record(fault)
            return [response, "worse", "good", "later"]
        }
        let solution = try await Self.solution(by: solver, policy)
        #expect(solution.response == "good" && policy.decode(solution.completion.tokens) == "good" && solution.confidence == 1)
        #expect(policy.asked.count == 1 && solution.tokens == 4 && faults.values == ["'bad' is not good"])
        #expect(solution.trace.suffix(2) == [.recalled(source: "repair 2 by the list"), .kept(draft: 1)])
    }

    @Test("a response that passes is not repaired, and a repair beyond the limit is not checked")
    func limits() async throws {
        var solver = Self.search { _, _, _ in ["worse", "good"] }
        #expect(try await Self.solution(by: solver, TestSupport.AnsweringPolicy(.replies { _ in "good" })).trace.count == 3)
        solver.mostRepairs = 1
        let solution = try await Self.solution(by: solver, TestSupport.AnsweringPolicy(.replies { _ in "bad" }))
        #expect(solution.response == "bad" && solution.confidence == 0)
    }

    @Test("without a repair the model sees its own error, and starts afresh after some corrections", arguments: [0, 2])
    func corrections(count: Int) async throws {
        let policy = TestSupport.AnsweringPolicy(.replies { _ in "bad" })
        var solver = Self.search { _, _, _ in ["worse"] }
        solver.corrections = count
        _ = try await Self.solution(by: solver, policy, attempts: 5)
        #expect(policy.asked.map { $0[0].contains("'bad' is not good") } == [false, true, true, false, true].map { $0 && count > 0 })
    }

    @Test("a failure of the repairs or of their check is reported, and never passes", arguments: [true, false])
    func failures(crashes: Bool) async throws {
        let warnings = Recorder<String>()
        var solver = Self.search { _, _, _ in
            if crashes { throw HarnessError("the list crashed") }
            return ["unknown"]
        }
        solver.warn = { _ = warnings.record($0) }
        let solution = try await Self.solution(by: solver, TestSupport.AnsweringPolicy(.replies { _ in "bad" }), attempts: 2)
        #expect(solution.response == "bad" && solution.confidence == 0 && solution.trace.count { "\($0)".contains("crashed") } == 2)
        #expect(warnings.values.count == 1 && warnings.values.allSatisfy { $0.contains("2 of 2 responses") && $0.hasSuffix("crashed") })
    }

    @Test("it keeps the laws of solvers", arguments: [9, 60, 400])
    func laws(tokens: Int) async throws {
        let policy = TestSupport.AnsweringPolicy(.replies { $0.contains("wrong") ? "nearly" : String($0.prefix(6)) })
        let solver = Self.search { response, _, _ in response == "nearly" ? ["good"] : [] }
        let questions = ["nearly so", "far from it"].map(Question.init(asking:))
        #expect(try await SolverLaws.violations(of: solver, by: policy, on: questions, tokens: tokens, each: 9) == [])
    }

    @Test("repairs of countdown compute each step anew, and change at most one operator")
    func countdown() {
        let repairs = CountdownRepairs(of: Question(asking: "countdown 3 4 5 -> 17\n"))
        #expect(repairs.of("3+4=8\n8+5=13") == ["3+4=7\n7+5=12", "3*4=12\n12+5=17", "3+4=7\n7-5=2", "3+4=7\n7*5=35"])
        #expect(repairs.of("3+9=12\n12+5=17").isEmpty && repairs.of("no step").isEmpty && repairs.sum == "3+4=7\n7+5=12")
    }
}
