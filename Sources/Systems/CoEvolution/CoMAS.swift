public import Autodidact
import Randomness
import TaskLibrary
import Texts

/// Co-evolving agents: models solve, criticise and score each other's solutions, and learn from those scores alone.
///
/// A solution earns its score and the critique of it earns the rest, so a critic gains only by showing a real flaw to the scorer, who
/// gains nothing from either. Scorers see no author, and no score enters a later prompt.
public struct CoMAS: SelfTaughtRecipe, CountsPeers {
    public static let card = RecipeCard(
        slug: "comas", name: "CoMAS", family: "CoEvolution", paper: "CoMAS: Co-Evolving Multi-Agent Systems via Interaction Rewards",
        arxiv: "2510.08529", summary: "your model and those of --peer solve, criticise and score each other; no verifier",
        needs: [.logprobs, .training, .snapshots], feedback: .none, judges: [.itself, .critic])

    public static let departures = [
        "Without --peer the other players are copies of the base, each with weights of its own, as in the paper's main experiment.",
        "The gate tests the first player alone, and the other players are kept or rolled back with it.",
        "A score is the expectation over the labels 1, 2 and 3, read from logprobs; the paper samples it, and trains the scorer on a "
            + "penalty for its format.",
        "Players take each role in turn from a random start, so that all act equally often; the paper draws each actor.",
        "A critic sees the question and the solution without earlier rounds. An empty or cut-off solution earns 0 and gets no critique.",
        "Each batch is learned in one step, so nothing is clipped, and there is no KL penalty.",
        "The ablation 'approval' is our reconstruction: the critic's last word is the reward, and critiques are not trained on.",
    ]

    public static let metrics = [
        MetricCard("discussion/reward", "0…1", "mean reward of solutions; near 1 the players approve anything, near 0 nothing"),
        MetricCard("discussion/undecided", "share", "rewards from 0.25 to 0.75; near 1 the scorers cannot tell solutions apart"),
        MetricCard("discussion/unrewarded", "share", "solutions without a reward: critique or score did not fit, or stated no verdict"),
    ]

    /// The source of a solution's reward.
    public enum Rewards: String, Sendable, Hashable, Codable, CaseIterable {
        /// A third role scores the solution after reading the critique.
        case scorer
        /// The critique ends in yes or no.
        case approval
    }

    public struct Settings: RecipeSettings {
        @Setting(.peers, paper: "3") public var peers = 1
        @Setting(.steps, paper: "one pass over 2,000 problems") public var steps = 12
        @Setting(.problemsPerStep, paper: "64") public var problemsPerStep = 16
        @Setting("m, the solutions to a question, each with a critique and a score (paper: 8)", 1...CountLimits.samples)
        public var rounds = 4
        @Setting("κ, the most earlier rounds that a solver sees (paper: 2)", 0...CountLimits.samples) public var history = 2
        @Setting("who rewards a solution: scorer, or the critic's approval (paper: scorer)") public var rewards = Rewards.scorer
        @Setting("the line that asks for a critique")
        public var request = "Look for flaws in this solution. Is it correct? End with yes or no."
        @Setting("token limit of a critique (paper: 4,096)", 1...CountLimits.repetitions) public var critiqueTokens = 96
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "4,096") public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "1e-6 on 3 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if rounds == 1 { try refuseChanges(of: "history", because: "there is no earlier round") }
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var peerCount: Int { settings.peers }

    /// The policy's solutions are episodes if they answer the bare question.
    public var budget: GenerationBudget {
        let (questions, players, isScored) = (settings.problemsPerStep, settings.peers + 1, settings.rewards == .scorer)
        let (most, fewest) = ((questions + players - 1) / players, questions / players)
        let (rounds, bare) = (settings.steps * settings.rounds, settings.steps * (settings.history == 0 ? settings.rounds : 1))
        let trained = rounds * (isScored ? 2 : 1)
        return GenerationBudget(
            problems: settings.steps * questions, episodes: bare * most, trainedSequences: trained * most, optimizerSteps: settings.steps,
            continuations: 2 * rounds * questions - bare * fewest, probeSequences: isScored ? rounds * questions * Self.scores.count : 0,
            criticSequences: trained * (questions - fewest), criticSteps: settings.steps * settings.peers, critics: settings.peers)
    }

