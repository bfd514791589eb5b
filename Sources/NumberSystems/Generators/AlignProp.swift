import Autodidact
import Foundation
import Networks
import Randomness
import Systems
import Tensors
import Texts

/// Backpropagation of a differentiable reward through the sampling chain of a denoiser (AlignProp, arXiv:2310.03739).
///
///     loss = mean |R(x_0, c) − R*|,   x_(t−1) = μ_θ(x_t, c) + σ_t ε_t
///
/// The gradient reaches the weights only through the last K steps, and K is drawn anew for each update. The target R* ends the climb of a
/// reward that has no upper bound, as in the authors' code. All weights are tuned; the paper tunes adapters.
struct AlignProp: Fitter {
    static let slug = "alignprop"
    static let sources: Set<FitSource> = [.rows, .model]
    static let roles = [ColumnRole("target", "the score of each row", usual: ["score", "reward"])]

    /// The steps through which the gradient flows.
    enum Truncation: String, Sendable, Hashable, Codable, CaseIterable {
        /// The last K, with K uniform from 1 to all.
        case random
        case all
        case last
    }

    /// The better end of the scores.
    enum Goal: String, Sendable, Hashable, Codable, CaseIterable { case higher, lower }

    struct Settings: SettingsGroup {
        @Setting("the better scores: higher or lower") var goal = Goal.higher
        @Setting("steps that get a gradient: random, all or last (paper: random)") var truncation = Truncation.random
        @Setting("updates of the denoiser", 1...100_000) var updates = 100
        @Setting("samples of one update (paper: 128)", 1...4096) var batch = 64
        @Setting("learning rate (paper: 1e-3, on adapters)", 1e-7...0.1) var learningRate: Float = 1e-3
        @Setting("updates of each reward network", 1...1_000_000) var rewardUpdates = 2000
    }

    let settings: Settings

    /// A tuned copy of a denoiser; each update draws its inputs from `given`, and `target` is R*.
    func tuned(_ base: Denoiser, given: [[Float]], reward: RewardNetwork, target: Float, key: SeedTree) throws -> Denoiser {
        let denoiser = base.copy(), learner = Learner(denoiser.network)
        var (generator, depths) = (key("samples").generator, key("truncation").generator)
        for update in 0..<settings.updates {
            try Task.checkCancellation()
            let inputs = generator.indices(settings.batch, below: given.count).map { given[$0] }
            let depth =
                switch settings.truncation {
                case .random: 1 + depths.index(below: denoiser.steps)
                case .all: denoiser.steps
                case .last: 1
                }
            let loss = learner.step(rate: settings.learningRate, maximumNorm: 1) { tape in
                let samples = denoiser.samples(given: inputs, depth: depth, using: &generator, on: tape)
                let gap = tape.shift(reward(samples, given: inputs, on: tape), by: -target)
                return tape.mean(tape.add(tape.relu(gap), tape.relu(tape.negate(gap))))
            }
            guard loss.isFinite else { throw NumberError("training diverged in update \(update + 1); lower learningRate") }
        }
        return denoiser
    }
}

// MARK: - A user's scores

extension AlignProp {
    /// The fewest rows with different values.
    private static let leastRows = 50

