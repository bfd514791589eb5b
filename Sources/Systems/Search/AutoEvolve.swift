public import Autodidact
import Randomness
import Texts

/// Auto-Evolve: a model writes reasoning modules for a task, makes a plan of them and refines it, all from questions without answers.
///
/// The last version of the plan stands before every question. No verdict reaches the recipe; only the gate needs the verifier.
public struct AutoEvolve: NoteRecipe {
    public static let card = RecipeCard(
        slug: "auto-evolve", name: "Auto-Evolve", family: "Search",
        paper: "Auto-Evolve: Enhancing Large Language Model's Performance via Self-Reasoning Framework (Aswani et al.)",
        arxiv: "2410.06328",
        summary: "write and refine a plan for the task from its questions, and train no weights", needs: [.snapshots])

    public static let departures = [
        "A plan is a numbered list, and responses keep the task's own form; the paper's plan is a JSON object whose keys a response fills.",
        "A plan has to pass the gate on held-out problems, and each generation writes a new one; the paper keeps its one plan untested.",
        "The numbers of questions and refinements are ours.",
    ]

    public static let metrics = [
        MetricCard("plan/modules", "count", "reasoning modules that the writer named"),
        MetricCard(
            "plan/steps", "count", "steps of the plan; 0 if the writer gave no list that fits the limit and copies no problem",
            healthy: "above 0", remedy: "a stronger `--teacher`"),
        MetricCard("plan/refinements", "count", "refinements that changed the plan"),
    ]

    public struct Settings: RecipeSettings {
        @Setting("training questions that the writer sees, without their answers", 1...100) public var questions = 6
        @Setting("most refinements; the first that changes nothing is the last", 0...100) public var refinements = 3
        @Setting("who writes: own (the model itself) or teacher") public var writer = NoteWriter.own
        @Setting("sampling temperature of the writer; 0 = greedy", 0...10) public var temperature: Float = 0.7
        @Setting(.writerTokens) public var writerTokens = 768
        @Setting(.noteTokens) public var tokens = Notebook.defaultTokenLimit

        public init() {}

        public static var run: RunSettings { .withNotes }
    }

    /// The wording of the writer's prompts and of the plan.
    struct Requests: Sendable {
        var modules = """
            These are questions of one task. Do not answer them. Name the reasoning modules that the task needs: general ways of \
            thinking, each with a name and one sentence on its use. Reply with a numbered list only, one module a line.
            """
        var plan = """
            These are questions of one task, and a list of reasoning modules for it. Make of the modules a short plan by which an \
            assistant solves any such question; its last step gives the final answer in the form that the question asks for. Do not \
            answer or quote the questions. Reply with a numbered list only, one step a line.
            """
        var refinement = """
            These are questions of one task, a list of reasoning modules for it, and last a plan. Refine the plan: add missing steps, \
            make vague ones precise, and remove redundant ones. Do not answer or quote the questions. Reply with the whole plan as a \
            numbered list only, one step a line; repeat it if it needs no change.
            """
        var question = "Question: "
        var opening = "Work through these steps before you answer:\n"

        func conversation(_ request: String, about questions: [Question], after lists: [[String]]) -> AskedConversation {
            let shown = questions.map { question + Reflection.shortened($0.prompt) }.joined(separator: "\n")
            return AskedConversation([ConversationTurn(.user, ([shown] + lists.map(Self.numbered) + [request]).joined(separator: "\n\n"))])
        }

        func note(of steps: [String]) -> Note { Note(.plan, opening + Self.numbered(steps)) }

        static func numbered(_ items: [String]) -> String { items.enumerated().map { "\($0 + 1). \($1)" }.joined(separator: "\n") }
    }

    public let settings: Settings
    var requests = Requests()

    public init(settings: Settings) { self.settings = settings }

    public static var teacherAssignment: String? { "writer=teacher" }

    public var asksTeacher: Bool { settings.writer == .teacher }

    public var budget: GenerationBudget { GenerationBudget(problems: settings.questions, continuations: 2 + settings.refinements) }

    public func improve(in workshop: Workshop) async throws {
        let problems = try await workshop.problems(settings.questions), questions = problems.map(\.question)
        var start = try workshop.noted.notebook
        start.removeAll { $0.kind == .plan && $0.topic.isEmpty }
        start.limit(to: settings.tokens)
        let options = SamplingOptions(temperature: settings.temperature, maximumTokens: settings.writerTokens)
        func list(_ request: String, after lists: [[String]], call: Int) async throws -> [String] {
            let asked = requests.conversation(request, about: questions, after: lists)
            let reply = try await workshop.replies(to: [asked], options: options, key: workshop.seed("writing", call))[0]
            return Reflection.items(in: Reflection.block(in: reply ?? ""))
        }
        var (modules, plan, changes) = ([String](), [String](), 0)
        do {
            modules = try await list(requests.modules, after: [], call: 0)
            for round in 0...settings.refinements where !modules.isEmpty {
                let isFirst = round == 0
                let steps = try await list(
                    isFirst ? requests.plan : requests.refinement, after: isFirst ? [modules] : [modules, plan], call: round + 1)
                let note = requests.note(of: steps)
                guard !steps.isEmpty, steps != plan, start.standingTokens + note.tokens <= start.tokenLimit,
                    !Reflection.copies(note, from: problems.map(\.question.lastMessage)), await workshop.admits(note)
                else { break }
                (plan, changes) = (steps, round)
            }
        } catch is BudgetSpent where !plan.isEmpty {
            workshop.recordCut("recipe.refinements", at: changes)
        }
        await workshop.record("plan/modules", Double(modules.count))
        await workshop.record("plan/steps", Double(plan.count))
        await workshop.record("plan/refinements", Double(changes))
        start.keep(requests.note(of: plan))
        try await workshop.write(plan.isEmpty ? try workshop.noted.notebook : start)
    }
}

