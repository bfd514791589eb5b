import Autodidact
import Foundation
import Testing

@Suite("Terms of objectives")
struct TermTests {
    private static func sequence(advantage: Float = 1, behavior: [Float] = [-1, -1, -1]) -> TrainingSequence {
        TrainingSequence(
            context: [0], targets: behavior.map { _ in 1 }, advantages: behavior.map { _ in advantage }, behavior: Logprobs(behavior))
    }

    private static func slopes(_ objective: any Objective, _ sequence: TrainingSequence, at logprobs: [Float]) -> [Float] {
        objective.evaluate(TrainingBatch([sequence]), policy: [Logprobs(logprobs)]).slopes[0]
    }

    @Test("single tokens around 1 are clipped as GRPO clips them", arguments: RandomBatch.all)
    func plain(random: RandomBatch) {
        let (own, known) = (
            ClippedSpans().evaluate(random.batch, policy: random.policy), GroupRelative().evaluate(random.batch, policy: random.policy)
        )
        #expect(abs(own.loss - known.loss) < 1e-9 && zip(own.slopes.joined(), known.slopes.joined()).allSatisfy { abs($0 - $1) < 1e-6 })
    }

    @Test("each token is clipped around its own centre")
    func centres() {
        var sequence = Self.sequence()
        sequence.clips = [RatioClip(), RatioClip(centre: 1.5), RatioClip(high: 0.7)]
        #expect(Self.slopes(ClippedSpans(), sequence, at: [-0.5, -0.5, -0.5]).map { $0 != 0 } == [false, true, true])
    }

    @Test("the tokens of a span are clipped together, and share their slope")
    func spans() {
        var sequence = Self.sequence()
        sequence.spans = [7, 7, 8]
        let objective = ClippedSpans(spanRatio: .product, normalization: .sequences)
        // Alone, the first token would be clipped and the second would not.
        #expect(Self.slopes(objective, sequence, at: [-0.5, -1.5, -1]) == [-2, -2, -1])
        #expect(Self.slopes(objective, sequence, at: [-0.85, -0.85, -1]) == [0, 0, -1])
        #expect(Self.slopes(ClippedSpans(normalization: .sequences), sequence, at: [-1, -1, -1]) == [-1, -1, -1])
    }

    @Test("over the behavior's tokens, the sampled entropy is that of the policy")
    func entropy() {
        let (behavior, policy): ([Float], [Float]) = ([0.5, 0.3, 0.2], [0.7, 0.2, 0.1])
        var loss = 0.0
        for (drawn, now) in zip(behavior, policy) {
            let batch = TrainingBatch([Self.sequence(behavior: [log(drawn)])])
            loss += Double(drawn) * SampledEntropy().evaluate(batch, policy: [Logprobs([log(now)])]).loss
        }
        #expect(abs(loss - Double(policy.reduce(0) { $0 + $1 * log($1) })) < 1e-6)
    }

    @Test("a term of a sum reads only its own sequences")
    func sums() {
        let batch = TrainingBatch([Self.sequence(behavior: [-1]), TrainingSequence(context: [0], targets: [1, 1])])
        let sum = WeightedSum([
            .init(3, GroupRelative()) { $0.behavior != nil },
            .init(0.5, SupervisedFineTuning(normalization: .tokens)) { $0.behavior == nil },
        ])
        let value = sum.evaluate(batch, policy: [Logprobs([-1]), Logprobs([-2, -4])])
        #expect(sum.requirements.isEmpty && value.slopes == [[-3], [-0.25, -0.25]] && value.loss == -1.5)
    }
}
