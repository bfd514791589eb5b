import Autodidact
import Randomness
import Synchronization
import Systems
import TestSupport
import Testing

@testable import TaskLibrary

extension BudgetCase {
    static let hardEM: [BudgetCase] = [
        BudgetCase(HardEM.self, "search and samples", on: HardEMTests.task, by: { RecordingReplier { _, _ in "1" } }) {
            $0.steps = 2
            $0.problemsPerStep = 4
        }
    ]
}

@Suite("Hard EM")
struct HardEMTests {
    private static func task(_ rows: [(prompt: String, result: String, equation: String?)]) -> JobTask {
        let header = Job.Header(name: "sums", kind: .calculations, columns: JobColumns(prompt: ["question"]))
        let all = rows.enumerated().map { Job.Row(line: $0 + 1, prompt: $1.prompt, reference: $1.result, response: $1.equation) }
        return JobTask(Job(header: header, rows: all), verifier: CalculationVerifier())
    }

    /// A given equation, a result that several searched ones have, one that needs a number of its own, and one that can only be guessed.
    static let task = task([("9 less 4", "5", "9 - 4"), ("3, 2 and 1", "6", nil), ("5 dozen", "60", nil), ("the answer", "42", nil)])

    @Test("learns given answers, the likeliest found ones and its own, and samples ever less often for what it cannot solve")
    func lessons() async throws {
        let asked = Mutex<[String]>([])
        let policy = RecordingReplier { prompt, member in
            if member == 0 { asked.withLock { $0.append(prompt) } }
            return member == 1 ? "5 * 12" : "42"
        }
        let start = policy.snapshot()
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1), family: Self.task, start: start, base: start,
            budget: GenerationBudget(), meter: PhaseMeter(clock: ManualClock()))
        var settings = HardEM.Settings()
        settings.steps = 7
        settings.problemsPerStep = 4
        try await workshop.follow(HardEM(settings: settings))
        #expect(Dictionary(policy.trained.map { ($0.reply, 1) }, uniquingKeysWith: +) == ["9 - 4": 7, "3 * 2": 7, "5 * 12": 7])
        let prompts = asked.withLock { $0 }
        #expect(prompts.count { $0.contains("dozen") } == 1 && prompts.count { $0.contains("answer") } == 3 && prompts.count == 4)
        #expect(await workshop.metrics["solutions/found"] == 2.0 / 3)
        let kept = try await workshop.companion(Companion.writtenProblemsRole(of: 1), as: [WrittenProblem].self) ?? []
        #expect(
            Set(kept.map { [$0.question.prompt, $0.label?.fields["equation"]] }) == [["3, 2 and 1", "3 * 2"], ["5 dozen", "5 * 12"]])
    }

    @Test(
        "finds each right expression once, in the order of the question and the spacing of the given ones",
        arguments: [
            ["1 + 1", "7 books, 2 given away, 14 bought", "19", "7 - 2 + 14"],
            ["1+1", "8 cages of 2 parrots and 7 finches", "72", "8*(2+7)"],
            ["1 + 1", "2 and 2", "4", "2 + 2", "2 * 2"],
            ["1 + 1", "3 of 1,200 cost 0.5 each", "1197", "1200 - 3"],
            ["1 + 1", "10 among 3", "3.33", "10 / 3"],
            ["1 + 1", "Einer kostet 2,5 Euro. Und 4?", "10", "2.5 * 4"],
            ["1 + 1", "６ cups of .5 litres", "3", "6 * 0.5"],
            ["1 + 1", "4 less 9", "-5", "4 - 9"],
            ["1 + 1", "0 and 0", "1"],
            ["1 + 1", "11, 13, 17 and 190", "231"],
            ["1 + 1 + 1 + 1", "11, 13, 17 and 190", "231", "11 + 13 + 17 + 190"],
            ["1 + 1", "1 2 3 4 5 6 7 8", "24", "4 * 6", "3 * 8"],
            ["1 + 1", "2 3 4 5 6 7 8 9", "1"],
        ])
    func expressions(row: [String]) async throws {
        let task = Self.task([("given", "2", row[0]), (row[1], row[2], nil)])
        let search = try #require(task.solutionSearch(like: [(task.problems[0], row[0])], tries: 1))
        #expect(try await search.candidates(for: task.problems[1], most: 6) == Array(row[3...]))
    }

    @Test(
        "uses a constant that several given equations have, if the question's numbers do not suffice",
        arguments: [["15 % of 40", "6", "15 * 40 / 100"], ["3 hours", "180", "3 * 60"], ["8 and 2", "16", "8 * 2"], ["5 dozen", "60"]])
    func constants(row: [String]) async throws {
        let given: [(prompt: String, result: String, equation: String?)] = [
            ("5 % of 80", "4", "5 * 80 / 100"), ("20 % of 30", "6", "20 * 30 / 100"), ("2 hours", "120", "2 * 60"),
            ("4 hours", "240", "4 * 60"), ("2 dozen", "24", "2 * 12"),
        ]
        let task = Self.task(given + [(row[0], row[1], nil)])
        let solved: [SolvedProblem] = zip(task.problems, given.compactMap(\.equation)).map { ($0, $1) }
        let search = try #require(task.solutionSearch(like: solved, tries: 1))
        #expect(try await search.candidates(for: task.problems[5], most: 6) == Array(row[2...]))
    }
}
