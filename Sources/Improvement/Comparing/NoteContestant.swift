import Autodidact
import Composition
import Reports
import Systems
import Texts

/// A recipe that writes notes for the base without a gate, until its tokens are spent or its generations end, and then answers greedily.
struct NoteContestant: Contestant {
    let name: String
    let pilotSequences = 8.0
    private let arena: Arena
    private let request: RunRequest
    private let composed: ComposedRun

    /// The least budget, and the assumed cost of a response with examples in its prompt, both in responses without notes.
    private static let leastResponses = 300.0
    private static let notedResponseCost = 8.0

    /// - Throws: The errors of a run that is refused before its work.
    init(_ entry: LineUp.Entry, of type: any Recipe.Type, in arena: Arena) throws {
        let shared = arena.runSettings.filter { ["instruction", "conversation", "levels"].contains($0.key) }
        let settings = shared.merging(entry.settings) { $1 }.assignments + ["seed=\(arena.request.seed)"]
        var run = RunRequest(recipe: type.card.slug, model: arena.modelName, settings: settings, isUnconfined: arena.request.isUnconfined)
        run.teacher = entry.takesTeacher ? arena.request.teacher : nil
        name = entry.name
        self.arena = arena
        request = run
        composed = try run.composed(programs: arena.host, task: arena.task)
    }

    func pilot(on rows: [Problem]) async throws -> ComparisonBudget.Demand {
        try await arena.restoreBase()
        let meter = TokenMeter(prefix: arena.sharedPrefix)
        let answers = GreedyAnswers(family: arena.family, policy: noted(meter.metering(bare)))
        let watch = Stopwatch(clock: arena.clock)
        _ = try await answers.episodes(on: Array(rows.prefix(Int(pilotSequences))))
        let tokens = Double(max(1, meter.tokens))
        return ComparisonBudget.Demand(
            tokens: Self.leastResponses * tokens / pilotSequences, secondsPerToken: watch.seconds / tokens,
            responsesPerRow: Self.notedResponseCost)
    }

    func compete(on rows: [Problem], tokens: Int, files: ComparisonFolder, isLate: @escaping @Sendable () -> Bool) async throws
        -> ContestantOutcome
    {
        try await arena.restoreBase()
        let meter = TokenMeter(prefix: arena.sharedPrefix, limit: tokens, isLate: isLate)
        let notebook = try await search(within: meter, reserving: rows)
        let isCutShort = isLate()
        let answers = try await arena.greedyAnswers(to: rows, as: name, by: .policy(noted(bare).with(notebook)))
        var run = request
        run.task = arena.taskRequest(in: files)
        var outcome = ContestantOutcome(name: name, kind: .recipe, answers: answers)
        outcome.tokens = meter.tokens
        outcome.settings = run.settings.filter { $0.hasPrefix(LineUp.recipePrefix) }
        outcome.isCutShort = isCutShort
        outcome.command = arena.command("run", run.arguments, hasTeacher: run.teacher != nil)
        return outcome
    }

    private func search(within meter: TokenMeter, reserving rows: [Problem]) async throws -> Notebook {
        let policy = noted(meter.metering(bare))
        let base = policy.snapshot()
        var context = GenerationContext()
        if request.teacher != nil { context.teacher = arena.teacher.map { meter.metering($0) } }
        for _ in 0..<composed.settings.generations {
            let workshop = try await context.workshop(
                for: composed.recipe, on: composed.family, levels: arena.request.levels, policy: policy, start: policy.snapshot(),
                base: base, seed: arena.request.seed, evaluationProblems: rows, meter: PhaseMeter(clock: arena.clock))
            do { try await workshop.follow(composed.recipe) } catch is BudgetSpent { break }
            context.add([], companions: await workshop.keptCompanions)
        }
        return policy.notebook
    }

    /// The model without the notes of a run.
    private var bare: any Policy { (arena.policy as? NotedPolicy)?.model ?? arena.policy }

    /// A model with the first notes; at an endpoint the rows hold the instruction already.
    private func noted(_ model: any Policy) -> NotedPolicy {
        if let start = arena.policy as? NotedPolicy {
            return NotedPolicy(model, notebook: start.notebook, isAtEndpoint: start.isAtEndpoint)
        }
        let isAtEndpoint = arena.model == nil
        var notebook = Notebook()
        if !isAtEndpoint { notebook.keep(Note(.system, arena.instruction)) }
        return NotedPolicy(model, notebook: notebook, isAtEndpoint: isAtEndpoint)
    }
}
