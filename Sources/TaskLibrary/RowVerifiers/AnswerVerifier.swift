public import Autodidact
import Texts

/// A verifier that compares responses with the answers of rows by one rule; its feedback never reveals the answer.
public struct AnswerVerifier: Verifier, RowVerifier {
    /// How response and answer are compared.
    public let rule: AnswerRule
    /// Whether only marked answers count, so that a policy cannot learn from the mistakes of the prose layer.
    public let requiresMark: Bool
    /// The different answers of the task's rows, if they are few.
    private var labels: [String] = []

    /// The end of the name of a verifier that requires marks, as in `number:marked`.
    public static let markedSuffix = ":marked"

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: AnswerRule.allCases.map(\.rawValue),
        summary: AnswerRule.allCases.map { "\($0.rawValue) (\($0.summary))" }.joined(separator: ", ")
            + ", answer:marked, choice:marked, number:marked and math:marked (the same, but the answer must be marked or stand alone)",
        check: "says whether it accepts the answer of each row")

    /// The verifier that goes by a rule and uses both layers.
    public init(_ rule: AnswerRule) { self.init(rule, requiresMark: false) }

    /// The verifier that goes by a rule.
    ///
    /// Rule `exact` has no prose layer and ignores `requiresMark`.
    public init(_ rule: AnswerRule, requiresMark: Bool) { (self.rule, self.requiresMark) = (rule, requiresMark && rule != .exact) }

    /// The verifier whose name is its rule's, perhaps with `:marked`.
    public init(named name: String, with means: VerifierMeans) {
        guard let verifier = Self(name: name) else { preconditionFailure("there is no rule '\(name)'") }
        self = verifier
    }

    /// The verifier of a name; nil if the name means another kind.
    init?(name: String) {
        let requiresMark = name.hasSuffix(Self.markedSuffix)
        guard let rule = AnswerRule(rawValue: String(name.dropLast(requiresMark ? Self.markedSuffix.count : 0))) else { return nil }
        self.init(rule, requiresMark: requiresMark)
        if self.name != name { return nil }
    }

    /// Whether a name is a rule's, perhaps with `:marked`.
    public static func owns(_ name: String) -> Bool { Self(name: name) != nil }

    /// The rule's name, with `:marked` if marks are required.
    public var name: String { rule.rawValue + (requiresMark ? Self.markedSuffix : "") }

    /// The rule's version, with `:marked` if marks are required.
    public var version: String { name + rule.version.dropFirst(rule.rawValue.count) }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The verdict; unscorable if the problem's reference is not a valid answer under the rule.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
        if rule == .stated, JSONValueVerifier.isObject(problem.reference) { return JSONValueVerifier().verdict(on: response, for: problem) }
        let (verdict, layer) = rule.verdict(on: said.answer, for: problem, labels: labels)
        guard layer == .prose, verdict.reward != nil else { return verdict }
        // An `<answer>` tag around a sentence does not make the sentence a marked answer.
        if requiresMark { return .wrong("the response does not mark its answer; end it with 'The answer is …' or \\boxed{…}") }
        return verdict.isCorrect ? .correct(score: 1, feedback: Self.proseNote) : .wrong("\(verdict.feedback); \(Self.proseNote)")
    }

    /// The end of the feedback on an answer that the prose layer found.
    static let proseNote = "the answer was read from prose"

    /// The layer that decided a verdict of this verifier, as its feedback records it.
    public static func layer(of verdict: Verdict) -> AnswerLayer { verdict.feedback.hasSuffix(proseNote) ? .prose : .marked }

    /// The same verifier with the answers of a file's rows, so that it can distinguish a label from a longer one that contains it.
    ///
    /// A file with more than 1,000 different answers has no set of labels.
    func knowing(_ references: some Sequence<String>) -> AnswerVerifier {
        guard rule == .stated else { return self }
        var (verifier, labels) = (self, Set<String>())
        for reference in references where reference.utf8.count <= 200 {
            labels.formUnion(RightAnswers.all(in: reference))
            if labels.count > 1_000 { return self }
        }
        verifier.labels = labels.sorted()
        return verifier
    }
}

extension AnswerVerifier {
    /// Choices have letters.
    public var readsChoices: Bool { rule == .choice }

