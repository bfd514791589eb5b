import Embeddings
import Randomness
import TaskLibrary
import Tensors
import Texts

/// The training of quicker students to give a predictor's softened answers (arXiv:1503.02531).
///
/// The teacher answers the training rows, and variations of them as long as the time allows (arXiv:1903.12136). Passages are not varied.
struct Distillation {
    /// Its encoders multiply in 8 bits if the processor does that in integers.
    let teacher: Predictor
    /// The rows in random order; their own answers only show which words are entities.
    private let rows: [Example]
    private let key: SeedTree

    static let temperature: Float = 3
    /// The limit of the teacher's logits in memory.
    private static let mostLogits = 30_000_000
    /// A row is joined to one that has any of its so many likeliest labels.
    private static let likelyLabels = 3

    private var space: OutputSpace { teacher.card.output }

    /// The limit of the variations of a row; only a network on words has the time to learn many.
    private var mostVariations: Int { WordNetwork.kinds.contains(space.kind) ? 16 : space.kind == .entities ? 4 : 0 }

    init(teacher: Predictor, rows: [Example], key: SeedTree) {
        let rounded = teacher.in8Bits()
        self.teacher = rounded.roundedArithmetic == .float32 ? teacher : rounded
        let kind = teacher.card.output.kind
        self.rows = rows.flatMap { (row: Example) -> [Example] in
            var row = row
            // Only rows with spans can be divided and varied as entities.
            if kind == .entities && row.target == nil { row.target = .spans([]) }
            return row.parts(for: kind)
        }
        self.key = key
    }

    /// The rows and then their variations, with the teacher's logits; the first block is answered even if no time is left.
    func lessons(hasTime: () -> Bool) throws -> [Example] {
        let positions = rows.reduce(0) { $0 + max(1, $1.words.count) }
        let most = min((1 + mostVariations) * rows.count, max(1, Self.mostLogits / space.width * rows.count / positions))
        let work = LongWork("answering rows for a quicker model", of: most, "rows", isCountedBelow: false)
        defer { work.end() }
        let bytes = rows.reduce(1) { $0 + $1.wholeText.utf8.count }
        let size = max(4, min(256, 16_384 * rows.count / bytes))
        var lessons: [Example] = []
        func answer(upTo end: Int, _ example: (_ place: Int) -> Example) throws {
            while lessons.count < end, lessons.isEmpty || hasTime() {
                var block = (lessons.count..<min(end, lessons.count + size)).map(example)
                for (row, logits) in try teacher.logits(of: block).enumerated() { block[row].teacherLogits = logits }
                lessons += block
                work.advance(by: block.count)
            }
        }
        try answer(upTo: min(most, rows.count)) { rows[$0] }
        guard lessons.count == rows.count, most > rows.count else { return lessons }
        try answer(upTo: most, variations(given: lessons.compactMap(\.teacherLogits)))
        return lessons
    }

    /// A new network on words that has learned the lessons, with its optimiser steps.
    func network(on lessons: [Example], secondsLeft: () -> Double) throws -> (member: any Member, steps: Int) {
        var network = WordNetwork(reading: Array(lessons.prefix(rows.count)), outputs: space.width, key: key("weights"))
        let steps = try network.train(on: lessons, gain: Self.temperature, key: key("order"), secondsLeft: secondsLeft) { softened, row in
            space.slopes(of: softened.map { $0 * Self.temperature }, for: lessons[row])
        }
        return (network, steps)
    }

    /// An encoder after it has learned the lessons, with its optimiser steps; nil if the time is too short.
    func encoder(from start: Leaderboard.Entry, on lessons: [Example], cores: Cores, secondsLeft: () -> Double) throws
        -> (member: any Member, steps: Int)?
    {
        guard let encoder = start.member as? EncoderWithHead else { preconditionFailure("only an encoder is fine-tuned") }
        var settings = encoder.features.settings(for: space.kind, rows: rows.count)
        settings.mostSteps = max(settings.mostSteps, lessons.count / settings.batch)
        let rowSeconds = encoder.features.trainingCost * start.pace
        guard secondsLeft() > Double(2 * FineTuning.warmUp * settings.batch) * rowSeconds else { return nil }
        let tuning = FineTuning(encoder.features, head: encoder.head, space: space, settings: settings, cores: cores)
        let steps = try tuning.run(on: lessons, key: key("encoder"), secondsLeft: secondsLeft)
        return (tuning.member, steps)
    }

    /// The variation at each place after the rows, given the teacher's logits of the rows.
    ///
    /// Rows of entities get `InputNoise`. Others are joined to a row that the teacher might confuse with them in every other round; in the
    /// rest they get that noise, or are joined to any row.
    private func variations(given logits: [[Float]]) -> (_ place: Int) -> Example {
        let noise = InputNoise(of: rows)
        if space.kind == .entities { return { noise.varied(rows[$0 % rows.count], key: key("variation", $0)) } }
        let likely: [[Int]] = logits.map { own in Array(own.indices.sorted { own[$0] > own[$1] }.prefix(Self.likelyLabels)) }
        let rowsOfLabel = Dictionary(grouping: rows.indices) { likely[$0][0] }
        return { place in
            let (round, row) = place.quotientAndRemainder(dividingBy: rows.count)
            if round % 4 == 2 { return noise.varied(rows[row], key: key("variation", place)) }
            var generator = key("variation", place).generator
            let near = likely[row].compactMap { rowsOfLabel[$0] }
            let group = near[generator.index(below: near.count)]
            let other = rows[round % 2 == 1 ? group[generator.index(below: group.count)] : generator.index(below: rows.count)]
            let texts = zip(rows[row].texts, other.texts).map { Self.joined($0, $1, by: &generator) }
            return Example(texts: texts, target: nil, kind: space.kind)
        }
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
