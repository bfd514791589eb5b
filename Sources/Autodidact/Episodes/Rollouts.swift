package import Randomness

/// Produces judged episodes by repeating observe, sample, decode and act until every environment has ended.
///
/// Work is split into chunks, between which progress is reported and cancellation is checked. Chunking does not affect the result,
/// because every draw is keyed by its problem, sample number and turn. The episodes of a chunk advance in lockstep, so each turn is
/// one batch; those in external environments are left to `ConcurrentRollouts`.
package struct Rollouts: Sendable {
    private let policy: any Policy
    private let environment: @Sendable (Problem) -> any Environment
    private let maximumTurns: Int
    private let decoding: Decoding
    private let meter: PhaseMeter
    private let sampling: Phase
    private let verifying: Phase
    private let episodesPerChunk: Int
    private let watch: @Sendable (Verdict) throws -> Void
    /// Whether a prompt that leaves no room for a response counts as wrong, and is no error.
    private var admitsOverlong = false
    /// The greedy responses that the policy has given before, which are only judged; for greedy rollouts of one turn.
    package var known: [Problem.ID: Completion] = [:]

    /// Rollouts whose time is charged to the given phases.
    ///
    /// - Parameters:
    ///   - maximumTurns: An environment that has not ended by then is broken: the episode is unscorable.
    ///   - watch: Called with each episode's outcome as soon as it is known, in any order; an error that it throws ends the work.
    package init(
        policy: any Policy, environment: @escaping @Sendable (Problem) -> any Environment, maximumTurns: Int, meter: PhaseMeter,
        sampling: Phase = .sample, verifying: Phase = .verify, episodesPerChunk: Int = 1024, decoding: Decoding = Decoding(),
        watch: @escaping @Sendable (Verdict) throws -> Void = { _ in }
    ) {
        self.policy = policy
        self.environment = environment
        self.maximumTurns = maximumTurns
        self.decoding = decoding
        self.meter = meter
        self.sampling = sampling
        self.verifying = verifying
        self.episodesPerChunk = episodesPerChunk
        self.watch = watch
    }

    /// Rollouts that measure a policy on a task; if a user has given its problems, one that is too long for the policy counts as wrong.
    package init(
        evaluating policy: any Policy, on family: any TaskFamily, usage: PolicyUsage, decoding: Decoding, meter: PhaseMeter,
        watch: @escaping @Sendable (Verdict) throws -> Void = { _ in }
    ) {
        self.init(
            policy: policy, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: meter, sampling: .evaluate,
            verifying: .evaluate, decoding: decoding, watch: watch)
        admitsOverlong = family.innermost is any GivenTask
    }

    /// `count` episodes on each problem, in the order of the problems; `origins[i]` names the weights and draws of problem `i`.
    ///
    /// - Parameters:
    ///   - lastIsGreedy: Whether the last episode on each problem is the greedy one; only for tasks of one turn.
    ///   - progress: Called after each chunk with its episodes.
    /// - Throws: `RolloutError`, `CancellationError`, or any error of the policy or of `watch`.
    nonisolated(nonsending) package func episodes(
        on problems: [Problem], origins: [RolloutOrigin], count: Int, options: SamplingOptions, lastIsGreedy: Bool = false,
        progress: ([[Episode]]) throws -> Void = { _ in }
    ) async throws -> [[Episode]] {
        precondition(problems.count == origins.count && count > 0, "\(count) samples, \(origins.count) origins, \(problems.count) problems")
        var groups: [[Episode]] = []
        groups.reserveCapacity(problems.count)
        let episodesAtOnce = problems.first.flatMap { environment($0).episodesAtOnce }
        // External episodes are slow, so their progress is reported more often.
        let problemsPerChunk = max(1, min(episodesPerChunk, episodesAtOnce.map { 8 * $0 } ?? .max) / count)
        for start in stride(from: 0, to: problems.count, by: problemsPerChunk) {
            try Task.checkCancellation()
            let chunk = start..<min(start + problemsPerChunk, problems.count)
            let states =
                if let episodesAtOnce {
                    try await concurrentStates(
                        on: problems[chunk], origins: origins[chunk], count: count, options: options, atOnce: episodesAtOnce)
                } else {
                    try await states(
                        on: problems[chunk], origins: origins[chunk], count: count, options: options, lastIsGreedy: lastIsGreedy)
                }
            let made = episodes(of: states, origins: origins[chunk])
            try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
            try progress(made)
            groups += made
        }
        return groups
    }

    private func concurrentStates(
        on problems: ArraySlice<Problem>, origins: ArraySlice<RolloutOrigin>, count: Int, options: SamplingOptions, atOnce: Int
    ) async throws -> [[InteractionState]] {
        let orders = zip(problems, origins).flatMap { problem, origin in
            (0..<count).map { ConcurrentRollouts.Order(problem: problem, key: origin.key, member: $0) }
        }
        let rollouts = ConcurrentRollouts(
            policy: policy, environment: environment, episodesAtOnce: atOnce, maximumTurns: maximumTurns,
            didWait: { meter.charge(verifying) }, didSample: { meter.charge(sampling) }, watch: watch)
        let states = try await rollouts.states(of: orders, options: options)
        return stride(from: 0, to: states.count, by: count).map { Array(states[$0..<$0 + count]) }
    }

    private func states(
        on problems: ArraySlice<Problem>, origins: ArraySlice<RolloutOrigin>, count: Int, options: SamplingOptions, lastIsGreedy: Bool
    ) async throws -> [[InteractionState]] {
        var groups = try problems.map { Array(repeating: try initialState(of: $0), count: count) }
        let origins = Array(origins)
        let open = groups.indices.filter { groups[$0][0].outcome == nil }
        for turn in 0..<maximumTurns {
            let places = groups.indices.flatMap { group in groups[group].indices.map { (group: group, member: $0) } }
                .filter { groups[$0.group][$0.member].outcome == nil }
            if places.isEmpty { break }
            let completions =
                turn == 0
                ? try await firstTurns(
                    open.map { groups[$0] }, origins: open.map { origins[$0] }, options: options, lastIsGreedy: lastIsGreedy)
                : try await policy.nextTurns(
                    of: places.map { (groups[$0.group][$0.member], origins[$0.group].key("turn", turn, $0.member)) }, options: options)
            meter.charge(sampling)
            let taken = try await taking(completions, in: places.map { groups[$0.group][$0.member] })
            for (place, state) in zip(places, taken) { groups[place.group][place.member] = state }
            meter.charge(verifying)
        }
        return groups
    }

    private func initialState(of problem: Problem) throws -> InteractionState {
        do {
            return try InteractionState(problem, environment: environment(problem), policy: policy)
        } catch RolloutError.promptTooLong where admitsOverlong {
            return InteractionState(overlong: problem, environment: environment(problem), contextLength: policy.contextLength)
        }
    }

    private func episodes(of groups: [[InteractionState]], origins: ArraySlice<RolloutOrigin>) -> [[Episode]] {
        let endless = Verdict.unscorable(reason: "the environment did not end within \(maximumTurns) turns")
        return zip(groups, origins).map { group, origin in
            group.enumerated().compactMap { member, state in
                state.episode(
                    origin: EpisodeOrigin(weightsHash: origin.weightsHash, step: origin.step, key: origin.key.key, member: member),
                    orElse: endless)
            }
        }
    }

    /// One request for each problem, so that its samples share the prompt.
    private func firstTurns(
        _ groups: [[InteractionState]], origins: [RolloutOrigin], options: SamplingOptions, lastIsGreedy: Bool
    ) async throws -> [Completion] {
        precondition(known.isEmpty || options.temperature == 0, "only greedy responses are known in advance")
        let asked = zip(groups, origins).filter { group, _ in known[group[0].problem.id] == nil }
        let requests = asked.map { SamplingRequest(prompt: $0[0].prompt, count: $0.count, key: $1.key) }
        var drawn: ArraySlice<[Completion]> = []
        if !asked.isEmpty {
            drawn += try await decoding.completions(
                of: requests, asking: asked.map { $0.0[0].problem.question }, options: options, lastIsGreedy: lastIsGreedy, by: policy)
        }
        return try groups.flatMap { group -> [Completion] in
            let problem = group[0].problem.id
            let completions = known[problem].map { Array(repeating: $0, count: group.count) } ?? drawn.popFirst() ?? []
            guard completions.count == group.count else {
                throw RolloutError.wrongNumberOfCompletions(problem: problem, wanted: group.count, got: completions.count)
            }
            return completions
        }
    }

    /// Steps all environments concurrently, so that a batching verifier receives all responses together.
    private func taking(_ completions: [Completion], in episodes: [InteractionState]) async throws -> [InteractionState] {
        try await withThrowingTaskGroup(of: (index: Int, state: InteractionState).self) { [policy, watch] tasks in
            for (index, completion) in completions.enumerated() {
                let before = episodes[index]
                tasks.addTask {
                    let state = try await before.after(completion, by: policy)
                    try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
                    if let outcome = state.outcome { try watch(outcome) }
                    return (index, state)
                }
            }
            var states = episodes
            for try await (index, state) in tasks { states[index] = state }
            return states
        }
    }
}

