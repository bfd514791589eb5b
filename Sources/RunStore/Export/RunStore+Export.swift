import Autodidact
public import Foundation
import SQLiteAccess
import Texts

extension RunStore {
    /// Writes a run's verified episodes as a data set: JSON lines with the columns that TRL expects, and nothing else.
    ///
    /// Line by line, `provenance` records each row's origin. Never exported are episodes without a verdict, those on problems that are
    /// not of the training split or that were evaluated, and those of generations that the run itself may not learn from
    /// (`ActiveGenerations`).
    ///
    /// - Parameters:
    ///   - form: The columns, and the episodes that are selected.
    ///   - isUnique: Whether a row that is the same as an earlier one is left out.
    ///   - reader: Reads the turns of the run's policy.
    ///   - destination: A file that appears whole or not at all, and `provenance` with it.
    /// - Throws: `nothingToExport` if there is no row in this form; damage; disk errors.
    public func exportEpisodes(
        of runID: String, as form: DatasetForm, unique isUnique: Bool = false, reading reader: any TurnReader, to destination: URL,
        provenance: URL
    ) throws(StoreError) -> ExportCount {
        try database.read("export run \(runID)") { db in
            let run = try stored(runID, in: db)
            let manifest = try coding.value(RunManifest.self, from: run.manifest, record: "the manifest of run \(runID)")
            let generations = try StoredGeneration.all(of: run, in: db, coding: coding)
            let files = try DatasetFiles(destination, provenance: provenance, isUnique: isUnique)
            var writer = DatasetWriter(form, of: manifest, evaluated: try evaluated(run), reader: reader, files: files)
            let lessons = Set(ActiveGenerations(generations.map(\.record), rollbacks: try run.decodedRollbacks(coding)).lessons)
            var episodes = try EpisodeReader(
                db, file: database.path, runID: runID, sql: "SELECT * FROM episode WHERE run = ? ORDER BY generation, ordinal",
                arguments: [run.key])
            while let next = try episodes.next() {
                try Task.checkCancellation()
                if lessons.contains(next.generation) { try writer.add(next.episode, generation: next.generation) }
            }
            try writer.finish()
            var count = writer.count
            count.barred = generations.map(\.record.number).filter { !lessons.contains($0) }
            count.forgotten = generations.filter { $0.isCollected && lessons.contains($0.record.number) }.map(\.record.number)
            guard count.rows > 0 else { throw StoreError.nothingToExport(run: runID, reason: count.reason(form)) }
            try files.commit()
            return count
        }
    }

    /// The ids of all problems that evaluations of a run read.
    private func evaluated(_ run: StoredRun) throws(StoreError) -> Set<String> {
        let baseline = try coding.value(EvaluationResult.self, from: run.baseline, record: "the baseline of run \(run.id)")
        let sealed = try run.summary.map { (text) throws(StoreError) in
            try coding.value(RunSummary.self, from: text, record: "the summary of run \(run.id)").before.outcomes
        }
        return Set((baseline.outcomes + (sealed ?? [])).map(\.problem))
    }
}

extension ExportCount {
    /// The reason why there is no row, with an alternative.
    fileprivate func reason(_ form: DatasetForm) -> String {
        let judged = episodes - unscorable - heldOut
        if episodes == 0 {
            return forgotten.isEmpty
                ? "no generation has episodes that may be learned from"
                : "its episodes are no longer kept; start runs that keep more with --set store.keepEpisodes=N"
        }
        guard judged > 0 else { return "none of its \(episodes) episodes was judged, and only judged episodes are exported" }
        switch form {
        case .kto: return "no turn of its \(judged) judged episodes can be labelled"
        case .sft, .messages:
            let left = cutOff + mixed > 0 ? " (\(cutOff) right but cut off, \(mixed) right after a turn that was not)" : ""
            return "none of its \(judged) judged episodes is right to the end\(left), so there is nothing to imitate; "
                + "--form kto also exports wrong answers"
        case .preference:
            return "no problem of any generation has both a right and a wrong answer, so there are no pairs; --form kto needs none, and "
                + "more samples of each problem (recipe.samplesPerProblem) make them likelier"
        }
    }
}

/// The format of an exported data set, whose columns have the names that TRL expects.
public enum DatasetForm: String, Sendable, Hashable, Codable, CaseIterable {
    /// `prompt` and `completion`: answers that were judged right, to be imitated; one turn per row.
    case sft
    /// `messages`: whole episodes that were judged right, to be imitated.
    case messages
    /// `prompt`, `chosen` and `rejected`: right beside wrong after the same prompt.
    case preference
    /// `prompt`, `completion` and `label`: all that was judged, right or wrong.
    case kto
}

/// One row of a data set; columns that a form does not have are omitted.
struct DatasetRow: Encodable {
    /// A text, or the messages that hold it.
    enum Content: Encodable {
        case text(String)
        case messages([ExportedMessage])

        func encode(to encoder: any Encoder) throws {
            switch self {
            case .text(let text): try text.encode(to: encoder)
            case .messages(let messages): try messages.encode(to: encoder)
            }
        }
    }

