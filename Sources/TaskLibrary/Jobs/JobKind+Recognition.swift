import Autodidact
import Texts

extension JobKind {
    /// The most labels of a fixed set.
    private static let mostLabels = 1_000
    /// The median number of words from which answers count as free text.
    private static let wordsOfFreeText = 16

    /// Recognises the job from its rows.
    ///
    /// - Parameter admitsFreeText: Whether the user has named a verifier, so that free text counts as short answers.
    /// - Throws: `JobError` if the answers are free text, which no rule can check.
    init(of rows: [JobFields], columns: JobColumns, numbers: NumberStyle, hasDatabase: Bool, admitsFreeText: Bool, file: String)
        throws(JobError)
    {
        let answers = rows.compactMap(columns.readableAnswer), texts = answers.map { $0.value.anything.withoutOuterSpace }
        let column = JobColumns.key(answers.first?.field ?? "")
        func share(_ test: (String) -> Bool) -> Double {
            let sample = texts.prefix(2_000)
            return Double(sample.count(where: test)) / Double(max(1, sample.count))
        }
        func hasChoices(_ row: JobFields) -> Bool {
            ((try? TaskRow.choices(in: row.members, fields: RowFields(), verifier: AnswerVerifier(.choice))) ?? nil) != nil
        }
        let isNumeric = share { ExactNumber(numbers.plain($0.replacing(/^[$€£]\s?|\s?[%€]$/, with: ""), mayList: false)) != nil } >= 0.9
        // A list under one of these names holds alternatives, as in SQuAD and TriviaQA.
        let listsAlternatives =
            ["answer", "answers"].contains(column)
            && answers.allSatisfy { answer in
                if case .string = answer.value { return false }
                if case .object(let members) = answer.value, members["aliases"] == nil, members["text"] == nil { return false }
                return RightAnswers.all(in: answer.value).allSatisfy { if case .string = $0 { true } else { false } }
            }
        let callsTools = rows.prefix(2_000).contains { row in
            let offersTools = row["tools"] ?? row["functions"] != nil
            return columns.readableAnswer(in: row).flatMap { ToolCall.response(stated: $0.value, offersTools: offersTools) } != nil
        }
        if callsTools && !hasDatabase {
            self = .toolCalls
        } else if hasDatabase || JobColumns.queryNames.contains(column) && share({ $0.lowercased().contains("select ") }) > 0.5 {
            self = .queries
        } else if rows.contains(where: JobColumns.hasTests) {
            self = .programs
        } else if rows.prefix(20).contains(where: hasChoices) {
            self = .choices
        } else if listsAlternatives {
            self = .shortAnswers
        } else if share({ $0.hasPrefix("{") && $0.hasSuffix("}") || $0.hasPrefix("[") && $0.hasSuffix("]") || $0.hasPrefix("```json") })
            > 0.9
        {
            self = .objects
        } else if share({ $0.contains("####") }) > 0.5 {
            self =
                share { text in text.ranges(of: "####").last.flatMap { AnswerRule.number.reference(String(text[$0.upperBound...])) } != nil
                }
                    >= 0.9 ? .numbers : .math
        } else if share({ $0.contains(#"\boxed"#) }) > 0.5 {
            self = .math
        } else if columns.solution == nil || !isNumeric, Self.areLabels(texts, isNumeric: isNumeric, column: column) {
            self = .labels
        } else if isNumeric && share({ $0.wholeMatch(of: /0[0-9]+/) != nil }) == 0 {
            self = .numbers
        } else if share({ $0.contains(/\\[a-z]{2,}|\^/) }) > 0.1 {
            self = .math
        } else {
            let words = texts.map { $0.split(whereSeparator: \.isWhitespace).count }.sorted()
            guard admitsFreeText || words.isEmpty || words[words.count / 2] < Self.wordsOfFreeText else {
                throw JobError(
                    "\(file): the answers in '\(column.shown)' are free text of about \(words[words.count / 2]) words, which no rule can "
                        + "check; name a column of short answers with --answer-field, set their kind with --kind, or let a model judge: "
                        + "--verifier judge:MODEL")
            }
            self = .shortAnswers
        }
    }

    /// Whether answers come from a fixed set, so that a new row is unlikely to need one that was not seen.
    private static func areLabels(_ answers: [String], isNumeric: Bool, column: String) -> Bool {
        let counts = Dictionary(answers.map { (LabelVerifier.key($0), 1) }, uniquingKeysWith: +)
        let isNamed = JobColumns.labelNames.contains(column) || column == "labels"
        // The share of answers that occur once estimates the chance of an unseen one (Good and Turing).
        let unseen = Double(counts.values.count { $0 == 1 }) / Double(max(1, answers.count))
        guard counts.count <= mostLabels, counts.keys.allSatisfy({ $0.count <= 120 }) else { return false }
        // Results of sums repeat too, which does not make them labels.
        return isNamed ? unseen <= 0.3 : unseen <= 0.02 && (!isNumeric || counts.count <= 10 || column == "target")
    }
}