/// A task whose problems a user has given, so that one which is too long for a model counts as wrong in an evaluation.
package protocol GivenTask: TaskFamily {}

/// The weights and the random stream of a rollout.
package struct RolloutOrigin: Sendable, Hashable {
    let weightsHash: String
    let step: Int
    let key: SeedTree

    /// Creates the origin of draws keyed by `key`, from the weights with this hash after `step` further optimiser steps.
    package init(weightsHash: String, step: Int = 0, key: SeedTree) {
        self.weightsHash = weightsHash
        self.step = step
        self.key = key
    }
}

/// An error that prevented a rollout.
public enum RolloutError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The prompt leaves no room for a response.
    case promptTooLong(problem: String, tokens: Int, contextLength: Int)
    /// The policy did not return the number of completions that was asked for.
    case wrongNumberOfCompletions(problem: String, wanted: Int, got: Int)

    /// Whether the choice of model or task is at fault, and not the policy's implementation.
    public var isOfInput: Bool {
        switch self {
        case .promptTooLong: true
        case .wrongNumberOfCompletions: false
        }
    }

    /// The error message.
    public var description: String {
        switch self {
        case .promptTooLong(let problem, let tokens, let contextLength):
            "the prompt of problem \(problem) has \(counted(tokens, "token")) and leaves no room for a response in a context of "
                + "\(contextLength); use a model with a longer context, or lower levels of the task"
        case .wrongNumberOfCompletions(let problem, let wanted, let got):
            "the policy returned \(got) completions for problem \(problem) instead of \(wanted)"
        }
    }
}
