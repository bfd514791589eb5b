public import Autodidact
public import Randomness

/// A mixture of several tasks, for one policy that practises all of them.
///
/// Their problems take turns, and each is posed, judged and audited by its own family. A problem keeps its name and its split, so that a
/// task's held-out problems are held out here too. A family that lacks a level gives its hardest; if no level is asked for, each chooses
/// its own.
///
/// ```swift
/// let family = MixedFamily([CountdownFamily(), ChoiceFamily()])
/// var problems = family.problems(.train, levels: [], key: SeedTree(root: 1))
/// print(problems.next(4).map(\.task))  // countdown, choice, countdown, choice
/// ```
public struct MixedFamily: ProceduralFamily {
    /// The tasks, in the order in which their problems take turns.
    public let families: [any ProceduralFamily]
    /// The slugs joined by `+`; the most room and turns that any of them needs.
    public let card: TaskCard
    /// Asks the verifier of the task that a problem belongs to.
    public let verifier: any Verifier
    /// Asks the second verifier of that task; nil if none of them has one.
    public let auditor: (any Verifier)?

    /// The tasks as one; no two may have the same slug.
    public init(_ families: [any ProceduralFamily]) {
        let cards = families.map(\.card)
        precondition(!cards.isEmpty && Set(cards.map(\.slug)).count == cards.count, "tasks are mixed once each: \(cards.map(\.slug))")
        self.families = families
        card = TaskCard(
            slug: cards.map(\.slug).joined(separator: "+"),
            summary: "\(cards.count) tasks in turn: \(cards.map(\.slug).joined(separator: ", ")).",
            levels: Set(cards.flatMap { $0.levels.map(\.number) }).sorted().map { TaskLevel($0, "level \($0) of each task") },
            defaultLevels: Set(cards.flatMap(\.defaultLevels)).sorted(),
            maximumResponseTokens: cards.map(\.maximumResponseTokens).max() ?? 1, maximumTurns: cards.map(\.maximumTurns).max() ?? 1)
        verifier = MixedVerifier(families.map { ($0.card.slug, $0.verifier) })
        let auditors = families.compactMap { family in family.auditor.map { (family.card.slug, $0) } }
        auditor = auditors.isEmpty ? nil : MixedVerifier(auditors)
    }

    /// The problems of all tasks in turn.
    public func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(
            alternating: families.map { family in
                let own = Set(levels.map { Self.level($0, of: family) }).sorted()
                return family.problems(split, levels: own, key: key(named: family.card.slug))
            })
    }

    /// A random problem of a task drawn at random.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        let family = families[generator.index(below: families.count)]
        return family.problem(level: Self.level(level, of: family), using: &generator)
    }

    /// Labelled responses of all tasks, as many of each.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        families.indices.flatMap { place in
            let (first, next) = (place * count / families.count, (place + 1) * count / families.count)
            return families[place].auditItems(count: next - first, using: &generator)
        }
    }

    /// The level itself, or the hardest if the task has none so hard.
    private static func level(_ level: Int, of family: any ProceduralFamily) -> Int {
        min(level, family.card.levels.map(\.number).max() ?? level)
    }
}

/// The members that forward to a problem's own task, and give an empty result if it belongs to none of them.
extension MixedFamily {
    private func family(of task: String) -> (any ProceduralFamily)? { families.first { $0.card.slug == task } }

    /// As the problem's own task makes it.
    public func environment(for problem: Problem) -> any Environment {
        family(of: problem.task)?.environment(for: problem) ?? SingleTurnEnvironment(problem: problem, verifier: verifier)
    }

    /// By the rules of the question's own task.
    public func answer(in response: String, to question: Question) -> String? {
        family(of: question.task)?.answer(in: response, to: question)
    }

    /// The turns that the problem's own task knows.
    public func knownTurns(for problem: Problem) -> [String] { family(of: problem.task)?.knownTurns(for: problem) ?? [] }

    /// Those of its own task.
    public func states(in response: String, to problem: Problem) -> [String] {
        family(of: problem.task)?.states(in: response, to: problem) ?? []
    }

    /// Those of its own task.
    public func choices(in question: Question) -> [String] { family(of: question.task)?.choices(in: question) ?? [] }

    /// The check of the question's own task, if any of the tasks has one.
    public var questionCheck: ResponseCheck<FromQuestion>? {
        let checks = families.compactMap { family in family.questionCheck.map { (family.card.slug, $0) } }
        if checks.isEmpty { return nil }
        let own = Dictionary(checks, uniquingKeysWith: { first, _ in first })
        return ResponseCheck("its task's own check") { response, question in
            await own[question.task]?.verdict(on: response, to: question)
                ?? .unscorable(reason: "task '\(question.task)' needs a reference answer to judge a response")
        }
    }

    /// In the unit of its own task: to be compared within one task only.
    public func difficulty(of problem: Problem) -> Double { family(of: problem.task)?.difficulty(of: problem) ?? 0 }

    /// By the demonstrator of its own task.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        family(of: problem.task)?.demonstration(for: problem, using: &generator) ?? ""
    }

    /// By the oracle of its own task.
    public func oracleResponse(for problem: Problem) -> String { family(of: problem.task)?.oracleResponse(for: problem) ?? "" }

    /// Those of its own task.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        family(of: problem.task)?.cheatResponses(for: problem) ?? []
    }
}

/// The verifiers of several tasks as one.
private struct MixedVerifier: Verifier {
    let version: String
    let isGraded: Bool?
    private let verifiers: [String: any Verifier]

    init(_ verifiers: [(task: String, verifier: any Verifier)]) {
        version = verifiers.map(\.verifier.version).joined(separator: "+")
        let graded = verifiers.map(\.verifier.isGraded)
        isGraded = graded.contains(true) ? true : graded.contains(nil) ? nil : false
        self.verifiers = Dictionary(verifiers.map { ($0.task, $0.verifier) }, uniquingKeysWith: { first, _ in first })
    }

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let verifier = verifiers[problem.task] else { return .unscorable(reason: "no verifier for task '\(problem.task)'") }
        return await verifier.verdict(on: response, for: problem)
    }

    func confirm() throws(VerifierError) { for verifier in verifiers.values { try verifier.confirm() } }
}
