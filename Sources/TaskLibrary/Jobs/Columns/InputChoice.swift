import Autodidact
import Texts

/// The choice of the columns that make the prompt, once the answer is known.
struct InputChoice {
    private let profiles: TableProfile
    private let known: JobColumns
    /// The columns that have no role yet.
    private let pool: [ColumnProfile]
    /// The answer's profile; nil if it has no column of its own.
    private let answer: ColumnProfile?

    /// Usual names of prompts that tables also give to codes, addresses and categories.
    private static let ambiguousNames = Set(JobColumns.headings + ["ticket", "email", "request", "document"])
    /// The most texts without a telling name that join a prompt; more are likely to be translations of each other.
    private static let mostUnnamed = 2

    init(besides known: JobColumns, in profiles: TableProfile) {
        self.profiles = profiles
        self.known = known
        pool = profiles.columns(besides: known.named + JobColumns.solutionNames)
        answer = known.answer.flatMap { profiles[$0] }
    }

    /// The prompt's columns in rows without a shape, with remarks on the choice; no columns if none can be a prompt.
    func prompt() -> (columns: [String], remarks: [String]) {
        if Self.isTable(pool, hasAnswer: false) { return features() }
        guard let main = Self.mainText(among: pool, mayBeAnswer: false) else { return ([], []) }
        let usual = pool.filter { JobColumns.usualInputNames.contains($0.name.key) && !$0.isNumeric }
        let pair = Self.pair(of: usual.filter { JobColumns.promptNames.contains($0.name.key) }) ?? Self.pair(of: usual) ?? []
        var chosen: [ColumnProfile] = pair.contains { $0.column == main.column } ? pair : [main]
        // Offsets refer to one text.
        let others = answer?.content == .spans ? [] : companions(of: chosen)
        let unnamed = others.filter { isUnnamed($0, beside: main) }
        let mayHoldReplies = !judgesResponses && unnamed.contains { mayReply($0, to: main) }
        let joinsUnnamed = !mayHoldReplies && (answer.map { !$0.isWorded } ?? (known.answer != nil))
        let isOpen = joinsUnnamed && unnamed.count <= Self.mostUnnamed && (main.name.isHeading || !Self.isUsual(main) || !main.isText)
        let joining = unnamed.filter { isOpen && !mayRemark($0, beside: main) }
        let added = others.filter { other in belongs(other, beside: main) || joining.contains { $0.column == other.column } }
        if !added.isEmpty { chosen = ordered(chosen + added) }
        let names: [String] = chosen.map(Self.storedName)
        // A label may judge a response, or only the question.
        let responses = others.filter { other in joinsUnnamed && other.name.isResponse && !added.contains { $0.column == other.column } }
        return (names, remarks(onUnread: responses + unnamed.filter { !names.contains(Self.storedName(of: $0)) }, beside: names))
    }

    /// The remarks on a text that a shape leaves out, and whose role is unknown.
    func remarks(onShapeReading shown: [ColumnProfile]) -> [String] {
        guard let main = shown.first else { return [] }
        return remarks(onUnread: companions(of: shown).filter { isUnnamed($0, beside: main) }, beside: shown.map(\.column))
    }

    private func remarks(onUnread unnamed: [ColumnProfile], beside names: [String]) -> [String] {
        guard unnamed.count <= Self.mostUnnamed, let unread = unnamed.first(where: \.isText) else { return [] }
        return [
            "column '\(profiles.table.spelling(of: unread.column).shown)' holds text that the model does not see; if it belongs to the "
                + "input, add: \(profiles.table.option("--prompt-field", naming: names + [unread.column]))"
        ]
    }

