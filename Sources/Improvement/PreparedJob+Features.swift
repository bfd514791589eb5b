import Autodidact
import Composition
import Predictors
import TaskLibrary
import Tensors

extension PreparedJob {
    /// Tries the numbers and categories beside the text, and advises them if they help on the held-out rows.
    mutating func tryUnusedFeatures(cores: Cores) throws {
        guard let features = unusedFeatures, let gain = try FeatureGain(of: features, cores: cores) else { return }
        let scoring = JobScoring(job.header)
        advise(
            onColumns: "with \(features.listed) in the prompt, a linear model has \(scoring.text(of: gain.after)) instead of "
                + "\(scoring.text(of: gain.before)) on \(counted(gain.n, "held-out row")); if such values are known before the answer "
                + "is, add: \(features.option)")
    }
}
