public import Autodidact
import Randomness
import TaskLibrary

/// Reinforcement learning without labels in which the majority selects and novelty keeps variety.
///
/// A response with the majority's answer earns from 0.5 to 1, and one with another answer from −1 to −0.5. Within each band, the response
/// that is least like the others earns most, so novelty ranks responses but never outweighs the vote.
public struct EvolRL: SelfTaughtRecipe, ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "evol-rl", name: "EVOL-RL", family: "Reinforcement",
        paper: "Evolving Language Models without Labels: Majority Drives Selection, Novelty Promotes Variation", arxiv: "2509.15194",
        summary: "GRPO on the majority's answer, with more reward for unusual responses; no verifier",
        needs: [.logprobs, .training, .snapshots], feedback: .none)

    public static let departures = [
        "By default, and in the study, two responses are as similar as their words by edit distance, which rewards rewording. With "
            + "recipe.embeddings, similarity is the cosine of embeddings, as in the paper.",
        "A local encoder reads only the beginning of a long response; the authors' code (YujunZhou/EVOL-RL) gives the last 16,000 tokens "
            + "to Qwen3-Embedding-4B.",
        "The only valid response of a group earns the top of its band; the authors' code gives it −1.",
        "The entropy bonus is estimated from the sampled tokens, and the learning rate is constant.",
        "A response is invalid if it is cut off or the task finds no answer in it; the paper asks for a boxed answer with a digit.",
        "Groups without variance are dropped, so they get neither the entropy bonus nor the KL penalty.",
    ]

    public static let metrics = [
        MetricCard("novelty/mean", "0…1", "how unlike the other responses to its question a response is; at 0 all are the same"),
        MetricCard("novelty/majority", "share", "the votes for the majority's answer; near 1 the policy has settled, rightly or not"),
        MetricCard("novelty/embedded", "share", "kept responses that were compared by embeddings; the others are invalid or alone"),
        MetricCard("novelty/truncated", "share", "embedded responses whose end the encoder ignored; if high, take one with more context"),
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps) public var steps = 12
        @Setting(.problemsPerStep, paper: "8") public var problemsPerStep = 32
        @Setting("responses to each question, all of which vote (paper: 64)", 2...CountLimits.samples) public var samplesPerProblem = 16
        @Setting("most responses to each question that are trained on (paper: 32)", 2...CountLimits.samples) public var keptPerProblem = 8
        @Setting("whether novelty ranks responses (paper), or the reward is 1 for the majority's answer and else 0")
        public var rewardsNovelty = true
        @Setting("sentence encoder that compares responses (paper), named as for --embeddings, or 'words'; empty = edit distance")
        public var embeddings = ""
        @Setting("weight of the entropy bonus (paper: 0.003)", 0...10) public var entropyBonus = 0.003
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "12,000") public var maximumTokens = 0
        @Setting(.updatesPerStep) public var updatesPerStep = 1
        @Setting("how far the ratio may rise above 1; it may fall by 0.2 (paper: 0.28)", 0...1000) public var clipHigh = 0.28
        @Setting(.klCoefficient, paper: "0.001") public var klCoefficient = 0.001
        @Setting(.constantLearningRate, paper: "5e-7 on 4 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if !rewardsNovelty { try refuseChanges(of: "embeddings", because: "novelty is not rewarded") }
            if updatesPerStep > 1 { return }
            try refuseChanges(of: "clipHigh", because: "with updatesPerStep 1 the ratio is always 1, so nothing is clipped")
        }
    }

    public let settings: Settings
    /// The encoder that `embeddings` names; the caller that composes the run sets it.
    package var sentenceEncoder: (any SentenceEncoder)?

    public init(settings: Settings) { self.settings = settings }

    public var objective: any Objective {
        let surrogate = GroupRelative(clipHigh: settings.clipHigh, klCoefficient: settings.klCoefficient)
        if settings.entropyBonus == 0 { return surrogate }
        return WeightedSum([.init(1, surrogate), .init(settings.entropyBonus, SampledEntropy(normalization: .sequenceMean))])
    }

    public var reference: ReferencePoint? { settings.klCoefficient == 0 ? nil : .base }

    public var budget: GenerationBudget {
        let kept = settings.with { $0.samplesPerProblem = min($0.samplesPerProblem, $0.keptPerProblem) }.budget
        var budget = kept + .reference(scoring: reference == nil ? 0 : kept.episodes)
        budget.episodes = settings.budget.episodes
        return budget
    }

    public func examples(from groups_P: [[Attempt]], step: Int, in workshop: BlindWorkshop) async throws -> [TrainingExample] {
        let votes_P = groups_P.map { Votes($0.map(workshop.ballot)) }
        let label_P = votes_P.enumerated().map { $1.winner(key: workshop.seed("tie", step)("question", $0)) }
        try await workshop.audit(labels: label_P, among: groups_P)
        let kept_P = groups_P.map { Array($0.prefix(settings.keptPerProblem)) }
        var reward_PG: [[Double?]] = []
        for (kept, (label, votes)) in zip(kept_P, zip(label_P, votes_P)) {
            let agrees_G = kept.map { workshop.ballot(of: $0).map { $0 == label } }
            let novelty_G = try await measureNovelty(of: kept.map(\.response), agreeing: agrees_G, in: workshop)
            reward_PG.append(settings.rewardsNovelty ? Self.rewards(novelty_G, agreeing: agrees_G) : agrees_G.map { $0 == true ? 1 : 0 })
            for case let novelty? in novelty_G { await workshop.record("novelty/mean", novelty) }
            if let agreement = votes.agreement { await workshop.record("novelty/majority", agreement) }
        }
        await workshop.record(reward_PG, of: kept_P)
        return TrainingExample.varied(kept_P, by: reward_PG)
    }

    /// The novelty of each response by the edit distance of words.
    static func novelty(of responses: [String], agreeing agrees_G: [Bool?]) -> [Double?] {
        let words = responses.map { $0.split(whereSeparator: \.isWhitespace) }
        return novelty(agreeing: agrees_G) { (i: Int, j: Int) -> Double in 1 - normalizedEditDistance(words[i], words[j]) }
    }

    /// u = 1 − (s + m) / 2, with the mean similarity s within a response's band and its greatest similarity m to any valid response.
    ///
    /// - Parameters:
    ///   - agrees_G: Whether each response has the majority's answer; nil for an invalid one.
    ///   - similarity: The similarity of the valid responses at two indices, 0…1.
    /// - Returns: 0…1; nil for an invalid response, and for the only valid one.
    static func novelty(agreeing agrees_G: [Bool?], similarity: (Int, Int) -> Double) -> [Double?] {
        let valid = agrees_G.indices.filter { agrees_G[$0] != nil }
        var similarity_GG = agrees_G.map { _ in agrees_G.map { _ in 0.0 } }
        for i in valid {
            for j in valid where j < i {
                similarity_GG[i][j] = similarity(i, j)
                similarity_GG[j][i] = similarity_GG[i][j]
            }
        }
        return agrees_G.indices.map { i in
            let others = valid.filter { $0 != i }, band = others.filter { agrees_G[$0] == agrees_G[i] }
            guard agrees_G[i] != nil, let nearest = others.map({ similarity_GG[i][$0] }).max() else { return nil }
            return 1 - ((band.isEmpty ? others : band).map { similarity_GG[i][$0] }.mean + nearest) / 2
        }
    }

    /// The rewards: novelty scaled to 0…1 within each band, then 0.5 + u/2 for the majority and −1 + u/2 for others; −1 if invalid.
    ///
    /// A response that is alone in its band has u = 1, and equally novel ones have 0.5.
    static func rewards(_ novelty_G: [Double?], agreeing agrees_G: [Bool?]) -> [Double?] {
        zip(novelty_G, agrees_G).map { novelty, agrees in
            guard let agrees else { return -1 }
            let band = zip(novelty_G, agrees_G).compactMap { $1 == agrees ? $0 : nil }
            var scaled = 1.0
            if let novelty, band.count > 1, let least = band.min(), let most = band.max() {
                // Sums of equal similarities in another order may differ in their last bits.
                scaled = most - least < 1e-9 ? 0.5 : (novelty - least) / (most - least)
            }
            return (agrees ? 0.5 : -1) + scaled / 2
        }
    }

    /// The novelty of each response by the similarity that the settings choose.
    private func measureNovelty(of responses: [String], agreeing agrees_G: [Bool?], in workshop: BlindWorkshop) async throws -> [Double?] {
        if settings.embeddings.isEmpty { return Self.novelty(of: responses, agreeing: agrees_G) }
        guard let sentenceEncoder else {
            throw SettingsError.noEffect(key: "recipe.embeddings", because: "only a RunRequest opens the encoder")
        }
        let valid: [String] = responses.indices.filter { agrees_G[$0] != nil }.map { responses[$0] }
        guard valid.count > 1 else {
            await workshop.record("novelty/embedded", 0)
            return [Double?](repeating: nil, count: responses.count)
        }
        let embedded = try await EmbeddedResponses(valid, by: sentenceEncoder)
        await workshop.record("novelty/embedded", Double(valid.count) / Double(responses.count))
        for response in valid { await workshop.record("novelty/truncated", embedded[response].isTruncated ? 1 : 0) }
        return Self.novelty(agreeing: agrees_G) { embedded.similarity(responses[$0], responses[$1]) }
    }
}

