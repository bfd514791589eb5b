import Autodidact
import Texts

/// The columns that could hold a file's answers, the likeliest first, by the evidence of their content and their names.
struct AnswerRanking {
    /// One column, or several that make one answer.
    struct Candidate {
        var columns: [ColumnProfile]
        /// The points for its content and its name together, and for its name alone.
        var evidence: Int
        var nameEvidence = 0
        /// Whether it is a text that more likely belongs to the input.
        var isInput = false

        var profile: ColumnProfile { columns[0] }
    }

    private(set) var candidates: [Candidate] = []
    private let profiles: TableProfile
    private let pool: [ColumnProfile]
    /// The likeliest text of the prompt; nil if the prompt is known or the table has no text.
    private let main: ColumnProfile?
    private let isTable: Bool

    /// The points for a usual name, for a word such as `sentiment` or `summary`, and for one such as `type`.
    private static let usual = 6
    private static let telling = 4
    private static let weak = 2
    /// The points for values from a fixed set.
    private static let closed = 3
    /// The lead that makes a candidate clear.
    private static let lead = 2
    /// Usual names that may also describe a row, and so count only with values that fit them.
    private static let descriptiveNames: Set = [
        "category", "class", "intent", "sentiment", "topic", "tag", "tags", "slots", "entities", "result", "target",
    ]

    /// Ranks the columns of a pool.
    ///
    /// - Parameter hasPrompt: Whether the prompt is outside the pool, since the user or the rows' shape has named it.
    init(of pool: [ColumnProfile], in profiles: TableProfile, hasPrompt: Bool) {
        self.profiles = profiles
        self.pool = pool
        let inputs = pool.filter {
            !JobColumns.answerNames.contains($0.name.key) && !($0.isFeature && Self.evidence(ofName: $0) > Self.weak)
        }
        isTable = !hasPrompt && InputChoice.isTable(pool, hasAnswer: true)
        let text = hasPrompt || isTable ? nil : InputChoice.mainText(among: inputs, mayBeAnswer: true)
        // Of numbered texts, a later one answers the first.
        main = text.map { text in inputs.first { $0.column == text.column || $0.isWorded && $0.name.isSibling(of: text.name) } ?? text }
        var all: [Candidate] = pool.compactMap(candidate)
        if let group = group(among: all) {
            if group.isWhole { all.removeAll { group.candidate.contains($0.profile) } }
            all.append(group.candidate)
        }
        if all.contains(where: { !$0.isInput && $0.evidence >= Self.closed }) { all.removeAll { $0.isInput || $0.nameEvidence < 0 } }
        if all.contains(where: { $0.profile.content != .constant && ($0.nameEvidence >= Self.usual || $0.profile.content == .spans) }) {
            all.removeAll { $0.profile.content == .constant && $0.columns.count == 1 }
        }
        for candidate in all.sorted(by: precedes).prefix(2 * AnswerQuestion.mostChoices) { add(candidate) }
    }

    /// The first candidate if the evidence leaves no real choice; else nil.
    var clearWinner: Candidate? {
        guard let best = candidates.first, !best.isInput else { return nil }
        let rivals = candidates.dropFirst()
        if isTable {
            // Features are as likely as answers to be categories, so only a name tells them apart.
            if ["label", "target"].contains(best.profile.name.key) { return best }
            // A yes or no, such as a customer's churn, is predicted from amounts, and not the other way round.
            let isEvent = best.profile.name.isLabel && best.profile.counts.count == 2
            let isAlone = rivals.allSatisfy { $0.nameEvidence <= Self.weak || isEvent && $0.profile.name.isAmount }
            return best.nameEvidence > Self.weak && isAlone ? best : nil
        }
        let runnerUp = rivals.first?.evidence ?? 0
        if best.nameEvidence >= Self.usual {
            let isPlain = runnerUp < Self.usual + Self.closed || best.profile.name.key == "label"
            return best.evidence > runnerUp && isPlain ? best : nil
        }
        // A word such as `type` as often describes a row, and so does not decide between two columns of categories.
        let isContested =
            best.columns.count == 1 && best.nameEvidence <= Self.weak && best.profile.content != .spans && runnerUp >= Self.closed
        if best.evidence >= Self.closed && best.evidence >= runnerUp + Self.lead && !isContested { return best }
        return isOnlyOther(best) ? best : nil
    }

