package import Autodidact
import Randomness

/// Self-training on free text: the policy drafts several texts for a prompt without an answer, and learns the one that omits least.
///
/// It suits texts that restate their prompt, such as descriptions of records.
package struct RankedDrafts: Recipe {
    package static let card = RecipeCard(
        slug: "ranked-drafts", name: "Ranked drafts", family: "Baselines",
        paper: "Improving Compositional Generalization with Self-Training for Data-to-Text Generation (Mehta et al.)", arxiv: "2110.08467",
        summary: "draft texts for prompts without an answer, and learn those that omit least of their prompt",
        needs: [.training, .snapshots], feedback: .labels)

    package static let departures = [
        "Drafts are scored by the words of the prompt that they repeat; the paper trains a model to score them.",
        "The best of several drafts is learned, batch by batch; the paper filters one text for each prompt, in rounds.",
        "If the task has no rows without an answer, training problems stand in for them, with their answers hidden.",
    ]

    package static let metrics = [
        MetricCard(
            "drafts/coverage", "0…1", "weighted share of the prompt's words that the chosen drafts repeat", healthy: "above 0.8",
            remedy: "raise `recipe.samplesPerProblem`; if the given answers do not restate their prompts, the recipe does not suit the task"
        )
    ]

    package struct Settings: AnnealedSettings {
        @Setting(.steps) package var steps = 30
        @Setting(.problemsPerStep) package var problemsPerStep = 8
        @Setting(.group) package var samplesPerProblem = 8
        @Setting(.temperature) package var temperature: Float = 0.8
        @Setting(.replayedPerStep) package var replayedPerStep = 2
        @Setting(.sequencesPerStep) package var sequencesPerStep = 4
        @Setting(.learningRate) package var learningRate: Float = 5e-4
        @Setting(.warmUpSteps) package var warmUpSteps = 1
        @Setting(.decaySteps) package var decaySteps = 0
        @Setting(.stopAfter) package var stopAfter = 0

        package init() {}

        package static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }
    }

    package let settings: Settings

    package init(settings: Settings) { self.settings = settings }

    package var taskNeeds: [TaskNeed] { [.answers] }

    package var budget: GenerationBudget {
        let prompts = settings.mostSteps * settings.problemsPerStep
        return GenerationBudget(problems: prompts + Workshop.mostReplayed, continuations: prompts * settings.samplesPerProblem)
            + settings.training(sequencesPerBatch: settings.problemsPerStep + settings.replayedPerStep)
    }

    package func improve(in workshop: Workshop) async throws {
        var given = try await workshop.replayedProblems(if: settings.replayedPerStep > 0)
        var unanswered = await workshop.unlabelledProblems()
        let coverage = PromptCoverage(of: await workshop.givenResponses(Workshop.mostReplayed))
        var latest: [Problem.ID: WrittenProblem] = [:]
        try await workshop.fineTune(by: settings.plan) { step in
            let questions = try await workshop.questions(unanswered.next(settings.problemsPerStep), orElse: settings.problemsPerStep)
            let rows = try await bestDrafts(for: questions, by: coverage, in: workshop)
            for row in rows { latest[row.id] = row }
            let replayed = try await workshop.givenAnswers(to: given.next(settings.replayedPerStep))
            return (try rows.compactMap { try $0.lesson(for: workshop.policy) } + replayed).shuffled(by: workshop.seed("batch", step))
        }
        try await workshop.keep(completed: latest.values.sorted { $0.question.prompt < $1.question.prompt })
    }

    /// Each question with its most complete draft, the likeliest of equal ones, unless all are cut off or cover nothing.
    private func bestDrafts(for questions: [Question], by coverage: PromptCoverage, in workshop: Workshop) async throws -> [WrittenProblem]
    {
        let drafts_P = try await workshop.attempts(
            as: "drafter", at: questions, samplesPerQuestion: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature))
        var rows: [WrittenProblem] = []
        for (question, drafts) in zip(questions, drafts_P) {
            let scored: [(text: String, score: Double, logprob: Double)] = drafts.filter { $0.stopReason != .length }.map { draft in
                (draft.response, coverage.of(question.prompt, by: draft.response), draft.turns.last?.logprobs?.sum ?? 0)
            }
            guard let best = scored.max(by: { ($0.score, $0.logprob) < ($1.score, $1.logprob) }), best.score > 0 else { continue }
            await workshop.record("drafts/coverage", best.score)
            rows.append(WrittenProblem(question, answeredBy: best.text, answer: best.text, source: .critic))
        }
        return rows
    }
}
