import Networks
import Randomness
import Tensors
import Texts

/// One step of a logged episode.
struct LoggedTransition: Sendable, Hashable {
    var observation: [Float]
    var action: [Float]
    var reward: Float
    var next: [Float]
    /// Whether the task ended, so that the next observation has no value; false at a time limit.
    var isTerminal: Bool
}

/// Transitions as tensors [rows, …].
struct TransitionBatch {
    let observations: Tensor
    let actions: Tensor
    let next: Tensor
    var rewards: [Float]
    /// 0 after a terminal step, else 1.
    var continues: [Float]

    /// A batch of at least one transition.
    init(_ steps: [LoggedTransition]) {
        observations = Tensor(rows: steps.map(\.observation))
        actions = Tensor(rows: steps.map(\.action))
        next = Tensor(rows: steps.map(\.next))
        (rewards, continues) = (steps.map(\.reward), steps.map { $0.isTerminal ? 0 : 1 })
    }

    /// Transitions drawn with replacement.
    init(_ count: Int, of steps: [LoggedTransition], using generator: inout KeyedGenerator) {
        self.init(generator.indices(count, below: steps.count).map { steps[$0] })
    }

    /// The one-step targets r + γ V(s′).
    func targets(nextValues: [Float], discount: Float) -> [Float] {
        rewards.indices.map { rewards[$0] + discount * continues[$0] * nextValues[$0] }
    }
}

/// Episodes to learn from: observations are standardised, actions lie in −1…1, and the rewards' mean magnitude is 1.
struct TransitionLog: Sendable {
    let inputs: ColumnScales
    /// The range of the logged actions.
    let actions: ColumnScales
    /// The reward that became 1.
    let rewardScale: Float
    /// The steps of all episodes, in order.
    let steps: [LoggedTransition]
    /// For each step, the index of the last one of its episode.
    let ends: [Int]

    /// Scales episodes that are in the user's units; there must be at least one step.
    init(_ episodes: [[LoggedTransition]], observationNames: [String], actionNames: [String]) {
        let all = Array(episodes.joined())
        let bounds = actionNames.indices.map { column in
            all.reduce((low: Float.infinity, high: -Float.infinity)) { (min($0.low, $1.action[column]), max($0.high, $1.action[column])) }
        }
        let inputs = ColumnScales(names: observationNames, rows: all.map(\.observation))
        let actions = ColumnScales(
            names: actionNames, centers: bounds.map { ($0.low + $0.high) / 2 }, scales: bounds.map { max(($0.high - $0.low) / 2, 1e-20) })
        let magnitude = Float(all.reduce(0) { $0 + Double(abs($1.reward)) } / Double(all.count))
        let rewardScale = magnitude > 1e-30 ? magnitude : 1
        (self.inputs, self.actions, self.rewardScale) = (inputs, actions, rewardScale)
        steps = all.map {
            LoggedTransition(
                observation: inputs.standardized($0.observation), action: actions.standardized($0.action), reward: $0.reward / rewardScale,
                next: inputs.standardized($0.next), isTerminal: $0.isTerminal)
        }
        ends = episodes.reduce(into: []) { $0 += repeatElement($0.count + $1.count - 1, count: $1.count) }
    }
}

/// A user's table of transitions, split into episodes for training and held-out ones.
struct TransitionTable {
    static let observation = ColumnRole("observation", "the numbers before the action", usual: observationNames)
    static let action = ColumnRole("action", "the continuous action", usual: ["action", "actions", "act"])
    static let reward = ColumnRole("reward", "the reward of the action", usual: ["reward", "rewards", "rew"])
    static let next = ColumnRole(
        "next", "the observation after the action; by default that of the episode's next row",
        usual: observationNames.flatMap { ["next_\($0)", "\($0)_next", "next\($0)"] })
    static let done = ColumnRole(
        "done", "1 if the task ended with this step",
        usual: ["terminated", "terminal", "terminals", "termination", "terminations", "done", "dones"])
    static let truncated = ColumnRole(
        "truncated", "1 if a time limit ended the episode", usual: ["truncated", "truncation", "truncations", "timeout", "timeouts"])
    static let episode = ColumnRole("episode", "the name of the episode", usual: ["episode", "episode_id", "episode_index", "trajectory"])
    private static let observationNames = ["observation", "observations", "obs", "state", "states"]

    let training: TransitionLog
    /// Episodes or blocks of rows, in the user's units.
    let heldOut: [[LoggedTransition]]
    /// Sentences on how the table was read and split.
    private(set) var notes: [String] = []

