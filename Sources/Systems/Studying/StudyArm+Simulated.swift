import Autodidact
import Randomness

extension StudyArm {
    /// An arm that computes all it needs from its seed and leaves the policy alone.
    ///
    /// - Parameter settings: All numbers that decide its result.
    static func simulated(
        _ name: String, _ summary: String, settings: [String: String],
        run: @escaping @Sendable (SeedTree) -> Measurements
    ) -> StudyArm {
        StudyArm(name, summary, budget: .own(because: "no tokens are sampled"), settings: settings.merging(["arm": name]) { $1 }) { bench in
            run(SeedTree(root: bench.seed))
        }
    }
}
