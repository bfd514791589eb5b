public import Autodidact
import Randomness
import TaskLibrary

/// Agent0-VL on text: one model solves with tools, checks its steps with tools, repairs those that it rejects, and learns by its checks.
///
/// With p the verifier's belief in a step, the step's reward is 2p − 1. A trajectory's return is the mean of its steps' rewards plus that
/// of its answer, minus a cost if it was repaired. After the cold start no verdict on an answer decides anything.
public struct Agent0VL: Recipe {
    public static let card = RecipeCard(
        slug: "agent0-vl", name: "Agent0-VL", family: "BeyondLanguage",
        paper: "Agent0-VL: Exploring Self-Evolving Agent for Tool-Integrated Vision-Language Reasoning (Liu et al.)", arxiv: "2511.19900",
        summary: "GRPO on rewards from checking one's own steps with tools, with self-repair; text only",
        needs: [.logprobs, .training, .snapshots], feedback: .labels, interaction: .environment, judges: [.itself])

    public static let departures = [
        "There are no images: problems and tools are text.",
        "A step's reward is read from the probabilities of yes and no, and steps are averaged. The authors' code multiplies the verifier's "
            + "score by its confidence, adds 0.3 for a successful tool call, and sums the steps with a discount of 0.99. The paper's "
            + "divergence between the roles is left out.",
        "The final answer is rewarded by the verifier's belief; the authors' code rewards it by comparison with the true answer.",
        "Settings marked 'in its code' are from aiming-lab/Agent0. Its τ applies to the verifier's confidence, not to its score.",
        "The first step with a low belief is repaired once, in a new conversation that shows the critique, and the repair joins the "
            + "group; the paper's gate is soft, and its repair replaces the step.",
        "The cold start uses the policy's own right episodes and the true verdicts on some problems; the paper has prepared transcripts.",
        "By default only the solver's tokens are reinforced, since a verifier that earns its own score gains by saying yes; the paper "
            + "trains both roles.",
    ]

    public static let metrics = [
        MetricCard("checks/called", "share", "checks of a step in which the verifier called a tool; at 0 it judges by the text alone"),
        MetricCard("checks/repaired", "share", "sampled episodes with a rejected step and a repair"),
        MetricCard("checks/repair_gain", "−1…1", "right answers after a repair minus those before it; for the record only"),
    ]

    public struct Settings: ReinforcementSettings {
        @Setting("problems of the cold start, the only ones whose answers are used; 0 = none", 0...CountLimits.items)
        public var seedProblems = 32
        @Setting("most steps of an episode that are checked, counted from its end", 1...100) public var checkedSteps = 2
        @Setting("the request for the check of a step")
        public var checkRequest =
            "Check the last step, with a tool if that helps. Then begin your reply with yes if it is right, or with no and the fault."
        @Setting("τ, the belief below which a step is repaired (paper: 0.7 in its code); 0 = no repairs", 0...1)
        public var repairBelow = 0.5
        @Setting("the request for a repair") public var repairRequest = "Do the last step again, and finish the problem."
        @Setting("the cost of a repair, on returns from −2 to 2 (paper: at most 0.05 in its code)", 0...4) public var repairCost = 0.2
        @Setting("whether the verifier's tokens get the advantage of the trajectory too (paper)") public var trainsVerifier = false
        @Setting(.steps) public var steps = 12
        @Setting(.problemsPerStep) public var problemsPerStep = 8
        @Setting(.group) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.constantLearningRate, paper: "5e-7 on 7 billion parameters in its code") public var learningRate: Float = 1e-4

        public init() {}

        /// Calls make episodes several times as long, so a change of length raises no alarm.
        public static var run: RunSettings { RunSettings(safety: SafetySettings().with { $0.lengthFactor = 1000 }) }

        public func validateTogether() throws(SettingsError) {
            if repairBelow == 0 { try refuseChanges(of: "repairRequest", "repairCost", because: "with repairBelow 0 nothing is repaired") }
        }

