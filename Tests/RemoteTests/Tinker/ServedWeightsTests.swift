import Autodidact
import Randomness
import Synchronization
import TestSupport
import Testing

@testable import Remote

@Suite("Sampler and trainer")
struct ServedWeightsTests {
    private func sample(_ policy: TinkerPolicy, count: Int = 4) async throws -> [Completion] {
        let request = SamplingRequest(prompt: try policy.encode("1A"), count: count, key: SeedTree(root: 5))
        return try await policy.sample([request], options: SamplingOptions(maximumTokens: 4))[0]
    }

    private func learn(_ policy: TinkerPolicy, rate: Float = 1) async throws {
        let sequence = TrainingSequence(context: try policy.encode("1A"), targets: try policy.encode("a"))
        try await learn(policy, sequence, rate: rate)
    }

    private func learn(_ policy: TinkerPolicy, _ sequence: TrainingSequence, rate: Float) async throws {
        let batch = TrainingBatch([sequence])
        _ = try await policy.accumulateGradients(batch, objective: SupervisedFineTuning())
        _ = try await policy.optimizerStep(OptimizerParameters(learningRate: rate))
    }

    @Test("weights are pushed once, and again after a step or a restored state")
    func pushes() async throws {
        let world = FakeWorld()
        let policy = try await world.policy()
        func pushed() -> Int { world.faults.log.count { $0 == SaveWeightsForSampler.path } }
        world.faults.plan([])
        let start = try await policy.snapshot()
        for _ in 0..<2 { _ = try await sample(policy) }
        #expect(pushed() == 1)
        try await learn(policy)
        for _ in 0..<2 { _ = try await sample(policy) }
        #expect(pushed() == 2)
        try await policy.restore(start)
        _ = try await sample(policy)
        #expect(pushed() == 3)
    }

    @Test("a push whose answer was lost is found again")
    func lostPush() async throws {
        let world = FakeWorld()
        let policy = try await world.policy()
        world.faults.plan([Fault(path: SaveWeightsForSampler.path, kind: .cutAfter), Fault(path: SaveWeights.path, kind: .cutAfter)])
        #expect(try await sample(policy).count == 4)
        let saved = try await policy.snapshot()
        try await learn(policy)
        try await policy.restore(saved)
    }

    @Test("a sampler that serves old weights is found out", arguments: [FakeTraits.Prompts.fromFirst, .fromSecond, .never])
    func stale(prompts: FakeTraits.Prompts) async throws {
        var traits = FakeTraits.plain
        (traits.servesFirstPush, traits.prompts) = (true, prompts)
        let policy = try await FakeWorld(traits).policy()
        _ = try await sample(policy)
        try await learn(policy)
        let error = await #expect(throws: TinkerError.self) { try await sample(policy) }
        switch error {
        case .staleSampler: break
        // Without logprobs of prompts the first completions may show it.
        case .mismatch where prompts == .never: break
        default: Issue.record("\(String(describing: error))")
        }
    }

