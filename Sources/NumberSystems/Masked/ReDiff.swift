import Autodidact
import Networks
import Randomness
import Systems
import Tensors

/// A masked diffusion model of `ToyGrammar` that learns to revise words that it has written (ReDiff, arXiv:2510.19871).
///
/// Masked diffusion hides each word with probability p = (1 − ε) t + ε, t ~ U(0, 1), and weights its cross-entropy by 1 / p. Stage 1 also
/// plants errors among the visible words, and sums the mean cross-entropies of masked, corrupted and clean positions. Stage 2 shows the
/// model its own complete drafts, with a loss on the words that an expert replaces.
struct ReDiff {
    /// A sequence, with the right word and the weight of its cross-entropy at each position.
    struct Example {
        var tokens: [Int]
        let targets: [Int]
        var weights = [Float](repeating: 0, count: ToyGrammar.length)
    }

    /// The examples of a training step.
    enum Stage: String {
        /// Masked diffusion alone.
        case unmasking
        /// Stage 1.
        case plantedErrors
        /// Stage 2, beside half a batch of stage 1.
        case ownDrafts
        /// The same with each draft's errors replaced by equally many random ones: the control of stage 2.
        case randomErrors
    }

    static let encoder = MaskedEncoder(name: "denoiser", layers: 2, positions: ToyGrammar.length, outputs: ToyGrammar.words)
    /// The words of a sentence that its prompt gives; they are never masked, corrupted or revised.
    static let givenWords = 2
    /// The steps in which a draft is written.
    static let draftSteps = 3
    /// The share of visible words that stage 1 replaces by random ones, and the share of sentences with an error of agreement.
    static let (noise, misagreement) = (0.05, 0.5)

    let network: Network

    /// An untrained model.
    init(key: SeedTree) {
        let arrays = Self.encoder.arrays + [MaskedEncoder.embeddings(of: ToyGrammar.words + 1)]
        network = Network(Self.encoder.perceptrons, arrays: arrays, key: key)
    }

    /// Takes one step of Adam for each entry of `stages`; no step costs more than training on `batch` sentences.
    func train(_ stages: [Stage], batch: Int, rate: Float, key: SeedTree) throws {
        let learner = Learner(network)
        for (step, stage) in stages.enumerated() {
            try Task.checkCancellation()
            var random = key("step", step).generator
            let examples = examples(of: stage, batch: batch, &random)
            learner.step(rate: rate * MaskedEncoder.schedule(at: (Float(step) + 0.5) / Float(stages.count)), maximumNorm: 1) { tape in
                let logits = Self.encoder.logits(of: examples.map(\.tokens), in: network, on: tape)
                return MaskedEncoder.loss(logits, classes: examples.flatMap(\.targets), weights: examples.flatMap(\.weights), on: tape)
            }
        }
    }

    /// Fills the masks of at least one prompt greedily, with one forward pass a step.
    ///
    /// - Parameters:
    ///   - revises: Whether each step also overwrites the words of earlier steps with the most probable ones.
    ///   - furtherSteps: Steps after the last word is written, which only revise.
    func complete(_ prompts: [[Int]], steps: Int, revises: Bool, furtherSteps: Int = 0) -> [[Int]] {
        var drafts = prompts
        for step in 0..<steps + furtherSteps {
            let tape = Tape(recording: false)
            let rows = tape.softmax(Self.encoder.logits(of: drafts, in: network, on: tape)).rowValues
            drafts = drafts.indices.map { index in
                let own = Array(rows[index * ToyGrammar.length..<(index + 1) * ToyGrammar.length])
                return Self.advanced(drafts[index], prompt: prompts[index], probabilities: own, stepsLeft: steps - step, revises: revises)
            }
        }
        return drafts
    }

    /// A draft after one step, which commits its share of the masked positions, the most confident first.
    static func advanced(_ draft: [Int], prompt: [Int], probabilities: [[Float]], stepsLeft: Int, revises: Bool) -> [Int] {
        let (best, steps) = (probabilities.map(\.argmax), max(stepsLeft, 1))
        let masked = draft.indices.filter { draft[$0] == ToyGrammar.mask }
        let committed = masked.sorted { (probabilities[$0][best[$0]], $1) > (probabilities[$1][best[$1]], $0) }
            .prefix((masked.count + steps - 1) / steps)
        let revised = draft.indices.filter { revises && prompt[$0] == ToyGrammar.mask && draft[$0] != ToyGrammar.mask }
        return draft.indices.map { committed.contains($0) || revised.contains($0) ? best[$0] : draft[$0] }
    }

    /// A sentence with all but the given words masked.
    static func prompt(_ random: inout KeyedGenerator) -> [Int] {
        let (sentence, given) = (ToyGrammar.sentence(&random), ToyGrammar.positions(givenWords, &random))
        return sentence.indices.map { given.contains($0) ? sentence[$0] : ToyGrammar.mask }
    }