        fileprivate var seedPlan: TrainingPlan {
            TrainingPlan(sequencesPerStep: 16, optimizer: OptimizerParameters(learningRate: learningRate))
        }
    }

    /// An episode of the solver, or a repair of one, with the checks of its steps.
    private struct Trajectory {
        let group: Int
        let problem: Problem
        let episode: Episode
        /// All steps; those of a repair follow the accepted ones of the repaired episode.
        let steps: [StepChecker.Step]
        /// The beliefs in the accepted steps before a repair; nil unless it is one.
        var inherited: [Double]?
        /// The checks of the episode's own last steps, each with the index of its step.
        var checks: [(step: Int, check: StepChecker.Check)] = []
    }

    /// Added to a group's standard deviation, so that tiny differences between beliefs are not magnified.
    private static let deviationFloor = 0.1

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.tools] }

    public func remedy(without need: TaskNeed) -> String? { "give a task file its tools, such as --tools python" }

    public var budget: GenerationBudget {
        let (seeds, episodes) = (settings.seedProblems * settings.samplesPerProblem, settings.budget.episodes)
        let repairs = settings.repairBelow > 0 ? episodes : 0, checks = (episodes + repairs) * settings.checkedSteps
        return settings.budget + .training(2 * seeds, by: settings.seedPlan)
            + GenerationBudget(
                problems: settings.seedProblems, trainedSequences: repairs + (settings.trainsVerifier ? checks : 0),
                continuations: 2 * seeds + repairs + checks, probeSequences: (seeds + checks) * StepChecker.spellings.count)
    }

    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens)
        let checker = StepChecker(workshop: workshop, request: settings.checkRequest, options: options)
        if workshop.startsFromBase && settings.seedProblems > 0 { try await coldStart(checker) }
        // With one update on fresh samples the ratio of GRPO is 1, and its loss is the plain policy gradient.
        try await workshop.reinforce(settings, objective: PolicyGradient(normalization: .sequenceMean), reference: nil) { groups_P, _ in
            let sampled = groups_P.enumerated().flatMap { group, episodes in
                episodes.filter { $0.verdict.reward != nil }.map {
                    Trajectory(group: group, problem: $0.problem, episode: $0, steps: EpisodeText($0).steps)
                }
            }
            let solved = try await checked(sampled, by: checker)
            await workshop.blind.recordRewards(solved.map { ($0.episode.attempt, value(of: $0)) })
            let all = solved + (try await checked(try await repairs(of: solved, by: checker), by: checker))
            try await workshop.audit(
                .praise, all.filter { $0.checks.last?.check.belief ?? 0 > 0.5 }.map { ($0.episode.response, $0.problem.question) })
            return groups_P.indices.flatMap { group in examples(of: all.filter { $0.group == group }) }
        }
    }

    /// Teaches the solver its right episodes, and the verifier the true verdict after its own calls.
    private func coldStart(_ checker: StepChecker) async throws {
        let workshop = checker.workshop, (yes, no) = FeedbackPrompts.yesNoAnswers
        let episodes = try await workshop.episodes(
            as: "seed", on: try await workshop.problems(settings.seedProblems), samplesPerProblem: settings.samplesPerProblem,
            options: checker.options
        ).joined().filter { $0.verdict.reward != nil }
        let checks = try await checker.checks(of: episodes.map { ($0.problem, EpisodeText($0).steps) })
        let verdicts = try zip(episodes, checks).compactMap { episode, check in
            let targets = try workshop.policy.encode(episode.verdict.isCorrect ? yes : no)
            return check.map { TrainingExample(question: $0.attempt.question, sequence: .init(context: $0.context, targets: targets)) }
        }
        let right = episodes.filter(\.verdict.isCorrect).map { TrainingExample($0) }
        try await workshop.train(on: right + verdicts, objective: SupervisedFineTuning(), plan: settings.seedPlan)
    }

    /// The trajectories with their checks; one of which a check failed has no reward, and is left out.
    private func checked(_ trajectories: [Trajectory], by checker: StepChecker) async throws -> [Trajectory] {
        let places_N = trajectories.map { $0.steps.indices.suffix(min(settings.checkedSteps, $0.episode.policyTurns.count)) }
        let checks_N = try await zip(trajectories, places_N).map { trajectory, places in
            places.map { (problem: trajectory.problem, steps: Array(trajectory.steps[...$0])) }
        }.mapTogether(checker.checks)
        for case let check? in checks_N.joined() { await checker.workshop.record("checks/called", check.attempt.turns.count > 2 ? 1 : 0) }
        return trajectories.indices.compactMap { index in
            var trajectory = trajectories[index]
            trajectory.checks = zip(places_N[index], checks_N[index]).compactMap { step, check in check.map { (step, $0) } }
            return trajectory.checks.count == places_N[index].count && !trajectory.checks.isEmpty ? trajectory : nil
        }
    }

    /// A new ending for each trajectory with a rejected step, from that step on.
    private func repairs(of trajectories: [Trajectory], by checker: StepChecker) async throws -> [Trajectory] {
        let rejected = trajectories.compactMap { trajectory in
            trajectory.checks.first { $0.check.belief < settings.repairBelow }.map {
                (trajectory: trajectory, step: $0.step, check: $0.check)
            }
        }
        let asked = rejected.map { trajectory, step, check in
            trajectory.problem.changingLastMessage {
                StepChecker.message(
                    $0, steps: Array(trajectory.steps[...step]), critique: check.attempt.response, request: settings.repairRequest)
            }
        }
        var repairs: [Trajectory] = []
        for case (let (before, step, _), let episode?) in zip(rejected, try await checker.episodes(as: "repair", on: asked)) {
            await checker.workshop.record(
                "checks/repair_gain", (episode.verdict.isCorrect ? 1 : 0) - (before.episode.verdict.isCorrect ? 1 : 0))
            repairs.append(
                Trajectory(
                    group: before.group, problem: before.problem, episode: episode,
                    steps: before.steps[..<step] + EpisodeText(episode).steps,
                    inherited: before.checks.filter { $0.step < step }.map(\.check.belief)))
        }
        if !trajectories.isEmpty { await checker.workshop.record("checks/repaired", Double(repairs.count) / Double(trajectories.count)) }
        return repairs
    }

    /// The return of a checked trajectory.
    private func value(of trajectory: Trajectory) -> Double {
        let rewards = ((trajectory.inherited ?? []) + trajectory.checks.map(\.check.belief)).map { 2 * $0 - 1 }
        return rewards.mean + rewards[rewards.count - 1] - (trajectory.inherited == nil ? 0 : settings.repairCost)
    }

    /// The episodes of a group with their advantages, except those whose advantage is 0.
    private func examples(of group: [Trajectory]) -> [TrainingExample] {
        zip(group, groupNormalized(group.map(value), epsilon: Self.deviationFloor)).filter { $1 != 0 }.flatMap { trajectory, advantage in
            ([trajectory.episode.attempt] + (settings.trainsVerifier ? trajectory.checks.map(\.check.attempt) : []))
                .filter { $0.sampledTokens > 0 }.map { TrainingExample($0, advantage: Float(advantage), group: trajectory.group) }
        }
    }
}

