import AutodidactCore
import Foundation

/// The task a+b+c, in the notation that the embedded model knows.
///
/// A problem's content decides whether it is for training, for the gate or for the final test.
struct Sums: TaskFamily, Verifier {
    let version = "sums/1"  // change it whenever the rules change
    let card = TaskCard(
        slug: "sums", summary: "Add three numbers.", levels: [TaskLevel(1, "up to 99")], defaultLevels: [1], maximumResponseTokens: 40)
    var verifier: any Verifier { self }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let all = (10..<30).flatMap { a in (40..<60).flatMap { b in (70..<80).map { c in (a, b, c) } } }.map { a, b, c in
            Problem(task: "sums", canonical: "\(a)+\(b)+\(c)", prompt: "arithmetic \(a)+\(b)+\(c)\n", reference: "\(a + b + c)", level: 1)
        }
        return ProblemStream(of: all.filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        response.hasSuffix("=" + problem.reference) ? .correct : .wrong("the last result is not \(problem.reference)")
    }
}

/// Lets the model in a folder teach itself `Sums` by GRPO, in a run that the store keeps.
func teachSums(toModelIn folder: URL, store: RunStore) async throws {
    let name = "sums-\(Int(Date().timeIntervalSince1970))"
    let loop = ImprovementLoop(
        recipe: GRPO(settings: GRPO.Settings().with { $0.steps = 6 }), family: Sums(),
        policy: EmbeddedPolicy(try ModelDirectory(folder), name: folder.path),
        settings: RunSettings(generations: 1, evaluation: EvaluationSettings(problems: 60, sealedProblems: 60)),
        ledger: try store.ledger(name), clock: World.system.clock
    ) { event in
        if case .generationCommitted(let record) = event { print("generation \(record.number): \(record.decision.reason)") }
    }
    let summary = try await loop.run(named: name)
    print(summary.before.meanAtK().value, "→", summary.after.meanAtK().value, "p =", summary.comparison.pValue)
}
