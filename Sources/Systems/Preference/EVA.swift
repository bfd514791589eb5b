public import Autodidact
import Randomness
import TaskLibrary

/// eva: a writer rewrites the prompts from which the policy can learn most, and the policy learns preferences on old and new prompts.
///
/// A prompt's informativeness is the best reward of its responses minus the worst, a proxy of the policy's regret. Rewrites of earlier
/// generations are candidates again, so prompts can evolve over several steps. Each prompt gives its best and worst response to DPO.
public struct EVA: Recipe {
    public static let card = RecipeCard(
        slug: "eva", name: "eva", family: "Preference",
        paper: "Scalable Reinforcement Post-Training Beyond Static Human Prompts: Evolving Alignment via Asymmetric Self-Play (Ye et al.)",
        arxiv: "2411.00062", summary: "rewrite the prompts whose rewards spread most, and learn preferences on given and rewritten ones",
        needs: [.logprobs, .training, .snapshots], judges: [.critic])

    public static let departures = [
        "The verifier takes the place of the reward model. If it needs an answer, a rewrite's answer is the majority of the responses.",
        "Equal spreads, as those of right and wrong responses are, are ranked by the variance of the rewards. A prompt without spread is "
            + "not rewritten.",
        "By default a copy of the base rewrites, after it has learned to answer a given problem with the most similar other one; those "
            + "lessons do not teach the meaning of an instruction. With writing.lessons=0 or --teacher a model follows the instructions "
            + "as it is, as in the paper.",
        "All given prompts of a generation are learned from beside the rewrites; the paper mixes in a sample of them.",
        "The solver is DPO; the paper's online variant with RLOO is left out.",
    ]

    public static let metrics = [
        MetricCard("spread/given", "0…1", "best minus worst reward, mean over given prompts and earlier rewrites; at 0 none is rewritten"),
        MetricCard("spread/rewritten", "0…1", "the same over the new rewrites, with 0 for one that got no answer"),
    ]

    public static let preferences: PreferenceSource? = .own
    public static let teacherAssignment: String? = "writing.writer=teacher"

