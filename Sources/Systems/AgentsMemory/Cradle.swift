public import Autodidact
import Randomness
import Texts

/// Cradle: a frozen model plays, reflects on its episodes, and keeps skills that are retrieved by the situation.
///
/// A skill is a list of actions that were executed with success. The writer only names it and chooses its steps, so it cannot invent one.
public struct Cradle: NoteRecipe {
    public static let card = RecipeCard(
        slug: "cradle", name: "Cradle", family: "AgentsMemory",
        paper: "Cradle: Empowering Foundation Agents Towards General Computer Control (Tan et al.)", arxiv: "2403.03186",
        summary: "keep the actions that worked as skills in the prompt, and train no weights", needs: [.snapshots],
        interaction: .environment)

    public static let departures = [
        "Observations and actions are text; the paper reads the screen and moves keyboard and mouse.",
        "A skill is a list of actions that the model reads and repeats; the paper's is a Python function that is called.",
        "The model reflects after an episode, and the environment judges success; the paper's reflects after each action, and judges "
            + "itself.",
        "Skills are retrieved by their words, and have to pass the gate; the paper compares embeddings, and keeps all that compile.",
        "There is no task inference and no running summary, since the model sees its whole episode.",
    ]

    public static let metrics = [
        MetricCard("skills/found", "count", "skills and causes of failures that a round took from its episodes"),
        MetricCard(
            "skills/rejected", "count", "those of the writer's lines that named no executed steps, or no successful ones",
            healthy: "more found than rejected", remedy: "a stronger `--teacher`"),
    ]

    public struct Settings: RecipeSettings {
        @Setting("rounds of playing and reflecting in a generation", 1...CountLimits.repetitions) public var rounds = 3
        @Setting("episodes of a round, each on another problem", 1...CountLimits.items) public var problems = 16
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("most episodes of a round that the writer reflects on; 0 = keep right episodes without their loops", 0...CountLimits.items)
        public var reflections = 8
        @Setting("who writes: own (the model itself) or teacher") public var writer = NoteWriter.own
        @Setting("whether skills are retrieved by every observation, or only by the first") public var everyTurn = true
        @Setting("most skills and causes of failures in a prompt", 1...CountLimits.samples) public var retrieved = 4
        @Setting("least share of words that their situation has in common with the observation", 0...1) public var likeness = 0.2
        @Setting(.writerTokens) public var writerTokens = 512
        @Setting(.noteTokens) public var tokens = Notebook.defaultTokenLimit

        public init() {}

        public static var run: RunSettings { .withNotes }

        public func validateTogether() throws(SettingsError) {
            if reflections == 0 { try refuseChanges(of: "writer", "writerTokens", because: "no episode is reflected on") }
        }
    }

    /// An action with the observation before it, and the environment's verdict on it.
    private struct Step {
        let situation: String
        let action: String
        let verdict: Verdict?
    }

    /// The most characters of a situation, which prompts show with its skill.
    private static let longestSituation = 300

    private static let request = """
        Reflect on the episode. Which actions had the intended effect? For each procedure that worked and may be needed again, write one \
        line with the numbers of its necessary steps and a short general name, such as
        skill 2, 3, 5: open a locked door
        If the episode failed, also write one line with the step at fault, and its single most likely cause as advice, such as
        cause 4: take the key before you try the door
        """

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public static var teacherAssignment: String? { "writer=teacher" }

    public var asksTeacher: Bool { settings.writer == .teacher }

    public var budget: GenerationBudget {
        let episodes = settings.rounds * settings.problems
        return GenerationBudget(
            problems: episodes, episodes: episodes, continuations: settings.rounds * min(settings.reflections, settings.problems))
    }

    public func usage(of family: any TaskFamily) -> PolicyUsage {
        guard settings.everyTurn else { return PolicyUsage(of: family) }
        return PolicyUsage(maximumTurns: family.card.maximumTurns) { WholeConversation(family.environment(for: $0), of: $0) }
    }

    public func improve(in workshop: Workshop) async throws {
        var notebook = try workshop.noted.notebook
        // Notes that a user brings keep their own limits, unless the settings name others.
        let (isNew, usual) = (notebook.notes.allSatisfy(\.topic.isEmpty), Settings())
        if isNew || settings.retrieved != usual.retrieved { notebook.retrieved = settings.retrieved }
        if isNew || settings.likeness != usual.likeness { notebook.leastLikeness = settings.likeness }
        notebook.limit(to: settings.tokens)
        for round in 0..<settings.rounds {
            let found: [Note]
            do { found = try await play(round: round, in: workshop) } catch is BudgetSpent where round > 0 {
                return workshop.recordCut("recipe.rounds", at: round)
            }
            var (kept, names) = ([Note](), Set<[String]>())
            for note in found where note.tokens <= notebook.tokenLimit - notebook.standingTokens {
                if await workshop.admits(note), names.insert(Self.name(of: note)).inserted { kept.append(note) }
            }
            await workshop.record("skills/found", Double(kept.count))
            notebook.removeAll { names.contains(Self.name(of: $0)) }
            for note in kept { notebook.keep(note) }
            try await workshop.write(notebook.notes.allSatisfy(\.topic.isEmpty) ? try workshop.noted.notebook : notebook)
        }
    }