    @Test("a sampler that goes on serving what was learned before a state was restored is found out", arguments: [true, false])
    func staleAfterRestore(learnsAgain: Bool) async throws {
        var traits = FakeTraits.plain
        traits.servesFirstPush = true
        let policy = try await FakeWorld(traits).policy(TinkerOptions(mismatch: MismatchLimits(action: .show)))
        let start = try await policy.snapshot()
        // Far less than 1 nat, which is allowed.
        try await learn(policy, rate: 0.1)
        _ = try await sample(policy)
        try await policy.restore(start)
        if learnsAgain { try await learn(policy, rate: 0.01) }
        let error = await #expect(throws: TinkerError.self) { try await sample(policy) }
        guard case .staleSampler = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test("a sampler that tells nothing of prompts is known by what it draws, however small the steps are", arguments: [true, false])
    func draws(isStale: Bool) async throws {
        var traits = FakeTraits.plain
        (traits.prompts, traits.servesFirstPush) = (.never, isStale)
        let policy = try await FakeWorld(traits).policy(TinkerOptions(mismatch: MismatchLimits(action: .show)))
        // What the fixed request draws after.
        let context = Array(try Fingerprint(of: BigramText()).tokens.suffix(1))
        func goOn() async throws {
            for _ in 0..<20 {
                _ = try await sample(policy, count: 1)
                try await learn(policy, TrainingSequence(context: context, targets: [BigramTable.end]), rate: 0.05)
            }
        }
        guard isStale else { return try await goOn() }
        let error = await #expect(throws: TinkerError.self) { try await goOn() }
        guard case .staleSampler = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test("draws are old where the trainer has moved and the sampler has not")
    func findings() {
        func draws(_ tokens: [TokenID], sampler: Float, trainer: Float) -> SamplerEvidence {
            SamplerEvidence(tokens: [tokens], sampler: tokens.map { _ in sampler }, trainer: tokens.map { _ in trainer })
        }
        let first = draws([1, 2], sampler: -1.25, trainer: -1)
        #expect(draws([1, 2], sampler: -1.25, trainer: -1.5).compared(with: first) == .stale(0.5))
        #expect(draws([1, 2], sampler: -1.75, trainer: -1.5).compared(with: first) == .new)
        #expect(draws([1, 3], sampler: -1.25, trainer: -1.5).compared(with: first) == .new)
        #expect(draws([1, 2], sampler: -1.25, trainer: -1.005).compared(with: first) == .undecided)
    }

    @Test("their disagreement is read once for each push, on as many completions as wanted")
    func readings() async throws {
        var traits = FakeTraits.plain
        traits.samplerShift = 0.01
        let readings = Mutex<[MismatchReading]>([])
        let policy = try await FakeWorld(traits).policy(TinkerOptions(comparedCompletions: 2)) { reading in
            readings.withLock { $0.append(reading) }
        }
        let first = try await sample(policy)
        _ = try await sample(policy)
        let seen = readings.withLock { $0 }
        #expect(seen.count == 1 && seen[0].tokens == first.prefix(2).reduce(0) { $0 + $1.tokens.count })
        #expect(abs(seen[0].meanAbsolute - 0.01) < 1e-4 && seen[0].k3 > 0 && seen[0].k3 < 1e-4)
        try await learn(policy)
        _ = try await sample(policy)
        #expect(readings.withLock { $0.count } == 2)
    }

    @Test("the readings since they were last taken are a generation's figures, by the names that are explained")
    func figures() async throws {
        var traits = FakeTraits.plain
        traits.samplerShift = 0.01
        let policy = try await FakeWorld(traits).policy()
        #expect(await policy.takeReadings().isEmpty)
        for _ in 0..<2 {
            _ = try await sample(policy)
            try await learn(policy)
        }
        let figures = await policy.takeReadings()
        #expect(Set(figures.keys) == Set(MetricCard.served.map(\.name)))
        #expect(abs((figures["mismatch/mean"] ?? 0) - 0.01) < 1e-4 && abs((figures["mismatch/largest"] ?? 0) - 0.01) < 1e-4)
        #expect(await policy.takeReadings().isEmpty)
    }

    @Test("a sampler in a coarse format is not taken for one of old weights, however small the steps are", arguments: [1e-4, 1e-2])
    func coarse(learningRate: Float) async throws {
        var traits = FakeTraits.plain
        traits.samplerShift = -0.3
        let policy = try await FakeWorld(traits).policy(TinkerOptions(mismatch: MismatchLimits(action: .show)))
        for _ in 0..<3 {
            _ = try await sample(policy)
            // A sampler of the current weights differs from the trainer by its shift alone.
            let figures = await policy.takeReadings()
            #expect(abs(try #require(figures["mismatch/mean"]) - 0.3) < 1e-4)
            #expect(abs(try #require(figures["mismatch/largest"]) - 0.3) < 1e-4)
            for _ in 0..<3 { try await learn(policy, rate: learningRate) }
        }
    }

    @Test("a sampler of old weights is found out after many small steps too")
    func staleBySmallSteps() async throws {
        var traits = FakeTraits.plain
        traits.servesFirstPush = true
        let policy = try await FakeWorld(traits).policy(TinkerOptions(mismatch: MismatchLimits(action: .show)))
        _ = try await sample(policy)
        for _ in 0..<20 { try await learn(policy, rate: 1e-3) }
        let error = await #expect(throws: TinkerError.self) { try await sample(policy) }
        #expect(error?.description.contains("does not serve the weights") == true)
    }

    @Test("beyond the limits the run stops, is shown, or trains with ratios that are bounded", arguments: MismatchLimits.Action.allCases)
    func limits(action: MismatchLimits.Action) async throws {
        var traits = FakeTraits.plain
        // Beyond a truncation of 2, below which nothing is moved: ln 2 = 0.693.
        traits.samplerShift = -0.9
        let limits = MismatchLimits(action: action)
        let policy = try await FakeWorld(traits).policy(TinkerOptions(mismatch: limits, comparedCompletions: 1))
        if action == .stop {
            for _ in 0..<2 {
                let error = await #expect(throws: TinkerError.self) { try await sample(policy) }
                #expect(error?.description.contains("truncated importance weights") == true)
            }
            return
        }
        let completions = try await sample(policy)
        let sequences = completions.map { ScoredSequence(context: [1, 10], targets: $0.tokens) }
        let trainer = try await policy.logprobs(of: sequences)
        for (completion, trained) in zip(completions, trainer) {
            for (recorded, own) in zip(completion.logprobs.values, trained.values) {
                #expect(abs(own - recorded - (action == .show ? 0.9 : 0.6931)) < 1e-3)
            }
        }
    }

    @Test("readings of two sets of tokens merge into that of both")
    func merged() {
        let first = MismatchReading(sampler: [-1, -2], trainer: [-1.5, -2])
        let second = MismatchReading(sampler: [-3], trainer: [-2])
        let both = MismatchReading(sampler: [-1, -2, -3], trainer: [-1.5, -2, -2])
        let merged = first.merged(with: second)
        #expect(merged.tokens == 3 && merged.maximum == 1 && abs(merged.meanAbsolute - both.meanAbsolute) < 1e-9)
        #expect(abs(merged.k3 - both.k3) < 1e-9 && first.merged(with: .none) == first && MismatchReading.none.merged(with: first) == first)
        #expect(MismatchLimits().arePassed(by: MismatchReading(sampler: [.nan], trainer: [0])))
        #expect(!MismatchLimits().arePassed(by: .none))
    }
}
