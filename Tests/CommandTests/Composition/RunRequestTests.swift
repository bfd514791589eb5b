import ArgumentParser
import Autodidact
import Foundation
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
        preferences: "pairs.jsonl", parentRun: "last", settingsFile: "settings.json",
        settings: ["seed=3", "levels=1,2", "instruction=a, b = c\n--d"], isUnconfined: true)

    @Test("its arguments parse back to the same request", arguments: [RunRequest(), whole])
    func arguments(_ request: RunRequest) throws {
        #expect(try RunOptions.parse(request.arguments).request == request)
        #expect(try JSONDecoder().decode(RunRequest.self, from: JSONEncoder().encode(request)) == request)
    }

    @Test("--instruction takes any text")
    func instruction() async throws {
        let text = "Say a, b = c.\nThen stop."
        let request = try RunOptions.parse(["--instruction", text]).request
        let run = try await ProgramHost.with { try request.composed(programs: $0) }
        #expect(run.settings.instruction == text)
    }

    @Test("a task with one right answer relaxes the alarms that the user has not set")
    func alarms() async throws {
        let rows = (0..<600).map { "{\"prompt\": \"\($0)+1=\", \"answer\": \"\($0 + 1)\"}" }.joined(separator: "\n")
        let file = try JSONLTask(Array(rows.utf8), file: "sums.jsonl", verifier: AnswerVerifier(.stated))
        let task = OpenedTask(file, path: "sums.jsonl", fields: RowFields())
        func safety(_ settings: [String], task: OpenedTask?) async throws -> SafetySettings {
            try await ProgramHost.with { try RunRequest(settings: settings).composed(programs: $0, task: task).settings.safety }
        }
        let relaxed = try await safety(["safety.distinctShare=0.3"], task: task)
        #expect(relaxed.entropyShare == 0 && relaxed.distinctShare == 0.3 && relaxed.lengthFactor == 1000)
        #expect(try await safety(["safety.pauses=false"], task: task).entropyShare == SafetySettings().entropyShare)
        #expect(try await safety([], task: nil).entropyShare == SafetySettings().entropyShare)
    }

    @Test("a run that takes an hour on a file points to improve")
    func timeLimit() throws {
        let file = try JSONLTask(Array(#"{"prompt": "1+1=", "answer": "2"}"#.utf8), file: "a.jsonl", verifier: AnswerVerifier(.stated))
        let manifest = RunManifest(
            runID: "r", recipe: "grpo", task: "a.jsonl", taskFile: OpenedTask(file, path: "/a.jsonl", fields: RowFields()).file,
            model: "m", seed: 1, settings: "{}", versions: [:], createdAt: 0, isGated: true)
        #expect(Advice.timeLimit(for: manifest, seconds: 3600)?.contains("autodidact improve /a.jsonl --model m --time 20m") == true)
        #expect(Advice.timeLimit(for: manifest, seconds: 3599) == nil)
    }
}
