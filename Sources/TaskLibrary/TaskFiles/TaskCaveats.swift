// Checks of a task before a run: whether it has enough problems, and the caveats about it.

public import Autodidact
import Synchronization
import Texts

/// A pair of near-duplicate problems, of which one gives away the other's answer.
public struct Likeness: Sendable, Hashable, Encodable {
    /// The line number of the later problem.
    public let line: Int
    /// The line number of the first problem that asks the same question.
    public let earlier: Int
    /// The split of the later problem.
    public let split: Split
    /// The split of the earlier problem; if it differs from `split`, a model may be evaluated on a problem that it was trained on.
    public let earlierSplit: Split

    /// Whether one is practised and the other measured, or both measured apart.
    public var isLeak: Bool { split != earlierSplit }
}

/// A value that is computed when it is first needed, and then shared by all copies of its owner.
final class Memoized<Value: Sendable>: Sendable {
    private let stored = Mutex<Value?>(nil)

    /// The stored value; the first call computes it.
    func value(or compute: () -> Value) -> Value {
        stored.withLock { stored in
            let value = stored ?? compute()
            stored = value
            return value
        }
    }
}

extension JSONLTask {
    /// How many problems a split has on these levels (all if empty).
    public func count(_ split: Split, levels: [Int] = []) -> Int { problems(split, levels: levels).count }

    /// Passes if each split has as many problems as are needed.
    ///
    /// - Throws: `TaskFileError` with the first split that has too few.
    public func checkSplits(levels: [Int] = [], needed: [(split: Split, count: Int)]) throws(TaskFileError) {
        let rows = Split.allCases.reduce(0) { $0 + count($1, levels: levels) }
        // So many have enough of each split.
        let enough = needed.reduce(50) { max($0, ($1.split == .train ? 2 : 20) * $1.count) }
        for (split, needed) in needed {
            let count = count(split, levels: levels)
            guard count < needed else { continue }
            throw TaskFileError(
                file: file, fault: .tooFew(split: split.rawValue, count: count, needed: needed, rows: rows, rowsNeeded: enough))
        }
    }

    /// The problems of a split, in the order of the file.
    func problems(_ split: Split, levels: [Int]) -> [Problem] {
        problems.map(\.problem).filter { $0.split == split && (levels.isEmpty || levels.contains($0.level)) }
    }

    /// Problems whose prompts differ in case, white space and punctuation alone, or with one answer in their system message or a few words.
    ///
    /// Prompts that differ in white space alone lie in one split; case and punctuation are not looked at by that, since records of runs
    /// rest on it. Points and commas between digits are kept, as are all signs of calculation.
    public var likenesses: [Likeness] {
        zip(problems, originals.value(or: findOriginals)).compactMap { row, original in
            guard let earlier = original.map({ problems[$0] }) else { return nil }
            return Likeness(line: row.line, earlier: earlier.line, split: row.problem.split, earlierSplit: earlier.problem.split)
        }
    }

    /// Finds for each problem the index of the first that asks the same; nil for that one itself.
    private func findOriginals() -> [Int?] {
        var first: [String: Int] = [:]
        let hasConversations = problems.contains { $0.problem.conversation != nil }
        let groups = NearCopies(problems.map { ($0.problem.conversation?.dialogue ?? $0.problem.prompt, $0.problem.reference) }).groups
        let textKeys = problems[...].concurrentMap { _, problem in
            var keys = [Self.folded(problem.prompt)]
            // Under another system message, a question with another answer is another problem.
            if hasConversations { keys.append(Self.folded(problem.conversation?.dialogue ?? problem.prompt) + "\u{0}" + problem.reference) }
            return keys
        }
        let allKeys = zip(textKeys, groups).map { $0 + ["\u{1}\($1)"] }
        return allKeys.enumerated().map { index, keys -> Int? in
            let known = keys.lazy.compactMap { first[$0] }.first
            for key in keys where first[key] == nil { first[key] = known ?? index }
            return known
        }
    }

    /// The held-out and sealed problems that repeat an earlier one of their split: a near duplicate with the same answer.
    ///
    /// There are none under a user's program, which may judge by any column.
    package var measuredCopies: [(line: Int, problem: Problem)] {
        if rowVerifier.card.judge == .program { return [] }
        let firsts = Dictionary(likenesses.map { ($0.line, $0.earlier) }) { first, _ in first }
        var counted: Set<[String]> = []
        return problems.filter { line, problem in
            problem.split != .train
                && !counted.insert(["\(firsts[line] ?? line)", problem.split.rawValue, "\(problem.level)", problem.reference]).inserted
        }
    }

    private static let punctuation = Set(".,;:!?\"'`“”‘’".unicodeScalars)

    /// A prompt without the differences that near-duplicates may have; the prompt itself if nothing else would be left.
    static func folded(_ prompt: String) -> String {
        if prompt.utf8.allSatisfy({ $0 < 0x80 }) { return foldedASCII(prompt) }
        let scalars = Array(prompt.lowercased().unicodeScalars)
        func isDigit(_ index: Int) -> Bool { scalars.indices.contains(index) && "0"..."9" ~= scalars[index] }
        let kept = scalars.indices.filter { index in
            if "a"..."z" ~= scalars[index] { return true }
            if scalars[index] == " " || scalars[index].properties.isWhitespace { return false }
            return !punctuation.contains(scalars[index]) || isDigit(index - 1) && isDigit(index + 1)
        }
        return kept.isEmpty ? prompt : String(decoding: kept.map { scalars[$0].value }, as: UTF32.self)
    }

