import Autodidact
import Texts

/// Divides a job's rows into training, held-out and sealed rows, so that no prompt meets its twin in another split.
///
/// Twins are prompts that differ in case, spacing or punctuation only, or in the system message. The order comes from a hash
/// of the prompt, not from the file.
struct JobSplits {
    /// The rows with their splits; each prompt occurs once.
    private(set) var rows: [Job.Row] = []
    /// Rows that give another answer than an earlier twin, with that twin.
    private(set) var contradictions: [(row: Job.Row, earlier: Job.Row)] = []
    /// How many rows were left out because they repeat an earlier prompt exactly.
    private(set) var repetitions = 0
    /// How many test rows have a twin in the training file; these twins are left out of training.
    private(set) var testTwins = 0
    /// How many test rows were left out because the model was trained on them.
    private(set) var trainedTestRows = 0
    /// How many rows of an earlier test were left out because a test file takes their place.
    private(set) var replacedTestRows = 0

    /// The fewest rows of the held-out and of the sealed split.
    static let fewestMeasured = 12
    /// The fewest rows with an answer, without a test file.
    static let fewestRows = 2 * fewestMeasured + 16
    /// More held-out or sealed rows than these would take training rows away without ever being read.
    private static let mostHeldOut = 500, mostSealed = 1_000

    /// Splits the rows of a file; `test` holds those of a test file, which are the sealed split then.
    ///
    /// - Parameters:
    ///   - written: The lines of rows that a model wrote, which never measure.
    ///   - known: The model's earlier rows, which keep their splits.
    init(_ all: [Job.Row], test: [Job.Row]?, written: Set<Int> = [], known: KnownRows) {
        let offered = unique(test ?? [], notingContradictions: false).filter { $0.reference != nil }
        var sealed = offered.filter { known.split(ofTwin: $0.twin) != .train }
        trainedTestRows = offered.count - sealed.count
        for index in sealed.indices { sealed[index].split = .sealed }
        let tested = Dictionary(sealed.map { ($0.twin, 1) }, uniquingKeysWith: +)
        var groups = Dictionary(grouping: unique(all, notingContradictions: true), by: \.twin)
        for (twin, count) in tested where groups.removeValue(forKey: twin) != nil { testTwins += count }
        var ordered = groups.map { (order: ContentHash.hexadecimal(of: $0.key), rows: $0.value) }.sorted { $0.order < $1.order }.map(\.rows)
        for twins in ordered {
            // Under another system message, another answer is not a contradiction.
            for answered in Dictionary(
                grouping: twins.filter { $0.reference != nil }, by: { $0.conversation.map { JSONLTask.folded($0.transcript) } }
            ).values {
                contradictions += answered.filter { !Self.agree($0, answered[0]) }.map { ($0, answered[0]) }
            }
        }
        // A row that another one continues has its answer shown there, so it never measures.
        let openings = AskedConversation.continued(among: all.map { ($0.prompt, $0.conversation) })
        var splits = ordered.map { known.isEmpty ? nil : known.split(ofTwin: $0[0].twin) }
        let answered = ordered.indices.filter {
            ordered[$0].contains { $0.reference != nil }
                && !ordered[$0].contains { openings.contains($0.prompt) || $0.file == nil && written.contains($0.line) }
        }
        let fresh = answered.filter { splits[$0] == nil }
        // A row that states only a result measures as well as one with a response, and teaches less: measure on those if there are many.
        let resultsOnly = fresh.filter { ordered[$0].allSatisfy { $0.response == nil } }
        // If the earlier rows have measured ones of their own, the new rows only add their share.
        let share = Self.share(of: splits.contains(.heldOut) ? fresh.count : answered.count)
        func needed(_ split: Split) -> Int {
            let kept = answered.count { splits[$0] == split }
            return max(Self.fewestMeasured - kept, share)
        }
        let heldOutCount = min(Self.mostHeldOut, max(needed(.heldOut), resultsOnly.count / 5))
        let measuredCount = heldOutCount + (test == nil ? min(Self.mostSealed, needed(.sealed)) : 0)
        let measured = (resultsOnly.count >= 2 * measuredCount ? resultsOnly : fresh).prefix(measuredCount)
        for (place, index) in measured.enumerated() { splits[index] = place < heldOutCount ? .heldOut : .sealed }
        for (index, split) in splits.map({ $0 ?? .train }).enumerated() {
            if split != .train { ordered[index].removeAll { $0.reference == nil } }
            if split == .sealed && test != nil {
                replacedTestRows += ordered[index].count
                ordered[index] = []
            }
            for twin in ordered[index].indices { ordered[index][twin].split = split }
        }
        rows = ordered.joined().sorted { $0.line < $1.line } + sealed
        contradictions.sort { $0.row.line < $1.row.line }
    }

    /// The held-out and the sealed rows of a file with so many answers, if none has a twin.
    static func sizes(of rows: Int) -> (heldOut: Int, sealed: Int) {
        let size = max(fewestMeasured, share(of: rows))
        return (min(mostHeldOut, size), min(mostSealed, size))
    }

    /// An eighth of the rows; of a small file up to a fifth.
    private static func share(of rows: Int) -> Int { max(min(40, rows / 5), rows / 8) }

    private static func agree(_ first: Job.Row, _ second: Job.Row) -> Bool { first.reference == second.reference }

    /// Each prompt once: its first row that has an answer, and among those the first that has a response.
    private mutating func unique(_ rows: [Job.Row], notingContradictions: Bool) -> [Job.Row] {
        var (kept, places) = ([Job.Row](), [String: Int]())
        for row in rows {
            guard let place = places[row.prompt] else {
                places[row.prompt] = kept.count
                kept.append(row)
                continue
            }
            repetitions += 1
            if kept[place].reference == nil || kept[place].response == nil && row.response != nil {
                kept[place] = row
            } else if notingContradictions, row.response != nil, !Self.agree(row, kept[place]) {
                contradictions.append((row, kept[place]))
            }
        }
        return kept
    }
}
