import Autodidact
import Testing

@testable import Composition
@testable import Learning

@Suite("The runs of a learning server")
struct LearningPlanTests {
    @Test("the learner divides the user's own error level, whatever other keys of the gate are set")
    func strictness() throws {
        func confidence(_ settings: [String], refusals: Int) throws -> Double {
            let plan = LearningPlan(LearningRequest(settings: settings), conversation: nil, instruction: nil, taught: [])
            let changes = try plan.request(seed: 1, refusals: refusals).changes
            return try changes.applied(to: SettingsTree(defaults: RunSettings())).resolved().gate.confidence
        }
        let usual = GateSettings().confidence
        #expect(try abs(confidence(["gate.greedyLevel=0.01"], refusals: 1) - (1 - (1 - usual) / 4)) < 1e-12)
        #expect(try abs(confidence(["gate.confidence=0.91"], refusals: 2) - 0.99) < 1e-12)
        #expect(try confidence(["gate.confidence=0.91"], refusals: 0) == 0.91)
    }
}