    /// The same for ASCII text, several times as fast.
    private static func foldedASCII(_ prompt: String) -> String {
        let bytes = Array(prompt.utf8)
        var kept: [UInt8] = []
        kept.reserveCapacity(bytes.count)
        for (index, byte) in bytes.enumerated() {
            switch Unicode.Scalar(byte) {
            case "A"..."Z": kept.append(byte | 0x20)
            case " ", "\t"..."\r": continue
            case ".", ",", ";", ":", "!", "?", "\"", "'", "`":
                let isInner = index > 0 && index + 1 < bytes.count
                if isInner && bytes[index - 1].isDecimalDigit && bytes[index + 1].isDecimalDigit { kept.append(byte) }
            default: kept.append(byte)
            }
        }
        return kept.isEmpty ? prompt : String(decoding: kept, as: UTF8.self)
    }
}

extension JSONLTask {
    /// That some problems which measure have a twin in training, or accept any words, if that is so.
    public var caveats: [String] {
        let words = rowVerifier is ToolCallVerifier ? ToolCallVerifier.caveat(references: problems.map(\.problem.reference)) : nil
        return [twins, words].compactMap(\.self)
    }

    private var twins: String? {
        let splits = Dictionary(problems.map { ($0.line, $0.problem.split) }) { first, _ in first }
        let groups = Dictionary(grouping: likenesses, by: \.earlier).map { [$0.key] + $0.value.map(\.line) }
        let leaking = groups.filter { $0.contains { splits[$0] == .train } }.joined().filter { splits[$0] != .train }
        guard let first = leaking.min() else { return nil }
        let sealed = leaking.count { splits[$0] == .sealed }
        return "Twins across splits: \(sealed) of \(count(.sealed)) sealed and \(leaking.count - sealed) of \(count(.heldOut)) held-out "
            + "problems are in training too, but for case, punctuation, a few words or the system message "
            + "(first \(unit) \(first)), so the figures can look better than they are"
    }

    /// That a model which always gave the most frequent answer would be right as often, if that is so.
    public func caveats(on result: EvaluationResult) -> [String] {
        result.constantAnswerCaveats(among: problems.map(\.problem), judgedBy: rowVerifier, shownAs: solution(to:))
    }
}

extension JobTask {
    /// That some problems accept any words, if that is so.
    public var caveats: [String] {
        job.header.kind == .toolCalls ? [ToolCallVerifier.caveat(references: problems.map(\.reference))].compactMap(\.self) : []
    }

    /// That a model which always gave the most frequent answer would be right as often, if that is so.
    public func caveats(on result: EvaluationResult) -> [String] {
        if job.header.kind == .preferences { return [] }
        return result.constantAnswerCaveats(among: problems, judgedBy: rowVerifier) { row(of: $0)?.response }
    }
}

extension EvaluationResult {
    /// A sentence if the most frequent reference of the measured problems is right as often as the lower end of the result's interval.
    fileprivate func constantAnswerCaveats(
        among problems: [Problem], judgedBy verifier: any RowVerifier, shownAs response: (Problem) -> String?
    ) -> [String] {
        // Equal references mean equal right responses only if the verifier compares the two.
        guard let first = problems.first, verifier.blank(for: first) == nil else { return [] }
        let measured = Set(outcomes.map(\.problem)), right = meanAtK(), answered = problems.filter { measured.contains($0.id) }
        guard right.value > 0,
            let most = Dictionary(grouping: answered, by: \.reference).max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }),
            most.value.count > 1, case let share = Double(most.value.count) / Double(answered.count), right.low <= share
        else { return [] }
        let answer = (response(most.value[0]) ?? most.key).shownStart.shown
        return [
            "Always saying '\(answer)' would be right for \((share * 1000).rounded() / 10) % of the \(split.rawValue) problems, "
                + "and this model is not shown to do better"
        ]
    }
}

extension AskedConversation {
    /// The prompts of the rows whose answer another row shows, because it continues them.
    static func continued(among rows: [(prompt: String, conversation: AskedConversation?)]) -> Set<String> {
        let longer = rows.compactMap(\.conversation).filter { $0.turns.contains { $0.speaker == .assistant } }
        guard !longer.isEmpty else { return [] }
        // A beginning is written out only if some row ends as it does.
        let (prompts, endings) = (Set(rows.map(\.prompt)), Set(rows.map { $0.conversation?.turns.last?.text ?? $0.prompt }))
        var found: Set<String> = []
        for asked in longer {
            for end in asked.turns.indices.dropFirst() where asked.turns[end].speaker == .assistant {
                guard endings.contains(asked.turns[end - 1].text) else { continue }
                let beginning = AskedConversation(Array(asked.turns[..<end]), tools: asked.tools).transcript
                if prompts.contains(beginning) { found.insert(beginning) }
            }
        }
        return found
    }

    /// Its transcript without system messages and tools.
    var dialogue: String { AskedConversation(dialogueTurns).transcript }
}

extension TaskCard {
    /// The same card with room for longer or shorter responses.
    func with(maximumTokens: Int) -> TaskCard {
        TaskCard(slug: slug, summary: summary, levels: levels, defaultLevels: defaultLevels, maximumResponseTokens: maximumTokens)
    }
}
