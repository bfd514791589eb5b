import Texts

/// A judge of whether a response solves a problem.
///
/// ```swift
/// struct SumVerifier: Verifier {
///     let version = "sums/1"  // change it with the rules
///
///     func verdict(on response: String, for problem: Problem) async -> Verdict {
///         response.split(separator: " ").last == Substring(problem.reference) ? .correct : .wrong("the sum is \(problem.reference)")
///     }
/// }
/// ```
public protocol Verifier: Sendable {
    /// Named in run records, so that a verdict can be traced to the code that gave it; change it with the rules.
    var version: String { get }

    /// Judges a response; a failure is returned as `.unscorable` and never thrown, so that it cannot become a reward.
    func verdict(on response: String, for problem: Problem) async -> Verdict

    /// Checks that the verifier still matches its version; called after each batch of verdicts and before any commit that depends on them.
    ///
    /// A verifier that can change at run time must give no more rewards once it has changed, and must throw here.
    /// - Throws: `VerifierError`, which ends the work.
    func confirm() throws(VerifierError)
}

extension Verifier {
    /// Does nothing, because compiled-in code cannot change at run time.
    public func confirm() throws(VerifierError) {}
}

/// A verifier's judgement of a response.
///
/// A response that could not be judged never gets a numeric reward.
///
/// ```swift
/// let verdict = await family.verifier.verdict(on: "42", for: problem)
/// if let reward = verdict.reward { print("reward \(reward)") } else { print("not judged: \(verdict.feedback)") }
/// ```
public enum Verdict: Sendable, Hashable, Codable {
    /// The response solves the problem; `score` is in 0...1, for tasks that grade correct answers.
    case correct(score: Double, feedback: String)
    /// The response is wrong; `feedback` describes the mistake, and `score` is the partial credit.
    case wrong(score: Double, feedback: String)
    /// The checker failed (crash, time-out, broken reference): nothing is known about the response.
    case unscorable(reason: String)

    /// A fully correct response.
    public static let correct = Verdict.correct(score: 1, feedback: "")

    /// A wrong response without partial credit.
    public static func wrong(_ feedback: String) -> Verdict { .wrong(score: 0, feedback: feedback) }

    /// Whether the response was found correct.
    public var isCorrect: Bool {
        if case .correct = self { true } else { false }
    }

    /// The reward for learning, 0...1; nil if the response is unscorable.
    public var reward: Double? {
        switch self {
        case .correct(let score, _), .wrong(let score, _): score
        case .unscorable: nil
        }
    }

    /// The verifier's explanation, for users and for self-correction methods.
    public var feedback: String {
        switch self {
        case .correct(_, let feedback), .wrong(_, let feedback): feedback
        case .unscorable(let reason): reason
        }
    }
}

/// An error that ends the work because a verifier no longer matches its version.
public enum VerifierError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Its program file has changed since the work began; both values are SHA-256 in hexadecimal.
    case changed(path: String, began: String, now: String)
    /// Its program file is missing or no longer executable; `reason` gives the details.
    case lost(path: String, began: String, reason: String)

    /// The error message.
    public var description: String {
        switch self {
        case .changed(let path, let began, let now):
            "the verifier '\(path.shown)' was changed while it was judging (SHA-256 \(began.prefix(16)) when the work began, "
                + "\(now.prefix(16)) now): \(Self.remedy)"
        case .lost(let path, let began, let reason):
            "the verifier '\(path.shown)' was lost while it was judging (SHA-256 \(began.prefix(16)) when the work began; now \(reason)): "
                + Self.remedy
        }
    }

    private static let remedy = "put the old program back and resume, or start a new run with the new one"
}

/// A queue that combines individual requests into batches: requests that arrive while earlier batches run form the next batch.
///
/// It never waits for a batch to fill. One of the callers runs each batch, so no background task outlives them. A caller whose task is
/// cancelled gets nil, and another caller repeats the work for the rest of its batch.
actor BatchQueue<Item: Sendable, Answer: Sendable> {
    private enum Turn: Sendable {
        case answered(Answer)
        /// It is this caller's turn to run a batch.
        case work
    }

    private typealias Waiting = (item: Item, turn: CheckedContinuation<Turn, Never>)

    private let batches: Int
    private let size: Int
    private let work: @Sendable ([Item]) async throws(CancellationError) -> [Answer]
    private var waiting: [Waiting] = []
    private var underWay = 0

    /// Creates a queue that runs at most `batches` batches at once, each of at most `size` items; `work` returns answers in item order.
    init(batches: Int, size: Int, work: @escaping @Sendable ([Item]) async throws(CancellationError) -> [Answer]) {
        precondition(batches > 0 && size > 0, "\(batches) batches of \(size) items")
        (self.batches, self.size, self.work) = (batches, size, work)
    }

    /// The number of waiting callers.
    var waitingCount: Int { waiting.count }

    /// The answer to an item; nil if the task was cancelled first.
    func answer(to item: Item) async -> Answer? {
        if underWay == batches {
            let turn = await withCheckedContinuation { waiting.append((item, $0)) }
            if case .answered(let answer) = turn { return answer }
        } else {
            underWay += 1
        }
        let company = Task.isCancelled ? [] : Array(waiting.prefix(size - 1))
        waiting.removeFirst(company.count)
        defer { passOn() }
        do {
            try Task.checkCancellation()
            let answers = try await work([item] + company.map(\.item))
            precondition(answers.count == company.count + 1, "\(answers.count) answers to \(company.count + 1) items")
            for (other, answer) in zip(company, answers.dropFirst()) { other.turn.resume(returning: .answered(answer)) }
            return answers[0]
        } catch {
            waiting.insert(contentsOf: company, at: 0)
            return nil
        }
    }

    /// Lets the longest-waiting caller run the next batch.
    private func passOn() {
        if waiting.isEmpty { underWay -= 1 } else { waiting.removeFirst().turn.resume(returning: .work) }
    }
}
