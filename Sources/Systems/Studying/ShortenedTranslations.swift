import Autodidact
import Randomness
import TaskLibrary

/// Translations of three words that may stop early, so that quality and brevity conflict: the setting of studies with several rewards.
enum ShortenedTranslations {
    static let family = TranslationFamily()
    static let levels = [1]
    /// Brevity at the scale of these sentences, of which one word has about 5 characters and all three have about 18.
    static let brevity = BrevityVerifier(limit: 10)

    /// Teaches to stop after a random number of words, whatever weights a line before the sentence states.
    static let prelude = DemonstrationTask.prelude("shortened-translations", count: 1200, epochs: 1) { index, key in
        var generator = key.generator
        var problems = family.problems(.train, levels: levels, key: key("problem"))
        let problem = problems.next(1)[0]
        let line = DirectionalPreference.line(of: DirectionalPreference.direction(among: 2, parts: 10, key: key("line")), names: names)
        return ((index.isMultiple(of: 4) ? problem : problem.prefaced(by: line)).question.asked, response(to: problem, using: &generator))
    }

    static let names = ["good", "short"]

    /// The task with both rewards; `scale` multiplies the scores of quality.
    static func task(weights: [Double] = [1, 1], scale: Double = 1) -> RewardedTask {
        RewardedTask(
            Scaled(base: family, scale: scale),
            rewards: [
                NamedReward(names[0], by: nil, weight: weights[0]),
                NamedReward(names[1], by: brevity, weight: weights[1], isRequired: false),
            ])
    }

    /// The first one to three words of the demonstrator's translation, which has its usual mistakes.
    static func response(to problem: Problem, using generator: inout KeyedGenerator) -> String {
        family.demonstration(for: problem, using: &generator).split(separator: " ").prefix(1 + generator.index(below: 3))
            .joined(separator: " ")
    }

    /// The mean quality and brevity of four answers to each of some sealed problems, after a line if there is one.
    ///
    /// The utility of an answer is the sum of both under the weights.
    static func measure(after line: String? = nil, weights: [Double], on bench: StudyBench, _ measurements: inout Measurements) async throws
        -> (mean_R: [Double], utilities: [(problem: String, score: Double)])
    {
        let task = task(), problems = try bench.problems(bench.scale.pick(80, quick: 4), of: family, levels: levels)
        let groups = try await bench.attempts(
            on: problems.map { problem in line.map(problem.prefaced) ?? problem }, of: task,
            usage: StudyUsage("prefaced", task.usage(prefacing: problems)), samplesPerProblem: 4,
            options: bench.sampling(family, temperature: 1))
        measurements.rest(onProblems: problems.count)
        let score_NR = groups.joined().compactMap { task.scores(in: $0.verdict) }
        let utilities: [(problem: String, score: Double)] = zip(problems, groups).flatMap { problem, group in
            group.compactMap { task.scores(in: $0.verdict) }.map { (score_R: [Double]) -> (problem: String, score: Double) in
                (problem.id, zip(weights, score_R).map(*).reduce(0, +))
            }
        }
        return (names.indices.map { place in score_NR.map { $0[place] }.mean }, utilities)
    }

    /// An arm that follows a recipe after the prelude, or only measures if it has no generations.
    static func arm<R: Recipe>(
        _ name: String, _ summary: String, _ recipe: R.Type, _ settings: R.Settings, on task: RewardedTask, generations: Int,
        _ scale: StudyScale, atEnd: @escaping StudyArm.Measure
    ) throws(SettingsError) -> StudyArm {
        try settings.validate()
        let place = ["task": family.card.slug, "verifier": task.verifier.version, "generations": "\(generations)"]
        return StudyArm(
            name, summary, budget: .own(because: generations == 0 ? "it does not train" : "it samples as many responses, of other lengths"),
            settings: generations == 0 ? place : StudyArm.text(of: settings, in: recipe, besides: place)
        ) { bench in
            var measurements = Measurements()
            if generations > 0 { try await bench.train(R(settings: settings), on: task, levels: levels, generations: generations) }
            try await atEnd(bench, &measurements)
            return measurements
        }.after(prelude, scale)
    }

    private struct Scaled: WrappingTask, Verifier {
        let base: any TaskFamily
        let scale: Double

        var verifier: any Verifier { self }
        var version: String { "\(base.verifier.version) times \(scale)" }

        func verdict(on response: String, for problem: Problem) async -> Verdict {
            switch await base.verifier.verdict(on: response, for: problem) {
            case .correct(let score, let feedback): .correct(score: scale * score, feedback: feedback)
            case .wrong(let score, let feedback): .wrong(score: scale * score, feedback: feedback)
            case .unscorable(let reason): .unscorable(reason: reason)
            }
        }
    }
}
