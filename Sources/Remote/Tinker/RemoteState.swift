import Autodidact
import Foundation

/// A saved state of an adapter: its checkpoint, and the data that identifies it.
struct RemoteState: Sendable, Hashable {
    /// The identity of the weights, hashed as `PolicySnapshot.weightsHash`.
    struct Weights: Sendable, Hashable, Codable {
        let baseModel: String
        let rank: Int
        let lineage: Lineage
    }

    /// The checkpoint of weights and optimiser.
    struct Checkpoint: Sendable, Hashable, Codable {
        /// As `save_weights` answered.
        let path: String
        /// The lineage of the weights there.
        let weights: Lineage
        /// The lineage of the optimiser's moments there.
        let memory: Lineage
        /// Logprobs of the fingerprint's tokens under these weights.
        let fingerprint: [Float]
        /// When the moments there were cleared by a step; nil if they never were.
        var reset: OptimizerReset?
    }

    let weights: Weights
    let place: Checkpoint

    /// Whether weights and place are of one state; a run may put the weights of one and the optimiser of another together.
    var isWhole: Bool { place.weights == weights.lineage }

    /// As a run keeps it: some hundred bytes, the weights themselves stay at the service.
    var snapshot: PolicySnapshot {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return PolicySnapshot(weights: [UInt8](try encoder.encode(weights)), optimizer: [UInt8](try encoder.encode(place)))
        }
    }

    init(weights: Weights, place: Checkpoint) { (self.weights, self.place) = (weights, place) }

    /// The state in a run's snapshot.
    init(_ snapshot: PolicySnapshot, url: String) throws(TinkerError) {
        do {
            weights = try JSONDecoder().decode(Weights.self, from: Data(snapshot.weights))
            place = try JSONDecoder().decode(Checkpoint.self, from: Data(snapshot.optimizer))
        } catch {
            throw .unusable(
                reason: "the saved state does not belong to a model at \(url); resume the run with the model that it began with")
        }
    }
}

/// The training history of weights: a digest of base, adapter and every optimiser step since, which identifies them without reading them.
///
/// Weights at a service cannot be hashed. Equal steps from equal weights have equal lineages, and no two ways of learning share one.
struct Lineage: Sendable, Hashable, Codable {
    /// Hexadecimal.
    let digest: String
    /// Optimiser steps since the adapter was made.
    let steps: Int

    private init(digest: String, steps: Int) { (self.digest, self.steps) = (digest, steps) }

    /// A new adapter of a base model.
    init(baseModel: String, adapter: CreateModel.LoRA) {
        self.init(digest: ContentHash.hexadecimal(of: "\(baseModel)\nrank \(adapter.rank) seed \(adapter.seed)"), steps: 0)
    }

    /// After a step along the slopes of these sequences.
    ///
    /// - Parameter memory: The lineage of the optimiser's moments: that of the weights, unless the optimiser was reset.
    func after(_ load: GradientRequest, _ adam: OptimStep.Adam, memory: Lineage) -> Lineage {
        var bytes = Array((digest + memory.digest).utf8)
        func add(_ number: UInt32) { bytes.append(contentsOf: (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }) }
        for sequence in load.sequences {
            add(UInt32(sequence.context.count))
            add(UInt32(sequence.targets.count))
            for token in sequence.context + sequence.targets { add(UInt32(bitPattern: token)) }
            for slope in sequence.slopes { add(slope.bitPattern) }
            // Fresh logprobs follow from the weights, up to rounding that differs from pass to pass.
            if !load.isFresh { for logprob in sequence.logprobs { add(logprob.bitPattern) } }
        }
        bytes.append(contentsOf: load.loss.rawValue.utf8)
        for value in [adam.learningRate, adam.beta1, adam.beta2, adam.eps, adam.weightDecay, adam.gradClipNorm] { add(value.bitPattern) }
        return Lineage(digest: ContentHash.hexadecimal(of: bytes), steps: steps + 1)
    }

    /// The beginning of the digest, for names.
    var short: String { String(digest.prefix(16)) }
}

/// Detects a sampler that still serves old weights, by a sequence with its logprobs under the weights that were pushed last.
///
/// The sequence is the one with the largest gradients of the first step after a push; before any step, the one that confirmed the push.
struct StalenessCheck: Sendable, Hashable {
    /// Tokens that are enough to see a step, and few enough for a sampler to give the logprobs of.
    private static let enough = 256
    /// Targets of a sequence whose context alone is longer.
    private static let fewest = 8

    let sequence: ScoredSequence
    /// Of the targets, by the trainer, nats.
    let logprobs: [Float]

    init(_ sequence: ScoredSequence, logprobs: [Float]) { (self.sequence, self.logprobs) = (sequence, logprobs) }

    /// - Parameters:
    ///   - computed: The logprobs of the targets before the step, [N][T].
    ///   - room: The most tokens that a sampler takes, one of which it has to draw.
    init?(of load: GradientRequest, computed: [[Float]], room: Int) {
        let most = zip(load.sequences, computed).max { $0.0.totalSlope < $1.0.totalSlope }
        guard let (sequence, logprobs) = most else { return nil }
        let wanted = max(Self.enough - sequence.context.count, Self.fewest)
        let count = min(wanted, sequence.targets.count, room - 1 - sequence.context.count)
        guard count > 0 else { return nil }
        self.sequence = ScoredSequence(context: sequence.context, targets: Array(sequence.targets.prefix(count)))
        self.logprobs = Array(logprobs.prefix(count))
    }
}

extension SequenceSlopes {
    /// The sum of the slopes' magnitudes.
    fileprivate var totalSlope: Double { slopes.reduce(0) { $0 + Double(abs($1)) } }
}

/// Tokens whose logprobs identify weights.
struct Fingerprint: Sendable, Hashable {
    /// Any text will do that has some tokens.
    private static let text = "The quick brown fox jumps over the lazy dog. 0123456789 ABCabc"

    let tokens: [TokenID]

    /// The fingerprint of a model with these texts; shorter if the model knows few characters.
    init(of text: any RemoteText) throws(TinkerError) {
        let tokens = Self.text.flatMap { (try? text.encode(String($0))) ?? [] }
        guard Set(tokens).count > 1, text.contextLength > ProbeReadings.second else {
            throw .request("the tokenizer makes fewer than two tokens of '\(Self.text)', or the context is too short; is it the model's?")
        }
        self.tokens = Array(tokens.prefix(min(32, text.contextLength - 1)))
    }

    /// The sequence to score.
    var sequence: ScoredSequence { ScoredSequence(context: [tokens[0]], targets: Array(tokens.dropFirst())) }
}

/// The weights that a sampler serves.
struct ServedWeights: Sendable {
    let lineage: Lineage
    /// The model path for sampling requests.
    let path: String
    /// Whether the next completions are compared with the trainer.
    var isCompared = false
    /// Whether all completions are scored by the trainer and their logprobs moved.
    var isTruncating = false
}
