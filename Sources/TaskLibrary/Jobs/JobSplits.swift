import Autodidact
import Texts

/// Divides a job's rows into training, held-out and sealed rows, so that no prompt meets a twin or a near copy in another split.
///
/// Twins are prompts that differ in case, spacing or punctuation only, or in the system message. The order comes from a hash
/// of the prompt, not from the file. Twins and near copies count once among the held-out and the sealed rows.
struct JobSplits {
    /// The use of a file's rows.
    enum Purpose {
        case training
        /// All rows are measured on, whatever their splits.
        case testing
        /// The rows are goals, whose episodes may differ even if their prompts are alike.
        case playing
    }

    /// The rows with their splits; each prompt occurs once.
    private(set) var rows: [Job.Row] = []
    /// Rows that give another answer than an earlier twin or than the equal row that counts, with that row.
    private(set) var contradictions: [(row: Job.Row, earlier: Job.Row)] = []
    /// How many rows were left out because they repeat an earlier prompt exactly.
    private(set) var repetitions = 0
    /// How many test rows have a twin in the training file; these twins are left out of training.
    private(set) var testTwins = 0
    /// How many test rows were left out because the model was trained on them.
    private(set) var trainedTestRows = 0
    /// How many rows of an earlier test were left out because a test file takes their place.
    private(set) var replacedTestRows = 0
    /// Whether the questions on each passage were kept in one split.
    private(set) var keepsPassages = false
    /// The labels of training rows that no test row has, if the test rows are from the same file.
    private(set) var untestedLabels: [String] = []
    /// How many test prompts from the same file have a label that no training row has.
    private var unlearnable = 0
    /// The measured rows that were left out because a twin or a near copy counts in their place.
    private(set) var copies: [Job.Row] = []
    /// The test rows that have a near copy among the training rows.
    private var leaks: [Job.Row] = []
    /// How many of a log's latest prompts are the test.
    private var latestTested = 0

    /// The fewest equal rows whose answer outvotes that of the last, which is otherwise taken for a correction.
    static let fewestToOutvote = 3

    /// The fewest rows of the held-out and of the sealed split.
    static let fewestMeasured = 12
    /// The fewest rows with an answer, without a test file.
    static let fewestRows = 2 * fewestMeasured + 16
    /// More held-out or sealed rows than these would take training rows away without ever being read.
    private static let mostHeldOut = 500, mostSealed = 1_000