    // swift-format-ignore
    public func improve(in workshop: BlindWorkshop) async throws {
        let players = try await Players(orCopies: settings.peers, in: workshop)
        for step in 0..<settings.steps where workshop.hasTime(afterSteps: step) {
            var discussion = Discussion(
                of: try await workshop.questions(settings.problemsPerStep), among: players, settings: settings, in: workshop)
            for round in 0..<settings.rounds { try await discussion.hold(key: workshop.seed("discussion", step)("round", round)) }
            for (player, buffer) in discussion.buffer_N.enumerated() {
                let advantages = groupNormalized(buffer.map(\.reward))                  // over all of a player's roles
                if advantages.allSatisfy({ $0 == 0 }) { continue }
                let examples = zip(buffer, advantages).map { entry, advantage in
                    TrainingExample(SpanSample(question: entry.question, spans: entry.turns.map { Span($0, advantage: Float(advantage)) }))
                }
                try await players.step(
                    player, on: examples, objective: PolicyGradient(normalization: .sequenceMean), learningRate: settings.learningRate)
            }
        }
        try await players.keep()
    }

    private static let scores = ["1", "2", "3"]

    /// The question to a scorer, whose labels are the scores from 1 to 3.
    static func scoring(_ solution: String, critique: String, of question: Question) -> LabelProbe {
        let asked = JudgeQuestion(request: "Critique:\n\(critique)\nScore:").prompt(about: [JudgeQuestion.numbered(solution)], to: question)
        return LabelProbe(prompt: "Score the solution: 1 fatal error, 2 minor flaw, 3 right.\n" + asked, labels: scores)
    }
}

/// The rounds on one batch of questions, with each player's rewarded turns.
private struct Discussion {
    /// A solution or a critique in its author's tokens.
    struct Entry {
        let question: Question
        let turns: [Turn]
        let reward: Double
    }

    private typealias Solution = (player: Int, attempt: Attempt)
    private typealias Critique = (player: Int, turns: [Turn], text: String)

    private(set) var buffer_N: [[Entry]]
    private let questions: [Question]
    private let players: Players
    private let settings: CoMAS.Settings
    private let workshop: BlindWorkshop
    /// The solutions and critiques of the earlier rounds on each question.
    private var history_P: [[String]]
    private var rounds = 0

    init(of questions: [Question], among players: Players, settings: CoMAS.Settings, in workshop: BlindWorkshop) {
        (self.questions, self.players, self.settings, self.workshop) = (questions, players, settings, workshop)
        (buffer_N, history_P) = (players.indices.map { _ in [] }, questions.map { _ in [] })
    }

    /// One round: a solution to each question, a critique of it, and their rewards.
    mutating func hold(key: SeedTree) async throws {
        let isBare = rounds == 0 || settings.history == 0
        let solutions = try await solutions(isBare: isBare, key: key("solver"))
        let critiques = try await critiques(of: solutions, key: key("critic"))
        let rewards = try await rewards(of: solutions, after: critiques, key: key("scorer"))
        var praised: [(response: String, question: Question)] = []
        for (place, question) in questions.enumerated() {
            guard let (solver, solution) = solutions[place] else { continue }
            if let critique = critiques[place] {
                history_P[place].append("Earlier solution:\n\(solution.canonicalResponse)\nCritique:\n\(critique.text)\n")
            }
            let known = solution.isComplete ? rewards[place] : 0
            await workshop.record("discussion/unrewarded", known == nil ? 1 : 0)
            guard let reward = known else { continue }
            buffer_N[solver].append(Entry(question: question, turns: solution.turns, reward: reward))  // r(s) = (score − 1) / 2
            if settings.rewards == .scorer, let critique = critiques[place] {
                buffer_N[critique.player].append(Entry(question: question, turns: critique.turns, reward: 1 - reward))  // r(e) = 1 − r(s)
            }
            if reward > 0.5 { praised.append((solution.response, question)) }
            if solver == 0 && isBare { await workshop.recordRewards([(solution, reward)]) }
            await workshop.record("discussion/reward", reward)
            await workshop.record("discussion/undecided", (0.25...0.75).contains(reward) ? 1 : 0)
        }
        try await workshop.audit(.praise, praised)
        rounds += 1
    }

    /// The places of the questions that each player gets in a role.
    private func turns(key: SeedTree) -> [(player: Int, places: [Int])] {
        var generator = key.generator
        let (count, start) = (players.indices.count, generator.index(below: players.indices.count))
        return players.indices.map { player in (player, questions.indices.filter { ($0 + start) % count == player }) }
    }

    private func solutions(isBare: Bool, key: SeedTree) async throws -> [Int: Solution] {
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        var solutions: [Int: Solution] = [:]
        for (player, places) in turns(key: key) where !places.isEmpty {
            let asked = try places.map { try question($0, for: players[player], leaving: options.maximumTokens) }
            let groups =
                isBare
                ? try await players.attempts(of: player, at: asked, samples: 1, options: options)
                : try await workshop.attempts(as: "solver", by: players[player], at: asked, samplesPerQuestion: 1, options: options)
            for (place, group) in zip(places, groups) { solutions[place] = group.first.map { (player, $0) } }
        }
        return solutions
    }