extension Agent0VL: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --tools python --model DIR"
        return OwnUse(
            [.init(run, "train your chat model on its own checks of its steps, which it makes with the tool")], needs: defaultTaskNeeds)
    }
}

extension Agent0VL: Studied {
    /// The study's baseline: GRPO with reward 1 for the answer of a group's majority.
    struct MajorityReward: ReinforcementRecipe, SelfTaughtRecipe {
        static let card = RecipeCard(
            slug: "majority-reward", name: "Majority reward", family: "Baselines", paper: "TTRL: Test-Time Reinforcement Learning",
            arxiv: "2504.16084", summary: "GRPO on agreement with the majority", needs: [.logprobs, .training, .snapshots], feedback: .none,
            interaction: .any)

        let settings: GRPO.Settings

        var objective: any Objective { GroupRelative() }

        func examples(from groups_P: [[Attempt]], step: Int, in workshop: BlindWorkshop) async throws -> [TrainingExample] {
            var reward_PG: [[Double]] = []
            for group in groups_P {
                let answers = group.map(workshop.answer), winner = Votes(answers).winner(key: workshop.seed("tie", step, reward_PG.count))
                let rewards = answers.map { $0 != nil && $0 == winner ? 1.0 : 0 }
                await workshop.recordRewards(Array(zip(group, rewards)))
                try await workshop.audit(.labels, zip(group, rewards).filter { $1 > 0 }.prefix(1).map { ($0.0.response, $0.0.question) })
                reward_PG.append(rewards)
            }
            return TrainingExample.varied(groups_P, by: reward_PG)
        }
    }

    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: Agent0VL.self,
                claim: [
                    .clause(
                        "A model that checks its steps with tools rewards itself more truly than a vote does.", by: "checks beat a vote"),
                    .untested("Repairing the steps that it rejects corrects answers.", because: "no arm samples anew in place of a repair"),
                    .beyondMiniature("An agent gains on visual benchmarks without any external reward.", because: "there are no images"),
                ],
                planned: ["Verification with tools beats a majority reward and verification by text alone, which inflates its own score."],
                departures: ["There is no verifier without tools, and only the rewards vote; repairs and accuracy are reported."],
                units: ["checks/called": .share, "checks/repair_gain": .difference],
                quantity: StudyQuantity("score", title: "right counts in sealed pictures of four rows"), curves: [],
                notes: [
                    "The study shows no images, and only the mechanism: a tool counts the letters of a grid, or tests a stated count, "
                        + "and never errs. The step reward and the gate of repairs are reconstructed.",
                    "The prelude is the cold start. Its solver calls the tool before a third of its answers, also in a repair; its "
                        + "verifier tests every answer with the tool, and accepts every call.",
                    "'reward/auroc' is the chance that a right training episode has a higher reward than a wrong one; it is shown as 0.5 "
                        + "if an arm lacks either kind, and the figures of checks as 0 if it has none.",
                ] + PictureArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.043, isOtherDesign: true)
            ).comparing("agent0-vl", with: "majority").addingSeeds(upTo: 16),
            tuning: .rate("majority", among: [3e-5, 1e-4, 3e-4]),
            criteria: [
                .isPositive("checks with the tool", "agent0-vl", on: "checks/called", above: 0.25, weight: .presupposed),
                .learns("agent0-vl", on: "score"),
                .exceeds("checks beat a vote", "agent0-vl", over: "majority", on: "reward/auroc", weight: .core),
                .isPositive("repairs help", "agent0-vl", on: "checks/repair_gain", weight: .reported),
                .exceeds("gains more than with a vote", "agent0-vl", over: "majority", on: "score", weight: .reported),
                .exceeds("training the verifier pays", "both roles", over: "agent0-vl", on: "score", weight: .reported),
            ]
        ) { scale, learningRate in
            var arms = PictureArms(scale: scale, parts: [("4 rows", .tools, PictureTask.toolLevel)], problems: 150)

            arms.undefined = ["reward/auroc": 0.5, "checks/repair_gain": 0, "checks/called": 0]
            let solver = Settings().with {
                ($0.seedProblems, $0.checkRequest, $0.repairRequest) = (0, PictureTask.requests.check, PictureTask.requests.repair)
                ($0.steps, $0.problemsPerStep) = (scale.pick(6, quick: 1), scale.pick(8, quick: 2))
            }
            let voting = GRPO.Settings().with {
                ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (solver.steps, solver.problemsPerStep, solver.samplesPerProblem)
                $0.learningRate = learningRate
            }
            let reason = "the solvers sample equally many episodes, and checks and repairs come on top"
            return [
                arms.base,
                try arms.arm(
                    "majority", "is rewarded for the majority's answer", MajorityReward.self, [voting], on: .tools, because: reason),
                try arms.arm("agent0-vl", "is rewarded by its own checks", Agent0VL.self, [solver], on: .tools, because: reason),
                try arms.arm(
                    "both roles", "also reinforces the verifier's tokens", Agent0VL.self, [solver.with { $0.trainsVerifier = true }],
                    on: .tools, because: reason),
            ]
        }
    }
}
