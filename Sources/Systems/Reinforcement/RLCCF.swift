public import Autodidact
import Randomness
import TaskLibrary

/// Reinforcement learning from collective feedback: several models vote on each question's answer, and each learns from the vote.
///
/// A model's votes weigh as much as it agrees with itself on that question. Models that err differently outvote each other's errors;
/// copies of one model err alike, and only make the vote larger.
public struct RLCCF: SelfTaughtRecipe, CountsPeers {
    public static let card = RecipeCard(
        slug: "rlccf", name: "RLCCF", family: "Reinforcement",
        paper: "Wisdom of the Crowd: Reinforcement Learning from Coevolutionary Collective Feedback", arxiv: "2508.12338",
        summary: "your model and those of --peer vote on answers, and all learn the winner by GRPO; no verifier",
        needs: [.logprobs, .training, .snapshots], feedback: .none)

    public static let departures = [
        "Without --peer the other players are copies of the base, which share its errors; the paper trains four different models.",
        "The gate tests the first player alone, and the other players are kept or rolled back with it.",
        "The KL penalty is off unless asked for, and holds each player to its state when the generation began; the paper's weight, group "
            + "size and learning rate are not confirmed.",
        "A response that is cut off casts no vote, ties are drawn at random, and groups without variance are dropped.",
    ]

    public static let metrics =
        [
            MetricCard(
                "crowd/consistency", "share", "the label's share of the vote's weight; near 1 the players have nothing left to teach"),
            MetricCard(
                "crowd/overruled", "share", "labels that are not the policy's own most frequent answer; at 0 the peers change no label"),
            MetricCard("crowd/peers_overruled", "share", "the same for the peers; far above the policy's, the policy decides alone"),
        ] + peerMetrics

    /// The objective's figures of the peers, which are trained as critics are.
    private static let peerMetrics = (MetricCard.policyGradient + MetricCard.clipped + MetricCard.penalty)
        .filter { $0.name != "clip_ratio/region_mean" }.map { MetricCard("critic/" + $0.name, $0.unit, "for peers: " + $0.meaning) }

    public static let weighsByRatio = true

    /// The vote that labels a question.
    public enum Vote: String, Sendable, Hashable, Codable, CaseIterable {
        /// All players' answers, each weighted by its player's self-consistency.
        case weighted
        /// All players' answers with equal weights.
        case pooled
        /// Each player's own answers.
        case alone
    }

    public struct Settings: ReinforcementSettings {
        @Setting(.peers, paper: "3") public var peers = 1
        @Setting("who labels a question: weighted or pooled (all players), or alone (paper: weighted)") public var vote = Vote.weighted
        @Setting(.steps, paper: "not confirmed") public var steps = 12
        @Setting(.problemsPerStep, paper: "not confirmed") public var problemsPerStep = 32
        @Setting("K, each player's responses to a question (paper: not confirmed)", 2...CountLimits.samples)
        public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.0
        @Setting(.constantLearningRate, paper: "not confirmed") public var learningRate: Float = 1e-4

        public init() {}
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var peerCount: Int { settings.peers }

    public var budget: GenerationBudget {
        let (responses, peers) = (settings.budget.episodes, settings.peers)
        let references = settings.klCoefficient == 0 ? 0 : peers + 1
        return settings.budget
            + GenerationBudget(
                continuations: peers * responses, referenceSequences: references * responses, criticSequences: peers * responses,
                criticSteps: peers * settings.steps, references: references, critics: peers)
    }

