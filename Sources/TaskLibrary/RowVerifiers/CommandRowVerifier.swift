public import Autodidact
import Texts

/// A verifier that runs a user's executable, `--verifier ./check.py`, or reward function, `--verifier python:rewards.py`.
public struct CommandRowVerifier: RowVerifier {
    /// The executable's path, which has a slash, or `python:FILE[:FUNCTION]`.
    public let name: String
    /// Runs it.
    public let verifier: any Verifier

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: [], summary: "python:FILE[:FUNCTION], or the path of an executable", judge: .program,
        check: "asks it about the solutions or answers that rows state; if none does, write a response that is right into a row's "
            + "field 'solution' first")

    /// The executable at a path, as the verifier that runs it.
    public init(path: String, _ verifier: any Verifier) { (name, self.verifier) = (path, verifier) }

    /// The executable that is named by its path.
    public init(named name: String, with means: VerifierMeans) throws { self.init(path: name, try means.command(name)) }

    /// Whether the name is the path of a file, or names a reward function.
    public static func owns(_ name: String) -> Bool {
        let program = ProgramName(name)
        return (program.isRewardFunction ? !program.path.isEmpty : name.contains("/")) && !name.hasSuffix("/") && !name.utf8.contains(0)
    }

    /// Any answer as it is written, or none; `solution` is a response that is right.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let answer = try row.answer()?.value.anything ?? ""
        // Only the executable knows which responses it accepts: an answer need not be a response, but a solution is one.
        let solution: String? = if case .string(let response)? = row.members["solution"] { response } else { nil }
        return (row.prompt, answer, solution)
    }
}

extension RowVerifier {
    /// The same verifier with the whole rows of its problems, if it is a user's program; only then is `rows` called.
    package func reading(_ rows: () -> [Problem.ID: String]) -> any RowVerifier {
        guard self is CommandRowVerifier, let program = verifier as? any RowReadingVerifier else { return self }
        return CommandRowVerifier(path: name, program.reading(rows()))
    }
}
