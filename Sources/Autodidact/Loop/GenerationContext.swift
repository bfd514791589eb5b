import Randomness

/// The state that passes from one generation to the next in a run, a study or a comparison.
package struct GenerationContext: Sendable {
    package var teacher: (any Policy)?
    package var peers: [any TrainablePolicy] = []
    package var material: [SourcePassage] = []
    package var preferences: [GivenPreference] = []
    package var training = TrainingSettings()
    /// The snapshot from which the policy's latest training started; nil stands for the base.
    package var previous: PolicySnapshot?
    /// The mean length of the last generation's episodes, in tokens; nil if unknown.
    package var earlierLength: Double?
    /// The companion that was last added in each role.
    package private(set) var companions: [String: CompanionState] = [:]
    private var history: [[Episode]] = []
    /// A run reads its history, previous snapshot and companions from its ledger on demand; nil if they are held in memory.
    private var run: (loop: ImprovementLoop, standing: CommittedState)?

    /// The context before the first generation, held in memory.
    package init() {}

    /// The context of a run at a committed state.
    init(of loop: ImprovementLoop, after standing: CommittedState) {
        teacher = loop.teacher
        peers = loop.peers
        material = loop.material
        preferences = loop.preferences
        training = loop.settings.training
        earlierLength = standing.metrics.meanLength
        run = (loop: loop, standing: standing)
    }

    /// Makes the workshop of the next generation, for a policy that is at the state `start`.
    ///
    /// - Throws: The error of the policy or of a peer in encoding a prompt.
    package func workshop(
        for recipe: any Recipe, on family: any TaskFamily, levels: [Int], policy: any TrainablePolicy, start: PolicySnapshot,
        base: PolicySnapshot, seed: UInt64, evaluationProblems: [Problem], meter: PhaseMeter,
        events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
    ) async throws -> Workshop {
        let number = (run?.standing.generations ?? history.count) + 1
        let root = SeedTree(root: seed)
        let workshop = try Workshop(
            policy: policy, generation: number, seed: root("generation", number), run: root, family: family, levels: levels, start: start,
            base: base, budget: recipe.budget(ofGeneration: number, stepsPerEpisode: 1), evaluationProblems: evaluationProblems,
            preferences: preferences, protecting: run?.loop.protected ?? [], usage: recipe.usage(of: family),
            history: { try await self.episodes(of: $0) }, previous: { try await self.previousSnapshot() }, earlierLength: earlierLength,
            training: training, timeBudget: run?.loop.timeBudget, meter: meter, events: events)
        await workshop.equip(companions: shelf, teacher: teacher)
        try await workshop.equip(peers: peers, material: material)
        return workshop
    }

    /// Adds a finished generation to a context that is held in memory.
    package mutating func add(_ episodes: [Episode], companions kept: [CompanionState]) {
        history.append(episodes)
        for state in kept { companions[state.companion.role] = state }
    }

    private func episodes(of number: Int) async throws -> [Episode] {
        guard let run else { return history[number - 1] }
        // Generations that were rolled back by hand or failed a safety check supply no training data.
        return run.standing.line.reusableGenerations.contains(number) ? try await run.loop.ledger.episodes(of: number) : []
    }

    private func previousSnapshot() async throws -> PolicySnapshot? {
        guard let run else { return previous }
        return try await run.loop.ledger.previousIncumbent()
    }

    private var shelf: CompanionShelf {
        guard let run else { return CompanionShelf(Array(companions.values)) }
        return CompanionShelf(run.standing.companions) { [ledger = run.loop.ledger] in try await ledger.snapshot(of: $0) }
    }
}