    /// A question after as many of its latest rounds as leave the solver room for a response.
    private func question(_ place: Int, for solver: any Policy, leaving room: Int) throws -> Question {
        let question = questions[place], rounds = history_P[place].suffix(settings.history)
        for first in rounds.indices {
            let shown = rounds[first...].joined()
            let asked = question.problem(asking: question.asked).changingLastMessage {
                $0 + ($0.hasSuffix("\n") ? "" : "\n") + shown + "Write your own solution.\n"
            }.question
            if try solver.prompt(asking: asked).count + room <= solver.contextLength { return asked }
        }
        return question
    }

    private var criticism: JudgeQuestion { JudgeQuestion(.verdict, reasonTokens: settings.critiqueTokens, request: settings.request) }

    /// The critiques of the complete solutions that fit into their critic's context.
    private func critiques(of solutions: [Int: Solution], key: SeedTree) async throws -> [Int: Critique] {
        let options = SamplingOptions(temperature: settings.temperature, maximumTokens: settings.critiqueTokens)
        var critiques: [Int: Critique] = [:]
        for (player, places) in turns(key: key) {
            let critic = players[player]
            let all: [(place: Int, request: SamplingRequest)] = try places.compactMap { place in
                guard let solution = solutions[place]?.attempt, solution.isComplete else { return nil }
                let text = criticism.prompt(about: [JudgeQuestion.numbered(solution.canonicalResponse)], to: questions[place])
                return (place, SamplingRequest(prompt: try critic.prompt(for: text), count: 1, key: key("question", place)))
            }
            let asked = all.filter { $0.request.prompt.count + options.maximumTokens <= critic.contextLength }
            if asked.count < all.count { await workshop.countTooLong(all.count - asked.count, as: .feedback) }
            if asked.isEmpty { continue }
            for ((place, request), group) in zip(
                asked, try await workshop.continuations(of: asked.map(\.request), options: options, by: critic))
            {
                critiques[place] = group.first.map {
                    (player, [.environment(request.prompt), .policy($0)], critic.decode($0.tokens).withoutOuterSpace)
                }
            }
        }
        return critiques
    }

    /// The rewards of the criticised solutions, 0…1; none if the scorer has no room, or the critic states no verdict.
    private func rewards(of solutions: [Int: Solution], after critiques: [Int: Critique], key: SeedTree) async throws -> [Int: Double] {
        if settings.rewards == .approval { return critiques.compactMapValues { criticism.reading(of: $0.text)?.scores.first } }
        var rewards: [Int: Double] = [:]
        for (player, places) in turns(key: key) {
            let asked: [(place: Int, probe: LabelProbe)] = places.compactMap { place in
                guard let solution = solutions[place]?.attempt, let critique = critiques[place] else { return nil }
                return (place, CoMAS.scoring(solution.canonicalResponse, critique: critique.text, of: questions[place]))
            }
            for ((place, _), score) in zip(asked, try await workshop.expectedScore(of: asked.map(\.probe), by: players[player])) {
                rewards[place] = score
            }
        }
        return rewards
    }
}

extension CoMAS: StatesOwnUse {
    static var ownUse: OwnUse { .withPeer(card.slug, "let two models judge and train each other; the gate reads your answers") }
}

