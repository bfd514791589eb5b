import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

extension BudgetCase {
    static let teaching: [BudgetCase] = [
        BudgetCase(Teacher.self, "own answers") { ($0.problems, $0.sequencesPerStep) = (20, 8) },
        BudgetCase(Teacher.self, "given answers") { ($0.problems, $0.sequencesPerStep, $0.source) = (20, 8, .given) },
        BudgetCase(Teacher.self, "a teacher's answers") { ($0.problems, $0.source, $0.teacherSamples) = (20, .teacher, 8) },
        BudgetCase(Teacher.self, "all roles") { ($0.problems, $0.sequencesPerStep, $0.roles) = (20, 8, TaughtRole.allCases) },
    ]
}

/// A task of rows that are made of their numbers.
private func task(_ verifier: (any RowVerifier)?, rows: Int = 60, _ row: (Int) -> String) throws -> JSONLTask {
    try JSONLTask(Array((0..<rows).map(row).joined(separator: "\n").utf8), file: "rows.jsonl", verifier: verifier)
}

private func sums(rows: Int = 60) throws -> JSONLTask {
    try task(AnswerVerifier(.number), rows: rows) { #"{"prompt": "\#($0) + 1", "answer": \#($0 + 1)}"# }
}

private func workshop(of policy: any TrainablePolicy, on family: any TaskFamily) async throws -> Workshop {
    let start = try await policy.snapshot()
    return try Workshop(
        policy: policy, generation: 1, seed: SeedTree(root: 1), family: family, start: start, base: start, budget: GenerationBudget(),
        meter: PhaseMeter(clock: ManualClock()))
}

@Suite("Needs of recipes on task files")
struct TaskNeedTests {
    private static func assignments(_ recipe: any Recipe, on family: any TaskFamily, levels: [Int] = []) -> [String] {
        recipe.taskDefaults(on: family, levels: levels).map { "\($0.key)=\($0.value)" }
    }

    @Test("each recipe states the needs of its defaults")
    func declared() {
        let needs = RecipeCatalogue.all.reduce(into: [String: [TaskNeed]]()) { $0[$1.card.slug] = $1.defaultTaskNeeds }
        #expect(
            needs.filter { !$1.isEmpty } == [
                "sft": [.answers], "pseudo-labels": [.answers], "cream": [.answers], "self-reinforce": [.answers], "agentgym": [.answers],
                "list": [.choices, .answers], "self-sampled-solutions": [.steps], "sec": [.levels], "agent-r": [.replay],
                "gui-reflection": [.replay], "ui-genie": [.replay], "cosc": [.tools], "smart": [.tools], "reseek": [.tools],
                "symagent": [.tools, .replay], "anyprefer": [.tools], "rise-recursive": [.attempts], "cycle": [.attempts],
                "ledex": [.attempts], "self": [.attempts], "pit": [.attempts], "evoscale": [.attempts], "evolve": [.attempts],
                "srpo": [.attempts], "agent0-vl": [.tools], "psec": [.answers], "amft": [.answers], "self-instruct": [.answers],
                "ranked-drafts": [.answers],
            ])
    }

    @Test("the loop refuses an unmet need and unfit settings before it asks the policy")
    func loop() async throws {
        func run(_ recipe: any Recipe, on family: any TaskFamily) async throws {
            let policy = ScriptedPolicy { Issue.record("the policy was asked to \($0)") }
            _ = try await ImprovementLoop(
                recipe: recipe, family: family, policy: policy, settings: RunSettings(), ledger: MemoryLedger(), clock: ManualClock()
            ).run(named: "refused")
        }
        let unmet = await #expect(throws: UnmetTaskNeed.self) { try await run(LiST(settings: .init()), on: try sums()) }
        #expect(unmet?.need == .choices)
        await #expect(throws: SettingsError.self) {
            try await run(Teacher(settings: .init().with { $0.roles = [.judge] }), on: LetterChainTask())
        }
    }

    @Test("one given answer among thousands of rows is found")
    func rareAnswer() throws {
        let first = try #require(try sums().problems.firstIndex { $0.problem.split == .train })
        let rows = try task(RegexVerifier(), rows: 6000) {
            #"{"prompt": "\#($0) + 1", "pattern": "a"\#($0 == first ? #", "solution": "a""# : "")}"#
        }
        #expect(TaskNeed.answers.isMet(by: rows))
    }

    @Test("defaults are fitted to the task, and only if it calls for that")
    func defaults() throws {
        let (plain, solutions) = (try sums(), SelfSampledSolutions(settings: .init()))
        #expect(Self.assignments(solutions, on: plain) == ["recipe.partial=false"])
        #expect(Self.assignments(solutions, on: CountdownFamily()).isEmpty)
        #expect(Self.assignments(AgentGym(settings: .init()), on: HarmFamily()) == ["recipe.demonstrations=0"])
        #expect(Self.assignments(AlphaLLM(settings: .init()), on: plain) == ["recipe.labelledProblems=\(2 * plain.count(.train) / 3)"])
        #expect(Self.assignments(AlphaLLM(settings: .init()), on: try sums(rows: 2200)).isEmpty)
        let sec = SEC(settings: .init()), levels = CountdownFamily().card.levels.map { "\($0.number)" }.joined(separator: ",")
        #expect(Self.assignments(sec, on: CountdownFamily()) == ["levels=\(levels)"])
        #expect(Self.assignments(sec, on: CountdownFamily(), levels: [1]).isEmpty && Self.assignments(sec, on: ChoiceFamily()).isEmpty)
        #expect(RecipeCatalogue.tasks(fitting: LiST.self).map(\.slug) == ["choice"])
    }

    @Test("LiST learns from questions with three to five choices, asked with their system message")
    func list() async throws {
        let rows = try task(nil) { number in
            let choices = ["v", "w", "x", "y", "z"].prefix(3 + number % 3).map { "\"\($0)\"" }.joined(separator: ", ")
            return #"{"system": "Be brief.", "question": "Q\#(number)", "choices": [\#(choices)], "answer": "w"}"#
        }
        #expect(Self.assignments(LiST(settings: .init()), on: rows) == ["recipe.choices=5"])
        #expect(throws: SettingsError.outOfRange(key: "recipe.choices", value: "2", allowed: "3 or more, or every question is left out")) {
            try LiST(settings: .init().with { $0.choices = 2 }).checkSettings(on: rows, levels: [])
        }
        let workshop = try await workshop(of: ScriptedPolicy(contextLength: 512, readsAnyText: true), on: rows)
        try await workshop.follow(
            LiST(settings: .init().with { ($0.labels, $0.questions, $0.choices, $0.warmUp) = (6, rows.count(.train), 5, 1) }))
        let letters = rows.problems.filter { $0.problem.split == .train }.reduce(0) { $0 + 3 + ($1.line - 1) % 3 }
        #expect(await workshop.spent.probeSequences == letters)

        let (question, policy) = (rows.problems[0].problem.question, RolePolicy())
        let example = try LabelProbe(asking: question, labels: ["A", "B"]).trainingExample(0, about: question, for: policy)
        #expect(example.sequence.context == [2])
    }

    @Test("partial solutions are continued on a file of worked solutions")
    func partial() async throws {
        let rows = try task(nil) { #"{"question": "Q\#($0)", "answer": "2 + 3 = <<2+3=5>>5\n5 * 4 = 20\n#### 20"}"# }
        let recipe = SelfSampledSolutions(settings: .init()), problem = rows.problems[0].problem
        #expect(Self.assignments(recipe, on: rows).isEmpty)
        var known = KnownSolutions()
        for (text, isRight) in [(rows.knownTurns(for: problem)[0], true), ("So 3 + 2 = 5.\nThen 5 + 4 = 9\n#### 9", false)] {
            known.add(text, states: rows.states(in: text, to: problem), isRight: isRight)
        }
        #expect(known.right == ["2 + 3 = 5\n5 * 4 = 20\n#### 20"] && known.begun == ["So 3 + 2 = 5.\n"])
    }

    @Test("a study's handicaps and losing variants are its own settings, not the defaults")
    func handicaps() throws {
        let cases = [
            ("online-rlhf", "noise", "0", "0.2"), ("nft", "samplingRounds", "4", "1"), ("cream", "trust", "each", "mean"),
            ("raft", "imitatesFailures", "false", "true"), ("mcts-dpo", "selfEvaluation", "0", "0"),
        ]
        for (slug, key, usual, studied) in cases {
            #expect(try RecipeCatalogue.recipe(named: slug).settingLines.first { $0.key == "recipe." + key }?.value == usual)
            #expect(try StudyCatalogue.study(named: slug).arms(.full).first { $0.name == slug }?.settings["recipe." + key] == studied)
        }
    }

    @Test("a stored run of online-rlhf on given preferences, which records the former label noise, is still valid")
    func formerNoise() {
        #expect(throws: Never.self) { try OnlineRLHF.Settings().with { ($0.judged, $0.noise) = (.given, 0.2) }.validate() }
        #expect(throws: SettingsError.self) { try OnlineRLHF.Settings().with { ($0.judged, $0.noise) = (.given, 0.3) }.validate() }
    }
}

/// A policy whose prompt is the number of a conversation's messages.
private struct RolePolicy: Policy {
    let name = "roles"
    let capabilities: Set<Capability> = []
    let contextLength = 8

    func prompt(of conversation: AskedConversation) -> [TokenID] { [TokenID(conversation.turns.count)] }
    func encode(_ text: String) -> [TokenID] { [0] }
    func decode(_ tokens: [TokenID]) -> String { "" }
    func sample(_ requests: [SamplingRequest], options: SamplingOptions) -> [[Completion]] { [] }
    func logprobs(of sequences: [ScoredSequence]) -> [Logprobs<FullVocabulary>] { [] }
}
