import Autodidact
import Foundation

/// Receives a run's episodes in order and writes the rows that they give in one form.
struct DatasetWriter {
    private let form: DatasetForm
    private let manifest: RunManifest
    private let reader: any TurnReader
    private let files: DatasetFiles
    /// The problems that evaluations are made of, by their ids.
    private let evaluated: Set<String>
    private(set) var count = ExportCount()
    private var pairing = PreferencePairing()
    private var generation = 0

    init(_ form: DatasetForm, of manifest: RunManifest, evaluated: Set<String>, reader: any TurnReader, files: DatasetFiles) {
        (self.form, self.manifest, self.reader, self.files) = (form, manifest, reader, files)
        self.evaluated = evaluated
    }

    /// Adds an episode of a generation; generations follow each other.
    mutating func add(_ episode: Episode, generation: Int) throws {
        if generation != self.generation {
            try writePairs()
            self.generation = generation
        }
        count.episodes += 1
        // By split and by the problems that were evaluated, so that neither can be wrong alone.
        guard episode.problem.split == .train, !evaluated.contains(episode.problem.id) else {
            count.heldOut += 1
            return
        }
        guard episode.verdict.exportedReward != nil else {
            count.unscorable += 1
            return
        }
        // An agent may reach its verdict without calling the model.
        if episode.response.isEmpty && episode.turns.allSatisfy(\.tokens.isEmpty) { return }
        let turns = try episode.exportedTurns(reader)
        switch form {
        case .messages: try addConversation(episode, turns)
        case .sft, .preference, .kto: for turn in turns where turn.isOwn { try add(turn, of: episode) }
        }
    }

    /// Writes the pending rows.
    mutating func finish() throws { try writePairs() }

    private mutating func add(_ turn: ExportedTurn, of episode: Episode) throws {
        if let verdict = turn.verdict, verdict.exportedReward == nil { return }
        // A turn that was not judged by itself is as right as its episode.
        let isRight = turn.verdict?.isCorrect ?? episode.verdict.isCorrect
        if isRight && turn.isCutOff {
            count.cutOff += 1
            return
        }
        let origin = origin(of: turn, in: episode), rows = DatasetRows(reader: reader)
        switch form {
        case .sft where isRight: try write(rows.completion(turn), from: origin)
        case .kto where turn.verdict != nil: try write(rows.completion(turn, label: isRight), from: origin)
        case .preference where turn.verdict != nil: pairing.add((turn, origin), isRight: isRight)
        default: break
        }
    }

    private mutating func addConversation(_ episode: Episode, _ turns: [ExportedTurn]) throws {
        guard episode.verdict.isCorrect, let last = turns.last else { return }
        guard turns.allSatisfy({ $0.isOwn && $0.verdict?.isCorrect != false }) else {
            count.mixed += 1
            return
        }
        guard !last.isCutOff else {
            count.cutOff += 1
            return
        }
        try write(DatasetRows(reader: reader).conversation(endingWith: last), from: origin(of: last, in: episode))
    }

    private mutating func writePairs() throws {
        for (chosen, rejected) in pairing.pairs {
            let row = DatasetRows(reader: reader).pair(chosen: chosen.turn, rejected: rejected.turn)
            try write(row, from: PairProvenance(chosen: chosen.origin, rejected: rejected.origin))
        }
        pairing = PreferencePairing()
    }

    private mutating func write(_ row: DatasetRow, from origin: some Encodable) throws {
        guard try files.add(row, from: origin) else {
            count.repeated += 1
            return
        }
        count.rows += 1
        if row.label == true { count.right += 1 }
    }

    private func origin(of turn: ExportedTurn, in episode: Episode) -> RowProvenance {
        RowProvenance(episode, turn, generation: generation, of: manifest)
    }
}

/// A data set and its provenance, line by line: both files appear whole, or neither.
final class DatasetFiles {
    private let rows: AtomicFile
    private let origins: AtomicFile
    private let provenance: URL
    private let encoder = JSONEncoder()
    private var lines = (rows: Data(), origins: Data())
    /// The rows that were written, if duplicates are omitted.
    private var known: Set<Data>?

    init(_ destination: URL, provenance: URL, isUnique: Bool) throws(DiskError) {
        known = isUnique ? [] : nil
        rows = try AtomicFile(destination)
        origins = try AtomicFile(provenance)
        self.provenance = provenance
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    }

    /// Adds a row and its provenance, unless it is a duplicate that is to be omitted.
    ///
    /// - Returns: Whether it was added.
    func add(_ row: DatasetRow, from origin: some Encodable) throws -> Bool {
        let text = try encoder.encode(row)
        if known?.insert(text).inserted == false { return false }
        lines.rows += text + [UInt8(ascii: "\n")]
        lines.origins += try encoder.encode(origin) + [UInt8(ascii: "\n")]
        if lines.rows.count + lines.origins.count >= 1 << 20 { try flush() }
        return true
    }

    /// Gives both files their names.
    func commit() throws(DiskError) {
        try flush()
        // First, so that there are never rows of unknown origin.
        try origins.commit()
        do throws(DiskError) {
            try rows.commit()
        } catch {
            try? FileManager.default.removeItem(at: provenance)  // the error that matters is the one that is thrown
            throw error
        }
    }

    private func flush() throws(DiskError) {
        try rows.append(lines.rows)
        try origins.append(lines.origins)
        lines = (Data(), Data())
    }
}

/// Collects one generation's answers to each prompt, and pairs right with wrong.
///
/// The same weights, or those of neighbouring steps, wrote both sides. Every text is used once: with r different right answers and w
/// wrong ones there are min(r, w) pairs, in the order of the episodes. A text that was judged both ways takes no side.
struct PreferencePairing {
    /// An answer with its provenance.
    typealias Answer = (turn: ExportedTurn, origin: RowProvenance)

    private struct Answers {
        var right: [Answer] = []
        var wrong: [Answer] = []
    }

    private var places: [[ChatMessage]: Int] = [:]
    private var answers: [Answers] = []

    /// Adds a judged answer.
    mutating func add(_ answer: Answer, isRight: Bool) {
        let place = places[answer.turn.context] ?? answers.count
        if place == answers.count {
            places[answer.turn.context] = place
            answers.append(Answers())
        }
        if isRight { answers[place].right.append(answer) } else { answers[place].wrong.append(answer) }
    }

    /// All pairs, prompts in the order of their first answers.
    var pairs: [(chosen: Answer, rejected: Answer)] {
        answers.flatMap { group -> [(chosen: Answer, rejected: Answer)] in
            let both = Set(group.right.map(\.turn.text)).intersection(group.wrong.map(\.turn.text))
            let pairs = zip(Self.distinct(group.right, but: both), Self.distinct(group.wrong, but: both))
            return pairs.map { (chosen: $0, rejected: $1) }
        }
    }

    private static func distinct(_ answers: [Answer], but excluded: Set<String>) -> [Answer] {
        var known = excluded
        return answers.filter { known.insert($0.turn.text).inserted }
    }
}