    func fit(_ input: FitInput) async throws -> Fit {
        guard let base = input.model as? Denoiser else {
            throw NumberError("alignprop tunes a denoiser; name the folder of one with --model, which 'pretrain denoiser' makes")
        }
        if base.prior?.weight == 1 {
            throw NumberError("the model's prior has the weight 1, so tuning changes no sample; use another model")
        }
        let (table, column) = (input.table, try input.column(Self.roles[0]))
        if try table.columns(named: base.outputs.names + base.inputs.names).contains(column) {
            throw NumberError("\(table.name): '\(column.shown)' is a column of the model; name the column of scores with --target")
        }
        let (outputs, given) = (try base.outputs.standardized(table), try base.inputs.standardized(table))
        let scores = try table.numbers([column]), parts = try Self.parts(of: zip(outputs, given).map(+), in: input)
        guard parts.prefix(2).allSatisfy({ part in part.contains { scores[$0] != scores[part[0]] } }) else {
            throw NumberError("\(table.name): nearly all rows have the same '\(column.shown)'; add rows with better and worse scores")
        }
        let sign: Float = settings.goal == .higher ? 1 : -1
        let scales = parts.prefix(2).map { ColumnScales(names: [column], rows: $0.map { scores[$0] }) }
        func rows(_ part: Int, scale: Int) -> [RewardNetwork.Row] {
            parts[part].map {
                RewardNetwork.Row(output: outputs[$0], given: given[$0], score: sign * scales[scale].standardized(scores[$0])[0])
            }
        }

        input.notify("fitting the reward network and the judge on different rows")
        let training = rows(0, scale: 0)
        let reward = try RewardNetwork(rows: training, updates: settings.rewardUpdates, key: input.seed("reward"))
        let judge = try RewardNetwork(rows: rows(1, scale: 1), updates: settings.rewardUpdates, key: input.seed("judge"))
        input.notify("tuning the denoiser")
        let best = training.map(\.score).max() ?? 0
        let model = try tuned(base, given: training.map(\.given), reward: reward, target: best, key: input.seed("tuning"))

        let cases = base.inputs.names.isEmpty ? Array(repeating: [], count: 1000) : parts[2].prefix(1000).map { given[$0] }
        let samples = [model, base].map { denoiser in
            var generator = input.seed("cases").generator
            return denoiser.sample(given: cases, using: &generator)
        }
        let judged = samples.map { judge.scores(of: $0, given: cases).map { Double(scales[1].restored([sign * $0])[0]) } }
        guard judged.joined().allSatisfy(\.isFinite) else { throw NumberError("the samples are not finite; lower learningRate") }

        let quality = [reward.explainedVariance(of: rows(2, scale: 0)), judge.explainedVariance(of: rows(2, scale: 1))]
        let shown = quality.map { $0.map { "\(($0 * 100).rounded() / 100)" } ?? "undefined" }
        var notes = [
            "The figure is no true score: it is the prediction of a judge, a second network that is fitted on \(parts[1].count) rows "
                + "that tuning never saw. Both networks may share an error, so score some new samples yourself.",
            "On \(parts[2].count) further rows the judge has R² \(shown[1]), and the reward network of \(parts[0].count) rows has "
                + "R² \(shown[0]). The intervals leave out the judge's error.",
        ]
        if quality.contains(where: { $0 ?? 0 < 0.5 }) {
            notes.append("Warning: a network with R² below 0.5 predicts the scores poorly; add scored rows before you trust the figure.")
        }
        return Fit(
            model: model, measure: Fit.Measure("\(column) by the judge", isHigherBetter: settings.goal == .higher, isEstimate: true),
            cases: base.inputs.names.isEmpty ? "new samples" : "samples for held-out inputs",
            contestants: [Fit.Contestant("alignprop", judged[0]), Fit.Contestant("untuned model", judged[1])],
            notes: notes + Self.notes(on: samples, scored: outputs),
            pictures: [Self.picture(of: samples, judged: judged, columns: base.outputs)])
    }

    /// The rows of the reward network, of the judge and of the test, in the ratio 2 : 2 : 1; equal rows stay together.
    private static func parts(of rows: [[Float]], in input: FitInput) throws(NumberError) -> [[Int]] {
        var (generator, known, parts) = (input.seed("split").generator, [[Float]: Int](), [[Int]](repeating: [], count: 3))
        for row in rows.indices.shuffled(using: &generator) {
            let part = known[rows[row]] ?? known.count % 5 / 2
            known[rows[row]] = part
            parts[part].append(row)
        }
        guard known.count < leastRows else { return parts }
        throw NumberError(
            "\(input.table.name) has \(known.count) of the \(leastRows) different rows that two networks and a test need; add rows")
    }