    /// Splits the rows of a file; `test` holds those of a test file, which are the sealed split then.
    ///
    /// - Parameter known: The model's earlier rows, which keep their splits.
    init(_ all: [Job.Row], test: [Job.Row]?, header: Job.Header, marks: SplitMarks, known: KnownRows, purpose: Purpose) {
        let testPrompts = prompts(ofTest: test ?? [], in: header, known: known)
        let ordered = prompts(of: all, in: header, besides: testPrompts)
        // Questions on one passage share most of their words, and are kept together by that passage.
        let seeksCopies = purpose != .playing && (marks.passages.isEmpty || header.hasImages)
        let alike = seeksCopies ? CopyGroups(ordered + testPrompts, in: header) : CopyGroups(distinct: ordered.count + testPrompts.count)
        let measurable = Self.measurable(among: ordered, of: all, marks: marks)
        // With fewer different prompts nothing could be measured, so their copies may cross splits.
        let joined = purpose == .testing || alike.count(among: measurable) >= Self.fewestRows ? alike : CopyGroups(distinct: ordered.count)
        let settled = SettledSplits(of: ordered, among: all, marks: marks, known: known, copies: joined)
        latestTested = settled.latestTested
        let leaders = joined.leaders(settled: settled.splits, measurable: Set(measurable), partsSettled: marks.isFromColumn)
        let units = ordered.indices.map { index in
            let picture = alike.pictures.isEmpty ? nil : alike.pictures[index]
            return Self.unit(of: ordered[index], picture: picture, split: settled.splits[index], header: header, marks: marks)
        }
        let answered = measurable.filter { leaders[$0] == $0 }
        let draw = Self.draw(
            units, answered: answered, unsolved: Self.unsolved(among: ordered, in: header), settled: settled, hasTestFile: test != nil)
        keepsPassages = draw.keepsPassages
        let drawn: [Split] = ordered.indices.map { draw.units[$0].split ?? draw.units[leaders[$0]].split ?? .train }
        // Leaders come first, so that they count in place of their copies.
        let ranked = ordered.indices.filter { leaders[$0] == $0 } + ordered.indices.filter { leaders[$0] != $0 }
        let members: [Split: [Int]] = Dictionary(grouping: ranked) { drawn[$0] }
        let (trained, ownTest) = (members[.train] ?? [], members[.sealed] ?? [])
        if test == nil && purpose != .testing {
            noteLabels(of: joined.firsts(among: ownTest).map { units[$0].labels }, trained: trained.map { units[$0].labels })
        }
        var prompts = placed(ordered, in: drawn, hasTestFile: test != nil) + testPrompts
        let fileTest = Array(ordered.count..<prompts.count)
        if purpose == .testing && test == nil {
            countOnce(ranked.filter { prompts[$0].allSatisfy { $0.reference != nil } }, of: &prompts, by: alike)
        } else if purpose != .playing {
            countOnce(members[.heldOut] ?? [], of: &prompts, by: joined)
            countOnce(test == nil ? ownTest : fileTest, of: &prompts, by: alike)
            if purpose == .training { leaks = alike.prompts(among: ownTest + fileTest, withCopyIn: trained).flatMap { prompts[$0] } }
        }
        rows = [prompts[..<ordered.count], prompts[ordered.count...]].flatMap { part in part.joined().sorted { $0.line < $1.line } }
    }

    /// The prompts of a test file that the model was not trained on, each as the rows of its twins.
    private mutating func prompts(ofTest test: [Job.Row], in header: Job.Header, known: KnownRows) -> [[Job.Row]] {
        let offered = unique(test, in: header, notingContradictions: false).filter { $0.reference != nil }
        var sealed = offered.filter { known.split(of: $0) != .train }
        trainedTestRows = offered.count - sealed.count
        for index in sealed.indices { sealed[index].split = .sealed }
        return Dictionary(grouping: sealed, by: \.twin).values.sorted { $0[0].line < $1[0].line }
    }

    /// The prompts of the main file that the test file lacks, each as the rows of its twins, in the order of their hashes.
    private mutating func prompts(of all: [Job.Row], in header: Job.Header, besides tested: [[Job.Row]]) -> [[Job.Row]] {
        var groups = Dictionary(grouping: unique(all, in: header, notingContradictions: true), by: \.twin)
        for twins in tested where groups.removeValue(forKey: twins[0].twin) != nil { testTwins += twins.count }
        let ordered = groups.map { (order: ContentHash.hexadecimal(of: $0.key), rows: $0.value) }.sorted { $0.order < $1.order }.map(\.rows)
        for twins in ordered where !header.isFreeText {
            // Under another system message, another answer is not a contradiction.
            for answered in Dictionary(
                grouping: twins.filter { $0.reference != nil }, by: { $0.conversation.map { JSONLTask.folded($0.transcript) } }
            ).values {
                contradictions += answered.filter { !Self.agree($0, answered[0]) }.map { ($0, answered[0]) }
            }
        }
        contradictions.sort { $0.row.line < $1.row.line }
        return ordered
    }

    /// The prompts that may be measured on: they have an answer that no model wrote, and that no later turn of a chat shows.
    private static func measurable(among prompts: [[Job.Row]], of all: [Job.Row], marks: SplitMarks) -> [Int] {
        let openings = AskedConversation.continued(among: all.map { ($0.prompt, $0.conversation) })
        return prompts.indices.filter {
            prompts[$0].contains { $0.reference != nil }
                && !prompts[$0].contains { openings.contains($0.prompt) || $0.file == nil && marks.written.contains($0.line) }
        }
    }

