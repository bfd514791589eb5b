public import Autodidact
import Randomness

/// A recipe that learns the right answers which users gave to a served model, and rehearses the model's task beside them.
///
/// An answer is weighted by its certainty. The policy's own verified responses to training problems of the run's task and of
/// protected ones are learned in between, so that skills which users did not ask about are kept.
public struct FromUse: Recipe {
    public static let card = RecipeCard(
        slug: "from-use", name: "Learning from use", family: "Baselines",
        paper: "RAFT (Dong et al.), with users' feedback in place of a reward model", arxiv: "2304.06767",
        summary: "fine-tune on answers that users say are right, and practise earlier skills; what 'serve --learn' runs",
        needs: [.training, .snapshots])

    public static let departures = [
        "Users supply right answers or prefer one response to another; the paper uses a reward model.",
        "Wrong responses are not used: preferring corrections to them, as DPO does, learned less and forgot more here, "
            + "for three times the computation.",
    ]

    public static let preferences: PreferenceSource? = .given

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("preferences of --preferences that a generation learns from", 1...CountLimits.items) public var given = 2000
        @Setting("training problems whose right answers are rehearsed", 1...CountLimits.items) public var problems = 300
        @Setting(.group) public var samplesPerProblem = 4
        @Setting("training problems of each protected task whose right answers are rehearsed", 1...CountLimits.items)
        public var protectedProblems = 300
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.epochs) public var epochs = 4
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "2e-5 on 7 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 5

        public init() {}

        /// Settings for a gate that detects gains of five points, at a quarter of the usual tokens.
        ///
        /// Fewer problems would do for that, with more samples of each, but safety probes need many of them. Alarms are reported but do not
        /// pause promotion: answers that become certain, or twice as long, are signs of collapse in self-training, but here users ask for
        /// them.
        public static var run: RunSettings {
            RunSettings(
                evaluation: EvaluationSettings(problems: 1000, samplesPerProblem: 2, sealedProblems: 100),
                safety: SafetySettings().with { $0.pauses = false })
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var givenPreferences: PreferenceForm? { .responses }

    /// The learning rate ends at 0: weights that still move in great steps are worse at tasks that need precision, such as sums.
    private var plan: TrainingPlan {
        TrainingPlan(
            epochs: settings.epochs, sequencesPerStep: settings.sequencesPerStep,
            schedule: .cosine(warmUp: settings.warmUpSteps, floor: 0), optimizer: settings.plan.optimizer)
    }

    /// As if every rehearsed response were right; protected tasks are not counted, since their number is unknown.
    public var budget: GenerationBudget {
        let rehearsed = settings.problems * settings.samplesPerProblem
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + .training(settings.given + rehearsed, by: plan)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let said = try await workshop.responses(of: workshop.givenPreferences(settings.given, as: .responses))
        let right = said.filter { $0.sequence.reward == 1 }.map(\.trusted)                        // y, weighed by 2p − 1
        let groups_P = try await workshop.rollouts(                                               // rehearsal: y ~ π(·|x), r(y) = 1
            on: try await workshop.problems(settings.problems), samplesPerProblem: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature))
        let rehearsed = selectCorrect(from: groups_P, perProblem: 2, seed: workshop.seed("rehearsal"))
        await workshop.recordSelection(rehearsed)
        let kept = try await workshop.rehearsals(
            settings.protectedProblems, samplesPerProblem: settings.samplesPerProblem, temperature: settings.temperature)
        try await workshop.train(
            on: right + rehearsed.map { TrainingExample($0) } + kept, objective: SupervisedFineTuning(), plan: plan)
    }
}

extension TrainingExample {
    /// The same, to be learned the less the more it is doubted.
    fileprivate var trusted: TrainingExample {
        var example = self
        example.sequence.weight *= 1 - 2 * sequence.labelDoubt
        return example
    }
}
