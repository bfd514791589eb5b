import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Randomness
import Reports
import TaskLibrary
import Tensors
import Texts

/// What is written beside a base model: how it was made, and what it can do.
struct ModelCard: Encodable {
    let name: String
    let command: String
    let plan: PretrainingPlan
    let parameters: Int
    let cores: Int
    let tokens: Int
    let minutes: Double
    let figures: [LevelFigures]
    let judging: [JudgeFigures]
    /// Nil where the plan teaches no checking of lines.
    let checking: LineFigures?

    /// The card as Markdown.
    var text: String {
        let making = """
            # \(name)

            A base model for Autodidact: \(parameters) parameters, made from nothing. It knows the form of every task and solves some \
            problems of each, which is what a self-improvement run needs to start from. \
            \(checking == nil ? "It" : "It can also check solutions line by line, and") knows nothing else.

            ## How it was made

                \(command)

            \(String(format: "%.1f", minutes)) minutes on \(counted(cores, "core")) (\(MatrixProduct.instructionSet)), seed \(plan.seed). \
            \(plan.steps) steps of \(plan.sequencesPerStep) demonstrations; AdamW, learning rate \(plan.learningRate), \
            \(plan.warmUp) steps of warm-up, cosine to a tenth, weight decay \(plan.weightDecay).

            \(lessons) Held-out and sealed problems do not occur among them.

            Qwen3 architecture: \(plan.layers) blocks, \(plan.width) wide, feed-forward \(plan.feedForward), \(plan.heads) query and \
            \(plan.keyHeads) key heads, tied head. Byte-level BPE of \(tokens) tokens, learnt from the same texts. Weights in bf16.
            """
        return ([making] + abilities).joined(separator: "\n\n") + "\n"
    }

    /// What the demonstrations are.
    private var lessons: String {
        let mixture = plan.mixture.map { share in
            "\(share.form == .answer ? "" : "\(share.form.name) of ")\(share.task) level \(share.level) ×\(share.weight)"
        }.joined(separator: ", ")
        return """
            The demonstrations are answers of imperfect demonstrators to random training problems (\(mixture)): right in form, but \
            not always in substance. Second answers follow a request to revise and are drawn independently of the first. Verdicts, \
            scores and judged steps answer the texts of `FeedbackPrompts`; \(Int((100 * plan.labelNoise).rounded())) % of their labels are \
            random.
            """
                + (checking == nil
                    ? "" : " Of the solutions whose lines are checked one in three is right, and what is said of them is exact.")
    }

    /// What was measured, a section for each kind.
    private var abilities: [String] {
        var sections: [String] = []
        if !figures.isEmpty {
            sections.append(
                """
                ## What it can do

                Held-out problems; greedy, and 8 samples at temperature 1; in brackets the 95 % interval in percent.

                \(Self.table(LevelFigures.heads, figures.map(\.cells)))
                """)
        }
        if !judging.isEmpty {
            sections.append(
                """
                ## How it judges

                Held-out problems. Verdicts and scores are on its own responses at temperature 1, judged steps on demonstrated actions, \
                half of them good; the truth is exact. The accuracy takes the more probable answer, the rank correlation the expected one.

                \(Self.table(JudgeFigures.heads, judging.map(\.cells)))
                """)
        }
        if let checking {
            sections.append(
                """
                ## How it checks solutions

                Solutions to held-out problems, of which one in three is right; greedy. An answer is right if it names exactly the first \
                wrong line, or says that there is none. F1 is the harmonic mean of the accuracies on solutions with and without an error.

                \(Self.table(LineFigures.heads, checking.rows))
                """)
        }
        return sections
    }

    private static func table(_ heads: [String], _ rows: [[String]]) -> String {
        ([heads, heads.map { _ in "---" }] + rows).map { "| " + $0.joined(separator: " | ") + " |" }.joined(separator: "\n")
    }
}

/// How well a base model judges: on held-out problems, its own responses by verdict or score, demonstrated actions step by step.
struct JudgeFigures: Encodable, Sendable {
    let form: DemonstrationForm
    let task: String
    let level: Int
    let n: Int
    /// The share of right answers, the more probable one being taken; nil for scores.
    let accuracy: Double?
    /// Spearman's, between what is expected of the answer and the truth; nil where either does not vary.
    let rankCorrelation: Double?

    /// The figures of everything that the plan teaches to judge.
    static func measure(_ policy: EmbeddedPolicy, plan: PretrainingPlan, problems: Int) async throws -> [JudgeFigures] {
        var figures: [JudgeFigures] = []
        for share in plan.mixture where [.yesNo, .score, .step].contains(share.form) {
            let family = try TaskCatalogue.family(named: share.task)
            var stream = family.problems(.heldOut, levels: [share.level], key: key("problems"))
            let judged = try await judgements(share.form, family: family, problems: stream.next(problems), policy: policy)
            let expected = try await expectations(judged.map(\.prompt), answers: answers(to: share.form), policy: policy)
            let truths = judged.map(\.truth)
            let right = zip(expected, truths).count { ($0 > 0.5) == ($1 > 0.5) }
            figures.append(
                JudgeFigures(
                    form: share.form, task: share.task, level: share.level, n: truths.count,
                    accuracy: share.form == .score ? nil : Double(right) / Double(max(1, truths.count)),
                    rankCorrelation: spearmanCorrelation(expected, truths)))
        }
        return figures
    }