    /// Reads and checks a table, and holds out a fifth of its episodes.
    init(_ input: FitInput, readsRewards: Bool) throws(NumberError) {
        let table = input.table, observed = try input.columns(Self.observation), acted = try input.columns(Self.action)
        let following = try input.optionalColumns(Self.next)
        guard following.isEmpty || following.count == observed.count else {
            throw NumberError(
                "\(table.name) has \(observed.count) columns for 'observation' and \(following.count) for 'next'; "
                    + "name equally many with --columns next=NAME,NAME")
        }
        if let twice = (acted + following).first(where: observed.contains) ?? acted.first(where: following.contains) {
            throw NumberError("\(table.name): column '\(twice.shown)' has two roles; give it one with --columns ROLE=NAME")
        }
        var episodes = try Self.episodes(input, observed: observed, acted: acted, following: following, readsRewards: readsRewards)
        let count = episodes.reduce(0) { $0 + $1.count }
        guard count >= 100 else {
            throw NumberError("\(table.name) has \(count) of the 100 transitions that training and a held-out test need; add rows")
        }
        if following.isEmpty { notes.append("The table has no next observations, so each is taken from the episode's next row.") }
        if episodes.count < 10 || episodes.contains(where: { $0.count > count / 4 }) {
            let length = count / 20
            episodes = episodes.flatMap { steps in stride(from: 0, to: steps.count, by: length).map { Array(steps[$0...].prefix(length)) } }
            notes.append("The log has few or very long episodes, so blocks of up to \(length) rows stand for episodes; they are related.")
        }
        var generator = input.seed("split").generator
        episodes.shuffle(using: &generator)
        heldOut = Array(episodes.prefix(episodes.count / 5))
        training = TransitionLog(Array(episodes.dropFirst(heldOut.count)), observationNames: observed, actionNames: acted)
        for names in [observed, following] where !names.isEmpty {
            _ = try ColumnScales(names: names, centers: training.inputs.centers, scales: training.inputs.scales).standardized(table)
        }
        notes.append("\(heldOut.count) of \(episodes.count) episodes are held out at random; training has \(training.steps.count) steps.")
        if episodes.joined().allSatisfy({ $0.action.allSatisfy { $0 == $0.rounded() } }) {
            notes.append("All logged actions are whole numbers, but they are treated as continuous: the policy gives values between them.")
        }
    }

    /// The episodes of a table; one ends at a flag, at a new name, or if the next row does not begin with its next observation.
    static func episodes(
        _ input: FitInput, observed: [String], acted: [String], following: [String], readsRewards: Bool
    ) throws(NumberError) -> [[LoggedTransition]] {
        let table = input.table, observations = try table.numbers(observed), actions = try table.numbers(acted)
        let nexts = following.isEmpty ? nil : try table.numbers(following)
        // A large final reward among small ones is no outlier.
        let rewards = readsRewards ? try table.numbers([input.column(reward)], in: -NumberTable.limit...NumberTable.limit) : nil
        let isDone = try flags(done, in: input), isCut = try flags(truncated, in: input)
        let names = try input.optionalColumns(episode).isEmpty ? nil : table.labels(input.column(episode))
        guard nexts != nil || isDone != nil || isCut != nil || names != nil else {
            throw NumberError(
                "\(table.name) has neither next observations nor ends of episodes; name a column with --columns next=NAME, done=NAME or "
                    + "episode=NAME")
        }
        var begun: Set<String> = []
        for (row, name) in (names ?? []).enumerated() where (row == 0 || names?[row - 1] != name) && !begun.insert(name).inserted {
            throw table.fault(
                row: row, column: try input.column(episode),
                "episode '\(name.shown)' continues after another; sort the rows by episode, then by time")
        }
        var episodes: [[LoggedTransition]] = [[]]
        for row in observations.indices {
            // Many logs also set `done` at a time limit.
            let isTerminal = isDone?[row] == true && isCut?[row] != true
            var isLast = isTerminal || isCut?[row] == true || row + 1 == table.count || names?[row] != names?[row + 1]
            if let nexts, !isLast { isLast = zip(nexts[row], observations[row + 1]).contains { abs($0 - $1) > 1e-5 * abs($0) } }
            // A terminal step teaches its reward without a next observation; any other last step without one teaches nothing.
            if let next = nexts?[row] ?? (isLast ? (isTerminal && readsRewards ? observations[row] : nil) : observations[row + 1]) {
                episodes[episodes.count - 1].append(
                    LoggedTransition(
                        observation: observations[row], action: actions[row], reward: rewards?[row][0] ?? 0, next: next,
                        isTerminal: isTerminal))
            }
            if isLast { episodes.append([]) }
        }
        return episodes.filter { !$0.isEmpty }
    }

    private static func flags(_ role: ColumnRole, in input: FitInput) throws(NumberError) -> [Bool]? {
        if try input.optionalColumns(role).isEmpty { return nil }
        let column = try input.column(role)
        let values = try input.table.numbers([column]).map { $0[0] }
        return try input.flags(values, of: column)
    }
}

extension [LoggedTransition] {
    /// The observations of an episode, from the first to the last.
    var visited: [[Float]] { prefix(1).map(\.observation) + map(\.next) }
}
