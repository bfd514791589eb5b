public import Autodidact
import Randomness

/// S³c-Math: fine-tuning on right solutions in which a wrong step is written, taken back and corrected.
///
/// The wrong steps are the policy's own alternatives to steps of a right solution. They are masked from the loss, so the policy learns to
/// react to an error and not to make it. Solutions without a correction keep the marks conditional.
public struct S3cMath: ImitationRecipe, RetractingRecipe {
    public static let card = RecipeCard(
        slug: "s3c-math", name: "S³c-Math", family: "SelfTraining",
        paper: "S^3c-Math: Spontaneous Step-level Self-correction Makes Large Language Models Better Mathematical Reasoners (Yan et al.)",
        arxiv: "2409.01524", summary: "learn to take back a wrong step and write it again, within one response",
        needs: [.training, .snapshots])

    public static let departures = [
        "Right solutions are the policy's verified ones, or else the rows' worked solutions; the paper takes a fixed data set.",
        "A step is a line, judged by the task's rules or by continuations; the paper's judge and sampling counts are not confirmed.",
        "The reflection only names the kind of error; the paper's is written by a larger model.",
        "The mark [[undo]] removes the wrong step from the answer; the paper's responses keep it.",
    ]

    public static let metrics =
        StepFaults.metrics + [
            MetricCard(
                "steps/corrected", "share", "training solutions with a corrected step; near 1 the policy learns to err first",
                healthy: "0.1 to 0.6",
                remedy: "near 1 the model learns to err first: lower `recipe.correctedShare` or `recipe.injectedShare`"),
            MetricCard(
                "steps/taken_back", "share", "sampled responses with a mark; 0 until a candidate that writes them is promoted",
                healthy: "above 0 after a promotion", remedy: "more `recipe.epochs`"),
        ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems, paper: "532,000 examples") public var problems = 400
        @Setting(.samplesPerProblem) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("share of the right solutions for which wrong steps are sampled; 0 = plain imitation", 0...1)
        public var correctedShare = 0.5
        @Setting("most steps of a solution that get a wrong step before them", 1...100) public var stepsPerSolution = 2
        @Setting("alternatives sampled for such a step; the first that differs is judged", 1...CountLimits.samples)
        public var alternatives = 4
        @Setting(.stepContinuations) public var continuations = 4
        @Setting("whether wrong steps are masked from the loss (paper: true)") public var masks = true
        @Setting("whether a line names the error before it is taken back (paper: true)") public var reflects = true
        @Setting(.epochs) public var epochs = 2
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.learningRate) public var learningRate: Float = 3e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}

        public static var run: RunSettings { .forStepCorrections }

        public func validateTogether() throws(SettingsError) {
            guard correctedShare == 0 else { return }
            try refuseChanges(of: "stepsPerSolution", "alternatives", "continuations", "masks", "reflects", because: "no step is corrected")
        }
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func mostExamples(ofGeneration number: Int) -> Int { settings.problems }

    public var extraBudget: GenerationBudget {
        let steps = corrected(among: settings.problems) * settings.stepsPerSolution
        return GenerationBudget(continuations: steps * settings.alternatives)
            + StepFaults.budget(confirming: steps, continuations: settings.continuations)
    }

    // swift-format-ignore
    public func examples(from groups_P: [[Episode]], in workshop: Workshop) async throws -> [TrainingExample] {
        await workshop.recordStepsTakenBack(in: groups_P)
        let source = StepFaults(workshop: workshop, continuations: settings.continuations)
        let right_N = await source.rightSolutions(in: groups_P)                                   // y_1…y_L
        let changes = try await alternatives(in: right_N.prefix(corrected(among: right_N.count)), from: source)
        let faults = Dictionary(grouping: try await source.confirmed(changes), by: \.repaired)    // e_i ~ π(·|x, y_<i), wrong
        for right in right_N { await workshop.record("steps/corrected", faults[right] == nil ? 0 : 1) }
        let style = CorrectionStyle(masks: settings.masks, reflects: settings.reflects)
        return try right_N.map { right in                                                         // y_<i, e_i, reflection, y_i…y_L
            let byPlace = Dictionary((faults[right] ?? []).map { ($0.place, $0) }) { first, _ in first }
            return try style.example(of: right, correcting: Array(byPlace.values), for: workshop.policy)
        }
    }

    private func corrected(among solutions: Int) -> Int { Int((settings.correctedShare * Double(solutions)).rounded(.up)) }

    /// For some random steps of each solution, a different step that the policy writes in its place.
    private func alternatives(in solutions: ArraySlice<SteppedSolution>, from source: StepFaults) async throws -> [StepFault] {
        let (workshop, policy) = (source.workshop, source.workshop.policy)
        let places = solutions.flatMap { right in
            Array(right.steps.indices).shuffled(by: workshop.seed("places")(named: right.problem.id)).prefix(settings.stepsPerSolution)
                .map { (right: right, place: $0) }
        }
        let requests = try places.map { right, place in
            SamplingRequest(
                prompt: try policy.prompt(asking: right.problem.question) + policy.encode(right.text(before: place)),
                count: settings.alternatives, key: workshop.seed("alternative", place)(named: right.problem.id))
        }
        let room = workshop.task.maximumCompletionTokens
        let options = StepSegmenter.line(maximumTokens: room).sampling(temperature: settings.temperature, room: room)
        return zip(places, try await source.sampled(requests, options: options)).compactMap { tried, completions in
            completions.filter { $0.stopReason != .length }
                .compactMap { SteppedSolution(Retraction.resolved(policy.decode($0.tokens)), to: tried.right.problem).steps.first }
                .first { $0 != tried.right.steps[tried.place] }.map { StepFault($0, at: tried.place, of: tried.right) }
        }
    }
}

