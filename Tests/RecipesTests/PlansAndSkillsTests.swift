import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Systems

extension BudgetCase {
    static let plansAndSkills: [BudgetCase] = [
        BudgetCase(AutoEvolve.self, "its own plan") { ($0.questions, $0.writerTokens) = (2, 16) },
        BudgetCase(Cradle.self, "with reflections", on: CorridorTask(), by: { CorridorPolicy() }) {
            ($0.rounds, $0.problems, $0.reflections) = (2, 6, 2)
        },
        BudgetCase(Cradle.self, "without reflections, by the opening", on: CorridorTask(), by: { CorridorPolicy() }) {
            ($0.rounds, $0.problems, $0.reflections, $0.everyTurn) = (2, 6, 0, false)
        },
    ]
}

/// The workshop after one generation of a recipe.
private func following(
    _ recipe: some Recipe, by policy: NotedPolicy, on family: any TaskFamily, teacher: (any Policy)? = nil
) async throws -> Workshop {
    let workshop = try Workshop(
        policy: policy, generation: 1, seed: SeedTree(root: 3), family: family, start: policy.snapshot(), base: policy.snapshot(),
        budget: recipe.budget, usage: recipe.usage(of: family), meter: PhaseMeter(clock: ManualClock()))
    await workshop.equip(companions: CompanionShelf(), teacher: teacher)
    try await workshop.follow(recipe)
    let spent = await workshop.spent
    #expect(spent.continuations <= recipe.budget.continuations && spent.episodes <= recipe.budget.episodes)
    return workshop
}

@Suite("Auto-Evolve")
struct AutoEvolveTests {
    private static func writer(refining refine: @escaping @Sendable (String) -> String) -> AnsweringPolicy {
        AnsweringPolicy(
            .replies { prompt in
                if prompt.contains("Refine the plan") { return refine(prompt) }
                return prompt.contains("Make of the modules") ? "Here it is:\n1. Find the letter." : "- Scanning\n- Casing"
            })
    }

    @Test("modules become a plan, which is refined until it stays the same; no verdict is asked for", arguments: [false, true])
    func evolves(byTeacher: Bool) async throws {
        let writer = Self.writer { _ in "```\n1. Find the letter.\n2. Write it small.\n```" },
            silent = AnsweringPolicy(.replies { _ in "" })
        let policy = NotedPolicy(byTeacher ? silent : writer, notebook: Notebook([Note(.plan, "Guess."), Note(.rule, "Be brief.")]))
        let task = LetterTask(onVerdict: { _ in
            Issue.record("the verifier was asked")
            return nil
        })
        let workshop = try await following(AutoEvolve(settings: .init()), by: policy, on: task, teacher: byTeacher ? writer : nil)
        #expect(
            policy.notebook.notes.map(\.text) == ["Be brief.", AutoEvolve.Requests().opening + "1. Find the letter.\n2. Write it small."])
        let (asked, metrics) = (writer.asked.flatMap(\.self), await workshop.metrics)
        #expect(asked.count == 4 && silent.asked.isEmpty && asked[3].contains("1. Scanning\n2. Casing\n\n1. Find the letter.\n2. Write"))
        #expect(metrics["plan/modules"] == 2 && metrics["plan/steps"] == 2 && metrics["plan/refinements"] == 1)
    }

    @Test("an empty or overlong refinement leaves the plan before it", arguments: ["", String(repeating: "1. Think again.\n", count: 40)])
    func unusable(refinement: String) async throws {
        let policy = NotedPolicy(Self.writer { _ in refinement })
        _ = try await following(AutoEvolve(settings: .init().with { $0.tokens = 40 }), by: policy, on: LetterTask())
        #expect(policy.notebook.notes == [AutoEvolve.Requests().note(of: ["Find the letter."])])
    }

    @Test("without a written plan the incumbent's notes stay")
    func silent() async throws {
        let notebook = Notebook([Note(.plan, "Guess.")]), policy = NotedPolicy(AnsweringPolicy(.replies { _ in "" }), notebook: notebook)
        let workshop = try await following(AutoEvolve(settings: .init()), by: policy, on: LetterTask())
        #expect(await workshop.metrics["plan/steps"] == 0)
        #expect(policy.notebook == notebook)
    }
}

@Suite("Cradle")
struct CradleTests {
    /// Waits once, goes right and back, and then to the exit.
    private static let detour = ["wait", "right", "left", "right", "right", "right"]

