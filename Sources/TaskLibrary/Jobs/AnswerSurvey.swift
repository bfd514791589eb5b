import Autodidact
import Foundation
import Texts

/// The answers of a file, examined to recognise the kind of job and to report other readings.
struct AnswerSurvey {
    private struct Answer {
        let row: JobFields
        let value: JSONNode
        let text: String
    }

    private let rows: [JobFields]
    private let columns: JobColumns
    private let numbers: NumberStyle
    private let answers: [Answer]
    /// Evenly spaced answers, because files are often ordered.
    private let sample: [Answer]
    /// The name of the answers' column.
    private let name: ColumnName

    private var column: String { name.key }

    private static let sampleSize = 2_000
    /// The most labels of a fixed set.
    static let mostLabels = 1_000
    /// The median number of words from which answers can only be free text.
    private static let wordsOfProse = 16
    private static let wordsOfProblem = 10
    private static let setNames = ["labels", "tags", "categories", "classes", "intents", "topics", "genres", "emotions"]
    private static let textNames = ["summary", "translation", "reply", "paraphrase", "caption", "headline", "references"]
    private static let unlabelledMarks = ["na", "n/a", "<na>", "nan", "null", "-1", "?", "unlabeled", "unlabelled"]
    private static let sentenceEnds = Set(".!?…。！？؟۔।።։")

    init(_ rows: [JobFields], columns: JobColumns, numbers: NumberStyle) {
        let all = rows.compactMap { row -> Answer? in
            guard let value = columns.readableAnswer(in: row)?.value else { return nil }
            return Answer(row: row, value: value, text: value.anything.withoutOuterSpace)
        }
        self.rows = rows
        self.columns = columns
        self.numbers = numbers
        answers = all
        sample = all.evenlySpaced(atMost: Self.sampleSize)
        name = ColumnName(all.first.flatMap { columns.readableAnswer(in: $0.row) }?.field ?? "")
    }

    /// The survey of the rows whose answers do not mark a missing value.
    static func withoutMissingValues(_ rows: [JobFields], columns: JobColumns, numbers: NumberStyle) -> AnswerSurvey {
        let stated = MissingValues(in: columns, areScores: false).removed(from: rows)
        let scored = MissingValues(in: columns, areScores: true).removed(from: stated)
        if scored.count < stated.count {
            let survey = AnswerSurvey(scored, columns: columns, numbers: numbers)
            if survey.kind(hasDatabase: false) == .scores { return survey }
        }
        return AnswerSurvey(stated, columns: columns, numbers: numbers)
    }

