import Randomness

extension Workshop {
    /// Searches episodes on training problems, one tree for each problem, all in lockstep.
    ///
    /// An expansion samples actions and takes them; equal actions from one state are one child. Only finished episodes are scored, with the
    /// environment's own score; one that could not be judged closes its branch unscored. A problem whose episode ends before its
    /// first action gets no tree.
    /// - Parameters:
    ///   - children: Actions sampled from each state that is expanded.
    ///   - selection: Which state is expanded next.
    /// - Throws: `SearchError`, `CancellationError`, or any error of the policy or the environments.
    public func searchEpisodes(
        on problems: [Problem], children: Int, selection: NodeSelection, budget: SearchBudget, options: SamplingOptions
    ) async throws -> [SearchTree<InteractionState>] {
        let policy = self.policy
        var roots: [SearchTree<InteractionState>] = []
        let watch = watch(over: nil)
        for problem in problems {
            let root = try await start(problem), key = seed("tree", tree(of: problem))(named: problem.id)
            // A search replays its way to each state, so an external environment need not stay at the root.
            await root.close()
            if let outcome = root.outcome {
                try watch.note(outcome)
                try tally.count([outcome])
            } else {
                roots.append(SearchTree(root: root, key: key))
            }
        }
        let search = TreeSearch<InteractionState>(
            selection: selection, width: .fixed(children, childrenPerVisit: children),
            merge: .equal { $0.actions.last },
            weights: CriticWeights(value: 0, outcome: 1, reward: 0), budget: budget)
        let weightsHash = standing.weightsHash
        let step = tally.steps - standing.steps
        let grown = try await search.run(roots) { requests in
            let completions = try await self.continuations(
                of: requests.map { SamplingRequest(prompt: $0.state.tokens, count: $0.count, key: $0.key) }, options: options)
            var grown: [[SearchOption<InteractionState>]] = []
            for (request, group) in zip(requests, completions) {
                var children: [SearchOption<InteractionState>] = []
                for completion in group {
                    let state = try await request.state.after(completion, by: policy)
                    await state.close()
                    try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
                    if let outcome = state.outcome { try watch.note(outcome) }
                    children.append(SearchOption(state: state, isTerminal: state.outcome != nil, tokens: completion.tokens.count))
                }
                grown.append(children)
            }
            return grown
        } evaluate: { requests in
            requests.map { request in request.state.outcome?.reward.map { NodeEvaluation(outcome: $0) } }
        }
        let groups = grown.map { tree in
            tree.nodes.indices.compactMap { node in
                tree.nodes[node].state.episode(
                    origin: EpisodeOrigin(weightsHash: weightsHash, step: step, key: tree.key.key, member: node))
            }
        }
        try tally.addSearched(groups.filter { !$0.isEmpty }, options: options)
        return grown
    }
}

extension Workshop {
    /// Records which finished search answers were selected for training, and compares their scores with the true verdicts.
    ///
    /// The verdicts are only recorded, not returned. The answers must belong to this workshop's problems.
    /// - Throws: `WorkshopError.heldOutLeak` or `CancellationError`.
    public func recordSelection(of answers: [SearchTerminal<TextState>]) async throws {
        let problems = problems(behind: answers.map(\.state.question))
        let verdicts = try await verdicts(on: zip(problems, answers).map { ($0, $1.state.response) })
        for (answer, verdict) in zip(answers, verdicts) {
            guard let truth = verdict.reward else { continue }
            record("exploitation/precision", verdict.isCorrect ? 1 : 0)
            record("reward/own", answer.score)
            record("reward/gap", answer.score - truth)
        }
        record("selection/kept", Double(answers.count))
    }

    /// Records an outcome critic's quality on judged episodes that it was not trained on: `certainty/…`, `critic/pair_accuracy` and
    /// `critic/picked`.
    ///
    /// - Throws: Any error of the critic.
    public func recordCritic(_ critic: any Policy, on groups: [[Episode]]) async throws {
        let reading = try await reading(of: critic, on: groups)
        for (name, value) in reading.certainty.metrics { record(name, value) }
        if let pairs = reading.pairAccuracy { record("critic/pair_accuracy", pairs) }
        if let picked = reading.pickAccuracy { record("critic/picked", picked) }
    }

    /// Records the cost and shape of searches, each metric as a mean over the trees; see `docs/reference/metrics.md`.
    public func recordSearches<State>(_ trees: [SearchTree<State>]) {
        for tree in trees {
            let inner = tree.nodes.filter { !$0.children.isEmpty }
            record("search/tokens", Double(tree.tokens.sampled))
            record("search/nodes", Double(tree.nodes.count))
            record("search/terminals", Double(tree.nodes.count { $0.statistics.isTerminal }))
            record("search/depth", Double(tree.nodes.map(\.statistics.depth).max() ?? 0))
            record("search/exhausted", tree.nodes[0].isExhausted ? 1 : 0)
            for node in inner { record("search/children", Double(node.children.count)) }
            let draws = tree.nodes.reduce(0) { $0 + $1.draws }
            if draws > 0 { record("search/merged", Double(draws - tree.nodes.count + 1) / Double(draws)) }
        }
    }
}
