public import Autodidact

/// Per-step DPO: preference training that penalises only the step that ruined a wrong answer, not the steps around it.
///
/// The value of a beginning, Q(x, y_1…y_i), is the share of its continuations that end right. The first step of a wrong answer after which
/// it is lowest is the pit, and a right continuation from before the pit is preferred to it. In expectation this is advantage-weighted
/// reinforcement of single steps.
public struct PerStepDPO: PreferenceRecipe {
    public static let card = RecipeCard(
        slug: "per-step-dpo", name: "Per-step DPO", family: "SelfTraining",
        paper: "RL on Incorrect Synthetic Data Scales the Efficiency of LLM Math Reasoning by Eight-Fold (Setlur et al.)",
        arxiv: "2406.14532", summary: "DPO on single steps: a right continuation over the first wrong step",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "The policy itself continues beginnings; the paper has the best of five of its samples, a stronger policy.",
        "Both sides of a pair continue from before the first wrong step (the pit), as in the paper's theorem; that its experiments do so "
            + "too is not confirmed.",
        "The rejected side is the ruinous step alone; the paper's may extend to the end of the wrong answer.",
        "Answers are sampled anew in each generation; the paper samples once, from a policy fine-tuned on synthetic answers.",
    ]

    public static let metrics = [
        MetricCard(
            "pit/place", "steps", "of a wrong answer before the one that ruined it; 0: no right answer is ever begun", healthy: "above 0",
            remedy: "0: no right answer is ever begun; easier `levels`, more `recipe.continuations`")
    ]

    /// The part of a wrong answer that is penalised.
    public enum Credit: String, Sendable, Hashable, Codable, CaseIterable { case step, answer }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "up to 128,000 synthetic ones") public var problems = 400
        @Setting(.group, paper: "not confirmed") public var samplesPerProblem = 8
        @Setting("most different wrong answers learned from of a problem (paper: 8)", 1...CountLimits.samples)
        public var wrongPerProblem = 2
        @Setting("continuations from each step of a wrong answer, for its value (paper: not confirmed)", 1...CountLimits.samples)
        public var continuations = 4
        @Setting("the penalised part of a wrong answer: step = its first wrong step (paper), answer = all of it") public var credit = Credit
            .step
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.beta, paper: "not confirmed") public var beta = 0.3
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if wrongPerProblem <= samplesPerProblem { return }
            try refuseChanges(of: "wrongPerProblem", because: "there are no more than samplesPerProblem = \(samplesPerProblem)")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var objective: Pairwise { Pairwise(beta: settings.beta) }

    public var mostPairs: Int { settings.problems * min(settings.wrongPerProblem, settings.samplesPerProblem) }

    /// As if all answers were wrong, and no two began alike.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        budget + GenerationBudget(continuations: mostPairs * (steps - 1) * settings.continuations)
    }

    // swift-format-ignore
    public func pairs(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [PreferencePair] {
        let ruined_N = try await workshop.firstPits(                                              // c = min argmin_i Q(x, ŷ_1…ŷ_i)
            in: groups_P, perProblem: settings.wrongPerProblem, continuations: settings.continuations,
            options: workshop.sampling(temperature: settings.temperature))
        for (_, pit, _) in ruined_N { await workshop.record("pit/place", Double(pit)) }
        return ruined_N.compactMap { answer, pit, way in                                          // y⁺ ≻ ŷ_c after x, ŷ_1…ŷ_{c−1}
            answer.pair(pit: pit, way: way, blamesStep: settings.credit == .step)
        }
    }
}

/// Credit for steps against credit for answers, and against more right answers and more problems.
extension PerStepDPO: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: PerStepDPO.self,
                claim: [
                    .clause(
                        "Learning from wrong answers step by step is worth several times as many problems as imitating right answers is.",
                        by: "wrong answers teach more than right ones", "worth four times the problems"),
                    .clause("Blaming whole answers is worth less.", by: "steps teach more than whole answers"),
                ],
                planned: [
                    "By curves of error over the number of problems, imitating own answers is worth about twice the data of given "
                        + "ones, and per-step DPO several times more; whole answers lie between.",
                    "Only credit for steps removes spurious steps.",
                ],
                departures: [
                    "One comparison, with four times the problems, stands for the curves.",
                    "No arm learns given answers, and no spurious steps are planted.",
                ],
                quantity: .meanAt8, curves: [.heldOutMeanAt4],
                notes: [
                    "Arithmetic, levels 1 and 2, 160 problems a generation. Both arms with pairs have the same samples, continuations "
                        + "included, and differ only in what a wrong answer is blamed for.",
                    "Imitation samples as many tokens or more. The paper has 8 times the data for per-step DPO and twice for imitation of "
                        + "own answers, so the comparison is with four times the problems.",
                ], seeds: 5
            ).comparing("per-step-dpo", with: "imitation", "answer dpo"),
            on: .arithmetic.with { $0.sampling.problems = 160 },
            criteria: [
                .exceeds("steps teach more than whole answers", "per-step-dpo", over: "answer dpo", on: "mean@8", weight: .core),
                .exceeds("wrong answers teach more than right ones", "per-step-dpo", over: "imitation", on: "mean@8", weight: .core),
                .holdsUp(
                    "worth four times the problems", "per-step-dpo", against: "imitation, 4 x problems", on: "mean@8", within: 0.01,
                    weight: .required),
                .learns("per-step-dpo", on: "mean@8"),
                .exceeds("whole answers teach at all", "answer dpo", over: "base", on: "mean@8", weight: .reported),
            ]
        ) { track in
            let (more, other) = ("it has more answers instead of continuations", "it shows what more problems are worth")
            return [
                track.base,
                try track.arm("imitation", nil, ExpertIteration.self, budget: .own(because: more)) { $0.samplesPerProblem = 20 },
                try track.arm("imitation, 4 x problems", nil, ExpertIteration.self, budget: .own(because: other)) {
                    ($0.problems, $0.samplesPerProblem) = (4 * $0.problems, 5)
                },
                try track.arm("answer dpo", "the same samples, whole answers compared", PerStepDPO.self) { $0.credit = .answer },
                try track.arm("per-step-dpo", nil, PerStepDPO.self),
            ]
        }
    }
}
