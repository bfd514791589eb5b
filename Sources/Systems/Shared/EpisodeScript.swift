import Autodidact
import Randomness

/// Given turns of a policy, which are taken from the start of a problem's episode.
struct EpisodeScript: Sendable {
    /// A turn, token for token, with the reason why it ended.
    typealias Move = (turn: Turn, stopReason: StopReason)

    let problem: Problem
    var moves: [Move]

    /// The script of the first `count` moves, followed by others.
    func prefix(_ count: Int, then others: [Move] = []) -> EpisodeScript {
        EpisodeScript(problem: problem, moves: moves.prefix(count) + others)
    }

    /// The state after the moves, or after as many as the episode lasts; close it if you abandon it.
    func play(in workshop: Workshop) async throws -> InteractionState {
        var state = try await workshop.start(problem)
        for move in moves where state.outcome == nil {
            state = try await state.after(move.turn, stopReason: move.stopReason, by: workshop.policy)
        }
        return state
    }
}

extension EpisodeScript {
    /// The script of an episode that a policy sampled with these options.
    init(_ episode: Episode, by policy: any Policy, options: SamplingOptions) {
        let moves = episode.policyTurns.map { turn -> Move in
            (turn, turn.tokens.count >= options.maximumTokens && turn.tokens.last != policy.endOfTurn ? .length : .endOfText)
        }
        self.init(problem: episode.problem, moves: moves)
    }
}

extension Workshop {
    /// The closed state after each script; such episodes are neither recorded nor counted.
    nonisolated func states(after scripts: [EpisodeScript]) async throws -> [InteractionState] {
        try await InteractionState.closed(scripts, atOnce: episodesAtOnce(of: scripts)) { try await $0.play(in: self) }
    }

    /// The final states of `count` episodes for each script, which begin with it and which the policy finishes.
    ///
    /// Their turns count as continuations.
    nonisolated func endings(
        after scripts: [EpisodeScript], count: Int, options: SamplingOptions, key: SeedTree
    ) async throws -> [[InteractionState]] {
        try await scripts.map { Array(repeating: $0, count: count) }.mapTogether { all in
            try await InteractionState.finished(all.count, atOnce: episodesAtOnce(of: all), turns: task.maximumTurns, by: policy) {
                try await all[$0].play(in: self)
            } sample: { open, turn in
                let requests = open.map { SamplingRequest(prompt: $0.state.tokens, count: 1, key: key("turn", turn, $0.index)) }
                return try await continuations(of: requests, options: options).compactMap(\.first)
            }
        }
    }

    private nonisolated func episodesAtOnce(of scripts: [EpisodeScript]) -> Int {
        family.episodesAtOnce(on: scripts.map(\.problem))
    }
}

extension InteractionState {
    /// A state with the number of its episode.
    typealias Numbered = (index: Int, state: InteractionState)

    /// The closed states of `count` episodes, each played from the state that `start` gives to its outcome or for `turns` turns.
    ///
    /// - Parameters:
    ///   - atOnce: The most episodes that are open at a time.
    ///   - sample: Returns the next action of each open episode, in order.
    nonisolated(nonsending) static func finished(
        _ count: Int, atOnce: Int, turns: Int, by policy: any Policy, start: @escaping @Sendable (Int) async throws -> InteractionState,
        sample: (_ open: [Numbered], _ turn: Int) async throws -> [Completion]
    ) async throws -> [InteractionState] {
        var finished: [InteractionState] = []
        while finished.count < count {
            var states: [Int: InteractionState] = [:]
            let batch = finished.count..<finished.count + min(atOnce, count - finished.count)
            do {
                try await update(&states, with: batch.map { ($0, $0) }, by: start)
                for turn in 0..<turns {
                    let open = states.filter { $1.outcome == nil }.sorted { $0.key < $1.key }.map { (index: $0, state: $1) }
                    if open.isEmpty { break }
                    let moves = zip(open, try await sample(open, turn)).map { ($0.index, (state: $0.state, action: $1)) }
                    try await update(&states, with: moves) { try await $0.state.after($0.action, by: policy) }
                }
            } catch {
                for state in states.values { await state.close() }
                throw error
            }
            for state in states.values { await state.close() }
            finished += batch.compactMap { states[$0] }
        }
        return finished
    }

    /// Plays all items concurrently, and stores each new state even if another fails, so that it can be closed.
    nonisolated(nonsending) private static func update<Item: Sendable>(
        _ states: inout [Int: InteractionState], with items: [(index: Int, item: Item)],
        by play: @escaping @Sendable (Item) async throws -> InteractionState
    ) async throws {
        let results = await withThrowingTaskGroup(of: Numbered.self) { tasks in
            for (index, item) in items { tasks.addTask { (index, try await play(item)) } }
            var results: [Result<Numbered, any Error>] = []
            while let result = await tasks.nextResult() { results.append(result) }
            return results
        }
        for case .success(let played) in results { states[played.index] = played.state }
        for case .failure(let error) in results { throw error }
        try Task.checkCancellation()  // a cancelled environment's verdict is invalid
    }
}
