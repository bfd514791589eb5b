public import Autodidact
import Texts

/// A kind of verifier for the rows of a task file, such as `number` or `sql`.
///
/// To add a kind, write its type in a file of its own and add it to `VerifierName.kinds`. The defaults are those of a user's executable:
/// any answer is valid, and the whole response is judged.
public protocol RowVerifier: Sendable {
    /// The description for messages.
    static var card: RowVerifierCard { get }
    /// Whether a name means this kind, such as `regex` or `regex:[0-9]+`.
    static func owns(_ name: String) -> Bool
    /// The reason why rows need no answer under this name, to complete "verifier x …"; nil if they need one.
    static func insteadOfAnswers(in name: String) -> String?
    /// The verifier of a name that is the kind's own.
    init(named name: String, with means: VerifierMeans) throws

    /// As the command line names it and a run records it.
    var name: String { get }
    /// Gives the verdicts.
    var verifier: any Verifier { get }
    /// Whether rows may have choices, which the prompt then shows.
    var readsChoices: Bool { get }

    /// Reads the prompt, the reference and any solution from a row.
    ///
    /// - Throws: The row's fault.
    func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent
    /// A response that must be right; nil if none is known. `stated` is the solution that `read` found.
    func solution(to problem: Problem, stated: String?) -> String?
    /// A response that no sound verifier accepts, to test a verifier without a known solution; nil if answers are compared.
    func blank(for problem: Problem) -> String?
    /// The responses that are known to be accepted without trying one; a rule may accept none.
    func accepted(for problem: Problem) -> AcceptedResponses
    /// The answer in a response, for votes; nil if it states none.
    func answer(in response: String, to question: Question) -> String?
    /// A check by information in the prompt itself; nil if judging needs the reference.
    var questionCheck: ResponseCheck<FromQuestion>? { get }
}

/// The knowledge about the responses that a rule accepts.
public enum AcceptedResponses: Sendable, Hashable {
    /// This is one of them.
    case example(String)
    /// There are none, for this reason.
    case none(because: String)
    /// Nothing is known without a correct response.
    case unknown
}

/// The description of a kind of verifier, for messages.
public struct RowVerifierCard: Sendable {
    /// Its fixed names, if it has any.
    public let names: [String]
    /// How it is named and when a response is right, for a list.
    public let summary: String
    /// Who gives the verdicts.
    public var judge = Judge.rules
    /// The name of the part of a row by which it judges.
    public var reference = "answer"
    /// The name of the part of a row that it must accept.
    public var solution = "answer"
    /// The fault of a row for which an empty response is right.
    public var acceptsNothing = ""
    /// The test that `autodidact check` makes of it.
    public let check: String
    /// Whether its rules start a process for each verdict.
    package var startsProcesses = false

    /// The source of the verdicts, which determines how reliable they are.
    public enum Judge: Sendable {
        /// Rules of ours, which accept each answer that a row states.
        case rules
        /// A program of the user's, which may want more than an answer.
        case program
        /// A model, which errs now and then.
        case model
    }
}

/// The services that the host program provides to verifiers.
public struct VerifierMeans: Sendable {
    let programs: @Sendable () -> any ProgramRunner
    let queries: @Sendable () throws -> any QueryRunner
    let command: @Sendable (_ path: String) throws -> any Verifier
    let judge: @Sendable (_ model: String) throws -> JudgeRowVerifier

    /// Takes factories for the runners of Python and SQL, and for the verifiers that use an executable or a model.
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
        PythonTestsVerifier.self, SQLVerifier.self, ToolCallVerifier.self, TextVerifier.self, VerbatimVerifier.self,
        LabelSetVerifier.self, ScoreVerifier.self, EntityVerifier.self, PassageVerifier.self, CalculationVerifier.self,
        JudgeRowVerifier.self, CommandRowVerifier.self,
    ]
    /// The names that are words.
    public static let words = kinds.flatMap { $0.card.names }
    /// All kinds, each with a line for people.
    public static var list: String { kinds.map { $0.card.summary }.joined(separator: ", ") }

    /// Parses a name; nil if no verifier has it.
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

    /// The description for messages.
    public var card: RowVerifierCard { Self.card }

    /// The card's only name.
    public var name: String { Self.card.names.joined() }

    /// False: choices would be passed over, and are refused.
    public var readsChoices: Bool { false }

    /// The row's own solution.
    public func solution(to problem: Problem, stated: String?) -> String? { stated }

    /// No text.
    public func blank(for problem: Problem) -> String? { "" }

    /// Unknown: a program, a model or tests must be run to find out.
    public func accepted(for problem: Problem) -> AcceptedResponses { .unknown }

    /// None: judging needs the reference.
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