    /// The choice of the prompts that are rewritten.
    public enum Selection: String, Sendable, Hashable, Codable, CaseIterable {
        /// The prompts whose rewards spread most.
        case spread
        /// A uniform sample.
        case random
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        public var writing = WritingSettings()
        @Setting(.problems) public var problems = 256
        @Setting("rewrites of earlier generations that are practised again, and may be rewritten again", 0...CountLimits.items)
        public var revisited = 64
        @Setting(.group, paper: "6") public var samplesPerProblem = 6
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("the prompts that are rewritten: spread (those whose rewards spread most) or random") public var selection = Selection
            .spread
        @Setting("share of the prompts that is rewritten (paper: about 0.25)", 0.001...1) public var rewrittenShare = 0.25
        @Setting("rewrites of each of them", 1...CountLimits.samples) public var rewritesPerProblem = 4
        @Setting("instructions to the writer, which rewrites take in turn (paper: those of Evol-Instruct)")
        public var instructions = [
            "Rewrite it with one more constraint.", "Rewrite it with more specific details.",
            "Rewrite it so that it takes one more step of reasoning.", "Write a rarer problem of the same kind.",
        ]
        @Setting(.beta, paper: "0.05, in its code at ZIYU-DEEP/eva") public var beta = 1.0
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.learningRate, paper: "5e-7 on 9 billion parameters, in its code") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if instructions.isEmpty { throw .outOfRange(key: "instructions", value: "empty", allowed: "one instruction or more") }
            do { try writing.refuseChanges(of: "examples", because: "a request shows only the prompt that is rewritten") } catch {
                throw error.inGroup("writing.")
            }
        }
    }

    /// A prompt with the policy's responses and their rewards.
    private struct Practised {
        /// The prompt as a seed of rewrites, under the id of the given problem that it descends from.
        let seed: Problem
        let attempts: [Attempt]
        let rewards: [Double?]

        var spread: Double { (rewards.compactMap(\.self).max() ?? 0) - (rewards.compactMap(\.self).min() ?? 0) }
        var squaredDeviation: Double { centered(rewards).map { $0 * $0 }.sorted().reduce(0, +) }
        var pair: PreferencePair? { PreferencePair(bestAndWorstOf: attempts.map { TrainingExample($0) }, rewards: rewards) }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.writing.writer == .teacher }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        let lessons = asksTeacher ? 0 : settings.writing.lessons
        return family.defaults(capping: ["recipe.problems": settings.problems, "recipe.writing.lessons": lessons], levels: levels)
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) { try settings.writing.check(on: family) }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every rewrite were valid, and every prompt gave a pair.
    public func budget(ofGeneration number: Int, stepsPerEpisode: Int) -> GenerationBudget {
        let revisited = number > 1 ? settings.revisited : 0
        let rewrites = selectedCount(of: settings.problems + revisited) * settings.rewritesPerProblem
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem) + settings.writing.budget(drafts: rewrites)
            + GenerationBudget(continuations: (revisited + (asksTeacher ? 2 : 1) * rewrites) * settings.samplesPerProblem)
            + .pairs(settings.problems + revisited + rewrites, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let given = try await workshop.practise(settings).compactMap { group in                    // y_1…y_K ~ π(·|x), r(x, y)
            group.first.map { Practised(seed: $0.problem, attempts: group.map(\.attempt), rewards: group.map(\.verdict.reward)) }
        }
        let earlier = try await workshop.earlierWrittenProblems().drawn(settings.revisited, key: workshop.seed("revisited"))
        let buffer = given + (try await practised(earlier, in: workshop))

        let writer = try await ProblemWriter(settings.writing, in: workshop, rewritingBy: settings.instructions)
        let rewrites = try await writer.rewrites(                                                 // x′ ~ evolve(x), x by max r − min r
            of: selected(from: buffer, key: workshop.seed("selection")), count: settings.rewritesPerProblem, by: settings.instructions,
            key: workshop.seed("rewrites"))
        let answered = try await writer.answered(rewrites, samples: settings.samplesPerProblem, temperature: settings.temperature)
        try await workshop.keep(written: answered.map(\.problem))
        let evolved = try await practised(answered.map(\.problem), by: asksTeacher ? nil : answered.map(\.attempts), in: workshop)

        for prompt in buffer { await workshop.record("spread/given", prompt.spread) }
        await workshop.record("spread/rewritten", evolved.reduce(0) { $0 + $1.spread } / Double(max(1, rewrites.count)))
        try await workshop.blind.learn(                                                           // DPO on best ≻ worst
            (buffer + evolved).compactMap(\.pair), objective: Pairwise(beta: settings.beta), reference: .generationStart,
            plan: settings.plan)
    }

    private func selectedCount(of prompts: Int) -> Int { Int((settings.rewrittenShare * Double(prompts)).rounded(.up)) }

    /// The prompts that are rewritten; equally informative ones keep their order, which is random.
    private func selected(from buffer: [Practised], key: SeedTree) -> [Problem] {
        let count = selectedCount(of: buffer.count), shuffled = buffer.shuffled(by: key)
        if settings.selection == .random { return shuffled.prefix(count).map(\.seed) }
        return shuffled.filter { $0.spread > 0 }.map { (seed: $0.seed, rank: ($0.spread, $0.squaredDeviation)) }
            .sorted { $0.rank > $1.rank }.prefix(count).map(\.seed)
    }

    /// Written problems with the policy's responses, which are sampled unless they are given, and with rewards by the labels.
    private func practised(_ problems: [WrittenProblem], by given: [[Attempt]]? = nil, in workshop: Workshop) async throws -> [Practised] {
        let groups_P =
            if let given { given } else {
                try await workshop.attempts(
                    as: "policy", at: problems.map(\.question), samplesPerQuestion: settings.samplesPerProblem,
                    options: workshop.sampling(temperature: settings.temperature))
            }
        let reward_PG = try await WrittenAnswers(in: workshop).rewards(of: groups_P, for: problems)
        return problems.indices.map { Practised(seed: problems[$0].asSeed(in: .train), attempts: groups_P[$0], rewards: reward_PG[$0]) }
    }
}

