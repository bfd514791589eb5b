import Autodidact
import Embeddings
import Foundation
import TaskLibrary
import Tensors
import Texts

/// The models whose blend answers the rows that have no answer: a linear model on words, and a few encoders.
struct Teachers {
    private struct Teacher {
        let entry: Leaderboard.Entry
        /// The logits of the pool.
        let logits: [[Float]]
        /// An encoder's vectors of the given rows, the pool and the held-out rows, end to end; none unless answers are labels.
        var vectors: [Float] = []
    }

    /// A row to learn, with its place among the given rows and the pool.
    typealias Lesson = (example: Example, row: Int)

    /// The rows without an answer.
    let pool: [Example]
    private let given: [Example]
    private let heldOut: [Example]
    private let space: OutputSpace
    private let cores: Cores
    private var teachers: [Teacher] = []
    /// Nil until it is needed after a change of encoders.
    private var graph: LabelPropagation?

    init(given: [Example], pool: [Example], heldOut: [Example], space: OutputSpace, cores: Cores) {
        self.given = given
        self.pool = pool
        self.heldOut = heldOut
        self.space = space
        self.cores = cores
    }

    /// The teachers, the latest last.
    var entries: [Leaderboard.Entry] { teachers.map(\.entry) }

    /// Lets a model answer the pool, in place of the teacher that has the same pretrained encoder, or none.
    mutating func add(_ entry: Leaderboard.Entry) throws {
        let work = LongWork("answering the rows without an answer", of: pool.count, "rows", isCountedBelow: false)
        defer { work.end() }
        teachers.removeAll { $0.entry.base == entry.base }
        guard space.kind == .label, let member = entry.member as? any EncoderMember else {
            let logits: [[Float]] = try Self.blocks(of: pool).flatMap { block in
                defer { work.advance(by: block.count) }
                return try entry.member.logits(of: block, in: space, cores: cores).rows
            }
            return teachers.append(Teacher(entry: entry, logits: logits))
        }
        let encoder = member.encoder
        let rows = given + pool + heldOut
        var vectors: [Float] = []
        for block in Self.blocks(of: rows) {
            vectors += try encoder.embeddings(of: block, cores: cores)
            work.reach(pool.count * (vectors.count / encoder.width) / rows.count)
        }
        teachers.append(Teacher(entry: entry, logits: logits(of: vectors, under: member.head).pool, vectors: vectors))
        graph = nil
    }

    /// The given rows, repeated to about a fifth of all, and the most confident share of the pool with the blend's answers.
    ///
    /// Confidence is ranked within each label, or among rows with as many entities; else easy kinds of row would displace the others.
    mutating func lessons(share: Double) throws -> [Lesson] {
        let blend = try Blend(entries.map(\.logits), on: heldOut, space: space)
        var logits = Blend.sum(teachers.map(\.logits), weights: blend.weights)
        if space.kind == .label { logits = try propagated(logits, heldOut: blend) }
        var groups: [Int: [(loss: Double, example: Example, row: Int)]] = [:]
        for (row, unanswered) in pool.enumerated() {
            var example = unanswered
            let target = space.target(of: logits[row], for: example)
            example.target = target
            groups[Self.group(of: target), default: []].append((space.loss(of: logits[row], for: example).value, example, row))
        }
        let chosen = groups.values.flatMap { $0.sorted { $0.loss < $1.loss }.prefix(Int((share * Double($0.count)).rounded(.up))) }
        let own: [Lesson] = chosen.sorted { $0.row < $1.row }.map { ($0.example, given.count + $0.row) }
        let repeats = max(1, own.count / (4 * given.count))
        return (0..<repeats).flatMap { _ in given.enumerated().map { (example: $1, row: $0) } } + own
    }

    /// Trains the model on words anew, on the first lessons up to so many texts or words.
    mutating func refitWords(to lessons: [Lesson], positions: Int) {
        guard let index = teachers.firstIndex(where: { $0.entry.base == nil }) else { return }
        let model = WordModel(training: Example.first(of: lessons.map(\.example), positions: positions), in: space)
        let entry = Leaderboard.Entry(model, kind: teachers[index].entry.kind, logits: heldOut.map(model.logits))
        teachers[index] = Teacher(entry: entry, logits: pool.map(model.logits))
    }

    /// Fits a new head of labels to each encoder's vectors.
    mutating func refitHeads(to lessons: [Lesson], isLate: () -> Bool) throws {
        for (index, teacher) in teachers.enumerated() {
            guard let encoder = (teacher.entry.member as? any EncoderMember)?.encoder else { continue }
            let width = encoder.width
            let blocks: [(examples: [Example], vectors: [Float])] = Self.blocks(of: lessons).map { block in
                (block.map(\.example), block.flatMap { teacher.vectors[($0.row * width)..<(($0.row + 1) * width)] })
            }
            let validation = Array(teacher.vectors.suffix(heldOut.count * width))
            let head = try LinearProbe(blocks, width: width, space: space, cores: cores).head(isLate: isLate) {
                try Blend([space.divided($0.logits(of: validation), among: heldOut)], on: heldOut, space: space).loss
            }
            let found = logits(of: teacher.vectors, under: head)
            let old = teacher.entry
            let entry = Leaderboard.Entry(
                encoder.member(under: head), kind: old.kind, base: old.base, logits: found.heldOut, pace: old.pace)
            teachers[index] = Teacher(entry: entry, logits: found.pool, vectors: teacher.vectors)
        }
    }

    /// The logits of the pool after label propagation, by the widest reach that lowers the held-out loss, if any does.
    private mutating func propagated(_ logits: [[Float]], heldOut blend: Blend) throws -> [[Float]] {
        let senders = given.count + pool.count
        let views = teachers.map(\.vectors).filter { !$0.isEmpty }
        let graph = graph ?? LabelPropagation(views: views, rows: senders + heldOut.count, senders: senders, cores: cores)
        self.graph = graph
        let known: [[Float]] = given.map { example in (0..<space.width).map { example.target == .label($0) ? 1 : 0 } }
        let guessed: [[Float]] = (logits + blend.logits).map { (space.probabilities(of: $0) ?? []).map { Float($0) } }
        for reach: Float in [0.9, 0.5] {
            let smoothed: [[Float]] = graph.smoothed(known + guessed, fixed: given.count, reach: reach).map { $0.map { log($0 + 1e-9) } }
            let loss = try Blend([Array(smoothed[senders...])], on: heldOut, space: space).loss
            if loss < blend.loss { return Array(smoothed[given.count..<senders]) }
        }
        return logits
    }

    private func logits(of vectors: [Float], under head: TaskHead) -> (pool: [[Float]], heldOut: [[Float]]) {
        let rows = space.divided(head.logits(of: vectors), among: given + pool + heldOut)
        return (Array(rows[given.count...].prefix(pool.count)), rows.suffix(heldOut.count))
    }

    private static func group(of target: Target) -> Int {
        switch target {
        case .label(let label): label
        case .spans(let spans): spans.count
        case .labels, .score: preconditionFailure("only labels and entities are self-trained")
        }
    }

    private static func blocks<Row>(of rows: [Row]) -> [[Row]] {
        stride(from: 0, to: rows.count, by: 256).map { Array(rows[$0...].prefix(256)) }
    }
}
