public import Autodidact
import Randomness
import Synchronization

/// Parametric skill expansion and composition: a library of low-rank adapters on one frozen base, and a mix of them for a new task.
///
/// Without adapters a run expands the library: it learns the given answers into a new adapter. With adapters it composes them: all stay
/// frozen, and the same loss trains one weight αᵢ for each, in W = W₀ + Σ αᵢ·Bᵢ·Aᵢ. So few numbers need few answers.
/// With `router` it trains a function αᵢ(x) of the prompt instead.
public struct PSEC: Recipe, TrainsAdapter {
    public static let card = RecipeCard(
        slug: "psec", name: "PSEC", family: "BeyondLanguage",
        paper: "Skill Expansion and Composition in Parameter Space (Liu et al.)", arxiv: "2502.05932",
        summary: "learn a skill as an adapter, or with --adapter the mix of several for a new task", needs: [.training, .snapshots],
        feedback: .labels, interaction: .any)

    public static let departures = [
        "The policy is a language model that imitates given answers; the paper's is a diffusion model of actions, weighted by critics.",
        "By default each adapter has one weight for all prompts, so that the mix is itself an adapter; router=true computes the weights "
            + "from the state, as the paper does.",
        "The router is linear in the set of the prompt's tokens, and its weights hold for a whole response; the authors' is an MLP of "
            + "each observation.",
        "The weights begin at 0 and have no prior, so that the gate compares the mix with the model itself.",
    ]

    public static let metrics = [
        MetricCard("mix/NAME", "factor", "the candidate's weight of the adapter NAME; 1 is the adapter as it was trained, 0 leaves it out"),
        MetricCard(
            "router/spread", "factor",
            "the largest standard deviation of an adapter's weight over the training prompts, whose mean is mix/NAME; 0 is a fixed mix"),
    ]

    public struct Settings: RecipeSettings {
        @Setting("the adapters to mix, each as NAME=DIR, which --adapter sets; none learns a new adapter") public var adapters: [String] =
            []
        @Setting("whether the weights of a mix are computed from each prompt; such a mix cannot be exported (paper: true)")
        public var router = false
        @Setting("given answers that are learned (paper: a few demonstrations)", 1...CountLimits.items) public var answers = 256
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 1e-3
        @Setting("the peak learning rate of the weights of a mix", 0.0001...10) public var weightRate: Float = 0.1
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }

        public func validateTogether() throws(SettingsError) {
            if adapters.isEmpty {
                try refuseChanges(of: "weightRate", "router", because: "no adapters are mixed")
            } else {
                try refuseChanges(of: "learningRate", because: "a mix learns at weightRate")
            }
        }
    }

    /// The adapter of a new skill, of the paper's rank.
    static let skill = AdapterSettings(rank: adapterRank)
    package static let adapterRank = 8

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.answers] }

    public func remedy(without need: TaskNeed) -> String? { "state answers in a few dozen rows" }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        // An episode is learned under the mix of its first prompt, while each later turn would be answered under another.
        guard settings.router, family.card.maximumTurns > 1 else { return }
        throw .outOfRange(key: "recipe.router", value: "true", allowed: "false on a task of several turns")
    }

    public var budget: GenerationBudget { GenerationBudget(problems: settings.answers) + .training(settings.answers, by: plan) }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let examples = try await workshop.givenAnswers(settings.answers)                          // (x, y) ~ D
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: plan)     // α or B·A ← · + η ∇ log π(y|x)
        if settings.router { return try await recordRouting(of: examples, in: workshop) }
        for (name, weight) in await (workshop.policy as? any SkillMixingPolicy)?.mixWeights ?? [:] {
            await workshop.record("mix/" + name, Double(weight))
        }
    }

    var plan: TrainingPlan {
        TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: settings.sequencesPerStep,
            schedule: .cosine(warmUp: settings.warmUpSteps, floor: 0.05),
            optimizer: OptimizerParameters(learningRate: settings.adapters.isEmpty ? settings.learningRate : settings.weightRate))
    }

    private func recordRouting(of examples: [TrainingExample], in workshop: Workshop) async throws {
        let prompts: [[TokenID]] = examples.map(\.sequence.context)
        let routed: [String: [Float]] = await (workshop.policy as? any RoutingPolicy)?.routedWeights(for: prompts) ?? [:]
        if routed.isEmpty { throw SettingsError.noEffect(key: "recipe.router", because: "the policy was opened without a router") }
        var spread = 0.0
        for (name, weights) in routed where !weights.isEmpty {
            let values: [Double] = weights.map { Double($0) }
            let mean: Double = values.mean
            let squares: [Double] = values.map { ($0 - mean) * ($0 - mean) }
            spread = max(spread, squares.mean.squareRoot())
            await workshop.record("mix/" + name, mean)
        }
        await workshop.record("router/spread", spread)
    }
}

