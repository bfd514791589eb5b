public import Autodidact
import Randomness
import TaskLibrary

/// Supervised fine-tuning on the answers that a task gives, with their worked solutions if it has them.
public struct SFT: Recipe {
    public static let card = RecipeCard(
        slug: "sft", name: "Supervised fine-tuning", family: "Baselines",
        paper: "Training language models to follow instructions with human feedback (Ouyang et al.), step 1", arxiv: "2203.02155",
        summary: "learn the given answers", needs: [.training, .snapshots], feedback: .labels, interaction: .any)

    public static let departures = ["The learning rate is constant at first and then falls linearly to zero; the paper uses a cosine."]

    public struct Settings: AnnealedSettings {
        @Setting("most training problems whose answers are learned", 1...CountLimits.items) public var problems = 4000
        @Setting("optimiser steps; the problems are shuffled anew for each pass", 1...CountLimits.items) public var steps = 500
        @Setting(.sequencesPerStep, paper: "32") public var sequencesPerStep = 8
        @Setting(.learningRate, paper: "9.65e-6 on 1.3 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps, paper: "none") public var warmUpSteps = 10
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0
        @Setting("least share of new rows in a job of 'improve --from', drawn evenly by answer; 0 = shuffle all rows", 0...1)
        package var newShare = 0.0

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { [.answers] }

    public func remedy(without need: TaskNeed) -> String? { "state solutions in the rows, or take online-rft, which needs none" }

    public var budget: GenerationBudget {
        GenerationBudget(
            problems: settings.problems, trainedSequences: settings.mostSteps * settings.sequencesPerStep,
            optimizerSteps: settings.mostSteps)
    }

    public func improve(in workshop: Workshop) async throws {
        var given = try await workshop.solvedProblems(settings.problems)
        var rehearsal: Rehearsal?
        let job = workshop.family.innermost as? JobTask
        var references = job.flatMap { ReferenceCycle($0) }
        if settings.newShare > 0 {
            let problems = given.next(settings.problems).distinct
            rehearsal = Rehearsal(problems, newShare: settings.newShare, key: workshop.seed("rehearsal")) {
                job?.row(of: $0)?.isOld == true
            }
        }
        let pool: [Problem] = references != nil && rehearsal == nil ? given.next(settings.problems).uniqued(on: \.id) : []
        let key = workshop.seed("references")
        let size = settings.sequencesPerStep
        try await workshop.fineTune(by: settings.plan, isOffline: true) { _ in
            let problems: [Problem] = rehearsal?.next(size) ?? references?.draw(size, from: pool, key: key) ?? given.next(size)
            guard let responses = references?.next(for: problems) else { return try await workshop.givenAnswers(to: problems) }
            return try await workshop.givenAnswers(responses, to: problems)
        }
    }
}

/// Settings of a recipe that fine-tunes with an `AnnealedPlan`, and can therefore be fitted to a time limit.
public protocol AnnealedSettings: RecipeSettings {
    var steps: Int { get }
    var decaySteps: Int { get }
    var stopAfter: Int { get }
    var warmUpSteps: Int { get }
    var sequencesPerStep: Int { get }
    var learningRate: Float { get }
}

extension AnnealedSettings {
    var plan: AnnealedPlan {
        AnnealedPlan(
            steps: steps, decaySteps: decaySteps, stopAfter: stopAfter, warmUpSteps: warmUpSteps, sequencesPerStep: sequencesPerStep,
            learningRate: learningRate)
    }

    /// The steps that are taken.
    var mostSteps: Int { stopAfter > 0 ? min(stopAfter, steps) : steps }

    /// The budget of all steps if each learns from this many sequences.
    func training(sequencesPerBatch sequences: Int) -> GenerationBudget {
        let updates = (sequences + sequencesPerStep - 1) / sequencesPerStep
        return GenerationBudget(trainedSequences: mostSteps * sequences, optimizerSteps: mostSteps * updates)
    }
}

extension SharedSetting where Value == Int {
    /// The end of an annealed schedule.
    public static var decaySteps: Self {
        Self("last steps, over which the learning rate falls to zero; 0 = 70 % of the steps", 0...CountLimits.items)
    }
    /// An annealed schedule that was cut off.
    public static var stopAfter: Self { Self("step after which training ends early; 0 = never", 0...CountLimits.items) }
    /// Replay of given answers.
    public static var replayedPerStep: Self { Self("given answers that are learned again with each batch", 0...CountLimits.repetitions) }
}