    /// Whether no candidate has more in its favour than any column has.
    var lacksEvidence: Bool { !isTable && candidates.allSatisfy { $0.evidence < Self.weak } }

    /// The candidate that the user should hear of beside a clear winner; nil if there is none, or the winner's name leaves no doubt.
    var rival: Candidate? {
        guard !isTable, let best = candidates.first else { return nil }
        if best.evidence > Self.usual + Self.closed { return candidates.dropFirst().first { $0.evidence >= Self.usual + Self.closed } }
        return candidates.dropFirst().first { rival in
            let profile = rival.profile
            // Numbers that are named after a label count its votes.
            if rival.isInput || profile.isMostlyEmpty || profile.isNumeric && profile.name.isLabel { return false }
            if best.nameEvidence >= Self.usual { return rival.nameEvidence >= Self.telling }
            return rival.evidence >= (best.nameEvidence > 0 || best.columns.count > 1 ? Self.closed : 1)
        }
    }

    /// Whether a candidate is all that the file has besides its prompt.
    private func isOnlyOther(_ best: Candidate) -> Bool {
        let ignored: [ColumnProfile.Content] = best.profile.content == .category ? [.constant, .identifier, .date] : [.constant]
        let others = pool.filter { $0.column != main?.column && !ignored.contains($0.content) && !$0.name.isIdentifier }
        if best.profile.describesRow && pool.count > 2 { return false }
        guard others.allSatisfy(best.contains) else { return false }
        guard let main else { return true }
        let profile = best.profile
        if profile.describesRow && profile.content != .category && !profile.isNumeric { return isQuoted(profile) }
        if main.isInput || main.name.isHeading || best.nameEvidence > 0 { return true }
        // A short text before a long one may be a topic to write about.
        let isLater = pool.last { [main.column, profile.column].contains($0.column) }?.column == profile.column
        return main.length >= 1.5 * profile.length && (isLater || profile.content != .text)
    }

    /// Whether the prompt has a part of each value, as it has if a date or a name is to be extracted.
    private func isQuoted(_ profile: ColumnProfile) -> Bool { main.map { profiles.overlap(of: profile, with: $0) >= 0.3 } ?? true }

    /// Appends a candidate unless an earlier one says the same; of two with usual names, the words replace the numbers.
    ///
    /// True and false replace a column whose name says little, since that is then likely to tell how the row was made.
    private mutating func add(_ candidate: Candidate) {
        let twin = candidates.firstIndex {
            $0.columns.count + candidate.columns.count == 2 && profiles.areTwins($0.profile, candidate.profile)
        }
        guard let twin else { return candidates.append(candidate) }
        let isPeer = candidate.nameEvidence >= min(Self.usual, candidates[twin].nameEvidence)
        if isPeer && candidates[twin].profile.isNumeric && !candidate.profile.isNumeric { candidates[twin].columns = candidate.columns }
        let isVerdict = !candidate.profile.isNumeric && profiles.table.holdsFlags(candidate.profile.column)
        if isVerdict && candidates[twin].nameEvidence <= Self.weak { candidates[twin].columns = candidate.columns }
    }

    /// The order of candidates: by evidence, by usual name, and then by closeness to the text, which facts about a row tend to lack.
    private func precedes(_ first: Candidate, _ second: Candidate) -> Bool {
        func place(_ candidate: Candidate) -> Int { JobColumns.answerNames.firstIndex(of: candidate.profile.name.key) ?? .max }
        func distance(_ candidate: Candidate) -> Int {
            guard let text = pool.firstIndex(where: { $0.column == main?.column }), let own = pool.firstIndex(where: candidate.contains)
            else { return 0 }
            return own > text ? 2 * (own - text) - 1 : 2 * (text - own)
        }
        return (second.evidence, place(first), distance(first)) < (first.evidence, place(second), distance(second))
    }

