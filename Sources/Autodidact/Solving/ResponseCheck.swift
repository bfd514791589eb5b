import Texts

/// The information available to a check of responses, encoded in the check's type.
///
/// A method that claims to need no reference answers therefore cannot be given a check that has them.
public protocol CheckKnowledge: Sendable {}

/// Knowledge of the question and the response, without a reference answer.
public enum FromQuestion: CheckKnowledge {}

/// Knowledge of reference answers, for upper bounds in studies and not for real solvers.
public enum FromLabels: CheckKnowledge {}

/// The result of checking a response.
public struct CheckFinding: Sendable, Hashable {
    /// How likely the response is right, 0…1: a model's probability, or the score that a program gives.
    public let chance: Double
    /// Whether it passes, so that the search can stop.
    public let passes: Bool
    /// A description of the fault that does not reveal the answer; empty if there is no fault or the check gives no feedback.
    public let fault: String

    /// A finding.
    public init(chance: Double, passes: Bool, fault: String = "") { (self.chance, self.passes, self.fault) = (chance, passes, fault) }
}

/// An inference-time check of responses, by a model or by a program.
///
/// ```swift
/// let isShort = ResponseCheck("length") { response, _ in response.count < 100 ? .correct : .wrong("the response is too long") }
/// let solvers: [any Solver] = [CriticSearch(by: isShort), CriticSearch(by: .itself), RefineAgainstErrors(by: isShort)]
/// ```
public struct ResponseCheck<Knowledge: CheckKnowledge>: Sendable {
    private enum Judge: Sendable {
        /// A model rates the response; if nil, the model that answers. A response passes only if `decides` is true.
        case model((any Policy)?, Rating, decides: Bool)
        case program(@Sendable (_ response: String, _ question: Question) async -> Verdict)
    }

    /// The human-readable name of the check.
    public let name: String
    private let judge: Judge

    private init(_ name: String, _ judge: Judge) { (self.name, self.judge) = (name, judge) }
}

extension ResponseCheck where Knowledge == FromQuestion {
    /// A check in which the answering model is asked whether its response is correct: P(yes), read from two labels (arXiv:2207.05221, §3).
    public static var itself: Self { Self("the model itself", .model(nil, .verdict, decides: true)) }

    /// A check in which the answering model grades its response from 0 to 100; the score is the expected grade.
    ///
    /// Any grade might be improved, so no response passes and the whole budget is used.
    public static var grade: Self { Self("the model's own grade", .model(nil, .grade, decides: false)) }

    /// A check by another model.
    public static func critic(_ critic: any Policy) -> Self { Self("a critic", .model(critic, .verdict, decides: true)) }

    /// A ranking by another model: no response passes, so a search uses its whole budget and takes the best.
    public static func ranking(by critic: any Policy, rating: Rating) -> Self {
        Self("a critic's ranking", .model(critic, rating, decides: false))
    }

    /// Creates a programmatic check that needs only the question, such as its rules or tests.
    ///
    /// - Parameter verdict: Its feedback may be shown to the answering model, and must not reveal the answer.
    public init(_ name: String, verdict: @escaping @Sendable (_ response: String, _ question: Question) async -> Verdict) {
        self.init(name, .program(verdict))
    }
}

extension ResponseCheck where Knowledge == FromLabels {
    /// The verifier of a task, which knows the right answers of these problems.
    public init(_ verifier: any Verifier, knowing problems: [Problem]) {
        let problems = Dictionary(problems.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        self.init(
            "the verifier",
            .program { response, question in
                guard let problem = problems[question.id] else { return .unscorable(reason: "nothing is known of question \(question.id)") }
                return await verifier.verdict(on: response, for: problem)
            })
    }
}

extension ResponseCheck {
    /// Whether a program checks, and no model.
    var isProgram: Bool { if case .program = judge { true } else { false } }

    /// Whether a model scores responses and lets none pass.
    var onlyRanks: Bool { if case .model(_, _, decides: false) = judge { true } else { false } }

    /// The program's verdict on a response; nil if the check is by a model.
    public func verdict(on response: String, to question: Question) async -> Verdict? {
        guard case .program(let verdict) = judge else { return nil }
        return await verdict(response, question)
    }

