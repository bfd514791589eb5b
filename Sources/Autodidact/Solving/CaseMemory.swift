import Texts

/// A memory of solved questions, retrieved by word overlap and shown as examples before similar questions.
///
/// Its cases are the examples of a `Notebook`; a server keeps its own memory on disk (`MemoryEntry`).
///
/// ```swift
/// var memory = CaseMemory()
/// memory.keep(CaseMemory.Case(question: "Where is the spare key?", answer: "In the blue tin."))
/// let means = SolvingMeans(policy, tokens: 500, options: SamplingOptions(maximumTokens: 64), key: seed)
/// let asked = [Question(asking: "Where is the spare key of the shed?")]
/// print(try await Recall(from: memory).solutions(to: asked, with: means)[0].response)
/// ```
public struct CaseMemory: Sendable {
    /// A question with a right answer.
    public struct Case: Sendable, Hashable, Codable {
        /// The question.
        public let question: String
        /// The right answer.
        public let answer: String

        /// A question with its answer.
        public init(question: String, answer: String) { (self.question, self.answer) = (question, answer) }

        /// The question and the answer of an example.
        package init(_ example: Note) { self.init(question: example.topic, answer: example.text) }
    }

    /// The notebook that holds the cases.
    public private(set) var notebook: Notebook

    /// All cases, in the order in which their questions came.
    public var cases: [Case] { notebook.notes(of: .example).map(Case.init) }

    /// The minimum share of words that a shown case has in common with the question; less similar ones cost tokens and can mislead.
    public var leastLikeness: Double {
        get { notebook.leastLikeness }
        set { notebook.leastLikeness = newValue }
    }

    /// A memory of these cases, with a least likeness of 0.5 and the highest limit of tokens.
    public init(_ cases: some Sequence<Case> = []) {
        notebook = Notebook()
        (notebook.leastLikeness, notebook.tokenLimit) = (0.5, CountLimits.items)
        for known in cases { keep(known) }
    }

    /// A memory of a notebook's examples, within its limit of tokens.
    public init(notebook: Notebook) { self.notebook = notebook }

    /// Stores a case exactly as it is, replacing any earlier case with the same question.
    public mutating func keep(_ new: Case) { notebook.insert(Note(verbatim: new)) }

    /// Stores a case only if showing it helps the model with other questions whose answers are known.
    ///
    /// - Parameter others: The test cases, most similar first; the candidate's own question is excluded.
    /// - Returns: Whether it was kept.
    /// - Throws: Any error of the policy.
    @discardableResult
    public mutating func admit(_ candidate: Case, helpingWith others: [Case], by policy: any Policy) async throws -> Bool {
        try await admit(candidate, helpingWith: others, by: policy) { _ in }
    }

    /// The same, reporting the tokens that the trials read.
    @discardableResult
    package mutating func admit(
        _ candidate: Case, helpingWith others: [Case], by policy: any Policy, spend: (_ tokens: Int) -> Void
    ) async throws -> Bool {
        let strangers = others.filter { $0.question.collapsingSpace != candidate.question.collapsingSpace }
        let trials = try strangers.prefix(ReminderTrial.questions.most).map { other in
            ReminderTrial(
                bare: try policy.prompt(for: other.question), reminded: try policy.prompt(for: other.question, after: [candidate]),
                answer: try policy.turn(saying: other.answer))
        }
        spend(trials.reduce(0) { $0 + $1.bare.tokenCount + $1.reminded.tokenCount })
        guard try await policy.isHelped(in: trials) else { return false }
        keep(candidate)
        return true
    }

    /// The cases whose questions share at least `leastLikeness` of their words with the given one, the most similar and newest first.
    ///
    /// Rare words count more: log(1 + cases / cases with the word).
    public func cases(like question: String, atMost count: Int) -> [Case] {
        notes(for: question, atMost: count).filter { $0.kind == .example }.map(Case.init)
    }

    /// The tokens of a question preceded by similar cases, the most similar last; the bare question if no case is similar or fits.
    ///
    /// - Parameters:
    ///   - count: The maximum number of cases.
    ///   - room: The maximum number of tokens that they may add.
    /// - Throws: The policy's error in encoding a text.
    public func prompt(for question: String, by policy: any Policy, showing count: Int, within room: Int) throws -> [TokenID] {
        let bare = try policy.prompt(for: question)
        var (shown, prompt) = ([Case](), bare)
        for next in cases(like: question, atMost: count) {
            let longer = try policy.prompt(for: question, after: [next] + shown)
            if longer.count - bare.count <= room { (shown, prompt) = ([next] + shown, longer) }
        }
        return prompt
    }

