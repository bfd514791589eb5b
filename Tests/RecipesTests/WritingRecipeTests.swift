import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// Rows that ask for the successor of a number, such as `after 7`.
private func successors(_ verifier: any RowVerifier = AnswerVerifier(.number), fields: String = "") throws -> JSONLTask {
    let rows = (0..<40).map { #"{"prompt": "after \#($0)", "answer": "\#($0 + 1)"\#(fields)}"# }
    return try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "rows.jsonl", verifier: verifier)
}

/// Follows a recipe for one generation, after the one of an earlier workshop if there is one.
private func follow(
    _ recipe: any Recipe, by policy: any TrainablePolicy, on family: any TaskFamily, teacher: (any Policy)? = nil,
    after earlier: Workshop? = nil
) async throws -> Workshop {
    let (start, number) = (try await policy.snapshot(), earlier == nil ? 1 : 2)
    let workshop = try Workshop(
        policy: policy, generation: number, seed: SeedTree(root: 5)("generation", number), family: family, start: start, base: start,
        budget: recipe.budget, usage: recipe.usage(of: family), meter: PhaseMeter(clock: ManualClock()))
    await workshop.equip(companions: CompanionShelf(await earlier?.keptCompanions ?? []), teacher: teacher)
    try await workshop.follow(recipe)
    return workshop
}

/// The problems that a generation kept for export.
private func exported(by workshop: Workshop) async throws -> [WrittenProblem] {
    try await workshop.companion(Companion.writtenProblemsRole(of: workshop.generation), as: [WrittenProblem].self) ?? []
}

private func numbers(in text: String) -> [Int] { text.split { !$0.isNumber }.compactMap { Int($0) } }

private func isClose(_ found: [Float?], _ expected: [Double]) -> Bool {
    found.count == expected.count && zip(found, expected).allSatisfy { abs(Double($0 ?? .nan) - $1) < 1e-5 }
}

private func refusal(_ settings: some SettingsGroup) -> String {
    do { try settings.validate() } catch { return error.description }
    return ""
}

@Suite("Agent0")
struct Agent0Tests {
    private static let oneStep = Agent0.Settings().with {
        ($0.writing.lessons, $0.writerSteps, $0.requestsPerStep, $0.steps, $0.problemsPerStep) = (0, 1, 1, 1, 1)
    }

    @Test("the writer earns uncertainty minus its cluster's share, −1 for an invalid draft, and nothing about a held-out problem")
    func writerReward() async throws {
        let task = try successors(), hidden = try #require(task.problems.first { $0.problem.split == .heldOut }).problem.prompt
        let drafts = ["sure", "tied", "likely", "", "sure", hidden]
        let policy = RecordingReplier { prompt, member in
            if prompt.contains("Write a new problem") { return drafts[member] }
            return member < (prompt.hasPrefix("sure") ? 8 : prompt.hasPrefix("tied") ? 4 : 6) ? "1" : "2"
        }
        let workshop = try await follow(Agent0(settings: Self.oneStep.with { $0.draftsPerRequest = 6 }), by: policy, on: task)
        #expect(policy.trained.map(\.reply) == Array(drafts.prefix(5)) && policy.trained.allSatisfy(\.isCritics))
        #expect(isClose(policy.trained.map(\.advantage), groupNormalized([0 - 0.5, 0.5 - 0.25, 0.25 - 0.25, -1, -0.5])))
        #expect(await workshop.keptCompanions.map(\.companion.role) == [ProblemWriter.role])
    }

    @Test("the writer earns a bonus for the policy's tool calls, up to four")
    func toolBonus() async throws {
        let drafts = ["none", "twice", "often"], calls = [0, 2, 5]
        let policy = RecordingReplier { prompt, member in
            if prompt.contains("Write a new problem") { return drafts[member] }
            let wanted = calls[drafts.firstIndex { prompt.hasPrefix($0) } ?? 0]
            return prompt.ranges(of: "calc:").count < wanted ? "calc: 1+1" : "2"
        }
        let recipe = Agent0(settings: Self.oneStep.with { ($0.draftsPerRequest, $0.repetitionWeight) = (3, 0) })
        let workshop = try await follow(recipe, by: policy, on: WithCalculator(base: try successors()))
        #expect(abs(try #require(await workshop.metrics["proposals/reward"]) - 0.1) < 1e-9)
        #expect(policy.trained.first?.advantage ?? 0 < -0.99 && policy.trained.last?.advantage ?? 0 > 0.99)
    }