    var prompt: Content?
    var completion: Content?
    var label: Bool?
    var chosen: Content?
    var rejected: Content?
    var messages: [ExportedMessage]?
    /// TRL hands them to the template.
    var templateArguments: [String: Bool]?
    /// The definitions as the text of a JSON list, which keeps the order of their members.
    var tools: String?

    private enum CodingKeys: String, CodingKey {
        case prompt, completion, label, chosen, rejected, messages, tools
        case templateArguments = "chat_template_kwargs"
    }
}

/// Makes rows in the form in which the policy was asked.
struct DatasetRows {
    let reader: any TurnReader

    /// A turn's prompt and completion, with a label if one is given.
    func completion(_ turn: ExportedTurn, label: Bool? = nil) -> DatasetRow {
        DatasetRow(
            prompt: prompt(of: turn), completion: reply(turn), label: label, templateArguments: arguments(of: turn), tools: turn.tools)
    }

    /// Two answers to the first one's prompt.
    func pair(chosen: ExportedTurn, rejected: ExportedTurn) -> DatasetRow {
        DatasetRow(
            prompt: prompt(of: chosen), chosen: reply(chosen), rejected: reply(rejected), templateArguments: arguments(of: chosen),
            tools: chosen.tools)
    }

    /// A whole episode, up to its last turn.
    func conversation(endingWith last: ExportedTurn) -> DatasetRow {
        DatasetRow(messages: last.context + [last.message], templateArguments: arguments(of: last), tools: last.tools)
    }

    /// The switches of the run's format, and those of the row.
    private func arguments(of turn: ExportedTurn) -> [String: Bool]? {
        var switches = reader.templateArguments
        for (name, value) in turn.conversation?.arguments.flatMap(JSONNode.parts) ?? [] {
            if let name, let flag = Bool(value) { switches[name] = flag }
        }
        return switches.isEmpty ? nil : switches
    }

    private func prompt(of turn: ExportedTurn) -> DatasetRow.Content {
        reader.isConversational ? .messages(turn.context) : .text(turn.plainContext)
    }

    private func reply(_ turn: ExportedTurn) -> DatasetRow.Content {
        reader.isConversational ? .messages([turn.message]) : .text(turn.text)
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

/// The counts of the rows that an export wrote, and of the episodes that it left out.
public struct ExportCount: Sendable, Hashable, Codable {
    /// Rows written, with as many lines of provenance.
    public internal(set) var rows = 0
    /// Of these the rows that are labelled as right; of forms without labels none.
    public internal(set) var right = 0
    /// Episodes read, of the generations that the run may learn from.
    public internal(set) var episodes = 0
    /// Episodes among them without a verdict, which are never exported.
    public internal(set) var unscorable = 0
    /// Episodes among them on problems that evaluations are made of, which are never exported; a run makes none.
    public internal(set) var heldOut = 0
    /// Right answers that were cut off at the limit of tokens: no example of how an answer ends, so never imitated.
    public internal(set) var cutOff = 0
    /// Right episodes with a turn that was judged wrong: as `messages` that turn would be imitated too.
    public internal(set) var mixed = 0
    /// Rows that were the same as an earlier one, if these were to be left out.
    public internal(set) var repeated = 0
    /// Generations whose episodes the run may not learn from: those that failed safety, and those that a rollback took back.
    public internal(set) var barred: [Int] = []
    /// Generations whose episodes are no longer kept.
    public internal(set) var forgotten: [Int] = []
}

extension Verdict {
    /// The reward, if it is finite; an unscorable verdict has none.
    var exportedReward: Double? { reward.flatMap { $0.isFinite ? $0 : nil } }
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

    private var places: [[ExportedMessage]: Int] = [:]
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

/// The provenance of a row, or of one side of a pair: exactly enough to find its episode in the store and to reproduce it.
struct RowProvenance: Encodable {
    let run: String
    let generation: Int
    let problemID: String
    let task: String
    let level: Int
    /// The number among the samples of its problem.
    let member: Int
    /// The policy's turn, from 1 up; of a whole episode its last.
    let turn: Int
    /// The verifier and its version, as the run recorded them.
    let verifier: String?
    /// The verifier's reward for this turn; absent for an earlier turn of a right episode that was not judged by itself.
    let reward: Double?
    let feedback: String?
    /// SHA-256 of the weights that wrote it, and the optimiser steps taken since.
    let weights: String
    let step: Int
    /// The random stream, as text: JSON readers round numbers of 64 bits.
    let key: String

    private enum CodingKeys: String, CodingKey {
        case run, generation, task, level, member, turn, verifier, reward, feedback, weights, step, key
        case problemID = "problem_id"
    }

    init(_ episode: Episode, _ turn: ExportedTurn, generation: Int, of run: RunManifest) {
        (self.run, self.generation, verifier) = (run.runID, generation, run.versions["verifier"])
        (problemID, task, level) = (episode.problem.id, episode.problem.task, episode.problem.level)
        (member, self.turn) = (episode.origin.member, turn.number)
        (reward, feedback) = (turn.verdict?.exportedReward, turn.verdict?.feedback)
        (weights, step, key) = (episode.origin.weightsHash, episode.origin.step, String(episode.origin.key))
    }
}

/// The provenance of both sides of a pair.
struct PairProvenance: Encodable {
    let chosen: RowProvenance
    let rejected: RowProvenance
}
