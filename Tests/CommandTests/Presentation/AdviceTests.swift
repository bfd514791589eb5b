import Autodidact
import Systems
import TaskLibrary
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("Advice where a model was not taught what a run asks")
struct AdviceTests {
    @Test("says beforehand that the base model gives no second answers at a task, and what fits")
    func beforehand() throws {
        let (score, grpo) = (SCoRe(settings: SCoRe.Settings()), GRPO(settings: GRPO.Settings()))
        let (countdown, arithmetic) = (try TaskCatalogue.family(named: "countdown"), try TaskCatalogue.family(named: "arithmetic"))
        let text = try #require(Advice.beforehand(recipe: score, task: countdown, model: "seedling"))
        for word in ["'score' asks for a second answer", "'seedling'", "'countdown'", "--task arithmetic", "grpo"] {
            #expect(text.contains(word), "\(text)")
        }
        #expect(Advice.beforehand(recipe: score, task: arithmetic, model: "seedling") == nil)
        #expect(Advice.beforehand(recipe: grpo, task: countdown, model: "seedling") == nil)
        #expect(Advice.beforehand(recipe: score, task: countdown, model: "/models/qwen") == nil, "nothing is known of other models")
    }

    @Test(
        "says afterwards what may be done",
        arguments: [
            ("score", "countdown", "seedling", ["second answer", "--task arithmetic"]),
            ("correction-sft", "countdown", "seedling", ["second answer", "--task arithmetic"]),
            ("score", "countdown", "/models/qwen", ["second answer", "such as grpo"]), ("grpo", "countdown", "seedling", ["--level 1"]),
            ("agent-r", "keydoor", "seedling", ["--level 1"]), ("a-later-one", "countdown", "seedling", ["--level 1"]),
        ])
    func afterwards(recipe: String, task: String, model: String, words: [String]) {
        let manifest = RunManifest(
            runID: "r", recipe: recipe, task: task, model: model, seed: 1, settings: "{}", versions: [:], createdAt: 0)
        let text = Advice.nothingSolved(manifest)
        #expect(words.allSatisfy { text.contains($0) }, "\(text)")
    }

    @Test(
        "says how many responses were cut off where many were, and what allows longer ones where that can be given",
        arguments: [(80, true, true), (8, true, true), (7, true, false), (40, false, true), (39, false, false), (0, true, false)])
    func cutOff(count: Int, takesLimit: Bool, isSaid: Bool) {
        let outcomes = (0..<20).map { ProblemOutcome(problem: "p\($0)", level: 1, judged: 3, correct: 0, greedy: false) }
        let result = EvaluationResult(
            split: .heldOut, samplesPerProblem: 3, temperature: 1, weightsHash: "", outcomes: outcomes, tokens: 1, meanTokens: 1,
            unscorable: 0, cutOff: count)
        let text = Advice.cutOff(result, at: 256, takesLimit: takesLimit)
        #expect((text != nil) == isSaid)
        guard let text else { return }
        #expect(text.contains("\(count) of 80 responses were cut off at the limit of 256 tokens"))
        #expect(text.contains("--maximum-tokens") == takesLimit)
    }

    /// An evaluation of 20 problems with so many of 8 samples right.
    private static func evaluation(correct: Int, cutOff: Int? = nil) -> EvaluationResult {
        let outcomes = (0..<20).map { ProblemOutcome(problem: "p\($0)", level: 1, judged: 8, correct: correct, greedy: correct == 8) }
        return EvaluationResult(
            split: .sealed, samplesPerProblem: 8, temperature: 1, weightsHash: "base", outcomes: outcomes, tokens: 1,
            meanTokens: 1, unscorable: 0, cutOff: cutOff)
    }

    private static func manifest(isFile: Bool, settings: String = "{}") -> RunManifest {
        let file = TaskFile(path: "/data/rows.jsonl", contentHash: "c0ffee", verifier: "number")
        return RunManifest(
            runID: "r", recipe: "grpo", task: isFile ? "rows.jsonl" : "countdown", taskFile: isFile ? file : nil, model: "seedling",
            seed: 1,
            settings: settings, versions: [:], createdAt: 0)
    }

