/// A weighted sum of objectives, each on the whole batch or on some of its sequences.
///
/// If several terms report a metric, the first one's value counts.
///
/// ```swift
/// let withBonus = WeightedSum([.init(1, GroupRelative()), .init(0.01, SampledEntropy())])
/// let mixed = WeightedSum([
///     .init(0.7, GroupRelative()) { $0.behavior != nil },  // sampled episodes
///     .init(0.3, SupervisedFineTuning()) { $0.behavior == nil },  // given answers
/// ])
/// ```
public struct WeightedSum: Objective {
    /// An objective with its weight.
    public struct Term: Sendable {
        fileprivate let weight: Double
        fileprivate let objective: any Objective
        fileprivate let applies: (@Sendable (TrainingSequence) -> Bool)?

        /// A term.
        ///
        /// - Parameter applies: Selects the sequences of the term, which must carry its inputs; all if nil. The term is normalised over
        ///   these alone.
        public init(_ weight: Double, _ objective: any Objective, on applies: (@Sendable (TrainingSequence) -> Bool)? = nil) {
            (self.weight, self.objective, self.applies) = (weight, objective, applies)
        }
    }

    private let terms: [Term]

    /// The sum of the terms.
    public init(_ terms: [Term]) { self.terms = terms }

    /// The inputs of the terms that apply to all sequences.
    public var requirements: Set<ObjectiveRequirement> { Set(terms.filter { $0.applies == nil }.flatMap(\.objective.requirements)) }

    /// Whether any term compares sequences.
    public var comparesGroups: Bool { terms.contains(where: \.objective.comparesGroups) }

    /// Whether all terms are separable.
    public var isSeparable: Bool { terms.allSatisfy(\.objective.isSeparable) }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        var (loss, metrics) = (0.0, [String: Double]())
        var slopes = batch.sequences.map { [Float](repeating: 0, count: $0.targets.count) }
        for term in terms {
            let places = batch.sequences.indices.filter { term.applies?(batch.sequences[$0]) ?? true }
            if places.isEmpty { continue }
            let value = term.objective.evaluate(TrainingBatch(places.map { batch.sequences[$0] }), policy: places.map { policy[$0] })
            loss += term.weight * value.loss
            for (place, slope_T) in zip(places, value.slopes) {
                for t in slope_T.indices { slopes[place][t] += Float(term.weight) * slope_T[t] }
            }
            metrics.merge(value.metrics) { first, _ in first }
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: metrics)
    }
}