    /// The columns of a shape with the texts that it leaves out; nil if it leaves out none that belongs to the input.
    ///
    /// - Parameter onlyPassages: Whether only a passage that the shape would read in small letters is added.
    func widenedShape(reading shown: [ColumnProfile], onlyPassages: Bool) -> [String]? {
        guard let main = shown.first else { return nil }
        let added = companions(of: shown).filter { other in
            let isPassage = main.column == "question" && JobFields.passageNames.contains(other.name.key) && other.column != other.name.key
            if isPassage || onlyPassages { return isPassage && shown.count == 1 }
            return !other.name.isHeading && other.name.key != "query" && belongs(other, beside: main)
        }
        return added.isEmpty ? nil : ordered(shown + added).map(\.column)
    }

    /// Whether columns are numbers and categories without a text.
    ///
    /// - Parameter hasAnswer: Whether the answer is among them.
    static func isTable(_ columns: [ColumnProfile], hasAnswer: Bool) -> Bool {
        // A description that is one of a few is a category among others.
        let named = columns.filter {
            isUsual($0) && !$0.isNumeric && (isPlainlyNamed($0) || !$0.isFeature || $0.counts.count >= Job.fewestRows)
        }
        if named.contains(where: { !ambiguousNames.contains($0.name.key) || $0.isWorded && !$0.isMostlyEmpty }) { return false }
        let worded = columns.filter { $0.isWorded && !$0.isMostlyEmpty }
        if worded.contains(where: { $0.isText && !$0.describesRow }) || columns.contains(where: isNamedText) { return false }
        // A name or a code beside a few flags is the input; beside many features, it identifies the row.
        let fewest = (worded.isEmpty ? 2 : 4) + (hasAnswer ? 1 : 0)
        let features = columns.filter(\.isFeature)
        let areLabels = hasAnswer && features.count + 1 >= columns.count && features.count < columns.count
        return features.count >= fewest && !(areLabels && features.allSatisfy { $0.counts.count == 2 })
    }

    /// The column that most likely holds the text to be answered.
    ///
    /// - Parameter mayBeAnswer: Whether the answer is among the columns.
    static func mainText(among columns: [ColumnProfile], mayBeAnswer: Bool) -> ColumnProfile? {
        let hasText = columns.contains(where: \.isText)
        let hasQuestion = columns.contains { $0.isText && $0.name.words.contains("question") && !$0.name.isResponse }
        func rank(_ profile: ColumnProfile) -> Int {
            let name = profile.name
            let isNamed = isUsual(profile) && !name.isHeading
            // A column of such a name may hold the sort of a text, or its sender.
            let isSort =
                hasText && (profile.content == .category && profile.words < 2 || ambiguousNames.contains(name.key) && !profile.isWorded)
            if isNamed && !isSort && !profile.isLink { return 9 }
            let isAside = profile.describesRow || (mayBeAnswer || hasQuestion) && (name.isResponse || name.isAnswer)
            if profile.isWorded && profile.isInput && !name.isHeading && !isAside { return profile.isText || !hasText ? 8 : 5 }
            if profile.isText && !name.isHeading && !isAside { return 7 }
            if name.isHeading && !profile.isNumeric && (profile.isWorded || isUsual(profile)) { return 6 }
            if profile.isWorded && !name.isIdentifier { return isAside ? (profile.isText ? 4 : 3) : 5 }
            if isUsual(profile) { return 2 }
            if name.isIdentifier && !profile.isLink || profile.content == .constant || profile.content == .date { return -1 }
            return profile.content == .identifier ? 1 : 0
        }
        let filled = columns.filter { !$0.isMostlyEmpty && rank($0) > 2 }
        let all =
            filled.contains(where: \.isText)
            ? filled : columns.filter { !$0.isMostlyEmpty || isUsual($0) || isNamedText($0) || filled.isEmpty }
        guard let highest = all.map(rank).max(), highest >= 0 || all.count == 1 else { return nil }
        var best = all.filter { rank($0) == highest }
        let originals = best.filter { profile in !profile.name.isVariant && !best.contains { profile.name.extends($0.name) } }
        if !originals.isEmpty { best = originals }
        if let text = best.first(where: { $0.name.key == "text" && $0.isText }) { return text }
        let longest = best.map(\.length).max() ?? 0
        return best.first { 1.5 * $0.length > longest }
    }

