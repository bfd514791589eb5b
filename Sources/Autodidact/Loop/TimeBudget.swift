import Synchronization
import Texts

/// A time limit that is converted into counts while a run of one generation is in progress.
///
/// Only here and in `ImprovementLoop.pace` does a clock decide anything in a run. Each decision is the value of a setting, and the
/// run's manifest is written with these values. A run with the same settings and no time budget therefore ends with the same weights.
package final class TimeBudget: Sendable {
    /// Seconds for sampling and training.
    let training: Double
    /// Seconds for the gate's evaluations.
    let evaluation: Double
    private let clock: any WorldClock
    private let start: Duration
    private let fixed: Mutex<[String: Int]>

    /// The point from which training continues after a kill; nil if it starts at the beginning.
    let resumed: Checkpoint?
    /// Stores a checkpoint.
    let save: @Sendable (Checkpoint) throws -> Void

    /// The ceilings of calls, tokens and time for a recipe that writes notes; nil if only the seconds above are limited.
    let allowance: Allowance?

    /// A meter with its ceilings for the two phases of a generation.
    package struct Allowance: Sendable {
        let meter: SpendingMeter
        let search: Spending
        let gate: Spending

        package init(_ meter: SpendingMeter, search: Spending, gate: Spending) {
            (self.meter, self.search, self.gate) = (meter, search, gate)
        }
    }

    /// The position of a training run in progress.
    package struct Progress: Sendable, Hashable, Codable {
        /// The steps that were taken.
        package let step: Int
        /// The seconds that they took.
        package let seconds: Double
        let counts: [String: Int]
    }

    /// A position together with the policy's state at that point.
    package struct Checkpoint: Sendable {
        package let progress: Progress
        package let snapshot: PolicySnapshot

        package init(progress: Progress, snapshot: PolicySnapshot) { (self.progress, self.snapshot) = (progress, snapshot) }
    }

    /// Creates a budget whose training time starts now, or resumes from a checkpoint.
    package init(
        training: Double, evaluation: Double, clock: any WorldClock, resuming resumed: Checkpoint? = nil, allowance: Allowance? = nil,
        save: @escaping @Sendable (Checkpoint) throws -> Void = { _ in }
    ) {
        (self.training, self.evaluation, self.clock, self.resumed, self.save) = (training, evaluation, clock, resumed, save)
        self.allowance = allowance
        start = clock.monotonic() - .seconds(resumed?.progress.seconds ?? 0)
        fixed = Mutex(resumed?.progress.counts ?? [:])
    }

    /// The settings that the clock has decided, by key.
    package var counts: [String: Int] { fixed.withLock { $0 } }

    /// Seconds since the budget began.
    var elapsed: Double { (clock.monotonic() - start) / .seconds(1) }

    /// Records the value that a setting needs for the run to repeat without a clock.
    func fix(_ key: String, at count: Int) { fixed.withLock { $0[key] = count } }
}

extension RunManifest {
    /// The manifest with counts that a clock has decided in its settings, by key.
    package func recording(_ counts: [String: Int]) throws -> RunManifest {
        func setting(_ path: ArraySlice<String>, to count: Int, in node: JSONNode?) -> JSONNode {
            guard let name = path.first else { return .number("\(count)") }
            guard case .object(var members)? = node else { preconditionFailure("the settings have no group for '\(name)'") }
            members[name] = setting(path.dropFirst(), to: count, in: members[name])
            return .object(members)
        }
        var manifest = self
        var settings = try JSONNode.read(manifest.settings, keepsNumbers: true)
        for (key, count) in counts { settings = setting(key.split(separator: ".").map(String.init)[...], to: count, in: settings) }
        manifest.settings = settings.text
        return manifest
    }
}

extension Workshop {
    /// Whether the time budget, if any, leaves room for another step of a recipe whose learning rate is constant.
    ///
    /// If not, `recipe.steps` is recorded as the number of steps that were taken.
    package nonisolated func hasTime(afterSteps steps: Int) -> Bool {
        guard let timeBudget, steps > 0, timeBudget.elapsed * Double(steps + 1) / Double(steps) > timeBudget.training else { return true }
        timeBudget.fix("recipe.steps", at: steps)
        return false
    }

    /// Records the value that a setting needs for a generation that a budget has cut short to repeat without one.
    package nonisolated func recordCut(_ key: String, at count: Int) { timeBudget?.fix(key, at: count) }
}
