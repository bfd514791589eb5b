public import Randomness

/// A process reward model without a head: a policy that is asked after each step of a response whether all is right so far.
///
/// Trained on Monte Carlo values of steps (Math-Shepherd, arXiv:2312.08935): the label of a step is yes if at least one continuation
/// from it ends in a correct response, its hard label. Read as P(yes) of `LabelProbe.isCorrect` on the text so far.
public struct ProcessCritic: Sendable {
    /// The policy that judges the steps.
    public let policy: any Policy
    /// The rule that splits a response into steps.
    public let segmenter: StepSegmenter

    /// Creates a critic from an already trained policy.
    public init(policy: any Policy, segmenter: StepSegmenter) {
        self.policy = policy
        self.segmenter = segmenter
    }

    /// Trains a copy of the policy on the steps of these episodes, and returns it as a critic.
    ///
    /// Steps of unknown value are skipped. `key` determines the draws.
    /// - Parameter continuations: How often each step is continued by the workshop's policy to find its value.
    /// - Throws: Any error of sampling or training.
    public static func trained(
        _ student: Critic, on episodes: [Episode], continuations: Int, options: SamplingOptions, segmenter: StepSegmenter,
        plan: TrainingPlan, key: SeedTree, in workshop: Workshop
    ) async throws -> ProcessCritic {
        let policy = workshop.policy
        let prefixes = episodes.flatMap { ResponsePrefix.all(of: $0, by: segmenter) { policy.decode($0) } }
        let values = try await workshop.values(of: prefixes, samples: continuations, options: options, key: key)
        let examples = try zip(prefixes, values).compactMap { prefix, value in
            try value.map { value in
                try probe(prefix).trainingExample(value > 0 ? 0 : 1, about: prefix.problem.question, for: student)
            }
        }
        if !examples.isEmpty { try await workshop.train(student, on: examples, objective: SupervisedFineTuning(), plan: plan) }
        return ProcessCritic(policy: student, segmenter: segmenter)
    }

    /// The lowest P(yes) over the steps of each episode's response, 0…1; 0 if a response has no step, nil if a step cannot be read.
    ///
    /// - Throws: Any error of the policy.
    public func lowestProbabilities(of episodes: [Episode], in workshop: Workshop) async throws -> [Double?] {
        let learner = workshop.policy
        let probes = episodes.map { ResponsePrefix.all(of: $0, by: segmenter) { learner.decode($0) }.map(Self.probe) }
        var places: [LabelProbe: Int] = [:]
        var distinct: [LabelProbe] = []  // each text is asked about once: small policies repeat themselves
        for probe in probes.joined() where places[probe] == nil {
            places[probe] = distinct.count
            distinct.append(probe)
        }
        let said = try await workshop.probability(of: distinct, by: policy)
        return probes.map { steps in
            let words: [Double?] = steps.compactMap { places[$0] }.map { said[$0] }
            // An unreadable step might have scored lower still, so the minimum is unknown.
            return words.contains(nil) ? nil : words.compactMap(\.self).min() ?? 0
        }
    }

    private static func probe(_ prefix: ResponsePrefix) -> LabelProbe {
        .isCorrect(prefix.text, leadingTo: prefix.problem.question)
    }
}

extension Workshop {
    /// Trains a process critic from the base model on fresh episodes, `samples` for each of `count` new problems; nil if `count` is 0.
    ///
    /// Each step is continued `samples` times to estimate its value. The run keeps the critic.
    /// - Throws: Any error of sampling or training.
    public func processCritic(problems count: Int, samples: Int, maximumTokens: Int = 0, plan: TrainingPlan) async throws -> ProcessCritic?
    {
        if count == 0 { return nil }
        let options = sampling(temperature: 1, maximumTokens: maximumTokens)
        let episodes = try await rollouts(on: try problems(count), samplesPerProblem: samples, options: options).flatMap { $0 }
        let student = try await copy(of: .base)
        let critic = try await ProcessCritic.trained(
            student, on: episodes, continuations: samples, options: options, segmenter: .line(maximumTokens: options.maximumTokens),
            plan: plan, key: seed("critic"), in: self)
        try await keep(student, as: Companion.criticRole, rating: .verdict)
        return critic
    }

    /// The distinct responses to each problem, ranked by a reward that is computed from their lowest step's P(yes).
    ///
    /// Unscorable responses are excluded, as are those with a step that the critic cannot read. Without a critic P(yes) is ½.
    /// - Parameter isMonitored: Whether to record the critic's calibration against the verdicts.
    /// - Throws: Any error of the critic.
    public func ranked(
        _ groups_P: [[Episode]], by critic: ProcessCritic?, isMonitored: Bool = true,
        reward: @Sendable (_ episode: Episode, _ lowest: Double) -> Double
    ) async throws -> [RankedResponses] {
        let episodes = Array(groups_P.joined())
        let process = try await critic?.lowestProbabilities(of: episodes, in: self) ?? episodes.map { _ in 0.5 }
        if isMonitored && critic != nil {
            let judged = zip(episodes, process).compactMap { episode, lowest in
                episode.verdict.reward == nil ? nil : lowest.map { (probability: $0, isCorrect: episode.verdict.isCorrect) }
            }
            let certainty = Certainty(probabilities: judged.map(\.probability), truths: judged.map(\.isCorrect))
            for (name, value) in certainty.metrics { record("critic/" + name, value) }
        }
        var lowest = process[...]
        return groups_P.map { group in
            defer { lowest = lowest.dropFirst(group.count) }
            let responses = zip(group.indices, lowest).compactMap { member, lowest -> ScoredResponse? in
                let episode = group[member]
                guard episode.verdict.reward != nil, let lowest else { return nil }
                return ScoredResponse(
                    text: episode.canonicalResponse, reward: reward(episode, lowest), isCorrect: episode.verdict.isCorrect, member: member)
            }
            return RankedResponses(responses, key: seed("rank")(named: group.first?.problem.id ?? ""))
        }
    }
}

extension GenerationBudget {
    /// The budget for training a process critic on `samples` episodes per problem, continuing every step but the last `samples` times.
    ///
    /// - Parameters:
    ///   - read: How many responses it is asked about, after each of their steps.
    ///   - steps: The maximum number of steps in a response.
    public static func processCritic(problems: Int, samples: Int, asked read: Int, steps: Int, by plan: TrainingPlan) -> Self {
        if problems == 0 { return Self() }
        let taught = problems * samples
        return .rollouts(problems: problems, samples: samples) + .critic(taught * steps, by: plan)
            + Self(continuations: taught * max(0, steps - 1) * samples) + .probes(read * steps)
    }
}
