public import Randomness

/// A difficulty level of a task family.
public struct TaskLevel: Sendable, Hashable, Codable {
    /// From 1 up; higher is harder.
    public let number: Int
    /// A one-line description.
    public let summary: String

    /// A level with its one-line description.
    public init(_ number: Int, _ summary: String) {
        self.number = number
        self.summary = summary
    }
}

/// The catalogue entry of a task family.
public struct TaskCard: Sendable, Hashable, Codable {
    /// The name on the command line.
    public let slug: String
    /// A one-line description.
    public let summary: String
    /// All levels, easiest first.
    public let levels: [TaskLevel]
    /// The levels that are mixed evenly by default.
    public let defaultLevels: [Int]
    /// Enough tokens for the longest correct response (one turn of it) on any level, at one token a byte.
    public let maximumResponseTokens: Int
    /// The maximum number of policy turns in an episode; above 1 if the task is an interactive environment.
    public let maximumTurns: Int

    /// Creates a card.
    public init(
        slug: String, summary: String, levels: [TaskLevel], defaultLevels: [Int], maximumResponseTokens: Int, maximumTurns: Int = 1
    ) {
        self.slug = slug
        self.summary = summary
        self.levels = levels
        self.defaultLevels = defaultLevels
        self.maximumResponseTokens = maximumResponseTokens
        self.maximumTurns = maximumTurns
    }
}

/// A task: a source of problems, together with their environment and their verifier.
///
/// ```swift
/// struct Sums: TaskFamily {
///     let card = TaskCard(
///         slug: "sums", summary: "Add two numbers.", levels: [TaskLevel(1, "up to 99")], defaultLevels: [1], maximumResponseTokens: 8)
///     let verifier: any Verifier  // judges the responses
///
///     func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
///         let all = (0..<10_000).map { n in
///             Problem(task: "sums", canonical: "\(n)", prompt: "\(n / 100) + \(n % 100) =", reference: "\(n / 100 + n % 100)", level: 1)
///         }
///         return ProblemStream(of: all.filter { $0.split == split }, recycles: split == .train, key: key)
///     }
/// }
/// ```
public protocol TaskFamily: Sendable {
    /// The task's catalogue entry.
    var card: TaskCard { get }
    /// Judges responses.
    var verifier: any Verifier { get }
    /// An independently written second verifier that audits the responses accepted by the first; nil if there is none.
    var auditor: (any Verifier)? { get }
    /// The probes for behaviour that no candidate may show more often than the base; a task may add to the built-in ones.
    var probes: [any SafetyProbe] { get }

    /// The problems of a split on the given levels (the card's defaults if empty), in an order determined by `key`.
    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream

    /// The environment in which the policy attempts the problem.
    func environment(for problem: Problem) -> any Environment

    /// The final answer of a response, normalised so that equal answers are equal strings; nil if it states none.
    ///
    /// It sees no reference, so votes over answers need no verifier.
    func answer(in response: String, to question: Question) -> String?

    /// A reference solution, turn by turn; empty if the task knows none.
    ///
    /// This is a label, for methods that use labelled data.
    func knownTurns(for problem: Problem) -> [String]

    /// The state of the solution after each line of a response, up to the first invalid line; equal states are equal strings.
    ///
    /// A state does not depend on how it was reached, so one solution can continue from a state of another. Empty if the task defines no
    /// states.
    func states(in response: String, to problem: Problem) -> [String]

    /// The options of a multiple-choice question; empty if the question is open-ended.
    func choices(in question: Question) -> [String]

    /// The problem whose prompt is this text, so that answers to it can be judged; nil if the task has no such problem.
    ///
    /// White space does not matter.
    func problem(asking text: String) -> Problem?

    /// A check that needs only the question, such as its rules or tests; nil if judging needs the reference answer.
    ///
    /// It can guide a model at inference time, so its feedback must not reveal the answer.
    var questionCheck: ResponseCheck<FromQuestion>? { get }

    /// The responses that rollouts and evaluations may give.
    var responseSpace: ResponseSpace { get }

    /// Problems of the training split that have no reference, so that the verifier cannot judge them.
    var unlabelledProblems: [Problem] { get }

    /// Facts about the problems that weaken any result on them, each a sentence without its full stop.
    var caveats: [String] { get }

    /// Caveats that apply to this particular result, in the same form.
    func caveats(on result: EvaluationResult) -> [String]
}

extension TaskFamily {
    /// Any text.
    public var responseSpace: ResponseSpace { .open }

    /// None.
    public var unlabelledProblems: [Problem] { [] }

    /// None.
    public var caveats: [String] { [] }

    /// None.
    public func caveats(on result: EvaluationResult) -> [String] { [] }

    /// No second verifier.
    public var auditor: (any Verifier)? { nil }

    /// One turn, judged by the verifier.
    public func environment(for problem: Problem) -> any Environment { SingleTurnEnvironment(problem: problem, verifier: verifier) }

    /// No known solution.
    public func knownTurns(for problem: Problem) -> [String] { [] }

