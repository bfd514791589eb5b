import Autodidact
import Foundation
import Randomness
import Synchronization
import TaskLibrary
import Texts

/// SWE-Search: a tree search over an agent's episodes, in which the model values each step and then picks a finished episode.
///
/// Neither the search nor the pick reads an outcome. Departures from arXiv:2410.20285: the value is P(good) of the last action, without an
/// explanation; hindsight shows the earlier tries with their observations and values; the pick is by the mean value of the steps, the
/// released code's fallback, and not by a debate; the selection has the code's bonuses, and no terms for depth.
struct SWESearch: Sendable {
    /// The finished episodes that a method has found for one problem, and their cost.
    struct Exploration: Sendable {
        let episodes: [Episode]
        /// The actions that were sampled and taken.
        let steps: Int
        /// The further steps that an environment without snapshots takes to return to earlier states.
        var replayedSteps = 0

        /// Whether any episode is right, which only an oracle could use; nil if none has a verdict.
        var hasRightEpisode: Bool? {
            episodes.allSatisfy { $0.verdict.reward == nil } ? nil : episodes.contains(where: \.verdict.isCorrect)
        }
    }

    private var search: JudgedSearch
    private let family: any TaskFamily
    private let policy: any Policy
    private let options: SamplingOptions
    private let value: ValueAgent

    /// The released code's rule on values in 0…1: a node's own value, UCT's exploration, and bonuses for a good leaf and for a good node
    /// whose continuations are worse.
    private static let selection = NodeSelection(scope: .frontier) { node, parent, range in
        let own = node.score ?? 0.5, ownVisits = node.score == nil ? 0 : 1, below = node.visits - ownVisits
        let exploration = parent.map { 0.05 * (log(Double($0.visits)) / Double(node.visits)).squareRoot() } ?? 0
        // The bar for a good leaf follows the tree's values, so that a judge who dislikes every step still leads to finished episodes.
        if below == 0 { return own + exploration + (own + 1e-9 >= min(0.5, (range.lowerBound + range.upperBound) / 2) ? 0.5 : 0) }
        return own + exploration + 0.5 * max(0, own - (node.sum - (node.score ?? 0)) / Double(below))
    }

    /// - Throws: `HarnessError` if the task is not repeatable.
    init(in family: any TaskFamily, by policy: any Policy, options: SamplingOptions, value: ValueAgent) throws(HarnessError) {
        (self.family, self.policy, self.options, self.value) = (family, policy, options, value)
        search = try JudgedSearch(in: family, by: policy)
        (search.selection, search.resamples, search.readsOutcomes) = (Self.selection, 1, false)
        search.budget = SearchBudget(rounds: .max)
    }

    /// Searches each problem with as many steps as its rollouts took; a tree without a finished episode then plays one to its end.
    ///
    /// - Parameter progress: Called after each round with the steps of all trees.
    /// - Throws: `WorkshopError.tooManyUnscorable`, `CancellationError`, or any error of the policy.
    nonisolated(nonsending) func explore(
        beside rollouts_P: [Exploration], showsHindsight: Bool, key: SeedTree, progress: (Int) -> Void = { _ in }
    ) async throws -> [Exploration] {
        let problems = rollouts_P.map { $0.episodes[0].problem }
        let limits = Dictionary(zip(problems.map(\.id), rollouts_P.map(\.steps)), uniquingKeysWith: max)
        var search = search
        search.stepLimit = { limits[$0.id] ?? 0 }
        let trees = try await search.trees(on: problems, key: key) {
            try await InteractionState(starting: $0, environment: family.environment(for: $0), policy: policy)
        } sample: {
            try await policy.sample(try $0.map { showsHindsight ? try requestWithHindsight($0) : $0.request }, options: options)
        } judge: {
            try await value.values(of: $0.map { $0.transcript() })
        } progress: {
            progress($0.reduce(0) { $0 + $1.steps })
        }
        let endings = try await endings(of: trees, key: key("ending"))
        let explored = trees.map { tree in
            let grown = [tree] + [endings[tree.nodes[0].state.problem.id]].compactMap(\.self), nodes = grown.flatMap(\.nodes)
            return Exploration(
                episodes: nodes.enumerated().compactMap {
                    $1.state.episode(origin: EpisodeOrigin(weightsHash: "", key: tree.key.key, member: $0))
                }, steps: grown.reduce(0) { $0 + $1.steps }, replayedSteps: nodes.reduce(0) { $0 + $1.draws * $1.state.steps.count })
        }
        var limit = UnscorableLimit()
        try family.verifier.confirm()
        try limit.count(explored.flatMap(\.episodes))
        try limit.finishEvaluation()
        return explored
    }

