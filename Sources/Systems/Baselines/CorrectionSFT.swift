public import Autodidact
import Randomness

/// Supervised fine-tuning of self-correction: SCoRe's baselines (arXiv:2409.12917, §4).
///
/// The policy makes two attempts at each problem and is fine-tuned on second attempts that are right. With `pairs` (Pair-SFT, after Welleck
/// et al., arXiv:2211.00053) a wrong first attempt is put before a right response to the same problem, drawn from all of them. With `star`
/// (multi-turn STaR, after arXiv:2203.14465) episodes are kept unchanged if the second attempt is right.
public struct CorrectionSFT: ImitationRecipe, RevisingRecipe {
    public static let card = RecipeCard(
        slug: "correction-sft", name: "Pair-SFT and multi-turn STaR", family: "Baselines",
        paper: "Training Language Models to Self-Correct via Reinforcement Learning, baselines (Kumar, Zhuang, Agarwal, Su et al.)",
        arxiv: "2409.12917", summary: "fine-tune on right second attempts after wrong first ones", needs: [.training, .snapshots])

    public static let departures = ["In both variants, first attempts are context and are not trained on."]

    /// The source of training samples: Pair-SFT or multi-turn STaR.
    public enum Samples: String, Sendable, Hashable, Codable, CaseIterable { case pairs, star }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 600
        @Setting("episodes of two attempts at each problem", 1...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("which samples are learned from: pairs (wrong before right) or star (episodes that ended right)")
        public var samples = Samples.pairs
        @Setting("most samples kept of a problem", 1...CountLimits.samples) public var keptPerProblem = 4
        @Setting(.epochs, paper: "1 for pairs, 3 iterations for star") public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate) public var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        await workshop.recordTransitions(of: groups_P)
        let examples = groups_P.map { $0.filter(\.hasTwoAttempts) }.flatMap { episodes in
            switch settings.samples {
            case .pairs: SpanSample.corrections(in: episodes, key: workshop.seed("pair")).prefix(settings.keptPerProblem)
            case .star:
                episodes.filter(\.verdict.isCorrect).prefix(settings.keptPerProblem).map { SpanSample($0, revisedTo: $0.turns[3]) }[...]
            }
        }
        await workshop.record("lessons/kept", Double(examples.count))
        return examples.map { TrainingExample($0) }
    }
}
