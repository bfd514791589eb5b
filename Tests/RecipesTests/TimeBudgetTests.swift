import Autodidact
import Randomness
import Synchronization
import Systems
import TestSupport
import Testing
import Texts

extension BudgetCase {
    static let annealed: [BudgetCase] = [
        BudgetCase(SFT.self, "few problems") { ($0.problems, $0.steps) = (20, 6) },
        BudgetCase(OnlineRFT.self, "with replay") { ($0.steps, $0.problemsPerStep, $0.replayedPerStep) = (3, 8, 2) },
        BudgetCase(PseudoLabels.self, "by vote") { ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (3, 60, 3) },
    ]
}

@Suite("Runs under a time budget")
struct TimeBudgetTests {
    private static let settings = RunSettings(
        generations: 1, evaluation: evaluation, safety: .withoutCollapseAlarms)

    private static var evaluation: EvaluationSettings {
        var settings = EvaluationSettings(problems: 200, samplesPerProblem: 2, sealedProblems: 0)
        settings.stopsEarly = true
        return settings
    }

    private static func sft(_ counts: [String: Int] = [:], rate: Float = 0.05) -> SFT {
        SFT(
            settings: SFT.Settings().with {
                ($0.problems, $0.learningRate, $0.steps) = (100, rate, counts["recipe.steps"] ?? 1_000)
                ($0.decaySteps, $0.stopAfter) = (counts["recipe.decaySteps"] ?? 0, counts["recipe.stopAfter"] ?? 0)
            })
    }

    /// Runs a recipe; the clock advances with each optimiser step by `pace(step)` seconds.
    private static func run(
        _ recipe: any Recipe, clock: ManualClock = ManualClock(), budget: TimeBudget? = nil, settings: RunSettings = settings,
        ledger: MemoryLedger = MemoryLedger(), policy: ScriptedPolicy = ScriptedPolicy(),
        pace: @escaping @Sendable (Int) -> Double = { _ in 1 }
    ) async throws -> RunSummary {
        let steps = Mutex(0)
        var loop = ImprovementLoop(
            recipe: recipe, family: LetterTask(), policy: policy, settings: settings, ledger: ledger, clock: clock
        ) {
            guard case .progress(.train, _, _, _) = $0 else { return }
            clock.advance(
                by: .seconds(
                    pace(
                        steps.withLock { count in
                            defer { count += 1 }; return count
                        })))
        }
        loop.timeBudget = budget
        return try await loop.run(named: "run")
    }

    @Test("training fills the time, and the recorded counts repeat it bit for bit without a clock")
    func counts() async throws {
        let clock = ManualClock(), budget = TimeBudget(training: 50, evaluation: 10, clock: clock)
        let timed = try await Self.run(Self.sft(), clock: clock, budget: budget)
        #expect(budget.counts == ["recipe.steps": 50, "recipe.decaySteps": 34])
        #expect(timed.before.weightsHash != timed.weightsHash)
        #expect(try await Self.run(Self.sft(budget.counts)).weightsHash == timed.weightsHash)
    }