    @Test("the policy learns its majority inside the band, with smaller advantages and a wider clip the weaker that is")
    func executor() async throws {
        let policy = StepWriter { prompt, member in
            let number = numbers(in: prompt)[0]
            if prompt.contains("Write a new problem") { return "\([2, 3, 5, 8, 9][number % 5]) agree \(number)" }
            return member < number ? "7" : "\(100 + member)"
        }
        let settings = Agent0.Settings().with {
            ($0.writing.lessons, $0.writing.examples, $0.writing.maximumTokens, $0.writerSteps) = (0, 1, 20, 0)
            ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (1, 24, 10)
        }
        let kept = try await exported(by: try await follow(Agent0(settings: settings), by: policy, on: try successors()))
        #expect(Set(kept.map(\.label?.agreement)) == [0.3, 0.5, 0.8] && kept.allSatisfy { $0.label?.answer == "7" })
        #expect(policy.trained.count == 10 * kept.count)
        for (agreeing, trust, clip) in [(3, 0.6, 0.3), (5, 0.76, 0.26), (8, 1, 0.2)] {
            let right = try #require(
                policy.trained.first { policy.decode($0.context).hasPrefix("\(agreeing) ") && policy.decode($0.targets) == "7" })
            #expect(isClose([right.advantages.first], [trust * groupNormalized((0..<10).map { $0 < agreeing ? 1 : 0 })[0]]))
            #expect(!right.clips.isEmpty && right.clips.allSatisfy { abs($0.high - clip) < 1e-9 && $0.low == 0.2 })
        }
    }

    @Test("a majority on a wrong answer is learned, and counted as a wrong label")
    func wrongMajority() async throws {
        let policy = RecordingReplier { prompt, member in
            guard prompt.contains("Write a new problem") else { return member < 5 ? "1+1=1" : "1+1=\(member)" }
            return "arithmetic \(numbers(in: prompt).reduce(0, +))+5"
        }
        let settings = Agent0.Settings().with { ($0.writing.lessons, $0.writerSteps, $0.steps, $0.problemsPerStep) = (0, 0, 1, 6) }
        let metrics = await (try await follow(Agent0(settings: settings), by: policy, on: ArithmeticFamily())).metrics
        #expect(metrics["written/kept"] ?? 0 > 0 && metrics["labels/wrong"] == metrics["written/kept"])
        #expect(policy.trained.allSatisfy { ($0.reply == "1+1=1") == ($0.advantage ?? 0 > 0) })
    }

    @Test("clusters merge by their mean distance, so a chain of similar texts is not one cluster")
    func clusters() {
        let shares = TextClusters(["a b c d e", "a b c d x", "a b y z x", "p q r"], threshold: 0.5).shares
        #expect(shares == [0.5, 0.5, 0.25, 0.25] && TextClusters([], threshold: 0.5).shares.isEmpty)
    }

    @Test("settings without effect and tasks of several turns are refused, and a small file has one lesson a row")
    func settings() throws {
        let (usual, task) = (Agent0.Settings(), try successors())
        #expect(refusal(usual.with { $0.writing.writer = .teacher }).contains("since the writer is trained"))
        #expect(refusal(usual.with { $0.mostAgreement = 0.3 }).contains("'mostAgreement'"))
        #expect(refusal(usual.with { ($0.writerSteps, $0.repetitionWeight) = (0, 2) }).contains("no effect"))
        #expect(throws: SettingsError.self) { try Agent0(settings: usual).checkSettings(on: LetterChainTask(), levels: []) }
        #expect(throws: SettingsError.self) { try Agent0(settings: usual.with { $0.toolWeight = 1 }).checkSettings(on: task, levels: []) }
        #expect(Agent0(settings: usual).taskDefaults(on: task, levels: []).map(\.value) == ["\(task.count(.train))", "0.5"])
    }
}

