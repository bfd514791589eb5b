package import Autodidact

/// A task whose problems are the rows of a user's file, whichever reader has made it.
package protocol RowTask: GivenTask {
    /// The rows that have an answer, with their lines, solutions and verifier.
    var table: JSONLTask { get }

    /// The same task with room for longer or shorter responses.
    func with(maximumTokens: Int) -> Self

    /// The same task with some problems in other splits.
    func moving(_ splits: [Problem.ID: Split]) -> Self
}

extension RowTask {
    /// The digests of all its rows; those without an answer count as training rows.
    package var knownRows: KnownRows { KnownRows(table.problems.map(\.problem.question) + unlabelledProblems.map(\.question)) }
}

extension JSONLTask: RowTask {
    package var table: JSONLTask { self }
}

extension JobTask: RowTask {}