    // swift-format-ignore
    public func improve(in workshop: BlindWorkshop) async throws {
        let players = try await Players(orCopies: settings.peers, in: workshop)
        let references = settings.klCoefficient == 0 ? nil : try await players.references()
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        for step in 0..<settings.steps where workshop.hasTime(afterSteps: step) {
            let questions = try await workshop.questions(settings.problemsPerStep)
            var groups_NP: [[[Attempt]]] = []
            for player in players.indices {                                                       // o_{n,k} ~ M_n(·|q)
                groups_NP.append(
                    try await players.attempts(of: player, at: questions, samples: settings.samplesPerProblem, options: options))
            }
            let label_NP = try await labels(of: groups_NP, step: step, in: workshop)              // â
            for (player, groups_P) in groups_NP.enumerated() {
                let reward_PG: [[Double?]] = zip(groups_P, label_NP[player]).map { group, label in   // r = 1[o = â]
                    group.map { attempt in label.map { workshop.ballot(of: attempt) == $0 ? 1 : 0 } }
                }
                if player == 0 { await workshop.record(reward_PG, of: groups_P) }
                var batch = TrainingExample.varied(groups_P, by: reward_PG)                       // A = (r − mean r) / std r
                if let references { batch = try await workshop.scored(batch, by: references[player]) }
                try await players.step(
                    player, on: batch, objective: GroupRelative(klCoefficient: settings.klCoefficient), learningRate: settings.learningRate)
            }
        }
        try await players.keep()
    }

    /// The vote of all players on a question; a player's self-consistency is the share of its responses that give its most frequent answer.
    static func votes(_ answer_NK: [[String?]], isWeighted: Bool) -> Votes {
        let weights = answer_NK.flatMap { answer_K in
            let consistency = (Votes(answer_K).ballots.first?.weight ?? 0) / Double(max(1, answer_K.count))
            return answer_K.map { _ in isWeighted ? consistency : 1 }
        }
        return Votes(answer_NK.flatMap(\.self), weights: weights)
    }

    /// Each player's label of each question, nil if no voter states an answer; the policy's labels are audited.
    private func labels(of groups_NP: [[[Attempt]]], step: Int, in workshop: BlindWorkshop) async throws -> [[String?]] {
        var label_NP = groups_NP.map { _ in [String?]() }
        for place in groups_NP[0].indices {
            let (answer_NK, key) = (groups_NP.map { $0[place].map(workshop.ballot) }, workshop.seed("tie", step)("question", place))
            let all = Self.votes(answer_NK, isWeighted: settings.vote == .weighted)
            for (player, answer_K) in answer_NK.enumerated() {
                let own = Votes(answer_K), votes = settings.vote == .alone ? own : all
                label_NP[player].append(votes.winner(key: key))
                guard let label = votes.winner(key: key) else { continue }
                let isOwn = own.share(of: label) == own.agreement
                await workshop.record(player == 0 ? "crowd/overruled" : "crowd/peers_overruled", isOwn ? 0 : 1)
                if player == 0 { await workshop.record("crowd/consistency", votes.share(of: label)) }
            }
        }
        try await workshop.audit(labels: label_NP[0], among: groups_NP[0].indices.map { place in groups_NP.flatMap { $0[place] } })
        return label_NP
    }
}

extension RLCCF: StatesOwnUse {
    static var ownUse: OwnUse { .withPeer(card.slug, "let two models vote on answers, and train both; the gate reads your answers") }
}

extension RLCCF: Studied {
    public static var study: any Study {
        PeerStudy(card.slug, peerModel: "sapling") { peer in
            ComparisonStudy(
                StudyCard(
                    of: RLCCF.self,
                    claim: [
                        .clause(
                            "Different models that learn from a joint vote gain more than each from its own.", by: "beats learning alone"),
                        .clause("Their joint vote improves more, too.", by: "raises the joint vote"),
                        .clause("Weights by self-consistency give better labels than equal ones.", by: "weights give better labels"),
                    ],
                    planned: [
                        "Weighted pooled training beats each model's own vote, and raises the vote of the group where that does not.",
                        "Copies of one model show no advantage.",
                    ],
                    departures: [
                        "The gain is the mean of both players, and there is no arm with copies of one model.",
                        "No arm learns from equal weights: both votes are counted on the same responses of the trained players.",
                    ],
                    units: ["joint vote": .share, "weighted vote": .share, "right labels": .share],
                    quantity: StudyQuantity("both mean@8", title: "mean@8 of both players on sealed problems"),
                    notes: [
                        "The study does not show a crowd of unrelated models: seedling and sapling have their own weights and tokenizers, "
                            + "but one architecture and the same demonstrator of arithmetic.",
                        "A joint vote has 16 responses and a player's own vote 8, so the arm 'alone' lacks size as well as variety.",
                        "Arithmetic of level 2; labels are compared with the truth on the training problems.",
                    ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.009, isOtherDesign: true)
                ).comparing("rlccf", with: "alone").addingSeeds(upTo: 16),
                tuning: .rate("alone"),
                criteria: [
                    .baselineLearns("alone", on: "both mean@8"),
                    .learns("rlccf", on: "both mean@8"),
                    .exceeds("beats learning alone", "rlccf", over: "alone", on: "both mean@8", weight: .core),
                    .exceeds("raises the joint vote", "rlccf", over: "alone", on: "joint vote", weight: .core),
                    .exceedsWithin("weights give better labels", "rlccf", "weighted vote", over: "joint vote", weight: .core),
                    .exceeds("the crowd labels better", "rlccf", over: "alone", on: "right labels", weight: .reported),
                    .exceeds("the first player gains", "rlccf", over: "alone", on: "first mean@8", weight: .reported),
                    .exceeds("the peer gains", "rlccf", over: "alone", on: "peer mean@8", weight: .reported),
                ]
            ) { scale, learningRate in
                let weighted = Settings().with {
                    $0.steps = scale.pick(8, quick: 1)
                    $0.problemsPerStep = scale.pick(9, quick: 2)
                    $0.learningRate = learningRate
                }
                return [
                    arm("base", "the base model and its peer, untrained", nil, peer, scale),
                    arm("alone", "each player learns from its own vote", weighted.with { $0.vote = .alone }, peer, scale),
                    arm("rlccf", "both learn from a vote weighted by self-consistency", weighted, peer, scale),
                ]
            }
        }
    }