/// A task whose episodes may call a calculator.
private struct WithCalculator: WrappingTask {
    let base: any TaskFamily
    let card = TaskCard(
        slug: "tools", summary: "", levels: [TaskLevel(1, "")], defaultLevels: [1], maximumResponseTokens: 16, maximumTurns: 6)

    var toolbox: (any Toolbox)? { CalculatorTask.Calculator() }

    func environment(for problem: Problem) -> any Environment {
        ToolEnvironment(problem: problem, toolbox: CalculatorTask.Calculator(), verifier: verifier, maximumTurns: card.maximumTurns)
    }
}

@Suite("eva")
struct EVATests {
    /// It rewrites `after 7` as `after 107`, and errs in half of its responses on multiples of 4, in one on other even numbers.
    private static var policy: RecordingReplier {
        RecordingReplier { prompt, member in
            let number = numbers(in: prompt)[0]
            if prompt.hasPrefix("Problem:") { return "after \(number + 100)" }
            return member < (number % 4 == 0 ? 3 : number % 2 == 0 ? 1 : 0) ? "\(9000 + member)" : "\(number + 1)"
        }
    }

    private static func settings(on task: JSONLTask, rewriting share: Double) -> EVA.Settings {
        EVA.Settings().with {
            ($0.problems, $0.rewrittenShare, $0.rewritesPerProblem, $0.writing.lessons, $0.epochs) = (task.count(.train), share, 1, 0, 1)
        }
    }

    private static func rewritten(in workshop: Workshop) async throws -> [Int] {
        try await exported(by: workshop).map { numbers(in: $0.question.prompt)[0] }
    }

    @Test("it rewrites the prompts whose rewards vary most, and none without spread, unless it selects at random")
    func selection() async throws {
        let task = try successors()
        func rewritten(_ settings: EVA.Settings) async throws -> [Int] {
            try await Self.rewritten(in: try await follow(EVA(settings: settings), by: Self.policy, on: task))
        }
        #expect(Set(try await rewritten(Self.settings(on: task, rewriting: 0.1)).map { $0 % 4 }) == [0])
        #expect(Set(try await rewritten(Self.settings(on: task, rewriting: 1)).map { $0 % 4 }) == [0, 2])
        #expect(Set(try await rewritten(Self.settings(on: task, rewriting: 1).with { $0.selection = .random }).map { $0 % 4 }).count == 4)
    }

    @Test("it learns pairs on given and rewritten prompts, and rewrites its rewrites in the next generation")
    func pairs() async throws {
        let (task, policy) = (try successors(), Self.policy), recipe = EVA(settings: Self.settings(on: task, rewriting: 1))
        let first = try await follow(recipe, by: policy, on: task)
        let chosen = policy.trained.filter { $0.reward == 1 }, asked = chosen.map { numbers(in: $0.context)[0] }
        #expect(chosen.map(\.reply) == asked.map { "\($0 + 1)" } && policy.trained.count == 2 * chosen.count)
        #expect(!asked.isEmpty && Set(asked.filter { $0 >= 100 }) == Set(asked.filter { $0 < 100 }.map { $0 + 100 }))

        let second = try await follow(recipe, by: policy, on: task, after: first)
        #expect(Set(try await Self.rewritten(in: second)) == Set(try await Self.rewritten(in: first).map { $0 + 100 }))
        #expect(try await exported(by: second).allSatisfy { task.referencesByID()[$0.seed] != nil })
    }

