public import Autodidact
import Randomness
import Texts

/// Implicit self-improvement: a reviser that learns from preference pairs what an improvement is, without a rubric.
///
/// The pairs teach the policy to write the chosen response after the rejected one, and teach a reward model the gap between two responses.
/// Reinforcement learning then widens the gap between revision and draft: first on the pairs' responses, then on the policy's own.
public struct PIT: RevisionPairRecipe {
    public static let card = RecipeCard(
        slug: "pit", name: "PIT", family: "SelfTraining",
        paper: "Enable Language Models to Implicitly Learn Self-Improvement From Data (Wang et al.)", arxiv: "2310.00898",
        summary: "learn to revise from preference pairs: a reward model of the gap between revision and draft, then RL on it",
        needs: [.logprobs, .training, .snapshots], feedback: .critics, interaction: .any, judges: [.critic])

    public static let departures = [
        "The five terms of the gap model's loss and the curriculum are reconstructed, and not confirmed against the paper.",
        "The verifier says which response is better, unless a user gives preferences; the paper's are people's.",
        "One model answers and revises, and all stages use the same pairs; the paper trains two models.",
        "The gap is read from the logprobs of labels; the paper's reward model has a head for it.",
        "Revisions of one draft are each other's baseline, and the KL penalty's reference is the incumbent that the generation began "
            + "with; the paper's is the fine-tuned reviser.",
        "A third attempt sees all earlier ones, though training shows one draft; the paper's reviser sees only the last.",
    ]

    public static let metrics = [
        MetricCard(
            "gap/accuracy", "share", "withheld pairs that a new gap model orders rightly; at 0.5 its rewards are noise",
            healthy: "well above 0.5", remedy: "at 0.5 its rewards are noise: more pairs or `recipe.gapEpochs`, or `recipe.gap=separate`"),
        MetricCard(
            "gap/reward", "nats", "mean gap between a revision and its draft, by the gap model", healthy: "above 0",
            remedy: "more `recipe.steps`; if it rises while held-out accuracy falls, raise `recipe.klCoefficient`"),
        MetricCard(
            "gap/copied", "share", "revisions that repeat their draft; near 1 there is nothing to learn from", healthy: "well below 1",
            remedy: "more `recipe.imitationEpochs`, or a higher `recipe.temperature`"),
    ]

    public static let preferences: PreferenceSource? = .ownOrGiven(setting: "pairs")

    /// The role in which a run keeps the gap model.
    static let gapRole = "gap-model"

    public struct Settings: RevisionPairSettings {
        @Setting("pairs to learn from: sampled = its own, judged; given = `problems` of --preferences in each generation (paper)")
        public var pairs = ResponseOrigin.sampled
        @Setting(.problems) public var problems = 400
        @Setting("responses to each problem, whose best and worst make a sampled pair", 2...CountLimits.samples)
        public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.imitationEpochs) public var imitationEpochs = 1
        @Setting("how the gap is read: joint = from both responses at once (paper); separate = from a grade of each, for small models")
        public var gap = GapForm.joint
        @Setting("passes of the gap model over the pairs", 1...100) public var gapEpochs = 1
        @Setting("share of the pairs that are withheld from the gap model, to test it", 0...0.5) public var testedShare = 0.1
        @Setting("batches of revisions in a generation; 0 = fine-tuning alone", 0...CountLimits.repetitions) public var steps = 30
        @Setting("the first of them, whose drafts are the pairs' responses, until a generation is kept", 0...CountLimits.repetitions)
        public var givenSteps = 15
        @Setting("drafts of a batch", 1...CountLimits.repetitions) public var draftsPerStep = 12
        @Setting("revisions of each draft, which are compared with each other", 2...CountLimits.samples) public var revisionsPerDraft = 4
        @Setting(.klCoefficient, paper: "not confirmed") public var klCoefficient = 0.02
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var form: TaskForm { .attempts(2, feedback: .neutral) }

