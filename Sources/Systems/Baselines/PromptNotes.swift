public import Autodidact
import Randomness

/// Prompt optimisation: verified examples, then instructions, rules and plans that are written from failures, race on training problems.
public struct PromptNotes: NoteRecipe {
    public static let card = RecipeCard(
        slug: "notes", name: "Notes in the prompt", family: "Baselines",
        paper: "GEPA: Reflective Prompt Evolution Can Outperform Reinforcement Learning (Agrawal et al.)", arxiv: "2507.19457",
        summary: "improve the prompt, and no weights: examples, instructions, rules and plans", needs: [.snapshots], interaction: .any)

    public static let departures = [
        "Verified examples are tried before any text is written; the paper evolves instructions only.",
        "Candidates race against one leader, and losers leave early; the paper validates each in full and keeps a Pareto front.",
        "The finalist has to pass the gate on held-out problems; the paper returns the best validation score.",
    ]

    public static let metrics = [
        MetricCard("notes/proposed", "count", "written candidates that entered a race"),
        MetricCard(
            "notes/unusable", "count", "replies of the writer that were empty, too long, or held a copy of a problem", healthy: "few",
            remedy: "a stronger `--teacher`, or more `recipe.writerTokens`"),
    ]

    public struct Settings: RecipeSettings {
        @Setting("most training problems on which candidates race", 4...CountLimits.items) public var problems = 96
        @Setting("most verified examples in the notes; 0 = none", 0...CountLimits.items) public var examples = 4000
        @Setting("most similar examples that a prompt gets; 0 = the same few in every system message", 0...CountLimits.samples)
        public var retrieved = 12
        @Setting("rounds in which an instruction, rules and a plan are written from failures", 0...CountLimits.repetitions)
        public var rounds = 4
        @Setting("most failures that the writer sees in a round (paper: 3 attempts)", 1...100) public var failures = 12
        @Setting("further given answers that the writer sees in a round; they cost no call", 0...1000) public var answers = 24
        @Setting("who writes: own (the model itself) or teacher") public var writer = NoteWriter.own
        @Setting(.writerTokens) public var writerTokens = 512
        @Setting(.noteTokens) public var tokens = Notebook.defaultTokenLimit
        @Setting("responses after which the search ends early; 0 = never", 0...1_000_000_000) public var stopAfter = 0

        public init() {}

        public static var run: RunSettings { .withNotes }

