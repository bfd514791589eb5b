import Autodidact
import LanguageModel
import Randomness
import TaskLibrary

/// The endless stream of demonstrations that a base model is made from: train-split problems only, answered by each family's
/// imperfect demonstrator, or judged.
struct Demonstrations {
    private let sources: [(writer: DemonstrationWriter, share: PretrainingPlan.Share)]
    private let total: Int
    private var generator: KeyedGenerator

    init(_ mixture: [PretrainingPlan.Share], labelNoise: Double, key: SeedTree) throws(UnknownTask) {
        sources = try mixture.map { (share) throws(UnknownTask) in
            (DemonstrationWriter(family: try TaskCatalogue.family(named: share.task), labelNoise: labelNoise), share)
        }
        total = mixture.reduce(0) { $0 + $1.weight }
        generator = key.generator
    }

    /// The next demonstration.
    mutating func next() async -> [DemonstrationPart] {
        var mark = generator.index(below: total)
        for (writer, share) in sources {
            mark -= share.weight
            guard mark < 0 else { continue }
            while true {
                let problem = writer.family.problem(level: share.level, using: &generator)
                // Held-out and sealed problems stay unseen, even in the base model.
                guard problem.split == .train else { continue }
                return await writer.parts(share.form, of: problem, using: &generator)
            }
        }
        preconditionFailure("a mixture needs a positive weight")
    }
}

/// The skill that a demonstration teaches.
enum DemonstrationForm: String, Sendable, Codable {
    /// To answer a problem; in an environment, turn by turn.
    case answer
    /// To answer again when asked to revise: two answers drawn independently, so that the second has the form of an answer and nothing of
    /// correction is taught (the warm-up of SCoRe's study).
    case revision
    /// To say whether a response is right.
    case yesNo
    /// To score a response in tens.
    case score
    /// To say whether an action was good.
    case step
    /// To check a solution line by line, up to the first wrong one (`LineCheck`).
    case lines
}

extension DemonstrationForm {
    /// The form in a model card.
    var name: String {
        switch self {
        case .answer: "answers"
        case .revision: "second answers"
        case .yesNo: "verdicts"
        case .score: "scores"
        case .step: "judged steps"
        case .lines: "checked lines"
        }
    }
}

/// A span of a demonstration, which the model either reads or learns to write.
enum DemonstrationPart: Sendable, Hashable {
    /// Prompts and observations: no loss.
    case shown(String)
    /// Prompt text with a loss, which does not end a turn.
    case learnt(String)
    /// A turn of the model, which the end-of-text token follows.
    case written(String)
}

/// A tokenized demonstration.
///
/// Turns end as sampled ones do, and the text after them is encoded separately, as in `Policy.followUp`.
struct DemonstrationSequence: Sendable {
    let scoring: ScoringSequence
    /// [T], the loss weight of each scored token: 0 if it is only shown, else 1, or more in short turns.
    let weights: [Float]

    /// The least total weight of a demonstration's turns: a letter or a yes carries as much as several tokens of a long answer.
    static let leastWeight: Float = 10

    /// The sequence of `parts`, the first of which is shown.
    init(_ parts: [DemonstrationPart], tokenizer: BPETokenizer, endOfText: Int32) {
        guard case .shown(let prompt) = parts.first else { preconditionFailure("a demonstration begins with what is shown") }
        var (targets, weights, learnt) = ([Int32](), [Float](), [Int]())
        for part in parts.dropFirst() {
            switch part {
            case .shown(let text):
                let tokens = tokenizer.encode(text)
                targets += tokens
                weights += tokens.map { _ in 0 }
            case .learnt(let text):
                let tokens = tokenizer.encode(text)
                learnt += targets.count..<targets.count + tokens.count
                targets += tokens
                weights += tokens.map { _ in 0 }
            case .written(let text):
                let tokens = tokenizer.encode(text) + [endOfText]
                targets += tokens
                weights += tokens.map { _ in 1 }
            }
        }
        scoring = ScoringSequence(context: tokenizer.encode(prompt), targets: targets)
        let scale = max(1, Self.leastWeight / max(1, weights.reduce(0, +)))
        weights = weights.map { $0 * scale }
        for place in learnt { weights[place] = 1 }
        self.weights = weights
    }
}