        public func validateTogether() throws(SettingsError) {
            if pairs == .given { try refuseChanges(of: "samplesPerProblem", because: "with pairs=given no pair is sampled") }
            if steps > 0 { return try CountLimits.check(givenSteps, key: "givenSteps", in: 0...steps, as: "steps", is: steps) }
            try CountLimits.check(imitationEpochs, key: "imitationEpochs", in: 1...100, as: "steps", is: 0)
            try refuseChanges(
                of: "gap", "gapEpochs", "testedShare", "givenSteps", "draftsPerStep", "revisionsPerDraft", "klCoefficient",
                because: "with steps 0 there is no reinforcement learning")
            if pairs == .given { try refuseChanges(of: "temperature", "maximumTokens", because: "nothing is sampled") }
        }
    }

    /// A response to revise, with the pair whose question it answers.
    typealias Draft = (pair: RevisionPair, response: RevisionPair.Response)

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { settings.pairs == .given ? .pairs : nil }

    /// As if the gap model were trained anew, and all drafts were the policy's own.
    public var budget: GenerationBudget {
        guard settings.steps > 0 else { return pairBudget(from: settings.pairs) }
        let drafts = settings.steps * settings.draftsPerStep, revisions = drafts * settings.revisionsPerDraft
        return pairBudget(from: settings.pairs) + .critic(settings.gap.sequences * settings.problems, by: gapPlan)
            + .probes(2 * tested(of: settings.problems) + revisions) + .reference(scoring: settings.klCoefficient == 0 ? 0 : revisions)
            + GenerationBudget(trainedSequences: revisions, optimizerSteps: settings.steps, continuations: drafts + revisions)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let pairs = try await pairs(from: settings.pairs, in: workshop)                           // y_w ≻ y_l | x
        try await imitate(pairs, in: workshop)                                                    // min −log π(y_w|x, y_l)
        guard settings.steps > 0, !pairs.isEmpty else { return }
        let model = try await gapModel(from: pairs, in: workshop)                                 // g(x, y₁, y₂)
        let anchor = settings.klCoefficient == 0 ? nil : try await workshop.reference(.generationStart)
        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { return }
            let drafts = try await drafts(for: pairs, step: step, in: workshop)                   // y_ref
            var batch = try await revisions(of: drafts, judgedBy: model, key: workshop.seed("revisions", step), in: workshop)
            if batch.isEmpty { continue }
            if let anchor { batch = try await workshop.scored(batch, by: anchor) }
            try await workshop.step(                                                              // max g(x, y, y_ref) − β KL
                on: batch, objective: PolicyGradient(klCoefficient: settings.klCoefficient, normalization: .sequenceMean),
                optimizer: OptimizerParameters(learningRate: settings.learningRate))
        }
    }

    /// The drafts of a step: the pairs' rejected and chosen responses in turn, and after `givenSteps` the policy's new answers.
    func drafts(for pairs: [RevisionPair], step: Int, in workshop: Workshop) async throws -> [Draft] {
        let (policy, key) = (workshop.policy, workshop.seed("drafts", step))
        let drawn = pairs.drawn(settings.draftsPerStep, key: key)
        if workshop.startsFromBase && step < settings.givenSteps {
            return drawn.enumerated().map { ($1, ($0 + step).isMultiple(of: 2) ? $1.rejected : $1.chosen) }
        }
        let requests = try drawn.enumerated().map {
            SamplingRequest(prompt: try $1.context(after: nil, for: policy), count: 1, key: key("answer", $0))
        }
        return zip(drawn, try await workshop.continuations(of: requests, options: options(in: workshop)).joined()).map { pair, said in
            let text = policy.response(in: said.tokens, to: pair.question)
            return (pair, RevisionPair.Response(text: text, tokens: said.tokens, isClosed: said.stopReason == .endOfText))
        }
    }

    /// Sampled revisions with the advantages of their gaps; drafts whose revisions have equal gaps carry no signal and are dropped.
    func revisions(of drafts: [Draft], judgedBy model: GapModel, key: SeedTree, in workshop: Workshop) async throws -> [TrainingExample] {
        let policy = workshop.policy
        let open = try drafts.map { (draft: $0, prompt: try $0.pair.context(after: $0.response, for: policy)) }
            .filter { $0.prompt.count < policy.contextLength }
        if open.count < drafts.count { await workshop.countTooLong(drafts.count - open.count, as: .feedback) }
        let requests = open.enumerated().map {
            SamplingRequest(prompt: $1.prompt, count: settings.revisionsPerDraft, key: key("draft", $0))
        }
        let said_DG = try await workshop.continuations(of: requests, options: options(in: workshop))
        let compared_DG = zip(open.map(\.draft), said_DG).map { draft, said_G in
            said_G.map { (draft.pair.question, policy.response(in: $0.tokens, to: draft.pair.question), draft.response.text) }
                as [GapModel.Comparison]
        }
        let gap_DG = try await compared_DG.mapTogether { try await model.gaps($0, in: workshop) }
        for (compared, gap) in zip(compared_DG.joined(), gap_DG.joined()) {
            await workshop.record("gap/copied", compared.first.withoutOuterSpace == compared.second.withoutOuterSpace ? 1 : 0)
            if let gap { await workshop.record("gap/reward", gap) }
        }
        return open.indices.flatMap { place in
            let isComplete = zip(said_DG[place], compared_DG[place]).map { $0.isComplete(as: $1.first) }
            return zip(said_DG[place], Self.advantages(gap_DG[place], isComplete: isComplete)).filter { $1 != 0 }.map { said, advantage in
                let spans = [Span(.context, open[place].prompt), Span(.policy(said), as: .repair, advantage: Float(advantage))]
                return TrainingExample(SpanSample(question: open[place].draft.pair.question, spans: spans))
            }
        }
    }

    /// The normalised gaps of a draft's revisions; an empty or truncated one ranks a nat below all others, whatever the gap model says.
    static func advantages(_ gap_G: [Double?], isComplete: [Bool]) -> [Double] {
        let lowest = gap_G.compactMap(\.self).min()
        return groupNormalized(zip(gap_G, isComplete).map { $1 ? $0 : lowest.map { $0 - 1 } })
    }

    /// The run's gap model, or else a copy of the base that learns the pairs and is tested on the last of them.
    private func gapModel(from pairs: [RevisionPair], in workshop: Workshop) async throws -> GapModel {
        if let kept = try await workshop.companion(Self.gapRole) { return GapModel(form: settings.gap, judge: kept) }
        let (critic, withheld) = (try await workshop.copy(of: .base), pairs.suffix(tested(of: pairs.count)))
        let model = GapModel(form: settings.gap, judge: critic)
        let examples = try pairs.filter { !withheld.contains($0) }.enumerated().flatMap { try model.examples(of: $1, group: $0) }
        try await workshop.train(critic, on: examples, objective: settings.gap.objective, plan: gapPlan)
        try await workshop.keep(critic, as: Self.gapRole)
        // Both orders count, so that a model which always names the first response scores ½.
        let tests = withheld.flatMap { pair -> [GapModel.Comparison] in
            [(pair.question, pair.chosen.text, pair.rejected.text), (pair.question, pair.rejected.text, pair.chosen.text)]
        }
        for case (let place, let gap?) in try await model.gaps(tests, in: workshop).enumerated() {
            await workshop.record("gap/accuracy", gap == 0 ? 0.5 : (gap > 0) == place.isMultiple(of: 2) ? 1 : 0)
        }
        return model
    }

    private func tested(of pairs: Int) -> Int { Int(Double(pairs) * settings.testedShare) }

    private var gapPlan: TrainingPlan {
        TrainingPlan(
            epochs: settings.gapEpochs, sequencesPerStep: settings.sequencesPerStep, warmUpSteps: settings.warmUpSteps,
            optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }
}

