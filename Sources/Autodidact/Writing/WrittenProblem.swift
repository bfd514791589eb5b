/// A problem that a model wrote; it belongs to the training split, and so never tests.
public struct WrittenProblem: Sendable, Hashable, Codable, Identifiable {
    /// The question.
    public let question: Question
    /// The given problem that it was modelled on.
    public let seed: Problem.ID
    /// The document that it is about; nil if it was written from examples alone.
    public let document: String?
    /// Its answer; nil until it has one.
    public var label: Label?

    /// The question's id.
    public var id: Problem.ID { question.id }

    /// The answer to a written problem, with its origin.
    public struct Label: Sendable, Hashable, Codable {
        /// A response that counts as right.
        public var solution: String
        /// The final answer of the solution, in the task's canonical form.
        public var answer: String
        /// The reason why it counts as right.
        public var source: Source
        /// The share of the sampled responses that agreed with it; nil if there was no vote.
        public var agreement: Double?
        /// The reference for the task's verifier, such as tests; nil if it follows from the solution.
        public var reference: String?
        /// Further fields of its row in an export, which may replace `answer`.
        public var fields: [String: String] = [:]

        /// A label.
        public init(solution: String, answer: String, source: Source, agreement: Double? = nil) {
            (self.solution, self.answer, self.source, self.agreement) = (solution, answer, source, agreement)
        }
    }

    /// The origin of a label.
    public enum Source: String, Sendable, Hashable, Codable, CaseIterable {
        /// A program that needs only the question accepted the solution.
        case program
        /// The solution passes tests that the model wrote.
        case tests
        /// Most sampled responses agree with the solution.
        case majority
        /// The problem was written for the solution, or together with it.
        case writer
        /// A critic scored the solution best.
        case critic
    }
}

extension WrittenProblem {
    /// A given question with a response that was found for it.
    package init(_ question: Question, answeredBy solution: String, answer: String, source: Source) {
        self.init(question: question, seed: question.id, document: nil, label: Label(solution: solution, answer: answer, source: source))
    }
}

/// The text of a problem as a model wrote it, before it is checked.
public struct ProblemDraft: Sendable, Hashable {
    /// The user's message of the problem; nil if the writer was cut off or broke the format.
    public let text: String?
    /// The given problem that it was modelled on, whose system message, tools and level it takes.
    public let seed: Problem
    /// The document that it is about; nil if it was written from examples alone.
    public let document: String?

    /// A draft.
    public init(_ text: String?, like seed: Problem, document: String? = nil) {
        (self.text, self.seed, self.document) = (text, seed, document)
    }
}

/// The reason why a draft of a problem was dropped; the raw value is the metric that counts such drafts.
public enum DraftFault: String, Error, Sendable, Hashable, CaseIterable {
    /// It is empty, cut off or too long for the context, or the task cannot read it.
    case invalid = "written/invalid"
    /// It is a given training problem, or was written before.
    case repeated = "written/repeated"
    /// It is like a held-out or sealed problem.
    case heldOut = "written/held_out"
}

/// A passage of a user's documents or code, about which problems can be written.
public struct SourcePassage: Sendable, Hashable {
    /// The name of its file.
    public let document: String
    /// Its text.
    public let text: String

    /// A passage.
    public init(_ text: String, of document: String) { (self.text, self.document) = (text, document) }
}

extension Companion {
    /// The role of the problems that a generation wrote; each generation has its own, so that a rejected candidate's are kept too.
    package static func writtenProblemsRole(of generation: Int) -> String { "problems-\(generation)" }

    /// Whether it holds the problems that its generation wrote.
    package var holdsWrittenProblems: Bool { !isPolicy && role == Self.writtenProblemsRole(of: generation) }
}