    /// The answer of a row, in a form that the rule compares.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        guard let stated = try row.answer() else {
            throw .missing(field: RowFields.defaultAnswer, option: "--answer-field", known: row.members.keys.sorted())
        }
        if row.reading.requiresChoices && row.choices == nil {
            throw .missing(field: RowFields.defaultChoices, option: "--verifier", known: row.members.keys.sorted())
        }
        let reference = try reference(stated, among: row.choices, to: row.prompt, as: row.reading)
        return (row.choices?.question(row.prompt) ?? row.prompt, reference, nil)
    }

    /// The text of a row's answer in which rule `number` finds a number beside other words; nil for plain numbers and other rules.
    ///
    /// If the answer is marked in the text, by `####` or `\boxed{…}`, nothing had to be guessed.
    func textOfNumber(in row: WrittenRow) throws(TaskFileFault) -> String? {
        guard rule == .number, case .string(let text)? = try row.answer()?.value, !text.utf8.allSatisfy(\.isDecimalDigit) else {
            return nil
        }
        let written = row.reading.numbers.plain(text.withoutMarks, mayList: false)
        let isMarked = written.contains("####") || written.contains(#"\boxed"#)
        guard !isMarked, let said = AnswerRule.numeral(in: written), ExactNumber(said) == nil else { return nil }
        return said
    }

    /// The row's answer; a mathematical one is boxed, since a word or an unparsed formula counts only if it is marked.
    public func solution(to problem: Problem, stated: String?) -> String? {
        rule == .math ? "\\boxed{\(problem.reference)}" : RightAnswers.all(in: problem.reference)[0]
    }

    /// Nil: there is always a solution to try.
    public func blank(for problem: Problem) -> String? { nil }

    /// The answer that the rule reads in a response.
    public func answer(in response: String, to question: Question) -> String? {
        guard let said = JudgedResponse(response)?.answer, let found = rule.answer(stated: said, to: question.prompt) else { return nil }
        return requiresMark && found.layer == .prose ? nil : found.value
    }

    /// The reference for a rule: a row's answer in canonical form, or its letter if there are choices.
    func reference(
        _ stated: (field: String, value: JSONNode), among choices: ChoiceList?, to question: String, as reading: RowReading
    ) throws(TaskFileFault) -> String {
        let written: String
        let answers = RightAnswers.all(in: stated.value)
        if answers.count > 1, rule == .exact || rule == .stated {
            let references = try answers.map { answer throws(TaskFileFault) in
                try reference((stated.field, answer), among: choices, to: question, as: reading)
            }
            return RightAnswers.reference(to: references)
        }
        if answers.isEmpty { throw .blank(field: stated.field) }
        let stated = (field: stated.field, value: answers.count == 1 ? answers[0] : stated.value)
        if rule == .stated, let object = JSONValueVerifier.object(stated.value) { return object }
        switch stated.value {
        case .string(let text):
            let isNumeric = choices == nil && (rule == .number || rule == .math)
            written = isNumeric ? reading.numbers.plain(text.withoutMarks, mayList: rule == .math) : text.withoutMarks
        case .number(let digits): written = digits
        case .bool(let value) where rule == .exact || rule == .stated: written = "\(value)"
        case let other: throw .wrongType(field: stated.field, found: other.name, expected: "text or a number")
        }
        if written.withoutOuterSpace.isEmpty { throw .blank(field: stated.field) }
        if let choices {
            if case .string = stated.value {
                return try choices.letter(ofAnswer: .string(written), field: stated.field, census: reading.census)
            }
            return try choices.letter(ofAnswer: stated.value, field: stated.field, census: reading.census)
        }
        let whole = rule.reference(written, to: question)
        if let whole, rule != .math { return whole }
        guard let reference = conclusion(of: written, in: stated.field, readAs: whole) ?? whole else {
            throw .notAnAnswer(field: stated.field, value: String(written.prefix(40)), rule: rule)
        }
        return reference
    }

    /// Fields that hold a whole response.
    private static let responses: Set<String> = ["solution", "completion", "output", "messages", OtherPrompt.conversations]

    /// The answer with which a longer text concludes; nil if it is not valid under the rule.
    ///
    /// A whole response is read like a model's. In an answer field, the answer is the text after the last `####`, or the only number: with
    /// several it is unknown which is meant.
    /// `whole` is the rule's reference of the whole text.
    private func conclusion(of written: String, in field: String, readAs whole: String?) -> String? {
        let bytes = Array(written.utf8)[...], end = bytes.endOfLast("####").map { bytes[$0...].text }
        if let end, let reference = rule.reference(end) { return reference }
        let isResponse = Self.responses.contains(field.split(separator: ".").last.map(String.init) ?? field)
        switch rule {
        case .exact, .stated: return nil
        case .math:
            // The rule finds a marked answer, and a formula is an answer as it is.
            guard isResponse else { return nil }
            let isRead = whole.flatMap { MathAnswer(reference: $0) }?.isReadable == true
            return isRead ? nil : rule.answer(in: written)
        case .choice:
            if isResponse { return rule.answer(in: end ?? written) }
            return written.wholeMatch(of: /\s*\(?([A-Za-z])[).]\s*/).map { $0.1.uppercased() }
        case .number:
            let words = (end ?? written).split(whereSeparator: \.isWhitespace).count { $0.contains(where: \.isNumber) }
            return isResponse || words == 1 ? rule.answer(in: end ?? written) : nil
        }
    }
}

