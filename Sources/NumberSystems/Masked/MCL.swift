import Autodidact
import Networks
import Randomness
import Systems
import Tensors

/// A generator and a discriminator of `ToyGrammar` that are pretrained by multi-perspective course learning (MCL, arXiv:2305.03981).
///
/// In each course the generator samples words at some positions of a corrupted sentence, and the discriminator labels every token as
/// original or not: L = L_G + 50 L_D, as in ELECTRA (arXiv:2003.10555). A correction course is a second pass. In it the generator tries
/// again at the places at which it was caught, and the discriminator at those that it misjudged; all other caught words are restored.
struct MCL {
    /// A corruption that the discriminator learns to detect.
    enum Course: String, CaseIterable {
        /// Words are masked: ELECTRA's only course.
        case replaced
        /// Words change places.
        case swapped
        /// Masks are inserted. They have no right word, so the generator has no loss and there is no correction course.
        case inserted
    }

    /// The places of the second pass.
    enum Corrections: String {
        case none
        /// The places of the correction notebook.
        case notebook
        /// Equally many random ones: the control.
        case randomPlaces
    }

    /// A sequence, with the class to predict at each position and the positions that have a loss.
    struct Exercise: Equatable {
        var tokens: [Int]
        let targets: [Int]
        var places: [Int]
    }

    /// The number of corrupted positions in a sentence.
    static let corrupted = 2
    static let generator = MaskedEncoder(name: "generator", layers: 1, positions: ToyGrammar.length + corrupted, outputs: ToyGrammar.words)
    static let discriminator = MaskedEncoder(name: "discriminator", layers: 2, positions: ToyGrammar.length + corrupted, outputs: 2)

    let network: Network

    /// Untrained encoders with shared token embeddings.
    init(key: SeedTree) {
        let arrays = Self.generator.arrays + Self.discriminator.arrays + [MaskedEncoder.embeddings(of: ToyGrammar.words + 1)]
        network = Network(Self.generator.perceptrons + Self.discriminator.perceptrons, arrays: arrays, key: key)
    }

    /// Trains until `tokens` have passed through the encoders, second passes included, with `batch` sentences a course and step.
    ///
    /// - Returns: The share of the discriminator's labels that were "not original" in the first passes of the second half.
    func train(_ courses: [Course], corrections: Corrections, tokens: Int, batch: Int, rate: Float, key: SeedTree) throws -> Double {
        let learner = Learner(network)
        var (random, spent, positives, labels) = (key.generator, 0, 0, 0)
        while spent < tokens {
            try Task.checkCancellation()
            let progress = Float(spent) / Float(tokens)
            learner.step(rate: rate * MaskedEncoder.schedule(at: progress), maximumNorm: 1) { tape in
                var total = Tensor([0], shape: [1])
                @discardableResult func pass(_ encoder: MaskedEncoder, _ exercises: [Exercise], weight: Float) -> [[[Float]]] {
                    guard !exercises.isEmpty else { return [] }
                    let logits = encoder.logits(of: exercises.map(\.tokens), in: network, on: tape)
                    let share = weight / Float(exercises.reduce(0) { $0 + $1.places.count })
                    let weights = exercises.flatMap { one in one.tokens.indices.map { one.places.contains($0) ? share : 0 } }
                    let loss = MaskedEncoder.loss(logits, classes: exercises.flatMap(\.targets), weights: weights, on: tape)
                    total = tape.add(total, tape.reshape(loss, to: [1]))
                    spent += logits.rows
                    return Self.probabilities(logits, of: exercises)
                }
                for course in courses {
                    let posed = (0..<batch).map { _ in Self.exercise(course, ToyGrammar.sentence(&random), &random) }
                    let words = pass(Self.generator, posed, weight: course == .inserted ? 0 : 1)
                    let filled = zip(posed, words).map { Self.filled($0, from: $1, areAllForeign: course == .inserted, &random) }
                    let verdicts = pass(Self.discriminator, filled, weight: 50).map { $0.map(\.argmax) }
                    if 2 * spent >= tokens {
                        positives += filled.flatMap(\.targets).reduce(0, +)
                        labels += filled.flatMap(\.targets).count
                    }
                    guard corrections != .none, course != .inserted else { continue }
                    let again = posed.indices.map {
                        Self.secondPass(posed[$0], filled[$0], verdicts: verdicts[$0], atRandom: corrections == .randomPlaces, &random)
                    }
                    pass(Self.generator, again.map(\.generator).filter { !$0.places.isEmpty }, weight: 1)
                    pass(Self.discriminator, again.map(\.discriminator).filter { !$0.places.isEmpty }, weight: 50)
                }
                return total
            }
        }
        return Double(positives) / Double(max(labels, 1))
    }

