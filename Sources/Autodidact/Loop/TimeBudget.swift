import Synchronization
import Texts

/// Turns a time limit into counts while a run of one generation is under way.
///
/// This is the only place in which a clock decides anything. Each decision is the value of a setting, and the run's manifest is written
/// with these values. A run with the same settings and no time budget therefore ends with the same weights.
package final class TimeBudget: Sendable {
    /// Seconds for sampling and training.
    let training: Double
    /// Seconds for the gate's evaluations.
    let evaluation: Double
    private let clock: any WorldClock
    private let start: Duration
    private let fixed = Mutex<[String: Int]>([:])

    /// A budget whose training time begins now.
    package init(training: Double, evaluation: Double, clock: any WorldClock) {
        (self.training, self.evaluation, self.clock, start) = (training, evaluation, clock, clock.monotonic())
    }

    /// The settings that the clock has decided, by key.
    package var counts: [String: Int] { fixed.withLock { $0 } }

    /// Seconds since the budget began.
    var elapsed: Double { (clock.monotonic() - start) / .seconds(1) }

    /// Records the value that a setting needs for the run to repeat without a clock.
    func fix(_ key: String, at count: Int) { fixed.withLock { $0[key] = count } }

    /// The manifest with the decided counts in its settings.
    func recorded(in manifest: RunManifest) throws -> RunManifest {
        func setting(_ path: ArraySlice<String>, to count: Int, in node: JSONNode?) -> JSONNode {
            guard let name = path.first else { return .number("\(count)") }
            guard case .object(var members)? = node else { preconditionFailure("the settings have no group for '\(name)'") }
            members[name] = setting(path.dropFirst(), to: count, in: members[name])
            return .object(members)
        }
        var (manifest, settings) = (manifest, try JSONNode.read(manifest.settings, keepsNumbers: true))
        for (key, count) in counts { settings = setting(key.split(separator: ".").map(String.init)[...], to: count, in: settings) }
        manifest.settings = settings.text
        return manifest
    }
}

/// A learning rate that warms up, stays constant, and falls linearly to zero (arXiv:2405.18392).
///
/// The start of the decay can be chosen while training is under way, so the schedule fits a time limit on a machine of any speed.
public struct AnnealedPlan: Sendable, Hashable {
    /// Batches of examples in all.
    public var steps: Int
    /// The last steps, over which the rate falls; 0 means `decayShare` of all.
    public var decaySteps: Int
    /// The step after which training ends although the rate has not reached zero; 0 means never.
    public var stopAfter: Int
    /// The first steps, over which the rate rises.
    public var warmUpSteps: Int
    /// The most sequences of one optimiser step; a larger batch takes several at the same rate.
    public var sequencesPerStep: Int
    /// The rate between warm-up and decay.
    public var learningRate: Float

    /// The share of the steps over which the rate falls unless `decaySteps` is set.
    public static let decayShare = 0.7

    /// A plan; `steps` and `sequencesPerStep` must be positive.
    public init(steps: Int, decaySteps: Int = 0, stopAfter: Int = 0, warmUpSteps: Int = 0, sequencesPerStep: Int, learningRate: Float) {
        precondition(steps > 0 && sequencesPerStep > 0, "a training plan needs positive counts")
        (self.steps, self.decaySteps, self.stopAfter, self.warmUpSteps) = (steps, decaySteps, stopAfter, warmUpSteps)
        (self.sequencesPerStep, self.learningRate) = (sequencesPerStep, learningRate)
    }

    /// The learning rate of a step, counted from 0.
    public func rate(atStep step: Int) -> Float {
        let decay = decaySteps > 0 ? decaySteps : Int((Self.decayShare * Double(steps)).rounded(.up))
        return learningRate * min(1, Float(step + 1) / Float(warmUpSteps + 1)) * min(1, Float(steps - step) / Float(decay))
    }
}

extension Workshop {
    /// Fine-tunes on one batch of examples after another; `batch` makes each with the policy as it then is.
    ///
    /// Under a time budget the plan is shortened to fit, and recorded as the settings `recipe.steps`, `recipe.decaySteps` and
    /// `recipe.stopAfter`, which the recipe must have. Examples that do not fit into the context are left out and counted.
    /// - Throws: `WorkshopError`, `CancellationError`, or the errors of the policy and of `batch`.
    nonisolated(nonsending) public func fineTune(
        by plan: AnnealedPlan, batch: nonisolated(nonsending) (_ step: Int) async throws -> [TrainingExample]
    ) async throws {
        var (plan, step) = (plan, 0)
        let began = timeBudget?.elapsed ?? 0, work = LongWork("training", of: Self.partsOfTraining, isCountedBelow: false)
        defer { work.end() }
        // Under a time budget the rate stays constant until the pace is known.
        var isFixed = timeBudget == nil
        if !isFixed { plan.decaySteps = 1 }
        while step < plan.steps && (plan.stopAfter == 0 || step < plan.stopAfter) {
            var expected = Double(plan.steps)
            if let timeBudget, step > 0 {
                let elapsed = timeBudget.elapsed, pace = max((elapsed - began) / Double(step), 1e-9), left = timeBudget.training - elapsed
                if isFixed && pace > left + Self.overrun * timeBudget.training {
                    timeBudget.fix("recipe.stopAfter", at: step)
                    break
                }
                if !isFixed { expected = max(Double(step), min(expected, Double(step) + (left / pace).rounded(.down))) }
                if !isFixed && Double(step) >= (1 - AnnealedPlan.decayShare) * expected {
                    (plan.steps, plan.decaySteps, isFixed) = (Int(expected), max(1, Int(expected) - step), true)
                    timeBudget.fix("recipe.steps", at: plan.steps)
                    timeBudget.fix("recipe.decaySteps", at: plan.decaySteps)
                    if step == plan.steps { break }
                }
            }
            work.reach(Int(Double(Self.partsOfTraining * step) / expected))
            try await learn(try await batch(step), at: step, of: plan)
            step += 1
        }
    }

    /// Whether the time budget, if any, leaves room for another step of a recipe whose learning rate is constant.
    ///
    /// If not, `recipe.steps` is recorded as the number of steps that were taken.
    package nonisolated func hasTime(afterSteps steps: Int) -> Bool {
        guard let timeBudget, steps > 0, timeBudget.elapsed * Double(steps + 1) / Double(steps) > timeBudget.training else { return true }
        timeBudget.fix("recipe.steps", at: steps)
        return false
    }

    /// The share of its time by which a decay may overrun before it is cut off.
    private static var overrun: Double { 0.04 }
    /// The units in which progress is shown.
    private static var partsOfTraining: Int { 1_000 }

    private func learn(_ batch: [TrainingExample], at step: Int, of plan: AnnealedPlan) async throws {
        let fits = await readable(batch.map(\.neededContext), by: learner, as: .lessons)
        let examples = zip(batch, fits).filter(\.1).map(\.0)
        let optimizer = OptimizerParameters(learningRate: plan.rate(atStep: step))
        let parts = TrainingPlan(sequencesPerStep: plan.sequencesPerStep, optimizer: optimizer)
        for part in parts.batches(examples: examples.count, units: examples.count) {
            try await self.step(on: Array(examples[part]), objective: SupervisedFineTuning(), optimizer: optimizer)
        }
    }
}