    /// Notes on the spread and the range of the tuned and the untuned samples.
    private static func notes(on samples: [[[Float]]], scored: [[Float]]) -> [String] {
        let ranges = scored[0].indices.map { column in (scored.map { $0[column] }.min() ?? 0)...(scored.map { $0[column] }.max() ?? 0) }
        let outside = samples.map { rows in 100 * rows.count { row in zip(ranges, row).contains { !$0.contains($1) } } / rows.count }
        let spread = samples.map { rows in zip(rows, rows.dropFirst()).reduce(0) { $0 + Double(distance($1.0, $1.1)) } }
        let kept = (100 * spread[0] / spread[1]).rounded()
        let variety =
            "The mean distance between two samples is \(NumberTable.text(kept)) % of the untuned model's; fewer updates keep more."
        guard outside[0] > 5 else { return [variety] }
        return [
            variety,
            "Warning: \(outside[0]) % of the tuned samples (untuned: \(outside[1]) %) lie outside the range of the scored rows, where "
                + "both networks extrapolate; score such samples and fit again, or lower updates.",
        ]
    }

    /// The samples in their first two columns, or in their only column against the judge's score.
    private static func picture(of samples: [[[Float]]], judged: [[Double]], columns: ColumnScales) -> NumberPicture {
        let layers = [(1, "untuned model"), (0, "alignprop")].map { index, name in
            let points = zip(samples[index], judged[index]).prefix(300).map { Array((columns.restored($0) + [Float($1)]).prefix(2)) }
            return NumberPicture.Layer(name, points: points)
        }
        let axes = columns.names + ["score by the judge"]
        return NumberPicture("Samples before and after tuning", x: axes[0], y: axes[1], layers: layers)
    }
}

// MARK: - Study

/// Reward gradients through all, some or one of the sampling steps, against GRPO with as many queries of the same fitted reward.
struct AlignPropStudy: NumberSystem {
    static let folder = "Generators"
    static let summary = "tune a denoiser by backpropagating a fitted reward through its sampling steps"
    static let ownUse = OwnUse(
        [.init("fit alignprop --model DIR --rows scored.csv --output TUNED", "tune a denoiser towards the rows that score well")],
        files: "DIR holds a denoiser; scored.csv has its input and output columns, and a column score.")

    var subject: String? { "a small denoiser of points in the plane" }