    /// The headings of `cells`.
    static let heads = ["judging", "task", "level", "n", "accuracy", "rank correlation"]

    /// One row.
    var cells: [String] {
        let correlation = rankCorrelation.map { String(format: "%.2f", $0) } ?? "–"
        return [form.name, task, "\(level)", "\(n)", accuracy.map { Figures.percent($0) } ?? "–", correlation]
    }

    private static let key = SeedTree(root: 0x6A75_6467)

    /// What is asked, and how good the judged thing truly is, 0…1.
    private static func judgements(
        _ form: DemonstrationForm, family: any ProceduralFamily, problems: [Problem], policy: EmbeddedPolicy
    ) async throws -> [(prompt: String, truth: Double)] {
        if form == .step {
            var generator = key("steps").generator
            return problems.map { DemonstrationWriter(family: family, labelNoise: 0).judgedStep(of: $0, using: &generator) }
                .map { ($0.prompt, $0.isGood ? 1 : 0) }
        }
        let requests = problems.map { SamplingRequest(prompt: policy.encode($0.prompt), count: 1, key: key(named: $0.id)) }
        let options = SamplingOptions(maximumTokens: family.card.maximumResponseTokens)
        var judged: [(String, Double)] = []
        for (problem, completions) in zip(problems, try await policy.sample(requests, options: options)) {
            let response = policy.decode(completions[0].tokens)
            let truth = await family.verifier.verdict(on: response, for: problem).reward ?? 0
            let question = problem.prompt
            let prompt =
                form == .score
                ? FeedbackPrompts.score(prompt: question, response: response) : FeedbackPrompts.yesNo(prompt: question, response: response)
            judged.append((prompt, truth))
        }
        return judged
    }

    /// The answers and what they are worth.
    private static func answers(to form: DemonstrationForm) -> [(text: String, worth: Double)] {
        switch form {
        case .score: FeedbackPrompts.scoreAnswers.map { ($0, (Double($0) ?? 0) / 100) }
        case .step: [(FeedbackPrompts.stepAnswers.good, 1), (FeedbackPrompts.stepAnswers.bad, 0)]
        default: [(FeedbackPrompts.yesNoAnswers.yes, 1), (FeedbackPrompts.yesNoAnswers.no, 0)]
        }
    }

    /// The mean worth of the answers under their probabilities, each with its end of text, so that `10` is not taken for `100`'s beginning.
    private static func expectations(
        _ prompts: [String], answers: [(text: String, worth: Double)], policy: EmbeddedPolicy
    ) async throws -> [Double] {
        let ends = policy.model.endOfTextTokens.sorted().prefix(1)
        let sequences = prompts.flatMap { prompt in
            answers.map { ScoredSequence(context: policy.encode(prompt), targets: policy.encode($0.text) + ends) }
        }
        let logprobs = try await policy.logprobs(of: sequences)
        return prompts.indices.map { place in
            let weights = answers.indices.map { exp(logprobs[place * answers.count + $0].values.reduce(0) { $0 + Double($1) }) }
            return zip(weights, answers).reduce(0) { $0 + $1.0 * $1.1.worth } / weights.reduce(0, +)
        }
    }
}

/// What a base model does on one level of a task, on held-out problems.
struct LevelFigures: Encodable, Sendable {
    let task: String
    let level: Int
    /// Whether a run takes this level unless told otherwise.
    let isDefault: Bool
    let n: Int
    let k: Int
    let greedy: Estimate
    let meanAtK: Estimate
    let passAtK: Estimate

    /// The figures of every level of every task that the plan teaches to answer.
    static func measure(
        _ policy: EmbeddedPolicy, plan: PretrainingPlan, problems: Int, clock: any WorldClock, report: (String) -> Void
    ) async throws -> [LevelFigures] {
        var figures: [LevelFigures] = []
        for family in TaskCatalogue.families where plan.mixture.contains(where: { $0.form == .answer && $0.task == family.card.slug }) {
            for level in family.card.levels.map(\.number) {
                let result = try await evaluation(
                    of: await MeasuredPolicy(policy), on: family, levels: [level], settings: EvaluationSettings(problems: problems),
                    clock: clock
                ).result
                figures.append(LevelFigures(result, card: family.card, level: level))
                report("measured \(family.card.slug) level \(level)")
            }
        }
        return figures
    }

    /// The figures for people.
    static func text(_ figures: [LevelFigures], color: TerminalColor) -> String {
        table(
            columns: heads.map { TextColumn($0) },
            rows: figures.map(\.cells), color: color)
    }

    /// The headings of `cells`.
    static let heads = ModelCardFile.heads

    /// One row: each figure with its 95 % interval, in percent.
    var cells: [String] {
        [task, "\(level)" + (isDefault ? " (default)" : ""), "\(n)"]
            + [greedy, meanAtK, passAtK].map { "\(Figures.percent($0.value)) \(Figures.interval($0))" }
    }

    private init(_ result: EvaluationResult, card: TaskCard, level: Int) {
        (task, self.level, isDefault) = (card.slug, level, card.defaultLevels.contains(level))
        (n, k) = (result.outcomes.count, result.samplesPerProblem)
        (greedy, meanAtK) = (result.greedyAccuracy(), result.meanAtK())
        passAtK = result.passAt(result.samplesPerProblem)
    }
}
