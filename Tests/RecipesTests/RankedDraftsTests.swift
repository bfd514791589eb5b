import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Systems
@testable import TaskLibrary

extension BudgetCase {
    static let rankedDrafts: [BudgetCase] = [
        BudgetCase(RankedDrafts.self, "drafts", on: RankedDraftsTests.task, by: { RecordingReplier { _, _ in "It is Aromi." } }) {
            $0.steps = 2
            $0.problemsPerStep = 4
        }
    ]
}

@Suite("Ranked drafts")
struct RankedDraftsTests {
    private static let given = [
        (prompt: "name[Mill], priceRange[cheap]", response: "The Mill has a cheap price range."),
        (prompt: "name[Zizzi], area[riverside]", response: "Zizzi is at the riverside."),
    ]

    static var task: JobTask {
        var rows = Self.given.map { Job.Row(line: 1, prompt: $0.prompt, reference: $0.response, response: $0.response) }
        rows.append(Job.Row(line: 3, prompt: "name[Aromi], area[riverside]"))
        let job = Job(header: Job.Header(name: "places", kind: .text, columns: JobColumns(prompt: ["input"])), rows: rows)
        return JobTask(job, verifier: TextVerifier()).with(maximumTokens: 40)
    }

    @Test("words count as often as the given answers repeat them, in any case and within names of fields")
    func coverage() {
        let coverage = PromptCoverage(of: Self.given)
        // Of eight different words, `name` and `area` are never repeated.
        #expect(coverage.repeatedShare == 0.75)
        let weights = (aromi: 0.5, price: 0.625, range: 0.625)
        let whole: Double = weights.aromi + weights.price + weights.range
        #expect(coverage.of("name[Aromi], priceRange", by: "AROMI, at a price") == (weights.aromi + weights.price) / whole)
        let often = PromptCoverage(of: Self.given + Self.given)
        #expect(often.of("name[Aromi], area", by: "A name is Aromi") < often.of("name[Aromi], area", by: "It is Aromi"))
        #expect(coverage.of("name[Aromi]", by: "It is Aromi, and nothing else.") == 0)
        #expect(coverage.of("?", by: "anything") == 0)
        #expect(coverage.of("name[Aromi]", by: "name[Aromi]") == 0)
    }

    @Test("suits descriptions in any script, but neither translations nor corrections")
    func suits() {
        #expect(PromptCoverage(of: Self.given).suitsAnswers)
        #expect(PromptCoverage(of: [(prompt: "川菜，便宜", response: "这家川菜很便宜")]).suitsAnswers)
        #expect(!PromptCoverage(of: [(prompt: "good morning", response: "guten Morgen")]).suitsAnswers)
        #expect(!PromptCoverage(of: [(prompt: "she go to the market today", response: "She goes to the market today.")]).suitsAnswers)
    }

    @Test("learns the most complete draft that is not cut off, the likeliest of equal ones, and keeps it once for export")
    func lessons() async throws {
        let drafts = [
            "Aromi.", "Aromi is at the riverside.", "Aromi by riverside.", String(repeating: "the name Aromi, area riverside ", count: 9),
        ]
        let policy = RecordingReplier { _, member in drafts[member] }
        let start = policy.snapshot()
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1), family: Self.task,
            start: start, base: start, budget: GenerationBudget(), meter: PhaseMeter(clock: ManualClock()))
        var settings = RankedDrafts.Settings()
        settings.steps = 2
        settings.problemsPerStep = 1
        settings.replayedPerStep = 0
        settings.samplesPerProblem = drafts.count
        try await workshop.follow(RankedDrafts(settings: settings))
        #expect(policy.trained.map(\.reply) == ["Aromi by riverside.", "Aromi by riverside."])
        let kept = try await workshop.companion(Companion.writtenProblemsRole(of: 1), as: [WrittenProblem].self) ?? []
        #expect(kept.map { [$0.question.prompt, $0.label?.solution] } == [["name[Aromi], area[riverside]", "Aromi by riverside."]])
    }
}
