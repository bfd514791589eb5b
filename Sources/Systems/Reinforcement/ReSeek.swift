public import Autodidact

/// ReSeek: reinforcement learning of a search agent that judges each result before it answers or searches again.
///
/// A judgement is rewarded if it agrees with the ideal one, and accepting a useless result costs more than rejecting a useful one. The
/// policy judges in evaluations too, but never sees the ideal judgement.
public struct ReSeek: ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "reseek", name: "ReSeek", family: "Reinforcement",
        paper: "ReSeek: A Self-Correcting Framework for Search Agents with Instructive Rewards (Li et al.)", arxiv: "2510.00568",
        summary: "judge each search result, search again after a useless one, and be rewarded for the answer and for each judgement",
        needs: [.logprobs, .training, .snapshots], interaction: .environment, judges: [.itself])

    public static let departures = [
        "A result is useful if it contains most words of a right answer; the paper compares the two with a reranker. So the rows' "
            + "answers must be words of the documents, and a result that is only a step towards the answer counts as useless.",
        "The environment asks for the judgement, in a turn of its own after the result of any tool; the paper's prompt prescribes it.",
        "A judgement's reward credits its own turn alone, against the mean of the group's judgements. The paper adds it to the "
            + "episode's return, in which further searches with right judgements pay as much as an answer.",
        "Advantages are not divided by their standard deviation, which would cancel the scale of the rewards; there is no KL penalty.",
    ]

    public static let metrics = [
        MetricCard(
            "judgements/count", "judgements an episode", "results that the policy judged; near 0 it calls no tool", healthy: "above 0",
            remedy: "record episodes that search"),
        MetricCard(
            "judgements/correct", "share", "judgements that agree with the ideal one", healthy: "rises",
            remedy: "record episodes that search"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps) public var steps = 40
        @Setting(.problemsPerStep) public var problemsPerStep = 16
        @Setting(.group) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("reward of a right judgement (paper: 0.3)", 0...10) public var judgementReward = 0.3
        @Setting("penalty for accepting a useless result, or for saying neither yes nor no (paper: 0.6)", 0...10)
        public var acceptancePenalty = 0.6
        @Setting("penalty for rejecting a useful result (paper: 0.3)", 0...10) public var rejectionPenalty = 0.3
        @Setting("share of an answer's words that a useful result contains (paper: a reranker's score above 0.7)", 0.01...1)
        public var threshold = 0.7
        @Setting(.constantLearningRate) public var learningRate: Float = 1e-4

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.tools] }

    public func remedy(without need: TaskNeed) -> String? { "give a task file with --tools search:DIR" }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        let hasAnswers = family.searchedProblems(levels: levels).contains {
            !$0.reference.isEmpty && family.choices(in: $0.question).isEmpty
        }
        if hasAnswers { return }
        throw .noEffect(
            key: "recipe.threshold",
            because: "results are searched for the words of the answer, and no row has any; give rows with an 'answer' and no choices")
    }

    public func usage(of family: any TaskFamily) -> PolicyUsage {
        guard family.toolbox != nil else { return PolicyUsage(of: family) }
        return PolicyUsage(maximumTurns: 2 * family.card.maximumTurns - 1) {
            JudgingEnvironment(family.environment(for: $0), reference: $0.reference, threshold: settings.threshold)
        }
    }

    public var objective: any Objective { GroupRelative() }

    public func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) async -> [TrainingExample] {
        for episode in groups_P.joined() {
            let verdicts = episode.turns.compactMap(\.verdict)
            await workshop.record("judgements/count", Double(verdicts.count))
            for verdict in verdicts { await workshop.record("judgements/correct", verdict.isCorrect ? 1 : 0) }
        }
        return groups_P.enumerated().flatMap { group, episodes in
            let episodes_G = episodes.filter { $0.verdict.reward != nil }, advantage_GT = advantages(of: episodes_G)
            guard advantage_GT.joined().contains(where: { $0 != 0 }) else { return [TrainingExample]() }
            return zip(episodes_G, advantage_GT).map { episode, advantage_T in
                let spans = zip(episode.turns, advantage_T).map { Span($0, as: $0.verdict == nil ? .own : .verdict, advantage: Float($1)) }
                return TrainingExample(SpanSample(question: episode.problem.question, spans: spans), group: group)
            }
        }
    }

    /// The advantage of each turn of each episode: R − mean R, and for a judgement also r − mean r over the group's judgements.
    func advantages(of episodes_G: [Episode]) -> [[Double]] {
        var judged = centered(episodes_G.flatMap { $0.turns.map(reward(of:)) })[...]
        return zip(episodes_G, centered(episodes_G.map(\.verdict.reward))).map { episode, outcome in
            episode.turns.map { _ in outcome + judged.removeFirst() }
        }
    }

    /// The reward of a judgement; nil for any other turn.
    private func reward(of turn: Turn) -> Double? {
        guard let verdict = turn.verdict else { return nil }
        if verdict.isCorrect { return settings.judgementReward }
        return turn.text.flatMap(JudgingEnvironment.accepts) == false ? -settings.rejectionPenalty : -settings.acceptancePenalty
    }
}