    /// Two columns in their usual order; nil unless these are exactly such a pair.
    static func pair(of columns: [ColumnProfile]) -> [ColumnProfile]? {
        let keys = Set(columns.map(\.name.key))
        return JobColumns.promptPairs.first { Set($0) == keys }?.compactMap { key in columns.first { $0.name.key == key } }
    }

    // MARK: - Further texts

    /// The columns that may join some texts: they are filled, say something else, and do not give the answer away.
    private func companions(of chosen: [ColumnProfile]) -> [ColumnProfile] {
        let others = pool.filter { other in
            guard !chosen.contains(where: { $0.column == other.column }), !other.isMostlyEmpty, !other.describesRow,
                !other.name.isVariant, !JobColumns.equationNames.contains(other.name.key)
            else { return false }
            let isSibling = chosen.contains { other.name.isSibling(of: $0.name) } && other.content != .constant
            let isCode = Self.isUsual(other) && other.content == .identifier && !other.isLink
            let isNamedCode = isCode && (other.name.isHeading || !chosen.contains(where: \.isWorded))
            if answer.map(other.frames) == true { return true }
            let isListedPassage = other.listsTexts && (other.name.isPassage || other.name.key == "source")
            return other.isWorded || isListedPassage || isSibling || isNamedCode
                || other.content == .category && other.words >= 1 && !other.isNumeric
        }
        if others.isEmpty { return [] }
        var reading = known
        if reading.prompt.isEmpty && !profiles.table.hasShape { reading.prompt = chosen.map(\.column) }
        let leaks = AnswerLeaks(of: reading, in: profiles.table)
        return others.filter { other in
            !reading.shows(other.column, in: profiles.table) && !chosen.contains { isVariant(other, of: $0) } && !leaks.isLeak(other)
        }
    }

    /// Whether a text is another form of the chosen one, a part of it, or the whole row formatted.
    private func isVariant(_ other: ColumnProfile, of chosen: ColumnProfile) -> Bool {
        if other.name.isSibling(of: chosen.name) || other.name.isHeading || chosen.name.isHeading || !other.isWorded { return false }
        if other.name.extends(chosen.name) && !other.name.isPassage { return true }
        if profiles.overlap(of: other, with: chosen) >= 0.9 { return !profiles.pointsInto(chosen, other) }
        return chosen.isText && !other.name.isPassage && profiles.overlap(of: chosen, with: other) >= 0.9
    }

    /// Whether the name or the content of a companion says that it is a part of the input.
    private func belongs(_ other: ColumnProfile, beside main: ColumnProfile) -> Bool {
        let name = other.name
        if name.isSibling(of: main.name) || answer.map(other.frames) == true { return true }
        if other.isText && mayRemark(other, beside: main) { return false }
        if !other.isText && other.content != .identifier && profiles.pointsInto(main, other) { return true }
        if other.content == .category { return name.isRequest }
        if other.listsTexts { return true }
        if name.isResponse || name.isAnswer { return other.isText && judgesResponses }
        // Bare values, such as the arguments of a call, need the text that says what to do with them.
        if main.name.key == "input" && main.words < 3 && other.isText && precedes(other, main) { return true }
        return name.isHeading || name.isInput && !name.classifies && (other.isText || Self.isUsual(other) || !main.isText)
    }

    /// Whether a companion's name says nothing, and it is as much a text as the main one.
    private func isUnnamed(_ other: ColumnProfile, beside main: ColumnProfile) -> Bool {
        let name = other.name
        if other.words < 1 || name.isResponse || name.isAnswer || name.isLabel || belongs(other, beside: main) { return false }
        return other.isText || other.content == .phrase && main.content != .identifier && !main.isText && !Self.isPlainlyNamed(main)
    }

