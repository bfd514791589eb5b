public import Autodidact
import Foundation
import Randomness
public import Systems

/// Proximal reward difference prediction: the log-ratios of two samples are regressed onto the difference of their rewards.
///
/// The loss is 0 for all pairs exactly at the optimum of reward − β · KL, so the method needs no policy gradient. It tunes denoisers and
/// language models alike.
public struct PRDP: ReinforcementRecipe {
    public static let card = RecipeCard(
        slug: "prdp", name: "PRDP", family: "Numbers",
        paper: "PRDP: Proximal Reward Difference Prediction for Large-Scale Reward Finetuning of Diffusion Models (Deng et al.)",
        arxiv: "2402.08714", summary: "tune a generator by regressing its log-ratios onto differences of reward",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The loss is multiplied by β², so that it has the unit of the reward.",
        "In a language model each token is a step, and is clipped by itself.",
    ]

    public static let weighsByRatio = true

    public struct Settings: ReinforcementSettings {
        @Setting(.steps, paper: "100 to 1,000 epochs") public var steps = 40
        @Setting(.problemsPerStep, paper: "32 to 64") public var problemsPerStep = 32
        @Setting(.group, paper: "8 to 16") public var samplesPerProblem = 8
        @Setting(.temperature, paper: "none") public var temperature: Float = 1
        @Setting(.maximumTokens, paper: "50 denoising steps") public var maximumTokens = 0
        @Setting(.updatesPerStep, paper: "10") public var updatesPerStep = 4
        @Setting("β, the weight of the KL to the base model (paper: 3e-5, for 50 steps of an image)", 1e-6...100) public var beta = 0.1
        @Setting("how far a step's logprob may move within a batch, in nats (paper: 1e-6 to 1e-4 a pixel)", 1e-6...1e6) public var clip =
            0.2
        @Setting(.constantLearningRate, paper: "1e-5 on 860 million parameters") public var learningRate: Float = 1e-4

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: any Objective { RewardDifference(beta: settings.beta, clip: settings.clip) }

    public var reference: ReferencePoint? { .base }

    public func examples(from groups_P: [[Episode]], step: Int, in workshop: Workshop) -> [TrainingExample] {
        let width = (workshop.policy as? NumberPolicy)?.tokensPerStep ?? 1
        return groups_P.enumerated().flatMap { group, episodes in
            let judged = episodes.compactMap { episode in episode.verdict.reward.map { (episode, Float($0)) } }
            return (judged.count > 1 ? judged : []).map { episode, reward in
                var example = TrainingExample(episode, group: group, reward: reward)
                example.sequence.spans = example.sequence.targets.indices.map { $0 / width }
                return example
            }
        }
    }
}

/// The mean over all pairs of a group of max(e², e_clip²), with e = β(s_a − s_b) − (r_a − r_b) (arXiv:2402.08714, §3).
///
/// s is a sequence's log-ratio to the reference. In e_clip each span's logprob stays within `clip` of that under the sampling policy.
struct RewardDifference: Objective {
    let beta: Double
    let clip: Double
    let requirements: Set<ObjectiveRequirement> = [.behaviorLogprobs, .referenceLogprobs, .reward]
    let comparesGroups = true

    func evaluate(_ batch: TrainingBatch, policy: [Logprobs<FullVocabulary>]) -> ObjectiveValue {
        let scores = zip(batch.sequences, policy).map(score)
        let groups = Dictionary(grouping: scores.indices) { batch.sequences[$0].group }.sorted { $0.key < $1.key }
        let pairs = groups.flatMap { _, members in members.flatMap { a in members.filter { $0 > a }.map { (a, $0) } } }
        var (loss, freeSlope, clippedSlope) = (0.0, scores.map { _ in 0.0 }, scores.map { _ in 0.0 })
        for (a, b) in pairs {
            let (free, clipped, weight) = (scores[a].free - scores[b].free, scores[a].clipped - scores[b].clipped, 1 / Double(pairs.count))
            loss += weight * max(free * free, clipped * clipped)
            if abs(clipped) > abs(free) {
                clippedSlope[a] += 2 * weight * beta * clipped
                clippedSlope[b] -= 2 * weight * beta * clipped
            } else {
                freeSlope[a] += 2 * weight * beta * free
                freeSlope[b] -= 2 * weight * beta * free
            }
        }
        let slopes = scores.indices.map { i in
            scores[i].isClipped.enumerated().map { t, isClipped in
                batch.sequences[i].isTrained(t) ? Float(freeSlope[i] + (isClipped ? 0 : clippedSlope[i])) : 0
            }
        }
        return ObjectiveValue(loss: loss, slopes: slopes)
    }

