public import Autodidact

/// Kahneman-Tversky optimisation: preference training on single responses that are labelled good or bad, without pairs.
///
/// A response is worth how much the policy has raised it over the reference, beyond z₀, how much it has raised responses of any kind. Good
/// ones are pushed above z₀ and bad ones below; the loss saturates far from z₀ on either side (`KahnemanTversky`).
public struct KTO: Recipe {
    public static let card = RecipeCard(
        slug: "kto", name: "KTO", family: "Preference",
        paper: "KTO: Model Alignment as Prospect Theoretic Optimization (Ethayarajh et al.)", arxiv: "2402.01306",
        summary: "preference training without pairs: each response is marked good or bad",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The verifier says which responses are good, unless a user gives preferences; the paper's labels are people's or models'.",
        "Each generation takes the policy that it begins with as reference, and new responses; the paper learns once from a fixed set.",
        "The reference point is estimated over an optimiser step, and each question keeps the response to another one that was set beside "
            + "it; the paper shifts the responses of each microbatch.",
        "Good responses weigh as much as makes both kinds count the same, the least that the paper advises if one kind is rarer.",
    ]

    public static let metrics = [
        MetricCard(
            "rewards/reference", "β × log-ratio", "z₀: how far responses to other questions have risen; 0 while nothing has moved",
            healthy: "rises slowly, below `rewards/chosen`",
            remedy: "above it: the policy raises all responses; lower `recipe.learningRate`")
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "responses")

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("responses to learn from: sampled = its own, judged; given = those of `problems` of --preferences in each generation")
        public var responses = ResponseOrigin.sampled
        @Setting(.problems) public var problems = 600
        @Setting(.samplesPerProblem) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.beta, paper: "0.1") public var beta = 0.3
        @Setting("λ_D, the weight of a good response; 0 = balance the total weights of good and bad ones (paper: 1)", 0...1000)
        public var goodWeight = 0.0
        @Setting("λ_U, the weight of a bad response (paper: 1)", 1e-3...1000) public var badWeight = 1.0
        @Setting(.epochs, paper: "1") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "32") public var sequencesPerStep = 256
        @Setting(.learningRate, paper: "5e-6 on up to 30 billion parameters") public var learningRate: Float = 5e-5
        @Setting(.warmUpSteps, paper: "150") public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) { try checkSampling(where: "responses", is: responses) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.responses == .given ? .responses : nil }

    /// As if every response were judged, or every given preference had two; the reference reads each question with two responses, the
    /// policy one of them again before each step.
    public var budget: GenerationBudget {
        let isGiven = settings.responses == .given
        let responses = settings.problems * (isGiven ? 2 : settings.samplesPerProblem)
        return (isGiven ? GenerationBudget() : .rollouts(problems: settings.problems, samples: settings.samplesPerProblem))
            + .reference(scoring: responses * (2 + settings.epochs)) + .training(responses, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let known = try await responses(in: workshop)                                             // (x, y) ~ D, y good or bad
        await workshop.record("lessons/kept", Double(known.count))
        if known.isEmpty { return }
        let anchor = try await workshop.reference(.generationStart)                               // π_ref
        let examples = try await workshop.scored(known, by: anchor)
        let others = try await workshop.scored(                                                   // (x_i, y_j)
            Self.mismatched(known, contextLength: workshop.policy.contextLength), by: anchor)
        let other = Dictionary(uniqueKeysWithValues: others.map { ($0.sequence.group, $0) })
        let objective = objective(for: known)
        try await workshop.train(on: examples, plan: settings.plan) { step in                     // θ ← θ − η ∇ (λ_y − v(x, y))
            let moved = try await Self.logRatio(of: step.compactMap { other[$0.sequence.group] }, in: workshop)
            return KahnemanTversky(
                beta: objective.beta, goodWeight: objective.goodWeight, badWeight: objective.badWeight,
                referencePoint: max(0, moved))                                                    // z₀ = max(0, mean log π(y_j|x_i)/π_ref)
        }
    }

    /// Responses with reward 1 or 0, each in a group of its own.
    private func responses(in workshop: Workshop) async throws -> [TrainingExample] {
        var known: [TrainingExample]
        if settings.responses == .given {
            known = try await workshop.responses(of: try await workshop.givenPreferences(settings.problems, as: .responses))
        } else {
            let groups_P = try await workshop.practise(
                problems: settings.problems, samplesPerProblem: settings.samplesPerProblem,
                options: workshop.sampling(temperature: settings.temperature))
            known = groups_P.joined().filter { $0.verdict.reward != nil }.map { TrainingExample($0, reward: $0.verdict.isCorrect ? 1 : 0) }
        }
        for place in known.indices { known[place].sequence.group = place }
        return known
    }

    /// The loss with both weights, before the policy has moved.
    func objective(for known: [TrainingExample]) -> KahnemanTversky {
        let good = Double(known.count { $0.sequence.reward == 1 }), bad = Double(known.count) - good
        let balanced = good > 0 && bad > 0 ? settings.badWeight * bad / good : settings.badWeight  // λ_D n_D = λ_U n_U
        return KahnemanTversky(
            beta: settings.beta, goodWeight: settings.goodWeight == 0 ? balanced : settings.goodWeight, badWeight: settings.badWeight)
    }

    /// Each question with another's response, in the question's group; responses are shifted by the largest count that one question has.
    ///
    /// The result is empty if only one question is left; a question and response that do not fit into the context together are left out.
    static func mismatched(_ known: [TrainingExample], contextLength: Int) -> [TrainingExample] {
        let shift = Dictionary(grouping: known, by: \.question.id).values.map(\.count).max() ?? 0
        return known.indices.compactMap { place in
            let (asked, said) = (known[place], known[(place + shift) % known.count])
            let (context, targets) = (asked.sequence.context, said.sequence.targets)
            guard asked.question.id != said.question.id, context.count + targets.count <= contextLength else { return nil }
            return TrainingExample(
                question: asked.question, sequence: TrainingSequence(context: context, targets: targets, group: asked.sequence.group))
        }
    }

    /// The mean of log π(y) − log π_ref(y) over examples that the reference has scored, in nats a response; 0 without any.
    private static func logRatio(of others: [TrainingExample], in workshop: Workshop) async throws -> Double {
        if others.isEmpty { return 0 }
        let now = try await workshop.scored(others, by: workshop.policy)
        return zip(now, others).reduce(0) { $0 + ($1.0.sequence.reference?.sum ?? 0) - ($1.1.sequence.reference?.sum ?? 0) }
            / Double(others.count)
    }
}

extension KTO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: KTO.self,
                claim: [
                    .clause(
                        "Knowing of each response whether it is good teaches no less than pairs of a good and a bad one.",
                        by: "no worse than pairs")
                ],
                quantity: .meanAt8,
                notes: [
                    "All arms sample equally many responses. KTO learns from all of them, DPO from one pair of each problem that has both "
                        + "kinds, as they come from the same samples."
                ]
            ).comparing("kto", with: "expert iteration", "dpo"),
            on: .countdown,
            criteria: [
                .learns("kto", on: "mean@8"),
                .holdsUp("no worse than pairs", "kto", against: "dpo", on: "mean@8", within: 0.01, weight: .core),
                .exceeds("beats imitation", "kto", over: "expert iteration", on: "mean@8", weight: .reported),
                .exceeds("beats pairs", "kto", over: "dpo", on: "mean@8", weight: .reported),
            ]
        ) { track in
            [
                track.base, try track.arm("expert iteration", nil, ExpertIteration.self),
                try track.arm("dpo", "prefers right to wrong responses without limit", DPO.self),
                try track.arm("kto", nil, KTO.self),
            ]
        }
    }
}