    /// The result for each response; nil if it could not be judged or the budget did not cover it.
    ///
    /// - Parameters:
    ///   - policy: The model that answers.
    ///   - pay: Called with the token cost before a model reads a response; return false to skip that response.
    func findings(
        on responses: [(response: String, question: Question)], by policy: any Policy, pay: (_ index: Int, _ tokens: Int) -> Bool
    ) async throws -> [CheckFinding?] {
        switch judge {
        case .model(let judge as ModelJudge, _, let decides): try await judge.findings(on: responses, decides: decides, pay: pay)
        case .model(let critic, let rating, let decides):
            try await opinions(on: responses, asking: rating, decides: decides, of: critic ?? policy, pay: pay)
        case .program(let verdict): try await verdicts(on: responses, by: verdict)
        }
    }

    private func opinions(
        on responses: [(response: String, question: Question)], asking rating: Rating, decides: Bool, of critic: any Policy,
        pay: (_ index: Int, _ tokens: Int) -> Bool
    ) async throws -> [CheckFinding?] {
        let sequences_N = try responses.map { response, question in
            try rating.probe(of: response.withoutOuterSpace, to: question).sequences(for: critic)
        }
        let frame = try critic.prompt(for: "")
        let asked = sequences_N.indices.filter { index in
            let sequences = sequences_N[index]
            // The labels share their context, which is read once.
            let tokens = sequences[0].context.count(beyond: frame) + sequences.reduce(0) { $0 + $1.targets.count }
            return sequences.longest <= critic.contextLength && pay(index, tokens)
        }
        guard !asked.isEmpty else { return responses.map { _ in nil } }
        try Task.checkCancellation()
        var logprobs = try await critic.logprobs(of: asked.flatMap { sequences_N[$0] })[...]
        var findings = responses.map { _ in CheckFinding?.none }
        for index in asked {
            let own = logprobs.prefix(sequences_N[index].count)
            logprobs = logprobs.dropFirst(own.count)
            let chance = rating.value(of: LabelProbe.distribution(own.map(\.sum)))
            findings[index] = CheckFinding(chance: chance, passes: decides && chance > 0.5)
        }
        return findings
    }

    /// Judges all responses concurrently, so that a batching verifier receives them together.
    private func verdicts(
        on responses: [(response: String, question: Question)], by verdict: @escaping @Sendable (String, Question) async -> Verdict
    ) async throws -> [CheckFinding?] {
        let findings = await withTaskGroup(of: (index: Int, verdict: Verdict).self) { tasks in
            for (index, asked) in responses.enumerated() {
                tasks.addTask { (index, await verdict(asked.response, asked.question)) }
            }
            var findings = responses.map { _ in CheckFinding?.none }
            for await (index, verdict) in tasks {
                findings[index] = verdict.reward.map {
                    CheckFinding(chance: $0, passes: verdict.isCorrect, fault: verdict.isCorrect ? "" : verdict.feedback)
                }
            }
            return findings
        }
        try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        return findings
    }
}

extension ModelJudge {
    /// The judge's score of each response; one that compares gives the mean preference over the other responses to the same question.
    ///
    /// - Throws: `JudgeComparesTwo` if such a judge is to decide, or the errors of `answers`.
    fileprivate func findings(
        on responses: [(response: String, question: Question)], decides: Bool, pay: (_ index: Int, _ tokens: Int) -> Bool
    ) async throws -> [CheckFinding?] {
        let single = responses.map { Subject([JudgedResponse.said(in: $0.response) ?? ""], to: $0.question) }
        guard question.comparesTwo else {
            return try await answers(about: single, pay: pay).map { outcome in
                outcome.answer.reading.map { reading in
                    let passes = decides && reading.scores[0] >= 0.5
                    return CheckFinding(chance: reading.scores[0], passes: passes, fault: passes ? "" : reading.reasons)
                }
            }
        }
        if decides { throw JudgeComparesTwo(judge: name) }
        let distinct = Dictionary(grouping: single.uniqued(), by: \.question)
        let pairs_N = single.map { own in
            distinct[own.question, default: []].filter { $0 != own }.map { Subject(own.responses + $0.responses, to: own.question) }
        }
        let (pairs, owners) = (pairs_N.flatMap(\.self), pairs_N.indices.flatMap { index in pairs_N[index].map { _ in index } })
        let readings = try await answers(about: pairs) { pay(owners[$0], $1) }.map(\.answer.reading)
        let known = Dictionary(zip(pairs, readings)) { first, _ in first }.compactMapValues(\.self)
        return pairs_N.map { pairs in
            let shares = pairs.compactMap { pair in
                known[pair].flatMap { forward in
                    known[Subject(pair.responses.reversed(), to: pair.question)].map { JudgeReading.preference(forward, reversed: $0) }
                }
            }
            return shares.isEmpty ? nil : CheckFinding(chance: shares.reduce(0, +) / Double(shares.count), passes: false)
        }
    }
}