    /// βs − r without and with the clip, and whether each target's span is clipped.
    private func score(_ sequence: TrainingSequence, _ policy: Logprobs<FullVocabulary>) -> (
        free: Double, clipped: Double, isClipped: [Bool]
    ) {
        guard let behavior = sequence.behavior?.values, let reference = sequence.reference?.values, let reward = sequence.reward else {
            preconditionFailure("the workshop checks an objective's requirements")
        }
        let spans = sequence.spans.isEmpty ? Array(sequence.targets.indices) : sequence.spans
        var (sampled, moves) = (0.0, [Double](repeating: 0, count: (spans.max() ?? -1) + 1))
        for t in spans.indices where sequence.isTrained(t) {
            sampled += Double(behavior[t]) - Double(reference[t])
            moves[spans[t]] += Double(policy.values[t]) - Double(behavior[t])
        }
        let (free, clipped) = (moves.reduce(sampled, +), moves.reduce(sampled) { $0 + min(clip, max(-clip, $1)) })
        return (beta * free - Double(reward), beta * clipped - Double(reward), spans.map { abs(moves[$0]) > clip })
    }
}

/// PRDP against the policy gradient and against itself without the clip, on a task whose optimum is known.
struct PRDPStudy: NumberSystem {
    static let folder = "Generators"
    static let summary = PRDP.card.summary
    static var recipe: (any Recipe.Type)? { PRDP.self }
    static let ownUse = OwnUse(
        [
            .init("pretrain denoiser --rows points.csv --output shapes", "make a generator of rows like yours"),
            .init("run prdp --model shapes --task points.csv --verifier ./score.py", "tune it by your score, under the gate"),
        ], files: "points.csv has columns of numbers; score.py gets each sample as a JSON list. A language model and its task work too.")

    var subject: String? { "a denoiser of points in the plane" }

    var card: StudyCard {
        StudyCard(
            of: PRDP.self,
            claim: [
                .clause("Reward difference prediction gains as much reward as the policy gradient.", by: "as much reward as GRPO"),
                .clause("Its solution is the optimum of reward with a KL penalty.", by: "near the optimum"),
                .clause("Proximal updates make it stable.", by: "the clip helps"),
                .beyondMiniature(
                    "It stays stable on 100,000 prompts, where the policy gradient fails.", because: "the task has two inputs"),
            ],
            planned: ["It is within noise of the policy gradient, ends near the known optimum, and is better with the clip than without."],
            units: ["reward": .share, "distance": .share], quantity: StudyQuantity("reward", title: "mean reward of new samples"),
            curves: [],
            notes: [
                "Not shown: images, text prompts, or models beyond 10,000 weights. Reconstructed: nothing of the loss; the paper's "
                    + "settings are not confirmed.",
                "GRPO on a denoiser is DDPO, here with a clip for each coordinate and no KL penalty; all arms draw equally many samples.",
                "Even the optimum at β = 0.1 earns less reward than GRPO without a penalty, so reward is compared at β = 0.01. That arm "
                    + "inherits its rate, and all distances are from the optimum at 0.1.",
                "The distance is the total variation, over the eight dots and the rest of the plane, from the base model's samples "
                    + "weighted by exp(reward / β). A denoiser cannot move its first noise, so 0 is out of reach.",
            ], seeds: 6, draw: 2, pilot: StudyPilot(.partly, shows: 0.007, others: ["distance": 0.04]),
            baselineTuning: "GRPO and PRDP each tried the rates 3e-4, 1e-3 and 3e-3 on another seed; the last gave both the most reward."
        ).comparing("weak penalty", with: "grpo").addingSeeds(upTo: 24)
    }