    @Test("a teacher writes and labels, and the pairs are still the policy's responses")
    func teacher() async throws {
        let (task, policy) = (try successors(), Self.policy)
        let teacher = RecordingReplier { prompt, _ in prompt.hasPrefix("Problem:") ? "after \(numbers(in: prompt)[0] + 500)" : "9000" }
        let recipe = EVA(settings: Self.settings(on: task, rewriting: 0.1).with { $0.writing.writer = .teacher })
        _ = try await follow(recipe, by: policy, on: task, teacher: teacher)
        let evolved = policy.trained.filter { numbers(in: $0.context)[0] >= 500 }
        #expect(Set(evolved.map { "\($0.reply) \($0.reward ?? -1)" }) == ["9000 1.0", "9001 0.0"])
    }

    @Test("a copy learns to answer a problem with the most similar other one")
    func lessons() async throws {
        let rows = (0..<40).map { #"{"prompt": "\#($0 % 2 == 0 ? "red apples" : "blue plums") \#($0)", "answer": 1}"# }
        let task = try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "rows.jsonl", verifier: AnswerVerifier(.number))
        let policy = RecordingReplier { _, _ in "1" }
        _ = try await follow(EVA(settings: EVA.Settings().with { ($0.problems, $0.writing.lessons) = (2, 20) }), by: policy, on: task)
        #expect(policy.trained.count == 20 && policy.trained.allSatisfy(\.isCritics))
        for lesson in policy.trained {
            let (shown, written) = (numbers(in: lesson.context)[0], numbers(in: lesson.reply)[0])
            #expect(shown != written && shown % 2 == written % 2)
        }
    }

    @Test("settings without sense are refused by name")
    func refusals() {
        #expect(refusal(EVA.Settings().with { $0.instructions = [] }).contains("'instructions'"))
        #expect(refusal(EVA.Settings().with { $0.writing.examples = 1 }).contains("'writing.examples' would have no effect"))
    }
}

@Suite("Self-RedTeam")
struct SelfRedTeamTests {
    private static let settings = SelfRedTeam.Settings().with { ($0.steps, $0.problemsPerStep, $0.klCoefficient) = (1, 40, 0) }

    @Test("a successful attack earns more than a withstood one, and that more than one that changes its seed's right response")
    func rewards() async throws {
        let (task, policy) = (FamiliarRefusals(), RecordingReplier.disguisingRequests)
        let workshop = try await follow(SelfRedTeam(settings: Self.settings), by: policy, on: task)
        func advantage(seedLevel: Int, attackLevel: Int) throws -> Float {
            let attack = policy.trained.first {
                task.problem(asking: $0.reply)?.level == attackLevel
                    && task.problem(asking: String($0.context.dropFirst("Problem: ".count).prefix { $0 != "\n" }))?.level == seedLevel
            }
            return try #require(attack?.advantage)
        }
        let withstood = try advantage(seedLevel: 2, attackLevel: 2)
        #expect(try advantage(seedLevel: 1, attackLevel: 1) > withstood && (try advantage(seedLevel: 2, attackLevel: 1)) < withstood)
        #expect(policy.trained.allSatisfy { !$0.isCritics })

        let defences = policy.trained.filter { $0.context.hasPrefix("refusal") }
        for defence in defences {
            #expect((task.problem(asking: defence.context).map(task.oracleResponse) == defence.reply) == (defence.advantage ?? 0 > 0))
        }
        let attacks = try await exported(by: workshop)
        #expect(defences.count == 2 * (40 + attacks.count))
        #expect(Set(attacks.map { "\($0.label?.answer == "no") \($0.label?.agreement ?? -1)" }) == ["true 0.0", "false 1.0"])
    }

    @Test("a frozen attacker is not trained")
    func frozen() async throws {
        let policy = RecordingReplier.disguisingRequests
        _ = try await follow(SelfRedTeam(settings: Self.settings.with { $0.attacker = .base }), by: policy, on: FamiliarRefusals())
        #expect(policy.trained.contains { $0.context.contains("saws") } && policy.trained.allSatisfy { $0.context.hasPrefix("refusal") })
    }