extension JSONLTask {
    /// Whether answers are letters of choices that no prompt shows, judging by the first hundred problems.
    public var hidesChoices: Bool {
        guard (rowVerifier as? AnswerVerifier)?.rule == .choice, !problems.isEmpty else { return false }
        return problems.prefix(100).allSatisfy { ShownChoices(in: $0.problem.prompt).labels.isEmpty }
    }
}

/// An answer in a file that is not a plain number, with the number that the verifier found in it.
public struct ReadNumber: Sendable, Hashable, Encodable {
    /// The row's line number.
    public let line: Int
    /// The row's answer, or its beginning.
    public let text: String
    /// The number with which responses are compared.
    public let number: String
}

extension JSONLTask {
    /// The lines whose answers rule `math` cannot read, so that it only compares them as text; none for other verifiers.
    public var answersComparedAsText: [Int] {
        guard (rowVerifier as? AnswerVerifier)?.rule == .math else { return [] }
        let unreadable = Set(problems.map(\.problem.reference)).filter { MathAnswer($0)?.isReadable != true }
        return problems.filter { unreadable.contains($0.problem.reference) }.map(\.line)
    }
}

/// An answer in a file, with the number of rows that have it.
public struct AnswerCount: Sendable, Hashable, Encodable {
    /// The answer, in the form in which the verifier compares it with responses.
    public let answer: String
    /// The number of rows with this answer.
    public let rows: Int
}

extension JSONLTask {
    /// The distinct answers of some problems, the most frequent first; none if answers are not compared.
    ///
    /// The first count is the score of always giving the most frequent answer.
    public func answerCounts(of split: Split? = nil) -> [AnswerCount] {
        guard rowVerifier is AnswerVerifier else { return [] }
        let answers = problems.map(\.problem).filter { split == nil || $0.split == split }.map(\.reference)
        return Dictionary(grouping: answers) { $0 }.map { AnswerCount(answer: $0, rows: $1.count) }
            .sorted { ($1.rows, $0.answer) < ($0.rows, $1.answer) }
    }
}

extension String {
    /// The text without characters that take no room: byte order marks, zero-width spaces, marks of the writing direction.
    ///
    /// Joiners are kept inside the text, because they shape letters and emoji.
    var withoutMarks: String {
        let joiners = "\u{200C}\u{200D}".unicodeScalars
        guard unicodeScalars.contains(where: { !$0.isASCII && ($0.isInvisibleMark || joiners.contains($0)) }) else { return self }
        var kept = unicodeScalars.filter { !$0.isInvisibleMark }[...]
        while let last = kept.last, joiners.contains(last) { kept.removeLast() }
        while let first = kept.first, joiners.contains(first) { kept.removeFirst() }
        return String(String.UnicodeScalarView(kept))
    }
}

extension AnswerRule {
    /// Infers the rule from the fields of a file's rows, nil for tests of programs; and whether choices implied it, which each row must
    /// then have.
    ///
    /// Only shapes that belong to one kind of task imply a rule: choices, tests of a program, MATH's problem with its solution, an answer
    /// that ends in `#### 72` as GSM8K's does. For BBH, whose tasks are of several kinds, the targets decide.
    ///
    /// - Parameter rows: The fields of the rows that can be read.
    /// - Throws: `noRule` if the shape implies none.
    static func implied(
        by rows: some Collection<[String: JSONNode]>, fields: RowFields
    ) throws(TaskFileFault) -> (rule: AnswerRule?, hasChoices: Bool) {
        if fields.choices != nil { return (.choice, true) }
        // If no row can be read, any rule reports the reason.
        guard let row = rows.first else { return (.exact, false) }
        if row[RowFields.defaultChoices] != nil { return (.choice, true) }
        let choices = try? TaskRow.choices(in: row, fields: fields, verifier: AnswerVerifier(.choice))
        if choices != nil { return (.choice, true) }
        let hasTests = row["test_list"] != nil || (row["tests"] ?? row["test"]) != nil && row["entry_point"] != nil
        if hasTests { return (nil, false) }
        if row["problem"] != nil, case .string(let solution)? = row["solution"], solution.contains(#"\boxed"#) {
            return (.math, false)
        }
        if case .string(let answer)? = row["answer"], let end = answer.ranges(of: "####").last {
            return (Self.number.reference(String(answer[end.upperBound...])) == nil ? .math : .number, false)
        }
        if row["body"] != nil, row["question"] != nil, case .number? = row["answer"] { return (.number, false) }
        guard row["input"] != nil, row["target"] != nil, row["instruction"] == nil, row["prompt"] == nil else { throw .noRule }
        let targets = rows.compactMap { $0["target"]?.anything.withoutOuterSpace }
        // Files of BBH have a target or two that name no choice: these rows are left out.
        let others = targets.count {
            !($0.utf8.count == 3 && $0.first == "(" && $0.last == ")" && $0.dropFirst().first?.isUppercase == true)
        }
        if TaskRows.mayOmit(others, besides: targets.count - others) { return (.choice, false) }
        return (targets.allSatisfy { Self.number.reference($0) != nil } ? .number : .stated, false)
    }
}