    var criteria: [StudyCriterion] {
        [
            .holdsUp("as much reward as GRPO", "weak penalty", against: "grpo", on: "reward", within: 0.05, weight: .core),
            .isBelow(0.15, "near the optimum", "prdp", on: "distance", weight: .core),
            .exceeds("the clip helps", "unclipped", over: "prdp", on: "distance", weight: .required),
            .learns("prdp", on: "reward"),
            .exceeds("stays closer to the data than GRPO", "prdp", over: "grpo", on: "on a dot", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (steps, updates, samples) = (scale.pick(60, quick: 1), scale.pick(2000, quick: 5), scale.pick(400, quick: 8))
        let prdp = PRDP.Settings().with { ($0.steps, $0.problemsPerStep, $0.learningRate) = (steps, 16, 3e-3) }
        let grpo = GRPO.Settings().with { ($0.steps, $0.problemsPerStep, $0.updatesPerStep, $0.learningRate) = (steps, 16, 4, 3e-3) }
        func arm(_ name: String, _ summary: String, _ settings: String, _ recipe: (any Recipe)?) -> StudyArm {
            .computed(name, summary, settings: ["pretraining": "\(updates)", "samples": "\(samples)", "settings": settings]) { seed in
                let base = try Dots.denoiser(updates: updates, key: seed)
                let tuned = if let recipe { try await Dots.tune(base, by: recipe, key: seed) } else { base }
                return Self.measure(tuned, base: base, beta: prdp.beta, samples: samples, key: seed("test"))
            }
        }
        let weak = prdp.with { $0.beta = 0.01 }
        let unclipped = prdp.with { $0.clip = 1e6 }
        return [
            arm("base", "the pretrained denoiser", "", nil),
            arm("grpo", "the clipped policy gradient", SettingsTree(defaults: grpo).json, GRPO(settings: grpo)),
            arm("unclipped", "reward difference prediction alone", SettingsTree(defaults: unclipped).json, PRDP(settings: unclipped)),
            arm("prdp", "with proximal updates", SettingsTree(defaults: prdp).json, PRDP(settings: prdp)),
            arm("weak penalty", "the same with a tenth of β", SettingsTree(defaults: weak).json, PRDP(settings: weak)),
        ]
    }

    private static func measure(_ tuned: Denoiser, base: Denoiser, beta: Double, samples: Int, key: SeedTree) -> Measurements {
        var (generator, rewards, distances, onDot) = (key.generator, [Double](), [Double](), [Double]())
        func shares(_ points: [[Float]], weight: ([Float]) -> Double) -> [Double] {
            let sums = points.reduce(into: (0...Dots.count).map { _ in 0.0 }) { $0[Dots.dot(at: $1) ?? Dots.count] += weight($1) }
            return sums.map { $0 / sums.reduce(0, +) }
        }
        for _ in 0..<8 {
            let target = Dots.target(using: &generator)
            let points = tuned.sample(given: Array(repeating: target, count: samples), using: &generator)
            let optimum = shares(base.sample(given: Array(repeating: target, count: 4 * samples), using: &generator)) {
                exp(Double(Dots.reward($0, target: target)) / beta)
            }
            let found = shares(points) { _ in 1 }
            rewards += points.map { Double(Dots.reward($0, target: target)) }
            distances.append(zip(found, optimum).map { abs($0 - $1) }.reduce(0, +) / 2)
            onDot.append(1 - found[Dots.count])
        }
        var measurements = Measurements()
        (measurements["reward"], measurements["distance"], measurements["on a dot"]) = (rewards.mean, distances.mean, onDot.mean)
        measurements.rest(onProblems: rewards.count)
        return measurements
    }
}

extension PRDP: ExternalRecipe {
    package static var sourceFolder: String { "NumberSystems/" + PRDPStudy.folder }
}
