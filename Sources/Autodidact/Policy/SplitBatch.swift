/// A batch in which an episode of several conversations is one sequence, split into the sequences that a model can read.
///
/// The objective still sees one sequence for each episode, so episodes weigh alike however many calls they make, under any objective and
/// on any backend.
struct SplitBatch: Objective {
    /// The sequences that the model reads.
    let parts: TrainingBatch
    let isSeparable: Bool

    private let whole: TrainingBatch
    private let objective: any Objective
    private let layout: SequenceLayout

    /// Splits a batch for an objective; nil if the model can read its sequences as they are.
    init?(_ whole: TrainingBatch, for objective: any Objective) {
        guard let layout = SequenceLayout(whole.sequences.map(ScoredSequence.init)) else { return nil }
        var parts = TrainingBatch(
            layout.parts.map { part in
                let sequence = whole.sequences[part.sequence]
                // A training service computes ratios and measures its mismatch from the behavior logprobs.
                return TrainingSequence(
                    context: part.context, targets: Array(sequence.targets[part.targets]),
                    mask: sequence.mask.map { Array($0[part.targets]) },
                    behavior: sequence.behavior.map { Logprobs(Array($0.values[part.targets])) })
            })
        parts.settings = whole.settings
        (self.parts, self.whole, self.objective, self.layout) = (parts, whole, objective, layout)
        // Only a loss by tokens is sure not to couple the parts of a sequence.
        isSeparable = objective.isSeparable && objective.surrogate(of: whole) != nil
    }

    var requirements: Set<ObjectiveRequirement> { objective.requirements.intersection([.behaviorLogprobs]) }

    func surrogate(of batch: TrainingBatch) -> TokenSurrogate? {
        objective.surrogate(of: whole).map { TokenSurrogate($0.form, coefficients: layout.split($0.coefficients)) }
    }

    func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        let value = objective.evaluate(whole, policy: layout.join(policy))
        return ObjectiveValue(loss: value.loss, slopes: layout.split(value.slopes), metrics: value.metrics)
    }
}

/// The parts of sequences between their restarts, without those that have no targets.
struct SequenceLayout: Sendable {
    let parts: [(sequence: Int, context: [TokenID], targets: Range<Int>)]
    private let lengths: [Int]

    /// The layout of sequences; nil if each is one part.
    init?(_ sequences: [ScoredSequence]) {
        guard sequences.contains(where: { !$0.restarts.isEmpty || $0.context.isEmpty && $0.targets.isEmpty }) else { return nil }
        lengths = sequences.map(\.targets.count)
        parts = sequences.enumerated().flatMap { index, sequence in
            let contexts = [sequence.context] + sequence.restarts.map { Array(sequence.targets[$0]) }
            let targets = zip([0] + sequence.restarts.map(\.upperBound), sequence.restarts.map(\.lowerBound) + [sequence.targets.count])
            return zip(contexts, targets).filter { $1.0 < $1.1 }.map { (index, $0, $1.0..<$1.1) }
        }
    }

    /// The values of each part, from those of each sequence.
    func split(_ values: [[Float]]) -> [[Float]] { parts.map { Array(values[$0.sequence][$0.targets]) } }

    /// The logprobs of each sequence, from those of each part; the contexts of later parts get 0.
    func join(_ logprobs: [Logprobs<FullVocabulary>]) -> [Logprobs<FullVocabulary>] {
        var joined = lengths.map { [Float](repeating: 0, count: $0) }
        for (part, own) in zip(parts, logprobs) { joined[part.sequence].replaceSubrange(part.targets, with: own.values) }
        return joined.map { Logprobs($0) }
    }
}

extension Policy {
    /// As `logprobs(of:)`, for sequences that may have restarts.
    package func logprobs(ofEpisodes sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        guard let layout = SequenceLayout(sequences) else { return try await logprobs(of: sequences) }
        let parts = layout.parts.map { ScoredSequence(context: $0.context, targets: Array(sequences[$0.sequence].targets[$0.targets])) }
        return layout.join(parts.isEmpty ? [] : try await logprobs(of: parts))
    }
}

extension TrainablePolicy {
    /// As `learn(from:objective:parameters:)`, for sequences that may have restarts.
    func learn(
        fromEpisodes batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        guard let split = SplitBatch(batch, for: objective) else {
            return try await learn(from: batch, objective: objective, parameters: parameters)
        }
        // Episodes without a model call have no gradient.
        if split.parts.sequences.isEmpty {
            return (ObjectiveReport(loss: 0, metrics: [:], tokens: 0), OptimizerReport(gradientNorm: 0, applied: true))
        }
        return try await learn(from: split.parts, objective: split, parameters: parameters)
    }
}

/// An objective whose token losses are divided by a `LossNormalization`.
protocol NormalizedObjective: Objective {
    var normalization: LossNormalization { get }
}

extension SupervisedFineTuning: NormalizedObjective {}
extension PolicyGradient: NormalizedObjective {}
extension GroupRelative: NormalizedObjective {}
extension ClippedSpans: NormalizedObjective {}

extension TrainingBatch {
    /// The batch as the model reads it: one sequence for each conversation of an episode.
    package var splitAtRestarts: TrainingBatch { SplitBatch(self, for: SupervisedFineTuning())?.parts ?? self }
    /// The batch with weights under which each sequence counts alike, if the objective would count tokens instead.
    func weighingSequencesAlike(under objective: any Objective) -> TrainingBatch {
        guard (objective as? any NormalizedObjective)?.normalization == .tokens else { return self }
        let mean = Float(trainedTokens) / Float(max(1, sequences.count { $0.trainedTokens > 0 }))
        var batch = TrainingBatch(
            sequences.map { sequence in
                var sequence = sequence
                sequence.weight *= mean / Float(max(1, sequence.trainedTokens))
                return sequence
            })
        batch.settings = settings
        return batch
    }
}