    /// The generator's exercise in a course; the target of an inserted position is a placeholder.
    static func exercise(_ course: Course, _ sentence: [Int], _ random: inout KeyedGenerator) -> Exercise {
        let length = sentence.count + (course == .inserted ? corrupted : 0)
        let places = ToyGrammar.positions(corrupted, among: Array(0..<length), &random).sorted()
        var (tokens, targets) = (sentence, sentence)
        for (index, place) in places.enumerated() {
            switch course {
            case .replaced: tokens[place] = ToyGrammar.mask
            case .swapped: tokens[place] = sentence[places[(index + 1) % places.count]]
            case .inserted:
                tokens.insert(ToyGrammar.mask, at: place)
                targets.insert(0, at: place)
            }
        }
        return Exercise(tokens: tokens, targets: targets, places: places)
    }

    /// The discriminator's exercise: the sequence with sampled words at its places, and the class 1 for each that is not the original.
    static func filled(_ posed: Exercise, from probabilities: [[Float]], areAllForeign: Bool, _ random: inout KeyedGenerator) -> Exercise {
        var (tokens, labels) = (posed.tokens, posed.tokens.map { _ in 0 })
        for place in posed.places {
            var left = Float(random.uniform())
            let drawn = probabilities[place].firstIndex { probability in
                left -= probability
                return left < 0
            }
            // Rounding can leave the sum of the probabilities below the draw.
            tokens[place] = drawn ?? probabilities[place].argmax
            labels[place] = areAllForeign || tokens[place] != posed.targets[place] ? 1 : 0
        }
        return Exercise(tokens: tokens, targets: labels, places: Array(tokens.indices))
    }

    /// The exercises that the correction notebook gives after the discriminator's verdicts on one sentence.
    static func secondPass(
        _ posed: Exercise, _ filled: Exercise, verdicts: [Int], atRandom: Bool, _ random: inout KeyedGenerator
    ) -> (generator: Exercise, discriminator: Exercise) {
        let all = Array(filled.tokens.indices), caught = all.filter { filled.targets[$0] == 1 && verdicts[$0] == 1 }
        var (retried, misjudged) = (caught, all.filter { filled.targets[$0] != verdicts[$0] })
        if atRandom {
            retried = ToyGrammar.positions(retried.count, among: posed.places, &random)
            misjudged = ToyGrammar.positions(misjudged.count, among: all, &random)
        }
        let tokens = all.map { caught.contains($0) ? posed.targets[$0] : filled.tokens[$0] }
        return (
            Exercise(
                tokens: all.map { retried.contains($0) ? posed.tokens[$0] : posed.targets[$0] }, targets: posed.targets, places: retried),
            Exercise(tokens: tokens, targets: all.map { caught.contains($0) ? 0 : filled.targets[$0] }, places: misjudged)
        )
    }

    /// An encoder's probabilities for each position of at least one exercise.
    func probabilities(by encoder: MaskedEncoder, _ exercises: [Exercise]) -> [[[Float]]] {
        Self.probabilities(encoder.logits(of: exercises.map(\.tokens), in: network, on: Tape(recording: false)), of: exercises)
    }

    private static func probabilities(_ logits: Tensor, of exercises: [Exercise]) -> [[[Float]]] {
        let rows = Tape(recording: false).softmax(logits.detached).rowValues
        return PackedSequences(lengths: exercises.map(\.tokens.count)).ranges.map { Array(rows[$0]) }
    }
}

