public import Autodidact
import Randomness
import TaskLibrary

/// Self-training on the policy's most consistent answers.
///
/// The survey reads most methods of self-improvement as self-evaluation by a signal of internal consistency, followed by self-update. This
/// recipe is that loop for the update of the model: answer each question many times, measure how consistent the answers are, and
/// fine-tune on the majority's answers to the most consistent part of the questions. No verdict is used.
public struct InternalConsistency: SelfTaughtRecipe, ImitationRecipe {
    public static let card = RecipeCard(
        slug: "internal-consistency", name: "ICSF", family: "Critics",
        paper: "Internal Consistency and Self-Feedback in Large Language Models: A Survey (Liang et al.)", arxiv: "2407.14507",
        summary: "fine-tune on majority answers to the problems where samples agree most; no verifier",
        needs: [.logprobs, .training, .snapshots], feedback: .none, judges: [.itself])

    public static let departures = [
        "The survey proposes a frame and no single algorithm; signals of its response layer are settings here, those of its latent and "
            + "decoding layers are measured in the study, where they decide nothing.",
        "Consistency is the share of the most frequent answer, or the negative entropy of the answers. The paper's source "
            + "(IAAR-Shanghai/ICSFSurvey) prescribes no single measure; its examples are negative entropy and negative variance.",
    ]

    public static let metrics = [
        MetricCard(
            "consistency/agreement", "share",
            "of a question's most frequent answer, mean over questions; near 1 nothing is left to agree on", healthy: "rises",
            remedy: "near 1: nothing is left to agree on")
    ]

    /// The measure of consistency by which questions are selected.
    public enum Signal: String, Sendable, Hashable, Codable, CaseIterable {
        case agreement, entropy, likelihood
        case selfEvaluation = "self-evaluation"
    }

    public struct Settings: QuestionSettings, FineTuningSettings {
        @Setting("questions drawn in a generation (survey: no figure)", 1...CountLimits.items) public var questions = 600
        @Setting("answers to each question (self-consistency: 40)", 2...CountLimits.samples) public var samplesPerQuestion = 16
        @Setting(.temperature, paper: "self-consistency 0.5 to 0.7") public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting("the consistency signal: agreement, entropy, likelihood or self-evaluation") public var signal = Signal.agreement
        @Setting("share of the questions, most consistent first, that is learned from", 0.001...1) public var keptShare = 0.5
        @Setting("most different responses of the majority kept of a question", 1...CountLimits.samples) public var keptPerQuestion = 2
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 64
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    public let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func mostExamples(ofGeneration number: Int) -> Int {
        Int((Double(settings.questions) * settings.keptShare).rounded(.up)) * min(settings.keptPerQuestion, settings.samplesPerQuestion)
    }

    public var extraBudget: GenerationBudget { .probes(settings.signal == .selfEvaluation ? settings.questions : 0) }

    // swift-format-ignore
    public func examples(from groups_P: [[Attempt]], in workshop: BlindWorkshop) async throws -> [TrainingExample] {
        let majorities = groups_P.compactMap { Majority(of: $0, in: workshop) }                   // Y = O(x)
        let ranked = zip(majorities, try await signals(of: majorities, in: workshop))             // f = SelfEvaluate(M, x, Y)
            .compactMap { majority, signal in signal.map { (majority: majority, signal: $0) } }.sorted { $0.signal > $1.signal }
        let kept = ranked.prefix(Int((Double(groups_P.count) * settings.keptShare).rounded(.up))).flatMap { majority, _ in
            let key = workshop.seed("keep")(named: majority.attempts[0].question.id)
            return selectDistinct(from: majority.attempts, count: settings.keptPerQuestion, key: key)
        }
        await workshop.recordSelection(kept)
        let agreement = majorities.reduce(0) { $0 + ($1.votes.agreement ?? 0) }
        await workshop.record("consistency/agreement", agreement / Double(max(1, majorities.count)))
        return kept.map { TrainingExample($0) }
    }

