import Foundation
import TaskLibrary

extension OutputSpace {
    /// The answer that a row's logits give.
    func target(of logits: [Float], for example: Example) -> Target {
        switch kind {
        case .label:
            return .label(Self.argmax(logits))
        case .labelSet:
            let least = Float(log(threshold / (1 - threshold)))
            let labels = logits.indices.filter { logits[$0] >= least }
            return .labels(labels.isEmpty && !allowsEmpty ? [Self.argmax(logits)] : labels)
        case .score:
            return .score(mean + deviation * Double(logits[0]))
        case .entities:
            let tags = likeliestTags(logits)
            let starts = tags.indices.filter { tags[$0] % 2 == 1 }
            return .spans(
                starts.map { start in
                    let inside = tags[(start + 1)...].prefix { $0 == tags[start] + 1 }
                    return example.span(of: start...start + inside.count, type: tags[start] / 2)
                })
        case .passage:
            return .spans(likeliestAnswer(logits).map { [example.span(of: $0, type: 0)] } ?? [])
        }
    }

    /// The probability of each label; nil unless answers are labels or sets.
    func probabilities(of logits: [Float]) -> [Double]? {
        if kind == .labelSet { return logits.map { 1 / (1 + exp(-Double($0))) } }
        guard kind == .label, let highest = logits.max() else { return nil }
        let weights = logits.map { exp(Double($0 - highest)) }
        let sum = weights.reduce(0, +)
        return weights.map { $0 / sum }
    }

    /// Finds the likeliest tags in which each I follows a B or an I of its type, by the Viterbi algorithm.
    private func likeliestTags(_ logits: [Float]) -> [Int] {
        var scores = [0] + [Float](repeating: -.infinity, count: width - 1)
        var predecessors: [[Int]] = []
        for start in stride(from: 0, to: logits.count, by: width) {
            let best = Self.argmax(scores)
            func score(of tag: Int, after previous: Int) -> Float { scores[previous] + (transitions?.scores[tag * width + previous] ?? 0) }
            let previous: [Int] = (0..<width).map { tag in
                let isInside = tag > 0 && tag % 2 == 0
                let allowed: Range<Int> = isInside ? (tag - 1)..<(tag + 1) : transitions == nil ? best..<(best + 1) : 0..<width
                return allowed.max { score(of: tag, after: $0) < score(of: tag, after: $1) } ?? best
            }
            scores = (0..<width).map { score(of: $0, after: previous[$0]) + logits[start + $0] }
            predecessors.append(previous)
        }
        var tags = [Self.argmax(scores)]
        for previous in predecessors.reversed() { tags.append(previous[tags[tags.count - 1]]) }
        return tags.dropLast().reversed()
    }

    /// The words with the highest sum of start and end logit; nil for no answer.
    private func likeliestAnswer(_ logits: [Float]) -> ClosedRange<Int>? {
        let positions = logits.count / 4
        var highest = allowsEmpty ? logits[0] + logits[3] : -.infinity
        var best: ClosedRange<Int>?
        for start in 1..<positions {
            for end in (start..<positions).prefix(longestAnswer) where logits[4 * start] + logits[4 * end + 3] > highest {
                highest = logits[4 * start] + logits[4 * end + 3]
                best = start - 1...end - 1
            }
        }
        return best
    }

    private static func argmax(_ values: [Float]) -> Int { values.indices.max { values[$0] < values[$1] } ?? 0 }
}