    /// The same for any question and with the notebook's other notes, which are placed as in `Notebook.conversation`.
    fileprivate func prompt(asking question: Question, by policy: any Policy, showing count: Int, within room: Int) throws -> [TokenID] {
        if question.conversation == nil, notebook.notes.allSatisfy({ $0.kind == .example }) {
            return try prompt(for: question.prompt, by: policy, showing: count, within: room)
        }
        let bare = try policy.prompt(asking: question)
        let asked = question.asked
        var (shown, prompt) = ([Note](), bare)
        for next in notes(for: question.lastMessage, atMost: count) {
            let longer = try policy.prompt(of: asked.adding(shown + [next]))
            if longer.count - bare.count <= room { (shown, prompt) = (shown + [next], longer) }
        }
        return prompt
    }

    private func notes(for question: String, atMost count: Int) -> [Note] {
        var searched = notebook
        // At a likeness of 0 a notebook also shows notes that share no word with the question.
        (searched.retrieved, searched.leastLikeness) = (count, max(leastLikeness, .leastNormalMagnitude))
        return searched.notes(for: question)
    }
}

extension Policy {
    /// The tokens of a question after others with their answers, as if these had been asked before.
    fileprivate func prompt(for question: String, after cases: [CaseMemory.Case]) throws -> [TokenID] {
        var tokens: [TokenID] = []
        func ask(_ text: String) throws { tokens += tokens.isEmpty ? try prompt(for: text) : try followUp(to: text, isClosed: true) }
        for known in cases {
            try ask(known.question)
            tokens += try turn(saying: known.answer)
        }
        try ask(question)
        return tokens
    }
}

/// A solver that samples one response after similar cases from a memory, and the other notes of its notebook.
public struct Recall: Solver {
    /// The source of the cases.
    public let memory: CaseMemory
    /// The maximum number of cases shown.
    public let cases: Int

    /// Creates a solver that uses a memory.
    public init(from memory: CaseMemory, showing cases: Int = 4) { (self.memory, self.cases) = (memory, cases) }

    /// Creates a solver that uses a notebook within its limits.
    public init(from notebook: Notebook) { self.init(from: CaseMemory(notebook: notebook), showing: notebook.retrieved) }

    /// `recall`.
    public var name: String { "recall" }

    /// A response to each question; the confidence is the model's own certainty of it.
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        let (policy, response) = (means.policy, means.options.maximumTokens)
        var drafts = try means.begin(questions) { question in
            let bare = try policy.prompt(asking: question), context = policy.contextLength - bare.count
            return try memory.prompt(asking: question, by: policy, showing: cases, within: min(means.tokens, context) - response)
        }
        try await means.write(drafts.indices.map { DraftOrder(place: $0) }, to: &drafts)
        return drafts.map { $0.solution(keeping: 0, confidence: $0.all[0].certainty) }
    }
}

/// A question with a known answer, encoded with and without a reminder.
public struct ReminderTrial: Sendable {
    /// The minimum and maximum number of questions on which a reminder is tested.
    public static let questions = (fewest: 4, most: 8)

    let bare: ScoredSequence
    let reminded: ScoredSequence

    /// The tokens of the question without the reminder and with it, and those of its answer.
    public init(bare: [TokenID], reminded: [TokenID], answer: [TokenID]) {
        self.bare = ScoredSequence(context: bare, targets: answer)
        self.reminded = ScoredSequence(context: reminded, targets: answer)
    }
}

extension Policy {
    /// Whether a reminder makes known answers more probable: the mean gain in their token logprobs must exceed one standard error.
    ///
    /// Memories use this rule to admit entries as examples for other questions. Trials that do not fit into the context are skipped, and
    /// the result is false with fewer trials than `ReminderTrial.questions` requires.
    /// - Throws: Any error of the policy.
    public func isHelped(in trials: [ReminderTrial]) async throws -> Bool {
        var gains: [Double] = []
        for trial in trials where max(trial.bare.tokenCount, trial.reminded.tokenCount) <= contextLength {
            let logprobs = try await logprobs(of: [trial.bare, trial.reminded])
            gains.append((logprobs[1].sum - logprobs[0].sum) / Double(max(1, trial.bare.targets.count)))
        }
        guard gains.count >= ReminderTrial.questions.fewest else { return false }
        let count = Double(gains.count), mean = gains.reduce(0, +) / count
        let variance = gains.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / (count - 1)
        return mean > (variance / count).squareRoot()
    }
}

extension Question {
    /// The text of its last message, by which a memory files it.
    package var lastMessage: String { conversation?.turns.last?.text ?? prompt }
}
