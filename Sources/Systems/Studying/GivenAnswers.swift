import Autodidact

/// Fine-tuning on right answers that the task states: data that comes anyway, without samples or verdicts.
private struct GivenAnswers: Recipe {
    static let card = RecipeCard(
        slug: "given-answers", name: "Given answers", family: "Controls", paper: "", arxiv: "",
        summary: "fine-tune on right answers that the task states", needs: [.training, .snapshots])

    struct Settings: RecipeSettings {
        @Setting(.problems) var problems = 1000
    }

    let settings: Settings
    var plan = TrainingPlan(sequencesPerStep: 32, warmUpSteps: 5, optimizer: OptimizerParameters(learningRate: 5e-4))

    init(settings: Settings) { self.settings = settings }

    var budget: GenerationBudget { GenerationBudget(problems: settings.problems) + .training(settings.problems, by: plan) }

    func improve(in workshop: Workshop) async throws {
        let examples = try await workshop.givenAnswers(to: try await workshop.problems(settings.problems))
        try await workshop.train(on: examples, objective: SupervisedFineTuning(), plan: plan)
    }
}

extension StudyBench {
    /// Fine-tunes the policy on right answers to training problems of a task, as an arm's prior knowledge or as its training data.
    ///
    /// - Throws: Any error from training.
    func teach(_ family: any TaskFamily, levels: [Int] = [], answers count: Int, by plan: TrainingPlan) async throws {
        var settings = GivenAnswers.Settings()
        settings.problems = count
        var recipe = GivenAnswers(settings: settings)
        recipe.plan = plan
        try await train(recipe, on: family, levels: levels, generations: 1)
    }

    /// The policy's mean negative logprob of right answers to sealed single-turn problems, in nats a token; all arms use the same ones.
    ///
    /// - Throws: `LoopError.noProblems`, or any error from the policy.
    func surprise(at family: any TaskFamily, problems count: Int) async throws -> Double {
        let answers = try problems(count, of: family).compactMap { problem in
            try family.knownTurns(for: problem).first.map {
                ScoredSequence(
                    context: try policy.prompt(asking: problem.question), targets: try policy.turn(saying: $0, to: problem.question))
            }
        }
        let tokens = answers.reduce(0) { $0 + $1.targets.count }
        self.count(evaluated: tokens)
        return try await logprobs(of: answers).reduce(0) { $0 - $1.sum } / Double(max(1, tokens))
    }
}