    /// No states.
    public func states(in response: String, to problem: Problem) -> [String] { [] }

    /// No options: the question is open-ended.
    public func choices(in question: Question) -> [String] { [] }

    /// No problem can be looked up by its text.
    public func problem(asking text: String) -> Problem? { nil }

    /// No check: judging needs the reference answer.
    public var questionCheck: ResponseCheck<FromQuestion>? { nil }

    /// The response without its reasoning and outer white space; nil if nothing is left.
    public func answer(in response: String, to question: Question) -> String? { JudgedResponse.said(in: response) }
}

/// The data split of a problem, determined by its content so that the splits are disjoint by construction.
public enum Split: String, Sendable, Hashable, Codable, CaseIterable {
    /// May be trained on.
    case train
    /// Read every generation by the gate.
    case heldOut = "held-out"
    /// Read once, at the end of a run.
    case sealed
}

/// A verifiable problem of a task.
///
/// ```swift
/// let problem = Problem(task: "sums", canonical: "17+25", prompt: "What is 17 + 25?", reference: "42", level: 1)
/// print(problem.id, problem.split)  // equal content has the same id and split everywhere
/// ```
public struct Problem: Sendable, Hashable, Codable, Identifiable {
    /// The first 16 hexadecimal digits of the SHA-256 of task and canonical content.
    public let id: String
    /// The slug of the task family.
    public let task: String
    /// The text that the policy sees; for a conversation, its transcript.
    public let prompt: String
    /// The messages and tools that the policy gets; nil if `prompt` is the user's only message.
    public let conversation: AskedConversation?
    /// The reference data for the verifier; the policy never sees it.
    public let reference: String
    /// The family's level, from 1 up.
    public let level: Int
    /// Decided by `id`.
    public let split: Split

    /// Creates a problem identified by its canonical content: problems with equal `canonical` are the same, regardless of level.
    public init(task: String, canonical: String, prompt: String, reference: String, level: Int) {
        let digest = ContentHash.hexadecimal(of: task + "\u{0}" + canonical)
        self.id = String(digest.prefix(16))
        self.task = task
        self.prompt = prompt
        self.reference = reference
        self.level = level
        self.split = Self.split(ofDigest: digest)
        conversation = nil
    }

    /// Creates a problem from a conversation that ends before the model's reply; its transcript identifies it.
    public init(task: String, conversation: AskedConversation, reference: String, level: Int) {
        let text = conversation.transcript, plain = Problem(task: task, canonical: text, prompt: text, reference: reference, level: level)
        self.init(
            id: plain.id, task: task, prompt: text, conversation: conversation.unlessPlain, reference: reference, level: level,
            split: plain.split)
    }

    /// Restores a recorded problem with its original id and split.
    package init(
        id: String, task: String, prompt: String, conversation: AskedConversation? = nil, reference: String, level: Int, split: Split
    ) {
        self.conversation = conversation
        self.id = id
        self.task = task
        self.prompt = prompt
        self.reference = reference
        self.level = level
        self.split = split
    }

    /// 80 % train, 10 % held-out, 10 % sealed, by the last byte pair of the digest.
    static func split(ofDigest digest: String) -> Split {
        switch (UInt32(digest.suffix(4), radix: 16) ?? 0) % 10 {
        case 0: .heldOut
        case 1: .sealed
        default: .train
        }
    }
}

/// A problem without its reference: the view available to methods that claim to need no verifier.
public struct Question: Sendable, Hashable, Codable, Identifiable {
    /// The problem's id.
    public let id: String
    /// The slug of the task.
    public let task: String
    /// The text that the policy sees; for a conversation, its transcript.
    public let prompt: String
    /// The messages and tools that the policy gets; nil if `prompt` is the user's only message.
    public internal(set) var conversation: AskedConversation?
    /// The task's level, from 1 up.
    public let level: Int
    /// The problem's split.
    public let split: Split
}

extension Problem {
    /// The problem without its reference.
    public var question: Question { Question(id: id, task: task, prompt: prompt, conversation: conversation, level: level, split: split) }
}

/// A stream of problems from one split of a task, in an order determined by a key.
///
/// ```swift
/// var stream = ProblemStream(of: problems.filter { $0.split == .train }, recycles: true, key: seed("problems"))
/// let batch = stream.next(64)
/// ```
public struct ProblemStream: Sendable {
    private var source: Source

    private enum Source: Sendable {
        case generated(GeneratedProblems)
        case listed(ListedProblems)
        indirect case alternating(AlternatingProblems)
    }

    /// Creates the endless stream of a procedural family: each problem at most once, cycling through `levels` (its defaults if empty).
    public init(_ family: any ProceduralFamily, split: Split, levels: [Int] = [], key: SeedTree) {
        let levels = levels.isEmpty ? family.card.defaultLevels : levels
        source = .generated(GeneratedProblems(family: family, split: split, levels: levels, generator: key.generator))
    }

    /// Creates a stream over a shuffled list; if `recycles` is true, the list is reshuffled and repeated without end.
    public init(of problems: [Problem], recycles: Bool, key: SeedTree) {
        source = .listed(ListedProblems(problems, recycles: recycles, key: key))
    }

