import Autodidact
import Randomness
import Synchronization
import Systems
import TestSupport
import Testing

@testable import TaskLibrary

extension BudgetCase {
    static let practice: [BudgetCase] = [
        BudgetCase(Practice.self, "pairs", on: PracticeTests.task(["a", "b", "c"]), by: { RecordingReplier { _, member in "\(member)" } }) {
            $0.steps = 2
            $0.problemsPerStep = 3
        }
    ]
}

@Suite("Practice")
struct PracticeTests {
    /// Problems whose result is 1.
    static func task(_ prompts: [String]) -> JobTask {
        let rows = prompts.enumerated().map { Job.Row(line: $0 + 1, prompt: $1, reference: "1") }
        let header = Job.Header(name: "ones", kind: .numbers, columns: JobColumns(prompt: ["question"]))
        return JobTask(Job(header: header, rows: rows), verifier: AnswerVerifier(.number)).with(maximumTokens: 8)
    }

    /// The lessons, as replies with their advantages, and the batches in which each problem was sampled.
    ///
    /// - Parameter reply: The response to a prompt, by the number of its earlier batches and the response's place in its group.
    private func practise(
        _ prompts: [String], _ change: (inout Practice.Settings) -> Void, reply: @escaping @Sendable (String, Int, Int) -> String
    ) async throws -> (lessons: [String], batches: [String: Int], metrics: [String: Double]) {
        let batches = Mutex<[String: Int]>([:])
        let policy = RecordingReplier { context, member in
            let prompt = prompts.first { context.contains($0) } ?? ""
            let count = batches.withLock { batches in
                if member == 0 { batches[prompt, default: 0] += 1 }
                return batches[prompt, default: 0]
            }
            return reply(prompt, count - 1, member)
        }
        let start = policy.snapshot()
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1), family: Self.task(prompts), start: start, base: start,
            budget: GenerationBudget(), meter: PhaseMeter(clock: ManualClock()))
        var settings = Practice.Settings()
        settings.problemsPerStep = 1
        change(&settings)
        try await workshop.follow(Practice(settings: settings))
        return (policy.trained.map { "\($0.reply) \($0.advantage ?? .nan)" }, batches.withLock { $0 }, await workshop.metrics)
    }

    @Test("learns the likeliest right and the last wrong response", arguments: [(0.5, ["1 1.0", "is 7 -0.5"]), (0.0, ["1 1.0"])])
    func pair(weight: Double, lessons: [String]) async throws {
        let practised = try await practise(["mixed"], { ($0.steps, $0.negativeWeight) = (1, weight) }) { _, _, member in
            ["is 1", "7", "is 7", "1"][member]
        }
        #expect(practised.lessons == lessons && practised.metrics["practice/pairs"] == 1)
    }

    @Test("a response that was cut off is the worst, even if it is judged right")
    func cutOff() async throws {
        let practised = try await practise(["long"], { $0.steps = 1 }) { _, _, member in member == 0 ? "1" : "so it is 1 and more" }
        #expect(practised.lessons.count == 2 && practised.lessons[0] == "1 1.0" && practised.lessons[1].hasPrefix("so it is"))
    }

    @Test("samples a problem again while all responses are wrong")
    func again() async throws {
        let practised = try await practise(["first", "second"], { $0.steps = 2 }) { _, batch, member in
            batch == 1 && member == 3 ? "1" : "7"
        }
        #expect(practised.lessons == ["1 1.0", "7 -1.0"] && Array(practised.batches.values) == [2])
    }

    @Test("spends most batches on the problem that it sometimes solves")
    func skipping() async throws {
        let practised = try await practise(["easy", "hopeless", "mixed"], { $0.steps = 40 }) { prompt, _, member in
            prompt == "easy" || prompt == "mixed" && member == 0 ? "1" : "7"
        }
        let mixed = try #require(practised.batches["mixed"])
        #expect(mixed > 20 && practised.lessons.count == 2 * mixed && practised.batches.count == 3, "\(practised.batches)")
    }

    @Test("visits all problems equally often if it skips none")
    func notSkipping() async throws {
        let practised = try await practise(["easy", "hopeless", "mixed"], { ($0.steps, $0.skips) = (40, false) }) { prompt, _, member in
            prompt == "easy" || prompt == "mixed" && member == 0 ? "1" : "7"
        }
        // A hopeless problem is sampled in two batches at each visit.
        #expect(practised.batches == ["easy": 10, "hopeless": 20, "mixed": 10])
    }

    @Test("learns an earlier success again if it remembers", arguments: [(true, 4), (false, 2)])
    func store(remembers: Bool, lessons: Int) async throws {
        let practised = try await practise(["lucky"], { ($0.steps, $0.remembers) = (3, remembers) }) { _, batch, member in
            batch == 0 && member == 0 ? "1" : "7"
        }
        #expect(practised.lessons == Array(["1 1.0", "7 -1.0", "1 1.0", "7 -1.0"].prefix(lessons)))
    }
}
