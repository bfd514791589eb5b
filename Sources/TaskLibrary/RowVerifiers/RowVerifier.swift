public import Autodidact
import Texts

/// One kind of verifier for the rows of a task file, such as `number` or `sql`: all that is asked of it, in a file of its own.
///
/// To add a kind, write its type and add that to `VerifierName.kinds`. What a kind does not say itself is as for a user's executable: any
/// answer does, and the whole response is judged.
public protocol RowVerifier: Sendable {
    /// What messages say of it.
    static var card: RowVerifierCard { get }
    /// Whether a name means this kind, such as `regex` or `regex:[0-9]+`.
    static func owns(_ name: String) -> Bool
    /// What a name says itself, so that rows need no answer, to complete "verifier x …"; nil where they need one.
    static func insteadOfAnswers(in name: String) -> String?
    /// The verifier of a name that is the kind's own.
    init(named name: String, with means: VerifierMeans) throws

    /// As the command line names it and a run records it.
    var name: String { get }
    /// Gives the verdicts.
    var verifier: any Verifier { get }
    /// Whether rows may have choices, which the prompt then shows.
    var readsChoices: Bool { get }

    /// What a row holds for it.
    ///
    /// - Throws: What is wrong with the row.
    func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent
    /// A response that must be right; nil where none is known. `stated` is what `read` found.
    func solution(to problem: Problem, stated: String?) -> String?
    /// A response that no sound verifier accepts, to try one with where no solution is known; nil where answers are compared.
    func blank(for problem: Problem) -> String?
    /// What is known of the responses that are right without a try of one: a rule may allow none.
    func accepted(for problem: Problem) -> AcceptedResponses
    /// The answer in a response, for votes; nil where it states none.
    func answer(in response: String, to question: Question) -> String?
    /// Judges by what the prompt itself shows; nil where only a right answer can tell.
    var questionCheck: ResponseCheck<FromQuestion>? { get }
}

/// What a rule says of the responses that it accepts.
public enum AcceptedResponses: Sendable, Hashable {
    /// This is one of them.
    case example(String)
    /// There are none, for this reason.
    case none(because: String)
    /// Only a response that is known to be right could tell.
    case unknown
}

/// What messages say of a kind of verifier.
public struct RowVerifierCard: Sendable {
    /// Its names, where these are words.
    public let names: [String]
    /// How it is named and when a response is right, for a list.
    public let summary: String
    /// Who gives the verdicts.
    public var judge = Judge.rules
    /// What a row gives it to judge by.
    public var reference = "answer"
    /// What a row states that it must accept.
    public var solution = "answer"
    /// What is wrong with a row for which a response that says nothing is right.
    public var acceptsNothing = ""
    /// What `autodidact check` finds out about it.
    public let check: String

    /// Who gives the verdicts, which says how far they can be relied on.
    public enum Judge: Sendable {
        /// Rules of ours, which accept each answer that a row states.
        case rules
        /// A program of the user's, which may want more than an answer.
        case program
        /// A model, which errs now and then.
        case model
    }
}

/// What verifiers get from the program that they are part of.
public struct VerifierMeans: Sendable {
    let programs: @Sendable () -> any ProgramRunner
    let queries: @Sendable () throws -> any QueryRunner
    let command: @Sendable (_ path: String) throws -> any Verifier
    let judge: @Sendable (_ model: String) throws -> JudgeRowVerifier

    /// Where Python runs, and SQL, and what makes verifiers of an executable and of a model.
    public init(
        programs: @escaping @Sendable () -> any ProgramRunner, queries: @escaping @Sendable () throws -> any QueryRunner,
        command: @escaping @Sendable (_ path: String) throws -> any Verifier,
        judge: @escaping @Sendable (_ model: String) throws -> JudgeRowVerifier
    ) {
        (self.programs, self.queries, self.command, self.judge) = (programs, queries, command, judge)
    }
}

/// The name of a verifier for rows, with its kind.
public struct VerifierName: Sendable, CustomStringConvertible {
    /// The name.
    public let description: String
    /// The kind that it means.
    public let kind: any RowVerifier.Type

    /// All kinds; a name means the first that owns it.
    static let kinds: [any RowVerifier.Type] = [
        AnswerVerifier.self, LabelVerifier.self, JSONValueVerifier.self, RegexVerifier.self, JSONSchemaVerifier.self,
        PythonTestsVerifier.self, SQLVerifier.self, ToolCallVerifier.self, JudgeRowVerifier.self, CommandRowVerifier.self,
    ]
    /// The names that are words.
    public static let words = kinds.flatMap { $0.card.names }
    /// All kinds, each with a line for people.
    public static var list: String { kinds.map { $0.card.summary }.joined(separator: ", ") }

    /// The name; nil where it means no verifier.
    public init?(_ name: String) {
        guard let kind = Self.kinds.first(where: { $0.owns(name) }) else { return nil }
        (description, self.kind) = (name, kind)
    }

    /// The name of the executable at a path.
    public init(command path: String) { (description, kind) = (path, CommandRowVerifier.self) }

    /// The verifier of that name.
    public func verifier(with means: VerifierMeans) throws -> any RowVerifier { try kind.init(named: description, with: means) }
}

extension RowVerifier {
    /// Whether it is one of the card's names.
    public static func owns(_ name: String) -> Bool { card.names.contains(name) }

    /// Nil: rows need an answer.
    public static func insteadOfAnswers(in name: String) -> String? { nil }

    /// What messages say of it.
    public var card: RowVerifierCard { Self.card }

    /// The card's only name.
    public var name: String { Self.card.names.joined() }

    /// False: choices would be passed over, and are refused.
    public var readsChoices: Bool { false }

    /// What the row states to be right.
    public func solution(to problem: Problem, stated: String?) -> String? { stated }

    /// No text.
    public func blank(for problem: Problem) -> String? { "" }

    /// Nothing: what a program, a model or tests accept is seen when they are asked.
    public func accepted(for problem: Problem) -> AcceptedResponses { .unknown }

    /// Only a right answer can tell.
    public var questionCheck: ResponseCheck<FromQuestion>? { nil }

    /// The response without its thoughts.
    public func answer(in response: String, to question: Question) -> String? {
        guard let text = JudgedResponse(response)?.text.withoutOuterSpace, !text.isEmpty else { return nil }
        return text
    }
}

extension RowVerifier where Self: Verifier {
    /// Itself.
    public var verifier: any Verifier { self }
}
