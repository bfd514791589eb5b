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
    /// Each step is continued `samples` times to estimate its value.
    /// - Throws: Any error of sampling or training.
    public func processCritic(problems count: Int, samples: Int, maximumTokens: Int = 0, plan: TrainingPlan) async throws -> ProcessCritic?
    {
        if count == 0 { return nil }
        let options = sampling(temperature: 1, maximumTokens: maximumTokens)
        let episodes = try await rollouts(on: try problems(count), samplesPerProblem: samples, options: options).flatMap { $0 }
        return try await ProcessCritic.trained(
            try await copy(of: .base), on: episodes, continuations: samples, options: options,
            segmenter: .line(maximumTokens: options.maximumTokens), plan: plan, key: seed("critic"), in: self)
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

/// A prefix of a response with its exact tokens: the state whose value a step's label estimates.
public struct ResponsePrefix: Sendable, Hashable {
    /// The problem.
    public let problem: Problem
    /// The tokens before the response.
    public let prompt: [TokenID]
    /// The response so far.
    public let tokens: [TokenID]
    /// Its text.
    public let text: String
    /// Whether nothing follows: the response is whole.
    public let isWhole: Bool

    /// Creates a prefix.
    public init(problem: Problem, prompt: [TokenID], tokens: [TokenID], text: String, isWhole: Bool) {
        self.problem = problem
        self.prompt = prompt
        self.tokens = tokens
        self.text = text
        self.isWhole = isWhole
    }

    /// The prefixes of an episode's response after each of its steps, ending with the whole response.
    ///
    /// - Parameter decode: The text of tokens, as the policy decodes them.
    public static func all(of episode: Episode, by segmenter: StepSegmenter, decode: ([TokenID]) -> String) -> [ResponsePrefix] {
        let attempt = episode.attempt
        return segmenter.steps(of: attempt.completion, decode: decode).map { step in
            let tokens = Array(attempt.completion[..<step.upperBound])
            return ResponsePrefix(
                problem: episode.problem, prompt: attempt.prompt, tokens: tokens, text: decode(tokens),
                isWhole: step.upperBound == attempt.completion.count)
        }
    }
}

extension Workshop {
    /// The verdicts on responses that were not sampled as episodes, such as continued prefixes and assembled texts.
    ///
    /// Missing verdicts count towards the same limit as those of episodes.
    /// - Throws: `WorkshopError.heldOutLeak` or `tooManyUnscorable`, `VerifierError` or `CancellationError`.
    public func verdicts(on responses: [(problem: Problem, text: String)]) async throws -> [Verdict] {
        try Task.checkCancellation()
        defer { meter.charge(.verify) }
        let watch = watch(over: responses.count)
        var verdicts: [Verdict] = []
        for (problem, text) in responses {
            try heldOut.check(problem.question)
            let verdict = await family.verifier.verdict(on: text, for: problem)
            try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
            try watch.note(verdict)
            verdicts.append(verdict)
        }
        try family.verifier.confirm()
        try tally.count(verdicts)
        return verdicts
    }

    /// The share of `samples` continuations of each prefix that end in a correct response: its Monte Carlo value.
    ///
    /// The soft label of Math-Shepherd (arXiv:2312.08935, eq. 4); above 0 is its hard one (eq. 3). A whole response has the value of its
    /// verdict. The value is nil if no continuation could be judged, or if none fits into the context, which is counted as
    /// `feedback/too_long`. Draws are keyed by `key` and the prefix's text.
    ///
    /// - Parameter policy: The policy to sample from; the learner by default.
    /// - Throws: `WorkshopError.heldOutLeak`, `VerifierError`, `CancellationError`, or any error of the policy.
    public func values(
        of prefixes: [ResponsePrefix], samples: Int, options: SamplingOptions, key: SeedTree, by policy: (any Policy)? = nil
    ) async throws -> [Double?] {
        try await judgedContinuations(of: prefixes, samples: samples, options: options, key: key, by: policy)
            .map { successRate(of: $0.map(\.verdict)) }
    }

    /// The continuations of each prefix with the verdicts on the completed responses; a whole response gets one verdict and no
    /// continuation.
    ///
    /// - Throws: As `values`.
    public func judgedContinuations(
        of prefixes: [ResponsePrefix], samples: Int, options: SamplingOptions, key: SeedTree, by policy: (any Policy)? = nil
    ) async throws -> [[(continuation: Completion?, verdict: Verdict)]] {
        precondition(samples > 0, "\(samples) continuations of a prefix")
        let continuer = policy ?? self.policy
        let beginnings = prefixes.indices.filter { !prefixes[$0].isWhole }
        let fits = await readable(
            beginnings.map { prefixes[$0].prompt.count + prefixes[$0].tokens.count + 1 }, by: continuer, as: .feedback)
        let open = zip(beginnings, fits).filter(\.1).map(\.0)
        let requests = open.map { i in
            SamplingRequest(
                prompt: prefixes[i].prompt + prefixes[i].tokens, count: samples,
                key: key("prefix")(named: prefixes[i].problem.id)(named: prefixes[i].text))
        }
        var continuations: [[Completion?]] = prefixes.map { $0.isWhole ? [nil] : [] }
        for (i, completions) in zip(open, try await self.continuations(of: requests, options: options, by: policy)) {
            continuations[i] = completions
        }
        let responses = zip(prefixes, continuations).flatMap { prefix, continuations in
            continuations.map { (prefix.problem, $0.map { continuer.decode(prefix.tokens + $0.tokens) } ?? prefix.text) }
        }
        var verdicts = try await verdicts(on: responses)[...]
        return continuations.map { continuations in
            defer { verdicts = verdicts.dropFirst(continuations.count) }
            return zip(continuations, verdicts).map { ($0, $1) }
        }
    }
}