extension PSEC: MixesAdapters {
    package var mixedAdapters: [String] { settings.adapters }
    package var hasRouter: Bool { settings.router }
}

extension PSEC: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run psec \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse(
            [
                .init(run, "learn your rows as a new skill"), .init("export last --adapter my-skill", "add it to your library"),
                .init(
                    "\(run) --adapter my-skill --adapter ADAPTER --set recipe.router=true",
                    "learn to mix your skills for each prompt; 'apply' and 'serve' take the run"),
            ], needs: defaultTaskNeeds)
    }
}

extension PSEC: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: PSEC.self,
                claim: [
                    .clause("With few answers, a learned mix of earlier skills beats a new adapter.", by: "beats a new adapter"),
                    .clause("It also beats the same skills at equal weights.", by: "beats the even mix"),
                    .untested(
                        "Weights that depend on the state beat fixed ones, and mixing parameters beats mixing outputs.",
                        because: "the study learns fixed weights of parameters only"),
                ],
                planned: ["With two tasks' adapters and few answers, the learned mix beats a fresh adapter and the even mix."],
                departures: ["The library has a third skill that the new task does not need, as libraries usually do."],
                units: ["right": .share, "weakest skill": .share], quantity: StudyQuantity("right", title: "right greedy answers"),
                curves: [],
                notes: [
                    "The study does not show control, diffusion policies or weights that depend on the prompt: the skills are three habits "
                        + "of writing arithmetic on level 1, and the new task needs two of them at once.",
                    "An answer is right only if its steps and both habits are. The new adapter and the learned mix get the same 32 answers "
                        + "and 80 steps; with 8 answers, the new adapter learned nothing.",
                    "Each seed trains its own library, which its arms share; those tokens count in no arm.",
                    "The first two draws were out of reach, with almost no right answer: adapters could not learn two of the habits. These "
                        + "were simplified in trials on another draw.",
                ], seeds: 4, draw: 2, baselineTuning: "The new adapter takes the best of the learning rates 0.001, 0.003 and 0.01."
            ).comparing("psec", with: "new adapter", "even mix", "sum").addingSeeds(upTo: 16),
            criteria: [
                .isPositive("each skill is learned", "psec", on: "weakest skill", above: 0.5, weight: .presupposed),
                .exceeds("beats a new adapter", "psec", over: "new adapter", on: "right", weight: .core),
                .exceeds("beats the even mix", "psec", over: "even mix", on: "right", weight: .core),
                .exceeds("beats the plain sum", "psec", over: "sum", on: "right", weight: .reported),
            ], arms: { try HabitMixing(scale: $0).arms })
    }
}

/// The arms of PSEC's study, with the libraries that they share.
private final class HabitMixing: Sendable {
    /// The adapters of all habits, and the lowest accuracy of one on its own task.
    private typealias Library = (skills: [String: any TrainablePolicy], weakest: Double)

    private static let target = HabitArithmetic(habits: [.spaced, .closed])
    private static let levels = [1]

    private let scale: StudyScale
    /// By seed.
    private let libraries = Mutex<[UInt64: Library]>([:])

    init(scale: StudyScale) { self.scale = scale }

    var arms: [StudyArm] {
        get throws {
            let fresh = try StudyArm.tuned(scale, by: "right") { scale in
                [1e-3, 3e-3, 1e-2].map { HabitMixing(scale: scale).newAdapter(rate: $0) }
            }
            return [
                fresh, mix("even mix", "each skill at a third", weight: 1 / Float(HabitArithmetic.Habit.allCases.count)),
                mix("sum", "each skill at 1", weight: 1), mix("psec", "learns the weights of the skills", weight: 0, learns: true),
            ]
        }
    }

