import Foundation

/// A clipped surrogate whose range is set for each token, and which can clip several tokens as one.
///
/// L = (1/Z) Σᵢ wᵢ Σₜ −min(r·Aᵢₜ, clip(r, c − low, c + high)·Aᵢₜ), where r is the ratio π/π_behavior of the token's span and c the centre
/// of the token's `TrainingSequence.clips`. With spans of one token and c = 1 it is `GroupRelative` without a KL penalty. A centre of
/// π_previous/π_behavior suits replayed episodes (arXiv:2507.06892); one span for a response, with the geometric mean, is GSPO
/// (arXiv:2507.18071).
///
/// The metric `clip_ratio/region_mean` is the share of trained tokens that are clipped.
public struct ClippedSpans: Objective, Hashable {
    /// The way in which the ratios of a span's tokens make one ratio.
    public enum SpanRatio: Sendable, Hashable {
        /// Their product: the ratio of the span's probabilities.
        case product
        /// Their geometric mean, whose spread does not grow with the span's length.
        case geometricMean
    }

    /// The range for sequences without their own.
    public let clip: RatioClip
    /// The ratio of a span.
    public let spanRatio: SpanRatio
    /// The divisor of the sum of token losses.
    public let normalization: LossNormalization

    /// Creates the objective.
    public init(clip: RatioClip = RatioClip(), spanRatio: SpanRatio = .geometricMean, normalization: LossNormalization = .sequenceMean) {
        (self.clip, self.spanRatio, self.normalization) = (clip, spanRatio, normalization)
    }

    /// Advantages and behavior logprobs.
    public var requirements: Set<ObjectiveRequirement> { [.advantages, .behaviorLogprobs] }

    /// A span lies within one sequence.
    public var isSeparable: Bool { true }

    /// Loss and slopes at `policy`.
    public func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        requireInputs(of: batch)
        var (loss, clipped, slopes) = (0.0, RunningMean(), [[Float]]())
        for (i, factor) in normalization.factors(for: batch).enumerated() {
            let sequence = batch.sequences[i], scale = factor * Double(sequence.weight)
            var slope_T = [Float](repeating: 0, count: sequence.targets.count)
            for span in sequence.trainedSpans {
                let share = spanRatio == .product ? 1 : 1 / Double(span.count)
                let logRatio = share * span.reduce(0) { $0 + Double(policy[i].values[$1]) - Double(sequence.behavior?.values[$1] ?? .nan) }
                var slope = 0.0
                for t in span {
                    let range = sequence.clips.isEmpty ? clip : sequence.clips[t]
                    let parts = ClippedSurrogate(low: 1 - range.centre + range.low, high: range.centre + range.high - 1)
                        .evaluate(logRatio, behavior: 0, advantage: Double(sequence.advantages[t]))
                    clipped.add(parts.clippedLow || parts.clippedHigh)
                    loss += scale * parts.token.loss
                    slope += scale * share * parts.token.slope
                }
                for t in span { slope_T[t] = Float(slope) }
            }
            slopes.append(slope_T)
        }
        return ObjectiveValue(loss: loss, slopes: slopes, metrics: ["clip_ratio/region_mean": clipped.value])
    }
}

/// The range of the ratio π/π_behavior within which a token is trained: from `centre − low` to `centre + high`.
public struct RatioClip: Sendable, Hashable {
    /// The ratio around which the range lies.
    public let centre: Double
    /// The width below the centre.
    public let low: Double
    /// The width above the centre.
    public let high: Double

    /// A range; the default is that of PPO.
    public init(centre: Double = 1, low: Double = 0.2, high: Double = 0.2) {
        precondition(centre > 0 && low >= 0 && high >= 0, "a clip around \(centre) with widths \(low) and \(high)")
        (self.centre, self.low, self.high) = (centre, low, high)
    }
}

extension TrainingSequence {
    /// The indices of the trained targets, by span.
    fileprivate var trainedSpans: [[Int]] {
        var found: [[Int]] = []
        for t in targets.indices where isTrained(t) {
            if !spans.isEmpty, let last = found.last?.last, spans[last] == spans[t] {
                found[found.count - 1].append(t)
            } else {
                found.append([t])
            }
        }
        return found
    }
}