extension EVA: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run eva \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(run, "train your model on your rows and on rewrites of them; 'export last --problems FILE' saves those"),
            .init("\(run) --teacher TEACHER", "let another model rewrite the rows and answer the rewrites"),
        ])
    }
}

extension EVA: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: EVA.self,
                claim: [
                    .clause("Rewrites of prompts whose rewards spread are more informative than others.", by: "rewrites are informative"),
                    .clause(
                        "Preference learning gains more from them than from fixed prompts, or from rewrites of random prompts.",
                        by: "beats fixed prompts", "beats random rewrites"),
                ],
                planned: ["On hard problems, selection by spread beats uniform selection, which beats fixed prompts, with DPO and RLOO."],
                departures: ["There is one round of DPO, measured on the levels that are practised, and no arm that selects low spread."],
                units: ["spread/rewritten": .share, "valid rewrites": .share], quantity: .meanAt8, curves: [],
                notes: [
                    "The study does not show alignment, a reward model, or prompts that evolve over several rounds: the verifier of "
                        + "arithmetic, levels 1 and 2, judges the rewrites.",
                    "A prelude teaches the model to change a number of a chain, or to add an operation.",
                    "'fixed prompts' has the same given prompts, with twice the responses and twice the epochs.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.018, isOtherDesign: true)
            ).comparing("eva", with: "fixed prompts").addingSeeds(upTo: 16),
            tuning: .rate("fixed prompts", among: [3e-5, 1e-4, 3e-4]),
            on: WrittenArithmetic.track,
            criteria: [
                .baselineLearns("fixed prompts", on: "mean@8"),
                .isPositive("writes valid problems", "random rewrites", on: "valid rewrites", above: 0.5, weight: .presupposed),
                .learns("eva", on: "mean@8"),
                .exceeds("rewrites are informative", "eva", over: "random rewrites", on: "spread/rewritten", weight: .core),
                .exceeds("beats fixed prompts", "eva", over: "fixed prompts", on: "mean@8", weight: .core),
                .exceeds("beats random rewrites", "eva", over: "random rewrites", on: "mean@8", weight: .core),
            ]
        ) { plain, learningRate in
            let scale = plain.scale
            let track = plain.with {
                $0.atEnd = { _, measurements in
                    func sum(_ name: String) -> Double { measurements.series[name]?.values.reduce(0, +) ?? 0 }
                    let usable = sum("written/drafts") - sum(DraftFault.heldOut.rawValue)
                    let valid = usable - sum(DraftFault.invalid.rawValue) - sum(DraftFault.repeated.rawValue)
                    if measurements.series["spread/rewritten"] != nil { measurements["valid rewrites"] = valid / max(1, usable) }
                }
            }
            let evolving = Settings().with {
                ($0.problems, $0.writing.lessons, $0.instructions) = (scale.pick(160, quick: 4), 0, WrittenArithmetic.instructions)
                $0.learningRate = learningRate
            }
            let fixed = DPO.Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.epochs) = (evolving.problems, 2 * evolving.samplesPerProblem, 2 * evolving.epochs)
                $0.sequencesPerStep = evolving.sequencesPerStep
                $0.learningRate = learningRate
            }
            let budget = StudyArm.Budget.own(because: "the arms have equal limits of responses, whose lengths follow the prompts")
            return [
                track.base, try track.arm("fixed prompts", "DPO on the given prompts alone", DPO.self, fixed, budget: budget),
                try track.arm(
                    "random rewrites", "also on rewrites of a random quarter", EVA.self, evolving.with { $0.selection = .random },
                    budget: budget),
                try track.arm("eva", "also on rewrites of the quarter whose rewards spread most", EVA.self, evolving, budget: budget),
            ].map { $0.after(WrittenArithmetic.prelude, scale) }
        }
    }
}