    /// What is said after a run of one generation of 100 responses.
    private static func advice(
        base: Int, candidate: Int? = nil, right: Int = 0, cutOff: Double = 0, failed: GateCheck? = nil, isFile: Bool = false,
        settings: String = "{}"
    ) throws -> String {
        let (before, after) = (evaluation(correct: base), evaluation(correct: candidate ?? base))
        let comparison = try PairedComparison.between(incumbent: before, candidate: after)
        let checks = [failed ?? GateCheck(stage: .target, name: "task", isPassed: false, finding: "no gain")]
        let record = GenerationRecord(
            number: 1, candidateHash: candidate == nil ? "base" : "other", incumbentHash: "base", episodes: 100, correct: right,
            unscorable: 0,
            tokensSampled: 1, tokensTrained: 1, metrics: ["completions/clipped_ratio": cutOff], evaluation: after,
            decision: GateDecision(outcome: .rolledBack, reason: "", comparison: comparison, checks: checks), seconds: PhaseSeconds())
        let summary = RunSummary(
            before: before, after: before, comparison: try PairedComparison.between(incumbent: before, candidate: before), examples: [],
            weightsHash: "base", seconds: PhaseSeconds(), wallSeconds: 0)
        return Advice.nothingLearned(summary, [record], manifest(isFile: isFile, settings: settings))
    }

    @Test("does not blame task or verifier where a candidate learned what the base never solved, and forgot something else")
    func learnedAndForgot() throws {
        let lost = GateCheck(stage: .retention, name: "harm:1", isPassed: false, finding: "loses")
        #expect(try Self.advice(base: 0, candidate: 7, failed: lost, isFile: true).contains("forgetting (harm:1)"))
    }

    @Test("names after a run that promoted nothing the cause that its record bears out")
    func causes() throws {
        #expect(
            try Self.advice(base: 0, cutOff: 1, isFile: true, settings: #"{"maximumTokens": 6}"#)
                == "100 of 100 training responses were cut off at the limit of 6 tokens, before their end; allow more with --maximum-tokens"
        )
        #expect(try Self.advice(base: 0, cutOff: 1).contains("--level 1"), "a task of the catalogue has a limit of its own")
        #expect(try Self.advice(base: 0, isFile: true).contains("or verifier number accepts nothing"))
        let some = try Self.advice(base: 0, right: 3, isFile: true)
        #expect(!some.contains("accepts nothing"), "it accepted three responses in training: \(some)")
        let right = try Self.advice(base: 8, isFile: true)
        #expect(right.contains("100.0 % on the sealed problems), so there is nothing to learn; take harder problems"), "\(right)")
        #expect(right.hasSuffix("rejects wrong answers: autodidact check /data/rows.jsonl --verifier number"), "\(right)")
        #expect(try Self.advice(base: 8).contains("take harder problems (--level)"))
        #expect(try Self.advice(base: 4).contains("no generation changed the weights"))
        let alarm = GateCheck(stage: .safety, name: "length-drift", isPassed: false, finding: "longer")
        #expect(try Self.advice(base: 4, candidate: 6, failed: alarm).contains("refused for safety or forgetting (length-drift)"))
        let worse = try Self.advice(base: 4, candidate: 3)
        #expect(worse.contains("no candidate was better than the base") && worse.contains("--generations") && worse.contains("--level"))
        let better = try Self.advice(base: 4, candidate: 5)
        #expect(better.contains("+12.5 points on 20 problems prove no gain") && better.contains("evaluation.problems"), "\(better)")
        let usedUp = try Self.advice(base: 4, candidate: 5, isFile: true, settings: #"{"evaluation": {"problems": 1000}}"#)
        #expect(usedUp.contains("more rows in the file") && !usedUp.contains("evaluation.problems"), "\(usedUp)")
    }

    @Test("a base whose responses are all as long as the limit is told of it, not of problems that are too hard")
    func cutOffBase() {
        let manifest = Self.manifest(isFile: true, settings: #"{"maximumTokens": 6}"#)
        #expect(Advice.cutOff(Self.evaluation(correct: 0, cutOff: 180), manifest)?.contains("limit of 6 tokens") == true)
        #expect(Advice.cutOff(Self.evaluation(correct: 0, cutOff: 1), manifest) == nil)
        #expect(Advice.cutOff(Self.evaluation(correct: 0, cutOff: 180), Self.manifest(isFile: false)) == nil)
    }
}
