import Foundation
import Randomness
import Synchronization

extension Workshop {
    /// Searches responses to training problems line by line, one tree for each problem, all in lockstep; the verifier judges the ends.
    ///
    /// Each new non-terminal node is evaluated by one rollout. The prior of a step of T tokens is exp(Σ log π / T^1.25) (MCTS-DPO,
    /// arXiv:2405.00451). All finished responses are kept as episodes; a node whose response could not be judged is closed unscored.
    ///
    /// - Parameters:
    ///   - growth: The search algorithm; the outcome is the finished response's score, and the value is the judge's estimate for the node.
    ///   - point: The state of the policy that samples; the current learner if nil.
    ///   - judge: Estimates the probability that a prefix leads to a right answer; nil if no values are needed.
    /// - Throws: `WorkshopError`, `SearchError`, `VerifierError`, `CancellationError`, or any error of the policies.
    public func searchResponses(
        to problems: [Problem], by growth: TreeSearch<TextState>, writer point: ReferencePoint? = nil, judge: (any Policy)? = nil,
        options: SamplingOptions
    ) async throws -> [SearchTree<TextState>] {
        for problem in problems { try heldOut.check(problem.question) }
        let writer: any Policy = if let point { try await reference(point) } else { learner }
        var settings = TextSearchSettings()
        (settings.rollouts, settings.temperature) = (1, options.temperature)
        let texts = TextSearch(
            source: self, writer: writer, valueCritic: writer, outcomeCritic: writer, settings: settings,
            maximumTokens: options.maximumTokens)
        let reader = judge.map { CriticReader($0, source: self) }
        let roots = try problems.map { problem in
            SearchTree(root: try texts.beginning(of: problem.question), key: seed("tree", tree(of: problem))(named: problem.id))
        }
        let weightsHash = point == nil ? standing.weightsHash : point == .base ? base.weightsHash : start.weightsHash
        let step = point == nil ? tally.steps - standing.steps : 0
        let (family, watch) = (family, watch(over: nil))
        let episodes_P = Mutex(problems.map { _ in [Episode]() })
        let grown = try await growth.run(roots) { requests in
            try await texts.options(for: requests).map { $0.map(\.withPrior) }
        } evaluate: { requests in
            let rollouts = try await texts.rollouts(for: requests)
            let values = try await reader?.read(requests.map(\.state))
            var evaluations: [NodeEvaluation<TextState>] = []
            for (i, request) in requests.enumerated() {
                let (problem, rollout) = (problems[request.tree], rollouts[i].first)
                let end = rollout?.state ?? request.state
                let verdict = await family.verifier.verdict(on: end.response, for: problem)
                try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
                try watch.note(verdict)
                episodes_P.withLock { episodes_P in
                    let origin = EpisodeOrigin(
                        weightsHash: weightsHash, step: step, key: roots[request.tree].key.key, member: episodes_P[request.tree].count)
                    episodes_P[request.tree].append(end.episode(of: problem, verdict: verdict, origin: origin))
                }
                let (value, tokens) = (values?[i].probability, rollout?.tokens ?? 0)
                guard let reward = verdict.reward, values == nil || value != nil else {
                    evaluations.append(NodeEvaluation(tokensScored: values?[i].tokens ?? 0, tokensUnread: tokens, isUnread: true))
                    continue
                }
                let finished = rollout.map { FinishedRollout(state: $0.state, outcome: reward, tokens: tokens) }
                evaluations.append(
                    NodeEvaluation(
                        value: value, outcome: request.isTerminal ? reward : nil, rollouts: [finished].compactMap(\.self),
                        tokensScored: values?[i].tokens ?? 0))
            }
            return evaluations
        }
        try family.verifier.confirm()
        try tally.addSearched(episodes_P.withLock { $0 }.filter { !$0.isEmpty }, options: options)
        return grown
    }
}

extension SearchOption<TextState> {
    /// The same option with the prior of its last step.
    fileprivate var withPrior: SearchOption {
        let logprobs = state.steps.last?.logprobs ?? Logprobs([])
        let prior = exp(logprobs.sum / pow(Double(max(1, logprobs.count)), 1.25))
        return SearchOption(state: state, prior: prior, isTerminal: isTerminal, tokens: tokens)
    }
}

extension TextState {
    /// The finished response as an episode.
    fileprivate func episode(of problem: Problem, verdict: Verdict, origin: EpisodeOrigin) -> Episode {
        let logprobs = Logprobs<FullVocabulary>(steps.flatMap(\.logprobs.values))
        return Episode(
            problem: problem,
            turns: [.environment(prompt), Turn(role: .policy, tokens: responseTokens, logprobs: logprobs, isTrainable: true)],
            response: response, stopReason: stopReason ?? .length, verdict: verdict, origin: origin)
    }
}

extension GenerationBudget {
    /// The worst-case budget of `searchResponses`, in which every tree grows fully and every step needs all its resamples.
    package static func search(trees: Int, rounds: Int, resamples: Int, isJudged: Bool) -> GenerationBudget {
        // The root gets a rollout too.
        let steps = trees * rounds, nodes = trees + steps
        return GenerationBudget(
            problems: trees, episodes: nodes, searchedEpisodes: nodes, continuations: steps * (1 + resamples) + nodes,
            probeSequences: isJudged ? nodes * LabelProbe.labelsOfTwo : 0)
    }
}
