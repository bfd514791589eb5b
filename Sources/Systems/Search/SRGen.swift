import Autodidact
import Foundation
import Randomness
import Synchronization
import TaskLibrary

/// SRGen: before an unusually uncertain token, a vector δ is fitted and added to the last hidden state for that token alone.
///
/// δ takes a few Adam steps from zero on (1 − λ) · cross-entropy of the text so far + λ · entropy of the token (arXiv:2510.02919).
/// Departures: greedy decoding measures entropy at temperature 1; the weight decay of 1e-8 is left out; the three constants of the
/// threshold keep the ratios of the authors' script, and are one setting.
struct SRGen: Solver {
    struct Settings: SettingsGroup {
        @Setting("least entropy of a corrected token, in nats; lower it for more corrections (paper: 1.8)", 0...20)
        var entropy: Float = 1.8
        @Setting("N, the earlier tokens that the threshold follows; the first N need 5/3 of the least entropy (paper: 25)", 1...10_000)
        var window = 25
        @Setting("k, the standard deviations by which an entropy must exceed the window's mean (paper: 4)", 0...100)
        var deviations: Float = 4
        @Setting("λ, the weight of the token's entropy against the likelihood of the text so far (paper: 0.05)", 0...1)
        var entropyWeight: Float = 0.05
        @Setting("Adam steps of a correction (paper: 3)", 1...100) var steps = 3
        @Setting("learning rate of those steps (paper: 0.01)", 1e-6...10) var learningRate: Float = 0.01
        @Setting("most corrections in a response (paper: 20)", 1...10_000) var corrections = 20
    }

    /// The model that answers; the policy of the means must have its weights.
    let model: any InspectablePolicy
    let settings: Settings

    let name = "reflection at uncertain tokens"

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        let spare = means.tokens - means.options.maximumTokens
        let policy = SteeredPolicy(means.policy, model: model) { [settings] step, loss in
            guard settings.corrects(step), Self.tokensRead(at: step.shifted + [step.place], after: step.promptTokens) <= spare else {
                return nil
            }
            return settings.shift(minimizing: loss())
        }
        // The keys of `Direct`, whose responses are then the same up to the first correction.
        let requests = try questions.map {
            SamplingRequest(prompt: try policy.promptWithRoom(asking: $0), count: 1, key: means.key(named: $0.id)("draft", 0))
        }
        let written = try await means.decoding.completions(of: requests, asking: questions, options: means.options, by: policy)
        let steered = policy.completions
        return questions.indices.map { place in
            let (completion, request) = (written[place][0], requests[place])
            let response = policy.response(in: completion.tokens, to: questions[place])
            let read = Self.tokensRead(at: steered[request]?[0].shifted ?? [], after: request.prompt.count)
            return Solution(
                response: response, completion: completion, confidence: completion.certainty, tokens: completion.tokens.count + read,
                trace: [.drafted(draft: 1, response: response, tokens: completion.tokens.count), .kept(draft: 1)])
        }
    }

    /// The tokens that corrections at these places read again: each one the prompt and the response so far.
    private static func tokensRead(at places: [Int], after promptTokens: Int) -> Int { places.reduce(0) { $0 + promptTokens + $1 } }
}

extension SRGen.Settings {
    /// Whether the next token is corrected.
    func corrects(_ step: DecodingStep) -> Bool { step.shifted.count < corrections && isUncertain(step.entropies[...]) }

    /// Whether the last of some entropies exceeds the threshold that those before it give.
    func isUncertain(_ entropies: ArraySlice<Float>) -> Bool {
        guard let last = entropies.last, last > entropy else { return false }
        guard entropies.count > window else { return last > entropy * 3 / 1.8 }
        let earlier = entropies.dropLast().suffix(window), mean = earlier.reduce(0, +) / Float(window)
        let deviation = (earlier.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Float(window)).squareRoot()
        return last > mean + deviations * max(deviation, entropy * 0.5 / 1.8)
    }

    /// Fits δ by Adam with the usual constants.
    func shift(minimizing loss: ShiftLoss) -> [Float] {
        var shift_C = [Float](repeating: 0, count: loss.width), (first_C, second_C) = (shift_C, shift_C)
        for step in 1...steps {
            let (firstBias, secondBias) = (1 - pow(0.9, Float(step)), 1 - pow(0.999, Float(step)))
            for (index, slope) in loss.at(shift_C, entropyWeight).gradient.enumerated() {
                first_C[index] = 0.9 * first_C[index] + 0.1 * slope
                second_C[index] = 0.999 * second_C[index] + 0.001 * slope * slope
                shift_C[index] -= learningRate * first_C[index] / firstBias / ((second_C[index] / secondBias).squareRoot() + 1e-8)
            }
        }
        return shift_C
    }
}

extension SRGen: NamedSolver {
    static let card = SolverCard("reflect", aliases: ["srgen"], summary: SRGenStudy.summary + "; local models only", attempts: 1)

    static func needs(_ settings: Settings, offered: Set<SolverNeed>) -> Set<SolverNeed> { [.hiddenStates] }

    static func solver(_ settings: Settings, in context: SolverContext) -> any Solver {
        guard let model = context.policy.inspectable else { preconditionFailure("reflection needs hidden states") }
        return SRGen(model: model, settings: settings)
    }
}

