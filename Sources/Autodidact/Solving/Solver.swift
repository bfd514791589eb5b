import Foundation
public import Randomness
import Texts

/// An inference-time strategy for answering questions, each within a token budget.
///
/// Recipes change weights, solvers do not. Laws, checked by `SolverLaws`: no question takes more tokens than `SolvingMeans.tokens`; a
/// solution depends only on weights, question and means, not on the rest of the batch.
///
/// ```swift
/// let means = SolvingMeans(policy, samples: 4, options: SamplingOptions(maximumTokens: 64), key: seed)
/// let solution = try await WeightedVote().solutions(to: [Question(asking: "What is 17 + 25?")], with: means)[0]
/// print(solution.response, solution.confidence ?? 0)
/// for step in solution.trace { print(step) }
/// ```
public protocol Solver: Sendable {
    /// A human-readable name, such as `weighted vote`.
    var name: String { get }

    /// Answers each question independently; the solutions are in the order of the questions.
    ///
    /// The questions are passed together so that the model can batch them.
    /// - Throws: `RolloutError`, `CancellationError`, or any error of the policies.
    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution]
}

/// A solver's resources: the model, the token budget of a question, and the sampling options and key.
public struct SolvingMeans: Sendable {
    /// The model that answers.
    public let policy: any Policy
    /// The token budget of a question, which covers all sampled tokens and all prompt tokens besides the question itself, such as an
    /// earlier response or a check.
    public let tokens: Int
    /// How a response is drawn; its `maximumTokens` is that of one response.
    public let options: SamplingOptions
    /// The key of all draws, together with the question's id.
    public let key: SeedTree
    /// Reads the answers that votes are counted by.
    public let answer: AnswerReader
    /// The most responses that are written for a question, at least 1.
    public var attempts = Int.max
    /// The restriction of responses, such as to a list of labels.
    package var decoding = Decoding()

    /// The number of responses of the maximum length that the limits allow.
    package var wholeResponses: Int { min(attempts, tokens / options.maximumTokens) }

    /// A function that extracts the final answer of a response, so that equal answers are equal strings; nil if it states none.
    public typealias AnswerReader = @Sendable (_ response: String, _ question: Question) -> String?

    /// Means with a budget in tokens.
    ///
    /// - Parameter answer: `TaskFamily.answer(in:to:)` if the task is known; by default responses agree if their texts are equal.
    public init(
        _ policy: any Policy, tokens: Int, options: SamplingOptions, key: SeedTree,
        answer: @escaping AnswerReader = { response, _ in JudgedResponse.said(in: response) }
    ) {
        precondition(tokens > 0 && options.maximumTokens > 0, "\(tokens) tokens for responses of \(options.maximumTokens)")
        (self.policy, self.tokens, self.key, self.answer) = (policy, tokens, key, answer)
        var options = options
        options.maximumTokens = min(options.maximumTokens, tokens)
        self.options = options
    }

    /// Creates means with a budget of `samples` responses of the maximum length.
    public init(
        _ policy: any Policy, samples: Int, options: SamplingOptions, key: SeedTree,
        answer: @escaping AnswerReader = { response, _ in JudgedResponse.said(in: response) }
    ) {
        self.init(policy, tokens: samples * options.maximumTokens, options: options, key: key, answer: answer)
    }
}

/// A solver's answer, with its cost and the steps that led to it.
public struct Solution: Sendable, Hashable, Codable {
    /// The text of the answer.
    public let response: String
    /// The answer's exact tokens; if there was no response, its `missing` gives the reason.
    public let completion: Completion
    /// The solver's confidence, 0…1, on its own scale, which `Calibration` turns into a probability; nil if it is unknown.
    public let confidence: Double?
    /// The tokens that it took, as `SolvingMeans.tokens` counts them.
    public let tokens: Int
    /// The solver's steps, in order.
    public let trace: [SolvingStep]

    /// An answer.
    public init(response: String, completion: Completion, confidence: Double?, tokens: Int, trace: [SolvingStep]) {
        (self.response, self.completion, self.confidence) = (response, completion, confidence)
        (self.tokens, self.trace) = (tokens, trace)
    }
}

/// A step in a solver's trace; responses are numbered from 1 up.
public enum SolvingStep: Sendable, Hashable, Codable, CustomStringConvertible {
    /// The model wrote a response.
    case drafted(draft: Int, response: String, tokens: Int)
    /// A response was checked, with the probability that it is right and any reported fault.
    case checked(draft: Int, by: String, chance: Double, fault: String)
    /// Several responses voted for an answer, which is nil if none states one; its share of the weight lies in 0…1.
    case voted(answer: String?, share: Double, voters: Int)
    /// A later response replaced the first.
    case changed(from: Int, to: Int)
    /// The first response stayed the answer.
    case kept(draft: Int)
    /// The answer was already known, so nothing was sampled; `source` names its origin.
    case recalled(source: String)

    /// A one-line description.
    public var description: String {
        switch self {
        case .drafted(let draft, let response, let tokens):
            "wrote response \(draft), \(counted(tokens, "token")): \(response.replacing("\n", with: " ⏎ ").shown)"
        case .checked(let draft, let judge, let chance, let fault):
            "response \(draft) is \(Self.percent(chance)) likely to be right according to \(judge)"
                + (fault.isEmpty ? "" : ": \(fault.shown)")
        case .voted(let answer, let share, let voters):
            answer.map { "\(counted(voters, "response")) voted, \(Self.percent(share)) for \($0.collapsingSpace.shown)" }
                ?? "none of \(counted(voters, "response")) states an answer"
        case .changed(let first, let last): "took response \(last) instead of \(first)"
        case .kept(let draft): "kept response \(draft)"
        case .recalled(let source): "took the answer from \(source.shown)"
        }
    }

    private static func percent(_ share: Double) -> String { "\(Int((share * 100).rounded())) %" }
}

/// A solver that returns one unmodified response.
public struct Direct: Solver {
    /// `one response`.
    public let name = "one response"

    /// Creates the solver.
    public init() {}

    /// A response to each question; the confidence is the model's own certainty of it.
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        try await means.write(drafts.indices.map { DraftOrder(place: $0) }, to: &drafts)
        return drafts.map { $0.solution(keeping: 0, confidence: $0.all[0].certainty) }
    }
}

extension Completion {
    /// The geometric mean of its token probabilities under the model's own distribution, 0…1; nil if the backend reports no logprobs.
    public var certainty: Double? { logprobs.count == 0 ? nil : min(1, exp(logprobs.sum / Double(logprobs.count))) }
}

extension Question {
    /// Creates a question outside any task, such as one put to a served model; its text identifies it.
    public init(asking text: String) {
        self = Problem(task: "", canonical: text, prompt: text, reference: "", level: 1).question
    }

    /// Creates such a question from a conversation.
    public init(asking conversation: AskedConversation) {
        self = Problem(task: "", conversation: conversation, reference: "", level: 1).question
    }
}
