/// A phase of a run; every second of wall time belongs to exactly one.
public enum Phase: String, Sendable, Hashable, Codable, CaseIterable, CodingKeyRepresentable {
    /// Drawing problems and tokens for training.
    case sample
    /// Judging responses.
    case verify
    /// Selection, reference logprobs, gradients and optimiser steps.
    case train
    /// Held-out and sealed evaluation, sampling and judging included.
    case evaluate
    /// Snapshots and the run store.
    case write
}

/// The seconds spent in each phase, which are measured and therefore not reproducible.
public struct PhaseSeconds: Sendable, Hashable, Codable {
    /// Seconds of each phase that took any.
    ///
    /// Phases have no gap: a recipe's own work between two calls of its workshop counts towards the second. Reading the model and
    /// writing the report are not part of a run's time.
    public var seconds: [Phase: Double]

    /// Creates a breakdown, empty by default.
    public init(_ seconds: [Phase: Double] = [:]) {
        self.seconds = seconds
    }

    /// The sum over the phases.
    public var total: Double { Phase.allCases.reduce(0) { $0 + (seconds[$1] ?? 0) } }

    /// Seconds of one phase.
    public subscript(phase: Phase) -> Double {
        get { seconds[phase] ?? 0 }
        set { seconds[phase] = newValue }
    }

    /// Phase by phase sum.
    public static func + (left: PhaseSeconds, right: PhaseSeconds) -> PhaseSeconds {
        PhaseSeconds(left.seconds.merging(right.seconds, uniquingKeysWith: +))
    }

    /// The time spent between `right` and `left`, phase by phase.
    public static func - (left: PhaseSeconds, right: PhaseSeconds) -> PhaseSeconds {
        PhaseSeconds(Dictionary(uniqueKeysWithValues: Phase.allCases.map { ($0, left[$0] - right[$0]) }.filter { $0.1 > 0 }))
    }
}