        public func validateTogether() throws(SettingsError) {
            if examples == 0 && rounds == 0 {
                throw .conflict(key: "rounds", value: "0", allowed: "from 1 up", other: "examples", otherValue: "0")
            }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public static var teacherAssignment: String? { "writer=teacher" }
    public var asksTeacher: Bool { settings.writer == .teacher }

    /// The examples of a fixed few-shot prompt.
    private static let shots = 4
    /// With fewer given answers, the model's or the teacher's verified ones are sought on this many problems.
    private static let fewestExamples = 32
    /// The failures of the leader on which written candidates are tried first.
    private static let screened = 6
    /// Rounds in a row without a new leader, after which the search gives up.
    private static let patience = 3
    /// The first line of an instruction that holds fixed examples; stored notes have no other mark for it.
    private static let examplesHeading = "Examples:\n"

    private static let requests: [(kind: Note.Kind, text: String)] = [
        (
            .instruction,
            "Write one new instruction for the assistant, which replaces its earlier instructions and rules. Describe the task, the exact "
                + "form of an answer, and every fact or rule that the feedback reveals. Keep all that is still right."
        ),
        (.rule, "Write up to eight new general rules that would have prevented these mistakes, each on one line that begins with '- '."),
        (.plan, "Write a plan of at most five numbered steps by which the assistant finds the right answer to any such input."),
    ]

    public var budget: GenerationBudget {
        let (races, written) = (settings.examples > 0 ? 3 : 0, settings.rounds * Self.requests.count)
        let taught = settings.examples > 0 && asksTeacher ? min(settings.problems, Self.fewestExamples) : 0
        return GenerationBudget(
            problems: max(settings.problems + settings.rounds * settings.answers, settings.examples),
            continuations: settings.problems * (1 + races + written) + written + taught
        )
    }

    public func improve(in workshop: Workshop) async throws {
        var start = try workshop.noted.notebook
        let problems = try await workshop.problems(budget.problems).distinct
        start.limit(to: settings.tokens)
        var race = NoteRace(on: Array(problems.prefix(settings.problems)), leader: start, limit: settings.stopAfter, in: workshop)
        do {
            if settings.examples > 0 { try await tryExamples(of: problems, in: &race, workshop) }
            try await tryWritten(after: givenExamples(of: problems.dropFirst(settings.problems), workshop), in: &race, workshop)
        } catch is BudgetSpent, is NoteRace.LimitReached {
            workshop.recordCut("recipe.stopAfter", at: max(1, race.responses))
        }
        try await workshop.write(race.leader == start ? try workshop.noted.notebook : race.leader)
    }

    // MARK: Examples

    /// An example of a problem; nil for longer dialogues, tool calls and environments, since an example is one question with one answer.
    private func example(_ problem: Problem, answer: String?, _ workshop: Workshop) -> Note? {
        let isSimple = problem.conversation.map { $0.tools == nil && $0.turns.count { $0.speaker != .system } == 1 } ?? true
        guard let answer, isSimple, workshop.task.maximumTurns == 1 else { return nil }
        return Note(.example, answer, topic: problem.question.lastMessage)
    }

    private func givenExamples(of problems: ArraySlice<Problem>, _ workshop: Workshop) -> [Note] {
        problems.compactMap { example($0, answer: workshop.family.knownTurns(for: $0).first, workshop) }
    }

    private func tryExamples(of problems: [Problem], in race: inout NoteRace, _ workshop: Workshop) async throws {
        guard problems.contains(where: { example($0, answer: "", workshop) != nil }) else { return }
        var found = givenExamples(of: problems[...], workshop)
        if found.count < min(Self.fewestExamples, problems.count) {
            found = try await verified(in: &race, workshop).compactMap { example($0.problem, answer: $0.response, workshop) } + found
        }
        var examples: [Note] = []
        for note in found where note.tokens <= race.leader.tokenLimit && examples.count < settings.examples {
            if await workshop.admits(note) { examples.append(note) }
        }
        if examples.isEmpty { return }
        let candidates = candidates(with: examples, after: race.leader)
        // The last candidate is a variant, which is worth its calls only if examples help at all.
        if try await race.run(Array(candidates.prefix(2))) { try await race.run(Array(candidates.dropFirst(2))) }
    }

    /// Right and complete responses of the teacher, or else of the model.
    private func verified(in race: inout NoteRace, _ workshop: Workshop) async throws -> [Episode] {
        guard let teacher = await workshop.teacher else {
            return try await race.episodes { $0.count(where: \.verdict.isCorrect) >= Self.fewestExamples }
                .filter { $0.verdict.isCorrect && $0.isComplete }
        }
        let asked = Array(race.problems.suffix(Self.fewestExamples)), options = workshop.sampling(temperature: 0)
        let groups = try await race.spending(asked.count) {
            try await workshop.episodes(as: "teacher", by: teacher, on: asked, samplesPerProblem: 1, options: options)
        }
        return groups.joined().filter { $0.verdict.isCorrect && $0.isComplete }
    }

    /// Notebooks that show the most similar examples, always the same few, or fewer similar ones.
    private func candidates(with examples: [Note], after leader: Notebook) -> [Notebook] {
        func notebook(_ notes: [Note], retrieved: Int) -> Notebook {
            var notebook = leader
            for note in notes { notebook.keep(note) }
            notebook.retrieved = retrieved
            return notebook
        }
        // The last problems are the least likely to be in the race, and different answers show more.
        let varied = examples.reversed().uniqued(on: \.text) + examples
        guard settings.retrieved == 0 else {
            let shots = min(Self.shots, settings.retrieved)
            let similar = notebook(examples, retrieved: settings.retrieved)
            var fewer = similar
            fewer.retrieved = max(1, settings.retrieved / 3)
            return [similar, notebook(Array(varied.prefix(shots)), retrieved: shots), fewer]
        }
        return [2, 1, 4].compactMap { factor in
            let shots = varied.uniqued().prefix(factor * Self.shots).map {
                "Input: \($0.topic)\nAnswer: \($0.text)"
            }
            let text = Self.examplesHeading + "\n" + shots.joined(separator: "\n\n")
            let noted = notebook([Note(.instruction, text)], retrieved: leader.retrieved)
            return noted.standingTokens <= noted.tokenLimit ? noted : nil
        }
    }

    // MARK: Written notes

    private func tryWritten(after examples: [Note], in race: inout NoteRace, _ workshop: Workshop) async throws {
        var (shownTimes, fruitless) = ([Problem.ID: Int](), 0)
        for round in 0..<settings.rounds where fruitless < Self.patience {
            let known = try await race.episodes { episodes in
                episodes.count { !$0.verdict.isCorrect && shownTimes[$0.problem.id] == nil } >= settings.failures + Self.screened
            }
            let failed = known.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect }
                .sorted { shownTimes[$0.problem.id, default: 0] < shownTimes[$1.problem.id, default: 0] }
            if failed.isEmpty { return }
            let wanted = failed.count < 2 * Self.screened ? settings.failures : min(settings.failures, failed.count - Self.screened)
            let shown = Reflection.fitting(failed.prefix(wanted), of: workshop.family)
            for episode in shown { shownTimes[episode.problem.id, default: 0] += 1 }
            let attempts = known.filter(\.verdict.isCorrect).drawn(2, key: workshop.seed("successes", round)) + shown
            let answers = examples.drawn(settings.answers, key: workshop.seed("answers", round))
            let candidates = try await written(from: attempts, and: answers, round: round, in: &race, workshop)
            // Failures that the writer has not seen show whether a note generalises; if they are few, some that it has seen fill up.
            let screen = (failed.dropFirst(shown.count) + shown).prefix(Self.screened).map(\.problem)
            let isAhead = try await race.run(candidates, screen: screen)
            fruitless = isAhead ? 0 : fruitless + 1
        }
    }