    /// The episode of each problem whose steps have the highest mean value, the first among equals; nil if none has a verdict.
    ///
    /// - Throws: `CancellationError`, or any error of the policy.
    func picks(from explored_P: [Exploration]) async throws -> [Episode?] {
        let candidates_P = explored_P.map { $0.episodes.filter { $0.verdict.reward != nil } }
        var values = try await value.values(of: candidates_P.joined().flatMap(\.stepTranscripts))[...]
        return candidates_P.map { candidates in
            let means = candidates.map { episode in
                let known = episode.policyTurns.compactMap { _ in values.removeFirst() }
                return known.isEmpty ? 0 : known.mean
            }
            return zip(candidates, means).max { $0.1 < $1.1 }?.0
        }
    }

    /// For each tree without a finished episode, a plain continuation of its path with the greatest sum of values.
    private func endings(of trees: [SearchTree<InteractionState>], key: SeedTree) async throws -> [Problem.ID: SearchTree<InteractionState>]
    {
        let states = trees.filter { $0.nodes.allSatisfy { $0.state.outcome == nil } }.map { tree in
            let sums = tree.nodes.indices.map { tree.path(to: $0).reduce(0) { $0 + (tree.nodes[$1].statistics.score ?? 0) } }
            return tree.nodes[sums.indices.max { sums[$0] < sums[$1] } ?? 0].state
        }
        var line = try JudgedSearch(in: family, by: policy)
        (line.width, line.budget) = (.fixed(1), SearchBudget(rounds: family.card.maximumTurns))
        let ended = try await line.trees(from: states, key: key) {
            try await policy.sample($0.map(\.request), options: options)
        } judge: {
            $0.map { _ in 0 }
        }
        return Dictionary(zip(states.map(\.problem.id), ended)) { first, _ in first }
    }

    /// A request whose prompt goes through the earlier tries at a state, as many as the context holds; they never enter the episode.
    private func requestWithHindsight(_ expansion: JudgedSearch.Expansion) throws -> SamplingRequest {
        var prompt = expansion.request.prompt
        for (state, score) in expansion.tried {
            guard let step = state.steps.last else { continue }
            let result = state.outcome == nil ? step.observation.withoutOuterSpace : "This ended the episode."
            let rating = score.map { "was rated \(Int(($0 * 100).rounded())) of 100, and " } ?? ""
            let feedback = "\(result)\nThis action \(rating)has been undone. Take another action in its place.\n"
            let longer = try prompt + step.turn.tokens + policy.followUp(to: feedback, isClosed: step.stopReason == .endOfText)
            if longer.count + options.maximumTokens <= policy.contextLength { prompt = longer }
        }
        return SamplingRequest(prompt: prompt, count: expansion.request.count, key: expansion.request.key)
    }
}

extension SWESearch.Exploration {
    /// Independent rollouts of one problem.
    init(rollouts: [Episode]) { self.init(episodes: rollouts, steps: rollouts.reduce(0) { $0 + $1.policyTurns.count }) }
}

/// A model's values of the last actions of transcripts, each of which it is asked about once.
final class ValueAgent: Sendable {
    private let read: @Sendable ([String]) async throws -> [Double?]
    private let known = Mutex<[String: Double?]>([:])

    /// The transcripts that are read in one call.
    private static let transcriptsTogether = 256

    /// An agent whose values, 0…1 or nil, `read` gives.
    init(read: @escaping @Sendable ([String]) async throws -> [Double?]) { self.read = read }

    /// An agent whose value is P(good) under a policy.
    convenience init(_ policy: any Policy, scoredBy source: any LogprobSource) {
        self.init { transcripts in
            try await source.probability(of: transcripts.map(LabelProbe.isGoodStep), by: policy).map { $0?.isFinite == true ? $0 : nil }
        }
    }

    /// The numbers of transcripts that were asked about, and of those that got no value.
    var counts: (asked: Int, unread: Int) { known.withLock { ($0.count, $0.values.count { $0 == nil }) } }

    /// The value of each transcript; nil if the model cannot read it.
    ///
    /// - Throws: `CancellationError`, or any error of the policy.
    func values(of transcripts: [String]) async throws -> [Double?] {
        let new = known.withLock { known in Set(transcripts).filter { known[$0] == nil } }.sorted()
        for start in stride(from: 0, to: new.count, by: Self.transcriptsTogether) {
            try Task.checkCancellation()
            let asked = Array(new[start...].prefix(Self.transcriptsTogether)), values = try await read(asked)
            known.withLock { $0.merge(zip(asked, values)) { first, _ in first } }
        }
        return known.withLock { known in transcripts.map { known[$0].flatMap(\.self) } }
    }
}

