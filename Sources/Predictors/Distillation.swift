import Randomness
import TaskLibrary
import Tensors
import Texts

/// The training of a network on words to give a predictor's softened answers (arXiv:1503.02531).
///
/// The teacher answers the training rows, and variations of them as long as the time allows (arXiv:1903.12136). Half of them join two
/// rows that it might confuse.
struct Distillation {
    let teacher: Predictor
    /// The rows in random order; their own answers are not used.
    let rows: [Example]
    let key: SeedTree

    /// The kinds of job that have one answer for a whole text.
    static let kinds: [Target.Kind] = [.label, .labelSet, .score]
    private static let temperature: Float = 3
    /// The share of the time in which the teacher answers.
    private static let teachingShare = 0.75
    /// The limits of the variations of a row, and of the teacher's logits in memory.
    private static let mostVariations = 16, mostLogits = 30_000_000
    /// A row is joined to one that has any of its so many likeliest labels.
    private static let likelyLabels = 3

    private var space: OutputSpace { teacher.card.output }

    /// The trained network with its optimiser steps.
    func student(secondsLeft: () -> Double) throws -> (network: WordNetwork, steps: Int) {
        let reserve = (1 - Self.teachingShare) * secondsLeft()
        let (examples, logits) = try lessons { secondsLeft() > reserve }
        func expectation(of logits: [Float]) -> [Float] { space.probabilities(of: logits)?.map { Float($0) } ?? logits }
        let targets: [[Float]] = logits.map { expectation(of: $0.map { $0 / Self.temperature }) }
        var network = WordNetwork(reading: Array(examples.prefix(rows.count)), outputs: space.width, key: key("weights"))
        let steps = try network.train(on: examples, gain: Self.temperature, key: key("order"), secondsLeft: secondsLeft) { logits, row in
            zip(expectation(of: logits), targets[row]).map { $0 - $1 }
        }
        return (network, steps)
    }

    /// The rows and then their variations, with the teacher's logits; the first block is answered even if no time is left.
    func lessons(hasTime: () -> Bool) throws -> (examples: [Example], logits: [[Float]]) {
        let most = min((1 + Self.mostVariations) * rows.count, max(1, Self.mostLogits / space.width))
        let work = LongWork("answering rows for the network on words", of: most, "rows", isCountedBelow: false)
        defer { work.end() }
        let bytes = rows.reduce(1) { $0 + $1.wholeText.utf8.count }
        let size = max(4, min(256, 16_384 * rows.count / bytes))
        var examples: [Example] = []
        var logits: [[Float]] = []
        func answer(upTo end: Int, _ example: (_ place: Int) -> Example) throws {
            while examples.count < end, examples.isEmpty || hasTime() {
                let block = (examples.count..<min(end, examples.count + size)).map(example)
                logits += try teacher.logits(of: block)
                examples += block
                work.advance(by: block.count)
            }
        }
        try answer(upTo: min(most, rows.count)) { rows[$0] }
        guard examples.count == rows.count else { return (examples, logits) }
        let likely: [[Int]] = logits.map { own in Array(own.indices.sorted { own[$0] > own[$1] }.prefix(Self.likelyLabels)) }
        let rowsOfLabel = Dictionary(grouping: rows.indices) { likely[$0][0] }
        try answer(upTo: most) { place in
            let (round, row) = place.quotientAndRemainder(dividingBy: rows.count)
            return variation(of: rows[row], round: round, near: likely[row].compactMap { rowsOfLabel[$0] }, key: key("variation", place))
        }
        return (examples, logits)
    }

    /// A row joined to one from the groups `near` in every other round; else without some words, or joined to any row.
    private func variation(of row: Example, round: Int, near: [[Int]], key: SeedTree) -> Example {
        if round % 4 == 2 { return InputNoise(of: []).varied(row, key: key) }
        var generator = key.generator
        let group = near[generator.index(below: near.count)]
        let other = rows[round % 2 == 1 ? group[generator.index(below: group.count)] : generator.index(below: rows.count)]
        let texts = zip(row.texts, other.texts).map { Self.joined($0, $1, by: &generator) }
        return Example(texts: texts, target: nil, kind: space.kind)
    }

    /// The beginning of one text and the end of another, each with at least one word.
    static func joined(_ first: String, _ second: String, by generator: inout KeyedGenerator) -> String {
        let (before, after) = (Word.all(in: first), Word.all(in: second))
        if before.isEmpty || after.isEmpty { return first }
        let beginning = first.unicodeScalars.prefix(before[generator.index(below: before.count)].range.upperBound)
        let end = second.unicodeScalars.dropFirst(after[generator.index(below: after.count)].range.lowerBound)
        return String(beginning) + " " + String(end)
    }
}
