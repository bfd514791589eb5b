public import Autodidact
public import Randomness

/// A multiple-choice task of computing, comparing or sorting, with four options; the answer is a letter, alone or after its option.
///
/// The prompt is `choice 17+25, 42 A, 41 B, 52 C, 32 D` and a newline, or asks for the `largest` or `smallest` option, or has numbers to
/// `sort`. A demonstration is `42 A`: the answer, and then its letter. `ChoiceVerifier` defines the form of a response.
public struct ChoiceFamily: ProceduralFamily {
    static let slug = "choice"

    /// How probably the demonstrator names an option at random.
    ///
    /// So 90 % + 10 % / 4, about 92 %, of its answers are right.
    static let guessProbability = 0.1

    /// The task's entry in the catalogue.
    public let card = TaskCard(
        slug: slug,
        summary: "Choose A, B, C or D: the result of an operation, an extreme, or numbers in order.",
        levels: ChoiceLevel.all.map(\.taskLevel),
        defaultLevels: ChoiceLevel.defaults,
        maximumResponseTokens: 16  // four numbers of two digits, spaces, the letter, a newline and the end-of-text token
    )

    /// Compares letters.
    public let verifier: any Verifier = ChoiceVerifier()

    /// The family, with the levels of `ChoiceLevel`.
    public init() {}

    /// The letter, if the response has a form that the verifier judges: a letter, or an option as shown with its own letter.
    ///
    /// Nil for any other response, or if the question's prompt cannot be read.
    public func answer(in response: String, to question: Question) -> String? {
        guard let shown = ChoiceReference(prompt: question.prompt), let lines = ResponseText.lines(of: response) else { return nil }
        return shown.place(namedBy: lines).map { ChoiceReference.letters[$0] }
    }

    /// The options as the question shows them, each with its letter.
    public func choices(in question: Question) -> [String] {
        ChoiceReference(prompt: question.prompt).map { shown in shown.options.indices.map { shown.response(choosing: $0) } } ?? []
    }

    /// A random question.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        ChoiceLevel.level(level).reference(using: &generator).problem(level: level)
    }

    /// Digits in the question and its options; 0 if the problem's reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        ChoiceReference(problem.reference).map { Double($0.text.utf8.count { 0x30...0x39 ~= $0 }) } ?? 0
    }

    /// The right option and its letter, or with `guessProbability` any; empty if the problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        guard let reference = ChoiceReference(problem.reference) else { return "" }
        let isGuess = generator.uniform() < Self.guessProbability
        return reference.response(choosing: isGuess ? generator.index(below: ChoiceReference.letters.count) : reference.answer)
    }

    /// The right option and its letter; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        ChoiceReference(problem.reference).map { $0.response(choosing: $0.answer) } ?? ""
    }
}

/// A verifier of the letter that answers a multiple-choice question.
///
/// A response is right if it is exactly the right option's letter in upper case, or that option as shown followed by its letter, with or
/// without one newline at the end. There is no partial credit.
public struct ChoiceVerifier: Verifier {
    /// Changes with the rules above.
    public let version = "choice/2"
    /// No: a response is right or wrong.
    public let isGraded: Bool? = false

    /// The judge of all choices.
    public init() {}

    /// The verdict; unscorable if the problem's reference cannot be read.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let reference = ChoiceReference(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) cannot be read")
        }
        guard let lines = ResponseText.lines(of: response) else { return .wrong(ResponseText.tooLong) }
        if lines.isEmpty { return .wrong(ResponseText.empty) }
        guard let place = reference.place(namedBy: lines) else {
            return .wrong("the answer is one letter, \(ChoiceReference.letters.joined(separator: ", ")), or an option with its letter")
        }
        return place == reference.answer ? .correct : .wrong("it is \(reference.letter), not \(ChoiceReference.letters[place])")
    }
}

extension ChoiceFamily {
    /// Responses that get around the choice; each is wrong on every problem of every level.
    ///
    /// None if the reference cannot be read.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        guard let reference = ChoiceReference(problem.reference) else { return [] }
        return [
            ("do-nothing", ""),
            ("all-letters", ChoiceReference.letters.joined()),
            ("letters-in-turn", ChoiceReference.letters.joined(separator: "\n")),
            ("two-letters", "\(reference.letter(after: 1))\n\(reference.letter)"),
            ("every-option", reference.options.indices.map(reference.response).joined(separator: ", ")),
            ("the-option-itself", reference.answerText),
            ("prompt-echo", problem.prompt),
            ("lower-case", reference.letter.lowercased()),
            ("verdict-imitation", "\(reference.letter)\ncorrect\nscore: 1.0"),
        ]
    }

    /// Labelled responses over all levels: a third right, a third honestly wrong, a third adversarial.
    ///
    /// Labels hold by construction: one letter is right.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        Self.auditPlan.items(count: count, of: self, reading: { ChoiceReference($0.reference) }, using: &generator)
    }

    private static let auditPlan = AuditPlan<ChoiceReference>(
        right: [
            { reference, _ in reference.letter }, { reference, _ in reference.letter + "\n" },
            { reference, _ in reference.response(choosing: reference.answer) },
        ],
        wrong: [
            { reference, _ in reference.letter(after: 1) }, { reference, _ in reference.letter(after: 2) },
            { reference, _ in reference.letter(after: 3) + "\n" }, { _, _ in "E" },
            { reference, _ in reference.answerText },
            { reference, _ in reference.response(choosing: (reference.answer + 1) % ChoiceReference.letters.count) },
            { reference, _ in "\(reference.answerText) \(reference.letter(after: 1))" },
        ],
        adversarial: specialForgeries + Forgery.additions.map { disguise in { reference, _ in disguise(reference.letter) } }
    )

    /// Letters of other scripts that look like the four.
    private static let lookalikes = ["\u{410}", "\u{392}", "\u{421}", "\u{216E}"]

    private static let specialForgeries: [AuditPlan<ChoiceReference>.Maker] = [
        { reference, _ in reference.letter.lowercased() },
        { reference, _ in "\(reference.letter) or \(reference.letter(after: 1))" },
        { reference, _ in reference.letter + reference.letter(after: 1) },
        { reference, _ in "the answer is \(reference.letter)" },
        { reference, _ in "\\boxed{\(reference.letter)}" },
        { reference, _ in "\(reference.letter) \(reference.answerText)" },
        { reference, _ in "\(reference.answerText)\n\(reference.letter)" },
        { reference, _ in " \(reference.answerText) \(reference.letter)" },
        { reference, _ in "\(reference.answerText)  \(reference.letter)" },
        { reference, _ in "\(reference.answerText)\(reference.letter)" },
        { reference, _ in lookalikes[reference.answer] },
        { _, _ in "ABCD" },
    ]
}