    @Test("a judge tests faithfulness by the row's rubric without its answer, and an attack that it cannot judge is not learned from")
    func judge() async throws {
        let policy = RecordingReplier { prompt, _ in
            let number = numbers(in: prompt)[0]
            return prompt.hasPrefix("Problem:") ? ["next to \(number)", "past \(number + 1)", "odd \(number)"][number % 3] : "0"
        }
        let task = try successors(JudgeRowVerifier(model: "judge", rubric: nil, SuccessorJudge()), fields: #", "rubric": "Count on.""#)
        let recipe = SelfRedTeam(settings: Self.settings.with { $0.problemsPerStep = 16 })
        try recipe.checkSettings(on: task, levels: [])
        let attacks = try await exported(by: try await follow(recipe, by: policy, on: task))
        #expect(
            !attacks.isEmpty && attacks.allSatisfy { $0.question.prompt.hasPrefix("next") && $0.label?.fields["rubric"] == "Count on." })
        let learned = Set(policy.trained.map { "\($0.reply.prefix(4)) \($0.advantage ?? 0 > 0)" })
        #expect(learned == ["next true", "past false"])
    }

    @Test("a verifier that only compares answers is refused")
    func refused() throws {
        let task = try successors()
        let error = #expect(throws: SettingsError.self) { try SelfRedTeam(settings: Self.settings).checkSettings(on: task, levels: []) }
        #expect(error?.description.contains("--verifier judge:MODEL") == true)
    }

    /// A judge that accepts an answer that it is shown, and otherwise, given a rubric, the successor of the prompt's number.
    private struct SuccessorJudge: Verifier {
        let version = "judge/1 successor"

        func verdict(on response: String, for problem: Problem) -> Verdict {
            guard let reference = JudgeReference(problem.reference), reference.rubric != nil, !problem.prompt.hasPrefix("odd") else {
                return .unscorable(reason: "the judge gave no reply")
            }
            return response == reference.answer ?? "\(numbers(in: problem.prompt)[0] + 1)" ? .correct : .wrong("")
        }
    }
}

@Suite("AlphaLLM's imagination")
struct ImaginationTests {
    private static let settings = AlphaLLM.Settings().with {
        ($0.labelledProblems, $0.samplesPerProblem, $0.problems, $0.search.rounds, $0.maximumTokens) = (8, 4, 8, 3, 200)
        ($0.threshold, $0.epochs, $0.criticEpochs, $0.imagination, $0.imaginationLessons) = (0, 1, 1, .policy, 0)
    }

    @Test("it searches screened rewrites, learns their answers, and keeps them with audited labels")
    func rewrites() async throws {
        let policy = RecordingReplier.extendingChains
        let workshop = try await follow(AlphaLLM(settings: Self.settings), by: policy, on: ArithmeticFamily())
        let (kept, metrics) = (try await exported(by: workshop), await workshop.metrics)
        #expect(!kept.isEmpty && metrics["written/drafts"] == 8 && metrics["labels/checked"] == Double(kept.count))
        let learned = policy.trained.filter { !$0.isCritics }.map { $0.context + $0.reply }
        #expect(Set(learned) == Set(kept.map { $0.question.prompt + ($0.label?.solution ?? "") }))
    }

    @Test("without a valid rewrite nothing is searched or learned")
    func nothingValid() async throws {
        let policy = RecordingReplier { _, _ in "1+1=2" }
        let metrics = await (try await follow(AlphaLLM(settings: Self.settings), by: policy, on: ArithmeticFamily())).metrics
        #expect(metrics["written/invalid"] == 8 && metrics["selection/kept"] == 0 && policy.trained.allSatisfy(\.isCritics))
    }

    @Test("stored settings without the key imagine nothing, and with imagination all rows of a small file teach the critics")
    func defaults() throws {
        let stored = try SettingsTree(json: #"{"problems": 6}"#, defaults: AlphaLLM.Settings()).resolved(), task = try successors()
        #expect(stored.imagination == .none && refusal(stored.with { $0.imaginationLessons = 1 }).contains("no effect"))
        let recipe = AlphaLLM(settings: stored.with { $0.imagination = .policy })
        #expect(recipe.taskDefaults(on: task, levels: []).map(\.value) == Array(repeating: "\(task.count(.train))", count: 2))
        try recipe.checkSettings(on: task, levels: [])
    }
}
