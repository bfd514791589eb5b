import Foundation
import TaskLibrary

/// The meaning of a row's logits, and their loss; all learners of a job share it.
///
/// A row has `width` logits at each position. Labels, sets and scores have one position. Entities have one for each word, with the tags
/// O, B-0, I-0, B-1 and so on. A passage has two for "no answer" and two for each word, its first and its last token, each with
/// the logits of start and end; of these four, the first token's start and the last token's end count.
struct OutputSpace: Sendable, Hashable, Codable {
    let kind: Target.Kind
    let width: Int
    /// A score is `mean + deviation * logit`.
    private(set) var mean = 0.0
    private(set) var deviation = 1.0
    /// Whether a set may be empty, or a question unanswerable.
    let allowsEmpty: Bool
    /// The probability from which a label is in a set.
    var threshold = 0.5
    /// The most words of an answer in a passage.
    private(set) var longestAnswer = 30
    /// Nil if runs of letters and digits stay whole.
    let wordDivision: Word.Division?
    /// Nil if all well-formed sequences of tags are alike.
    let transitions: TagTransitions?
    /// True if labels and scores rest on the whole text; the predictors of earlier releases read only its beginning.
    let readsWholeTexts: Bool?
    /// True if training rows have shown images; else nil.
    let readsImages: Bool?

    /// The space of a job with so many labels or types.
    init(_ kind: Target.Kind, names: [String], training examples: [Example]) {
        self.kind = kind
        wordDivision = examples.first?.division
        width = Self.outputNames(kind, names: names).count
        transitions = kind == .entities ? TagTransitions(of: examples, width: width) : nil
        readsWholeTexts = kind == .entities || kind == .passage ? nil : true
        readsImages = examples.contains { !$0.images.isEmpty } ? true : nil
        allowsEmpty = examples.contains { $0.target == .labels([]) || $0.target == .spans([]) }
        var scores: [Double] = []
        for example in examples {
            if case .score(let score) = example.target { scores.append(score) }
            if kind == .passage { longestAnswer = max(longestAnswer, Self.answer(in: example).count) }
        }
        guard !scores.isEmpty else { return }
        mean = scores.reduce(0, +) / Double(scores.count)
        let variance = scores.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(scores.count)
        deviation = variance > 0 ? variance.squareRoot() : 1
    }

    /// The names of the logits at one position.
    static func outputNames(_ kind: Target.Kind, names: [String]) -> [String] {
        switch kind {
        case .label, .labelSet: names
        case .score: ["score"]
        case .entities: ["O"] + names.flatMap { ["B-" + $0, "I-" + $0] }
        case .passage: ["start", "end"]
        }
    }

    /// Divides the logits of several rows, which lie end to end.
    func divided(_ logits: [Float], among examples: some Sequence<Example>) -> [[Float]] {
        var start = 0
        return examples.map { example in
            let count = (kind == .passage ? 2 : 1) * width * (example.words.count + (kind == .entities ? 0 : 1))
            start += count
            return Array(logits[start - count..<start])
        }
    }

    /// The cross-entropy of a row's target, or half its squared error, with the gradient; zero if it has no target.
    func loss(of logits: [Float], for example: Example, smoothing: Float = 0) -> (value: Double, slopes: [Float]) {
        var slopes = logits
        var value: Float = 0
        switch example.target {
        case nil:
            slopes = logits.map { _ in 0 }
        case .label(let label):
            value = Self.crossEntropy(&slopes, at: stride(from: 0, to: width, by: 1), right: label, smoothing: smoothing)
        case .labels(let labels):
            for (label, logit) in logits.enumerated() {
                let truth: Float = labels.contains(label) ? 1 : 0
                value += max(logit, 0) - truth * logit + log1p(exp(-abs(logit)))
                slopes[label] = 1 / (1 + exp(min(-logit, 30))) - truth
            }
        case .score(let score):
            slopes[0] -= Float((score - mean) / deviation)
            value = slopes[0] * slopes[0] / 2
        case .spans where kind == .entities:
            for (word, tag) in Self.tags(of: example).enumerated() {
                let own = stride(from: word * width, to: (word + 1) * width, by: 1)
                value += Self.crossEntropy(&slopes, at: own, right: word * width + tag, smoothing: smoothing)
            }
        case .spans:
            let answer = Self.answer(in: example)
            for (side, word) in [(0, answer.lowerBound), (3, answer.upperBound)] {
                value += Self.crossEntropy(&slopes, at: stride(from: side, to: logits.count, by: 4), right: 4 * word + side, smoothing: 0)
            }
            for index in slopes.indices where 1...2 ~= index % 4 { slopes[index] = 0 }
        }
        return (Double(value), slopes)
    }

    /// The gradient from which a model learns a row: that of its loss, or of the divergence of its softened answer from a teacher's.
    func slopes(of logits: [Float], for example: Example, smoothing: Float = 0) -> [Float] {
        guard let taught = example.teacherLogits else { return loss(of: logits, for: example, smoothing: smoothing).slopes }
        // The slopes of a loss are the expected answer minus the target, so any target cancels in their difference.
        var row = example
        switch kind {
        case .label: row.target = .label(0)
        case .labelSet: row.target = .labels([])
        case .score: row.target = .score(mean)
        case .entities, .passage: row.target = .spans([])
        }
        func softened(_ logits: [Float]) -> [Float] { loss(of: logits.map { $0 / Distillation.temperature }, for: row).slopes }
        return zip(softened(logits), softened(taught)).map { $0 - $1 }
    }

    /// The mean loss of some rows.
    func loss(of logits: [[Float]], for examples: [Example]) -> Double {
        zip(logits, examples).reduce(0) { $0 + loss(of: $1.0, for: $1.1).value } / Double(max(1, examples.count))
    }

    /// The right tag of each word.
    static func tags(of example: Example) -> [Int] {
        var tags = [Int](repeating: 0, count: example.words.count)
        guard case .spans(let spans) = example.target else { return tags }
        for span in spans {
            guard let words = example.words(in: span) else { continue }
            for word in words { tags[word] = 2 * span.type + (word == words.lowerBound ? 1 : 2) }
        }
        return tags
    }

    /// Returns the cross-entropy of a softmax over some logits, and replaces them with its gradient.
    static func crossEntropy(_ values: inout [Float], at indices: StrideTo<Int>, right: Int, smoothing: Float) -> Float {
        let highest = indices.reduce(-Float.infinity) { max($0, values[$1]) }
        let gap = highest - values[right]
        var sum: Float = 0
        var count: Float = 0
        for index in indices {
            // The bound keeps gradients out of the subnormal range, in which arithmetic is slow.
            values[index] = exp(max(values[index] - highest, -30))
            sum += values[index]
            count += 1
        }
        for index in indices { values[index] = values[index] / sum - smoothing / count }
        values[right] -= 1 - smoothing
        return gap + log(sum)
    }

    /// The words of the answer in a passage, counted from 1; 0 is "no answer".
    private static func answer(in example: Example) -> ClosedRange<Int> {
        guard case .spans(let spans) = example.target, let words = spans.first.flatMap(example.words) else { return 0...0 }
        return words.lowerBound + 1...words.upperBound + 1
    }
}
