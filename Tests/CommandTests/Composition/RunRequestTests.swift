import ArgumentParser
import Autodidact
import Foundation
import RunStore
import TaskLibrary
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("a run as a value")
struct RunRequestTests {
    private static let whole = RunRequest(
        recipe: "dpo", model: "-odd name",
        task: TaskRequest(
            "my rows.csv", verifier: "regex:a=b", fields: RowFields(prompt: "p", answer: "--a", setup: "s", choices: "c", level: "l"),
            rubric: "rubric.txt", maximumTokens: 12),
        preferences: "pairs.jsonl", settingsFile: "settings.json",
        settings: ["seed=3", "levels=1,2", "instruction=a, b = c\n--d"], isUnconfined: true)

    @Test("its arguments parse back to the same request", arguments: [RunRequest(), whole])
    func arguments(_ request: RunRequest) throws {
        #expect(try RunOptions.parse(request.arguments).request == request)
        #expect(try JSONDecoder().decode(RunRequest.self, from: JSONEncoder().encode(request)) == request)
    }

    @Test("the learner divides the user's own error level, whatever other keys of the gate are set")
    func strictness() throws {
        func confidence(_ settings: [String], refusals: Int) throws -> Double {
            let plan = Learner.Plan(request: RunRequest(settings: settings), places: [], lessons: 1, window: 1)
            let changes = try plan.request(seed: 1, refusals: refusals).changes
            return try changes.applied(to: SettingsTree(defaults: RunSettings())).resolved().gate.confidence
        }
        let usual = GateSettings().confidence
        #expect(try abs(confidence(["gate.greedyLevel=0.01"], refusals: 1) - (1 - (1 - usual) / 4)) < 1e-12)
        #expect(try abs(confidence(["gate.confidence=0.91"], refusals: 2) - 0.99) < 1e-12)
        #expect(try confidence(["gate.confidence=0.91"], refusals: 0) == 0.91)
    }
}