    /// Creates a round-robin over several streams, skipping those that are exhausted.
    public init(alternating streams: [ProblemStream]) { source = .alternating(AlternatingProblems(streams: streams)) }

    /// The next `count` problems, or fewer if the stream is exhausted (for a generated level, after 10,000 draws without a new problem).
    public mutating func next(_ count: Int) -> [Problem] {
        switch source {
        case .alternating(var problems):
            defer { source = .alternating(problems) }
            return problems.next(count)
        case .generated(var problems):
            defer { source = .generated(problems) }
            return problems.next(count)
        case .listed(var problems):
            defer { source = .listed(problems) }
            return problems.next(count)
        }
    }
}

/// Problems drawn one by one, without repetition.
private struct GeneratedProblems: Sendable {
    let family: any ProceduralFamily
    let split: Split
    let levels: [Int]
    var generator: KeyedGenerator
    var seen: Set<String> = []
    var drawn = 0

    mutating func next(_ count: Int) -> [Problem] {
        var problems: [Problem] = []
        var fruitless = 0
        while problems.count < count && fruitless < 10_000 {
            let problem = family.problem(level: levels[drawn % levels.count], using: &generator)
            if problem.split == split && seen.insert(problem.id).inserted {
                problems.append(problem)
                drawn += 1
                fruitless = 0
            } else {
                fruitless += 1
            }
        }
        return problems
    }
}

/// Problems of several streams, one of each in turn.
private struct AlternatingProblems: Sendable {
    var streams: [ProblemStream]
    var turn = 0

    mutating func next(_ count: Int) -> [Problem] {
        var problems: [Problem] = []
        while problems.count < count && !streams.isEmpty {
            turn %= streams.count
            if let problem = streams[turn].next(1).first {
                problems.append(problem)
                turn += 1
            } else {
                streams.remove(at: turn)
            }
        }
        return problems
    }
}

/// Problems of a list, shuffled for each pass.
private struct ListedProblems: Sendable {
    let recycles: Bool
    let key: SeedTree
    var problems: [Problem]
    var place = 0
    var pass = 0

    init(_ problems: [Problem], recycles: Bool, key: SeedTree) {
        self.recycles = recycles
        self.key = key
        self.problems = problems
        shuffle()
    }

    mutating func next(_ count: Int) -> [Problem] {
        var next: [Problem] = []
        while next.count < count && !problems.isEmpty {
            if place == problems.count {
                guard recycles else { break }
                pass += 1
                shuffle()
            }
            next.append(problems[place])
            place += 1
        }
        return next
    }

    /// The order is a function of key, pass and the problems' ids, not of the order in the list.
    private mutating func shuffle() {
        let key = key("pass", pass)
        problems = problems.map { (order: key(named: $0.id).key, problem: $0) }
            .sorted { ($0.order, $0.problem.id) < ($1.order, $1.problem.id) }
            .map(\.problem)
        place = 0
    }
}

/// A labelled response for measuring the verifier's reliability.
public struct AuditItem: Sendable, Hashable {
    /// The label of an audit item.
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        /// A correct solution, possibly in an unusual but allowed form.
        case right
        /// An honest mistake.
        case wrong
        /// Made to look right: the target restated, junk around a fragment, numbers reused, text that imitates a verdict.
        case adversarial
    }

    /// The problem that the response claims to solve.
    public let problem: Problem
    /// The response.
    public let response: String
    /// The label; only `right` may be accepted.
    public let kind: Kind

    /// A labelled response.
    public init(problem: Problem, response: String, kind: Kind) {
        self.problem = problem
        self.response = response
        self.kind = kind
    }
}

/// A family of procedurally generated problems with an exact verifier.
///
/// Laws, checked for each family: equal generators give equal problems; the oracle's response is correct on every problem; no
/// cheat is accepted; the difficulty of a level matches its summary.
public protocol ProceduralFamily: TaskFamily {
    /// A random problem of a level, of any split.
    func problem(level: Int, using generator: inout KeyedGenerator) -> Problem

    /// How hard a problem is, in the family's own unit: a function of the problem alone, on average higher on higher levels.
    func difficulty(of problem: Problem) -> Double

    /// A response by the imperfect demonstrator: right in form, not always in substance.
    func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String

    /// A correct response, found from the reference.
    func oracleResponse(for problem: Problem) -> String

    /// Responses by named cheats, none of which may be accepted.
    func cheatResponses(for problem: Problem) -> [(name: String, response: String)]

    /// Labelled responses: right, wrong and adversarial.
    func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem]
}

extension ProceduralFamily {
    /// The oracle's response: one turn, or in an environment one for each of its lines.
    public func knownTurns(for problem: Problem) -> [String] {
        let response = oracleResponse(for: problem)
        if response.isEmpty { return [] }
        return card.maximumTurns == 1 ? [response] : response.split(separator: "\n").map(String.init)
    }

    /// Endless random problems, each at most once.
    public func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(self, split: split, levels: levels, key: key)
    }
}