extension Workshop {
    /// Records the share of episodes that take back a step or an attempt.
    func recordStepsTakenBack(in groups_P: [[Episode]]) {
        for episode in groups_P.joined() {
            record("steps/taken_back", Retraction.marks(in: policy.decode(episode.attempt.completion)).isEmpty ? 0 : 1)
        }
    }
}

extension S3cMath: RateSensitiveRecipe {}

extension S3cMath: Studied {
    public static var study: any Study {
        var study = ComparisonStudy(
            StudyCard(
                of: S3cMath.self,
                claim: [
                    .clause(
                        "The model learns to notice and repair a wrong step.", by: "recovers from wrong steps", "tells wrong from right"),
                    .clause("It is then right more often than after learning right solutions alone.", by: "beats imitation"),
                    .clause("Masking the wrong steps keeps it from learning to make them.", by: "masking avoids errors"),
                ],
                planned: [
                    "Recovery from planted wrong steps rises from near zero to a large share, and accuracy by a few points.",
                    "With the mask, fewer first steps are wrong than without it.",
                ],
                units: StepCorrectionArms.units, quantity: StepCorrectionArms.right, curves: [],
                notes: [
                    "The study does not show long solutions in words. The first draw had no prelude, and the base, which has never seen a "
                        + "bracket, did not learn to write the mark.", StepCorrectionArms.preludeNote,
                    "There are no reflections in words, and no step is judged by continuations.", StepCorrectionArms.note,
                ], seeds: 4, draw: 2, pilot: StudyPilot(.partly, shows: 0.119, isOtherDesign: true)
            ).comparing("s3c-math", with: "imitation").addingSeeds(upTo: 16),
            tuning: .rate("imitation", among: [5e-5, 1.5e-4, 5e-4]),
            criteria: [
                .baselineLearns("imitation", on: "right"),
                StepCorrectionArms.writesMarks,
                .learns("s3c-math", on: "right"),
                .exceeds("recovers from wrong steps", "s3c-math", over: "imitation", on: "recovery", weight: .core),
                .isPositive("tells wrong from right", "s3c-math", on: "detection", weight: .required),
                .exceeds("beats imitation", "s3c-math", over: "imitation", on: "right", weight: .core),
                .exceeds("masking avoids errors", "s3c-math", over: "unmasked", on: "clean", weight: .core),
                .exceeds("recovers from natural errors", "s3c-math", over: "imitation", on: "natural recovery", weight: .reported),
                StepCorrectionArms.beatsVote("s3c-math", of: "imitation"),
            ]
        ) { scale, learningRate in
            let arms = StepCorrectionArms(scale: scale, knowsMarks: true)
            let masked = Settings().with {
                ($0.problems, $0.samplesPerProblem, $0.correctedShare, $0.alternatives) = (scale.pick(1200, quick: 12), 1, 0.8, 6)
                ($0.reflects, $0.epochs, $0.learningRate) = (false, 1, 5e-4)
            }
            return [
                arms.base,
                try arms.imitation(problems: masked.problems, like: masked.with { $0.learningRate = learningRate }),
                try arms.arm("unmasked", "learns the wrong steps too", Self.self, masked.with { $0.masks = false }),
                try arms.arm("s3c-math", "learns to take back masked wrong steps", Self.self, masked),
            ]
        }
        study.baseModel = "sapling"
        return study
    }
}