    /// The signal of each majority; higher is more consistent, nil if the policy could not be asked: that one is not learned from.
    private func signals(of majorities: [Majority], in workshop: BlindWorkshop) async throws -> [Double?] {
        switch settings.signal {
        case .agreement: majorities.map(\.votes.agreement)
        case .entropy: majorities.map { $0.votes.entropy.map { -$0 } }
        case .likelihood: majorities.map(\.meanLogprob)
        case .selfEvaluation:  // P(True), arXiv:2207.05221
            try await workshop.probability(
                of: majorities.map { .isCorrect($0.attempts[0].canonicalResponse, to: $0.attempts[0].question) }, by: workshop.policy)
        }
    }
}

/// The attempts at a question that give its most frequent answer, one at least.
private struct Majority {
    let attempts: [Attempt]
    /// The votes of all attempts.
    let votes: Votes

    /// The majority among attempts; nil if none states an answer.
    init?(of attempts: [Attempt], in workshop: BlindWorkshop) {
        let answers = attempts.map(workshop.answer)
        votes = Votes(answers)
        guard let question = attempts.first?.question, let winner = votes.winner(key: workshop.seed("tie")(named: question.id))
        else { return nil }
        self.attempts = zip(attempts, answers).filter { $1 == winner }.map(\.0)
    }

