public import Autodidact

/// The earlier name of `TaskFileError`.
@available(*, deprecated, renamed: "TaskFileError") public typealias OwnTaskError = TaskFileError
/// The earlier name of `TaskFileFault`.
@available(*, deprecated, renamed: "TaskFileFault") public typealias OwnTaskFault = TaskFileFault

/// The earlier enumeration of the kinds of `RowVerifier`.
@available(*, deprecated, message: "use VerifierName, or the verifier itself")
public enum OwnVerifier: Sendable, Hashable, LosslessStringConvertible {
    case rule(AnswerRule)
    case pythonTests
    case regex(pattern: String?)
    case jsonSchema
    case sql
    case command(path: String)
    case judge(model: String)

    /// The prefix of a judge model's name.
    public static let judgeMark = JudgeRowVerifier.mark
    /// The names that are words.
    public static let names = VerifierName.words

    /// The verifier of a name.
    public init?(_ description: String) {
        switch VerifierName(description)?.kind {
        case is AnswerVerifier.Type: self = .rule(AnswerRule(rawValue: description) ?? .exact)
        case is PythonTestsVerifier.Type: self = .pythonTests
        case is RegexVerifier.Type: self = .regex(pattern: description == "regex" ? nil : String(description.dropFirst(6)))
        case is JSONSchemaVerifier.Type: self = .jsonSchema
        case is SQLVerifier.Type: self = .sql
        case is CommandRowVerifier.Type: self = .command(path: description)
        case is JudgeRowVerifier.Type: self = .judge(model: String(description.dropFirst(Self.judgeMark.count)))
        default: return nil
        }
    }

    /// The name.
    public var description: String {
        switch self {
        case .rule(let rule): rule.rawValue
        case .pythonTests: "python-tests"
        case .regex(let pattern): pattern.map { "regex:" + $0 } ?? "regex"
        case .jsonSchema: "json-schema"
        case .sql: "sql"
        case .command(let path): path
        case .judge(let model): Self.judgeMark + model
        }
    }

    /// Matches a verifier's name, so that a pattern such as `.unread(_, .sql)` fits the string in `TaskFileFault.unread`.
    public static func ~= (pattern: OwnVerifier, name: String) -> Bool { pattern.description == name }

    /// The reason why rows need no answer for this verifier; nil if they need one.
    public var insteadOfAnswers: String? { VerifierName(description)?.kind.insteadOfAnswers(in: description) }

    /// The name of the part of a row that the verifier must accept.
    public var nameOfSolution: String { VerifierName(description)?.kind.card.solution ?? "answer" }
}

/// The earlier form of a `RowVerifier`.
@available(*, deprecated, message: "use the RowVerifier itself, such as AnswerVerifier(.number)")
public struct OwnJudge: Sendable {
    /// As the command line names it.
    public let name: OwnVerifier
    fileprivate let row: any RowVerifier

    /// Gives the verdicts.
    public var verifier: any Verifier { row.verifier }
    /// The judge model's rubric for rows that have none.
    public var rubric: TaskRubric? { (row as? JudgeRowVerifier)?.rubric }

    fileprivate init(name: OwnVerifier, _ row: any RowVerifier) { (self.name, self.row) = (name, row) }

    /// `AnswerVerifier`.
    public init(_ rule: AnswerRule) { self.init(name: .rule(rule), AnswerVerifier(rule)) }
    /// `PythonTestsVerifier`.
    public init(pythonTestsBy runner: any ProgramRunner) { self.init(name: .pythonTests, PythonTestsVerifier(runner)) }
    /// `JSONSchemaVerifier`.
    public static let jsonSchema = OwnJudge(name: .jsonSchema, JSONSchemaVerifier())
    /// `SQLVerifier`.
    public init(queriesBy runner: any QueryRunner) { self.init(name: .sql, SQLVerifier(runner)) }
    /// `RegexVerifier`.
    public init(pattern: String?) throws(TaskFileFault) {
        self.init(name: .regex(pattern: pattern), try RegexVerifier(pattern: pattern))
    }
    /// `JudgeRowVerifier`.
    public init(asking model: String, by rubric: TaskRubric?, _ verifier: any Verifier) {
        self.init(name: .judge(model: model), JudgeRowVerifier(model: model, rubric: rubric, verifier))
    }
    /// `CommandRowVerifier`.
    public init(commandAt path: String, _ verifier: any Verifier) {
        self.init(name: .command(path: path), CommandRowVerifier(path: path, verifier))
    }
}

@available(*, deprecated, message: "use the RowVerifier itself")
extension JSONLTask {
    /// The earlier form of `rowVerifier`.
    public var judge: OwnJudge { OwnJudge(name: OwnVerifier(rowVerifier.name) ?? .command(path: rowVerifier.name), rowVerifier) }

    /// The task that a file states.
    public init(
        _ bytes: [UInt8], file: String, name: String? = nil, fields: RowFields = RowFields(), judge: OwnJudge?
    ) throws(TaskFileError) {
        try self.init(bytes, file: file, name: name, fields: fields, verifier: judge?.row)
    }

    /// The task that the good rows of a file state, with the faults of the others.
    public static func examine(
        _ bytes: [UInt8], file: String, name: String? = nil, fields: RowFields = RowFields(), judge: OwnJudge?
    ) throws(TaskFileError) -> (task: JSONLTask, faults: [TaskFileError]) {
        try examine(try RowFile(bytes, named: file, fields: fields), name: name, fields: fields, verifier: judge?.row)
    }
}

@available(*, deprecated, message: "name the verifier")
extension TaskFileFault {
    /// A field that the verifier does not read.
    public static func unread(field: String, verifier: OwnVerifier) -> TaskFileFault { .unread(field: field, verifier: "\(verifier)") }
}