    private var problems: Int { scale.pick(200, quick: 4) }

    private var expansion: PSEC.Settings {
        PSEC.Settings().with {
            $0.answers = scale.pick(800, quick: 4)
            $0.epochs = 1
            $0.learningRate = 2e-3
        }
    }

    private var fewAnswers: PSEC.Settings {
        PSEC.Settings().with {
            $0.answers = 32
            $0.epochs = scale.pick(20, quick: 1)
        }
    }

    private func newAdapter(rate: Float) -> StudyArm {
        let settings = fewAnswers.with { $0.learningRate = rate }
        return StudyArm("new adapter", "learns the answers into a new adapter", settings: text(of: settings)) { [self] bench in
            let own = try await bench.over(try await Self.host(of: bench).newSkill(PSEC.skill, key: SeedTree(root: bench.seed)("new")))
            try await own.train(PSEC(settings: settings), on: Self.target, levels: Self.levels, generations: 1)
            return try await measure(own)
        }
    }

    private func mix(_ name: String, _ summary: String, weight: Float, learns: Bool = false) -> StudyArm {
        let settings = fewAnswers.with { $0.adapters = HabitArithmetic.Habit.allCases.map(\.rawValue) }
        let library = ["first weight": "\(weight)", "skills": "\(expansion.answers) answers at \(expansion.learningRate)"]
        return StudyArm(name, summary, settings: text(of: learns ? settings : nil).merging(library) { $1 }) { [self] bench in
            let library = try await self.library(on: bench), mixed = try await Self.host(of: bench).mix(of: library.skills, weight: weight)
            let own = try await bench.over(mixed)
            if learns { try await own.train(PSEC(settings: settings), on: Self.target, levels: Self.levels, generations: 1) }
            var measurements = try await measure(own)
            measurements["weakest skill"] = library.weakest
            for (skill, weight) in await mixed.mixWeights { measurements["weight of " + skill] = Double(weight) }
            return measurements
        }
    }

    private func text(of settings: PSEC.Settings?) -> [String: String] {
        let place = ["task": Self.target.card.slug, "levels": "\(Self.levels)", "problems": "\(problems)"]
        return settings.map { StudyArm.text(of: $0, in: PSEC.self, besides: place) } ?? place
    }

    private func library(on bench: StudyBench) async throws -> Library {
        if let known = libraries.withLock({ $0[bench.seed] }) { return known }
        var library: Library = ([:], 1)
        for habit in HabitArithmetic.Habit.allCases {
            let skill = try await Self.host(of: bench).newSkill(PSEC.skill, key: SeedTree(root: bench.seed)(named: habit.rawValue))
            let (own, task) = (try await bench.over(skill, isCounted: false), HabitArithmetic(habits: [habit]))
            try await own.train(PSEC(settings: expansion), on: task, levels: Self.levels, generations: 1)
            library.skills[habit.rawValue] = skill
            library.weakest = min(library.weakest, try await accuracy(own, on: task, problems: problems / 4))
        }
        libraries.withLock { [library] in $0[bench.seed] = library }
        return library
    }

    private func measure(_ bench: StudyBench) async throws -> Measurements {
        var measurements = Measurements()
        measurements["right"] = try await accuracy(bench, on: Self.target, problems: problems)
        measurements.rest(onProblems: problems)
        return measurements
    }

    private func accuracy(_ bench: StudyBench, on task: HabitArithmetic, problems: Int) async throws -> Double {
        let options = SamplingOptions.greedy(maximumTokens: 48)
        return Array(try await bench.answers(to: problems, of: task, levels: Self.levels, options: options).joined()).accuracy
    }

    private static func host(of bench: StudyBench) throws(StudyError) -> any SkillMixingPolicy {
        guard let host = bench.policy as? any SkillMixingPolicy else { throw .lacks("adapters", policy: bench.policy.name) }
        return host
    }
}