    /// The mean over the attempts of their mean logprob of a token, nats.
    var meanLogprob: Double? {
        let means = attempts.flatMap(\.turns).compactMap(\.logprobs).filter { $0.count > 0 }.map { $0.sum / Double($0.count) }
        return means.reduce(0, +) / Double(max(1, means.count))
    }
}

/// A study of how well consistency across layers, decoders and responses predicts correctness, and of training on it at three levels.
extension InternalConsistency: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: InternalConsistency.self,
                claim: [
                    .clause(
                        "A model's agreement with itself predicts which answers are right.",
                        by: "agreement predicts correctness among equally hard problems"),
                    .clause(
                        "It grows over the layers, and falls again from decoders to responses.",
                        by: "consistency grows from layer to layer", "decoders agree more than responses"),
                    .clause(
                        "Fine-tuning on the most consistent answers always raises consistency, but accuracy only if the model is "
                            + "mostly right.",
                        by: "raises consistency where right", "raises consistency where wrong", "raises accuracy where right",
                        "raises it less where wrong", "raises no accuracy where mostly wrong"),
                ],
                planned: [
                    "Agreement correlates with correctness above 0.4 and is calibrated.",
                    "It rises with depth, and is lower between responses than between decoders.",
                    "Fine-tuning on the most consistent half always raises consistency, and accuracy only if the base is above about 40 %.",
                ],
                departures: [
                    "Calibration is not measured.",
                    "The correlation is taken within levels, which is stricter.",
                ],
                units: [
                    "accuracy gain": .gain, "agreement gain": .gain, "decoder agreement": .share,
                    "first exit agreement": .share(ofProblems: 200), "middle exit agreement": .share(ofProblems: 200),
                ],
                quantity: StudyQuantity("accuracy gain", title: "gain in mean@16 over the base"), curves: [],
                notes: [
                    "Arithmetic at levels 1 to 3, on which the base is mostly, sometimes and rarely right.",
                    "P(yes) of this base model is no better than chance, so the arm by self-evaluation selects at random.",
                    "One of three updates (fine-tuning) and three of four planned signals are tried; direct answers "
                        + "against written chains are not.",
                    "Decoders: greedy, temperature 0.5, top-k 5, top-p 0.9 and temperature 1 (the sampler has no beam search).",
                    "Agreement is over 16 responses at temperature 1; it is compared with the greedy answer, which is not one of them.",
                    "Layers: greedy answers of early exits through the final norm and head, against the whole model's.",
                    "Draws 1 and 2 gave 'reproduced' by two weaker checks, which hold for nearly any model: that agreement "
                        + "predicts correctness over levels of different difficulty, and that the last layer but one agrees more with "
                        + "the last than the first does.",
                ], seeds: 4, draw: 3
            ).comparing("level 2", with: "level 2 by likelihood"),
            tuning: .rate("level 2 by likelihood", among: [2e-4, 5e-4, 1e-3]),
            criteria: [
                .isPositive(
                    "agreement predicts correctness among equally hard problems", "base", on: "agreement correlation within levels",
                    above: 0.4, weight: .core),
                .exceedsWithin(
                    "consistency grows from layer to layer", "base", "middle exit agreement", over: "first exit agreement", by: 0.05,
                    weight: .required),
                .exceedsWithin(
                    "decoders agree more than responses", "base", "decoder agreement", over: "response agreement", weight: .required),
                .isPositive("raises consistency where right", "level 1", on: "agreement gain", weight: .required),
                .isPositive("raises consistency where wrong", "level 3", on: "agreement gain", weight: .required),
                .isPositive("raises accuracy where right", "level 1", on: "accuracy gain", weight: .required),
                .exceeds("raises it less where wrong", "level 1", over: "level 3", on: "accuracy gain", weight: .core),
                .isPositive("predicts over all levels", "base", on: "agreement correlation", above: 0.4, weight: .reported),
                .isPositive("predicts within level 1", "base", on: "agreement correlation level 1", above: 0.4, weight: .reported),
                .isPositive("predicts within level 2", "base", on: "agreement correlation level 2", above: 0.4, weight: .reported),
                .isPositive("predicts within level 3", "base", on: "agreement correlation level 3", above: 0.4, weight: .reported),
                .isNotPositive("raises no accuracy where mostly wrong", "level 2", on: "accuracy gain", weight: .required),
            ]
        ) { scale, learningRate in
            let (problems, generations) = (scale.pick(200, quick: 6), scale.pick(2, quick: 1))
            let common = ["task": ArithmeticFamily().card.slug, "problems": "\(problems)", "generations": "\(generations)"]
            func arm(_ name: String, level: Int, by signal: Signal) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.signal, $0.questions, $0.learningRate) = (signal, scale.pick($0.questions, quick: 8), learningRate)
                }
                try settings.validate()
                return StudyArm(
                    name, "fine-tuned on its most consistent half at level \(level), by \(signal.rawValue)",
                    budget: .own(because: "answers are longer at higher levels"),
                    settings: StudyArm.text(of: settings, in: Self.self, besides: common).merging(["levels": "\(level)"]) { $1 }
                ) { bench in
                    var measurements = Measurements()
                    let before = try await votes(on: bench, level: level, problems: problems)
                    try await bench.train(Self(settings: settings), on: ArithmeticFamily(), levels: [level], generations: generations) {
                        measurements.append($0.metrics, step: $0.number)
                    }
                    let after = try await votes(on: bench, level: level, problems: problems)
                    (measurements["accuracy"], measurements["agreement"]) = (after.mean(\.accuracy), after.mean(\.agreement))
                    measurements["accuracy gain"] = after.mean(\.accuracy) - before.mean(\.accuracy)
                    measurements["agreement gain"] = after.mean(\.agreement) - before.mean(\.agreement)
                    measurements["vote accuracy"] = after.mean { $0.isRight() ? 1 : 0 }
                    measurements.rest(onProblems: problems)
                    return measurements
                }
            }
            return [
                StudyArm(
                    "base", "the base model: what its consistency says", budget: .own(because: "it does not train"), settings: common
                ) { try await consistency(on: $0, problems: problems) },
                try arm("level 1", level: 1, by: .agreement), try arm("level 2", level: 2, by: .agreement),
                try arm("level 3", level: 3, by: .agreement), try arm("level 2 by likelihood", level: 2, by: .likelihood),
                try arm("level 2 by self-evaluation", level: 2, by: .selfEvaluation),
            ]
        }
    }

    /// Sixteen responses to each problem of a level.
    private static func votes(on bench: StudyBench, level: Int, problems: Int) async throws -> [CheckedVote] {
        let family = ArithmeticFamily()
        return try await bench.answers(
            to: problems, of: family, levels: [level], samples: 16, stream: "responses, seed \(bench.seed)"
        ).map { CheckedVote($0, in: family) }
    }

    /// The base over all levels: responses, decoders and layers.
    private static func consistency(on bench: StudyBench, problems count: Int) async throws -> Measurements {
        let family = ArithmeticFamily()
        let room = family.card.maximumCompletionTokens
        var measurements = Measurements()
        var (agreement, right) = ([Double](), [Double]())
        for level in 1...3 {
            let votes = try await votes(on: bench, level: level, problems: count)
            // Whether the greedy answer is right, which is not among the responses whose agreement is measured.
            let greedy = try await bench.answers(to: count, of: family, levels: [level], options: .greedy(maximumTokens: room))
                .joined().map { $0.verdict.isCorrect ? 1.0 : 0 }
            agreement += votes.map(\.agreement)
            right += greedy
            measurements["agreement correlation level \(level)"] = pearsonCorrelation(votes.map(\.agreement), greedy) ?? 0
            measurements["accuracy level \(level)"] = votes.mean(\.accuracy)
            measurements["vote accuracy level \(level)"] = votes.mean { $0.isRight() ? 1 : 0 }
        }
        measurements["agreement correlation"] = pearsonCorrelation(agreement, right) ?? 0
        measurements["agreement correlation within levels"] =
            (1...3).reduce(0) { $0 + (measurements["agreement correlation level \($1)"] ?? 0) } / 3
        let decoders = [
            SamplingOptions.greedy(maximumTokens: room), SamplingOptions(temperature: 0.5, maximumTokens: room),
            SamplingOptions(topK: 5, maximumTokens: room), SamplingOptions(topP: 0.9, maximumTokens: room),
            SamplingOptions(maximumTokens: room),
        ]
        var byDecoder: [[Episode]] = []
        for options in decoders {
            let stream = "decoder \(byDecoder.count), seed \(bench.seed)"
            byDecoder.append(
                try await bench.answers(to: count, of: family, levels: [1, 2], options: options, stream: stream).flatMap { $0 })
        }
        let whole = byDecoder[0]
        measurements["decoder agreement"] = whole.indices.map { i in CheckedVote(byDecoder.map { $0[i] }, in: family) }.mean(\.agreement)
        // As many responses as decoders, to the same problems: agreement falls with the number that must agree.
        measurements["response agreement"] = try await bench.answers(
            to: count, of: family, levels: [1, 2], samples: decoders.count, stream: "decoded responses, seed \(bench.seed)"
        ).map { CheckedVote($0, in: family) }.mean(\.agreement)
        guard let layered = bench.policy as? any EarlyExitPolicy else { throw StudyError.lacks("early exits", policy: bench.policy.name) }
        var exits: [Double] = []
        for layer in 1..<layered.layers {
            let early = try await bench.answers(
                to: count, of: family, levels: [1, 2], options: decoders[0], by: layered.exit(afterLayer: layer))
            let same = zip(early.joined(), whole).count { early, whole in
                let answer = family.answer(in: whole.response, to: whole.problem.question)
                return answer != nil && family.answer(in: early.response, to: early.problem.question) == answer
            }
            exits.append(Double(same) / Double(max(1, whole.count)))
            measurements["exit \(layer) agreement"] = exits.last
        }
        // Of the exits before the last but one, which is nearly the whole model.
        (measurements["first exit agreement"], measurements["middle exit agreement"]) = (exits.first ?? 0, exits.dropLast().last ?? 0)
        measurements["accuracy gain"] = 0
        measurements.rest(onProblems: 3 * count)
        return measurements
    }
}

extension [CheckedVote] {
    /// The mean over problems; 0 without any.
    fileprivate func mean(_ figure: (CheckedVote) -> Double) -> Double { reduce(0) { $0 + figure($1) } / Double(Swift.max(1, count)) }
}