extension MCL {
    /// The share of corrupted sentences in which the discriminator's most suspected token is a corrupted one.
    ///
    /// No generator takes part, so all models meet the same cases: an error of agreement, two different words swapped, or two random
    /// words inserted.
    func detection(of course: Course, cases: Int, key: SeedTree) -> Double {
        var random = key.generator
        var exercises: [Exercise] = []
        while exercises.count < cases {
            let sentence = ToyGrammar.sentence(&random)
            var exercise = Self.exercise(course, sentence, &random)
            if course == .replaced {
                let (tokens, position) = ToyGrammar.misagreed(sentence, &random)
                (exercise.tokens, exercise.places) = (tokens, [position])
            }
            exercise.tokens = exercise.tokens.map { $0 == ToyGrammar.mask ? random.index(below: ToyGrammar.words) : $0 }
            if !ToyGrammar.accepts(exercise.tokens) { exercises.append(exercise) }
        }
        let found = zip(exercises, probabilities(by: Self.discriminator, exercises)).count { $0.places.contains($1.map { $0[1] }.argmax) }
        return Double(found) / Double(cases)
    }

    /// The share of masked sentences that the generator's samples complete to a valid one.
    func validFills(cases: Int, key: SeedTree) -> Double {
        var random = key.generator
        let posed = (0..<cases).map { _ in Self.exercise(.replaced, ToyGrammar.sentence(&random), &random) }
        let filled = zip(posed, probabilities(by: Self.generator, posed)).map { Self.filled($0, from: $1, areAllForeign: false, &random) }
        return Double(filled.count { ToyGrammar.accepts($0.tokens) }) / Double(cases)
    }

    /// The accuracy on further cases of a linear probe that tells sentences from those with an error of agreement.
    ///
    /// It reads the mean of the frozen discriminator's last hidden states.
    func probeAccuracy(cases: Int, steps: Int, key: SeedTree) -> Double {
        var random = key("cases").generator
        let classes = (0..<cases).map { $0 % 2 }
        func features() -> [[Float]] {
            let sequences = classes.map { isFlawed in
                let sentence = ToyGrammar.sentence(&random)
                return isFlawed == 1 ? ToyGrammar.misagreed(sentence, &random).tokens : sentence
            }
            let states = Self.discriminator.states(of: sequences, in: network, on: Tape(recording: false)).rowValues
            let length = ToyGrammar.length
            return stride(from: 0, to: states.count, by: length).map { first in
                (0..<MaskedEncoder.width).map { unit in states[first..<first + length].reduce(0) { $0 + $1[unit] } / Float(length) }
            }
        }
        let (probe, training) = (Network([Perceptron("probe", [MaskedEncoder.width, 2])], key: key("weights")), Tensor(rows: features()))
        let learner = Learner(probe)
        for _ in 0..<steps { learner.step(rate: 0.05) { $0.crossEntropy(probe("probe", training, on: $0), classes) } }
        return Double(zip(probe.predict("probe", features()), classes).count { $0.argmax == $1 }) / Double(cases)
    }
}

/// ELECTRA against three courses, and against those with corrections, at equal token passes.
struct MCLStudy: NumberSystem {
    static let folder = "Masked"
    static let summary = "ELECTRA with three kinds of corruption, and a second pass over the mistakes of both encoders"
    static let ownUse = OwnUse(absentBecause: "the engine loads no masked models")

    var subject: String? { "a small generator and discriminator of a toy grammar" }