    /// - Parameter picture: The digest of the prompt's image, which keeps its questions together as a passage does.
    private static func unit(of twins: [Job.Row], picture: String?, split: Split?, header: Job.Header, marks: SplitMarks) -> SplitDraw.Unit
    {
        let passage: String? = picture ?? (twins[0].file == nil ? marks.passages[twins[0].line] : nil)
        let labels: [String] = twins.flatMap { Self.labels(of: $0, in: header) }.uniqued()
        return SplitDraw.Unit(split: split, labels: labels, passage: passage ?? ContentHash.hexadecimal(of: twins[0].prompt))
    }

    /// The prompts without a solution; if a verifier program checks solutions, a bare answer is not one.
    private static func unsolved(among prompts: [[Job.Row]], in header: Job.Header) -> Set<Int> {
        let hasSolutions = header.hasCheckedSolutions && prompts.joined().contains(where: \.hasSolution)
        return Set(prompts.indices.filter { prompts[$0].allSatisfy { hasSolutions ? !$0.hasSolution : $0.response == nil } })
    }

    /// Draws the held-out and the sealed prompts that are still needed, from those `answered` whose split is not settled.
    private static func draw(
        _ units: [SplitDraw.Unit], answered: [Int], unsolved: Set<Int>, settled: SettledSplits, hasTestFile: Bool
    ) -> SplitDraw {
        let fresh = answered.filter { settled.splits[$0] == nil }
        // A row that states only a result measures as well as one with a response, and teaches less: measure on those if there are many.
        let resultsOnly = fresh.filter(unsolved.contains)
        // Beside earlier validation rows, new rows add only their share; so they do beside a stated test, which may be most of the file.
        let wanted = share(of: settled.hasEarlierValidation || !settled.stated.isEmpty ? fresh.count : answered.count)
        func needed(_ split: Split, wanted: Int) -> Int {
            max(fewestMeasured - answered.count { settled.splits[$0] == split }, settled.stated.contains(split) ? 0 : wanted)
        }
        let heldOut = min(mostHeldOut, needed(.heldOut, wanted: max(wanted, resultsOnly.count / 5)))
        let sealed = hasTestFile ? 0 : min(mostSealed, needed(.sealed, wanted: wanted))
        return SplitDraw(
            units, candidates: resultsOnly.count >= 2 * (heldOut + sealed) ? resultsOnly : fresh, heldOut: heldOut, sealed: sealed)
    }

    /// The rows of each prompt in its split; measured prompts lose their rows without an answer.
    private mutating func placed(_ prompts: [[Job.Row]], in splits: [Split], hasTestFile: Bool) -> [[Job.Row]] {
        var prompts = prompts
        for (index, split) in splits.enumerated() {
            if split != .train { prompts[index].removeAll { $0.reference == nil } }
            if split == .sealed && hasTestFile {
                replacedTestRows += prompts[index].count
                prompts[index] = []
            }
            for twin in prompts[index].indices { prompts[index][twin].split = split }
        }
        return prompts
    }

    /// Remarks on the test's rows, on near copies, and on labels that only the test has; `place` names a row's file and line.
    func notes(place: (Job.Row) -> String) -> [String] {
        var notes = latestTested > 0 ? ["the latest \(counted(latestTested, "different prompt")) are the test"] : []
        if let first = copies.min(by: { $0.line < $1.line }) {
            notes.append(
                "\(counted(copies.count, "near duplicate")) of other measured rows left out, so that each counts once (\(place(first)))")
        }
        if let first = leaks.min(by: { $0.line < $1.line }) {
            notes.append(
                "training has a near duplicate of \(counted(leaks.count, "test row")) (\(place(first))), so the figures can look better "
                    + "than they are")
        }
        if unlearnable > 0 {
            notes.append("no training row has the label of \(counted(unlearnable, "test row")); new rows will have such labels as often")
        }
        return notes
    }

