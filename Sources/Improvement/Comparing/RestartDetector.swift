import Autodidact
import Synchronization

/// An observer of a policy's restores and optimiser steps, which tells whether a generation went back to the base.
///
/// A recipe also restores the base to copy it, but then restores its own weights before the next step.
final class RestartDetector: Sendable {
    private let baseHash: String
    private let state = Mutex((isAtBase: false, hasLearnedThere: false))

    init(base: PolicySnapshot) { baseHash = base.weightsHash }

    /// Whether the policy has lost its earlier training since the last `reset`.
    var hasRestarted: Bool { state.withLock { $0.isAtBase || $0.hasLearnedThere } }

    func reset() { state.withLock { $0 = (false, false) } }
    func noteRestore(of snapshot: PolicySnapshot) { state.withLock { $0.isAtBase = snapshot.weightsHash == baseHash } }
    func noteStep() { state.withLock { if $0.isAtBase { $0.hasLearnedThere = true } } }
}
