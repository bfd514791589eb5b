package import Autodidact
package import Predictors
import TaskLibrary
import Texts

/// The labels and fields of `--probabilities`, for `apply` and `eval`.
package enum LabelProbabilities {
    /// The name of the field that holds a label's probability.
    package static func field(of label: String) -> String { "probability_" + label }

    /// The labels of a predictor; throws if its answers are of another kind.
    package static func labels(of predictor: Predictor, named name: String) throws(BadInput) -> [String] {
        guard predictor.codec.kind == .label || predictor.codec.kind == .labelSet else {
            throw BadInput("--probabilities is for labels and sets of labels, and '\(name.shown)' learned neither; leave it out")
        }
        return predictor.codec.names
    }

    /// The labels among which a language model chooses; throws if there are none, or if it cannot score them.
    package static func labels(in space: ResponseSpace, scoredBy policy: any Policy) throws(BadInput) -> [String] {
        guard case .labels(let labels) = space, !labels.isEmpty, policy.capabilities.contains(.logprobs) else {
            throw BadInput("--probabilities: a language model needs logprobs and a job with one label for each row; leave it out")
        }
        return labels
    }
}