    /// Keeps one row for each group of twins and near copies among some prompts.
    private mutating func countOnce(_ indices: [Int], of prompts: inout [[Job.Row]], by groups: CopyGroups) {
        let firsts = Set(groups.firsts(among: indices))
        for index in indices {
            let kept = firsts.contains(index) ? CopyGroups.distinct(among: prompts[index]) : []
            if kept.count < prompts[index].count { copies += prompts[index].filter { !kept.contains($0) } }
            prompts[index] = kept
        }
    }

    /// Records the labels that only training has, and the test prompts with a label that it lacks.
    private mutating func noteLabels(of tested: [[String]], trained: [[String]]) {
        let learned = Set(trained.joined())
        untestedLabels = learned.subtracting(tested.joined()).sorted()
        unlearnable = tested.count { !learned.isSuperset(of: $0) }
    }

    /// The held-out and the sealed rows of a file with so many answers, if none has a twin.
    static func sizes(of rows: Int) -> (heldOut: Int, sealed: Int) {
        let size = max(fewestMeasured, share(of: rows))
        return (min(mostHeldOut, size), min(mostSealed, size))
    }

    /// An eighth of the rows; of a small file up to a fifth.
    private static func share(of rows: Int) -> Int { max(min(40, rows / 5), rows / 8) }

    private static func agree(_ first: Job.Row, _ second: Job.Row) -> Bool { first.reference == second.reference }

    /// The labels or entity types in a row's answer.
    private static func labels(of row: Job.Row, in header: Job.Header) -> [String] {
        guard let response = row.response, row.goal == nil else { return [] }
        return header.kind.definition.labels(in: response, of: row)
    }

    /// Each prompt once: with all its responses if they are free text, and else with the answer that counts.
    private mutating func unique(_ rows: [Job.Row], in header: Job.Header, notingContradictions: Bool) -> [Job.Row] {
        var groups = Dictionary(grouping: rows, by: \.prompt)
        repetitions += rows.count - groups.count
        var kept: [Job.Row] = []
        for row in rows {
            guard let equal = groups.removeValue(forKey: row.prompt) else { continue }
            let solved = equal.filter { $0.response != nil }
            if header.isFreeText, var first = solved.first {
                first.add(solved.flatMap(\.responses), in: header)
                kept.append(first)
                continue
            }
            let winner = Self.counting(among: solved.isEmpty ? equal.filter { $0.reference != nil } : solved) ?? row
            if notingContradictions { contradictions += solved.filter { !Self.agree($0, winner) }.map { ($0, winner) } }
            kept.append(winner)
        }
        return kept
    }

    /// The row whose answer counts among rows with one prompt; the rule is the same in every command.
    private static func counting(among rows: [Job.Row]) -> Job.Row? {
        guard rows.count > 1 else { return rows.first }
        let votes: [String?: Int] = Dictionary(grouping: rows, by: \.reference).mapValues(\.count)
        let most = votes.values.max() ?? 0
        let chosen = rows.last { most < fewestToOutvote || votes[$0.reference] == most }
        return rows.first { $0.reference == chosen?.reference }
    }
}

extension RowFile {
    /// Rows of this file, each again in the place of each exact repetition, since that is a vote for its answer.
    func repeating(_ read: [Job.Row]) -> [Job.Row] {
        if repetitions.isEmpty { return read }
        let byLine = Dictionary(read.map { ($0.line, $0) }) { first, _ in first }
        var placed: [(line: Int, row: Job.Row)] = read.map { (line: $0.line, row: $0) }
        for repetition in repetitions {
            if let row = byLine[repetition.earlier] { placed.append((line: repetition.line, row: row)) }
        }
        return placed.sorted { $0.line < $1.line }.map(\.row)
    }
}
