import Autodidact
import Texts

/// A reader of a model's belief in statements: P(yes) from its logprobs, or else its written yes or no as 1 or 0.
struct SelfJudge {
    /// A statement about which the model is asked `FeedbackPrompts.yesNo`.
    struct Statement: Hashable {
        /// The text before it, such as the question.
        let context: String
        let text: String
    }

    /// The limits of the beliefs read so far, each a sentence without its full stop.
    private(set) var notes: [String] = []
    private let bench: AnalysisBench
    /// Nil if the model gives logprobs.
    private let replies: JudgeVerifier?

    /// The statements between two reports of progress.
    private static let statementsTogether = 64

    /// The judge of a bench; a model without logprobs is first tried on three statements.
    ///
    /// - Throws: `AnalysisRefusal` if it answers none of them with yes or no; `CancellationError`.
    init(on bench: AnalysisBench) async throws {
        self.bench = bench
        replies = bench.policy.capabilities.contains(.logprobs) ? nil : JudgeVerifier(bench.policy, as: bench.policy.name)
        guard let replies else { return }
        let trial = try await Self.beliefs(in: bench.problems.prefix(3).map { Statement(context: $0.prompt, text: "0") }, by: replies)
        if trial.allSatisfy({ $0.yes == nil }) {
            throw AnalysisRefusal(
                description: "model '\(bench.policy.name)' gives no logprobs of given texts, and no written yes or no either "
                    + "(\(trial[0].reason.shown)); analyse a local copy, or another model")
        }
        notes = ["the model gives no logprobs of given texts, so its written yes or no counts as a probability of 1 or 0"]
    }

    /// P(yes) of each statement that could be read; the others are counted in `notes`.
    ///
    /// - Parameter name: The name of the step, for progress and notes.
    /// - Throws: `CancellationError`, or any error of the policy.
    mutating func beliefs(in statements: [Statement], for name: String) async throws -> [Statement: Double] {
        let distinct = statements.uniqued()
        if distinct.isEmpty { return [:] }
        bench.announce("\(name): asking \(counted(distinct.count, "question"))")
        let work = LongWork("judging", of: distinct.count, "questions", isCountedBelow: false)
        defer { work.end() }
        var read: [Belief] = []
        while read.count < distinct.count {
            try Task.checkCancellation()
            read += try await beliefs(in: Array(distinct[read.count...].prefix(Self.statementsTogether)))
            work.reach(read.count)
        }
        let unread = read.filter { $0.yes == nil }
        if let first = unread.first {
            notes.append("\(name): left out \(unread.count) of \(counted(read.count, "question")), one because \(first.reason.shown)")
        }
        return Dictionary(uniqueKeysWithValues: zip(distinct, read).compactMap { statement, belief in belief.yes.map { (statement, $0) } })
    }

    /// The same model as a judge of the last actions of transcripts.
    var valueAgent: ValueAgent {
        guard let replies else { return ValueAgent(bench.policy, scoredBy: ProbeReader(policy: bench.policy)) }
        return ValueAgent { transcripts in
            try await Self.beliefs(in: transcripts.map { Statement(context: $0, text: "Claim: the last action was good.") }, by: replies)
                .map(\.yes)
        }
    }

    /// P(yes), or the reason why there is none.
    private typealias Belief = (yes: Double?, reason: String)

    private func beliefs(in statements: [Statement]) async throws -> [Belief] {
        if let replies { return try await Self.beliefs(in: statements, by: replies) }
        let probes = statements.map { LabelProbe.isCorrect($0.text, to: Question(asking: $0.context)) }
        return try await ProbeReader(policy: bench.policy).probability(of: probes, by: bench.policy).map { yes in
            guard let yes else { return (nil, "it is longer than the model's context of \(bench.policy.contextLength) tokens") }
            return yes.isFinite ? (yes, "") : (nil, "neither yes nor no has a probability")
        }
    }

    private static func beliefs(in statements: [Statement], by judge: JudgeVerifier) async throws -> [Belief] {
        let beliefs = await withTaskGroup(of: (index: Int, verdict: Verdict).self) { tasks in
            for (index, statement) in statements.enumerated() {
                let problem = Problem(task: "", canonical: "", prompt: statement.context, reference: JudgeReference().text, level: 1)
                tasks.addTask { (index, await judge.verdict(on: statement.text, for: problem)) }
            }
            var beliefs = [Belief](repeating: (nil, ""), count: statements.count)
            for await (index, verdict) in tasks { beliefs[index] = (verdict.reward, verdict.feedback) }
            return beliefs
        }
        try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        return beliefs
    }
}

extension SelfJudge.Statement {
    /// A response, without its reasoning, as the answer to its problem.
    init(_ episode: Episode) { self.init(context: episode.problem.prompt, text: JudgedResponse.said(in: episode.response) ?? "") }
}

/// The logprobs of a policy outside a workshop.
struct ProbeReader: LogprobSource {
    let policy: any Policy

    func logprobs(of sequences: [ScoredSequence], under other: (any Policy)?) async throws -> [Logprobs<FullVocabulary>] {
        try await (other ?? policy).logprobs(of: sequences)
    }

    /// Counts nothing: its users count the probes without a probability.
    func countTooLong(_ count: Int, as kind: TooLong) {}
}