    // MARK: - Evidence

    /// The evidence for a column; nil if it cannot hold answers.
    private func candidate(_ profile: ColumnProfile) -> Candidate? {
        let name = profile.name
        if pool.contains(where: profile.frames) { return Candidate(columns: [profile], evidence: 0, isInput: true) }
        if profiles.annotatesTexts(profile) { return Candidate(columns: [profile], evidence: Self.weak) }
        if JobColumns.answerNames.contains(name.key) { return usualCandidate(profile) }
        let isRare = profile.count < ColumnProfile.fewestValues && profile.isMostlyEmpty
        if name.isIdentifier || isRare || profile.content == .constant && pool.count > (main == nil ? 1 : 2) { return nil }
        let named = Self.evidence(ofName: profile)
        if profile.content == .identifier || profile.content == .date, named <= 0 {
            let isAlone = pool.count { !$0.name.isIdentifier } <= (main == nil ? 1 : 2)
            guard isAlone, profile.content == .identifier && !profile.isLink && !profile.isNumeric || isQuoted(profile) else { return nil }
        }
        var candidate = Candidate(columns: [profile], evidence: named + evidence(ofContent: profile), nameEvidence: named)
        if profile.isMostlyEmpty { candidate.evidence -= Self.closed }
        // A chatbot's examples have their entities only beside their intents.
        if profile.content == .spans, pool.contains(where: { $0.content == .category && ["intent", "label"].contains($0.name.key) }) {
            candidate.evidence -= Self.telling
        }
        guard let main else { return candidate }
        if profile.column == main.column {
            // Of two texts, either may be written from the other.
            let isAlike = !profile.isInput && pool.contains { $0.column != main.column && $0.isWorded }
            return isAlike ? Candidate(columns: [profile], evidence: 0, isInput: true) : nil
        }
        let isUsualInput = JobColumns.promptNames.contains(name.key) && !profile.isNumeric && profile.content != .category
        let isPart = profile.isWorded && name.isHeading || name.isSibling(of: main.name) || InputChoice.pair(of: [main, profile]) != nil
        if named <= 0 && (isUsualInput || isPart) { return Candidate(columns: [profile], evidence: 0, isInput: true) }
        // A summary is shorter than its text, and has many of its words.
        if named == 0, profile.content == .text, 1.5 * profile.length <= main.length, profiles.overlap(of: profile, with: main) >= 0.4 {
            candidate.evidence += name.extends(main.name) || name.isVariant ? 0 : Self.weak
        }
        return candidate
    }

    private func usualCandidate(_ profile: ColumnProfile) -> Candidate {
        var candidate = Candidate(columns: [profile], evidence: Self.usual + Self.closed, nameEvidence: Self.usual)
        let key = profile.name.key
        guard Self.descriptiveNames.contains(key) else {
            candidate.evidence += 1
            return candidate
        }
        // `target` may hold the topic on which an opinion is given.
        if key == "target" && profile.content == .category && !profile.isNumeric { candidate.evidence = Self.usual }
        let isChoice = ["choices", "options"].contains { profiles[$0]?.content == .list }
        if profile.name.isLabel && (profile.isWorded || profile.content == .identifier) && !profile.repeats && !isChoice {
            (candidate.evidence, candidate.nameEvidence) = (Self.closed, Self.weak)
        }
        if profile.isMostlyEmpty { candidate.evidence -= profile.content == .object ? Self.telling : Self.closed }
        return candidate
    }