/// Whether a frozen model answers better if it corrects its hidden state at uncertain tokens.
struct SRGenStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "Search"
    static let summary = "correct the last hidden state before each uncertain token"

    /// The tokens at which an arm corrects.
    private enum Places: String { case none, uncertain, random }

    private static let arms: [(name: String, summary: String, places: Places, temperature: Float)] = [
        ("plain", "samples at temperature 0.6", .none, 0.6),
        ("srgen", "corrects the uncertain tokens", .uncertain, 0.6),
        ("random places", "corrects as many tokens, chosen at random", .random, 0.6),
        ("lower temperature", "samples at temperature 0.3", .none, 0.3),
    ]
    private static let (levels, rate, learningRate) = ([1, 2], 0.03, Float(0.05))

    var card: StudyCard {
        StudyCard(
            slug: "srgen", title: "SRGen", arxiv: "2510.02919",
            claim: [
                .clause(
                    "A vector that is fitted to the text so far and added to the last hidden state at uncertain tokens makes a frozen "
                        + "model more often right.",
                    by: "beats plain sampling", "uncertain places matter")
            ],
            planned: [
                "SRGen gains 1 to 3 points over plain sampling, and corrections at random places gain nothing.",
                "The card says whether a lower temperature gains as much.",
            ],
            departures: ["The gain must reach 2 points. The arms with one term of the loss alone are left out."],
            units: ["accuracy": .share, "corrected": .number(smallestEffect: 0.005, in: 0...1)],
            quantity: StudyQuantity("accuracy", title: "right answers to sealed problems"), curves: [],
            notes: [
                "The study does not show the paper's gains on competition mathematics: its responses have dozens of tokens, not thousands.",
                "Arithmetic, levels 1 and 2, one response to each problem. All arms of a seed draw with the same random numbers.",
                "The least entropy is chosen on training problems, without their verdicts, so that about 3 % of the tokens are corrected.",
                "The learning rate is 0.05, at which δ is about as long in 128 dimensions as at the paper's 0.01 in 3,584. "
                    + "It is not tuned.",
                "The paper's vote of five responses is left out.",
            ], seeds: 4
        ).comparing("srgen", with: "plain", "lower temperature")
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("meets uncertain tokens", "srgen", on: "corrected", weight: .presupposed),
            .exceeds("beats plain sampling", "srgen", over: "plain", on: "accuracy", weight: .required),
            .exceeds("uncertain places matter", "srgen", over: "random places", on: "accuracy", weight: .core),
            .exceeds("beats a lower temperature", "srgen", over: "lower temperature", on: "accuracy", weight: .reported),
            .isPositive("corrections sharpen", "srgen", on: "lost entropy", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let (count, trial) = (scale.pick(1000, quick: 6), scale.pick(40, quick: 3))
        return Self.arms.map { name, summary, places, temperature in
            let settings = [
                "places": places.rawValue, "temperature": "\(temperature)", "problems": "\(count)", "trial": "\(trial)",
                "rate": "\(Self.rate)", "learningRate": "\(Self.learningRate)",
            ]
            return StudyArm(name, summary, budget: .own(because: "it is taught nothing"), settings: settings) { bench in
                guard let model = bench.policy.inspectable else { throw StudyError.lacks("hidden states", policy: bench.policy.name) }
                let options = bench.sampling(ArithmeticFamily(), temperature: temperature), drops = Mutex<[Double]>([])
                let (own, rate) = places == .none ? (SRGen.Settings(), 0) : try await Self.calibrated(model, on: trial, options, bench)
                let policy = SteeredPolicy(model, model: model) { step, loss in
                    var generator = step.key("place", step.place).generator
                    guard places == .random ? generator.uniform() < rate : own.corrects(step) else { return nil }
                    let loss = loss(), shift = own.shift(minimizing: loss)
                    let drop = Double(step.entropies[step.place] - loss.at(shift, 1).value)
                    drops.withLock { $0.append(drop) }
                    return shift
                }
                let episodes = try await bench.answers(
                    to: count, of: ArithmeticFamily(), levels: Self.levels, options: options, stream: "seed \(bench.seed)",
                    by: places == .none ? nil : policy
                ).flatMap(\.self)
                // Sorted, since the cores append in any order.
                let lost = drops.withLock { $0.sorted() }
                var measurements = Measurements()
                (measurements["accuracy"], measurements["lost entropy"]) = (episodes.accuracy, lost.isEmpty ? 0 : lost.mean)
                measurements["corrected"] = Double(lost.count) / Double(max(1, episodes.reduce(0) { $0 + $1.sampledTokens }))
                measurements.rest(onProblems: count)
                return measurements
            }
        }
    }

    /// Finds the least entropy at which the share of uncertain tokens in plain responses is closest to `rate`, and that share.
    private static func calibrated(
        _ model: any InspectablePolicy, on count: Int, _ options: SamplingOptions, _ bench: StudyBench
    ) async throws -> (SRGen.Settings, Double) {
        var stream = ArithmeticFamily().problems(.train, levels: levels, key: SeedTree(root: 0)("calibration"))
        let requests = try stream.next(count).map {
            SamplingRequest(prompt: try model.prompt(asking: $0.question), count: 1, key: SeedTree(root: bench.seed)(named: $0.id))
        }
        let courses = try await model.sample(requests, options: options, allowed: []) { _, _ in nil }.map { $0[0].entropies }
        let tokens = courses.reduce(0) { $0 + $1.count }
        bench.count(evaluated: tokens)
        let candidates = (0..<16).map { halvings in
            let settings = SRGen.Settings().with {
                ($0.entropy, $0.learningRate) = ($0.entropy / pow(2, Float(halvings) / 2), learningRate)
            }
            let uncertain = courses.reduce(0) { sum, course in sum + course.indices.count { settings.isUncertain(course[...$0]) } }
            return (settings, Double(uncertain) / Double(max(1, tokens)))
        }
        return candidates.dropFirst().reduce(candidates[0]) { abs($1.1 - rate) < abs($0.1 - rate) ? $1 : $0 }
    }
}