    /// The leader with a new instruction, with further rules, or with a new plan.
    private func written(from attempts: [Episode], and examples: [Note], round: Int, in race: inout NoteRace, _ workshop: Workshop)
        async throws -> [Notebook]
    {
        let leader = race.leader, words = max(20, min(leader.tokenLimit, settings.writerTokens) / 2)
        let conversations = Self.requests.map {
            Reflection.conversation(
                asking: "\($0.text) Use at most \(words) words.", notebook: leader, attempts: attempts, examples: examples,
                of: workshop.family)
        }
        let options = SamplingOptions(temperature: 1, maximumTokens: settings.writerTokens)
        let replies = try await race.spending(conversations.count) {
            try await workshop.replies(to: conversations, options: options, key: workshop.seed("writing", round))
        }
        var candidates: [Notebook] = []
        for (kind, reply) in zip(Self.requests.map(\.kind), replies) {
            let text = Reflection.block(in: reply ?? "")
            var (notebook, notes) = (leader, [Note]())
            for note in (kind == .rule ? Reflection.items(in: text) : [text]).map({ Note(kind, $0) }) where !note.text.isEmpty {
                if !Reflection.copies(note, from: attempts.map(\.problem.question.lastMessage) + examples.map(\.topic)),
                    await workshop.admits(note)
                {
                    notes.append(note)
                }
            }
            let replaced: [Note.Kind] = kind == .instruction ? [.instruction, .rule] : kind == .plan ? [.plan] : []
            notebook.removeAll { $0.topic.isEmpty && replaced.contains($0.kind) && !$0.text.hasPrefix(Self.examplesHeading) }
            for note in notes { notebook.keep(note) }
            if !notes.isEmpty && notebook.standingTokens <= notebook.tokenLimit { candidates.append(notebook) }
        }
        await workshop.record("notes/proposed", Double(candidates.count))
        await workshop.record("notes/unusable", Double(replies.count - candidates.count))
        return candidates
    }
}