    /// A skill for a situation.
    static func skill(_ actions: [String], named name: String = "", in situation: String) -> Note {
        let list = actions.map(\.collapsingSpace).joined(separator: "; ")
        return Note(.skill, name.isEmpty ? list : "(\(name)) \(list)", topic: topic(of: situation))
    }

    private static func topic(of situation: String) -> String { String(situation.collapsingSpace.prefix(longestSituation)) }

    /// The key by which a new note replaces an old one: its kind, its situation, and the name of a skill.
    private static func name(of note: Note) -> [String] {
        [note.kind.rawValue, note.topic, note.text.prefixMatch(of: /\(.*?\)\s/).map { $0.0.lowercased() } ?? ""]
    }

    /// The notes of one round, those of the shortest right episodes first.
    private func play(round: Int, in workshop: Workshop) async throws -> [Note] {
        let (problems, options) = (try await workshop.problems(settings.problems), workshop.sampling(temperature: settings.temperature))
        let played = try await workshop.rollouts(on: problems, samplesPerProblem: 1, options: options).joined()
        let right = played.filter(\.verdict.isCorrect).sorted { $0.turns.count < $1.turns.count }
        let wrong = played.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect }
        guard settings.reflections > 0 else {
            return right.map(Self.steps).flatMap { skills(of: Self.withoutLoops($0), named: "", opening: $0[0].situation) }
        }
        // Successes give the skills, so failures get only a quarter of the reflections, and those that are left over.
        let successes = right.prefix(settings.reflections - min(wrong.count, settings.reflections / 4))
        let chosen = Array((successes + wrong).prefix(settings.reflections))
        let replies = try await workshop.replies(
            to: chosen.map(Self.reflection), options: SamplingOptions(temperature: 0.7, maximumTokens: settings.writerTokens),
            key: workshop.seed("reflection", round))
        let read = zip(chosen, replies).flatMap { episode, reply in
            (reply ?? "").split(whereSeparator: \.isNewline).compactMap { notes(in: $0, on: episode) }
        }
        await workshop.record("skills/rejected", Double(read.count(where: \.isEmpty)))
        return read.flatMap(\.self)
    }

    /// The notes of a line of a reflection; empty if the episode does not bear it out, and nil if it is neither a skill nor a cause.
    private func notes(in line: Substring, on episode: Episode) -> [Note]? {
        guard let (_, kind, list, text) = line.wholeMatch(of: /(?i)\W*(skill|cause)\W*(?:steps?)?([-–0-9, ]+)\W*?:[*\s]*(.+)/)?.output
        else { return nil }
        let (all, words) = (Self.steps(of: episode), String(text).collapsingSpace)
        var numbers = Set<Int>()
        for part in list.matches(of: /([0-9]+)(?:\s*[-–]\s*([0-9]+))?/) {
            guard let first = Int(part.1), let last = Int(part.2 ?? part.1), 1 <= first, first <= last, last <= all.count else { return [] }
            numbers.formUnion(first...last)
        }
        let steps = numbers.sorted().map { all[$0 - 1] }
        guard let first = steps.first, let last = steps.last else { return [] }
        if kind.lowercased() == "cause" {
            let note = Note(.rule, words, topic: Self.topic(of: (settings.everyTurn ? first : all[0]).situation))
            return episode.verdict.isCorrect || note.topic.isEmpty ? [] : [note]
        }
        let hasWorked =
            (episode.verdict.isCorrect || last.verdict?.isCorrect == true) && steps.allSatisfy { $0.verdict?.isCorrect != false }
        return hasWorked ? skills(of: steps, named: words.filter { !"()".contains($0) }, opening: all[0].situation) : []
    }

    /// A skill under the opening, or else its rest under the situation of each step, since a prompt has only the present one's.
    private func skills(of steps: [Step], named name: String, opening: String) -> [Note] {
        steps.indices.prefix(settings.everyTurn ? steps.count : 1).map { first in
            Self.skill(steps[first...].map(\.action), named: name, in: settings.everyTurn ? steps[first].situation : opening)
        }.filter { !$0.topic.isEmpty }
    }

    /// The steps without those that led back to an earlier situation.
    private static func withoutLoops(_ steps: [Step]) -> [Step] {
        steps.reduce(into: []) { path, step in path = path.prefix { $0.situation != step.situation } + [step] }
    }

    private static func steps(of episode: Episode) -> [Step] {
        stride(from: 1, to: episode.turns.count, by: 2).map { index in
            let (before, turn) = (episode.turns[index - 1], episode.turns[index])
            let (call, text) = (before.call?.conversation, turn.text ?? episode.response)
            return Step(
                situation: call?.lastQuestion ?? before.text ?? episode.problem.question.lastMessage,
                action: JudgedResponse.said(in: text) ?? "", verdict: turn.verdict)
        }
    }

    private static func reflection(on episode: Episode) -> AskedConversation {
        let system = episode.turns.first?.call?.conversation.turns.first { $0.speaker == .system }
        let steps = steps(of: episode).enumerated().map { index, step in
            let verdict = step.verdict.map { "\nVerdict: " + ($0.isCorrect ? "good. " : "bad. ") + $0.feedback } ?? ""
            return "Step \(index + 1)\nObservation: \(Reflection.shortened(step.situation))\nAction: \(Reflection.shortened(step.action))"
                + verdict
        }
        let opening = "An agent played this episode." + (system.map { " Its instructions were:\n" + Reflection.shortened($0.text) } ?? "")
        let outcome = "Outcome: " + (episode.verdict.isCorrect ? "success. " : "failure. ") + episode.verdict.feedback
        return AskedConversation([ConversationTurn(.user, ([opening] + steps + [outcome, request]).joined(separator: "\n\n"))])
    }
}

