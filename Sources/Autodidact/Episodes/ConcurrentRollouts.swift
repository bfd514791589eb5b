import Randomness

/// Plays episodes whose environments run outside the process, a limited number at a time, and samples their turns in batches.
///
/// A batch is sampled once nearly all running episodes wait for the policy, or if the others have stalled: they may be slow, or wait
/// for a lock that a waiting episode holds. Draws are keyed by problem, sample and turn, so the composition of batches changes no result.
struct ConcurrentRollouts: Sendable {
    /// An episode to play.
    struct Order: Sendable {
        let problem: Problem
        let key: SeedTree
        let member: Int
    }

    private typealias Progress = (index: Int, state: InteractionState)

    private enum Event {
        case progress(Int, InteractionState)
        /// The end of a pause that began after so many events of progress.
        case pause(Int)
    }

    /// The time without progress after which running episodes count as stalled.
    private static let patience = Duration.milliseconds(250)

    let policy: any Policy
    let environment: @Sendable (Problem) -> any Environment
    let episodesAtOnce: Int
    let maximumTurns: Int
    /// Called after each wait for environments, and after each batch.
    let didWait: @Sendable () -> Void, didSample: @Sendable () -> Void
    let watch: @Sendable (Verdict) throws -> Void

    /// The final state of each episode, in order; every environment is closed when this returns or throws.
    func states(of orders: [Order], options: SamplingOptions) async throws -> [InteractionState] {
        try await withThrowingTaskGroup(of: Event.self) { tasks in
            var (finished, waiting) = ([Progress](), [Progress]())
            var (started, busy, progress) = (0, 0, 0)
            var (isPausing, hasStalled) = (false, false)
            do {
                while finished.count < orders.count {
                    while started < orders.count && busy + waiting.count < episodesAtOnce {
                        let (index, problem) = (started, orders[started].problem)
                        tasks.addTask {
                            .progress(
                                index, try await InteractionState(starting: problem, environment: environment(problem), policy: policy))
                        }
                        (started, busy) = (started + 1, busy + 1)
                    }
                    if waiting.count > 7 * busy || hasStalled {
                        didWait()
                        waiting.sort { $0.index < $1.index }
                        let completions = try await sample(waiting, of: orders, options: options)
                        didSample()
                        for (episode, completion) in zip(waiting, completions) {
                            tasks.addTask { .progress(episode.index, try await episode.state.after(completion, by: policy)) }
                        }
                        (busy, waiting, hasStalled) = (busy + waiting.count, [], false)
                        continue
                    }
                    if !waiting.isEmpty && !isPausing {
                        tasks.addTask { [progress] in
                            try await Task.sleep(for: Self.patience)
                            return .pause(progress)
                        }
                        isPausing = true
                    }
                    switch try await tasks.next() {
                    case .pause(let earlier): (isPausing, hasStalled) = (false, earlier == progress && !waiting.isEmpty)
                    case .progress(let index, let state):
                        (busy, progress) = (busy - 1, progress + 1)
                        let isOver = state.outcome != nil || state.steps.count >= maximumTurns
                        if isOver { finished.append((index, state)) } else { waiting.append((index, state)) }
                        if isOver && state.outcome == nil { await state.close() }
                        try Task.checkCancellation()  // a cancelled environment's verdict is invalid
                        if let outcome = state.outcome { try watch(outcome) }
                    case nil: preconditionFailure("an unfinished episode is neither running nor waiting")
                    }
                }
            } catch {
                tasks.cancelAll()
                while let result = await tasks.nextResult() {
                    if case .success(.progress(let index, let state)) = result { waiting.append((index, state)) }
                }
                for episode in waiting { await episode.state.close() }
                throw error
            }
            tasks.cancelAll()  // only a pause can be left
            didWait()
            return finished.sorted { $0.index < $1.index }.map(\.state)
        }
    }

    private func sample(_ waiting: [Progress], of orders: [Order], options: SamplingOptions) async throws -> [Completion] {
        try await policy.nextTurns(
            of: waiting.map { ($0.state, orders[$0.index].key("turn", $0.state.steps.count, orders[$0.index].member)) }, options: options)
    }
}

/// A policy whose sampler can follow a grammar.
package protocol GrammarPolicy: Policy {
    /// The model's syntax of tool calls; nil if it has none.
    var toolCallForm: ToolCallForm? { get }

    /// As `sample(_:options:)`; the completions of `requests[i]` follow `constraints[i]`.
    func sample(_ requests: [SamplingRequest], options: SamplingOptions, following constraints: [TextConstraint]) async throws
        -> [[Completion]]
}

extension Policy {
    /// The next turn of each episode, within the limits of its pending call; calls with equal limits share a batch.
    ///
    /// - Throws: `RolloutError.wrongNumberOfCompletions`, or any error of the policy.
    func nextTurns(of episodes: [(state: InteractionState, key: SeedTree)], options: SamplingOptions) async throws -> [Completion] {
        let guided = self as? any GrammarPolicy
        let constraints = try episodes.map { episode in try guided.flatMap { try episode.state.pendingCall?.constraint?($0.toolCallForm) } }
        let limits = episodes.map { $0.state.pendingCall?.limiting(options) ?? options }
        var (turns, open) = ([Int: Completion](), Array(episodes.indices))
        while let first = open.first {
            let batch = open.filter { limits[$0] == limits[first] && (constraints[$0] == nil) == (constraints[first] == nil) }
            let requests = batch.map { SamplingRequest(prompt: episodes[$0].state.tokens, count: 1, key: episodes[$0].key) }
            let completions =
                if let guided, constraints[first] != nil {
                    try await guided.sample(requests, options: limits[first], following: batch.compactMap { constraints[$0] })
                } else {
                    try await sample(requests, options: limits[first])
                }
            for (place, index) in batch.enumerated() {
                guard place < completions.count, let completion = completions[place].first else {
                    throw RolloutError.wrongNumberOfCompletions(problem: episodes[index].state.problem.id, wanted: 1, got: 0)
                }
                turns[index] = completion
            }
            open.removeAll { turns[$0] != nil }
        }
        return episodes.indices.compactMap { turns[$0] }
    }
}