    /// Recognises the job.
    func kind(hasDatabase: Bool) -> JobKind {
        if hasDatabase { return .queries }
        if callsTools { return .toolCalls }
        if JobColumns.queryNames.contains(column) && share({ $0.lowercased().contains("select ") }) > 0.5 { return .queries }
        if columns.answerMark != nil && share({ $0.hasPrefix("SELECT ") }) > 0.5 { return .queries }
        if rows.contains(where: JobColumns.hasTests) { return .programs }
        if rows.prefix(20).contains(where: Self.hasChoices) { return .choices }
        if columns.answers != nil { return columns.areFlags == true ? .labelSets : .objects }
        if columns.joinsTokens == true || areTags || areAnnotatedSpans { return .entities }
        if needsPassageVerifier { return .passages }
        if listsAlternatives { return isFreeText && !quotesPassages ? .text : .shortAnswers }
        if (column == JobFields.referencesName || listsOneText) && isFreeText { return .text }
        if areJSON { return listsLabels || flagsCategories ? .labelSets : .objects }
        if share({ AnswerNotation.markedResult(in: $0) != nil }) > 0.5 {
            if share({ AnswerNotation.markedResult(in: $0).flatMap { AnswerRule.number.reference($0) } != nil }) >= 0.9 { return .numbers }
            // In Markdown the mark begins a heading, which more lines follow.
            return share({ AnswerNotation.markedResult(in: $0)?.contains(where: \.isNewline) == true }) > 0.5 ? .text : .math
        }
        if share({ $0.contains(#"\boxed"#) }) > 0.5 { return .math }
        return hasEquations ? .calculations : kindOfPlainAnswers
    }

    /// A remark on the other way in which the answers of a recognised kind could be read; nil if there is none.
    func otherReading(than kind: JobKind) -> String? {
        switch kind {
        case .labels where areVectors, .shortAnswers where areVectors, .objects where areVectors:
            return "an answer is right only as a whole; if it has 0 or 1 for each label, add --kind label-sets"
        case .exact where areUnreadAmounts, .shortAnswers where areUnreadAmounts:
            return "an amount is right only as it is written; if a close one is good too, add --kind scores"
        case .exact where areBracketed, .text where areBracketed:
            return "the answers are in brackets but are not JSON, so they are learned as text; for lists or objects, write valid JSON"
        case .labelSets where areVectors:
            return "each answer has 0 or 1 for each label; if it is right only as a whole, add --kind objects"
        case .labels:
            let labels = Set(sample.map { LabelVerifier.key($0.text) })
            if labels.contains("o"), sample.contains(where: { $0.text.hasPrefix("B-") || $0.text.hasPrefix("I-") }) {
                return "each row is labelled on its own; if the rows are the tokens of sentences, save them as CoNLL: a token and its tag "
                    + "in each line, and an empty line after each sentence"
            }
            if isNamedLikeScores, share({ number(in: $0) != nil }) > 0.5, let gap = labels.intersection(MissingValues.words).min() {
                return "'\(gap.shown)' counts as a label; if it marks a missing score, empty those cells or add --kind scores"
            }
            if let mark = Self.unlabelledMarks.first(where: { mark in share { $0.lowercased() == mark } > 0.5 }) {
                return "'\(mark)' counts as a label; if it marks rows without one, empty those cells, and the model labels them itself"
            }
            let joined = labels.filter { Self.parts(of: $0).count > 1 && Self.parts(of: $0).allSatisfy { labels.contains($0) } }
            return joined.min().map { "'\($0.shown)' counts as one label; if a cell may hold several labels, add --kind label-sets" }
        case .labelSets where columns.answers == nil:
            let other = areJSON ? "if the order counts, add --kind objects" : "if a cell is one label, add --kind labels"
            let blanks = answers.count < rows.count ? "; an empty cell is an unknown answer, so write [] for no label" : ""
            return "each answer is a set of labels in any order; " + other + blanks
        case .labelSets where answers.count < rows.count:
            return "a row whose label columns are all empty has an unknown answer; if it has no label, write 0 in one of them"
        case .scores: return "a score counts by its distance from the answer; if only an equal number is right, add --kind numbers"
        case .calculations: return "the model writes an expression, and its value is the response; for the value alone, add --kind numbers"
        case .exact: return "case, accents, signs and zeros count in the answers; if they should not, add --kind short-answers"
        case .numbers: return otherReadingOfNumbers
        case .text where medianWords < Self.wordsOfProse:
            return "responses count by their overlap with the answers; if only an equal one is right, add --kind exact"
        case .shortAnswers where quotesPassages:
            guard answers.count < rows.count else { return nil }
            return "an empty answer counts as unknown; if it means that the passage has no answer, add --kind passages"
        case .shortAnswers where medianWords >= 3:
            return "only a response with the words of the answer is right; if the answers are free text, add --kind text"
        default: return nil
        }
    }

    /// The kind of answers that have no structure and no marked result.
    private var kindOfPlainAnswers: JobKind {
        let isNumeric = share { number(in: $0) != nil } >= 0.9
        let areOfSpreadsheet = share(AnswerNotation.isSpreadsheetFormula) > 0.5
        if !areOfSpreadsheet && joinsLabels(isNumeric: isNumeric) { return .labelSets }
        let isNamed = JobColumns.labelNames.contains(column) || column == "labels" || name.isLabel && !isNumeric
        let mayBeLabels = columns.solution == nil || !isNumeric
        let isClosed = mayBeLabels && areLabels(answers.map(\.text), isNumeric: isNumeric, isNamed: isNamed)
        if isNumeric && areCodes { return isClosed ? .labels : .exact }
        if isNumeric && columns.solution == nil && areScores(mayBeLabels: isClosed) { return .scores }
        if isClosed { return .labels }
        if isNumeric && share({ $0.wholeMatch(of: /0[0-9]+/) != nil }) == 0 { return .numbers }
        if areOfSpreadsheet || respellsPrompts { return .exact }
        let isText = isFreeText && !quotesPassages
        if medianWords < Self.wordsOfProse, case let marked = share(AnswerNotation.looksLikeFormula), marked > (isText ? 0.5 : 0.1),
            2 * share(AnswerNotation.isFormula) > marked
        {
            return .math
        }
        if isText || callsToolsEarlier { return .text }
        // The verifier of short answers ignores most signs.
        return share(AnswerNotation.isSymbolic) > 0.1 && !quotesPassages ? .exact : .shortAnswers
    }

    private func share(_ test: (String) -> Bool) -> Double { shareOfRows { test($0.text) } }

    private func shareOfRows(_ test: (Answer) -> Bool) -> Double { sample.share(test) }

    /// The last message before an answer.
    private func question(of answer: Answer) -> String { columns.readableQuestion(in: answer.row)?.turns.last?.text ?? "" }

    // MARK: - Structured answers

    private var areBracketed: Bool { share(AnswerNotation.looksLikeJSON) > 0.9 }

    /// Whether the answers are meant as JSON, so that the few that cannot be parsed are faults of their rows.
    private var areJSON: Bool { areBracketed && share(AnswerNotation.isJSON) > 0.5 }

    private static func hasChoices(_ row: JobFields) -> Bool {
        ((try? TaskRow.choices(in: row.members, fields: RowFields(), verifier: AnswerVerifier(.choice))) ?? nil) != nil
    }

    private var callsTools: Bool {
        sample.contains { answer in
            let offersTools = answer.row["tools"] != nil || answer.row["functions"] != nil
            return ToolCall.response(stated: answer.value, offersTools: offersTools) != nil
        }
    }

    private var callsToolsEarlier: Bool {
        sample.contains { answer in columns.readableQuestion(in: answer.row)?.turns.contains { !$0.calls.isEmpty } == true }
    }

    /// Whether the answers are tags with spaces between them: IOB tags, or others that mark entities and are one for each word.
    private var areTags: Bool {
        func isTag(_ word: String) -> Bool { word == "O" || ["B-", "I-", "E-", "S-", "L-", "U-"].contains(String(word.prefix(2))) }
        func tags(in text: String) -> [String] { text.split(separator: " ").map { String($0) } }
        guard share({ $0.contains(" ") }) > 0.5 else { return false }
        if share({ tags(in: $0).allSatisfy(isTag) }) > 0.9 { return true }
        guard shareOfRows({ tags(in: $0.text).count == IndexedText(question(of: $0)).tokenRanges.count }) > 0.9 else { return false }
        let rows: [[String]] = sample.map { tags(in: $0.text) }
        guard let spelling = TagSpelling(rows, checksOrder: false), !areVectors else { return false }
        // A sorted list also has a number for each word, but no tag that most words share.
        let usual: [String] = rows.joined().map(spelling.usual)
        return 3 * usual.count(where: { $0 == "O" }) >= usual.count && usual.contains { $0.hasPrefix("B-") }
    }

    /// Whether the answers are spans with members that only a labelling tool needs, such as ids, so that no response could equal them.
    private var areAnnotatedSpans: Bool {
        var others: Set<String> = []
        for answer in sample.prefix(200) {
            guard case .array(let spans) = answer.value.spelled else { return false }
            guard case .object(let members)? = spans.first else { continue }
            guard let read = EntityAnswer("[\(spans[0].text)]"), read.entities.first?.start != nil else { return false }
            others.formUnion(members.keys.filter { read.role(of: $0, at: 0) == nil && members[$0] != .null })
        }
        return !others.isEmpty && others.map { ColumnName($0) }.allSatisfy { $0.describesRow || $0.isScore || $0.words.contains("token") }
    }

    /// Whether each answer lists alternatives, as in SQuAD and TriviaQA.
    private var listsAlternatives: Bool {
        ["answer", "answers"].contains(column)
            && answers.allSatisfy { answer in
                if case .string = answer.value { return false }
                if case .object(let members) = answer.value, members["aliases"] == nil, members["text"] == nil { return false }
                return RightAnswers.all(in: answer.value).allSatisfy { if case .string = $0 { true } else { false } }
            }
    }

    /// Whether each answer is a list with one text, as in data sets whose test rows have several references.
    private var listsOneText: Bool {
        answers.allSatisfy { answer in
            guard let texts = answer.value.elements, texts.count == 1, case .string = texts[0] else { return false }
            return true
        }
    }

    /// Whether nearly all answers are parts of their rows' passages.
    private var quotesPassages: Bool {
        let quoting = shareOfRows { answer in
            guard let passage = answer.row.passage, columns.prompt.count != 1 else { return false }
            guard let text = TextVerifier.alternatives(in: answer.value.spelled).first else { return true }
            return passage.contains(text)
        }
        return quoting >= AnswerCodec.leastLocatedShare
    }

    /// Whether questions on passages have answers that short answers cannot state: none at all, or spans with their offsets.
    private var needsPassageVerifier: Bool {
        guard shareOfRows({ $0.row.passage != nil }) > 0.9 else { return false }
        let isNamed = ["answer", "answers"].contains(column)
        if rows.contains(where: { $0.isImpossible == true }) { return isNamed || quotesPassages }
        guard isNamed else { return false }
        if listsAlternatives { return answers.contains { RightAnswers.all(in: $0.value).isEmpty } }
        return share { $0.contains("answer_start") } > 0.1
    }

    // MARK: - Labels

    /// Whether texts come from a fixed set, so that a new row is unlikely to need one that was not seen.
    private func areLabels(_ texts: [String], isNumeric: Bool, isNamed: Bool) -> Bool {
        let counts = Dictionary(texts.map { (LabelVerifier.key($0), 1) }, uniquingKeysWith: +)
        // The share of answers that occur once estimates the chance of an unseen one (Good and Turing).
        let unseen = Double(counts.values.count { $0 == 1 }) / Double(max(1, texts.count))
        guard counts.count <= Self.mostLabels, counts.keys.allSatisfy({ $0.count <= 120 }) else { return false }
        // Results of sums repeat too, which does not make them labels.
        return isNamed ? unseen <= 0.3 : unseen <= 0.02 && (!isNumeric || counts.count <= 10 || column == "target")
    }

    private var areVectors: Bool { MultiHotVector.width(of: sample.map(\.value)) != nil }

    private var isNamedLikeSets: Bool { JobColumns.labelNames.contains(column) || Self.setNames.contains(column) }

    /// Whether the items of the sampled answers are sets of labels, and not sequences.
    private func areSets(_ items: [[String]]) -> Bool {
        let all: [String] = items.flatMap { $0 }
        let repeating = items.count { Set($0).count < $0.count }
        guard Set(all).count > 1, 50 * repeating <= items.count, areLabels(all, isNumeric: false, isNamed: isNamedLikeSets) else {
            return false
        }
        if isNamedLikeSets { return true }
        // Numbers and words of the prompt are more often sorted or extracted than assigned.
        let copied = sample.indices.count { index in
            let prompt = question(of: sample[index]).lowercased()
            return items[index].allSatisfy { prompt.contains($0) || !$0.contains(where: \.isLetter) }
        }
        return 10 * copied < 9 * sample.count
    }

    /// Whether the answers are JSON lists of labels, or of a flag for each label.
    private var listsLabels: Bool {
        if areVectors { return isNamedLikeSets }
        let lists: [[JSONNode]] = sample.map { $0.value.elements ?? [$0.value] }
        let items: [[String]] = lists.map { list in list.map { LabelVerifier.key($0.anything) } }
        return !items.joined().contains(where: AnswerNotation.isJSON) && areSets(items)
    }

    /// Whether the answers are spaCy's `cats`: objects with a flag for each label.
    private var flagsCategories: Bool {
        column == "cats"
            && sample.allSatisfy { answer in
                guard case .object(let members) = answer.value.spelled else { return false }
                return members.values.allSatisfy { Flag($0) != nil }
            }
    }

    /// Whether cells hold several labels with a separator between them.
    private func joinsLabels(isNumeric: Bool) -> Bool {
        let cells: [[String]] = sample.map { Self.parts(of: $0.text) }
        let joined = cells.filter { $0.count > 1 }
        // `3,5` may be a decimal number.
        guard 50 * joined.count >= cells.count, !isNumeric || joined.contains(where: { $0.count > 2 }) else { return false }
        // The brackets of `[a, b]` would become parts of the labels.
        if share(AnswerNotation.isEnclosed) > 0.9 { return false }
        var places: [String: Set<Int>] = [:]
        for cell in cells {
            for (place, part) in cell.enumerated() { places[part, default: []].insert(cell.count == 1 ? -1 : place) }
        }
        // The end of a name such as `Paris, France`, or of a path in a hierarchy, never stands alone or in another place.
        let movable = joined.count { cell in cell.dropFirst().contains { places[$0, default: []].count > 1 } }
        if Self.setNames.contains(column) && 2 * movable > joined.count && Self.joinsOpenLabels(sample.map(\.text)) { return true }
        let isCombined = Self.setNames.contains(column) && places.count < Set(cells).count
        return (isCombined || 2 * movable > joined.count) && share(Self.isSentence) < 0.5 && !areVectors && areSets(cells)
    }

    /// Whether most cells join a few short labels, of which some are common and many are rare, as the tags of a forum are.
    static func joinsOpenLabels(_ texts: [String]) -> Bool {
        let cells: [[String]] = texts.map(parts)
        let labels: [String] = cells.flatMap { $0 }
        guard cells.share({ 2...8 ~= $0.count }) > 0.5, labels.share({ $0.count <= 40 }) >= 0.95, texts.share(isSentence) < 0.5 else {
            return false
        }
        return 2 * labels.tally.values.count { $0 == 1 } <= labels.count
    }

    /// The keys of the labels in a cell, in their order.
    private static func parts(of cell: String) -> [String] {
        let sign: Character = LabelSetVerifier.separators.first { cell.contains($0) } ?? ","
        return cell.split(separator: sign).map { LabelVerifier.key(String($0)) }.filter { !$0.isEmpty }
    }

    // MARK: - Numbers

    /// The number that an answer is, in canonical form.
    private func number(in text: String) -> String? {
        var bare = text[...]
        if let first = bare.first, "$€£".contains(first) { bare.removeFirst() }
        if let last = bare.last, "%€".contains(last) { bare.removeLast() }
        return ExactNumber((isNamedLikeScores ? numbers.ofScores : numbers).plain(String(bare).withoutOuterSpace, mayList: false))?.text
    }

    private var isNamedLikeScores: Bool { name.isScore }

    /// Whether the numbers are amounts to be estimated, such as prices, and not stated in the prompts.
    private var areAmounts: Bool {
        let isResult = name.isResponse || column == "result" || name.words.contains("expected") || RowFields.mayEndInReply(column)
        let hasCurrency = share { $0.contains(where: "$€£".contains) } > 0.5
        // A prompt of many columns is a row of a table.
        guard name.isAmount || !isResult && (hasCurrency || columns.prompt.count > 2) else { return false }
        let stated = sample.prefix(200).share { answer in
            guard let value = number(in: answer.text).flatMap({ Double($0) }) else { return false }
            let parts = question(of: answer).split { !$0.isNumber && $0 != "." && $0 != "," }
            return parts.contains { number(in: String($0.reversed().drop { !$0.isNumber }.reversed())).flatMap { Double($0) } == value }
        }
        return stated < 0.5 && !areComputed(fromWords: columns.prompt.count > 1 ? Self.wordsOfProblem : 1)
    }

    /// Whether the answers are amounts with units, such as `12.50 EUR`.
    private var areUnreadAmounts: Bool { name.isAmount && share { $0.contains(where: \.isNumber) } >= 0.9 }

    private var promptsHaveNumbers: Bool { shareOfRows { question(of: $0).contains(where: \.isNumber) } > 0.5 }

    /// Whether the spelling of numbers has a meaning, as in telephone numbers, or in the versions 3.1 and 3.10.
    private var areCodes: Bool {
        if isNamedLikeScores || name.isAmount { return false }
        if share({ $0.hasPrefix("+") && $0.count > 7 && !$0.contains(".") }) > 0.1 { return true }
        let decimals = Set(sample.map(\.text).filter { $0.contains(".") })
        return share { !$0.hasSuffix("0") && decimals.contains($0 + "0") } > 0.05
    }

    /// Whether numbers are points on a scale, and neither results nor the ids of classes.
    private func areScores(mayBeLabels: Bool) -> Bool {
        let values: [Double] = sample.compactMap { number(in: $0.text) }.compactMap { Double($0) }
        let isFine = Set(values).count > 10
        if isNamedLikeScores { return isFine || !mayBeLabels }
        if isFine && !name.isLabel && (name.isAmount || !mayBeLabels) && areAmounts { return true }
        let fractions = values.count { $0 != $0.rounded() }
        guard isFine, 3 * fractions > values.count, !["answer", "final_answer", "result"].contains(column) else { return false }
        let isUsual = ["label", "labels", "target", "sentiment"].contains(column)
        if isUsual, let range = ScoreForm.ordinaryRange(of: values), range.lowerBound >= -10, range.upperBound <= 10 { return true }
        return !mayBeLabels && !promptsHaveNumbers
    }

    /// Whether most of the rows' equations can be computed.
    private var hasEquations: Bool {
        let name = columns.solution ?? column
        guard JobColumns.equationNames.contains(JobColumns.key(name)) else {
            if columns.solution == nil { return false }
            return ColumnTable(rows: rows).holdsExpressions(name) { columns.result(ofExpressionIn: name, of: $0) }
        }
        let equations = rows.compactMap { $0.solution(in: name) }.prefix(200)
        let computed = equations.count { CalculationVerifier.value(of: $0) != nil }
        return 2 * computed > equations.count
    }

    /// Whether most prompts are sentences whose numbers give the answer by arithmetic.
    private var areWordProblems: Bool { areComputed(fromWords: Self.wordsOfProblem) }

    /// Whether most prompts have at least so many words, and numbers that give the answer by arithmetic.
    private func areComputed(fromWords fewest: Int) -> Bool {
        let search = ExpressionSearch(like: [])
        let first = sample.prefix(20)
        let solved = first.count { answer in
            let prompt = question(of: answer)
            guard Self.words(in: prompt) >= fewest, let result = number(in: answer.text) else { return false }
            return !search.expressions(of: writtenNumbers(in: prompt), withValue: result, most: 2, beforeEachSet: {}).isEmpty
        }
        return 2 * solved > first.count
    }

    private var otherReadingOfNumbers: String? {
        guard columns.solution == nil, share({ number(in: $0) != nil }) >= 0.9 else { return nil }
        var remarks: [String] = []
        for answer in sample where remarks.isEmpty {
            guard let plain = number(in: answer.text), plain != LabelVerifier.key(answer.text) else { continue }
            remarks.append("answers such as '\(answer.text.shown)' are learned as plain numbers; to keep their spelling, add --kind exact")
        }
        if !promptsHaveNumbers { remarks.append("only an equal number is right; if a close one is good too, add --kind scores") }
        if areWordProblems { remarks.append("to let the model teach itself equations that give these answers, add --kind calculations") }
        return remarks.isEmpty ? nil : remarks.joined(separator: "; ")
    }

    // MARK: - Texts

    /// Whether the answers differ from their prompts only in case, accents, spacing or punctuation, which short answers ignore.
    private var respellsPrompts: Bool {
        func letters(_ text: String) -> [Unicode.Scalar] {
            let scalars = Array(String(text.prefix(400)).lowercased().decomposedStringWithCanonicalMapping.unicodeScalars)
            return scalars.filter { $0.properties.generalCategory != .nonspacingMark && (Character($0).isLetter || Character($0).isNumber) }
        }
        return shareOfRows { letters($0.text).prefix(200) == letters(question(of: $0)).prefix(200) } > 0.8
    }

    private var isFreeText: Bool {
        let counts = wordCounts
        if counts.isEmpty { return false }
        let median = counts[counts.count / 2]
        if median >= 5 || counts[3 * counts.count / 4] >= 8 { return true }
        return median >= 3 && (Self.textNames.contains(column) || share(Self.isSentence) >= 0.5)
    }

    private var medianWords: Int { wordCounts.dropFirst(sample.count / 2).first ?? 0 }

    /// The number of words of each sampled answer, in ascending order.
    private var wordCounts: [Int] { sample.map { Self.words(in: TextVerifier.alternatives(in: $0.value).first ?? "") }.sorted() }

    static func isSentence(_ text: String) -> Bool { text.last.map { sentenceEnds.contains($0) } ?? false }

    /// The number of words with a letter at the beginning of a text, estimated for scripts that put no spaces between them.
    static func words(in text: String) -> Int {
        var count = 0.0
        var isCounted = false
        for scalar in text.unicodeScalars.prefix(400) {
            if let length = unspacedWordLength(of: scalar) {
                count += 1 / length
            } else if scalar.properties.isWhitespace {
                isCounted = false
            } else if !isCounted && scalar.properties.isAlphabetic {
                count += 1
                isCounted = true
            }
        }
        return Int(count.rounded())
    }

    /// The usual number of scalars in a word of a script without spaces; nil for other scripts.
    private static func unspacedWordLength(of scalar: Unicode.Scalar) -> Double? {
        switch scalar.value {
        case 0x3040...0x309F, 0x3400...0x9FFF, 0x20000...0x323AF: 2  // Hiragana, Han
        case 0x0E00...0x109F, 0x1780...0x17FF, 0x30A0...0x30FF: 5  // Thai, Lao, Tibetan, Myanmar, Khmer, Katakana
        default: nil
        }
    }
}

extension JobFields {
    /// The column that lists several right texts.
    static let referencesName = "references"

    static let passageNames: Set = ["context", "passage", "paragraph", "story", "article", "document"]

    /// SQuAD's column that marks a question as unanswerable.
    static let impossibleName = "is_impossible"

    /// Whether the row is marked as unanswerable; nil if it has no such flag.
    var isImpossible: Bool? { self[Self.impossibleName].flatMap { Flag($0)?.isSet } }

    /// The text that the row's question is about; nil if it has none.
    var passage: String? {
        guard let name = members.keys.filter({ Self.passageNames.contains($0.lowercased()) }).min() else { return nil }
        return self[name]?.anything
    }
}