    var card: StudyCard {
        StudyCard(
            slug: "alignprop", title: "AlignProp", arxiv: "2310.03739",
            claim: [
                .clause("Reward gradients reach a higher reward than policy gradients with as many reward queries.", by: "beats GRPO"),
                .clause("Randomised truncation does better than a gradient through the last step only.", by: "beats the last step"),
                .clause("It over-optimises less than a gradient through all steps.", by: "stays closer to the data"),
                .beyondMiniature("Adapters and checkpointing keep its memory feasible.", because: "the model is too small to need them"),
            ],
            planned: [
                "At equal queries, randomised truncation has a higher exact reward than GRPO and than the last step alone.",
                "More of its samples lie on the data than with all steps.",
            ],
            units: ["reward": .number(smallestEffect: 0.02), "on the data": .share],
            quantity: StudyQuantity("reward", title: "exact reward of new samples", unit: .number), curves: [],
            notes: [
                "Not shown: images, text prompts or human preferences; a sample is a point, and the chain has 12 steps. "
                    + "Reconstructed: the depth of the gradient is uniform, while the authors' code draws it from a normal by default.",
                "The gradient arms climb a network that is fitted to 500 scored samples, and never see the exact reward. GRPO stands for "
                    + "the paper's DDPO and queries the exact reward, which favours it. The 500 scores count among the queries.",
                "In a pilot with 6,900 queries all tuned arms reached a reward of 0.99, so the budget is 2,400. The best settings still "
                    + "come near the greatest reward, 1, which leaves little room for differences.",
                "A sample is on the data if it lies within three deviations of one of the eight dots. All weights are tuned, not adapters.",
            ], seeds: 8, draw: 1, pilot: StudyPilot(.partly, shows: 0.306),
            baselineTuning: "Each arm has its best learning rate of 0.003, 0.01 and 0.03 on one pilot seed, and GRPO the better of 4 "
                + "and 8 updates a batch."
        ).comparing("randomised", with: "GRPO").addingSeeds(upTo: 64)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("beats GRPO", "randomised", over: "GRPO", on: "reward", weight: .core),
            .exceeds("beats the last step", "randomised", over: "last step", on: "reward", weight: .core),
            .exceeds("stays closer to the data", "randomised", over: "all steps", on: "on the data", weight: .core),
            .learns("randomised", on: "reward"),
            .holdsUp("keeps up with all steps", "randomised", against: "all steps", on: "reward", within: 0.02, weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (pretraining, tests, scored) = (scale.pick(2000, quick: 10), scale.pick(2000, quick: 20), scale.pick(500, quick: 64))
        let common = AlignProp.Settings().with { ($0.updates, $0.rewardUpdates) = (scale.pick(30, quick: 2), scale.pick(2000, quick: 10)) }
        func arm(
            _ name: String, _ summary: String, _ settings: (some SettingsGroup)?,
            tune: @escaping @Sendable (Denoiser, SeedTree) async throws -> Denoiser
        ) -> StudyArm {
            let numbers = ["pretraining": pretraining, "tests": tests, "scored": scored].mapValues { "\($0)" }
            let own = settings.map { SettingsTree(defaults: $0).keys.map { ($0.key, $0.value) } } ?? []
            return .computed(name, summary, settings: numbers.merging(own) { $1 }) { seed in
                let denoiser = try await tune(Dots.denoiser(updates: pretraining, key: seed), seed)
                let rows = Self.scoredSamples(tests, of: denoiser, key: seed("test"))
                var measurements = Measurements()
                measurements["reward"] = rows.reduce(0) { $0 + Double($1.score) } / Double(tests)
                measurements["on the data"] = Double(rows.count { Dots.dot(at: $0.output) != nil }) / Double(tests)
                measurements.rest(onProblems: tests)
                return measurements
            }
        }
        func gradient(_ name: String, _ summary: String, _ truncation: AlignProp.Truncation, rate: Float) -> StudyArm {
            let settings = common.with { ($0.truncation, $0.learningRate) = (truncation, rate) }
            return arm(name, summary, settings) { base, seed in
                let rows = Self.scoredSamples(scored, of: base, key: seed("scored"))
                let reward = try RewardNetwork(rows: rows, updates: settings.rewardUpdates, key: seed("reward"))
                return try AlignProp(settings: settings).tuned(
                    base, given: rows.map(\.given), reward: reward, target: rows.map(\.score).max() ?? 0, key: seed("tuning"))
            }
        }
        let grpo = GRPO.Settings().with {
            // 19 × 16 × 8 = 2,432 queries, against 500 + 30 × 64 = 2,420.
            ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (scale.pick(19, quick: 2), scale.pick(16, quick: 12), 8)
            ($0.updatesPerStep, $0.learningRate) = (8, 0.03)
        }
        return [
            arm("base", "the untuned denoiser", AlignProp.Settings?.none) { base, _ in base },
            arm("GRPO", "policy gradients with as many reward queries", grpo) {
                try await Dots.tune($0, by: GRPO(settings: grpo), key: $1("tuning"))
            },
            gradient("last step", "the gradient through the last step", .last, rate: 0.03),
            gradient("all steps", "the gradient through the whole chain", .all, rate: 0.01),
            gradient("randomised", "the gradient through a random number of last steps", .random, rate: 0.03),
        ]
    }

    /// Samples for random targets, with their exact reward.
    private static func scoredSamples(_ count: Int, of denoiser: Denoiser, key: SeedTree) -> [RewardNetwork.Row] {
        var generator = key.generator
        let targets = (0..<count).map { _ in Dots.target(using: &generator) }
        return zip(denoiser.sample(given: targets, using: &generator), targets).map {
            RewardNetwork.Row(output: $0, given: $1, score: Dots.reward($0, target: $1))
        }
    }
}
