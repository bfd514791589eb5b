public import Autodidact
import Foundation
import Randomness
import TaskLibrary
import Texts

/// Recursive introspection: reward-weighted regression on attempts that follow the policy's own earlier ones.
///
/// The policy makes its attempts itself, so that it learns in the states that it reaches. In each of them it also learns a better attempt:
/// the best of several of its own, or a teacher's answer.
public struct RISE: RepairingRecipe {
    public static let card = RecipeCard(
        slug: "rise-recursive", name: "RISE (recursive introspection)", family: "SelfTraining",
        paper: "Recursive Introspection: Teaching Language Model Agents How to Self-Improve (Qu, Zhang, Garg, Kumar)", arxiv: "2407.18219",
        summary: "learn attempt after attempt, weighted by reward, with the best of several after each failure",
        needs: [.training, .snapshots], interaction: .any)

    public static let departures = [
        "Every state of an episode gets a better attempt; the paper improves the last one, and adds a turn in each iteration.",
        "A teacher answers the bare question; the paper's sees the earlier attempts too.",
        "Weights are exp((r − 1)/τ), so that a right attempt has weight 1; the learning rate is constant after its warm-up.",
        "The last attempt counts, and sees all earlier ones; without an oracle the paper takes a vote over the attempts.",
    ]

    public static let metrics = [
        MetricCard(
            "introspection/improved", "share", "states after an attempt in which a better attempt than the sampled one was found",
            healthy: "above 0", remedy: "more `recipe.candidates`, or `--teacher`"),
        MetricCard(
            "introspection/repeated", "share", "later attempts that repeat an earlier wrong one, which are not learned", healthy: "falls",
            remedy: "a higher `recipe.temperature`"),
    ]

    public static let teacherAssignment: String? = "source=teacher"

    /// The origin of better attempts.
    public enum Source: String, Sendable, Hashable, Codable, CaseIterable {
        /// The best of the policy's own samples (self-distillation).
        case own
        /// A verified answer of the run's teacher (distillation).
        case teacher
    }

    public struct Settings: FineTuningSettings, TaskFormSettings {
        @Setting(.problems) public var problems = 300
        @Setting("most attempts of a training episode, within --attempts (paper: 2 or 3)", 2...AttemptSettings.mostAttempts)
        public var trainedAttempts = 3
        @Setting("origin of better attempts: own, or teacher, which --teacher sets") public var source = Source.own
        @Setting("samples of which the best is the better attempt (paper: 16 own ones, or 1 of the teacher)", 1...CountLimits.samples)
        public var candidates = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting("τ, the temperature of the weights; lower ones learn less of wrong attempts (paper: 0.4)", 0.01...100)
        public var rewardTemperature = 0.4
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep, paper: "16") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "1e-5 on 7 billion parameters") public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps, paper: "4 % of the steps") public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 2) }
        public static var form: TaskForm { .attempts(5, feedback: .verdict) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.attempts] }

    public var asksTeacher: Bool { settings.source == .teacher }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) { try refuseOwnFeedback(on: family) }

    public var budget: GenerationBudget {
        let states = settings.problems * (settings.trainedAttempts - 1)
        let sampled = asksTeacher ? states + settings.problems * settings.candidates : states * settings.candidates
        return .rollouts(problems: settings.problems, samples: 1) + GenerationBudget(continuations: sampled)
            + .training(settings.problems + 2 * states, by: settings.plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let options = workshop.sampling(temperature: settings.temperature)
        let problems = try await workshop.problems(settings.problems)
        let first = Array(try await workshop.firstAttempts(on: problems, samplesPerProblem: 1, options: options).joined())
        var examples = first.filter(\.isComplete).compactMap { episode in
            episode.verdict.reward.map { weighted(TrainingExample(episode), by: $0) }
        }
        var states = try await workshop.states(after: first).filter { $0.outcome == nil }         // s₂ = (x, a₁, f₁)
        let taught = try await teacherAnswers(in: states, options: options, workshop: workshop)
        for turn in 1..<settings.trainedAttempts {
            let next_S = try await workshop.nextAttempts(                                         // ã₁…ã_N ~ π(·|s_t)
                after: states, count: asksTeacher ? 1 : settings.candidates, options: options, key: workshop.seed("attempt", turn))
            for (state, next) in zip(states, next_S) {
                examples += await self.examples(in: state, among: next, taught: taught[state.problem.id], workshop: workshop)
            }
            states = next_S.compactMap(\.first).filter { $0.outcome == nil }                      // on-policy: the first sample goes on
        }
        await workshop.record("lessons/kept", Double(examples.count))
        try await workshop.train(                                                                 // min −Σ exp(r/τ) log π(a_t|s_t)
            on: examples, objective: SupervisedFineTuning(normalization: .sequenceMean), plan: settings.plan)
    }

    /// The attempt with which an episode goes on, and the best one if that is better; both only if they are complete and new.
    private func examples(in state: InteractionState, among next: [InteractionState], taught: Episode?, workshop: Workshop) async
        -> [TrainingExample]
    {
        let failed = Set(state.judgedAttempts.filter { !$0.verdict.isCorrect }.map(\.response.withoutOuterSpace))
        var candidates: [(tokens: [TokenID], reward: Double)?] = []
        for branch in next {
            guard let attempt = branch.judgedAttempts.last else { continue }
            let text = attempt.response.withoutOuterSpace, isRepeated = failed.contains(text)
            await workshop.record("introspection/repeated", isRepeated ? 1 : 0)
            let isUsable = !isRepeated && !text.isEmpty && branch.steps.last?.stopReason != .length
            candidates.append(attempt.verdict.reward.flatMap { isUsable ? (attempt.turn.tokens, $0) : nil })
        }
        if let taught, let reward = taught.verdict.reward { candidates.append((taught.turns[1].tokens, reward)) }
        let sampled = candidates.first ?? nil
        let better = candidates.compactMap(\.self).filter { $0.reward > sampled?.reward ?? 0 }.max { $0.reward < $1.reward }
        await workshop.record("introspection/improved", better == nil ? 0 : 1)
        return [sampled, better].compactMap(\.self).map { weighted(TrainingExample(answering: state, with: $0.tokens), by: $0.reward) }
    }

    /// A verified answer of the teacher to each problem that is still open; none without a teacher.
    private func teacherAnswers(in states: [InteractionState], options: SamplingOptions, workshop: Workshop) async throws
        -> [Problem.ID: Episode]
    {
        guard asksTeacher else { return [:] }
        let answers_S = try await workshop.teacherAnswers(
            to: states.map(\.problem), samplesPerProblem: settings.candidates, options: options)
        return Dictionary(answers_S.joined().map { ($0.problem.id, $0) }) { first, _ in first }
    }

    private func weighted(_ example: TrainingExample, by reward: Double) -> TrainingExample {
        var example = example
        example.sequence.weight = Float(exp((reward - 1) / settings.rewardTemperature))
        return example
    }
}