    /// The examples of one step, whose weighted cross-entropies sum to its loss.
    func examples(of stage: Stage, batch: Int, _ random: inout KeyedGenerator) -> [Example] {
        switch stage {
        case .unmasking, .plantedErrors: Self.noised(batch, plantsErrors: stage == .plantedErrors, &random)
        case .ownDrafts, .randomErrors:
            // The three forward passes that write a draft cost as much as training on it.
            Self.noised(batch / 2, plantsErrors: true, &random) + corrections(batch / 4, areOwn: stage == .ownDrafts, &random)
        }
    }

    private static func noised(_ count: Int, plantsErrors: Bool, _ random: inout KeyedGenerator) -> [Example] {
        var examples: [Example] = []
        var (corrupted, clean): ([(Int, Int)], [(Int, Int)]) = ([], [])
        let free = ToyGrammar.length - givenWords
        for index in 0..<count {
            let sentence = ToyGrammar.sentence(&random), probability = 0.999 * random.uniform() + 0.001
            let flawed = plantsErrors && random.uniform() < misagreement ? ToyGrammar.misagreed(sentence, &random).tokens : sentence
            var example = Example(tokens: sentence, targets: sentence)
            for position in ToyGrammar.positions(free, &random) {
                if random.uniform() < probability {
                    example.tokens[position] = ToyGrammar.mask
                    example.weights[position] = 1 / (Float(probability) * Float(count * free))
                } else if plantsErrors {
                    example.tokens[position] = random.uniform() < noise ? random.index(below: ToyGrammar.words) : flawed[position]
                    if example.tokens[position] == sentence[position] {
                        clean.append((index, position))
                    } else {
                        corrupted.append((index, position))
                    }
                }
            }
            examples.append(example)
        }
        for places in [corrupted, clean] {
            for (index, position) in places { examples[index].weights[position] = 1 / Float(places.count) }
        }
        return examples
    }

    /// The wrong ones among some new drafts, each with its repair as the target.
    private func corrections(_ count: Int, areOwn: Bool, _ random: inout KeyedGenerator) -> [Example] {
        let prompts = (0..<count).map { _ in Self.prompt(&random) }
        return zip(prompts, complete(prompts, steps: Self.draftSteps, revises: true)).compactMap { prompt, draft in
            let given = prompt.indices.filter { prompt[$0] != ToyGrammar.mask }
            guard let repair = ToyGrammar.repaired(draft, keeping: given, &random) else { preconditionFailure("a prompt has no sentence") }
            var (example, wrong) = (Example(tokens: draft, targets: repair), draft.indices.filter { draft[$0] != repair[$0] })
            if !areOwn {
                wrong = ToyGrammar.positions(wrong.count, among: prompt.indices.filter { !given.contains($0) }, &random)
                example.tokens = repair
                for position in wrong {
                    example.tokens[position] = (repair[position] + 1 + random.index(below: ToyGrammar.words - 1)) % ToyGrammar.words
                }
            }
            for position in wrong { example.weights[position] = 1 / Float(wrong.count * count) }
            return wrong.isEmpty ? nil : example
        }
    }
}

/// Sentences written in few steps by unmasking alone, after training on planted errors, and after training on own drafts.
struct ReDiffStudy: NumberSystem {
    static let folder = "Masked"
    static let summary = "a masked diffusion model learns to revise the words that it wrote in parallel"
    static let ownUse = OwnUse(absentBecause: "the engine loads no masked models")

    var subject: String? { "a small masked diffusion model of a toy grammar" }