    /// Whether a text follows a question, as the answer in a list of frequent questions does.
    private func mayReply(_ other: ColumnProfile, to main: ColumnProfile) -> Bool {
        main.holdsQuestions && other.isText && !other.holdsQuestions && precedes(main, other)
    }

    /// Whether a column may be a remark on the answer, since it comes after both the main text and the answer.
    private func mayRemark(_ other: ColumnProfile, beside main: ColumnProfile) -> Bool {
        // A claim may be followed by its passage, and a repeated query by the texts that it is paired with.
        let completes = other.name.isPassage || 2 * main.counts.count <= other.counts.count
        if other.name.isHeading || completes && !Self.isUsual(main) && !profiles.table.hasShape { return false }
        guard let answer = answer ?? impliedAnswer else { return false }
        return answer.column != main.column && precedes(main, answer) && precedes(answer, other)
    }

    /// The profile of the column in which the rows' shape has the answer; nil if there is none.
    private var impliedAnswer: ColumnProfile? {
        profiles.table.rows.prefix(20).lazy.compactMap { known.readableAnswer(in: $0) }.first.flatMap { profiles[$0.field] }
    }

    private func precedes(_ first: ColumnProfile, _ second: ColumnProfile) -> Bool {
        profiles.columns.first { $0.column == first.column || $0.column == second.column }?.column == first.column
    }

    /// Whether the answer is a number or a yes or no, which rates a response beside the prompt.
    private var judgesResponses: Bool {
        guard let answer, !answer.name.isResponse else { return false }
        return answer.counts.count == 2 || answer.isNumeric
    }

    /// Columns in the order of the file, but with headings first and a question last.
    private func ordered(_ columns: [ColumnProfile]) -> [ColumnProfile] {
        let hasResponse = columns.contains(where: \.name.isResponse)
        func place(_ profile: ColumnProfile) -> Int {
            profile.name.isHeading ? 0 : profile.name.key == "question" && !hasResponse ? 2 : 1
        }
        let names = Set(columns.map(\.column))
        return profiles.columns.filter { names.contains($0.column) }.sorted { place($0) < place($1) }
    }

    // MARK: - Tables

    private func features() -> (columns: [String], remarks: [String]) {
        let leaks = AnswerLeaks(of: known, in: profiles.table)
        let all = pool.filter(\.isFeature)
        let leaking: [String] = all.filter(leaks.isLeak).map(\.column)
        let names: [String] = all.map(\.column).filter { !leaking.contains($0) }
        var remarks = ["the rows have no text, so their numbers and categories make the prompt; a tool for tables may do better"]
        if !leaking.isEmpty { remarks.append("left out for giving the answer away: \(profiles.table.listed(leaking))") }
        return (names, remarks)
    }

    // MARK: - Names

    /// Whether a column has a usual name of prompts, and does not hold counts or dates.
    private static func isUsual(_ profile: ColumnProfile) -> Bool {
        let isCount = (profile.isNumeric || profile.content == .date) && !isPlainlyNamed(profile)
        return JobColumns.usualInputNames.contains(profile.name.key) && !isCount
    }

    /// Whether a column is named like an input, and has enough texts for a job even if most rows have none.
    private static func isNamedText(_ profile: ColumnProfile) -> Bool {
        profile.isText && profile.name.isInput && !profile.describesRow && profile.count >= Job.fewestRows
    }

    private static func isPlainlyNamed(_ profile: ColumnProfile) -> Bool { ["text", "input", "input_text"].contains(profile.name.key) }

    /// The name under which a job records a column; a prompt of several columns spells it, so a usual one has one spelling.
    private static func storedName(of profile: ColumnProfile) -> String {
        JobColumns.usualInputNames.contains(profile.name.key) ? profile.name.key : profile.column
    }
}

extension ColumnProfile {
    fileprivate var isText: Bool { content == .text }
}
