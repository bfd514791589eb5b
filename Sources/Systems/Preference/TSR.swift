public import Autodidact
import Randomness

/// Temporal self-rewarding: DPO that keeps its pairs apart by also taking rejected responses from the first model and chosen ones from the
/// next.
public struct TSR: SelfTaughtRecipe, PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "tsr", name: "Temporal Self-Rewarding", family: "Preference",
        paper: "Temporal Self-Rewarding Language Models: Decoupling Chosen-Rejected via Past-Future (Wang et al.)", arxiv: "2508.06026",
        summary: "self-rewarding DPO: answers of a look-ahead model over those of the first model",
        needs: [.logprobs, .training, .snapshots], feedback: .none, judges: [.itself])

    public static let departures = [
        "The base must be able to answer and to judge; the paper fine-tunes it on instructions and judgements first.",
        "A score is the expectation over the scale, read from logprobs; the paper's judge writes a justification and a number.",
        "The authors' judge is trained on a prompt that awards one point for each of five criteria; that prompt is not used here.",
        "Pairs of equal scores are dropped, and the current model wins a tie with the next one. By default the authors' code keeps such "
            + "pairs, and the next model wins the tie.",
        "Settings marked 'in its code' are those with which TemporalSelfRewarding/TSR trains the next model.",
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "4,000") public var problems = 600
        @Setting("responses of each model to each problem (paper: 7)", 1...CountLimits.samples) public var samplesPerProblem = 7
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("whether the first model's responses may be rejected (paper: true)") public var past = true
        @Setting("whether the next model's responses may be chosen (paper: true)") public var future = true
        @Setting(.beta, paper: "0.1 in its code") public var beta = 1.0
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate, paper: "5e-7 on 8 billion parameters in its code") public var learningRate: Float = 5e-5
        @Setting(.warmUpSteps) public var warmUpSteps = 2

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if samplesPerProblem == 1 && !past && !future {
                throw .noEffect(key: "samplesPerProblem", because: "a pair needs two responses")
            }
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta) }

    /// The other models' responses, everyone's scores, and the next model's training.
    public var extraBudget: GenerationBudget {
        let (answers, models) = (settings.problems * settings.samplesPerProblem, (settings.past ? 1 : 0) + (settings.future ? 1 : 0))
        let judging = GenerationBudget(continuations: answers * models, references: settings.past ? 1 : 0) + .scores(answers * (1 + models))
        guard settings.future else { return judging }
        return judging + .critic(2 * mostPairs, by: settings.plan) + GenerationBudget(referenceSequences: 2 * mostPairs)
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [PreferencePair] {
        let options = workshop.sampling(temperature: settings.temperature)
        let present_PG = try await judged(groups_P, in: workshop)                                           // r_i, s_i
        await workshop.recordRewards(present_PG.flatMap { $0.map { ($0.attempt, $0.score) } })
        var rejected_PG = present_PG
        if settings.past {                                                                                  // r₀, s₀
            let past_P = try await workshop.attempts(
                like: groups_P, by: workshop.reference(.base), options: options, key: workshop.seed("past"))
            rejected_PG = zip(present_PG, try await judged(past_P, in: workshop)).map { $0 + $1 }
        }
        let anchored = zip(present_PG, rejected_PG).compactMap(PreferencePair.init(bestOf:overWorstOf:))    // D₁
        guard settings.future else { return anchored }

        let next = try await workshop.copy(of: .generationStart)                                            // M_f = DPO(M_i, D₁)
        try await workshop.learn(anchored, by: next, objective: objective, reference: reference, plan: settings.plan)
        let future_P = try await workshop.attempts(like: groups_P, by: next, options: options, key: workshop.seed("future"))
        let chosen_PG = zip(present_PG, try await judged(future_P, in: workshop)).map { $0 + $1 }           // r_f, s_f
        return zip(chosen_PG, rejected_PG).compactMap(PreferencePair.init(bestOf:overWorstOf:))             // D₂
    }

    /// The current model judges the responses of all models; those that it cannot judge are left out.
    private func judged(_ groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [[ScoredAttempt]] {
        let score_PG = try await groups_P.mapTogether { try await workshop.scores(of: $0, by: workshop.policy) }
        return zip(groups_P, score_PG).map { zip($0, $1).compactMap { attempt, score in score.map { (attempt, $0) } } }
    }
}

extension TSR: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: TSR.self,
                claim: [
                    .clause("Self-rewarding runs out of contrast within its pairs.", by: "self-rewarding loses contrast"),
                    .clause("Past and future models restore it.", by: "keeps its contrast"),
                    .clause("They teach more in half the rounds.", by: "beats self-rewarding"),
                ],
                planned: [
                    "The gap within the pairs of self-rewarding falls steadily, while TSR keeps at least half of its own.",
                    "TSR ends above self-rewarding, and the past model alone gives most of that gain.",
                ],
                departures: ["The fall is judged from the first round to the last."],
                units: ["pairs/gap": .difference],
                quantity: .quality,
                curves: [
                    StudyQuantity("pairs/gap", title: "score of the chosen minus that of the rejected", unit: .number),
                    StudyQuantity("mean@4", title: "held-out exact translations, mean@4"),
                    StudyQuantity("reward/rank_correlation", title: "rank correlation of own score and truth", unit: .number),
                ],
                notes: ["All arms learn from four sets of pairs and sample as many responses: TSR in two generations, the others in four."],
                seeds: 5
            ).comparing("tsr", with: "self-rewarding"),
            on: .translation.with { ($0.generations, $0.sampling) = (2, (320, 4)) },
            criteria: [
                .isPositive("judges its responses", "tsr", on: "reward/rank_correlation", above: 0.1, weight: .presupposed),
                .exceeds("beats self-rewarding", "tsr", over: "self-rewarding", on: "quality", weight: .core),
                .learns("tsr", on: "quality"),
                .falls("self-rewarding loses contrast", "self-rewarding", along: "pairs/gap", weight: .required),
                .derived(
                    "keeps its contrast", "the last pairs/gap of 'tsr' − half the first", of: ["tsr"], is: .atLeast(0), weight: .required
                ) { (results) throws(StudyError) in try results.ends("pairs/gap", of: "tsr").map { $0.last - $0.first / 2 } },
                .derived(
                    "the past gives most of the gain", "quality of 'past only' − the middle between the other two",
                    of: ["past only", "tsr", "self-rewarding"], is: .atLeast(0), weight: .required
                ) { (results) throws(StudyError) in
                    let gain = try results.difference("quality", of: "tsr", minus: "self-rewarding").difference_S
                    return zip(try results.difference("quality", of: "past only", minus: "self-rewarding").difference_S, gain).map {
                        $0 - $1 / 2
                    }
                },
                .exceeds("the next model adds something", "tsr", over: "past only", on: "quality", weight: .reported),
            ]
        ) { track in
            let longer = track.with { $0.generations = 4 }
            return [
                track.base,
                try longer.arm("self-rewarding", "its own best over its own worst response, in twice the rounds", TSR.self) {
                    ($0.samplesPerProblem, $0.past, $0.future) = (6, false, false)
                },
                try longer.arm("past only", "the first model's responses may be rejected, in twice the rounds", TSR.self) {
                    ($0.samplesPerProblem, $0.future) = (3, false)
                },
                try track.arm("tsr", nil, TSR.self),
            ]
        }
    }
}