extension RISE: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run rise-recursive \(OwnUse.Rows.answers.options) --model DIR --attempts 5 --feedback verdict"
        return OwnUse(
            [
                .init(run, "teach your model to do better after being told that it is wrong"),
                .init("\(run) --teacher TEACHER", "learn another model's verified answers after your model's failures"),
            ], needs: defaultTaskNeeds)
    }
}

extension RISE: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: RISE.self,
                claim: [
                    .clause(
                        "Training on several turns makes later attempts better than the first, without hurting the first.",
                        by: "later attempts improve", "gains more than one turn", "keeps the first attempt"),
                    .clause("Such attempts beat a vote of single answers at equal compute.", by: "beats a vote"),
                ],
                planned: ["Only RISE gains from attempt to attempt, its first attempt stays within noise, and it beats a vote of five."],
                departures: [
                    "There are two attempts, since the base has never seen a third and would fail on its form alone.",
                    "The vote has as many samples as the tokens of attempts and request pay for.",
                ],
                units: ["first": .share, "last": .share, "gain": .difference],
                quantity: StudyQuantity("last", title: "right at the second attempt"), curves: [],
                notes: [
                    "The study does not show more than two turns, a teacher or an oracle: on arithmetic, levels 1 and 2, "
                        + "every first attempt is followed by a neutral request, in training too, and the last attempt counts.",
                    "Attempts are sampled at temperature 1. 'new samples' is a majority vote of an arm's single answers at the tokens "
                        + "that its attempts take.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.023, isOtherDesign: true)
            ).comparing("rise", with: "one turn", orTheir: ["first", "new samples"]).addingSeeds(upTo: 16),
            tuning: .rate("one turn", among: [3e-5, 1e-4, 3e-4], by: "new samples"),
            criteria: [
                .baselineLearns("one turn", on: "last"),
                .learns("rise", on: "last"),
                .isPositive("later attempts improve", "rise", on: "gain", weight: .required),
                .exceeds("gains more than one turn", "rise", over: "one turn", on: "gain", weight: .core),
                .holdsUp("keeps the first attempt", "rise", against: "one turn", on: "first", within: 0.05, weight: .required),
                .derived(
                    "beats a vote", "the last attempt of 'rise' − the vote of 'one turn'", of: ["rise", "one turn"], is: .above(0),
                    weight: .core
                ) { (results) throws(StudyError) in
                    zip(try results.values("last", of: "rise"), try results.values("new samples", of: "one turn")).map { $0 - $1 }
                },
            ]
        ) { scale, learningRate in
            let arms = RepairArms(
                task: AttemptsTask(ArithmeticFamily(), count: 2, feedback: .neutral), levels: [1, 2], problems: scale.pick(500, quick: 6))
            let rise = Settings().with {
                $0.problems = scale.pick(240, quick: 6)
                $0.trainedAttempts = 2
                $0.candidates = 4
                $0.learningRate = learningRate
            }
            let single = ExpertIteration.Settings().with {
                ($0.problems, $0.samplesPerProblem) = (rise.problems, 1 + rise.candidates)
                ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (rise.sequencesPerStep, rise.learningRate, rise.warmUpSteps)
            }
            let reason = "both sample equally many responses, whose lengths may differ"
            return [
                arms.base,
                try arms.arm("one turn", "learns its right single answers", ExpertIteration.self, single, because: reason),
                try arms.arm("rise", "learns two turns, with the best of four", RISE.self, rise, because: reason),
            ]
        }
    }
}