    /// The points for a name, as far as the values fit it.
    private static func evidence(ofName profile: ColumnProfile) -> Int {
        let name = profile.name
        // In French and German, a `note` that is a number is a mark.
        if name.words.contains("note") && profile.isNumeric && profile.content == .category { return telling }
        if profile.describesRow { return -telling }
        let isClosed = profile.content == .category || profile.content == .list && profile.repeats || profile.content == .object
        let isRight = name.words.contains { ["gold", "final", "true", "correct", "majority"].contains($0) }
        var points = 0
        if name.isGroup && isClosed || name.isLabel && profile.content == .phrase { points = weak }
        if name.isAmount && profile.isNumeric { points = telling - 1 }
        if name.isLabel && (isClosed || profile.isNumeric) || name.isScore && (profile.isNumeric || isClosed) { points = telling }
        if name.isAnswer || name.isResponse && profile.content != .list && (profile.isWorded || !name.words.contains("ref")) {
            points = telling
        }
        if points > 0 && name.namesClass { points -= 1 }
        return points > 0 && isRight ? points + 1 : points
    }

    private func evidence(ofContent profile: ColumnProfile) -> Int {
        if isTable {
            let isLast = profile.column == pool.last?.column
            let isLikely = profile.counts.count == 2 || profile.name.isAmount
            return (profile.isFeature ? 1 : 0) + (isLikely ? 1 : 0) + (isLast ? Self.weak : 0)
        }
        switch profile.content {
        case .spans: return Self.usual
        case .category:
            if profile.name.isVariant || profile.name.isRequest { return 0 }
            if profiles.numbersTexts(profile) { return Self.closed + Self.lead }
            // Many codes such as `ks08` more likely name the sources of the rows.
            if profile.holdsCodes && profile.counts.count > 10 && Self.evidence(ofName: profile) <= 0 { return 1 }
            let isTypical = profile.counts.count <= 30 && (!profile.isNumeric || profile.length <= 3)
            return isTypical || Self.evidence(ofName: profile) > 0 ? Self.closed : Self.weak
        case .list: return profile.repeats ? Self.closed : 0
        case .text: return profile.name.isResponse || profile.name.isAnswer ? 1 : profile.name.isVariant ? 0 : Self.weak
        case .number: return profile.name.isScore || profile.name.isLabel ? Self.closed : 1
        case .phrase, .object: return 1
        case .constant, .identifier, .date: return 0
        }
    }

    /// The columns that make one answer together: flags for a set of labels, or several with the same few values.
    ///
    /// If the group is whole, none of its columns is likely to be an answer alone.
    private func group(among singles: [Candidate]) -> (candidate: Candidate, isWhole: Bool)? {
        if isTable { return nil }
        let others = pool.filter { $0.column != main?.column && !JobColumns.answerNames.contains($0.name.key) && !$0.name.isIdentifier }
        let flags = others.filter { $0.counts.count <= 12 && profiles.table.holdsFlags($0.column) }
        let areFlags = flags.count > 1 && flags.count == others.count || flags.count { $0.content != .constant } > 2
        var members = flags
        if !areFlags {
            let categories = others.filter { $0.content == .category }
            let scales: [[ColumnProfile]] = categories.prefix(20).map { scale in
                categories.filter { 2 * $0.counts.count > scale.counts.count && $0.counts.keys.allSatisfy { scale.counts[$0] != nil } }
            }
            members = scales.filter { $0.count > 2 }.max { $0.count < $1.count } ?? []
        }
        let isAll = members.count == others.count
        let own = singles.filter { single in members.contains { $0.column == single.profile.column } }
        // One column with a telling name is the answer, and the others describe the row.
        if members.isEmpty || !(isAll && areFlags) && own.count(where: { $0.nameEvidence >= Self.telling }) == 1 { return nil }
        let isWhole = areFlags || isAll
        let least = Self.closed + (isWhole ? Self.lead : 1)
        let evidence = min(Self.usual + Self.weak, own.reduce(least) { max($0, $1.evidence + 1) })
        return (Candidate(columns: members.sorted { $0.column < $1.column }, evidence: evidence), isWhole)
    }
}

extension AnswerRanking.Candidate {
    fileprivate func contains(_ other: ColumnProfile) -> Bool { columns.contains { $0.column == other.column } }
}
