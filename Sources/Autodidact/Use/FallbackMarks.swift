/// The values of `RecordedAnswer.weights` in front of a fallback, which stores keep.
package enum FallbackMarks {
    /// The fallback answered, because the local model was not sure or had another job.
    package static let relayed = "fallback"
    /// The fallback answered a request that was drawn at random.
    package static let sampled = "fallback-sample"
    /// The beginning of the identifier of each local model.
    package static let localPrefix = "local-"
}