    private static func arm(_ name: String, _ summary: String, _ settings: Settings?, _ peer: @escaping PeerStudy.Peer, _ scale: StudyScale)
        -> StudyArm
    {
        let family = ArithmeticFamily()
        let sealed = scale.pick(100, quick: 2)
        let course = ["task": family.card.slug, "levels": "2", "peer": "sapling", "evaluation.problems": "\(sealed)"]
        return StudyArm(
            name, summary, budget: settings == nil ? .own(because: "it does not train") : .equal,
            settings: settings.map { StudyArm.text(of: $0, in: RLCCF.self, besides: course) } ?? course
        ) { bench in
            var measurements = Measurements()
            if let settings {
                let equipment = StudyBench.Equipment(peers: [try peer()])
                try await bench.train(RLCCF(settings: settings), on: family, levels: [2], generations: 1, with: equipment) {
                    measurements.append($0.metrics, step: $0.number)
                }
                measurements.addShare(ofRight: .labels, as: "right labels")
            }
            let first_P = try await bench.answers(to: sealed, of: family, levels: [2], samples: 8)
            let second_P = try await bench.answers(
                to: sealed, of: family, levels: [2], samples: 8, stream: "peer", by: try await bench.keptPeer(from: try peer()))
            let (first, second) = (Array(first_P.joined()), Array(second_P.joined()))
            (measurements["first mean@8"], measurements["peer mean@8"]) = (first.accuracy, second.accuracy)
            measurements.set("both mean@8", toAccuracyOf: first + second)
            for (name, isWeighted) in [("joint vote", false), ("weighted vote", true)] {
                measurements[name] =
                    zip(first_P, second_P).map { first, second in
                        let answer_NK = [first, second].map { $0.map { family.answer(in: $0.response, to: $0.problem.question) } }
                        let label = votes(answer_NK, isWeighted: isWeighted).winner(key: SeedTree(root: bench.seed))
                        return zip(first + second, answer_NK.joined()).contains { $1 == label && $0.verdict.isCorrect } ? 1.0 : 0
                    }.mean
            }
            measurements.rest(onProblems: sealed)
            return measurements
        }
    }
}