    @Test("the manifest holds the counts that the clock decided")
    func manifest() async throws {
        let clock = ManualClock(), ledger = MemoryLedger(fault: .init(call: 2, takesEffect: false))
        await #expect(throws: MemoryLedger.Fault.self) {
            try await Self.run(Self.sft(), clock: clock, budget: TimeBudget(training: 50, evaluation: 10, clock: clock), ledger: ledger)
        }
        let recorded = try await ledger.resumePoint().manifest.settings
        #expect(recorded.contains(#""steps":50"#) && recorded.contains(#""decaySteps":34"#), "\(recorded)")
    }

    @Test("a machine that slows down still ends in time")
    func slowdown() async throws {
        let clock = ManualClock(), budget = TimeBudget(training: 50, evaluation: 10, clock: clock)
        let timed = try await Self.run(Self.sft(), clock: clock, budget: budget) { $0 < 20 ? 1 : 3 }
        #expect(budget.counts["recipe.stopAfter"] != nil && clock.monotonic() <= .seconds(55))
        #expect(try await Self.run(Self.sft(budget.counts)).weightsHash == timed.weightsHash)
    }

    @Test("training that goes on from a checkpoint ends with the weights of training that was not interrupted")
    func checkpoints() async throws {
        let clock = ManualClock(), saved = Mutex([TimeBudget.Checkpoint]())
        let budget = TimeBudget(training: 90, evaluation: 10, clock: clock) { checkpoint in saved.withLock { $0.append(checkpoint) } }
        let whole = try await Self.run(Self.sft(rate: 0.02), clock: clock, budget: budget)
        #expect(saved.withLock { $0.map(\.progress.step) } == [20, 40, 60, 80])
        // One checkpoint lies before the start of the decay, and one after it.
        for checkpoint in saved.withLock({ $0.prefix(2) }) {
            let later = ManualClock(), resumed = TimeBudget(training: 90, evaluation: 10, clock: later, resuming: checkpoint)
            #expect(try await Self.run(Self.sft(rate: 0.02), clock: later, budget: resumed).weightsHash == whole.weightsHash)
            #expect(later.monotonic() == .seconds(90 - checkpoint.progress.step))
        }
    }

    @Test("a resumed training first shows its progress at the checkpoint, so earlier steps do not count towards its pace")
    func resumedProgress() async throws {
        let clock = ManualClock()
        let saved = Mutex([TimeBudget.Checkpoint]())
        let budget = TimeBudget(training: 50, evaluation: 10, clock: clock) { checkpoint in saved.withLock { $0.append(checkpoint) } }
        _ = try await Self.run(Self.sft(), clock: clock, budget: budget)
        let checkpoint = try #require(saved.withLock { $0.first })

        let board = WorkBoard()
        let shown = Mutex([Double]())
        let policy = ScriptedPolicy { _ in
            if let work = board.all.first(where: { $0.name == "training" }) { shown.withLock { $0.append(work.done) } }
        }
        let later = ManualClock()
        let resumed = TimeBudget(training: 50, evaluation: 10, clock: later, resuming: checkpoint)
        _ = try await WorkBoard.$current.withValue(board) { try await Self.run(Self.sft(), clock: later, budget: resumed, policy: policy) }
        #expect(shown.withLock { $0.first } == 400, "20 of 50 steps, in thousandths")
    }

    @Test("training stops once its loss has vanished")
    func convergence() async throws {
        let clock = ManualClock(), budget = TimeBudget(training: 1_000, evaluation: 10, clock: clock)
        let summary = try await Self.run(Self.sft(rate: 0.5), clock: clock, budget: budget)
        #expect(clock.monotonic() < .seconds(300) && summary.after.greedyAccuracy().value == 1)
    }

    @Test("a recipe with a constant rate records the steps that fit")
    func reinforcement() async throws {
        func grpo(steps: Int) -> GRPO {
            GRPO(settings: GRPO.Settings().with { ($0.steps, $0.problemsPerStep, $0.learningRate) = (steps, 16, 0.3) })
        }
        let clock = ManualClock(), budget = TimeBudget(training: 10, evaluation: 10, clock: clock)
        let timed = try await Self.run(grpo(steps: 500), clock: clock, budget: budget)
        #expect(budget.counts == ["recipe.steps": 10])
        #expect(try await Self.run(grpo(steps: 10)).after == timed.after)
    }

    @Test("the gate stops at the first problems if the gain is plain, and reads all if there is none")
    func sequentialGate() async throws {
        let plain = try await Self.run(Self.sft(["recipe.steps": 60], rate: 0.3))
        #expect(plain.after.outcomes.count == 16 && plain.before.outcomes.count == 16 && plain.after.split == .heldOut)
        #expect(plain.weightsHash != plain.before.weightsHash)
        let none = try await Self.run(Self.sft(["recipe.steps": 2], rate: 1e-6))
        #expect(none.after.outcomes.count == 200 && none.weightsHash == none.before.weightsHash)
    }

    @Test("a gate that stops early needs a run of one generation")
    func generations() {
        var settings = Self.settings
        settings.generations = 2
        #expect(throws: SettingsError.self) { try settings.validate() }
    }
}