extension ReSeek: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ReSeek.self,
                claim: [
                    .clause(
                        "Rewarding a search agent's judgements of its results gives more right answers than rewarding answers alone.",
                        by: "beats the outcome alone"),
                    .clause("It is best to punish accepting a useless result more than rejecting a useful one.", by: "uneven beats even"),
                ],
                planned: [
                    "ReSeek beats the outcome alone on questions of two and three hops, and uneven rewards beat even ones.",
                    "It keeps gaining up to four turns, while the others do not.",
                ],
                departures: ["Questions have one hop, and the limit of three searches is not varied."],
                units: ["in_form": .share, "judging": .share],
                quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"),
                notes: [
                    "The study shows nothing about real documents, several hops, the wording of queries, or the value of judging at all: "
                        + "every arm judges, and a result is useful exactly if it names the relation that was asked for.",
                    "Invented facts. Each new query finds the fact with a chance of one half, so perfect judgements answer 87.5 %.",
                    "The prelude imitates a demonstrator that errs in one of four judgements, in a world of other facts. 'base' is the "
                        + "model after it.",
                    "'judging' is the mean of the shares of right judgements of useful and of useless results; chance is 0.5. 'in_form' "
                        + "is the share of episodes that answer with the object of their last result.",
                ],
                seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.017, isOtherDesign: true)
            ).comparing("reseek", with: "outcome only").addingSeeds(upTo: 16),
            tuning: .rate("outcome only", among: [1e-4, 2e-4, 4e-4]),
            criteria: [
                .baselineLearns("outcome only", on: "accuracy"),
                .isPositive("answers from its results", "base", on: "in_form", above: 0.7, weight: .presupposed),
                .isPositive("judges better than chance", "base", on: "judging", above: 0.5, weight: .presupposed),
                .exceeds("beats the outcome alone", "reseek", over: "outcome only", on: "accuracy", weight: .core),
                .exceeds("uneven beats even", "reseek", over: "even rewards", on: "accuracy", weight: .required),
                .learns("reseek", on: "accuracy"),
                .exceeds("judges better", "reseek", over: "outcome only", on: "judging", weight: .reported),
            ]
        ) { scale, learningRate in
            let own = Settings().with {
                $0.steps = scale.pick(10, quick: 1)
                $0.problemsPerStep = scale.pick(12, quick: 2)
                $0.learningRate = learningRate
            }
            func arm(_ name: String, _ summary: String, _ settings: Settings, generations: Int = 1) throws -> StudyArm {
                try .onFacts(.search, name, summary, ReSeek.self, settings, generations: generations, scale) {
                    $1["judging"] = judging(in: $0)
                }
            }
            return [
                try arm("base", "the model after the prelude", Settings(), generations: 0),
                try arm(
                    "outcome only", "judgements earn nothing",
                    own.with { ($0.judgementReward, $0.acceptancePenalty, $0.rejectionPenalty) = (0, 0, 0) }),
                try arm("even rewards", "both wrong judgements cost 0.3", own.with { $0.acceptancePenalty = 0.3 }),
                try arm("reseek", "accepting a useless result costs 0.6", own),
            ]
        }
    }

    /// The balanced accuracy of the judgements that say yes or no; a kind of result that never occurs counts as judged wrongly.
    static func judging(in episodes: [Episode]) -> Double {
        let judgements = episodes.flatMap(\.turns).compactMap { turn in
            turn.verdict.flatMap { verdict in
                turn.text.flatMap(JudgingEnvironment.accepts).map { (isUseful: $0 == verdict.isCorrect, isRight: verdict.isCorrect) }
            }
        }
        return [true, false].map { isUseful in
            let some = judgements.filter { $0.isUseful == isUseful }
            return Double(some.count(where: \.isRight)) / Double(max(1, some.count))
        }.mean
    }
}
