public import Autodidact
import Randomness
import TaskLibrary

/// AgentGym: self-training of one policy on many tasks, which explores beyond its demonstrations and restarts from the base each time.
///
/// Exploring asks which episodes are likely to be good, learning imitates them by their reward, beside the demonstrations that all began
/// with. Restarting from the base keeps the overfitting of earlier generations out of the policy.
public struct AgentGym: ImitationRecipe {
    public static let card = RecipeCard(
        slug: "agentgym", name: "AgentGym", family: "AgentsMemory",
        paper: "AgentGym: Evolving Large Language Model-based Agents across Diverse Environments (Xi et al.)",
        arxiv: "2406.04151",
        summary: "behavioural cloning, then self-training on rewarded episodes of many tasks; each generation starts from the base",
        needs: [.training, .snapshots], interaction: .any)

    public static let departures = [
        "The first episodes are those of the base, which knows the form of each task; the paper clones demonstrations before it explores.",
        "Demonstrations are the task's own solutions, not recorded experts.",
        "Each generation explores new problems; the paper goes over one set again and again.",
        "Episodes of earlier generations stay in the training data, as in the released script; the paper's text adds those of the last "
            + "one.",
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("problems with a demonstration, the same in every generation (paper: thousands)", 0...CountLimits.items)
        public var demonstrations = 200
        @Setting("new problems explored in a generation; 0 = demonstrations alone: behavioural cloning", 0...CountLimits.items)
        public var problems = 600
        @Setting(.samplesPerProblem, paper: "1, greedy") public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(
            "least reward for a problem's best episode to be trained on; it is also the episode's weight (paper: above 0.99)", 0.01...1)
        public var leastReward = 1.0
        @Setting("restart = from the base in each generation (paper), continue = from the newest policy")
        public var start = RoundSchedule.Start.restart
        @Setting(.epochs, paper: "1") public var epochs = 2
        @Setting(.sequencesPerStep, paper: "32") public var sequencesPerStep = 32
        @Setting(.learningRate, paper: "1e-5 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] {
        (settings.demonstrations > 0 ? [.answers] : []) + (settings.leastReward < 1 ? [.gradedRewards] : [])
    }

    public func remedy(without need: TaskNeed) -> String? { need == .answers ? "set recipe.demonstrations=0" : "set recipe.leastReward=1" }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        if settings.problems == 0 { return [] }
        return waiving(.answers, by: "recipe.demonstrations", "0", on: family, levels: levels) + allRecorded(of: family, levels: levels)
    }

    /// The default that draws all goals of a file in which only a few have a recorded episode, so that none of those is missed.
    private func allRecorded(of family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        guard family.harness != nil else { return [] }
        let goals = Array(family.searchedProblems(levels: levels)), recorded = goals.count { !family.knownTurns(for: $0).isEmpty }
        guard recorded > 0, recorded <= settings.demonstrations, settings.demonstrations < goals.count else { return [] }
        return [TaskDefault("recipe.demonstrations", "\(goals.count)", because: "only \(recorded) of the goals have a recorded episode")]
    }

    public var pool: RoundSchedule.Pool { .accumulated }

    public var schedule: RoundSchedule {
        RoundSchedule(start: settings.start, optimizer: settings.start == .restart ? .reset : .kept, pool: pool)
    }

    public var extraBudget: GenerationBudget { GenerationBudget(problems: settings.demonstrations) }

    public func mostExamples(ofGeneration number: Int) -> Int { settings.demonstrations + number * settings.problems }

    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        let shown = try await workshop.givenAnswers(settings.demonstrations)  // D_s
        let explored = try await workshop.pastEpisodes(pool) + groups_P.joined()  // D_1 ∪ … ∪ D_m, τ ~ π_m
        let problems = Dictionary(grouping: explored, by: \.problem.id).sorted { $0.key < $1.key }.map(\.value)
        let best = bestOfK(from: problems, seed: workshop.seed("best")).filter { $0.verdict.reward ?? 0 >= settings.leastReward }
        await workshop.recordSelection(best)
        return shown
            + best.map { episode in  // r(τ) log π(τ)
                let sample = SpanSample(question: episode.problem.question, spans: episode.turns.map { Span($0) })
                return TrainingExample(sample, weight: Float(episode.verdict.reward ?? 0))
            }
    }
}