extension AutoEvolve: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: AutoEvolve.self,
                claim: [
                    .clause("A plan that a model writes from unlabelled questions suits their task.", by: "beats another task's plan"),
                    .clause("Refining the plan improves it.", by: "refining pays"),
                    .untested("The plan beats chain of thought.", because: "writing every step is the most that a plan can ask for here"),
                ],
                planned: ["Written plans beat a fixed list of modules, which beats no plan; refinements add one to three points."],
                departures: ["The rival is the plan of another task, and the planner imitates a demonstrator."], baselines: .nothingToTune,
                units: ["follows plans": .share, "with another task's plan": .share],
                quantity: StudyQuantity("with its plan", title: "right results of sealed chains"), curves: [],
                notes: [
                    "This does not show that a model invents useful plans: a prelude teaches the three requests, in one word each, and "
                        + "the meaning of every step. It shows whether the recipe carries a plan from questions to answers.",
                    "Each of three tasks has chains of two operations with two of the operators +, - and *. A plan lists operators, and "
                        + "the model writes an operation out only if it is listed. Only the result is judged.",
                    "First plans are taught without faults, so only the model's own faults are left to refine.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.05)
            ).comparing("auto-evolve", with: "base").addingSeeds(upTo: 32),
            criteria: [
                .isPositive("follows plans", "auto-evolve", on: "follows plans", above: 0.8, weight: .presupposed),
                .exceedsWithin(
                    "beats another task's plan", "auto-evolve", "with its plan", over: "with another task's plan", weight: .core),
                .exceeds("refining pays", "auto-evolve", over: "first plan", on: "with its plan", weight: .core),
                .learns("auto-evolve", on: "with its plan"),
            ]
        ) { scale in
            [
                arm("base", "the base model without a plan", refinements: nil, scale),
                arm("first plan", "the plan before any refinement", refinements: 0, scale),
                arm("auto-evolve", "the plan after up to three refinements", refinements: 3, scale),
            ]
        }
    }

    private static func arm(_ name: String, _ summary: String, refinements: Int?, _ scale: StudyScale) -> StudyArm {
        let settings = Settings().with { ($0.questions, $0.refinements, $0.writerTokens) = (PlannedChains.shown, refinements ?? 0, 32) }
        let count = scale.pick(100, quick: 4)
        let text = StudyArm.text(of: settings, in: AutoEvolve.self, besides: ["problems": "\(count)", "plans": "\(refinements != nil)"])
        return StudyArm(name, summary, budget: .own(because: "it writes at most five lists for a task"), settings: text) { plain in
            var (recipe, plans) = (AutoEvolve(settings: settings), [Notebook]())
            recipe.requests = PlannedChains.requests
            let (bench, noted) = plain.withNotes()
            for task in PlannedChains.all {
                noted.notebook = Notebook()
                if refinements != nil { try await bench.train(recipe, on: task, generations: 1) }
                plans.append(noted.notebook)
            }
            func answers(shiftedBy shift: Int) async throws -> [(episode: Episode, follows: Bool)] {
                var answers: [(episode: Episode, follows: Bool)] = []
                for (index, task) in PlannedChains.all.enumerated() {
                    noted.notebook = plans[(index + shift) % plans.count]
                    let groups = try await bench.answers(to: count, of: task, levels: [], stream: "seed \(bench.seed)")
                    answers += groups.joined().map { ($0, PlannedChains.follows(noted.notebook, in: $0)) }
                }
                return answers
            }
            var measurements = Measurements()
            let own = try await answers(shiftedBy: 0)
            measurements["with its plan"] = own.map(\.episode).accuracy
            measurements.rest(onProblems: own.count)
            guard settings.refinements > 0 else { return measurements }
            let others = try await answers(shiftedBy: 1) + answers(shiftedBy: 2)
            measurements["with another task's plan"] = others.map(\.episode).accuracy
            measurements["follows plans"] = (own + others).map { $0.follows ? 1.0 : 0 }.mean
            return measurements
        }.after(PlannedChains.prelude, scale)
    }
}