    var card: StudyCard {
        StudyCard(
            slug: "mcl", title: "Multi-perspective course learning", arxiv: "2305.03981",
            claim: [
                .clause(
                    "Swapped and inserted tokens teach the discriminator more than replaced ones alone, and balance its labels.",
                    by: "finds more swaps", "finds more insertions", "labels are more balanced"),
                .clause(
                    "A second pass over the places in the correction notebook improves both encoders.",
                    by: "the notebook helps the discriminator", "its places matter", "the notebook helps the generator"),
                .beyondMiniature(
                    "The pretrained model beats ELECTRA on GLUE and SQuAD 2.0.",
                    because: "a toy grammar has no such tasks; a linear probe is only reported"),
                .untested("A soup of models from different courses is stronger still.", because: "no weights are averaged"),
            ],
            planned: ["Each part does its job at equal token passes. The gain on a downstream probe is reported, and has no vote."],
            units: [
                "finds replaced": .share, "finds swapped": .share, "finds inserted": .share, "valid fills": .share,
                "positive labels": .share,
            ],
            quantity: StudyQuantity("finds replaced", title: "errors of agreement that the discriminator locates"), curves: [],
            notes: [
                "Not shown: natural language, fine-tuning, or the paper's gain; only the mechanism is tested. Reconstructed: the details "
                    + "of the courses, the notebook's rules and the weights of the losses, since only the abstract and the model card "
                    + "were read.",
                "Two positions of ten are corrupted; the paper masks 15 %. The generator has one layer and the discriminator two.",
                "Every token that passes through either encoder counts, second passes too. Arms with more courses have smaller batches.",
                "Training is short, and ends before the models converge. That may favour an arm that spends all its tokens on one course.",
                "A corruption is found if the most suspected token is a corrupted one; chance is 0.1 for a replacement and about 0.2 "
                    + "otherwise. Training and measurement draw from the same 1,536 sentences.",
            ], seeds: 5, draw: 1, pilot: StudyPilot(.partly, shows: 0.109),
            baselineTuning: "'electra' and 'mcl' each tried the learning rates 0.003, 0.01 and 0.02 on one pilot seed. Both located the "
                + "most errors at 0.003, which all arms use. Lower rates and other batches were not tried."
        ).comparing("mcl", with: "electra").addingSeeds(upTo: 10)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("ELECTRA learns agreement", "electra", on: "finds replaced", above: 0.2, weight: .presupposed),
            .exceeds("finds more swaps", "three courses", over: "electra", on: "finds swapped", weight: .core),
            .exceeds("finds more insertions", "three courses", over: "electra", on: "finds inserted", weight: .core),
            .exceeds("labels are more balanced", "three courses", over: "electra", on: "positive labels", weight: .required),
            .exceeds("the notebook helps the discriminator", "mcl", over: "three courses", on: "finds replaced", weight: .core),
            .exceeds("its places matter", "mcl", over: "random places", on: "finds replaced", weight: .required),
            .exceeds("the notebook helps the generator", "mcl", over: "three courses", on: "valid fills", weight: .required),
            .exceeds("a better probe than ELECTRA's", "mcl", over: "electra", on: "probe", weight: .reported),
            .exceeds("a better probe from the courses alone", "three courses", over: "electra", on: "probe", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (tokens, cases, probeSteps) = (scale.pick(400_000, quick: 800), scale.pick(500, quick: 8), scale.pick(300, quick: 2))
        let rate: Float = 0.003
        func arm(_ name: String, _ summary: String, _ courses: [MCL.Course], _ corrections: MCL.Corrections, batch: Int) -> StudyArm {
            let settings = [
                "tokens": "\(tokens)", "batch": "\(batch)", "rate": "\(rate)", "cases": "\(cases)", "probe steps": "\(probeSteps)",
                "courses": courses.map(\.rawValue).joined(separator: ", "), "corrections": corrections.rawValue,
            ]
            return .computed(name, summary, settings: settings) { seed in
                var measurements = Measurements()
                let model = MCL(key: seed("weights"))
                measurements["positive labels"] = try model.train(
                    courses, corrections: corrections, tokens: tokens, batch: batch, rate: rate, key: seed("training"))
                for course in MCL.Course.allCases {
                    measurements["finds \(course.rawValue)"] = model.detection(of: course, cases: cases, key: seed("detection"))
                }
                measurements["valid fills"] = model.validFills(cases: cases, key: seed("fills"))
                measurements["probe"] = model.probeAccuracy(cases: cases, steps: probeSteps, key: seed("probe"))
                measurements.rest(onProblems: cases)
                return measurements
            }
        }
        let all = MCL.Course.allCases
        return [
            arm("electra", "replaced-token detection alone", [.replaced], .none, batch: 30),
            arm("three courses", "detection of replaced, swapped and inserted tokens", all, .none, batch: 10),
            arm("random places", "three courses, and a second pass over random places", all, .randomPlaces, batch: 8),
            arm("mcl", "three courses, and a second pass over the places in the notebook", all, .notebook, batch: 8),
        ]
    }
}