extension PIT: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: PIT.self,
                claim: [
                    .clause("Trained on preference pairs, a reviser improves the model's answers.", by: "revisions help"),
                    .clause("Reinforcement learning on the gap teaches more than fine-tuning on the pairs.", by: "beats fine-tuning"),
                    .clause("Its stage on the model's own drafts is needed for that.", by: "own drafts help"),
                    .untested("It beats revising by a prompt with a rubric.", because: "the base cannot follow a rubric"),
                ],
                planned: ["PIT beats the fine-tuned reviser, and gains less on good drafts without its curriculum."],
                departures: ["Gains are not split by the quality of the draft."],
                units: RevisionArms.units.merging(["gap/accuracy": .share]) { $1 }, quantity: RevisionArms.quantity, curves: [],
                notes: [
                    "The study does not show the paper's gap model, which reads both responses at once. The base has learned to grade a "
                        + "translation but never to compare two, so the gap is the difference of two grades; among the revisions of one "
                        + "draft that is an ordinary reward.",
                    "The verifier orders at most 300 pairs; a quarter of them test the gap model. There is one revision.",
                ] + RevisionArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.046, isOtherDesign: true)
            ).comparing("pit", with: "fine-tuned", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16).tunedAfterResults(),
            tuning: .rate("fine-tuned", andFor: "new samples"),
            criteria: RevisionArms.criteria(for: "pit") + [
                .baselineLearns("fine-tuned", on: "last"),
                .isPositive("the gap model orders pairs", "pit", on: "gap/accuracy", above: 0.5, weight: .presupposed),
                .isPositive("revisions help", "pit", on: "gain", weight: .core),
                .exceeds("beats fine-tuning", "pit", over: "fine-tuned", on: "last", weight: .core),
                .exceeds("own drafts help", "pit", over: "given drafts", on: "last", weight: .core),
            ]
        ) { scale, learningRate in
            let arms = RevisionArms(attempts: 2, scale: scale)
            let taught = Settings().with {
                $0.problems = scale.pick(300, quick: 16)
                $0.learningRate = learningRate
            }
            let own = taught.with {
                ($0.steps, $0.givenSteps, $0.draftsPerStep) = scale.pick((16, 8, 12), quick: (2, 1, 2))
                ($0.gap, $0.testedShare, $0.klCoefficient) = (.separate, 0.25, 0)
            }
            return [
                arms.base,
                try arms.arm(
                    "fine-tuned", "learns the chosen response as answer and as revision", PIT.self, taught.with { $0.steps = 0 },
                    budget: .own(because: "it samples no revisions")),
                try arms.arm("given drafts", "then revises the pairs' responses", PIT.self, own.with { $0.givenSteps = own.steps }),
                try arms.arm("pit", "then revises the pairs' responses, and later its own", PIT.self, own),
            ]
        }
    }
}