extension Episode {
    /// The episode up to each of its steps, as `InteractionState.transcript` shows it.
    fileprivate var stepTranscripts: [String] {
        let steps = turns.indices.filter { turns[$0].role == .policy }.map {
            (action: turns[$0].text ?? response, observation: turns.dropFirst($0 + 1).first?.text ?? "")
        }
        return steps.indices.map { FeedbackPrompts.transcript(prompt: turns[0].text ?? problem.prompt, turns: steps[...$0]) }
    }
}

/// Whether a search that the model's own values guide solves more than independent rollouts with as many steps.
struct SWESearchStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "an agent searches a tree of episodes by its own values of steps, before it commits to one"

    var card: StudyCard {
        StudyCard(
            slug: "swe-search", title: "SWE-Search", arxiv: "2410.20285",
            claim: [
                .clause(
                    "An agent solves more problems if it searches a tree of episodes by its own values of steps.",
                    by: "the tree beats rollouts", "the search pays"),
                .untested("Hindsight feedback improves the search.", because: "the base model cannot read it"),
                .untested("A debate picks the best finished episode.", because: "the base model cannot debate"),
            ],
            planned: [
                "The search beats independent rollouts with a discriminator by 3 points at equal steps of the environment.",
                "Success grows with the budget, feedback lowers the rate of repeated actions, and the discriminator gains half of what "
                    + "an oracle would.",
            ],
            departures: ["There is one budget and no feedback, and the oracle has no vote."], baselines: .nothingToTune,
            units: ["success over one rollout": .gain, "success by an oracle": .share, "steps": .number(smallestEffect: 1)],
            quantity: StudyQuantity("success", title: "sealed problems solved by the picked episode"), curves: [],
            notes: [
                "This shows nothing about software: the task is keydoor at level 3, whose steps the base model was taught to judge at "
                    + "levels 1 and 2.",
                "The tree of a problem may take as many steps as three rollouts took, and more only to finish its first episode. Returning "
                    + "to a state is free, as with the paper's snapshots.",
                "Both arms judge every step, and pick the episode of the highest mean value. Only 'success by an oracle' reads outcomes.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.08)
        ).comparing("swe-search", with: "rollouts").addingSeeds(upTo: 32)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("can tell its better episodes", "rollouts", on: "success over one rollout", weight: .presupposed),
            .exceeds("the tree beats rollouts", "swe-search", over: "rollouts", on: "success", weight: .core).needing(0.03),
            .isPositive("the search pays", "swe-search", on: "success over one rollout", weight: .required),
            .holdsUp("no more steps", "rollouts", against: "swe-search", on: "steps", within: 3, weight: .required),
            .exceeds("the tree finds more", "swe-search", over: "rollouts", on: "success by an oracle", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        [
            arm("rollouts", "plays three independent episodes, and picks one by its values", searches: false, scale),
            arm("swe-search", "grows a tree with as many steps, and picks an episode by its values", searches: true, scale),
        ]
    }

    private func arm(_ name: String, _ summary: String, searches: Bool, _ scale: StudyScale) -> StudyArm {
        let (family, count, samples) = (KeydoorFamily(), scale.pick(100, quick: 4), 3)
        let settings = ["method": name, "problems": "\(count)", "rollouts": "\(samples)"]
        return StudyArm(name, summary, budget: .own(because: "it is taught nothing"), settings: settings) { bench in
            let method = try SWESearch(
                in: family, by: bench.policy, options: bench.sampling(family, temperature: 1),
                value: ValueAgent(bench.policy, scoredBy: bench))
            let groups_P = try await bench.answers(to: count, of: family, levels: [3], samples: samples, stream: "seed \(bench.seed)")
            var explored_P = groups_P.map(SWESearch.Exploration.init(rollouts:))
            if searches {
                explored_P = try await method.explore(beside: explored_P, showsHindsight: false, key: SeedTree(root: bench.seed))
            }
            let success = try await method.picks(from: explored_P).compactMap(\.self).accuracy
            var measurements = Measurements()
            measurements["success"] = success
            measurements["success over one rollout"] = success - Array(groups_P.joined()).accuracy
            measurements["success by an oracle"] = explored_P.compactMap(\.hasRightEpisode).map { $0 ? 1.0 : 0 }.mean
            measurements["steps"] = explored_P.map { Double($0.steps) }.mean
            measurements.rest(onProblems: count)
            return measurements
        }
    }
}