extension EvolRL: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run evol-rl \(OwnUse.Rows.answers.options) --model DIR --set recipe.embeddings=sentence-transformers/all-MiniLM-L6-v2"
        return OwnUse([.init(run, "train your model on its own votes; the encoder is for English, and is downloaded once")])
    }
}

extension EvolRL: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: EvolRL.self,
                claim: [
                    .clause("Novelty keeps the variety that a majority reward loses.", by: "keeps variety"),
                    .clause("More problems stay within reach of several samples.", by: "keeps pass@8"),
                    .clause("A single sample is right no less often.", by: "loses no accuracy"),
                ],
                planned: [
                    "A majority reward raises pass@1 but loses pass@16 and distinct solutions.",
                    "EVOL-RL keeps both at or above the base, with a pass@1 no worse than that of the majority reward.",
                ],
                departures: [
                    "Variety and pass@8 are compared with the majority reward, and only reported against the base.",
                    "The arms differ in novelty, entropy bonus and KL penalty together.",
                ],
                units: ["variety": .share], quantity: StudyQuantity("variety", title: "distinct responses among 8 to a sealed problem"),
                notes: [
                    "The study shows variety only in the order of steps: three numbers are added, and the last result votes.",
                    "All arms begin with a prelude that teaches all six orders alike.",
                    "The prelude has numbers below 50, and the task below 100. On the smaller ones every arm has a pass@8 of 100 %.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.025, isOtherDesign: true)
            ).comparing("evol-rl", with: "majority", on: "greedy").addingSeeds(upTo: 12),
            tuning: .rate("majority", among: [3e-5, 1e-4, 3e-4], by: "held-out mean@4"),
            on: .arithmetic.on(SumTask()).with { track in
                track.levels = [1]
                track.generations = 1
                track.curve = (200, 4)
                track.atEnd = { bench, measurements in
                    // Draws share many of their sealed sums, so these cannot choose the rate.
                    measurements["held-out mean@4"] = measurements.series["mean@4"]?.values.last
                    let groups = try await bench.answers(
                        to: bench.scale.pick(100, quick: 2), of: SumTask(), levels: [1], samples: 8)
                    measurements["variety"] = groups.map { Double(Set($0.map(\.canonicalResponse)).count) / Double($0.count) }.mean
                }
            },
            criteria: [
                .baselineLearns("majority", on: "mean@8"),
                .isBelow(0.95, "pass@8 is below its ceiling", "majority", on: "pass@8", weight: .presupposed),
                .learns("evol-rl", on: "mean@8"),
                .exceeds("keeps variety", "evol-rl", over: "majority", on: "variety", weight: .core),
                .exceeds("keeps pass@8", "evol-rl", over: "majority", on: "pass@8", weight: .core),
                .holdsUp("loses no accuracy", "evol-rl", against: "majority", on: "mean@8", within: 0.02, weight: .required),
                .exceeds("the majority reward loses variety", "base", over: "majority", on: "variety", weight: .reported),
                .holdsUp("as varied as the base", "evol-rl", against: "base", on: "variety", within: 0.02, weight: .reported),
                .holdsUp("the base's pass@8", "evol-rl", against: "base", on: "pass@8", within: 0.02, weight: .reported),
            ]
        ) { track, learningRate in
            let own = Settings().with {
                $0.steps = track.scale.pick(30, quick: 1)
                $0.problemsPerStep = track.scale.pick(12, quick: 2)
                $0.learningRate = learningRate
            }
            let plain = own.with { ($0.rewardsNovelty, $0.entropyBonus, $0.klCoefficient) = (false, 0, 0) }
            return [
                track.base, try track.arm("majority", "reward 1 for the majority's answer, else 0", EvolRL.self, plain),
                try track.arm("evol-rl", nil, EvolRL.self, own),
            ].map { $0.after(SumTask.prelude, track.scale) }
        }
    }
}