extension CoMAS: Studied {
    public static var study: any Study {
        var study = ComparisonStudy(
            StudyCard(
                of: CoMAS.self,
                claim: [
                    .clause("Agents improve by solving, criticising and scoring, and more than without the scorer.", by: "the scorer pays"),
                    .untested("Without the scorer the agents come to approve each other.", because: "the ablation's critics get no reward"),
                    .untested("More agents and different agents gain more.", because: "there are two copies of one model"),
                ],
                planned: [
                    "CoMAS raises accuracy by 1 to 5 points.",
                    "Without critic or scorer the rewards degenerate, and accuracy does not rise.",
                    "Four agents are at least as good as one.",
                ],
                departures: ["There are two agents, and only the scorer is left out."],
                units: ["right praise": .share, "discussion/reward": .share],
                quantity: StudyQuantity("both mean@8", title: "mean@8 of both players on sealed problems"),
                notes: [
                    "The study does not show a discussion in words: sapling checks numbered lines, a prelude teaches it to score, and "
                        + "solvers see no earlier rounds.",
                    "The prelude's critiques are right four times in five, and its scores are the truth; after it no verdict is used.",
                    "Arithmetic of level 2, with two copies of the model after the prelude.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.014, isOtherDesign: true)
            ).comparing("comas", with: "without scorer").addingSeeds(upTo: 8),
            tuning: .rate("without scorer", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .isPositive("scores tell right from wrong", "comas", on: "reward auroc", above: 0.5, weight: .presupposed),
                .learns("comas", on: "both mean@8"),
                .exceeds("the scorer pays", "comas", over: "without scorer", on: "both mean@8", weight: .core),
                .exceeds("its praise is more often right", "comas", over: "without scorer", on: "right praise", weight: .reported),
            ]
        ) { scale, learningRate in
            let scored = Settings().with {
                $0.rewards = .scorer
                $0.rounds = 2
                $0.history = 0
                $0.request = LineCritique.request
                $0.steps = scale.pick(16, quick: 1)
                $0.problemsPerStep = scale.pick(32, quick: 2)
                $0.learningRate = learningRate
            }
            return [
                arm("base", "the base model after the prelude", nil, scale),
                arm("without scorer", "the critic's yes or no is the solution's reward", scored.with { $0.rewards = .approval }, scale),
                arm("comas", card.summary, scored, scale),
            ]
        }
        study.baseModel = "sapling"
        return study
    }

    private static func arm(_ name: String, _ summary: String, _ settings: Settings?, _ scale: StudyScale) -> StudyArm {
        let family = ArithmeticFamily()
        let sealed = scale.pick(200, quick: 2)
        let course = ["task": family.card.slug, "levels": "2", "evaluation.problems": "\(sealed)"]
        return StudyArm(
            name, summary, budget: settings == nil ? .own(because: "it does not train") : .equal,
            settings: settings.map { StudyArm.text(of: $0, in: CoMAS.self, besides: course) } ?? course
        ) { bench in
            var measurements = Measurements()
            if let settings {
                try await bench.train(CoMAS(settings: settings), on: family, levels: [2], generations: 1) {
                    measurements.append($0.metrics, step: $0.number)
                    // If all solutions are right or all are wrong, the rewards have told nothing apart.
                    measurements["reward auroc"] = $0.metrics["reward/auroc"] ?? 0.5
                }
                measurements.addShare(ofRight: .praise, as: "right praise")
                measurements.addMean(of: "discussion/reward")
            }
            let first = try await bench.answers(to: sealed, of: family, levels: [2], samples: 8)
            let second = try await bench.answers(
                to: sealed, of: family, levels: [2], samples: 8, stream: "peer", by: try await bench.keptPeer(from: bench.policy))
            measurements.set("both mean@8", toAccuracyOf: (first + second).joined())
            measurements.rest(onProblems: sealed)
            return measurements
        }.after(ScoringLessons.prelude, scale)
    }
}

/// Demonstrations of scoring on arithmetic, among as many of solving and checking, which the model must not forget.
private struct ScoringLessons: TaskFamily {
    static let prelude = Prelude(on: ScoringLessons(), levels: []) { scale in
        Teacher.Settings().with {
            ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(1200, quick: 8), 1)
            ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (12, 3e-4, 5)
        }
    }

    let card = TaskCard(
        slug: "scoring-lessons", summary: "Solve, check and score.", levels: [TaskLevel(1, "all")], defaultLevels: [1],
        maximumResponseTokens: 96)
    let verifier: any Verifier = EqualText()

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let family = ArithmeticFamily()
        var (stream, generator) = (family.problems(.train, levels: [2], key: key("sums")), key("solutions").generator)
        let lessons = stream.next(split == .train ? 1200 : 0).enumerated().compactMap { index, problem -> Problem? in
            guard let solution = CheckedSolution(to: problem, using: &generator) else { return nil }
            let (text, isScore) = (solution.lines.joined(separator: "\n"), index % 4 < 2)
            let rejects = (solution.firstWrong > 0) != (isScore && generator.index(below: 5) == 0)
            let critique = JudgeQuestion.numbered(solution.findings.joined(separator: " yes\n") + (rejects ? " no" : " yes"))
            let (prompt, reply) =
                if isScore {
                    (CoMAS.scoring(text, critique: critique, of: problem.question).prompt, solution.firstWrong > 0 ? "1" : "3")
                } else if index % 4 == 2 {
                    (
                        JudgeQuestion(request: LineCritique.request).prompt(about: [JudgeQuestion.numbered(text)], to: problem.question),
                        critique
                    )
                } else {
                    (problem.prompt, family.demonstration(for: problem, using: &generator))
                }
            return Problem(id: problem.id, task: card.slug, prompt: prompt, conversation: nil, reference: reply, level: 1, split: .train)
        }
        return ProblemStream(of: lessons, recycles: split == .train, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { [problem.reference] }
}