extension Cradle: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: Cradle.self,
                claim: [
                    .clause("Later missions go better if the library of skills is kept.", by: "keeping beats resetting"),
                    .untested("Reflection improves the skills.", because: "the model cannot write one, so a rule removes loops"),
                ],
                planned: ["Removing the curation of skills or the reflection costs the most; a kept library beats one that is reset."],
                departures: ["Only the kept library is compared with one that is reset."], baselines: .nothingToTune,
                units: ["with the right skills": .shareOfNewProblems],
                quantity: StudyQuantity("missions", title: "sealed missions that are completed"), curves: [],
                notes: [
                    "This does not show that a model reflects or plans: a prelude teaches it to press the first key of the skill that it "
                        + "is shown, and any key without one. It shows whether the recipe finds right skills and retrieves them in time.",
                    "A mission has two of 16 obstacles, each of which yields to two of three keys in a row, within ten turns. The keys are "
                        + "new for each seed. Sealed missions are new pairs of the same obstacles.",
                    "Both arms play four rounds of 16 missions. One forgets its library before each round, and is measured with its last.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.225)
            ).comparing("cradle", with: "reset").addingSeeds(upTo: 16),
            criteria: [
                .isPositive("follows skills", "base", on: "with the right skills", above: 0.8, weight: .presupposed),
                .exceeds("keeping beats resetting", "cradle", over: "reset", on: "missions", weight: .core),
                .learns("cradle", on: "missions"),
            ]
        ) { scale in
            [
                arm("base", "the base model without skills", rounds: 0, keeps: false, scale),
                arm("reset", "the library is emptied before each round", rounds: scale.pick(4, quick: 2), keeps: false, scale),
                arm("cradle", "the library is kept", rounds: scale.pick(4, quick: 2), keeps: true, scale),
            ]
        }
    }

    private static func arm(_ name: String, _ summary: String, rounds: Int, keeps: Bool, _ scale: StudyScale) -> StudyArm {
        let settings = Settings().with {
            ($0.rounds, $0.problems, $0.reflections, $0.retrieved, $0.likeness) = (1, scale.pick(16, quick: 3), 0, 1, 0.9)
        }
        let (count, samples) = (scale.pick(20, quick: 2), scale.pick(4, quick: 1))
        let course = ["rounds": "\(rounds)", "keeps": "\(keeps)", "missions": "\(count) × \(samples)"]
        let budget = StudyArm.Budget.own(because: rounds == 0 ? "it does not train" : "both arms play equally many missions")
        return StudyArm(name, summary, budget: budget, settings: StudyArm.text(of: settings, in: Cradle.self, besides: course)) { plain in
            let (recipe, task) = (Cradle(settings: settings), ObstacleTask(controls: SeedTree(root: plain.seed)("controls")))
            let (bench, noted) = plain.withNotes(), missions = try bench.problems(count, of: task)
            func completed() async throws -> Double {
                try await bench.attempts(
                    on: missions, of: task, usage: StudyUsage("skills", recipe.usage(of: task)), samplesPerProblem: samples,
                    options: bench.sampling(task, temperature: 1), stream: "seed \(bench.seed)"
                ).flatMap(\.self).accuracy
            }
            for _ in 0..<rounds {
                if !keeps { noted.notebook = Notebook() }
                try await bench.train(recipe, on: task, generations: 1)
            }
            var measurements = Measurements()
            (measurements["missions"], measurements["skills"]) = (try await completed(), Double(noted.notebook.notes.count))
            measurements.rest(onProblems: missions.count)
            guard rounds == 0 else { return measurements }
            var right = Notebook(task.skills)
            (right.retrieved, right.leastLikeness) = (settings.retrieved, settings.likeness)
            noted.notebook = right
            measurements["with the right skills"] = try await completed()
            return measurements
        }.after(ObstacleTask.prelude, scale)
    }
}