    private static func player(_ actions: [String], reflection: String = "") -> AnsweringPolicy {
        AnsweringPolicy(
            .replies { prompt in
                if prompt.contains("Reflect on the episode") { return reflection }
                let episode = prompt.split(separator: "corridor").last ?? ""
                return actions[(episode.ranges(of: "at ").count - 1) % actions.count]
            })
    }

    private static func notes(of policy: NotedPolicy) -> [String] { policy.notebook.notes.map { "\($0.topic.suffix(4)): \($0.text)" } }

    @Test(
        "a reflection keeps executed steps only, in an external environment of either kind",
        arguments: [nil, ConversationTurn.Speaker.user])
    func reflects(speaker: ConversationTurn.Speaker?) async throws {
        let reflection = "It went well.\n- **Skill** 4-5, 6: reach the exit\nskill 6, 7: fly\nskill 0: sleep\ncause 1: do not wait"
        let (policy, task) = (NotedPolicy(Self.player(Self.detour, reflection: reflection)), CorridorTask(speaker: speaker))
        let workshop = try await following(Cradle(settings: .init().with { ($0.rounds, $0.problems) = (1, 1) }), by: policy, on: task)
        let skills = ["at 0: (reach the exit) right; right; right", "at 1: (reach the exit) right; right", "at 2: (reach the exit) right"]
        #expect(Self.notes(of: policy) == skills && task.sessions.open == 0)
        #expect(await workshop.metrics["skills/rejected"] == 3)
    }

    @Test("a failed episode gives its cause, and no skill")
    func failure() async throws {
        let policy = NotedPolicy(Self.player(["left"], reflection: "skill 1: walk\ncause 2: go right"))
        _ = try await following(Cradle(settings: .init().with { $0.problems = 2 }), by: policy, on: CorridorTask())
        #expect(policy.notebook.notes == [Note(.rule, "go right", topic: "at 0")])
    }

    @Test("without reflection loops are removed, and each turn of a later episode gets the skill of its own situation")
    func retrieves() async throws {
        let model = Self.player(Self.detour), policy = NotedPolicy(model)
        let settings = Cradle.Settings().with { ($0.rounds, $0.problems, $0.reflections, $0.retrieved, $0.likeness) = (2, 1, 0, 1, 0.9) }
        _ = try await following(Cradle(settings: settings), by: policy, on: CorridorTask())
        let shown = model.asked.flatMap(\.self).suffix(4).map { $0.split(separator: "\n")[1] }
        #expect(shown == ["- at 1: right; right", "- at 0: right; right; right", "- at 1: right; right", "- at 2: right"])
        #expect(policy.notebook.notes.count { $0.topic == "at 1" } == 1)
    }

    @Test("by the opening alone, an episode leaves one skill")
    func opening() async throws {
        let policy = NotedPolicy(Self.player(["right"]))
        let settings = Cradle.Settings().with { ($0.rounds, $0.problems, $0.reflections, $0.everyTurn) = (1, 1, 0, false) }
        _ = try await following(Cradle(settings: settings), by: policy, on: CorridorTask())
        #expect(Self.notes(of: policy) == ["at 0: right; right; right"])
    }
}

@Suite("A notebook that grows in use")
struct GrowingRecallTests {
    @Test("a row is answered before it joins, never sees its own notes, and lasts only if it is a training row")
    func prequential() async throws {
        let family = LetterTask(), model = AnsweringPolicy(.replies { _ in "?" }), saved = Recorder<Notebook>()
        let problems = [Split.heldOut, .train, .sealed].flatMap { split in
            var stream = family.problems(split, levels: [], key: SeedTree(root: 1))
            return stream.next(1)
        }
        // A topic with every prompt makes each note similar to each question.
        let topic = problems.map(\.prompt).joined(separator: " ")
        let solver = GrowingRecall(from: Notebook(), on: family, knowing: problems, together: 1) { problem, _, isRight in
            isRight ? [] : [Note(.example, "<\(problem.split.rawValue)>", topic: topic + " " + problem.id)]
        } save: {
            _ = saved.record($0)
        }
        let means = SolvingMeans(model, tokens: 1000, options: SamplingOptions(maximumTokens: 3), key: SeedTree(root: 1))
        _ = try await solver.solutions(to: (problems + problems.prefix(1)).map(\.question) + [Question(asking: "unknown")], with: means)
        let seen = model.asked.map { asked in Split.allCases.filter { asked[0].contains("<\($0.rawValue)>") } }
        #expect(seen == [[], [.heldOut], [.train, .heldOut], [.train, .sealed], []])
        #expect(saved.values == [solver.lasting] && solver.lasting.notes.map(\.text) == ["<train>"])
    }
}