/// Evolution over all built-in tasks at once, against cloning of few and of many demonstrations.
extension AgentGym: Studied {
    public static var study: any Study {
        let tasks = TaskCatalogue.families, slugs = tasks.map(\.card.slug)
        let byTask = StudyArm.measuring(tasks.map { ($0.card.slug, $0, []) }, problems: 100)
        return ComparisonStudy(
            StudyCard(
                of: AgentGym.self,
                claim: [
                    .clause(
                        "An agent that was shown a few episodes of many tasks becomes better by exploring.",
                        by: "exploring beats a few demonstrations"),
                    .clause("It does so at nearly every task.", by: slugs.map { "better at \($0)" }),
                    .clause("It comes near an agent that was shown many.", by: "comes near many demonstrations"),
                    .clause("Each round is best trained from the base.", by: "beginning at the base pays"),
                ],
                planned: [
                    "Exploring beats cloning of few demonstrations on each task that cloning solves in 5 to 90 % of cases, as it "
                        + "does all six.",
                    "Its mean is near or above cloning of many.",
                    "Exploring only the demonstrated problems, or dropping the demonstrations, is clearly worse.",
                ],
                departures: ["No arm limits the exploration or drops the demonstrations."],
                units: Dictionary(uniqueKeysWithValues: slugs.map { ("\($0) mean@8", .share(ofProblems: 100)) }),
                quantity: StudyQuantity("mean@8", title: "mean@8 over six tasks, sealed problems"),
                curves: [StudyQuantity("mean@4", title: "held-out mean@4 over six tasks")],
                notes: [
                    "Countdown, arithmetic, keydoor, translation, choice and refusal in turn: one policy for all of them.",
                    "'cloning all' has demonstrations of as many problems as the others explore in a generation.",
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.038, isOtherDesign: true)
            ).comparing("agentgym", with: "cloning", "without restart"),
            tuning: .rate("without restart", among: [2e-4, 5e-4, 1e-3]),
            on: .allTasks.with { ($0.sampling, $0.atEnd) = ((300, 4), byTask) },
            criteria: [
                .learns("agentgym", on: "mean@8"),
                .exceeds("exploring beats a few demonstrations", "agentgym", over: "cloning", on: "mean@8", weight: .core),
                .holdsUp(
                    "comes near many demonstrations", "agentgym", against: "cloning all", on: "mean@8", within: 0.02, weight: .required),
                .exceeds("beginning at the base pays", "agentgym", over: "without restart", on: "mean@8", weight: .required),
            ]
                + slugs.map {
                    .exceeds("better at \($0)", "agentgym", over: "cloning", on: "\($0) mean@8", weight: .required)
                }
        ) { track, learningRate in
            let (once, few) = (track.with { $0.generations = 1 }, track.scale.pick(100, quick: 5))
            let none = StudyArm.Budget.own(because: "it samples nothing")
            return [
                track.base,
                try once.arm("cloning", "learns a few demonstrations", AgentGym.self, budget: none) {
                    ($0.problems, $0.demonstrations, $0.learningRate) = (0, few, learningRate)
                },
                try once.arm("cloning all", "learns many demonstrations", AgentGym.self, budget: none) {
                    ($0.problems, $0.demonstrations, $0.learningRate) = (0, few + $0.problems, learningRate)
                },
                try track.arm("without restart", "continues from the newest policy", AgentGym.self) {
                    ($0.start, $0.demonstrations, $0.learningRate) = (.continue, few, learningRate)
                },
                try track.arm("agentgym", "begins at the base in each generation", AgentGym.self) {
                    ($0.demonstrations, $0.learningRate) = (few, learningRate)
                },
            ]
        }
    }
}