    var card: StudyCard {
        StudyCard(
            slug: "rediff", title: "ReDiff", arxiv: "2510.19871",
            claim: [
                .clause(
                    "A masked diffusion model that learns to revise visible words writes more coherent text in few parallel steps than "
                        + "one that only unmasks.", by: "beats unmasking", "revising matters"),
                .clause("The gain is greater with fewer steps.", by: "gains more in few steps"),
                .clause(
                    "Corrections of its own drafts teach more than synthetic errors.", by: "own drafts beat planted errors",
                    "own errors beat random ones"),
                .untested("Captions of images become more factual.", because: "the model sees no images"),
            ],
            planned: ["At equal token passes more sentences are valid after few steps, and own errors teach more than random ones."],
            departures: ["The task is a toy grammar, in place of the planned sums."],
            units: ["valid": .share, "valid, 8 steps": .share, "valid, not revising": .share],
            quantity: StudyQuantity("valid", title: "valid sentences after 3 steps"), curves: [],
            notes: [
                "Not shown: images, captions, facts or a pretrained model. Reconstructed: the errors of agreement that stand for the "
                    + "paper's planted factual errors; losses and sampler follow a summary of the authors' code.",
                "A prompt gives two words of ten, and the model writes the others greedily. Training and measurement draw from the same "
                    + "1,536 sentences, so the study measures decoding and not generalisation.",
                "The expert is an exact checker that changes the fewest words; the paper's is a language model.",
                "All arms take equally many steps, the first half by masked diffusion. Stage 2 is the last quarter. Its drafts are new at "
                    + "each step, writing them counts as training, and half of its batch stays that of stage 1.",
                "The words of the last step are never revised: a quarter here, and a few per cent in the paper. A reported figure "
                    + "therefore writes in two steps and only revises in the third.",
            ], seeds: 5,
            baselineTuning: "'unmasking' and 'rediff' each tried the learning rates 0.003, 0.01 and 0.02 on one pilot seed. All arms use "
                + "0.01: the best for 'rediff', and within one point of the best for 'unmasking'."
        ).comparing("rediff", with: "unmasking")
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("knows the language", "unmasking", on: "valid, 8 steps", above: 0.8, weight: .presupposed),
            .exceeds("beats unmasking", "rediff", over: "unmasking", on: "valid", weight: .core),
            .exceedsWithin("revising matters", "rediff", "valid", over: "valid, not revising", weight: .required),
            .derived(
                "gains more in few steps", "the lead of 'rediff' over 'unmasking' at 3 steps minus that at 8", of: ["rediff", "unmasking"],
                is: .above(0), weight: .required
            ) { (results) throws(StudyError) in
                let own = zip(try results.values("valid", of: "rediff"), try results.values("valid, 8 steps", of: "rediff"))
                let plain = zip(try results.values("valid", of: "unmasking"), try results.values("valid, 8 steps", of: "unmasking"))
                return zip(own, plain).map { ($0.0 - $0.1) - ($1.0 - $1.1) }
            },
            .exceeds("own drafts beat planted errors", "rediff", over: "planted errors", on: "valid", weight: .core),
            .exceeds("own errors beat random ones", "rediff", over: "random errors", on: "valid", weight: .required),
            .exceeds("planted errors beat unmasking", "planted errors", over: "unmasking", on: "valid", weight: .reported),
            .exceeds("beats unmasking in 2 steps", "rediff", over: "unmasking", on: "valid, 2 steps", weight: .reported),
            .exceeds(
                "beats unmasking if the last step only revises", "rediff", over: "unmasking", on: "valid, last step free", weight: .reported
            ),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (quarter, batch, prompts) = (scale.pick(200, quick: 1), scale.pick(32, quick: 8), scale.pick(500, quick: 4))
        let rate: Float = 0.01
        func arm(_ name: String, _ summary: String, _ third: ReDiff.Stage, _ fourth: ReDiff.Stage) -> StudyArm {
            let settings = [
                "steps": "\(4 * quarter)", "batch": "\(batch)", "rate": "\(rate)", "prompts": "\(prompts)", "stages": "\(third), \(fourth)",
                "noise": "\(ReDiff.noise)", "misagreement": "\(ReDiff.misagreement)", "draft steps": "\(ReDiff.draftSteps)",
            ]
            return .computed(name, summary, settings: settings) { seed in
                let (model, revises) = (ReDiff(key: seed("weights")), fourth != .unmasking)
                let stages = [.unmasking, .unmasking, third, fourth].flatMap { repeatElement($0, count: quarter) }
                try model.train(stages, batch: batch, rate: rate, key: seed("training"))
                var (random, measurements) = (seed("prompts").generator, Measurements())
                let cases = (0..<prompts).map { _ in ReDiff.prompt(&random) }
                func valid(steps: Int, revises: Bool, furtherSteps: Int = 0) -> Double {
                    let drafts = model.complete(cases, steps: steps, revises: revises, furtherSteps: furtherSteps)
                    return Double(drafts.count(where: ToyGrammar.accepts)) / Double(prompts)
                }
                measurements["valid"] = valid(steps: 3, revises: revises)
                measurements["valid, 2 steps"] = valid(steps: 2, revises: revises)
                measurements["valid, 8 steps"] = valid(steps: 8, revises: revises)
                measurements["valid, not revising"] = valid(steps: 3, revises: false)
                // A model that cannot revise spends all three steps on unmasking.
                measurements["valid, last step free"] = revises ? valid(steps: 2, revises: true, furtherSteps: 1) : measurements["valid"]
                measurements.rest(onProblems: prompts)
                return measurements
            }
        }
        return [
            arm("unmasking", "masked diffusion alone", .unmasking, .unmasking),
            arm("planted errors", "stage 1: it restores planted errors, and revises as it writes", .plantedErrors, .plantedErrors),
            arm("random errors", "stage 1, then stage 2 with as many random errors as its drafts have", .plantedErrors, .randomErrors),
            arm("rediff", "stage 1, then stage 2 on its own corrected drafts", .plantedErrors, .ownDrafts),
        ]
    }
}
